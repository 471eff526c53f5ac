//! Prepares a forming shard to open: it adopts the feature level, the legal holds and the policy.

use std::time::Duration;

use hansard_domain::bug::{self, Bug};
use hansard_domain::meta::compliance::policy::version_of_shard;
use hansard_domain::read::{self, retention};
use hansard_domain::{Action, Content, RuleId};
use tokio::time::Instant;

use crate::shard::error::{MembershipError, ProposeError, unreadable};
use crate::shard::handle::ShardHandle;

/// How long to wait for the policy's entry, for the voters, and for this node's replica of `meta`. The controller asks
/// again after a timeout.
const WAIT: Duration = Duration::from_secs(1);

const POLL_INTERVAL: Duration = Duration::from_millis(20);

impl ShardHandle {
    /// Succeeds once the shard has committed at least this feature level, revision of the holds and policy version, and
    /// all its voters have its whole log. Retention periods need no entry: a leader reads them from `meta`.
    ///
    /// # Errors
    /// Fails if this replica is not the leader, or the shard is not ready in time. Retrying is safe.
    pub(crate) async fn prepare(&self, level: u64, holds: u64, policy: u64) -> Result<(), MembershipError> {
        let (until, refused) =
            (Instant::now() + WAIT, |error: ProposeError| MembershipError::Refused(error.to_string()));
        while let Some(what) = self.adopt(level, holds, policy).await.map_err(refused)? {
            if Instant::now() >= until {
                return Err(MembershipError::TimedOut { what, after: WAIT });
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        Ok(())
    }

    /// Commits what this node knows and the shard lacks. Returns the step that is still unfinished, if any.
    async fn adopt(&self, level: u64, holds: u64, policy: u64) -> Result<Option<&'static str>, ProposeError> {
        // A nearly full disk is no obstacle: the entries are small, and shards are often added for that very reason.
        self.require_serving()?;
        if self.level() < level {
            return Ok(Some("catching up with the feature level"));
        }
        if read::level(&self.rows()).map_err(unreadable)?.is_none_or(|own| own < level) {
            let raise = Action::RaiseLevel { level: self.level() };
            self.put_system(self.system_command(raise, &Content::default(), RuleId::ClusterKeepsItself)).await?;
        }
        if !bug::is(Bug::ShardOpensBeforeHolds) {
            self.follow_holds().await?;
            if retention::holds_revision(&self.rows()).map_err(unreadable)? < holds {
                return Ok(Some("adopting the legal holds"));
            }
        }
        // Every leader's enforcement job commits the policy version.
        if version_of_shard(&self.rows()).map_err(unreadable)? < policy {
            return Ok(Some("adopting the policy"));
        }
        Ok((self.lag().replication != Some(0)).then_some("replicating to all voters"))
    }
}
