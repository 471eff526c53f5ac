//! Erases the texts that feature level 1 stored with refusals and claims.

use hansard_domain::level::GOVERNED_CONTENT;
use hansard_domain::limits::ENTRY_BASE;
use hansard_domain::meta::compliance::audit::ResolvedExtent;
use hansard_domain::read::first_level;
use hansard_domain::read::retention::{Erasable, MinRetentionState};
use hansard_domain::{Action, Content, Outcome, PersonId, RoomId, RuleId};

use super::ErasureTarget;
use crate::shard::error::ProposeError;
use crate::shard::handle::ShardHandle;
use crate::shard::propose::batch::Permitted;

impl ShardHandle {
    /// Erases the next page of the texts that feature level 1 stored for a user, starting at index `from`, and reports
    /// those that must be kept. `address` is the id under which an early erasure is approved.
    pub(crate) async fn erase_first_level(
        &self,
        officer: PersonId,
        address: RoomId,
        (person, from): (PersonId, u64),
        reason: String,
    ) -> Result<Erasable, ProposeError> {
        let (shard, unavailable) = (self.id(), || ProposeError::NotLeader { leader: None });
        let (holds, held) = self.current_holds().await?.ok_or_else(unavailable)?;
        let mut retention_check = self.min_retention_check(address, &ErasureTarget::Of(person, 0))?;
        let (texts, next) = self.read(move |rows| first_level::texts_of(rows, shard, person, from)).await?;
        let mut kept = Erasable { next: next.map(|next| ENTRY_BASE + next), ..Erasable::default() };
        let reason = Content { reason: Some(reason), ..Content::default() };
        for (header, content) in texts {
            let covers = |hold: &ResolvedExtent| {
                hold.people.as_ref().is_none_or(|people| people.contains(&person))
                    && hold.has_room(header.room.unwrap_or(address))
                    && hold.has_time(header.time_us)
                    && hold.has_word_in(&content)
            };
            let number = ENTRY_BASE + header.index;
            match retention_check.check(person, header.time_us) {
                _ if held.iter().any(covers) => kept.held.push(number),
                MinRetentionState::Ended if self.level() >= GOVERNED_CONTENT => {
                    let erase = self.system_command(
                        Action::EraseEntry { index: header.index, holds },
                        &reason,
                        RuleId::OfficersErase,
                    );
                    if let Outcome::Refused(_) = self.put_system(Permitted { actor: officer, ..erase }).await? {
                        return Err(ProposeError::Unknown { reason: "a legal hold or another erasure came first" });
                    }
                }
                MinRetentionState::NeedsApproval => kept.early.push(number),
                MinRetentionState::Ended | MinRetentionState::Locked => kept.locked.push(number),
            }
        }
        Ok(kept)
    }
}
