//! What happened to the office and when, and what people were told besides the outcomes of their messages.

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

/// The rooms that are there from the beginning.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Place {
    /// At home in the office that is cut off.
    Office,
    /// At home in Boston, and private.
    Boston,
    /// Without a home.
    Spread,
    /// At home in the office; its texts are due after seconds, until a hold is placed outside.
    Brief,
}

/// Those in which everybody talks, by the number of their owner.
pub(super) const TALKS: [Place; 3] = [Place::Office, Place::Boston, Place::Spread];

/// A request to create a room, and what its person was told.
#[derive(Clone, Debug)]
pub(super) struct Creation {
    pub(super) request: String,
    pub(super) begun: Duration,
    /// When each answer came that named a room, and that room.
    pub(super) rooms: Vec<(Duration, String)>,
    /// It was refused before any such answer.
    pub(super) is_refused: bool,
}

/// See [`Diary`].
#[derive(Default)]
pub(super) struct Notes {
    /// The office's shard, once all replicas are where they belong.
    pub(super) shard: Option<ShardId>,
    pub(super) rooms: BTreeMap<Place, String>,
    /// People and operators who have done all that comes before the cut.
    pub(super) ready: usize,
    /// When the cut began.
    pub(super) cut_from: Option<Duration>,
    /// When it ended, by the line's return or by the fire.
    pub(super) cut_to: Option<Duration>,
    /// Since when a replica in the office says that it is alone.
    pub(super) alone_at: Option<Duration>,
    /// Since when a replica of `meta` has the hold.
    pub(super) held_at: Option<Duration>,
    /// When each person's revocation was acked.
    pub(super) revoked: BTreeMap<usize, Duration>,
    /// The rescue is done.
    pub(super) is_rescued: bool,
    /// The last time at which no replica outside had three voters for the office's shard after a rescue.
    pub(super) few_voters_at: Duration,
    /// One has had them.
    pub(super) has_voters: bool,
    /// By whom the first person has opened a direct room with: when each answer came, and its room.
    pub(super) direct_rooms: BTreeMap<usize, Vec<(Duration, String)>>,
    pub(super) creations: Vec<Creation>,
    /// Branches that members were let into.
    pub(super) branches: BTreeSet<String>,
    /// What the stranger was shown, or let into.
    pub(super) glimpses: BTreeSet<String>,
    /// The requests whose ack was provisional.
    pub(super) provisional: BTreeSet<String>,
    /// How many of them a device still keeps.
    pub(super) unsettled: usize,
    /// The periods before the isolation in which the office had a working link, direct or relayed.
    pub(super) connected: Vec<Range<Duration>>,
    /// The disks that survive the office.
    pub(super) disks: Vec<Store>,
    /// Nothing new is begun any more.
    pub(super) is_over: bool,
}

/// See the module. One thread, so clones share it.
#[derive(Clone, Default)]
pub(super) struct Diary(Rc<RefCell<Notes>>);

impl Diary {
    /// Reads or changes it. Not across an await.
    pub(super) fn with<T>(&self, f: impl FnOnce(&mut Notes) -> T) -> T {
        f(&mut self.0.borrow_mut())
    }

    pub(super) fn is_over(&self) -> bool {
        self.with(|notes| notes.is_over)
    }

    /// Waits until something is noted.
    pub(super) async fn wait<T>(&self, find: impl Fn(&Notes) -> Option<T>) -> T {
        loop {
            if let Some(found) = self.with(|notes| find(notes)) {
                return found;
            }
            sleep(Duration::from_millis(50)).await;
        }
    }

    /// A room's id, once it is there.
    pub(super) async fn room(&self, place: Place) -> String {
        self.wait(|notes| notes.rooms.get(&place).cloned()).await
    }

    /// Waits until so long after the begin of the cut; whether it still lasts.
    pub(super) async fn after_cut_began(&self, time: Duration) -> bool {
        let from = self.wait(|notes| notes.cut_from).await;
        sleep((from + time).saturating_sub(now())).await;
        self.with(|notes| notes.cut_to.is_none())
    }
}
