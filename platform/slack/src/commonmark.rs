//! Reads Mattermost's Markdown by the rules of CommonMark.
//!
//! Mattermost differs in that it shows HTML as text, links bare URLs and keeps line breaks. Where CommonMark would
//! hide characters of the source, they are kept as text.

use std::ops::Range;

use pulldown_cmark::{Alignment, CodeBlockKind, Event, LinkType, Options, Parser, Tag, TagEnd};

use crate::document::{Document, Line, Role, Span, Style, scheme_length};
use crate::escape::{JOINERS, is_word, run_length};
use crate::inline;
use crate::mrkdwn::{MAX_INDENT, Syntax};

/// The characters that can be hidden from the parser, each with its substitute. A source has no control characters.
const MASKS: [(char, char); 6] =
    [('<', '\u{1}'), ('*', '\u{2}'), ('_', '\u{3}'), ('~', '\u{4}'), ('|', '\u{5}'), ('\\', '\u{6}')];
/// The deepest nesting of quotes in which the web client still renders a list.
const MAX_QUOTE_DEPTH: usize = 5;
/// The deepest nesting of links whose labels are joined: an image in a link.
const MAX_LINK_DEPTH: usize = 2;
/// How many table cells, and how many bytes of referenced URLs, one byte of source may expand to.
const MAX_EXPANSION: usize = 4;

/// Adds a text that [`Document::source`] has returned.
pub(crate) fn add(text: &str, document: &mut Document<'_>) {
    let (source, start) = (mask(text), document.size());
    let expansion = MAX_EXPANSION * source.len();
    // The parser fills every row to the width of its header.
    let columns = source.lines().map(|line| line.matches('|').count()).max().unwrap_or(0);
    let mut options = Options::ENABLE_STRIKETHROUGH;
    options.set(Options::ENABLE_TABLES, columns.saturating_mul(source.lines().count()) <= expansion);
    let state = State { is_at_start: true, reference_bytes_left: expansion, ..State::default() };
    let mut reader = Reader { source: &source, document, state };
    for (event, range) in Parser::new_ext(&source, options).into_offset_iter() {
        reader.read(event, range);
    }
    reader.keep_definitions(source.len());
    // A text such as `#` consists only of markup.
    if document.size() == start {
        document.literal(text);
    }
}

/// Hides what would be taken for HTML, the marks in URLs, and the two backslashes that start a Windows path.
fn mask(text: &str) -> String {
    let masked = |c: char| MASKS.iter().find(|mask| mask.0 == c).map_or(c, |mask| mask.1);
    let mut output = String::with_capacity(text.len());
    let mut rest = text;
    while let Some(c) = rest.chars().next() {
        let is_target = output.ends_with("](");
        let (length, is_masked) = match c {
            '\\' if rest.starts_with(r"\\") => (2, true),
            '\\' if rest.starts_with(r"\<") => (2, false),
            '<' => (1, !is_target),
            'h' if !is_target && scheme_length(rest).is_some() => {
                let is_enclosed = output.ends_with(masked('<'));
                let is_end = |c: char| c.is_whitespace() || "<>`]\\".contains(c) || (c == '|' && !is_enclosed);
                let url = &rest[..rest.find(is_end).unwrap_or(rest.len())];
                (if is_enclosed { url.len() } else { inline::without_punctuation(url).len() }, true)
            }
            _ => (c.len_utf8(), false),
        };
        output.extend(rest[..length].chars().map(|c| if is_masked { masked(c) } else { c }));
        rest = &rest[length..];
    }
    output
}

fn unmask(text: &str) -> String {
    text.chars().map(|c| MASKS.iter().find(|mask| mask.1 == c).map_or(c, |mask| mask.0)).collect()
}

struct Reader<'r, 'd> {
    source: &'r str,
    document: &'r mut Document<'d>,
    state: State,
}

