//! The actions that add shards to a running cluster and set their weights, and their encoding.

use crate::base::ids::{NodeId, ShardId};
use crate::base::kind::Kind;
use crate::base::wire::{CodecError, Reader, Write};
use crate::meta::model::office::SiteName;
use crate::meta::model::placement::{decode_voters, encode_voters};
use crate::model::field::Field;

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum ShardAction {
    /// Records new shards as forming, without voters.
    Add {
        count: u16,
        /// The home office of the new shards.
        office: Option<SiteName>,
        /// The only sites that may have replicas. Empty if the shards are not confined.
        confined: Vec<SiteName>,
    },
    /// Gives a forming shard these voters and a new id, which abandons its earlier Raft group, if any. Only the cluster
    /// proposes this.
    Place {
        /// The shard's id before this placement.
        shard: ShardId,
        /// The first voter bootstraps the group.
        voters: Vec<NodeId>,
    },
    /// Records that a restore or a recovery replaced a shard with an empty one. Only those procedures issue this.
    GiveUp {
        shard: ShardId,
        /// Whether the shard's confinement ends.
        unconfined: bool,
    },
    /// Opens a forming shard. Refused unless all fields match the current state of `meta`. Only the cluster proposes
    /// this.
    Open {
        shard: ShardId,
        /// The number of shards that are already open.
        ordinal: u16,
        voters: Vec<NodeId>,
        /// The revision of the legal holds that the shard has adopted.
        holds_revision: u64,
        /// The policy version that the shard has adopted.
        policy_version: u64,
    },
    /// Sets an open shard's share of new rooms and users.
    SetWeight { shard: ShardId, weight: u32 },
    /// Removes the added shards that are still forming.
    Cancel,
}

impl ShardAction {
    /// Returns the kind of audit log entry that the action writes.
    pub const fn kind(&self) -> Kind {
        match self {
            Self::Add { .. } => Kind::ShardsAdded,
            Self::Place { .. } => Kind::ShardPlaced,
            Self::GiveUp { .. } => Kind::ShardGivenUp,
            Self::Open { .. } => Kind::ShardOpened,
            Self::SetWeight { .. } => Kind::ShardWeightSet,
            Self::Cancel => Kind::ShardsCancelled,
        }
    }

    pub(in crate::meta) fn encode(&self, out: &mut Vec<u8>) {
        match self {
            Self::Add { count, office, confined } => {
                count.put(out);
                office.put(out);
                confined.put(out);
            }
            Self::Place { shard, voters } => {
                shard.put(out);
                encode_voters(voters, out);
            }
            Self::GiveUp { shard, unconfined } => {
                shard.put(out);
                unconfined.put(out);
            }
            Self::Open { shard, ordinal, voters, holds_revision, policy_version } => {
                shard.put(out);
                ordinal.put(out);
                encode_voters(voters, out);
                holds_revision.put(out);
                policy_version.put(out);
            }
            Self::Cancel => {}
            Self::SetWeight { shard, weight } => {
                shard.put(out);
                out.put_varint(u64::from(*weight));
            }
        }
    }

    pub(in crate::meta) fn decode(kind: Kind, r: &mut Reader<'_>) -> Result<Self, CodecError> {
        Ok(match kind {
            Kind::ShardsAdded => Self::Add { count: r.u16()?, office: Field::read(r)?, confined: Field::read(r)? },
            Kind::ShardPlaced => Self::Place { shard: Field::read(r)?, voters: decode_voters(r)? },
            Kind::ShardGivenUp => Self::GiveUp { shard: Field::read(r)?, unconfined: Field::read(r)? },
            Kind::ShardOpened => Self::Open {
                shard: Field::read(r)?,
                ordinal: r.u16()?,
                voters: decode_voters(r)?,
                holds_revision: r.varint()?,
                policy_version: r.varint()?,
            },
            Kind::ShardWeightSet => Self::SetWeight {
                shard: Field::read(r)?,
                weight: u32::try_from(r.varint()?).map_err(|_| r.malformed())?,
            },
            Kind::ShardsCancelled => Self::Cancel,
            _ => return Err(r.malformed()),
        })
    }
}
