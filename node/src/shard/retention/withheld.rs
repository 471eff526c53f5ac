//! Texts that were held for review and never delivered, because they were rejected or never reviewed. Retention, holds
//! and erasure apply to them as to messages.

use std::sync::{Arc, Mutex, PoisonError};

use hansard_domain::content::seqs_text;
use hansard_domain::limits::MAX_ERASED;
use hansard_domain::meta::compliance::audit::RetentionTarget;
use hansard_domain::read::retention::MinRetentionState;
use hansard_domain::read::{self, QueueCursor};
use hansard_domain::{Action, Content, Outcome, PersonId, Refusal, ReviewItem, RoomId, RuleId};
use hansard_storage::ShardRows;

use super::ErasureTarget;
use super::holds::{MAX_ATTEMPTS, RETRY_DELAY};
use super::periods::{Retention, max_expiry_delay_us};
use crate::shard::error::ProposeError;
use crate::shard::handle::ShardHandle;
use crate::shard::propose::batch::Permitted;
use crate::shard::request::ProposeRequest;

/// The start of a scan of the review queue.
const START: QueueCursor = (false, 0);

impl ShardHandle {
    /// Erases one page of the withheld texts that are `wanted` and under no legal hold. Returns their number and where
    /// to continue. `by` is the officer and the legal reason, or `None` for expiry.
    async fn erase_withheld_page(
        &self,
        by: Option<(PersonId, &str)>,
        at: QueueCursor,
        wanted: impl Fn(&ReviewItem) -> bool + Clone + Send + 'static,
    ) -> Result<(u64, Option<QueueCursor>), ProposeError> {
        for _ in 0..MAX_ATTEMPTS {
            let Some((holds, held)) = self.current_holds().await? else {
                tokio::time::sleep(RETRY_DELAY).await;
                continue;
            };
            let wanted = wanted.clone();
            let scan = move |rows: &ShardRows| {
                // An item counts as under a legal hold if the lookup fails.
                let is_free = |item: &ReviewItem| matches!(read::is_in_extents(rows, &held, item), Ok(false));
                read::unsent_texts(rows, at, MAX_ERASED, |item| wanted(item) && is_free(item))
            };
            let (found, next) = self.read(scan).await?;
            let mut items: Vec<u64> = found.into_iter().map(|(item, _)| item).collect();
            if items.is_empty() {
                return Ok((0, next));
            }
            // Sort the items, because decided ones are read newest first.
            items.sort_unstable();
            let (actor, rule) = match by {
                Some((officer, _)) => (officer, RuleId::OfficersErase),
                None => (PersonId::SYSTEM, RuleId::RetentionEnds),
            };
            let reason = by.map(|(_, legal_reason)| legal_reason.to_owned());
            let content = Content { gone: Some(seqs_text(&items)), reason, ..Content::default() }.encode();
            let action = Action::EraseUnposted { holds };
            let request = ProposeRequest { actor, operator: false, request: self.random_id(), action, content };
            match self.put_system(Permitted::new(request, self.level(), rule.number())).await? {
                Outcome::Committed { .. } => return Ok((items.len() as u64, next)),
                Outcome::Refused(Refusal::PolicyChanged) => {}
                Outcome::Refused(refusal) => {
                    tracing::error!(%refusal, "failed to erase unsent messages");
                    break;
                }
            }
        }
        Err(ProposeError::Unknown { reason: "legal holds kept changing during the erasure" })
    }

    /// Erases a user's withheld texts in a room, except those that must be kept. Returns the number erased.
    pub(super) async fn erase_withheld(
        &self,
        officer: PersonId,
        room: RoomId,
        person: PersonId,
        legal_reason: &str,
    ) -> Result<u64, ProposeError> {
        let min_retention = Arc::new(Mutex::new(self.min_retention_check(room, &ErasureTarget::Of(person, 0))?));
        let (mut erased, mut place) = (0, Some(START));
        while let Some(at) = place {
            let min_retention = min_retention.clone();
            let is_erasable = move |item: &ReviewItem| {
                let mut min_retention = min_retention.lock().unwrap_or_else(PoisonError::into_inner);
                item.writer == person
                    && item.action.place() == Some(room)
                    && min_retention.check(item.writer, item.written_us) == MinRetentionState::Ended
            };
            let (gone, next) = self.erase_withheld_page(Some((officer, legal_reason)), at, is_erasable).await?;
            (erased, place) = (erased + gone, next);
        }
        Ok(erased)
    }

    /// Erases one page of expired withheld texts. Returns where and when to continue, or `None` if it cannot be done
    /// now.
    pub(super) async fn expire_withheld(
        &self,
        rules: &[(RetentionTarget, u64)],
        at: QueueCursor,
        now_us: i64,
    ) -> Option<(QueueCursor, i64)> {
        let periods = Retention::new(rules, self.people().meta().ok()?, self.rows()).ok()?;
        let again_us = now_us.saturating_add(max_expiry_delay_us(periods.min_period_us()));
        let periods = Arc::new(Mutex::new(periods));
        let is_old = move |item: &ReviewItem| {
            let mut periods = periods.lock().unwrap_or_else(PoisonError::into_inner);
            let keep_us = item.action.place().map_or(i64::MAX, |room| periods.of(room, item.writer, item.written_us));
            item.written_us.saturating_add(keep_us) <= now_us
        };
        let (_, next) = self.erase_withheld_page(None, at, is_old).await.ok()?;
        Some(next.map_or((START, again_us), |next| (next, now_us)))
    }
}
