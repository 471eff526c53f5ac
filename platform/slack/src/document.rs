//! The content of a message, independent of the format that it came from.

use std::borrow::Cow;
use std::collections::HashMap;

use pulldown_cmark::Alignment;

use crate::history::Markup;
use crate::{MAX_MENTIONS, Options, Reference, inline};

/// How many times the size of a message its source may have. Entities and markup shrink, but not by more than this.
const SOURCE_FACTOR: usize = 8;
/// What a captured line counts besides its text, in bytes. It bounds the memory for a table of tiny cells.
const LINE_COST_BYTES: usize = 16;
/// The longest `username` that is shown, in characters.
const MAX_LABEL_CHARS: usize = 64;
/// The longest label of a reference that is repeated for its id, in bytes.
const MAX_NAME_BYTES: usize = 128;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Style {
    pub(crate) bold: bool,
    pub(crate) italic: bool,
    pub(crate) strike: bool,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Role {
    Text,
    Code,
    /// A link, with a URL that is safe to write into Markdown.
    Link(String),
}

/// Literal text in one style.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Span {
    pub(crate) text: String,
    pub(crate) style: Style,
    pub(crate) role: Role,
}

impl Span {
    pub(crate) fn text(text: &str) -> Self {
        Self { text: clean(text).replace('\n', " ").replace('\t', "    "), style: Style::default(), role: Role::Text }
    }

    pub(crate) fn code(text: &str) -> Self {
        Self { text: clean(text).replace('\n', " "), style: Style::default(), role: Role::Code }
    }

    /// Returns a link. A URL that is not allowed follows the label as text.
    pub(crate) fn link(label: &str, url: &str) -> Self {
        let url = url.trim();
        let label = if label.trim().is_empty() { url } else { label };
        match safe_url(url) {
            Some(url) => Self { role: Role::Link(url), ..Self::text(label) },
            None if url.is_empty() || is_own_address(label, url) => Self::text(label),
            // An embedded file would fill the message.
            None if url.starts_with("data:") => Self::text(&format!("{label} (data:…)")),
            None => Self::text(&format!("{label} ({url})")),
        }
    }

    pub(crate) fn bold(mut self) -> Self {
        self.style.bold = true;
        self
    }

    pub(crate) fn italic(mut self) -> Self {
        self.style.italic = true;
        self
    }
}

#[derive(Debug, Clone)]
pub(crate) enum Line {
    /// Text after the Markdown for a quote or a list item, if any.
    Text { prefix: String, spans: Vec<Span> },
    /// A code block, with the Markdown for a quote before each of its lines, if any.
    Code { prefix: String, language: String, text: String },
    /// The cells of a table row.
    Row(Vec<Vec<Span>>),
    /// Markdown without content: a horizontal rule, the line below a table's header, or a quoted blank line.
    Rule(String),
    /// The end of a paragraph.
    Blank,
}

pub(crate) struct Document<'a> {
    pub(crate) options: Options<'a>,
    pub(crate) lines: Vec<Line>,
    pub(crate) truncated: bool,
    /// Whether `@channel` or `@name` in ordinary text is a mention, as `<!channel>` always is.
    pub(crate) links_names: bool,
    /// The syntax of an export's texts. That of a webhook's texts is unknown.
    pub(crate) markup: Option<Markup>,
    pub(crate) mentions_everyone: bool,
    pub(crate) mentioned: Vec<String>,
    pub(crate) references: Vec<Reference>,
    /// The links that cannot stand where the source has them, such as in code. They follow the text.
    pub(crate) hidden_links: Vec<Span>,
    /// The type of the first block that has no conversion of its own.
    pub(crate) unknown_type: Option<String>,
    /// The labels that `text` gives to users, groups and channels, by id. Blocks have only the ids.
    labels: HashMap<String, String>,
    /// An emoji to put before the next line.
    pub(crate) marker: Option<&'static str>,
    /// A lower bound of the size of the text, in bytes.
    size: usize,
    /// The size of all lines that have been captured, and whether a capture is running.
    captured_size: usize,
    is_capturing: bool,
    /// The number of lines up to and including the last footer.
    footer_end: usize,
}

