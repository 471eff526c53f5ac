//! Proposes changes of membership together with their effects on the users' bots (ADR 54).

use hansard_domain::meta::identity::principal_of;
use hansard_domain::{Action, Outcome, PersonId, Refusal, Role, RoomId, Visibility, read};
use hansard_storage::StoreError;

use crate::shard::error::{ProposeError, unreadable};
use crate::shard::handle::ShardHandle;
use crate::shard::policy::room_policy::PolicyEpoch;
use crate::shard::propose::batch::Permitted;
use crate::shard::request::{ProposeRequest, unstamped};

impl ShardHandle {
    /// Proposes an authorised command that changes a membership.
    pub(super) async fn change_membership(&self, epoch: PolicyEpoch, item: Permitted) -> Result<Outcome, ProposeError> {
        let (actor, action) = (item.actor, item.action);
        let request =
            ProposeRequest { actor, operator: false, request: item.request, action, content: item.content.clone() };
        // A retry must not affect the bots that were admitted since its first attempt.
        if read::first_outcome(&self.rows(), &unstamped(&request)).map_err(unreadable)?.is_some() {
            return self.propose_and_learn(epoch, item).await;
        }
        if let Some(refusal) = self.objection_to_bot(actor, action).map_err(unreadable)? {
            return self.refuse_unless_done(&request, refusal).await;
        }
        match action {
            Action::Join { .. } | Action::Invite { .. } => {}
            Action::SetRole { room, person, role } => {
                for (bot, member) in self.bots_in(&self.rows(), room, person).map_err(unreadable)? {
                    if person != actor
                        && bot != actor
                        && rank(member.role) > rank(role)
                        && self.is_demotion(room, person, role).map_err(unreadable)?
                    {
                        let (id, action) = (self.random_id(), Action::SetRole { room, person: bot, role });
                        let demotion = Permitted::new(
                            ProposeRequest { request: id, action, ..request.clone() },
                            item.level,
                            item.rule,
                        );
                        self.propose_and_learn(epoch, Permitted { policy_version: item.policy_version, ..demotion })
                            .await?;
                    }
                }
            }
            _ => self.remove_bots_before(actor, action).await?,
        }
        let outcome = self.propose_and_learn(epoch, item).await?;
        // Another request may have admitted a bot meanwhile.
        if let Action::Remove { room, .. } | Action::Leave { room } = action {
            let swept = self.remove_stranded_bots(room, action.person().unwrap_or(actor)).await;
            swept.map_err(|_| ProposeError::Unknown { reason: "the user's bots may still be members" })?;
        }
        Ok(outcome)
    }

    /// Only a room owner can admit the bot of a removed user. Nor can a bot use an invitation to a private room after
    /// its owner has left.
    fn objection_to_bot(&self, actor: PersonId, action: Action) -> Result<Option<Refusal>, StoreError> {
        let (room, bot, refusal) = match action {
            Action::Join { room } => (room, actor, Refusal::Removed),
            Action::Invite { room, person, .. } => (room, person, Refusal::NotAllowed),
            _ => return Ok(None),
        };
        let (Some(meta), rows) = (self.people().meta()?, self.rows()) else { return Ok(None) };
        let owner = principal_of(&meta, bot)?;
        if owner == bot {
            return Ok(None);
        }
        let needs_owner =
            bot == actor && read::room_state(&rows, room)?.is_some_and(|state| state.visibility != Visibility::Public);
        let is_barred = read::membership(&rows, room, owner)?
            .is_some_and(|owner| owner.removed || (needs_owner && owner.has_left()))
            && !read::membership(&rows, room, actor)?
                .is_some_and(|actor| actor.is_current() && actor.role == Role::Owner);
        Ok(is_barred.then_some(refusal))
    }

    fn is_demotion(&self, room: RoomId, person: PersonId, role: Role) -> Result<bool, StoreError> {
        Ok(read::membership(&self.rows(), room, person)?.is_some_and(|member| rank(member.role) > rank(role)))
    }
}

const fn rank(role: Role) -> u8 {
    match role {
        Role::Guest => 0,
        Role::Member => 1,
        Role::Owner => 2,
    }
}
