//! Common passwords, which verifiers must refuse (NIST SP 800-63B, 3.1.1.2).

use std::collections::HashSet;
use std::sync::LazyLock;

/// Common passwords of 10 or more characters, and common base words, in lower case. They come from Django's list of
/// breached passwords, plus days, months and seasons.
static COMMON: LazyLock<HashSet<&str>> =
    LazyLock::new(|| include_str!("common_passwords.txt").split_ascii_whitespace().collect());
/// Digits and symbols that commonly stand in for letters.
const SUBSTITUTIONS: [(char, char); 9] =
    [('0', 'o'), ('1', 'i'), ('3', 'e'), ('4', 'a'), ('5', 's'), ('7', 't'), ('@', 'a'), ('$', 's'), ('!', 'i')];
/// Up to this many digits and symbols around a common word do not make it safe: enough for a year and punctuation.
const MAX_PADDING: usize = 6;

/// Returns whether a password is in the list, or is only a common word with substituted or added digits and symbols.
pub(super) fn is_common(password: &str) -> bool {
    let lowercase = password.to_lowercase();
    if COMMON.contains(lowercase.as_str()) {
        return true;
    }
    let word = lowercase.trim_matches(|letter: char| !letter.is_alphabetic());
    let letter = |sign: char| SUBSTITUTIONS.iter().find(|(is, _)| *is == sign).map_or(sign, |(_, means)| *means);
    let padding = lowercase.chars().count() - word.chars().count();
    padding <= MAX_PADDING && COMMON.contains(word.chars().map(letter).collect::<String>().as_str())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn common_passwords_are_flagged_and_passphrases_are_not() {
        for common in [
            "1234567890",
            "password123",
            "qwertyuiop",
            "iloveyou123",
            "P@ssw0rd2026!",
            "Summer2026!",
            "1q2w3e4r5t",
            "!!Welcome99",
        ] {
            assert!(is_common(common), "{common}");
        }
        for good in
            ["correct horse battery", "summer at the lake", "kx7-password", "summer4829104755", "Ottos Mops trotzt"]
        {
            assert!(!is_common(good), "{good}");
        }
    }
}
