//! Mutates valid inputs, at the byte level and according to their structure.

mod bytes;
mod numbers;
mod protobuf;
mod text;

use crate::rng::InputRng;
use crate::target::{Shape, Target};

/// Inputs are truncated to this length, the size of a client's frame.
pub(crate) const MAX_INPUT: usize = 64 << 10;
/// The maximum number of mutations per input.
const MAX_STEPS: usize = 6;

/// Returns a randomly chosen seed input with random mutations.
pub(crate) fn mutated(target: &Target, seeds: &[Vec<u8>], rng: &mut InputRng) -> Vec<u8> {
    let mut input = rng.one_of(seeds).clone();
    for _ in 0..=rng.small(MAX_STEPS - 1) {
        let other = rng.one_of(seeds);
        step(target.shape, &mut input, other, rng);
        input.truncate(MAX_INPUT);
    }
    if let Some(fix_checksums) = target.fix_checksums
        && !rng.one_in(8)
    {
        fix_checksums(&mut input);
    }
    input
}

fn step(shape: Shape, input: &mut Vec<u8>, other: &[u8], rng: &mut InputRng) {
    match shape {
        Shape::Protobuf if !rng.one_in(3) => protobuf::step(input, other, rng),
        Shape::Text(words) if !rng.one_in(4) => text::step(input, words, rng),
        Shape::Bytes if rng.one_in(2) => numbers::step(input, rng),
        _ => bytes::step(input, other, rng),
    }
}
