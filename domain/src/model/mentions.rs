//! The index of mentions. It holds only ids, so that mentions are counted without reading contents.
//!
//! [`crate::Table::Mentioned`], person and room: version u8, and of each message that mentions the person, the newest
//! last, its seq, the entry that says so (the message, or an edit), that entry's time, and its author. The system's
//! rows are for messages that mention everybody. [`crate::Table::Mentions`], room and seq of a message: version u8, and
//! the people whom it mentions.

use crate::base::ids::PersonId;
use crate::base::wire::{CodecError, Reader, Write};
use crate::limits::{MAX_MENTIONED, MAX_MENTIONS_KEPT};
use crate::model::field::{Field, coded};
use crate::model::row::Row;

const VERSION: u8 = 1;

/// A message that mentions somebody.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Mention {
    /// The message.
    pub(crate) message: u64,
    /// The entry that says so: the message itself, or an edit of it.
    pub(crate) by: u64,
    /// When, microseconds UTC.
    pub(crate) time_us: i64,
    /// Who.
    pub(crate) author: PersonId,
}

coded! {
    /// A reply in a thread of somebody's. A row of [`crate::Table::Replied`] is a list of these, the newest last.
    #[derive(Copy)]
    #[allow(unreachable_pub, reason = "the macro makes all its structs public")]
    struct InboxReply {
        seq: u64,
        /// The message that began the thread.
        root: u64,
        time_us: i64,
        is_read: bool,
    }
}

impl Row for InboxReply {}

coded! {
    /// A thread that somebody follows. A row of [`crate::Table::Followed`] is a list of these, by ascending time.
    #[derive(Copy)]
    #[allow(unreachable_pub, reason = "the macro makes all its structs public")]
    struct FollowedThread {
        /// The message that began it.
        root: u64,
        /// When it was last replied to, or followed. No two of a row are equal.
        time_us: i64,
    }
}

impl Row for FollowedThread {}

pub(crate) fn encode(mentions: &[Mention]) -> Vec<u8> {
    let mut out = Vec::with_capacity(1 + mentions.len() * 32);
    out.put_u8(VERSION);
    for mention in mentions {
        out.put_varint(mention.message);
        out.put_varint(mention.by);
        out.put_i64(mention.time_us);
        out.put_array(mention.author.as_bytes());
    }
    out
}

pub(crate) fn decode(bytes: &[u8]) -> Result<Vec<Mention>, CodecError> {
    let mut r = Reader::new(bytes, "mentions row");
    r.version(VERSION)?;
    r.items(MAX_MENTIONS_KEPT, |r| {
        let (message, by, time_us) = (r.varint()?, r.varint()?, r.i64()?);
        Ok(Mention { message, by, time_us, author: PersonId::from_bytes(r.array()?) })
    })
}

pub(crate) fn encode_people(people: &[PersonId]) -> Vec<u8> {
    let mut out = Vec::with_capacity(1 + people.len() * 16);
    out.put_u8(VERSION);
    people.iter().for_each(|person| out.put_array(person.as_bytes()));
    out
}

pub(crate) fn decode_people(bytes: &[u8]) -> Result<Vec<PersonId>, CodecError> {
    let mut r = Reader::new(bytes, "mentioned users row");
    r.version(VERSION)?;
    r.items(MAX_MENTIONED, |r| r.array().map(PersonId::from_bytes))
}

/// Reads who follows a thread, which [`encode_people`] wrote. Unlike with mentions, a row may say "nobody".
pub(crate) fn decode_followers(bytes: &[u8]) -> Result<Vec<PersonId>, CodecError> {
    if bytes == [VERSION] { Ok(Vec::new()) } else { decode_people(bytes) }
}
