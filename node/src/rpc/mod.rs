//! The gRPC services for nodes, routers and workers. They convert messages, check the caller and delegate. They contain
//! no business rules.

mod abuse;
mod accounts;
mod audit;
mod audit_search;
mod audited_access;
mod backup;
mod bounds;
mod branches;
mod calls;
mod claims;
mod coordination;
mod deferrals;
mod digest;
mod drain_io;
mod dry_run;
mod edge;
mod erasure;
mod exports;
mod files;
mod follower_reads;
mod handshake;
mod isolated_offices;
mod legacy;
mod link;
mod operate;
mod ownerless_bots;
mod peer;
mod people;
mod policy;
mod profile;
mod push;
mod quarantine;
mod reads;
mod record;
mod refusals;
mod relay;
mod replay;
mod reply;
mod reviews;
mod search;
pub(crate) mod server;
mod shard_size;
mod social;
mod status_view;
mod views;
mod visibility;

pub(crate) use backup::Backup;

pub(crate) use edge::Edge;
pub(crate) use peer::Peer;
pub(crate) use record::Record;
pub(crate) use status_view::known_status;
