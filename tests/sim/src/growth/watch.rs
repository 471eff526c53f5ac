//! Observes placement and the disks during a run.

use std::time::Duration;

use hansard_domain::{
    Table,
    meta::{MetaView, ShardPlace},
};
use hansard_storage::Disk;

use super::{
    notes::{MARKER, Shared},
    story::CONFINED,
};
use crate::{evidence::scan, layout::site, machine::Machine, supervisor::Supervisor};

/// The interval between searches of the disks. A log segment or a replica that has moved away lasts longer.
const SEARCH_INTERVAL: Duration = Duration::from_secs(4);
/// The length of a marker text: the prefix and a request id.
const MARKER_BYTES: usize = MARKER.len() + 32;

pub(super) struct Watch {
    shared: Shared,
    next_search: Duration,
}

impl Watch {
    pub(super) fn new(shared: Shared) -> Self {
        Self { shared, next_search: Duration::ZERO }
    }

    pub(super) fn poll(&mut self, supervisor: &Supervisor, now: Duration) {
        let shared = &self.shared;
        shared.with(|notes| {
            let Some(view) = supervisor.view().filter(|view| view.revision > notes.view.revision) else { return };
            rerouted(&notes.view, view).iter().for_each(|what| shared.findings.add("shard_stable", what));
            placed_again(&notes.view, view).iter().for_each(|what| shared.findings.add("bootstrapped_once", what));
            misplaced(view).iter().for_each(|what| shared.findings.add("confined", what));
            let is_abandoned =
                |place: &&ShardPlace| !place.voters.is_empty() && view.place_or_forming(place.shard).is_none();
            notes.counts.add("placed_again", notes.view.forming.values().filter(is_abandoned).count());
            let opened = view.shards.len().saturating_sub(notes.view.shards.len());
            if notes.is_prepared && !notes.faults_ended {
                notes.counts.add("opened_under_faults", opened);
            }
            notes.view = view.clone();
        });
        if now >= self.next_search {
            self.next_search = now + SEARCH_INTERVAL;
            // Only the final search needs the disks inside the confinement.
            let is_outside = |machine: &&Machine| !CONFINED.contains(&site(machine.index));
            supervisor.machines.iter().filter(is_outside).for_each(|machine| search(machine, &self.shared));
        }
    }
}

/// Describes how a later view sends existing ids to another shard, or changes a confinement.
pub(super) fn rerouted(before: &MetaView, after: &MetaView) -> Option<String> {
    let shards = |view: &MetaView| -> Vec<_> { view.shards.iter().map(|it| (it.shard, it.confined.clone())).collect() };
    let is_kept = shards(after).starts_with(&shards(before)) && after.slots.starts_with(&before.slots);
    (!is_kept).then(|| format!("revision {} changes the shards or slots of {}", after.revision, before.revision))
}

/// Describes the forming shards that got other voters under the same id, which starts a second Raft group.
pub(super) fn placed_again(before: &MetaView, after: &MetaView) -> Vec<String> {
    let placed = before.forming.values().filter(|place| !place.voters.is_empty());
    let moved = placed.filter(|place| after.forming.get(&place.shard).is_some_and(|now| now.voters != place.voters));
    moved.map(|place| format!("the forming shard {} was placed twice", place.shard)).collect()
}

/// Describes the replicas that are placed outside their shard's sites.
pub(super) fn misplaced(view: &MetaView) -> Vec<String> {
    let mut violations = Vec::new();
    for place in view.shards.iter().chain(view.forming.values()).filter(|place| !place.confined.is_empty()) {
        let sites = place.replicas().filter_map(|node| view.site_of(node));
        let outside = sites.filter(|site| !place.confined.iter().any(|allowed| allowed == site));
        violations.extend(outside.map(|site| format!("shard {} has a replica placed at {site}", place.shard)));
    }
    violations
}

/// Records the markers in a machine's files and rows, and reports its replicas of shards that are confined elsewhere.
/// It works on copies, so the run is not affected.
pub(super) fn search(machine: &Machine, shared: &Shared) {
    if !shared.story.has_offices {
        return;
    }
    let (site, disk) = (site(machine.index), machine.disk().copy());
    let mut markers = Vec::new();
    for bytes in disk.names().iter().filter_map(|name| disk.read(name).ok().flatten()) {
        markers.extend(markers_in(&bytes));
    }
    let store = machine.remains(u64::MAX);
    let shards = store.as_ref().map(|store| store.shards()).unwrap_or_default();
    for rows in shards.iter().filter_map(|shard| crate::archive::rows(store.as_ref()?, *shard).ok()) {
        for (key, value) in Table::ALL.iter().flat_map(|table| scan(&rows, *table).unwrap_or_default()) {
            markers.extend(markers_in(&[key, value].concat()));
        }
    }
    shared.with(|notes| {
        for marker in markers {
            notes.marker_sites.entry(marker).or_default().insert(site);
        }
        let places = shards.iter().filter_map(|shard| notes.view.place_or_forming(*shard));
        for place in places.filter(|place| place.is_confined() && !place.confined.iter().any(|at| at == site)) {
            shared.findings.add("confined", &format!("node{} at {site} stores shard {}", machine.index, place.shard));
        }
    });
}

pub(super) fn markers_in(bytes: &[u8]) -> Vec<String> {
    let text = String::from_utf8_lossy(bytes);
    text.match_indices(MARKER).filter_map(|(at, _)| text.get(at..at + MARKER_BYTES)).map(str::to_owned).collect()
}
