//! Generates message texts: random text, stamped with its publisher, its number and its intended send time.

/// The length in bytes of the stamp at the start of each text.
pub(crate) const HEADER: usize = 32;
const ALPHABET: &[u8; 64] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

/// The metadata at the start of a generated text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Stamp {
    pub(crate) publisher: u32,
    /// The message's number among its publisher's messages, from 0.
    pub(crate) counter: u64,
    /// The intended send time, in microseconds since the test began.
    pub(crate) intended_us: u64,
}

impl Stamp {
    /// Parses a text's stamp. Returns `None` for a text that this test did not generate.
    pub(crate) fn read(text: &str) -> Option<Self> {
        let field = |from: usize, to: usize| u64::from_str_radix(text.get(from..to)?, 16).ok();
        Some(Self { publisher: u32::try_from(field(0, 8)?).ok()?, counter: field(8, 20)?, intended_us: field(20, 32)? })
    }
}

/// A cheap generator of random text. It uses SplitMix64 and six bits per character, so the text compresses to no less
/// than 75%.
pub(crate) struct TextGenerator {
    state: u64,
}

impl TextGenerator {
    pub(crate) fn new(seed: u64, stream: u64) -> Self {
        Self { state: seed.wrapping_mul(0x9e37_79b9_7f4a_7c15) ^ stream.wrapping_mul(0xd1b5_4a32_d192_ed03) }
    }

    fn next(&mut self) -> u64 {
        self.state = self.state.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut z = self.state;
        z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        z ^ (z >> 31)
    }

    /// Returns a number below `end`, which must not be 0. The bias is negligible if `end` is far below 2^64.
    pub(crate) fn below(&mut self, end: u64) -> u64 {
        self.next() % end
    }

    /// Returns a stamped text of `bytes` bytes, but at least [`HEADER`].
    pub(crate) fn text(&mut self, stamp: Stamp, bytes: usize) -> String {
        use std::io::Write;
        let mut text = Vec::with_capacity(bytes.max(HEADER));
        let Stamp { publisher, counter, intended_us } = stamp;
        write!(text, "{publisher:08x}{:012x}{:012x}", counter & 0xffff_ffff_ffff, intended_us & 0xffff_ffff_ffff)
            .expect("writing to a Vec cannot fail");
        text.resize(bytes.max(HEADER), 0);
        for chunk in text[HEADER..].chunks_mut(10) {
            let mut bits = self.next();
            for letter in chunk {
                *letter = ALPHABET[(bits & 63) as usize];
                bits >>= 6;
            }
        }
        String::from_utf8(text).expect("letters and digits are ASCII")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_contains_stamp_and_seeded_random_body() {
        let stamp = Stamp { publisher: 7, counter: 123_456, intended_us: 9_876_543 };
        let mut writer = TextGenerator::new(1, 2);
        let (one, two) = (writer.text(stamp, 200), writer.text(stamp, 200));
        assert_eq!((one.len(), Stamp::read(&one)), (200, Some(stamp)));
        assert_eq!(Stamp::read(&two), Some(stamp));
        assert_ne!(one, two);
        assert_eq!(TextGenerator::new(1, 2).text(stamp, 200), one, "a seed makes it repeatable");
        let distinct: std::collections::HashSet<_> = one.as_bytes()[HEADER..].windows(3).collect();
        assert!(distinct.len() > 160, "{}", distinct.len());
    }

    #[test]
    fn text_not_generated_by_the_load_test_has_no_stamp() {
        assert_eq!(Stamp::read("hello"), None);
        assert_eq!(Stamp::read(&"ä".repeat(40)), None);
    }
}
