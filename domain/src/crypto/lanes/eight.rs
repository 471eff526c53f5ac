//! Compresses eight messages at once with AVX2. Each register holds the same word of all eight messages. Many servers
//! have AVX2 but no SHA-256 instructions, and there this is seven times faster than hashing one message at a time.
//! AVX-512 instructions on the same registers would save another third, but slow down all other code on Skylake.

use std::arch::is_x86_feature_detected;
use std::arch::x86_64::*;

use super::{BLOCK, Blocks, K, State};

pub(super) fn is_supported() -> bool {
    is_x86_feature_detected!("avx2")
}

/// Compresses each lane's blocks into its state. All lanes must have the same number of blocks.
#[expect(unsafe_code, reason = "the instructions are not there on every processor; nothing else here is unsafe")]
pub(super) fn compress(states: &mut [State; 8], blocks: [Blocks<'_>; 8]) {
    assert!(is_supported());
    // SAFETY: the assertion above checked that the processor has AVX2.
    unsafe { compress_eight(states, blocks) }
}

/// Unrolls compression rounds, because a loop would keep the words and the state in memory. The first sixteen rounds
/// use the block's own words. Each later round computes the next word of the message schedule.
macro_rules! rounds {
    ($state:ident, $words:ident, $k:ident, $later:expr, $($at:literal)*) => {$(
        if $later {
            $words[$at] = next_word($words[$at], $words[($at + 1) % 16], $words[($at + 9) % 16], $words[($at + 14) % 16]);
        }
        $state = round($state, sum($words[$at], _mm256_set1_epi32($k[$at].cast_signed())));
    )*};
}

#[target_feature(enable = "avx2")]
fn compress_eight(states: &mut [State; 8], blocks: [Blocks<'_>; 8]) {
    let mut state = transposed(states.map(|state| load(state.map(u32::to_le_bytes).as_flattened())));
    for at in 0..blocks[0].len() {
        let before = state;
        let mut words = words(blocks.map(|blocks| &blocks[at]));
        for (sixteen, k) in K.as_chunks::<16>().0.iter().enumerate() {
            rounds!(state, words, k, sixteen > 0, 0 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15);
        }
        state = std::array::from_fn(|at| sum(state[at], before[at]));
    }
    *states = transposed(state).map(|words| unload(words));
}

/// Computes the schedule word that comes 16 after `first`. The other arguments are the words 1, 9 and 14 after `first`.
#[inline]
#[target_feature(enable = "avx2")]
fn next_word(first: __m256i, near: __m256i, middle: __m256i, far: __m256i) -> __m256i {
    let near = xor(rotated::<7, 25>(near), rotated::<18, 14>(near), _mm256_srli_epi32::<3>(near));
    let far = xor(rotated::<17, 15>(far), rotated::<19, 13>(far), _mm256_srli_epi32::<10>(far));
    sum(sum(first, near), sum(middle, far))
}

/// Runs one round. `word` is the sum of the schedule word and the round constant.
#[inline]
#[target_feature(enable = "avx2")]
fn round([a, b, c, d, e, f, g, h]: [__m256i; 8], word: __m256i) -> [__m256i; 8] {
    let choice = _mm256_xor_si256(g, _mm256_and_si256(e, _mm256_xor_si256(f, g)));
    let majority = _mm256_or_si256(_mm256_and_si256(a, b), _mm256_and_si256(c, _mm256_or_si256(a, b)));
    let of_a = xor(rotated::<2, 30>(a), rotated::<13, 19>(a), rotated::<22, 10>(a));
    let of_e = xor(rotated::<6, 26>(e), rotated::<11, 21>(e), rotated::<25, 7>(e));
    let one = sum(sum(sum(h, word), choice), of_e);
    [sum(one, sum(of_a, majority)), a, b, c, sum(d, one), e, f, g]
}

/// Loads the 16 words of one block from each message.
#[inline]
#[target_feature(enable = "avx2")]
fn words(blocks: [&[u8; BLOCK]; 8]) -> [__m256i; 16] {
    let big_endian = _mm_set_epi64x(0x0c0d_0e0f_0809_0a0b, 0x0405_0607_0001_0203);
    let big_endian = _mm256_broadcastsi128_si256(big_endian);
    let half = |at| transposed(blocks.map(|block| _mm256_shuffle_epi8(load(&block[at..]), big_endian)));
    let (first, second) = (half(0), half(BLOCK / 2));
    std::array::from_fn(|at| if at < 8 { first[at] } else { second[at - 8] })
}

#[inline]
#[target_feature(enable = "avx2")]
fn load(bytes: &[u8]) -> __m256i {
    let word = |at: usize| i64::from_le_bytes(*bytes[at..].first_chunk().expect("four words of eight bytes"));
    _mm256_set_epi64x(word(24), word(16), word(8), word(0))
}

#[inline]
#[target_feature(enable = "avx2")]
fn unload(words: __m256i) -> State {
    let (low, high) = (_mm256_castsi256_si128(words), _mm256_extracti128_si256::<1>(words));
    let pairs =
        [_mm_cvtsi128_si64(low), _mm_extract_epi64::<1>(low), _mm_cvtsi128_si64(high), _mm_extract_epi64::<1>(high)];
    std::array::from_fn(|at| (pairs[at / 2] >> (at % 2 * 32)) as u32)
}

/// Transposes an 8 × 8 matrix of words.
#[inline]
#[target_feature(enable = "avx2")]
fn transposed(rows: [__m256i; 8]) -> [__m256i; 8] {
    let [a, b, c, d, e, f, g, h] = rows;
    let pairs = |a, b| (_mm256_unpacklo_epi32(a, b), _mm256_unpackhi_epi32(a, b));
    let fours = |a, b| (_mm256_unpacklo_epi64(a, b), _mm256_unpackhi_epi64(a, b));
    let eights = |a, b| (_mm256_permute2x128_si256::<0x20>(a, b), _mm256_permute2x128_si256::<0x31>(a, b));
    let ((ab0, ab2), (cd0, cd2), (ef0, ef2), (gh0, gh2)) = (pairs(a, b), pairs(c, d), pairs(e, f), pairs(g, h));
    let ((a0, a1), (a2, a3)) = (fours(ab0, cd0), fours(ab2, cd2));
    let ((e0, e1), (e2, e3)) = (fours(ef0, gh0), fours(ef2, gh2));
    let ((r0, r4), (r1, r5), (r2, r6), (r3, r7)) = (eights(a0, e0), eights(a1, e1), eights(a2, e2), eights(a3, e3));
    [r0, r1, r2, r3, r4, r5, r6, r7]
}

/// Rotates each word right by `RIGHT` bits. `LEFT` must be `32 - RIGHT`.
#[inline]
#[target_feature(enable = "avx2")]
fn rotated<const RIGHT: i32, const LEFT: i32>(words: __m256i) -> __m256i {
    _mm256_or_si256(_mm256_srli_epi32::<RIGHT>(words), _mm256_slli_epi32::<LEFT>(words))
}

#[inline]
#[target_feature(enable = "avx2")]
fn xor(a: __m256i, b: __m256i, c: __m256i) -> __m256i {
    _mm256_xor_si256(_mm256_xor_si256(a, b), c)
}

#[inline]
#[target_feature(enable = "avx2")]
fn sum(a: __m256i, b: __m256i) -> __m256i {
    _mm256_add_epi32(a, b)
}
