//! The handle to `meta`, the Raft group for nodes, placement and users.

use std::ops::Deref;
use std::sync::Arc;

use hansard_domain::Refusal;
use hansard_domain::meta::{MetaCommand, MetaOutcome, MetaView};
use hansard_failpoint::{self as failpoint, Point};
use tokio::sync::watch;

use super::error::{MembershipError, ProposeError};
use super::office::home_guard::HomeGuard;
use super::propose::batch::Seams;
use super::propose::proposer::Proposals;
use super::replica::Replica;

/// This node's replica of `meta`. Clones refer to the same replica.
#[derive(Clone)]
pub struct MetaShard {
    replica: Replica,
    proposals: Proposals<MetaCommand>,
    view: watch::Receiver<Arc<MetaView>>,
    guard: Arc<HomeGuard>,
}

impl Deref for MetaShard {
    type Target = Replica;

    fn deref(&self) -> &Replica {
        &self.replica
    }
}

impl MetaShard {
    #[expect(clippy::disallowed_methods, reason = "the job `beyond`")]
    pub(super) fn start(guard: Arc<HomeGuard>, seams: Seams, view: watch::Receiver<Arc<MetaView>>) -> MetaShard {
        let replica = guard.replica.clone();
        let proposals = Proposals::start(&replica, seams, Arc::default(), guard.clone());
        tokio::spawn(guard.clone().release_responses());
        MetaShard { replica, proposals, view, guard }
    }

    /// Proposes a command and waits until it is applied on this node, and so visible in `view`. A command that replicas
    /// could not decode is refused without being proposed.
    pub async fn propose(&self, command: MetaCommand) -> Result<MetaOutcome, ProposeError> {
        self.require_serving()?;
        if !command.is_decodable() {
            tracing::warn!(kind = command.action.kind().name(), "refusing a command that exceeds a limit of meta");
            return Ok(MetaOutcome::Refused(Refusal::InvalidContent));
        }
        let outcome = self.proposals.propose(command, self.replica.inner.tuning.propose_timeout).await;
        failpoint::pass(Point::MetaAnswer);
        outcome
    }

    /// Whether a change that this replica has acknowledged is still stored at only one site.
    pub(crate) fn is_provisional(&self) -> bool {
        // This clears the mark if the second site has caught up.
        self.guard.offsite_progress();
        self.guard.provisional_index.is_provisional()
    }

    /// Transfers the leadership, and fails, as [`ShardHost::transfer_leader`](super::ShardHost::transfer_leader) does.
    pub async fn transfer_leader(&self, to: u64) -> Result<(), MembershipError> {
        self.replica.transfer_leader(to).await
    }

    /// Subscribes to the state of `meta` as applied on this node.
    pub fn view(&self) -> watch::Receiver<Arc<MetaView>> {
        self.view.clone()
    }
}
