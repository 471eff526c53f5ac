//! Chooses the slots of new rooms and users, in a cluster whose shards have home offices.

use std::collections::BTreeSet;

use crate::base::ids::PersonId;
use crate::meta::MetaView;

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct HomeSlots {
    /// The home office of each shard, by ordinal. Empty for a spread shard.
    homes: Vec<String>,
    /// The shard ordinal of each slot. Empty if no shard has a home.
    slots: Vec<usize>,
}

impl HomeSlots {
    /// `homes` yields each shard's home site, which is empty for a spread shard. `slots` yields each slot's shard
    /// ordinal.
    pub fn new<'a>(homes: impl Iterator<Item = &'a str> + Clone, slots: impl Iterator<Item = usize>) -> Self {
        if homes.clone().all(str::is_empty) {
            return Self::default();
        }
        Self { homes: homes.map(str::to_owned).collect(), slots: slots.collect() }
    }

    pub fn of(view: &MetaView) -> Self {
        let homes = view.shards.iter().map(|place| place.home.as_ref().map_or("", |home| home.site.as_str()));
        Self::new(homes, view.slots.iter().map(|ordinal| usize::from(*ordinal)))
    }

    /// Whether no shard has a home office, in which case generated ids are used unchanged.
    pub fn is_empty(&self) -> bool {
        self.homes.is_empty()
    }

    /// Whether `site` is the home office of any shard.
    pub fn has_office(&self, site: &str) -> bool {
        !self.home(site).is_empty()
    }

    /// A slot of the office at `site`, or of a spread shard if there is none, picked by the bytes of a random id.
    /// `None` if no shard has a home.
    pub fn slot(&self, site: &str, random: &[u8; 16]) -> Option<u16> {
        let home = self.home(site);
        let slots: Vec<u16> = (0..).take(self.slots.len()).filter(|slot| self.is_at(*slot, home)).collect();
        let pick = u128::from_be_bytes(*random).checked_rem(slots.len() as u128)?;
        slots.get(pick as usize).copied()
    }

    /// Returns an id for a new user whose home shard is in the office at `site`, or is a spread shard if there is no
    /// such office. Returns `base` if no shard has a home.
    pub fn person(&self, site: &str, base: PersonId) -> PersonId {
        let home = self.home(site);
        if self.is_empty() { base } else { base.placed(|slot| self.is_at(slot, home)) }
    }

    /// Whether a router at any site could derive the id `person` from `base`.
    pub fn can_derive(&self, base: PersonId, person: PersonId) -> bool {
        let sites: BTreeSet<&String> = self.homes.iter().collect();
        person == base || sites.into_iter().any(|site| self.person(site, base) == person)
    }

    /// Returns the office with this name, or the empty name that stands for spread shards. Case is ignored if there is
    /// no exact match, because directories write `Bangalore` for `bangalore`.
    fn home(&self, site: &str) -> &str {
        let exact = self.homes.iter().find(|home| *home == site);
        exact.or_else(|| self.homes.iter().find(|home| home.eq_ignore_ascii_case(site))).map_or("", String::as_str)
    }

    fn is_at(&self, slot: u16, home: &str) -> bool {
        self.slots.get(usize::from(slot)).and_then(|ordinal| self.homes.get(*ordinal)).is_some_and(|at| at == home)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::ids::{ClusterId, RoomId};
    use crate::base::refusal::Refusal;
    use crate::limits::SLOTS;
    use crate::model::room::Visibility;
    use crate::proposal::command::Action;
    use crate::rules::authorize::{Facts, authorize};
    use crate::testkit::{ANN, BOB};

    fn home_slots(homes: [&str; 4]) -> HomeSlots {
        HomeSlots::new(homes.into_iter(), (0..SLOTS).map(|slot| slot / 1_024))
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
