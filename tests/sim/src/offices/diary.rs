//! Records what happened to the office and when, and what users observed besides the outcomes of their messages.

use std::{
    cell::RefCell,
    collections::{BTreeMap, BTreeSet},
    ops::Range,
    rc::Rc,
    time::Duration,
};

use hansard_domain::ShardId;
use hansard_storage::Store;
use tokio::time::sleep;

use crate::history::now;

/// The rooms that exist from the start.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum RoomKind {
    /// Its home is the office that gets isolated.
    Office,
    /// A private room whose home is Boston.
    Boston,
    /// It has no home office.
    Spread,
    /// Its home is the isolated office. Its messages expire after seconds, until a legal hold is placed outside.
    Brief,
}

/// The rooms in which all users write, indexed by their owner.
pub(super) const MAIN_ROOMS: [RoomKind; 3] = [RoomKind::Office, RoomKind::Boston, RoomKind::Spread];

/// A request to create a room, and its responses.
#[derive(Clone, Debug)]
pub(super) struct Creation {
    pub(super) request: String,
    pub(super) begun: Duration,
    /// The time and room id of each successful response.
    pub(super) rooms: Vec<(Duration, String)>,
    /// Whether it was refused before any successful response.
    pub(super) is_refused: bool,
}

#[derive(Default)]
pub(super) struct Notes {
    /// The office's shard, once replica placement has settled.
    pub(super) shard: Option<ShardId>,
    pub(super) rooms: BTreeMap<RoomKind, String>,
    /// The number of users and operators that are ready for the partition.
    pub(super) ready: usize,
    /// When the partition began.
    pub(super) partition_start: Option<Duration>,
    /// When the partition ended, by a repair or by the office's destruction.
    pub(super) partition_end: Option<Duration>,
    /// When a replica in the office first recorded the isolation.
    pub(super) isolated_at: Option<Duration>,
    /// When a replica of `meta` first had the legal hold.
    pub(super) held_at: Option<Duration>,
    /// When each user's revocation was acked.
    pub(super) revoked: BTreeMap<usize, Duration>,
    /// When the forced failover was approved.
    pub(super) failover_start: Option<Duration>,
    /// Whether the forced failover is complete.
    pub(super) is_failed_over: bool,
    /// The last time at which no off-site replica of the office's shard had three voters after a failover.
    pub(super) few_voters_at: Duration,
    /// Whether an off-site replica has had three voters.
    pub(super) has_voters: bool,
    /// For each peer of the first user, the time and room id of each response to opening their DM.
    pub(super) direct_rooms: BTreeMap<usize, Vec<(Duration, String)>>,
    pub(super) creations: Vec<Creation>,
    /// The branches that members entered.
    pub(super) branches: BTreeSet<String>,
    /// The rooms that the stranger could read or enter.
    pub(super) stranger_accesses: BTreeSet<String>,
    /// The requests whose ack was provisional.
    pub(super) provisional: BTreeSet<String>,
    /// The number of provisionally acked requests that a device still keeps for resending.
    pub(super) unsettled: usize,
    /// The periods before the isolation in which the office had a working link, direct or relayed.
    pub(super) connected: Vec<Range<Duration>>,
    /// The disks that survive the office.
    pub(super) disks: Vec<Store>,
    /// Tells the users to start no new operations.
    pub(super) is_over: bool,
}

/// The notes of a run, shared between clones on the simulation's single thread.
#[derive(Clone, Default)]
pub(super) struct Diary(Rc<RefCell<Notes>>);

impl Diary {
    /// Accesses the notes. The borrow cannot be held across an await.
    pub(super) fn with<T>(&self, f: impl FnOnce(&mut Notes) -> T) -> T {
        f(&mut self.0.borrow_mut())
    }

    pub(super) fn is_over(&self) -> bool {
        self.with(|notes| notes.is_over)
    }

    /// Waits until `find` returns a value.
    pub(super) async fn wait<T>(&self, find: impl Fn(&Notes) -> Option<T>) -> T {
        loop {
            if let Some(found) = self.with(|notes| find(notes)) {
                return found;
            }
            sleep(Duration::from_millis(50)).await;
        }
    }

    /// Waits until a room exists, and returns its id.
    pub(super) async fn room(&self, place: RoomKind) -> String {
        self.wait(|notes| notes.rooms.get(&place).cloned()).await
    }

    /// Waits until `time` after the partition began, and returns whether it still lasts.
    pub(super) async fn sleep_into_partition(&self, time: Duration) -> bool {
        let from = self.wait(|notes| notes.partition_start).await;
        sleep((from + time).saturating_sub(now())).await;
        self.with(|notes| notes.partition_end.is_none())
    }
}
