//! Evaluates the policy for rooms and for users who want to enter them, on the replica that proposes.

use std::collections::{HashMap, HashSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use hansard_domain::level::TWO_PERSON_RULE;
use hansard_domain::meta::compliance::policy::{Policy, Segments, Zone};
use hansard_domain::read::branches::governed_as;
use hansard_domain::{Action, LoadedFacts, Meeting, Member, PersonId, RoomId, Visibility};
use hansard_policy::rules::can_discover_public_room;
use hansard_storage::{ShardRows, StoreError};
use tokio::time::Instant;

use super::entrants::Entrants;
use super::history::{has_file_restrictions, may_read_history, may_read_shared_history};
use super::rosters::Roster;
use super::rules::Rules;

/// The maximum number of rooms per cache, at about 100 bytes each. On overflow the cache is cleared.
const MAX_CACHED_ROOMS: usize = 65_536;
/// After this long, a user who was admitted to a room is either in its rows or never will be.
pub(in crate::shard) const SETTLE_TIME: Duration = Duration::from_secs(15);

/// A leader's term and the policy version. Cached decisions are valid within one epoch only.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(in crate::shard) struct PolicyEpoch {
    pub(in crate::shard) term: u64,
    pub(in crate::shard) policy_version: u64,
}

/// The time and the feature level at which rules are evaluated.
#[derive(Clone, Copy, Debug)]
pub(in crate::shard) struct PolicyTime {
    pub(in crate::shard) us: i64,
    pub(in crate::shard) level: u64,
}

/// One shard's cache of policy evaluations for the current [`PolicyEpoch`].
#[derive(Default)]
pub(in crate::shard) struct RoomPolicy(Mutex<RoomPolicyState>);

#[derive(Default)]
pub(super) struct RoomPolicyState {
    epoch: PolicyEpoch,
    /// Whether all rooms have been checked, and none has a member whom the policy excludes.
    all_compliant: bool,
    /// The rooms known to be compliant, until `all_compliant` is set.
    compliant: HashSet<RoomId>,
    /// Whether this node has caught up with `meta`, and so knows everything that earlier leaders knew.
    has_caught_up: bool,
    occupancies: HashMap<RoomId, Occupancy>,
    /// Each room's recently admitted users, and the time of the last admission.
    entrants: HashMap<RoomId, (Arc<Mutex<Entrants>>, Instant)>,
    /// When rooms without a recent admission were last removed from `entrants`.
    pruned: Option<Instant>,
    /// Counts the changes to users' segments.
    segment_changes: u64,
    /// The room that an import is writing to, and the segments of the authors in flight who are not its members.
    pub(super) imported_authors: Option<(RoomId, Segments)>,
}

impl RoomPolicyState {
    /// Records an admission to a room, and returns the entrants to which the caller adds the user.
    fn record_admission(&mut self, room: RoomId, now: Instant) -> Arc<Mutex<Entrants>> {
        if self.pruned.is_none_or(|at| at.elapsed() > SETTLE_TIME) {
            self.entrants.retain(|_, (_, last)| last.elapsed() <= SETTLE_TIME);
            self.pruned = Some(now);
        }
        if self.entrants.len() >= MAX_CACHED_ROOMS {
            self.entrants.clear();
        }
        let (entrants, last) = self.entrants.entry(room).or_insert_with(|| (Arc::default(), now));
        *last = now;
        entrants.clone()
    }
}

/// The union of the segments of a room's members. It may include former members, but misses no current member.
#[derive(Clone, Copy)]
struct Occupancy {
    segments: Segments,
    /// When a user was last admitted, or else when the value was read.
    grown: Instant,
    /// Whether users have changed segments since the read, so that `segments` may be incomplete and must be read again.
    is_stale: bool,
}

impl RoomPolicy {
    /// Whether the room is known to have no member whom the policy excludes.
    pub(in crate::shard) fn is_compliant(&self, epoch: PolicyEpoch, room: RoomId) -> bool {
        epoch.policy_version == 0 || self.with(epoch, |cache| cache.all_compliant || cache.compliant.contains(&room))
    }

    /// Records that the room was checked, and that all excluded members have left.
    pub(in crate::shard) fn mark_compliant(&self, epoch: PolicyEpoch, room: RoomId) {
        self.with(epoch, |cache| {
            if cache.compliant.len() >= MAX_CACHED_ROOMS {
                cache.compliant.clear();
            }
            cache.compliant.insert(room);
        });
    }

