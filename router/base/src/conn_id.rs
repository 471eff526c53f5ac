//! The identity of one link to a node.

/// Names a connection; a node that is linked anew has another one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct ConnId {
    /// The node.
    pub(crate) node: u64,
    /// Counts the links of this router.
    pub(crate) generation: u64,
}
