//! The stored form of a room's entry: the header fields, the salt, the content, and the content's state.

use bytes::Bytes;

use crate::audit_log::record::Header;
use crate::base::bug::{self, Bug};
use crate::base::ids::{PersonId, RequestId, RoomId, ShardId};
use crate::base::kind::Kind;
use crate::base::wire::{CodecError, Reader, Write};
use crate::crypto::envelope::{Body, Commitment, Envelope, Salt};
use crate::model::content::Content;
use crate::model::entry::{Entry, GapReason};
use crate::model::file::FileStates;
use crate::model::room::{Role, Visibility};
use crate::proposal::command::Command;
use crate::rules::authorize::Target;
use crate::rules::rule_id::RuleId;

/// The maximum size of an encoded entry's fixed fields: kind, flags, state, time, actor and request id.
const FIXED_BYTES: usize = 2 + 1 + 1 + 8 + 16 + 16;
/// Flags for an entry whose time or actor differs from the block's [`Common`] fields.
const OWN_TIME: u8 = 1 << 5;
const OWN_ACTOR: u8 = 1 << 6;
/// The flag for an entry that stores the scan states of its files.
const FILES: u8 = 1 << 7;

/// The fields that a block stores once, because most of its entries share them. A batch has one timestamp, and often
/// only one author in a room.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Common {
    time_us: i64,
    actor: PersonId,
}

impl Common {
    pub(crate) const BYTES: usize = 8 + 16;

    pub(crate) fn of(row: &EventRow) -> Self {
        Self { time_us: row.time_us, actor: row.actor }
    }

    pub(crate) fn encode_to(&self, out: &mut Vec<u8>) {
        out.put_i64(self.time_us);
        out.put_array(self.actor.as_bytes());
    }

    pub(crate) fn decode(r: &mut Reader<'_>) -> Result<Self, CodecError> {
        Ok(Self { time_us: r.i64()?, actor: PersonId::from_bytes(r.array()?) })
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ContentState {
    /// The content is shown as written.
    Shown,
    /// The content was edited. The row keeps the original text.
    Edited,
    /// The message was deleted, which hides it and its edits. The rows keep the texts.
    Redacted,
    /// The content was erased for a legal reason.
    Erased,
    /// The content was erased because its retention period ended.
    Expired,
}

impl ContentState {
    pub(crate) const fn from_number(number: u8) -> Option<Self> {
        match number {
            0 => Some(Self::Shown),
            1 => Some(Self::Edited),
            2 => Some(Self::Redacted),
            3 => Some(Self::Erased),
            4 => Some(Self::Expired),
            _ => None,
        }
    }

    /// Whether the content and its edits are hidden from members.
    pub const fn is_hidden(self) -> bool {
        matches!(self, Self::Redacted | Self::Erased | Self::Expired)
    }

    /// Returns the reason if members see a gap instead of the entry.
    pub const fn gap(self) -> Option<GapReason> {
        match self {
            Self::Erased => Some(GapReason::Erased),
            Self::Expired => Some(GapReason::Retention),
            Self::Shown | Self::Edited | Self::Redacted => None,
        }
    }
}

/// One entry of a room. A row of [`crate::Table::Event`] holds several entries.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct EventRow {
    /// The entry's index in the shard's audit log.
    pub index: u64,
    /// The entry's time, in microseconds UTC.
    pub time_us: i64,
    pub kind: Kind,
    pub actor: PersonId,
    pub request: RequestId,
    /// The feature level at which the command was proposed.
    pub level: u64,
    /// The id of the authorisation rule that allowed the command.
    pub rule: u16,
    /// The user that the entry refers to.
    pub person: Option<PersonId>,
    /// The seq that the entry refers to.
    pub target: Option<u64>,
    /// The role that the entry assigns.
    pub role: Option<Role>,
    /// The room visibility that the entry sets.
    pub visibility: Option<Visibility>,
    /// The number of messages in the room up to and including this entry, without imported ones. An unread count is the
    /// difference between two such numbers.
    pub messages: u64,
    /// The seq of the entry's latest edit or deletion, or 0 if there is none.
    pub changed_by: u64,
    pub state: ContentState,
    pub files: FileStates,
    pub body: Body,
}

impl EventRow {
    /// Returns the content commitment in the entry's Merkle leaf.
    pub fn commitment(&self) -> Commitment {
        self.body.commitment()
    }

