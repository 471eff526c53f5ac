//! Makes untrusted text safe to store and to print.

use std::borrow::Cow;

use crate::error::Problem;
use crate::limits::{MAX_FILE_NAME_BYTES, MAX_ID_BYTES, MAX_TEXT_BYTES};

/// The most bytes of a name or a path in an error or an example.
const MAX_PRINTED_BYTES: usize = 160;
/// Starts each further part of a long message.
const CONTINUED: &str = "_(continued)_";
/// The longest first line of a code block that is repeated in the next part, in bytes.
const MAX_FENCE_BYTES: usize = 64;
/// How far a split moves back to reach the end of a line or a word, in bytes.
const MAX_BACKTRACK_BYTES: usize = 2_048;

/// Removes Slack's tokens: any in the parameter `t` of a URL, even a percent-encoded one, and export tokens anywhere.
pub(crate) fn without_tokens(text: &str) -> Cow<'_, str> {
    if !text.contains("xox") {
        return Cow::Borrowed(text);
    }
    let mut output = String::with_capacity(text.len());
    let mut rest = text;
    while let Some(at) = rest.find("xox") {
        output.push_str(&rest[..at]);
        rest = &rest[at..];
        let parameter = ["?t=", "&t=", "&amp;t="].into_iter().find(|start| output.ends_with(start));
        let is_encoded = output.ends_with("t%3D") || output.ends_with("t%3d");
        let prefix = match rest.as_bytes() {
            [_, _, _, b'e', b'.', b'x', b'o', b'x', b'a'..=b'z', b'-', ..] => 10,
            [_, _, _, b'e', b'-', ..] => 5,
            [_, _, _, b'a'..=b'z', b'-', ..] if parameter.is_some() || is_encoded => 5,
            _ => {
                output.push('x');
                rest = &rest[1..];
                continue;
            }
        };
        rest = rest[prefix..].trim_start_matches(|c: char| c.is_ascii_alphanumeric() || c == '-');
        match (parameter, rest.strip_prefix('&')) {
            (Some("?t="), Some(next_parameter)) => {
                output.truncate(output.len() - "t=".len());
                rest = next_parameter.strip_prefix("amp;").unwrap_or(next_parameter);
            }
            (Some(start), _) => output.truncate(output.len() - start.len()),
            (None, _) => output.push_str("REMOVED"),
        }
    }
    Cow::Owned(output + rest)
}

/// Whether a character reorders text or takes no space. Joiners and the parts of emoji are not included.
fn is_hidden(c: char) -> bool {
    matches!(c,
        '\u{ad}' | '\u{34f}' | '\u{61c}' | '\u{115f}'..='\u{1160}' | '\u{17b4}'..='\u{17b5}' | '\u{180b}'..='\u{180f}'
        | '\u{200b}' | '\u{200e}'..='\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2060}'..='\u{206f}' | '\u{2800}'
        | '\u{3164}' | '\u{feff}' | '\u{ffa0}' | '\u{fff0}'..='\u{fff8}' | '\u{1bca0}'..='\u{1bca3}'
        | '\u{1d173}'..='\u{1d17a}')
}

/// Whether a character is invisible unless it follows or joins others.
fn is_dependent(c: char) -> bool {
    matches!(c, ' ' | '\u{200c}' | '\u{200d}' | '\u{fe00}'..='\u{fe0f}' | '\u{e0000}'..='\u{e0fff}')
}

/// Returns one line of at most `max_bytes` without tokens, which starts and ends with a visible character, or is empty.
pub(crate) fn line(text: &str, max_bytes: usize) -> String {
    let spaced = text.chars().map(|c| if c.is_whitespace() { ' ' } else { c });
    let visible: String = spaced.filter(|&c| !c.is_control() && !is_hidden(c)).collect();
    let visible = without_tokens(&visible);
    let visible = visible.trim_start_matches(is_dependent);
    let ends_emoji = |c: char| matches!(c, '\u{fe0f}' | '\u{e007f}');
    visible[..visible.floor_char_boundary(max_bytes)].trim_end_matches(|c| is_dependent(c) && !ends_emoji(c)).to_owned()
}

/// Returns the first of the texts that is not empty as a [`line`].
pub(crate) fn first_line<'a>(texts: impl IntoIterator<Item = Option<&'a str>>, max_bytes: usize) -> Option<String> {
    texts.into_iter().flatten().map(|text| line(text, max_bytes)).find(|text| !text.is_empty())
}

