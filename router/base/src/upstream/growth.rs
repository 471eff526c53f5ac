//! Asks `meta` about shards that may have opened since the directory was last updated.

use hansard_domain::Refusal;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::cluster::v1::{NodeCall, ReadStatus};
use hansard_proto::rpc::Status;
use hansard_proto::status;
use tokio::time::Instant;

use super::Upstream;
use crate::directory::Target;
use crate::limits::CALL_TIMEOUT;
use crate::principal::Principal;
use crate::refuse;

impl Upstream {
    /// Returns the number of shards, including every shard that opened before this call. A call to an ordinal that the
    /// directory lacks waits for the directory.
    ///
    /// # Errors
    /// Fails if `meta` has no quorum, or if the office is isolated.
    pub async fn confirmed_shards(&self, who: &Principal) -> Result<usize, Status> {
        let call = Call::ReadStatus(ReadStatus { confirmed: true, ..ReadStatus::default() });
        let call = NodeCall { principal: Some(self.on_behalf_of(who)), call: Some(call), ..NodeCall::default() };
        match self.retry_until(Instant::now() + CALL_TIMEOUT, Target::Meta, call, None).await? {
            // The status also lists `meta`.
            Outcome::StatusView(view) => Ok(view.shards.len().saturating_sub(1).max(self.directory.shards())),
            _ => Err(refuse::unexpected_response().into_status()),
        }
    }

    /// Refuses a call for a room whose shard does not exist. Only `meta` can tell such a shard from one that has just
    /// opened.
    pub(super) async fn check_shard_exists(&self, who: &Principal, room: Target) -> Result<(), Status> {
        let is_current = self.confirmed_shards(who).await? <= self.directory.shards();
        match is_current && self.directory.lacks_shard_of(room) {
            true => Err(status::from_refusal(Refusal::RoomUnknown)),
            false => Ok(()),
        }
    }
}
