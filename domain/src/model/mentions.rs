//! The index of mentions. It holds only ids, so that mentions can be counted without reading content.
//!
//! [`crate::Table::Mentioned`] is keyed by user and room. Its value is version u8, then for each message that mentions
//! the user, oldest first: its seq, the seq of the mentioning entry (the message or an edit), that entry's time, and
//! its author. The system user's rows hold messages that mention the entire room.
//!
//! [`crate::Table::Mentions`] is keyed by room and message seq. Its value is version u8 and the mentioned users.

use crate::base::ids::PersonId;
use crate::base::wire::{CodecError, Reader, Write};
use crate::limits::{MAX_MENTIONED, MAX_MENTIONS_KEPT, MAX_THREAD_FOLLOWERS};
use crate::model::field::{Field, coded};
use crate::model::row::Row;

const VERSION: u8 = 1;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Mention {
    /// The message's seq.
    pub(crate) message: u64,
    /// The seq of the entry that added the mention: the message itself, or an edit.
    pub(crate) by: u64,
    /// The time of the mentioning entry, in microseconds UTC.
    pub(crate) time_us: i64,
    pub(crate) author: PersonId,
}

coded! {
    /// A reply in a user's inbox. A row of [`crate::Table::Replied`] is a list of these, oldest first.
    #[derive(Copy)]
    #[allow(unreachable_pub, reason = "the macro makes all its structs public")]
    struct InboxReply {
        seq: u64,
        /// The seq of the thread's first message.
        root: u64,
        time_us: i64,
        is_read: bool,
    }
}

impl Row for InboxReply {}

coded! {
    /// A thread that a user follows. A row of [`crate::Table::Followed`] is a list of these, oldest first.
    #[derive(Copy)]
    #[allow(unreachable_pub, reason = "the macro makes all its structs public")]
    struct FollowedThread {
        /// The seq of the thread's first message.
        root: u64,
        /// When the thread last got a reply or was followed. Unique within a row.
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
    decode_up_to(bytes, MAX_MENTIONED)
}

fn decode_up_to(bytes: &[u8], limit: usize) -> Result<Vec<PersonId>, CodecError> {
    let mut r = Reader::new(bytes, "mentioned users row");
    r.version(VERSION)?;
    r.items(limit, |r| r.array().map(PersonId::from_bytes))
}

/// Decodes a thread's followers, as written by [`encode_people`]. Unlike a list of mentions, the list may be empty.
pub(crate) fn decode_followers(bytes: &[u8]) -> Result<Vec<PersonId>, CodecError> {
    if bytes == [VERSION] { Ok(Vec::new()) } else { decode_up_to(bytes, MAX_THREAD_FOLLOWERS) }
}
