//! Computes the checksum of any range of a segment after a single pass over it. A sender can fill messages with bytes
//! that look like records, and checking those must not cost a pass each.

use std::ops::Range;

/// The distance in bytes between two stored prefix checksums.
const STRIDE: usize = 256;

pub(super) struct Checksums<'a> {
    bytes: &'a [u8],
    /// The checksums of the first 0, 256, 512, … bytes.
    prefixes: Vec<u32>,
    /// The factors that shift a checksum past 0, 256, 512, … bytes when passed to [`product`]. The library's own
    /// combine function takes 100 us per call.
    shifts: Vec<u32>,
}

impl<'a> Checksums<'a> {
    pub(super) fn new(bytes: &'a [u8]) -> Self {
        let mut prefixes = Vec::with_capacity(bytes.len() / STRIDE + 1);
        prefixes.push(0);
        let (strides, _) = bytes.as_chunks::<STRIDE>();
        prefixes.extend(strides.iter().scan(0, |crc, stride| {
            *crc = crc32c::crc32c_append(*crc, stride);
            Some(*crc)
        }));
        let shifts = std::iter::successors(Some(ONE), |shift| Some(product(*shift, STRIDE_SHIFT)))
            .take(prefixes.len())
            .collect();
        Self { bytes, prefixes, shifts }
    }

    /// Extends the checksum `before` with the bytes in `range`.
    pub(super) fn append(&self, before: u32, range: Range<usize>) -> u32 {
        let (first, last) = (range.start.div_ceil(STRIDE), range.end / STRIDE);
        if first >= last {
            return crc32c::crc32c_append(before, &self.bytes[range]);
        }
        let first_crc = crc32c::crc32c_append(before, &self.bytes[range.start..first * STRIDE]);
        // CRCs are linear, so the checksum of the prefix before the range cancels out once it is shifted by the same
        // strides.
        let last_crc = product(first_crc ^ self.prefixes[first], self.shifts[last - first]) ^ self.prefixes[last];
        crc32c::crc32c_append(last_crc, &self.bytes[last * STRIDE..range.end])
    }
}

/// The CRC-32C polynomial without its highest term, in reflected form: the highest bit is the lowest power.
const POLYNOMIAL: u32 = 0x82f6_3b78;

const ONE: u32 = 1 << 31;

/// `x` raised to the number of bits in a stride.
const STRIDE_SHIFT: u32 = {
    let (mut power, mut bits) = (ONE, 0);
    while bits < 8 * STRIDE {
        power = product(power, ONE >> 1);
        bits += 1;
    }
    power
};

/// Multiplies two polynomials modulo the CRC-32C polynomial.
const fn product(a: u32, mut b: u32) -> u32 {
    let (mut sum, mut power) = (0, ONE);
    while power != 0 {
        if a & power != 0 {
            sum ^= b;
        }
        b = (b >> 1) ^ if b & 1 == 0 { 0 } else { POLYNOMIAL };
        power >>= 1;
    }
    sum
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn range_checksum_matches_direct_computation(bytes in prop::collection::vec(any::<u8>(), 1..3_000), before: u32, a: prop::sample::Index, b: prop::sample::Index) {
            let (a, b) = (a.index(bytes.len()), b.index(bytes.len()));
            let range = a.min(b)..a.max(b);
            let expected = crc32c::crc32c_append(before, &bytes[range.clone()]);
            prop_assert_eq!(Checksums::new(&bytes).append(before, range), expected);
        }
    }
}
