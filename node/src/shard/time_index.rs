//! Builds the time index of a shard that has data from earlier feature levels.

use hansard_domain::level::TIME_INDEX;
use hansard_domain::{Action, Content, RuleId, read};

use super::handle::ShardHandle;

/// Build steps per sweep. The limit leaves most of the shard's time to users' commands.
const STEPS_PER_SWEEP: usize = 20;

impl ShardHandle {
    /// Continues the build, if it is incomplete. The next sweep retries a failed step.
    pub(super) async fn build_time_index(&self) {
        for _ in 0..STEPS_PER_SWEEP {
            let rows = self.rows();
            let is_due = self.leads().serving
                && !read::is_time_index_complete(&rows).unwrap_or(true)
                && read::level(&rows).ok().flatten().is_some_and(|level| level >= TIME_INDEX);
            if !is_due {
                return;
            }
            let step = self.system_command(Action::BuildTimeIndex {}, &Content::default(), RuleId::ClusterKeepsItself);
            if self.put_system(step).await.is_err() {
                return;
            }
        }
    }
}
