//! The handle to a room shard: its state, and the steps of proposing that all commands share.
//!
//! The layers above add their own methods to [`ShardHandle`]. This module calls none of them.

use std::ops::Deref;
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use hansard_domain::archive::{self, ArchiveChange, PageId};
use hansard_domain::{Action, Content, Facts, LoadedFacts, Outcome, PersonId, Refusal, RequestId, RuleId, read};
use hansard_failpoint::{self as failpoint, Point};
use hansard_runtime::telemetry::Parents;
use hansard_storage::Store;
use tokio::sync::Semaphore;
use tokio::time::Instant;

use super::error::{ProposeError, unreadable};
use super::hook_marks::HookMarks;
use super::office::home_guard::HomeGuard;
use super::office::lease::LeaseState;
use super::office::offsite_ack::{POLL_INTERVAL, ProvisionalIndex};
use super::people::People;
use super::policy::permit_cache::PermitCache;
use super::policy::room_policy::{PolicyEpoch, PolicyTime, RoomPolicy};
use super::policy::rules::Rules;
use super::propose::batch::{Permitted, Seams};
use super::propose::pacer::Pacer;
use super::propose::proposer::Proposals;
use super::refusals::Refusals;
use super::replica::Replica;
use super::replica::lag;
use super::replica::readers::MAX_WAIT;
use super::request::{ProposeRequest, unstamped};

/// How long a finality check waits for off-site replication to catch up.
const FINALITY_WAIT: Duration = Duration::from_secs(1);

/// This node's replica of a room shard. Clones refer to the same replica.
#[derive(Clone)]
pub struct ShardHandle(Arc<ShardParts>);

/// The state that the handles of one replica share.
pub struct ShardParts {
    pub(super) replica: Replica,
    pub(super) proposals: Proposals<Permitted>,
    seams: Seams,
    store: Store,
    pub(super) guard: Arc<HomeGuard>,
    pub(super) refusals: Arc<Mutex<Refusals>>,
    pub(super) permits: Arc<PermitCache>,
    people: People,
    pub(super) rules: Arc<Rules>,
    pub(super) room_policy: Arc<RoomPolicy>,
    /// A random secret that is hashed with the request id to sample messages for review, so that a client cannot choose
    /// an id that evades sampling.
    pub(super) sampling_key: Arc<OnceLock<[u8; 16]>>,
    pub(crate) hook_marks: Arc<HookMarks>,
    /// Admits one call of an import at a time.
    pub(super) import_turns: Arc<Semaphore>,
    /// Admits one erasure of expired messages at a time. The node's shards share it.
    pub(super) expiry_turns: Arc<Semaphore>,
}

impl Deref for ShardHandle {
    type Target = ShardParts;

    fn deref(&self) -> &ShardParts {
        &self.0
    }
}

impl Deref for ShardParts {
    type Target = Replica;

    fn deref(&self) -> &Replica {
        &self.replica
    }
}

impl ShardHandle {
    pub(super) fn new(
        guard: Arc<HomeGuard>,
        seams: Seams,
        store: Store,
        pacer: Arc<Pacer>,
        rules: Arc<Rules>,
        expiry_turns: Arc<Semaphore>,
    ) -> ShardHandle {
        let replica = guard.replica.clone();
        let proposals = Proposals::start(&replica, seams.clone(), pacer, guard.clone());
        let people = People::new(store.clone());
        let (refusals, permits, room_policy) = (Arc::default(), Arc::default(), Arc::default());
        let sampling_key = Arc::default();
        ShardHandle(Arc::new(ShardParts {
            replica,
            proposals,
            seams,
            store,
            guard,
            refusals,
            permits,
            people,
            rules,
            room_policy,
            sampling_key,
            hook_marks: Arc::default(),
            import_turns: Arc::new(Semaphore::new(1)),
            expiry_turns,
        }))
    }

