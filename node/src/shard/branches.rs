//! Proposes what concerns branches. The caller has read the other room, which lies in another shard.

use hansard_domain::{
    Action, Content, Facts, Outcome, PersonId, Refusal, RequestId, RoomId, RuleId, authorize,
    level::{GOVERNED_CONTENT, OFFICES},
    read,
};

use super::{
    batch::Permitted,
    erasure::ErasureTarget,
    error::ProposeError,
    handle::{ShardHandle, unreadable},
    request::ProposeRequest,
    room_policy::PolicyTime,
};

/// What is given as the reason where a branch follows its origin.
const REASON: &str = "to match the original room";

impl ShardHandle {
    /// Brings a member of a branch's origin into the branch, if the rule book lets them meet those who are in it.
    ///
    /// # Errors
    /// Without an outcome; see [`ProposeError`] for what may be concluded.
    pub(crate) async fn enter_branch(&self, request: ProposeRequest) -> Result<Outcome, ProposeError> {
        self.ready()?;
        self.guard.admits()?;
        let (epoch, actor, action) = (self.epoch(), request.actor, request.action);
        self.make_compliant(epoch, action.place()).await?;
        let (rows, now) = (self.rows(), PolicyTime { us: self.now_us(), level: self.level() });
        let facts = read::facts(&rows, actor, &action).map_err(unreadable)?;
        let meeting = self.room_policy.meeting(&self.rules, &rows, epoch, (actor, &action), &facts, now);
        let meeting = meeting.map_err(unreadable)?;
        match authorize(actor, &action, &Facts { meeting, ..self.now(epoch, &request, &facts) }) {
            Ok(rule) => {
                self.put(Permitted { book: epoch.book, ..Permitted::new(request, now.level, rule.number()) }).await
            }
            Err(refusal @ Refusal::LevelTooLow) => self.refuse(&request, refusal).await,
            Err(refusal) => self.deny(epoch, meeting.rule().map_or(0, RuleId::number), request, refusal).await,
        }
    }

    /// Has a room of this shard link to its branch. The request id comes from the branch, so there is one link however
    /// often, and by whichever node, this is asked.
    ///
    /// # Errors
    /// Without an outcome. Saying it again changes nothing.
    pub(crate) async fn link_branch(
        &self,
        room: RoomId,
        branch: RoomId,
        name: String,
    ) -> Result<Outcome, ProposeError> {
        let action = Action::LinkBranch { room };
        // A further copy of the room's name would outlive its erasure, and would have no author for barriers.
        let parts = read::branches::name_parts(&name).filter(|_| self.level() >= GOVERNED_CONTENT);
        let name = parts.map(|(_, office)| office.to_owned()).unwrap_or(name);
        let content = Content { name: Some(name), branch: Some(branch.to_string()), ..Content::default() };
        // Replicas of earlier releases could not read it.
        if let Err(refusal) = action.takes().check(&content, self.level().min(OFFICES)) {
            return Ok(Outcome::Refused(refusal));
        }
        let request = RequestId::derive_answer(&[b"link to a branch", branch.as_bytes()]);
        self.put(Permitted { request, ..self.own(action, &content, RuleId::BranchFollowsOrigin) }).await
    }

    /// Erases a branch's copy of its origin's name, unless a legal hold or a minimum retention period keeps it.
    ///
    /// # Errors
    /// Without an outcome. A repeated call has no further effect.
    pub(crate) async fn erase_branch_name(&self, branch: RoomId) -> Result<(), ProposeError> {
        let name = ErasureTarget::Messages(vec![1]);
        self.erase(PersonId::SYSTEM, self.draw(), branch, name, REASON.to_owned()).await.map(drop)
    }

    /// Does in a branch what follows from its origin. A refusal is ignored: the goal is met, or out of reach for good.
    ///
    /// # Errors
    /// Without an outcome. The origin is then compared anew.
    pub(crate) async fn follow_origin(&self, action: Action) -> Result<(), ProposeError> {
        let reason = matches!(action, Action::Remove { .. } | Action::Close { .. }).then(|| REASON.to_owned());
        let item = self.own(action, &Content { reason, ..Content::default() }, RuleId::BranchFollowsOrigin);
        self.propose_and_learn(self.epoch(), item).await.map(drop)
    }
}
