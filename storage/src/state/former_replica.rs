//! The Raft state that is kept from a replica that was removed from this node.
//!
//! Raft lets a node forget its vote and log only if it never participates again. A shard may return to a node, so the
//! former replica's vote and last log position are kept. The next replica begins with that vote, and counts as behind
//! until its own log reaches that position.

use crate::codec::{CodecError, Cursor};
use crate::log::Front;
use crate::log::record::{position, put_position, put_vote, vote};
use crate::mark::{LogPosition, Vote};

const VERSION: u8 = 1;

/// The directory row of a removed replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct FormerReplica {
    /// The replica's shard number in the log, which distinguishes it from the next replica.
    pub(crate) number: u32,
    pub(crate) vote: Option<Vote>,
    /// The replica's last log position, or its own predecessor's if that is higher.
    pub(crate) last: Option<LogPosition>,
}

impl FormerReplica {
    pub(crate) fn of(front: &Front) -> Self {
        Self { number: front.number, vote: front.vote(), last: front.bounds().last.max(front.former_log_end()) }
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut out = vec![VERSION];
        out.extend_from_slice(&self.number.to_be_bytes());
        out.push(u8::from(self.vote.is_some()));
        if let Some(vote) = &self.vote {
            put_vote(&mut out, vote);
        }
        put_position(&mut out, self.last);
        out
    }

    pub(crate) fn decode(row: &[u8]) -> Result<Self, CodecError> {
        let mut cursor = Cursor::new(row);
        cursor.version(VERSION)?;
        let number = cursor.u32()?;
        let vote = if cursor.flag()? { Some(vote(&mut cursor)?) } else { None };
        let last = position(&mut cursor)?;
        cursor.finish()?;
        Ok(Self { number, vote, last })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn former_replica_row_matches_golden_file() {
        let row = FormerReplica {
            number: 6,
            vote: Some(Vote { term: 3, node: 0xabcd, committed: false }),
            last: Some((2, 9)),
        };
        crate::golden::check("former_row", &row.encode());
        assert_eq!(FormerReplica::decode(&row.encode()), Ok(row));
        let empty = FormerReplica { number: 6, vote: None, last: None };
        assert_eq!(FormerReplica::decode(&empty.encode()), Ok(empty));
    }
}
