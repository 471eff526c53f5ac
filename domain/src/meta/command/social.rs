//! The actions on avatars, custom groups and custom emoji.

use super::action_enum::action_enum;
use crate::base::ids::{GroupId, PersonId};
use crate::base::kind::Kind;
use crate::base::wire::{CodecError, Reader};
use crate::limits::MAX_HANDLE_BYTES;
use crate::meta::model::social::Picture;
use crate::model::field::Field;

action_enum! {
    /// An action on an avatar, a custom group or a custom emoji.
    enum SocialAction;

    SetAvatar {
        person: PersonId,
        picture: Picture,
    } makes FaceSet;

    /// Removes an avatar, at the request of its user or an operator.
    RemoveAvatar {
        person: PersonId,
    } makes FaceRemoved;

    /// Erases a user's avatar, if there is one, at the request of a records officer.
    EraseAvatar {
        person: PersonId,
        /// The case number, or empty if there is no case.
        case: String,
        /// The legal basis for the erasure.
        ground: String,
    } makes FaceErased;

    CreateGroup {
        group: GroupId,
        name: String,
        members: Vec<PersonId>,
    } makes CustomGroupCreated;

    RenameGroup {
        group: GroupId,
        name: String,
    } makes CustomGroupRenamed;

    ChangeMembers {
        group: GroupId,
        add: Vec<PersonId>,
        remove: Vec<PersonId>,
    } makes CustomGroupMembersChanged;

    /// Deletes a custom group.
    EndGroup {
        group: GroupId,
    } makes CustomGroupEnded;

    AddEmoji {
        name: String,
        picture: Picture,
    } makes EmojiAdded;

    RemoveEmoji {
        name: String,
    } makes EmojiRemoved;

    /// Erases the content of a `meta` entry that changed a profile, and removes that content from the profile.
    EraseProfile {
        /// The entry's author.
        person: PersonId,
        /// The entry's index.
        index: u64,
        /// The revision of the legal holds that the proposer checked.
        holds: u64,
        /// The legal basis for the erasure, or empty if the entry has expired.
        ground: String,
        kept: KeptFacts,
    } makes ProfileErased;
}

/// The facts in an erased entry that are not user content, such as a token's scopes. It takes up the rest of its
/// action, so that an empty value has the encoding of feature level 4.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct KeptFacts(pub String);

impl Field for KeptFacts {
    const EXAMPLE: Self = Self(String::new());

    fn put(&self, out: &mut Vec<u8>) {
        out.extend_from_slice(self.0.as_bytes());
    }

    fn read(r: &mut Reader<'_>) -> Result<Self, CodecError> {
        String::from_utf8(r.take(r.rest().len())?.to_vec()).map(Self).map_err(|_| r.malformed())
    }
}

impl SocialAction {
    /// Returns the user whom the action affects.
    pub const fn person(&self) -> Option<PersonId> {
        match self {
            Self::SetAvatar { person, .. }
            | Self::RemoveAvatar { person }
            | Self::EraseAvatar { person, .. }
            | Self::EraseProfile { person, .. } => Some(*person),
            _ => None,
        }
    }

    /// Returns the group or emoji name that the action publishes.
    pub fn new_name(&self) -> Option<&str> {
        match self {
            Self::CreateGroup { name, .. } | Self::RenameGroup { name, .. } | Self::AddEmoji { name, .. } => Some(name),
            _ => None,
        }
    }

    /// Whether the action counts towards the actor's daily limit of social changes. Removals never count.
    pub(in crate::meta) fn is_rate_limited(&self) -> bool {
        match self {
            Self::SetAvatar { .. } => true,
            Self::ChangeMembers { add, .. } => !add.is_empty(),
            _ => self.new_name().is_some(),
        }
    }
}

/// Whether `name` is valid for a custom group or emoji. Allowing only ASCII excludes look-alikes from other scripts.
/// Requiring at least one of `a-z` stops `10:30:00` from being read as containing an emoji.
pub fn is_handle(name: &str) -> bool {
    (2..=MAX_HANDLE_BYTES).contains(&name.len())
        && name.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-' | b'_'))
        && name.bytes().any(|byte| byte.is_ascii_lowercase())
}
