//! Detects invisible characters. Two names that differ only in such characters look the same to people, but are
//! different to programs.

use std::ops::RangeInclusive;

/// Characters beyond blanks and control characters that show nothing by themselves: Unicode's `Default_Ignorable_Code_Point`, and the
/// empty pattern of Braille.
const INVISIBLE: [RangeInclusive<char>; 18] = [
    '\u{ad}'..='\u{ad}',
    '\u{34f}'..='\u{34f}',
    '\u{61c}'..='\u{61c}',
    '\u{115f}'..='\u{1160}',
    '\u{17b4}'..='\u{17b5}',
    '\u{180b}'..='\u{180f}',
    '\u{200b}'..='\u{200f}',
    '\u{202a}'..='\u{202e}',
    '\u{2060}'..='\u{206f}',
    '\u{2800}'..='\u{2800}',
    '\u{3164}'..='\u{3164}',
    '\u{fe00}'..='\u{fe0f}',
    '\u{feff}'..='\u{feff}',
    '\u{ffa0}'..='\u{ffa0}',
    '\u{fff0}'..='\u{fff8}',
    '\u{1bca0}'..='\u{1bca3}',
    '\u{1d173}'..='\u{1d17a}',
    '\u{e0000}'..='\u{e0fff}',
];

/// Invisible characters that may end an emoji: the variation selector, and the tag that terminates a flag sequence.
const ENDS_OF_EMOJI: [char; 2] = ['\u{fe0f}', '\u{e007f}'];

/// Whether a text has no control characters, and begins and ends with something that is seen.
pub fn is_visible(text: &str) -> bool {
    let ends = text.chars().next().is_some_and(is_seen)
        && text.chars().next_back().is_some_and(|last| is_seen(last) || ENDS_OF_EMOJI.contains(&last));
    ends && !text.chars().any(char::is_control)
}

fn is_seen(character: char) -> bool {
    let hidden = INVISIBLE.iter().any(|range| range.contains(&character));
    !hidden && !character.is_whitespace() && !character.is_control()
}

#[cfg(test)]
mod tests {
    use super::*;

    // Promise bad-input-is-refused.
    #[test]
    fn names_begin_and_end_with_what_is_seen() {
        for good in [
            "a",
            "Zoe\u{308}",
            "ops team",
            "I \u{2764}\u{fe0f}",
            "\u{645}\u{6cc}\u{200c}\u{62e}",
            "\u{1f469}\u{200d}\u{1f680}",
        ] {
            assert!(is_visible(good), "{good:?}");
        }
        for bad in [
            "",
            " ",
            "\u{200b}",
            "alice\u{200b}",
            "\u{feff}alice",
            "alice ",
            "a\u{7}b",
            "\u{2800}",
            "\u{3164}",
            "\u{fe0f}",
        ] {
            assert!(!is_visible(bad), "{bad:?}");
        }
    }
}
