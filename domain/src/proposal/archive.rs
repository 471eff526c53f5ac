//! The payload of [`Action::ChangeArchive`](crate::Action::ChangeArchive): version u8, a tag u8, and the fields.

use bytes::Bytes;

use crate::base::wire::{CodecError, Reader, Write};
use crate::crypto::hash::Hash;
use crate::limits::MAX_BATCH_BYTES;
use crate::store::page_rows::{MAX_ARCHIVED_ROWS, MAX_PAGE_ROWS_BYTES, PageRows};
use crate::store::pages::{Location, MAX_OBJECT_NAME_BYTES, ObjectId, PageId};

const VERSION: u8 = 1;
/// The maximum size of an encoded change. A recall is the largest.
pub const MAX_CHANGE_BYTES: usize = MAX_PAGE_ROWS_BYTES + 1_024;
const _: () = assert!(MAX_CHANGE_BYTES + 1_024 < MAX_BATCH_BYTES);
/// The maximum number of pages that one command archives. Each takes a few seeks.
const MAX_ARCHIVED_PAGES: usize = 128;
/// The maximum size of the rows that one command archives. Each of their entries has a request id to delete.
pub(crate) const MAX_ARCHIVED_BYTES: usize = 256 * 1_024;

/// A page that has been uploaded and read back.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct StoredPage {
    pub id: PageId,
    pub first: u64,
    pub hash: Hash,
    pub location: Location,
}

/// A change to a shard's archive. Each can be repeated safely. The outcome's seq says whether it took effect.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum ArchiveChange {
    /// Lists an object before it is uploaded. The seq is 1 if it accepts pages, or 0 if it is retired.
    Register { name: String, size: u64 },
    /// Replaces rows with pages, and skips the pages whose rows have changed. The seq is the number of the others.
    /// Request ids expire only by `trusted_us`, which the leader lowers to the cluster's trusted time.
    Archive { object: ObjectId, trusted_us: i64, pages: Vec<StoredPage> },
    /// Replaces a page with its rows. The seq is 1, or 0 if no live page has these rows.
    Recall { rows: PageRows },
    /// Allows an object to be deleted, if it has had no live page since before that time. The seq is 1 if so.
    Retire { object: ObjectId, unused_before_us: i64 },
    /// Removes a retired object from the list, after it was deleted. The seq is 1 unless it is still listed.
    Forget { object: ObjectId },
}

impl ArchiveChange {
    /// Returns the changes that archive these pages of an object, each within the limits of one command.
    pub fn archive_all(object: ObjectId, pages: &[(PageRows, Location)]) -> Vec<Self> {
        let (mut groups, mut rows, mut bytes) = (Vec::<Vec<StoredPage>>::new(), 0, 0);
        for (page, location) in pages {
            let stored = StoredPage { id: page.id(), first: page.first(), hash: page.hash(), location: *location };
            (rows, bytes) = (rows + page.row_count(), bytes + page.bytes().len());
            match groups.last_mut() {
                Some(group)
                    if group.len() < MAX_ARCHIVED_PAGES && rows <= MAX_ARCHIVED_ROWS && bytes <= MAX_ARCHIVED_BYTES =>
                {
                    group.push(stored);
                }
                _ => {
                    groups.push(vec![stored]);
                    (rows, bytes) = (page.row_count(), page.bytes().len());
                }
            }
        }
        groups.into_iter().map(|pages| Self::Archive { object, trusted_us: i64::MAX, pages }).collect()
    }

    /// Limits the irreversible effects to what is due at the trusted time, which a jump of the clocks does not advance.
    /// An object must have been unused for at least `min_unused_us`.
    pub fn limit_to(&mut self, now_us: i64, min_unused_us: i64) {
        match self {
            Self::Archive { trusted_us, .. } => *trusted_us = now_us.min(*trusted_us),
            Self::Retire { unused_before_us, .. } => {
                *unused_before_us = now_us.saturating_sub(min_unused_us).min(*unused_before_us);
            }
            Self::Register { .. } | Self::Recall { .. } | Self::Forget { .. } => {}
        }
    }

    pub fn encode(&self) -> Bytes {
        let mut out = vec![VERSION];
        match self {
            Self::Register { name, size } => {
                out.put_u8(1);
                out.put_blob(name.as_bytes());
                out.put_varint(*size);
            }
            Self::Archive { object, trusted_us, pages } => {
                out.put_u8(2);
                out.put_array(&object.0);
                out.put_i64(*trusted_us);
                for page in pages {
                    out.put_array(&page.id.encode());
                    out.put_varint(page.first);
                    out.put_array(&page.hash);
                    page.location.encode_to(&mut out);
                }
            }
            Self::Recall { rows } => {
                out.put_u8(3);
                out.put_blob(rows.bytes());
            }
            Self::Retire { object, unused_before_us } => {
                out.put_u8(4);
                out.put_array(&object.0);
                out.put_i64(*unused_before_us);
            }
            Self::Forget { object } => {
                out.put_u8(5);
                out.put_array(&object.0);
            }
        }
        out.into()
    }

    pub fn decode(bytes: &Bytes) -> Result<Self, CodecError> {
        let mut r = Reader::sharing(bytes, "archive change");
        r.version(VERSION)?;
        let change = match r.u8()? {
            1 => Self::Register { name: r.text(MAX_OBJECT_NAME_BYTES)?.to_owned(), size: r.varint()? },
            2 => Self::Archive {
                object: ObjectId(r.array()?),
                trusted_us: r.i64()?,
                pages: r.items(MAX_ARCHIVED_PAGES, |r| {
                    let id = PageId::read(r)?;
                    Ok(StoredPage { id, first: id.read_first(r)?, hash: r.array()?, location: Location::read(r)? })
                })?,
            },
            3 => Self::Recall { rows: PageRows::decode(r.blob(MAX_PAGE_ROWS_BYTES)?)? },
            4 => Self::Retire { object: ObjectId(r.array()?), unused_before_us: r.i64()? },
            5 => Self::Forget { object: ObjectId(r.array()?) },
            _ => return Err(r.malformed()),
        };
        r.end().map(|()| change)
    }
}
