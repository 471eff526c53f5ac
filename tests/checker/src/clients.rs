//! Compares the outcomes that the senders saw with the entries of the rooms.

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use anyhow::{Context, Result, ensure};

use crate::files::{History, of_kind, parse};
use crate::format::{Client, Kind};
use crate::ids::{digest, hex_id};
use crate::offices::Offices;
use crate::provisional::{self, Resend};
use crate::report::{Report, Violation};
use crate::rooms::{NEVER, Rooms, UNCLAIMED};

/// The maximum distance between an entry's time and the period of its send, in nanoseconds. A node whose clock is off
/// by less may still lead a shard.
const MAX_CLOCK_ERROR: u64 = 60_000_000_000;

/// A send that is not matched with an entry yet.
struct Sent {
    room: u128,
    digest: u64,
    invoked: u64,
    client: u32,
}

/// The sends that are left to match after all senders are read.
#[derive(Default)]
struct Unmatched {
    /// Sends with an unknown outcome, by request id. They may or may not be in the audit log.
    unknown: HashMap<u128, Sent>,
    refused: HashSet<u128>,
    /// The room and seq of each acked send that is not at that position, by request id.
    missing: HashMap<u128, (u128, u64)>,
}

#[derive(Debug, Default, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Outcomes {
    pub(crate) acked: u64,
    pub(crate) unknown: u64,
    pub(crate) refused: u64,
    pub(crate) provisional: u64,
    pub(crate) resent: u64,
}

/// Reads all senders' histories, and matches their sends with entries.
pub(crate) fn read(
    histories: &[History],
    offices: &Offices,
    rooms: &mut Rooms,
    report: &mut Report,
) -> Result<Outcomes> {
    let mut unmatched = Unmatched::default();
    let mut outcomes = Outcomes::default();
    for (number, history) in (0..).zip(of_kind(histories, Kind::Client)) {
        let resends = read_one(history, number, rooms, &mut unmatched, &mut outcomes, report)?;
        outcomes.resent += resends.len() as u64;
        provisional::check(resends, offices, rooms, report);
    }
    settle(unmatched, rooms, report);
    Ok(outcomes)
}

fn read_one(
    history: &History,
    client: u32,
    rooms: &mut Rooms,
    unmatched: &mut Unmatched,
    outcomes: &mut Outcomes,
    report: &mut Report,
) -> Result<Vec<Resend>> {
    let mut in_flight: HashMap<u128, Sent> = HashMap::new();
    let mut elsewhere: HashSet<u128> = HashSet::new();
    // Provisional acks with their seq and time. They are matched with entries last, because a resend may move them.
    let mut movable: HashMap<u128, (Sent, u64, u64)> = HashMap::new();
    let mut resends = vec![];
    history.lines(|line| {
        let line = parse(line)?;
        if let Client::Invoke { op, room, text, at } = line {
            let (op, room) = (hex_id(op)?, hex_id(room)?);
            if rooms.covers(room) {
                let sent = Sent { room, digest: digest(text.as_bytes()), invoked: at, client };
                ensure!(in_flight.insert(op, sent).is_none(), "{op:032x} begins twice");
            } else {
                elsewhere.insert(op);
            }
            return Ok(());
        }
        let (Client::Ack { op, .. }
        | Client::Provisional { op, .. }
        | Client::Resent { op, .. }
        | Client::Refused { op, .. }
        | Client::Unknown { op }
        | Client::Invoke { op, .. }) = line;
        let op = hex_id(op)?;
        if let Client::Resent { seq, at, provisional, .. } = line {
            // Without a provisional ack, the room is in another part, or the ack was final and stays bound to its seq.
            if let Some((sent, old_seq, acked)) = movable.remove(&op) {
                resends.push(Resend { room: sent.room, old_seq, new_seq: seq, acked });
                if provisional {
                    movable.insert(op, (sent, seq, at));
                } else {
                    claim(op, &sent, seq, at, rooms, unmatched, report);
                }
            }
            return Ok(());
        }
        if elsewhere.remove(&op) {
            return Ok(());
        }
        let sent = in_flight.remove(&op).with_context(|| format!("{op:032x} ends without a begin"))?;
        match line {
            Client::Ack { seq, at, .. } => {
                outcomes.acked += 1;
                claim(op, &sent, seq, at, rooms, unmatched, report);
            }
            Client::Provisional { seq, at, .. } => {
                outcomes.acked += 1;
                outcomes.provisional += 1;
                ensure!(movable.insert(op, (sent, seq, at)).is_none(), "{op:032x} has two provisional acks");
            }
            Client::Refused { .. } => {
                outcomes.refused += 1;
                unmatched.refused.insert(op);
            }
            _ => drop(unmatched.unknown.insert(op, sent)),
        }
        Ok(())
    })?;
    for (op, (sent, seq, at)) in movable {
        claim(op, &sent, seq, at, rooms, unmatched, report);
    }
    unmatched.unknown.extend(in_flight);
    outcomes.unknown = unmatched.unknown.len() as u64;
    Ok(resends)
}

