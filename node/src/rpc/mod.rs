//! What nodes and routers may ask: convert, check, call. No rules here.

mod accounts;
mod audit;
mod away;
mod backlog;
mod backup;
mod bounds;
mod calls;
mod checkpoint;
mod edge;
mod erasure;
mod exports;
mod files;
mod handshake;
mod link;
mod measure;
pub(crate) mod membership;
mod names;
mod nearby;
mod operate;
mod operators;
mod ownerless;
mod peer;
mod people;
mod policy;
mod provider_keys;
mod quarantine;
mod record;
mod refused;
mod rehearsal;
mod reply;
mod reviews;
mod scope;
mod search;
mod sight;
mod soft;
mod status_view;
mod talk;
mod views;

pub(crate) use backup::Backup;
pub(crate) use edge::Edge;
pub(crate) use peer::Peer;
pub(crate) use record::Record;
pub(crate) use soft::Soft;
pub(crate) use status_view::known_status;

/// The version of the messages between nodes and routers that this program speaks.
pub(crate) const PROTOCOL: u32 = 1;
