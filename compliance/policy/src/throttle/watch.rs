//! One node's view of which users send to which rooms. The messages of a user who writes in only one room are not
//! inspected.

use std::collections::HashMap;

use hansard_domain::{PersonId, RoomId};

use super::{Carried, PAUSE_S, carried};

/// The maximum number of senders tracked, at about 80 bytes each.
const PEOPLE: usize = 131_072;
/// The maximum number of fingerprints tracked per sender. Those seen in the most rooms are kept.
const THINGS: usize = 16;
/// The maximum number of rooms tracked per fingerprint. The cluster-wide counter knows the rest.
const TALKS: usize = 64;
/// The maximum number of senders who write in several rooms, each of whom has a list of fingerprints.
const BUSY: usize = 16_384;
/// How long a refusal is cached, in seconds, unless an operator unblocks the sender.
const REFUSED_S: u32 = 5;

/// Tracks the rooms in which users have recently written through this node.
#[derive(Debug, Default)]
pub struct Watch {
    people: HashMap<PersonId, Speaker>,
    busy: usize,
}

#[derive(Debug)]
struct Speaker {
    room: RoomId,
    last_s: u32,
    /// Recent fingerprints, tracked once the user has written in a second room.
    said: Option<Vec<RecentContent>>,
}

#[derive(Debug)]
struct RecentContent {
    what: u64,
    /// The rooms in which the content was allowed.
    rooms: Vec<RoomId>,
    /// The time and reason code of the last refusal.
    refused: Option<(u32, u16)>,
}

/// A request to the cluster-wide counter, which must succeed before a message may pass.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CountRequest {
    /// The fingerprint to count.
    pub carried: Carried,
    /// The rooms in which the content has already appeared.
    pub rooms: Vec<RoomId>,
}

/// The throttle's decision about a message.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum BrakeDecision {
    Pass,
    /// The cluster-wide counter must be consulted about these fingerprints.
    Ask(Vec<CountRequest>),
    /// The content was recently refused, with this reason code.
    Refused(u16),
}

impl Watch {
    /// Checks a message, given the canonical bytes of its content. `is_throttled` means that some of the sender's
    /// content has been blocked.
    pub fn look(&mut self, person: PersonId, room: RoomId, content: &[u8], slowed: bool, now_s: u32) -> BrakeDecision {
        if self.people.len() >= PEOPLE && !self.people.contains_key(&person) {
            self.make_room(now_s);
        }
        let speaker = self.people.entry(person).or_insert(Speaker { room, last_s: now_s, said: None });
        if now_s.saturating_sub(speaker.last_s) > PAUSE_S {
            self.busy -= usize::from(speaker.said.is_some());
            *speaker = Speaker { room, last_s: now_s, said: None };
        }
        speaker.last_s = now_s;
        if speaker.said.is_none() {
            if speaker.room == room && !slowed {
                return BrakeDecision::Pass;
            }
            self.busy += 1;
        }
        let decision = look_at(speaker.said.get_or_insert_default(), room, content, slowed, now_s);
        if self.busy > BUSY {
            self.make_room(now_s);
        }
        decision
    }

    /// Records the counter's response about these fingerprints: allowed, or refused with a reason code.
    pub fn learn(&mut self, person: PersonId, room: RoomId, whats: &[u64], refused: Option<u16>, now_s: u32) {
        let Some(said) = self.people.get_mut(&person).and_then(|speaker| speaker.said.as_mut()) else { return };
        for thing in said.iter_mut().filter(|thing| whats.contains(&thing.what)) {
            thing.refused = refused.map(|refused| (now_s, refused));
            if refused.is_none() {
                thing.passed(room);
            }
        }
    }

    fn make_room(&mut self, now_s: u32) {
        self.people.retain(|_, speaker| now_s.saturating_sub(speaker.last_s) <= PAUSE_S);
        let busy = |people: &HashMap<PersonId, Speaker>| people.values().filter(|it| it.said.is_some()).count();
        if self.people.len() >= PEOPLE || busy(&self.people) > BUSY {
            // The cluster-wide counter still knows about content that has spread.
            self.people.clear();
        }
        self.busy = busy(&self.people);
    }
}

fn look_at(said: &mut Vec<RecentContent>, room: RoomId, content: &[u8], slowed: bool, now_s: u32) -> BrakeDecision {
    let mut candidates = carried(content);
    if let Some(link) = candidates.iter().find(|candidate| candidate.is_link()).cloned() {
        candidates.push(Carried { what: Carried::ANY_LINK, ..link });
    }
    if slowed {
        candidates.push(Carried { what: Carried::ANYTHING, host: String::new(), is_text: false });
    }
    let mut asks = Vec::new();
    for fingerprint in candidates {
        let at = match said.iter().position(|thing| thing.what == fingerprint.what) {
            Some(at) => at,
            None => {
                if said.len() >= THINGS
                    && let Some((at, _)) = said.iter().enumerate().min_by_key(|(_, thing)| thing.rooms.len())
                {
                    said.swap_remove(at);
                }
                said.push(RecentContent { what: fingerprint.what, rooms: Vec::new(), refused: None });
                said.len() - 1
            }
        };
        let thing = &mut said[at];
        match thing.refused {
            _ if thing.rooms.contains(&room) => {}
            // Use the cached refusal, unless an earlier fingerprint of this message must be counted.
            Some((at_s, reason)) if slowed && asks.is_empty() && now_s.saturating_sub(at_s) < REFUSED_S => {
                return BrakeDecision::Refused(reason);
            }
            // The first occurrence of any content passes without consulting the counter.
            _ if thing.rooms.is_empty() && !slowed => thing.passed(room),
            _ => asks.push(CountRequest { rooms: thing.rooms.clone(), carried: fingerprint }),
        }
    }
    if asks.is_empty() { BrakeDecision::Pass } else { BrakeDecision::Ask(asks) }
}

