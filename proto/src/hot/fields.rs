//! Reads and writes protobuf fields, assuming the field order and encoding that the generated code uses.

/// Protobuf wire types.
const VARINT: u32 = 0;
const LEN: u32 = 2;

/// Maps a byte to its value as a lower-case hexadecimal digit, or to 0xff if it is not such a digit.
const HEX_VALUES: [u8; 256] = {
    let mut values = [0xff; 256];
    let mut value = 0;
    while value < 16 {
        values[b"0123456789abcdef"[value as usize] as usize] = value;
        value += 1;
    }
    values
};

const DIGITS: &[u8; 16] = b"0123456789abcdef";

/// Consumes the length-delimited field `number` from the front of `from`, and returns its bytes.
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

/// Like [`take`], but returns an empty slice if the field is absent.
#[inline]
pub(super) fn take_optional<'a>(from: &mut &'a [u8], number: u32) -> Option<&'a [u8]> {
    if from.first().copied() == Some(tag(number, LEN)) { take(from, number) } else { Some(&[]) }
}

/// Consumes a field that holds an id as 16 raw bytes.
#[inline]
pub(super) fn take_id(from: &mut &[u8], number: u32) -> Option<[u8; 16]> {
    take(from, number)?.try_into().ok()
}

/// Consumes the varint field `number` from the front of `from`. Returns 0 if the field is absent.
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
            // The tenth byte may hold only the 64th bit.
            let fits = at < 9 || byte <= 1;
            *from = &from[at + 1..];
            return fits.then_some(value);
        }
    }
    None
}

/// Parses an id from 32 lower-case hexadecimal digits.
#[inline]
pub(super) fn id_of_digits(digits: &[u8]) -> Option<[u8; 16]> {
    let digits = <&[u8; 32]>::try_from(digits).ok()?;
    let (mut id, mut bad) = ([0; 16], 0);
    for (byte, pair) in id.iter_mut().zip(digits.as_chunks::<2>().0) {
        let (high, low) = (HEX_VALUES[usize::from(pair[0])], HEX_VALUES[usize::from(pair[1])]);
        bad |= high | low;
        *byte = high << 4 | (low & 15);
    }
    (bad < 16).then_some(id)
}

/// A stack buffer for small fields. Writing them straight to the output would check its capacity for every byte.
pub(super) struct FieldBuffer {
    bytes: [u8; CAPACITY],
    len: usize,
}

/// Enough bytes for all fields of a frame except its variable-length texts.
const CAPACITY: usize = 192;

impl FieldBuffer {
    #[inline]
    pub(super) fn new() -> FieldBuffer {
        FieldBuffer { bytes: [0; CAPACITY], len: 0 }
    }

    /// Returns the bytes written since the last call, and resets the buffer.
    #[inline]
    pub(super) fn take(&mut self) -> &[u8] {
        let len = std::mem::take(&mut self.len);
        &self.bytes[..len]
    }

    /// Writes a field that holds an id as hexadecimal digits.
    #[inline]
    pub(super) fn digits(&mut self, number: u32, id: &[u8; 16]) {
        let mut digits = [0; 32];
        for (pair, byte) in digits.as_chunks_mut::<2>().0.iter_mut().zip(id) {
            (pair[0], pair[1]) = (DIGITS[usize::from(byte >> 4)], DIGITS[usize::from(byte & 15)]);
        }
        self.head(number, digits.len());
        self.array(&digits);
    }

    /// Writes a field that holds an id as raw bytes.
    #[inline]
    pub(super) fn id(&mut self, number: u32, id: &[u8; 16]) {
        self.head(number, id.len());
        self.array(id);
    }

    /// Writes the tag and length of a length-delimited field. The caller writes its bytes.
    #[inline]
    pub(super) fn head(&mut self, number: u32, len: usize) {
        self.byte(tag(number, LEN));
        self.varint(len as u64);
    }

    /// Like [`Self::head`], but writes nothing for an empty field.
    #[inline]
    pub(super) fn text_head(&mut self, number: u32, len: usize) {
        if len > 0 {
            self.head(number, len);
        }
    }

    /// Writes a varint field, or nothing if the value is 0.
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

/// Returns the encoded size of a length-delimited field, including its tag and length, or 0 if it is empty.
#[inline]
pub(super) fn bytes_len(bytes: usize) -> usize {
    if bytes == 0 { 0 } else { delimited_len(bytes) }
}

/// Returns the encoded size of a length-delimited field, including its tag and length, even if it is empty.
#[inline]
pub(super) fn delimited_len(bytes: usize) -> usize {
    1 + varint_len(bytes as u64) + bytes
}

/// Returns the encoded size of a varint field, or 0 if the value is 0.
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
    assert!(number < 16, "the tag must fit in one byte");
    (number << 3 | wire_type) as u8
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn varint_field_round_trips(value: u64) {
            let mut buffer = FieldBuffer::new();
            buffer.number(3, value);
            let mut rest = buffer.take();
            prop_assert_eq!(rest.len(), number_len(value));
            prop_assert_eq!(take_number(&mut rest, 3), Some(value));
            prop_assert!(rest.is_empty());
        }

        #[test]
        fn only_32_lowercase_hex_digits_parse_as_id(id: [u8; 16], digits in "[0-9a-fA-Fg-]{31,33}") {
            let mut buffer = FieldBuffer::new();
            buffer.digits(1, &id);
            prop_assert_eq!(id_of_digits(&buffer.take()[2..]), Some(id));
            let plain = digits.len() == 32 && digits.bytes().all(|digit| digit.is_ascii_digit() || (b'a'..=b'f').contains(&digit));
            prop_assert_eq!(id_of_digits(digits.as_bytes()).is_some(), plain);
        }
    }

    #[test]
    fn varint_over_64_bits_is_rejected() {
        let mut bytes = [0xff; 11];
        bytes[0] = tag(1, VARINT);
        bytes[10] = 2;
        assert_eq!(take_number(&mut &bytes[..], 1), None);
        bytes[10] = 1;
        assert_eq!(take_number(&mut &bytes[..], 1), Some(u64::MAX));
    }
}
