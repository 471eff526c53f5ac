//! The cluster-wide counter of the rooms to which each sender has recently sent the same content.

use std::collections::{HashMap, HashSet};

use hansard_domain::{PersonId, RoomId};

use super::IDLE_RESET_S;

const MAX_SENDERS: usize = 16_384;
/// The maximum number of fingerprints tracked per sender.
const MAX_FINGERPRINTS: usize = 32;
/// The maximum total number of rooms tracked, across all senders.
const MAX_TOTAL_ROOMS: usize = 1_000_000;

/// The content has been sent to the maximum number of rooms.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct LimitReached {
    /// The number of rooms to which it was sent.
    pub rooms: usize,
    /// Whether this is the first time that the limit is reported.
    pub is_first_report: bool,
}

/// Counts the rooms to which each user has sent each content. Memory is bounded: expired counts are dropped first, and
/// all counts if that is not enough.
#[derive(Debug, Default)]
pub struct Counts {
    people: HashMap<PersonId, Vec<ContentCount>>,
    total_rooms: usize,
}

#[derive(Debug)]
struct ContentCount {
    hash: u64,
    rooms: HashSet<RoomId>,
    last_s: u32,
    is_reported: bool,
}

impl Counts {
    /// Counts `room` for a sender's content. `known` lists rooms in which the content has already appeared.
    ///
    /// # Errors
    /// Fails if `room` is new, and the content has already reached `max_rooms` rooms.
    pub fn add(
        &mut self,
        person: PersonId,
        hash: u64,
        known: &[RoomId],
        room: RoomId,
        max_rooms: usize,
        now_s: u32,
    ) -> Result<(), LimitReached> {
        self.evict_if_full(person, now_s);
        let entries = self.people.entry(person).or_default();
        let expired: usize =
            entries.extract_if(.., |entry| is_expired(entry, now_s)).map(|entry| entry.rooms.len()).sum();
        self.total_rooms -= expired;
        let at = match entries.iter().position(|entry| entry.hash == hash) {
            Some(at) => at,
            None => {
                if entries.len() >= MAX_FINGERPRINTS
                    && let Some((at, _)) = entries.iter().enumerate().min_by_key(|(_, entry)| entry.rooms.len())
                {
                    self.total_rooms -= entries.swap_remove(at).rooms.len();
                }
                entries.push(ContentCount { hash, rooms: HashSet::new(), last_s: now_s, is_reported: false });
                entries.len() - 1
            }
        };
        let entry = &mut entries[at];
        let before = entry.rooms.len();
        entry.rooms.extend(known.iter().take(max_rooms));
        let is_at_limit = !entry.rooms.contains(&room) && entry.rooms.len() >= max_rooms;
        if !is_at_limit {
            entry.rooms.insert(room);
            entry.last_s = now_s;
        }
        self.total_rooms += entry.rooms.len() - before;
        match is_at_limit {
            true => Err(LimitReached {
                rooms: entry.rooms.len(),
                is_first_report: !std::mem::replace(&mut entry.is_reported, true),
            }),
            false => Ok(()),
        }
    }

    /// Marks the limit as not yet reported, after an attempt to report it failed.
    pub fn mark_unreported(&mut self, person: PersonId, hash: u64) {
        let entries = self.people.get_mut(&person).into_iter().flatten();
        entries.filter(|entry| entry.hash == hash).for_each(|entry| entry.is_reported = false);
    }

    fn evict_if_full(&mut self, person: PersonId, now_s: u32) {
        let full = self.people.len() >= MAX_SENDERS && !self.people.contains_key(&person);
        if !full && self.total_rooms < MAX_TOTAL_ROOMS {
            return;
        }
        self.people.retain(|_, entries| {
            entries.retain(|entry| !is_expired(entry, now_s));
            !entries.is_empty()
        });
        if self.people.len() >= MAX_SENDERS || self.count_rooms() >= MAX_TOTAL_ROOMS {
            // An attacker who fills the table achieves only that the current counts restart.
            self.people.clear();
        }
        self.total_rooms = self.count_rooms();
    }

    fn count_rooms(&self) -> usize {
        self.people.values().flatten().map(|entry| entry.rooms.len()).sum()
    }
}

fn is_expired(entry: &ContentCount, now_s: u32) -> bool {
    now_s.saturating_sub(entry.last_s) > IDLE_RESET_S
}

#[cfg(test)]
mod tests {
    use super::*;

    const ANN: PersonId = PersonId::from_bytes([1; 16]);
    const BEN: PersonId = PersonId::from_bytes([2; 16]);

    fn room(number: u32) -> RoomId {
        let mut id = [0; 16];
        id[..4].copy_from_slice(&number.to_be_bytes());
        RoomId::from_bytes(id)
    }

    #[test]
    fn identical_content_is_blocked_after_room_limit() {
        let mut counts = Counts::default();
        let known = [room(100), room(101)];
        let mut add = |person, hash, number, at_s| counts.add(person, hash, &known, room(number), 10, at_s);
        let passed = (0..50).filter(|number| add(ANN, 7, *number, *number).is_ok()).count();
        assert_eq!(passed, 8, "the two known rooms count towards the limit");
        assert_eq!(add(ANN, 7, 60, 50), Err(LimitReached { rooms: 10, is_first_report: false }), "already reported");
        assert_eq!((add(ANN, 7, 3, 50), add(ANN, 8, 60, 50), add(BEN, 7, 60, 50)), (Ok(()), Ok(()), Ok(())));
        assert_eq!(add(ANN, 7, 60, 50 + IDLE_RESET_S + 1), Ok(()));
    }

    #[test]
    fn counts_are_bounded_and_keep_most_widespread_content() {
        let mut counts = Counts::default();
        for number in 0..9 {
            counts.add(ANN, 7, &[], room(number), 10, 0).expect("fewer than ten");
        }
        for hash in 100..200 {
            (0..3).for_each(|number| counts.add(ANN, hash, &[], room(number), 10, 0).expect("fewer than ten"));
        }
        assert_eq!(counts.people[&ANN].len(), MAX_FINGERPRINTS);
        assert_eq!(
            (counts.add(ANN, 7, &[], room(10), 10, 0), counts.add(ANN, 7, &[], room(11), 10, 0).is_err()),
            (Ok(()), true)
        );
        for number in 0..2 * MAX_SENDERS as u32 {
            let person = PersonId::from_bytes(*room(number + 1).as_bytes());
            counts.add(person, 7, &[], room(number), 10, 0).expect("a sender's first room is allowed");
        }
        assert!(counts.people.len() <= MAX_SENDERS && counts.total_rooms == counts.count_rooms());
    }
}
