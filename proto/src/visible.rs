//! Detects invisible characters. Two names that differ only in such characters look the same to people, but are
//! different to programs.

use hansard_domain::matching::is_invisible;

/// Invisible characters that may end an emoji: the variation selector, and the tag that terminates a flag sequence.
const ENDS_OF_EMOJI: [char; 2] = ['\u{fe0f}', '\u{e007f}'];

/// Returns whether a text has no control characters, and begins and ends with a visible character.
pub fn is_visible(text: &str) -> bool {
    let ends = text.chars().next().is_some_and(is_visible_char)
        && text.chars().next_back().is_some_and(|last| is_visible_char(last) || ENDS_OF_EMOJI.contains(&last));
    ends && !text.chars().any(char::is_control)
}

fn is_visible_char(character: char) -> bool {
    !is_invisible(character) && !character.is_whitespace()
}

#[cfg(test)]
mod tests {
    use super::*;

    // Promise bad-input-is-refused.
    #[test]
    fn names_must_begin_and_end_with_visible_character() {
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
