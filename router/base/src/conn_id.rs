//! The identity of one link to a node.

/// Identifies one connection to a node. Reconnecting to the same node gives a new id.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct ConnId {
    pub node: u64,
    /// A counter of the links that this router has opened.
    pub generation: u64,
}