    pub(in crate::shard) fn mark_all_compliant(&self, epoch: PolicyEpoch) {
        self.with(epoch, |cache| (cache.all_compliant, cache.compliant) = (true, HashSet::new()));
    }

    pub(in crate::shard) fn has_caught_up(&self, epoch: PolicyEpoch) -> bool {
        self.with(epoch, |cache| cache.has_caught_up)
    }

    pub(in crate::shard) fn mark_caught_up(&self, epoch: PolicyEpoch) {
        self.with(epoch, |cache| cache.has_caught_up = true);
    }

    /// Invalidates the cached occupancies after users have changed segments. Occupancies that grew recently are only
    /// marked stale, because a newly admitted user may not be in the rows yet and must still count.
    pub(in crate::shard) fn invalidate_occupancy(&self) {
        let mut cache = self.lock();
        cache.segment_changes += 1;
        cache.occupancies.retain(|_, occupancy| occupancy.grown.elapsed() <= SETTLE_TIME);
        cache.occupancies.values_mut().for_each(|occupancy| occupancy.is_stale = true);
    }

    /// Returns the policy's decision on whether the users that an action would bring together may communicate.
    pub(in crate::shard) fn meeting(
        &self,
        rules: &Rules,
        rows: &ShardRows,
        epoch: PolicyEpoch,
        (actor, action): (PersonId, &Action),
        facts: &LoadedFacts,
        now: PolicyTime,
    ) -> Result<Meeting, StoreError> {
        let Some(policy) = rules.policy() else { return Ok(Meeting::Free) };
        let is_member = facts.actor.as_ref().is_some_and(Member::is_current);
        let is_public = facts.room.as_ref().is_some_and(|state| state.visibility == Visibility::Public);
        match *action {
            Action::CreateRoom { room, peer: Some(peer), .. } => {
                let meeting = rules.may_meet([actor, peer], now.us)?;
                if !meeting.bars() {
                    // A DM that the policy had emptied has no members until now, so both users count as entering.
                    for person in [actor, peer] {
                        self.admit_unless_barred(rules, rows, epoch, room, person, Segments::NONE)?;
                    }
                }
                Ok(meeting)
            }
            Action::Invite { room, person, .. } if is_member => {
                let meeting = rules.may_meet([actor, person], now.us)?;
                if meeting.bars() && !rules.may_share(room, [actor, person], now.us)? {
                    return Ok(meeting);
                }
                let entering = self.check_entry(rules, rows, epoch, (&policy, room, is_public), person, now)?;
                let is_decided = entering.bars() || meeting == Meeting::Free;
                let has_history = !is_decided && rules.is_approved_for_history(room, person, now.us)?;
                Ok(if is_decided || has_history { entering } else { Meeting::Contact })
            }
            Action::AddByGroup { room, person, .. } => {
                self.check_entry(rules, rows, epoch, (&policy, room, is_public), person, now)
            }
            Action::Join { room }
                if !is_member && facts.actor.as_ref().is_some_and(|member| member.invited.is_some()) =>
            {
                self.check_entry(rules, rows, epoch, (&policy, room, is_public), actor, now)
            }
            Action::Join { room } if !is_member && is_public => {
                match rules.segments_of(&[actor])?[0].has(Zone::Outside) {
                    true => Ok(Meeting::Never),
                    false => self.check_entry(rules, rows, epoch, (&policy, room, true), actor, now),
                }
            }
            Action::CreateBranch { room, .. } => {
                self.admit_unless_barred(rules, rows, epoch, room, actor, Segments::NONE).map(|_| Meeting::Free)
            }
            Action::JoinBranch { room, .. } if !is_member => {
                // Users who join a branch later can read its history, as in a public room. A user with file
                // restrictions may not, because in the origin their presence would have kept some files out.
                match self.check_entry(rules, rows, epoch, (&policy, room, true), actor, now)? {
                    Meeting::Free if has_file_restrictions(rules, &policy, actor)? => Ok(Meeting::FromNow),
                    meeting => Ok(meeting),
                }
            }
            _ => match action.place().filter(|_| !is_member && is_public) {
                Some(room) => {
                    let open = self.is_discoverable(rules, rows, epoch, (&policy, room), actor)?;
                    Ok(if open { Meeting::Free } else { Meeting::Never })
                }
                _ => Ok(Meeting::Free),
            },
        }
    }

