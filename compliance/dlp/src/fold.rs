//! Normalises a text before matching, so that an equivalent spelling does not evade a rule.

use std::borrow::Cow;

use unicode_normalization::UnicodeNormalization;

/// Lowercases the text, converts variants of digits, spaces and dashes to ASCII, and removes invisible characters.
pub(crate) fn fold(text: &str) -> Cow<'_, [u8]> {
    if text.is_ascii() {
        return match text.bytes().any(|byte| byte.is_ascii_uppercase()) {
            true => Cow::Owned(text.to_ascii_lowercase().into_bytes()),
            false => Cow::Borrowed(text.as_bytes()),
        };
    }
    let mut out = String::with_capacity(text.len() + 8);
    for letter in text.nfc() {
        match letter {
            '\0'..='\x7f' => out.push(letter.to_ascii_lowercase()),
            // Full-width forms of ASCII.
            '\u{ff01}'..='\u{ff5e}' => out.extend(shift(letter, 0xff01, '!').map(|plain| plain.to_ascii_lowercase())),
            '\u{660}'..='\u{669}' => out.extend(shift(letter, 0x660, '0')),
            '\u{6f0}'..='\u{6f9}' => out.extend(shift(letter, 0x6f0, '0')),
            '\u{966}'..='\u{96f}' => out.extend(shift(letter, 0x966, '0')),
            '\u{a0}' | '\u{2000}'..='\u{200a}' | '\u{202f}' | '\u{205f}' | '\u{3000}' => out.push(' '),
            '\u{2010}'..='\u{2015}' | '\u{2212}' => out.push('-'),
            '\u{2018}' | '\u{2019}' => out.push('\''),
            '\u{ad}'
            | '\u{200b}'..='\u{200f}'
            | '\u{202a}'..='\u{202e}'
            | '\u{2060}'..='\u{2064}'
            | '\u{fe00}'..='\u{fe0f}'
            | '\u{feff}' => {}
            letter => out.extend(letter.to_lowercase()),
        }
    }
    Cow::Owned(out.into_bytes())
}

/// Maps `letter` from the range that starts at `from` to the same offset in the range that starts at `to`.
fn shift(letter: char, from: u32, to: char) -> Option<char> {
    char::from_u32(u32::from(letter) - from + u32::from(to))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equivalent_characters_fold_to_same_text() {
        for (written, seen) in [
            ("Card 4111", "card 4111"),
            ("ÉTÉ", "été"),
            ("４１１１\u{a0}１１１１", "4111 1111"),
            ("4111\u{200b}1111\u{2011}٣", "41111111-3"),
            ("ＩＢＡＮ", "iban"),
        ] {
            assert_eq!(std::str::from_utf8(&fold(written)), Ok(seen), "{written}");
        }
        assert!(matches!(fold("as it is"), Cow::Borrowed(_)));
    }
}
