//! The encoding primitives of all formats: big-endian fixed integers and LEB128 varints, after a leading version byte.

use bytes::Bytes;

use crate::level::{FIRST, NEWEST};

/// A decoding error. Decoding never panics, whatever the input.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum CodecError {
    #[error("the {0} is truncated or in a different format")]
    Truncated(&'static str),
    /// The format is newer than this program, or the input is of a different type.
    #[error("the {what} has unsupported format version {found}: upgrade Hansard, or check the input")]
    Version {
        /// The name of the value being decoded.
        what: &'static str,
        found: u8,
    },
    /// The input requires a feature level that this program does not support.
    #[error(
        "the {what} requires feature level {found}, but this release supports levels up to {NEWEST}: start a newer \
         release"
    )]
    Level { what: &'static str, found: u64 },
    #[error("the {0} is malformed")]
    Malformed(&'static str),
    #[error("the {0} has unexpected trailing bytes")]
    Trailing(&'static str),
}

/// Reads primitives in sequence. `what` names the value being decoded, for error messages.
pub(crate) struct Reader<'a> {
    rest: &'a [u8],
    owner: Option<&'a Bytes>,
    what: &'static str,
}

impl<'a> Reader<'a> {
    #[inline]
    pub(crate) fn new(bytes: &'a [u8], what: &'static str) -> Self {
        Self { rest: bytes, owner: None, what }
    }

    /// Creates a reader whose blobs share the `bytes` buffer instead of being copied.
    #[inline]
    pub(crate) fn sharing(bytes: &'a Bytes, what: &'static str) -> Self {
        Self { rest: bytes, owner: Some(bytes), what }
    }

    #[inline]
    pub(crate) fn version(&mut self, expected: u8) -> Result<(), CodecError> {
        let found = self.u8()?;
        if found == expected { Ok(()) } else { Err(CodecError::Version { what: self.what, found }) }
    }

    /// Reads the feature level written by [`Write::put_level`]. Fails if this program does not support the level.
    pub(crate) fn level(&mut self, first_version: u8) -> Result<u64, CodecError> {
        let version = self.u8()?;
        if version == first_version {
            return Ok(FIRST);
        }
        if version != first_version + 1 {
            return Err(CodecError::Version { what: self.what, found: version });
        }
        match self.varint()? {
            found if found > NEWEST => Err(CodecError::Level { what: self.what, found }),
            FIRST | 0 => Err(self.malformed()),
            level => Ok(level),
        }
    }

    #[inline]
    pub(crate) fn take(&mut self, len: usize) -> Result<&'a [u8], CodecError> {
        let (head, rest) = self.rest.split_at_checked(len).ok_or(CodecError::Truncated(self.what))?;
        self.rest = rest;
        Ok(head)
    }

    #[inline]
    pub(crate) fn array<const N: usize>(&mut self) -> Result<[u8; N], CodecError> {
        let (head, rest) = self.rest.split_first_chunk::<N>().ok_or(CodecError::Truncated(self.what))?;
        self.rest = rest;
        Ok(*head)
    }

    #[inline]
    pub(crate) fn u8(&mut self) -> Result<u8, CodecError> {
        Ok(self.array::<1>()?[0])
    }

    #[inline]
    pub(crate) fn u16(&mut self) -> Result<u16, CodecError> {
        Ok(u16::from_be_bytes(self.array()?))
    }

    #[inline]
    pub(crate) fn u64(&mut self) -> Result<u64, CodecError> {
        Ok(u64::from_be_bytes(self.array()?))
    }

    #[inline]
    pub(crate) fn i64(&mut self) -> Result<i64, CodecError> {
        Ok(i64::from_be_bytes(self.array()?))
    }

    /// Reads a LEB128 varint. Only the shortest form is accepted, so that every value has one encoding.
    #[inline]
    pub(crate) fn varint(&mut self) -> Result<u64, CodecError> {
        match self.rest.split_first() {
            Some((byte, rest)) if *byte < 0x80 => {
                self.rest = rest;
                Ok(u64::from(*byte))
            }
            _ => self.long_varint(),
        }
    }

    fn long_varint(&mut self) -> Result<u64, CodecError> {
        let mut value = 0u64;
        for shift in (0..64).step_by(7) {
            let byte = self.u8()?;
            let bits = u64::from(byte & 0x7f);
            if (shift == 63 && bits > 1) || (byte == 0 && shift > 0) {
                return Err(self.malformed());
            }
            value |= bits << shift;
            if byte & 0x80 == 0 {
                return Ok(value);
            }
        }
        Err(self.malformed())
    }

    /// Reads a count as a varint. Fails if it exceeds `max`.
    #[inline]
    pub(crate) fn count(&mut self, max: usize) -> Result<usize, CodecError> {
        let value = self.varint()?;
        usize::try_from(value).ok().filter(|v| *v <= max).ok_or(self.malformed())
    }

    /// Reads items until the input ends. Fails unless there are between 1 and `max`.
    pub(crate) fn items<T>(
        &mut self,
        max: usize,
        item: impl Fn(&mut Self) -> Result<T, CodecError>,
    ) -> Result<Vec<T>, CodecError> {
        let mut items = Vec::new();
        while !self.rest().is_empty() && items.len() < max {
            items.push(item(self)?);
        }
        self.end()?;
        if items.is_empty() { Err(self.malformed()) } else { Ok(items) }
    }

    /// Reads at most `max` bytes, prefixed with their length as a varint.
    pub(crate) fn blob(&mut self, max: usize) -> Result<Bytes, CodecError> {
        let len = self.count(max)?;
        let slice = self.take(len)?;
        Ok(match self.owner {
            Some(owner) => owner.slice_ref(slice),
            None => Bytes::copy_from_slice(slice),
        })
    }

    /// Reads at most `max` bytes of UTF-8, prefixed with their length as a varint.
    pub(crate) fn text(&mut self, max: usize) -> Result<&'a str, CodecError> {
        let len = self.count(max)?;
        let slice = self.take(len)?;
        std::str::from_utf8(slice).map_err(|_| self.malformed())
    }

    #[inline]
    pub(crate) fn rest(&self) -> &'a [u8] {
        self.rest
    }

    pub(crate) fn malformed(&self) -> CodecError {
        CodecError::Malformed(self.what)
    }

    #[inline]
    pub(crate) fn end(&self) -> Result<(), CodecError> {
        if self.rest.is_empty() { Ok(()) } else { Err(CodecError::Trailing(self.what)) }
    }
}

