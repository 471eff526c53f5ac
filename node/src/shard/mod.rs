//! Shards. Each is a replicated state machine with a single proposer task and a single read path.
//!
//! [`ShardHost`] owns all replicas of this node. A [`Replica`] provides the parts common to all shards: leadership,
//! membership and reads. [`ShardHandle`] adds proposals for room shards, and [`MetaShard`] adds them for `meta`.
//!
//! The modules are layered, in the order of `layers.shard` in Cargo.toml. `replica`, `office`, `propose` and `policy`
//! are the parts that the handle is built from. `enforcement`, `retention`, `commands` and `jobs` add methods to the
//! handle, and each calls only its own methods and those of lower layers. `host` is at the top.
//!
//! A user's command is proposed only with a permit from `hansard_policy`. A read is either confirmed by a quorum or
//! reports its staleness. After [`ProposeError::Unknown`], a command may have been committed or may still be, and must
//! be retried with the same request id.

mod commands;
mod enforcement;
mod error;
mod handle;
mod hook_marks;
mod host;
mod jobs;
mod meta;
mod office;
mod people;
mod policy;
mod propose;
pub mod refusals;
mod replica;
mod request;
mod retention;

pub(crate) use commands::imports::{ApprovedImport, ImportedItems, RoomPreview};
pub(crate) use error::unreadable;
pub use error::{HostError, MembershipError, ProposeError, ReadError};
pub use handle::ShardHandle;
pub use host::ShardHost;
pub use host::seams::HostSeams;
pub(crate) use host::{backup_copy, disk_scrub, log_bound, resume};
pub(crate) use jobs::admissions::PERIOD as ADMISSION_PERIOD;
pub(crate) use jobs::partitions;
pub use meta::MetaShard;
pub use office::lease::LeaseState;
pub(crate) use office::lease::silence;
pub(crate) use policy::exclusions::excluded_members;
pub(crate) use policy::rules::Rules;
pub(crate) use refusals::SWEEP_PERIOD;
pub use replica::leadership::Leadership;
pub(crate) use replica::log_reader::LogReader;
pub(crate) use replica::names::name_of;
pub use replica::{Replica, ReplicaStatus};
pub use request::{ProposeRequest, RefusalReport};
pub use retention::ErasureTarget;

#[cfg(test)]
mod tests;
