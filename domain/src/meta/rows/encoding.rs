//! The keys and encodings of the rows of the cluster, its nodes and shards, and enrolled users.

use bytes::Bytes;
use sha2::{Digest, Sha256};

use crate::base::ids::{ClusterId, PersonId, ShardId};
use crate::base::wire::{CodecError, Reader, Write};
use crate::crypto::envelope::Envelope;
use crate::limits::{DEFAULT_WEIGHT, MAX_ISSUER_BYTES, MAX_SUBJECT_BYTES, MAX_TOKEN_ID_BYTES, SLOTS};
use crate::meta::model::encoding::{decode, read_row};
use crate::meta::model::orders::Orders;
use crate::meta::model::placement::{
    Node, NodeState, ShardPlace, decode_node, decode_observers, decode_voters, encode_node, encode_voters,
};
use crate::meta::view::PersonEpoch;
use crate::model::field::Field;
use crate::stage::Stage;
use crate::store::dyn_rows::ReadFailed;
use crate::store::rows::{Table, expect_intact};

const VERSION: u8 = 1;

/// The reserved ordinal of the `meta` group, which is not a room shard.
pub(in crate::meta) const META_ORDINAL: u16 = u16::MAX;
/// The ordinal in the rows of forming shards, which have none yet.
pub(in crate::meta) const FORMING_ORDINAL: u16 = u16::MAX - 1;
/// The ordinal in the rows of shards whose addition was cancelled.
pub(in crate::meta) const CANCELLED_ORDINAL: u16 = u16::MAX - 2;

pub(in crate::meta) fn subject_key(issuer: &str, subject: &str) -> [u8; 32] {
    let mut hash = Sha256::new();
    hash.update((issuer.len() as u64).to_be_bytes());
    hash.update(issuer);
    hash.update(subject);
    hash.finalize().into()
}

pub(in crate::meta) fn token_key(token: &str) -> [u8; 32] {
    Sha256::digest(token).into()
}

pub(in crate::meta) fn encode_person(issuer: &str, subject: &str) -> Vec<u8> {
    let mut content = Vec::new();
    content.put_blob(issuer.as_bytes());
    content.put_blob(subject.as_bytes());
    let mut out = vec![VERSION];
    Envelope::clear(content.into()).encode(&mut out);
    out
}

/// Returns the issuer and the subject.
pub(in crate::meta) fn decode_person(bytes: &[u8]) -> Result<(String, String), CodecError> {
    let content = read_row(bytes, "person row", VERSION, Envelope::decode)?.open();
    let mut r = Reader::new(&content, "person row");
    let issuer = r.text(MAX_ISSUER_BYTES)?.to_owned();
    let subject = r.text(MAX_SUBJECT_BYTES)?.to_owned();
    r.end()?;
    Ok((issuer, subject))
}

pub(in crate::meta) fn encode_subject(person: PersonId) -> Vec<u8> {
    let mut out = vec![VERSION];
    out.put_array(person.as_bytes());
    out
}

pub(in crate::meta) fn decode_subject(bytes: &[u8]) -> Result<PersonId, CodecError> {
    read_row(bytes, "subject row", VERSION, |r| r.array().map(PersonId::from_bytes))
}

/// The row version for a node that has a signing key.
const KEY_VERSION: u8 = 2;

pub(in crate::meta) fn encode_node_row(node: &Node) -> Vec<u8> {
    let mut out = vec![if node.key.is_some() { KEY_VERSION } else { VERSION }, node.state as u8];
    encode_node(&node.info, &mut out);
    out.extend(node.key.iter().flatten());
    out
}

