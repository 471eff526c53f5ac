//! What the directory knows about each shard, beyond its route. The list of shards only grows, at its end.

use hansard_domain::ShardId;
use hansard_domain::limits::{DEFAULT_WEIGHT, SLOTS};
use hansard_domain::placement::{HomeSlots, ShardTraits};
use hansard_proto::cluster::v1 as edge;

use super::{State, Target};

impl State {
    /// Returns the slots in which each office creates new rooms and users.
    pub fn home_slots(&self) -> HomeSlots {
        let Some(placement) = &self.placement else { return HomeSlots::default() };
        let traits = |place: &edge::ShardPlace| ShardTraits {
            home: place.home.clone(),
            weight: place.weight.unwrap_or(DEFAULT_WEIGHT),
            confined: place.confined.clone(),
        };
        HomeSlots::new(placement.shards.iter().map(traits), placement.slots.iter().map(|ordinal| *ordinal as usize))
    }

    /// Returns the target that addresses a shard, or `None` if the shard is unknown.
    pub fn target_of(&self, shard: ShardId) -> Option<Target> {
        if shard == ShardId::META {
            return Some(Target::Meta);
        }
        self.placement.as_ref()?.shards.iter().position(|place| *place.shard == *shard.as_bytes()).map(Target::Ordinal)
    }

    /// Returns the only sites that may store the content of the target's shard: an empty list if it is not confined,
    /// and `None` if it is unknown.
    pub fn confinement(&self, target: Target) -> Option<Vec<String>> {
        match self.target_of(self.route(target)?.shard)? {
            Target::Ordinal(ordinal) => Some(self.placement.as_ref()?.shards[ordinal].confined.clone()),
            _ => Some(Vec::new()),
        }
    }

    /// Whether the target is a room whose id names an added shard that this router does not know.
    pub fn lacks_shard_of(&self, target: Target) -> bool {
        matches!(target, Target::Room(room) if usize::from(room.slot()) >= SLOTS) && self.route(target).is_none()
    }
}

#[cfg(test)]
mod tests {
    use hansard_domain::{PersonId, RoomId};
    use hansard_proto::convert::bytes;
    use hansard_runtime::clock::ManualClock;

    use super::*;

    const ADDED: ShardId = ShardId::from_bytes([2; 16]);

    fn learn(state: &mut State, revision: u64, shards: Vec<edge::ShardPlace>) {
        let slots = std::iter::repeat_n(0, SLOTS).chain(1..shards.len() as u32).collect();
        let placement = Some(edge::Placement { shards, slots, ..Default::default() });
        state.merge(edge::Directory { revision, placement, ..Default::default() }, &ManualClock::new(0));
    }

    fn initial(weight: Option<u32>) -> edge::ShardPlace {
        edge::ShardPlace { shard: bytes(ShardId::from_bytes([1; 16])), weight, ..Default::default() }
    }

    #[test]
    fn added_shard_is_routed_only_once_it_is_known() {
        let (mut state, room) = (State::default(), Target::Room(RoomId::from_bytes([7; 16]).in_slot(SLOTS as u16)));
        learn(&mut state, 1, vec![initial(None)]);
        assert!(state.lacks_shard_of(room) && !state.lacks_shard_of(Target::Room(RoomId::from_bytes([7; 16]))));
        assert_eq!((state.route(room), state.confinement(room), state.target_of(ADDED)), (None, None, None));

        let added = edge::ShardPlace { shard: bytes(ADDED), confined: vec!["paris".into()], ..Default::default() };
        learn(&mut state, 2, vec![initial(None), added]);
        assert!(!state.lacks_shard_of(room));
        assert_eq!((state.route(room).unwrap().shard, state.target_of(ADDED)), (ADDED, Some(Target::Ordinal(1))));
        assert_eq!(state.confinement(room).unwrap(), ["paris"]);
        assert_eq!(state.confinement(Target::Meta), Some(vec![]));
    }

    #[test]
    fn new_rooms_and_users_follow_the_weights() {
        let mut state = State::default();
        learn(&mut state, 1, vec![initial(None)]);
        assert!(state.home_slots().is_empty(), "an older node sends no weight");
        learn(&mut state, 2, vec![initial(Some(0)), edge::ShardPlace { shard: bytes(ADDED), ..Default::default() }]);
        for random in (0..20).map(|byte| [byte; 16]) {
            assert_eq!(state.home_slots().slot("boston", &random), Some(SLOTS as u16));
            let person = state.home_slots().person("boston", PersonId::from_bytes(random));
            assert_eq!(state.route(Target::Home(person)).unwrap().shard, ADDED);
        }
    }
}
