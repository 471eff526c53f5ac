//! One node's view of which users send to which rooms. The messages of a user who writes in only one room are not
//! inspected.

use std::collections::HashMap;

use hansard_domain::{PersonId, RoomId};

use super::{Fingerprint, IDLE_RESET_S, fingerprints};

/// The maximum number of senders tracked, at about 80 bytes each.
const MAX_SENDERS: usize = 131_072;
/// The maximum number of fingerprints tracked per sender. Those seen in the most rooms are kept.
const MAX_FINGERPRINTS: usize = 16;
/// The maximum number of rooms tracked per fingerprint. The cluster-wide counter knows the rest.
const MAX_ROOMS_PER_FINGERPRINT: usize = 64;
/// The maximum number of senders who write in several rooms, each of whom has a list of fingerprints.
const MAX_MULTI_ROOM_SENDERS: usize = 16_384;
/// How long a refusal is cached, in seconds, unless an operator unblocks the sender.
const REFUSAL_CACHE_S: u32 = 5;

/// Tracks the rooms in which users have recently written through this node.
#[derive(Debug, Default)]
pub struct SenderTracker {
    people: HashMap<PersonId, SenderState>,
    multi_room_senders: usize,
}

#[derive(Debug)]
struct SenderState {
    room: RoomId,
    last_s: u32,
    /// Recent fingerprints, tracked once the user has written in a second room.
    recent: Option<Vec<RecentContent>>,
}

#[derive(Debug)]
struct RecentContent {
    hash: u64,
    /// The rooms in which the content was allowed.
    rooms: Vec<RoomId>,
    /// The time and reason code of the last refusal.
    refused: Option<(u32, u16)>,
}

/// A request to the cluster-wide counter, which must succeed before a message may pass.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CountRequest {
    pub fingerprint: Fingerprint,
    /// The rooms in which the content has already appeared.
    pub rooms: Vec<RoomId>,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum ThrottleDecision {
    Pass,
    /// The cluster-wide counter must be consulted about these fingerprints.
    Count(Vec<CountRequest>),
    /// The content was recently refused, with this reason code.
    Refused(u16),
}

impl SenderTracker {
    /// Checks a message, given the canonical bytes of its content. `is_throttled` means that some of the sender's
    /// content has been blocked.
    pub fn check(
        &mut self,
        person: PersonId,
        room: RoomId,
        content: &[u8],
        is_throttled: bool,
        now_s: u32,
    ) -> ThrottleDecision {
        if self.people.len() >= MAX_SENDERS && !self.people.contains_key(&person) {
            self.evict(now_s);
        }
        let sender = self.people.entry(person).or_insert(SenderState { room, last_s: now_s, recent: None });
        if now_s.saturating_sub(sender.last_s) > IDLE_RESET_S {
            self.multi_room_senders -= usize::from(sender.recent.is_some());
            *sender = SenderState { room, last_s: now_s, recent: None };
        }
        sender.last_s = now_s;
        if sender.recent.is_none() {
            if sender.room == room && !is_throttled {
                return ThrottleDecision::Pass;
            }
            self.multi_room_senders += 1;
        }
        let decision = check_fingerprints(sender.recent.get_or_insert_default(), room, content, is_throttled, now_s);
        if self.multi_room_senders > MAX_MULTI_ROOM_SENDERS {
            self.evict(now_s);
        }
        decision
    }

    /// Records the counter's response about these fingerprints: allowed, or refused with a reason code.
    pub fn record_response(
        &mut self,
        person: PersonId,
        room: RoomId,
        hashes: &[u64],
        refused: Option<u16>,
        now_s: u32,
    ) {
        let Some(recent) = self.people.get_mut(&person).and_then(|sender| sender.recent.as_mut()) else { return };
        for entry in recent.iter_mut().filter(|entry| hashes.contains(&entry.hash)) {
            entry.refused = refused.map(|refused| (now_s, refused));
            if refused.is_none() {
                entry.record_allowed(room);
            }
        }
    }

    fn evict(&mut self, now_s: u32) {
        self.people.retain(|_, sender| now_s.saturating_sub(sender.last_s) <= IDLE_RESET_S);
        let multi_room_senders =
            |people: &HashMap<PersonId, SenderState>| people.values().filter(|it| it.recent.is_some()).count();
        if self.people.len() >= MAX_SENDERS || multi_room_senders(&self.people) > MAX_MULTI_ROOM_SENDERS {
            // The cluster-wide counter still knows about content that has spread.
            self.people.clear();
        }
        self.multi_room_senders = multi_room_senders(&self.people);
    }
}

