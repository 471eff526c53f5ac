//! Parses texts of several lines in Slack's mrkdwn or in Mattermost's Markdown.
//!
//! A body does not say which of the two it uses. Most markup exists in only one of them, and is understood in both:
//! `<url|label>`, `**bold**`, `[label](url)`, tables. They conflict over `*text*`, `~text~`, `# text`, backslashes and
//! entities in code. These are read as Markdown only if a text has markup that only Markdown has, and none that only
//! mrkdwn has. A wrong guess changes the emphasis, and never loses a word or a link.

use serde_json::Value;

use crate::document::{Document, Line, Span};
use crate::escape::run_length;
use crate::{inline, json};

const FENCE: &str = "```";
/// The words after a fence that are taken for a language in mrkdwn, where any other word is the first line of code.
const LANGUAGES: [&str; 12] =
    ["bash", "diff", "go", "java", "js", "json", "python", "sh", "shell", "sql", "xml", "yaml"];
/// The deepest indentation of a list item that is kept, in spaces.
const MAX_INDENT: usize = 24;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Syntax {
    /// Only entities and emoji.
    Plain,
    /// Also links and mentions in angle brackets.
    Links,
    Mrkdwn,
    Markdown,
    /// mrkdwn or Markdown, depending on the text.
    Either,
}

impl Syntax {
    pub(crate) fn has_marks(self) -> bool {
        !matches!(self, Self::Plain | Self::Links)
    }

    /// Returns the content of code. Slack's senders encode entities even there.
    pub(crate) fn code(self, source: &str) -> String {
        if self == Self::Markdown { source.to_owned() } else { inline::decode_entities(source) }
    }

    fn resolve(self, text: &str) -> Self {
        if self != Self::Either {
            return self;
        }
        let prose = || text.split('`').step_by(2);
        let has = |signs: &[&str]| prose().any(|part| signs.iter().any(|sign| part.contains(sign)));
        let has_slack_link = prose()
            .flat_map(|part| part.split("<http").skip(1))
            .any(|link| link.split_once('>').is_some_and(|(inside, _)| inside.contains('|')));
        let is_mrkdwn = has_slack_link || has(&["<!", "<@", "<#", "&lt;", "&gt;", "&amp;"]);
        let is_subheading = |line: &str| line.starts_with("##") && heading(line).is_some();
        let is_markdown = has(&["**", "~~", "](http"])
            || prose().flat_map(str::lines).any(|line| is_subheading(line) || is_table_rule(line));
        if is_markdown && !is_mrkdwn { Self::Markdown } else { Self::Mrkdwn }
    }
}

/// Parses a value as a single line, such as a title.
pub(crate) fn spans(value: &Value, syntax: Syntax, document: &mut Document<'_>) -> Vec<Span> {
    let text = json::text(value).unwrap_or_default();
    let text = document.source(&text);
    inline::parse(text.trim(), syntax.resolve(&text), document)
}

/// Adds a value as text. An object or array, where a text belongs, is shown as JSON.
pub(crate) fn add(value: &Value, syntax: Syntax, document: &mut Document<'_>) {
    let Some(text) = json::text(value) else {
        if !json::is_blank(value) {
            json::show(value, document);
        }
        return;
    };
    let text = document.source(&text);
    let syntax = syntax.resolve(&text);
    let mut rest = text.trim_end().trim_start_matches('\n');
    while syntax.has_marks()
        && let Some((before, after)) = rest.split_once(FENCE)
    {
        let starts_line = before.is_empty() || before.ends_with('\n');
        let Some((code, after)) = after.split_once(FENCE).or(starts_line.then_some((after, ""))) else { break };
        add_lines(before.trim_end(), syntax, document);
        let (language, code) = split_language(code, syntax);
        document.code(language, &syntax.code(code));
        rest = after.trim_start();
    }
    add_lines(rest, syntax, document);
}

fn split_language(code: &str, syntax: Syntax) -> (&str, &str) {
    let is_word = |word: &str| word.len() <= 20 && word.chars().all(|c| c.is_ascii_alphanumeric() || "+#-".contains(c));
    match code.split_once('\n') {
        Some((_, rest)) if rest.trim().is_empty() => ("", code),
        Some((word, rest)) if LANGUAGES.contains(&word) || (syntax == Syntax::Markdown && is_word(word)) => {
            (word, rest)
        }
        _ => ("", code),
    }
}

