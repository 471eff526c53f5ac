//! The actions on faces, custom groups and custom emoji.

use super::Picture;
use crate::base::ids::{GroupId, PersonId};
use crate::base::kind::Kind;
use crate::base::wire::{CodecError, Reader};
use crate::limits::MAX_HANDLE_BYTES;
use crate::meta::accounts::audit::wanted;
use crate::model::field::Field;

wanted! {
    /// An action on a face, a custom group or a custom emoji.
    enum SocialAction;

    /// Somebody has a new picture.
    SetFace {
        /// Whose.
        person: PersonId,
        /// The picture.
        picture: Picture,
    } makes FaceSet;

    /// A person or an operator removes the picture.
    RemoveFace {
        /// Whose.
        person: PersonId,
    } makes FaceRemoved;

    /// A records officer erases a person's picture, if there is one.
    EraseFace {
        /// Whose.
        person: PersonId,
        /// The number of the case; empty if there is none.
        case: String,
        /// The legal ground.
        ground: String,
    } makes FaceErased;

    /// There is a new custom group.
    CreateGroup {
        /// The id to give.
        group: GroupId,
        /// Its name.
        name: String,
        /// Its first members.
        members: Vec<PersonId>,
    } makes CustomGroupCreated;

    /// A custom group has another name.
    RenameGroup {
        /// Which.
        group: GroupId,
        /// The new name.
        name: String,
    } makes CustomGroupRenamed;

    /// A custom group has other members.
    ChangeMembers {
        /// Which.
        group: GroupId,
        /// Who comes in.
        add: Vec<PersonId>,
        /// Who goes.
        remove: Vec<PersonId>,
    } makes CustomGroupMembersChanged;

    /// A custom group is no more.
    EndGroup {
        /// Which.
        group: GroupId,
    } makes CustomGroupEnded;

    /// There is a new custom emoji.
    AddEmoji {
        /// Its name.
        name: String,
        /// The picture.
        picture: Picture,
    } makes EmojiAdded;

    /// A custom emoji is no more.
    RemoveEmoji {
        /// Its name.
        name: String,
    } makes EmojiRemoved;

    /// Erases the content of an entry of `meta` that changed a profile, and whatever the profile still shows of it.
    EraseProfile {
        /// The entry's author.
        person: PersonId,
        /// The entry's index.
        index: u64,
        /// The revision of the legal holds that the proposer checked.
        holds: u64,
        /// The legal ground; empty if the entry has expired.
        ground: String,
    } makes ProfileErased;
}

impl SocialAction {
    /// Whom it is about.
    pub const fn person(&self) -> Option<PersonId> {
        match self {
            Self::SetFace { person, .. }
            | Self::RemoveFace { person }
            | Self::EraseFace { person, .. }
            | Self::EraseProfile { person, .. } => Some(*person),
            _ => None,
        }
    }

    /// The name that it brings before others.
    pub fn new_name(&self) -> Option<&str> {
        match self {
            Self::CreateGroup { name, .. } | Self::RenameGroup { name, .. } | Self::AddEmoji { name, .. } => Some(name),
            _ => None,
        }
    }

    /// Whether it counts towards the daily limit. Taking something away never does.
    pub(super) fn adds(&self) -> bool {
        match self {
            Self::SetFace { .. } => true,
            Self::ChangeMembers { add, .. } => !add.is_empty(),
            _ => self.new_name().is_some(),
        }
    }
}

/// Whether a custom group or emoji can have this name. ASCII keeps out look-alikes from other scripts, and the letter
/// keeps an emoji out of `10:30:00`.
pub fn is_handle(name: &str) -> bool {
    (2..=MAX_HANDLE_BYTES).contains(&name.len())
        && name.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-' | b'_'))
        && name.bytes().any(|byte| byte.is_ascii_lowercase())
}
