//! Keeps literal text from being read as Markdown.
//!
//! In Hansard's Markdown (`web/src/model/inline.ts`), a backslash is an escape only where markup could start. Programs
//! read the text too, so a mark is escaped only if it might otherwise take effect.

use crate::document::scheme_length;

/// Stands for a backslash that is needed only if the mark after it is closed. It is no shorter than a backslash, and as
/// a control character it never occurs in content.
const TENTATIVE: char = '\u{91}';
/// The characters that join the parts of a path, an address or a formula. A mark does not open after them.
pub(crate) const JOINERS: &str = "\\/.=@#&%$";
pub(crate) const MARKS: &str = "*_~`";
/// The characters that can start a heading, quote, list, rule, table row or emoji name.
const SIGNS: [char; 6] = ['#', '>', '+', '|', ':', '-'];
/// How far back the client looks for an earlier part of a Windows path, in characters.
const PATH_CHARS: usize = 102;

/// Whether a character is part of a word, in a script that separates words by spaces.
pub(crate) fn is_word(c: char) -> bool {
    c == '_' || matches!(c, '\u{300}'..='\u{36f}') || (c.is_alphanumeric() && !is_unspaced(c))
}

/// Whether a character is Thai, Lao, Myanmar, Khmer, Hangul, kana or Han.
pub(crate) fn is_unspaced(c: char) -> bool {
    matches!(c,
        '\u{e01}'..='\u{eff}' | '\u{1000}'..='\u{109f}' | '\u{1780}'..='\u{17ff}' | '\u{3041}'..='\u{3096}'
        | '\u{30a1}'..='\u{30fa}' | '\u{3400}'..='\u{9fff}' | '\u{ac00}'..='\u{d7a3}')
}

/// Returns the length of the run of one character that a text starts with. The character must be ASCII.
pub(crate) fn run_length(text: &str) -> usize {
    text.bytes().take_while(|byte| Some(byte) == text.as_bytes().first()).count()
}

/// Returns the length of the first character, or of the run that starts with it and can contain no markup or URL.
pub(crate) fn ordinary_length(text: &str) -> usize {
    let run = text.bytes().take_while(|&byte| byte == b' ' || (byte.is_ascii_alphanumeric() && byte != b'h')).count();
    text.ceil_char_boundary(run.max(1))
}

/// Appends literal text to a line.
pub(crate) fn push(line: &mut String, text: &str) {
    let mut rest = text;
    while let Some(c) = rest.chars().next() {
        let starts_word = starts_word(line);
        let length = match c {
            // The client links a URL as a whole, and a backslash would become part of it.
            'h' if starts_word && scheme_length(rest).is_some() => url_length(rest),
            _ if c == '\\' || MARKS.contains(c) => run_length(rest),
            _ => ordinary_length(rest),
        };
        let (token, after) = rest.split_at(length);
        let can_open = match c {
            // The client accepts backticks and three asterisks even next to a space.
            _ if c == '`' || token == "***" => starts_word,
            '*' | '_' | '~' => starts_word && !after.starts_with(char::is_whitespace),
            _ => false,
        };
        if (c == '\\' && is_escape(line, after)) || is_link_target(line, rest) {
            line.push('\\');
        } else if can_open {
            line.push(TENTATIVE);
        }
        line.push_str(token);
        rest = after;
    }
}

fn starts_word(before: &str) -> bool {
    !before.ends_with(|c| is_word(c) || JOINERS.contains(c))
}

fn url_length(text: &str) -> usize {
    let is_end = |&(at, c): &(usize, char)| !c.is_ascii_graphic() || "<>\"".contains(c) || text[at..].starts_with("](");
    text.char_indices().find(is_end).map_or(text.len(), |(at, _)| at)
}

/// Whether `after` is the second half of `[label](url)`.
fn is_link_target(before: &str, after: &str) -> bool {
    let has = |start: &str| after.get(..start.len()).is_some_and(|found| found.eq_ignore_ascii_case(start));
    before.ends_with(']') && ["(http", "(mailto", "(/rooms"].into_iter().any(has)
}

