//! Checks what offices did while they were isolated, and decides which acks may lack an off-site copy.

use std::collections::BTreeMap;
use std::ops::Range;

use crate::report::{Report, Violation};
use crate::rooms::{Entry, Rooms, UNCLAIMED};

const SECOND: u64 = 1_000_000_000;
/// An office becomes isolated after this long without contact, or after a quarter of its lease if that is less.
const SILENCE: u64 = 10 * SECOND;
/// The silence is counted from the last message over the WAN link, which may precede the partition by this much.
const MAX_CONTACT_AGE: u64 = 2 * SECOND;
/// The audit log must mark the office as isolated this long after a partition began.
const DETECTION_LIMIT: u64 = 20 * SECOND;

/// A shard's home office, with that office's settings.
#[derive(Debug)]
pub(crate) struct Home {
    pub(crate) site: String,
    pub(crate) lease_s: u64,
    pub(crate) offsite_ack: bool,
}

/// A period in which a site was partitioned from all others.
#[derive(Debug)]
pub(crate) struct Partition {
    pub(crate) site: String,
    pub(crate) during: Range<u64>,
    pub(crate) destroyed: bool,
}

/// The home office of each shard, and all partitions.
#[derive(Debug, Default)]
pub(crate) struct Offices {
    pub(crate) homes: BTreeMap<u128, Home>,
    pub(crate) partitions: Vec<Partition>,
}

impl Offices {
    fn partitions_of(&self, shard: u128) -> impl Iterator<Item = (&Home, &Partition)> {
        let homes = self.homes.get(&shard).into_iter();
        homes.flat_map(|home| {
            self.partitions
                .iter()
                .filter(|partition| partition.site == home.site)
                .map(move |partition| (home, partition))
        })
    }

    /// Whether a shard's home office was destroyed, so that its rooms may skip seqs.
    pub(crate) fn is_destroyed(&self, shard: u128) -> bool {
        self.partitions_of(shard).any(|(_, partition)| partition.destroyed)
    }

    /// Whether an ack that a shard gave at this time may have had no off-site copy when its office was destroyed.
    pub(crate) fn may_lack_copy(&self, shard: u128, acked: u64, failover: &Entry) -> bool {
        let unpromised = |home: &Home, partition: &Partition| {
            // After a flapping link the audit log may still say "isolated". Acks then stop waiting when the link fails.
            let silence = if failover.isolated { 0 } else { SILENCE.min(home.lease_s.saturating_mul(SECOND / 4)) };
            !home.offsite_ack || acked >= partition.during.start.saturating_add(silence.saturating_sub(MAX_CONTACT_AGE))
        };
        self.partitions_of(shard).any(|(home, partition)| partition.destroyed && unpromised(home, partition))
    }

    /// Checks the sends that both began and were acked while their room's home office was partitioned.
    pub(crate) fn check(&self, rooms: &Rooms, report: &mut Report) {
        for (id, room) in &rooms.rooms {
            for (home, partition) in self.partitions_of(room.shard) {
                let is_within = |entry: &Entry| entry.client != UNCLAIMED && entry.returned < partition.during.end;
                for (place, entry) in room.entries.iter().enumerate().filter(|(_, entry)| is_within(entry)) {
                    let after = entry.invoked.saturating_sub(partition.during.start);
                    let what = || {
                        let (seq, seconds) = (room.seq(place), after / SECOND);
                        format!("seq {seq} of room {id:032x} was sent when {} was isolated for {seconds} s", home.site)
                    };
                    if after > home.lease_s.saturating_mul(SECOND) {
                        report.add(Violation::Overstayed, || format!("{}; its lease is {} s", what(), home.lease_s));
                    } else if after > DETECTION_LIMIT && !entry.isolated {
                        report.add(Violation::Unmarked, || format!("{}, but the audit log does not mark it", what()));
                    }
                }
            }
        }
    }
}
