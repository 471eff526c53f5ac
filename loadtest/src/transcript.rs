//! The expected content of a room. Every text is derived from a seed, the room and the message's number, so anything
//! read back can be checked, in any order and any number of times.

use std::sync::{Mutex, MutexGuard};

use hansard_client::v1::Event;

use crate::lock;
use crate::payload::{Stamp, TextGenerator};

/// Determines the texts that are sent to a room.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Texts {
    pub(crate) seed: u64,
    /// The room's number within the test.
    pub(crate) room: u32,
    pub(crate) bytes: usize,
}

impl Texts {
    pub(crate) fn of(self, counter: u64) -> String {
        let stamp = Stamp { publisher: self.room, counter, intended_us: 0 };
        TextGenerator::new(self.seed, u64::from(self.room) << 40 | counter).text(stamp, self.bytes)
    }
}

/// The messages sent to a room, and the seqs in their acks.
pub(crate) struct Transcript {
    pub(crate) texts: Texts,
    /// The acked seq of each message, indexed by message number. 0 means not acked.
    acks: Mutex<Vec<u64>>,
}

impl Transcript {
    pub(crate) fn new(texts: Texts) -> Self {
        Self { texts, acks: Mutex::default() }
    }

    fn acks(&self) -> MutexGuard<'_, Vec<u64>> {
        lock(&self.acks)
    }

    /// Allocates the next message number.
    pub(crate) fn next(&self) -> u64 {
        let mut acks = self.acks();
        acks.push(0);
        acks.len() as u64 - 1
    }

    pub(crate) fn acked(&self, counter: u64, seq: u64) {
        self.acks()[counter as usize] = seq;
    }

    pub(crate) fn count(&self) -> u64 {
        self.acks().iter().filter(|seq| **seq != 0).count() as u64
    }

    /// Returns the event's message number, if its text is as sent and its seq matches the ack.
    pub(crate) fn find(&self, event: &Event) -> Option<u64> {
        let stamp = Stamp::read(&event.text).filter(|stamp| stamp.publisher == self.texts.room)?;
        let acked = *self.acks().get(stamp.counter as usize)?;
        let fits = (acked == 0 || acked == event.seq) && event.text == self.texts.of(stamp.counter);
        fits.then_some(stamp.counter)
    }

    /// Starts a comparison with the whole room.
    pub(crate) fn readback(&self) -> Readback<'_> {
        Readback { transcript: self, seen: vec![false; self.acks().len()], wrong: 0, doubled: 0 }
    }
}

/// The state of one complete read of a room.
pub(crate) struct Readback<'a> {
    transcript: &'a Transcript,
    seen: Vec<bool>,
    wrong: u64,
    doubled: u64,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct ReadbackErrors {
    /// Acked but not stored.
    pub(crate) lost: u64,
    /// Stored more than once.
    pub(crate) doubled: u64,
    /// Stored with a different text, or at a different seq than was acked.
    pub(crate) wrong: u64,
}

impl ReadbackErrors {
    pub(crate) fn add(&mut self, other: ReadbackErrors) {
        self.lost += other.lost;
        self.doubled += other.doubled;
        self.wrong += other.wrong;
    }

    pub(crate) fn has_violations(self) -> bool {
        self != ReadbackErrors::default()
    }
}

impl Readback<'_> {
    pub(crate) fn check_event(&mut self, event: &Event) {
        if event.kind != "message" {
            return;
        }
        match self.transcript.find(event) {
            Some(counter) => self.doubled += u64::from(std::mem::replace(&mut self.seen[counter as usize], true)),
            None => self.wrong += 1,
        }
    }

    /// Returns the errors, once the whole room has been read.
    pub(crate) fn finish(self) -> ReadbackErrors {
        let acks = self.transcript.acks();
        let lost = acks.iter().zip(&self.seen).filter(|(acked, seen)| **acked != 0 && !**seen).count() as u64;
        ReadbackErrors { lost, doubled: self.doubled, wrong: self.wrong }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn event(seq: u64, text: String) -> Event {
        Event { seq, text, kind: "message".into(), ..Event::default() }
    }

    #[test]
    fn readback_detects_lost_duplicated_and_wrong_messages() {
        let transcript = Transcript::new(Texts { seed: 1, room: 7, bytes: 100 });
        for seq in [2, 3, 4] {
            transcript.acked(transcript.next(), seq);
        }
        assert_eq!((transcript.next(), transcript.count()), (3, 3));
        let mut complete = transcript.readback();
        (0..4).for_each(|number| complete.check_event(&event(number + 2, transcript.texts.of(number))));
        assert_eq!(complete.finish(), ReadbackErrors::default(), "an unacked message may be stored");
        let mut bad = transcript.readback();
        bad.check_event(&event(2, transcript.texts.of(0)));
        bad.check_event(&event(2, transcript.texts.of(0)));
        bad.check_event(&event(9, transcript.texts.of(1)));
        bad.check_event(&event(3, transcript.texts.of(1).replace('a', "b").replace('c', "d")));
        bad.check_event(&event(5, "what is this?".into()));
        bad.check_event(&event(5, Texts { room: 8, ..transcript.texts }.of(0)));
        let found = bad.finish();
        assert_eq!(found, ReadbackErrors { lost: 2, doubled: 1, wrong: 4 });
        assert!(found.has_violations());
    }
}
