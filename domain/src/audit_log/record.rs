//! An audit log entry consists of a canonical header of opaque ids, and a commitment to the content.
//!
//! A leaf's preimage is `header ‖ commitment`. Header, version 1: version u8, kind u16, presence bits u16, shard 16,
//! index u64, time i64 (microseconds UTC), actor 16, request 16, feature level u64, rule u16, and then, each only if
//! its bit is set: bit 0 room 16, bit 1 seq u64, bit 2 person 16, bit 3 target u64, bit 4 role u8, bit 5 visibility u8,
//! bit 6 refused (action u16, reason u16, count u64, first i64, last i64), bit 7 node u64, bit 8 subject shard 16, bit
//! 9 epoch u64. All integers are big-endian.

use crate::base::ids::{NodeId, PersonId, RequestId, RoomId, ShardId};
use crate::base::kind::Kind;
use crate::base::wire::{CodecError, Reader, Write};
use crate::crypto::envelope::{Body, Commitment, commit_all};
use crate::crypto::hash::sha256_all;
use crate::crypto::tree::{Hash, LEAF, leaf_hash};
use crate::level::NEWEST;
use crate::model::room::{Role, Visibility};
use crate::rules::rule_id::RuleId;

const VERSION: u8 = 1;
/// The size of an encoded header without its optional fields.
const FIXED_BYTES: usize = 1 + 2 + 2 + 16 + 8 + 8 + 16 + 16 + 8 + 2;

/// A summary of the refusals that one entry records.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct RefusedCount {
    /// The number of the refused action, or 0 if the entry covers different actions.
    pub action: u16,
    /// The number of the `Refusal`.
    pub reason: u16,
    pub count: u64,
    /// The time of the first refusal, in microseconds UTC.
    pub first_us: i64,
    /// The time of the last refusal, in microseconds UTC.
    pub last_us: i64,
}

/// An entry's metadata. It contains only opaque ids, because it can never be erased.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Header {
    pub shard: ShardId,
    /// The entry's position in the audit log, counted from 0 without holes.
    pub index: u64,
    /// The entry's time, in microseconds UTC. Strictly increasing within an audit log.
    pub time_us: i64,
    pub kind: Kind,
    pub actor: PersonId,
    pub request: RequestId,
    /// The feature level at which the command was proposed.
    pub level: u64,
    /// The id of the authorisation rule that allowed the command, or 0 if the command was refused.
    pub rule: u16,
    pub room: Option<RoomId>,
    pub seq: Option<u64>,
    /// The user that the entry refers to.
    pub person: Option<PersonId>,
    /// The seq that the entry refers to. In a claim, the purpose for which the request id is reserved.
    pub target: Option<u64>,
    /// The role that the entry assigns.
    pub role: Option<Role>,
    /// The room visibility that the entry sets.
    pub visibility: Option<Visibility>,
    pub refused: Option<RefusedCount>,
    /// In `meta`, the node that the entry refers to.
    pub node: Option<NodeId>,
    /// In `meta`, the shard that the entry refers to.
    pub subject_shard: Option<ShardId>,
    /// In `meta`, the new epoch or feature level.
    pub epoch: Option<u64>,
}

impl Header {
    pub fn new(shard: ShardId, index: u64, time_us: i64, kind: Kind, actor: PersonId, request: RequestId) -> Self {
        Self {
            shard,
            index,
            time_us,
            kind,
            actor,
            request,
            level: 0,
            rule: 0,
            room: None,
            seq: None,
            person: None,
            target: None,
            role: None,
            visibility: None,
            refused: None,
            node: None,
            subject_shard: None,
            epoch: None,
        }
    }

    /// Whether this entry can directly follow `seq` in its room. It must have the next seq, or state that the seqs in
    /// between were lost in a restore.
    pub fn follows(&self, seq: u64) -> bool {
        let restored = self.kind == Kind::RoomRestored && self.target == Some(seq);
        self.seq.is_some_and(|own| own == seq + 1 || restored && own > seq)
    }

    /// Whether the entry is imported history, which Hansard did not witness.
    pub fn is_imported(&self) -> bool {
        self.rule == RuleId::OperatorsImport.number()
    }

    /// Returns the canonical encoding, which has at most 256 bytes.
    pub fn encode(&self) -> Vec<u8> {
        let mut out = Vec::with_capacity(160);
        self.encode_to(&mut out);
        out
    }

    pub(crate) fn encode_to(&self, out: &mut Vec<u8>) {
        let mut fixed = [0; FIXED_BYTES];
        fixed[0] = VERSION;
        fixed[1..3].copy_from_slice(&self.kind.number().to_be_bytes());
        fixed[3..5].copy_from_slice(&self.presence().to_be_bytes());
        fixed[5..21].copy_from_slice(self.shard.as_bytes());
        fixed[21..29].copy_from_slice(&self.index.to_be_bytes());
        fixed[29..37].copy_from_slice(&self.time_us.to_be_bytes());
        fixed[37..53].copy_from_slice(self.actor.as_bytes());
        fixed[53..69].copy_from_slice(self.request.as_bytes());
        fixed[69..77].copy_from_slice(&self.level.to_be_bytes());
        fixed[77..].copy_from_slice(&self.rule.to_be_bytes());
        out.put_array(&fixed);
        if let Some(room) = &self.room {
            out.put_array(room.as_bytes());
        }
        if let Some(seq) = self.seq {
            out.put_u64(seq);
        }
        if let Some(person) = &self.person {
            out.put_array(person.as_bytes());
        }
        if let Some(target) = self.target {
            out.put_u64(target);
        }
        if let Some(role) = self.role {
            out.put_u8(role.number());
        }
        if let Some(visibility) = self.visibility {
            out.put_u8(visibility.number());
        }
        if let Some(refused) = &self.refused {
            out.put_u16(refused.action);
            out.put_u16(refused.reason);
            out.put_u64(refused.count);
            out.put_i64(refused.first_us);
            out.put_i64(refused.last_us);
        }
        if let Some(node) = self.node {
            out.put_u64(node);
        }
        if let Some(shard) = &self.subject_shard {
            out.put_array(shard.as_bytes());
        }
        if let Some(epoch) = self.epoch {
            out.put_u64(epoch);
        }
    }

