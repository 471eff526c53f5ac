//! A change to an open shard's home or sites, and its encoding.

use super::office::SiteName;
use crate::base::wire::{CodecError, Reader, Write};
use crate::model::field::Field;

/// Sites change one at a time, so that replicas can move to a new site before the old one is forbidden.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ShardChange {
    /// Makes this office the shard's home.
    Home(SiteName),
    /// Removes the shard's home.
    Spread,
    /// Allows a confined shard at one more site.
    AddSite(SiteName),
    /// Forbids one of a confined shard's sites.
    RemoveSite(SiteName),
    /// Allows a confined shard at all sites.
    Unconfine,
}

impl Field for ShardChange {
    const EXAMPLE: Self = Self::Spread;

    fn put(&self, out: &mut Vec<u8>) {
        let (tag, site) = match self {
            Self::Home(site) => (1, Some(site)),
            Self::Spread => (2, None),
            Self::AddSite(site) => (3, Some(site)),
            Self::RemoveSite(site) => (4, Some(site)),
            Self::Unconfine => (5, None),
        };
        out.put_u8(tag);
        if let Some(site) = site {
            site.put(out);
        }
    }

    fn read(r: &mut Reader<'_>) -> Result<Self, CodecError> {
        Ok(match r.u8()? {
            1 => Self::Home(Field::read(r)?),
            2 => Self::Spread,
            3 => Self::AddSite(Field::read(r)?),
            4 => Self::RemoveSite(Field::read(r)?),
            5 => Self::Unconfine,
            _ => return Err(r.malformed()),
        })
    }
}
