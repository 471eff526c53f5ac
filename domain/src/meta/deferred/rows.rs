//! The rows of commands that are deferred until `meta` is reachable, and their encoding as the content of a shard
//! command.

use std::fmt::Write as _;

use crate::base::ids::{PersonId, RequestId};
use crate::base::kind::Kind;
use crate::base::wire::{CodecError, Reader, Write};
use crate::level::UNLIMITED_REVOCATIONS;
use crate::limits::MAX_TEXT_BYTES;
use crate::meta::command::MetaAction;
use crate::model::content::Content;
use crate::model::field::Field;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

/// The maximum number of deferred commands in one shard. Routers receive all deferred revocations in a single message.
pub const MAX_DEFERRED: u64 = 8_192;

/// The number of sign-outs that a shard can defer in addition, from feature level 4. Each ends a different credential,
/// so one user cannot use them up. The limit bounds the first message with revocations that a router receives:
/// about 2 MB for this many sign-outs.
pub(super) const MAX_DEFERRED_SIGN_OUTS: u64 = 50_000;

const VERSION: u8 = 1;

/// A command that is deferred until `meta` is reachable.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Deferred {
    /// The index of the command's entry in the shard's audit log.
    pub index: u64,
    /// The entry's timestamp, in microseconds UTC.
    pub time_us: i64,
    pub actor: PersonId,
    pub request: RequestId,
    /// The number of the rule that permitted the command.
    pub rule: u16,
    /// The user whose tokens or session the command affects. It is unknown for an identity provider's token.
    pub holder: Option<PersonId>,
    /// The holder's epoch in `meta`, as the office knew it.
    pub epoch: u64,
    /// A fingerprint of the holder's credentials: see [`Deferred::is_sign_in_valid`].
    pub fingerprint: u64,
    pub action: MetaAction,
}

/// The number of deferred commands in a shard, and when it last changed.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub struct DeferredHead {
    pub count: u64,
    /// The timestamp of the last change, in microseconds UTC, or 0 if no command was ever deferred.
    pub changed_us: i64,
}

/// Returns how many commands of all kinds a shard can defer at a feature level.
pub(crate) const fn capacity(level: u64) -> u64 {
    if level >= UNLIMITED_REVOCATIONS { MAX_DEFERRED + MAX_DEFERRED_SIGN_OUTS } else { MAX_DEFERRED }
}

pub(crate) fn key(index: u64) -> [u8; 8] {
    index.to_be_bytes()
}

pub fn head<R: Rows>(rows: &R) -> Result<DeferredHead, R::Error> {
    let row = rows.get(Table::DeferredHead, keys::SINGLE)?;
    Ok(row.map(|row| expect_intact(DeferredHead::decode(&row), Table::DeferredHead)).unwrap_or_default())
}

/// Returns all deferred commands, the oldest first.
pub fn all<R: Rows>(rows: &R) -> Result<Vec<Deferred>, R::Error> {
    starting_at(rows, 0)
}

/// Returns the deferred commands from the audit log index `from` onwards, the oldest first.
pub(super) fn starting_at<R: Rows>(rows: &R, from: u64) -> Result<Vec<Deferred>, R::Error> {
    let mut found = Vec::new();
    rows.scan(Table::Deferred, &key(from), &keys::end_of(&[]), false, &mut |_, row| {
        found.push(expect_intact(Deferred::decode(row), Table::Deferred));
        true
    })?;
    Ok(found)
}

/// Encodes a `meta` action as the content of a shard command. Content is text, so the bytes are written in hex.
pub(super) fn content_of(action: &MetaAction) -> Content {
    let mut digits = String::new();
    for byte in action.content() {
        write!(digits, "{byte:02x}").expect("writing to a string cannot fail");
    }
    Content::text(digits)
}

/// Decodes the output of [`content_of`] for an action of this kind.
pub(crate) fn read_content(kind: u16, content: &[u8]) -> Option<MetaAction> {
    let pairs = Content::text_in(content)?.as_bytes().chunks(2);
    let bytes: Option<Vec<u8>> = pairs.map(|pair| u8::from_str_radix(str::from_utf8(pair).ok()?, 16).ok()).collect();
    MetaAction::of_entry(Kind::from_number(kind)?, &bytes?).ok()
}

impl Deferred {
    pub fn encode(&self) -> Vec<u8> {
        let mut out = vec![VERSION];
        out.put_varint(self.index);
        out.put_i64(self.time_us);
        out.put_array(self.actor.as_bytes());
        out.put_array(self.request.as_bytes());
        out.put_u16(self.rule);
        self.holder.put(&mut out);
        out.put_varint(self.epoch);
        out.put_u64(self.fingerprint);
        out.put_u16(self.action.kind().number());
        out.put_blob(&self.action.content());
        out
    }

    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let mut r = Reader::new(bytes, "deferred command");
        r.version(VERSION)?;
        let (index, time_us) = (r.varint()?, r.i64()?);
        let (actor, request) = (PersonId::from_bytes(r.array()?), RequestId::from_bytes(r.array()?));
        let (rule, holder, epoch, fingerprint) = (r.u16()?, Field::read(&mut r)?, r.varint()?, r.u64()?);
        let kind = Kind::from_number(r.u16()?).ok_or(r.malformed())?;
        let action = MetaAction::of_entry(kind, &r.blob(MAX_TEXT_BYTES)?)?;
        r.end()?;
        Ok(Self { index, time_us, actor, request, rule, holder, epoch, fingerprint, action })
    }
}

impl DeferredHead {
    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut out = vec![VERSION];
        out.put_varint(self.count);
        out.put_i64(self.changed_us);
        out
    }

    pub(crate) fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let mut r = Reader::new(bytes, "deferred command count");
        r.version(VERSION)?;
        let head = Self { count: r.varint()?, changed_us: r.i64()? };
        r.end()?;
        Ok(head)
    }
}
