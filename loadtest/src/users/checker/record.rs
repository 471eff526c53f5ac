//! Compares a room's stored messages with the receipts of their senders.

use std::collections::{BTreeMap, BTreeSet, HashMap, hash_map::Entry};

use hansard_client::v1::Event;

use super::{MESSAGE, Receipt, RoomState, add_to_digest};
use crate::{
    results::Violation,
    users::{
        plan::{Plan, subject},
        text::Stamp,
    },
};

/// The count and the first example of each kind of violation found in a room.
pub(crate) type Findings = BTreeMap<Violation, (u64, String)>;

/// Checks a room's stored events, which must be passed in history order.
pub(crate) struct RoomAudit<'a> {
    plan: &'a Plan,
    room: RoomState,
    /// The seq of each stored message, keyed by sender and message number.
    stored: HashMap<(u32, u32), u64>,
    /// The seqs of each thread's replies in ascending order, keyed by the seq of its root.
    threads: BTreeMap<u64, Vec<u64>>,
    findings: Findings,
}

impl<'a> RoomAudit<'a> {
    /// `room` is the room's state before any message was sent.
    pub(crate) fn new(plan: &'a Plan, room: RoomState) -> Self {
        Self { plan, room, stored: HashMap::new(), threads: BTreeMap::new(), findings: Findings::new() }
    }

    pub(crate) fn on_event(&mut self, event: &Event) {
        let (seq, before) = (event.seq, self.room.head);
        if seq <= before {
            return self.record(Violation::Reordered, 1, format!("seq {seq} is stored after seq {before}"));
        }
        self.record_hole_before(seq);
        self.room.head = seq;
        if event.kind != MESSAGE {
            return;
        }
        add_to_digest(&mut self.room.digest, seq, event.thread_seq, &event.sender, &event.text);
        if event.thread_seq > 0 {
            self.threads.entry(event.thread_seq).or_default().push(seq);
        }
        let Some(stamp) = Stamp::read(&event.text).filter(|stamp| stamp.text(self.plan) == event.text) else {
            return self.record(Violation::Lost, 1, format!("seq {seq} contains a text that was never sent"));
        };
        self.room.last_send = self.room.last_send.max(stamp.intended);
        match self.stored.entry((stamp.person, stamp.number)) {
            Entry::Vacant(entry) => drop(entry.insert(seq)),
            Entry::Occupied(first) => {
                let example = format!("the message at seq {} is stored again at seq {seq}", first.get());
                self.record(Violation::Doubled, 1, example);
            }
        }
    }

    /// Returns the roots of the threads in the history so far.
    pub(crate) fn thread_roots(&self) -> Vec<u64> {
        self.threads.keys().copied().collect()
    }

    /// Compares the replies that a thread lists with those in the history. Call this after the last event.
    pub(crate) fn on_thread(&mut self, root: u64, listed: &[u64]) {
        // A message with an unknown outcome can be stored after the history was read.
        let listed: Vec<_> = listed.iter().copied().filter(|seq| *seq <= self.room.head).collect();
        let distinct: BTreeSet<_> = listed.iter().copied().collect();
        let stored: BTreeSet<_> = self.threads.get(&root).into_iter().flatten().copied().collect();
        for (kind, count, problem) in [
            (Violation::Lost, distinct.symmetric_difference(&stored).count(), "has other replies than the history"),
            (Violation::Doubled, listed.len() - distinct.len(), "lists a reply twice"),
            (Violation::Reordered, listed.windows(2).filter(|two| two[0] > two[1]).count(), "is out of order"),
        ] {
            if count > 0 {
                self.record(kind, count as u64, format!("the thread of seq {root} {problem}"));
            }
        }
    }

    /// Returns the state that the room's readers must have reached, and the violations found. A message without a
    /// receipt has an unknown outcome, and may or may not be stored.
    pub(crate) fn finish(mut self, head: u64, receipts: &[Receipt]) -> (RoomState, Findings) {
        self.record_hole_before(head + 1);
        self.room.head = self.room.head.max(head);
        let threads = self.threads.iter();
        let roots: HashMap<_, _> = threads.flat_map(|(root, seqs)| seqs.iter().map(|seq| (*seq, *root))).collect();
        for &Receipt { person, number, thread, seq, .. } in receipts {
            let message = || format!("message {number} of {}", subject(person));
            match (seq.map(u64::from), self.stored.get(&(person, number)).copied()) {
                (Some(acked), stored) if stored != Some(acked) => {
                    self.record(
                        Violation::Lost,
                        1,
                        format!("{} was acked as seq {acked}, but is not stored there", message()),
                    );
                }
                (Some(acked), _) if roots.get(&acked).copied().unwrap_or(0) != u64::from(thread) => {
                    self.record(Violation::Lost, 1, format!("{} is stored in the wrong thread", message()));
                }
                (None, Some(seq)) => {
                    self.record(
                        Violation::Forbidden,
                        1,
                        format!("{} was refused, but is stored at seq {seq}", message()),
                    );
                }
                _ => {}
            }
        }
        (self.room, self.findings)
    }

    fn record_hole_before(&mut self, seq: u64) {
        let next = self.room.head + 1;
        if seq > next {
            self.record(Violation::Hole, seq - next, format!("the history is missing seqs {next} to {}", seq - 1));
        }
    }

    fn record(&mut self, kind: Violation, count: u64, example: String) {
        self.findings.entry(kind).or_insert_with(|| (0, format!("room {}: {example}", self.room.id))).0 += count;
    }
}
