//! Enforces the policy in a shard by removing users from rooms whose members they may not communicate with. Each
//! removal is an ordinary entry.
//!
//! After a policy or leader change, all rooms are checked one by one. A room that is written to before its turn is
//! checked first, so that no new message crosses a barrier. When only some users' segments have changed, their rooms
//! are checked immediately, and again later to catch joins that were in flight.

use std::collections::VecDeque;
use std::time::Duration;

use futures_util::{StreamExt, stream};
use hansard_domain::limits::MAX_PAGE;
use hansard_domain::{Action, Content, Member, Outcome, PersonId, Refusal, RoomId, RuleId, Visibility, read};
use hansard_storage::{ShardRows, StoreError};
use tokio::sync::broadcast::error::RecvError;
use tokio::time::Instant;

use crate::shard::error::{ProposeError, UNREADABLE, unreadable};
use crate::shard::handle::ShardHandle;
use crate::shard::policy::exclusions::excluded_members;
use crate::shard::policy::room_policy::{PolicyEpoch, SETTLE_TIME};
use crate::shard::policy::rosters::Roster;
use crate::shard::policy::rules::AffectedUsers;
use crate::shard::propose::batch::Permitted;

const MAX_CONCURRENT_REMOVALS: usize = 256;
/// The delay before a failed pass over the rooms is retried.
const RETRY_DELAY: Duration = Duration::from_millis(500);
const REASON: &str = "company policy";
const EPOCH_CHANGED: ProposeError = ProposeError::Unknown { reason: "the policy or the leader changed" };

impl ShardHandle {
    /// Enforces the policy in a room before it is written to, unless that was already done in this term and policy
    /// version.
    pub(in crate::shard) async fn make_compliant(
        &self,
        epoch: PolicyEpoch,
        room: Option<RoomId>,
    ) -> Result<(), ProposeError> {
        let Some(room) = room.filter(|room| !self.room_policy.is_compliant(epoch, *room)) else { return Ok(()) };
        self.remove_excluded_members(epoch, vec![room], false).await?;
        self.room_policy.mark_compliant(epoch, room);
        Ok(())
    }

    /// Removes from `rooms` the members whom the policy excludes.
    ///
    /// A new leader may not know of an approval under which its predecessor admitted a member, so it catches up with
    /// `meta` before its first removal. If that fails, it removes the member, because a barrier must not wait.
    async fn remove_excluded_members(
        &self,
        epoch: PolicyEpoch,
        rooms: Vec<RoomId>,
        use_rosters: bool,
    ) -> Result<(), ProposeError> {
        let mut excluded = self.find_excluded_members(epoch, rooms, use_rosters).await?;
        if !excluded.is_empty() && !self.room_policy.has_caught_up(epoch) {
            let is_current = self.rules.catch_up.wait().await;
            if self.epoch() != epoch {
                return Err(EPOCH_CHANGED);
            }
            let mut rooms: Vec<RoomId> = excluded.iter().map(|(room, _)| *room).collect();
            rooms.dedup();
            excluded = self.find_excluded_members(epoch, rooms, false).await?;
            if is_current {
                self.room_policy.mark_caught_up(epoch);
            }
        }
        let removals = excluded.into_iter().map(|(room, person)| self.remove_by_policy(epoch, room, person));
        stream::iter(removals)
            .buffer_unordered(MAX_CONCURRENT_REMOVALS)
            .fold(Ok(()), async |all, one| all.and(one))
            .await
    }

