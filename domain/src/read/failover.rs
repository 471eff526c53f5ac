//! Reads what forced failovers have done to a shard.

use super::{office, record};
use crate::audit_log::restored::Statement;
use crate::base::ids::{NodeId, PersonId, RoomId, ShardId};
use crate::base::kind::Kind;
use crate::model::content::Content;
use crate::store::rows::Rows;

/// Returns the statement of the failover that began at this index of the audit log, if one did.
pub fn at<R: Rows>(rows: &R, shard: ShardId, index: u64) -> Result<Option<Statement>, R::Error> {
    let entry = record(rows, shard, index, 1, 1)?.pop().filter(|entry| entry.header.kind == Kind::Restored);
    Ok(entry.and_then(|entry| Content::decode(&entry.content()?).ok()?.reason?.parse().ok()))
}

/// Returns the statement of the failover that lost this voter. Failovers before feature level 4 are not found.
pub fn of_voter<R: Rows>(rows: &R, shard: ShardId, voter: NodeId) -> Result<Option<Statement>, R::Error> {
    for period in office::partitions(rows, None, usize::MAX)?.items.into_iter().filter(office::Partition::is_failover) {
        let lost_it = |found: &Statement| found.lost_voters().is_some_and(|lost| lost.contains(&voter));
        if let Some(statement) = at(rows, shard, period.index)?.filter(lost_it) {
            return Ok(Some(statement));
        }
    }
    Ok(None)
}

/// Whether a failover or a restore has skipped this seq.
pub fn is_skipped<R: Rows>(rows: &R, room: RoomId, seq: u64) -> Result<bool, R::Error> {
    Ok(super::room(rows, room)?.is_some_and(|room| (1..room.head).contains(&seq))
        && super::event(rows, room, seq)?.is_none())
}

/// Returns whether this user wrote the entry at `seq`. Skipped seqs are never reused, so it is the entry that was
/// acked.
pub fn is_by<R: Rows>(rows: &R, person: PersonId, room: RoomId, seq: u64) -> Result<bool, R::Error> {
    Ok(super::event(rows, room, seq)?.is_some_and(|row| row.actor == person))
}
