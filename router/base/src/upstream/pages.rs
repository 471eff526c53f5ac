//! Limits the paged reads that one user has in flight, since their responses are far larger than their requests.

use hansard_domain::{PersonId, ShardId};
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::rpc::Status;
use hansard_proto::weight::response_kib;
use hansard_runtime::shares::Share;
use tokio::time::Instant;

use super::Upstream;
use crate::directory::Target;
use crate::limits::{CALL_TIMEOUT, PAGES_PER_PERSON};
use crate::principal::Principal;
use crate::refuse;

impl Upstream {
    /// Acquires a permit for a paged read, and waits while the user has too many in flight. Returns `None` for other
    /// calls.
    ///
    /// # Errors
    /// Fails if no permit becomes free within [`CALL_TIMEOUT`]. Nothing was done in that case.
    pub(super) async fn page_permit(
        &self,
        who: Option<&Principal>,
        target: Target,
        call: &Call,
    ) -> Result<Option<Share>, Status> {
        let Some(who) = who.filter(|_| response_kib(call) > 0) else { return Ok(None) };
        let share = self.pages.wait(self.permit_key(who, target), Instant::now() + CALL_TIMEOUT).await;
        share.map(Some).ok_or_else(|| refuse::overloaded("page reads per user and shard", PAGES_PER_PERSON))
    }

    /// Acquires a permit for a paged read, if one is free now.
    pub(super) fn try_page_permit(&self, who: &Principal, target: Target) -> Option<Share> {
        self.pages.take(self.permit_key(who, target))
    }

    fn permit_key(&self, who: &Principal, target: Target) -> (PersonId, ShardId) {
        (who.person, self.directory.route(target).map_or(ShardId::META, |route| route.shard))
    }
}