pub(in crate::meta) fn decode_node_row(bytes: &[u8]) -> Result<Node, CodecError> {
    let has_key = bytes.first() == Some(&KEY_VERSION);
    let mut r = Reader::new(bytes, "node row");
    r.version(if has_key { KEY_VERSION } else { VERSION })?;
    let state = match r.u8()? {
        1 => NodeState::Standby,
        2 => NodeState::Active,
        3 => NodeState::Decommissioning,
        4 => NodeState::Decommissioned,
        _ => return Err(r.malformed()),
    };
    let info = decode_node(&mut r)?;
    let key = if has_key { Some(r.array()?) } else { None };
    r.end()?;
    Ok(Node { info, state, key })
}

/// The row version for a shard that has placement orders.
const ORDERED_VERSION: u8 = 2;
/// The row version for a shard that has a home office or observers.
const HOMED_VERSION: u8 = 3;
/// The row version for a shard that is confined, or does not have the default weight.
const WEIGHTED_VERSION: u8 = 4;

fn shard_version(place: &ShardPlace) -> u8 {
    match place.orders.is_empty() {
        _ if place.weight != DEFAULT_WEIGHT || place.is_confined() => WEIGHTED_VERSION,
        _ if place.home.is_some() || !place.observers.is_empty() => HOMED_VERSION,
        false => ORDERED_VERSION,
        true => VERSION,
    }
}

pub(in crate::meta) fn encode_shard(ordinal: u16, place: &ShardPlace) -> Vec<u8> {
    let version = shard_version(place);
    let mut out = vec![version];
    out.put_u16(ordinal);
    out.put_varint(place.epoch);
    encode_voters(&place.voters, &mut out);
    if version >= ORDERED_VERSION {
        place.orders.encode(&mut out);
    }
    if version >= HOMED_VERSION {
        place.home.put(&mut out);
        encode_voters(&place.observers, &mut out);
    }
    if version >= WEIGHTED_VERSION {
        out.put_varint(place.weight.into());
        place.confined.put(&mut out);
    }
    out
}

pub(in crate::meta) fn decode_shard(shard: ShardId, bytes: &[u8]) -> Result<(u16, ShardPlace), CodecError> {
    let version = bytes.first().copied().filter(|version| (VERSION..=WEIGHTED_VERSION).contains(version));
    let version = version.unwrap_or(VERSION);
    let mut r = Reader::new(bytes, "shard row");
    r.version(version)?;
    let (ordinal, epoch, voters) = (r.u16()?, r.varint()?, decode_voters(&mut r)?);
    let mut place = ShardPlace { epoch, ..ShardPlace::new(shard, &voters) };
    if version >= ORDERED_VERSION {
        place.orders = Orders::decode(&mut r)?;
    }
    if version >= HOMED_VERSION {
        (place.home, place.observers) = (Field::read(&mut r)?, decode_observers(&mut r)?);
    }
    if version >= WEIGHTED_VERSION {
        place.weight = u32::try_from(r.varint()?).map_err(|_| r.malformed())?;
        place.confined = Field::read(&mut r)?;
    }
    r.end()?;
    if shard_version(&place) == version { Ok((ordinal, place)) } else { Err(r.malformed()) }
}

pub(in crate::meta) fn encode_slots(slots: &[u16]) -> Vec<u8> {
    let mut out = Vec::with_capacity(1 + 2 * slots.len());
    out.put_u8(VERSION);
    slots.iter().for_each(|slot| out.put_u16(*slot));
    out
}

pub(in crate::meta) fn decode_slots(bytes: &[u8]) -> Result<Vec<u16>, CodecError> {
    read_row(bytes, "slots row", VERSION, |r| (0..SLOTS).map(|_| r.u16()).collect())
}

pub(in crate::meta) fn encode_token(token: &str, expires_s: i64) -> Vec<u8> {
    let mut out = vec![VERSION];
    out.put_i64(expires_s);
    Envelope::clear(Bytes::copy_from_slice(token.as_bytes())).encode(&mut out);
    out
}

