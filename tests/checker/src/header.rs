//! An independent parser of the canonical audit log entry header, version 1. The fields are version u8, kind u16,
//! presence u16, shard 16 bytes, index u64, time i64, actor 16, request 16, policy u64 and rule u16. Presence bits 0 to
//! 3 then add the room (16), the seq (u64), a user (16) and the target (u64). Later fields are ignored. Integers are
//! big-endian.

use anyhow::{Context, Result, ensure};

/// The number of the entry kind `message`.
const MESSAGE: u16 = 2;
/// The entry kind `room_restored`. The room resumes at this entry's seq, and its target is the last seq that survived.
pub(crate) const ROOM_RESTORED: u16 = 114;
/// The entry kind `office_alone`, which starts an isolation.
pub(crate) const OFFICE_ALONE: u16 = 145;
/// The entry kind `office_back`, which ends an isolation.
pub(crate) const OFFICE_BACK: u16 = 146;

/// The header fields that the checks use.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Header {
    /// The entry kind, such as 2 for a message.
    pub kind: u16,
    /// The shard whose audit log has the entry.
    pub shard: u128,
    /// The position in that audit log, counted from 0.
    pub index: u64,
    /// Microseconds UTC.
    pub time_us: i64,
    /// The client's request id.
    pub request: u128,
    /// The room and seq, if the entry belongs to a room.
    pub place: Option<(u128, u64)>,
    /// The seq in the same room that the entry refers to, if any.
    pub target: Option<u64>,
}

impl Header {
    /// Parses a header. Fails if it is truncated or has another version.
    pub fn read(mut bytes: &[u8]) -> Result<Self> {
        let from = &mut bytes;
        let [version] = take(from)?;
        ensure!(version == 1, "a header of version {version}");
        let (kind, presence) = (u16::from_be_bytes(take(from)?), u16::from_be_bytes(take(from)?));
        let shard = u128::from_be_bytes(take(from)?);
        let (index, time_us) = (u64::from_be_bytes(take(from)?), i64::from_be_bytes(take(from)?));
        let _actor: [u8; 16] = take(from)?;
        let request = u128::from_be_bytes(take(from)?);
        let _policy_and_rule: [u8; 10] = take(from)?;
        let place = match presence & 3 {
            3 => Some((u128::from_be_bytes(take(from)?), u64::from_be_bytes(take(from)?))),
            _ => None,
        };
        if presence & 7 == 7 {
            let _person: [u8; 16] = take(from)?;
        }
        let target = if presence & 11 == 11 { Some(u64::from_be_bytes(take(from)?)) } else { None };
        Ok(Self { kind, shard, index, time_us, request, place, target })
    }

    pub fn is_message(&self) -> bool {
        self.kind == MESSAGE
    }
}

/// Returns the text of an entry's content, which is field 1. It is empty if the field is missing.
pub(crate) fn text(content: &[u8]) -> Result<&[u8]> {
    let Some((&field, mut rest)) = content.split_first() else { return Ok(&[]) };
    if field != 1 {
        return Ok(&[]);
    }
    let mut length = 0_usize;
    for shift in [0, 7, 14, 21] {
        let [byte] = take(&mut rest)?;
        length |= usize::from(byte & 0x7f) << shift;
        if byte & 0x80 == 0 {
            return rest.get(..length).context("a content is cut short");
        }
    }
    anyhow::bail!("a content's length is too long")
}

fn take<const N: usize>(from: &mut &[u8]) -> Result<[u8; N]> {
    let (head, rest) = from.split_first_chunk().context("a header is cut short")?;
    *from = rest;
    Ok(*head)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_is_parsed_from_entry_content() {
        assert_eq!(text(b"\x01\x02hi\x04\x03why").unwrap(), b"hi");
        assert_eq!(text(b"\x02\x02hi").unwrap(), b"");
        assert_eq!(text(b"").unwrap(), b"");
        let long = [&[1, 0xac, 0x02][..], &[b'x'; 300]].concat();
        assert_eq!(text(&long).unwrap().len(), 300);
        assert!(text(b"\x01\x05hi").is_err());
    }

    #[test]
    fn truncated_or_unknown_header_is_rejected() {
        assert!(Header::read(&[1; 20]).is_err());
        assert!(Header::read(&[2; 200]).is_err());
    }
}
