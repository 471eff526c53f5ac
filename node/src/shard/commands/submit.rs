//! The path of a user's request: admission, authorisation against the policy, and the proposal.
//!
//! The path is the same for all actions. Each action declares the [`hansard_domain::checks::Checks`] that apply to it,
//! and `action_checks` carries out those that concern a single feature.

use hansard_domain::level::GOVERNED_CONTENT;
use hansard_domain::read;
use hansard_domain::{Content, Facts, Outcome, Refusal, RuleId};
use hansard_failpoint::{self as failpoint, Point};
use hansard_policy::{Permit, check, decide};

use crate::shard::error::{ProposeError, unreadable};
use crate::shard::handle::ShardHandle;
use crate::shard::policy::room_policy::PolicyEpoch;
use crate::shard::propose::batch::permitted;
use crate::shard::propose::responder::Responder;
use crate::shard::request::{ProposeRequest, unstamped};

/// The number of archived pages that one request waits for before it is proposed. A retry finds them in the cache.
const MAX_PAGES_PER_CHECK: usize = 4;

impl ShardHandle {
    /// The fast path: proposes immediately if cached facts permit the request, and calls `respond` with the outcome.
    /// Otherwise returns both arguments, for the caller to use [`ShardHandle::submit`].
    #[expect(clippy::result_large_err, reason = "boxing the request would allocate on the write path")]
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
    pub async fn submit(&self, request: ProposeRequest) -> Result<Outcome, ProposeError> {
        let mut pages = 0;
        loop {
            match self.submit_once(request.clone()).await {
                // The checks run on a runtime thread, so they fail instead of waiting for an archived page.
                Err(ProposeError::HistoryUnavailable { fetching: Some(page) }) if pages < MAX_PAGES_PER_CHECK => {
                    Box::pin(self.load_page(page)).await?;
                    pages += 1;
                }
                result => return result,
            }
        }
    }

    async fn submit_once(&self, mut request: ProposeRequest) -> Result<Outcome, ProposeError> {
        self.ready()?;
        request.action = request.action.for_level(self.level());
        if let Err(error) = self.guard.admits() {
            return self.earlier_outcome_or(&request, error).await;
        }
        let checks = request.action.checks();
        if checks.new_room_id {
            self.refuse_retired_id(&request)?;
        }
        let content = Content::decode(&request.content).ok().filter(|content| !content.is_privileged());
        let Some(content) = content else {
            return self.refuse(&request, Refusal::InvalidContent).await;
        };
        if let Some(preparation) = checks.preparation
            && let Some(outcome) = self.prepare_request(preparation, &mut request, &content).await?
        {
            return Ok(outcome);
        }
        if content.mentions.is_some() || content.groups.is_some() {
            return Box::pin(self.submit_with_mentions(request, content)).await;
        }
        self.submit_admitted(request, content).await
    }

    /// Submits a message after removing mentions of unknown ids, which could smuggle arbitrary bytes past the content
    /// rules.
    pub(super) async fn submit_with_mentions(
        &self,
        request: ProposeRequest,
        content: Content,
    ) -> Result<Outcome, ProposeError> {
        // A leader of an earlier release would not recognise the retry of a changed request.
        let Some(room) = request.action.place().filter(|_| self.level() >= GOVERNED_CONTENT) else {
            return self.submit_admitted(request, content).await;
        };
        let content =
            content.retain_mentions(|id| self.people().is_known(&self.rows(), room, id)).map_err(unreadable)?;
        match self.submit_admitted(ProposeRequest { content: content.encode(), ..request }, content).await? {
            // The first attempt may have kept different mentions, because other ids were known then. Look up its
            // outcome.
            reused @ Outcome::Refused(Refusal::RequestReused) => {
                Ok(self.find_outcome(&request, false).await?.unwrap_or(reused))
            }
            outcome => Ok(outcome),
        }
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
            Ok(permit) => self.propose_permitted(epoch, &rows, permitted(&permit, request), &content, facts).await,
            Err(refusal) => {
                let seen = read::first_outcome(&rows, &unstamped(&request)).map_err(unreadable)?;
                match seen {
                    Some(first @ Outcome::Committed { .. }) => self.wait_for_offsite().await.map(|()| first),
                    Some(Outcome::Refused(first)) => self.refuse(&request, first).await,
                    None if check(self.level(), actor, &action, &content).is_err() => {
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

    /// Responds to a request that was not admitted. If the lease has expired, a retry still gets the outcome of its
    /// first attempt. Any other request gets `error`.
    async fn earlier_outcome_or(&self, request: &ProposeRequest, error: ProposeError) -> Result<Outcome, ProposeError> {
        if error != ProposeError::LeaseExpired {
            return Err(error);
        }
        self.find_outcome(request, false).await?.ok_or(error)
    }
}
