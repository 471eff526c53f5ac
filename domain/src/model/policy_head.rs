//! The row that records the active policy version. `meta` and each room shard have one.

use crate::base::wire::{CodecError, Reader, Write};

/// The key of the head row. Policies are keyed by their versions, which start at 1.
pub(crate) const HEAD: [u8; 8] = [0; 8];

const VERSION: u8 = 1;
/// The row version that includes the progress of the contact index.
const INDEXED_VERSION: u8 = 2;

/// How much of the contacts table the indexes by user and by expiry time cover.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum IndexedContacts {
    /// Contacts older than the index are covered up to this key. All newer contacts are covered.
    UpTo(Option<[u8; 32]>),
    All,
}

impl Default for IndexedContacts {
    fn default() -> Self {
        Self::UpTo(None)
    }
}

/// The active policy version, and related counters. A room shard stores only the version that it enforces.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct PolicyHead {
    /// The version of the active policy, or 0 if there is none.
    pub(crate) active: u64,
    /// The newest proposed version.
    pub(crate) last: u64,
    /// The number of the newest contact request.
    pub(crate) last_request: u64,
    /// The number of pending contact requests.
    pub(crate) open_requests: u64,
    pub(crate) contacts: IndexedContacts,
}

impl PolicyHead {
    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut out = vec![if self.contacts == IndexedContacts::default() { VERSION } else { INDEXED_VERSION }];
        [self.active, self.last, self.last_request, self.open_requests]
            .into_iter()
            .for_each(|number| out.put_varint(number));
        if let IndexedContacts::UpTo(Some(last)) = &self.contacts {
            out.put_array(last);
        }
        out
    }

    pub(crate) fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let r = &mut Reader::new(bytes, "active policy row");
        let indexed = bytes.first() == Some(&INDEXED_VERSION);
        r.version(if indexed { INDEXED_VERSION } else { VERSION })?;
        let (active, last, last_request, open_requests) = (r.varint()?, r.varint()?, r.varint()?, r.varint()?);
        let contacts = match (indexed, r.rest().is_empty()) {
            (false, _) => IndexedContacts::default(),
            (true, true) => IndexedContacts::All,
            (true, false) => IndexedContacts::UpTo(Some(r.array()?)),
        };
        r.end()?;
        Ok(Self { active, last, last_request, open_requests, contacts })
    }
}
