//! Converts Slack's `rich_text` block, whose text is literal and has its styles as fields.

use serde_json::Value;

use crate::document::{Document, Role, Span, Style, is_blank, joined};
use crate::{blocks, emoji, json, unknown};

/// The deepest nesting of lists that the web client renders.
const MAX_LIST_LEVEL: u64 = 5;

pub(crate) fn convert(block: &Value, document: &mut Document<'_>) {
    for part in json::items(&block["elements"]) {
        if add_part(part, document) {
            continue;
        }
        if part["type"].is_null() && part["elements"].is_array() {
            section(part, "", "", document);
        } else {
            blocks::convert(std::slice::from_ref(part), document);
        }
    }
}

/// Adds a part of a `rich_text` block, and returns whether its type is known.
pub(crate) fn add_part(part: &Value, document: &mut Document<'_>) -> bool {
    // A list or code in a quote has a border.
    let quote = if part["border"] == 1 { "> " } else { "" };
    match json::string(&part["type"]) {
        "rich_text_section" => section(part, "", "", document),
        "rich_text_list" => list(part, quote, document),
        "rich_text_quote" => section(part, "> ", "> ", document),
        "rich_text_preformatted" => {
            let code: String = json::items(&part["elements"]).iter().map(|each| typed(each, document)).collect();
            let language = Some(json::string(&part["language"]))
                .filter(|name| name.bytes().all(|byte| byte.is_ascii_alphanumeric()));
            document.code(quote, language.unwrap_or_default(), &code);
        }
        _ => return false,
    }
    true
}

fn list(list: &Value, quote: &str, document: &mut Document<'_>) {
    let indent = "   ".repeat(list["indent"].as_u64().unwrap_or(0).min(MAX_LIST_LEVEL) as usize);
    let offset = list["offset"].as_u64().and_then(|offset| u16::try_from(offset).ok()).map_or(0, usize::from);
    for (index, item) in json::items(&list["elements"]).iter().enumerate() {
        let marker = if list["style"] == "ordered" { format!("{}.", offset + index + 1) } else { "-".to_owned() };
        let first = format!("{indent}{marker} ");
        if item["type"].is_null() || item["type"] == "rich_text_section" {
            section(item, &format!("{quote}{first}"), &format!("{quote}{}", " ".repeat(first.len())), document);
        } else {
            blocks::convert(std::slice::from_ref(item), document);
        }
    }
}

/// Adds the lines of a section, with one prefix for the first line and another for the rest.
fn section(section: &Value, first_prefix: &str, next_prefix: &str, document: &mut Document<'_>) {
    let mut prefix = first_prefix;
    let mut line = Vec::new();
    for element in json::items(&section["elements"]) {
        if json::string(&element["type"]).starts_with("rich_text") {
            document.prefixed_line(prefix, std::mem::take(&mut line));
            blocks::convert(std::slice::from_ref(element), document);
            continue;
        }
        let has = |style: &str| element["style"][style] == true;
        let style = Style { bold: has("bold"), italic: has("italic"), strike: has("strike") };
        if element["type"] != "text" && !has("code") {
            line.extend(spans(element, document).into_iter().map(|span| Span { style, ..span }));
            continue;
        }
        let text = typed(element, document);
        for (index, part) in document.source(&text).split('\n').enumerate() {
            if index > 0 {
                if is_blank(&line) && prefix.is_empty() {
                    document.end_paragraph();
                }
                document.prefixed_line(prefix, std::mem::take(&mut line));
                prefix = next_prefix;
            }
            line.push(Span { style, ..if has("code") { Span::code(part) } else { Span::text(part) } });
        }
    }
    document.prefixed_line(prefix, line);
}

/// Returns an element as its author typed it.
fn typed(element: &Value, document: &mut Document<'_>) -> String {
    let field = |name: &str| json::string(&element[name]);
    match field("type") {
        "text" | "" if element["text"].is_string() => field("text").to_owned(),
        "text" => json::text(&element["text"]).unwrap_or_default().into_owned(),
        "link" => document.link_in_code(field("text"), field("url")).to_owned(),
        "emoji" => format!(":{}:", field("name")),
        _ => {
            let spans = spans(element, document);
            let show = |span: Span| match &span.role {
                Role::Link(url) => document.link_in_code(&span.text, url).to_owned(),
                _ => span.text,
            };
            spans.into_iter().map(show).collect()
        }
    }
}

/// Converts an element other than text.
fn spans(element: &Value, document: &mut Document<'_>) -> Vec<Span> {
    if let Some(span) = reference(element, document) {
        return vec![span];
    }
    let kind = json::string(&element["type"]);
    document.unknown_type.get_or_insert_with(|| kind.to_owned());
    // A reference to a message, a file or a canvas has a label and an address.
    let (text, url) = (&element["text"], json::string(&element["url"]));
    let spans = if text.is_string() && !url.is_empty() {
        let rest = unknown::spans(element, &["text", "url"], document);
        joined([vec![Span::link(json::string(text), url)], rest])
    } else {
        unknown::spans(element, &[], document)
    };
    if spans.is_empty() && element.is_object() { vec![blocks::placeholder(kind)] } else { spans }
}

/// Converts an element that refers to something, if its type is known.
pub(crate) fn reference(element: &Value, document: &mut Document<'_>) -> Option<Span> {
    let field = |name: &str| json::string(&element[name]);
    let has = |name: &str| !field(name).is_empty();
    Some(match field("type") {
        "link" if has("url") && !element["text"].is_object() => Span::link(field("text"), field("url")),
        "user" if has("user_id") => document.user(field("user_id"), ""),
        "usergroup" if has("usergroup_id") => document.group(field("usergroup_id"), ""),
        "channel" if has("channel_id") => document.channel(field("channel_id"), ""),
        "broadcast" => document.everyone(field("range")),
        "color" if has("value") => Span::text(field("value")),
        "date" => {
            let text = json::text(&element["fallback"]).or(json::text(&element["timestamp"]))?;
            Span::link(&text, field("url"))
        }
        "emoji" if has("name") => {
            let tone = element["skin_tone"].as_u64().filter(|_| !field("name").contains("::"));
            let name =
                format!("{}{}", field("name"), tone.map(|tone| format!("::skin-tone-{tone}")).unwrap_or_default());
            Span::text(&emoji::resolve(&name).unwrap_or_else(|| format!(":{name}:").into()))
        }
        _ => return None,
    })
}
