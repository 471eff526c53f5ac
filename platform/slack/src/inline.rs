//! Parses one line of Slack's mrkdwn into spans. It also accepts Markdown's `**bold**` and `[label](url)`.
//!
//! One pass splits the line into spans and marks, and pairs the marks. Every search ahead stops at the next token of
//! its own kind, which keeps the time linear.

use crate::document::{Document, Span, Style, safe_url, scheme_length};
use crate::emoji;
use crate::escape::{JOINERS, MARKS, is_word, ordinary_length, run_length};
use crate::mrkdwn::Syntax;

/// The only entities that Slack decodes.
const ENTITIES: [(&str, &str); 3] = [("&lt;", "<"), ("&gt;", ">"), ("&amp;", "&")];
const EVERYONE: [&str; 4] = ["here", "channel", "everyone", "all"];
/// The longest id or name of a user, group or channel, in bytes.
const MAX_ID_BYTES: usize = 64;

pub(crate) fn decode_entities(text: &str) -> String {
    if !text.contains('&') {
        return text.to_owned();
    }
    ENTITIES.iter().fold(text.to_owned(), |text, (entity, character)| text.replace(entity, character))
}

/// Parses a line. Line breaks in it become spaces.
pub(crate) fn parse(line: &str, syntax: Syntax, document: &mut Document<'_>) -> Vec<Span> {
    Parser::new(syntax, false, document).run(line)
}

/// Parses the label of a link.
pub(crate) fn parse_label(label: &str, syntax: Syntax, document: &mut Document<'_>) -> Vec<Span> {
    Parser::new(syntax, true, document).run(label)
}

/// Returns code as its author typed it. Slack encodes entities even there, and puts addresses in angle brackets.
pub(crate) fn typed_code(source: &str, document: &mut Document<'_>) -> String {
    if !document.is_from_slack() {
        return decode_entities(source);
    }
    let mut pieces = source.split('<');
    let mut code = decode_entities(pieces.next().unwrap_or_default());
    for piece in pieces {
        let typed = piece.split_once('>').and_then(|(inside, after)| {
            let (target, label) = inside.split_once('|').unwrap_or((inside, ""));
            let (target, label) = (decode_entities(target), decode_entities(label));
            let is_address = target.contains("://") || target.starts_with("mailto:") || target.starts_with("tel:");
            let typed = match reference(&target, &label, document) {
                Some(span) => span.text,
                None if is_address && !target.contains(char::is_whitespace) => {
                    document.link_in_code(&label, &target).to_owned()
                }
                None => return None,
            };
            Some(typed + &decode_entities(after))
        });
        code.push_str(&typed.unwrap_or_else(|| format!("<{}", decode_entities(piece))));
    }
    code
}

/// Converts the inside of `<@user>`, `<#channel>` or `<!command>`.
fn reference(target: &str, label: &str, document: &mut Document<'_>) -> Option<Span> {
    let is_id = |id: &str| (1..=MAX_ID_BYTES).contains(&id.len()) && !id.contains(char::is_whitespace);
    Some(match (target.split_at_checked(1)?, target.strip_prefix("!subteam^")) {
        (_, Some(id)) if is_id(id) => document.group(id, label),
        (("@", id), _) if is_id(id) => document.user(id, label),
        (("#", id), _) if is_id(id) => document.channel(id, label),
        (("!", word), _) if EVERYONE.contains(&word) => document.everyone(word),
        // A date comes with a label for clients that cannot format it, and may have a link.
        (("!", command), _) if !label.is_empty() => {
            Span::link(label, command.splitn(4, '^').nth(3).unwrap_or_default())
        }
        _ => return None,
    })
}

/// Removes the marks and the punctuation that follow a bare URL.
pub(crate) fn without_punctuation(url: &str) -> &str {
    let trimmed = url.trim_end_matches(|c| MARKS.contains(c) || ".,:!?)".contains(c));
    // The scheme's own colon stays.
    &url[..trimmed.len().max(scheme_length(url).unwrap_or(0))]
}

struct Parser<'p, 'd> {
    syntax: Syntax,
    /// Whether this is the label of a link, which cannot contain another link or a mention.
    is_label: bool,
    document: &'p mut Document<'d>,
    /// The spans so far. Each that is a paired mark has the styles that it switches.
    tokens: Vec<(Span, Option<Style>)>,
    /// The text since the last token.
    text: String,
    /// The marks that wait for their closing mark, at most one of each kind, with their index in `tokens`.
    open: Vec<(Style, usize)>,
}

impl<'p, 'd> Parser<'p, 'd> {
    fn new(syntax: Syntax, is_label: bool, document: &'p mut Document<'d>) -> Self {
        Self { syntax, is_label, document, tokens: Vec::new(), text: String::new(), open: Vec::new() }
    }

