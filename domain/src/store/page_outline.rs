//! What unread counts and later edits need to know about the entries of a room page. It ends the `Page` row, so that
//! they fetch no page.
//!
//! The encoding is the number of authors as a varint, their tags, one bit for each possible code that says whether the
//! page uses it, and then each entry's position among the used codes, in as few bits as possible.

use std::collections::BTreeSet;

use crate::base::ids::PersonId;
use crate::base::wire::{CodecError, Reader, Write};
use crate::crypto::hash::sha256;

/// The length of an author's tag. Two users have the same tag with a probability of one in four thousand million.
const TAG_BYTES: usize = 4;

/// An entry that is not a message has the code 0, or 1 if it is hidden.
const HIDDEN_MESSAGE: usize = 2;
/// A shown message has this code, plus 1 if it is only in its thread, plus twice its author's number, counted from 1.
const SHOWN: usize = 3;

/// How an entry counts towards unread messages.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Counted {
    /// An imported entry, or an entry of another kind.
    NoMessage { is_hidden: bool },
    /// A message that was deleted or erased.
    Hidden,
    /// `author` may be left out if their read mark covers the message, because a mark never moves back.
    Shown { author: Option<AuthorTag>, is_only_in_thread: bool },
}

impl Counted {
    pub(crate) fn is_message(self) -> bool {
        !matches!(self, Self::NoMessage { .. })
    }

    pub(crate) fn is_hidden(self) -> bool {
        matches!(self, Self::NoMessage { is_hidden: true } | Self::Hidden)
    }
}

/// The start of the hash of a user's id.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct AuthorTag([u8; TAG_BYTES]);

impl AuthorTag {
    pub(crate) fn of(user: PersonId) -> Self {
        let hash = sha256(user.as_bytes());
        Self(std::array::from_fn(|at| hash[at]))
    }
}

/// Writes the outline of consecutive entries.
pub(crate) fn encode_to(entries: &[Counted], out: &mut Vec<u8>) {
    let author_of = |entry: &Counted| if let Counted::Shown { author, .. } = entry { *author } else { None };
    let authors = distinct(entries.iter().filter_map(author_of));
    let codes = entries.iter().map(|entry| match *entry {
        Counted::NoMessage { is_hidden } => is_hidden.into(),
        Counted::Hidden => HIDDEN_MESSAGE,
        Counted::Shown { author, is_only_in_thread } => {
            let number = author.map_or(0, |author| authors.partition_point(|other| *other <= author));
            SHOWN + 2 * number + usize::from(is_only_in_thread)
        }
    });
    let used = distinct(codes.clone());
    out.put_varint(authors.len() as u64);
    authors.iter().for_each(|author| out.put_array(&author.0));
    put_packed(out, 1, (0..code_count(authors.len())).map(|code| used.binary_search(&code).is_ok().into()));
    put_packed(out, position_bits(used.len()), codes.map(|code| used.partition_point(|other| *other < code)));
}

/// Reads the outline of `count` entries.
pub(crate) fn read(r: &mut Reader<'_>, count: u64) -> Result<Vec<Counted>, CodecError> {
    let encoded = r.rest();
    let count = usize::try_from(count).ok().filter(|count| *count <= 8 * encoded.len()).ok_or(r.malformed())?;
    let authors = (0..r.count(count)?).map(|_| r.array().map(AuthorTag)).collect::<Result<Vec<_>, _>>()?;
    let entry_of = |code| match code {
        ..HIDDEN_MESSAGE => Counted::NoMessage { is_hidden: code == 1 },
        HIDDEN_MESSAGE => Counted::Hidden,
        _ => Counted::Shown {
            author: ((code - SHOWN) / 2).checked_sub(1).map(|at: usize| authors[at]),
            is_only_in_thread: (code - SHOWN) % 2 == 1,
        },
    };
    let is_used = read_packed(r, 1, code_count(authors.len()))?.enumerate();
    let used: Vec<_> = is_used.filter(|(_, bit)| *bit == 1).map(|(code, _)| entry_of(code)).collect();
    let (mut entries, mut canonical) = (Vec::with_capacity(count), Vec::new());
    for position in read_packed(r, position_bits(used.len()), count)? {
        entries.push(*used.get(position).ok_or(r.malformed())?);
    }
    encode_to(&entries, &mut canonical);
    if encoded.starts_with(&canonical) { Ok(entries) } else { Err(r.malformed()) }
}

fn distinct<T: Ord>(items: impl Iterator<Item = T>) -> Vec<T> {
    let mut set = BTreeSet::new();
    set.extend(items);
    set.into_iter().collect()
}

fn code_count(authors: usize) -> usize {
    SHOWN + 2 * (authors + 1)
}

fn position_bits(used_codes: usize) -> usize {
    (used_codes.max(2) - 1).ilog2() as usize + 1
}

/// Writes numbers of `width` bits each, lowest bit first, and fills the last byte with zeros.
fn put_packed(out: &mut Vec<u8>, width: usize, numbers: impl Iterator<Item = usize>) {
    for (at, is_set) in numbers.flat_map(|number| (0..width).map(move |bit| (number >> bit) & 1 == 1)).enumerate() {
        out.extend((at % 8 == 0).then_some(0));
        *out.last_mut().expect("a byte was added") |= u8::from(is_set) << (at % 8);
    }
}

fn read_packed<'a>(
    r: &mut Reader<'a>,
    width: usize,
    count: usize,
) -> Result<impl Iterator<Item = usize> + use<'a>, CodecError> {
    let bytes = r.take((count * width).div_ceil(8))?;
    let bit_at = move |at: usize| usize::from((bytes[at / 8] >> (at % 8)) & 1);
    Ok((0..count).map(move |at| (0..width).map(|bit| bit_at(at * width + bit) << bit).sum()))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn outline_round_trips(dice in prop::collection::vec((0..4u8, any::<u8>(), any::<bool>()), 1..300)) {
            let entry = |(kind, author, is_only_in_thread)| match kind {
                0 => Counted::NoMessage { is_hidden: author % 2 == 0 },
                1 => Counted::Hidden,
                _ => Counted::Shown { author: (kind == 2).then_some(AuthorTag([author; TAG_BYTES])), is_only_in_thread },
            };
            let (entries, mut out) = (Vec::from_iter(dice.into_iter().map(entry)), Vec::new());
            encode_to(&entries, &mut out);
            let mut r = Reader::new(&out, "outline");
            prop_assert_eq!(read(&mut r, entries.len() as u64), Ok(entries));
            prop_assert_eq!(r.end(), Ok(()));
        }
    }
}