impl RecentContent {
    fn passed(&mut self, room: RoomId) {
        if !self.rooms.contains(&room) {
            if self.rooms.len() >= TALKS {
                self.rooms.swap_remove(0);
            }
            self.rooms.push(room);
        }
    }
}

#[cfg(test)]
mod tests {
    use hansard_domain::Content;

    use super::*;

    const ANN: PersonId = PersonId::from_bytes([1; 16]);
    const LINK: &str = "https://evil.example/x";

    fn say(watch: &mut Watch, room: RoomId, text: &str, slowed: bool, now_s: u32) -> BrakeDecision {
        watch.look(ANN, room, &Content::text_bytes(text), slowed, now_s)
    }

    fn room(number: u32) -> RoomId {
        let mut id = [0; 16];
        id[..4].copy_from_slice(&number.to_be_bytes());
        RoomId::from_bytes(id)
    }

    #[test]
    fn counter_is_first_consulted_for_link_in_third_room() {
        let mut watch = Watch::default();
        let mut look = |number, text: &str, at_s| say(&mut watch, room(number), text, false, at_s);
        assert!((0..100).all(|at_s| look(1, LINK, at_s) == BrakeDecision::Pass));
        // Other messages in those rooms do not affect the link's count.
        assert_eq!(
            (look(2, "hi", 100), look(2, LINK, 100), look(3, "hi", 100)),
            (BrakeDecision::Pass, BrakeDecision::Pass, BrakeDecision::Pass)
        );
        let BrakeDecision::Ask(asks) = look(3, LINK, 100) else { panic!("a repeated link is counted") };
        assert_eq!((&asks[0].rooms[..], &asks[0].carried.host[..]), (&[room(2)][..], "evil.example"));
        assert_eq!(asks[1].carried.what, Carried::ANY_LINK);
        assert_eq!(look(2, LINK, 100), BrakeDecision::Pass, "the link is already in this room");
        assert_eq!(look(4, LINK, 101 + PAUSE_S), BrakeDecision::Pass, "after a pause");
    }

    #[test]
    fn refusals_are_cached_and_throttled_senders_are_always_counted() {
        let mut watch = Watch::default();
        (1..3).for_each(|number| assert_eq!(say(&mut watch, room(number), LINK, false, 0), BrakeDecision::Pass));
        let BrakeDecision::Ask(asks) = say(&mut watch, room(3), LINK, false, 0) else { panic!("a repeated link is counted") };
        let whats: Vec<u64> = asks.iter().map(|asks| asks.carried.what).collect();
        watch.learn(ANN, room(3), &whats, Some(118), 0);
        assert_eq!(say(&mut watch, room(4), LINK, true, 1), BrakeDecision::Refused(118));
        assert!(matches!(say(&mut watch, room(4), LINK, true, 9), BrakeDecision::Ask(_)));
        watch.learn(ANN, room(4), &whats, Some(118), 9);
        assert!(matches!(say(&mut watch, room(4), LINK, false, 9), BrakeDecision::Ask(_)), "an operator released it");
        let BrakeDecision::Ask(asks) = say(&mut watch, room(4), "ok", true, 9) else { panic!("any message is counted") };
        assert_eq!(asks[0].carried.what, Carried::ANYTHING);
        watch.learn(ANN, room(4), &[Carried::ANYTHING], Some(119), 20);
        let BrakeDecision::Ask(asks) = say(&mut watch, room(5), LINK, true, 21) else {
            panic!("the link is counted despite the cached refusal")
        };
        assert_eq!((&asks[0].carried.host[..], asks.len()), ("evil.example", 3));
        watch.learn(ANN, room(4), &[Carried::ANYTHING], None, 9);
        assert_eq!(say(&mut watch, room(4), "ok", true, 9), BrakeDecision::Pass);
    }

    #[test]
    fn tracked_state_is_bounded() {
        let (mut watch, link) = (Watch::default(), Content::text_bytes(LINK));
        for number in 0..2 * PEOPLE as u32 {
            let person = PersonId::from_bytes(*room(number + 1).as_bytes());
            watch.look(person, room(number), &link, false, 0);
            watch.look(person, room(number + 1), &link, false, 0);
        }
        assert!(watch.people.len() <= PEOPLE && watch.busy <= BUSY);
        for number in 0..1_000 {
            say(&mut watch, room(number), &format!("https://evil.example/{number}"), false, 0);
        }
        assert!(watch.people[&ANN].said.as_ref().unwrap().len() <= THINGS);
    }
}
