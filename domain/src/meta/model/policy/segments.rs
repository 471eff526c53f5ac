//! Segments and zones: the only properties of a user that policy rules refer to.

use crate::base::wire::{CodecError, Reader, Write};
use crate::crypto::hash::sha256;

/// A user's classification. The numbers match `hansard.v1.Zone`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
#[repr(u8)]
pub enum Zone {
    /// The company's staff.
    #[default]
    Inside = 1,
    /// Staff who deal with external users, such as sales and support.
    Dmz = 2,
    /// External users, such as partners and customers.
    Outside = 3,
}

impl Zone {
    pub const ALL: [Self; 3] = [Self::Inside, Self::Dmz, Self::Outside];

    pub fn from_number(number: i64) -> Option<Self> {
        Self::ALL.into_iter().find(|zone| *zone as i64 == number)
    }

    /// Returns the zone's name, as used in policy files and settings.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Inside => "inside",
            Self::Dmz => "dmz",
            Self::Outside => "outside",
        }
    }

    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|zone| zone.name() == name)
    }
}

/// A set of segments and zones. For a user, it holds those that the user is in. For a room, it holds those of all its
/// members.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct Segments {
    named: u128,
    /// One bit per zone, at the position of the zone's number.
    zones: u8,
    /// For a guest, a hash of their organisation's name, and otherwise 0. It is not part of a policy's encoding.
    organisation: u64,
}

impl Segments {
    pub const NONE: Self = Self { named: 0, zones: 0, organisation: 0 };

    /// All zones. A rule with this side applies to every user.
    pub const EVERYBODY: Self = Self::zone(Zone::Inside).union(Self::zone(Zone::Dmz)).union(Self::zone(Zone::Outside));

    /// All zones and all possible segments.
    pub const ANYBODY: Self = Self { named: u128::MAX, ..Self::EVERYBODY };

    /// Returns the set with only the segment at this position in the policy, which must be below 128.
    pub const fn of(segment: usize) -> Self {
        Self { named: 1 << segment, ..Self::NONE }
    }

    pub const fn zone(zone: Zone) -> Self {
        Self { zones: 1 << zone as u8, ..Self::NONE }
    }

    /// Normalises the name of an organisation. Names that differ only in case or spacing are equal.
    pub fn organisation_key(name: &str) -> String {
        name.split_whitespace().collect::<Vec<_>>().join(" ").to_lowercase()
    }

    /// Returns the set of a guest who is in no segment.
    pub fn organisation(name: &str) -> Self {
        let name = Self::organisation_key(name);
        if name.is_empty() {
            return Self::NONE;
        }
        let hash = sha256(name.as_bytes());
        Self { organisation: u64::from_be_bytes(std::array::from_fn(|at| hash[at])).max(1), ..Self::NONE }
    }

    pub const fn has_organisation(self) -> bool {
        self.organisation != 0
    }

    /// Whether two users are guests of the same organisation. They need no approval to share a room.
    pub const fn is_same_organisation(self, other: Self) -> bool {
        self.has_organisation() && self.organisation == other.organisation
    }

    /// Whether two users are guests of different organisations. They can never communicate.
    pub const fn is_other_organisation(self, other: Self) -> bool {
        self.has_organisation() && other.has_organisation() && self.organisation != other.organisation
    }

    #[must_use]
    pub const fn union(self, other: Self) -> Self {
        let organisation = if self.has_organisation() { self.organisation } else { other.organisation };
        Self { named: self.named | other.named, zones: self.zones | other.zones, organisation }
    }

    pub const fn intersects(self, other: Self) -> bool {
        self.named & other.named != 0 || self.zones & other.zones != 0
    }

    pub const fn is_empty(self) -> bool {
        self.named == 0 && self.zones == 0
    }

    pub const fn has(self, zone: Zone) -> bool {
        self.intersects(Self::zone(zone))
    }

    /// Returns the positions of the set's segments in the policy.
    pub fn named(self) -> impl Iterator<Item = usize> {
        let mut left = self.named;
        std::iter::from_fn(move || {
            let next = (left != 0).then(|| left.trailing_zeros() as usize);
            left &= left.wrapping_sub(1);
            next
        })
    }

    pub fn zones(self) -> impl Iterator<Item = Zone> {
        Zone::ALL.into_iter().filter(move |zone| self.has(*zone))
    }

    /// Whether `one` is on one of the two sides and `other` is on the opposite side.
    pub(super) const fn are_between([a, b]: [Self; 2], one: Self, other: Self) -> bool {
        (a.intersects(one) && b.intersects(other)) || (a.intersects(other) && b.intersects(one))
    }

    pub(super) fn encode_to(self, out: &mut Vec<u8>) {
        out.put_array(&self.named.to_be_bytes());
        out.put_u8(self.zones);
    }

    pub(super) fn decode_from(r: &mut Reader<'_>) -> Result<Self, CodecError> {
        let (named, zones) = (u128::from_be_bytes(r.array()?), r.u8()?);
        let known = Zone::ALL.into_iter().fold(Self::NONE, |all, zone| all.union(Self::zone(zone)));
        if zones & !known.zones == 0 { Ok(Self { named, zones, ..Self::NONE }) } else { Err(r.malformed()) }
    }
}
