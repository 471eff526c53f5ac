//! The steps of a forced failover that the cluster takes automatically, and their encoding.

use crate::base::ids::ShardId;
use crate::base::kind::Kind;
use crate::base::wire::{CodecError, Reader};
use crate::meta::model::failover::Successor;
use crate::meta::model::office::SiteName;
use crate::model::field::Field;

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum FailoverAction {
    /// Starts the failover once the office can no longer commit: its lease has expired, or two operators have confirmed
    /// that it is destroyed.
    Begin {
        site: SiteName,
        /// Identifies the failover: see [`crate::meta::cluster::failover::OfficeFailover::fenced_us`].
        fenced_us: i64,
    },
    /// Resumes a shard from its most complete off-site replica.
    HandOver { site: SiteName, shard: ShardId, successor: Successor },
}

impl FailoverAction {
    /// Returns the kind of audit log entry that the action writes.
    pub const fn kind(&self) -> Kind {
        match self {
            Self::Begin { .. } => Kind::RescueBegun,
            Self::HandOver { .. } => Kind::ShardRescued,
        }
    }

    pub(in crate::meta) const fn site(&self) -> SiteName {
        match self {
            Self::Begin { site, .. } | Self::HandOver { site, .. } => *site,
        }
    }

    pub(in crate::meta) fn encode(&self, out: &mut Vec<u8>) {
        self.site().put(out);
        match self {
            Self::Begin { fenced_us, .. } => fenced_us.put(out),
            Self::HandOver { shard, successor, .. } => {
                shard.put(out);
                successor.put(out);
            }
        }
    }

    pub(in crate::meta) fn decode(kind: Kind, r: &mut Reader<'_>) -> Result<Self, CodecError> {
        let site = Field::read(r)?;
        Ok(match kind {
            Kind::RescueBegun => Self::Begin { site, fenced_us: Field::read(r)? },
            _ => Self::HandOver { site, shard: Field::read(r)?, successor: Successor::read(r)? },
        })
    }
}