/// Writes primitives. The counterpart of [`Reader`].
pub(crate) trait Write {
    fn put_array(&mut self, bytes: &[u8]);
    fn put_u8(&mut self, value: u8);

    #[inline]
    fn put_u16(&mut self, value: u16) {
        self.put_array(&value.to_be_bytes());
    }

    #[inline]
    fn put_u64(&mut self, value: u64) {
        self.put_array(&value.to_be_bytes());
    }

    #[inline]
    fn put_i64(&mut self, value: i64) {
        self.put_array(&value.to_be_bytes());
    }

    #[inline]
    fn put_varint(&mut self, mut value: u64) {
        while value >= 0x80 {
            self.put_u8((value as u8) | 0x80);
            value >>= 7;
        }
        self.put_u8(value as u8);
    }

    /// Writes the version of a format that carries a feature level. Level 1 is written as just `first_version`. Later
    /// levels are written as `first_version + 1` followed by the level, so programs that know only level 1 reject them.
    fn put_level(&mut self, first_version: u8, level: u64) {
        if level <= FIRST {
            return self.put_u8(first_version);
        }
        self.put_u8(first_version + 1);
        self.put_varint(level);
    }

    #[inline]
    fn put_blob(&mut self, bytes: &[u8]) {
        self.put_varint(bytes.len() as u64);
        self.put_array(bytes);
    }
}

impl Write for Vec<u8> {
    #[inline]
    fn put_array(&mut self, bytes: &[u8]) {
        self.extend_from_slice(bytes);
    }

    #[inline]
    fn put_u8(&mut self, value: u8) {
        self.push(value);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn overlong_varints_are_rejected() {
        for bytes in [&[0x80, 0x00][..], &[0xff; 10][..], &[0x80; 11][..]] {
            assert!(Reader::new(bytes, "number").varint().is_err(), "{bytes:?}");
        }
    }

    proptest! {
        #[test]
        fn varints_round_trip(value: u64) {
            let mut bytes = Vec::new();
            bytes.put_varint(value);
            let mut reader = Reader::new(&bytes, "number");
            prop_assert_eq!(reader.varint(), Ok(value));
            prop_assert_eq!(reader.end(), Ok(()));
        }
    }
}
