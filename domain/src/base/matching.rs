//! The forms in which content rules, legal holds, search and masks match a text.
//!
//! No single normal form suffices: `_` separates words in `falcon_plan`, but not in `fal_con_`. Callers therefore try
//! the text as typed and each of its variants. The variants may change between releases, so `apply` must not use them.
//! After a change, raise `COVERAGE` in `workers/search`.

use std::borrow::Cow;

use super::escapes;

const RIGHT_TO_LEFT_OVERRIDE: char = '\u{202e}';

/// For each variant without Markdown, the characters that count as spaces instead of being removed.
const SEPARATORS: [&[char]; 3] =
    [&[], &['_'], &['_', '\u{115f}', '\u{1160}', '\u{200b}', '\u{2800}', '\u{3164}', '\u{ffa0}']];

/// Whether a character is default-ignorable in Unicode, the blank Braille pattern, or a control other than whitespace.
pub fn is_invisible(c: char) -> bool {
    let is_listed = matches!(c,
        '\u{ad}' | '\u{34f}' | '\u{61c}' | '\u{115f}'..='\u{1160}'
        | '\u{17b4}'..='\u{17b5}' | '\u{180b}'..='\u{180f}' | '\u{200b}'..='\u{200f}' | '\u{202a}'..='\u{202e}'
        | '\u{2060}'..='\u{206f}' | '\u{2800}' | '\u{3164}' | '\u{fe00}'..='\u{fe0f}'
        | '\u{feff}' | '\u{ffa0}' | '\u{fff0}'..='\u{fff8}' | '\u{1bca0}'..='\u{1bca3}'
        | '\u{1d173}'..='\u{1d17a}' | '\u{e0000}'..='\u{e0fff}');
    is_listed || (c.is_control() && !c.is_whitespace())
}

/// Removes the invisible characters from a search term.
pub fn without_invisible(text: &str) -> String {
    text.replace(is_invisible, "")
}

/// The text as typed, followed by its distinct, non-blank variants. Plain text has none, and needs no allocation.
pub fn forms(text: &str) -> impl Iterator<Item = Cow<'_, str>> {
    let mut others: Vec<String> = Vec::new();
    if !is_plain(text) {
        let chars: Vec<(char, ())> = text.chars().map(|c| (c, ())).collect();
        for variant in variants(&chars) {
            let variant: String = variant.into_iter().map(|(c, ())| c).collect();
            if variant != text && !variant.trim().is_empty() && !others.contains(&variant) {
                others.push(variant);
            }
        }
    }
    std::iter::once(Cow::Borrowed(text)).chain(others.into_iter().map(Cow::Owned))
}

/// Up to sixteen variants of a text: without invisible characters, also without escapes or without Markdown and
/// repeated whitespace, the same in display order and after decoding, and any hidden ASCII. Each character keeps its
/// tag, such as its position in the original.
pub fn variants<T: Clone>(chars: &[(char, T)]) -> Vec<Vec<(char, T)>> {
    let displayed = chars.iter().any(|(c, _)| *c == RIGHT_TO_LEFT_OVERRIDE).then(|| in_display_order(chars));
    let (decoded, mut all) = (escapes::decode(chars), Vec::new());
    for chars in std::iter::once(chars).chain(displayed.as_deref()).chain(decoded.as_deref()) {
        let visible: Vec<_> = chars.iter().filter(|(c, _)| !is_invisible(*c)).cloned().collect();
        let unescaped = without_escapes(&visible);
        all.push(visible);
        all.extend(unescaped);
        for separators in SEPARATORS {
            if separators.is_empty() || chars.iter().any(|(c, _)| separators.contains(c)) {
                all.push(without_markdown(chars, separators));
            }
        }
    }
    let hidden: Vec<_> = chars.iter().filter_map(|(c, tag)| Some((hidden_ascii(*c)?, tag.clone()))).collect();
    all.extend((!hidden.is_empty()).then_some(hidden));
    all
}

/// Decodes a character of Unicode's Tags block, which is an invisible copy of printable ASCII.
fn hidden_ascii(c: char) -> Option<char> {
    char::from_u32(u32::from(c).checked_sub(0xe0000)?).filter(|c| matches!(c, ' '..='~'))
}

const fn is_markdown(c: char) -> bool {
    matches!(c, '*' | '_' | '~' | '`' | '[' | ']' | '\\')
}

