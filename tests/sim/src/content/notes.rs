//! Records what the users wrote and read, and which pages the workers fetched.

use std::{
    collections::BTreeMap,
    fmt,
    sync::{Arc, Mutex},
};

use hansard_client::v1::Event;

use super::{ROOMS, admissions, imports};

/// The part of a URL or text that only drafts contain.
pub(super) const DRAFT_MARKER: &str = "unsent";

#[derive(Default)]
pub(crate) struct Notes {
    pub(super) rooms: BTreeMap<usize, RoomNotes>,
    pub(super) imports: imports::Notes,
    pub(super) admissions: admissions::Notes,
    /// The URLs that the workers requested.
    pub(crate) fetched: Arc<Mutex<Vec<String>>>,
}

#[derive(Default)]
pub(super) struct RoomNotes {
    pub(super) id: String,
    /// The author and the second member.
    pub(super) users: [String; 2],
    /// The messages after the thread's root, with all acknowledged changes.
    pub(super) messages: Vec<Message>,
    /// Each message as it was when the author asked for it, and the events that were returned.
    pub(super) views: Vec<(Message, Vec<Event>)>,
    /// The events of the author's subscription.
    pub(super) received: Vec<Event>,
    /// The saves of drafts, in the order in which their outcomes became known.
    pub(super) saves: Vec<Save>,
    pub(super) listings: Vec<Listing>,
    pub(super) drafts_of_author: usize,
    /// Each user's final numbers of unread messages, and of those that are only in the thread.
    pub(super) unread: Vec<(u64, u64)>,
    /// The texts of the acknowledged statuses.
    pub(super) statuses: Vec<String>,
    /// The texts of the statuses that the author was shown.
    pub(super) shown_statuses: Vec<String>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Message {
    pub(super) seq: u64,
    /// The start of all its links, which no other message contains.
    pub(super) prefix: String,
    /// The seq of the thread's root, or 0.
    pub(super) thread: u64,
    pub(super) also_in_room: bool,
    /// The link in its current text.
    pub(super) link: Option<String>,
    pub(super) is_preview_removed: bool,
    pub(super) is_deleted: bool,
    pub(super) is_erased: bool,
}

impl Message {
    pub(super) fn is_hidden(&self) -> bool {
        self.is_deleted || self.is_erased
    }
}

#[derive(Clone, Debug)]
pub(super) struct Save {
    pub(super) thread: u64,
    /// Empty to clear the draft.
    pub(super) text: String,
    pub(super) replaces: u64,
    /// The acknowledged seq, or `None` if the save was refused.
    pub(super) seq: Option<u64>,
}

/// What a list of drafts returned for one draft.
#[derive(Clone, Debug)]
pub(super) struct Listing {
    pub(super) thread: u64,
    /// The number of saves whose outcomes were known before the request.
    pub(super) known_saves: usize,
    /// The draft's seq and text.
    pub(super) shown: Option<(u64, String)>,
}

impl Notes {
    /// Returns a text from each message whose erasure was acknowledged.
    pub(crate) fn erased_texts(&self) -> Vec<String> {
        let messages = self.rooms.values().flat_map(|room| &room.messages);
        messages.filter(|message| message.is_erased).map(|message| message.prefix.clone()).collect()
    }

    /// Whether all users are in their rooms, so that the faults can begin.
    pub(crate) fn is_ready(&self) -> bool {
        self.rooms.len() == ROOMS && self.imports.has_connected && self.admissions.room.is_some()
    }
}

/// Shows how often the run took each path.
impl fmt::Display for Notes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let messages = || self.rooms.values().flat_map(|room| &room.messages);
        let saves = || self.rooms.values().flat_map(|room| &room.saves);
        let received = self.rooms.values().flat_map(|room| &room.received);
        write!(
            f,
            "also_in_room={} previews={} deleted={} erased={} drafts={}/{} statuses={} guests={} group_moves={} {}",
            messages().filter(|message| message.also_in_room).count(),
            received.filter(|event| event.kind == "link_preview").count(),
            messages().filter(|message| message.is_deleted).count(),
            messages().filter(|message| message.is_erased).count(),
            saves().filter(|save| save.seq.is_some()).count(),
            saves().count(),
            self.rooms.values().map(|room| room.statuses.len()).sum::<usize>(),
            self.admissions.guests.len(),
            self.admissions.moves,
            self.imports,
        )
    }
}
