//! Parses texts of several lines in Slack's mrkdwn, and passes those in Mattermost's Markdown to `commonmark`.
//!
//! A body does not say which of the two it uses. Most markup exists in only one of them, and is understood in both:
//! `<url|label>`, `**bold**`, `[label](url)`, tables. They conflict over `*text*`, `~text~`, `# text`, backslashes and
//! entities in code. These are read as Markdown only if a text has markup that only Markdown has, and none that only
//! mrkdwn has. A wrong guess changes the emphasis, and never loses a word or a link.

use pulldown_cmark::Alignment;
use serde_json::Value;

use crate::document::{Document, Span, flattened};
use crate::history::Markup;
use crate::{commonmark, inline, json};

const FENCE: &str = "```";
const QUOTE: &str = "> ";
/// The words after a fence that are taken for a language in mrkdwn, where any other word is the first line of code.
const LANGUAGES: [&str; 12] =
    ["bash", "diff", "go", "java", "js", "json", "python", "sh", "shell", "sql", "xml", "yaml"];
/// The deepest indentation of a list item that is kept, in spaces.
pub(crate) const MAX_INDENT: usize = 24;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Syntax {
    /// Only entities and emoji.
    Plain,
    /// Also links and mentions in angle brackets.
    Links,
    /// Emoji, links and mentions in text whose entities and marks the Markdown parser has already read.
    Decoded,
    Mrkdwn,
    Markdown,
    /// mrkdwn or Markdown, depending on the text.
    Either,
}

impl Syntax {
    pub(crate) fn has_marks(self) -> bool {
        !matches!(self, Self::Plain | Self::Links | Self::Decoded)
    }

    fn resolve(self, text: &str, document: &Document<'_>) -> Self {
        match (self, document.markup) {
            (Self::Either, Some(Markup::Mrkdwn)) => Self::Mrkdwn,
            (Self::Either, Some(Markup::Markdown)) => Self::Markdown,
            (Self::Either, None) => Self::guess(text),
            _ => self,
        }
    }

    fn guess(text: &str) -> Self {
        let prose = || text.split('`').step_by(2);
        let is_tilde_fence = |line: &&str| line.trim_start_matches([' ', '>']).starts_with("~~~");
        if prose().flat_map(str::lines).filter(is_tilde_fence).count() > 1 {
            return Self::Markdown;
        }
        let has = |signs: &[&str]| prose().any(|part| signs.iter().any(|sign| part.contains(sign)));
        let has_slack_link = prose()
            .flat_map(|part| part.split("<http").skip(1))
            .any(|link| link.split_once('>').is_some_and(|(inside, _)| inside.contains('|')));
        // In Markdown, a fence starts its line.
        let has_slack_fence =
            text.lines().any(|line| line.trim_start_matches([' ', '>']).trim_start_matches('`').contains(FENCE));
        let is_mrkdwn = has_slack_link || has_slack_fence || has(&["<!", "<@", "<#", "&lt;", "&gt;", "&amp;"]);
        let is_subheading = |line: &str| line.starts_with("##") && heading(line).is_some();
        let is_markdown = has(&["**", "~~", "](http"])
            || has_indented_code(text)
            || prose().flat_map(str::lines).any(|line| is_subheading(line) || is_table_rule(line));
        if is_markdown && !is_mrkdwn { Self::Markdown } else { Self::Mrkdwn }
    }
}

/// Whether a text has an indented paragraph that is likely to be code. Slack's senders indent their templates, but
/// then use marks or fences too.
fn has_indented_code(text: &str) -> bool {
    let is_indented = |line: &str| line.starts_with("    ") || line.starts_with('\t');
    let is_code = |paragraph: &str| {
        is_indented(paragraph) && paragraph.trim_start().starts_with(|c: char| c.is_alphanumeric() || c == '$')
    };
    let has_mark =
        |line: &str| line.trim_start().starts_with(['*', '•']) || (!is_indented(line) && line.contains(['*', '`']));
    text.split("\n\n").any(is_code) && !text.lines().any(has_mark)
}

