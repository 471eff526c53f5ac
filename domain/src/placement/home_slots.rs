//! Chooses the slots of new rooms and users, by the home offices, confinement and weights of the shards.

use crate::base::ids::PersonId;
use crate::limits::{DEFAULT_WEIGHT, SLOTS};
use crate::meta::{MetaView, ShardPlace};

/// The properties of an open shard that decide which new rooms and users it gets.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ShardTraits {
    /// The site of the home office. Empty for a spread shard.
    pub home: String,
    /// See [`ShardPlace::weight`].
    pub weight: u32,
    /// See [`ShardPlace::confined`].
    pub confined: Vec<String>,
}

impl ShardTraits {
    fn of(view: &MetaView, place: &ShardPlace) -> Self {
        let home = place.home.as_ref().map(|home| home.site.clone()).unwrap_or_default();
        Self { home, weight: view.effective_weight(place), confined: place.confined.clone() }
    }

    fn is_confined_to(&self, site: &str) -> bool {
        self.confined.iter().any(|allowed| allowed.eq_ignore_ascii_case(site))
    }

    /// Ranks the shard for the rooms and users of `site`, whose office is `home`. Only the shards of the lowest rank
    /// get them. Returns `None` if the shard must not get them.
    fn rank(&self, site: &str, home: &str) -> Option<(bool, bool, bool)> {
        let is_eligible = self.weight > 0 && (self.confined.is_empty() || self.is_confined_to(site));
        is_eligible.then(|| (self.confined.is_empty(), self.home != home, !self.home.is_empty()))
    }
}

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct HomeSlots {
    /// The open shards, by ordinal.
    shards: Vec<ShardTraits>,
    /// The shard ordinal of each slot.
    slots: Vec<usize>,
}

impl HomeSlots {
    /// `shards` yields the open shards in ordinal order. `slots` yields each slot's shard ordinal.
    pub fn new(shards: impl Iterator<Item = ShardTraits>, slots: impl Iterator<Item = usize>) -> Self {
        Self { shards: shards.collect(), slots: slots.collect() }
    }

    pub fn of(view: &MetaView) -> Self {
        Self::new(
            view.shards.iter().map(|place| ShardTraits::of(view, place)),
            view.slots.iter().map(|ordinal| usize::from(*ordinal)),
        )
    }

    /// Whether no shard has a home office or a changed weight, or was added. Generated ids are then used unchanged.
    pub fn is_empty(&self) -> bool {
        !self.is_weighted() && self.shards.iter().all(|shard| shard.home.is_empty())
    }

    /// Whether `site` is the home office of any shard, or one of the sites of a confined shard.
    pub fn has_office(&self, site: &str) -> bool {
        !self.home(site).is_empty() || self.shards.iter().any(|shard| shard.is_confined_to(site))
    }

    /// Returns the slot for a new room of `site`, picked by the bytes of a random id. Returns `None` if the id is to be
    /// used unchanged.
    pub fn slot(&self, site: &str, random: &[u8; 16]) -> Option<u16> {
        if self.is_empty() {
            return None;
        }
        let (ordinal, unused) = self.pick(site, random)?;
        let slots: Vec<u16> = self.slots_of(ordinal).collect();
        slots.get(unused.checked_rem(slots.len() as u128)? as usize).copied()
    }

    /// Returns the id for a new user of `site`, derived from the random id `base`.
    pub fn person(&self, site: &str, base: PersonId) -> PersonId {
        if self.is_empty() {
            return base;
        }
        if !self.is_weighted() {
            // Routers of release 0.3 must derive the same id.
            let preferred = self.preferred(site);
            return base.placed(|slot| self.shard_of(slot).is_some_and(|ordinal| preferred.contains(&ordinal)));
        }
        self.pick(site, base.as_bytes()).map_or(base, |(ordinal, _)| self.person_in(ordinal, base))
    }

    /// Whether any router could have derived the id `person` from `base`, whatever the shards and weights were then.
    pub fn can_derive(&self, base: PersonId, person: PersonId) -> bool {
        person == base
            || match self.shard_of(person.slot()) {
                Some(ordinal) => person == self.person_in(ordinal, base),
                // The other router already knew of a shard that this one does not.
                None => person == base.in_added_slot(person.slot(), person.is_confined()),
            }
    }

