//! Compares the messages that were sent and acked with the messages that are read back.

use serde::Serialize;

/// A message in flight.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Ticket {
    /// The message's number among its publisher's messages.
    pub(crate) counter: u64,
    /// The destination, as an index into the publisher's rooms.
    pub(crate) room: usize,
    /// The highest seq acked to this publisher in the room before this message was sent.
    prior_acked_seq: u64,
}

#[derive(Clone, Copy, Debug, Default)]
struct Slot {
    /// The seq in the message's ack, or 0 if it was not acked.
    acked: u64,
    /// The seq at which the message was read back, or 0 if it was not found.
    seen: u64,
}

/// All messages that one publisher sent.
#[derive(Debug, Default)]
pub(crate) struct Ledger {
    slots: Vec<Slot>,
    /// For each of the publisher's rooms: the highest acked seq, and the highest counter read back.
    highest_acked: Vec<u64>,
    highest_read: Vec<Option<u64>>,
    reordered: u64,
    duplicated: u64,
    misplaced: u64,
    overtaken: u64,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub(crate) struct Findings {
    /// Acked but not stored.
    pub(crate) lost: u64,
    /// Stored more than once.
    pub(crate) duplicated: u64,
    /// Stored before a message that had already been acked to the same publisher in the same room.
    pub(crate) reordered: u64,
    /// Stored, but not at the acked seq.
    pub(crate) misplaced: u64,
    /// Stored although the outcome was unknown. This is allowed.
    pub(crate) unknown_committed: u64,
    /// Stored in a different order than they were submitted, while both were in flight. A retry can cause this, so it
    /// is allowed.
    pub(crate) overtaken: u64,
}

impl Findings {
    pub(crate) fn has_violations(&self) -> bool {
        self.lost + self.duplicated + self.reordered + self.misplaced > 0
    }

    pub(crate) fn add(&mut self, other: &Self) {
        self.lost += other.lost;
        self.duplicated += other.duplicated;
        self.reordered += other.reordered;
        self.misplaced += other.misplaced;
        self.unknown_committed += other.unknown_committed;
        self.overtaken += other.overtaken;
    }
}

impl Ledger {
    /// Creates a ledger for a publisher that sends round-robin to this many rooms.
    pub(crate) fn new(rooms: usize) -> Self {
        Self { highest_acked: vec![0; rooms], highest_read: vec![None; rooms], ..Self::default() }
    }

    /// Registers a message that is about to be sent.
    pub(crate) fn send(&mut self) -> Ticket {
        let counter = self.slots.len() as u64;
        let room = self.slots.len() % self.highest_acked.len();
        self.slots.push(Slot::default());
        Ticket { counter, room, prior_acked_seq: self.highest_acked[room] }
    }

    /// Records a message's ack, and counts it as reordered unless its seq is above all that were acked before it was
    /// sent.
    pub(crate) fn acked(&mut self, ticket: Ticket, seq: u64) {
        self.reordered += u64::from(seq <= ticket.prior_acked_seq);
        self.slots[ticket.counter as usize].acked = seq;
        let highest = &mut self.highest_acked[ticket.room];
        *highest = seq.max(*highest);
    }

    /// Records a message that was read back from one of the publisher's rooms. Each room must be read in order. Returns
    /// whether the publisher sent this message.
    pub(crate) fn seen(&mut self, room: usize, counter: u64, seq: u64) -> bool {
        let Some(slot) = self.slots.get_mut(counter as usize) else {
            return false;
        };
        let wrong_room = counter as usize % self.highest_acked.len() != room;
        if slot.seen != 0 {
            self.duplicated += 1;
            return true;
        }
        slot.seen = seq;
        self.misplaced += u64::from(wrong_room || slot.acked != 0 && slot.acked != seq);
        let last = &mut self.highest_read[room];
        self.overtaken += u64::from(last.is_some_and(|last| last > counter));
        *last = Some(last.map_or(counter, |last| last.max(counter)));
        true
    }

