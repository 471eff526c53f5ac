//! What follows from a scenario and a seed: every person's office, habit, carrier, rooms and hours.

mod rooms;
mod schedule;
#[cfg(test)]
mod tests;

use std::ops::Range;

pub(crate) use rooms::{ROOM_MEMBERS, Rooms};
use schedule::Curve;

use super::{
    dice::{Dice, Draw},
    scenario::{Habit, RoomGroup, Scenario, Zone},
};

/// The same in the controller and in every worker. People are numbered from 0.
#[derive(Debug)]
pub(crate) struct Plan {
    pub(crate) scenario: Scenario,
    pub(crate) seed: u64,
    pub(crate) rooms: Rooms,
    online: Curve,
    activity: Curve,
}

/// A person's subject in tokens. It is the same in every run, so that a cluster that is used again knows them.
pub(crate) fn subject(person: u32) -> String {
    format!("load-{person}")
}

impl Plan {
    pub(crate) fn new(scenario: Scenario, seed: u64) -> Self {
        Self {
            rooms: Rooms::new(&scenario, seed),
            online: Curve::new(&scenario, |ramp| ramp.online.map(|online| online.0)),
            activity: Curve::new(&scenario, |ramp| ramp.activity.map(|activity| activity.0)),
            scenario,
            seed,
        }
    }

    pub(super) fn dice(&self, draw: Draw, subject: u32, occasion: u64) -> Dice {
        Dice::new(self.seed, draw, subject, occasion)
    }

    /// The people of one of so many workers.
    pub(crate) fn people_of(&self, worker: u32, workers: u32) -> Range<u32> {
        let border = |worker| (u64::from(self.scenario.people()) * u64::from(worker) / u64::from(workers)) as u32;
        border(worker)..border(worker + 1)
    }

    /// How many of these people have a WebSocket of their own. They are spread evenly, over workers and rooms alike.
    pub(crate) fn sockets_among(&self, people: Range<u32>) -> u32 {
        let (sockets, all) = (u64::from(self.scenario.sockets()), u64::from(self.scenario.people()));
        (u64::from(people.end) * sockets / all - u64::from(people.start) * sockets / all) as u32
    }

    pub(crate) fn has_socket(&self, person: u32) -> bool {
        self.sockets_among(person..person + 1) == 1
    }

    /// The index of a person's office in the scenario.
    pub(crate) fn office(&self, person: u32) -> usize {
        let shares = self.scenario.offices.iter().map(|office| office.share.0);
        self.dice(Draw::Office, person, 0).weighted(shares).unwrap_or(0)
    }

    pub(crate) fn is_guest(&self, person: u32) -> bool {
        self.scenario.offices[self.office(person)].zone != Zone::Staff
    }

    pub(crate) fn is_outsider(&self, person: u32) -> bool {
        self.scenario.offices[self.office(person)].zone == Zone::Outside
    }

    /// An account keeps its zone, so people from outside have other accounts than the staff of another run.
    pub(crate) fn account(&self, person: u32) -> String {
        subject(person) + if self.is_outsider(person) { "-outside" } else { "" }
    }

    pub(crate) fn habit(&self, person: u32) -> &Habit {
        let shares = self.scenario.habits.iter().map(|habit| habit.share.0);
        &self.scenario.habits[self.dice(Draw::Habit, person, 0).weighted(shares).unwrap_or(0)]
    }

    pub(crate) fn group(&self, room: u32) -> &RoomGroup {
        &self.scenario.rooms[self.rooms.group(room)]
    }

    /// Whether the room's owner has to invite this member, who otherwise joins.
    pub(crate) fn is_invited(&self, person: u32, room: u32) -> bool {
        self.group(room).private || self.is_guest(person)
    }

    /// Whether a storm, by its index in the scenario, takes a person's session.
    pub(crate) fn is_hit(&self, person: u32, storm: usize) -> bool {
        let (office, hit) = (&self.scenario.offices[self.office(person)], &self.scenario.storms[storm]);
        hit.office.as_ref().is_none_or(|name| *name == office.name)
            && self.dice(Draw::Storm, person, storm as u64).chance(hit.share.0)
    }

    /// Who speaks when it is a room's turn; `None` if hardly any of its members is there.
    pub(crate) fn speaker(&self, room: u32, time: u64) -> Option<u32> {
        let (mut dice, size) = (self.dice(Draw::Speaker, room, time), self.rooms.size(room));
        let mut candidates = (0..16).map(|_| self.rooms.member(room, dice.below(size.into()) as u32));
        candidates.find(|person| self.is_present(*person, time))
    }
}