    /// Decides whether the policy lets `person` join the room's members, and whether they may read its history.
    pub(super) fn check_entry(
        &self,
        rules: &Rules,
        rows: &ShardRows,
        epoch: PolicyEpoch,
        (policy, room, is_public): (&Policy, RoomId, bool),
        person: PersonId,
        now: PolicyTime,
    ) -> Result<Meeting, StoreError> {
        let own = rules.segments_of(&[person])?[0];
        let (barred, governed_as) = (policy.separated_from(own), governed_as(rows, room)?);
        if !policy.is_common(governed_as)
            && barred.intersects(self.current_occupancy(rules, rows, epoch, room, |all| barred.intersects(all))?)
        {
            return Ok(Meeting::Never);
        }
        // A common room is exempt from all checks between its members, so it would bring customers together.
        let has_others = |roster: &mut Roster| roster.current.has_other_organisation(rules, own);
        if own.has_organisation()
            && (policy.is_common(governed_as) || rules.rosters.with(rows, (epoch.term, room), has_others)?)
        {
            return Ok(Meeting::Never);
        }
        // Usually no member needs an approved contact, so the members are read only if one might.
        let may_need_approval =
            policy.needs_contact_with(own).intersects(self.member_segments(rules, rows, epoch, room)?);
        let members = |roster: &mut Roster| roster.current.needs_approval(rules, (policy, governed_as), person, now.us);
        let entrants = || self.entrants_need_approval(rules, epoch, (policy, room, governed_as), person, now.us);
        // Entrants are checked first, so that an entrant whose period ends meanwhile is found among the members.
        if entrants()?
            || (may_need_approval
                && !policy.is_common(governed_as)
                && rules.rosters.with(rows, (epoch.term, room), members)?)
        {
            return Ok(Meeting::Ask);
        }
        if !self.try_admit(rules, rows, epoch, (policy, room), person)? {
            return Ok(Meeting::Never);
        }
        // Check again, because another user may have been admitted concurrently.
        if entrants()? {
            return Ok(Meeting::Ask);
        }
        let history = (policy, epoch.term, room);
        if !is_public && may_read_shared_history(rules, rows, history, person, now.us)? {
            return Ok(Meeting::FromStart);
        }
        let all = !is_public || now.level < TWO_PERSON_RULE || may_read_history(rules, rows, history, person, now.us)?;
        Ok(if all { Meeting::Free } else { Meeting::FromNow })
    }

    /// Whether `person` lacks an approval that is needed to share the room with a recently admitted user.
    fn entrants_need_approval(
        &self,
        rules: &Rules,
        epoch: PolicyEpoch,
        (policy, room, governed_as): (&Policy, RoomId, RoomId),
        person: PersonId,
        now_us: i64,
    ) -> Result<bool, StoreError> {
        let shared = self.with(epoch, |cache| cache.entrants.get(&room).map(|(entrants, _)| entrants.clone()));
        let Some(shared) = shared.filter(|_| !policy.is_common(governed_as)) else { return Ok(false) };
        let mut entrants = shared.lock().expect("lock not poisoned");
        entrants.unexpired().needs_approval(rules, (policy, governed_as), person, now_us)
    }

    /// Whether a non-member can find a public room, which requires that no barrier separates them from a member.
    /// External users cannot find any public room.
    pub(in crate::shard) fn is_discoverable(
        &self,
        rules: &Rules,
        rows: &ShardRows,
        epoch: PolicyEpoch,
        (policy, room): (&Policy, RoomId),
        person: PersonId,
    ) -> Result<bool, StoreError> {
        let segments = rules.segments_of(&[person])?[0];
        if segments.has(Zone::Outside) {
            return Ok(false);
        }
        if policy.is_common(room) || policy.separated_from(segments).is_empty() {
            return Ok(true);
        }
        let hides = |all| !can_discover_public_room(policy, segments, all);
        Ok(!hides(self.current_occupancy(rules, rows, epoch, room, hides)?))
    }

