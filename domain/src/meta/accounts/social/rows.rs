//! The rows of pictures, custom groups and custom emoji, and their keys.

use std::fmt;

use crate::base::ids::{GroupId, PersonId};
use crate::base::wire::{CodecError, Reader, Write};
use crate::crypto::hash::sha256;
use crate::limits::MAX_PICTURE_BYTES;
use crate::meta::accounts::audit::{decode, encode};
use crate::meta::accounts::{Attribute, Attributes};
use crate::model::field::{Field, coded};
use crate::store::rows::Table;

coded! {
    /// A small picture, as a router has encoded it.
    struct Picture {
        /// The record keeps this alone, so that the picture can be erased.
        digest: Digest,
        /// PNG or JPEG.
        data: Vec<u8>,
    }

    /// A group that somebody made for mentions.
    struct CustomGroup {
        /// Its name.
        name: String,
        /// Who made it. They manage it, member or not.
        creator: PersonId,
        /// Ascending.
        members: Vec<PersonId>,
    }

    /// An emoji that somebody added.
    struct CustomEmoji {
        /// Its name, without colons.
        name: String,
        /// Who added it.
        creator: PersonId,
        /// The digest of its picture.
        digest: Digest,
    }

    /// How much of their limits a person has used. The system's row counts for the whole cluster.
    struct Usage {
        /// Custom groups that exist.
        groups: u64,
        /// Custom emoji that exist.
        emoji: u64,
        /// The day of the last change, since 1970 in UTC.
        day: i64,
        /// The changes of that day.
        changes: u64,
    }
}

impl Picture {
    /// Its media type.
    pub fn media_type(&self) -> &'static str {
        if self.data.starts_with(b"\x89PNG") { "image/png" } else { "image/jpeg" }
    }

    /// The picture with these bytes.
    pub fn new(data: Vec<u8>) -> Self {
        Self { digest: Digest(sha256(&data)), data }
    }
}

/// The SHA-256 of a picture. It is displayed in hex.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Digest(pub [u8; 32]);

impl Digest {
    /// The digest of an account's face, if it has one.
    pub fn of_face(account: &Attributes) -> Option<Self> {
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

impl Field for Vec<u8> {
    const EXAMPLE: Self = Self::new();

    fn put(&self, out: &mut Vec<u8>) {
        out.put_blob(self);
    }

    fn read(r: &mut Reader<'_>) -> Result<Self, CodecError> {
        r.blob(MAX_PICTURE_BYTES).map(Vec::from)
    }
}

/// Keys are not sealed, so a name stands in them as its hash.
pub(super) fn name_key(name: &str) -> [u8; 32] {
    sha256(name.as_bytes())
}

/// Reads a row of these tables and writes it again; see [`crate::fuzzing`]. `None`: it is none of them.
pub(in crate::meta::accounts) fn row(table: Table, bytes: &[u8]) -> Option<Result<Vec<u8>, CodecError>> {
    fn again<T: Field>(bytes: &[u8]) -> Result<Vec<u8>, CodecError> {
        decode::<T>(bytes).map(|row| encode(&row))
    }
    Some(match table {
        Table::Face | Table::EmojiPicture => again::<Picture>(bytes),
        Table::CustomGroup => again::<CustomGroup>(bytes),
        Table::CustomGroupName => again::<GroupId>(bytes),
        Table::Emoji => again::<CustomEmoji>(bytes),
        Table::Usage => again::<Usage>(bytes),
        _ => return None,
    })
}
