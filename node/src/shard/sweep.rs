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
        let (mut leadership, mut brought, mut expiry) = (self.leadership(), FIRST, Expiry::default());
        loop {
            tokio::select! {
                () = self.inner.ticks.next(SWEEP_PERIOD) => {}
                changed = leadership.changed() => if changed.is_err() { return } else { continue },
            }
            if self.level() > brought && self.leads().serving {
                brought = self.bring_level().await.unwrap_or(brought);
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
    async fn bring_level(&self) -> Option<u64> {
        let level = self.level();
        let there = read::level(&self.rows()).ok()?;
        if there.is_some_and(|there| there < level) {
            let barrier = ProposeRequest {
                actor: PersonId::SYSTEM,
                operator: false,
                request: self.draw(),
                action: Action::RaiseLevel { level },
                content: bytes::Bytes::new(),
            };
            let barrier = Permitted::new(barrier, level, RuleId::ClusterKeepsItself.number());
            self.put_own(barrier).await.ok()?;
        }
        Some(level)
    }
}
