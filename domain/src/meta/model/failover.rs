//! The state of forced failovers, and its encoding.

use super::office::SiteName;
use super::placement::{decode_voters, encode_voters};
use crate::base::ids::{NodeId, PersonId, ShardId};
use crate::base::wire::{CodecError, Reader, Write};
use crate::limits::{MAX_KNOWN_NODES, MAX_SHARDS};
use crate::model::field::Field;

/// The latest forced failover of a site.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct OfficeFailover {
    /// The requester and the approver.
    pub by: [PersonId; 2],
    /// Whether both operators confirmed that the office is destroyed, so that the failover does not wait for its lease.
    pub destroyed: bool,
    /// The timestamp of the entry that fenced the office, in microseconds UTC. It only identifies the failover, and is
    /// not used to time the wait.
    pub fenced_us: i64,
    /// How long after that entry the office may still commit, including a safety margin, in milliseconds.
    pub wait_ms: u64,
    /// Whether the wait is over and [`crate::meta::cluster::failover::FailoverAction::Begin`] has been applied.
    pub begun: bool,
    /// The fenced nodes.
    pub nodes: Vec<NodeId>,
    /// The shards for which no surviving replica has been chosen as successor yet.
    pub shards: Vec<ShardId>,
}

/// The surviving replica from which a shard resumes.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Successor {
    pub node: NodeId,
    /// The term and index of the last entry in the replica's Raft log.
    pub last: (u64, u64),
    /// The term in which the shard resumes. It is higher than any term that the lost office can have reached.
    pub term: u64,
    /// The lost voters. Anything that they signed past the end of the successor's audit log is abandoned.
    pub lost: Vec<NodeId>,
}

/// The latest forced failover of a shard, with everything that its replicas need to resume.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ShardFailover {
    /// The lost office.
    pub site: SiteName,
    /// See [`OfficeFailover::by`].
    pub by: [PersonId; 2],
    /// See [`OfficeFailover::destroyed`].
    pub destroyed: bool,
    pub successor: Successor,
}

/// A shard's cumulative state across all its forced failovers.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct FailoverCount {
    /// The number of failovers. A restore keeps it, since the ids of existing rooms were derived from it.
    pub failovers: u64,
    /// Whether, since its latest failover, the shard has not yet reached three voters, or one on every active node.
    pub lacks_voters: bool,
}

const VERSION: u8 = 1;

impl OfficeFailover {
    pub(in crate::meta) fn encode(&self) -> Vec<u8> {
        let mut out = vec![VERSION];
        self.by.iter().for_each(|person| person.put(&mut out));
        self.destroyed.put(&mut out);
        self.fenced_us.put(&mut out);
        self.wait_ms.put(&mut out);
        self.begun.put(&mut out);
        encode_voters(&self.nodes, &mut out);
        self.shards.put(&mut out);
        out
    }

    pub(in crate::meta) fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let r = &mut Reader::new(bytes, "failover row");
        r.version(VERSION)?;
        let failover = Self {
            by: [Field::read(r)?, Field::read(r)?],
            destroyed: Field::read(r)?,
            fenced_us: Field::read(r)?,
            wait_ms: Field::read(r)?,
            begun: Field::read(r)?,
            nodes: (0..r.count(MAX_KNOWN_NODES)?).map(|_| r.u64()).collect::<Result<_, _>>()?,
            shards: (0..r.count(MAX_SHARDS)?).map(|_| Field::read(r)).collect::<Result<_, _>>()?,
        };
        r.end()?;
        Ok(failover)
    }
}

impl Successor {
    /// The value of `last` for a successor without data. Entry 0 of a log only names the first voters.
    pub const EMPTY_LOG: (u64, u64) = (0, 0);

    pub(in crate::meta) fn put(&self, out: &mut Vec<u8>) {
        out.put_u64(self.node);
        [self.last.0, self.last.1, self.term].iter().for_each(|number| number.put(out));
        encode_voters(&self.lost, out);
    }

    pub(in crate::meta) fn read(r: &mut Reader<'_>) -> Result<Self, CodecError> {
        Ok(Self { node: r.u64()?, last: (r.varint()?, r.varint()?), term: r.varint()?, lost: decode_voters(r)? })
    }
}

impl ShardFailover {
    pub(in crate::meta) fn encode(&self) -> Vec<u8> {
        let mut out = vec![VERSION];
        self.site.put(&mut out);
        self.by.iter().for_each(|person| person.put(&mut out));
        self.destroyed.put(&mut out);
        self.successor.put(&mut out);
        out
    }

    pub(in crate::meta) fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let r = &mut Reader::new(bytes, "failed-over shard row");
        r.version(VERSION)?;
        let (site, by) = (Field::read(r)?, [Field::read(r)?, Field::read(r)?]);
        let failover = Self { site, by, destroyed: Field::read(r)?, successor: Successor::read(r)? };
        r.end()?;
        Ok(failover)
    }
}

impl FailoverCount {
    pub(in crate::meta) fn encode(self) -> Vec<u8> {
        let mut out = vec![VERSION];
        self.failovers.put(&mut out);
        self.lacks_voters.put(&mut out);
        out
    }

    pub(in crate::meta) fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let r = &mut Reader::new(bytes, "failover count row");
        r.version(VERSION)?;
        let count = Self { failovers: Field::read(r)?, lacks_voters: Field::read(r)? };
        r.end()?;
        Ok(count)
    }
}
