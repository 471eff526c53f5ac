//! The row that says which version of the rule book is in force. `meta` has one, and so has each room shard.

use crate::base::wire::{CodecError, Reader, Write};

/// The key of the row that says what is in force; books have their versions, from 1 on.
pub(crate) const HEAD: [u8; 8] = [0; 8];

const VERSION: u8 = 1;
/// Of the row that says what is in force, where contacts are found by their people.
const INDEXED_VERSION: u8 = 2;

/// Which contacts are found by their people, and by when they end.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Indexed {
    /// Of those of before the index the ones up to this key, and all that came after it.
    UpTo(Option<[u8; 32]>),
    /// All.
    All,
}

impl Default for Indexed {
    fn default() -> Self {
        Self::UpTo(None)
    }
}

/// What is in force. In a shard of rooms: by which version it goes.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct BookHead {
    /// The book in force; 0 if there is none.
    pub(crate) in_force: u64,
    /// The newest that was proposed.
    pub(crate) last: u64,
    /// The newest question for a contact.
    pub(crate) last_ask: u64,
    /// Questions that wait.
    pub(crate) open_asks: u64,
    /// See [`Indexed`].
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