fn check_fingerprints(
    recent: &mut Vec<RecentContent>,
    room: RoomId,
    content: &[u8],
    is_throttled: bool,
    now_s: u32,
) -> ThrottleDecision {
    let mut candidates = fingerprints(content);
    if let Some(link) = candidates.iter().find(|candidate| candidate.is_link()).cloned() {
        candidates.push(Fingerprint { hash: Fingerprint::ANY_LINK, ..link });
    }
    if is_throttled {
        candidates.push(Fingerprint { hash: Fingerprint::ANYTHING, host: String::new(), is_text: false });
    }
    let mut requests = Vec::new();
    for fingerprint in candidates {
        let at = match recent.iter().position(|entry| entry.hash == fingerprint.hash) {
            Some(at) => at,
            None => {
                if recent.len() >= MAX_FINGERPRINTS
                    && let Some((at, _)) = recent.iter().enumerate().min_by_key(|(_, entry)| entry.rooms.len())
                {
                    recent.swap_remove(at);
                }
                recent.push(RecentContent { hash: fingerprint.hash, rooms: Vec::new(), refused: None });
                recent.len() - 1
            }
        };
        let entry = &mut recent[at];
        match entry.refused {
            _ if entry.rooms.contains(&room) => {}
            // Use the cached refusal, unless an earlier fingerprint of this message must be counted.
            Some((at_s, reason))
                if is_throttled && requests.is_empty() && now_s.saturating_sub(at_s) < REFUSAL_CACHE_S =>
            {
                return ThrottleDecision::Refused(reason);
            }
            // The first occurrence of any content passes without consulting the counter.
            _ if entry.rooms.is_empty() && !is_throttled => entry.record_allowed(room),
            _ => requests.push(CountRequest { rooms: entry.rooms.clone(), fingerprint }),
        }
    }
    if requests.is_empty() { ThrottleDecision::Pass } else { ThrottleDecision::Count(requests) }
}

impl RecentContent {
    fn record_allowed(&mut self, room: RoomId) {
        if !self.rooms.contains(&room) {
            if self.rooms.len() >= MAX_ROOMS_PER_FINGERPRINT {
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

    fn send(watch: &mut SenderTracker, room: RoomId, text: &str, is_throttled: bool, now_s: u32) -> ThrottleDecision {
        watch.check(ANN, room, &Content::text_bytes(text), is_throttled, now_s)
    }

    fn room(number: u32) -> RoomId {
        let mut id = [0; 16];
        id[..4].copy_from_slice(&number.to_be_bytes());
        RoomId::from_bytes(id)
    }

    #[test]
    fn counter_is_first_consulted_for_link_in_third_room() {
        let mut watch = SenderTracker::default();
        let mut check = |number, text: &str, at_s| send(&mut watch, room(number), text, false, at_s);
        assert!((0..100).all(|at_s| check(1, LINK, at_s) == ThrottleDecision::Pass));
        // Other messages in those rooms do not affect the link's count.
        assert_eq!(
            (check(2, "hi", 100), check(2, LINK, 100), check(3, "hi", 100)),
            (ThrottleDecision::Pass, ThrottleDecision::Pass, ThrottleDecision::Pass)
        );
        let ThrottleDecision::Count(requests) = check(3, LINK, 100) else { panic!("a repeated link is counted") };
        assert_eq!((&requests[0].rooms[..], &requests[0].fingerprint.host[..]), (&[room(2)][..], "evil.example"));
        assert_eq!(requests[1].fingerprint.hash, Fingerprint::ANY_LINK);
        assert_eq!(check(2, LINK, 100), ThrottleDecision::Pass, "the link is already in this room");
        assert_eq!(check(4, LINK, 101 + IDLE_RESET_S), ThrottleDecision::Pass, "after a pause");
    }

    #[test]
    fn refusals_are_cached_and_throttled_senders_are_always_counted() {
        let mut watch = SenderTracker::default();
        (1..3).for_each(|number| assert_eq!(send(&mut watch, room(number), LINK, false, 0), ThrottleDecision::Pass));
        let ThrottleDecision::Count(requests) = send(&mut watch, room(3), LINK, false, 0) else {
            panic!("a repeated link is counted")
        };
        let hashes: Vec<u64> = requests.iter().map(|requests| requests.fingerprint.hash).collect();
        watch.record_response(ANN, room(3), &hashes, Some(118), 0);
        assert_eq!(send(&mut watch, room(4), LINK, true, 1), ThrottleDecision::Refused(118));
        assert!(matches!(send(&mut watch, room(4), LINK, true, 9), ThrottleDecision::Count(_)));
        watch.record_response(ANN, room(4), &hashes, Some(118), 9);
        assert!(
            matches!(send(&mut watch, room(4), LINK, false, 9), ThrottleDecision::Count(_)),
            "an operator released it"
        );
        let ThrottleDecision::Count(requests) = send(&mut watch, room(4), "ok", true, 9) else {
            panic!("any message is counted")
        };
        assert_eq!(requests[0].fingerprint.hash, Fingerprint::ANYTHING);
        watch.record_response(ANN, room(4), &[Fingerprint::ANYTHING], Some(119), 20);
        let ThrottleDecision::Count(requests) = send(&mut watch, room(5), LINK, true, 21) else {
            panic!("the link is counted despite the cached refusal")
        };
        assert_eq!((&requests[0].fingerprint.host[..], requests.len()), ("evil.example", 3));
        watch.record_response(ANN, room(4), &[Fingerprint::ANYTHING], None, 9);
        assert_eq!(send(&mut watch, room(4), "ok", true, 9), ThrottleDecision::Pass);
    }

    #[test]
    fn sender_tracker_memory_is_bounded() {
        let (mut watch, link) = (SenderTracker::default(), Content::text_bytes(LINK));
        for number in 0..2 * MAX_SENDERS as u32 {
            let person = PersonId::from_bytes(*room(number + 1).as_bytes());
            watch.check(person, room(number), &link, false, 0);
            watch.check(person, room(number + 1), &link, false, 0);
        }
        assert!(watch.people.len() <= MAX_SENDERS && watch.multi_room_senders <= MAX_MULTI_ROOM_SENDERS);
        for number in 0..1_000 {
            send(&mut watch, room(number), &format!("https://evil.example/{number}"), false, 0);
        }
        assert!(watch.people[&ANN].recent.as_ref().unwrap().len() <= MAX_FINGERPRINTS);
    }
}