/// Matches an acked send with the entry at its seq, which no other send may have claimed.
fn claim(op: u128, sent: &Sent, seq: u64, at: u64, rooms: &mut Rooms, unmatched: &mut Unmatched, report: &mut Report) {
    let room = sent.room;
    match rooms.at(room, seq) {
        Some(entry) if entry.request == op => {
            if entry.client != UNCLAIMED {
                report.add(Violation::Doubled, || format!("{op:032x} was acked twice at {seq} of room {room:032x}"));
            }
            if entry.digest != sent.digest {
                report.add(Violation::Phantom, || {
                    format!("seq {seq} of room {room:032x} differs from the text of {op:032x}")
                });
            }
            let (made, near) =
                (entry.invoked, sent.invoked.saturating_sub(MAX_CLOCK_ERROR)..=at.saturating_add(MAX_CLOCK_ERROR));
            if entry.client == UNCLAIMED && made != NEVER && !near.contains(&made) {
                let off = Duration::from_nanos(made.abs_diff(sent.invoked));
                report.add(Violation::Time, || {
                    format!("seq {seq} of room {room:032x} has a time that is off by {off:?}")
                });
            }
            (entry.invoked, entry.returned, entry.client) = (sent.invoked, at, sent.client);
        }
        _ => drop(unmatched.missing.insert(op, (room, seq))),
    }
}

/// Matches the unclaimed entries with the remaining sends, and reports the sends that are lost or misplaced.
fn settle(mut unmatched: Unmatched, rooms: &mut Rooms, report: &mut Report) {
    let unclaimed: Vec<(u128, u64, u128)> = rooms.unclaimed().collect();
    let mut strays = vec![];
    let mut taken = HashSet::new();
    for (room, seq, op) in unclaimed {
        let place = || format!("{op:032x} at seq {seq} of room {room:032x}");
        if let Some((_, acked_seq)) = unmatched.missing.remove(&op) {
            report.add(Violation::Reordered, || format!("{} was acked as seq {acked_seq}", place()));
            taken.insert(op);
        } else if let Some(sent) = unmatched.unknown.get(&op) {
            let entry = rooms.at(room, seq);
            if sent.room != room || entry.as_ref().is_some_and(|entry| entry.digest != sent.digest) {
                report.add(Violation::Phantom, || format!("{} was sent with another text or to another room", place()));
            }
            if !taken.insert(op) {
                report.add(Violation::Doubled, || format!("{} is there twice", place()));
            }
            if let Some(entry) = entry {
                (entry.invoked, entry.returned, entry.client) = (sent.invoked, NEVER, sent.client);
            }
        } else if unmatched.refused.contains(&op) {
            report.add(Violation::Phantom, || format!("{} was refused", place()));
        } else {
            strays.push((room, seq, op));
        }
    }
    for (op, (room, seq)) in unmatched.missing {
        report
            .add(Violation::Lost, || format!("{op:032x} was acked as seq {seq} of room {room:032x}, but is not there"));
    }
    report_strays(&strays, &taken, rooms, report);
}

/// Reports entries that match no remaining send, as either duplicates or phantoms.
fn report_strays(strays: &[(u128, u64, u128)], taken: &HashSet<u128>, rooms: &Rooms, report: &mut Report) {
    let wanted: HashSet<u128> = strays.iter().map(|(_, _, op)| *op).collect();
    let claimed = rooms.rooms.values().flat_map(|room| &room.entries).filter(|entry| entry.client != UNCLAIMED);
    let twice: HashSet<u128> = claimed.map(|entry| entry.request).filter(|op| wanted.contains(op)).collect();
    for (room, seq, op) in strays {
        let (violation, what) = match twice.contains(op) || taken.contains(op) {
            true => (Violation::Doubled, "is there twice"),
            false => (Violation::Phantom, "was not sent by any client"),
        };
        report.add(violation, || format!("{op:032x} at seq {seq} of room {room:032x} {what}"));
    }
}
