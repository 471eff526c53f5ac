//! The rows of an archived page, before compression and encryption.
//!
//! The encoding (version 1) is: version u8, the page's id, its first number varint, and then the rows in ascending
//! order of table and key. A row is its table u8, its key without the room, and its value as a blob.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use bytes::Bytes;

use crate::base::wire::{CodecError, Reader, Write};
use crate::crypto::hash::{Hash, sha256};
use crate::store::pages::{Object, Page, PageId};
use crate::store::rows::{Key, Rows, Table};

const VERSION: u8 = 1;
/// The maximum size of a page's rows. A recall must fit into one batch.
pub const MAX_PAGE_ROWS_BYTES: usize = 192 * 1_024;
/// The maximum number of rows in a page, and in all pages that one command archives. The shard applies nothing else
/// meanwhile.
pub const MAX_ARCHIVED_ROWS: usize = 2_000;

/// All rows in the range of a page. Clones share them.
#[derive(Clone, PartialEq, Eq)]
pub struct PageRows {
    id: PageId,
    first: u64,
    hash: Hash,
    bytes: Bytes,
    rows: Arc<[(Table, Key, Bytes)]>,
}

impl PageRows {
    /// Reads the local rows from `first` to the end of the page. Returns `None` if there are none, or too many.
    pub(crate) fn collect<R: Rows>(rows: &R, id: PageId, first: u64) -> Result<Option<Self>, R::Error> {
        let (mut out, mut count) = (vec![VERSION], 0);
        out.put_array(&id.encode());
        out.put_varint(first);
        for &table in id.kind.tables() {
            let (from, to) = id.kind.range(table, first, id.last);
            rows.scan_local(table, &from, &to, false, &mut |key, value| {
                out.put_u8(table as u8);
                out.put_array(&key[id.kind.prefix().len()..]);
                out.put_blob(value);
                count += 1;
                count <= MAX_ARCHIVED_ROWS && out.len() <= MAX_PAGE_ROWS_BYTES
            })?;
        }
        Ok(Self::decode(out.into()).ok())
    }

    /// Decodes the output of [`Self::bytes`]. The values of the rows are not interpreted.
    pub fn decode(bytes: Bytes) -> Result<Self, CodecError> {
        let mut r = Reader::sharing(&bytes, "archived page");
        r.version(VERSION)?;
        if bytes.len() > MAX_PAGE_ROWS_BYTES {
            return Err(r.malformed());
        }
        let id = PageId::read(&mut r)?;
        let first = id.read_first(&mut r)?;
        let rows = r.items(MAX_ARCHIVED_ROWS, |r| {
            let number = r.u8()?;
            let table = *id.kind.tables().iter().find(|table| **table as u8 == number).ok_or(r.malformed())?;
            let at = Some(r.u64()?).filter(|at| (first..=id.last).contains(at)).ok_or(r.malformed())?;
            let mut key = id.kind.key(at);
            key.put_array(r.take(if table == Table::Reply { 8 } else { 0 })?);
            Ok((table, Key::new(&key), r.blob(MAX_PAGE_ROWS_BYTES)?))
        })?;
        if !rows.is_sorted_by(|one, next| (one.0, &*one.1) < (next.0, &*next.1)) {
            return Err(r.malformed());
        }
        Ok(Self { id, first, hash: sha256(&bytes), rows: rows.into(), bytes })
    }

    pub fn bytes(&self) -> &Bytes {
        &self.bytes
    }

    pub fn id(&self) -> PageId {
        self.id
    }

    /// The first seq, index or row number in the page.
    pub fn first(&self) -> u64 {
        self.first
    }

    /// The SHA-256 of [`Self::bytes`].
    pub fn hash(&self) -> Hash {
        self.hash
    }

    pub fn row_count(&self) -> usize {
        self.rows.len()
    }

    pub(crate) fn rows(&self) -> &[(Table, Key, Bytes)] {
        &self.rows
    }

    /// Returns the rows of a table in `from..to`, in ascending order.
    pub(crate) fn range(&self, table: Table, from: &[u8], to: &[u8]) -> &[(Table, Key, Bytes)] {
        let position = |bound| self.rows.partition_point(|(of, key, _)| (*of, &**key) < (table, bound));
        self.rows.get(position(from)..position(to)).unwrap_or_default()
    }
}

/// Omits the rows, which hold messages.
impl fmt::Debug for PageRows {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("PageRows").field("id", &self.id).field("first", &self.first).finish_non_exhaustive()
    }
}

/// Supplies the archived pages that a read reaches.
pub trait PageSource: Send + Sync {
    /// Returns the rows of a live page, or `None` if they are unavailable. The caller checks their hash.
    fn page(&self, page: &Page, object: &Object) -> Option<PageRows>;
}

/// Pages that have already been fetched.
#[derive(Clone, Default, Debug)]
pub struct PageSet {
    pages: BTreeMap<PageId, PageRows>,
}

impl PageSet {
    /// Adds a page, replacing one with the same id.
    pub fn insert(&mut self, page: PageRows) {
        self.pages.insert(page.id, page);
    }

    pub fn len(&self) -> usize {
        self.pages.len()
    }

    pub fn is_empty(&self) -> bool {
        self.pages.is_empty()
    }
}

impl PageSource for PageSet {
    fn page(&self, page: &Page, _: &Object) -> Option<PageRows> {
        self.pages.get(&page.id).cloned()
    }
}
