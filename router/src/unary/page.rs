//! The pagination token of a call that iterates over rooms shard by shard. It holds the shard's ordinal and the last
//! room.

use bytes::Bytes;
use hansard_domain::RoomId;
use hansard_proto::fields;
use hansard_router_base::refuse::Fault;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) struct PageCursor {
    pub(super) shard: usize,
    pub(super) after: Option<RoomId>,
}

impl PageCursor {
    /// Parses a pagination token. An empty token means the first page.
    pub(crate) fn read(token: &str) -> Result<Self, Fault> {
        if token.is_empty() {
            return Ok(Self::default());
        }
        let parsed = || {
            let (shard, after) = token.split_once('.')?;
            let after = if after.is_empty() { None } else { Some(after.parse().ok()?) };
            Some(Self { shard: shard.parse().ok()?, after })
        };
        parsed().ok_or_else(|| Fault::from(fields::bad_page_token()))
    }

    /// Formats the cursor as a pagination token.
    pub(crate) fn write(self) -> String {
        format!("{}.{}", self.shard, self.after.map(|after| after.to_string()).unwrap_or_default())
    }

    /// Returns the last room's id in wire format, or empty bytes at the start of a shard.
    pub(super) fn after_bytes(self) -> Bytes {
        self.after.map_or_else(Bytes::new, hansard_proto::convert::bytes)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn room(number: u8) -> RoomId {
        RoomId::from_bytes([number; 16])
    }

    #[test]
    fn pagination_tokens_round_trip_and_malformed_are_refused() {
        let cursor = PageCursor { shard: 7, after: Some(room(1)) };
        assert_eq!(PageCursor::read(&cursor.write()).unwrap(), cursor);
        for bad in ["x", "1", "1.zz", "-1.", "."] {
            assert!(PageCursor::read(bad).is_err(), "{bad}");
        }
    }
}
