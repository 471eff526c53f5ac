//! Decodes a short stream of LZMA that is in memory: 7z archives compress their table of contents so.

/// Probabilities have 11 bits, and begin at one half.
const HALF: u16 = 1 << 10;
/// States below this one follow a literal.
const LITERAL_STATES: usize = 7;

/// The first `length` bytes of what `packed` holds; none if it is damaged or shorter. `properties` is the first byte of
/// LZMA's header.
pub(crate) fn decode(properties: u8, packed: &[u8], length: usize) -> Option<Vec<u8>> {
    let (context_bits, literal_bits, position_bits) = (properties % 9, properties / 9 % 5, properties / 45);
    if position_bits > 4 || context_bits + literal_bits > 4 {
        return None;
    }
    let mut coder = RangeDecoder::new(packed)?;
    let mut literals = vec![[HALF; 0x300]; 1 << (context_bits + literal_bits)];
    let (mut is_match, mut is_long_repeat) = ([[HALF; 16]; 12], [[HALF; 16]; 12]);
    let (mut is_repeat, mut is_older) = ([HALF; 12], [[HALF; 3]; 12]);
    let (mut match_lengths, mut repeat_lengths, mut distances) = (Lengths::new(), Lengths::new(), Distances::new());
    let (mut state, mut recent, mut out) = (0, [0_usize; 4], Vec::<u8>::new());
    let behind = |out: &[u8], distance: usize| out.iter().rev().nth(distance).copied();
    while out.len() < length {
        let position = out.len() & ((1 << position_bits) - 1);
        if coder.bit(&mut is_match[state][position])? == 0 {
            let before = usize::from(behind(&out, 0).unwrap_or(0));
            let context = ((out.len() & ((1 << literal_bits) - 1)) << context_bits) + (before >> (8 - context_bits));
            let expected = if state < LITERAL_STATES { None } else { Some(behind(&out, recent[0])?) };
            out.push(coder.literal(&mut literals[context], expected)?);
            state = [0, 0, 0, 0, 1, 2, 3, 4, 5, 6, 4, 5][state];
            continue;
        }
        let (count, after_literal, after_match) = if coder.bit(&mut is_repeat[state])? == 0 {
            let count = match_lengths.read(&mut coder, position)?;
            recent.rotate_right(1);
            recent[0] = distances.read(&mut coder, count)?;
            (count, 7, 10)
        } else {
            let mut age = 0;
            while age < 3 && coder.bit(&mut is_older[state][age])? == 1 {
                age += 1;
            }
            recent[..=age].rotate_right(1);
            if age == 0 && coder.bit(&mut is_long_repeat[state][position])? == 0 {
                (1, 9, 11)
            } else {
                (repeat_lengths.read(&mut coder, position)?, 8, 11)
            }
        };
        state = if state < LITERAL_STATES { after_literal } else { after_match };
        for _ in 0..count.min(length - out.len()) {
            out.push(behind(&out, recent[0])?);
        }
    }
    Some(out)
}

struct RangeDecoder<'packed> {
    rest: std::slice::Iter<'packed, u8>,
    range: u32,
    code: u32,
}

impl<'packed> RangeDecoder<'packed> {
    fn new(packed: &'packed [u8]) -> Option<Self> {
        let (&[_, code @ ..], rest) = packed.split_first_chunk::<5>()?;
        Some(Self { rest: rest.iter(), range: u32::MAX, code: u32::from_be_bytes(code) })
    }

    fn refill(&mut self) -> Option<()> {
        if self.range < 1 << 24 {
            self.range <<= 8;
            self.code = (self.code << 8) | u32::from(*self.rest.next()?);
        }
        Some(())
    }

    fn bit(&mut self, probability: &mut u16) -> Option<usize> {
        self.refill()?;
        let bound = (self.range >> 11) * u32::from(*probability);
        if self.code < bound {
            self.range = bound;
            *probability += (2 * HALF - *probability) >> 5;
            return Some(0);
        }
        self.range -= bound;
        self.code -= bound;
        *probability -= *probability >> 5;
        Some(1)
    }

