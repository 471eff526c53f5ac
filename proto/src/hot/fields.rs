//! Reads and writes protobuf fields in their usual order and form.

/// Wire types.
const VARINT: u32 = 0;
const LEN: u32 = 2;

/// Digits' values; 0xff: no lower-case hexadecimal digit.
const VALUES: [u8; 256] = {
    let mut values = [0xff; 256];
    let mut value = 0;
    while value < 16 {
        values[b"0123456789abcdef"[value as usize] as usize] = value;
        value += 1;
    }
    values
};

const DIGITS: &[u8; 16] = b"0123456789abcdef";

/// Takes a field of bytes with this number from the front.
#[inline]
pub(super) fn take<'a>(from: &mut &'a [u8], number: u32) -> Option<&'a [u8]> {
    if *from.first()? != tag(number, LEN) {
        return None;
    }
    let mut rest = &from[1..];
    let len = usize::try_from(take_varint(&mut rest)?).ok()?;
    let (bytes, rest) = rest.split_at_checked(len)?;
    *from = rest;
    Some(bytes)
}

/// The same for a field that may be missing; then it is empty.
#[inline]
pub(super) fn take_if_there<'a>(from: &mut &'a [u8], number: u32) -> Option<&'a [u8]> {
    if from.first().copied() == Some(tag(number, LEN)) { take(from, number) } else { Some(&[]) }
}

/// Takes an id that is written as it is.
#[inline]
pub(super) fn take_id(from: &mut &[u8], number: u32) -> Option<[u8; 16]> {
    take(from, number)?.try_into().ok()
}

/// Takes a number with this field number from the front; 0 if it is not there.
#[inline]
pub(super) fn take_number(from: &mut &[u8], number: u32) -> Option<u64> {
    if from.first().copied() != Some(tag(number, VARINT)) {
        return Some(0);
    }
    let mut rest = &from[1..];
    let value = take_varint(&mut rest)?;
    *from = rest;
    Some(value)
}

#[inline]
fn take_varint(from: &mut &[u8]) -> Option<u64> {
    let mut value = 0;
    for (at, &byte) in from.iter().take(10).enumerate() {
        value |= u64::from(byte & 0x7f) << (7 * at);
        if byte < 0x80 {
            // The tenth byte has one bit left.
            let fits = at < 9 || byte <= 1;
            *from = &from[at + 1..];
            return fits.then_some(value);
        }
    }
    None
}

/// An id that is written in 32 lower-case hexadecimal digits.
#[inline]
pub(super) fn id_of_digits(digits: &[u8]) -> Option<[u8; 16]> {
    let digits = <&[u8; 32]>::try_from(digits).ok()?;
    let (mut id, mut bad) = ([0; 16], 0);
    for (byte, pair) in id.iter_mut().zip(digits.chunks_exact(2)) {
        let (high, low) = (VALUES[usize::from(pair[0])], VALUES[usize::from(pair[1])]);
        bad |= high | low;
        *byte = high << 4 | (low & 15);
    }
    (bad < 16).then_some(id)
}

/// Fields that are written byte by byte, on their way into a buffer that would ask for room for each byte.
pub(super) struct Short {
    bytes: [u8; SHORT],
    len: usize,
}

/// As much as the fields of a frame take, but for texts.
const SHORT: usize = 192;

impl Short {
    #[inline]
    pub(super) fn new() -> Short {
        Short { bytes: [0; SHORT], len: 0 }
    }

    /// What was written since the last call.
    #[inline]
    pub(super) fn take(&mut self) -> &[u8] {
        let len = std::mem::take(&mut self.len);
        &self.bytes[..len]
    }

    /// A field that holds an id in digits.
    #[inline]
    pub(super) fn digits(&mut self, number: u32, id: &[u8; 16]) {
        let mut digits = [0; 32];
        for (pair, byte) in digits.chunks_exact_mut(2).zip(id) {
            (pair[0], pair[1]) = (DIGITS[usize::from(byte >> 4)], DIGITS[usize::from(byte & 15)]);
        }
        self.head(number, digits.len());
        self.array(&digits);
    }

    /// A field that holds an id as it is.
    #[inline]
    pub(super) fn id(&mut self, number: u32, id: &[u8; 16]) {
        self.head(number, id.len());
        self.array(id);
    }

    /// The head of a field whose bytes follow.
    #[inline]
    pub(super) fn head(&mut self, number: u32, len: usize) {
        self.byte(tag(number, LEN));
        self.varint(len as u64);
    }

    /// The head of a field of bytes that follow; nothing where there are none.
    #[inline]
    pub(super) fn text_head(&mut self, number: u32, len: usize) {
        if len > 0 {
            self.head(number, len);
        }
    }

    /// A field that is a number; left out when it is 0.
    #[inline]
    pub(super) fn number(&mut self, number: u32, value: u64) {
        if value != 0 {
            self.byte(tag(number, VARINT));
            self.varint(value);
        }
    }

    #[inline]
    fn varint(&mut self, mut value: u64) {
        while value >= 0x80 {
            self.byte(value as u8 | 0x80);
            value >>= 7;
        }
        self.byte(value as u8);
    }

    #[inline]
    fn byte(&mut self, byte: u8) {
        self.bytes[self.len] = byte;
        self.len += 1;
    }

    #[inline]
    fn array<const N: usize>(&mut self, bytes: &[u8; N]) {
        self.bytes[self.len..self.len + N].copy_from_slice(bytes);
        self.len += N;
    }
}

/// How long a field of so many bytes is, its head included; 0 for an empty one.
#[inline]
pub(super) fn bytes_len(bytes: usize) -> usize {
    if bytes == 0 { 0 } else { len_len(bytes) }
}

/// How long a field of so many bytes is, its head included, also when it is empty.
#[inline]
pub(super) fn len_len(bytes: usize) -> usize {
    1 + varint_len(bytes as u64) + bytes
}

/// How long a field that is a number is; 0 when it is left out.
#[inline]
pub(super) fn number_len(value: u64) -> usize {
    if value == 0 { 0 } else { 1 + varint_len(value) }
}

#[inline]
fn varint_len(value: u64) -> usize {
    let bits = 64 - (value | 1).leading_zeros() as usize;
    bits.div_ceil(7)
}

const fn tag(number: u32, wire_type: u32) -> u8 {
    assert!(number < 16, "a tag of one byte");
    (number << 3 | wire_type) as u8
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn numbers_come_back(value: u64) {
            let mut short = Short::new();
            short.number(3, value);
            let mut rest = short.take();
            prop_assert_eq!(rest.len(), number_len(value));
            prop_assert_eq!(take_number(&mut rest, 3), Some(value));
            prop_assert!(rest.is_empty());
        }

        #[test]
        fn ids_come_back_and_nothing_else_is_one(id: [u8; 16], digits in "[0-9a-fA-Fg-]{31,33}") {
            let mut short = Short::new();
            short.digits(1, &id);
            prop_assert_eq!(id_of_digits(&short.take()[2..]), Some(id));
            let plain = digits.len() == 32 && digits.bytes().all(|digit| digit.is_ascii_digit() || (b'a'..=b'f').contains(&digit));
            prop_assert_eq!(id_of_digits(digits.as_bytes()).is_some(), plain);
        }
    }

    #[test]
    fn numbers_of_more_than_64_bits_are_none() {
        let mut bytes = [0xff; 11];
        bytes[0] = tag(1, VARINT);
        bytes[10] = 2;
        assert_eq!(take_number(&mut &bytes[..], 1), None);
        bytes[10] = 1;
        assert_eq!(take_number(&mut &bytes[..], 1), Some(u64::MAX));
    }
}
