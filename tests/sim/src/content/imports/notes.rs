//! Records what the operator imported, and what the members wrote and read meanwhile.

use std::{collections::BTreeMap, fmt};

use hansard_client::v1::Unread;
use hansard_domain::Kind;

use crate::evidence::Origin;

/// The part of a URL that only imported messages contain.
pub(super) const LINK_MARKER: &str = "imported";
/// The start of every message that is not imported.
pub(super) const LIVE_MARKER: &str = "live";

#[derive(Default)]
pub(in crate::content) struct Notes {
    pub(in crate::content) has_connected: bool,
    pub(super) rooms: BTreeMap<usize, RoomNotes>,
    /// The numbers of the approved imports.
    pub(super) approved: Vec<u64>,
    /// The calls that succeeded although their import was not approved, or had ended.
    pub(super) trespasses: Vec<String>,
    /// How often the importer started a conversation again.
    pub(super) restarts: usize,
    /// The room that is repaired and withdrawn. It is empty until its id is known.
    pub(super) repaired_room: Option<String>,
    /// The texts that a member of that room had to read, and those that they read.
    pub(super) repair_reads: Vec<(Vec<String>, Vec<String>)>,
    pub(super) withdrawals: usize,
    /// Whether all clocks have leapt ahead.
    pub(super) has_leapt: bool,
}

#[derive(Default)]
pub(super) struct RoomNotes {
    /// Empty until the room is imported.
    pub(super) id: String,
    /// The entries of all imports, in order.
    pub(super) expected: Vec<Expected>,
    /// How many of the last `expected` entries belong to an import that has not completed this room.
    pub(super) unacknowledged: usize,
    /// The seq and text of each acknowledged live message.
    pub(super) live: Vec<(u64, String)>,
    /// The final counts of the member who writes nothing.
    pub(super) unread: Option<Unread>,
}

/// The entry that an item or an edit must become.
#[derive(Clone, Debug)]
pub(super) struct Expected {
    pub(super) kind: Kind,
    /// The item's id. An edit has none.
    pub(super) request: Option<String>,
    pub(super) author: String,
    pub(super) text: String,
    /// The id of the item that it refers to.
    pub(super) target: Option<String>,
    pub(super) origin: Origin,
}

impl fmt::Display for Notes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let items: usize = self.rooms.values().map(|room| room.expected.len()).sum();
        let Self { restarts, withdrawals, .. } = self;
        write!(
            f,
            "imports={} imported={items} import_restarts={restarts} withdrawals={withdrawals}",
            self.approved.len()
        )
    }
}
