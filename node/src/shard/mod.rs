//! Shards. Each is a replicated state machine with a single proposer task and a single read path.
//!
//! [`ShardHost`] owns all replicas of this node. A [`Replica`] provides the parts common to all shards: leadership,
//! membership and reads. [`ShardHandle`] adds proposals for room shards, and [`MetaShard`] adds them for `meta`.
//!
//! A user's command is proposed only with a permit from `policy`. A read is either confirmed by a quorum or reports its
//! staleness. After [`ProposeError::Unknown`], a command may have been committed or may still be, and must be retried
//! with the same request id.

mod batch;
mod branches;
mod containment;
mod deferral;
pub(crate) mod disk_scrub;
mod enforcement;
mod entrants;
mod erasure;
mod error;
mod expiry;
mod fence;
mod files;
mod first_level;
mod freshness;
mod handle;
mod heartbeats;
mod history_policy;
mod holds;
mod home_guard;
mod host;
mod jobs;
mod labels;
mod lag;
mod leadership;
pub(crate) mod log_bound;
mod members;
mod message_effects;
mod meta;
mod min_retention;
mod names;
mod office_lease;
mod offsite_ack;
mod pacer;
pub(crate) mod partitions;
mod people;
mod permit_cache;
mod profile;
mod profile_history;
mod proposer;
mod queue;
mod readers;
mod reads;
pub mod refusals;
mod refuse;
mod replay;
mod replica;
mod request;
mod responder;
pub(crate) mod resume;
mod retention;
mod room_policy;
mod rosters;
mod rules;
mod screening;
mod seams;
mod segment_index;
mod segment_queries;
mod submit;
mod succession;
mod sweep;
mod takeover;
mod timers;
mod withheld;

pub(crate) use error::unreadable;
pub use error::{HostError, MembershipError, ProposeError, ReadError};
pub use handle::ShardHandle;
pub use host::ShardHost;
pub use leadership::Leadership;
pub use meta::MetaShard;
pub use min_retention::ErasureTarget;
pub(crate) use names::name_of;
pub use office_lease::LeaseState;
pub(crate) use office_lease::silence;
pub(crate) use refusals::SWEEP_PERIOD;
pub use replica::{Replica, ReplicaStatus};
pub use request::{ProposeRequest, RefusalReport};
pub(crate) use room_policy::excluded_members;
pub(crate) use rules::Rules;
pub use seams::HostSeams;

#[cfg(test)]
mod tests;