impl<'a> Document<'a> {
    pub(crate) fn new(options: Options<'a>) -> Self {
        Self {
            options,
            lines: Vec::new(),
            truncated: false,
            links_names: true,
            markup: None,
            mentions_everyone: false,
            mentioned: Vec::new(),
            references: Vec::new(),
            hidden_links: Vec::new(),
            unknown_type: None,
            labels: HashMap::new(),
            marker: None,
            size: 0,
            captured_size: 0,
            is_capturing: false,
            footer_end: 0,
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.lines.is_empty()
    }

    pub(crate) fn is_full(&self) -> bool {
        self.size > self.options.max_bytes
    }

    /// Whether Slack itself wrote the text, so that angle brackets always enclose a link or a reference.
    pub(crate) fn is_from_slack(&self) -> bool {
        self.markup == Some(Markup::Mrkdwn)
    }

    /// Returns the lines that `add` produces, instead of adding them. Its mentions count.
    pub(crate) fn capture(&mut self, add: impl FnOnce(&mut Self)) -> Vec<Line> {
        let (lines, size) = (std::mem::take(&mut self.lines), std::mem::take(&mut self.size));
        let (marker, footer_end) = (self.marker.take(), self.footer_end);
        let was_capturing = std::mem::replace(&mut self.is_capturing, true);
        add(self);
        self.is_capturing = was_capturing;
        (self.size, self.marker, self.footer_end) = (size, marker, footer_end);
        std::mem::replace(&mut self.lines, lines)
    }

    /// Inserts captured lines before the line at `index`.
    pub(crate) fn insert(&mut self, index: usize, lines: Vec<Line>) {
        if self.footer_end > index {
            self.footer_end += lines.len();
        }
        self.lines.splice(index..index, lines);
    }

    /// Runs `convert` with `@name` as a mention only if both the body and `is_allowed` permit it.
    pub(crate) fn linking_names<T>(&mut self, is_allowed: bool, convert: impl FnOnce(&mut Self) -> T) -> T {
        let outer = self.links_names;
        self.links_names &= is_allowed;
        let converted = convert(self);
        self.links_names = outer;
        converted
    }

    /// Grows with every line that is added or left out, so that a caller can see whether a part had content.
    pub(crate) fn size(&self) -> usize {
        self.size
    }

    pub(crate) fn max_source_bytes(&self) -> usize {
        self.options.max_bytes.saturating_mul(SOURCE_FACTOR)
    }

    /// Returns the part of a text that can matter, without control characters.
    pub(crate) fn source<'t>(&mut self, text: &'t str) -> Cow<'t, str> {
        let end = text.floor_char_boundary(self.max_source_bytes());
        self.truncated |= end < text.len();
        clean(&text[..end])
    }

    pub(crate) fn push(&mut self, line: Line) {
        let length = |spans: &[Span]| spans.iter().map(|span| span.text.trim().len()).sum::<usize>();
        let size = match &line {
            Line::Text { spans, .. } => length(spans),
            Line::Code { text, .. } | Line::Rule(text) => text.len(),
            Line::Row(cells) => cells.iter().map(|cell| length(cell) + 1).sum(),
            Line::Blank => 0,
        };
        if let Some(marker) = self.marker.take() {
            self.line(vec![Span::text(marker)]);
        }
        if self.is_capturing {
            self.captured_size += size + LINE_COST_BYTES;
        }
        if self.is_full() || (self.is_capturing && self.captured_size > self.max_source_bytes()) {
            self.truncated = true;
        } else {
            self.lines.push(line);
        }
        self.size += size;
    }

    /// Adds a line, unless it is blank.
    pub(crate) fn line(&mut self, spans: Vec<Span>) {
        self.prefixed_line("", spans);
    }

    pub(crate) fn prefixed_line(&mut self, prefix: &str, mut spans: Vec<Span>) {
        if is_blank(&spans) {
            return;
        }
        if let Some(marker) = self.marker.take_if(|_| prefix.is_empty()) {
            spans.splice(..0, [Span::text(marker), Span::text(" ")]);
        }
        self.push(Line::Text { prefix: prefix.to_owned(), spans });
    }

    /// Adds literal text, which may have several lines.
    pub(crate) fn literal(&mut self, text: &str) {
        for line in self.source(text).lines() {
            self.line(vec![Span::text(line)]);
        }
    }

    pub(crate) fn code(&mut self, prefix: &str, language: &str, text: &str) {
        let text = self.source(text);
        if !text.trim().is_empty() {
            self.push(Line::Code { prefix: prefix.to_owned(), language: language.to_owned(), text: text.into_owned() });
        }
    }

    /// Adds a table whose first row is the header.
    pub(crate) fn table(&mut self, mut rows: Vec<Vec<Vec<Span>>>, alignments: &[Alignment]) {
        rows.retain(|row| !row.is_empty());
        let Some(width) = rows.iter().map(Vec::len).max() else { return };
        rows[0].resize(width, Vec::new());
        let rule = |column: usize| match alignments.get(column) {
            Some(Alignment::Left) => ":--|",
            Some(Alignment::Center) => ":-:|",
            Some(Alignment::Right) => "--:|",
            _ => "---|",
        };
        self.end_paragraph();
        for (index, row) in rows.into_iter().enumerate() {
            self.push(Line::Row(row));
            if index == 0 {
                self.push(Line::Rule(format!("|{}", (0..width).map(rule).collect::<String>())));
            }
        }
        self.end_paragraph();
    }

    /// Returns what the author typed for a link in code. If that is not its address, the address follows the text.
    pub(crate) fn link_in_code<'t>(&mut self, label: &'t str, url: &'t str) -> &'t str {
        if label.is_empty() {
            return url;
        }
        if !is_own_address(label, url) {
            self.hidden_links.push(Span::link("", url));
        }
        label
    }

    pub(crate) fn show_hidden_links(&mut self) {
        let links = joined(std::mem::take(&mut self.hidden_links).into_iter().map(|link| vec![link]));
        self.line(links);
    }

    /// Adds a line of secondary details, which the sender's label may join.
    pub(crate) fn footer(&mut self, parts: Vec<Vec<Span>>) {
        let spans = joined(parts);
        if !spans.is_empty() {
            self.line(spans);
            self.footer_end = self.lines.len();
        }
    }

    pub(crate) fn end_paragraph(&mut self) {
        if !matches!(self.lines.last(), None | Some(Line::Blank)) {
            self.lines.push(Line::Blank);
        }
    }

    /// Names the sending tool after the content. At the start, the name could pass for the author of the message.
    pub(crate) fn sender_label(&mut self, username: &str) {
        if self.is_empty() {
            return;
        }
        let name: String = username.trim().chars().take(MAX_LABEL_CHARS).collect();
        let label = Span::text(&format!("via {name}")).italic();
        self.lines.pop_if(|line| matches!(line, Line::Blank));
        let ends_with_footer = self.footer_end == self.lines.len();
        match self.lines.last_mut() {
            Some(Line::Text { spans, .. }) if ends_with_footer => spans.extend([Span::text(" · "), label]),
            Some(Line::Row(_)) => {
                self.end_paragraph();
                self.line(vec![label]);
            }
            _ => self.line(vec![label]),
        }
    }

    /// Records a mention of the whole room, and returns its text.
    pub(crate) fn everyone(&mut self, word: &str) -> Span {
        self.mentions_everyone |= self.options.mentions;
        Span::text(&format!("@{word}"))
    }

    /// Records a mention of a user, and returns its text.
    pub(crate) fn user(&mut self, id: &str, label: &str) -> Span {
        let is_new = self.mentioned.len() < MAX_MENTIONS && !self.mentioned.iter().any(|other| other == id);
        if self.options.mentions && is_new && !id.is_empty() {
            self.mentioned.push(id.to_owned());
        }
        self.refer(id, label, false);
        self.reference('@', self.options.names.and_then(|names| names.user(id)), label, id)
    }

    /// Records a mention of a group, and returns its text.
    pub(crate) fn group(&mut self, id: &str, label: &str) -> Span {
        self.refer(id, label, true);
        self.reference('@', None, label, id)
    }

    pub(crate) fn channel(&self, id: &str, label: &str) -> Span {
        self.reference('#', self.options.names.and_then(|names| names.channel(id)), label, id)
    }

    /// Records a mention for the caller to look up.
    pub(crate) fn refer(&mut self, id: &str, label: &str, is_group: bool) {
        if !self.options.mentions || self.references.len() == MAX_MENTIONS {
            return;
        }
        let name = self.label(id, label).trim_start_matches('@').to_owned();
        let reference = Reference { id: id.to_owned(), name, is_group };
        if !self.references.contains(&reference) {
            self.references.push(reference);
        }
    }

    /// Notes the labels in `<@U1|label>`, `<#C1|label>` and `<!subteam^S1|label>`.
    pub(crate) fn learn_labels(&mut self, text: &str) {
        for inside in self.source(text).split('<').skip(1).filter_map(|rest| Some(rest.split_once('>')?.0)) {
            if let Some((id, label)) = inside
                .strip_prefix(['@', '#'])
                .or(inside.strip_prefix("!subteam^"))
                .and_then(|rest| rest.split_once('|'))
                && label.len() <= MAX_NAME_BYTES
            {
                self.labels.insert(id.to_owned(), inline::decode_entities(label));
            }
        }
    }

    fn label<'l>(&'l self, id: &str, own: &'l str) -> &'l str {
        self.labels.get(id).filter(|_| own.is_empty()).map_or(own, String::as_str)
    }

    fn reference(&self, sign: char, name: Option<String>, label: &str, id: &str) -> Span {
        let label = self.label(id, label);
        let name = name.as_deref().unwrap_or(if label.is_empty() { id } else { label });
        Span::text(&format!("{sign}{}", name.trim_start_matches(sign)))
    }
}