    /// Whether the command has the same content as this entry. Always true after an erasure, since the salt is gone and
    /// only the request id can be compared.
    pub(crate) fn has_content(&self, command: &Command) -> bool {
        match &self.body {
            Body::Kept { salt, .. } => salt.commit(&command.content.bytes) == self.commitment(),
            Body::Erased(_) => true,
        }
    }

    /// Whether the entry's text was recovered after a failover.
    pub(crate) fn is_recovered(&self) -> bool {
        let Body::Kept { content, .. } = &self.body else { return false };
        Content::decode(&content.open()).is_ok_and(|content| content.recovered.is_some())
    }

    /// Whether the entry is imported history, which Hansard did not witness.
    pub fn is_imported(&self) -> bool {
        self.rule == RuleId::OperatorsImport.number()
    }

    /// Returns the time that an imported entry claims, if its content has one, and otherwise the entry's own time.
    pub fn original_time_us(&self) -> i64 {
        let written_us = match &self.body {
            Body::Kept { content, .. } if self.is_imported() => {
                Content::decode(&content.open()).ok().and_then(|content| content.written_us())
            }
            _ => None,
        };
        written_us.unwrap_or(self.time_us)
    }

    /// Builds the entry's header in the audit log of `shard`.
    pub fn header(&self, shard: ShardId, room: RoomId, seq: u64) -> Header {
        Header {
            level: self.level,
            rule: self.rule,
            room: Some(room),
            seq: Some(seq),
            person: self.person,
            target: self.target,
            role: self.role,
            visibility: self.visibility,
            ..Header::new(shard, self.index, self.time_us, self.kind, self.actor, self.request)
        }
    }

    fn is_redacted(&self) -> bool {
        self.state.is_hidden() && !bug::is(Bug::RedactedStillShown)
    }

    /// Returns the entry as members see it. If `hidden` is set, the content is left out.
    pub fn entry(&self, seq: u64, hidden: bool) -> Entry {
        self.unconcealed(seq, hidden).for_members()
    }

    /// Like [`Self::entry`], but also shows the kinds that are concealed from members, such as scheduled messages. For
    /// auditors and the author.
    pub(crate) fn unconcealed(&self, seq: u64, hidden: bool) -> Entry {
        let content = match &self.body {
            Body::Kept { content, .. } if !hidden && !self.is_redacted() => content.open(),
            _ => Bytes::new(),
        };
        Entry {
            seq,
            time_us: self.time_us,
            kind: self.kind,
            actor: self.actor,
            person: self.person,
            target: self.target,
            role: self.role,
            visibility: self.visibility.map(Visibility::for_clients),
            content,
            changed_by: self.changed_by,
            files: self.files,
        }
    }

    /// Returns an upper bound on the encoded size.
    pub(crate) fn max_encoded_len(&self) -> usize {
        let body = match &self.body {
            Body::Kept { content, .. } => content.encoded_len(),
            Body::Erased(_) => 0,
        };
        FIXED_BYTES + 5 * 10 + 5 + 16 + 10 + 1 + 1 + 32 + body
    }

    /// Appends the encoded entry, without the fields that equal those in `common`.
    pub(crate) fn encode_to(&self, common: &Common, out: &mut Vec<u8>) {
        let own_time = if self.time_us == common.time_us { 0 } else { OWN_TIME };
        let own_actor = if self.actor == common.actor { 0 } else { OWN_ACTOR };
        let [high, low] = self.kind.number().to_be_bytes();
        let files = if self.files == FileStates::default() { 0 } else { FILES };
        out.put_array(&[high, low, self.bits() | own_time | own_actor | files, self.state as u8]);
        if own_time != 0 {
            out.put_i64(self.time_us);
        }
        if own_actor != 0 {
            out.put_array(self.actor.as_bytes());
        }
        out.put_array(self.request.as_bytes());
        for number in [self.index, self.level, u64::from(self.rule), self.messages, self.changed_by] {
            out.put_varint(number);
        }
        if let Some(person) = &self.person {
            out.put_array(person.as_bytes());
        }
        if let Some(target) = self.target {
            out.put_varint(target);
        }
        if let Some(role) = self.role {
            out.put_u8(role.number());
        }
        if let Some(visibility) = self.visibility {
            out.put_u8(visibility.number());
        }
        if files != 0 {
            out.put_varint(self.files.number().into());
        }
        match &self.body {
            Body::Kept { salt, content } => {
                out.put_array(&salt.0);
                content.encode(out);
            }
            Body::Erased(commitment) => out.put_array(&commitment.0),
        }
    }