    /// Admits `person` unless a barrier separates them from a member. They count as a member from then on, so that two
    /// users who must not communicate cannot be admitted concurrently.
    fn try_admit(
        &self,
        rules: &Rules,
        rows: &ShardRows,
        epoch: PolicyEpoch,
        (policy, room): (&Policy, RoomId),
        person: PersonId,
    ) -> Result<bool, StoreError> {
        let barred = match policy.is_common(governed_as(rows, room)?) {
            true => Segments::NONE,
            false => policy.separated_from(rules.segments_of(&[person])?[0]),
        };
        self.admit_unless_barred(rules, rows, epoch, room, person, barred)
    }

    /// Like `try_admit`, with the segments that the user must not communicate with given as `barred`.
    fn admit_unless_barred(
        &self,
        rules: &Rules,
        rows: &ShardRows,
        epoch: PolicyEpoch,
        room: RoomId,
        person: PersonId,
        barred: Segments,
    ) -> Result<bool, StoreError> {
        let segments = rules.segments_of(&[person])?[0];
        loop {
            self.current_occupancy(rules, rows, epoch, room, |all| barred.intersects(all))?;
            let admission = self.with(epoch, |cache| {
                // If the occupancy was evicted or went stale meanwhile, the loop reads it again.
                let occupancy = cache.occupancies.get_mut(&room).filter(|occupancy| !occupancy.is_stale)?;
                let is_importing = |(id, authors): (RoomId, Segments)| id == room && barred.intersects(authors);
                if barred.intersects(occupancy.segments) || cache.imported_authors.is_some_and(is_importing) {
                    return Some(None);
                }
                let now = Instant::now();
                *occupancy = Occupancy { segments: occupancy.segments.union(segments), grown: now, is_stale: false };
                Some(Some(cache.record_admission(room, now)))
            });
            let Some(admission) = admission else { continue };
            let Some(entrants) = admission else { return Ok(false) };
            entrants.lock().expect("lock not poisoned").admit(person, SETTLE_TIME);
            return Ok(true);
        }
    }

    /// Returns the union of the segments of a room's members. If `matters` accepts the cached value and it has not
    /// grown recently, the value is read again, since a member may have left.
    pub(in crate::shard) fn current_occupancy(
        &self,
        rules: &Rules,
        rows: &ShardRows,
        epoch: PolicyEpoch,
        room: RoomId,
        matters: impl Fn(Segments) -> bool,
    ) -> Result<Segments, StoreError> {
        let known = self.occupancy(rules, rows, epoch, room)?;
        if !matters(known.segments) || known.grown.elapsed() <= SETTLE_TIME {
            return Ok(known.segments);
        }
        self.with(epoch, |cache| {
            // Evict the cached value, unless a user was admitted meanwhile.
            if cache.occupancies.get(&room).is_some_and(|occupancy| occupancy.grown == known.grown) {
                cache.occupancies.remove(&room);
            }
        });
        Ok(self.occupancy(rules, rows, epoch, room)?.segments)
    }

    /// Returns the union of the segments of a room's members, which may include former members.
    pub(in crate::shard) fn member_segments(
        &self,
        rules: &Rules,
        rows: &ShardRows,
        epoch: PolicyEpoch,
        room: RoomId,
    ) -> Result<Segments, StoreError> {
        self.occupancy(rules, rows, epoch, room).map(|occupancy| occupancy.segments)
    }

    /// Returns the room's occupancy, from the cache or else from the rows. It may include former members.
    fn occupancy(
        &self,
        rules: &Rules,
        rows: &ShardRows,
        epoch: PolicyEpoch,
        room: RoomId,
    ) -> Result<Occupancy, StoreError> {
        let (known, segment_changes) =
            self.with(epoch, |cache| (cache.occupancies.get(&room).copied(), cache.segment_changes));
        if let Some(known) = known.filter(|known| !known.is_stale) {
            return Ok(known);
        }
        let segments = rules.rosters.with(rows, (epoch.term, room), |roster| roster.current.union(rules))?;
        let found = Occupancy { segments, grown: Instant::now(), is_stale: false };
        Ok(self.with(epoch, |cache| {
            if cache.occupancies.len() >= MAX_CACHED_ROOMS {
                cache.occupancies.clear();
            }
            let occupancy = cache.occupancies.entry(room).or_insert(found);
            // Merge rather than replace, so that users admitted concurrently still count.
            occupancy.segments = occupancy.segments.union(segments);
            // If users changed segments during the read, the result may be incomplete.
            occupancy.is_stale = cache.segment_changes != segment_changes;
            *occupancy
        }))
    }

