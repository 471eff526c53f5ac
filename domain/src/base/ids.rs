//! 128-bit ids, written as 32 lower-case hexadecimal digits. UUID text is accepted too.

use std::fmt;
use std::str::FromStr;

use sha2::{Digest, Sha256};

use crate::base::added_slot::{AddedSlot, unmarked};
use crate::base::bug::{self, Bug};
use crate::base::stored_text::{FAILOVER_MARK_DOMAIN, FAILOVER_ROOM_DOMAIN};
use crate::limits::SLOTS;

/// A node's id. It is chosen at random when the node starts with an empty disk, and is never reused.
pub type NodeId = u64;

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("not a valid id: expected 32 hexadecimal digits or a UUID")]
pub struct IdError;

macro_rules! id {
    ($(#[$doc:meta])* $name:ident) => {
        $(#[$doc])*
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
        pub struct $name([u8; 16]);

        impl $name {
            pub const fn from_bytes(bytes: [u8; 16]) -> Self {
                Self(bytes)
            }

            pub const fn as_bytes(&self) -> &[u8; 16] {
                &self.0
            }

            pub fn from_slice(bytes: &[u8]) -> Result<Self, IdError> {
                bytes.try_into().map(Self).map_err(|_| IdError)
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                fmt_hex(&self.0, f)
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                fmt_hex(&self.0, f)
            }
        }

        impl FromStr for $name {
            type Err = IdError;

            fn from_str(text: &str) -> Result<Self, IdError> {
                parse_hex(text).map(Self)
            }
        }
    };
}

id!(
    /// A user: `meta`'s opaque id for an issuer and a subject.
    PersonId
);
id!(RoomId);
id!(
    /// A shard, which is one Raft group with its own audit log.
    ShardId
);
id!(
    /// A client's idempotency key. Requests with the same id are retries of the same request.
    RequestId
);
id!(
    /// A hash of a token's id, which is its `jti` or the id of its credential.
    TokenHash
);
id!(ClusterId);
id!(
    /// A credential that a user signs in with: the first half of the SHA-256 of its secret. The text form is the id by
    /// which the credential's tokens are revoked.
    CredentialId
);
id!(GroupId);

id!(
    /// The random id of a file in the file store.
    FileId
);
id!(
    /// An audit scope, which defines the messages that an auditor may read.
    ScopeId
);
id!(HoldId);
id!(
    /// A named set of messages in a case.
    CollectionId
);
id!(
    /// A request to erase content before its retention period ends.
    ErasureId
);

/// The suffix of a user id that was generated for a chosen slot. A random id has it with a probability of 2^-48.
const PLACED: [u8; 6] = *b"\x0f\xf1\xce\x5b\x07\xa3";

impl PersonId {
    /// The actor of changes that the cluster makes by itself.
    pub const SYSTEM: Self = Self([0; 16]);

    /// Derives the id of the user that `actor` creates with `request`, so that a retry creates the same user.
    pub fn derive(actor: PersonId, request: RequestId) -> Self {
        Self(unmarked(digest(b"hansard person", &[&actor.0, &request.0])))
    }

    /// Returns the actor id under which a worker reports its progress.
    pub fn of_worker(name: &str) -> Self {
        let mut hash = Sha256::new();
        hash.update(b"hansard worker ");
        hash.update(name);
        let full: [u8; 32] = hash.finalize().into();
        Self(*full.first_chunk().expect("a hash has 32 bytes"))
    }

    /// Returns the slot of the user's home shard, which records the user's claims and refusals.
    pub fn slot(&self) -> u16 {
        match AddedSlot::of(&self.0) {
            Some(added) => added.slot,
            None => first_12_bits(&digest(b"hansard person slot", &[&self.0])),
        }
    }

    /// Returns this id with the slot of an added shard, and with a flag if that shard is confined.
    pub(crate) fn in_added_slot(self, slot: u16, confined: bool) -> Self {
        Self(AddedSlot { slot, flag: confined }.stamp(self.0))
    }

    /// Whether the user was created in a confined shard.
    pub(crate) fn is_confined(&self) -> bool {
        AddedSlot::of(&self.0).is_some_and(|added| added.flag)
    }

    /// Derives an id for a new user whose slot satisfies `wanted`, marked with the `PLACED` suffix. The result is
    /// deterministic.
    pub(crate) fn placed(self, wanted: impl Fn(u16) -> bool) -> Self {
        // This many tries miss a single wanted slot about once in ten million times.
        const TRIES: u128 = 16 * SLOTS as u128;
        let candidate = |n: u128| {
            let mut id = digest(b"hansard placed person", &[&self.0, &n.to_be_bytes()]);
            id[16 - PLACED.len()..].copy_from_slice(&PLACED);
            Self(id)
        };
        (0..TRIES).map(candidate).find(|id| wanted(id.slot())).unwrap_or(self)
    }

    /// Returns the slot for two users' DM if either id has a chosen slot. If both have one, a user in a confined shard
    /// decides, and otherwise the lower id. The result depends only on the ids, and such a user never had a DM under
    /// another rule, so a pair never gets two DMs.
    pub fn direct_slot(self, other: Self) -> Option<u16> {
        if bug::is(Bug::TwoDirectRooms) && AddedSlot::of(&self.0).is_some() {
            return Some(self.slot());
        }
        let is_chosen = |person: &Self| person.0.ends_with(&PLACED) || AddedSlot::of(&person.0).is_some();
        let decides = [self, other].into_iter().filter(is_chosen).min_by_key(|person| (!person.is_confined(), *person));
        decides.map(|person| person.slot())
    }
}

impl RequestId {
    /// Derives the request id that posts a held message, from the request of the reviewer's decision.
    pub fn derive_release(decision: Self) -> Self {
        Self(digest(b"hansard release", &[&decision.0]))
    }

    /// The id under which a lost request is replayed if this one has been refused since the failover.
    #[must_use]
    pub fn for_replay(self) -> Self {
        Self(digest(b"hansard replay", &[&self.0]))
    }

    /// Derives a request id from `parts`, for a request that a server makes by itself, such as an out-of-office reply.
    pub fn from_parts(parts: &[&[u8]]) -> Self {
        let mut hash = Sha256::new();
        hash.update(b"hansard automatic answer");
        for part in parts {
            hash.update((part.len() as u64).to_be_bytes());
            hash.update(part);
        }
        let hash: [u8; 32] = hash.finalize().into();
        Self(*hash.first_chunk().expect("a hash has 32 bytes"))
    }

    /// Derives a request id from `what` and the current minute, so that repeated requests are logged only once a
    /// minute.
    pub fn derive_minute(now_us: i64, what: &[u8]) -> Self {
        let mut hash = Sha256::new();
        hash.update(b"hansard minute");
        hash.update(now_us.div_euclid(60_000_000).to_be_bytes());
        hash.update(what);
        let hash: [u8; 32] = hash.finalize().into();
        Self(*hash.first_chunk().expect("a hash has 32 bytes"))
    }
}

impl CollectionId {
    /// Derives the id of the collection with this name in a case, which makes names unique within the case.
    pub fn derive(case: &str, name: &str) -> Self {
        let mut hash = Sha256::new();
        hash.update(b"hansard collection");
        for part in [case, name] {
            hash.update((part.len() as u64).to_be_bytes());
            hash.update(part);
        }
        let hash: [u8; 32] = hash.finalize().into();
        Self(*hash.first_chunk().expect("a hash has 32 bytes"))
    }
}

impl ErasureId {
    /// Derives the id of an erasure of the given messages, or of a user's messages. A repeated request thus finds the
    /// earlier decision.
    pub fn derive(room: RoomId, person: Option<PersonId>, what: &str) -> Self {
        let mut hash = Sha256::new();
        hash.update(b"hansard erasure");
        hash.update(room.0);
        hash.update(person.unwrap_or(PersonId::SYSTEM).0);
        hash.update(what);
        let hash: [u8; 32] = hash.finalize().into();
        Self(*hash.first_chunk().expect("a hash has 32 bytes"))
    }
}

impl ShardId {
    /// The Raft group for cluster-wide state: users, nodes and placement.
    pub const META: Self = Self([0; 16]);

    /// Derives the id of one of the shards that `actor` adds with `request`. The last four bytes count its placements.
    pub(crate) fn derive(actor: PersonId, request: RequestId, number: u16) -> Self {
        let mut id = digest(b"hansard added shard", &[&actor.0, &request.0, &u128::from(number).to_be_bytes()]);
        id[12..].fill(0);
        Self(id)
    }

    /// Returns the id that a forming shard gets with its next placement.
    #[must_use]
    pub(crate) fn placed_again(self) -> Self {
        Self(u128::from_be_bytes(self.0).wrapping_add(1).to_be_bytes())
    }

    /// Whether this id belongs to a later placement of the forming shard that had the id `earlier`.
    pub(crate) fn supersedes(&self, earlier: Self) -> bool {
        self.0[..12] == earlier.0[..12] && *self > earlier
    }
}

impl GroupId {
    /// Derives the id of the custom group that `actor` creates with `request`. It never equals the id of a company
    /// group.
    pub fn derive_custom(actor: PersonId, request: RequestId) -> Self {
        Self(digest(b"hansard custom group", &[&actor.0, &request.0]))
    }

    /// Derives the id of the group that `actor` creates with `request`, so that a retry creates the same group.
    pub fn derive(actor: PersonId, request: RequestId) -> Self {
        Self(digest(b"hansard group", &[&actor.0, &request.0]))
    }
}

impl RoomId {
    /// Derives the id of the room that `creator` creates with `request`, so that a retry through any router refers to
    /// the same room.
    pub fn derive_room(cluster: ClusterId, creator: PersonId, request: RequestId) -> Self {
        Self(unmarked(digest(b"hansard room", &[&cluster.0, &creator.0, &request.0])))
    }

    /// The id of the room that holds a user's profile history. It is in the user's home shard.
    pub fn of_profile(person: PersonId) -> Self {
        Self(digest(b"hansard profile history", &[&person.0])).in_slot(person.slot())
    }

    /// Returns a pseudo room id by which an erasure addresses the texts that a user left in the shard of `slot` at
    /// feature level 1. No room has this id.
    pub fn of_first_level(person: PersonId, slot: u16) -> Self {
        Self(digest(b"hansard first level", &[&person.0])).in_slot(slot)
    }

    /// Derives the id of two users' DM. The order of the users does not matter.
    pub fn derive_direct(cluster: ClusterId, a: PersonId, b: PersonId) -> Self {
        let room = Self(unmarked(digest(b"hansard direct room", &[&cluster.0, &a.min(b).0, &a.max(b).0])));
        a.direct_slot(b).map_or(room, |slot| room.in_slot(slot))
    }

    /// Whether this id is in the slot that the DM of two users must have. Without `added_shards`, marks are ignored, as
    /// they are by the releases that know no added shards.
    pub(crate) fn suits_direct(&self, a: PersonId, b: PersonId, added_shards: bool) -> bool {
        if added_shards {
            return a.direct_slot(b).is_none_or(|slot| slot == self.slot());
        }
        let decides = [a, b].into_iter().filter(|person| person.0.ends_with(&PLACED)).min();
        decides.is_none_or(|person| person.slot() == first_12_bits(&self.0))
    }

    /// Returns this id with `slot` in its first 12 bits or, for the slot of an added shard, next to a mark.
    #[must_use]
    pub fn in_slot(mut self, slot: u16) -> Self {
        if usize::from(slot) >= SLOTS {
            return Self(AddedSlot { slot, flag: false }.stamp(self.0));
        }
        self.0 = unmarked(self.0);
        let [high, low] = (slot << 4).to_be_bytes();
        (self.0[0], self.0[1]) = (high, low | (self.0[1] & 0xf));
        self
    }

    /// Derives the id of the branch that `office` uses while `origin` is unreachable. All users get the same id.
    /// `since` is the newest seq of the origin that the office has. The caller must still move the id into one of the
    /// office's slots.
    pub fn derive_branch(cluster: ClusterId, origin: Self, office: &str, since: u64) -> Self {
        let office: [u8; 32] = Sha256::digest(office).into();
        let office = office.first_chunk().expect("a hash has 32 bytes");
        Self(digest(b"hansard branch room", &[&cluster.0, &origin.0, office, &u128::from(since).to_be_bytes()]))
    }

    /// Maps this id to the id to use in a shard that has had this many forced failovers. The slot is unchanged. A
    /// failover loses rooms that no off-site replica knew of. Clients may still hold seqs of those rooms, so their ids
    /// must never be reused.
    #[must_use]
    pub fn after_failovers(self, failovers: u64) -> Self {
        if failovers == 0 {
            return self;
        }
        let mut id = digest(FAILOVER_ROOM_DOMAIN, &[&self.0, &u128::from(failovers).to_be_bytes()]);
        if let Some(added) = AddedSlot::of(&self.0) {
            id[FAILOVERS_AT] = failovers as u8;
            return Self(AddedSlot { flag: true, ..added }.stamp(id));
        }
        id[12..].copy_from_slice(&failover_mark(failovers));
        Self(id).in_slot(self.slot())
    }

    /// Whether this id could be a result of [`Self::after_failovers`] with this count.
    pub fn is_after_failovers(&self, failovers: u64) -> bool {
        match AddedSlot::of(&self.0) {
            _ if failovers == 0 => true,
            Some(added) => added.flag && self.0[FAILOVERS_AT] == failovers as u8,
            None => self.0.ends_with(&failover_mark(failovers)),
        }
    }

    /// Returns the room's slot: below 4,096 in an initial shard, and from 4,096 in an added one. The slot determines
    /// the room's shard.
    #[inline]
    pub fn slot(&self) -> u16 {
        AddedSlot::of(&self.0).map_or_else(|| first_12_bits(&self.0), |added| added.slot)
    }
}

/// The byte that holds the failover count, modulo 256, in the flagged id of a room in an added shard.
const FAILOVERS_AT: usize = 6;

/// Returns the suffix of the ids of rooms that are created in a shard after this many failovers.
fn failover_mark(failovers: u64) -> [u8; 4] {
    *digest(FAILOVER_MARK_DOMAIN, &[&u128::from(failovers).to_be_bytes()]).first_chunk().expect("a digest has 16 bytes")
}

fn digest(domain: &[u8], parts: &[&[u8; 16]]) -> [u8; 16] {
    let mut hash = Sha256::new();
    hash.update([domain.len() as u8]);
    hash.update(domain);
    for part in parts {
        hash.update(part);
    }
    let full: [u8; 32] = hash.finalize().into();
    *full.first_chunk().expect("a hash has 32 bytes")
}

fn first_12_bits(bytes: &[u8; 16]) -> u16 {
    let slot = u16::from_be_bytes([bytes[0], bytes[1]]) >> 4;
    assert!(usize::from(slot) < SLOTS, "12 bits are a slot");
    slot
}

fn fmt_hex(bytes: &[u8; 16], f: &mut fmt::Formatter<'_>) -> fmt::Result {
    const DIGITS: &[u8; 16] = b"0123456789abcdef";
    let mut text = [0; 32];
    for (digits, byte) in text.as_chunks_mut::<2>().0.iter_mut().zip(bytes) {
        digits[0] = DIGITS[usize::from(byte >> 4)];
        digits[1] = DIGITS[usize::from(byte & 0xf)];
    }
    f.write_str(std::str::from_utf8(&text).expect("digits are ASCII"))
}

fn parse_hex(text: &str) -> Result<[u8; 16], IdError> {
    let text = text.as_bytes();
    let uuid = text.len() == 36;
    if !uuid && text.len() != 32 {
        return Err(IdError);
    }
    let mut out = [0u8; 16];
    let mut nibbles = 0;
    for (at, &byte) in text.iter().enumerate() {
        if uuid && matches!(at, 8 | 13 | 18 | 23) {
            if byte != b'-' {
                return Err(IdError);
            }
            continue;
        }
        let nibble = char::from(byte).to_digit(16).ok_or(IdError)? as u8;
        out[nibbles / 2] = (out[nibbles / 2] << 4) | nibble;
        nibbles += 1;
    }
    Ok(out)
}

/// The prefix of a scheduled message's request id. It sorts low on purpose: client ids ascend with time, and
/// deduplication can skip its read only for an id above all earlier ones.
const SCHEDULED_PREFIX: &[u8; 8] = b"\0\0\0later";

/// The prefix of the request id with which a router ends a browser session at sign-out.
const SIGN_OUT_PREFIX: &[u8; 8] = b"\0signout";

impl TokenHash {
    pub fn of(token_id: &str) -> Self {
        let hash: [u8; 32] = Sha256::digest(token_id).into();
        Self(*hash.first_chunk().expect("a hash has 32 bytes"))
    }
}

impl RequestId {
    /// Marks a random id as that of a sign-out, which leaves the session's scheduled messages pending.
    pub fn of_sign_out(mut random: [u8; 16]) -> Self {
        random[..8].copy_from_slice(SIGN_OUT_PREFIX);
        Self(random)
    }

    /// Whether this id comes from [`RequestId::of_sign_out`].
    pub fn is_sign_out(&self) -> bool {
        self.0.starts_with(SIGN_OUT_PREFIX)
    }

    /// Returns the request id for sending the message that was scheduled at `seq`. Every leader uses the same id, so
    /// the message is sent only once.
    pub fn of_scheduled(seq: u64) -> Self {
        let mut id = [0; 16];
        id[..8].copy_from_slice(SCHEDULED_PREFIX);
        id[8..].copy_from_slice(&seq.to_be_bytes());
        Self::from_bytes(id)
    }

    /// Returns the seq of the entry that scheduled the message with this id. A client can also use such an id, so a
    /// proof needs that entry as well.
    pub fn scheduled_seq(&self) -> Option<u64> {
        self.as_bytes().strip_prefix(SCHEDULED_PREFIX)?.first_chunk().copied().map(u64::from_be_bytes)
    }
}

#[cfg(test)]
mod tests;
