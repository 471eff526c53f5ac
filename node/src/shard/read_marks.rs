//! Deletes the request ids that read marks of earlier feature levels left behind: see [`Action::ForgetMarks`].

use hansard_domain::level::LIGHT_MARKS;
use hansard_domain::read::{self, keeping};
use hansard_domain::{Action, Content, RuleId};

use super::handle::ShardHandle;

/// Steps per sweep, each a few milliseconds of apply. That deletes about four thousand request ids a second, so a
/// hundred million are gone within a day without noticeable load.
const STEPS: usize = 20;

impl ShardHandle {
    /// Runs one round of the cleanup, if request ids are left. A failed step is retried in the next round.
    pub(super) async fn forget_marks(&self) {
        for _ in 0..STEPS {
            let rows = self.rows();
            // A shard that has never been written to has no level.
            let there = read::level(&rows).ok().flatten().is_some_and(|level| level >= LIGHT_MARKS);
            if !there || !self.leads().serving || !keeping::has_marks_to_forget(&rows).unwrap_or(false) {
                return;
            }
            let step = self.own(Action::ForgetMarks {}, &Content::default(), RuleId::ClusterKeepsItself);
            if self.put_own(step).await.is_err() {
                return;
            }
        }
    }
}
