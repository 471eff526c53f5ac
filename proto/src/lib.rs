//! The wire protocol between clients, routers and nodes.
//!
//! `proto/` holds the `.proto` files, from which `build.rs` generates the wire types. These stay in the crates that do
//! networking: [`convert`] maps them to and from the types of `hansard-domain`.

mod frame_ids;
mod generated;

pub mod any;
pub mod audit_fields;
pub mod convert;
pub mod fields;
pub mod hot;
pub mod import_fields;
pub mod json;
pub mod levels;
pub mod lists;
pub mod methods;
pub mod pool;
pub mod reason;
pub mod status;
pub mod topic;
pub mod visible;
pub mod weight;

pub use frame_ids::FrameIds;
pub use generated::hansard::v1;

/// The import path and the text of each `.proto` file from which clients are generated: the package `hansard.v1` and
/// all its imports.
pub const SOURCES: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/sources.rs"));

/// Messages inside the cluster; clients never see them.
pub mod cluster {
    pub use crate::generated::hansard::cluster::v1::{self, *};
}

/// The error model of Google APIs: `Status` and its details.
pub use generated::google::rpc;