    /// Returns the only id in this shard that can be derived from `base`.
    fn person_in(&self, ordinal: usize, base: PersonId) -> PersonId {
        match self.slots_of(ordinal).next().filter(|slot| usize::from(*slot) >= SLOTS) {
            Some(slot) => {
                base.in_added_slot(slot, self.shards.get(ordinal).is_some_and(|shard| !shard.confined.is_empty()))
            }
            None => base.placed(|slot| self.shard_of(slot) == Some(ordinal)),
        }
    }

    /// Picks one of the site's preferred shards by weight. Also returns the randomness that is left.
    fn pick(&self, site: &str, random: &[u8; 16]) -> Option<(usize, u128)> {
        let (preferred, random) = (self.preferred(site), u128::from_be_bytes(*random));
        let weight = |ordinal: &usize| u128::from(self.shards[*ordinal].weight);
        let total: u128 = preferred.iter().map(weight).sum();
        let (point, mut end) = (random.checked_rem(total)?, 0);
        let ordinal = preferred.into_iter().find(|ordinal| {
            end += weight(ordinal);
            point < end
        })?;
        Some((ordinal, random / total))
    }

    /// Returns the ordinals of the shards that share a site's new rooms and users. Shards that are confined to the site
    /// come before all others. Within either group, the site's home shards come first, and then spread shards.
    fn preferred(&self, site: &str) -> Vec<usize> {
        let home = self.home(site);
        let ranked = || self.shards.iter().enumerate().filter_map(|(at, shard)| Some((shard.rank(site, home)?, at)));
        let best = ranked().map(|(rank, _)| rank).min();
        ranked().filter(|(rank, _)| Some(*rank) == best).map(|(_, ordinal)| ordinal).collect()
    }

    /// Whether a shard was added, or has a changed weight.
    fn is_weighted(&self) -> bool {
        self.slots.len() > SLOTS || self.shards.iter().any(|shard| shard.weight != DEFAULT_WEIGHT)
    }

    /// Returns the office with this name, or the empty name that stands for spread shards. Case is ignored if there is
    /// no exact match, because directories write `Bangalore` for `bangalore`.
    fn home(&self, site: &str) -> &str {
        let homes = || self.shards.iter().map(|shard| shard.home.as_str());
        let exact = homes().find(|home| *home == site);
        exact.or_else(|| homes().find(|home| home.eq_ignore_ascii_case(site))).unwrap_or_default()
    }

    fn shard_of(&self, slot: u16) -> Option<usize> {
        self.slots.get(usize::from(slot)).copied()
    }

    fn slots_of(&self, ordinal: usize) -> impl Iterator<Item = u16> {
        self.slots.iter().zip(0u16..).filter(move |(owner, _)| **owner == ordinal).map(|(_, slot)| slot)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, BTreeSet};

    use super::*;
    use crate::base::ids::{ClusterId, RequestId, RoomId};
    use crate::base::refusal::Refusal;
    use crate::model::room::Visibility;
    use crate::proposal::command::Action;
    use crate::rules::authorize::{Facts, authorize};
    use crate::testkit::{ANN, BOB};

    fn home_slots(homes: [&str; 4]) -> HomeSlots {
        grown(&homes.map(|home| (home, DEFAULT_WEIGHT, "")))
    }

    /// Builds four initial shards and any added ones, each from its home, its weight and its sites.
    fn grown(shards: &[(&str, u32, &str)]) -> HomeSlots {
        let traits = shards.iter().map(|&(home, weight, sites)| ShardTraits {
            home: home.to_owned(),
            weight,
            confined: sites.split_whitespace().map(str::to_owned).collect(),
        });
        HomeSlots::new(traits, (0..SLOTS).map(|slot| slot / 1_024).chain(4..shards.len()))
    }

    fn random_id(n: u16) -> PersonId {
        PersonId::derive(ANN, RequestId::from_bytes(u128::from(n).to_be_bytes()))
    }

    /// Counts how many of `count` new rooms each shard gets, and checks that new users are divided in the same way.
    fn shares(slots: &HomeSlots, site: &str, count: u16) -> BTreeMap<usize, u16> {
        let mut shares = BTreeMap::new();
        for id in (0..count).map(random_id) {
            let ordinal = slots.shard_of(slots.slot(site, id.as_bytes()).expect("a slot is chosen"));
            assert_eq!(slots.shard_of(slots.person(site, id).slot()), ordinal);
            *shares.entry(ordinal.expect("the slot exists")).or_default() += 1;
        }
        shares
    }

