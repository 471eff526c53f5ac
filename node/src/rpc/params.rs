//! Parses the request fields that many calls share.

use hansard_domain::{
    ShardId,
    limits::{DEFAULT_PAGE, MAX_PAGE},
};
use hansard_proto::convert::{WireId, id_of_bytes};
use tonic::Status;

pub(super) fn limit(requested: u32) -> usize {
    match requested as usize {
        0 => DEFAULT_PAGE,
        requested => requested.min(MAX_PAGE),
    }
}

pub(super) fn shard_id(bytes: &[u8]) -> Result<ShardId, Status> {
    ShardId::from_slice(bytes).map_err(|_| Status::invalid_argument("a shard id must be 16 bytes"))
}

pub(super) fn id<T: WireId>(name: &'static str, bytes: &[u8]) -> Result<T, Status> {
    id_of_bytes(name, bytes).map_err(|error| Status::invalid_argument(error.to_string()))
}
