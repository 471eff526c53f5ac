//! Entries of a room as its members see them.

use bytes::Bytes;

use crate::base::ids::{PersonId, RoomId};
use crate::base::kind::Kind;
use crate::model::content::Content;
use crate::model::file::FileStates;
use crate::model::room::{Role, Visibility};

/// One entry of a room. `(room, seq)` is its identity.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Entry {
    /// The entry's position in the room, counted from 1 without holes.
    pub seq: u64,
    /// The entry's time in the audit log, in microseconds UTC.
    pub time_us: i64,
    pub kind: Kind,
    pub actor: PersonId,
    /// The affected user in `invited`, `removed` and `role`, or the other user of a DM.
    pub person: Option<PersonId>,
    /// The seq that the entry refers to, as in `edit` and `redaction`.
    pub target: Option<u64>,
    /// The assigned role in `room_created`, `joined`, `invited` and `role`.
    pub role: Option<Role>,
    /// The room's visibility in `room_created`.
    pub visibility: Option<Visibility>,
    /// The content's canonical plaintext. Empty if deleted or erased.
    pub content: Bytes,
    /// The seq of the entry's latest edit or deletion, or 0 if there is none, as in every new entry.
    pub changed_by: u64,
    /// The current scan states of the attached files.
    pub files: FileStates,
}

impl Entry {
    /// Whether the entry is imported history. It is false once the content is deleted or erased.
    pub fn is_imported(&self) -> bool {
        self.kind != Kind::Imported && Content::has_claim(&self.content)
    }

    /// Returns the form that may be sent to the room's followers. A concealed entry keeps only its position, so that no
    /// router of any release can reveal more. A webhook's URL is removed for the same reason.
    pub(crate) fn for_members(self) -> Self {
        if self.kind == Kind::HookAdded {
            return self.without_url();
        }
        if !self.kind.is_concealed() {
            return self;
        }
        Self {
            kind: Kind::Scheduled,
            actor: PersonId::SYSTEM,
            person: None,
            target: None,
            content: Bytes::new(),
            ..self
        }
    }

    #[cold]
    fn without_url(self) -> Self {
        let content = Content { url: None, ..Content::decode(&self.content).unwrap_or_default() };
        Self { content: content.encode(), ..self }
    }
}

/// A new entry from `apply`, which a serving replica sends to the room's followers.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RoomEvent {
    pub room: RoomId,
    pub entry: Entry,
}

/// An inclusive range of seqs that are not shown.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Gap {
    pub from: u64,
    pub to: u64,
    pub reason: GapReason,
}

/// The reason why seqs are not shown. The numbers match `hansard.v1.GapReason`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[repr(u8)]
pub enum GapReason {
    /// The policy withholds the entries.
    Withheld = 1,
    /// The user was not a member at the time.
    BeforeMembership = 2,
    /// The entries' retention period has ended.
    Retention = 3,
    /// The entries were erased for a legal reason.
    Erased = 4,
    /// The seqs were lost or never assigned, because the audit log was restored to an earlier point.
    Lost = 5,
}