/// Whether a link's label is the address itself, as when Slack has linked `example.com` or a phone number.
fn is_own_address(label: &str, url: &str) -> bool {
    let letters = |text: &str| text.chars().filter(|c| c.is_alphanumeric()).collect::<String>().to_lowercase();
    let label = letters(label);
    label == letters(url) || url.split_once(':').is_some_and(|(_, address)| label == letters(address))
}

/// Joins lines into one, as for a table cell.
pub(crate) fn flattened(lines: impl IntoIterator<Item = Line>, separator: &str) -> Vec<Span> {
    let mut parts = Vec::new();
    for line in lines {
        match line {
            Line::Text { prefix, spans } if prefix.is_empty() => parts.push(spans),
            Line::Text { prefix, spans } => parts.push([vec![Span::text(&prefix)], spans].concat()),
            Line::Code { text, .. } => parts.extend(text.lines().map(|line| vec![Span::code(line)])),
            Line::Row(cells) => parts.push(joined(cells)),
            Line::Rule(_) | Line::Blank => {}
        }
    }
    parts.join(&Span::text(separator))
}

pub(crate) fn is_blank(spans: &[Span]) -> bool {
    spans.iter().all(|span| span.text.trim().is_empty())
}

/// Joins the parts that are not blank into one line.
pub(crate) fn joined(parts: impl IntoIterator<Item = Vec<Span>>) -> Vec<Span> {
    let mut line = Vec::new();
    for part in parts.into_iter().filter(|part| !is_blank(part)) {
        if !line.is_empty() {
            line.push(Span::text(" · "));
        }
        line.extend(part);
    }
    line
}

