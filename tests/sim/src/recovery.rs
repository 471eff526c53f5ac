//! Measures how soon the cluster recovers after all faults are repaired.

use std::{collections::BTreeMap, fmt, time::Duration};

use hansard_domain::{ShardId, meta::MetaView};
use hansard_storage::Store;

use crate::{
    evidence,
    history::{Inner as History, Outcome},
    layout::CLIENTS,
    supervisor::Supervisor,
};

/// The guaranteed recovery time.
const PROMISED: Duration = Duration::from_secs(30);
/// The time allowed for an operator, who checks about every second, to replace lost nodes.
const REPLACED: Duration = Duration::from_secs(120);

/// The progress of the recovery. Durations are counted from the repair.
#[derive(Debug)]
pub(crate) struct Recovery {
    healed: Duration,
    /// The index that each surviving replica must reach: its shard's newest at the time that all were running again.
    wanted: Option<BTreeMap<(ShardId, u64), u64>>,
    /// When every client had the outcome of an operation that it began after the repair.
    served: Option<Duration>,
    /// When all replicas had reached their index.
    caught_up: Option<Duration>,
    /// When the operator had replaced all lost nodes.
    replaced: Option<Duration>,
}

impl Recovery {
    /// Starts measuring when all faults except clock jumps are repaired.
    pub(crate) fn begin(healed: Duration) -> Self {
        Self { healed, wanted: None, served: None, caught_up: None, replaced: None }
    }

    /// Records the milestones that have been reached.
    pub(crate) fn poll(&mut self, now: Duration, history: &History, supervisor: &Supervisor) {
        let since = now - self.healed;
        if self.served.is_none() && (0..CLIENTS).all(|client| is_served(history, client, self.healed)) {
            self.served = Some(since);
        }
        if self.caught_up.is_none() && self.have_caught_up(supervisor) {
            self.caught_up = Some(since);
        }
        if self.replaced.is_none() && supervisor.orders.borrow().is_done {
            self.replaced = Some(since);
        }
    }

    /// Describes the milestones that were reached too late or never.
    pub(crate) fn late(&self) -> Vec<String> {
        let promises = [
            ("everybody is answered", self.served, PROMISED),
            ("replicas have caught up", self.caught_up, PROMISED),
            ("lost nodes are replaced", self.replaced, REPLACED),
        ];
        let late = promises.into_iter().filter(|(_, took, promised)| took.is_none_or(|took| took > *promised));
        late.map(|(what, took, promised)| format!("{what} {took:?} after the heal, not {promised:?}")).collect()
    }

    fn have_caught_up(&mut self, supervisor: &Supervisor) -> bool {
        let stores = supervisor.stores();
        let Some(view) = evidence::view(&stores) else { return false };
        let of = |node: u64| stores.iter().map(|(_, store)| store).find(|store| store.identity().node == node);
        let Some(wanted) = &self.wanted else {
            self.wanted = wanted(&view, &stores, supervisor);
            return false;
        };
        let placed = |shard, node| view.place(shard).is_some_and(|place| place.voters.contains(&node));
        let mut there = wanted.iter().filter(|((shard, node), _)| placed(*shard, *node));
        there.all(|((shard, node), wanted)| of(*node).and_then(|store| applied(store, *shard)) >= Some(*wanted))
    }
}

impl fmt::Display for Recovery {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ms = |time: Option<Duration>| time.map_or("never".to_owned(), |time| time.as_millis().to_string());
        let [served, caught_up, replaced] = [self.served, self.caught_up, self.replaced].map(ms);
        write!(f, "served_ms={served} caught_up_ms={caught_up} replaced_ms={replaced}")
    }
}

/// Returns each shard's highest applied index for each of its surviving replicas, once all of them are running.
fn wanted(
    view: &MetaView,
    stores: &[(usize, Store)],
    supervisor: &Supervisor,
) -> Option<BTreeMap<(ShardId, u64), u64>> {
    let gone = &supervisor.orders.borrow().gone;
    let mut wanted = BTreeMap::new();
    for place in view.places() {
        let newest = stores.iter().filter_map(|(_, store)| applied(store, place.shard)).max()?;
        for node in place.voters.iter().filter(|node| !gone.contains(node)) {
            stores.iter().find(|(_, store)| store.identity().node == *node)?;
            wanted.insert((place.shard, *node), newest);
        }
    }
    Some(wanted)
}

/// Returns the applied index of a replica, if the store has it.
pub(crate) fn applied(store: &Store, shard: ShardId) -> Option<u64> {
    // Asking for a missing shard would create it.
    if !store.shards().contains(&shard) {
        return None;
    }
    Some(store.shard(shard).ok()?.rows().applied().map_or(0, |mark| mark.index))
}

/// Whether a client has finished, or has the outcome of an operation that it began after the repair.
fn is_served(history: &History, client: usize, healed: Duration) -> bool {
    let is_known = |outcome: &Outcome| *outcome != Outcome::Unknown;
    let mut since = history.done.iter().filter(|done| done.client == client && done.begun >= healed);
    since.any(|done| done.ended.as_ref().is_some_and(|(_, outcome)| is_known(outcome)))
        || history.clients_done.contains(&client)
}
