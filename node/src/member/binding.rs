//! The cluster that this node belongs to: none at first, then one for good.

use hansard_domain::ClusterId;
use hansard_storage::Store;

use crate::{error::HandshakeError, raft::handshake::Handshake, sync::Mutex};

/// The cluster's id, kept equal on the disk and in the handshake of outgoing streams.
pub(crate) struct Binding {
    store: Store,
    handshake: Handshake,
    state: Mutex<State>,
}

#[derive(Clone, Copy)]
struct State {
    bound: Option<ClusterId>,
    /// The id offered by a founder that has not started the cluster yet. It is not persisted.
    offered: Option<ClusterId>,
}

impl Binding {
    /// Loads the binding from the data directory.
    pub(crate) fn new(store: Store, handshake: Handshake) -> Self {
        let bound = store.identity().cluster;
        if let Some(cluster) = bound {
            handshake.set(cluster);
        }
        Self { store, handshake, state: Mutex::new(State { bound, offered: None }) }
    }

    /// The cluster, once there is one.
    pub(crate) fn cluster(&self) -> Option<ClusterId> {
        self.state.lock().bound
    }

    /// What the wire says for [`Binding::cluster`]: 16 bytes, or none.
    pub(crate) fn to_wire(&self) -> bytes::Bytes {
        self.cluster().map(|cluster| bytes::Bytes::copy_from_slice(cluster.as_bytes())).unwrap_or_default()
    }

    /// Accepts a cluster id offered by a founder that has asked all seeds. Nothing is bound yet, because the founding
    /// may fail and be offered again.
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

    /// Binds this node to the cluster, durably.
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

    /// Checks that a peer of this cluster may talk to this node. An offered id is bound durably on its first use, so
    /// that no log exists whose cluster id is not on disk.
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
