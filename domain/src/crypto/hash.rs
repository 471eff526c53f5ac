//! SHA-256 of one message, or of many in bulk, which is several times faster (see [`crate::crypto::lanes`]). This
//! matters because `apply` hashes twelve blocks for each message.

use sha2::{Digest, Sha256};

use crate::crypto::lanes::{BLOCK, Run, absorb_all};

pub type Hash = [u8; 32];

/// The initial hash state: FIPS 180-4, 5.3.3.
const INITIAL_STATE: [u32; 8] =
    [0x6a09_e667, 0xbb67_ae85, 0x3c6e_f372, 0xa54f_f53a, 0x510e_527f, 0x9b05_688c, 0x1f83_d9ab, 0x5be0_cd19];

/// Messages are buffered up to this size before hashing, so that they stay in the L1 cache.
const BUFFER_BYTES: usize = 16 << 10;

pub(crate) fn sha256(message: &[u8]) -> Hash {
    Sha256::digest(message).into()
}

/// Appends the SHA-256 of each message to `hashes`, in order. `put` appends a message's bytes to a buffer.
pub(crate) fn sha256_all<M>(
    messages: impl IntoIterator<Item = M>,
    put: impl Fn(M, &mut Vec<u8>),
    hashes: &mut Vec<Hash>,
) {
    let messages = messages.into_iter();
    let capacity =
        messages.size_hint().1.unwrap_or(usize::MAX).saturating_mul(4 * BLOCK).min(BUFFER_BYTES + BUFFER_BYTES / 4);
    let (mut padded, mut ends) = (Vec::with_capacity(capacity), Vec::with_capacity(capacity / BLOCK));
    for message in messages {
        let start = padded.len();
        put(message, &mut padded);
        pad(&mut padded, start);
        ends.push(padded.len() / BLOCK);
        if padded.len() >= BUFFER_BYTES {
            hash_padded(&padded, &ends, hashes);
            padded.clear();
            ends.clear();
        }
    }
    hash_padded(&padded, &ends, hashes);
}

/// Pads the message that begins at `start` with a one bit, zeros, and the message's length in bits.
fn pad(padded: &mut Vec<u8>, start: usize) {
    let bits = (padded.len() - start) as u64 * 8;
    padded.push(0x80);
    padded.resize((padded.len() + 8).next_multiple_of(BLOCK) - 8, 0);
    padded.extend_from_slice(&bits.to_be_bytes());
}

/// Hashes consecutive padded messages. `ends` holds the exclusive end of each message, in blocks.
fn hash_padded(padded: &[u8], ends: &[usize], hashes: &mut Vec<Hash>) {
    let (blocks, mut start) = (padded.as_chunks().0, 0);
    let run = |end: &usize| Run { state: INITIAL_STATE, blocks: &blocks[std::mem::replace(&mut start, *end)..*end] };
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

    /// Covers every position at which a message can end within a block.
    #[test]
    fn bulk_hash_matches_sha256_for_every_length() {
        let messages: Vec<Vec<u8>> = (0..=4 * BLOCK).map(|len| (0..len).map(|at| at as u8).collect()).collect();
        let expected: Vec<Hash> = messages.iter().map(|message| sha256(message)).collect();
        assert_eq!(all(&messages), expected);
        assert_eq!(messages.iter().flat_map(|one| all(std::slice::from_ref(one))).collect::<Vec<_>>(), expected);
    }

    proptest! {
        #[test]
        fn bulk_hash_matches_sha256_for_random_messages(messages in prop::collection::vec(prop::collection::vec(any::<u8>(), 0..900), 0..60)) {
            prop_assert_eq!(all(&messages), messages.iter().map(|message| sha256(message)).collect::<Vec<_>>());
        }
    }
}
