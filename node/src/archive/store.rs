//! The interface to the stores that hold archived pages. A simulation can replace it.

use std::fmt;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use hansard_domain::ShardId;
use hansard_domain::archive::Location;

/// The location of an encrypted page, and its key.
#[derive(Clone, PartialEq, Eq)]
pub struct PageAddress {
    pub shard: ShardId,
    /// The name of the object that contains the page.
    pub object: String,
    pub offset: u64,
    pub length: u64,
    pub key: [u8; 32],
}

impl PageAddress {
    pub fn new(shard: ShardId, object: &str, location: &Location) -> Self {
        Self { shard, object: object.to_owned(), offset: location.offset, length: location.len, key: location.key.0 }
    }
}

impl fmt::Debug for PageAddress {
    /// Leaves out the key, which must not outlive an erasure in a log file.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { object, offset, length, .. } = self;
        write!(f, "{length} bytes at {offset} in {object}")
    }
}

/// Why no store could provide a page. The text is for operators, and may name the stores.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct FetchError(pub String);

/// Read access to archived history. Every call must end within a time limit.
pub trait HistoryStore: fmt::Debug + Send + Sync {
    /// Returns a page's encoded rows, decrypted and decompressed.
    fn fetch<'a>(&'a self, page: &'a PageAddress) -> BoxFuture<'a, Result<Bytes, FetchError>>;

    /// Checks that `site` has stores, and that `object` can be read from one of them. This needs no key. An empty
    /// `site` means the common stores. With an empty `object`, no store is contacted.
    fn check<'a>(&'a self, site: &'a str, object: &'a str) -> BoxFuture<'a, Result<(), FetchError>>;
}
