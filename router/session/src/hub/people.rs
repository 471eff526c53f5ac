//! The members of a room, as far as this router has observed them. Only their presence is shown in the room.
//!
//! A user who acts in a room, or follows it live at any router, is a member at that seq. A single entry ends the
//! membership. These observations arrive by several routes and in any order, so the highest seq wins.

use std::collections::BTreeMap;

use hansard_domain::PersonId;

/// A user's last observed membership state in a room.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Observation {
    seq: u64,
    member: bool,
}

/// A room's observed members, each with the seq of the observation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct People {
    known: BTreeMap<PersonId, Observation>,
    /// The maximum number of members tracked. The limit including former members is twice this number.
    capacity: usize,
    former_count: usize,
}

impl People {
    pub fn new(capacity: usize) -> Self {
        Self { known: BTreeMap::new(), capacity, former_count: 0 }
    }

    /// Records that the user was a member at `seq`. Returns whether the user's known membership changed.
    pub fn record_member(&mut self, person: PersonId, seq: u64) -> bool {
        self.record(person, Observation { seq, member: true })
    }

    /// Records that the user's membership ended at `seq`. Returns whether the user's known membership changed.
    pub(crate) fn record_departure(&mut self, person: PersonId, seq: u64) -> bool {
        self.record(person, Observation { seq, member: false })
    }

    /// Records what an entry shows: its actor is a member, and the user in `ends` no longer is. Users whose known
    /// membership changes are added to `changed`.
    pub fn observe_entry(
        &mut self,
        seq: u64,
        actor: Option<PersonId>,
        ends: Option<PersonId>,
        changed: &mut Vec<PersonId>,
    ) {
        changed.extend(ends.filter(|person| self.record_departure(*person, seq)));
        changed.extend(actor.filter(|actor| ends != Some(*actor) && self.record_member(*actor, seq)));
    }

    pub fn is_member(&self, person: PersonId) -> bool {
        self.known.get(&person).is_some_and(|known| known.member)
    }

    pub(crate) fn is_former_member(&self, person: PersonId) -> bool {
        self.former_count > 0 && self.known.get(&person).is_some_and(|known| !known.member)
    }

    pub fn members(&self) -> impl Iterator<Item = PersonId> + '_ {
        self.known.iter().filter(|(_, known)| known.member).map(|(person, _)| *person)
    }

    /// Returns the newest seq at which the user was observed as a member.
    pub(crate) fn member_at(&self, person: PersonId) -> Option<u64> {
        self.known.get(&person).filter(|known| known.member).map(|known| known.seq)
    }

    /// Records that entries up to `to` were skipped. They may have ended any membership observed earlier.
    pub(crate) fn skip_to(&mut self, to: u64, changed: &mut Vec<PersonId>) {
        self.known.retain(|person, known| {
            let holds = known.seq >= to || !known.member;
            changed.extend((!holds).then_some(*person));
            holds
        });
    }

    /// Evicts the users observed least recently, until `capacity` or slightly more remain.
    pub(crate) fn keep_newest(&mut self, capacity: usize) {
        let Some(excess) = self.known.len().checked_sub(capacity).filter(|excess| *excess > 0) else { return };
        let mut seqs: Vec<u64> = self.known.values().map(|known| known.seq).collect();
        let (_, oldest_kept, _) = seqs.select_nth_unstable(excess);
        let oldest_kept = *oldest_kept;
        self.known.retain(|_, known| known.seq >= oldest_kept);
        self.former_count = self.known.values().filter(|known| !known.member).count();
    }

    pub(crate) fn merge(&mut self, others: &Self, changed: &mut Vec<PersonId>) {
        let updates = others.known.iter().filter(|(person, observation)| self.record(**person, **observation));
        changed.extend(updates.map(|(person, _)| *person));
    }

    /// Records an observation. Returns whether the user's known membership changed.
    fn record(&mut self, person: PersonId, now: Observation) -> bool {
        let mut was_member = false;
        if let Some(known) = self.known.get_mut(&person) {
            // At the same seq, an observed end of membership wins: that entry ended it.
            if (known.seq, !known.member) >= (now.seq, !now.member) {
                return false;
            }
            was_member = known.member;
            self.former_count -= usize::from(!was_member);
            *known = now;
        } else if self.make_room(now.member) {
            self.known.insert(person, now);
        } else {
            return false;
        }
        self.former_count += usize::from(!now.member);
        now.member != was_member
    }

    /// Makes space for one more user, and returns whether there is any. Half of the space is reserved for former
    /// members: even in the largest room, they must be tracked so that they stop receiving soft events.
    fn make_room(&mut self, member: bool) -> bool {
        let is_full = member && self.known.len() - self.former_count >= self.capacity;
        !is_full && (self.known.len() < 2 * self.capacity || self.evict_former_member())
    }

    /// Evicts the former member who left earliest. Returns false if all tracked users are still members.
    fn evict_former_member(&mut self) -> bool {
        if self.former_count == 0 {
            return false;
        }
        let former = self.known.iter().filter(|(_, known)| !known.member);
        let Some(longest) = former.min_by_key(|(_, known)| known.seq).map(|(person, _)| *person) else { return false };
        self.known.remove(&longest);
        self.former_count -= 1;
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ANN: PersonId = PersonId::from_bytes([1; 16]);
    const BOB: PersonId = PersonId::from_bytes([2; 16]);
    const EVE: PersonId = PersonId::from_bytes([3; 16]);

    #[test]
    fn membership_at_highest_seq_wins_regardless_of_arrival_order() {
        let mut people = People::new(2);
        assert!(people.record_member(BOB, 3) && !people.record_member(BOB, 7));
        assert!(people.record_departure(BOB, 9));
        assert!(
            !people.record_member(BOB, 7) && !people.record_member(BOB, 9),
            "late observations from before the removal are ignored"
        );
        assert!(!people.is_member(BOB) && people.is_former_member(BOB));
        assert!(people.record_member(BOB, 12), "invited again");
        people.record_departure(BOB, 9);
        assert_eq!(people.member_at(BOB), Some(12));
    }

    #[test]
    fn member_limit_reserves_space_for_former_members() {
        let mut people = People::new(1);
        assert!(people.record_member(BOB, 1));
        assert!(!people.record_member(ANN, 2), "the member limit is reached");
        people.record_departure(ANN, 3);
        assert!(people.is_former_member(ANN));
        people.record_departure(EVE, 4);
        assert!(
            people.is_member(BOB) && people.is_former_member(EVE) && !people.is_former_member(ANN),
            "the earliest former member is evicted"
        );
    }

    #[test]
    fn skipped_entries_invalidate_earlier_memberships() {
        let mut people = People::new(9);
        people.record_member(ANN, 1);
        people.record_member(BOB, 5);
        people.record_departure(EVE, 2);
        let mut changed = Vec::new();
        people.skip_to(5, &mut changed);
        assert!(!people.is_member(ANN) && people.is_member(BOB) && changed == [ANN]);
        assert!(!people.record_member(EVE, 1), "a known departure survives skipped entries");
        let mut others = People::new(9);
        changed.clear();
        others.merge(&people, &mut changed);
        assert!(changed == [BOB] && others.is_former_member(EVE));
    }
}