fn add_lines(text: &str, syntax: Syntax, document: &mut Document<'_>) {
    let mut lines = text.lines().peekable();
    // In mrkdwn, `>>>` quotes the rest of the text.
    let mut quotes_rest = false;
    while let Some(mut line) = lines.next() {
        if line.trim().is_empty() {
            document.end_paragraph();
            continue;
        }
        if !syntax.has_marks() {
            let spans = inline::parse(line, syntax, document);
            document.line(spans);
            continue;
        }
        if let Some(rule) = lines.next_if(|next| is_table_rule(next) && cells(next).len() == cells(line).len()) {
            document.end_paragraph();
            add_row(line, syntax, document);
            document.push(Line::Rule(format!("|{}|", cells(rule).join("|"))));
            while let Some(row) = lines.next_if(|next| next.contains('|')) {
                add_row(row, syntax, document);
            }
            document.end_paragraph();
            continue;
        }
        if syntax == Syntax::Markdown && line.len() >= 3 && line.starts_with('-') && run_length(line) == line.len() {
            document.push(Line::Rule("---".to_owned()));
            continue;
        }
        let mut prefix = String::new();
        let strip = |line, marks: [&str; 2]| marks.into_iter().find_map(|mark| str::strip_prefix(line, mark));
        let quoted = strip(line, [">>>", "&gt;&gt;&gt;"]).inspect(|_| quotes_rest = true);
        if let Some(quoted) = quoted.or(strip(line, [">", "&gt;"])).or(quotes_rest.then_some(line)) {
            prefix.push_str("> ");
            line = quoted.strip_prefix(' ').unwrap_or(quoted);
        }
        if let Some((indent, marker, content)) = list_item(line, syntax) {
            prefix.extend([&" ".repeat(indent.min(MAX_INDENT)), marker, " "]);
            line = content;
        }
        let title = heading(line).filter(|_| syntax == Syntax::Markdown);
        let spans = inline::parse(title.unwrap_or(line), syntax, document);
        let spans = if title.is_some() { spans.into_iter().map(Span::bold).collect() } else { spans };
        document.prefixed_line(&prefix, spans);
    }
}

fn heading(line: &str) -> Option<&str> {
    let title = line.trim_start_matches('#');
    (1..=6).contains(&(line.len() - title.len())).then_some(title)?.strip_prefix(' ')
}

/// Splits a list item into its indentation, marker and content. Slack has no lists, but its senders write them.
fn list_item(line: &str, syntax: Syntax) -> Option<(usize, &str, &str)> {
    let item = line.trim_start_matches(' ');
    let (marker, content) = item.split_once(' ')?;
    let is_number = |digits: &str| (1..=9).contains(&digits.len()) && digits.bytes().all(|byte| byte.is_ascii_digit());
    let is_marker = matches!(marker, "-" | "*")
        || (marker == "+" && syntax == Syntax::Markdown)
        || marker.strip_suffix('.').is_some_and(is_number);
    (is_marker && !content.trim().is_empty()).then_some((line.len() - item.len(), marker, content))
}

fn is_table_rule(line: &str) -> bool {
    line.contains('|') && line.contains("--") && line.chars().all(|c| " |:-".contains(c))
}

/// Splits a table row at each `|` that is not escaped or part of a link in angle brackets.
fn cells(row: &str) -> Vec<&str> {
    let row = row.trim();
    let row = row.strip_prefix('|').unwrap_or(row);
    let (mut cells, mut start, mut is_in_link) = (Vec::new(), 0, false);
    for (at, sign) in row.match_indices(['|', '<', '>']) {
        match sign {
            "|" if is_in_link || row[..at].ends_with('\\') => is_in_link = false,
            "|" => {
                cells.push(row[start..at].trim());
                start = at + 1;
            }
            _ => is_in_link = row[at..].starts_with("<http"),
        }
    }
    cells.extend(Some(row[start..].trim()).filter(|last| !last.is_empty()));
    cells
}

fn add_row(row: &str, syntax: Syntax, document: &mut Document<'_>) {
    let cells = cells(row).into_iter().map(|cell| inline::parse(cell, syntax, document)).collect();
    document.push(Line::Row(cells));
}
