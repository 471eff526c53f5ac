//! Writes a document in the Markdown that Hansard's clients render, within a size limit.

use crate::document::{Document, Line, Role, Span, Style};
use crate::escape::{self, GUARD, JOINERS, MARKS, SEPARATOR};

const TRUNCATION_NOTE: &str = "\n\n_… (truncated: the message is too long)_";
/// The longest label and URL of a link that the web client accepts, in UTF-16 code units. Bytes are never fewer.
const MAX_LABEL_UNITS: usize = 400;
const MAX_URL_BYTES: usize = 2_000;
/// The longest bracketed part of a label that the web client accepts, less room for guards.
const MAX_BRACKETED_BYTES: usize = 90;
/// How far truncation moves back to reach the end of a word, in bytes.
const MAX_WORD_BYTES: usize = 300;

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
        Line::Text { prefix, spans } => {
            let text = write_spans(spans, content_bytes);
            let guard = if escape::starts_block(&text) { GUARD.to_string() } else { String::new() };
            format!("{prefix}{guard}{text}")
        }
        Line::Code { language, text } => {
            let mut output = format!("```{language}\n");
            for line in start_of(text, content_bytes).lines() {
                output.push_str(line);
                output.extend(line.trim_end().ends_with("```").then_some(GUARD));
                output.push('\n');
            }
            output + "```"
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
    // Adjacent text in one style is escaped as a whole, because markup could span the boundary.
    let is_same_text =
        |one: &Span, other: &Span| one.role == Role::Text && other.role == Role::Text && one.style == other.style;
    let mut groups = spans.chunk_by(is_same_text).peekable();
    let mut output = Output::default();
    while let Some(group) = groups.next() {
        let whole: String = group.iter().map(|span| span.text.as_str()).collect();
        let text = start_of(&whole, content_bytes);
        let Span { style, role, .. } = &group[0];
        let is_followed_by_space = groups.peek().is_none_or(|next| next[0].text.starts_with(' '));
        // Marks take effect only next to text, so surrounding spaces stay outside.
        let (start, inner) = text.split_at(text.len() - text.trim_start().len());
        let (inner, end) = inner.split_at(inner.trim_end().len());
        output.push(start, false);
        if !inner.is_empty() && (*role != Role::Text || *style != Style::default()) && output.ends_with_url {
            output.push(" ", false);
        }
        match role {
            _ if inner.is_empty() => {}
            Role::Text if *style == Style::default() => output.push_literal(inner),
            Role::Text => output.push(&styled(inner, *style), true),
            Role::Code => output.push(&code(inner), true),
            Role::Link(url) if url == inner && *style == Style::default() && is_followed_by_space && is_simple(url) => {
                output.push(url, true);
            }
            Role::Link(url) => output.push(&link(inner, *style, url), false),
        }
        output.push(end, false);
        if text.len() < whole.len() {
            break;
        }
        content_bytes -= text.len();
    }
    output.text.trim_end().to_owned()
}

/// A line in which each piece of markup is separated from anything next to it that would disable or change it.
#[derive(Default)]
struct Output {
    text: String,
    ends_with_mark: bool,
    /// Whether the last word is a bare URL, which would absorb any markup that follows without a space.
    ends_with_url: bool,
}

impl Output {
    fn push_literal(&mut self, text: &str) {
        self.push(&escape::inline(text, Style::default()), false);
        self.ends_with_url = text.rsplit(' ').next().is_some_and(|word| word.contains("://"));
    }

    fn push(&mut self, piece: &str, is_marked: bool) {
        let mut chars = piece.chars();
        let Some(first) = chars.next() else { return };
        let is_neutral = |c: char| c.is_whitespace() || (c.is_ascii_punctuation() && !MARKS.contains(c));
        if let Some(last) = self.text.chars().next_back() {
            let blocks_opening = is_marked && (!is_neutral(last) || JOINERS.contains(last));
            let joins_word = JOINERS.contains(first) && !chars.next().is_none_or(is_neutral);
            let blocks_closing = self.ends_with_mark && (!is_neutral(first) || joins_word);
            if blocks_opening || blocks_closing || (last, first) == ('!', '[') {
                self.text.push(SEPARATOR);
            }
        }
        self.text.push_str(piece);
        self.ends_with_mark = is_marked;
        self.ends_with_url = false;
    }
}

fn styled(text: &str, style: Style) -> String {
    let mut text = escape::inline(text, style);
    for (is_set, mark) in [(style.italic, "_"), (style.bold, "**"), (style.strike, "~~")] {
        if is_set {
            text = format!("{mark}{text}{mark}");
        }
    }
    text
}

fn code(text: &str) -> String {
    if !text.contains('`') {
        return format!("`{text}`");
    }
    // The client ends the span only at a run of exactly two backticks.
    format!("`` {} ``", text.replace("``", &format!("`{GUARD}`{GUARD}")))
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
