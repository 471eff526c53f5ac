//! This node as a member of its cluster.

mod binding;
mod disk_pressure;
mod peer_clients;
mod registry;

pub(crate) use binding::Binding;
pub(crate) use disk_pressure::Fullness;
pub(crate) use peer_clients::Calls;
pub(crate) use registry::{Known, Told};
