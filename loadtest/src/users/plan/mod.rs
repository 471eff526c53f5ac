//! Derives each user's office, habit, transport, rooms and working hours from a scenario and a seed.

mod rooms;
mod schedule;
#[cfg(test)]
mod tests;

use std::ops::Range;

pub(crate) use rooms::{MAX_ROOM_MEMBERS, Rooms};
use schedule::Curve;

use super::{
    rng::{Draw, SeededRng},
    scenario::{Habit, RoomGroup, Scenario, Zone},
};

/// The plan of a run, identical in the controller and in every worker. Users are numbered from 0.
#[derive(Debug)]
pub(crate) struct Plan {
    pub(crate) scenario: Scenario,
    pub(crate) seed: u64,
    pub(crate) rooms: Rooms,
    online: Curve,
    activity: Curve,
}

/// Returns a user's token subject. It is the same in every run, so that a reused cluster recognises the user.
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

    pub(super) fn rng(&self, draw: Draw, subject: u32, occasion: u64) -> SeededRng {
        SeededRng::new(self.seed, draw, subject, occasion)
    }

    /// Returns the range of users that worker number `worker` of `workers` simulates.
    pub(crate) fn people_of(&self, worker: u32, workers: u32) -> Range<u32> {
        let boundary = |worker| (u64::from(self.scenario.people()) * u64::from(worker) / u64::from(workers)) as u32;
        boundary(worker)..boundary(worker + 1)
    }

    /// Returns how many of these users have their own WebSocket. Such users are spread evenly over workers and rooms.
    pub(crate) fn sockets_among(&self, people: Range<u32>) -> u32 {
        let (sockets, all) = (u64::from(self.scenario.sockets()), u64::from(self.scenario.people()));
        (u64::from(people.end) * sockets / all - u64::from(people.start) * sockets / all) as u32
    }

    pub(crate) fn has_socket(&self, person: u32) -> bool {
        self.sockets_among(person..person + 1) == 1
    }

    /// Returns the index of a user's office in the scenario.
    pub(crate) fn office(&self, person: u32) -> usize {
        let shares = self.scenario.offices.iter().map(|office| office.share.0);
        self.rng(Draw::Office, person, 0).weighted(shares).unwrap_or(0)
    }

    pub(crate) fn is_guest(&self, person: u32) -> bool {
        self.scenario.offices[self.office(person)].zone != Zone::Staff
    }

    pub(crate) fn is_external(&self, person: u32) -> bool {
        self.scenario.offices[self.office(person)].zone == Zone::Outside
    }

    /// Returns the subject of a user's account. An account keeps its zone across runs, so external users get separate
    /// accounts.
    pub(crate) fn account(&self, person: u32) -> String {
        subject(person) + &self.scenario.account_suffix + if self.is_external(person) { "-outside" } else { "" }
    }

    pub(crate) fn habit(&self, person: u32) -> &Habit {
        let shares = self.scenario.habits.iter().map(|habit| habit.share.0);
        &self.scenario.habits[self.rng(Draw::Habit, person, 0).weighted(shares).unwrap_or(0)]
    }

    pub(crate) fn group(&self, room: u32) -> &RoomGroup {
        &self.scenario.rooms[self.rooms.group(room)]
    }

    /// Returns whether the controller adds this member to the room. Other members join by themselves.
    pub(crate) fn is_invited(&self, person: u32, room: u32) -> bool {
        self.group(room).is_members_only() || self.is_guest(person)
    }

    /// Returns whether the scenario's storm number `storm` disconnects this user.
    pub(crate) fn is_hit(&self, person: u32, storm: usize) -> bool {
        let (office, hit) = (&self.scenario.offices[self.office(person)], &self.scenario.storms[storm]);
        hit.office.as_ref().is_none_or(|name| *name == office.name)
            && self.rng(Draw::Storm, person, storm as u64).chance(hit.share.0)
    }

    /// Picks a present member to send a room's scheduled message. Returns `None` if 16 random picks are all absent.
    pub(crate) fn speaker(&self, room: u32, time: u64) -> Option<u32> {
        let (mut rng, size) = (self.rng(Draw::Speaker, room, time), self.rooms.size(room));
        let mut candidates = (0..16).map(|_| self.rooms.member(room, rng.below(size.into()) as u32));
        candidates.find(|person| self.is_present(*person, time))
    }
}
