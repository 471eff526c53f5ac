//! Who is in which room. Both directions are computed, so no process holds a list of members.
//!
//! A layer shuffles all people by a bijection and cuts the row into rooms, so that each is in at most one of them.

use std::ops::Range;

use crate::users::{
    dice::{Dice, Draw},
    scenario::{RoomGroup, Scenario},
};

/// People in a room: the product's 100,000 without the room's owner.
pub(crate) const ROOM_MEMBERS: u32 = 99_999;

/// All rooms of a run, numbered from 0.
#[derive(Debug)]
pub(crate) struct Rooms {
    people: u64,
    layers: Vec<Layer>,
}

#[derive(Debug)]
struct Layer {
    /// Its index in the scenario's `rooms`.
    group: usize,
    first_room: u32,
    /// Where each of its rooms ends in the row.
    ends: Vec<u32>,
    /// A person stands at `(person * factor + shift) mod people`.
    factor: u64,
    inverse: u64,
    shift: u64,
}

impl Rooms {
    pub(super) fn new(scenario: &Scenario, seed: u64) -> Self {
        let people = u64::from(scenario.people());
        let mut rooms = Self { people, layers: Vec::new() };
        for (index, group) in scenario.rooms.iter().enumerate() {
            for _ in 0..group.per_person {
                let mut dice = Dice::new(seed, Draw::Layer, rooms.layers.len() as u32, 0);
                let (factor, inverse) = loop {
                    let factor = 1 + dice.below(people);
                    if let Some(inverse) = modular_inverse(factor, people) {
                        break (factor, inverse);
                    }
                };
                let (first_room, ends) = (rooms.count(), cut(group, scenario.people()));
                rooms.layers.push(Layer { group: index, first_room, ends, factor, inverse, shift: dice.below(people) });
            }
        }
        rooms
    }

    pub(crate) fn count(&self) -> u32 {
        self.layers.last().map_or(0, |layer| layer.first_room + layer.ends.len() as u32)
    }

    /// The rooms that a person is in, in ascending order.
    pub(crate) fn of(&self, person: u32) -> impl Iterator<Item = u32> {
        self.layers.iter().filter_map(move |layer| {
            let position = ((u64::from(person) * layer.factor + layer.shift) % self.people) as u32;
            let index = layer.ends.partition_point(|end| *end <= position);
            (index < layer.ends.len()).then_some(layer.first_room + index as u32)
        })
    }

    /// The index of a room's table in the scenario.
    pub(crate) fn group(&self, room: u32) -> usize {
        self.locate(room).0.group
    }

    pub(crate) fn size(&self, room: u32) -> u32 {
        self.locate(room).1.len() as u32
    }

    /// One of a room's members; `index` is below its size.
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

/// Cuts a row of people into rooms whose sizes fall by Zipf's law.
fn cut(group: &RoomGroup, people: u32) -> Vec<u32> {
    let members = (f64::from(people) * group.share.0).ceil() as u32;
    // A scenario that is tried with few people still has several rooms.
    let largest = f64::from(group.largest.min(members / 4));
    let (mut ends, mut end) = (Vec::new(), 0);
    while end < members {
        let size = match group.all_hands {
            true => members.div_ceil(members.div_ceil(ROOM_MEMBERS)),
            false => ((largest / (ends.len() as f64 + 1.0).powf(group.zipf.0)) as u32).max(group.smallest),
        };
        end = members.min(end + size);
        ends.push(end);
    }
    ends
}

/// By the extended Euclidean algorithm; `None` if the two have a common divisor.
fn modular_inverse(number: u64, modulus: u64) -> Option<u64> {
    let (mut remainders, mut factors) = ((modulus as i64, number as i64), (0, 1));
    while remainders.1 != 0 {
        let quotient = remainders.0 / remainders.1;
        remainders = (remainders.1, remainders.0 - quotient * remainders.1);
        factors = (factors.1, factors.0 - quotient * factors.1);
    }
    (remainders.0 == 1).then(|| factors.0.rem_euclid(modulus as i64) as u64)
}