#[derive(Default)]
struct State {
    /// The text since the last span. The parser divides text at every possible mark.
    text: String,
    spans: Vec<Span>,
    style: Style,
    /// For each open emphasis, the style around it, and its mark if that stays as text.
    emphases: Vec<(Style, String)>,
    /// For each open link or image, the index of its first span, its URL and its title.
    links: Vec<(usize, String, String)>,
    /// Beyond this, a reference to a link definition stays text. The definition is shown in any case.
    reference_bytes_left: usize,
    quote_depth: usize,
    /// The column of the content of each open list item.
    item_columns: Vec<usize>,
    /// The indentation and the markers of the list items that have no line yet.
    markers: String,
    /// The language of the open code block.
    language: Option<String>,
    rows: Vec<Vec<Vec<Span>>>,
    alignments: Vec<Alignment>,
    /// The end of the last table cell in the source.
    cell_end: usize,
    /// The end of the source that belongs to the content so far.
    read_end: usize,
    /// Whether the text, quote or list has no content yet.
    is_at_start: bool,
}

impl Reader<'_, '_> {
    fn read(&mut self, event: Event<'_>, range: Range<usize>) {
        let is_container = matches!(event, Event::Start(Tag::BlockQuote(_) | Tag::List(_) | Tag::Item));
        let is_end = matches!(event, Event::End(_));
        if !is_end {
            self.keep_definitions(range.start);
        }
        let end = range.end;
        match event {
            Event::Start(tag) => self.start(tag, range),
            Event::End(tag) => self.end(tag, range),
            Event::Text(text) | Event::Html(text) | Event::InlineHtml(text) => self.state.text.push_str(&text),
            Event::Code(code) => self.code_span(&code, range),
            Event::SoftBreak | Event::HardBreak if self.state.links.is_empty() => self.end_line(),
            Event::SoftBreak | Event::HardBreak => self.state.text.push(' '),
            Event::Rule => {
                self.start_block(range.start);
                self.end_markers();
                self.document.push(Line::Rule("---".to_owned()));
            }
            _ => self.state.text.push_str(&self.source[range]),
        }
        if !is_container && !is_end {
            (self.state.read_end, self.state.is_at_start) = (self.state.read_end.max(end), false);
        }
    }

    /// Keeps the link definitions before this position, which have no event. `[error]: timeout` is one too.
    fn keep_definitions(&mut self, position: usize) {
        let Some(skipped) = self.source.get(self.state.read_end..position) else { return };
        self.state.read_end = position;
        if let Some(start) = skipped.find('[').filter(|_| skipped.contains("]:")) {
            self.end_line();
            for line in skipped[start..].lines().map(|line| line.trim_start_matches([' ', '>'])) {
                self.state.spans.push(Span::text(&unmask(line)));
                self.end_line();
            }
        }
    }

    fn start(&mut self, tag: Tag<'_>, range: Range<usize>) {
        match tag {
            Tag::Emphasis | Tag::Strong | Tag::Strikethrough => return self.start_emphasis(&tag, range),
            Tag::Link { link_type, dest_url, title, .. } | Tag::Image { link_type, dest_url, title, .. } => {
                self.end_text();
                if link_type != LinkType::Inline {
                    let Some(left) = self.state.reference_bytes_left.checked_sub(dest_url.len() + title.len()) else {
                        return self.state.links.push((self.state.spans.len(), String::new(), String::new()));
                    };
                    self.state.reference_bytes_left = left;
                }
                return self.state.links.push((self.state.spans.len(), unmask(&dest_url), unmask(&title)));
            }
            Tag::TableHead | Tag::TableRow => return self.state.rows.push(Vec::new()),
            Tag::TableCell => return,
            _ => self.start_block(range.start),
        }
        match tag {
            Tag::Heading { .. } => self.state.style.bold = true,
            Tag::BlockQuote(_) => self.state.quote_depth += 1,
            Tag::Item => self.start_item(range),
            Tag::CodeBlock(kind) => self.start_code(&kind),
            Tag::Table(alignments) => {
                self.end_markers();
                self.state.alignments = alignments;
            }
            _ => {}
        }
    }

