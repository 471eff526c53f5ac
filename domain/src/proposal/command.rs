//! Commands: what a proposer puts into a shard's log. The proposer reads the clock and draws random values beforehand,
//! so that apply is deterministic.

use crate::base::ids::{PersonId, RequestId};
use crate::base::wire::{CodecError, Reader, Write};
use crate::crypto::sealed::{Salt, Sealed};
use crate::limits::{MAX_BATCH_BYTES, MAX_MENTIONED};
use crate::proposal::review::Review;

pub use crate::proposal::action::{Action, FORGET_MARKS, MARK_READ, SET_NOTIFY};

/// A requested change, decided by policy and stamped by the leader.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Command {
    /// The id that the client drew for this request, and repeats with every retry.
    pub request: RequestId,
    /// The person who requests it.
    pub actor: PersonId,
    /// The leader's clock, microseconds UTC.
    pub stamp_us: i64,
    /// The feature level that the proposer knew to be in force.
    pub level: u64,
    /// The rule that permitted it, as the proposer saw the room.
    pub rule: u16,
    /// The version of the rule book that it was judged by; 0 without one.
    pub book: u64,
    /// Drawn by the proposer.
    pub salt: Salt,
    /// Text, name, topic, reason: see [`crate::Content`].
    pub content: Sealed,
    /// What to do.
    pub action: Action,
    /// The members to notify of a mention: those whom the content names, directly or through a group, as the proposer
    /// knew them. [`PersonId::SYSTEM`] stands for everybody. It is not compared when a request is repeated, as groups
    /// change between tries.
    pub mentioned: Vec<PersonId>,
    /// Its relation to the review queue, if any. It is not compared when a request is repeated either.
    pub review: Option<Box<Review>>,
}

/// No command has less bytes in a batch: bits, request id, salt, the action's number and an empty envelope.
pub(crate) const MIN_COMMAND_BYTES: usize = 1 + 16 + 32 + 2 + 2;

/// The bits that say what a command has in common with the one before it in a batch: people send in bursts, to one
/// room, and what leaves together was stamped together.
mod same {
    /// Stamp, level, rule and rule book.
    pub(super) const STAMP: u8 = 1;
    pub(super) const ACTOR: u8 = 1 << 1;
    /// The action's room.
    pub(super) const ROOM: u8 = 1 << 2;
    pub(super) const ALL: u8 = STAMP | ACTOR | ROOM;
    /// Besides: it has people whom it mentions. Since the second feature level.
    pub(super) const MENTIONED: u8 = 1 << 3;
    /// Besides: reviewers have to do with it. Likewise.
    pub(super) const REVIEW: u8 = 1 << 4;
    /// Besides: it was judged by a rule book, whose version follows the rule. Likewise.
    pub(super) const BOOK: u8 = 1 << 6;
}

impl Command {
    /// A bound on the bytes that it takes in a batch.
    pub fn encoded_len(&self) -> usize {
        let review = self.review.as_ref().map_or(0, |review| review.encoded_len());
        141 + self.content.encoded_len() + 16 * self.mentioned.len() + review
    }

    /// What it has in common with the command before it.
    fn same(&self, before: &Self) -> u8 {
        let stamp = |it: &Self| (it.stamp_us, it.level, it.rule, it.book);
        let stamp = stamp(self) == stamp(before);
        let room = self.action.place().is_some_and(|room| before.action.place() == Some(room));
        let bit = |is: bool, bit: u8| if is { bit } else { 0 };
        bit(stamp, same::STAMP) | bit(self.actor == before.actor, same::ACTOR) | bit(room, same::ROOM)
    }

    pub(crate) fn encode(&self, before: Option<&Self>, out: &mut Vec<u8>) {
        let same = before.map_or(0, |before| self.same(before));
        let says_book = self.book != 0 && same & same::STAMP == 0;
        let bit = |is: bool, bit: u8| if is { bit } else { 0 };
        let besides = bit(!self.mentioned.is_empty(), same::MENTIONED) | bit(self.review.is_some(), same::REVIEW);
        out.put_u8(same | besides | bit(says_book, same::BOOK));
        out.put_array(self.request.as_bytes());
        if same & same::ACTOR == 0 {
            out.put_array(self.actor.as_bytes());
        }
        if same & same::STAMP == 0 {
            out.put_i64(self.stamp_us);
            out.put_varint(self.level);
            out.put_varint(u64::from(self.rule));
        }
        if says_book {
            out.put_varint(self.book);
        }
        out.put_array(&self.salt.0);
        self.action.encode_to(same & same::ROOM != 0, out);
        self.content.encode(out);
        if !self.mentioned.is_empty() {
            out.put_varint(self.mentioned.len() as u64);
            self.mentioned.iter().for_each(|person| out.put_array(person.as_bytes()));
        }
        if let Some(review) = &self.review {
            review.encode_to(out);
        }
    }

    pub(crate) fn decode(before: Option<&Self>, r: &mut Reader<'_>) -> Result<Self, CodecError> {
        let bits = r.u8()?;
        let same = bits & !(same::MENTIONED | same::REVIEW | same::BOOK);
        if same > before.map_or(0, |_| same::ALL) {
            return Err(r.malformed());
        }
        let shared = |bit: u8| before.filter(|_| same & bit != 0);
        let request = RequestId::from_bytes(r.array()?);
        let actor = match shared(same::ACTOR) {
            Some(before) => before.actor,
            None => PersonId::from_bytes(r.array()?),
        };
        let (stamp_us, level, rule, book) = match shared(same::STAMP) {
            Some(before) if bits & same::BOOK == 0 => (before.stamp_us, before.level, before.rule, before.book),
            Some(_) => return Err(r.malformed()),
            None => {
                let (stamp_us, level) = (r.i64()?, r.varint()?);
                let rule = u16::try_from(r.varint()?).map_err(|_| r.malformed())?;
                let book = if bits & same::BOOK == 0 {
                    0
                } else {
                    Some(r.varint()?).filter(|it| *it != 0).ok_or(r.malformed())?
                };
                (stamp_us, level, rule, book)
            }
        };
        let salt = Salt(r.array()?);
        let room = match shared(same::ROOM) {
            Some(before) => Some(before.action.place().ok_or(r.malformed())?),
            None => None,
        };
        let action = Action::decode_from(room, r)?;
        let content = Sealed::decode(r)?;
        let mut mentioned = Vec::new();
        if bits & same::MENTIONED != 0 {
            let count = r.count(MAX_MENTIONED)?;
            for _ in 0..count {
                mentioned.push(PersonId::from_bytes(r.array()?));
            }
            if mentioned.is_empty() {
                return Err(r.malformed());
            }
        }
        let review = match bits & same::REVIEW {
            0 => None,
            _ => Some(Box::new(Review::decode_from(r)?)),
        };
        let command = Self { request, actor, stamp_us, level, rule, book, salt, content, action, mentioned, review };
        // There is one way to write it.
        if before.map_or(0, |before| command.same(before)) == same { Ok(command) } else { Err(r.malformed()) }
    }
}

const _: () = assert!(crate::limits::MAX_SEALED_BYTES < MAX_BATCH_BYTES);
