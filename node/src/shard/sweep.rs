//! The periodic work of a room shard.

use hansard_domain::level::FIRST;
use hansard_domain::{Action, PersonId, RuleId, read};

use super::{
    batch::Permitted,
    erasure::Expiry,
    handle::{SWEEP_PERIOD, ShardHandle},
    request::ProposeRequest,
};

impl ShardHandle {
    /// Runs periodic work until the shard stops: raising the feature level, recording refusal counts whose minute is
    /// over, expiry, and cleaning up after old read marks.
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
        }
    }

    /// Commits a `RaiseLevel` entry if the shard has had no write since the feature level rose. An empty shard needs
    /// none, as it starts at that level. Returns the level reached, or `None` on failure.
    async fn raise_level(&self) -> Option<u64> {
        let level = self.level();
        let shard_level = read::level(&self.rows()).ok()?;
        if shard_level.is_some_and(|shard_level| shard_level < level) {
            let raise = ProposeRequest {
                actor: PersonId::SYSTEM,
                operator: false,
                request: self.random_id(),
                action: Action::RaiseLevel { level },
                content: bytes::Bytes::new(),
            };
            let raise = Permitted::new(raise, level, RuleId::ClusterKeepsItself.number());
            self.put_system(raise).await.ok()?;
        }
        Some(level)
    }
}
