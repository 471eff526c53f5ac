//! Deletes the request ids that read marks of earlier feature levels left behind: see [`Action::ForgetMarks`].

use hansard_domain::level::LIGHT_MARKS;
use hansard_domain::read::{self, keeping};
use hansard_domain::{Action, Content, RuleId};

use super::handle::ShardHandle;

/// Steps in one round of the shard's sweep, each a few milliseconds of apply: some four thousand requests a second, so
/// that a hundred million are gone within a day, and nobody notices.
const STEPS: usize = 20;

impl ShardHandle {
    /// Goes on with it, as long as there is something to forget. What fails is tried again in the next round.
    pub(super) async fn forget_marks(&self) {
        for _ in 0..STEPS {
            let rows = self.rows();
            // Of a shard where nobody has said anything there is no level.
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
