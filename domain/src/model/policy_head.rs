//! The row that records the active policy version. `meta` and each room shard have one.

use crate::base::wire::{CodecError, Reader, Write};

/// The key of the head row. Policies are keyed by their versions, which start at 1.
pub(crate) const HEAD: [u8; 8] = [0; 8];

const VERSION: u8 = 1;
/// The row version that includes the progress of the contact index.
const INDEXED_VERSION: u8 = 2;

/// The contacts that are indexed by user and by expiry time.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Indexed {
    /// Contacts older than the index are covered up to this key. All newer contacts are covered.
    UpTo(Option<[u8; 32]>),
    All,
}

impl Default for Indexed {
    fn default() -> Self {
        Self::UpTo(None)
    }
}

/// The active policy version, and related counters. A room shard stores only the version that it enforces.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct BookHead {
    /// The version of the active policy, or 0 if there is none.
    pub(crate) in_force: u64,
    /// The newest proposed version.
    pub(crate) last: u64,
    /// The number of the newest contact request.
    pub(crate) last_ask: u64,
    /// The number of pending contact requests.
    pub(crate) open_asks: u64,
    pub(crate) contacts: Indexed,
}

impl BookHead {
    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut out = vec![if self.contacts == Indexed::default() { VERSION } else { INDEXED_VERSION }];
        [self.in_force, self.last, self.last_ask, self.open_asks].into_iter().for_each(|number| out.put_varint(number));
        if let Indexed::UpTo(Some(last)) = &self.contacts {
            out.put_array(last);
        }
        out
    }

    pub(crate) fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let r = &mut Reader::new(bytes, "active policy row");
        let indexed = bytes.first() == Some(&INDEXED_VERSION);
        r.version(if indexed { INDEXED_VERSION } else { VERSION })?;
        let (in_force, last, last_ask, open_asks) = (r.varint()?, r.varint()?, r.varint()?, r.varint()?);
        let contacts = match (indexed, r.rest().is_empty()) {
            (false, _) => Indexed::default(),
            (true, true) => Indexed::All,
            (true, false) => Indexed::UpTo(Some(r.array()?)),
        };
        r.end()?;
        Ok(Self { in_force, last, last_ask, open_asks, contacts })
    }
}