    /// Bits of which each is as likely to be set as not.
    fn direct(&mut self, bits: usize) -> Option<usize> {
        (0..bits).try_fold(0, |value, _| {
            self.refill()?;
            self.range >>= 1;
            let is_set = self.code >= self.range;
            self.code -= if is_set { self.range } else { 0 };
            Some(2 * value + usize::from(is_set))
        })
    }

    /// A number, from its highest bit on.
    fn tree(&mut self, probabilities: &mut [u16], bits: usize) -> Option<usize> {
        let leaf = (0..bits).try_fold(1, |node, _| Some(2 * node + self.bit(&mut probabilities[node])?))?;
        Some(leaf - (1 << bits))
    }

    /// A number, from its lowest bit on.
    fn reversed_tree(&mut self, probabilities: &mut [u16], bits: usize) -> Option<usize> {
        Some(self.tree(probabilities, bits)?.reverse_bits() >> (usize::BITS as usize - bits))
    }

    /// After a match, the byte that would have continued it is `expected`, until one of its bits is wrong.
    fn literal(&mut self, probabilities: &mut [u16; 0x300], mut expected: Option<u8>) -> Option<u8> {
        let mut node = 1;
        for place in (0..8).rev() {
            let expected_bit = expected.map(|byte| usize::from((byte >> place) & 1));
            let bit = self.bit(&mut probabilities[expected_bit.map_or(0, |bit| (1 + bit) << 8) + node])?;
            expected = expected.filter(|_| expected_bit == Some(bit));
            node = 2 * node + bit;
        }
        Some(node as u8)
    }
}

/// The probabilities of the lengths of matches.
struct Lengths {
    is_longer: [u16; 2],
    short: [[u16; 8]; 16],
    middle: [[u16; 8]; 16],
    long: [u16; 256],
}

impl Lengths {
    fn new() -> Self {
        Self { is_longer: [HALF; 2], short: [[HALF; 8]; 16], middle: [[HALF; 8]; 16], long: [HALF; 256] }
    }

    fn read(&mut self, coder: &mut RangeDecoder<'_>, position: usize) -> Option<usize> {
        Some(if coder.bit(&mut self.is_longer[0])? == 0 {
            2 + coder.tree(&mut self.short[position], 3)?
        } else if coder.bit(&mut self.is_longer[1])? == 0 {
            10 + coder.tree(&mut self.middle[position], 3)?
        } else {
            18 + coder.tree(&mut self.long, 8)?
        })
    }
}

/// The probabilities of how far back matches begin.
struct Distances {
    slots: [[u16; 64]; 4],
    near: [[u16; 32]; 14],
    alignment: [u16; 16],
}

impl Distances {
    fn new() -> Self {
        Self { slots: [[HALF; 64]; 4], near: [[HALF; 32]; 14], alignment: [HALF; 16] }
    }

    fn read(&mut self, coder: &mut RangeDecoder<'_>, length: usize) -> Option<usize> {
        let slot = coder.tree(&mut self.slots[(length - 2).min(3)], 6)?;
        if slot < 4 {
            return Some(slot);
        }
        let bits = slot / 2 - 1;
        let low = match self.near.get_mut(slot) {
            Some(probabilities) => coder.reversed_tree(probabilities, bits)?,
            None => (coder.direct(bits - 4)? << 4) + coder.reversed_tree(&mut self.alignment, 4)?,
        };
        Some(((2 + slot % 2) << bits) + low)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_xz_has_compressed_comes_back() {
        // `for n in $(seq 0 2999); do printf '%s ' $((n * n % 1009)); done | xz --format=lzma`
        let file = include_bytes!("../tests/samples/squares.lzma");
        let text: Vec<u8> = (0..3_000).flat_map(|n| format!("{} ", n * n % 1_009).into_bytes()).collect();
        assert_eq!(decode(file[0], &file[13..], text.len()).as_ref(), Some(&text));
        assert_eq!(decode(file[0], &file[13..500], text.len()), None);
    }
}
