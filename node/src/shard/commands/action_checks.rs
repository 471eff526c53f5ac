//! Carries out the steps that an action declares in its [`hansard_domain::checks::Checks`].

use hansard_domain::checks::{Preparation, SideEffects};
use hansard_domain::read::{self, failover};
use hansard_domain::{Action, Content, LoadedFacts, Outcome, Refusal, RoomId, RuleId};
use hansard_storage::ShardRows;

use crate::shard::error::{ProposeError, unreadable};
use crate::shard::handle::ShardHandle;
use crate::shard::policy::room_policy::PolicyEpoch;
use crate::shard::propose::batch::Permitted;
use crate::shard::request::{ProposeRequest, unstamped};

impl ShardHandle {
    /// Fails if the request would create a room with an id from before the shard's forced failover. The lost office may
    /// have created a room with such an id, and issued seqs in it. The request passes if the room survived the
    /// failover, or if the request already has an outcome.
    ///
    /// The rows need no quorum confirmation, because everything with such an id was applied before the successor
    /// accepted its first command.
    pub(super) fn refuse_retired_id(&self, request: &ProposeRequest) -> Result<(), ProposeError> {
        let Some(room) = request.action.place() else { return Ok(()) };
        if room.is_after_failovers(self.guard.lease.view().failovers_in_ids(self.id())) {
            return Ok(());
        }
        let rows = self.rows();
        let exists = read::room_head(&rows, room).map_err(unreadable)?.is_some()
            || read::first_outcome(&rows, &unstamped(request)).map_err(unreadable)?.is_some();
        if exists { Ok(()) } else { Err(ProposeError::RoomIdRetired) }
    }

    /// Runs an action's preparation, which may change the request. Returns the outcome if the step has settled the
    /// request. Rare steps are boxed, so that the future of a send stays small.
    pub(super) async fn prepare_request(
        &self,
        preparation: Preparation,
        request: &mut ProposeRequest,
        content: &Content,
    ) -> Result<Option<Outcome>, ProposeError> {
        match preparation {
            Preparation::CheckBotAccount => Box::pin(self.check_bot_account(request)).await,
            Preparation::CheckDraftPolicy if self.rules.forbids_drafts() => {
                Box::pin(self.refuse_unless_done(request, Refusal::DraftsOff)).await.map(Some)
            }
            Preparation::CheckDraftPolicy => Ok(None),
            Preparation::MoveFiles => match request.action {
                Action::ScheduleWithFiles { room, source: source @ 1.., .. } => {
                    Box::pin(self.submit_with_moved_files(request, content, (room, source))).await.map(Some)
                }
                _ => Ok(None),
            },
            Preparation::LeaveLostThread => {
                request.action = self.without_lost_thread(request.action)?;
                Ok(None)
            }
        }
    }

    /// Schedules a message with the attachments of the scheduled message at `source`, whose keys clients never see.
    async fn submit_with_moved_files(
        &self,
        request: &ProposeRequest,
        content: &Content,
        source: (RoomId, u64),
    ) -> Result<Outcome, ProposeError> {
        let content = read::scheduled::with_files_from(&self.rows(), request.actor, source, content.clone());
        if let Some(content) = content.map_err(unreadable)? {
            let request = ProposeRequest { content: content.encode(), ..*request };
            return self.submit_with_mentions(request, content).await;
        }
        // The source may have been erased since the first attempt.
        match self.find_any_outcome(request).await? {
            Some(first) => Ok(first),
            None => self.refuse(request, Refusal::FileUnknown).await,
        }
    }

    /// Turns a reply to a message that a failover lost into a plain message, so that the reply is not lost with it.
    /// Skipped seqs stay skipped, so every retry becomes the same request.
    fn without_lost_thread(&self, action: Action) -> Result<Action, ProposeError> {
        let Action::Reply { room, target } = action else { return Ok(action) };
        let has_failed_over = self.guard.lease.view().failover_counts.contains_key(&self.id());
        let is_lost = has_failed_over && failover::is_skipped(&self.rows(), room, target).map_err(unreadable)?;
        Ok(if is_lost { Action::SendMessage { room } } else { action })
    }

    /// Applies the policy to the content of an authorised command, and proposes the command with its side effects.
    pub(super) async fn propose_permitted(
        &self,
        epoch: PolicyEpoch,
        rows: &ShardRows,
        mut item: Permitted,
        content: &Content,
        facts: LoadedFacts,
    ) -> Result<Outcome, ProposeError> {
        let (actor, action) = (item.actor, item.action);
        if self.has_barred_target(&action, content) {
            item.rule = RuleId::HookTargetIsBarred.number();
            return self.put(item).await;
        }
        if let Some(note) = self.check_files(epoch, rows, (actor, &action), content).map_err(unreadable)? {
            item.rule = RuleId::FilesAreBarred.number();
            return self.refuse_with_note(item, note).await;
        }
        if let Some(note) = self.screen(epoch, rows, &mut item, content).map_err(unreadable)? {
            return self.refuse_with_note(item, note).await;
        }
        let may_cache = match action.checks().side_effects {
            Some(SideEffects::BotMembership) => return Box::pin(self.change_membership(epoch, item)).await,
            // Automatic messages skip the auto-reply lookup. Caching the permit then would make the next message skip
            // it too.
            Some(SideEffects::Mentions | SideEffects::MentionsAndAutoReply) => {
                self.add_message_effects(epoch, rows, &mut item, content, &facts).map_err(unreadable)?
            }
            None => true,
        };
        if may_cache {
            self.permits.insert(epoch, actor, &action, facts);
        }
        self.propose_and_learn(epoch, item).await
    }
}
