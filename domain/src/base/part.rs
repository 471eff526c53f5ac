//! The share of the shards or users that one of several worker processes handles (ADR 44).

use std::fmt;
use std::str::FromStr;

use sha2::{Digest, Sha256};

use crate::base::ids::PersonId;

/// The maximum number of parts. A search calls one worker of each, so the number bounds the work for one query.
pub const MAX_PARTS: u32 = 64;

/// Separates a worker's name from its part, in the name of the part's cursors.
const NAME_SEPARATOR: char = '#';

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("invalid part {0:?}: expected i/n, where n is 1 to {MAX_PARTS} and i is 0 to n-1, such as 0/3, 1/3 or 2/3")]
pub struct PartError(String);

/// Part `index` of `count`, written as `i/n`. Each shard and each user is in exactly one of the `count` parts.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Part {
    count: u32,
    index: u32,
}

impl Part {
    /// The only part of a worker that is not split.
    pub const ONLY: Self = Self { count: 1, index: 0 };

    /// # Errors
    /// Fails unless `index < count <= MAX_PARTS`.
    pub fn new(index: u32, count: u32) -> Result<Self, PartError> {
        let is_valid = index < count && count <= MAX_PARTS;
        is_valid.then_some(Self { count, index }).ok_or_else(|| PartError(format!("{index}/{count}")))
    }

    pub fn index(self) -> u32 {
        self.index
    }

    pub fn count(self) -> u32 {
        self.count
    }

    /// Returns all parts with the same count in order, including this one.
    pub fn siblings(self) -> impl Iterator<Item = Self> {
        (0..self.count).map(move |index| Self { index, ..self })
    }

    /// Whether the room shard at this position of `MetaView::shards` is in the part. Adding shards never changes the
    /// part of an existing one.
    pub fn has_shard(self, ordinal: usize) -> bool {
        ordinal % self.count as usize == self.index as usize
    }

    /// Whether the user is in the part. Workers of different releases must agree on this, so the hash must not change.
    pub fn has_person(self, person: PersonId) -> bool {
        if self == Self::ONLY {
            return true;
        }
        // Some bytes of an id are fixed marks, so the id itself is not evenly distributed.
        let hash: [u8; 32] =
            Sha256::new().chain_update(b"hansard part").chain_update(person.as_bytes()).finalize().into();
        u32::from_be_bytes([hash[0], hash[1], hash[2], hash[3]]) % self.count == self.index
    }

    /// Returns the name of this part of the worker `name`, such as `search#1/3`. An unsplit worker keeps its name.
    pub fn worker_name(self, name: &str) -> String {
        if self == Self::ONLY { name.to_owned() } else { format!("{name}{NAME_SEPARATOR}{self}") }
    }

    /// The inverse of [`Self::worker_name`].
    pub fn split_worker_name(full_name: &str) -> (&str, Self) {
        let split = full_name.rsplit_once(NAME_SEPARATOR).and_then(|(name, part)| Some((name, part.parse().ok()?)));
        split.filter(|(_, part)| *part != Self::ONLY).unwrap_or((full_name, Self::ONLY))
    }

    /// Whether `full_name` is a part of the same worker `name` with a different number of parts.
    pub fn replaces(self, name: &str, full_name: &str) -> bool {
        let (other_name, other) = Self::split_worker_name(full_name);
        other_name == name && other.count != self.count
    }
}

impl Default for Part {
    fn default() -> Self {
        Self::ONLY
    }
}

impl fmt::Display for Part {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.index, self.count)
    }
}

impl FromStr for Part {
    type Err = PartError;

    fn from_str(text: &str) -> Result<Self, PartError> {
        let parse = || {
            let (index, count) = text.split_once('/')?;
            Self::new(index.parse().ok()?, count.parse().ok()?).ok()
        };
        parse().ok_or_else(|| PartError(text.to_owned()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn part(text: &str) -> Part {
        text.parse().unwrap()
    }

    fn person(number: u128) -> PersonId {
        PersonId::from_bytes(number.to_be_bytes())
    }

    #[test]
    fn part_round_trips_and_invalid_text_is_refused() {
        assert_eq!(Part::default().to_string(), "0/1");
        assert_eq!((part("2/3").index(), part("2/3").count(), part("63/64").to_string()), (2, 3, "63/64".to_owned()));
        for bad in ["", "1", "1/", "/2", "3/3", "0/0", "0/65", "-1/2", "a/b", "1/2/3", "0/99999999999"] {
            let error = bad.parse::<Part>().unwrap_err().to_string();
            assert!(error.contains(&format!("{bad:?}")) && error.contains("expected i/n"), "{error}");
        }
    }

    #[test]
    fn each_shard_and_user_is_in_exactly_one_part() {
        for count in [1, 2, 3, 7, MAX_PARTS] {
            let parts = || Part::new(0, count).unwrap().siblings();
            for number in 0..200 {
                assert_eq!(parts().filter(|part| part.has_shard(number)).count(), 1);
                assert_eq!(parts().filter(|part| part.has_person(person(number as u128))).count(), 1);
            }
        }
    }

    #[test]
    fn users_are_spread_by_a_fixed_hash() {
        let sizes = part("0/4").siblings().map(|part| (0..4_000).filter(|n| part.has_person(person(*n))).count());
        assert_eq!(sizes.collect::<Vec<_>>(), [1_020, 968, 1_013, 999]);
    }

    #[test]
    fn worker_name_shows_the_part_unless_the_worker_is_unsplit() {
        assert_eq!(Part::ONLY.worker_name("search"), "search");
        assert_eq!(part("1/3").worker_name("a#b"), "a#b#1/3");
        assert_eq!(Part::split_worker_name("a#b#1/3"), ("a#b", part("1/3")));
        for unsplit in ["search", "a#b", "a#0/1", "a#3/3"] {
            assert_eq!(Part::split_worker_name(unsplit), (unsplit, Part::ONLY));
        }
    }

    #[test]
    fn part_replaces_only_the_same_worker_with_another_count() {
        let names = ["search", "search#0/2", "search#1/2", "search#1/3", "search@node", "digest#1/3"];
        let replaced = |by: Part| names.into_iter().filter(|name| by.replaces("search", name)).collect::<Vec<_>>();
        assert_eq!(replaced(part("0/2")), ["search", "search#1/3"]);
        assert_eq!(replaced(Part::ONLY), ["search#0/2", "search#1/2", "search#1/3"]);
    }
}
