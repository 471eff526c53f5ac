//! The entries that batches have added to rooms, in just enough detail to build the events for followers. Most replicas
//! have no followers, so the events are built only on demand.

use crate::audit_log::event::EventRow;
use crate::base::kind::Kind;
use crate::model::entry::{Entry, RoomEvent};
use crate::model::file::FileStates;
use crate::model::hook::logged_content;
use crate::model::room::{Role, Visibility};
use crate::proposal::batch::Batch;
use crate::proposal::command::Command;

/// The entries that batches added to rooms, in order.
#[derive(Clone, Debug, Default)]
pub struct RoomUpdates {
    entries: Vec<AddedEntry>,
}

/// Those fields of an entry that cannot be read from its command.
#[derive(Clone, Copy, Debug)]
struct AddedEntry {
    batch: u32,
    command: u32,
    seq: u64,
    time_us: i64,
    kind: Kind,
    role: Option<Role>,
    visibility: Option<Visibility>,
    target: Option<u64>,
}

impl RoomUpdates {
    pub(crate) fn with_capacity(entries: usize) -> Self {
        Self { entries: Vec::with_capacity(entries) }
    }

    /// Records the entry that a command added. `at` is the batch's number and the command's position in the batch.
    pub(crate) fn push(&mut self, at: (u32, u32), seq: u64, row: &EventRow) {
        let EventRow { time_us, kind, role, visibility, target, .. } = *row;
        self.entries.push(AddedEntry { batch: at.0, command: at.1, seq, time_us, kind, role, visibility, target });
    }

    pub(crate) fn append(&mut self, later: Self) {
        self.entries.extend(later.entries);
    }

    pub fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    /// Builds the room events, in order. `batches` must be the batches that were applied.
    pub fn events<B: AsRef<Batch>>(&self, batches: &[B]) -> impl Iterator<Item = RoomEvent> {
        self.entries.iter().map(|added| {
            let command = &batches[added.batch as usize].as_ref().commands[added.command as usize];
            added.event(command)
        })
    }
}

impl AddedEntry {
    fn event(&self, command: &Command) -> RoomEvent {
        let Command { actor, content, action, .. } = command;
        let entry = Entry {
            seq: self.seq,
            time_us: self.time_us,
            kind: self.kind,
            actor: *actor,
            person: action.person(),
            target: self.target,
            role: self.role,
            visibility: self.visibility.map(Visibility::for_clients),
            content: if self.kind == Kind::HookAdded { logged_content(&content.open(), false) } else { content.open() },
            changed_by: 0,
            files: FileStates::default(),
        };
        RoomEvent { room: action.room().expect("a command that adds an entry has a room"), entry: entry.for_members() }
    }
}
