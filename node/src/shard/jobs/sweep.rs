//! The periodic work of a room shard.

use hansard_domain::level::{ENTRY_INDEX, FIRST, LIGHT_MARKS, TIME_INDEX};
use hansard_domain::read::{self, retention};
use hansard_domain::{Action, Content, RuleId};
use hansard_storage::ShardRows;

use crate::shard::handle::ShardHandle;
use crate::shard::propose::batch::Permitted;
use crate::shard::refusals::SWEEP_PERIOD;
use crate::shard::retention::expiry::Expiry;

/// The steps of each incremental task per sweep, each a few milliseconds of apply. That leaves most of the shard's time
/// to users' commands, and still deletes about four thousand request ids a second: a hundred million within a day.
const STEPS_PER_SWEEP: usize = 20;

impl ShardHandle {
    /// Runs periodic work until the shard stops: raising the feature level, recording refusal counts whose minute is
    /// over, expiry, cleaning up after old read marks, and building the indexes.
    pub(super) async fn sweep(self) {
        let (mut leadership, mut raised_to, mut expiry) = (self.leadership(), FIRST, Expiry::default());
        loop {
            tokio::select! {
                () = self.inner.ticks.next(SWEEP_PERIOD) => {}
                changed = leadership.changed() => if changed.is_err() { return } else { continue },
            }
            if self.level() > raised_to && self.leads().serving {
                raised_to = self.raise_level().await.unwrap_or(raised_to);
            }
            let due = self.refusals.lock().expect("lock not poisoned").due(self.now_us());
            for report in due {
                // If this leader fails, its counts are lost. Only the individually recorded refusals are kept.
                self.record_or_lose(report).await;
            }
            self.expire(&mut expiry).await;
            self.forget_marks().await;
            self.build_time_index().await;
            self.build_entry_index().await;
        }
    }

    /// Commits a `RaiseLevel` entry if the shard has had no write since the feature level rose. An empty shard needs
    /// none, as it starts at that level. Returns the level reached, or `None` on failure.
    async fn raise_level(&self) -> Option<u64> {
        let level = self.level();
        let shard_level = read::level(&self.rows()).ok()?;
        if shard_level.is_some_and(|shard_level| shard_level < level) {
            let raise =
                self.system_command(Action::RaiseLevel { level }, &Content::default(), RuleId::ClusterKeepsItself);
            self.put_system(Permitted { level, ..raise }).await.ok()?;
        }
        Some(level)
    }

    /// Deletes the request ids that read marks of earlier feature levels left.
    async fn forget_marks(&self) {
        let is_due = |rows: &ShardRows| {
            has_level(rows, LIGHT_MARKS)
                && self.leads().serving
                && retention::has_marks_to_forget(rows).unwrap_or(false)
        };
        self.run_steps(Action::ForgetMarks {}, is_due).await;
    }

    /// Continues to build the time index for data from earlier feature levels.
    async fn build_time_index(&self) {
        let is_due = |rows: &ShardRows| {
            self.leads().serving && !read::is_time_index_complete(rows).unwrap_or(true) && has_level(rows, TIME_INDEX)
        };
        self.run_steps(Action::BuildTimeIndex {}, is_due).await;
    }

    async fn build_entry_index(&self) {
        let is_due = |rows: &ShardRows| {
            self.leads().serving && !read::is_entry_index_complete(rows).unwrap_or(true) && has_level(rows, ENTRY_INDEX)
        };
        self.run_steps(Action::BuildEntryIndex {}, is_due).await;
    }

    /// Proposes `step` repeatedly while it is due. The next sweep retries a failed step.
    async fn run_steps(&self, step: Action, is_due: impl Fn(&ShardRows) -> bool) {
        for _ in 0..STEPS_PER_SWEEP {
            let rows = self.rows();
            if !is_due(&rows) {
                return;
            }
            let command = self.system_command(step, &Content::default(), RuleId::ClusterKeepsItself);
            if self.put_system(command).await.is_err() {
                return;
            }
        }
    }
}

/// Whether the shard has reached the feature level. A shard that has never been written to has no level.
fn has_level(rows: &ShardRows, wanted: u64) -> bool {
    read::level(rows).ok().flatten().is_some_and(|level| level >= wanted)
}
