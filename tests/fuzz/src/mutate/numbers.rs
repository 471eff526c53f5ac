//! Overwrites a random position with an interesting number, as a big-endian or little-endian integer or a varint.

use crate::rng::InputRng;

/// Applies one random mutation.
pub(super) fn step(input: &mut Vec<u8>, rng: &mut InputRng) {
    let Some(range) = rng.range(input.len()) else { return };
    let at = range.start;
    let value = interesting(input.len(), rng);
    if rng.one_in(3) {
        let varint = varint(value, rng);
        let until = (at + 1 + rng.below(2)).min(input.len());
        input.splice(at..until, varint);
        return;
    }
    let width = *rng.one_of(&[1_usize, 2, 4, 8]);
    let bytes = match rng.one_in(4) {
        true => value.to_le_bytes()[..width].to_vec(),
        false => value.to_be_bytes()[8 - width..].to_vec(),
    };
    let end = (at + width).min(input.len());
    input[at..end].copy_from_slice(&bytes[..end - at]);
}

/// Returns a boundary value, a number near a power of two or near the input's length, or a random number.
fn interesting(len: usize, rng: &mut InputRng) -> u64 {
    let near = (rng.below(9) as u64).wrapping_sub(4);
    match rng.below(6) {
        0 => near,
        1 => (len as u64).wrapping_add(near),
        2 => (1_u64 << rng.below(64)).wrapping_add(near),
        3 => *rng.one_of(&[u64::MAX, i64::MAX as u64, i64::MIN as u64, u64::from(u32::MAX), u64::from(u16::MAX), 0]),
        4 => rng.below(256) as u64,
        _ => rng.number(),
    }
}

/// Encodes a varint, sometimes with padding that makes it overlong or invalid.
pub(super) fn varint(mut value: u64, rng: &mut InputRng) -> Vec<u8> {
    let mut out = Vec::new();
    while value >= 0x80 {
        out.push(value as u8 | 0x80);
        value >>= 7;
    }
    out.push(value as u8);
    if rng.one_in(8) {
        let last = out.len() - 1;
        out[last] |= 0x80;
        out.extend(std::iter::repeat_n(0x80, rng.below(10)));
        out.push(rng.byte() & 1);
    }
    out
}