/// Normalises line breaks, and removes terminal colours, control characters and changes of the writing direction.
fn clean(text: &str) -> Cow<'_, str> {
    let is_unwanted = |c: char| {
        (c.is_control() && !matches!(c, '\n' | '\t'))
            || matches!(c, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}' | '\u{feff}')
    };
    if !text.contains(is_unwanted) {
        return Cow::Borrowed(text);
    }
    let mut output = String::with_capacity(text.len());
    let mut chars = text.chars().peekable();
    while let Some(c) = chars.next() {
        match c {
            '\r' if chars.peek() == Some(&'\n') => {}
            '\r' | '\u{2028}' | '\u{2029}' => output.push('\n'),
            '\u{1b}' if chars.next_if_eq(&'[').is_some() => {
                while chars.next_if(|c| c.is_ascii_digit() || *c == ';').is_some() {}
                chars.next_if(char::is_ascii_alphabetic);
            }
            c if is_unwanted(c) => {}
            c => output.push(c),
        }
    }
    Cow::Owned(output)
}

/// Returns the length of the scheme that the text starts with, if links may have that scheme.
pub(crate) fn scheme_length(text: &str) -> Option<usize> {
    let has = |scheme: &&str| text.get(..scheme.len()).is_some_and(|start| start.eq_ignore_ascii_case(scheme));
    ["https://", "http://", "mailto:"].into_iter().find(has).map(str::len)
}

/// Returns an `http`, `https` or `mailto` URL, with the characters encoded that would end it in Markdown.
pub(crate) fn safe_url(url: &str) -> Option<String> {
    let url = url.trim();
    if scheme_length(url)? == url.len() {
        return None;
    }
    let mut output = String::with_capacity(url.len());
    for c in clean(url).chars() {
        if c.is_whitespace() || matches!(c, '(' | ')' | '<' | '>' | '"' | '`' | '|' | '\\') {
            output.extend(c.encode_utf8(&mut [0; 4]).bytes().map(percent_encoding::percent_encode_byte));
        } else {
            output.push(c);
        }
    }
    Some(output)
}
