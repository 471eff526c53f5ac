//! SHA-256 of one message, or of many at once, which costs a fraction of one after the other (see
//! [`crate::crypto::lanes`]). This matters because apply hashes twelve blocks for each message.

use sha2::{Digest, Sha256};

use crate::crypto::lanes::{BLOCK, Run, absorb_all};

/// A SHA-256 hash.
pub type Hash = [u8; 32];

/// The state before the first block: FIPS 180-4, 5.3.3.
const START: [u32; 8] =
    [0x6a09_e667, 0xbb67_ae85, 0x3c6e_f372, 0xa54f_f53a, 0x510e_527f, 0x9b05_688c, 0x1f83_d9ab, 0x5be0_cd19];

/// Messages are gathered until they are so many bytes: they stay in the processor's nearest cache.
const TOGETHER: usize = 16 << 10;

/// SHA-256 of one message.
pub(crate) fn sha256(message: &[u8]) -> Hash {
    Sha256::digest(message).into()
}

/// SHA-256 of each message, in order. `put` appends a message's bytes.
pub(crate) fn sha256_all<M>(
    messages: impl IntoIterator<Item = M>,
    put: impl Fn(M, &mut Vec<u8>),
    hashes: &mut Vec<Hash>,
) {
    let messages = messages.into_iter();
    let most = messages.size_hint().1.unwrap_or(usize::MAX).saturating_mul(4 * BLOCK).min(TOGETHER + TOGETHER / 4);
    let (mut padded, mut ends) = (Vec::with_capacity(most), Vec::with_capacity(most / BLOCK));
    for message in messages {
        let start = padded.len();
        put(message, &mut padded);
        pad(&mut padded, start);
        ends.push(padded.len() / BLOCK);
        if padded.len() >= TOGETHER {
            hash_padded(&padded, &ends, hashes);
            padded.clear();
            ends.clear();
        }
    }
    hash_padded(&padded, &ends, hashes);
}

/// Fills the last block of the message that begins at `start`: a one, zeros, and the message's length in bits.
fn pad(padded: &mut Vec<u8>, start: usize) {
    let bits = (padded.len() - start) as u64 * 8;
    padded.push(0x80);
    padded.resize((padded.len() + 8).next_multiple_of(BLOCK) - 8, 0);
    padded.extend_from_slice(&bits.to_be_bytes());
}

/// Hashes messages that lie one behind the other, each ending with the block before one of `ends`.
fn hash_padded(padded: &[u8], ends: &[usize], hashes: &mut Vec<Hash>) {
    let (blocks, mut start) = (padded.as_chunks().0, 0);
    let run = |end: &usize| Run { state: START, blocks: &blocks[std::mem::replace(&mut start, *end)..*end] };
    let mut runs: Vec<Run<'_>> = ends.iter().map(run).collect();
    absorb_all(&mut runs);
    hashes.extend(runs.iter().map(|run| hash_of(run.state)));
}

fn hash_of(state: [u32; 8]) -> Hash {
    let mut hash = [0; 32];
    for (bytes, word) in hash.as_chunks_mut::<4>().0.iter_mut().zip(state) {
        *bytes = word.to_be_bytes();
    }
    hash
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn all(messages: &[Vec<u8>]) -> Vec<Hash> {
        let mut hashes = Vec::new();
        sha256_all(messages, |message, out| out.extend_from_slice(message), &mut hashes);
        hashes
    }

    /// All ways in which a message can end in a block.
    #[test]
    fn each_length_is_hashed_as_if_alone() {
        let messages: Vec<Vec<u8>> = (0..=4 * BLOCK).map(|len| (0..len).map(|at| at as u8).collect()).collect();
        let alone: Vec<Hash> = messages.iter().map(|message| sha256(message)).collect();
        assert_eq!(all(&messages), alone);
        assert_eq!(messages.iter().flat_map(|one| all(std::slice::from_ref(one))).collect::<Vec<_>>(), alone);
    }

    proptest! {
        #[test]
        fn many_are_hashed_as_one_by_one(messages in prop::collection::vec(prop::collection::vec(any::<u8>(), 0..900), 0..60)) {
            prop_assert_eq!(all(&messages), messages.iter().map(|message| sha256(message)).collect::<Vec<_>>());
        }
    }
}
