//! This node's signing key. The key is generated at the first start and registered in `meta`, whose audit log publishes
//! which node owns it.

use std::time::Duration;

use hansard_domain::{
    ClusterId,
    level::PROOFS,
    meta::{MetaAction, NodeKey},
};
use hansard_evidence::{Signer, node_name, succession};
use hansard_runtime::Entropy;
use hansard_storage::{OpenError, Seeds, Store};

use crate::{member::ClusterMember, meta, raft::blocking::blocking, sync::Mutex};

/// The interval between checks that the newest key is registered in `meta`.
pub(crate) const PERIOD: Duration = Duration::from_secs(1);

pub(crate) struct Keys {
    store: Store,
    seeds: Mutex<Seeds>,
}

impl Keys {
    /// Loads the keys from the data directory, generating them if there are none.
    pub(crate) fn new(store: Store, entropy: &dyn Entropy) -> Result<Self, OpenError> {
        let seeds = match store.seeds()? {
            Some(seeds) => seeds,
            None => {
                let seeds = Seeds { newest: entropy.salt(), previous: None };
                blocking(|| store.set_seeds(&seeds))?;
                seeds
            }
        };
        Ok(Self { store, seeds: Mutex::new(seeds) })
    }

    /// Generates a new key. The previous key keeps signing until the new key is registered in `meta`.
    pub(crate) fn renew(&self, entropy: &dyn Entropy) -> Result<(), OpenError> {
        let mut seeds = self.seeds.lock();
        let next = Seeds { newest: entropy.salt(), previous: Some(seeds.newest) };
        blocking(|| self.store.set_seeds(&next))?;
        *seeds = next;
        Ok(())
    }

    /// Returns the signer for `known`, the key that is registered in `meta`.
    pub(crate) fn signer(&self, cluster: ClusterId, known: &NodeKey) -> Option<Signer> {
        let Seeds { newest, previous: before } = *self.seeds.lock();
        let name = node_name(cluster, self.store.identity().node);
        let signers = [Some(newest), before].into_iter().flatten().map(|seed| Signer::new(name.clone(), &seed));
        signers.into_iter().find(|signer| signer.verifier().key == *known)
    }

    /// Returns the action that registers the newest key in `meta`, or `None` if that key is already registered.
    fn registration(&self, cluster: ClusterId, known: Option<&NodeKey>) -> Option<MetaAction> {
        let Seeds { newest, previous: before } = *self.seeds.lock();
        let node = self.store.identity().node;
        let name = node_name(cluster, node);
        let key = Signer::new(name.clone(), &newest).verifier().key;
        let signature = match known {
            Some(known) if *known == key => return None,
            Some(_) => Some(Signer::new(name.clone(), &before?).sign(&succession(&name, &key))),
            None => None,
        };
        Some(MetaAction::SetNodeKey { node, key, signature })
    }
}

/// Registers the newest key in `meta` whenever `meta` does not have it. Runs until the task is aborted.
pub(crate) async fn announce(node: &ClusterMember, keys: &Keys) {
    loop {
        node.host.tick(PERIOD).await;
        let Some(view) = node.view().filter(|view| view.level() >= PROOFS) else { continue };
        let (Some(cluster), Some(row)) = (view.cluster, view.nodes.get(&node.local.id)) else { continue };
        let Some(action) = keys.registration(cluster, row.key.as_ref()) else { continue };
        if let Err(error) = meta::propose(node, meta::by_system(node, action)).await {
            tracing::warn!(%error, "failed to register this node's signing key in meta");
        }
    }
}
