//! Compresses two messages, interleaved, with the processor's SHA-256 instructions.

use std::arch::is_x86_feature_detected;
use std::arch::x86_64::*;

use super::{BLOCK, Blocks, K, State};

pub(super) fn is_supported() -> bool {
    is_x86_feature_detected!("sha") && is_x86_feature_detected!("ssse3") && is_x86_feature_detected!("sse4.1")
}

/// Compresses each lane's blocks into its state. Both lanes must have the same number of blocks.
#[expect(unsafe_code, reason = "the instructions are not there on every processor; nothing else here is unsafe")]
pub(super) fn compress(states: &mut [State; 2], blocks: [Blocks<'_>; 2]) {
    assert!(is_supported());
    // SAFETY: the assertion above checked that the processor has the required instructions.
    unsafe { compress_two(states, blocks) }
}

#[target_feature(enable = "sse2")]
fn load(words: [u32; 4]) -> __m128i {
    let [a, b, c, d] = words.map(|word| word as i32);
    _mm_set_epi32(d, c, b, a)
}

/// Loads four words of a block, starting at word `4 * at`.
#[target_feature(enable = "sse2,ssse3")]
fn words(block: &[u8; BLOCK], at: usize) -> __m128i {
    let half = |at: usize| i64::from_le_bytes(*block[at..].first_chunk().expect("a block has 64 bytes"));
    let swap = _mm_set_epi64x(0x0c0d_0e0f_0809_0a0b, 0x0405_0607_0001_0203);
    _mm_shuffle_epi8(_mm_set_epi64x(half(16 * at + 8), half(16 * at)), swap)
}

/// Splits a state into the two halves that the SHA instructions expect.
#[target_feature(enable = "sse2,ssse3,sse4.1")]
fn unpack(state: &State) -> (__m128i, __m128i) {
    let [a, b, c, d, e, f, g, h] = *state;
    (load([f, e, b, a]), load([h, g, d, c]))
}

#[target_feature(enable = "sse2,ssse3,sse4.1")]
fn pack(abef: __m128i, cdgh: __m128i) -> State {
    let words = |v| {
        [_mm_extract_epi32::<3>(v), _mm_extract_epi32::<2>(v), _mm_extract_epi32::<1>(v), _mm_extract_epi32::<0>(v)]
            .map(|word| word as u32)
    };
    let ([a, b, e, f], [c, d, g, h]) = (words(abef), words(cdgh));
    [a, b, c, d, e, f, g, h]
}

#[target_feature(enable = "sha,sse2,ssse3,sse4.1")]
fn schedule(w: &[__m128i; 4]) -> __m128i {
    let some = _mm_add_epi32(_mm_sha256msg1_epu32(w[0], w[1]), _mm_alignr_epi8::<4>(w[3], w[2]));
    _mm_sha256msg2_epu32(some, w[3])
}

#[target_feature(enable = "sha,sse2,ssse3,sse4.1")]
fn compress_two(states: &mut [State; 2], [blocks0, blocks1]: [Blocks<'_>; 2]) {
    let [(mut abef0, mut cdgh0), (mut abef1, mut cdgh1)] = [unpack(&states[0]), unpack(&states[1])];
    for (block0, block1) in blocks0.iter().zip(blocks1) {
        let before = (abef0, cdgh0, abef1, cdgh1);
        let mut w0 = [words(block0, 0), words(block0, 1), words(block0, 2), words(block0, 3)];
        let mut w1 = [words(block1, 0), words(block1, 1), words(block1, 2), words(block1, 3)];
        macro_rules! rounds {
            ($($at:literal)*) => {$(
                if $at >= 4 {
                    (w0[$at % 4], w1[$at % 4]) = (
                        schedule(&[w0[$at % 4], w0[($at + 1) % 4], w0[($at + 2) % 4], w0[($at + 3) % 4]]),
                        schedule(&[w1[$at % 4], w1[($at + 1) % 4], w1[($at + 2) % 4], w1[($at + 3) % 4]]),
                    );
                }
                let k = load(K.as_chunks().0[$at]);
                let (t0, t1) = (_mm_add_epi32(w0[$at % 4], k), _mm_add_epi32(w1[$at % 4], k));
                cdgh0 = _mm_sha256rnds2_epu32(cdgh0, abef0, t0);
                cdgh1 = _mm_sha256rnds2_epu32(cdgh1, abef1, t1);
                abef0 = _mm_sha256rnds2_epu32(abef0, cdgh0, _mm_shuffle_epi32::<0x0e>(t0));
                abef1 = _mm_sha256rnds2_epu32(abef1, cdgh1, _mm_shuffle_epi32::<0x0e>(t1));
            )*};
        }
        rounds!(0 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15);
        abef0 = _mm_add_epi32(abef0, before.0);
        cdgh0 = _mm_add_epi32(cdgh0, before.1);
        abef1 = _mm_add_epi32(abef1, before.2);
        cdgh1 = _mm_add_epi32(cdgh1, before.3);
    }
    *states = [pack(abef0, cdgh0), pack(abef1, cdgh1)];
}