    /// Returns the findings. Call this after all rooms have been read back.
    pub(crate) fn findings(&self) -> Findings {
        let count = |wrong: fn(&Slot) -> bool| self.slots.iter().filter(|slot| wrong(slot)).count() as u64;
        Findings {
            lost: count(|slot| slot.acked != 0 && slot.seen == 0),
            duplicated: self.duplicated,
            reordered: self.reordered,
            misplaced: self.misplaced,
            unknown_committed: count(|slot| slot.acked == 0 && slot.seen != 0),
            overtaken: self.overtaken,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns a ledger with four messages to one room, acked sequentially at seqs 2 to 5.
    fn four_acked_messages() -> (Ledger, Vec<Ticket>) {
        let mut ledger = Ledger::new(1);
        let tickets = (2..=5).map(|seq| {
            let ticket = ledger.send();
            ledger.acked(ticket, seq);
            ticket
        });
        let tickets = tickets.collect();
        (ledger, tickets)
    }

    fn read(ledger: &mut Ledger, seen: &[(u64, u64)]) -> Findings {
        for (counter, seq) in seen {
            assert!(ledger.seen(0, *counter, *seq));
        }
        ledger.findings()
    }

    #[test]
    fn correct_read_back_has_no_findings() {
        let (mut ledger, _) = four_acked_messages();
        assert_eq!(read(&mut ledger, &[(0, 2), (1, 3), (2, 4), (3, 5)]), Findings::default());
        assert!(!ledger.seen(0, 99, 6), "a message that was never sent is foreign");
    }

    #[test]
    fn lost_message_is_detected() {
        let (mut ledger, _) = four_acked_messages();
        let found = read(&mut ledger, &[(0, 2), (2, 4), (3, 5)]);
        assert!(found.has_violations() && found == Findings { lost: 1, ..Findings::default() }, "{found:?}");
    }

    #[test]
    fn duplicated_message_is_detected() {
        let (mut ledger, _) = four_acked_messages();
        let found = read(&mut ledger, &[(0, 2), (1, 3), (2, 4), (3, 5), (1, 6)]);
        assert!(found.has_violations() && found == Findings { duplicated: 1, ..Findings::default() }, "{found:?}");
    }

    #[test]
    fn message_at_wrong_seq_is_misplaced() {
        let (mut ledger, _) = four_acked_messages();
        let found = read(&mut ledger, &[(0, 2), (1, 3), (2, 5), (3, 6)]);
        assert_eq!(found, Findings { misplaced: 2, ..Findings::default() });
    }

    #[test]
    fn later_send_with_lower_seq_is_reordered() {
        let mut ledger = Ledger::new(1);
        let first = ledger.send();
        ledger.acked(first, 7);
        let second = ledger.send();
        ledger.acked(second, 6);
        let found = read(&mut ledger, &[(1, 6), (0, 7)]);
        assert!(found.has_violations());
        assert_eq!(found, Findings { reordered: 1, overtaken: 1, ..Findings::default() });
    }

    #[test]
    fn concurrent_messages_may_commit_in_any_order() {
        let mut ledger = Ledger::new(1);
        let (first, second) = (ledger.send(), ledger.send());
        ledger.acked(first, 7);
        ledger.acked(second, 6);
        let found = read(&mut ledger, &[(1, 6), (0, 7)]);
        assert!(!found.has_violations());
        assert_eq!(found.overtaken, 1);
    }

    #[test]
    fn ordering_is_checked_per_room() {
        let mut ledger = Ledger::new(2);
        let (first, second) = (ledger.send(), ledger.send());
        assert_eq!((first.room, second.room), (0, 1));
        ledger.acked(first, 90);
        ledger.acked(second, 2);
        assert!(ledger.seen(0, 0, 90) && ledger.seen(1, 1, 2));
        assert_eq!(ledger.findings(), Findings::default());
    }

    #[test]
    fn message_with_unknown_outcome_may_be_stored_once() {
        let mut ledger = Ledger::new(1);
        ledger.send();
        ledger.send();
        let found = read(&mut ledger, &[(0, 2)]);
        assert!(!found.has_violations());
        assert_eq!(found.unknown_committed, 1);
        assert!(ledger.seen(0, 0, 3));
        assert_eq!(ledger.findings().duplicated, 1);
    }
}
