//! An entry of a room as it is stored: the header's fields, the salt, the content, and the content's state.

use bytes::Bytes;

use crate::audit_log::record::Header;
use crate::base::bug::{self, Bug};
use crate::base::ids::{PersonId, RequestId, RoomId, ShardId};
use crate::base::kind::Kind;
use crate::base::wire::{CodecError, Reader, Write};
use crate::crypto::sealed::{Body, Commitment, Salt, Sealed};
use crate::model::content::Content;
use crate::model::entry::{Entry, GapReason};
use crate::model::file::FileStates;
use crate::model::room::{Role, Visibility};
use crate::proposal::command::Command;
use crate::rules::authorize::Target;

/// Of an encoded entry, at most: kind, bits, state, time, actor, request.
const FIXED_BYTES: usize = 2 + 1 + 1 + 8 + 16 + 16;
/// The bits that say what of [`Common`] an entry does not have.
const OWN_TIME: u8 = 1 << 5;
const OWN_ACTOR: u8 = 1 << 6;
/// Something is known of its files.
const FILES: u8 = 1 << 7;

/// What a block's entries mostly have in common, so that it is stored once: a batch has one time, and often one speaker
/// in a room.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Common {
    time_us: i64,
    actor: PersonId,
}

impl Common {
    /// Bytes of it.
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

/// What became of an entry's content.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ContentState {
    /// It is shown as it was said.
    Shown,
    /// An edit changed it; the row keeps the old text.
    Edited,
    /// A redaction hides it and its edits; the rows keep the texts.
    Redacted,
    /// It was erased on a legal ground.
    Erased,
    /// It was erased as its time was over.
    Expired,
}

impl ContentState {
    /// The state with this number in every format.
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

    /// Whether members see nothing of it any more, nor of its edits.
    pub const fn is_hidden(self) -> bool {
        matches!(self, Self::Redacted | Self::Erased | Self::Expired)
    }

    /// Why its seq is a gap, if it is one.
    pub const fn gap(self) -> Option<GapReason> {
        match self {
            Self::Erased => Some(GapReason::Erased),
            Self::Expired => Some(GapReason::Retention),
            Self::Shown | Self::Edited | Self::Redacted => None,
        }
    }
}

/// One entry; a row of [`crate::Table::Event`] holds several.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct EventRow {
    /// Its place in the shard's record.
    pub index: u64,
    /// Microseconds UTC.
    pub time_us: i64,
    /// What happened.
    pub kind: Kind,
    /// Who did it.
    pub actor: PersonId,
    /// The client's name for the intent.
    pub request: RequestId,
    /// The feature level that it was proposed at.
    pub level: u64,
    /// The rule that allowed it.
    pub rule: u16,
    /// Whom it is about.
    pub person: Option<PersonId>,
    /// The seq that it is about.
    pub target: Option<u64>,
    /// The role that it gives.
    pub role: Option<Role>,
    /// The visibility that it gives.
    pub visibility: Option<Visibility>,
    /// Messages in the room up to here, this one included: unread counts are differences.
    pub messages: u64,
    /// The newest edit or redaction of it; 0 if there is none.
    pub changed_by: u64,
    /// What became of its content.
    pub state: ContentState,
    /// What is known of its files.
    pub files: FileStates,
    /// The content.
    pub body: Body,
}

impl EventRow {
    /// The commitment that its leaf holds.
    pub fn commitment(&self) -> Commitment {
        self.body.commitment()
    }

    /// Whether the command brings the same content, if that can still be known: after an erasure, its salt being gone,
    /// the request id alone decides.
    pub(crate) fn has_content(&self, command: &Command) -> bool {
        match &self.body {
            Body::Kept { salt, .. } => salt.commit(&command.content.bytes) == self.commitment(),
            Body::Erased(_) => true,
        }
    }

    /// Whether its text was recovered after a failover.
    pub(crate) fn is_recovered(&self) -> bool {
        let Body::Kept { content, .. } = &self.body else { return false };
        Content::decode(&content.open()).is_ok_and(|content| content.recovered.is_some())
    }

    /// Its header in the record of `shard`.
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

    /// The entry as members see it; `hidden`: without its content.
    pub fn entry(&self, seq: u64, hidden: bool) -> Entry {
        self.unconcealed(seq, hidden).for_members()
    }

    /// The same for those from whom no kind of entry is concealed: auditors, and the author.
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

    /// A bound on the bytes that it takes.
    pub(crate) fn most_bytes(&self) -> usize {
        let body = match &self.body {
            Body::Kept { content, .. } => content.encoded_len(),
            Body::Erased(_) => 0,
        };
        FIXED_BYTES + 5 * 10 + 5 + 16 + 10 + 1 + 1 + 32 + body
    }

    /// Appends what it has besides `common`.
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

    /// Reads an entry of a block; the content shares `bytes`.
    pub(crate) fn decode(common: &Common, bytes: &Bytes) -> Result<Self, CodecError> {
        let mut r = Reader::sharing(bytes, "entry");
        let row = Self::read(common, &mut r, |r, is_erased| {
            Ok(match is_erased {
                true => Body::Erased(Commitment(r.array()?)),
                false => Body::Kept { salt: Salt(r.array()?), content: Sealed::decode(r)? },
            })
        })?;
        r.end()?;
        Ok(row)
    }

    /// Where in an entry of a block its salt begins, after which there is only its content; none if that was erased.
    pub(crate) fn place_of_salt(common: &Common, bytes: &[u8]) -> Result<Option<usize>, CodecError> {
        let mut place = None;
        Self::read(common, &mut Reader::new(bytes, "entry"), |r, is_erased| {
            place = (!is_erased).then(|| bytes.len() - r.rest().len());
            Ok(Body::Erased(Commitment::default()))
        })?;
        Ok(place)
    }

    /// Reads all that stands before the body, and has that read by `body`, which is told whether it was erased.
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
                let known = FileStates::from_number(r.varint()?).filter(|known| *known != FileStates::default());
                known.ok_or(r.malformed())?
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

/// What authorization needs to know of the entry that an action is about.
pub(crate) fn target_of(row: &EventRow) -> Target {
    Target { author: row.actor, kind: row.kind, redacted: row.state.is_hidden() }
}