/// Whether the client hides one of the backslashes between these texts.
fn is_escape(before: &str, after: &str) -> bool {
    if after.starts_with(|c| MARKS.contains(c)) {
        return starts_word(before) && !continues_path(before);
    }
    let is_after_space = |text: &str| text.chars().next_back().is_none_or(char::is_whitespace);
    let before_number = before.trim_end_matches(|c: char| c.is_ascii_digit());
    (after.starts_with(SIGNS) && is_after_space(before))
        || (after.starts_with(". ") && before_number.len() < before.len() && is_after_space(before_number))
        || after.starts_with("![")
        || is_link_target(before, after)
}

/// Whether a backslash after this text belongs to a Windows path, a file pattern or the shrug emoticon.
fn continues_path(before: &str) -> bool {
    let recent: Vec<char> = before.chars().rev().filter(|&c| c != TENTATIVE).take(PATH_CHARS).collect();
    let wildcards = recent.iter().take_while(|c| matches!(c, '*' | '~')).count();
    match &recent[..] {
        [':', drive, rest @ ..] if drive.is_ascii_alphabetic() && !rest.first().is_some_and(|&c| is_word(c)) => true,
        ['¯', ..] => true,
        _ if wildcards > 0 && recent.get(wildcards).is_none_or(|c| c.is_whitespace()) => true,
        [last, rest @ ..] => {
            !last.is_whitespace() && rest.windows(2).any(|pair| pair[0].is_alphanumeric() && pair[1] == '\\')
        }
        [] => false,
    }
}

/// Escapes the start of a line that could be read as a code block, quote, list, heading or rule.
pub(crate) fn block_start(line: &str) -> String {
    let (indent, text) = line.split_at(line.len() - line.trim_start().len());
    let text = text.trim_start_matches(TENTATIVE);
    let (number, after_number) = text.split_at(text.bytes().take_while(u8::is_ascii_digit).count());
    let is_rule = text.contains('-') && text.chars().all(|c| c.is_whitespace() || "|:-".contains(c));
    let is_fence = text.starts_with("```") && !text.trim_start_matches('`').contains("```");
    if !number.is_empty() && after_number.starts_with(". ") {
        format!("{indent}{number}\\{after_number}")
    } else if is_rule || is_fence || [">", "- ", "* ", "+ ", "# ", "## ", "### "].iter().any(|s| text.starts_with(s)) {
        format!("{indent}\\{text}")
    } else {
        line.to_owned()
    }
}

/// Keeps a tentative backslash only if a later mark in the same paragraph could close the mark that it precedes.
pub(crate) fn settle(text: &str) -> String {
    if !text.contains(TENTATIVE) {
        return text.to_owned();
    }
    let chars: Vec<char> = text.chars().collect();
    let mut reversed = Vec::with_capacity(chars.len());
    // The kinds of marks that could close, as bits. `next_is_closed` is for the run that was seen last.
    let (mut closers, mut next_is_closed) = (0_u8, false);
    let mut end = chars.len();
    for run in chars.chunk_by(|one, other| one == other).rev() {
        let start = end - run.len();
        let kinds = match (run[0], run.len()) {
            ('*', 1) => 0b1,
            ('*', 2) => 0b10,
            ('*', _) => 0b11,
            ('_', 1) => 0b100,
            ('~', 1) => 0b1000,
            ('~', 2) => 0b1_0000,
            ('`', _) => 0b10_0000,
            _ => 0,
        };
        match run {
            [TENTATIVE, ..] => reversed.extend(next_is_closed.then_some('\\')),
            _ => reversed.extend_from_slice(run),
        }
        next_is_closed = closers & kinds != 0;
        let follows_text = run[0] == '`' || kinds == 0b11 || chars[..start].last().is_some_and(|c| !c.is_whitespace());
        // An underscore may be the end of italic text, which the client parses by itself.
        if follows_text && !chars.get(end).is_some_and(|&c| is_word(c) && c != '_') {
            closers |= kinds;
        }
        if matches!(run, ['\n', '\n', ..]) {
            closers = 0;
        }
        end = start;
    }
    reversed.into_iter().rev().collect()
}
