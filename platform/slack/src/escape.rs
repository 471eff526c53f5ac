//! Keeps literal text from being read as Markdown.
//!
//! Hansard's Markdown (`web/src/model/inline.ts` and `text.ts`) has no backslash escapes. Instead, it ignores a mark
//! that continues a word, and a block that does not start its line. So an invisible character can disable either. It
//! would be copied along with the text, and is therefore used only where the mark might otherwise take effect.

use crate::document::{Style, scheme_length};

/// The combining grapheme joiner, which is invisible and counts as part of a word.
pub(crate) const GUARD: char = '\u{34f}';
/// The word joiner, which is invisible and does not count as part of a word.
pub(crate) const SEPARATOR: char = '\u{2060}';
/// Stands for a guard that is needed only if the mark after it is closed. It has the guard's length in UTF-8, and as a
/// control character it never occurs in content.
const TENTATIVE_GUARD: char = '\u{91}';
/// The characters that join the parts of a path, an address or a formula. A mark does not open after them.
pub(crate) const JOINERS: &str = "\\/.=@#&%$";
pub(crate) const MARKS: &str = "*_~`";

/// Whether a character is certainly part of a word. Scripts from Thai onwards may not separate words by spaces.
pub(crate) fn is_word(c: char) -> bool {
    c == '_' || (c < '\u{e00}' && c.is_alphanumeric())
}

/// Returns the length of the run of one character that a text starts with. The character must be ASCII.
pub(crate) fn run_length(text: &str) -> usize {
    text.bytes().take_while(|byte| Some(byte) == text.as_bytes().first()).count()
}

/// Escapes the text of one span, which is to be enclosed in the marks of `style`.
pub(crate) fn inline(text: &str, style: Style) -> String {
    let mut output = String::with_capacity(text.len());
    let mut rest = text;
    let is_styled = style != Style::default();
    while let Some(c) = rest.chars().next() {
        let before = output.chars().next_back();
        let starts_word = !before.is_some_and(|c| is_word(c) || JOINERS.contains(c));
        // The client links a URL as a whole, and a guard would become part of it.
        let is_url = c == 'h' && starts_word && !is_styled && scheme_length(rest).is_some();
        let length = match c {
            _ if is_url => rest.find(|c: char| !c.is_ascii_graphic() || "<>\"".contains(c)).unwrap_or(rest.len()),
            _ if MARKS.contains(c) => run_length(rest),
            _ => c.len_utf8(),
        };
        let token;
        (token, rest) = rest.split_at(length);
        let after = rest.chars().next();
        let is_own_mark = (c == '*' && style.bold) || (c == '_' && style.italic) || (c == '~' && style.strike);
        let can_open = match c {
            // The client accepts backticks and three asterisks even next to a space.
            _ if c == '`' || token == "***" => starts_word,
            '*' | '_' | '~' => starts_word && !after.is_some_and(char::is_whitespace),
            _ => false,
        };
        if (is_own_mark && before.is_none()) || (c == '(' && before == Some(']')) {
            output.push(GUARD);
        } else if can_open {
            output.push(TENTATIVE_GUARD);
        }
        output.push_str(token);
        if is_own_mark && !after.is_some_and(is_word) {
            output.push(GUARD);
        }
    }
    if is_styled && output.ends_with('\\') {
        output.push(GUARD);
    }
    output
}

/// Whether a line of text could be read as the start of a code block, quote, list, heading or rule.
pub(crate) fn starts_block(line: &str) -> bool {
    let line = line.trim_start().trim_start_matches(TENTATIVE_GUARD);
    let after_number = line.trim_start_matches(|c: char| c.is_ascii_digit());
    let is_rule = line.contains('-') && line.chars().all(|c| c.is_whitespace() || "|:-".contains(c));
    is_rule
        || ["```", ">", "- ", "* ", "+ ", "# ", "## ", "### "].iter().any(|start| line.starts_with(start))
        || (after_number.len() < line.len() && after_number.starts_with(". "))
}

/// Keeps a tentative guard only if a later mark in the same paragraph could close the mark that it precedes.
pub(crate) fn settle(text: &str) -> String {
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
            ('~', 2) => 0b1000,
            ('`', _) => 0b1_0000,
            _ => 0,
        };
        match run {
            [TENTATIVE_GUARD, ..] => reversed.extend(next_is_closed.then_some(GUARD)),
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
