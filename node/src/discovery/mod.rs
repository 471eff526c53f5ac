//! How a node finds its cluster, checks that it belongs there, and keeps track of the other nodes.

pub(crate) mod bootstrap;
pub(crate) mod cluster_check;
mod decision;
pub(crate) mod greeting;
pub(crate) mod key_check;
pub(crate) mod peer_probe;
pub(crate) mod readiness;
