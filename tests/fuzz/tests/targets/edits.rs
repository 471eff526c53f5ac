//! Derives inputs from a target's corpus, without coverage feedback.

use std::fmt;

use data_encoding::HEXLOWER;
use hansard_fuzz::{MAX_INPUT_BYTES, Target};
use proptest::prelude::*;
use proptest::sample::Index;

/// An input, which is printed in hexadecimal.
pub(crate) struct Input(pub(crate) Vec<u8>);

impl fmt::Debug for Input {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&HEXLOWER.encode(&self.0))
    }
}

/// Generates inputs of the corpus with one to four edits.
pub(crate) fn edited(target: &Target) -> impl Strategy<Value = Input> + use<> {
    let (corpus, words) = (target.corpus(), target.dictionary());
    let edit = (0..12_u8, any::<Index>(), 0..7_u32, any::<u32>());
    (any::<Index>(), prop::collection::vec(edit, 1..=4)).prop_map(move |(start, edits)| {
        let mut input = start.get(&corpus).clone();
        for (kind, at, scale, value) in edits {
            let (at, value) = (at.index(input.len() + 1), value as usize);
            let range = at..input.len().min(at + 1 + (value >> 16) % (1 << scale));
            let other = &corpus[value % corpus.len()];
            let word = words.get(value % words.len().max(1)).map(|word| word.as_bytes());
            let (range, replacement) = match (kind, word) {
                (0, _) => (at..input.len(), Vec::new()),
                (1, _) => (range, Vec::new()),
                (2, _) => (at..at, input[range].repeat(repetitions(value))),
                (3, _) => {
                    (range.clone(), other.iter().copied().skip(value % (other.len() + 1)).take(range.len()).collect())
                }
                (4, _) => (input.len()..input.len(), other.clone()),
                (5..8, Some(word)) => (word_at(&input, at), word.to_vec()),
                (8..10, Some(word)) => (at..at, word.to_vec()),
                (5..8, None) => {
                    let number = boundary(value);
                    (at..input.len().min(at + number.len()), number)
                }
                (10, _) => (at..input.len().min(at + 1), vec![value as u8]),
                _ => (at..input.len().min(at + 1), vec![input.get(at).unwrap_or(&0) ^ (1 << (value % 8))]),
            };
            input.splice(range, replacement);
            input.truncate(MAX_INPUT_BYTES);
        }
        Input(input)
    })
}

/// Usually one, and sometimes enough to reveal a cost that grows too fast.
fn repetitions(value: usize) -> usize {
    if value.is_multiple_of(8) { 1 << (value / 8 % 13) } else { 1 }
}

/// Returns a big-endian integer of 1 to 8 bytes that is next to a power of two, or to the maximum.
fn boundary(value: usize) -> Vec<u8> {
    let width = 1 << (value % 4);
    let power = 1_u128 << (value / 4 % (8 * width + 1));
    (power + (value >> 12) as u128 % 3 - 1).to_be_bytes()[16 - width..].to_vec()
}

/// Returns the range of the letters and digits around a position.
fn word_at(input: &[u8], at: usize) -> std::ops::Range<usize> {
    let before = input[..at].iter().rev().take_while(|byte| byte.is_ascii_alphanumeric()).count();
    at - before..at + input[at..].iter().take_while(|byte| byte.is_ascii_alphanumeric()).count()
}
