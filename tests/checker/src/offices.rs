//! Checks what offices did while they were isolated, and decides which acks may lack an off-site copy.

use std::collections::BTreeMap;
use std::ops::Range;

use crate::report::{Report, Violation};
use crate::rooms::{Entry, NOBODY, Rooms};

const SECOND: u64 = 1_000_000_000;
/// An office becomes isolated after this long without contact, or after a quarter of its lease if that is less.
const SILENCE: u64 = 10 * SECOND;
/// The silence is counted from the last message over the WAN link, which may precede the partition by this much.
const LAST_WORD: u64 = 2 * SECOND;
/// The audit log must mark the office as isolated this long after a partition began.
const NOTICED: u64 = 20 * SECOND;

/// A shard's home office, with that office's settings.
#[derive(Debug)]
pub(crate) struct Home {
    pub(crate) site: String,
    pub(crate) alone_s: u64,
    pub(crate) beyond: bool,
}

/// A period in which a site was partitioned from all others.
#[derive(Debug)]
pub(crate) struct Cut {
    pub(crate) site: String,
    pub(crate) during: Range<u64>,
    pub(crate) burnt: bool,
}

/// The home office of each shard, and all partitions.
#[derive(Debug, Default)]
pub(crate) struct Offices {
    pub(crate) homes: BTreeMap<u128, Home>,
    pub(crate) cuts: Vec<Cut>,
}

impl Offices {
    fn cuts_of(&self, shard: u128) -> impl Iterator<Item = (&Home, &Cut)> {
        let homes = self.homes.get(&shard).into_iter();
        homes.flat_map(|home| self.cuts.iter().filter(|cut| cut.site == home.site).map(move |cut| (home, cut)))
    }

    /// Whether a shard's home office was destroyed, so that its rooms may skip seqs.
    pub(crate) fn is_burnt(&self, shard: u128) -> bool {
        self.cuts_of(shard).any(|(_, cut)| cut.burnt)
    }

    /// Whether an ack that a shard gave at this time may have had no off-site copy when its office was destroyed.
    pub(crate) fn may_lack_copy(&self, shard: u128, acked: u64, failover: &Entry) -> bool {
        let unpromised = |home: &Home, cut: &Cut| {
            // After a flapping link the audit log may still say "isolated". Acks then stop waiting when the link fails.
            let silence = if failover.alone { 0 } else { SILENCE.min(home.alone_s.saturating_mul(SECOND / 4)) };
            !home.beyond || acked >= cut.during.start.saturating_add(silence.saturating_sub(LAST_WORD))
        };
        self.cuts_of(shard).any(|(home, cut)| cut.burnt && unpromised(home, cut))
    }

    /// Checks the sends that both began and were acked while their room's home office was partitioned.
    pub(crate) fn check(&self, rooms: &Rooms, report: &mut Report) {
        for (id, room) in &rooms.rooms {
            for (home, cut) in self.cuts_of(room.shard) {
                let is_within = |entry: &Entry| entry.client != NOBODY && entry.returned < cut.during.end;
                for (place, entry) in room.entries.iter().enumerate().filter(|(_, entry)| is_within(entry)) {
                    let after = entry.invoked.saturating_sub(cut.during.start);
                    let what = || {
                        let (seq, seconds) = (room.seq(place), after / SECOND);
                        format!("seq {seq} of room {id:032x} was sent when {} was isolated for {seconds} s", home.site)
                    };
                    if after > home.alone_s.saturating_mul(SECOND) {
                        report.add(Violation::Overstayed, || format!("{}; its lease is {} s", what(), home.alone_s));
                    } else if after > NOTICED && !entry.alone {
                        report.add(Violation::Unmarked, || format!("{}, but the audit log does not mark it", what()));
                    }
                }
            }
        }
    }
}
