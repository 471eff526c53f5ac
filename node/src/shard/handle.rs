//! The handle to a room shard: authorises requests against the policy, proposes them, and records refusals.

use std::ops::Deref;
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use futures_util::{StreamExt, stream};
use hansard_domain::limits::MAX_BATCH_COMMANDS;
use hansard_domain::{
    Action, Command, Content, Envelope, Facts, LoadedFacts, Outcome, PersonId, Refusal, RequestId, RoomId, RuleId,
    Salt, read,
};
use hansard_failpoint::{self as failpoint, Point};
use hansard_policy::{Permit, check, decide};
use hansard_storage::{Store, StoreError};

use super::{
    batch::{Permitted, Seams},
    error::{MembershipError, ProposeError, ReadError},
    home_guard::HomeGuard,
    pacer::Pacer,
    people::People,
    permit_cache::PermitCache,
    proposer::Proposals,
    refusals::{Refusals, Verdict},
    replica::Replica,
    request::{ProposeRequest, RefusalReport},
    responder::Responder,
    room_policy::{PolicyEpoch, PolicyTime, RoomPolicy},
    rules::Rules,
};

/// The interval between sweeps. A refusal count is recorded at most this long after its minute ends.
pub(crate) const SWEEP_PERIOD: Duration = Duration::from_secs(5);
/// The timeout for recording refusal counts before a leadership transfer.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(2);

/// This node's replica of a room shard. Clones refer to the same replica.
#[derive(Clone)]
pub struct ShardHandle {
    replica: Replica,
    proposals: Proposals<Permitted>,
    seams: Seams,
    store: Store,
    pub(super) guard: Arc<HomeGuard>,
    pub(super) refusals: Arc<Mutex<Refusals>>,
    permits: Arc<PermitCache>,
    people: People,
    pub(super) rules: Arc<Rules>,
    pub(super) room_policy: Arc<RoomPolicy>,
    /// A random secret that is hashed with the request id to sample messages for review, so that a client cannot choose
    /// an id that evades sampling.
    pub(super) sampling_key: Arc<OnceLock<[u8; 16]>>,
}

impl Deref for ShardHandle {
    type Target = Replica;

    fn deref(&self) -> &Replica {
        &self.replica
    }
}

impl ShardHandle {
    #[expect(clippy::disallowed_methods, reason = "the jobs `shard-sweep`, `rule-enforcement`, `cuts` and `beyond`")]
    pub(super) fn start(
        guard: Arc<HomeGuard>,
        seams: Seams,
        store: Store,
        pacer: Arc<Pacer>,
        rules: Arc<Rules>,
    ) -> ShardHandle {
        let replica = guard.replica.clone();
        let proposals = Proposals::start(&replica, seams.clone(), pacer, Some(guard.clone()));
        let people = People::new(store.clone());
        let (refusals, permits, room_policy) = (Arc::default(), Arc::default(), Arc::default());
        let sampling_key = Arc::default();
        let handle = ShardHandle {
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
        };
        tokio::spawn(handle.clone().sweep());
        tokio::spawn(handle.clone().enforce_policy());
        tokio::spawn(handle.clone().record_partitions());
        tokio::spawn(handle.guard.clone().release_responses());
        handle
    }

    /// The fast path: proposes immediately if cached facts permit the request, and calls `respond` with the outcome.
    /// Otherwise returns both arguments, for the caller to use [`ShardHandle::submit`].
    pub fn submit_cached<A>(&self, request: ProposeRequest, respond: A) -> Result<(), (ProposeRequest, A)>
    where
        A: FnOnce(Result<Outcome, ProposeError>) + Send + 'static,
    {
        let (epoch, actor, action) = (self.epoch(), request.actor, request.action);
        let admitted = self.ready().and_then(|()| self.guard.admits());
        let Some(permit) = admitted.ok().and_then(|()| self.cached_permit(epoch, &request)) else {
            return Err((request, respond));
        };
        let permits = self.permits.clone();
        let respond = Responder::new(move |result| {
            failpoint::pass(Point::RoomAnswer);
            if let Ok(outcome) = result {
                permits.learn(epoch, actor, &action, outcome);
            }
            respond(result);
        });
        self.proposals.put(permitted(&permit, request), respond);
        Ok(())
    }

