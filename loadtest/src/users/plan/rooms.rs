//! Computes a user's rooms and a room's members, so that no process has to store member lists.
//!
//! A layer permutes all users and splits the resulting sequence into rooms, so each user is in at most one room per
//! layer.

use std::ops::Range;

use crate::users::{
    rng::{Draw, SeededRng},
    scenario::{RoomGroup, Scenario},
};

/// The maximum number of simulated members per room: the product's limit of 100,000, minus the owner.
pub(crate) const MAX_ROOM_MEMBERS: u32 = 99_999;

/// All rooms of a run, numbered from 0.
#[derive(Debug)]
pub(crate) struct Rooms {
    people: u64,
    layers: Vec<Layer>,
}

#[derive(Debug)]
struct Layer {
    /// The layer's index in the scenario's `rooms`.
    group: usize,
    first_room: u32,
    /// The end position of each of the layer's rooms in the permuted sequence.
    ends: Vec<u32>,
    /// A user's position is `(person * factor + shift) mod people`.
    factor: u64,
    inverse: u64,
    shift: u64,
}

impl Rooms {
    pub(super) fn new(scenario: &Scenario, seed: u64) -> Self {
        let people = u64::from(scenario.people());
        let mut rooms = Self { people, layers: Vec::new() };
        let mut pairings = Vec::new();
        for (index, group) in scenario.rooms.iter().enumerate() {
            for _ in 0..group.per_person {
                let mut rng = SeededRng::new(seed, Draw::Layer, rooms.layers.len() as u32, 0);
                let mut factors = std::iter::repeat_with(|| 1 + rng.below(people));
                let with_inverse = |factor| Some((factor, modular_inverse(factor, people)?));
                let found = if group.direct {
                    // The two users of a pair are `inverse` apart. Two users have only one direct message room, so
                    // each layer needs a distance of its own, and a very small run may have none left.
                    let first = factors.next().unwrap_or(1);
                    let mut candidates = (first..=people).chain(1..first).filter_map(with_inverse);
                    let found = candidates.find(|(_, inverse)| !pairings.contains(inverse));
                    pairings.extend(found.into_iter().flat_map(|(_, inverse)| [inverse, people - inverse]));
                    found
                } else {
                    factors.find_map(with_inverse)
                };
                let Some((factor, inverse)) = found else { break };
                let (first_room, ends) = (rooms.count(), split_into_rooms(group, scenario.people()));
                rooms.layers.push(Layer { group: index, first_room, ends, factor, inverse, shift: rng.below(people) });
            }
        }
        rooms
    }

    pub(crate) fn count(&self) -> u32 {
        self.layers.last().map_or(0, |layer| layer.first_room + layer.ends.len() as u32)
    }

    /// Returns a user's rooms in ascending order.
    pub(crate) fn of(&self, person: u32) -> impl Iterator<Item = u32> {
        self.layers.iter().filter_map(move |layer| {
            let position = ((u64::from(person) * layer.factor + layer.shift) % self.people) as u32;
            let index = layer.ends.partition_point(|end| *end <= position);
            (index < layer.ends.len()).then_some(layer.first_room + index as u32)
        })
    }

    /// Returns the index of the room's `[[rooms]]` table in the scenario.
    pub(crate) fn group(&self, room: u32) -> usize {
        self.locate(room).0.group
    }

    pub(crate) fn size(&self, room: u32) -> u32 {
        self.locate(room).1.len() as u32
    }

    /// Returns the member at `index`, which must be below the room's size.
    pub(crate) fn member(&self, room: u32, index: u32) -> u32 {
        let (layer, positions) = self.locate(room);
        ((u64::from(positions.start + index) + self.people - layer.shift) * layer.inverse % self.people) as u32
    }

    pub(crate) fn members(&self, room: u32) -> impl Iterator<Item = u32> {
        (0..self.size(room)).map(move |index| self.member(room, index))
    }

    fn locate(&self, room: u32) -> (&Layer, Range<u32>) {
        let layer = &self.layers[self.layers.partition_point(|layer| layer.first_room <= room) - 1];
        let index = (room - layer.first_room) as usize;
        (layer, index.checked_sub(1).map_or(0, |before| layer.ends[before])..layer.ends[index])
    }
}

/// Splits a sequence of users into rooms whose sizes follow Zipf's law. Returns each room's end position.
fn split_into_rooms(group: &RoomGroup, people: u32) -> Vec<u32> {
    let members = (f64::from(people) * group.share.0).ceil() as u32;
    if group.direct {
        return (2..=members).step_by(2).collect();
    }
    // Cap the size, so that a run with few users still has several rooms.
    let largest = f64::from(group.largest.min(members / 4));
    let (mut ends, mut end) = (Vec::new(), 0);
    while end < members {
        let size = match group.all_hands {
            true => members.div_ceil(members.div_ceil(MAX_ROOM_MEMBERS)),
            false => ((largest / (ends.len() as f64 + 1.0).powf(group.zipf.0)) as u32).max(group.smallest),
        };
        end = members.min(end + size);
        ends.push(end);
    }
    ends
}

/// Uses the extended Euclidean algorithm. Returns `None` if the two numbers are not coprime.
fn modular_inverse(number: u64, modulus: u64) -> Option<u64> {
    let (mut remainders, mut factors) = ((modulus as i64, number as i64), (0, 1));
    while remainders.1 != 0 {
        let quotient = remainders.0 / remainders.1;
        remainders = (remainders.1, remainders.0 - quotient * remainders.1);
        factors = (factors.1, factors.0 - quotient * factors.1);
    }
    (remainders.0 == 1).then(|| factors.0.rem_euclid(modulus as i64) as u64)
}