/// Whether a text has no Markdown, escapes, invisible characters or unusual whitespace, and so no variants. It must be
/// fast, since content rules run it on every message.
fn is_plain(text: &str) -> bool {
    const SPECIAL: [bool; 256] = {
        let (mut table, mut byte) = ([false; 256], 0_u8);
        while byte.is_ascii() {
            table[byte as usize] = byte.is_ascii_control() || is_markdown(byte as char) || matches!(byte, b'%' | b'+');
            byte += 1;
        }
        table
    };
    !text.bytes().fold(false, |found, byte| found | SPECIAL[usize::from(byte)])
        && !text.contains("  ")
        && (text.is_ascii() || !text.chars().any(|c| !c.is_ascii() && (is_invisible(c) || c.is_whitespace())))
}

/// Reverses the characters from each right-to-left override to its end.
fn in_display_order<T: Clone>(chars: &[(char, T)]) -> Vec<(char, T)> {
    let mut chars = chars.to_vec();
    for run in chars.split_mut(|(c, _)| matches!(c, '\n' | '\r' | '\u{2029}' | '\u{202c}' | '\u{2069}')) {
        if let Some(start) = run.iter().position(|(c, _)| *c == RIGHT_TO_LEFT_OVERRIDE) {
            run[start..].reverse();
        }
    }
    chars
}

/// Removes each backslash before punctuation, if there is one. This changes no words, and so needs no new search index.
fn without_escapes<T: Clone>(chars: &[(char, T)]) -> Option<Vec<(char, T)>> {
    let is_escape = |at: usize| chars[at].0 == '\\' && chars.get(at + 1).is_some_and(|(c, _)| c.is_ascii_punctuation());
    let kept = || (0..chars.len()).filter(|&at| !is_escape(at)).map(|at| chars[at].clone()).collect();
    (0..chars.len()).any(is_escape).then(kept)
}

fn without_markdown<T: Clone>(chars: &[(char, T)], separators: &[char]) -> Vec<(char, T)> {
    let mut out: Vec<(char, T)> = Vec::with_capacity(chars.len());
    let (mut previous, mut in_link_target, mut at_line_start) = (' ', false, true);
    for (c, tag) in chars.iter().cloned() {
        let is_quote = at_line_start && c == '>';
        if !c.is_whitespace() && (in_link_target || (previous, c) == (']', '(')) {
            in_link_target = c != ')';
        } else if c.is_whitespace() || is_quote || separators.contains(&c) {
            in_link_target = false;
            at_line_start |= c == '\n';
            if out.last().is_none_or(|(last, _)| *last != ' ') {
                out.push((' ', tag));
            }
        } else if !is_markdown(c) && !is_invisible(c) {
            at_line_start = false;
            out.push((c, tag));
        }
        previous = c;
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn forms_include_the_text_as_displayed() {
        for (typed, seen) in [
            ("project  heron", "project heron"),
            ("project\u{a0}heron", "project heron"),
            ("project\u{3164}heron", "project heron"),
            ("project\r\n> **heron**", "project heron"),
            ("project [heron](https://example.com/a_b) now", "project heron now"),
            ("f`a`~~l~~_con_", "falcon"),
            (r"fal\con 4111 \-1111", "falcon 4111 -1111"),
            (r"the \_falcon\_ plan", "the _falcon_ plan"),
            ("fal\u{200b}con_plan", "falcon plan"),
            ("ok\u{e0062}\u{e0075}\u{e0079}", "buy"),
            ("api_\u{e0020}key", "api_key"),
            ("a fal\u{202e}noc\u{202c} flies", "a falcon flies"),
        ] {
            assert_eq!(forms(typed).next().as_deref(), Some(typed));
            assert!(forms(typed).any(|form| form == seen), "{typed:?}");
        }
        for c in ('\0'..=char::MAX).filter(|c| is_invisible(*c)) {
            assert!(forms(&format!("fal{c}con")).any(|form| form == "falcon"), "{c:?}");
        }
    }

    #[test]
    fn plain_and_blank_texts_have_no_variants() {
        assert!(is_plain("Lunch (at 12:30)?") && is_plain("Grüße, 東京"));
        for text in ["Lunch?", "", "**", "\u{200b}"] {
            assert_eq!(forms(text).count(), 1, "{text:?}");
        }
    }

    #[test]
    fn json_and_url_escapes_are_decoded() {
        for (typed, seen) in [
            (r#""Card:\n4111\t1111""#, "\"Card: 4111 1111\""),
            (r"a\\nb", "a\nb"),
            (r"fal\u0007con", "falcon"),
            ("https://x.example/Project%20Falcon", "https://x.example/Project Falcon"),
            ("https://x.example/c++?q=Zo%C3%AB+M 1+1", "https://x.example/c++?q=Zoë M 1+1"),
            ("100%25%20sure %C3 %zz %", "100% sure %C3 %zz %"),
        ] {
            assert!(forms(typed).any(|form| form == seen), "{typed:?}");
        }
    }
}
