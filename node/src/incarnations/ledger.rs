//! The durable record of this node's incarnations and of those that other nodes have announced.

use std::collections::BTreeMap;

use hansard_failpoint::{self as failpoint, Point};
use hansard_storage::{Life, Lives, Noted, Store, StoreError};

use super::claim::{Claim, Objection};
use crate::{raft::blocking::blocking, sync::Mutex};

/// The maximum number of incarnations to keep while no majority records them: enough for a crash every ten seconds for
/// three hours. Older incarnations are then dropped, and a peer that has recorded none of the later ones would refuse
/// this node.
const LIVES: usize = 1_000;

/// The maximum number of nodes to track, which exceeds the size of any cluster.
const NODES: usize = 1_024;

/// The maximum length of a stored address, in bytes.
const ADDRESS: usize = 256;

/// Holds the incarnations in memory, and writes each change to the store before acknowledging it.
pub(crate) struct Ledger {
    store: Store,
    state: Mutex<State>,
    /// The number of changes that are on disk. The lock is held while writing, so that one write serves all waiting
    /// callers.
    written: tokio::sync::Mutex<u64>,
}

struct State {
    lives: Lives,
    changes: u64,
}

/// The reason why an incarnation could not be recorded.
#[derive(Debug, thiserror::Error)]
pub(crate) enum NoteError {
    /// The ledger is full, because of unknown callers or a cluster that is too large.
    #[error("the limit of {NODES} tracked nodes has been reached")]
    Full,
    /// A write failed, and the process is about to exit.
    #[error(transparent)]
    Store(#[from] StoreError),
}

impl Ledger {
    /// Loads the ledger from the data directory.
    pub(crate) fn new(store: Store) -> Self {
        let state = State { lives: store.lives().clone(), changes: 0 };
        Self { store, state: Mutex::new(state), written: tokio::sync::Mutex::new(0) }
    }

    /// Returns this node's current claim.
    pub(crate) fn claim(&self) -> Claim {
        let lives = self.state.lock().lives.own.clone();
        Claim { lives, found: self.store.found(), synced: self.store.synced() }
    }

    /// Returns the last known addresses of the other nodes, by id.
    pub(crate) fn addresses(&self) -> BTreeMap<u64, String> {
        self.state.lock().lives.noted.iter().map(|(id, noted)| (*id, noted.address.clone())).collect()
    }

    /// Durably starts a new incarnation.
    pub(crate) async fn begin(&self, id: u64) -> Result<(), StoreError> {
        let change = self.change(|lives| {
            let number = lives.own.last().map_or(0, |life| life.number) + 1;
            lives.own.push(Life { number, id });
            if lives.own.len() > LIVES {
                lives.own.remove(1);
            }
        });
        self.save(change).await
    }

    /// Marks this incarnation as recorded by enough peers, so that a peer that knows only an older incarnation cannot
    /// object.
    pub(crate) async fn confirmed(&self) -> Result<(), StoreError> {
        if self.state.lock().lives.own.len() <= 1 {
            return Ok(());
        }
        let change = self.change(|lives| drop(lives.own.drain(..lives.own.len() - 1)));
        self.save(change).await
    }

    /// Checks a node's claim and returns any objection. If there is none and `check_only` is false, records the node's
    /// incarnation durably. Nodes for which `gone` returns true are evicted to make room.
    pub(crate) async fn note(
        &self,
        node: u64,
        address: &str,
        claim: &Claim,
        only_asked: bool,
        gone: impl Fn(u64) -> bool,
    ) -> Result<Option<Objection>, NoteError> {
        let change = {
            let mut state = self.state.lock();
            if let Some(objection) = state.lives.noted.get(&node).and_then(|noted| claim.objection(noted)) {
                return Ok(Some(objection));
            }
            let Some(life) = claim.lives.last().copied().filter(|_| !only_asked) else { return Ok(None) };
            let noted = Noted { life, synced: claim.synced, address: address.chars().take(ADDRESS / 4).collect() };
            if state.lives.noted.get(&node) != Some(&noted) {
                if !state.lives.noted.contains_key(&node) {
                    state.lives.noted.retain(|id, _| !gone(*id));
                }
                if state.lives.noted.len() >= NODES {
                    return Err(NoteError::Full);
                }
                state.lives.noted.insert(node, noted);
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
    pub(crate) fn against_double(&self, claim: &Claim) -> Option<Objection> {
        let life = self.state.lock().lives.own.last().copied()?;
        (claim.lives.last() != Some(&life)).then_some(Objection::OtherLife(life))
    }

    fn change(&self, change: impl FnOnce(&mut Lives)) -> u64 {
        let mut state = self.state.lock();
        change(&mut state.lives);
        state.changes += 1;
        state.changes
    }

    /// Waits until the change with this number is on disk.
    async fn save(&self, change: u64) -> Result<(), StoreError> {
        let mut written = self.written.lock().await;
        if *written < change {
            let (lives, changes) = {
                let state = self.state.lock();
                (state.lives.clone(), state.changes)
            };
            blocking(|| self.store.set_lives(&lives))?;
            *written = changes;
        }
        Ok(())
    }
}
