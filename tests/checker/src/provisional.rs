//! Checks that a client's resends were justified, and kept their order.

use crate::offices::Offices;
use crate::report::{Report, Violation};
use crate::rooms::Rooms;

/// A message that moved to a new seq. Sorts by room, then by original seq.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Resend {
    pub(crate) room: u128,
    pub(crate) old_seq: u64,
    pub(crate) new_seq: u64,
    /// When the provisional ack arrived.
    pub(crate) acked: u64,
}

/// Checks all resends of one client.
pub(crate) fn check(mut resends: Vec<Resend>, offices: &Offices, rooms: &Rooms, report: &mut Report) {
    resends.sort_unstable();
    for &Resend { room: id, old_seq, acked, .. } in &resends {
        let failover = rooms.rooms.get(&id).and_then(|room| Some((room.shard, room.failover_that_skipped(old_seq)?)));
        let reason = match failover {
            Some((shard, entry)) if offices.may_lack_copy(shard, acked, entry) => continue,
            Some(_) => "its ack should have waited for an off-site copy",
            None => "no failover skipped that seq",
        };
        report.add(Violation::Lost, || format!("seq {old_seq} of room {id:032x} was resent, but {reason}"));
    }
    for (first, second) in resends.iter().zip(resends.iter().skip(1)) {
        if first.room == second.room && first.new_seq > second.new_seq {
            report.add(Violation::Reordered, || {
                format!("room {:032x}: seq {} was resent before seq {}", first.room, second.old_seq, first.old_seq)
            });
        }
    }
}
