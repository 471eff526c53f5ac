//! The active policy from this node's replica of `meta`, and users' segments under it.
//!
//! Without a policy nothing is looked up. With one, users are read from `meta`'s rows and cached until an entry of
//! `meta`'s audit log affects them or another policy is activated. The shards are notified of both events.

use std::collections::{HashMap, VecDeque};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, RwLock};

use hansard_domain::limits::{MAX_PAGE, MAX_PAGE_BYTES};
use hansard_domain::meta::MetaView;
use hansard_domain::meta::compliance::policy::{self, Policy, Segments};
use hansard_domain::meta::identity::principal_of;
use hansard_domain::read::{record, record_size};
use hansard_domain::{Meeting, PersonId, RoomId, ShardId};
use hansard_policy::rules::Screen;
use hansard_storage::{ShardRows, Store, StoreError};
use tokio::sync::{broadcast, watch};

use super::meta_catch_up::MetaCatchUp;
use super::rosters::Rosters;
use crate::raft::blocking::blocking;
use crate::shard::people::People;

/// The maximum number of cached users, at about 60 bytes each. On overflow the cache is cleared.
const MAX_CACHED_PEOPLE: usize = 262_144;
/// How many notifications about users a shard may lag behind. A shard that lags more checks all its rooms.
const UPDATES_CAPACITY: usize = 64;
/// How many changes to users are logged, at 16 bytes each. An index that lags more looks up all its users again.
const MAX_CHANGES: usize = 16_384;

/// The users whose segments may have changed. An empty list means that a new policy was activated.
pub(crate) type AffectedUsers = Arc<Vec<PersonId>>;

/// The active policy and its cache of users' segments, shared by all shards of a node.
pub(crate) struct Rules {
    users: People,
    /// The version of the active policy, or 0 without one. Atomic because every send reads it.
    version: AtomicU64,
    /// Whether the policy has content rules. Atomic because every send reads it.
    has_content_rules: AtomicBool,
    screen: RwLock<Option<Arc<Screen>>>,
    state: Mutex<State>,
    updates: broadcast::Sender<AffectedUsers>,
    pub(in crate::shard) rosters: Rosters,
    pub(crate) catch_up: MetaCatchUp,
}

#[derive(Default)]
struct State {
    policy: Arc<Policy>,
    /// When the policy was activated, in microseconds UTC.
    activated_us: i64,
    people: HashMap<PersonId, Segments>,
    /// The cached bots, by owner. A bot changes segments together with its owner.
    bots: HashMap<PersonId, Vec<PersonId>>,
    /// Counts changes to users' segments and contacts. A lookup that began at an earlier revision is not cached.
    revision: u64,
    /// The user of each recent revision, oldest first.
    changes: VecDeque<PersonId>,
    /// How many entries of meta's audit log have been processed.
    processed: u64,
    #[cfg(test)]
    lookups: AtomicU64,
}

impl State {
    fn invalidate(&mut self, user: PersonId) {
        self.people.remove(&user);
        self.revision += 1;
        if self.changes.len() == MAX_CHANGES {
            self.changes.pop_front();
        }
        self.changes.push_back(user);
    }

    /// Clears the cache. The new revision is not in `changes`, so every index looks up its users again.
    fn invalidate_all(&mut self) {
        self.people.clear();
        self.bots.clear();
        self.changes.clear();
        self.revision += 1;
    }
}

impl Rules {
    pub(in crate::shard) fn new(store: Store) -> Arc<Rules> {
        let (version, state, updates) = (AtomicU64::new(0), Mutex::default(), broadcast::Sender::new(UPDATES_CAPACITY));
        let (has_content_rules, screen, rosters) = (AtomicBool::new(false), RwLock::default(), Rosters::default());
        let (users, catch_up) = (People::new(store), MetaCatchUp::default());
        Arc::new(Rules { users, version, has_content_rules, screen, state, updates, rosters, catch_up })
    }

