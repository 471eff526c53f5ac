//! Converts Slack's Block Kit. Interactive elements keep their labels and addresses.

use pulldown_cmark::Alignment;
use serde_json::{Value, json};

use crate::document::{Document, Line, Span, flattened, joined};
use crate::mrkdwn::{self, Syntax};
use crate::{json, rich_text, unknown};

pub(crate) fn convert(blocks: &[Value], document: &mut Document<'_>) {
    let start = document.size();
    for block in blocks {
        let kind = json::string(&block["type"]);
        // A blank line is wider than the gap between two messages, so only a header gets one.
        if document.size() > start && kind == "header" {
            document.end_paragraph();
        }
        if !block.is_object() {
            mrkdwn::add(block, Syntax::Mrkdwn, document);
        } else if !add_known(block, document) {
            document.unknown_type.get_or_insert_with(|| kind.to_owned());
            let size = document.size();
            unknown::add_fields(block, &[], document);
            if document.size() == size && !kind.is_empty() {
                document.line(vec![placeholder(kind)]);
            }
        }
    }
}

/// Stands for a block or an element that has nothing to show, such as a reference to a call.
pub(crate) fn placeholder(kind: &str) -> Span {
    Span::text(&format!("({} not shown)", kind.replace('_', " "))).italic()
}

/// Adds a block, an element or a text object, and returns whether its type is known. Its other fields follow it.
pub(crate) fn add_known(block: &Value, document: &mut Document<'_>) -> bool {
    let elements = json::items(&block["elements"]);
    let converted: &[&str] = match json::string(&block["type"]) {
        "header" => {
            let title = text_spans(&block["text"], document);
            document.line(title.into_iter().map(Span::bold).collect());
            &["text", "level"]
        }
        "section" => {
            section(block, document);
            &["text", "fields", "accessory"]
        }
        "context" => {
            let italic = |spans: Vec<Span>| spans.into_iter().map(Span::italic).collect();
            let parts = elements.iter().map(|each| italic(element(each, document))).collect();
            document.footer(parts);
            &["elements"]
        }
        "actions" | "context_actions" => {
            let labels = joined(elements.iter().map(|each| element(each, document)));
            document.line(labels);
            &["elements"]
        }
        "divider" => {
            document.push(Line::Rule("---".to_owned()));
            &[]
        }
        "image" | "button" => {
            let link = element(block, document);
            document.line(link);
            return true;
        }
        "video" => {
            video(block, document);
            &["title", "title_url", "video_url", "thumbnail_url", "provider_icon_url"]
        }
        "table" | "data_table" if block["rows"].is_array() => {
            table(block, document);
            &["caption", "rows", "page_size", "row_header_column_index"]
        }
        "markdown" => {
            mrkdwn::add(&block["text"], Syntax::Markdown, document);
            &["text"]
        }
        "mrkdwn" | "plain_text" => {
            add_text(block, document);
            &["text"]
        }
        "raw_text" | "raw_number" => {
            document.literal(&json::text(&block["text"]).or(json::text(&block["value"])).unwrap_or_default());
            return true;
        }
        "rich_text" => {
            rich_text::convert(block, document);
            &["elements"]
        }
        _ => return rich_text::add_part(block, document),
    };
    unknown::add_fields(block, converted, document);
    true
}

/// Returns the text and the syntax of a text object. Some senders put a string in its place.
fn text_object(object: &Value) -> (&Value, Syntax) {
    let syntax = if object["type"] == "plain_text" { Syntax::Plain } else { Syntax::Mrkdwn };
    (object.get("text").unwrap_or(object), syntax)
}

pub(crate) fn text_of(object: &Value) -> &str {
    json::string(text_object(object).0)
}

fn add_text(object: &Value, document: &mut Document<'_>) {
    let (text, syntax) = text_object(object);
    document.linking_names(!json::is_true(&object["verbatim"]), |document| mrkdwn::add(text, syntax, document));
}

fn text_spans(object: &Value, document: &mut Document<'_>) -> Vec<Span> {
    flattened(document.capture(|document| add_text(object, document)), " ")
}

fn section(block: &Value, document: &mut Document<'_>) {
    add_text(&block["text"], document);
    for field in json::items(&block["fields"]) {
        match one_line_field(text_of(field)) {
            Some(line) if text_object(field).1 == Syntax::Mrkdwn => {
                add_text(&json!({ "text": line, "verbatim": json::is_true(&field["verbatim"]) }), document);
            }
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

fn table(block: &Value, document: &mut Document<'_>) {
    add_text(&block["caption"], document);
    let mut cell = |cell: &Value| {
        let lines = document.capture(|document| match json::text(cell) {
            Some(text) => document.literal(&text),
            None => convert(json::items(cell), document),
        });
        flattened(lines, "<br>")
    };
    let rows = json::items(&block["rows"]).iter().map(|row| json::items(row).iter().map(&mut cell).collect()).collect();
    let alignment = |column: &Value| match json::string(&column["align"]) {
        "center" => Alignment::Center,
        "right" => Alignment::Right,
        _ => Alignment::None,
    };
    document.table(rows, &json::items(&block["column_settings"]).iter().map(alignment).collect::<Vec<_>>());
}

fn video(block: &Value, document: &mut Document<'_>) {
    let [page, player] = ["title_url", "video_url"].map(|name| json::string(&block[name]));
    let title = format!("Video: {}", plain(&block["title"], document));
    let mut links = vec![vec![Span::link(&title, if page.is_empty() { player } else { page })]];
    if !page.is_empty() && !player.is_empty() && page != player {
        links.push(vec![Span::link("Player", player)]);
    }
    links.extend(json::text(&block["thumbnail_url"]).map(|url| image("", &url)));
    document.line(joined(links));
}

/// Returns an element of a block as part of a line.
pub(crate) fn element(element: &Value, document: &mut Document<'_>) -> Vec<Span> {
    match json::string(&element["type"]) {
        "image" => {
            let mut labels = ["title", "alt_text"].map(|name| plain(&element[name], document)).to_vec();
            labels.dedup();
            labels.retain(|label| !label.is_empty());
            let url = element.get("image_url").unwrap_or(&element["slack_file"]["url"]);
            image(&labels.join(" – "), json::string(url))
        }
        "button" => button(element, document),
        "mrkdwn" | "plain_text" => text_spans(element, document),
        "" if element.get("url").is_none() => text_spans(element, document),
        _ => {
            let lines = document.capture(|document| {
                if !add_known(element, document) {
                    unknown::add_fields(element, &[], document);
                }
            });
            flattened(lines, " · ")
        }
    }
}

fn plain(object: &Value, document: &mut Document<'_>) -> String {
    mrkdwn::spans(text_object(object).0, Syntax::Plain, document).into_iter().map(|span| span.text).collect()
}

/// Returns a link to an image. Showing the image would reveal each reader to its host.
pub(crate) fn image(label: &str, url: &str) -> Vec<Span> {
    let label = if label.is_empty() { "Image".to_owned() } else { format!("Image: {label}") };
    vec![Span::link(&label, url)]
}

/// Returns a button of a block or an attachment: a link if it has a URL, and otherwise its label in brackets.
pub(crate) fn button(button: &Value, document: &mut Document<'_>) -> Vec<Span> {
    let label = plain(if json::is_blank(&button["text"]) { &button["name"] } else { &button["text"] }, document);
    match json::text(&button["url"]) {
        Some(url) => vec![Span::link(&label, &url)],
        None if label.is_empty() => Vec::new(),
        None => vec![Span::text(&format!("[{label}]"))],
    }
}
