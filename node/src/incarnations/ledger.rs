//! The durable record of this node's incarnations and of those that other nodes have announced.

use std::collections::BTreeMap;

use hansard_failpoint::{self as failpoint, Point};
use hansard_storage::{Life, Lives, Noted, Store, StoreError};

use super::claim::{Claim, Objection};
use crate::{raft::blocking::blocking, sync::Mutex};

/// Most lives without a majority that notes them: a process that ends every ten seconds for three hours. Beyond it the
/// older ones are forgotten, and a node that had noted nothing since would refuse this one.
const LIVES: usize = 1_000;

/// Nodes that are noted at most, beyond any cluster.
const NODES: usize = 1_024;

/// Bytes of an address that are kept.
const ADDRESS: usize = 256;

/// The incarnations in memory, written to the store before a change is answered.
pub(crate) struct Ledger {
    store: Store,
    state: Mutex<State>,
    /// How many changes are on the disk. Held while they are written, so that one write serves all that wait.
    written: tokio::sync::Mutex<u64>,
}

struct State {
    lives: Lives,
    changes: u64,
}

/// Why nothing was noted.
#[derive(Debug, thiserror::Error)]
pub(crate) enum NoteError {
    /// Strangers, or a cluster that is too large.
    #[error("{NODES} nodes are noted already")]
    Full,
    /// The process is about to end.
    #[error(transparent)]
    Store(#[from] StoreError),
}

impl Ledger {
    /// What the directory holds.
    pub(crate) fn new(store: Store) -> Self {
        let state = State { lives: store.lives().clone(), changes: 0 };
        Self { store, state: Mutex::new(state), written: tokio::sync::Mutex::new(0) }
    }

    /// What this node says of itself now.
    pub(crate) fn claim(&self) -> Claim {
        let lives = self.state.lock().lives.own.clone();
        Claim { lives, found: self.store.found(), synced: self.store.synced() }
    }

    /// Where others were, by id.
    pub(crate) fn addresses(&self) -> BTreeMap<u64, String> {
        self.state.lock().lives.noted.iter().map(|(id, noted)| (*id, noted.address.clone())).collect()
    }

    /// This life begins, durably.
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

    /// Enough others have noted this life: a node that knows only an older one has no grounds to object.
    pub(crate) async fn confirmed(&self) -> Result<(), StoreError> {
        if self.state.lock().lives.own.len() <= 1 {
            return Ok(());
        }
        let change = self.change(|lives| drop(lives.own.drain(..lives.own.len() - 1)));
        self.save(change).await
    }

    /// What speaks against a node. If nothing does and it is not `only_asked`, its life is noted, durably. Room is made
    /// by those that have `gone`.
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
            // If it is as it was, it may be on its way to the disk.
            state.changes
        };
        self.save(change).await?;
        failpoint::pass(Point::LifeNoted);
        Ok(None)
    }

    /// What speaks against another process that claims to be this node: this one runs.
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

    /// Waits until this change is on the disk.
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