    fn run(mut self, line: &str) -> Vec<Span> {
        let has_marks = self.syntax.has_marks();
        let has_links = self.syntax != Syntax::Plain && !self.is_label;
        let mut rest = line;
        while let Some(c) = rest.chars().next() {
            let before = line[..line.len() - rest.len()].chars().next_back();
            let starts_word = !before.is_some_and(|c| (is_word(c) && c != '_') || JOINERS.contains(c));
            let length = match c {
                '&' if self.syntax != Syntax::Decoded => self.entity(rest),
                ':' if !before.is_some_and(|c| c.is_ascii_alphanumeric()) => self.emoji(rest),
                '<' if has_links => self.angle_brackets(rest),
                '@' if has_links && starts_word => self.everyone(rest).or_else(|| self.name(rest)),
                '[' | '!' if has_links && has_marks => self.markdown_link(rest),
                'h' if starts_word => self.bare_url(rest),
                '`' if has_marks => Some(self.code(rest)),
                '*' | '_' | '~' if has_marks => Some(self.mark(rest, before, starts_word)),
                _ => None,
            };
            let length = length.unwrap_or_else(|| self.literal(&rest[..ordinary_length(rest)]));
            rest = &rest[length..];
        }
        self.finish()
    }

    fn finish(mut self) -> Vec<Span> {
        self.end_text();
        let mut style = Style::default();
        let mut spans = Vec::new();
        for (mut span, switch) in self.tokens {
            if let Some(Style { bold, italic, strike }) = switch {
                style = Style { bold: style.bold ^ bold, italic: style.italic ^ italic, strike: style.strike ^ strike };
            } else {
                span.style.bold |= style.bold;
                span.style.italic |= style.italic;
                span.style.strike |= style.strike;
                spans.push(span);
            }
        }
        spans
    }

    fn literal(&mut self, text: &str) -> usize {
        self.text.push_str(text);
        text.len()
    }

    fn end_text(&mut self) {
        if !self.text.is_empty() {
            self.tokens.push((Span::text(&self.text), None));
            self.text.clear();
        }
    }

    fn push(&mut self, span: Span) {
        self.end_text();
        self.tokens.push((span, None));
    }

    // Each of the following methods consumes a token at the start of `rest`, if there is one, and returns its length.

    fn entity(&mut self, rest: &str) -> Option<usize> {
        let (entity, character) = ENTITIES.iter().find(|(entity, _)| rest.starts_with(entity))?;
        self.literal(character);
        Some(entity.len())
    }

    fn emoji(&mut self, rest: &str) -> Option<usize> {
        let length = rest[1..].find(|c: char| !c.is_ascii_alphanumeric() && !"_+-".contains(c))?;
        let after = rest[1 + length..].strip_prefix(':')?;
        if length == 0 || after.starts_with(|c: char| c.is_ascii_alphanumeric()) {
            return None;
        }
        let toned = after.strip_prefix(":skin-tone-").is_some_and(|tone| tone.get(1..2) == Some(":"));
        let end = 1 + length + if toned { "::skin-tone-2".len() } else { 0 };
        self.literal(&emoji::resolve(&rest[1..end])?);
        Some(end + 1)
    }

    fn everyone(&mut self, rest: &str) -> Option<usize> {
        let word = EVERYONE.into_iter().find(|word| rest[1..].starts_with(word))?;
        let after = rest[1 + word.len()..].trim_start_matches(['.', '-', '/']);
        if !self.document.links_names || after.starts_with(is_word) {
            return None;
        }
        let span = self.document.everyone(word);
        Some(self.literal(&span.text))
    }

    /// Records `@name` as a mention, unless it is part of a path such as `@types/node`. It consumes nothing.
    fn name(&mut self, rest: &str) -> Option<usize> {
        let candidate = &rest[1..rest.floor_char_boundary(MAX_ID_BYTES + 2)];
        let end = candidate.find(|c| !is_word(c) && !".-@".contains(c)).unwrap_or(candidate.len());
        let name = candidate[..end].trim_end_matches(['.', '-', '_']);
        let is_path = candidate[end..].strip_prefix('/').is_some_and(|after| after.starts_with(is_word));
        if self.document.links_names && !is_path && (1..=MAX_ID_BYTES).contains(&name.len()) {
            self.document.refer("", name, false);
        }
        None
    }

    fn decoded(&self, text: &str) -> String {
        if self.syntax == Syntax::Decoded { text.to_owned() } else { decode_entities(text) }
    }

