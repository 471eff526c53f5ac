//! The rows of pictures, custom groups and custom emoji, and their keys.

use std::fmt;

use super::attributes::{Attribute, Attributes};
use crate::base::ids::PersonId;
use crate::base::wire::{CodecError, Reader, Write};
use crate::crypto::hash::sha256;
use crate::model::field::{Field, coded};

coded! {
    /// A small picture, as encoded by a router.
    struct Picture {
        /// The audit log stores only the digest, so that the picture can be erased.
        digest: Digest,
        /// PNG or JPEG.
        data: Vec<u8>,
    }

    /// A user-created group for mentions.
    struct CustomGroup {
        name: String,
        /// The creator manages the group, even without being a member.
        creator: PersonId,
        /// Sorted by id.
        members: Vec<PersonId>,
    }

    /// A user-created emoji.
    struct CustomEmoji {
        /// The name, without colons.
        name: String,
        creator: PersonId,
        digest: Digest,
    }

    /// A user's custom groups, custom emoji and daily changes, counted against the limits. The row of
    /// `PersonId::SYSTEM` counts for the whole cluster.
    struct Usage {
        /// The number of existing custom groups.
        groups: u64,
        /// The number of existing custom emoji.
        emoji: u64,
        /// The UTC day of the last change, in days since 1970.
        day: i64,
        /// The number of changes on that day.
        changes: u64,
    }
}

impl Picture {
    pub fn media_type(&self) -> &'static str {
        if self.data.starts_with(b"\x89PNG") { "image/png" } else { "image/jpeg" }
    }

    pub fn new(data: Vec<u8>) -> Self {
        Self { digest: Digest(sha256(&data)), data }
    }
}

/// The SHA-256 of a picture. It is displayed in hex.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Digest(pub [u8; 32]);

impl Digest {
    pub fn of_avatar(account: &Attributes) -> Option<Self> {
        account.get(Attribute::Face).try_into().ok().map(Self)
    }
}

impl fmt::Display for Digest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|byte| write!(f, "{byte:02x}"))
    }
}

impl Field for Digest {
    const EXAMPLE: Self = Self([9; 32]);

    fn put(&self, out: &mut Vec<u8>) {
        out.put_array(&self.0);
    }

    fn read(r: &mut Reader<'_>) -> Result<Self, CodecError> {
        r.array().map(Self)
    }
}

/// Returns the key for a name. Keys are not encrypted, so the name is hashed.
pub(in crate::meta) fn name_key(name: &str) -> [u8; 32] {
    sha256(name.as_bytes())
}
