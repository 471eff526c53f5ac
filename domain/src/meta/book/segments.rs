//! Segments and zones: all that the rule book knows of a person.

use crate::base::wire::{CodecError, Reader, Write};

/// Where somebody belongs; the numbers are those of `hansard.v1.Zone`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
#[repr(u8)]
pub enum Zone {
    /// The company's own people.
    #[default]
    Inside = 1,
    /// Those of them who deal with people from outside, such as sales and support.
    Dmz = 2,
    /// Partners and customers.
    Outside = 3,
}

impl Zone {
    /// All of them.
    pub const ALL: [Self; 3] = [Self::Inside, Self::Dmz, Self::Outside];

    /// The zone with this number.
    pub fn from_number(number: i64) -> Option<Self> {
        Self::ALL.into_iter().find(|zone| *zone as i64 == number)
    }

    /// As books, settings and people name it.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Inside => "inside",
            Self::Dmz => "dmz",
            Self::Outside => "outside",
        }
    }

    /// The zone of this name.
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|zone| zone.name() == name)
    }
}

/// A set of segments and zones: of a person those that they are in, of a room those of everybody in it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct Segments {
    named: u128,
    /// A bit for each zone, by its number.
    zones: u8,
}

impl Segments {
    /// Nothing.
    pub const NONE: Self = Self { named: 0, zones: 0 };

    /// Everybody, as rules say it: all zones.
    pub const EVERYBODY: Self = Self::zone(Zone::Inside).and(Self::zone(Zone::Dmz)).and(Self::zone(Zone::Outside));

    /// Whoever there may be, in whichever segments.
    pub const ANYBODY: Self = Self { named: u128::MAX, zones: Self::EVERYBODY.zones };

    /// One segment, by its place in the book: below 128.
    pub const fn of(segment: usize) -> Self {
        Self { named: 1 << segment, zones: 0 }
    }

    /// A zone.
    pub const fn zone(zone: Zone) -> Self {
        Self { named: 0, zones: 1 << zone as u8 }
    }

    /// All that is in either.
    #[must_use]
    pub const fn and(self, other: Self) -> Self {
        Self { named: self.named | other.named, zones: self.zones | other.zones }
    }

    /// Whether they have anything in common.
    pub const fn meets(self, other: Self) -> bool {
        self.named & other.named != 0 || self.zones & other.zones != 0
    }

    /// Whether there is nothing in it.
    pub const fn is_none(self) -> bool {
        self.named == 0 && self.zones == 0
    }

    /// Whether somebody of this zone is in it.
    pub const fn has(self, zone: Zone) -> bool {
        self.meets(Self::zone(zone))
    }

    /// The segments, by their places in the book.
    pub fn named(self) -> impl Iterator<Item = usize> {
        let mut left = self.named;
        std::iter::from_fn(move || {
            let next = (left != 0).then(|| left.trailing_zeros() as usize);
            left &= left.wrapping_sub(1);
            next
        })
    }

    /// The zones.
    pub fn zones(self) -> impl Iterator<Item = Zone> {
        Zone::ALL.into_iter().filter(move |zone| self.has(*zone))
    }

    /// Whether `one` is on one of these sides and `other` on the other.
    pub(super) const fn are_between([a, b]: [Self; 2], one: Self, other: Self) -> bool {
        (a.meets(one) && b.meets(other)) || (a.meets(other) && b.meets(one))
    }

    pub(super) fn encode_to(self, out: &mut Vec<u8>) {
        out.put_array(&self.named.to_be_bytes());
        out.put_u8(self.zones);
    }

    pub(super) fn decode_from(r: &mut Reader<'_>) -> Result<Self, CodecError> {
        let (named, zones) = (u128::from_be_bytes(r.array()?), r.u8()?);
        let known = Zone::ALL.into_iter().fold(Self::NONE, |all, zone| all.and(Self::zone(zone)));
        if zones & !known.zones == 0 { Ok(Self { named, zones }) } else { Err(r.malformed()) }
    }
}
