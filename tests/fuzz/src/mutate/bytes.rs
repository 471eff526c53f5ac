//! Byte-level mutations that ignore the input's structure.

use super::MAX_INPUT;
use crate::rng::InputRng;

/// Applies one random mutation.
pub(super) fn step(input: &mut Vec<u8>, other: &[u8], rng: &mut InputRng) {
    let Some(range) = rng.range(input.len()) else {
        input.extend_from_slice(other);
        return;
    };
    match rng.below(9) {
        0 => input[range.start] ^= 1 << rng.below(8),
        1 => input[range.start] = *rng.one_of(&[0, 1, 0x7f, 0x80, 0xff, b'"', b'{', b'.', b'\n']),
        2 => input[range].iter_mut().for_each(|byte| *byte = rng.byte()),
        3 => input.truncate(range.start),
        4 => drop(input.drain(range)),
        5 => repeat(input, range, rng),
        6 => splice(input, range, other, rng),
        7 => {
            let noise: Vec<u8> = (0..=rng.small(32)).map(|_| rng.byte()).collect();
            input.splice(range.start..range.start, noise);
        }
        _ => {
            let to = rng.below(input.len());
            let moved: Vec<u8> = input[range].to_vec();
            let end = (to + moved.len()).min(input.len());
            input[to..end].copy_from_slice(&moved[..end - to]);
        }
    }
}

/// Repeats a range, usually a few times.
fn repeat(input: &mut Vec<u8>, range: std::ops::Range<usize>, rng: &mut InputRng) {
    let piece = input[range.clone()].to_vec();
    let max = (MAX_INPUT / piece.len()).min(4_096);
    let times = if rng.one_in(16) { rng.small(max) } else { 1 + rng.below(3) };
    input.splice(range.end..range.end, piece.repeat(times));
}

/// Replaces a range with part of another valid input.
fn splice(input: &mut Vec<u8>, range: std::ops::Range<usize>, other: &[u8], rng: &mut InputRng) {
    if let Some(from) = rng.range(other.len()) {
        input.splice(range, other[from].iter().copied());
    }
}
