//! The path of a user's request: admission, authorisation against the policy, and the proposal.

use hansard_domain::level::GOVERNED_CONTENT;
use hansard_domain::read::{self, failover};
use hansard_domain::{Action, Content, Facts, Outcome, Refusal, RuleId};
use hansard_failpoint::{self as failpoint, Point};
use hansard_policy::{Permit, check, decide};

use super::membership::affects_bots;
use crate::shard::error::{ProposeError, unreadable};
use crate::shard::handle::ShardHandle;
use crate::shard::policy::room_policy::PolicyEpoch;
use crate::shard::propose::batch::permitted;
use crate::shard::propose::responder::Responder;
use crate::shard::request::{ProposeRequest, unstamped};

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
        if matches!(request.action, Action::Invite { .. } | Action::AddHook { .. } | Action::RotateHook { .. })
            && let Some(outcome) = Box::pin(self.check_bot_account(&request)).await?
        {
            return Ok(outcome);
        }
        if matches!(request.action, Action::SaveDraft { .. }) && self.rules.forbids_drafts() {
            return Box::pin(self.refuse_unless_done(&request, Refusal::DraftsOff)).await;
        }
        if let Action::ScheduleWithFiles { room, source: source @ 1.., .. } = request.action {
            return Box::pin(self.submit_with_moved_files(request, content, (room, source))).await;
        }
        let action = self.without_lost_thread(request.action)?;
        if content.mentions.is_some() || content.groups.is_some() {
            return Box::pin(self.submit_with_mentions(ProposeRequest { action, ..request }, content)).await;
        }
        self.submit_admitted(ProposeRequest { action, ..request }, content).await
    }

    /// Schedules a message with the attachments of the scheduled message at `source`, whose keys clients never see.
    async fn submit_with_moved_files(
        &self,
        request: ProposeRequest,
        content: Content,
        source: (hansard_domain::RoomId, u64),
    ) -> Result<Outcome, ProposeError> {
        let content = read::scheduled::with_files_from(&self.rows(), request.actor, source, content);
        if let Some(content) = content.map_err(unreadable)? {
            return self.submit_with_mentions(ProposeRequest { content: content.encode(), ..request }, content).await;
        }
        // The source may have been erased since the first attempt.
        match self.find_any_outcome(&request).await? {
            Some(first) => Ok(first),
            None => self.refuse(&request, Refusal::FileUnknown).await,
        }
    }

    /// Submits a message after removing mentions of unknown ids, which could smuggle arbitrary bytes past the content
    /// rules.
    async fn submit_with_mentions(&self, request: ProposeRequest, content: Content) -> Result<Outcome, ProposeError> {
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
            Ok(permit) => {
                let mut item = permitted(&permit, request);
                if self.has_barred_target(&action, &content) {
                    item.rule = RuleId::HookTargetIsBarred.number();
                    return self.put(item).await;
                }
                let barred = self.check_files(epoch, &rows, (actor, &action), &content).map_err(unreadable)?;
                if let Some(note) = barred {
                    item.rule = RuleId::FilesAreBarred.number();
                    return self.refuse_with_note(item, note).await;
                }
                if let Some(note) = self.screen(epoch, &rows, &mut item, &content).map_err(unreadable)? {
                    return self.refuse_with_note(item, note).await;
                }
                if affects_bots(&action) {
                    return Box::pin(self.change_membership(epoch, item)).await;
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

    /// Fails if the request would create a room with an id from before the shard's forced failover. The lost office may
    /// have created a room with such an id, and issued seqs in it. The request passes if the room survived the
    /// failover, or if the request already has an outcome.
    ///
    /// The rows need no quorum confirmation, because everything with such an id was applied before the successor
    /// accepted its first command.
    fn refuse_retired_id(&self, request: &ProposeRequest) -> Result<(), ProposeError> {
        let Action::CreateRoom { room, .. } = request.action else { return Ok(()) };
        if room.is_after_failovers(self.guard.lease.view().failovers_in_ids(self.id())) {
            return Ok(());
        }
        let rows = self.rows();
        let exists = read::room_head(&rows, room).map_err(unreadable)?.is_some()
            || read::first_outcome(&rows, &unstamped(request)).map_err(unreadable)?.is_some();
        if exists { Ok(()) } else { Err(ProposeError::RoomIdRetired) }
    }

    /// Turns a reply to a message that a failover lost into a plain message, so that the reply is not lost with it.
    /// Skipped seqs stay skipped, so every retry becomes the same request.
    fn without_lost_thread(&self, action: Action) -> Result<Action, ProposeError> {
        let Action::Reply { room, target } = action else { return Ok(action) };
        let has_failed_over = self.guard.lease.view().failover_counts.contains_key(&self.id());
        let is_lost = has_failed_over && failover::is_skipped(&self.rows(), room, target).map_err(unreadable)?;
        Ok(if is_lost { Action::SendMessage { room } } else { action })
    }
}
