//! Writes a document in the Markdown that Hansard's clients render, within a size limit.

use crate::document::{Document, Line, Role, Span, Style};
use crate::{escape, marks};

const TRUNCATION_NOTE: &str = "\n\n_… (truncated: the message is too long)_";
/// The longest label and URL of a link that the web client accepts, in UTF-16 code units. Bytes are never fewer.
const MAX_LABEL_UNITS: usize = 400;
const MAX_URL_BYTES: usize = 2_000;
/// The longest bracketed part of a label that the web client accepts, less room for escapes.
const MAX_BRACKETED_BYTES: usize = 90;
/// How far truncation moves back to reach the end of a word, in bytes.
const MAX_WORD_BYTES: usize = 300;
/// Separates code from an adjacent word, next to which the web client ignores backticks.
const ZERO_WIDTH_SPACE: char = '\u{200b}';

/// Returns the text, and whether it is truncated.
pub(crate) fn write(document: &Document<'_>) -> (String, bool) {
    let max_bytes = document.options.max_bytes;
    if !document.truncated
        && let (text, true) = write_lines(&document.lines, max_bytes)
    {
        return (text, false);
    }
    let (text, _) = write_lines(&document.lines, max_bytes.saturating_sub(TRUNCATION_NOTE.len()));
    let text = text + TRUNCATION_NOTE;
    let text = text.trim_start_matches('\n');
    (text[..text.floor_char_boundary(max_bytes)].to_owned(), true)
}

/// Writes as much as fits, and returns whether that is everything. Markup is never left open.
fn write_lines(lines: &[Line], max_bytes: usize) -> (String, bool) {
    let mut output = String::new();
    let mut is_complete = true;
    for line in lines {
        let room = max_bytes.saturating_sub(output.len());
        let text = write_line(line, usize::MAX);
        if text.len() > room {
            output.push_str(&longest_start(line, room));
            is_complete = false;
            break;
        }
        output.push_str(&text);
        output.push('\n');
    }
    (escape::settle(output.trim_end()), is_complete)
}

/// Searches for the longest start of a line whose Markdown fits.
fn longest_start(line: &Line, room: usize) -> String {
    let (mut best, mut low, mut high) = (String::new(), 0, room);
    while low < high {
        let content_bytes = (low + high).div_ceil(2);
        let text = write_line(line, content_bytes);
        if text.len() <= room {
            (best, low) = (text, content_bytes);
        } else {
            high = content_bytes - 1;
        }
    }
    best
}

/// Writes a line with at most `content_bytes` of its content. A table row is not divided.
fn write_line(line: &Line, content_bytes: usize) -> String {
    match line {
        Line::Text { prefix, spans } => format!("{prefix}{}", escape::block_start(&write_spans(spans, content_bytes))),
        Line::Code { prefix, language, text } => {
            let lines: Vec<&str> = start_of(text, content_bytes).split('\n').collect();
            // Any line that ends with the fence would close the block.
            let final_run = |line: &&str| line.trim_end().bytes().rev().take_while(|&byte| byte == b'`').count();
            let fence = "`".repeat(lines.iter().map(final_run).fold(2, usize::max) + 1);
            let code: String = lines.iter().flat_map(|&line| [prefix.as_str(), line, "\n"]).collect();
            format!("{prefix}{fence}{language}\n{code}{prefix}{fence}")
        }
        Line::Row(cells) => {
            let cells = cells.iter().map(|cell| format!(" {} |", write_spans(cell, usize::MAX).replace('|', "\\|")));
            format!("|{}", cells.collect::<String>())
        }
        Line::Rule(text) => text.clone(),
        Line::Blank => String::new(),
    }
}

/// Returns at most `max_bytes` of a text, ending after a whole word if possible, so that no URL is cut in half.
fn start_of(text: &str, max_bytes: usize) -> &str {
    if text.len() <= max_bytes {
        return text;
    }
    let start = &text[..text.floor_char_boundary(max_bytes)];
    match start.rfind(char::is_whitespace) {
        Some(at) if start.len() - at <= MAX_WORD_BYTES => &start[..at],
        _ => start,
    }
}