pub(in crate::meta) fn decode_token(bytes: &[u8]) -> Result<(String, i64), CodecError> {
    read_row(bytes, "revoked row", VERSION, |r| {
        let expires_s = r.i64()?;
        let envelope = Envelope::decode_bounded(r, MAX_TOKEN_ID_BYTES)?;
        // An encrypted row must fail to decode. Reading it as an empty id would revoke nothing.
        let clear = Some(envelope).filter(|envelope| envelope.scheme == 0).ok_or(r.malformed())?;
        let token = String::from_utf8(clear.bytes.into()).map_err(|_| r.malformed())?;
        Ok((token, expires_s))
    })
}

pub(in crate::meta) fn encode_epoch(epoch: PersonEpoch) -> Vec<u8> {
    let mut out = vec![VERSION];
    out.put_varint(epoch.epoch);
    out.put_i64(epoch.not_before_s);
    out
}

pub(in crate::meta) fn decode_epoch(bytes: &[u8]) -> Result<PersonEpoch, CodecError> {
    read_row(bytes, "epoch row", VERSION, |r| Ok(PersonEpoch { epoch: r.varint()?, not_before_s: r.i64()? }))
}

/// The single row with the cluster-wide fields of the view.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(in crate::meta) struct ClusterRow {
    pub(in crate::meta) cluster: ClusterId,
    /// See [`crate::meta::MetaView`].
    pub(in crate::meta) raised_to: u64,
    pub(in crate::meta) raised_us: i64,
    pub(in crate::meta) revision: u64,
    pub(in crate::meta) before: Vec<ClusterId>,
    pub(in crate::meta) for_load_tests: bool,
}

/// The cluster row version that adds the time at which the feature level was raised.
const RAISED_VERSION: u8 = 2;
/// The cluster row version that also ends with the cluster's ids from before its restores.
const RESTORED_VERSION: u8 = 3;
/// The cluster row version for load test clusters. It is like `RESTORED_VERSION`, but the list of ids may be empty.
const LOAD_TESTS_VERSION: u8 = 4;

pub(in crate::meta) fn encode_cluster(row: &ClusterRow) -> Vec<u8> {
    let version = match row.raised_us {
        _ if row.for_load_tests => LOAD_TESTS_VERSION,
        _ if !row.before.is_empty() => RESTORED_VERSION,
        0 => VERSION,
        _ => RAISED_VERSION,
    };
    let mut out = vec![version];
    out.put_array(row.cluster.as_bytes());
    out.put_varint(row.raised_to);
    out.put_varint(row.revision);
    if version != VERSION {
        out.put_i64(row.raised_us);
    }
    for before in &row.before {
        out.put_array(before.as_bytes());
    }
    out
}

pub(in crate::meta) fn decode_cluster(bytes: &[u8]) -> Result<ClusterRow, CodecError> {
    let version = bytes.first().copied().filter(|version| (VERSION..=LOAD_TESTS_VERSION).contains(version));
    let version = version.unwrap_or(VERSION);
    let mut r = Reader::new(bytes, "cluster row");
    r.version(version)?;
    let (cluster, raised_to, revision) = (ClusterId::from_bytes(r.array()?), r.varint()?, r.varint()?);
    let raised_us = if version == VERSION { 0 } else { r.i64()? };
    let mut before = Vec::new();
    while version >= RESTORED_VERSION && !r.rest().is_empty() {
        before.push(ClusterId::from_bytes(r.array()?));
    }
    r.end()?;
    if (version == RAISED_VERSION && raised_us == 0) || (version == RESTORED_VERSION && before.is_empty()) {
        Err(r.malformed())
    } else {
        Ok(ClusterRow {
            cluster,
            raised_to,
            raised_us,
            revision,
            before,
            for_load_tests: version == LOAD_TESTS_VERSION,
        })
    }
}

/// Reads and decodes a row of a compliance table.
pub(in crate::meta) fn get<T: Field>(stage: &Stage<'_>, table: Table, key: &[u8]) -> Result<Option<T>, ReadFailed> {
    Ok(stage.get(table, key)?.map(|row| expect_intact(decode(&row), table)))
}