    #[test]
    fn new_ids_are_divided_by_weight() {
        let slots = grown(&[0, 100, 0, 0, 100, 200, 0].map(|weight| ("", weight, "")));
        let shares = shares(&slots, "boston", 1_000);
        assert_eq!(Vec::from_iter(shares.keys().copied()), [1, 4, 5], "closed shards get nothing");
        for (ordinal, expected) in [(1, 250), (4, 250), (5, 500)] {
            assert!(shares[&ordinal].abs_diff(expected) < 60, "{shares:?}");
        }
    }

    #[test]
    fn confined_shards_get_all_new_ids_of_their_sites_and_no_others() {
        let slots = grown(&[
            ("", 100, ""),
            ("paris", 100, ""),
            ("boston", 100, ""),
            ("denver", 0, ""),
            ("bonn", 100, "bonn paris"),
            ("", 100, "bonn lyon"),
        ]);
        for (site, ordinal) in [("Bonn", 4), ("paris", 4), ("lyon", 5), ("boston", 2), ("denver", 0), ("*", 0)] {
            assert_eq!(shares(&slots, site, 20), BTreeMap::from([(ordinal, 20)]), "{site}");
            assert_eq!(slots.person(site, ANN).is_confined(), ordinal >= 4, "{site}");
        }
        assert!(slots.has_office("lyon") && !slots.has_office("oslo"));
    }

    #[test]
    fn earlier_user_id_is_recognised_after_shards_and_weights_change() {
        let weighted = |weights: &[u32]| grown(&Vec::from_iter(weights.iter().map(|weight| ("", *weight, ""))));
        let states = [
            home_slots([""; 4]),
            home_slots(["boston", "boston", "", ""]),
            weighted(&[0, 0, 100, 100]),
            weighted(&[0, 0, 0, 0, 100]),
            weighted(&[100, 0, 0, 0, 0, 100]),
        ];
        for (first, retry) in states.iter().flat_map(|first| states.iter().map(move |retry| (first, retry))) {
            for base in (0..8).map(random_id) {
                assert!(retry.can_derive(base, first.person("boston", base)));
                assert!(!retry.can_derive(base, first.person("boston", BOB)));
            }
        }
    }

    #[test]
    fn new_ids_go_to_own_office_or_spread_shard() {
        let homed = home_slots(["boston", "bangalore", "", "bangalore"]);
        for (site, shards) in [("boston", &[0][..]), ("Bangalore", &[1, 3]), ("denver", &[2]), ("*", &[2])] {
            let drawn = || (1..=40).map(|n| PersonId::from_bytes([n; 16]));
            let rooms = drawn().map(|id| homed.slot(site, id.as_bytes()).expect("there are homes"));
            let people = drawn().map(|id| homed.person(site, id).slot());
            for slots in [rooms.collect::<Vec<_>>(), people.collect()] {
                let hit: BTreeSet<u16> = slots.iter().map(|slot| slot / 1_024).collect();
                assert_eq!(Vec::from_iter(hit), shards, "{site}");
            }
        }
        let plain = home_slots([""; 4]);
        assert_eq!((plain.slot("boston", &[1; 16]), plain.person("boston", ANN)), (None, ANN));
    }

    #[test]
    fn dm_is_unique_and_placed_in_users_office() {
        let (homed, cluster) = (home_slots(["", "bangalore", "", ""]), ClusterId::from_bytes([8; 16]));
        let (asha, ravi) = (homed.person("bangalore", ANN), homed.person("bangalore", BOB));
        assert_eq!(ANN.direct_slot(BOB), None, "existing users keep their DMs");
        for peer in [ravi, BOB] {
            let room = RoomId::derive_direct(cluster, asha, peer);
            assert_eq!((room, room.slot() / 1_024), (RoomId::derive_direct(cluster, peer, asha), 1));
            let open = |room| Action::CreateRoom { room, visibility: Visibility::Direct, peer: Some(peer) };
            assert!(authorize(asha, &open(room), &Facts::default()).is_ok());
            assert_eq!(authorize(asha, &open(room.in_slot(0)), &Facts::default()), Err(Refusal::RouterTooOld));
        }
    }
}