    /// Consumes a URL as a whole, so that the marks and colons in it stay literal.
    fn bare_url(&mut self, rest: &str) -> Option<usize> {
        scheme_length(rest)?;
        let end = rest.find(|c: char| c.is_whitespace() || "<>`".contains(c)).unwrap_or(rest.len());
        let url = without_punctuation(&rest[..end]);
        self.literal(&self.decoded(url));
        Some(url.len())
    }

    /// Parses `<url|label>`, `<@user>`, `<#channel>` or `<!command>`. Anything else, such as `<firing>`, is text.
    fn angle_brackets(&mut self, rest: &str) -> Option<usize> {
        let end = 1 + rest[1..].find(['<', '>'])?;
        rest[end..].strip_prefix('>')?;
        let (target, label) = rest[1..end].split_once('|').unwrap_or((&rest[1..end], ""));
        let (target, label) = (target.trim(), label.trim());
        let decoded_label = self.decoded(label);
        let span = match reference(target, &decoded_label, self.document) {
            Some(span) => span,
            // A link with another scheme, such as `tel:`, becomes text.
            None if self.document.is_from_slack() && target.contains(':') && scheme_length(target).is_none() => {
                Span::link(&decoded_label, &decode_entities(target))
            }
            None => self.link(label, target)?,
        };
        self.push(span);
        Some(end + 1)
    }

    /// Parses `[label](url)`. An image becomes a link too.
    fn markdown_link(&mut self, rest: &str) -> Option<usize> {
        let (label, after) = enclosed(rest.strip_prefix('!').unwrap_or(rest), '[', ']')?;
        let (target, after) = enclosed(after, '(', ')')?;
        let (url, title) = target.split_once(" \"").unwrap_or((target, ""));
        let span = self.link(label, url)?;
        self.push(span);
        if !title.is_empty() {
            self.literal(&format!(" ({})", self.decoded(title.trim_end_matches('"'))));
        }
        Some(rest.len() - after.len())
    }

    fn link(&mut self, label: &str, url: &str) -> Option<Span> {
        let url = self.decoded(url);
        safe_url(&url)?;
        let spans = parse_label(label, self.syntax, self.document);
        let text: String = spans.iter().map(|span| span.text.as_str()).collect();
        let style = if let [span] = &spans[..] { span.style } else { Style::default() };
        Some(Span { style, ..Span::link(&text, &url) })
    }

    fn code(&mut self, rest: &str) -> usize {
        let (mark, inside) = rest.split_at(run_length(rest));
        let mut end = 0;
        while mark.len() <= 2
            && let Some(offset) = inside[end..].find('`')
        {
            end += offset;
            let length = run_length(&inside[end..]);
            if length == mark.len() {
                let code = typed_code(&inside[..end], self.document);
                self.push(Span::code(&code));
                return end + 2 * length;
            }
            end += length;
        }
        self.literal(mark)
    }

    fn mark(&mut self, rest: &str, before: Option<char>, starts_word: bool) -> usize {
        let (mark, after) = rest.split_at(run_length(rest));
        let none = Style::default();
        let style = match mark {
            "*" | "**" => Style { bold: true, ..none },
            "***" => Style { bold: true, italic: true, ..none },
            "_" => Style { italic: true, ..none },
            "~" | "~~" => Style { strike: true, ..none },
            _ => return self.literal(mark),
        };
        let can_close = before.is_some_and(|c| !c.is_whitespace()) && !after.starts_with(|c| is_word(c) && c != '_');
        let can_open = starts_word && after.starts_with(|c: char| !c.is_whitespace());
        let position = self.open.iter().position(|&(_, index)| self.tokens[index].0.text == mark);
        match position {
            Some(position) if can_close => {
                let (_, index) = self.open[position];
                self.open.truncate(position);
                self.tokens[index].1 = Some(style);
                self.end_text();
                self.tokens.push((Span::text(mark), Some(style)));
            }
            _ if can_open => {
                self.open.retain(|(other, _)| *other != style);
                self.push(Span::text(mark));
                self.open.push((style, self.tokens.len() - 1));
            }
            _ => self.text.push_str(mark),
        }
        mark.len()
    }
}

/// Splits a text that starts with `open` into what is inside the pair and what follows it. Pairs may nest once.
fn enclosed(text: &str, open: char, close: char) -> Option<(&str, &str)> {
    let inside = text.strip_prefix(open)?;
    let mut is_nested = false;
    for (at, c) in inside.match_indices([open, close]) {
        match (c.starts_with(open), is_nested) {
            (true, true) => return None,
            (false, false) => return Some((&inside[..at], &inside[at + 1..])),
            (is_open, _) => is_nested = is_open,
        }
    }
    None
}
