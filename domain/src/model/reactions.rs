//! The reactions to a message: a count for each kind of reaction, and the kinds that each user chose.
//!
//! [`crate::Table::Reaction`] is keyed by room and message seq. Its value is version u8, then for each kind: the seq of
//! the entry that first used it, the number of users, and that entry's content.
//!
//! [`crate::Table::Reacted`] is keyed by room, user and message seq. Its value is version u8 and the user's kinds,
//! identified by those first seqs.

use crate::base::wire::{CodecError, Reader, Write};
use crate::crypto::envelope::Envelope;
use crate::limits::MAX_REACTION_KINDS;

const VERSION: u8 = 1;

/// One distinct reaction to a message.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct ReactionKind {
    /// The seq of the entry that first used the reaction. It identifies the reaction in [`crate::Table::Reacted`].
    pub(crate) first: u64,
    /// The number of users with this reaction. Never 0.
    pub(crate) count: u64,
    /// The reaction itself, which is stored and erased like other content.
    pub(crate) content: Envelope,
}

pub(crate) fn encode_kinds(kinds: &[ReactionKind]) -> Vec<u8> {
    let mut out = vec![VERSION];
    for kind in kinds {
        out.put_varint(kind.first);
        out.put_varint(kind.count);
        kind.content.encode(&mut out);
    }
    out
}

pub(crate) fn decode_kinds(bytes: &[u8]) -> Result<Vec<ReactionKind>, CodecError> {
    let mut r = Reader::new(bytes, "reaction row");
    r.version(VERSION)?;
    r.items(MAX_REACTION_KINDS, |r| {
        Ok(ReactionKind { first: r.varint()?, count: r.varint()?, content: Envelope::decode(r)? })
    })
}

pub(crate) fn encode_own(kinds: &[u64]) -> Vec<u8> {
    let mut out = vec![VERSION];
    kinds.iter().for_each(|first| out.put_varint(*first));
    out
}

pub(crate) fn decode_own(bytes: &[u8]) -> Result<Vec<u64>, CodecError> {
    let mut r = Reader::new(bytes, "reacted row");
    r.version(VERSION)?;
    r.items(MAX_REACTION_KINDS, Reader::varint)
}
