//! Checks real-time order: a message that was acked before another send began comes first in the room. This also covers
//! the order of a client that waits for each ack.

use crate::report::{Report, Violation};
use crate::rooms::{NEVER, Room, Rooms, UNCLAIMED};

pub(crate) fn check(rooms: &Rooms, report: &mut Report) {
    for (id, room) in &rooms.rooms {
        check_room(*id, room, report);
    }
}

/// Scans the room backwards. No later entry may have been acked before an entry's send began.
fn check_room(id: u128, room: &Room, report: &mut Report) {
    let entries = &room.entries;
    let mut earliest = (NEVER, 0);
    for (place, entry) in entries.iter().enumerate().rev().filter(|(_, entry)| entry.client != UNCLAIMED) {
        if earliest.0 < entry.invoked {
            let (seq, before) = (room.seq(place), room.seq(earliest.1));
            report.add(Violation::Reordered, || {
                let whose = if entry.client == entries[earliest.1].client { "the same client's" } else { "another's" };
                format!("room {id:032x}: seq {before} was acked before {whose} send began that has seq {seq}")
            });
        }
        if entry.returned < earliest.0 {
            earliest = (entry.returned, place);
        }
    }
}
