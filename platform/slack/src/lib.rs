//! Converts the body of a webhook request into the text of one message.
//!
//! The body may be in the format of Slack, Mattermost, Alertmanager or GitHub. Any other JSON becomes a code block,
//! because a refusal would lose an alert. `body` decodes the request, one module per format fills a `Document`, and
//! `markdown` writes it. Time and memory are linear in the size of the body. [`history`] converts the messages of an
//! export with the same parts.

mod alertmanager;
mod attachments;
mod blocks;
mod body;
mod commonmark;
mod document;
mod emoji;
mod encoding;
mod escape;
mod github;
pub mod history;
mod inline;
mod json;
mod markdown;
mod marks;
mod mrkdwn;
pub mod outgoing;
mod rich_text;
mod summary;
mod unknown;

use serde_json::Value;

use crate::document::{Document, Span};
pub use crate::encoding::to_utf8;
use crate::mrkdwn::Syntax;

/// The most users that one message can mention.
pub const MAX_MENTIONS: usize = 50;

/// Resolves the ids in `<@U1>` and `<#C1>`.
pub trait Names {
    /// Returns the name of a user, if it is known.
    fn user(&self, id: &str) -> Option<String>;
    /// Returns the name of a channel, if it is known.
    fn channel(&self, id: &str) -> Option<String>;
}

/// How to convert a body.
#[derive(Clone, Copy)]
pub struct Options<'a> {
    /// The maximum length of the text, in bytes.
    pub max_bytes: usize,
    /// The request's `X-GitHub-Event` header. Without it, the event is inferred from the body.
    pub github_event: Option<&'a str>,
    /// Whether a body that is not a JSON object is the text itself, as in the response to a slash command.
    pub plain_text: bool,
    /// Whether to report mentions. The text shows them in either case, but text by itself notifies no user.
    pub mentions: bool,
    /// Resolves users and channels. Without it, the text shows the sender's label or the id.
    pub names: Option<&'a dyn Names>,
}

impl Default for Options<'_> {
    fn default() -> Self {
        Self { max_bytes: 16_384, github_event: None, plain_text: false, mentions: false, names: None }
    }
}

/// A mention that the caller must look up, because it may use a name or the id of another messenger.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Reference {
    /// The id in `<@U1>` or `<!subteam^S1>`. Empty for `@name`.
    pub id: String,
    /// The name or the label, without `@`. It may be empty.
    pub name: String,
    /// Whether it can only be a group. `@name` is a user or a group.
    pub is_group: bool,
}

/// A converted body.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Message {
    /// The text, in Hansard's Markdown. It has at most [`Options::max_bytes`].
    pub text: String,
    /// Whether content was left out. The text then ends with a note that says so.
    pub truncated: bool,
    /// The number of bytes at the end of the text that come from `attachments`. `None` if the body lacks that field.
    pub attachment_bytes: Option<usize>,
    /// Whether the body is in no known format, so that the text shows it as a code block.
    pub raw: bool,
    /// The `channel` field.
    pub channel: Option<String>,
    /// The `ts` field, which names the message to update.
    pub ts: Option<String>,
    /// The `thread_ts` field, which names the message to reply to.
    pub thread_ts: Option<String>,
    /// The `reply_broadcast` field, which shows a reply in the room too.
    pub reply_broadcast: bool,
    /// The `response_type` field of a response to a slash command.
    pub response_type: Option<String>,
    /// The `token` field. It is never part of the text.
    pub token: Option<String>,
    /// Whether the body mentions the whole room. Always false without [`Options::mentions`].
    pub mentions_everyone: bool,
    /// The distinct ids of the first [`MAX_MENTIONS`] mentioned users. Always empty without [`Options::mentions`].
    pub mentioned: Vec<String>,
    /// The first [`MAX_MENTIONS`] distinct mentions of users and groups. Always empty without [`Options::mentions`].
    pub references: Vec<Reference>,
    /// The ids of the mentioned groups, which the caller finds from `references`.
    pub mentioned_groups: Vec<String>,
}

/// Why a body cannot become a message.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// The body has nothing to show.
    #[error(r#"the body has nothing to post; send JSON with text, attachments or blocks, such as {{"text":"Hello"}}"#)]
    Empty,
    /// The body is neither JSON nor a form.
    #[error(r#"the body is not valid JSON; send JSON such as {{"text":"Hello"}}, or a form with JSON in `payload`"#)]
    Unreadable,
    /// The body is in a charset that is not supported.
    #[error("the body's charset is not supported; send UTF-8, UTF-16, ISO-8859-1 or Windows-1252")]
    Charset,
    /// The body is not the multipart form that its `Content-Type` declares.
    #[error("the multipart form is incomplete; give each part a name, and end with the boundary from Content-Type")]
    Multipart,
}

impl Error {
    /// Returns Slack's code for this error, which some senders recognise.
    pub fn code(self) -> &'static str {
        match self {
            Self::Empty => "no_text",
            Self::Unreadable | Self::Charset | Self::Multipart => "invalid_payload",
        }
    }
}