    /// Changes a user's segments, as an entry of meta would.
    #[cfg(test)]
    pub(in crate::shard) fn assign(&self, user: PersonId, segments: Segments) {
        let mut state = self.state();
        state.invalidate(user);
        state.people.insert(user, segments);
    }

    /// How often a user's segments have been looked up.
    #[cfg(test)]
    pub(in crate::shard) fn lookups(&self) -> u64 {
        self.state().lookups.load(Ordering::Relaxed)
    }

    /// Creates rules with `policy` as version 1, and with the given users' segments.
    #[cfg(test)]
    pub(in crate::shard) fn of(
        store: Store,
        policy: Policy,
        people: impl IntoIterator<Item = (PersonId, Segments)>,
    ) -> Arc<Rules> {
        let rules = Rules::new(store);
        *rules.state() = State { policy: Arc::new(policy), people: people.into_iter().collect(), ..State::default() };
        rules.version.store(1, Ordering::Release);
        rules
    }

    /// Returns the version of the active policy as applied on this node, or 0 without one.
    pub(crate) fn version(&self) -> u64 {
        self.version.load(Ordering::Acquire)
    }

    pub(crate) fn policy(&self) -> Option<Arc<Policy>> {
        (self.version() > 0).then(|| self.state().policy.clone())
    }

    /// Returns when the active policy was activated, in microseconds UTC, or 0 without one.
    pub(crate) fn activated_us(&self) -> i64 {
        self.state().activated_us
    }

    pub(crate) fn forbids_drafts(&self) -> bool {
        self.policy().is_some_and(|policy| policy.spec().forbids_drafts)
    }

