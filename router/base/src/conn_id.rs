//! The identity of one link to a node.

/// Names a connection; a node that is linked anew has another one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct ConnId {
    /// The node.
    pub node: u64,
    /// Counts the links of this router.
    pub generation: u64,
}