/// The top-level fields of a body or a query string.
pub struct Arguments(Value);

impl Arguments {
    /// Returns a field, unless it is blank or is not a string, number or boolean.
    pub fn get(&self, name: &str) -> Option<String> {
        field(&self.0, name)
    }

    /// Returns a field that is a list, which a form carries as JSON in a string.
    pub fn list(&self, name: &str) -> Value {
        let value = &self.0[name];
        value.as_str().map_or_else(|| value.clone(), |text| arguments(text.as_bytes()).0)
    }
}

/// Reads the fields of a request that need not contain a message. An unreadable body has none.
pub fn arguments(body: &[u8]) -> Arguments {
    Arguments(body::decode(body, false).map(|body| body.value).unwrap_or_default())
}

/// Converts a request body. The format is inferred from the content, as senders often state the wrong content type.
pub fn parse(body: &[u8], options: &Options<'_>) -> Result<Message, Error> {
    let body = body::decode(body, options.plain_text)?;
    let mut document = Document::new(*options);
    document.truncated = body.truncated;
    message(&body.value, document)
}

/// Converts a body that is already parsed.
pub fn convert(body: &Value, options: &Options<'_>) -> Result<Message, Error> {
    message(body, Document::new(*options))
}

fn message(body: &Value, mut document: Document<'_>) -> Result<Message, Error> {
    // Slack's format comes first, because Gitea sends GitHub's headers with it.
    slack(body, &mut document);
    if document.is_empty() {
        alertmanager::convert(body, &mut document);
    }
    if document.is_empty() {
        github::convert(body, &mut document);
    }
    let raw = document.is_empty();
    if raw {
        if !has_content(body) {
            return Err(Error::Empty);
        }
        json::show(body, &mut document);
    }
    let (text, truncated) = markdown::write(&document);
    Ok(Message {
        attachment_bytes: attachment_bytes(body, &text, document.options),
        text,
        truncated,
        raw,
        channel: field(body, "channel"),
        ts: field(body, "ts"),
        thread_ts: field(body, "thread_ts"),
        reply_broadcast: json::is_true(&body["reply_broadcast"]),
        response_type: field(body, "response_type"),
        token: field(body, "token"),
        mentions_everyone: document.mentions_everyone,
        mentioned: document.mentioned,
        references: document.references,
        mentioned_groups: Vec::new(),
    })
}

/// Converts the body again without its attachments, to find where they begin.
fn attachment_bytes(body: &Value, text: &str, options: Options<'_>) -> Option<usize> {
    body.get("attachments")?;
    let mut document = Document::new(options);
    let fields = json::fields(body).filter(|(name, _)| {
        matches!(&name[..], "text" | "markdown_text" | "blocks" | "mrkdwn" | "link_names" | "parse" | "username")
    });
    slack(&Value::Object(fields.map(|(name, value)| (name.to_owned(), value.clone())).collect()), &mut document);
    let head = if document.is_empty() { String::new() } else { markdown::write(&document).0 };
    Some(text.strip_prefix(&head).map_or(0, |attachments| attachments.trim_start_matches('\n').len()))
}

fn field(body: &Value, name: &str) -> Option<String> {
    json::text(&body[name]).map(|text| text.trim().to_owned())
}

/// Converts a body in the format of Slack or Mattermost. Adds nothing if the body has another format.
fn slack(body: &Value, document: &mut Document<'_>) {
    let asks_for_names = json::is_true(&body["link_names"]) || body["parse"] == "full";
    document.links_names = asks_for_names || !json::is_false(&body["link_names"]);
    if attachments::is_implied(body) {
        attachments::convert(body, document);
    } else {
        let syntax = if json::is_false(&body["mrkdwn"]) { Syntax::Links } else { Syntax::Either };
        let texts = [(&body["text"], syntax), (&body["markdown_text"], Syntax::Markdown)];
        // Only Slack has blocks, and it links the names in `text` only on request.
        summary::convert(&texts, json::items(&body["blocks"]), asks_for_names, document);
    }
    let listed = if json::is_blank(&body["attachments"]) { &body["props"] } else { body };
    for (index, attachment) in json::items(&listed["attachments"]).iter().enumerate() {
        if index > 0 {
            document.end_paragraph();
        }
        attachments::convert(attachment, document);
    }
    attachments::add_card(&body["props"]["card"], document);
    if let Some(names) = json::text(&body[body::OMITTED_FILES]).filter(|_| !document.is_empty()) {
        document.line(vec![Span::text(&format!("File not posted: {names}")).italic()]);
    }
    if let Some(username) = json::text(&body["username"]) {
        document.sender_label(&username);
    }
}

/// Whether a body says anything beyond where and how to post it.
fn has_content(body: &Value) -> bool {
    match body {
        Value::Object(fields) => fields.iter().any(|(name, value)| !json::is_option(name) && !json::is_blank(value)),
        other => !json::is_blank(other),
    }
}