    /// Returns the members of `rooms` whom the policy excludes, room by room.
    ///
    /// With `use_rosters`, rooms whose roster (cached member list) shows no conflict are skipped. A check that runs
    /// once per epoch does not use rosters, because it would fill the cache with idle rooms.
    async fn find_excluded_members(
        &self,
        epoch: PolicyEpoch,
        rooms: Vec<RoomId>,
        use_rosters: bool,
    ) -> Result<Vec<(RoomId, PersonId)>, ProposeError> {
        let Some(policy) = self.rules.policy() else { return Ok(Vec::new()) };
        // A removal is never undone automatically, so contact expiry is checked against a lower bound of the current
        // time.
        let (rules, now_us) = (self.rules.clone(), self.min_now_us().unwrap_or(i64::MIN));
        let find_excluded = move |rows: &ShardRows| {
            let mut excluded = Vec::new();
            for room in rooms {
                let governed_as = read::branches::governed_as(rows, room)?;
                let is_compliant =
                    |roster: &mut Roster| roster.current.are_compatible(&rules, (&*policy, governed_as), now_us);
                // A direct message is checked by its pair of users, not by its members.
                if use_rosters
                    && read::room_state(rows, room)?.is_some_and(|state| state.pair.is_none())
                    && (policy.is_common(governed_as) || rules.rosters.with(rows, (epoch.term, room), is_compliant)?)
                {
                    continue;
                }
                let may_communicate = |pair| rules.may_share(governed_as, pair, now_us);
                let people =
                    excluded_members(rows, &policy, room, |people| rules.segments_of(people), may_communicate)?;
                excluded.extend(people.into_iter().map(|person| (room, person)));
            }
            Ok(excluded)
        };
        let read_failed = |error| {
            tracing::warn!(%error, "failed to check rooms against the policy");
            UNREADABLE
        };
        self.read_applied(find_excluded).await.map_err(read_failed)
    }

    async fn remove_by_policy(&self, epoch: PolicyEpoch, room: RoomId, person: PersonId) -> Result<(), ProposeError> {
        let content = Content { reason: Some(REASON.to_owned()), ..Content::default() };
        // The removal is issued by the active policy, not by a user.
        let removal = self.system_command(Action::Remove { room, person }, &content, RuleId::PolicySeparates);
        let item = Permitted { policy_version: epoch.policy_version, ..removal };
        // A refusal is ignored: if the user has already left, the goal is met.
        self.propose_and_learn(epoch, item).await?;
        Box::pin(self.remove_stranded_bots(room, person)).await
    }

    /// Adds an explanatory note to a refusal that is caused by another member of the room, not by the actor and the
    /// invitee.
    pub(in crate::shard) fn explain(
        &self,
        actor: PersonId,
        action: &Action,
        outcome: Outcome,
    ) -> Result<Outcome, ProposeError> {
        let needs_note = matches!(outcome, Outcome::Refused(Refusal::KeptApart | Refusal::ContactNeeded));
        let note = match (*action, outcome) {
            (Action::Invite { person, .. }, Outcome::Refused(refusal)) if needs_note => {
                let between = self.rules.may_meet([actor, person], self.now_us()).map_err(unreadable)?;
                (!between.bars()).then_some((
                    refusal,
                    match refusal {
                        Refusal::ContactNeeded => "A member of this room needs an approved contact with this user",
                        _ => "A member of this room is not allowed to communicate with this user",
                    },
                ))
            }
            (Action::Join { .. }, Outcome::Refused(refusal)) if needs_note => Some((
                refusal,
                match refusal {
                    Refusal::ContactNeeded => "You need an approved contact with a member of this room",
                    _ => "You are not allowed to communicate with a member of this room",
                },
            )),
            _ => None,
        };
        match note {
            Some((refusal, note)) => Err(ProposeError::RefusedWithNote { refusal, note: note.to_owned() }),
            None => Ok(outcome),
        }
    }

    /// Whether a room is visible to `person`. A public room is hidden from users whom the policy separates from its
    /// members.
    ///
    /// With `now`, the check is for the room's current state, and a former member counts as a non-member. Otherwise it
    /// is for content that the user has already seen.
    pub(crate) fn is_visible_to(
        &self,
        rows: &ShardRows,
        person: PersonId,
        room: RoomId,
        now: bool,
    ) -> Result<bool, StoreError> {
        let Some(policy) = self.rules.policy() else { return Ok(true) };
        let public = read::room_state(rows, room)?.is_some_and(|state| state.visibility == Visibility::Public);
        let knows_room = |member: Member| member.was_admitted() && (!now || !member.has_left());
        if !public || read::membership(rows, room, person)?.is_some_and(knows_room) {
            return Ok(true);
        }
        if !self.leads().serving {
            // A follower is not notified of admissions, so it refreshes its cached view of the room's members.
            self.room_policy.current_occupancy(&self.rules, rows, self.epoch(), room, |_| true)?;
        }
        self.room_policy.is_discoverable(&self.rules, rows, self.epoch(), (&policy, room), person)
    }

