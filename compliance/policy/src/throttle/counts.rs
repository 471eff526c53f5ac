//! The cluster-wide counter of the rooms to which each sender has recently sent the same content.

use std::collections::{HashMap, HashSet};

use hansard_domain::{PersonId, RoomId};

use super::PAUSE_S;

/// The maximum number of senders tracked.
const PEOPLE: usize = 16_384;
/// The maximum number of fingerprints tracked per sender.
const THINGS: usize = 32;
/// The maximum total number of rooms tracked, across all senders.
const TALKS: usize = 1_000_000;

/// The content has been sent to the maximum number of rooms.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct LimitReached {
    /// The number of rooms to which it was sent.
    pub talks: usize,
    /// Whether this is the first time that the limit is reported.
    pub news: bool,
}

/// Counts the rooms to which each user has sent each content. Memory is bounded: expired counts are dropped first, and
/// all counts if that is not enough.
#[derive(Debug, Default)]
pub struct Counts {
    people: HashMap<PersonId, Vec<ContentCount>>,
    talks: usize,
}

#[derive(Debug)]
struct ContentCount {
    what: u64,
    rooms: HashSet<RoomId>,
    last_s: u32,
    told: bool,
}

impl Counts {
    /// Counts `room` for a sender's content. `known` lists rooms in which the content has already appeared.
    ///
    /// # Errors
    /// Fails if `room` is new, and the content has already reached `max_rooms` rooms.
    pub fn add(
        &mut self,
        person: PersonId,
        what: u64,
        known: &[RoomId],
        room: RoomId,
        most: usize,
        now_s: u32,
    ) -> Result<(), LimitReached> {
        self.make_room(person, now_s);
        let things = self.people.entry(person).or_default();
        let over: usize = things.extract_if(.., |thing| is_over(thing, now_s)).map(|thing| thing.rooms.len()).sum();
        self.talks -= over;
        let at = match things.iter().position(|thing| thing.what == what) {
            Some(at) => at,
            None => {
                if things.len() >= THINGS
                    && let Some((at, _)) = things.iter().enumerate().min_by_key(|(_, thing)| thing.rooms.len())
                {
                    self.talks -= things.swap_remove(at).rooms.len();
                }
                things.push(ContentCount { what, rooms: HashSet::new(), last_s: now_s, told: false });
                things.len() - 1
            }
        };
        let thing = &mut things[at];
        let before = thing.rooms.len();
        thing.rooms.extend(known.iter().take(most));
        let enough = !thing.rooms.contains(&room) && thing.rooms.len() >= most;
        if !enough {
            thing.rooms.insert(room);
            thing.last_s = now_s;
        }
        self.talks += thing.rooms.len() - before;
        match enough {
            true => Err(LimitReached { talks: thing.rooms.len(), news: !std::mem::replace(&mut thing.told, true) }),
            false => Ok(()),
        }
    }

    /// Marks the limit as not yet reported, after an attempt to report it failed.
    pub fn untold(&mut self, person: PersonId, what: u64) {
        let things = self.people.get_mut(&person).into_iter().flatten();
        things.filter(|thing| thing.what == what).for_each(|thing| thing.told = false);
    }

    fn make_room(&mut self, person: PersonId, now_s: u32) {
        let full = self.people.len() >= PEOPLE && !self.people.contains_key(&person);
        if !full && self.talks < TALKS {
            return;
        }
        self.people.retain(|_, things| {
            things.retain(|thing| !is_over(thing, now_s));
            !things.is_empty()
        });
        if self.people.len() >= PEOPLE || self.talks_now() >= TALKS {
            // An attacker who fills the table achieves only that the current counts restart.
            self.people.clear();
        }
        self.talks = self.talks_now();
    }

    fn talks_now(&self) -> usize {
        self.people.values().flatten().map(|thing| thing.rooms.len()).sum()
    }
}

fn is_over(thing: &ContentCount, now_s: u32) -> bool {
    now_s.saturating_sub(thing.last_s) > PAUSE_S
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
        let mut add = |person, what, number, at_s| counts.add(person, what, &known, room(number), 10, at_s);
        let passed = (0..50).filter(|number| add(ANN, 7, *number, *number).is_ok()).count();
        assert_eq!(passed, 8, "the two known rooms count towards the limit");
        assert_eq!(add(ANN, 7, 60, 50), Err(LimitReached { talks: 10, news: false }), "already reported");
        assert_eq!((add(ANN, 7, 3, 50), add(ANN, 8, 60, 50), add(BEN, 7, 60, 50)), (Ok(()), Ok(()), Ok(())));
        assert_eq!(add(ANN, 7, 60, 50 + PAUSE_S + 1), Ok(()));
    }

    #[test]
    fn counts_are_bounded_and_keep_most_widespread_content() {
        let mut counts = Counts::default();
        for number in 0..9 {
            counts.add(ANN, 7, &[], room(number), 10, 0).expect("fewer than ten");
        }
        for what in 100..200 {
            (0..3).for_each(|number| counts.add(ANN, what, &[], room(number), 10, 0).expect("fewer than ten"));
        }
        assert_eq!(counts.people[&ANN].len(), THINGS);
        assert_eq!(
            (counts.add(ANN, 7, &[], room(10), 10, 0), counts.add(ANN, 7, &[], room(11), 10, 0).is_err()),
            (Ok(()), true)
        );
        for number in 0..2 * PEOPLE as u32 {
            let person = PersonId::from_bytes(*room(number + 1).as_bytes());
            counts.add(person, 7, &[], room(number), 10, 0).expect("a sender's first room is allowed");
        }
        assert!(counts.people.len() <= PEOPLE && counts.talks == counts.talks_now());
    }
}
