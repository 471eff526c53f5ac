//! The Raft promises of a replica that was removed from this node.
//!
//! Consensus lets a node forget its vote and its log only if it never takes part again. A shard may return to a node,
//! so the former replica's vote and last log position are kept: the next replica begins with that vote, and counts as
//! behind until its own log has reached that position.

use crate::codec::{CodecError, Cursor};
use crate::log::Front;
use crate::log::record::{position, put_position, put_vote, vote};
use crate::mark::{LogPosition, Vote};

const VERSION: u8 = 1;

/// The directory's row for a removed replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct FormerReplica {
    /// The number that the log gave it, which tells it from the next one.
    pub(crate) number: u32,
    pub(crate) vote: Option<Vote>,
    /// The last entry that it had, or that one before it had if it had not come as far.
    pub(crate) last: Option<LogPosition>,
}

impl FormerReplica {
    /// What is to be kept of a replica that goes.
    pub(crate) fn of(front: &Front) -> Self {
        Self { number: front.number, vote: front.vote(), last: front.bounds().last.max(front.floor()) }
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
    fn golden() {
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
