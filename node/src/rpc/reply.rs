//! Converts errors into statuses for routers. Each status distinguishes a request that had no effect from an unknown
//! outcome.

use std::time::Duration;

use hansard_domain::Refusal;
use hansard_proto::{reason, rpc::Status, status};
use hansard_storage::StoreError;
use tonic::Code;

use crate::shard::{ProposeError, ReadError};

/// The retry delay for a full disk: short enough to notice freed space soon, long enough to avoid a retry storm.
const STORAGE_RETRY: Duration = Duration::from_secs(1);

/// The retry delay while an office is isolated. It is long because every client with a pending message keeps retrying.
const PARTITION_RETRY: Duration = Duration::from_secs(2);

/// The retry delay while a shard waits for its voters after a forced failover. That takes about a second if the
/// replicas already exist.
const FAILOVER_RETRY: Duration = Duration::from_millis(500);

/// The retry delay while a confined shard forms, which takes seconds if its nodes are up.
const FORMING_RETRY: Duration = Duration::from_secs(1);

/// Returns the status for a request that had no effect here and should be retried at the leader.
pub(super) fn not_leader(leader: Option<u64>) -> Status {
    redirect("this node does not lead the shard; nothing was done", leader)
}

fn redirect(message: &str, leader: Option<u64>) -> Status {
    let leader = leader.map(|node| node.to_string()).unwrap_or_default();
    let status = status::with_metadata(Code::Unavailable, reason::NOT_LEADER, message, [("leader", leader)]);
    status::add_retry(status, status::DEFAULT_RETRY)
}

/// Returns the status for a new room that has to wait for a confined shard of its site.
pub(super) fn shards_forming(site: &str) -> Status {
    let text =
        format!("new rooms of {site} must be in a confined shard, and none is open yet; nothing was done, try again");
    status::retryable(Code::ResourceExhausted, reason::SHARDS_FORMING, text, FORMING_RETRY)
}

/// Returns the status for a request that had no effect because the router's placement is stale.
pub(super) fn stale_epoch(epoch: u64) -> Status {
    status::with_metadata(
        Code::Unavailable,
        reason::STALE_EPOCH,
        "the shard's placement has changed; nothing was done",
        [("epoch", epoch.to_string())],
    )
}

pub(super) fn proposing(error: ProposeError) -> Status {
    match error {
        ProposeError::NotLeader { leader } => not_leader(leader),
        ProposeError::Overloaded { retry_after } => {
            status::retryable(Code::ResourceExhausted, reason::OVERLOADED, error.to_string(), retry_after)
        }
        ProposeError::StorageFull => {
            status::retryable(Code::ResourceExhausted, reason::STORAGE_FULL, error.to_string(), STORAGE_RETRY)
        }
        // Clients and routers of all releases treat `ResourceExhausted` as "nothing was done, retry".
        ProposeError::LeaseExpired => {
            status::retryable(Code::ResourceExhausted, reason::LEASE_OVER, error.to_string(), PARTITION_RETRY)
        }
        ProposeError::NoOffSiteCopy { .. } => {
            status::retryable(Code::ResourceExhausted, reason::NO_OFF_SITE_COPY, error.to_string(), PARTITION_RETRY)
        }
        ProposeError::MetaUnreachable => {
            status::retryable(Code::ResourceExhausted, reason::META_UNHEARD, error.to_string(), PARTITION_RETRY)
        }
        ProposeError::AwaitsVoters => {
            status::retryable(Code::ResourceExhausted, reason::RESCUE_UNDER_WAY, error.to_string(), FAILOVER_RETRY)
        }
        ProposeError::RoomIdRetired => {
            status::new(Code::FailedPrecondition, reason::ROOM_ID_RETIRED, error.to_string())
        }
        // This node is about to transfer leadership, so a retry will find the next leader.
        ProposeError::WrongClock(_) => redirect(&error.to_string(), None),
        ProposeError::HistoryUnavailable { .. } => status::from_refusal(Refusal::HistoryUnavailable),
        ProposeError::RefusedWithNote { refusal, note } => status::from_refusal_with(refusal, &note),
        ProposeError::Unknown { .. } => status::unknown_outcome(error.to_string()),
    }
}

/// Converts the error of a read into a status. A read is always safe to retry on another node.
pub(super) fn reading(error: ReadError) -> Status {
    match error {
        ReadError::NotLeader { leader } => not_leader(leader),
        ReadError::NoQuorum | ReadError::Stopped => not_leader(None),
        ReadError::Overloaded => {
            status::retryable(Code::ResourceExhausted, reason::OVERLOADED, error.to_string(), status::DEFAULT_RETRY)
        }
        ReadError::Store(StoreError::NeedsPage(_)) => status::from_refusal(Refusal::HistoryUnavailable),
        // The store has logged the damage, and this node is handing over its leaderships.
        ReadError::Store(StoreError::Engine(_)) => {
            let text = "this node's copy of the data is damaged; retry, and tell an operator if the error persists";
            status::unknown_outcome(text)
        }
        ReadError::Store(error) => {
            tracing::error!(%error, "cannot read from storage");
            status::new(Code::Internal, reason::INTERNAL, "the node cannot read from storage")
        }
    }
}