    /// Authorises a request against the locally applied state and proposes it; apply checks it again. Refusals are
    /// recorded, up to a rate limit, and returned. A retry gets its original outcome, even if it is now forbidden.
    ///
    /// # Errors
    /// Fails if the proposal has no outcome; see [`ProposeError`].
    pub async fn submit(&self, mut request: ProposeRequest) -> Result<Outcome, ProposeError> {
        self.ready()?;
        // Routers do not know the feature level, so they always send the variant with a token.
        if let Action::ScheduleWithToken { room, target, .. } = request.action
            && self.level() < request.action.level()
        {
            request.action = Action::Schedule { room, target };
        }
        if let Err(error) = self.guard.admits() {
            return self.earlier_outcome_or(&request, error).await;
        }
        self.refuse_retired_id(&request)?;
        let content = Content::decode(&request.content).ok().filter(|content| !content.is_privileged());
        let Some(content) = content else {
            return self.refuse(&request, Refusal::InvalidContent).await;
        };
        let action = self.without_lost_thread(request.action)?;
        if content.mentions.is_some() || content.groups.is_some() {
            return Box::pin(self.submit_with_mentions(ProposeRequest { action, ..request }, content)).await;
        }
        self.submit_admitted(ProposeRequest { action, ..request }, content).await
    }

