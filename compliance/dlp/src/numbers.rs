//! The kinds of numbers that are recognised by their format and check digits.

use crate::cards::count_cards;
use crate::ibans::count_ibans;
use crate::ssns::count_ssns;

/// A kind of sensitive number.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Number {
    /// A payment card number, with a known issuer prefix and a valid Luhn check digit.
    Card,
    /// An international bank account number (ISO 13616).
    Iban,
    /// A US social security number.
    UsSsn,
}

impl Number {
    pub const ALL: [Self; 3] = [Self::Card, Self::Iban, Self::UsSsn];

    /// Returns the name used in the policy file.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Card => "card",
            Self::Iban => "iban",
            Self::UsSsn => "us_ssn",
        }
    }

    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| kind.name() == name)
    }

    /// Returns the minimum number of digits. A text with fewer digits is not searched for this kind.
    pub(crate) const fn min_digits(self) -> usize {
        match self {
            Self::Card => 14,
            Self::Iban => 2,
            Self::UsSsn => 9,
        }
    }

    /// Counts the numbers of this kind in a normalised text.
    pub(crate) fn count(self, text: &[u8]) -> usize {
        match self {
            Self::Card => count_cards(text),
            Self::Iban => count_ibans(text),
            Self::UsSsn => count_ssns(text),
        }
    }
}

/// Whether a number can start at `at` without being part of a word, a longer number or a fraction.
pub(crate) fn can_start_at(text: &[u8], at: usize) -> bool {
    let before = |back: usize| at.checked_sub(back).map(|at| text[at]);
    match before(1) {
        Some(byte) if byte.is_ascii_alphanumeric() || byte == b'_' => false,
        Some(b'.' | b',' | b'-' | b'/' | b':') => !before(2).is_some_and(|byte| byte.is_ascii_digit()),
        _ => true,
    }
}

/// Whether a number can end before `at` without being part of a word, a longer number or a fraction.
pub(crate) fn can_end_at(text: &[u8], at: usize) -> bool {
    match text.get(at) {
        Some(byte) if byte.is_ascii_alphanumeric() || *byte == b'_' => false,
        Some(b'.' | b',' | b'-' | b'/' | b':') => !text.get(at + 1).is_some_and(u8::is_ascii_digit),
        _ => true,
    }
}

/// Counts the digits of a text. Summing chunks in single bytes lets the compiler use vector instructions.
pub(crate) fn count_digits(text: &[u8]) -> usize {
    let count = |chunk: &[u8]| chunk.iter().fold(0_u8, |sum, byte| sum.wrapping_add(u8::from(byte.is_ascii_digit())));
    text.chunks(128).map(|chunk| usize::from(count(chunk))).sum()
}

/// Returns the number of consecutive digits that start at `at`.
pub(crate) fn digit_run(text: &[u8], at: usize) -> usize {
    text[at..].iter().take_while(|byte| byte.is_ascii_digit()).count()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fold::fold;

    fn finds(kind: Number, text: &str) -> usize {
        kind.count(&fold(text))
    }

    #[test]
    fn numbers_are_detected_only_with_valid_check_digits() {
        // Public test numbers of the card schemes, and examples of the IBAN registry.
        let found = [
            (Number::Card, "4012888888881881"),
            (Number::Card, "4012-8888-8888-1881"),
            (Number::Card, "4012 8888 8888 1881"),
            (Number::Card, "4012.8888.8888.1881"),
            (Number::Iban, "NO93.8601.1117.947"),
            (Number::Card, "5555555555554444"),
            (Number::Card, "3714 496353 98431"),
            (Number::Card, "30569309025904"),
            (Number::Card, "6011000400000000"),
            (Number::Card, "3528000700000000"),
            (Number::Card, "6759649826438453"),
            (Number::Card, "5019717010103742"),
            (Number::Iban, "DE89370400440532013000"),
            (Number::Iban, "GB29 NWBK 6016 1331 9268 19"),
            (Number::Iban, "NO93 8601 1117 947"),
            (Number::Iban, "MT84MALT011000012345MTLCAST001S"),
            (Number::Iban, "KW81 CBKU 0000 0000 0000 1234 5601 01"),
        ];
        for (kind, text) in found {
            for around in [text.to_owned(), format!("it is {text}, I think"), format!("({text})"), format!("{text}.")] {
                assert_eq!(finds(kind, &around), 1, "{around}");
            }
            let place = text.rfind(|letter: char| letter.is_ascii_digit()).expect("it has digits");
            let digit = u32::from(text.as_bytes()[place] - b'0');
            let other = char::from_digit((digit + 1) % 10, 10).expect("a digit");
            let wrong = format!("{}{other}{}", &text[..place], &text[place + 1..]);
            assert_eq!(finds(kind, &wrong), 0, "{wrong}");
            assert_eq!(
                finds(kind, &format!("x{text}")) + finds(kind, &format!("{text}7")),
                0,
                "a number inside a longer token does not match"
            );
        }
        assert_eq!(finds(Number::Card, "4012888888881881 or 4111 1111 1111 1111, valid until 12/27"), 2);
    }

    #[test]
    fn only_issuable_social_security_numbers_are_detected() {
        for good in ["536-22-1234", "536.22.1234", "my ssn is 536 22 1234."] {
            assert_eq!(finds(Number::UsSsn, good), 1, "{good}");
        }
        for bad in
            ["000-22-1234", "666-22-1234", "900-22-1234", "536-00-1234", "536-22-0000", "078-05-1120", "536-22 1234"]
        {
            assert_eq!(finds(Number::UsSsn, bad), 0, "{bad}");
        }
        assert_eq!(finds(Number::UsSsn, "536221234 or 1536-22-1234 or 536-22-12345"), 0);
    }

    #[test]
    fn ordinary_texts_have_no_matches() {
        for quiet in [
            "39595000 2026-12-05 shipped",
            "call me at +49 30 901820 or +1 617 555 0143",
            "EAN 4006381333931, ticket #4111111111111",
            "commit 4012888888a81881f00d, see the log",
            "order 1000-2000-3000-4000 to 5000 pieces",
            "0.4012888888881881 is the ratio",
            "IP 192.168.100.200, port 4111, pid 111111",
            "GB29 is the gate, NWBK the bank",
            "1234 5678 9012 3456 is not a card",
            "UPS 1Z999AA10123456784",
            "a b c d e f 1 2 3 4 5 6 7 8 9 0 1 2 3 4 5 6",
            "4012 8888-8888 1881",
            "version 1.4012.8888.8888.1881, phone 617.555.0143",
            "4012 88888888 1881",
            "",
            "é4",
        ] {
            for kind in Number::ALL {
                assert_eq!(finds(kind, quiet), 0, "{kind:?} in {quiet:?}");
            }
        }
    }
}
