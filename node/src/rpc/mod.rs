//! The gRPC services for nodes, routers and workers. They convert messages, check the caller and delegate. They contain
//! no business rules.
//!
//! `edge` serves routers, `peer` serves other nodes, and `audit_log` and `backup` serve workers. `relay` tunnels
//! connections. The services do not import each other: the remaining modules hold what they share.

mod audit_log;
mod backup;
mod bounds;
mod caller;
mod caller_levels;
mod edge;
mod follower_reads;
mod handshake;
mod params;
mod peer;
mod profile_history;
mod redirect;
mod refusals;
mod relay;
mod replicas;
mod reply;
mod residency;
mod scopes;
pub(crate) mod server;
mod views;

pub(crate) use edge::known_status;
