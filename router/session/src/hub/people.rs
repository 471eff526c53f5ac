//! The members of a room, as far as this router has observed them. Only their presence is shown in the room.
//!
//! A user who acts in a room, or follows it live at any router, is a member at that seq. A single entry ends the
//! membership. These observations arrive by several routes and in any order, so the highest seq wins.

use std::collections::BTreeMap;

use hansard_domain::PersonId;

/// A user's last observed membership state in a room.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Standing {
    seq: u64,
    member: bool,
}

/// A room's observed members, each with the seq of the observation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct People {
    known: BTreeMap<PersonId, Standing>,
    /// The maximum number of members tracked. The limit including former members is twice this number.
    most: usize,
    /// The number of former members in `known`.
    out: usize,
}

impl People {
    /// Creates an empty set that tracks about `capacity` members.
    pub fn new(most: usize) -> Self {
        Self { known: BTreeMap::new(), most, out: 0 }
    }

    /// Records that the user was a member at `seq`. Returns whether the user's known membership changed.
    pub fn is_in(&mut self, person: PersonId, seq: u64) -> bool {
        self.note(person, Standing { seq, member: true })
    }

    /// Records that the user's membership ended at `seq`. Returns whether the user's known membership changed.
    pub(crate) fn is_out(&mut self, person: PersonId, seq: u64) -> bool {
        self.note(person, Standing { seq, member: false })
    }

    /// Records what an entry shows: its actor is a member, and the user in `ends` no longer is. Users whose known
    /// membership changes are added to `changed`.
    pub fn saw(&mut self, seq: u64, actor: Option<PersonId>, ends: Option<PersonId>, changed: &mut Vec<PersonId>) {
        changed.extend(ends.filter(|person| self.is_out(*person, seq)));
        changed.extend(actor.filter(|actor| ends != Some(*actor) && self.is_in(*actor, seq)));
    }

    /// Whether the user is known to be a member.
    pub fn has(&self, person: PersonId) -> bool {
        self.known.get(&person).is_some_and(|known| known.member)
    }

    /// Whether the user's membership is known to have ended.
    pub(crate) fn has_lost(&self, person: PersonId) -> bool {
        self.out > 0 && self.known.get(&person).is_some_and(|known| !known.member)
    }

    pub fn members(&self) -> impl Iterator<Item = PersonId> + '_ {
        self.known.iter().filter(|(_, known)| known.member).map(|(person, _)| *person)
    }

    /// Returns the newest seq at which the user was observed as a member.
    pub(crate) fn member_at(&self, person: PersonId) -> Option<u64> {
        self.known.get(&person).filter(|known| known.member).map(|known| known.seq)
    }

    /// Records that entries up to `to` were skipped. They may have ended any membership observed earlier.
    pub(crate) fn passed_over(&mut self, to: u64, changed: &mut Vec<PersonId>) {
        self.known.retain(|person, known| {
            let holds = known.seq >= to || !known.member;
            changed.extend((!holds).then_some(*person));
            holds
        });
    }

    /// Evicts the users observed least recently, until `capacity` or slightly more remain.
    pub(crate) fn keep_newest(&mut self, most: usize) {
        let Some(beyond) = self.known.len().checked_sub(most).filter(|beyond| *beyond > 0) else { return };
        let mut seqs: Vec<u64> = self.known.values().map(|known| known.seq).collect();
        let (_, oldest_kept, _) = seqs.select_nth_unstable(beyond);
        let oldest_kept = *oldest_kept;
        self.known.retain(|_, known| known.seq >= oldest_kept);
        self.out = self.known.values().filter(|known| !known.member).count();
    }

    /// Merges in the observations of another set.
    pub(crate) fn learn(&mut self, others: &Self, changed: &mut Vec<PersonId>) {
        let news = others.known.iter().filter(|(person, standing)| self.note(**person, **standing));
        changed.extend(news.map(|(person, _)| *person));
    }

    /// Records an observation. Returns whether the user's known membership changed.
    fn note(&mut self, person: PersonId, now: Standing) -> bool {
        let mut was_member = false;
        if let Some(known) = self.known.get_mut(&person) {
            // At the same seq, an observed end of membership wins: that entry ended it.
            if (known.seq, !known.member) >= (now.seq, !now.member) {
                return false;
            }
            was_member = known.member;
            self.out -= usize::from(!was_member);
            *known = now;
        } else if self.make_room(now.member) {
            self.known.insert(person, now);
        } else {
            return false;
        }
        self.out += usize::from(!now.member);
        now.member != was_member
    }

    /// Makes space for one more user, and returns whether there is any. Half of the space is reserved for former
    /// members: even in the largest room, they must be tracked so that they stop receiving soft events.
    fn make_room(&mut self, member: bool) -> bool {
        let is_full = member && self.known.len() - self.out >= self.most;
        !is_full && (self.known.len() < 2 * self.most || self.forget_one())
    }

    /// Evicts the former member who left earliest. Returns false if all tracked users are still members.
    fn forget_one(&mut self) -> bool {
        if self.out == 0 {
            return false;
        }
        let former = self.known.iter().filter(|(_, known)| !known.member);
        let Some(longest) = former.min_by_key(|(_, known)| known.seq).map(|(person, _)| *person) else { return false };
        self.known.remove(&longest);
        self.out -= 1;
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
    fn highest_seq_wins_regardless_of_arrival_order() {
        let mut people = People::new(2);
        assert!(people.is_in(BOB, 3) && !people.is_in(BOB, 7));
        assert!(people.is_out(BOB, 9));
        assert!(!people.is_in(BOB, 7) && !people.is_in(BOB, 9), "late observations from before the removal are ignored");
        assert!(!people.has(BOB) && people.has_lost(BOB));
        assert!(people.is_in(BOB, 12), "invited again");
        people.is_out(BOB, 9);
        assert_eq!(people.member_at(BOB), Some(12));
    }

    #[test]
    fn member_limit_reserves_space_for_former_members() {
        let mut people = People::new(1);
        assert!(people.is_in(BOB, 1));
        assert!(!people.is_in(ANN, 2), "the member limit is reached");
        people.is_out(ANN, 3);
        assert!(people.has_lost(ANN));
        people.is_out(EVE, 4);
        assert!(people.has(BOB) && people.has_lost(EVE) && !people.has_lost(ANN), "the earliest former member is evicted");
    }

    #[test]
    fn skipped_entries_invalidate_earlier_memberships() {
        let mut people = People::new(9);
        people.is_in(ANN, 1);
        people.is_in(BOB, 5);
        people.is_out(EVE, 2);
        let mut changed = Vec::new();
        people.passed_over(5, &mut changed);
        assert!(!people.has(ANN) && people.has(BOB) && changed == [ANN]);
        assert!(!people.is_in(EVE, 1), "a known departure survives skipped entries");
        let mut others = People::new(9);
        changed.clear();
        others.learn(&people, &mut changed);
        assert!(changed == [BOB] && others.has_lost(EVE));
    }
}
