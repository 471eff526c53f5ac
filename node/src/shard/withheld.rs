//! Texts that were held for review and never delivered, because they were rejected or never reviewed. Retention, holds
//! and erasure apply to them as to messages.

use std::sync::{Arc, Mutex, PoisonError};

use hansard_domain::content::seqs_text;
use hansard_domain::limits::MAX_GONE;
use hansard_domain::read::keeping::Least;
use hansard_domain::read::{self, QueuePlace};
use hansard_domain::{Action, Content, Outcome, PersonId, Refusal, ReviewItem, RoomId, RuleId};
use hansard_storage::ShardRows;

use super::{
    batch::Permitted,
    erasure::{DAY_US, ErasureTarget, Expiry, LATE, PAUSE, TRIES},
    error::ProposeError,
    handle::ShardHandle,
    request::ProposeRequest,
    retention::Retention,
};

/// The start of a scan of the review queue.
const START: QueuePlace = (false, 0);

impl ShardHandle {
    /// Erases one page of the withheld texts that are `wanted` and under no legal hold. Returns their number and where
    /// to continue. `by` is the officer and the legal reason, or `None` for expiry.
    async fn erase_some_unsaid(
        &self,
        by: Option<(PersonId, &str)>,
        at: QueuePlace,
        wanted: impl Fn(&ReviewItem) -> bool + Clone + Send + 'static,
    ) -> Result<(u64, Option<QueuePlace>), ProposeError> {
        for _ in 0..TRIES {
            let Some((holds, held)) = self.held().await? else {
                tokio::time::sleep(PAUSE).await;
                continue;
            };
            let wanted = wanted.clone();
            let look = move |rows: &ShardRows| {
                // An item counts as under a hold if the lookup fails.
                let is_free = |item: &ReviewItem| matches!(read::is_about(rows, &held, item), Ok(false));
                read::unsaid(rows, at, MAX_GONE, |item| wanted(item) && is_free(item))
            };
            let (found, next) = self.read(look).await.map_err(|_| ProposeError::NotLeader { leader: None })?;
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
            let reason = by.map(|(_, ground)| ground.to_owned());
            let content = Content { gone: Some(seqs_text(&items)), reason, ..Content::default() }.encode();
            let action = Action::EraseUnsaid { holds };
            let request = ProposeRequest { actor, operator: false, request: self.draw(), action, content };
            match self.put_own(Permitted::new(request, self.level(), rule.number())).await? {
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
    pub(super) async fn erase_unsaid(
        &self,
        officer: PersonId,
        room: RoomId,
        person: PersonId,
        ground: &str,
    ) -> Result<u64, ProposeError> {
        let early = Arc::new(Mutex::new(self.early(room, &ErasureTarget::Of(person, 0))?));
        let (mut erased, mut place) = (0, Some(START));
        while let Some(at) = place {
            let early = early.clone();
            let theirs = move |item: &ReviewItem| {
                let mut early = early.lock().unwrap_or_else(PoisonError::into_inner);
                item.writer == person
                    && item.action.place() == Some(room)
                    && early.judge(item.writer, item.written_us) == Least::Over
            };
            let (gone, next) = self.erase_some_unsaid(Some((officer, ground)), at, theirs).await?;
            (erased, place) = (erased + gone, next);
        }
        Ok(erased)
    }

    /// Erases one page of expired withheld texts. Returns where and when to continue, or `None` if it cannot be done
    /// now.
    pub(super) async fn expire_unsaid(&self, expiry: &Expiry, now_us: i64) -> Option<(QueuePlace, i64)> {
        let (at, _) = expiry.unsaid;
        let keep = Retention::new(&expiry.rules, self.people().meta().ok()?, self.rows()).ok()?;
        let again_us = now_us.saturating_add((keep.least_us() / LATE).min(DAY_US));
        let keep = Arc::new(Mutex::new(keep));
        let is_old = move |item: &ReviewItem| {
            let mut keep = keep.lock().unwrap_or_else(PoisonError::into_inner);
            let keep_us = item.action.place().map_or(i64::MAX, |room| keep.of(room, item.writer, item.written_us));
            item.written_us.saturating_add(keep_us) <= now_us
        };
        let (_, next) = self.erase_some_unsaid(None, at, is_old).await.ok()?;
        Some(next.map_or((START, again_us), |next| (next, now_us)))
    }
}