    /// Returns the facts for a request, at this node's feature level, which is never lower than the shard's.
    pub(super) fn facts_for<'a>(
        &self,
        epoch: PolicyEpoch,
        request: &ProposeRequest,
        facts: &'a LoadedFacts,
    ) -> Facts<'a> {
        Facts { level: self.level(), operator: request.operator, policy: epoch.policy_version, ..facts.facts() }
    }

    /// Returns the active feature level, as known to this node.
    pub(super) fn level(&self) -> u64 {
        self.store.level()
    }

    pub(super) fn policy_time(&self) -> PolicyTime {
        PolicyTime { us: self.now_us(), level: self.level() }
    }

    pub(super) fn now_us(&self) -> i64 {
        self.seams.now_us()
    }

    pub(super) fn has_wrong_clock(&self) -> bool {
        self.seams.clocks.wrong().is_some()
    }

    /// Returns the trusted cluster time, for irreversible expiry, or `None` until it is known.
    pub(super) fn trusted_us(&self) -> Option<i64> {
        self.seams.clocks.trusted_us()
    }

    /// Returns a lower bound on the current time, for decisions that must not be taken early.
    pub(super) fn min_now_us(&self) -> Option<i64> {
        self.seams.clocks.lower_bound_us()
    }

    pub(super) async fn propose_and_learn(&self, epoch: PolicyEpoch, item: Permitted) -> Result<Outcome, ProposeError> {
        let (actor, action) = (item.actor, item.action);
        let outcome = self.put(item).await?;
        self.permits.learn(epoch, actor, &action, outcome);
        Ok(outcome)
    }

    pub(super) async fn put(&self, item: Permitted) -> Result<Outcome, ProposeError> {
        self.ready()?;
        let outcome = self.put_system(item).await;
        failpoint::pass(Point::RoomAnswer);
        outcome
    }

    /// Fails if this replica is not the serving leader, or if the disk is nearly full.
    pub(super) fn ready(&self) -> Result<(), ProposeError> {
        self.require_serving()?;
        if !self.store.accepting() {
            return Err(ProposeError::StorageFull);
        }
        Ok(())
    }

    pub(super) fn random_id(&self) -> RequestId {
        RequestId::from_bytes(self.seams.entropy.id())
    }

    pub(super) fn timeout(&self) -> Duration {
        self.replica.inner.tuning.propose_timeout
    }

    /// Builds a maintenance command that the shard issues itself, as the system actor.
    pub(super) fn system_command(&self, action: Action, content: &Content, rule: RuleId) -> Permitted {
        let (actor, request) = (PersonId::SYSTEM, self.random_id());
        let wanted = ProposeRequest { actor, operator: false, request, action, content: content.encode() };
        Permitted::new(wanted, self.store.level(), rule.number())
    }

    /// Proposes a command that needs no permit.
    pub(super) async fn put_system(&self, item: Permitted) -> Result<Outcome, ProposeError> {
        match self.proposals.propose(item.clone(), self.timeout()).await? {
            Outcome::Refused(Refusal::HistoryUnavailable) => Box::pin(self.recall_and_repeat(item)).await,
            outcome => Ok(outcome),
        }
    }

    /// Recalls the pages that a command needs, one at a time, and proposes it again after each. If the time runs out,
    /// a retry continues with the remaining pages.
    async fn recall_and_repeat(&self, item: Permitted) -> Result<Outcome, ProposeError> {
        let until = Instant::now() + MAX_WAIT;
        let is_bulk_work = item.actor == PersonId::SYSTEM
            || item.rule == RuleId::OperatorsImport.number()
            || matches!(item.action, Action::Erase { .. } | Action::JudgeFile { .. });
        let limited_user = (!is_bulk_work).then_some(item.actor);
        while let Some(page) = self.progress().needed_page(item.request).filter(|_| Instant::now() < until) {
            self.recall_for(limited_user, page).await?;
            match self.proposals.propose(item.clone(), self.timeout()).await? {
                Outcome::Refused(Refusal::HistoryUnavailable) => {}
                outcome => return Ok(outcome),
            }
        }
        Err(ProposeError::HistoryUnavailable { fetching: None })
    }

    /// Brings a page back as ordinary rows, unless that has already happened.
    pub(super) async fn recall(&self, page: PageId) -> Result<(), ProposeError> {
        self.recall_for(None, page).await
    }

    /// Like [`ShardHandle::recall`], and counts against the limit of `user`.
    async fn recall_for(&self, user: Option<PersonId>, page: PageId) -> Result<(), ProposeError> {
        let Some(rows) = self.load_page(page).await? else { return Ok(()) };
        // Commands that need the same page would otherwise each put a copy of it into the log.
        let turn = tokio::time::timeout(MAX_WAIT, self.inner.pages.recall_turn.lock()).await;
        let (_turn, hash) = (turn.map_err(|_| ProposeError::HistoryUnavailable { fetching: None })?, rows.hash());
        if archive::locate(&self.rows(), page).map_err(unreadable)?.is_none_or(|(live, _)| live.hash != hash) {
            return Ok(());
        }
        if user.is_some_and(|user| !self.inner.pages.recall_limit.admits(user, Instant::now())) {
            return Err(ProposeError::HistoryUnavailable { fetching: None });
        }
        self.propose_archive_change(&ArchiveChange::Recall { rows }).await?;
        self.inner.pages.cache.remove(&hash);
        Ok(())
    }

    /// Returns the count that the change reports.
    pub(super) async fn propose_archive_change(&self, change: &ArchiveChange) -> Result<u64, ProposeError> {
        let command = self.system_command(Action::ChangeArchive {}, &Content::default(), RuleId::ClusterKeepsItself);
        match self.proposals.propose(Permitted { content: change.encode(), ..command }, self.timeout()).await? {
            Outcome::Committed { seq, .. } => Ok(seq),
            Outcome::Refused(refusal) => {
                tracing::error!(shard = %self.id(), %refusal, "the shard refused a change to its archive");
                Err(ProposeError::HistoryUnavailable { fetching: None })
            }
        }
    }

    pub(crate) fn people(&self) -> &People {
        &self.people
    }

    /// Returns the current term and policy version, under which commands are evaluated.
    pub(super) fn epoch(&self) -> PolicyEpoch {
        PolicyEpoch { term: self.leads().term, policy_version: self.rules.version() }
    }

    /// Waits until the current state of the rows may be acknowledged to a writer. Responses to proposals have already
    /// waited for this.
    ///
    /// # Errors
    /// Fails with an unknown outcome if no off-site replica confirms in time.
    pub(crate) async fn wait_for_offsite(&self) -> Result<(), ProposeError> {
        self.guard.wait_for_offsite(self.last_index(), 1, Parents::current()).await
    }

    /// Returns a handle that shows whether this shard's acks are provisional.
    pub(crate) fn provisional_index(&self) -> Arc<ProvisionalIndex> {
        self.guard.provisional_index.clone()
    }

    /// Whether the current state of the rows has reached an off-site replica, waiting up to `FINALITY_WAIT` for that.
    pub(crate) async fn has_off_site_copy(&self) -> bool {
        let index = self.last_index();
        let caught_up = async {
            while self.guard.offsite_progress().is_none_or(|progress| progress.index < index) {
                tokio::time::sleep(POLL_INTERVAL).await;
            }
        };
        tokio::time::timeout(FINALITY_WAIT, caught_up).await.is_ok()
    }

    /// Returns a log index that covers the current rows. Rows are committed before the applied index is published, so
    /// only the end of the log is certain to cover them.
    fn last_index(&self) -> u64 {
        let applied = self.progress().applied().borrow().1;
        lag::last_index(&self.inner.group).max(applied)
    }

    /// Returns the outcome of an earlier attempt of a request. See [`read::retries::started_call`] for
    /// `generated_link`.
    pub(crate) async fn find_outcome(
        &self,
        request: &ProposeRequest,
        generated_link: bool,
    ) -> Result<Option<Outcome>, ProposeError> {
        self.read_index().await.map_err(|_| ProposeError::NotLeader { leader: None })?;
        let first = match generated_link {
            true => read::retries::started_call(&self.rows(), &unstamped(request)).map_err(unreadable)?,
            false => read::retries::outcome(&self.rows(), &unstamped(request)).map_err(unreadable)?,
        };
        // Reusing the id for a different request would be a new refusal, which could not be recorded here.
        let first = first.filter(|first| *first != Outcome::Refused(Refusal::RequestReused));
        if first.is_some() {
            self.wait_for_offsite().await?;
        }
        Ok(first)
    }

    /// Returns the state of this shard's lease on this node, leader or not, or `None` if the shard has no home office.
    pub fn lease_state(&self) -> Option<LeaseState> {
        self.guard.lease_state()
    }

    /// Returns the number of responses that are waiting for off-site replication.
    pub(crate) fn pending_responses(&self) -> usize {
        self.guard.pending.count()
    }
}
