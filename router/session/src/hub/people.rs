//! The members of a room, as far as this router has observed them. Only their presence is shown in the room.
//!
//! A person who acts in a room, or follows it live at any router, is a member at that seq; one entry ends the
//! membership. These observations arrive by several ways and in any order, so the highest seq wins.

use std::collections::BTreeMap;

use hansard_domain::PersonId;

/// What is known of a person in a room.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Standing {
    seq: u64,
    member: bool,
}

/// A room's observed members, each with the seq of the observation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct People {
    known: BTreeMap<PersonId, Standing>,
    /// How many members are remembered. With former members it is twice as many.
    most: usize,
    /// How many of them are out.
    out: usize,
}

impl People {
    /// Creates an empty set that tracks about `most` members.
    pub fn new(most: usize) -> Self {
        Self { known: BTreeMap::new(), most, out: 0 }
    }

    /// The person was a member at this seq. Returns whether that is news.
    pub fn is_in(&mut self, person: PersonId, seq: u64) -> bool {
        self.note(person, Standing { seq, member: true })
    }

    /// The person's membership ended with this seq. Returns whether that is news.
    pub(crate) fn is_out(&mut self, person: PersonId, seq: u64) -> bool {
        self.note(person, Standing { seq, member: false })
    }

    /// Records what an entry shows: its actor is a member, and the person in `ends` no longer is. People whose known
    /// membership changes are added to `changed`.
    pub fn saw(&mut self, seq: u64, actor: Option<PersonId>, ends: Option<PersonId>, changed: &mut Vec<PersonId>) {
        changed.extend(ends.filter(|person| self.is_out(*person, seq)));
        changed.extend(actor.filter(|actor| ends != Some(*actor) && self.is_in(*actor, seq)));
    }

    /// Whether the person is known to be a member.
    pub fn has(&self, person: PersonId) -> bool {
        self.known.get(&person).is_some_and(|known| known.member)
    }

    /// Whether the person's membership is known to have ended.
    pub(crate) fn has_lost(&self, person: PersonId) -> bool {
        self.out > 0 && self.known.get(&person).is_some_and(|known| !known.member)
    }

    /// The members.
    pub fn members(&self) -> impl Iterator<Item = PersonId> + '_ {
        self.known.iter().filter(|(_, known)| known.member).map(|(person, _)| *person)
    }

    /// The newest seq that shows the person to be a member.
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

    /// Evicts the people observed least recently, until `most` or slightly more remain.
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

    /// Records an observation. Returns whether the person's known membership changed.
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

    /// Whether one more person can be remembered. Members leave room for former ones, because in a room of any size
    /// those must be known in order to hear no more.
    fn make_room(&mut self, member: bool) -> bool {
        let is_full = member && self.known.len() - self.out >= self.most;
        !is_full && (self.known.len() < 2 * self.most || self.forget_one())
    }

    /// Evicts the former member who left earliest. Returns false if all tracked people are still members.
    fn forget_one(&mut self) -> bool {
        if self.out == 0 {
            return false;
        }
        let out = self.known.iter().filter(|(_, known)| !known.member);
        let Some(longest) = out.min_by_key(|(_, known)| known.seq).map(|(person, _)| *person) else { return false };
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
    fn the_newest_seq_holds_in_whatever_order_news_come() {
        let mut people = People::new(2);
        assert!(people.is_in(BOB, 3) && !people.is_in(BOB, 7));
        assert!(people.is_out(BOB, 9));
        assert!(!people.is_in(BOB, 7) && !people.is_in(BOB, 9), "from before the removal, but late");
        assert!(!people.has(BOB) && people.has_lost(BOB));
        assert!(people.is_in(BOB, 12), "invited again");
        people.is_out(BOB, 9);
        assert_eq!(people.member_at(BOB), Some(12));
    }

    #[test]
    fn members_are_bounded_and_leave_room_for_who_is_out() {
        let mut people = People::new(1);
        assert!(people.is_in(BOB, 1));
        assert!(!people.is_in(ANN, 2), "no more are remembered");
        people.is_out(ANN, 3);
        assert!(people.has_lost(ANN));
        people.is_out(EVE, 4);
        assert!(people.has(BOB) && people.has_lost(EVE) && !people.has_lost(ANN), "who left first gives way");
    }

    #[test]
    fn what_was_passed_over_may_have_ended_memberships() {
        let mut people = People::new(9);
        people.is_in(ANN, 1);
        people.is_in(BOB, 5);
        people.is_out(EVE, 2);
        let mut changed = Vec::new();
        people.passed_over(5, &mut changed);
        assert!(!people.has(ANN) && people.has(BOB) && changed == [ANN]);
        assert!(!people.is_in(EVE, 1), "that is over, whatever was passed over");
        let mut others = People::new(9);
        changed.clear();
        others.learn(&people, &mut changed);
        assert!(changed == [BOB] && others.has_lost(EVE));
    }
}
