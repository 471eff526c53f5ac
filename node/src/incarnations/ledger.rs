//! The durable record of this node's incarnations and of those that other nodes have announced.

use std::collections::BTreeMap;

use hansard_failpoint::{self as failpoint, Point};
use hansard_storage::{Incarnation, Incarnations, PeerIncarnation, Store, StoreError};

use super::claim::{Claim, Objection};
use crate::{raft::blocking::blocking, sync::Mutex};

/// The maximum number of incarnations to keep while no majority records them: enough for a crash every ten seconds for
/// three hours. Older incarnations are then dropped, and a peer that has recorded none of the later ones would refuse
/// this node.
const MAX_INCARNATIONS: usize = 1_000;

/// The maximum number of nodes to track, which exceeds the size of any cluster.
const MAX_NODES: usize = 1_024;

const MAX_ADDRESS_BYTES: usize = 256;

/// Holds the incarnations in memory, and writes each change to the store before acknowledging it.
pub(crate) struct Ledger {
    store: Store,
    state: Mutex<State>,
    /// The number of changes that are on disk. The lock is held while writing, so that one write serves all waiting
    /// callers.
    written: tokio::sync::Mutex<u64>,
}

struct State {
    incarnations: Incarnations,
    changes: u64,
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum RecordError {
    /// The ledger is full, because of unknown callers or a cluster that is too large.
    #[error("the limit of {MAX_NODES} tracked nodes has been reached")]
    Full,
    /// A write failed, and the process is about to exit.
    #[error(transparent)]
    Store(#[from] StoreError),
}

impl Ledger {
    pub(crate) fn new(store: Store) -> Self {
        let state = State { incarnations: store.incarnations().clone(), changes: 0 };
        Self { store, state: Mutex::new(state), written: tokio::sync::Mutex::new(0) }
    }

    pub(crate) fn claim(&self) -> Claim {
        let incarnations = self.state.lock().incarnations.own.clone();
        Claim { incarnations, log_end_at_start: self.store.last_lsn_at_open(), synced: self.store.synced() }
    }

    /// Returns the last known addresses of the other nodes, by id.
    pub(crate) fn addresses(&self) -> BTreeMap<u64, String> {
        self.state.lock().incarnations.peers.iter().map(|(id, recorded)| (*id, recorded.address.clone())).collect()
    }

    /// Durably starts a new incarnation.
    pub(crate) async fn begin(&self, id: u64) -> Result<(), StoreError> {
        let change = self.change(|incarnations| {
            let number = incarnations.own.last().map_or(0, |incarnation| incarnation.number) + 1;
            incarnations.own.push(Incarnation { number, id });
            if incarnations.own.len() > MAX_INCARNATIONS {
                incarnations.own.remove(1);
            }
        });
        self.save(change).await
    }

    /// Marks this incarnation as recorded by enough peers, so that a peer that knows only an older incarnation cannot
    /// object.
    pub(crate) async fn confirmed(&self) -> Result<(), StoreError> {
        if self.state.lock().incarnations.own.len() <= 1 {
            return Ok(());
        }
        let change = self.change(|incarnations| drop(incarnations.own.drain(..incarnations.own.len() - 1)));
        self.save(change).await
    }

    /// Checks a node's claim and returns any objection. If there is none and `check_only` is false, records the node's
    /// incarnation durably. Nodes for which `gone` returns true are evicted to make room.
    pub(crate) async fn record(
        &self,
        node: u64,
        address: &str,
        claim: &Claim,
        check_only: bool,
        gone: impl Fn(u64) -> bool,
    ) -> Result<Option<Objection>, RecordError> {
        let change = {
            let mut state = self.state.lock();
            if let Some(objection) = state.incarnations.peers.get(&node).and_then(|recorded| claim.objection(recorded))
            {
                return Ok(Some(objection));
            }
            let Some(incarnation) = claim.incarnations.last().copied().filter(|_| !check_only) else { return Ok(None) };
            let recorded = PeerIncarnation {
                incarnation,
                synced: claim.synced,
                address: address.chars().take(MAX_ADDRESS_BYTES / 4).collect(),
            };
            if state.incarnations.peers.get(&node) != Some(&recorded) {
                if !state.incarnations.peers.contains_key(&node) {
                    state.incarnations.peers.retain(|id, _| !gone(*id));
                }
                if state.incarnations.peers.len() >= MAX_NODES {
                    return Err(RecordError::Full);
                }
                state.incarnations.peers.insert(node, recorded);
                state.changes += 1;
            }
            // Even if nothing changed, an earlier change may not have reached the disk yet.
            state.changes
        };
        self.save(change).await?;
        failpoint::pass(Point::LifeNoted);
        Ok(None)
    }

    /// Returns the objection to another process that claims to be this node while this one is running.
    pub(crate) fn check_duplicate(&self, claim: &Claim) -> Option<Objection> {
        let incarnation = self.state.lock().incarnations.own.last().copied()?;
        (claim.incarnations.last() != Some(&incarnation)).then_some(Objection::OtherIncarnation(incarnation))
    }

    fn change(&self, change: impl FnOnce(&mut Incarnations)) -> u64 {
        let mut state = self.state.lock();
        change(&mut state.incarnations);
        state.changes += 1;
        state.changes
    }

    /// Waits until the change with this number is on disk.
    async fn save(&self, change: u64) -> Result<(), StoreError> {
        let mut written = self.written.lock().await;
        if *written < change {
            let (incarnations, changes) = {
                let state = self.state.lock();
                (state.incarnations.clone(), state.changes)
            };
            blocking(|| self.store.set_incarnations(&incarnations))?;
            *written = changes;
        }
        Ok(())
    }
}
