//! One node's view of who sends to which rooms. The messages of a person who writes in only one room are not inspected.

use std::collections::HashMap;

use hansard_domain::{PersonId, RoomId};

use super::{Carried, PAUSE_S, carried};

/// People who are watched, about 80 bytes each.
const PEOPLE: usize = 131_072;
/// Things that are known again of one person: those stay that are in the most talks.
const THINGS: usize = 16;
/// Talks that are remembered of one thing: who counts for all nodes knows the others.
const TALKS: usize = 64;
/// People who speak in several talks, each of whom has a list of what they say.
const BUSY: usize = 16_384;
/// For how long it is not asked again whether something that was refused may go on, seconds; unless an operator lets it go on.
const REFUSED_S: u32 = 5;

/// Tracks the rooms in which people have recently written through this node.
#[derive(Debug, Default)]
pub struct Watch {
    people: HashMap<PersonId, Speaker>,
    busy: usize,
}

#[derive(Debug)]
struct Speaker {
    room: RoomId,
    last_s: u32,
    /// Since they have spoken in a second talk.
    said: Option<Vec<RecentContent>>,
}

#[derive(Debug)]
struct RecentContent {
    what: u64,
    /// Where it has passed.
    rooms: Vec<RoomId>,
    /// When it was refused, and for which reason.
    refused: Option<(u32, u16)>,
}

/// What to ask the cluster-wide counter before a message may pass.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CountRequest {
    /// What it carries.
    pub carried: Carried,
    /// Talks in which it is already.
    pub rooms: Vec<RoomId>,
}

/// The decision about a message.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum BrakeDecision {
    /// It passes.
    Pass,
    /// The place that counts for all nodes is asked about these.
    Ask(Vec<CountRequest>),
    /// It was refused a moment ago, for the reason with this number.
    Refused(u16),
}

impl Watch {
    /// Somebody says something, in the canonical bytes of its content. `slowed`: something of theirs was stopped.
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
        let look = look_at(speaker.said.get_or_insert_default(), room, content, slowed, now_s);
        if self.busy > BUSY {
            self.make_room(now_s);
        }
        look
    }

    /// What was asked about has passed, or was refused for the reason with this number.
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
            // What has spread is known to who counts for all nodes.
            self.people.clear();
        }
        self.busy = busy(&self.people);
    }
}

fn look_at(said: &mut Vec<RecentContent>, room: RoomId, content: &[u8], slowed: bool, now_s: u32) -> BrakeDecision {
    let mut carried = carried(content);
    if let Some(link) = carried.iter().find(|carried| carried.is_link()).cloned() {
        carried.push(Carried { what: Carried::ANY_LINK, ..link });
    }
    if slowed {
        carried.push(Carried { what: Carried::ANYTHING, host: String::new(), is_text: false });
    }
    let mut asks = Vec::new();
    for carried in carried {
        let at = match said.iter().position(|thing| thing.what == carried.what) {
            Some(at) => at,
            None => {
                if said.len() >= THINGS
                    && let Some((at, _)) = said.iter().enumerate().min_by_key(|(_, thing)| thing.rooms.len())
                {
                    said.swap_remove(at);
                }
                said.push(RecentContent { what: carried.what, rooms: Vec::new(), refused: None });
                said.len() - 1
            }
        };
        let thing = &mut said[at];
        match thing.refused {
            _ if thing.rooms.contains(&room) => {}
            // Unless there is more to say of what came before it in this message.
            Some((at_s, reason)) if slowed && asks.is_empty() && now_s.saturating_sub(at_s) < REFUSED_S => {
                return BrakeDecision::Refused(reason);
            }
            // The first time it is nothing but a message.
            _ if thing.rooms.is_empty() && !slowed => thing.passed(room),
            _ => asks.push(CountRequest { rooms: thing.rooms.clone(), carried }),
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
    fn who_speaks_in_one_talk_is_asked_nothing_and_a_link_in_the_third_one_is() {
        let mut watch = Watch::default();
        let mut look = |number, text: &str, at_s| say(&mut watch, room(number), text, false, at_s);
        assert!((0..100).all(|at_s| look(1, LINK, at_s) == BrakeDecision::Pass));
        // Whatever else is said there first.
        assert_eq!(
            (look(2, "hi", 100), look(2, LINK, 100), look(3, "hi", 100)),
            (BrakeDecision::Pass, BrakeDecision::Pass, BrakeDecision::Pass)
        );
        let BrakeDecision::Ask(asks) = look(3, LINK, 100) else { panic!("it is there already") };
        assert_eq!((&asks[0].rooms[..], &asks[0].carried.host[..]), (&[room(2)][..], "evil.example"));
        assert_eq!(asks[1].carried.what, Carried::ANY_LINK);
        assert_eq!(look(2, LINK, 100), BrakeDecision::Pass, "it is in this one");
        assert_eq!(look(4, LINK, 101 + PAUSE_S), BrakeDecision::Pass, "after a pause");
    }

    #[test]
    fn what_was_refused_is_refused_without_asking_for_a_moment_and_whoever_is_slowed_is_asked_about_all() {
        let mut watch = Watch::default();
        (1..3).for_each(|number| assert_eq!(say(&mut watch, room(number), LINK, false, 0), BrakeDecision::Pass));
        let BrakeDecision::Ask(asks) = say(&mut watch, room(3), LINK, false, 0) else { panic!("it is there already") };
        let whats: Vec<u64> = asks.iter().map(|asks| asks.carried.what).collect();
        watch.learn(ANN, room(3), &whats, Some(118), 0);
        assert_eq!(say(&mut watch, room(4), LINK, true, 1), BrakeDecision::Refused(118));
        assert!(matches!(say(&mut watch, room(4), LINK, true, 9), BrakeDecision::Ask(_)));
        watch.learn(ANN, room(4), &whats, Some(118), 9);
        assert!(matches!(say(&mut watch, room(4), LINK, false, 9), BrakeDecision::Ask(_)), "an operator released it");
        let BrakeDecision::Ask(asks) = say(&mut watch, room(4), "ok", true, 9) else { panic!("whatever it is") };
        assert_eq!(asks[0].carried.what, Carried::ANYTHING);
        watch.learn(ANN, room(4), &[Carried::ANYTHING], Some(119), 20);
        let BrakeDecision::Ask(asks) = say(&mut watch, room(5), LINK, true, 21) else {
            panic!("the link itself was stopped")
        };
        assert_eq!((&asks[0].carried.host[..], asks.len()), ("evil.example", 3));
        watch.learn(ANN, room(4), &[Carried::ANYTHING], None, 9);
        assert_eq!(say(&mut watch, room(4), "ok", true, 9), BrakeDecision::Pass);
    }

    #[test]
    fn what_is_remembered_is_bounded() {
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
