//! Applies information barriers and contact rules to imported history. An imported member reads a room from its first
//! entry, and so must be allowed to communicate with every author, whether or not that author is a member.

use std::collections::BTreeMap;
use std::sync::Arc;

use hansard_domain::meta::compliance::policy::{Policy, Segments};
use hansard_domain::{Action, Meeting, Member, PersonId, Refusal, RoomId, Visibility, read};
use hansard_proto::import_fields::{Conversation, Participant};
use hansard_storage::{ShardRows, StoreError};

use super::history::{has_file_restrictions, may_read_history};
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

    /// Whether a new member of a public room may read what users have written in it.
    pub(in crate::shard) fn may_read_all(&self, rows: &ShardRows, person: PersonId) -> Result<bool, StoreError> {
        let Some(policy) = self.rules.policy() else { return Ok(true) };
        may_read_history(&self.rules, rows, (&policy, self.epoch.term, self.room), person, self.now.us)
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

/// What the policy would do to a conversation's participants, by their positions.
#[derive(Default)]
pub(crate) struct Prediction {
    pub(crate) refused_members: Vec<(usize, Refusal)>,
    pub(crate) refused_authors: Vec<(usize, Refusal)>,
    /// One author or admitted member for each set of segments.
    pub(crate) representatives: Vec<usize>,
}

/// Makes the checks of [`ImportPolicy`] without admitting anyone.
pub(in crate::shard) fn predict(
    rules: &Rules,
    rows: &ShardRows,
    (term, room, now_us): (u64, RoomId, i64),
    conversation: &Conversation,
) -> Result<Prediction, StoreError> {
    let mut prediction = Prediction::default();
    let Some(policy) = rules.policy() else { return Ok(prediction) };
    if let Some(pair) = conversation.pair() {
        let refusal = refusal_of(rules.may_meet(pair, now_us)?);
        prediction.refused_members.extend(refusal.into_iter().flat_map(|refusal| [(0, refusal), (1, refusal)]));
        return Ok(prediction);
    }
    // Only an imported room's members may show in the result.
    let history = read::imported::room(rows, room)?;
    let mut participants: Vec<(usize, Participant)> = conversation.participants.iter().copied().enumerate().collect();
    participants.sort_by_key(|(_, participant)| participant.is_silent);
    let (mut present, mut by_segments, scope) = (SegmentIndex::default(), BTreeMap::new(), (&*policy, room));
    participants.iter().filter(|(_, it)| !it.is_silent).for_each(|(_, author)| present.insert(author.person));
    for (position, Participant { person, role, is_silent }) in participants {
        let (mut by_members, mut by_former) = (None, None);
        if history.is_some() {
            (by_members, by_former) = rules.rosters.with(rows, (term, room), |roster| {
                let by_members = objection(&mut roster.current, rules, scope, person, now_us)?;
                Ok((by_members, objection(&mut roster.former, rules, scope, person, now_us)?))
            })?;
        }
        prediction.refused_authors.extend(by_members.filter(|_| !is_silent).map(|refusal| (position, refusal)));
        let own = rules.segments_of(&[person])?[0];
        let is_member = history.is_some() && read::membership(rows, room, person)?.is_some_and(|it| it.is_current());
        let mut refusal = None;
        if role.is_some() && !is_member {
            let has_files = history.is_some_and(|it| it.messages > 0) && has_file_restrictions(rules, &policy, person)?;
            let meets_customer =
                own.has_organisation() && (policy.is_common(room) || present.has_other_organisation(rules, own)?);
            refusal = objection(&mut present, rules, scope, person, now_us)?
                .or(by_former)
                .or(has_files.then_some(Refusal::FileBarred))
                .or(by_members)
                .or(meets_customer.then_some(Refusal::KeptApart));
        }
        prediction.refused_members.extend(refusal.map(|refusal| (position, refusal)));
        if !is_silent || (role.is_some() && refusal.is_none()) {
            present.insert(person);
            by_segments.entry(own).or_insert(position);
        }
    }
    prediction.representatives = by_segments.into_values().collect();
    Ok(prediction)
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
