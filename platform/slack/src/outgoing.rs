//! Converts Hansard's messages and reactions into the forms that a Slack app reads.

use std::collections::HashMap;
use std::ops::Range;
use std::sync::LazyLock;

use pulldown_cmark::{CodeBlockKind, Event, LinkType, Options, Parser, Tag, TagEnd};
use serde_json::Value;

/// The words that mention everyone after an `@`.
const EVERYONE: [&str; 3] = ["here", "channel", "everyone"];

static SHORT_CODES: LazyLock<HashMap<String, String>> = LazyLock::new(|| {
    let groups: Value = serde_json::from_str(crate::emoji::TABLE).unwrap_or_default();
    let entries = groups.as_array().into_iter().flatten().filter_map(|group| group["emoji"].as_array()).flatten();
    let named = entries.filter_map(|entry| {
        let code = entry[2].as_str()?.split(' ').find_map(|word| word.strip_prefix(':'))?;
        Some((entry[0].as_str()?.to_owned(), code.to_owned()))
    });
    named.collect()
});

/// Whom a message mentions. Its text has only their names.
#[derive(Debug, Clone, Default)]
pub struct Mentions<'a> {
    /// Each user's id and name. The name is empty if it is unknown.
    pub users: Vec<(&'a str, &'a str)>,
    /// Whether the whole room is mentioned.
    pub everyone: bool,
}

/// Converts Markdown into Slack's mrkdwn. A mentioned user whose name is not in the text is appended to it.
pub fn mrkdwn(text: &str, mentions: &Mentions<'_>) -> String {
    let (mut output, mut end) = (String::with_capacity(text.len()), 0);
    for (range, replacement) in replacements(text) {
        if range.start >= end {
            push_prose(&mut output, &text[end..range.start], mentions);
            output.push_str(&replacement);
            end = range.end;
        }
    }
    push_prose(&mut output, &text[end..], mentions);
    for (id, _) in &mentions.users {
        let mention = format!("<@{id}>");
        if !output.contains(&mention) {
            output.extend([" ", mention.as_str()]);
        }
    }
    output
}

/// Returns Slack's name for a reaction. An emoji without a short code, or a word, is its own name.
pub fn reaction_name(reaction: &str) -> &str {
    SHORT_CODES.get(reaction).map_or_else(|| reaction.trim_matches(':'), String::as_str)
}

/// Formats a seq as a Slack timestamp, which identifies a message in its channel.
pub fn ts(seq: u64) -> String {
    format!("{seq}.000000")
}

/// Returns the code, the links and the marks of a text in order, each with its form in mrkdwn.
fn replacements(text: &str) -> Vec<(Range<usize>, String)> {
    let (mut found, mut link) = (Vec::new(), None);
    for (event, range) in Parser::new_ext(text, Options::ENABLE_STRIKETHROUGH).into_offset_iter() {
        let (mark, replacement) = match (event, &mut link) {
            (Event::Start(Tag::Link { link_type: LinkType::Inline, dest_url, .. }), _) if is_url(&dest_url) => {
                link = Some(format!("<{}|", escape(&dest_url).replace('|', "%7C")));
                continue;
            }
            (Event::Text(label) | Event::Code(label), Some(link)) => {
                link.push_str(&escape(&label));
                continue;
            }
            (Event::End(TagEnd::Link), Some(start)) => {
                found.push((range, format!("{start}>")));
                link = None;
                continue;
            }
            (Event::Code(_) | Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(_))), None) => {
                found.push((range.clone(), escape(&text[range])));
                continue;
            }
            (Event::Start(Tag::Emphasis), None) => ("*", "_"),
            (Event::Start(Tag::Strong), None) => ("**", "*"),
            (Event::Start(Tag::Strikethrough), None) => ("~~", "~"),
            _ => continue,
        };
        // Unlike CommonMark, Hansard has no emphasis inside a word or a path.
        let starts_word = !text[..range.start].ends_with(|c| is_word(c) || c == '/');
        if starts_word && text[range.clone()].starts_with(mark) {
            found.push((range.start..range.start + mark.len(), replacement.to_owned()));
            found.push((range.end - mark.len()..range.end, replacement.to_owned()));
        }
    }
    found.sort_by_key(|(range, _)| range.start);
    found
}