    fn end(&mut self, tag: TagEnd, range: Range<usize>) {
        match tag {
            TagEnd::Emphasis | TagEnd::Strong | TagEnd::Strikethrough => {
                let (style, mark) = self.state.emphases.pop().unwrap_or_default();
                if mark.is_empty() {
                    self.end_text();
                }
                self.state.text.push_str(&mark);
                self.state.style = style;
            }
            TagEnd::Link | TagEnd::Image => self.end_link(),
            TagEnd::CodeBlock => {
                let code = unmask(&std::mem::take(&mut self.state.text));
                let language = self.state.language.take().unwrap_or_default();
                self.document.code(&self.quote_prefix(), &language, code.strip_suffix('\n').unwrap_or(&code));
            }
            TagEnd::TableCell => {
                self.state.cell_end = range.end;
                self.end_cell();
            }
            TagEnd::TableHead | TagEnd::TableRow => {
                // The parser skips the cells beyond the header's.
                let excess = self.source.get(self.state.cell_end..range.end).unwrap_or_default();
                for cell in excess.split('|').map(str::trim).filter(|cell| !cell.is_empty()) {
                    self.state.spans.push(Span::text(&unmask(cell)));
                    self.end_cell();
                }
            }
            TagEnd::Table => self.document.table(std::mem::take(&mut self.state.rows), &self.state.alignments),
            TagEnd::BlockQuote(_) => {
                self.keep_definitions(range.end);
                self.state.quote_depth -= 1;
            }
            TagEnd::Item => {
                self.end_line();
                self.keep_definitions(range.end);
                self.end_markers();
                self.state.item_columns.pop();
            }
            _ => {
                self.end_line();
                self.state.style = Style::default();
            }
        }
    }

    /// Ends the previous line, and keeps a blank line that precedes this position.
    fn start_block(&mut self, position: usize) {
        self.end_line();
        if std::mem::replace(&mut self.state.is_at_start, true) {
            return;
        }
        let spacing = self.source[..position].bytes().rev().take_while(|byte| b" \t\n>".contains(byte));
        if spacing.filter(|byte| *byte == b'\n').count() > 1 {
            match self.quote_prefix().trim_end() {
                "" => self.document.end_paragraph(),
                marks => self.document.push(Line::Rule(marks.to_owned())),
            }
        }
    }

    /// Keeps the item's own marker, because `24. December` is a list item too.
    fn start_item(&mut self, range: Range<usize>) {
        let item = self.source[range].trim_start_matches(|c: char| c.is_whitespace() || c == '>');
        let marker = item.get(..=item.bytes().take_while(u8::is_ascii_digit).count()).unwrap_or("-");
        let column = self.state.item_columns.last().copied().unwrap_or(0);
        if self.state.markers.is_empty() {
            self.state.markers = " ".repeat(column);
        }
        self.state.markers.extend([marker, " "]);
        self.state.item_columns.push((column + marker.len() + 1).min(MAX_INDENT));
    }

    /// Code is never indented into a list, as the web client may show that indentation as part of the code.
    fn start_code(&mut self, kind: &CodeBlockKind<'_>) {
        if let CodeBlockKind::Fenced(info) = kind {
            let info = unmask(info);
            if info.chars().all(|c| c.is_ascii_alphanumeric() || "_+#.-".contains(c)) {
                self.state.language = Some(info);
            } else {
                self.state.spans.push(Span::code(&info));
                self.end_line();
            }
        }
        self.end_markers();
    }

