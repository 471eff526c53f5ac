//! The cluster-wide counter: for each sender, in how many rooms the same content was sent recently.

use std::collections::{HashMap, HashSet};

use hansard_domain::{PersonId, RoomId};

use super::PAUSE_S;

/// People of whom something is counted.
const PEOPLE: usize = 16_384;
/// Things that are counted of one person.
const THINGS: usize = 32;
/// Talks that are remembered, of all together.
const TALKS: usize = 1_000_000;

/// The content has been sent to as many rooms as it may be.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct LimitReached {
    /// How many these are.
    pub talks: usize,
    /// Nobody was told so before.
    pub news: bool,
}

/// Counts the rooms that each person has sent each content to. It is bounded: the oldest counts are dropped first.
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
    /// Counts one more talk, unless it is enough. `known`: talks in which it is already.
    ///
    /// # Errors
    /// It is enough.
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

    /// It could not be told that it is enough.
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
            // Whoever fills this has only forgotten what others began.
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
    fn the_same_comes_to_so_many_talks_and_no_further_until_one_pauses() {
        let mut counts = Counts::default();
        let known = [room(100), room(101)];
        let mut add = |person, what, number, at_s| counts.add(person, what, &known, room(number), 10, at_s);
        let passed = (0..50).filter(|number| add(ANN, 7, *number, *number).is_ok()).count();
        assert_eq!(passed, 8, "two had it already");
        assert_eq!(add(ANN, 7, 60, 50), Err(LimitReached { talks: 10, news: false }), "already reported");
        assert_eq!((add(ANN, 7, 3, 50), add(ANN, 8, 60, 50), add(BEN, 7, 60, 50)), (Ok(()), Ok(()), Ok(())));
        assert_eq!(add(ANN, 7, 60, 50 + PAUSE_S + 1), Ok(()));
    }

    #[test]
    fn what_is_remembered_is_bounded_and_the_widest_stays() {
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
            counts.add(person, 7, &[], room(number), 10, 0).expect("the first one");
        }
        assert!(counts.people.len() <= PEOPLE && counts.talks == counts.talks_now());
    }
}
