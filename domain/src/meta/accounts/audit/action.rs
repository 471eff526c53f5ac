//! The actions of records officers and auditors.

use super::{Extent, Grant, LeastTime, MessageAt};
use crate::base::ids::{GroupId, HoldId, PersonId, RoomId, ScopeId};
use crate::base::kind::Kind;
use crate::base::wire::{CodecError, Reader, Write};
use crate::model::field::Field;

/// An enum of actions whose fields follow each other in their bytes.
macro_rules! wanted {
    ($(#[$enum_doc:meta])* enum $enum:ident; $(
        $(#[$doc:meta])*
        $name:ident { $($(#[$field_doc:meta])* $field:ident: $type:ty,)* } makes $kind:ident;
    )*) => {
        $(#[$enum_doc])*
        #[derive(Clone, PartialEq, Eq, Debug)]
        pub enum $enum {
            $($(#[$doc])* $name { $($(#[$field_doc])* $field: $type,)* },)*
        }

        impl $enum {
            /// One of each.
            pub const EXAMPLES: &'static [Self] = &[$(Self::$name { $($field: Field::EXAMPLE,)* },)*];

            /// The kind of entry that it makes.
            pub const fn kind(&self) -> Kind {
                match self {
                    $(Self::$name { .. } => Kind::$kind,)*
                }
            }

            /// Whether it makes entries of this kind.
            pub(in crate::meta::accounts) fn makes(kind: Kind) -> bool {
                Self::EXAMPLES.iter().any(|action| action.kind() == kind)
            }

            /// All fields, canonical.
            pub(in crate::meta::accounts) fn encode_to(&self, out: &mut Vec<u8>) {
                match self {
                    $(Self::$name { $($field,)* } => { $($field.put(out);)* })*
                }
            }

            /// Reads the action that makes entries of this kind.
            pub(in crate::meta::accounts) fn read(kind: Kind, r: &mut Reader<'_>) -> Result<Self, CodecError> {
                Ok(match kind {
                    $(Kind::$kind => Self::$name { $($field: Field::read(r)?,)* },)*
                    _ => return Err(r.malformed()),
                })
            }
        }
    };
}
pub(in crate::meta::accounts) use wanted;

wanted! {
    /// An action of a records officer or an auditor.
    enum AuditAction;

    /// Opens a case, gives it another title, or closes it.
    SaveCase {
        /// The company's own number of it.
        number: String,
        /// What it is about.
        title: String,
        /// It is over.
        closed: bool,
    } makes CaseSaved;

    /// Asks for an auditor to get a scope, which waits for a second person.
    AskScope {
        /// The id to give.
        scope: ScopeId,
        /// The number of the case.
        case: String,
        /// Who is to look.
        auditor: PersonId,
        /// At what.
        extent: Extent,
        /// Until when, microseconds UTC.
        ends_us: i64,
        /// What it is good for.
        grant: Grant,
    } makes ScopeAsked;

    /// Ends a scope.
    EndScope {
        /// Which.
        scope: ScopeId,
    } makes ScopeEnded;

    /// An auditor looks; or, for no case, whoever has a role at what that shows. Nothing is shown before this is
    /// committed.
    Look {
        /// The number of the case.
        case: String,
        /// Why.
        reason: String,
        /// The room, if it is one.
        room: Option<RoomId>,
        /// What else is looked at or for, in words.
        what: String,
    } makes AuditorRead;

    /// An auditor exports what the scopes show.
    Export {
        /// The number of the case.
        case: String,
        /// Why.
        reason: String,
        /// The room, if it is one.
        room: Option<RoomId>,
        /// What else, in words.
        what: String,
        /// Direct talks, too: only some scopes allow that.
        direct: bool,
    } makes Export;

    /// Keeps contents from being erased.
    PlaceHold {
        /// The id to give.
        hold: HoldId,
        /// The number of the case.
        case: String,
        /// Why.
        reason: String,
        /// What is kept.
        extent: Extent,
    } makes HoldPlaced;

    /// Says how long contents are kept. To keep them for less time waits for a second person.
    SetRetention {
        /// What it is for.
        of: RetentionTarget,
        /// Seconds; 0: for ever. None: the rule is taken away.
        rule: Option<u64>,
    } makes RetentionSet;

    /// Says for how long contents must be kept at least. Less than now, and what can't be taken back, waits for a
    /// second person.
    SetLeast {
        /// What it is for: not everything.
        of: RetentionTarget,
        /// None: the rule is taken away.
        least: Option<LeastTime>,
    } makes LeastSet;

    /// Asks for contents to be erased that must still be kept, which waits for a second person.
    AskErasure {
        /// The number of the case; empty if there is none.
        case: String,
        /// The legal ground.
        ground: String,
        /// Where.
        room: RoomId,
        /// Whose, if a person is named.
        person: Option<PersonId>,
        /// The seqs that are named, in words.
        what: String,
    } makes ErasureAsked;

    /// Contents are about to be erased on a legal ground; each erasure is an entry of its room, too.
    NoteErasure {
        /// The number of the case; empty if there is none.
        case: String,
        /// The legal ground.
        ground: String,
        /// Where.
        room: Option<RoomId>,
        /// Whose, if a person is named.
        person: Option<PersonId>,
        /// The seqs that are named, in words.
        what: String,
    } makes Erased;

    /// Publishes a notice that talks are recorded.
    PublishNotice {
        /// What it says.
        text: String,
        /// Where people accept it.
        address: String,
        /// Until then tokens of before are good without it, microseconds UTC; 0: they are not.
        programs_until_us: i64,
    } makes NoticePublished;

    /// Accepts the notice.
    AcceptNotice {
        /// The version that was read.
        version: u64,
    } makes NoticeAccepted;

    /// An auditor makes a collection, or says anew what it is for.
    SaveCollection {
        /// The number of the case.
        case: String,
        /// What it is called.
        name: String,
        /// What it is for.
        note: String,
    } makes CollectionSaved;

    /// An auditor puts messages into a collection, or says something else of them.
    Collect {
        /// The number of the case.
        case: String,
        /// The collection's name.
        name: String,
        /// Which.
        messages: Vec<MessageAt>,
        /// They are taken out; else note and tags are said of each.
        out: bool,
        /// Why they are there.
        note: String,
        /// By what they are found again.
        tags: Vec<String>,
    } makes Collected;
}

impl AuditAction {
    /// Whom it is about.
    pub const fn person(&self) -> Option<PersonId> {
        match self {
            Self::AskScope { auditor, .. } => Some(*auditor),
            Self::NoteErasure { person, .. } | Self::AskErasure { person, .. } => *person,
            _ => None,
        }
    }

    /// The number of the case that it is for; empty if there is none.
    pub fn case(&self) -> &str {
        match self {
            Self::SaveCase { number: case, .. }
            | Self::AskScope { case, .. }
            | Self::Look { case, .. }
            | Self::Export { case, .. }
            | Self::PlaceHold { case, .. }
            | Self::SaveCollection { case, .. }
            | Self::Collect { case, .. }
            | Self::AskErasure { case, .. }
            | Self::NoteErasure { case, .. } => case,
            _ => "",
        }
    }
}

/// What a rule of retention is for.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum RetentionTarget {
    /// All that no other rule is for.
    Everything,
    /// A room.
    Room(RoomId),
    /// What the members of a group write.
    Group(GroupId),
}

impl Field for RetentionTarget {
    const EXAMPLE: Self = Self::Everything;

    fn put(&self, out: &mut Vec<u8>) {
        match self {
            Self::Everything => out.put_u8(1),
            Self::Room(room) => {
                out.put_u8(2);
                out.put_array(room.as_bytes());
            }
            Self::Group(group) => {
                out.put_u8(3);
                out.put_array(group.as_bytes());
            }
        }
    }

    fn read(r: &mut Reader<'_>) -> Result<Self, CodecError> {
        Ok(match r.u8()? {
            1 => Self::Everything,
            2 => Self::Room(Field::read(r)?),
            3 => Self::Group(Field::read(r)?),
            _ => return Err(r.malformed()),
        })
    }
}
