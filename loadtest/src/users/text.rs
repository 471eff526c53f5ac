//! Generates the messages of simulated users. A text starts with a stamp that identifies it, and the rest is derived
//! from the stamp and the seed.

use std::fmt::Write;

use super::{
    plan::Plan,
    rng::{Draw, SeededRng},
};

/// The length of the stamp in bytes.
const STAMP: usize = 26;
/// The minimum length of a text in bytes: the stamp and one word.
pub(super) const SHORTEST: u32 = 40;
/// The number of distinct words.
const VOCABULARY: f64 = 50_000.0;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Stamp {
    pub(super) person: u32,
    /// The message's number among the user's requests.
    pub(super) number: u32,
    /// The scheduled send time, in microseconds since the run began.
    pub(super) intended: u64,
}

impl Stamp {
    pub(super) fn read(text: &str) -> Option<Self> {
        let field = |from: usize, to: usize| u64::from_str_radix(text.get(from..to)?, 16).ok();
        Some(Self { person: field(0, 8)? as u32, number: field(8, 16)? as u32, intended: field(16, STAMP)? })
    }

    pub(super) fn text(self, plan: &Plan) -> String {
        let Self { person, number, intended } = self;
        let mut rng = plan.rng(Draw::Text, person, intended);
        let [shortest, longest] = plan.habit(person).text_bytes.map(u64::from);
        let bytes = (shortest + rng.below(longest - shortest + 1)) as usize;
        let mut text = String::with_capacity(bytes + 12);
        write!(text, "{person:08x}{number:08x}{intended:010x}").expect("writing to a string cannot fail");
        while text.len() < bytes {
            text.push(' ');
            push_word(&mut text, &mut rng);
        }
        text.truncate(bytes - 1);
        text.push('.');
        text
    }
}

/// Appends a random word. As in natural language, a few words are very common and most are rare.
pub(super) fn push_word(text: &mut String, rng: &mut SeededRng) {
    let mut letters = SeededRng::new(0, Draw::Vocabulary, VOCABULARY.powf(rng.unit()) as u32, 0);
    for _ in 0..3 + letters.below(7) {
        text.push(char::from(b'a' + letters.below(26) as u8));
    }
}
