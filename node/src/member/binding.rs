//! The cluster that this node belongs to. A node starts without a cluster, and is then bound to one permanently.

use hansard_domain::ClusterId;
use hansard_storage::Store;

use crate::{error::HandshakeError, raft::handshake::Handshake, sync::Mutex};

/// The cluster's id, kept in sync between the disk and the handshake of outgoing streams.
pub(crate) struct Binding {
    store: Store,
    handshake: Handshake,
    state: Mutex<State>,
}

#[derive(Clone, Copy)]
struct State {
    bound: Option<ClusterId>,
    /// The id offered by the bootstrapping node, which has not started the cluster yet. It is not persisted.
    offered: Option<ClusterId>,
}

impl Binding {
    pub(crate) fn new(store: Store, handshake: Handshake) -> Self {
        let bound = store.identity().cluster;
        if let Some(cluster) = bound {
            handshake.set(cluster);
        }
        Self { store, handshake, state: Mutex::new(State { bound, offered: None }) }
    }

    pub(crate) fn cluster(&self) -> Option<ClusterId> {
        self.state.lock().bound
    }

    /// Returns the wire form of [`Binding::cluster`]: 16 bytes, or empty.
    pub(crate) fn to_wire(&self) -> bytes::Bytes {
        self.cluster().map(|cluster| bytes::Bytes::copy_from_slice(cluster.as_bytes())).unwrap_or_default()
    }

    /// Accepts a cluster id from the bootstrapping node, which has contacted all seeds. This node is not bound yet,
    /// because the bootstrap may fail and be retried with another id.
    pub(crate) fn offer(&self, cluster: ClusterId) -> Result<(), HandshakeError> {
        let mut state = self.state.lock();
        match state.bound {
            Some(bound) if bound != cluster => Err(HandshakeError::ForeignCluster { ours: bound, theirs: cluster }),
            Some(_) => Ok(()),
            None => {
                state.offered = Some(cluster);
                Ok(())
            }
        }
    }

    /// Durably binds this node to the cluster. Fails if the node is already bound to another.
    pub(crate) fn bind(&self, cluster: ClusterId) -> Result<(), HandshakeError> {
        let mut state = self.state.lock();
        match state.bound {
            Some(bound) if bound == cluster => Ok(()),
            Some(bound) => Err(HandshakeError::ForeignCluster { ours: bound, theirs: cluster }),
            None => {
                self.store.set_cluster(cluster).map_err(|error| HandshakeError::Storage(error.to_string()))?;
                self.handshake.set(cluster);
                state.bound = Some(cluster);
                Ok(())
            }
        }
    }

    /// Checks that a peer belongs to this node's cluster. An offered id is bound durably on its first use, so that no
    /// log exists whose cluster id is not on disk.
    pub(crate) fn admit(&self, wire: &[u8]) -> Result<(), HandshakeError> {
        let theirs = ClusterId::from_slice(wire).map_err(|_| HandshakeError::NoCluster)?;
        let state = *self.state.lock();
        match state.bound {
            Some(bound) if bound == theirs => Ok(()),
            Some(bound) => Err(HandshakeError::ForeignCluster { ours: bound, theirs }),
            None if state.offered == Some(theirs) => self.bind(theirs),
            None => Err(HandshakeError::Unbound { theirs }),
        }
    }
}