/// Returns a name that is safe as one component of a path. A long name keeps its extension.
pub(crate) fn file_name(name: &str) -> String {
    let name = line(name.rsplit(['/', '\\']).next().unwrap_or_default(), usize::MAX);
    if name.chars().all(|c| c == '.') {
        return "file".to_owned();
    }
    if name.len() <= MAX_FILE_NAME_BYTES {
        return name;
    }
    let extension = name.rfind('.').map(|at| &name[at..]).filter(|extension| extension.len() <= 16).unwrap_or_default();
    line(&name, MAX_FILE_NAME_BYTES - extension.len()) + extension
}

/// Checks an id, which is stored unchanged. `field` names it in the error.
pub(crate) fn id(value: Option<String>, field: &str) -> Result<String, Problem> {
    let is_valid = |id: &String| {
        (1..=MAX_ID_BYTES).contains(&id.len())
            && (id.bytes().all(|byte| byte.is_ascii_alphanumeric()) || line(id, MAX_ID_BYTES) == *id)
    };
    value.filter(is_valid).ok_or_else(|| Problem::Record(format!("`{field}` must be one line of 1 to 128 bytes")))
}

/// Returns a short form of a name or a path for a terminal, without tokens and with control characters escaped.
pub(crate) fn printable(text: &str) -> String {
    let mut escaped = String::new();
    for c in without_tokens(text).chars() {
        if c.is_control() || is_hidden(c) || matches!(c, '\u{2028}' | '\u{2029}') {
            escaped.extend(c.escape_unicode());
        } else {
            escaped.push(c);
        }
    }
    if escaped.len() <= MAX_PRINTED_BYTES {
        return escaped;
    }
    let start = escaped.floor_char_boundary(MAX_PRINTED_BYTES / 2);
    let end = escaped.ceil_char_boundary(escaped.len() - MAX_PRINTED_BYTES / 2);
    format!("{}…{}", &escaped[..start], &escaped[end..])
}

/// Splits Markdown into at least `min_parts` parts that each fit in a message. All but the first are marked, and a code
/// block continues in the next part.
pub(crate) fn split(text: String, min_parts: usize) -> Vec<String> {
    let mut parts = if text.len() <= MAX_TEXT_BYTES { vec![text] } else { split_long(&text) };
    parts.resize_with(parts.len().max(min_parts), || CONTINUED.to_owned());
    parts
}

fn split_long(mut rest: &str) -> Vec<String> {
    let mut parts = Vec::new();
    // The first line of the code block that is open.
    let mut fence: Option<&str> = None;
    while !rest.is_empty() {
        let mut part = if parts.is_empty() { String::new() } else { format!("{CONTINUED}\n\n") };
        part.extend(fence.into_iter().flat_map(|fence| [fence, "\n"]));
        // The previous part may have ended inside a line of quoted code.
        part.extend(fence.map(quote_marks).filter(|marks| !rest.starts_with(marks)));
        let (piece, after) = split_once(rest, MAX_TEXT_BYTES - part.len() - MAX_FENCE_BYTES - 1);
        for line in piece.lines().filter(|line| line.len() <= MAX_FENCE_BYTES) {
            let Some(info) = line[quote_marks(line).len()..].strip_prefix("```") else { continue };
            fence = match fence {
                None if !info.trim_start_matches('`').contains('`') => Some(line),
                Some(open) if line != closing_fence(open) => Some(open),
                _ => None,
            };
        }
        part.push_str(piece);
        part.extend(fence.into_iter().flat_map(|fence| ["\n", closing_fence(fence)]));
        if !piece.trim().is_empty() {
            parts.push(part);
        }
        rest = after;
    }
    parts
}

fn quote_marks(line: &str) -> &str {
    let rest = line.trim_start_matches('>').strip_prefix(' ').filter(|_| line.starts_with('>'));
    &line[..line.len() - rest.unwrap_or(line).len()]
}

/// Returns the first line of a code block without its language.
fn closing_fence(fence: &str) -> &str {
    fence.trim_end_matches(|c| c != '`')
}

/// Splits off at most `max_bytes`, at the end of a line or a word if one is near.
fn split_once(text: &str, max_bytes: usize) -> (&str, &str) {
    if text.len() <= max_bytes {
        return (text, "");
    }
    let end = text.floor_char_boundary(max_bytes);
    let near = |separator| text[..end].rfind(separator).filter(|at| end - at <= MAX_BACKTRACK_BYTES);
    near('\n').or_else(|| near(' ')).map_or(text.split_at(end), |at| (&text[..at], &text[at + 1..]))
}