fn write_spans(spans: &[Span], mut content_bytes: usize) -> String {
    let spans = marks::writable(spans);
    let mut line = String::new();
    // A bare URL would absorb any markup that follows without a space.
    let mut ends_with_url = false;
    let mut ends_with_code = false;
    for (index, Span { text: whole, style, role }) in spans.iter().enumerate() {
        let text = start_of(whole, content_bytes);
        // Marks take effect only next to text, so surrounding spaces stay outside. In code, they are content.
        let keeps_spaces = *role == Role::Code && !text.contains('`') && !text.trim().is_empty();
        let (start, inner) = text.split_at(if keeps_spaces { 0 } else { text.len() - text.trim_start().len() });
        let (inner, end) = inner.split_at(if keeps_spaces { inner.len() } else { inner.trim_end().len() });
        let position = line.len();
        let is_plain = *style == Style::default();
        let is_literal = is_plain && *role == Role::Text;
        line.push_str(if ends_with_url && start.is_empty() && !is_literal { " " } else { start });
        let stands_alone = line.chars().next_back().is_none_or(|c| c != '/' && marks::is_neutral(c))
            && spans.get(index + 1).is_none_or(|next| next.text.starts_with(' '));
        match role {
            _ if inner.is_empty() => {}
            Role::Text if is_plain => escape::push(&mut line, text.trim_start()),
            Role::Text => line.push_str(&styled(inner, *style)),
            Role::Code => {
                if line.ends_with(|c| c == '`' || escape::is_word(c) || escape::JOINERS.contains(c)) {
                    line.push(ZERO_WIDTH_SPACE);
                }
                line.push_str(&code(inner));
            }
            Role::Link(url) if url == inner && is_plain && stands_alone && is_simple(url) => line.push_str(url),
            Role::Link(url) => {
                // The client would take the exclamation mark for the start of an image.
                if line.ends_with('!') {
                    line.insert(line.len() - 1, '\\');
                }
                line.push_str(&link(inner, *style, url));
            }
        }
        if !is_literal {
            line.push_str(end);
        }
        if ends_with_code && line[position..].starts_with(|c: char| c == '`' || c.is_control() || escape::is_word(c)) {
            line.insert(position, ZERO_WIDTH_SPACE);
        }
        ends_with_code = *role == Role::Code;
        ends_with_url = is_literal && text.rsplit(' ').next().is_some_and(|word| word.contains("://"));
        if text.len() < whole.len() {
            break;
        }
        content_bytes -= text.len();
    }
    line.trim_end().to_owned()
}

fn styled(text: &str, style: Style) -> String {
    // Truncation may have changed the end of the text.
    let style = marks::enclosing(text, style);
    let mut output = String::new();
    escape::push(&mut output, text);
    for (is_set, mark) in [(style.italic, "_"), (style.bold, "**"), (style.strike, "~~")] {
        if is_set {
            output = format!("{mark}{output}{mark}");
        }
    }
    output
}

fn code(text: &str) -> String {
    match marks::backticks(text) {
        Some(mark) if mark.len() == 1 => format!("`{text}`"),
        Some(mark) => format!("{mark} {text} {mark}"),
        None => styled(text, Style::default()),
    }
}

/// Whether the client links exactly this URL if it stands by itself in text.
fn is_simple(url: &str) -> bool {
    url.starts_with("http") && url.is_ascii() && url.ends_with(|c: char| c.is_ascii_alphanumeric() || c == '/')
}

fn link(label: &str, style: Style, url: &str) -> String {
    let label = if has_simple_brackets(label) { label.to_owned() } else { label.replace('[', "(").replace(']', ")") };
    let label = styled(&label, style);
    if label.encode_utf16().count() > MAX_LABEL_UNITS || url.len() > MAX_URL_BYTES {
        return format!("{label} <{url}>");
    }
    format!("[{label}]({url})")
}

/// Whether all brackets are short pairs that are not nested, as in `[FIRING:1]`.
fn has_simple_brackets(label: &str) -> bool {
    let mut open = None;
    for (at, bracket) in label.match_indices(['[', ']']) {
        match (bracket, open.take()) {
            ("[", None) => open = Some(at),
            ("]", Some(start)) if at - start <= MAX_BRACKETED_BYTES => {}
            _ => return false,
        }
    }
    open.is_none()
}
