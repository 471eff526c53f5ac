//! Proposes the commands that connect a branch with its origin. The two rooms are in different shards, so the caller
//! must already have read the other room.

use hansard_domain::level::{GOVERNED_CONTENT, OFFICES};
use hansard_domain::{Action, Content, Facts, Outcome, PersonId, Refusal, RequestId, RoomId, RuleId, authorize, read};

use crate::shard::error::{ProposeError, unreadable};
use crate::shard::handle::ShardHandle;
use crate::shard::propose::batch::Permitted;
use crate::shard::request::ProposeRequest;
use crate::shard::retention::ErasureTarget;

/// The reason recorded when a branch is changed to match its origin.
const REASON: &str = "to match the original room";

impl ShardHandle {
    /// Adds a member of a branch's origin to the branch, if the policy lets them communicate with its members.
    /// Otherwise records and returns a refusal.
    pub(crate) async fn enter_branch(&self, request: ProposeRequest) -> Result<Outcome, ProposeError> {
        self.ready()?;
        self.guard.admits()?;
        let (epoch, actor, action) = (self.epoch(), request.actor, request.action);
        self.make_compliant(epoch, action.place()).await?;
        let (rows, now) = (self.rows(), self.policy_time());
        let facts = read::facts(&rows, actor, &action).map_err(unreadable)?;
        let meeting = self.room_policy.meeting(&self.rules, &rows, epoch, (actor, &action), &facts, now);
        let meeting = meeting.map_err(unreadable)?;
        match authorize(actor, &action, &Facts { meeting, ..self.facts_for(epoch, &request, &facts) }) {
            Ok(rule) => {
                self.put(Permitted {
                    policy_version: epoch.policy_version,
                    ..Permitted::new(request, now.level, rule.number())
                })
                .await
            }
            Err(refusal @ Refusal::LevelTooLow) => self.refuse(&request, refusal).await,
            Err(refusal) => self.deny(epoch, meeting.rule().map_or(0, RuleId::number), request, refusal).await,
        }
    }

    /// Links a room of this shard to its branch. The request id is derived from the branch, so repeated calls from any
    /// node create only one link.
    ///
    /// # Errors
    /// Fails if the proposal has no outcome. Retrying is safe.
    pub(crate) async fn link_branch(
        &self,
        room: RoomId,
        branch: RoomId,
        name: String,
    ) -> Result<Outcome, ProposeError> {
        let action = Action::LinkBranch { room };
        // Only the office is stored. Another copy of the room's name would outlive the name's erasure, and would have
        // no author for information barriers to check.
        let parts = read::branches::name_parts(&name).filter(|_| self.level() >= GOVERNED_CONTENT);
        let name = parts.map(|(_, office)| office.to_owned()).unwrap_or(name);
        let content = Content { name: Some(name), branch: Some(branch.to_string()), ..Content::default() };
        // Check the content at level `OFFICES` at most, because replicas of earlier releases could not read anything
        // newer.
        if let Err(refusal) = action.takes().check(&content, self.level().min(OFFICES)) {
            return Ok(Outcome::Refused(refusal));
        }
        let request = RequestId::from_parts(&[b"link to a branch", branch.as_bytes()]);
        self.put(Permitted { request, ..self.system_command(action, &content, RuleId::BranchFollowsOrigin) }).await
    }

    /// Erases a branch's copy of its origin's name, unless a legal hold or a minimum retention period protects it.
    ///
    /// # Errors
    /// Fails if the proposal has no outcome. Retrying is safe.
    pub(crate) async fn erase_branch_name(&self, branch: RoomId) -> Result<(), ProposeError> {
        let name = ErasureTarget::Messages(vec![1]);
        self.erase(PersonId::SYSTEM, self.random_id(), branch, name, REASON.to_owned()).await.map(drop)
    }

    /// Mirrors a change of the origin in its branch. A refusal is ignored, because the change is then either already
    /// made or permanently impossible.
    ///
    /// # Errors
    /// Fails if the proposal has no outcome. The branch is then compared with its origin again.
    pub(crate) async fn follow_origin(&self, action: Action) -> Result<(), ProposeError> {
        let reason = matches!(action, Action::Remove { .. } | Action::Close { .. }).then(|| REASON.to_owned());
        let item = self.system_command(action, &Content { reason, ..Content::default() }, RuleId::BranchFollowsOrigin);
        self.propose_and_learn(self.epoch(), item).await.map(drop)
    }
}