/// Appends text that has no markup other than mentions and bare URLs.
fn push_prose(output: &mut String, text: &str, mentions: &Mentions<'_>) {
    let mut at = 0;
    while let Some(c) = text[at..].chars().next() {
        let (rest, starts_word) = (&text[at..], !text[..at].ends_with(is_word));
        let token = match c {
            '@' if starts_word => mention(rest, mentions, output),
            'h' if starts_word && is_url(rest) => Some(bare_url(rest)),
            _ => None,
        };
        let (length, token) = token.unwrap_or_else(|| (c.len_utf8(), escape(&rest[..c.len_utf8()])));
        output.push_str(&token);
        at += length;
    }
}

/// Returns the length and the mrkdwn of the mention that a text starts with. The longest name wins, and of namesakes,
/// one that is not in `written` yet.
fn mention(text: &str, mentions: &Mentions<'_>, written: &str) -> Option<(usize, String)> {
    let is_next = |name: &str| {
        let parts = text[1..].split_at_checked(name.len()).filter(|_| !name.is_empty());
        parts.is_some_and(|(typed, after)| !after.starts_with(is_word) && typed.to_lowercase() == name.to_lowercase())
    };
    let users = mentions.users.iter().rev().filter(|(_, name)| is_next(name));
    let user = users.max_by_key(|(id, name)| (name.len(), !written.contains(id)));
    user.map(|(id, name)| (1 + name.len(), format!("<@{id}>"))).or_else(|| {
        let word = EVERYONE.into_iter().find(|word| mentions.everyone && is_next(word))?;
        Some((1 + word.len(), format!("<!{word}>")))
    })
}

/// Returns the length and the mrkdwn of the URL that a text starts with.
fn bare_url(text: &str) -> (usize, String) {
    let url = text.split(|c: char| c.is_whitespace() || "<>|\"".contains(c)).next().unwrap_or_default();
    let url = url.trim_end_matches(|c| ".,:;!?_".contains(c) || (c == ')' && !url.contains('(')));
    (url.len(), format!("<{}>", escape(url)))
}

fn is_url(text: &str) -> bool {
    ["http://", "https://", "mailto:"].iter().any(|scheme| text.starts_with(scheme))
}

fn is_word(c: char) -> bool {
    c != '_' && crate::escape::is_word(c)
}

fn escape(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn markdown_becomes_mrkdwn_and_code_is_only_escaped() {
        for (markdown, expected) in [
            ("**a** *b* _c_ ~~d~~ ***e*** 2*3*4", "*a* _b_ _c_ ~d~ _*e*_ 2*3*4"),
            (
                "[the **log**](https://a.test/?b&c) (https://a.test/d).",
                "<https://a.test/?b&amp;c|the log> (<https://a.test/d>).",
            ),
            ("`**a** < https://a.test`\n```\n*b* & c\n```", "`**a** &lt; https://a.test`\n```\n*b* &amp; c\n```"),
            ("<!channel> <@U1> @here ü", "&lt;!channel&gt; &lt;@U1&gt; @here ü"),
        ] {
            assert_eq!(mrkdwn(markdown, &Mentions::default()), expected);
        }
    }

    #[test]
    fn each_mentioned_user_appears_by_id() {
        let users = vec![("U1", "Ann"), ("U2", "Ann Lee"), ("U3", "Ann"), ("U4", "")];
        let text = "@ann lee, @Ann, @Ann, @Anna, a@Ann, `@Ann` @here";
        let expected = "<@U2>, <@U1>, <@U3>, @Anna, a@Ann, `@Ann` <!here> <@U4>";
        assert_eq!(mrkdwn(text, &Mentions { users, everyone: true }), expected);
    }

    #[test]
    fn reactions_have_the_names_that_slack_uses() {
        assert_eq!(["👀", ":shipit:", "done"].map(reaction_name), ["eyes", "shipit", "done"]);
    }
}