    /// Whether a room has an external member.
    pub(crate) fn has_outsiders(&self, rows: &ShardRows, room: RoomId) -> Result<bool, StoreError> {
        self.room_policy.has_outsiders(&self.rules, rows, (self.epoch(), self.leads().serving), room)
    }

    /// Enforces the policy whenever this replica leads. Runs until the shard stops.
    pub(in crate::shard) async fn enforce_policy(self) {
        let (mut leadership, mut updates, mut done) = (self.leadership(), self.rules.updates(), PolicyEpoch::default());
        let mut rechecks: VecDeque<(Instant, AffectedUsers)> = VecDeque::new();
        loop {
            let epoch = self.epoch();
            if epoch.policy_version > 0 && epoch != done && self.leads().serving {
                match self.enforce_in_all_rooms(epoch).await {
                    Ok(()) => done = epoch,
                    Err(error) => {
                        tracing::debug!(%error, "policy is not enforced in all rooms yet");
                        tokio::time::sleep(RETRY_DELAY).await;
                    }
                }
                continue;
            }
            let due = rechecks.front().map(|(due, _)| *due);
            tokio::select! {
                changed = leadership.changed() => if changed.is_err() { return },
                () = tokio::time::sleep_until(due.unwrap_or_else(Instant::now)), if due.is_some() => {
                    let people = rechecks.pop_front().map(|(_, people)| people).unwrap_or_default();
                    if epoch == done && self.enforce_in_rooms_of(epoch, &people).await.is_err() {
                        done = PolicyEpoch::default();
                    }
                }
                update = updates.recv() => match update {
                    Ok(people) if epoch.policy_version > 0 && self.leads().serving => {
                        self.room_policy.invalidate_occupancy();
                        if let Err(error) = self.enforce_in_rooms_of(epoch, &people).await {
                            tracing::debug!(%error, "policy is not enforced yet for users whose segments changed");
                            done = PolicyEpoch::default();
                        }
                        rechecks.push_back((Instant::now() + SETTLE_TIME, people));
                    }
                    Err(RecvError::Lagged(_)) => done = PolicyEpoch::default(),
                    Ok(_) => {}
                    Err(RecvError::Closed) => return,
                },
            }
        }
    }

    /// Commits the entry that activates the policy version in this shard, if it is missing, then checks every room.
    async fn enforce_in_all_rooms(&self, epoch: PolicyEpoch) -> Result<(), ProposeError> {
        if self
            .read_applied(hansard_domain::meta::compliance::policy::version_of_shard)
            .await
            .map_err(|_| UNREADABLE)?
            < epoch.policy_version
        {
            let action = Action::SetPolicy { version: epoch.policy_version };
            let activation = self.system_command(action, &Content::default(), RuleId::ClusterKeepsItself);
            self.propose_and_learn(epoch, Permitted { policy_version: epoch.policy_version, ..activation }).await?;
        }
        self.enforce_in_rooms(epoch, None).await?;
        self.room_policy.mark_all_compliant(epoch);
        Ok(())
    }

    async fn enforce_in_rooms_of(&self, epoch: PolicyEpoch, people: &[PersonId]) -> Result<(), ProposeError> {
        for person in people {
            self.enforce_in_rooms(epoch, Some(*person)).await?;
        }
        Ok(())
    }

    /// Enforces the policy in the rooms of the user `of`, or in all rooms if `of` is `None`.
    async fn enforce_in_rooms(&self, epoch: PolicyEpoch, of: Option<PersonId>) -> Result<(), ProposeError> {
        let mut after = None;
        loop {
            let rooms = self.read_applied(move |rows| read::room_ids(rows, of, after, MAX_PAGE)).await;
            let rooms = rooms.map_err(|_| UNREADABLE)?;
            if self.epoch() != epoch {
                return Err(EPOCH_CHANGED);
            }
            after = rooms.items.last().copied();
            self.remove_excluded_members(epoch, rooms.items, of.is_some()).await?;
            if !rooms.more {
                return Ok(());
            }
        }
    }
}