    /// Whether an external user is in the room, for the banner that its members see. A follower is not notified of
    /// admissions, so it re-reads the rows periodically.
    pub(in crate::shard) fn has_outsiders(
        &self,
        rules: &Rules,
        rows: &ShardRows,
        (epoch, leads): (PolicyEpoch, bool),
        room: RoomId,
    ) -> Result<bool, StoreError> {
        if epoch.policy_version == 0 {
            return Ok(false);
        }
        let matters = |all: Segments| !leads || all.has(Zone::Outside);
        Ok(self.current_occupancy(rules, rows, epoch, room, matters)?.has(Zone::Outside))
    }

    pub(super) fn with<T>(&self, epoch: PolicyEpoch, work: impl FnOnce(&mut RoomPolicyState) -> T) -> T {
        let mut cache = self.lock();
        if cache.epoch != epoch {
            *cache = RoomPolicyState { epoch, ..RoomPolicyState::default() };
        }
        work(&mut cache)
    }

    pub(super) fn lock(&self) -> MutexGuard<'_, RoomPolicyState> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use hansard_domain::ShardId;
    use hansard_domain::meta::compliance::policy::{Effect, PolicySpec, Rule, Segment};

    use super::*;
    use crate::raft::test_store::{Kind, TestStore};

    #[test]
    fn barrier_blocks_concurrent_admission_of_both_sides() {
        let [one, other] = [1, 2].map(|number| PersonId::from_bytes([number; 16]));
        let sides = [Segments::of(0), Segments::of(1)];
        let rules = vec![Rule { name: "wall".into(), effect: Effect::Barrier, between: sides, note: String::new() }];
        let segments = ["one", "other"].map(|name| Segment { name: name.into(), ..Segment::default() }).into();
        let policy = Policy::new(PolicySpec { segments, rules, ..PolicySpec::default() }).expect("a policy");
        let backing = TestStore::new(Kind::Simulated);
        let store = backing.open();
        let rows = store.shard(ShardId::from_bytes([7; 16])).expect("a shard").rows();
        let rules = Rules::of(store, policy.clone(), [(one, sides[0]), (other, sides[1])]);
        let (room_policy, room) = (RoomPolicy::default(), RoomId::from_bytes([9; 16]));
        let enters = |term, person| {
            room_policy
                .try_admit(&rules, &rows, PolicyEpoch { term, policy_version: 1 }, (&policy, room), person)
                .expect("rows are read")
        };
        assert!(enters(1, one) && enters(1, one));
        assert!(!enters(1, other), "the first user counts before reaching the rows");
        room_policy.invalidate_occupancy();
        assert!(!enters(1, other), "the admission survives a segment change");
        assert!(enters(2, other), "the next leader has the new members' rows");
        assert!(!enters(2, one));
    }

    #[test]
    fn room_exempt_from_barriers_counts_admitted_user_as_member_immediately() {
        let [one, guest] = [1, 2].map(|number| PersonId::from_bytes([number; 16]));
        let (room, outside) = (RoomId::from_bytes([9; 16]), Segments::zone(Zone::Outside));
        let policy = Policy::new(PolicySpec { common_rooms: vec![room], ..PolicySpec::default() }).expect("a policy");
        let backing = TestStore::new(Kind::Simulated);
        let store = backing.open();
        let rows = store.shard(ShardId::from_bytes([7; 16])).expect("a shard").rows();
        let rules = Rules::of(store, policy.clone(), [(one, Segments::zone(Zone::Inside)), (guest, outside)]);
        let (room_policy, epoch) = (RoomPolicy::default(), PolicyEpoch { term: 1, policy_version: 1 });
        let is_outside =
            || room_policy.member_segments(&rules, &rows, epoch, room).expect("rows are read").intersects(outside);
        assert!(!is_outside());
        assert!(room_policy.try_admit(&rules, &rows, epoch, (&policy, room), guest).expect("rows are read"));
        assert!(is_outside(), "file and content rules for external users apply immediately");
    }
}
