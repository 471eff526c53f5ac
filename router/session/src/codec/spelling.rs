//! Records how a client formatted a request id, so that the response can echo it in the same form.

use hansard_domain::RequestId;

/// The index of the first digit after each hyphen in a UUID's text form.
const AFTER_HYPHEN: [usize; 4] = [8, 12, 16, 20];

/// How a client's spelling of an id differs from the canonical 32 lower-case hex digits.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Spelling {
    /// Whether the id has hyphens, as a UUID's text form does.
    hyphens: bool,
    /// One bit per digit, set if that digit is upper case. The lowest bit is the first digit.
    capitals: u32,
}

impl Spelling {
    /// Returns the spelling of a text that has already been parsed as an id.
    pub fn of(text: &str) -> Self {
        let digits = text.bytes().filter(|byte| *byte != b'-').enumerate();
        let capitals = digits.filter(|(_, digit)| digit.is_ascii_uppercase());
        Self {
            hyphens: text.contains('-'),
            capitals: capitals.fold(0, |bits, (at, _)| bits | 1_u32.unbounded_shl(at as u32)),
        }
    }

    /// Whether this is the canonical spelling, which the router itself uses.
    pub(crate) fn is_canonical(self) -> bool {
        self == Self::default()
    }

    /// Returns the id as the client spelled it, or an empty string if that is the canonical spelling.
    pub(crate) fn format_if_noncanonical(self, id: RequestId) -> String {
        let mut text = String::new();
        if self.is_canonical() {
            return text;
        }
        for (at, digit) in id.to_string().chars().enumerate() {
            if self.hyphens && AFTER_HYPHEN.contains(&at) {
                text.push('-');
            }
            let capital = self.capitals >> at & 1 == 1;
            text.push(if capital { digit.to_ascii_uppercase() } else { digit });
        }
        text
    }
}

/// Returns the two fields that identify a request in a response: the canonical id, and the client's spelling if it
/// differs. Text that is not an id is echoed unchanged.
pub fn fields(as_sent: &str) -> (String, String) {
    match as_sent.parse::<RequestId>() {
        Ok(id) => (id.to_string(), Spelling::of(as_sent).format_if_noncanonical(id)),
        Err(_) => (as_sent.to_owned(), String::new()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn original_spelling_is_returned_with_canonical_id() {
        let digits = "6f1cc2bd0a3b4c5d8e9fa0b1c2d3e4f5";
        for as_sent in [
            "6f1cc2bd-0a3b-4c5d-8e9f-a0b1c2d3e4f5",
            "6F1CC2BD-0A3B-4C5D-8E9F-A0B1C2D3E4F5",
            "6F1CC2BD0A3B4C5D8E9FA0B1C2D3E4F5",
            "6f1cC2bd-0a3b-4c5d-8e9f-a0b1c2d3e4F5",
        ] {
            assert_eq!(fields(as_sent), (digits.to_owned(), as_sent.to_owned()));
        }
        assert_eq!(fields(digits), (digits.to_owned(), String::new()), "a canonical id is not repeated");
        assert_eq!(fields("my-first"), ("my-first".to_owned(), String::new()));
    }
}
