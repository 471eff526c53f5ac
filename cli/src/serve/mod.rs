//! The two servers, `hansard node` and `hansard router`, from startup to the drain on SIGTERM.

#[cfg(feature = "failpoints")]
mod failpoints;
pub(crate) mod node;
mod node_commands;
pub(crate) mod router;

pub(crate) use node::NodeArgs;
pub(crate) use router::RouterArgs;
