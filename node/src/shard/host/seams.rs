//! What the host needs from the rest of the node.

use std::sync::Arc;

use hansard_runtime::Entropy;
use hansard_storage::Store;

use crate::archive::HistoryStore;
use crate::clocks::Clocks;
use crate::raft::{ApplySink, NodeInfo, Peers, Tuning};

pub struct HostSeams {
    pub local: NodeInfo,
    pub store: Store,
    pub peers: Arc<Peers>,
    /// The wall clock for timestamps, checked against the peers' clocks.
    pub clocks: Arc<Clocks>,
    /// The random source for salts and ids.
    pub entropy: Arc<dyn Entropy>,
    /// Receives the results of apply.
    pub sink: Arc<dyn ApplySink>,
    /// The stores of archived history.
    pub history: Option<Arc<dyn HistoryStore>>,
    pub history_cache_bytes: usize,
    pub tuning: Tuning,
}
