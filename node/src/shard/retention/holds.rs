//! Keeps a shard up to date with the legal holds in `meta`.

use std::time::Duration;

use hansard_domain::bug::{self, Bug};
use hansard_domain::meta::compliance::audit::{ResolvedExtent, holds};
use hansard_domain::read::retention;
use hansard_domain::{Action, Content, RuleId};

use crate::shard::error::{ProposeError, unreadable};
use crate::shard::handle::ShardHandle;

/// The maximum number of attempts at an erasure that concurrent legal holds or edits keep invalidating.
pub(super) const MAX_ATTEMPTS: usize = 20;

/// The pause between attempts while this node's view of the holds is older than the shard's.
pub(in crate::shard) const RETRY_DELAY: Duration = Duration::from_millis(50);

impl ShardHandle {
    /// Returns the revision and the legal holds that this node knows, after bringing the shard up to that revision.
    /// Returns `None` if the shard already has a newer revision. Fails while this node cannot reach `meta`, where a
    /// hold may have been placed.
    pub(super) async fn current_holds(&self) -> Result<Option<(u64, Vec<ResolvedExtent>)>, ProposeError> {
        if !self.holds_are_current() {
            return Err(ProposeError::MetaUnreachable);
        }
        self.known_holds().await
    }

    pub(super) fn holds_are_current(&self) -> bool {
        self.guard.lease.can_reach_meta() || bug::is(Bug::ExpiryWhileIsolated)
    }

    async fn known_holds(&self) -> Result<Option<(u64, Vec<ResolvedExtent>)>, ProposeError> {
        let found = self.people().meta().and_then(|meta| meta.map_or(Ok((0, Vec::new())), |meta| holds(&meta)));
        let (revision, held) = found.map_err(unreadable)?;
        let shard_revision = retention::holds_revision(&self.rows()).map_err(unreadable)?;
        if shard_revision < revision {
            let follow =
                self.system_command(Action::FollowHolds { revision }, &Content::default(), RuleId::ClusterKeepsItself);
            self.put_system(follow).await?;
        }
        Ok((shard_revision <= revision).then_some((revision, held)))
    }

    /// Brings the shard up to the revision of legal holds that this node knows.
    ///
    /// # Errors
    /// Fails if the proposal has no outcome. Retrying is safe.
    pub async fn follow_holds(&self) -> Result<(), ProposeError> {
        self.known_holds().await?;
        self.wait_for_offsite().await
    }
}