    pub(crate) fn screen(&self) -> Option<Arc<Screen>> {
        if !self.has_content_rules.load(Ordering::Acquire) {
            return None;
        }
        self.screen.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Compiles a policy's content rules, once for all shards.
    fn compile_content_rules(&self, policy: &Policy) {
        let screen = blocking(|| Screen::new(policy)).unwrap_or_else(|error| {
            // This is unexpected: the same rules were compiled when the policy was proposed.
            tracing::error!(%error, "this release cannot compile the content rules, so they now match every message: fix the policy");
            Some(Screen::failing_closed(policy))
        });
        self.has_content_rules.store(screen.is_some(), Ordering::Release);
        *self.screen.write().unwrap_or_else(PoisonError::into_inner) = screen.map(Arc::new);
    }

    pub(crate) fn updates(&self) -> broadcast::Receiver<AffectedUsers> {
        self.updates.subscribe()
    }

    /// Tracks the policy and users in the local replica of `meta`, until that replica stops.
    pub(in crate::shard) async fn follow(self: Arc<Rules>, mut view: watch::Receiver<Arc<MetaView>>) {
        let mut next = 0;
        loop {
            let now = view.borrow_and_update().clone();
            if now.policy_version > 0 {
                match self.process_meta(&now, next) {
                    Ok(end) => next = end,
                    Err(error) => tracing::error!(%error, "failed to read meta; keeping the current policy"),
                }
            }
            if view.changed().await.is_err() {
                return;
            }
        }
    }

    /// Processes `meta`'s audit log from index `next` on, and returns the first index not yet processed.
    fn process_meta(&self, view: &MetaView, mut next: u64) -> Result<u64, StoreError> {
        let Some(rows) = self.meta()? else { return Ok(next) };
        if self.version() != view.policy_version {
            // The cached segments were computed under the previous policy.
            next = record_size(&rows)?;
            let activated_us = policy::policy(&rows, view.policy_version)?.map_or(0, |row| row.since_us);
            self.compile_content_rules(&view.policy);
            let mut state = self.state();
            state.invalidate_all();
            (state.policy, state.activated_us) = (view.policy.clone(), activated_us);
            state.processed = next;
            drop(state);
            self.version.store(view.policy_version, Ordering::Release);
            tracing::info!(version = view.policy_version, "new policy is active");
            self.notify(Vec::new());
            return Ok(next);
        }
        loop {
            let entries = record(&rows, ShardId::META, next, MAX_PAGE, MAX_PAGE_BYTES)?;
            if entries.is_empty() {
                self.state().processed = next;
                return Ok(next);
            }
            next += entries.len() as u64;
            let mut affected: Vec<PersonId> = Vec::new();
            for entry in &entries {
                affected.extend(policy::affected_users(&rows, entry)?);
            }
            if !affected.is_empty() {
                let mut state = self.state();
                let bots = affected.iter().filter_map(|owner| state.bots.get(owner));
                let bots: Vec<PersonId> = bots.flatten().copied().collect();
                affected.extend(bots);
                affected.iter().for_each(|person| state.invalidate(*person));
                drop(state);
                self.notify(affected);
            }
        }
    }

    fn notify(&self, affected: Vec<PersonId>) {
        // Sending fails only if no shard is subscribed.
        let _ = self.updates.send(Arc::new(affected));
    }

    /// Returns the locally applied rows of `meta`, or `None` in tests that run without `meta`.
    pub(crate) fn meta(&self) -> Result<Option<ShardRows>, StoreError> {
        self.users.meta()
    }

    /// Returns the segments of each of `people`, in the same order.
    pub(crate) fn segments_of(&self, people: &[PersonId]) -> Result<Vec<Segments>, StoreError> {
        let (policy, revision, known) = {
            let state = self.state();
            #[cfg(test)]
            state.lookups.fetch_add(people.len() as u64, Ordering::Relaxed);
            let known: Vec<_> = people.iter().map(|person| state.people.get(person).copied()).collect();
            (state.policy.clone(), state.revision, known)
        };
        if known.iter().all(Option::is_some) {
            return Ok(known.into_iter().flatten().collect());
        }
        let Some(rows) = self.meta()? else { return Ok(vec![Segments::NONE; people.len()]) };
        let (mut all, mut new) = (Vec::with_capacity(people.len()), Vec::new());
        for (person, known) in people.iter().zip(known) {
            all.push(match known {
                Some(known) => known,
                None => {
                    let (found, owner) = policy::segments_and_owner(&rows, &policy, *person)?;
                    // An invited user's names are screened before the account exists, and so before it has a zone.
                    if hansard_domain::meta::person(&rows, *person)?.is_some() {
                        new.push((*person, found, owner));
                    }
                    found
                }
            });
        }
        let mut state = self.state();
        if Arc::ptr_eq(&state.policy, &policy) && state.revision == revision {
            if state.people.len() + new.len() > MAX_CACHED_PEOPLE {
                state.invalidate_all();
            }
            for (person, found, owner) in new {
                state.people.insert(person, found);
                if let Some(owner) = owner {
                    let bots = state.bots.entry(owner).or_default();
                    if !bots.contains(&person) {
                        bots.push(person);
                    }
                }
            }
        }
        Ok(all)
    }

    /// Returns the segments that a user had earlier, each with the time until which they had them.
    pub(super) fn former_segments(&self, user: PersonId) -> Result<Vec<(Segments, i64)>, StoreError> {
        let Some((rows, policy)) = self.meta()?.zip(self.policy()) else { return Ok(Vec::new()) };
        policy::former_segments(&rows, &policy, user)
    }

    /// Returns all segments that a user has had since a time. They apply to what the user wrote then.
    pub(crate) fn segments_since(&self, (user, since_us): (PersonId, i64)) -> Result<Segments, StoreError> {
        let former = self.former_segments(user)?.into_iter().filter(|(_, until_us)| since_us < *until_us);
        Ok(former.fold(self.segments_of(&[user])?[0], |all, (segments, _)| all.union(segments)))
    }

    /// Returns each user's segments, and whether [`Rules::changed_since`] will report their next change. That is
    /// certain only for cached users: the owner of an uncached bot is unknown, for example.
    pub(super) fn tracked_segments(&self, users: &[PersonId]) -> Result<Vec<(Segments, bool)>, StoreError> {
        let segments = self.segments_of(users)?;
        let state = self.state();
        Ok(users.iter().zip(segments).map(|(user, own)| (own, state.people.get(user) == Some(&own))).collect())
    }

    /// Returns the current revision, and the users whose segments or contacts may have changed since `revision`. The
    /// list is `None` if the users are unknown, or if there are more than `limit`.
    pub(super) fn changed_since(&self, revision: u64, limit: usize) -> (u64, Option<Vec<PersonId>>) {
        let state = self.state();
        let count = usize::try_from(state.revision - revision).unwrap_or(usize::MAX);
        let start = state.changes.len().checked_sub(count).filter(|_| count <= limit);
        (state.revision, start.map(|start| state.changes.range(start..).copied().collect()))
    }

    /// Whether `revision` covers every entry of meta that this node has applied.
    pub(super) fn is_latest(&self, revision: u64) -> Result<bool, StoreError> {
        let Some(rows) = self.meta()? else { return Ok(false) };
        let applied = record_size(&rows)?;
        let state = self.state();
        Ok(state.revision == revision && state.processed >= applied)
    }

    /// When a user's approval for an entire room expires, or `None` if the user has no valid approval.
    pub(super) fn approved_until(&self, room: RoomId, user: PersonId, now_us: i64) -> Result<Option<i64>, StoreError> {
        let Some(rows) = self.meta()? else { return Ok(None) };
        let approval =
            policy::contact(&rows, [user, policy::as_contact(room)])?.filter(|contact| contact.is_active(now_us));
        Ok(approval.map(|contact| if contact.until_us == 0 { i64::MAX } else { contact.until_us }))
    }

    /// Whether a user's approval for a room includes its history.
    pub(super) fn is_approved_for_history(
        &self,
        room: RoomId,
        user: PersonId,
        now_us: i64,
    ) -> Result<bool, StoreError> {
        let Some(rows) = self.meta()? else { return Ok(false) };
        let approval = policy::contact(&rows, [user, policy::as_contact(room)])?;
        Ok(approval.is_some_and(|contact| contact.with_history && contact.is_active(now_us)))
    }

    /// How many entries of meta's audit log the cached segments reflect.
    pub(crate) fn processed(&self) -> u64 {
        if self.version() == 0 { u64::MAX } else { self.state().processed }
    }

    /// Decides whether two users may communicate. Every operation that brings users together or shows them to each
    /// other calls this.
    pub(crate) fn may_meet(&self, pair: [PersonId; 2], now_us: i64) -> Result<Meeting, StoreError> {
        let Some(policy) = self.policy().filter(|_| pair[0] != pair[1]) else { return Ok(Meeting::Free) };
        let sides = self.segments_of(&pair)?;
        match policy.may_meet(sides[0], sides[1], false).meeting {
            Meeting::Ask => {}
            meeting => return Ok(meeting),
        }
        let Some(rows) = self.meta()? else { return Ok(Meeting::Ask) };
        // A user and their own bots need no approved contact.
        if principal_of(&rows, pair[0])? == principal_of(&rows, pair[1])? {
            return Ok(Meeting::Free);
        }
        let contact = policy::contact(&rows, pair)?.is_some_and(|contact| contact.is_active(now_us));
        Ok(policy.may_meet(sides[0], sides[1], contact).meeting)
    }

    /// Like `may_meet`, for two present or future members of a room. One of them may be approved for the whole room,
    /// and guests of one organisation need no approval.
    pub(crate) fn may_share(&self, room: RoomId, pair: [PersonId; 2], now_us: i64) -> Result<bool, StoreError> {
        match self.may_meet(pair, now_us)? {
            Meeting::Ask => {}
            meeting => return Ok(!meeting.bars()),
        }
        let sides = self.segments_of(&pair)?;
        if sides[0].is_same_organisation(sides[1]) {
            return Ok(true);
        }
        match self.meta()? {
            Some(rows) => policy::is_approved_for(&rows, room, pair, now_us),
            None => Ok(false),
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