    fn presence(&self) -> u16 {
        let bits = [
            self.room.is_some(),
            self.seq.is_some(),
            self.person.is_some(),
            self.target.is_some(),
            self.role.is_some(),
            self.visibility.is_some(),
            self.refused.is_some(),
            self.node.is_some(),
            self.subject_shard.is_some(),
            self.epoch.is_some(),
        ];
        bits.iter().enumerate().map(|(bit, set)| u16::from(*set) << bit).sum()
    }

    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let mut r = Reader::new(bytes, "record header");
        r.version(VERSION)?;
        let kind = Kind::from_number(r.u16()?).ok_or_else(|| unknown_kind(bytes))?;
        let presence = r.u16()?;
        if presence >= 1 << 10 {
            return Err(r.malformed());
        }
        let shard = ShardId::from_bytes(r.array()?);
        let (index, time_us) = (r.u64()?, r.i64()?);
        let (actor, request) = (PersonId::from_bytes(r.array()?), RequestId::from_bytes(r.array()?));
        let mut header = Self::new(shard, index, time_us, kind, actor, request);
        (header.level, header.rule) = (r.u64()?, r.u16()?);
        let has = |bit: u32| presence & (1 << bit) != 0;
        if has(0) {
            header.room = Some(RoomId::from_bytes(r.array()?));
        }
        if has(1) {
            header.seq = Some(r.u64()?);
        }
        if has(2) {
            header.person = Some(PersonId::from_bytes(r.array()?));
        }
        if has(3) {
            header.target = Some(r.u64()?);
        }
        if has(4) {
            header.role = Some(Role::from_number(r.u8()?).ok_or(r.malformed())?);
        }
        if has(5) {
            header.visibility = Some(Visibility::from_number(r.u8()?).ok_or(r.malformed())?);
        }
        if has(6) {
            let (action, reason, count) = (r.u16()?, r.u16()?, r.u64()?);
            header.refused = Some(RefusedCount { action, reason, count, first_us: r.i64()?, last_us: r.i64()? });
        }
        if has(7) {
            header.node = Some(r.u64()?);
        }
        if has(8) {
            header.subject_shard = Some(ShardId::from_bytes(r.array()?));
        }
        if has(9) {
            header.epoch = Some(r.u64()?);
        }
        r.end()?;
        Ok(header)
    }
}

/// The fields that can be read from a header of any kind.
pub(crate) struct HeaderPrefix {
    pub(crate) shard: ShardId,
    pub(crate) index: u64,
    pub(crate) level: u64,
}

impl HeaderPrefix {
    pub(crate) fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let mut r = Reader::new(bytes, "record header");
        r.version(VERSION)?;
        let _kind_and_presence = r.take(2 + 2)?;
        let (shard, index) = (ShardId::from_bytes(r.array()?), r.u64()?);
        let _time_actor_and_request = r.take(8 + 16 + 16)?;
        Ok(Self { shard, index, level: r.u64()? })
    }
}

/// An unknown kind is damage only at a level whose kinds this release knows.
#[cold]
fn unknown_kind(header: &[u8]) -> CodecError {
    match HeaderPrefix::decode(header) {
        Ok(HeaderPrefix { level, .. }) if level > NEWEST => CodecError::Level { what: "entry", found: level },
        _ => CodecError::Malformed("record header"),
    }
}

/// Computes the leaf hashes of many entries in bulk, which is several times faster than hashing them one by one.
pub fn leaf_hashes<'a>(entries: impl Iterator<Item = (Header, &'a Body)>) -> Vec<Hash> {
    let entries: Vec<(Header, &Body)> = entries.collect();
    let kept = entries.iter().filter_map(|(_, body)| match body {
        Body::Kept { salt, content } => Some((salt, &content.bytes[..])),
        Body::Erased(_) => None,
    });
    let mut computed = Vec::with_capacity(entries.len());
    commit_all(kept, &mut computed);
    let mut computed = computed.into_iter();
    let commitments = entries.iter().map(|(_, body)| match body {
        Body::Kept { .. } => computed.next().expect("one per retained entry"),
        Body::Erased(commitment) => *commitment,
    });
    let commitments: Vec<Commitment> = commitments.collect();
    let put = |((header, _), commitment): (&(Header, &Body), &Commitment), out: &mut Vec<u8>| {
        out.put_u8(LEAF);
        header.encode_to(out);
        out.put_array(&commitment.0);
    };
    let mut hashes = Vec::with_capacity(entries.len());
    sha256_all(entries.iter().zip(&commitments), put, &mut hashes);
    hashes
}

/// The leaf hash of an entry: SHA-256(0x00 ‖ header ‖ commitment).
pub fn entry_hash(header: &[u8], commitment: &Commitment) -> Hash {
    leaf_hash(&[header, &commitment.0])
}
