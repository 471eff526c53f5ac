//! Chooses the slots in which new rooms and people begin, where shards have homes.

use std::collections::BTreeSet;

use crate::base::ids::PersonId;
use crate::meta::MetaView;

/// Which slots are at home in which office.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Births {
    /// The home of each shard, by ordinal; empty for a spread one.
    homes: Vec<String>,
    /// The shard of each slot; none if no shard has a home.
    slots: Vec<usize>,
}

impl Births {
    /// `homes`: the site of each shard, empty for a spread one. `slots`: the ordinal of each slot's shard.
    pub fn new<'a>(homes: impl Iterator<Item = &'a str> + Clone, slots: impl Iterator<Item = usize>) -> Self {
        if homes.clone().all(str::is_empty) {
            return Self::default();
        }
        Self { homes: homes.map(str::to_owned).collect(), slots: slots.collect() }
    }

    /// As `meta` has them.
    pub fn of(view: &MetaView) -> Self {
        let homes = view.shards.iter().map(|place| place.home.as_ref().map_or("", |home| home.site.as_str()));
        Self::new(homes, view.slots.iter().map(|ordinal| usize::from(*ordinal)))
    }

    /// Whether no shard has a home, so that ids stay as they were drawn.
    pub fn is_empty(&self) -> bool {
        self.homes.is_empty()
    }

    /// Whether shards are at home at this site.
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

    /// The id for a new person of the office at `site`, or for one of a spread shard if there is none. It is the one
    /// that was drawn if no shard has a home.
    pub fn person(&self, site: &str, drawn: PersonId) -> PersonId {
        let home = self.home(site);
        if self.is_empty() { drawn } else { drawn.placed(|slot| self.is_at(slot, home)) }
    }

    /// Whether a router at some site makes this id of the one that was drawn.
    pub fn may_give(&self, drawn: PersonId, person: PersonId) -> bool {
        let sites: BTreeSet<&String> = self.homes.iter().collect();
        person == drawn || sites.into_iter().any(|site| self.person(site, drawn) == person)
    }

    /// The office of this name, or the empty name of spread shards. Directories write `Bangalore` for `bangalore`.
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

    fn births(homes: [&str; 4]) -> Births {
        Births::new(homes.into_iter(), (0..SLOTS).map(|slot| slot / 1_024))
    }

    #[test]
    fn rooms_and_people_begin_in_their_office_or_else_in_a_spread_shard() {
        let homed = births(["boston", "bangalore", "", "bangalore"]);
        for (site, shards) in [("boston", &[0][..]), ("Bangalore", &[1, 3]), ("denver", &[2]), ("*", &[2])] {
            let drawn = || (1..=40).map(|n| PersonId::from_bytes([n; 16]));
            let rooms = drawn().map(|id| homed.slot(site, id.as_bytes()).expect("there are homes"));
            let people = drawn().map(|id| homed.person(site, id).slot());
            for slots in [rooms.collect::<Vec<_>>(), people.collect()] {
                let hit: BTreeSet<u16> = slots.iter().map(|slot| slot / 1_024).collect();
                assert_eq!(Vec::from_iter(hit), shards, "{site}");
            }
        }
        let plain = births([""; 4]);
        assert_eq!((plain.slot("boston", &[1; 16]), plain.person("boston", ANN)), (None, ANN));
    }

    #[test]
    fn a_pair_has_one_direct_room_and_that_of_colleagues_is_in_their_office() {
        let (homed, cluster) = (births(["", "bangalore", "", ""]), ClusterId::from_bytes([8; 16]));
        let (asha, ravi) = (homed.person("bangalore", ANN), homed.person("bangalore", BOB));
        assert_eq!(ANN.direct_slot(BOB), None, "people of before keep their rooms");
        for peer in [ravi, BOB] {
            let room = RoomId::derive_direct(cluster, asha, peer);
            assert_eq!((room, room.slot() / 1_024), (RoomId::derive_direct(cluster, peer, asha), 1));
            let open = |room| Action::CreateRoom { room, visibility: Visibility::Direct, peer: Some(peer) };
            assert!(authorize(asha, &open(room), &Facts::default()).is_ok());
            assert_eq!(authorize(asha, &open(room.in_slot(0)), &Facts::default()), Err(Refusal::RouterTooOld));
        }
    }
}