    /// The part of [`ShardHandle::submit`] that applies the policy and proposes.
    pub(super) async fn submit_admitted(
        &self,
        request: ProposeRequest,
        content: Content,
    ) -> Result<Outcome, ProposeError> {
        let (epoch, actor, action) = (self.epoch(), request.actor, request.action);
        if let Some(permit) = self.cached_permit(epoch, &request) {
            return self.propose_and_learn(epoch, permitted(&permit, request)).await;
        }
        self.make_compliant(epoch, action.place()).await?;
        let rows = self.rows();
        let facts = read::facts(&rows, actor, &action).map_err(unreadable)?;
        let meeting = self.room_policy.meeting(&self.rules, &rows, epoch, (actor, &action), &facts, self.policy_time());
        let meeting = meeting.map_err(unreadable)?;
        match decide(actor, &action, &content, &Facts { meeting, ..self.facts_for(epoch, &request, &facts) }) {
            Ok(permit) => {
                let mut item = permitted(&permit, request);
                let barred = self.check_files(epoch, &rows, (actor, &action), &content).map_err(unreadable)?;
                if let Some(note) = barred {
                    item.rule = RuleId::FilesAreBarred.number();
                    return self.refuse_with_note(item, note).await;
                }
                if let Some(note) = self.screen(epoch, &rows, &mut item, &content).map_err(unreadable)? {
                    return self.refuse_with_note(item, note).await;
                }
                // Automatic messages skip the auto-reply lookup. Caching the permit then would make the next message
                // skip it too.
                if self.add_message_effects(epoch, &rows, &mut item, &content, &facts).map_err(unreadable)? {
                    self.permits.insert(epoch, actor, &action, facts);
                }
                self.propose_and_learn(epoch, item).await
            }
            Err(refusal) => {
                let seen = read::first_outcome(&rows, &unstamped(&request)).map_err(unreadable)?;
                match seen {
                    Some(first @ Outcome::Committed { .. }) => self.wait_for_offsite().await.map(|()| first),
                    Some(Outcome::Refused(first)) => self.refuse(&request, first).await,
                    None if check(self.store.level(), actor, &action, &content).is_err() => {
                        self.refuse(&request, refusal).await
                    }
                    // No rule permits the request. The command may carry the policy's objection, which apply cannot
                    // work out itself.
                    None => {
                        let outcome =
                            self.deny(epoch, meeting.rule().map_or(0, RuleId::number), request, refusal).await?;
                        self.explain(actor, &action, outcome)
                    }
                }
            }
        }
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

    fn policy_time(&self) -> PolicyTime {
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

    /// Returns a permit based on the cached facts of the user's last send in this room.
    fn cached_permit(&self, epoch: PolicyEpoch, request: &ProposeRequest) -> Option<Permit> {
        let facts = self.permits.get(epoch, request.actor, &request.action)?;
        // Mentions and files need lookups in the rows, so such messages take the slow path.
        let content = Content::decode(&request.content)
            .ok()
            .filter(|content| !content.has_mentions() && content.files.is_none())?;
        if content.is_privileged() || self.needs_screening(request, &content) {
            return None;
        }
        decide(request.actor, &request.action, &content, &self.facts_for(epoch, request, &facts)).ok()
    }

    pub(super) async fn propose_and_learn(&self, epoch: PolicyEpoch, item: Permitted) -> Result<Outcome, ProposeError> {
        let (actor, action) = (item.actor, item.action);
        let outcome = self.put(item).await?;
        self.permits.learn(epoch, actor, &action, outcome);
        Ok(outcome)
    }

    /// Proposes a request that `permit` authorises.
    ///
    /// # Errors
    /// Fails if the proposal has no outcome; see [`ProposeError`].
    ///
    /// # Panics
    /// Panics if the permit is for another user or action, because that would bypass the policy.
    pub async fn propose(&self, permit: Permit, request: ProposeRequest) -> Result<Outcome, ProposeError> {
        self.put(permitted(&permit, request)).await
    }

    pub(super) async fn put(&self, item: Permitted) -> Result<Outcome, ProposeError> {
        self.ready()?;
        let outcome = self.proposals.propose(item, self.timeout()).await;
        failpoint::pass(Point::RoomAnswer);
        outcome
    }

    /// Records one user's refusals that were counted elsewhere, such as in a router. Idempotent for a request id.
    ///
    /// # Errors
    /// Fails if the proposal has no outcome. After `Unknown`, retry with the same request id.
    pub async fn report_refusals(&self, request: RequestId, report: RefusalReport) -> Result<(), ProposeError> {
        self.ready()?;
        self.record(request, report).await
    }

    async fn record(&self, request: RequestId, report: RefusalReport) -> Result<(), ProposeError> {
        let RefusalReport { person, room, reason, count, first_us, last_us } = report;
        let request = ProposeRequest {
            actor: person,
            operator: false,
            request,
            action: Action::Refused { room, reason: reason.number(), count, first_us, last_us },
            content: bytes::Bytes::new(),
        };
        // No permit is needed: the shard itself issues this entry, not a user.
        let item = Permitted::new(request, self.store.level(), RuleId::RefusalsAreRecorded.number());
        self.proposals.propose(item, self.timeout()).await.map(drop)
    }

    /// Moves or deletes a worker's cursor, and returns its new position.
    ///
    /// # Errors
    /// Fails if the proposal has no outcome. Retrying is safe.
    pub async fn move_cursor(
        &self,
        worker: PersonId,
        action: Action,
        content: bytes::Bytes,
    ) -> Result<u64, ProposeError> {
        self.ready()?;
        let request = ProposeRequest { actor: worker, operator: false, request: self.random_id(), action, content };
        // No permit is needed: the caller has checked the worker's certificate.
        let item = Permitted::new(request, self.store.level(), RuleId::WorkersMark.number());
        match self.proposals.propose(item, self.timeout()).await? {
            Outcome::Committed { seq, .. } => Ok(seq),
            Outcome::Refused(_) => Err(ProposeError::Unknown { reason: "the shard refused the cursor" }),
        }
    }

    /// Fails if this replica is not the serving leader, or if the disk is nearly full.
    pub(super) fn ready(&self) -> Result<(), ProposeError> {
        let leadership = self.leads();
        if !leadership.serving {
            let leader = leadership.leader.filter(|&leader| leader != self.node());
            return Err(ProposeError::NotLeader { leader });
        }
        if !self.store.accepting() {
            return Err(ProposeError::StorageFull);
        }
        Ok(())
    }

    /// Generates a random request id for a command that this node originates.
    pub(super) fn random_id(&self) -> RequestId {
        RequestId::from_bytes(self.seams.entropy.id())
    }

    fn timeout(&self) -> Duration {
        self.replica.inner.tuning.propose_timeout
    }

    /// Records one refusal of a user, or only counts it if the user has had many in this minute.
    ///
    /// # Errors
    /// Fails if the proposal has no outcome. A retry after `Unknown` may record the refusal twice.
    pub async fn note_refusal(
        &self,
        person: PersonId,
        room: Option<RoomId>,
        reason: Refusal,
    ) -> Result<(), ProposeError> {
        self.note(person, room, reason).await.map(drop)
    }

    async fn note(&self, person: PersonId, room: Option<RoomId>, reason: Refusal) -> Result<Verdict, ProposeError> {
        self.ready()?;
        let now_us = self.seams.now_us();
        let verdict = self.count(person, room, reason, now_us);
        if verdict == Verdict::Record {
            let report = RefusalReport { person, room, reason, count: 1, first_us: now_us, last_us: now_us };
            self.report_refusals(self.random_id(), report).await?;
        }
        Ok(verdict)
    }

    fn count(&self, person: PersonId, room: Option<RoomId>, reason: Refusal, now_us: i64) -> Verdict {
        self.refusals.lock().expect("lock not poisoned").note(person, room, reason, now_us)
    }

    /// Transfers leadership after recording the refusal counts, which only the leader holds and would otherwise be
    /// lost. Fails like `Replica::transfer_leader`.
    pub(super) async fn transfer_leader(&self, to: u64) -> Result<(), MembershipError> {
        // Checked first: a failed transfer is retried, and recording the counts each time would write more than one
        // entry a minute.
        self.replica.may_hand_over(to)?;
        if to != self.node() {
            self.record_counts().await;
        }
        self.replica.transfer_leader(to).await
    }

    /// Records all refusal counts, if this replica leads. Runs even on a nearly full disk, since the entries are few
    /// and the counts would otherwise be lost.
    pub(super) async fn record_counts(&self) {
        if !self.leads().serving {
            return;
        }
        let counts = self.refusals.lock().expect("lock not poisoned").take();
        let recording =
            stream::iter(counts).for_each_concurrent(MAX_BATCH_COMMANDS, |report| self.record_or_lose(report));
        if tokio::time::timeout(FLUSH_TIMEOUT, recording).await.is_err() {
            tracing::warn!(shard = %self.id(), "timed out recording refusal counts");
        }
    }

    pub(super) async fn record_or_lose(&self, report: RefusalReport) {
        if let Err(error) = self.record(self.random_id(), report).await {
            tracing::warn!(%error, count = report.count, "failed to record refusal counts");
        }
    }

    /// Returns a refusal that does not depend on the shard's state. The refusal is recorded first. If it is only
    /// counted, a quorum must confirm that this replica leads instead.
    pub(super) async fn refuse(&self, request: &ProposeRequest, refusal: Refusal) -> Result<Outcome, ProposeError> {
        if self.note(request.actor, request.action.room(), refusal).await? == Verdict::Counted {
            self.read_index().await.map_err(unconfirmed)?;
            self.wait_for_offsite().await?;
        }
        Ok(Outcome::Refused(refusal))
    }

    /// Refuses a request that the locally applied facts forbid.
    ///
    /// The refusal goes through the log, so that apply decides and remembers it: an earlier attempt of the same request
    /// may still be in flight, and would be permitted if the facts change before it arrives.
    ///
    /// If the user has too many refusals in this minute, the refusal is only counted. A quorum must still confirm the
    /// leadership, since a deposed leader's stale rows could refuse a user who has been admitted meanwhile. `rule`
    /// gives apply the reason when the policy forbids the request.
    pub(super) async fn deny(
        &self,
        epoch: PolicyEpoch,
        rule: u16,
        request: ProposeRequest,
        refusal: Refusal,
    ) -> Result<Outcome, ProposeError> {
        let (person, room) = (request.actor, request.action.room());
        match self.count(person, room, refusal, self.seams.now_us()) {
            Verdict::Record => {
                self.put(Permitted {
                    policy_version: epoch.policy_version,
                    ..Permitted::new(request, self.level(), rule)
                })
                .await
            }
            Verdict::Counted => {
                self.read_index().await.map_err(unconfirmed)?;
                // Any earlier attempt that was in flight has been applied by now.
                let first = read::first_outcome(&self.rows(), &unstamped(&request)).map_err(unreadable)?;
                self.wait_for_offsite().await?;
                Ok(first.unwrap_or(Outcome::Refused(refusal)))
            }
        }
    }

    /// Builds a maintenance command that the shard issues itself, as the system actor.
    pub(super) fn system_command(&self, action: Action, content: &Content, rule: RuleId) -> Permitted {
        let (actor, request) = (PersonId::SYSTEM, self.random_id());
        let wanted = ProposeRequest { actor, operator: false, request, action, content: content.encode() };
        Permitted::new(wanted, self.store.level(), rule.number())
    }

    /// Proposes a command that needs no permit.
    pub(super) async fn put_system(&self, item: Permitted) -> Result<Outcome, ProposeError> {
        self.proposals.propose(item, self.timeout()).await
    }

    pub(crate) fn people(&self) -> &People {
        &self.people
    }
}

pub(super) fn permitted(permit: &Permit, request: ProposeRequest) -> Permitted {
    let fits = (permit.actor(), permit.action()) == (request.actor, &request.action);
    assert!(fits, "a permit is for one person and one action");
    Permitted {
        policy_version: permit.policy_version(),
        ..Permitted::new(request, permit.level(), permit.rule().number())
    }
}

/// Builds the command that a request would become, with only the fields that request deduplication compares.
pub(super) fn unstamped(request: &ProposeRequest) -> Command {
    Command {
        request: request.request,
        actor: request.actor,
        stamp_us: 0,
        level: 0,
        rule: 0,
        policy: 0,
        salt: Salt([0; 32]),
        content: Envelope::clear(request.content.clone()),
        action: request.action,
        mentioned: Vec::new(),
        review: None,
    }
}

pub(crate) fn unreadable(error: StoreError) -> ProposeError {
    tracing::error!(%error, "cannot read from storage");
    ProposeError::Unknown { reason: "cannot read from storage" }
}

/// Maps a failed quorum confirmation of a refusal to an error that tells the caller that nothing was done.
fn unconfirmed(error: ReadError) -> ProposeError {
    match error {
        ReadError::NotLeader { leader } => ProposeError::NotLeader { leader },
        ReadError::Overloaded => ProposeError::Overloaded { retry_after: SWEEP_PERIOD },
        ReadError::NoQuorum | ReadError::Stopped | ReadError::Store(_) => ProposeError::NotLeader { leader: None },
    }
}
