//! Converts the messages of an export. Unlike a webhook's body, their syntax is known, and they notify no user.

use std::borrow::Cow;

use serde_json::Value;

use crate::document::{Document, Role, Span};
use crate::mrkdwn::Syntax;
use crate::{Names, Options, attachments, inline, markdown, summary};

/// The syntax of a message's text.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Markup {
    /// Slack's mrkdwn.
    Mrkdwn,
    /// Mattermost's Markdown.
    Markdown,
}

/// A line that follows the message, such as the name of a missing file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Note {
    /// Literal text.
    pub text: String,
    /// Makes the text a link.
    pub url: Option<String>,
}

/// The parts of an exported message that become its text.
#[derive(Clone, Copy)]
pub struct Parts<'a> {
    pub markup: Markup,
    pub text: &'a str,
    /// Block Kit blocks. Next to them, only the sentences of the text that they lack are kept.
    pub blocks: &'a [Value],
    pub attachments: &'a [Value],
    /// The name under which an integration posted the message.
    pub sender: Option<&'a str>,
    pub notes: &'a [Note],
}

/// A converted message.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Converted {
    /// The text, in Hansard's Markdown. It may be empty.
    pub text: String,
    pub truncated: bool,
    /// The type of the first block or element that kept its texts and addresses, but not its form.
    pub unknown_type: Option<String>,
}

/// Converts a message to at most `max_bytes`.
pub fn convert(parts: &Parts<'_>, names: &dyn Names, max_bytes: usize) -> Converted {
    let is_only_text =
        parts.blocks.is_empty() && parts.attachments.is_empty() && parts.sender.is_none() && parts.notes.is_empty();
    if is_only_text && parts.text.len() <= max_bytes && is_prose(parts.text) {
        return Converted { text: parts.text.trim_end().to_owned(), truncated: false, unknown_type: None };
    }
    let mut document = Document::new(Options { max_bytes, names: Some(names), ..Options::default() });
    document.markup = Some(parts.markup);
    summary::convert(&[(&parts.text.into(), Syntax::Either)], parts.blocks, false, &mut document);
    for attachment in parts.attachments {
        document.end_paragraph();
        attachments::convert(attachment, &mut document);
    }
    if let Some(sender) = parts.sender {
        document.sender_label(sender);
    }
    if !parts.notes.is_empty() {
        document.end_paragraph();
    }
    for Note { text, url } in parts.notes {
        document.line(vec![url.as_ref().map_or_else(|| Span::text(text).italic(), |url| Span::link(text, url))]);
    }
    let (text, truncated) = markdown::write(&document);
    Converted { text, truncated, unknown_type: document.unknown_type }
}

/// Whether a text is one line that neither syntax changes. Most messages are, and need no parsing.
pub fn is_prose(text: &str) -> bool {
    text.starts_with(char::is_alphabetic) && text.chars().all(|c| c.is_alphanumeric() || " ,.;?!'\"()-/%".contains(c))
}

/// Returns mrkdwn as one line of plain text, such as a topic. A link becomes its label and its URL.
pub fn plain(text: &str, names: &dyn Names) -> String {
    let mut document = Document::new(Options { names: Some(names), ..Options::default() });
    document.markup = Some(Markup::Mrkdwn);
    let text = document.source(text);
    let show = |span: Span| match span.role {
        Role::Link(url) if url.trim_start_matches("mailto:") != span.text => format!("{} ({url})", span.text),
        _ => span.text,
    };
    inline::parse(text.trim(), Syntax::Links, &mut document).into_iter().map(show).collect()
}

/// Returns the web client's emoji for a short code without its outer colons, such as `+1::skin-tone-2`.
pub fn emoji(short_code: &str) -> Option<Cow<'static, str>> {
    crate::emoji::resolve(short_code)
}
