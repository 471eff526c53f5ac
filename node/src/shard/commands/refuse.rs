//! Refuses requests, and records the refusals in the audit log, individually or as counts.

use std::time::Duration;

use futures_util::{StreamExt, stream};
use hansard_domain::level::STORED_REFUSALS;
use hansard_domain::limits::MAX_BATCH_COMMANDS;
use hansard_domain::meta::compliance::policy::version_of_shard;
use hansard_domain::{Action, COUNTED_REFUSAL, Outcome, PersonId, Refusal, RequestId, RoomId, RuleId, read};

use crate::shard::error::{MembershipError, ProposeError, ReadError, unreadable};
use crate::shard::handle::ShardHandle;
use crate::shard::policy::room_policy::PolicyEpoch;
use crate::shard::propose::batch::Permitted;
use crate::shard::refusals::{SWEEP_PERIOD, Verdict};
use crate::shard::request::{ProposeRequest, RefusalReport, unstamped};

/// The timeout for recording refusal counts before a leadership transfer.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(2);

impl ShardHandle {
    /// Returns a refusal that does not depend on the shard's state. The refusal is recorded first. If it is only
    /// counted, a quorum must confirm that this replica leads instead.
    pub(super) async fn refuse(&self, request: &ProposeRequest, refusal: Refusal) -> Result<Outcome, ProposeError> {
        if self.note(request.actor, request.action.room(), refusal).await? == Verdict::Counted {
            self.read_index().await.map_err(unconfirmed)?;
            self.wait_for_offsite().await?;
        }
        Ok(Outcome::Refused(refusal))
    }

    /// Refuses a request for a reason that replicas cannot check, unless an earlier attempt has an outcome.
    pub(crate) async fn refuse_unless_done(
        &self,
        request: &ProposeRequest,
        refusal: Refusal,
    ) -> Result<Outcome, ProposeError> {
        match self.find_outcome(request, false).await? {
            Some(first) => Ok(first),
            None => self.refuse(request, refusal).await,
        }
    }

    /// Refuses a request that the locally applied facts forbid.
    ///
    /// The refusal goes through the log, so that apply decides and remembers it: an earlier attempt of the same request
    /// may still be in flight, and would be permitted if the facts change before it arrives.
    ///
    /// If the user has too many refusals in this minute, the refusal is counted instead of getting an entry. Below
    /// feature level 5, it is then not remembered either, and a quorum only confirms the leadership. `rule` gives apply
    /// the reason when the policy forbids the request.
    pub(super) async fn deny(
        &self,
        epoch: PolicyEpoch,
        rule: u16,
        request: ProposeRequest,
        refusal: Refusal,
    ) -> Result<Outcome, ProposeError> {
        let (person, room) = (request.actor, request.action.room());
        let is_counted = self.count(person, room, refusal, self.now_us()) == Verdict::Counted;
        if !is_counted || self.level() >= STORED_REFUSALS {
            let rule = if is_counted { rule | COUNTED_REFUSAL } else { rule };
            let item = Permitted::new(request, self.level(), rule);
            return self.put(Permitted { policy_version: epoch.policy_version, ..item }).await;
        }
        self.read_index().await.map_err(unconfirmed)?;
        // Any earlier attempt that was in flight has been applied by now.
        let first = read::first_outcome(&self.rows(), &unstamped(&request)).map_err(unreadable)?;
        // As in apply, a decision does not count if the shard has adopted a newer policy.
        let is_outdated = epoch.policy_version < version_of_shard(&self.rows()).map_err(unreadable)?;
        self.wait_for_offsite().await?;
        Ok(first.unwrap_or(Outcome::Refused(if is_outdated { Refusal::PolicyChanged } else { refusal })))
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
        let now_us = self.now_us();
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
        let item = Permitted::new(request, self.level(), RuleId::RefusalsAreRecorded.number());
        self.put_system(item).await.map(drop)
    }

    pub(in crate::shard) async fn record_or_lose(&self, report: RefusalReport) {
        if let Err(error) = self.record(self.random_id(), report).await {
            tracing::warn!(%error, count = report.count, "failed to record refusal counts");
        }
    }

    /// Records all refusal counts, if this replica leads. Runs even on a nearly full disk, since the entries are few
    /// and the counts would otherwise be lost.
    pub(in crate::shard) async fn record_counts(&self) {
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

    /// Transfers leadership after recording the refusal counts, which only the leader holds and would otherwise be
    /// lost. Fails like `Replica::transfer_leader`.
    pub(in crate::shard) async fn transfer_leader(&self, to: u64) -> Result<(), MembershipError> {
        // Checked first: a failed transfer is retried, and recording the counts each time would write more than one
        // entry a minute.
        self.replica.may_hand_over(to)?;
        if to != self.node() {
            self.record_counts().await;
        }
        self.replica.transfer_leader(to).await
    }
}

/// Maps a failed quorum confirmation of a refusal to an error that tells the caller that nothing was done.
fn unconfirmed(error: ReadError) -> ProposeError {
    match error {
        ReadError::NotLeader { leader } => ProposeError::NotLeader { leader },
        ReadError::Overloaded => ProposeError::Overloaded { retry_after: SWEEP_PERIOD },
        ReadError::NoQuorum | ReadError::Stopped | ReadError::Store(_) => ProposeError::NotLeader { leader: None },
    }
}
