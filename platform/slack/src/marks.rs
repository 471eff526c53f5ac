//! Decides which styles can be written as Markdown.
//!
//! The client ignores marks inside a word. Text that cannot be marked loses its style, and keeps its characters. Code
//! always stays code.

use crate::document::{Role, Span, Style};
use crate::escape::{JOINERS, MARKS, is_unspaced, is_word};

/// The longest run of backticks that the client accepts around code.
const MAX_BACKTICKS: usize = 9;

/// Returns the spans without the styles that would not take effect, and with adjacent text in one style joined.
pub(crate) fn writable(spans: &[Span]) -> Vec<Span> {
    let mut spans = joined(spans);
    for span in &mut spans {
        span.style = enclosing(span.text.trim(), span.style);
        if span.role == Role::Code && backticks(&span.text).is_none() {
            (span.role, span.style) = (Role::Text, Style::default());
        }
    }
    let mut at = 0;
    while at < spans.len() {
        if spans[at].role == Role::Code || mark(&spans[at]).is_none() || is_delimited(&spans, at) {
            at += 1;
        } else {
            (spans[at].role, spans[at].style) = (Role::Text, Style::default());
            // The previous span is now followed by text instead of a mark.
            at = at.saturating_sub(1);
        }
    }
    joined(&spans)
}

fn joined(spans: &[Span]) -> Vec<Span> {
    let is_same_text = |one: &Span, other: &Span| match (&one.role, &other.role) {
        (Role::Text, Role::Text) => one.style == other.style,
        (Role::Code, Role::Code) => true,
        _ => false,
    };
    let join =
        |group: &[Span]| Span { text: group.iter().map(|span| span.text.as_str()).collect(), ..group[0].clone() };
    spans.chunk_by(is_same_text).map(join).filter(|span| !span.text.is_empty()).collect()
}

/// Returns the styles whose marks can enclose a text, because nothing in it would close them or disable them.
pub(crate) fn enclosing(text: &str, style: Style) -> Style {
    let allows = |mark: char| {
        let closes = |(at, _): (usize, &str)| !text[at + 1..].starts_with(|c| c != '_' && is_word(c));
        // Bold and struck text end at a double mark, or at a single one that is part of the closing run.
        let is_double = |&(at, _): &(usize, &str)| mark == '_' || text[..at].ends_with(mark) || at + 1 == text.len();
        !text.starts_with(mark) && !text.ends_with('\\') && !text.match_indices(mark).filter(is_double).any(closes)
    };
    Style { bold: style.bold && allows('*'), italic: style.italic && allows('_'), strike: style.strike && allows('~') }
}

/// Returns the shortest run of backticks that does not occur in this code.
pub(crate) fn backticks(code: &str) -> Option<String> {
    let runs = || code.split(|c| c != '`').map(str::len);
    let shortest = if code.contains('`') { 2 } else { 1 };
    (shortest..=MAX_BACKTICKS).find(|&length| runs().all(|run| run != length)).map(|length| "`".repeat(length))
}

/// Returns the character of a span's outermost mark. A link has none, since it may stand anywhere.
fn mark(span: &Span) -> Option<char> {
    let Style { bold, italic, strike } = span.style;
    match span.role {
        _ if span.text.trim().is_empty() => None,
        Role::Link(_) => None,
        Role::Code => Some('`'),
        Role::Text => [(strike, '~'), (bold, '*'), (italic, '_')].into_iter().find(|pair| pair.0).map(|pair| pair.1),
    }
}

/// Whether the marks of a span can open after the previous span, and close before the next.
fn is_delimited(spans: &[Span], at: usize) -> bool {
    let span = &spans[at];
    let allows = |neighbour: &Span, edge: Option<char>, is_after: bool| match (edge, mark(neighbour)) {
        (Some(c), _) if c.is_whitespace() => true,
        (_, Some(other)) => other != '_' && Some(other) != mark(span),
        _ if matches!(neighbour.role, Role::Link(_)) => true,
        (Some(c), None) if JOINERS.contains(c) => is_after && neighbour.text.chars().nth(1).is_none_or(is_neutral),
        (edge, None) => edge.is_none_or(is_neutral),
    };
    let opens = span.text.starts_with(char::is_whitespace)
        || spans[..at].last().is_none_or(|before| allows(before, before.text.chars().next_back(), false));
    let closes = span.text.ends_with(char::is_whitespace)
        || spans.get(at + 1).is_none_or(|after| allows(after, after.text.chars().next(), true));
    opens && closes
}

/// Whether a character certainly does not continue a word or a mark.
pub(crate) fn is_neutral(c: char) -> bool {
    let is_symbol = matches!(c,
        '!'..='\u{2ff}' | '\u{2010}'..='\u{20cf}' | '\u{2100}'..='\u{2bff}' | '\u{3001}'..='\u{3020}' | '\u{fe0f}'
        | '\u{ff01}'..='\u{ff65}' | '\u{1f000}'..='\u{1faff}');
    c.is_whitespace() || is_unspaced(c) || (is_symbol && !c.is_alphanumeric() && !MARKS.contains(c))
}
