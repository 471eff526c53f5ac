//! Erasure on request in a room shard. The leader decides here what to erase, because it can read the contents. Each
//! command names the revision of the holds and the last edit that the decision was based on, so a concurrent hold or
//! edit invalidates it.

use hansard_domain::content::seqs_text;
use hansard_domain::limits::MAX_ERASED;
use hansard_domain::read::profile_emoji::ProfileEmoji;
use hansard_domain::read::retention::{self, Erasable};
use hansard_domain::read::reviews;
use hansard_domain::{Action, Content, Outcome, PersonId, Refusal, RequestId, RoomId, RuleId};
use hansard_storage::ShardRows;

use super::ErasureTarget;
use super::holds::{MAX_ATTEMPTS, RETRY_DELAY};
use crate::shard::error::{ProposeError, unreadable};
use crate::shard::handle::ShardHandle;
use crate::shard::propose::batch::Permitted;
use crate::shard::request::ProposeRequest;

impl ShardHandle {
    /// Erases the requested messages that no legal hold or minimum retention protects. Reports which were erased and
    /// which remain.
    pub async fn erase(
        &self,
        officer: PersonId,
        request: RequestId,
        room: RoomId,
        wanted: ErasureTarget,
        reason: String,
    ) -> Result<Result<Erasable, Refusal>, ProposeError> {
        let by_steps = matches!(wanted, ErasureTarget::Of(..));
        let step = match wanted {
            ErasureTarget::Of(_, after) if after > 0 => {
                RequestId::from_parts(&[b"erasure by person", request.as_bytes(), &after.to_be_bytes()])
            }
            _ => request,
        };
        let mut request = step;
        let withheld = match wanted {
            ErasureTarget::Of(person, 0) => self.erase_withheld(officer, room, person, &reason).await?,
            _ => 0,
        };
        for _ in 0..MAX_ATTEMPTS {
            let Some((holds, held)) = self.current_holds().await? else {
                tokio::time::sleep(RETRY_DELAY).await;
                continue;
            };
            // Read the minimum retention rules after the holds, because a change to these rules also raises the holds'
            // revision.
            let mut retention_check = self.min_retention_check(room, &wanted)?;
            let (wanted, none_held) = (wanted.clone(), held.is_empty() && retention_check.has_no_rules());
            let meta = self.people().meta().map_err(unreadable)?;
            let after = if let ErasureTarget::Of(_, after) = wanted { after } else { 0 };
            let scan = move |rows: &ShardRows| {
                let emoji = ProfileEmoji::load(rows, meta.as_ref(), room, after)?;
                let held = emoji.extend_holds(held);
                let mut min_retention =
                    |person, time_us| retention_check.check_with_emoji(person, time_us, emoji.last_use_us(time_us));
                let found = match wanted {
                    ErasureTarget::Messages(seqs) => retention::erasable(rows, room, &held, min_retention, &seqs),
                    ErasureTarget::Of(person, after) => {
                        let mut found = retention::erasable_by_author(
                            rows,
                            room,
                            &held,
                            &mut min_retention,
                            (person, after),
                            step,
                        )?;
                        if after == 0 {
                            reviews::list_protected(rows, (room, person), &held, min_retention, &mut found)?;
                        }
                        Ok(found)
                    }
                };
                retention_check.failed.map_or(found, Err)
            };
            let mut found = self.read(scan).await?;
            found.gone += withheld;
            let (with_messages, excess) = found.drafts.split_at(found.drafts.len().min(MAX_ERASED - found.seqs.len()));
            match self.erase_drafts(officer, (room, holds), excess, &reason).await? {
                Ok(()) => {}
                Err(Refusal::PolicyChanged) => continue,
                Err(refusal) => return Ok(Err(refusal)),
            }
            found.seqs.extend(with_messages);
            found.seqs.sort_unstable();
            if found.seqs.is_empty() {
                return self.wait_for_offsite().await.map(|()| Ok(found));
            }
            let content =
                Content { gone: Some(seqs_text(&found.seqs)), reason: Some(reason.clone()), ..Content::default() };
            // Without holds or minimum retention no edit can be protected, so the check for edits is skipped. Otherwise
            // a writer could postpone the erasure by editing.
            let changed = if none_held { u64::MAX } else { found.changed };
            let action = Action::Erase { room, holds, changed };
            let wanted = ProposeRequest { actor: officer, operator: false, request, action, content: content.encode() };
            let item = Permitted::new(wanted, self.level(), RuleId::OfficersErase.number());
            match self.put_system(item).await? {
                Outcome::Committed { .. } => return Ok(Ok(found)),
                Outcome::Refused(Refusal::PolicyChanged) => {}
                // This request id already erased some of the user's messages and there are others now, so a new id is
                // needed.
                Outcome::Refused(Refusal::RequestReused) if by_steps => request = self.random_id(),
                Outcome::Refused(refusal) => return Ok(Err(refusal)),
            }
        }
        Ok(Err(Refusal::PolicyChanged))
    }

    /// Erases the drafts that do not fit into the command for their messages. They go first, so that a retry still has
    /// the messages' texts to find them by. Erased drafts are not found again, so the request ids need not be stable.
    async fn erase_drafts(
        &self,
        officer: PersonId,
        (room, holds): (RoomId, u64),
        drafts: &[u64],
        reason: &str,
    ) -> Result<Result<(), Refusal>, ProposeError> {
        for seqs in drafts.chunks(MAX_ERASED) {
            let content =
                Content { gone: Some(seqs_text(seqs)), reason: Some(reason.to_owned()), ..Content::default() };
            let (request, action) = (self.random_id(), Action::Erase { room, holds, changed: u64::MAX });
            let wanted = ProposeRequest { actor: officer, operator: false, request, action, content: content.encode() };
            let item = Permitted::new(wanted, self.level(), RuleId::OfficersErase.number());
            if let Outcome::Refused(refusal) = self.put_system(item).await? {
                return Ok(Err(refusal));
            }
        }
        Ok(Ok(()))
    }
}
