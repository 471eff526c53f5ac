//! Converts Slack's `rich_text` block, whose text is literal and has its styles as fields.

use serde_json::Value;

use crate::document::{Document, Role, Span, Style, is_blank};
use crate::{emoji, json};

/// The deepest nesting of lists that the web client renders.
const MAX_LIST_LEVEL: u64 = 5;

pub(crate) fn convert(block: &Value, document: &mut Document<'_>) {
    for part in json::items(&block["elements"]) {
        match json::string(&part["type"]) {
            "rich_text_list" => list(part, document),
            "rich_text_quote" => section(part, "> ", "> ", document),
            "rich_text_preformatted" => {
                let text = |element: &Value| json::string(element.get("text").unwrap_or(&element["url"])).to_owned();
                document.code("", &json::items(&part["elements"]).iter().map(text).collect::<String>());
            }
            _ => section(part, "", "", document),
        }
    }
}

fn list(list: &Value, document: &mut Document<'_>) {
    let indent = "   ".repeat(list["indent"].as_u64().unwrap_or(0).min(MAX_LIST_LEVEL) as usize);
    let offset = list["offset"].as_u64().and_then(|offset| u16::try_from(offset).ok()).map_or(0, usize::from);
    for (index, item) in json::items(&list["elements"]).iter().enumerate() {
        let marker = if list["style"] == "ordered" { format!("{}.", offset + index + 1) } else { "-".to_owned() };
        let first = format!("{indent}{marker} ");
        section(item, &first, &" ".repeat(first.len()), document);
    }
}

/// Adds the lines of a section, with one prefix for the first line and another for the rest.
fn section(section: &Value, first_prefix: &str, next_prefix: &str, document: &mut Document<'_>) {
    let mut prefix = first_prefix;
    let mut line = Vec::new();
    for element in json::items(&section["elements"]) {
        let has = |style: &str| element["style"][style] == true;
        let style = Style { bold: has("bold"), italic: has("italic"), strike: has("strike") };
        if element["type"] != "text" {
            line.push(Span { style, ..reference(element, document) });
            continue;
        }
        let text = element["text"].as_str().map(Into::into).or(json::text(&element["text"])).unwrap_or_default();
        for (index, part) in document.source(&text).split('\n').enumerate() {
            if index > 0 {
                if is_blank(&line) && prefix.is_empty() {
                    document.end_paragraph();
                }
                document.prefixed_line(prefix, std::mem::take(&mut line));
                prefix = next_prefix;
            }
            line.push(Span { style, role: if has("code") { Role::Code } else { Role::Text }, ..Span::text(part) });
        }
    }
    document.prefixed_line(prefix, line);
}

/// Converts an element other than text.
fn reference(element: &Value, document: &mut Document<'_>) -> Span {
    let field = |name: &str| json::string(&element[name]);
    match field("type") {
        "link" => Span::link(field("text"), field("url")),
        "user" => document.user(field("user_id"), ""),
        "channel" => document.channel(field("channel_id"), ""),
        "broadcast" => document.everyone(field("range")),
        "usergroup" => Span::text(&format!("@{}", field("usergroup_id"))),
        "emoji" => Span::text(&emoji::resolve(field("name")).unwrap_or_else(|| format!(":{}:", field("name")).into())),
        _ => {
            let text = ["text", "fallback", "value", "timestamp"].iter().find_map(|name| json::text(&element[*name]));
            Span::text(&text.unwrap_or_default())
        }
    }
}
