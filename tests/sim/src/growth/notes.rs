//! Records the progress of a growth seed, and what its users and operators observed.

use std::{
    cell::RefCell,
    collections::{BTreeMap, BTreeSet},
    fmt,
    rc::Rc,
    time::Duration,
};

use hansard_domain::{RoomId, meta::MetaView};
use rand::rngs::StdRng;
use tokio::time::sleep;

use super::story::Story;
use crate::{findings::Findings, history::History, layout::CLIENTS};

/// The prefix of the texts that the disks are searched for. A request id follows it.
pub(super) const MARKER: &str = "marker:";
/// The number of activities that must finish before the cluster settles.
pub(super) const ACTIVITIES: usize = 5;

/// A room or DM that users requested, possibly with several requests.
#[derive(Clone, Debug, Default)]
pub(super) struct Creation {
    pub(super) requests: Vec<String>,
    /// The room ids in the responses.
    pub(super) rooms: BTreeSet<String>,
    pub(super) is_direct: bool,
}

#[derive(Default)]
pub(super) struct Notes {
    /// The newest view of the cluster so far.
    pub(super) view: MetaView,
    /// Set once the usual users may create their rooms.
    pub(super) is_prepared: bool,
    pub(super) faults_ended: bool,
    pub(super) is_office_destroyed: bool,
    pub(super) is_failed_over: bool,
    /// The number of shards that acknowledged requests have added.
    pub(super) requested: usize,
    /// Set once all shards are open, and only added shards have a weight.
    pub(super) is_grown: bool,
    /// The number of activities that will make no more entries.
    pub(super) finished: usize,
    /// The ids that each new user got when signing in, by client index.
    pub(super) user_ids: BTreeMap<usize, BTreeSet<String>>,
    /// The creations, by their marker text.
    pub(super) creations: BTreeMap<String, Creation>,
    /// The sites on whose disks each marker text was found.
    pub(super) marker_sites: BTreeMap<String, BTreeSet<&'static str>>,
    /// The room for read marks, which the usual invariants do not know.
    pub(super) read_room: Option<String>,
    pub(super) counts: Counts,
}

impl Notes {
    pub(super) fn is_confined(&self, room: &str) -> bool {
        room.parse::<RoomId>().ok().and_then(|room| self.view.shard_of(room)).is_some_and(|place| place.is_confined())
    }
}

/// How often a run took each path that it is meant to test.
#[derive(Default)]
pub(super) struct Counts(BTreeMap<&'static str, usize>);

impl Counts {
    pub(super) fn add(&mut self, name: &'static str, count: usize) {
        *self.0.entry(name).or_default() += count;
    }

    pub(super) fn get(&self, name: &str) -> usize {
        self.0.get(name).copied().unwrap_or(0)
    }
}

impl fmt::Display for Counts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let counts: Vec<String> = self.0.iter().map(|(name, count)| format!("{name}={count}")).collect();
        f.write_str(&counts.join(" "))
    }
}

/// The state of a run, shared between clones on the simulation's single thread.
#[derive(Clone)]
pub(super) struct Shared {
    pub(super) story: Story,
    pub(super) history: History,
    pub(super) findings: Findings,
    notes: Rc<RefCell<Notes>>,
}

impl Shared {
    pub(super) fn new(story: Story, history: History, findings: Findings) -> Self {
        Self { story, history, findings, notes: Rc::default() }
    }

    /// Accesses the notes. The borrow cannot be held across an await.
    pub(super) fn with<T>(&self, f: impl FnOnce(&mut Notes) -> T) -> T {
        f(&mut self.notes.borrow_mut())
    }

    pub(super) fn count(&self, name: &'static str) {
        self.with(|notes| notes.counts.add(name, 1));
    }

    pub(super) fn rng(&self, part: &str, index: usize) -> StdRng {
        self.story.plan().rng(part, index)
    }

    pub(super) async fn until(&self, condition: impl Fn(&Notes) -> bool) {
        while !self.with(|notes| condition(notes)) {
            sleep(Duration::from_millis(50)).await;
        }
    }

    /// Waits until the usual users are in their rooms, which is when the faults begin.
    pub(super) async fn until_started(&self) {
        self.until(|_| self.history.with(|inner| inner.entered == CLIENTS)).await;
    }

    /// Reports that an activity will make no more entries.
    pub(super) fn finish(&self) {
        self.with(|notes| notes.finished += 1);
    }

    /// Waits until all replicas are equal after the faults.
    pub(super) async fn until_settled(&self) {
        self.until(|_| self.history.with(|inner| inner.heads.is_some())).await;
    }
}
