//! Chooses the seqs at which rooms resume after a restore or a forced failover, above any seq that may have been issued
//! and then lost.

use hansard_domain::bug::{self, Bug};
use hansard_domain::{Action, RoomId, Rows, Table, read};
use hansard_storage::{ShardRows, StoreError};

/// An upper bound on the entries that one room accepts per second. A whole cluster manages a third of it.
const MAX_ENTRIES_PER_SECOND: u64 = 100_000;

/// The allowance for clock skew and requests in flight, in seconds.
pub(crate) const SLACK_S: u64 = 60;

/// After a restore, a room's seqs resume at this factor times the seconds since the start of 2026. The factor is ten
/// times a room's maximum rate, so a later restore starts above every seq issued after an earlier restore.
const SEQS_PER_SECOND: u64 = 1_000_000;
const FIRST_SECOND: u64 = 1_767_225_600;

/// Returns a `Resume` action for each room of a shard whose entries after `until_us` may be lost. `random` offsets the
/// seqs, to separate two restores made at the same moment.
pub(crate) fn resume_actions(
    rows: &ShardRows,
    now_us: i64,
    until_us: i64,
    random: u64,
) -> Result<Vec<Action>, StoreError> {
    let mut actions = Vec::new();
    for room in ids(rows, Table::Room)?.into_iter().map(RoomId::from_bytes) {
        if let Some(kept) = read::room_head(rows, room)? {
            actions.push(Action::Resume { room, kept, seq: next_seq(kept, now_us, now_us - until_us, random) });
        }
    }
    Ok(actions)
}

/// Returns the seq at which a room resumes, given its newest restored seq `kept` and the lost period `lost_us`.
/// `random` gives an offset that separates two restores made at the same moment.
fn next_seq(kept: u64, now_us: i64, lost_us: i64, random: u64) -> u64 {
    if bug::is(Bug::FailoverReusesSeqs) {
        return kept + 1;
    }
    let seconds = |us: i64| u64::try_from(us).unwrap_or(0) / 1_000_000;
    let by_time = seconds(now_us).saturating_sub(FIRST_SECOND).saturating_mul(SEQS_PER_SECOND);
    let by_head = kept + (seconds(lost_us) + SLACK_S).saturating_mul(MAX_ENTRIES_PER_SECOND);
    by_time.max(by_head) + 1 + random % SEQS_PER_SECOND
}

/// Returns all keys of a table whose keys are ids.
pub(crate) fn ids(rows: &impl Rows<Error = StoreError>, table: Table) -> Result<Vec<[u8; 16]>, StoreError> {
    let mut found = Vec::new();
    rows.scan(table, &[], &[0xff; 17], false, &mut |key, _| {
        found.extend(<[u8; 16]>::try_from(key));
        true
    })?;
    Ok(found)
}

#[cfg(test)]
mod tests {
    use super::*;

    // Promise backups-restore.
    #[test]
    fn rooms_resume_above_every_seq_possibly_issued() {
        let (second, day) = (1_000_000, 86_400 * 1_000_000);
        let now = FIRST_SECOND as i64 * second + 365 * day;
        let max_offset = u64::MAX - u64::MAX % SEQS_PER_SECOND - 1;
        let first = next_seq(50, now, 30 * day, max_offset);
        assert!(
            next_seq(90, now + 2 * second, 0, 0) > first + MAX_ENTRIES_PER_SECOND,
            "restored again, to a later moment"
        );
        assert_ne!(next_seq(50, now, day, 7), next_seq(50, now, day, 8), "restored twice at one moment");
        // The restored seq came from a clock that was ahead, or this machine's clock is behind.
        assert!(next_seq(first, 0, day, 0) > first + 86_400 * MAX_ENTRIES_PER_SECOND);
        assert!(next_seq(0, now + 100 * 365 * day, 0, max_offset) < 1 << 53, "seqs stay exact as JSON numbers");
    }
}
