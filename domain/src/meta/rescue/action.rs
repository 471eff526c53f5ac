//! The steps of a rescue that the cluster takes by itself, and their encoding.

use super::Heir;
use crate::base::ids::ShardId;
use crate::base::kind::Kind;
use crate::base::wire::{CodecError, Reader};
use crate::meta::office::SiteName;
use crate::model::field::Field;

/// A step of a rescue.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum RescueAction {
    /// The office can commit no more: its lease is over, or two people have said that it is gone.
    Begin {
        /// The office.
        site: SiteName,
        /// Which of its rescues: see [`super::Rescue::fenced_us`].
        fenced_us: i64,
    },
    /// A shard goes on from the most complete of its copies outside.
    HandOver {
        /// The office.
        site: SiteName,
        /// The shard.
        shard: ShardId,
        /// That copy.
        heir: Heir,
    },
}

impl RescueAction {
    /// The kind of entry that it makes.
    pub const fn kind(&self) -> Kind {
        match self {
            Self::Begin { .. } => Kind::RescueBegun,
            Self::HandOver { .. } => Kind::ShardRescued,
        }
    }

    pub(super) const fn site(&self) -> SiteName {
        match self {
            Self::Begin { site, .. } | Self::HandOver { site, .. } => *site,
        }
    }

    pub(in crate::meta) fn encode(&self, out: &mut Vec<u8>) {
        self.site().put(out);
        match self {
            Self::Begin { fenced_us, .. } => fenced_us.put(out),
            Self::HandOver { shard, heir, .. } => {
                shard.put(out);
                heir.put(out);
            }
        }
    }

    pub(in crate::meta) fn decode(kind: Kind, r: &mut Reader<'_>) -> Result<Self, CodecError> {
        let site = Field::read(r)?;
        Ok(match kind {
            Kind::RescueBegun => Self::Begin { site, fenced_us: Field::read(r)? },
            _ => Self::HandOver { site, shard: Field::read(r)?, heir: Heir::read(r)? },
        })
    }
}