    /// Hansard has no emphasis inside a word. Its marks stay, so that `2*3*4` does not become `234`.
    fn start_emphasis(&mut self, tag: &Tag<'_>, range: Range<usize>) {
        let (before, after) = (&self.source[..range.start], &self.source[range.end..]);
        let inside = &self.source[range];
        let is_letter = |c: char| is_word(c) && c != '_';
        let is_in_word = before.ends_with(|c| is_letter(c) || JOINERS.contains(c))
            || after.strip_prefix(|c| JOINERS.contains(c)).unwrap_or(after).starts_with(is_letter);
        let is_single_tilde = inside.starts_with('~') && !inside.starts_with("~~");
        let mark_length = if matches!(tag, Tag::Emphasis) || is_single_tilde { 1 } else { 2 };
        let mark = inside.get(..mark_length).filter(|_| is_in_word || is_single_tilde).unwrap_or_default();
        self.state.emphases.push((self.state.style, mark.to_owned()));
        if !mark.is_empty() {
            return self.state.text.push_str(mark);
        }
        self.end_text();
        match tag {
            Tag::Emphasis => self.state.style.italic = true,
            Tag::Strong => self.state.style.bold = true,
            _ => self.state.style.strike = true,
        }
    }

    /// Code with line breaks becomes a block, because CommonMark would turn them into spaces.
    fn code_span(&mut self, code: &str, range: Range<usize>) {
        let source = &self.source[range];
        let is_nested = self.state.quote_depth + self.state.item_columns.len() + self.state.links.len() > 0;
        if source.contains('\n') && !is_nested {
            let inside = &source[run_length(source)..source.len() - run_length(source)];
            self.end_line();
            self.document.code("", "", unmask(inside).trim_matches('\n'));
        } else {
            self.end_text();
            self.state.spans.push(Span::code(&unmask(code)));
        }
    }

    fn end_link(&mut self) {
        self.end_text();
        let Some((start, url, title)) = self.state.links.pop() else { return };
        let (mut label, mut style, mut is_first) = (String::new(), Style::default(), true);
        let start = if self.state.links.len() < MAX_LINK_DEPTH { start } else { usize::MAX };
        // An image in the label stays a link of its own.
        for span in self.state.spans.split_off(start.min(self.state.spans.len())) {
            if matches!(span.role, Role::Link(_)) {
                self.document.hidden_links.push(span);
                continue;
            }
            label.push_str(&span.text);
            style = if std::mem::take(&mut is_first) { span.style } else { self.state.style };
        }
        self.state.spans.push(Span { style, ..Span::link(&label, &url) });
        if !title.trim().is_empty() && title != label {
            self.state.spans.push(Span::text(&format!(" ({title})")));
        }
    }

    fn end_text(&mut self) {
        let text = unmask(&std::mem::take(&mut self.state.text));
        let spans = match self.state.links.is_empty() {
            true => inline::parse(&text, Syntax::Decoded, self.document),
            false => inline::parse_label(&text, Syntax::Decoded, self.document),
        };
        let style = self.state.style;
        self.state.spans.extend(spans.into_iter().map(|span| Span { style, ..span }));
    }

    fn end_cell(&mut self) {
        self.end_text();
        let cell = std::mem::take(&mut self.state.spans);
        if let Some(row) = self.state.rows.last_mut() {
            row.push(cell);
        }
    }

    fn end_line(&mut self) {
        self.end_text();
        if self.state.spans.is_empty() {
            return;
        }
        let mut indent = std::mem::take(&mut self.state.markers);
        if indent.is_empty() {
            indent = " ".repeat(self.state.item_columns.last().copied().unwrap_or(0));
        }
        self.document.prefixed_line(&(self.quote_prefix() + &indent), std::mem::take(&mut self.state.spans));
    }

    /// Shows the markers of list items that start with no text, as in the message `42.`.
    fn end_markers(&mut self) {
        let markers = std::mem::take(&mut self.state.markers);
        self.document.prefixed_line(&self.quote_prefix(), vec![Span::text(markers.trim())]);
    }

    fn quote_prefix(&self) -> String {
        match self.state.quote_depth {
            0 => String::new(),
            depth => ">".repeat(depth.min(MAX_QUOTE_DEPTH)) + " ",
        }
    }
}
