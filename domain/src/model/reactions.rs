//! The reactions to a message: a count for each kind of reaction, and for each person the kinds that they chose.
//!
//! [`crate::Table::Reaction`], room and seq of the message: version u8, and of each kind the seq of the entry that
//! brought it, the number of people, and the content of that entry. [`crate::Table::Reacted`], room, person and seq of
//! the message: version u8, and the kinds of one person by those seqs.

use crate::base::wire::{CodecError, Reader, Write};
use crate::crypto::sealed::Sealed;
use crate::limits::MAX_REACTION_KINDS;

const VERSION: u8 = 1;

/// What some people have reacted with.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct ReactionKind {
    /// The entry that brought it: its name in the rows of people.
    pub(crate) first: u64,
    /// People who react with it; never 0.
    pub(crate) count: u64,
    /// As content: it goes where content goes.
    pub(crate) content: Sealed,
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
        Ok(ReactionKind { first: r.varint()?, count: r.varint()?, content: Sealed::decode(r)? })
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