/// Parses a value as a single line, such as a title.
pub(crate) fn spans(value: &Value, syntax: Syntax, document: &mut Document<'_>) -> Vec<Span> {
    let text = json::text(value).unwrap_or_default();
    let text = document.source(&text);
    match syntax.resolve(&text, document) {
        Syntax::Markdown => flattened(document.capture(|document| commonmark::add(text.trim(), document)), " "),
        syntax => inline::parse(text.trim(), syntax, document),
    }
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
    let syntax = syntax.resolve(&text, document);
    if syntax == Syntax::Markdown {
        return commonmark::add(&text, document);
    }
    let mut rest = text.trim_end().trim_start_matches('\n');
    // `>>>` quotes the rest of the text.
    let mut quotes_rest = false;
    while syntax.has_marks()
        && let Some((before, after)) = rest.split_once(FENCE)
    {
        let line = before.rsplit('\n').next().unwrap_or_default();
        let starts_line = line.is_empty();
        // A longer fence encloses code that contains a fence.
        let extra = &after[..after.len() - after.trim_start_matches('`').len()];
        let is_longer = !extra.is_empty() && after[extra.len()..].starts_with('\n');
        let longer = (starts_line && is_longer).then(|| {
            let inside = &after[extra.len()..];
            inside.split_once(&format!("{FENCE}{extra}")).unwrap_or((inside, ""))
        });
        let Some((code, after)) = longer.or_else(|| after.split_once(FENCE)).or(starts_line.then_some((after, "")))
        else {
            break;
        };
        add_lines(before.trim_end(), syntax, &mut quotes_rest, document);
        let is_quoted = !quotes_rest && unquoted(line).is_some();
        let code = if is_quoted { without_quote_marks(code) } else { code.to_owned() };
        let (language, code) = if document.is_from_slack() { ("", code.as_str()) } else { split_language(&code) };
        let code = code.strip_prefix('\n').unwrap_or(code);
        let code = inline::typed_code(code.strip_suffix('\n').unwrap_or(code), document);
        document.code(if is_quoted || quotes_rest { QUOTE } else { "" }, language, &code);
        rest = after.trim_start();
    }
    add_lines(rest, syntax, &mut quotes_rest, document);
}

fn split_language(code: &str) -> (&str, &str) {
    match code.split_once('\n') {
        Some((word, rest)) if LANGUAGES.contains(&word) && !rest.trim().is_empty() => (word, &code[word.len()..]),
        _ => ("", code),
    }
}

/// Returns the content of a quoted line.
fn unquoted(line: &str) -> Option<&str> {
    let content = line.strip_prefix('>').or(line.strip_prefix("&gt;"))?;
    Some(content.strip_prefix(' ').unwrap_or(content))
}

/// Removes the mark from each further line of quoted code. Unless all have one, the marks belong to the code.
fn without_quote_marks(code: &str) -> String {
    let mut lines = code.split('\n');
    let first = lines.next();
    let lines: Option<Vec<&str>> = [first].into_iter().chain(lines.map(unquoted)).collect();
    lines.map_or_else(|| code.to_owned(), |lines| lines.join("\n"))
}

fn add_lines(text: &str, syntax: Syntax, quotes_rest: &mut bool, document: &mut Document<'_>) {
    let mut lines = text.lines().peekable();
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
            let rows = [line].into_iter().chain(std::iter::from_fn(|| lines.next_if(|next| next.contains('|'))));
            let mut parse = |cell: &str| inline::parse(&cell.replace("\\|", "|"), syntax, document);
            let rows = rows.map(|row| cells(row).into_iter().map(&mut parse).collect()).collect();
            document.table(rows, &cells(rule).into_iter().map(alignment).collect::<Vec<_>>());
            continue;
        }
        let mut prefix = String::new();
        // After the first, `>>>` is text, such as Python's prompt.
        let rest = line.strip_prefix(">>>").or(line.strip_prefix("&gt;&gt;&gt;"));
        let quoted = match rest {
            Some(_) if *quotes_rest => Some(line),
            Some(rest) => Some(rest.strip_prefix(' ').unwrap_or(rest)),
            None => unquoted(line).or(quotes_rest.then_some(line)),
        };
        *quotes_rest |= rest.is_some();
        if let Some(quoted) = quoted {
            prefix.push_str(QUOTE);
            line = quoted;
        }
        if let Some((indent, marker, content)) = list_item(line) {
            prefix.extend([&" ".repeat(indent.min(MAX_INDENT)), marker, " "]);
            line = content;
        }
        let spans = inline::parse(line, syntax, document);
        document.prefixed_line(&prefix, spans);
    }
}

fn heading(line: &str) -> Option<&str> {
    let title = line.trim_start_matches('#');
    (1..=6).contains(&(line.len() - title.len())).then_some(title)?.strip_prefix(' ')
}

/// Splits a list item into its indentation, marker and content. Slack has no lists, but its senders write them.
fn list_item(line: &str) -> Option<(usize, &str, &str)> {
    let item = line.trim_start_matches(' ');
    let (marker, content) = item.split_once(' ')?;
    let is_number = |digits: &str| (1..=9).contains(&digits.len()) && digits.bytes().all(|byte| byte.is_ascii_digit());
    let is_marker = matches!(marker, "-" | "*") || marker.strip_suffix('.').is_some_and(is_number);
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

fn alignment(rule: &str) -> Alignment {
    match (rule.starts_with(':'), rule.ends_with(':')) {
        (true, true) => Alignment::Center,
        (true, false) => Alignment::Left,
        (false, true) => Alignment::Right,
        (false, false) => Alignment::None,
    }
}
