//! Applies information barriers and contact rules to imported history. An imported member reads a room from its first
//! entry, and so must be allowed to communicate with every author, whether or not that author is a member.

use std::sync::Arc;

use hansard_domain::meta::compliance::policy::{Policy, Segments};
use hansard_domain::{Action, Meeting, Member, PersonId, Refusal, RoomId, Visibility, read};
use hansard_storage::{ShardRows, StoreError};

use super::history::has_file_restrictions;
use super::room_policy::{PolicyEpoch, PolicyTime, RoomPolicy};
use super::rules::Rules;
use super::segment_index::SegmentIndex;

/// Evaluates the policy for one call that imports into a room. Each check returns the policy's objection, if any. A
/// shard must have only one at a time.
pub(in crate::shard) struct ImportPolicy {
    rules: Arc<Rules>,
    room_policy: Arc<RoomPolicy>,
    epoch: PolicyEpoch,
    now: PolicyTime,
    room: RoomId,
    /// The authors that the call announces, who may not be in the rows yet.
    announced: SegmentIndex,
}

impl ImportPolicy {
    pub(in crate::shard) fn new(
        (rules, room_policy): (Arc<Rules>, Arc<RoomPolicy>),
        epoch: PolicyEpoch,
        now: PolicyTime,
        room: RoomId,
    ) -> Self {
        Self { rules, room_policy, epoch, now, room, announced: SegmentIndex::default() }
    }

    pub(in crate::shard) fn announce_author(&mut self, author: PersonId) {
        self.announced.insert(author);
    }

    /// Checks the two users of a DM.
    pub(in crate::shard) fn check_pair(
        &self,
        rows: &ShardRows,
        [actor, peer]: [PersonId; 2],
    ) -> Result<Option<Refusal>, StoreError> {
        let open = Action::CreateRoom { room: self.room, visibility: Visibility::Direct, peer: Some(peer) };
        let facts = read::facts(rows, actor, &open)?;
        self.room_policy.meeting(&self.rules, rows, self.epoch, (actor, &open), &facts, self.now).map(refusal_of)
    }

    /// Checks a new member against all authors and members. A user who passes counts as a member from now on.
    pub(in crate::shard) fn admit_member(
        &mut self,
        rows: &ShardRows,
        person: PersonId,
    ) -> Result<Option<Refusal>, StoreError> {
        let Some(policy) = self.rules.policy() else { return Ok(None) };
        let (rules, scope, now_us) = (&*self.rules, (&*policy, self.room), self.now.us);
        let found = match objection(&mut self.announced, rules, scope, person, now_us)? {
            None => rules.rosters.with(rows, (self.epoch.term, self.room), |roster| {
                objection(&mut roster.former, rules, scope, person, now_us)
            })?,
            found => found,
        };
        if found.is_some() {
            return Ok(found);
        }
        // The room's files were checked only against the members that it had at the time.
        if has_file_restrictions(rules, &policy, person)?
            && read::imported::room(rows, self.room)?.is_some_and(|imported| imported.messages > 0)
        {
            return Ok(Some(Refusal::FileBarred));
        }
        let entered = (&*policy, self.room, false);
        self.room_policy.check_entry(rules, rows, self.epoch, entered, person, self.now).map(refusal_of)
    }

    /// Checks an author against the current members. Until this value is dropped, users on the other side of a barrier
    /// cannot join the room, because they might get ahead of the author's entries.
    pub(in crate::shard) fn admit_author(
        &self,
        rows: &ShardRows,
        author: PersonId,
    ) -> Result<Option<Refusal>, StoreError> {
        let Some(policy) = self.rules.policy().filter(|policy| !policy.is_common(self.room)) else { return Ok(None) };
        let (rules, room) = (&*self.rules, self.room);
        let found = rules.rosters.with(rows, (self.epoch.term, room), |roster| {
            objection(&mut roster.current, rules, (&*policy, room), author, self.now.us)
        })?;
        if found.is_some() || read::membership(rows, room, author)?.as_ref().is_some_and(Member::is_current) {
            return Ok(found);
        }
        let own = rules.segments_of(&[author])?[0];
        self.room_policy.with(self.epoch, |cache| {
            let earlier = cache.imported_authors.map_or(Segments::NONE, |(_, segments)| segments);
            cache.imported_authors = Some((room, earlier.union(own)));
        });
        // The occupancy also covers the users whose joins are in flight.
        let barred = policy.separated_from(own);
        let members =
            self.room_policy.current_occupancy(rules, rows, self.epoch, room, |all| barred.intersects(all))?;
        Ok(barred.intersects(members).then_some(Refusal::KeptApart))
    }
}

impl Drop for ImportPolicy {
    fn drop(&mut self) {
        self.room_policy.lock().imported_authors = None;
    }
}

/// Returns the reason why `person` may not share a room with `others`, if there is one.
fn objection(
    others: &mut SegmentIndex,
    rules: &Rules,
    (policy, room): (&Policy, RoomId),
    person: PersonId,
    now_us: i64,
) -> Result<Option<Refusal>, StoreError> {
    if policy.is_common(room) {
        return Ok(None);
    }
    if others.has_others(rules, person, policy.separated_from(rules.segments_of(&[person])?[0]))? {
        return Ok(Some(Refusal::KeptApart));
    }
    Ok(others.needs_approval(rules, (policy, room), person, now_us)?.then_some(Refusal::ContactNeeded))
}

fn refusal_of(meeting: Meeting) -> Option<Refusal> {
    meeting.bars().then_some(if meeting == Meeting::Ask { Refusal::ContactNeeded } else { Refusal::KeptApart })
}
