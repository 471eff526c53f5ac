//! The gRPC services for nodes, routers and workers. They convert messages, check the caller and delegate. They contain
//! no business rules.

mod audit_log;
mod backup;
mod bounds;
mod edge;
mod follower_reads;
mod handshake;
mod peer;
mod refusals;
mod relay;
mod reply;
pub(crate) mod server;
mod views;

pub(crate) use backup::Backup;

pub(crate) use audit_log::Record;
pub(crate) use edge::Edge;
pub(crate) use edge::cluster::status_view::known_status;
pub(crate) use peer::Peer;