    fn bits(&self) -> u8 {
        u8::from(self.person.is_some())
            | u8::from(self.target.is_some()) << 1
            | u8::from(self.role.is_some()) << 2
            | u8::from(self.visibility.is_some()) << 3
            | u8::from(matches!(self.body, Body::Erased(_))) << 4
    }

    /// Decodes one entry of a block. The content shares the `bytes` buffer.
    pub(crate) fn decode(common: &Common, bytes: &Bytes) -> Result<Self, CodecError> {
        let mut r = Reader::sharing(bytes, "entry");
        let row = Self::read(common, &mut r, |r, is_erased| {
            Ok(match is_erased {
                true => Body::Erased(Commitment(r.array()?)),
                false => Body::Kept { salt: Salt(r.array()?), content: Envelope::decode(r)? },
            })
        })?;
        r.end()?;
        Ok(row)
    }

    /// Returns the offset of the salt in an encoded entry, or `None` if the entry was erased. Only the content follows
    /// the salt.
    pub(crate) fn salt_offset(common: &Common, bytes: &[u8]) -> Result<Option<usize>, CodecError> {
        let mut offset = None;
        Self::read(common, &mut Reader::new(bytes, "entry"), |r, is_erased| {
            offset = (!is_erased).then(|| bytes.len() - r.rest().len());
            Ok(Body::Erased(Commitment::default()))
        })?;
        Ok(offset)
    }

    /// Reads the fields before the body, then calls `body` to read the rest. Its second argument is true if the body
    /// was erased.
    #[inline]
    fn read(
        common: &Common,
        r: &mut Reader<'_>,
        body: impl FnOnce(&mut Reader<'_>, bool) -> Result<Body, CodecError>,
    ) -> Result<Self, CodecError> {
        let kind = Kind::from_number(r.u16()?).ok_or(r.malformed())?;
        let bits = r.u8()?;
        let state = ContentState::from_number(r.u8()?).ok_or(r.malformed())?;
        let time_us = if bits & OWN_TIME != 0 { r.i64()? } else { common.time_us };
        let actor = if bits & OWN_ACTOR != 0 { PersonId::from_bytes(r.array()?) } else { common.actor };
        let request = RequestId::from_bytes(r.array()?);
        let (index, level) = (r.varint()?, r.varint()?);
        let rule = u16::try_from(r.varint()?).map_err(|_| r.malformed())?;
        let (messages, changed_by) = (r.varint()?, r.varint()?);
        let has = |bit: u32| bits & (1 << bit) != 0;
        let person = if has(0) { Some(PersonId::from_bytes(r.array()?)) } else { None };
        let target = if has(1) { Some(r.varint()?) } else { None };
        let role = if has(2) { Some(Role::from_number(r.u8()?).ok_or(r.malformed())?) } else { None };
        let visibility = if has(3) { Some(Visibility::from_number(r.u8()?).ok_or(r.malformed())?) } else { None };
        let files = match bits & FILES {
            0 => FileStates::default(),
            _ => {
                let states = FileStates::from_number(r.varint()?).filter(|states| *states != FileStates::default());
                states.ok_or(r.malformed())?
            }
        };
        let body = body(r, has(4))?;
        Ok(Self {
            index,
            time_us,
            kind,
            actor,
            request,
            level,
            rule,
            person,
            target,
            role,
            visibility,
            messages,
            changed_by,
            state,
            files,
            body,
        })
    }
}

/// Returns the facts that authorisation needs about the entry that an action targets.
pub(crate) fn target_of(row: &EventRow) -> Target {
    Target { author: row.actor, kind: row.kind, redacted: row.state.is_hidden() }
}
