//! Converts Slack's Block Kit. Interactive elements are left out, except for buttons that open a URL.

use serde_json::Value;

use crate::document::{Document, Line, Span, joined, safe_url};
use crate::mrkdwn::{self, Syntax};
use crate::{json, rich_text};

/// Adds the blocks, and returns whether all of them are of a known type.
pub(crate) fn convert(blocks: &Value, document: &mut Document<'_>) -> bool {
    convert_all(json::items(blocks), document)
}

pub(crate) fn convert_all(blocks: &[Value], document: &mut Document<'_>) -> bool {
    let mut is_complete = true;
    let start = document.size();
    for block in blocks {
        let kind = json::string(&block["type"]);
        // A blank line is wider than the gap between two messages, so only a header gets one.
        if document.size() > start && kind == "header" {
            document.end_paragraph();
        }
        match kind {
            "header" => {
                let title = text_spans(&block["text"], document);
                document.line(title.into_iter().map(Span::bold).collect());
            }
            "section" => section(block, document),
            "context" => context(json::items(&block["elements"]), document),
            "divider" => document.push(Line::Rule("---".to_owned())),
            "image" => {
                let link = element(block, document);
                document.line(link);
            }
            "actions" => {
                let links = joined(json::items(&block["elements"]).iter().map(|each| element(each, document)));
                document.line(links);
            }
            "markdown" => mrkdwn::add(&block["text"], Syntax::Markdown, document),
            "rich_text" => rich_text::convert(block, document),
            _ => {
                is_complete = false;
                add_text(&block["text"], document);
            }
        }
    }
    is_complete
}

/// Returns the text and the syntax of a text object. Some senders put a string in its place.
fn text_object(object: &Value) -> (&Value, Syntax) {
    let syntax = if object["type"] == "plain_text" { Syntax::Plain } else { Syntax::Mrkdwn };
    (object.get("text").unwrap_or(object), syntax)
}

fn add_text(object: &Value, document: &mut Document<'_>) {
    let (text, syntax) = text_object(object);
    mrkdwn::add(text, syntax, document);
}

fn text_spans(object: &Value, document: &mut Document<'_>) -> Vec<Span> {
    let (text, syntax) = text_object(object);
    mrkdwn::spans(text, syntax, document)
}

fn section(block: &Value, document: &mut Document<'_>) {
    add_text(&block["text"], document);
    for field in json::items(&block["fields"]) {
        match one_line_field(json::string(text_object(field).0)) {
            Some(line) if text_object(field).1 == Syntax::Mrkdwn => add_text(&line.into(), document),
            _ => add_text(field, document),
        }
    }
    let accessory = element(&block["accessory"], document);
    document.line(accessory);
}

/// Joins a bold name and the value below it. Slack shows fields in two columns, and Hansard in one.
fn one_line_field(text: &str) -> Option<String> {
    let (name, value) = text.trim().split_once('\n')?;
    let name = name.trim_end().trim_end_matches(':').strip_prefix('*')?.strip_suffix('*')?.trim_end_matches(':');
    (!name.contains('*') && !value.contains('\n')).then(|| format!("*{name}:* {value}"))
}

fn context(elements: &[Value], document: &mut Document<'_>) {
    // Next to text, an image is only an icon.
    let has_text = elements.iter().any(|each| each["type"] != "image");
    let mut parts = Vec::new();
    for each in elements {
        if each["type"] != "image" {
            parts.push(text_spans(each, document).into_iter().map(Span::italic).collect());
        } else if !has_text {
            parts.push(element(each, document));
        }
    }
    document.footer(parts);
}

/// Returns the link for an image or a button, and nothing for other elements.
fn element(element: &Value, document: &mut Document<'_>) -> Vec<Span> {
    if element["type"] != "image" {
        return button(element, document);
    }
    let label = json::text(text_object(&element["title"]).0).or(json::text(&element["alt_text"]));
    let url = element.get("image_url").unwrap_or(&element["slack_file"]["url"]);
    image(&label.unwrap_or_default(), json::string(url))
}

/// Returns a link to an image. Showing the image would reveal each reader to its host.
pub(crate) fn image(label: &str, url: &str) -> Vec<Span> {
    let label = if label.is_empty() { "Image".to_owned() } else { format!("Image: {label}") };
    vec![Span::link(&label, url)]
}

/// Returns the link for a button of a block or an attachment, or nothing if it has no URL that is allowed.
pub(crate) fn button(button: &Value, document: &mut Document<'_>) -> Vec<Span> {
    let Some(url) = safe_url(json::string(&button["url"])) else { return Vec::new() };
    let text = text_object(button.get("text").unwrap_or(&button["name"])).0;
    let label: String = mrkdwn::spans(text, Syntax::Plain, document).into_iter().map(|span| span.text).collect();
    vec![Span::link(&label, &url)]
}
