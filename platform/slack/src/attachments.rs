//! Converts the attachments of Slack and Mattermost.

use serde_json::Value;

use crate::document::{Document, Span, is_blank, joined};
use crate::mrkdwn::{self, Syntax};
use crate::{blocks, emoji, json, summary, unknown};

/// The fields of an attachment that a message does not have.
const OWN_FIELDS: [&str; 13] = [
    "actions",
    "author_icon",
    "author_link",
    "author_name",
    "color",
    "fallback",
    "fields",
    "footer",
    "footer_icon",
    "image_url",
    "pretext",
    "title",
    "title_link",
];

/// The fields with the address of something that Slack embeds, and the label of each.
const LINKS: [(&str, &str); 6] = [
    ("image_url", "Image"),
    ("thumb_url", "Thumbnail"),
    ("video_url", "Video"),
    ("audio_url", "Audio"),
    ("from_url", "Original"),
    ("original_url", "Original"),
];

/// Whether a body is itself an attachment. Without `text`, an unknown field suggests another format that happens to
/// have a `title`, whose content would be lost.
pub(crate) fn is_implied(body: &Value) -> bool {
    let is_known = |name: &str| OWN_FIELDS.contains(&name) || json::is_option(name);
    json::is_blank(&body["attachments"])
        && json::is_blank(&body["blocks"])
        && OWN_FIELDS.iter().any(|name| !json::is_blank(&body[*name]))
        && (!json::is_blank(&body["text"])
            || json::fields(body).all(|(name, value)| is_known(name) || json::is_blank(value)))
}

pub(crate) fn convert(attachment: &Value, document: &mut Document<'_>) {
    if !attachment.is_object() {
        return mrkdwn::add(attachment, Syntax::Either, document);
    }
    // Slack formats only the parts in `mrkdwn_in`. Mattermost has no such list, and formats all of them.
    let syntax = |part: &str| match attachment["mrkdwn_in"].as_array() {
        Some(parts) if !parts.is_empty() && !parts.iter().any(|listed| listed == part) => Syntax::Links,
        _ => Syntax::Either,
    };
    let outer_size = document.size();
    mrkdwn::add(&attachment["pretext"], syntax("pretext"), document);
    document.marker = emoji::circle(json::string(&attachment["color"]));
    let start = document.size();
    let title = linked(&attachment["title"], &attachment["title_link"], document);
    let author = linked(&attachment["author_name"], &attachment["author_link"], document);
    let author_style = if is_blank(&title) { Span::bold } else { Span::italic };
    document.line(title.into_iter().map(Span::bold).collect());
    document.line(author.into_iter().map(author_style).collect());
    // A forwarded message has its blocks in another field.
    let forwarded = &attachment["message_blocks"][0]["message"]["blocks"];
    let own = &attachment["blocks"];
    let first = if forwarded.is_null() { own } else { forwarded };
    summary::convert(&[(&attachment["text"], syntax("text"))], json::items(first), true, document);
    if !forwarded.is_null() && own != forwarded {
        blocks::convert(json::items(own), document);
    }
    add_fields(&attachment["fields"], syntax("fields"), document);
    if document.size() == start {
        mrkdwn::add(&attachment["fallback"], Syntax::Links, document);
    }
    let links = links(attachment, document);
    document.line(links);
    let footer = ["service_name", "footer"].map(|name| mrkdwn::spans(&attachment[name], Syntax::Links, document));
    document.footer(footer.map(|part| part.into_iter().map(Span::italic).collect()).into());
    // Without other content, the whole body is shown as JSON instead.
    if document.size() == outer_size && outer_size > 0 {
        unknown::add_fields(attachment, &["color", "mrkdwn_in", "ts", "author_icon", "footer_icon"], document);
    }
    document.show_hidden_links();
    document.marker = None;
    for nested in json::items(&attachment["attachments"]) {
        convert(nested, document);
    }
}

/// Adds the Markdown that Mattermost shows in a side panel.
pub(crate) fn add_card(card: &Value, document: &mut Document<'_>) {
    if !json::is_blank(card) {
        document.end_paragraph();
        mrkdwn::add(card, Syntax::Markdown, document);
        document.show_hidden_links();
    }
}

/// Returns the line with an attachment's media, files, buttons and menus.
fn links(attachment: &Value, document: &mut Document<'_>) -> Vec<Span> {
    let (mut parts, mut urls) = (Vec::new(), vec![json::string(&attachment["title_link"])]);
    for (name, label) in LINKS {
        let url = json::string(&attachment[name]);
        if !url.trim().is_empty() && !urls.contains(&url) {
            urls.push(url);
            parts.push(vec![Span::link(label, url)]);
        }
    }
    for file in json::items(&attachment["files"]) {
        let first = |names: [&str; 2]| names.into_iter().find_map(|name| json::text(&file[name])).unwrap_or_default();
        parts.push(vec![Span::link(
            &format!("File: {}", first(["name", "title"])),
            &first(["permalink", "url_private"]),
        )]);
    }
    for action in json::items(&attachment["actions"]) {
        parts.push(blocks::button(action, document));
        let groups = json::items(&action["option_groups"])
            .iter()
            .flat_map(|group| [group].into_iter().chain(json::items(&group["options"])));
        parts.extend(
            json::items(&action["options"]).iter().chain(groups).map(|option| blocks::button(option, document)),
        );
    }
    joined(parts)
}

/// Parses a title or a name, which is one link if it has a URL.
fn linked(text: &Value, url: &Value, document: &mut Document<'_>) -> Vec<Span> {
    let spans = mrkdwn::spans(text, Syntax::Links, document);
    let Some(url) = json::text(url) else { return spans };
    let label: String = spans.iter().map(|span| span.text.as_str()).collect();
    vec![Span::link(&label, &url)]
}

fn add_fields(fields: &Value, syntax: Syntax, document: &mut Document<'_>) {
    for field in json::items(fields) {
        if field.get("title").is_some() || field.get("value").is_some() {
            add_field(&field["title"], &field["value"], syntax, document);
        } else {
            mrkdwn::add(field, syntax, document);
        }
    }
}

/// Adds a field as `Title: value`, or with the value below the title if it has several lines.
fn add_field(title: &Value, value: &Value, syntax: Syntax, document: &mut Document<'_>) {
    let mut line = mrkdwn::spans(title, Syntax::Plain, document);
    if line.last().is_some_and(|span| !span.text.ends_with([':', '?'])) {
        line.push(Span::text(":"));
    }
    let mut line: Vec<Span> = line.into_iter().map(Span::bold).collect();
    let is_one_line = json::text(value).is_some_and(|text| !text.trim().contains('\n') && !text.contains("```"));
    if !line.is_empty() && is_one_line {
        line.push(Span::text(" "));
        line.extend(mrkdwn::spans(value, syntax, document));
        return document.line(line);
    }
    if !line.is_empty() && json::is_blank(value) {
        line.push(Span::text(" –"));
    }
    document.line(line);
    mrkdwn::add(value, syntax, document);
}
