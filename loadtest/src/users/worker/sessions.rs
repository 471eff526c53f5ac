//! Keeps each user's session open while the scenario wants it. Sign-ins are limited in concurrency, and broken sessions
//! resume from their cursors.

use std::time::Duration;

use hansard_client::{
    v1::{Cursor, Follow, Hello, connect_request::Frame},
    wire::{self, Status},
};

use super::{
    carriers,
    crowd::{Crowd, Timer},
};
use crate::{
    AGENT,
    results::Operation,
    users::{
        clock::between,
        protocol::{Step, TOKEN_LIFE},
        rng::Draw,
    },
};

/// The minimum and maximum delay between sign-in attempts that the protocol recommends, in microseconds.
const BACKOFF: (u64, u64) = (50_000, 3_000_000);
/// The retry delay if the router specifies none, in microseconds.
pub(super) const RETRY: u64 = 100_000;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Connection {
    #[default]
    Offline,
    /// In the queue, or waiting for a [`Timer::SignIn`].
    Waiting,
    Opening,
    Online,
    Closing,
}

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct FollowState {
    /// Whether the session has requested the follow.
    pub(super) is_requested: bool,
    /// Whether the router has confirmed the follow.
    pub(super) is_established: bool,
    /// Whether a [`Timer::MarkRead`] is pending.
    pub(super) will_mark: bool,
}

/// A user's state, apart from their follows.
#[derive(Clone, Debug, Default)]
pub(super) struct Person {
    connection: Connection,
    carrier: u16,
    /// The number of sign-in attempts in total. `failures` counts those since the last welcome.
    attempts: u32,
    failures: u8,
    has_turn: bool,
    has_joined: bool,
    /// Whether the user has followed rooms before, so that a new session counts as a resume.
    resumes: bool,
    pub(super) is_wanted: bool,
    /// Whether the user is a slow reader who is currently not reading.
    pub(super) is_paused: bool,
    /// The number of the user's last request.
    pub(super) requests: u32,
    pub(super) away_until: u64,
    /// When the session or its follows should have been requested. `requested_at` is when they were.
    due: u64,
    requested_at: u64,
    /// The reconnect delay that the router requested for the end of this session.
    pub(super) reconnect_after_ms: Option<u32>,
}

impl Person {
    pub(super) fn is_online(&self) -> bool {
        self.connection == Connection::Online
    }

    fn operation(&self) -> Operation {
        if self.resumes { Operation::Resume } else { Operation::Connect }
    }
}

impl Crowd {
    /// Returns the carrier of a user's session, if the user is online.
    pub(super) fn session(&self, person: u32) -> Option<&wire::Sessions> {
        let state = self.person(person);
        self.carriers[usize::from(state.carrier)].as_ref().filter(|_| state.is_online())
    }

    /// Decides whether a user should have a session at `time`, and opens or closes it. A user does not sign out
    /// voluntarily while a request is pending.
    pub(super) fn reconsider(&mut self, person: u32, time: u64) {
        let (state, scenario_time) = (self.person(person), time.saturating_sub(self.start));
        let is_present = match self.step {
            Step::Join | Step::Follow => !state.has_joined || self.plan.is_present(person, 0),
            Step::Run(_) | Step::CatchUp => {
                self.plan.is_present(person, scenario_time.min(self.plan.scenario.duration.0))
            }
            Step::Check => true,
        };
        let is_wanted = time >= state.away_until && (is_present || self.has_requests(person));
        if !is_wanted {
            self.abandon_sign_in(person, time);
        }
        let state = self.person_mut(person);
        if is_wanted && !state.is_wanted {
            state.due = time;
        }
        state.is_wanted = is_wanted;
        match (is_wanted, state.connection) {
            (true, Connection::Offline) => self.enqueue(person),
            (false, _) => self.disconnect(person),
            (true, _) => {}
        }
        self.update_attendance(person, time);
    }

    /// Disconnects a user from `from` until `until`, even if requests are pending.
    pub(super) fn interrupt(&mut self, person: u32, from: u64, until: u64) {
        let until = until.min(self.start + self.plan.scenario.duration.0).max(self.person(person).away_until);
        if until > from {
            self.abandon_sign_in(person, from);
        }
        // A user who is still signing in keeps the original start time.
        if self.person(person).is_online() {
            self.person_mut(person).due = from;
        }
        self.disconnect(person);
        let state = self.person_mut(person);
        state.away_until = until;
        if until > from {
            state.is_wanted = false;
            self.update_attendance(person, from);
            self.set_timer(until, Timer::Return(person));
        }
    }

    /// Records an unfinished sign-in if the user is still waiting for a session.
    pub(super) fn abandon_sign_in(&mut self, person: u32, time: u64) {
        let state = self.person(person);
        if state.is_wanted && !state.is_online() {
            let (operation, wait) = (state.operation(), between(state.due, time));
            self.recorder.unfinished(operation, wait);
        }
    }

    fn disconnect(&mut self, person: u32) {
        let Person { connection, carrier, .. } = *self.person(person);
        if matches!(connection, Connection::Opening | Connection::Online) {
            self.set_connection(person, Connection::Closing);
            self.carriers[usize::from(carrier)].iter().for_each(|sessions| sessions.close(person));
        }
    }

    fn enqueue(&mut self, person: u32) {
        self.set_connection(person, Connection::Waiting);
        self.queue.push_back(person);
    }

    pub(super) fn queue_for_following(&mut self, person: u32) {
        if self.person(person).is_online() {
            self.queue.push_back(person);
        }
    }

    pub(super) fn give_turn(&mut self, person: u32) {
        let (now, is_closed_loop) = (self.clock.now(), !matches!(self.step, Step::Run(_) | Step::CatchUp));
        let state = self.person_mut(person);
        if std::mem::replace(&mut state.has_turn, true) {
            return;
        }
        if is_closed_loop {
            state.due = now;
        }
        let connection = state.connection;
        self.turns += 1;
        match connection {
            Connection::Waiting => self.sign_in(person),
            Connection::Online => {
                self.person_mut(person).requested_at = now;
                self.load_page(person, now);
                self.follow_rooms(person);
                self.settle(person);
            }
            _ => self.end_turn(person),
        }
    }

    fn end_turn(&mut self, person: u32) {
        self.turns -= u32::from(std::mem::take(&mut self.person_mut(person).has_turn));
    }

    /// Called after each response that a user was waiting for. Ends their turn if nothing is pending, and lets them
    /// sign out.
    pub(super) fn settle(&mut self, person: u32) {
        if !self.person(person).is_online() || self.has_requests(person) {
            return;
        }
        if self.step == Step::Follow && self.follows.of(person).any(|follow| !self.follow_states[follow].is_established)
        {
            return;
        }
        self.person_mut(person).has_joined = true;
        self.end_turn(person);
        self.reconsider(person, self.clock.now());
    }

    pub(super) fn sign_in(&mut self, person: u32) {
        let state = self.person_mut(person);
        if state.connection != Connection::Waiting {
            return;
        }
        if !state.is_wanted {
            state.connection = Connection::Offline;
            return self.end_turn(person);
        }
        state.attempts += 1;
        let Some((carrier, sessions)) = self.choose_carrier(person) else {
            return self.back_off(person, Duration::ZERO);
        };
        // The web client follows its rooms after the welcome.
        let follows = if self.step == Step::Join || self.is_web() { 0..0 } else { self.follows.of(person) };
        let cursors = follows.clone().map(|follow| Cursor {
            room: self.follows.room_id(self.follows.room(follow)).to_owned(),
            after_seq: self.follows.cursor(follow),
        });
        let hello = Hello { token: self.token(person), cursors: cursors.collect(), agent: AGENT.to_owned() };
        if let Err(error) = sessions.open(person, hello) {
            self.last_error = error.to_string();
            return self.back_off(person, Duration::ZERO);
        }
        self.follow_states[follows].iter_mut().for_each(|follow| follow.is_requested = true);
        let now = self.clock.now();
        let state = self.person_mut(person);
        (state.connection, state.carrier, state.requested_at) = (Connection::Opening, carrier, now);
    }

    pub(super) fn token(&self, person: u32) -> String {
        self.issuer.token(&self.plan.account(person), &format!("Person {person}"), TOKEN_LIFE)
    }

    /// Picks a random reachable router of the user's office. Each attempt makes a new random choice.
    fn choose_carrier(&self, person: u32) -> Option<(u16, &wire::Sessions)> {
        let (routers, socket) = (&self.job.office_routers[self.plan.office(person)], self.plan.has_socket(person));
        let all = routers.iter().map(|router| carriers::number(*router, socket));
        let mut up = all.filter_map(|carrier| Some((carrier, self.carriers[usize::from(carrier)].as_ref()?)));
        let mut rng = self.plan.rng(Draw::Router, person, self.person(person).attempts.into());
        up.nth(rng.below(up.clone().count() as u64) as usize)
    }

    /// Schedules another sign-in attempt. The user keeps their turn, so that an overloaded cluster does not get more
    /// users.
    fn back_off(&mut self, person: u32, hint: Duration) {
        let state = self.person_mut(person);
        let longest = (BACKOFF.0 << state.failures.min(10)).min(BACKOFF.1);
        (state.connection, state.failures) = (Connection::Waiting, state.failures.saturating_add(1));
        let mut rng = self.plan.rng(Draw::Pause, person, self.person(person).attempts.into());
        let pause = (hint.as_micros() as u64).max(longest / 2 + rng.below(longest / 2));
        self.set_timer(self.clock.now() + pause, Timer::SignIn(person));
    }

    pub(super) fn on_welcome(&mut self, person: u32, now: u64) {
        if self.person(person).connection != Connection::Opening {
            return;
        }
        self.set_connection(person, Connection::Online);
        let state = self.person_mut(person);
        let (operation, due, requested_at) = (state.operation(), state.due, state.requested_at);
        state.failures = 0;
        self.recorder.record(operation, between(due, now), between(requested_at, now));
        if !self.is_setting_up() {
            self.end_turn(person);
        }
        if !self.person(person).has_joined && self.person(person).requests == 0 {
            self.join_rooms(person, now);
        }
        self.transmit_all(person);
        self.load_page(person, due);
        self.follow_rooms(person);
        self.settle(person);
    }

    pub(super) fn on_closed(&mut self, person: u32, status: Option<Status>, now: u64) {
        let Person { connection, is_wanted, has_turn, .. } = *self.person(person);
        self.set_connection(person, Connection::Offline);
        for follow in &mut self.follow_states[self.follows.of(person)] {
            (follow.is_requested, follow.is_established) = (false, false);
        }
        self.reset_in_flight(person);
        let reconnect_after =
            self.person_mut(person).reconnect_after_ms.take().map(|ms| Duration::from_millis(ms.into()));
        if connection == Connection::Closing {
            self.end_turn(person);
            return if is_wanted {
                self.enqueue(person)
            };
        }
        let status = status.unwrap_or_default();
        let (operation, hint) = (self.person(person).operation(), reconnect_after.max(wire::retry_after(&status)));
        let reason = self.set_last_error(&status);
        match hint {
            Some(_) => self.recorder.refusal(operation, &reason),
            None => self.recorder.error(operation, &reason),
        }
        if connection == Connection::Online {
            self.person_mut(person).due = now;
        }
        if has_turn || hint.is_some() || connection == Connection::Opening {
            self.back_off(person, hint.unwrap_or_default());
        } else {
            self.enqueue(person);
        }
    }

    /// Requests the follows that the session has not requested yet.
    pub(super) fn follow_rooms(&mut self, person: u32) {
        let Some(session) = self.session(person).filter(|_| self.step != Step::Join).cloned() else { return };
        for follow in self.follows.of(person) {
            if self.follow_states[follow].is_requested {
                continue;
            }
            let room = self.follows.room_id(self.follows.room(follow)).to_owned();
            let frame = Frame::Follow(Follow {
                room,
                after_seq: self.follows.cursor(follow),
                from_now: false,
                skip_joins: false,
            });
            if session.send(person, frame).is_err() {
                return self.set_timer(self.clock.now() + RETRY, Timer::Refollow(person));
            }
            self.follow_states[follow].is_requested = true;
        }
    }

    pub(super) fn on_followed(&mut self, person: u32, follow: usize, now: u64) {
        self.follow_states[follow].is_established = true;
        self.person_mut(person).resumes = true;
        if self.step == Step::Follow {
            let latency = between(self.person(person).requested_at, now);
            self.recorder.record(Operation::Join, latency, latency);
            self.settle(person);
        }
    }

    /// Handles a member's follow that was refused or ended, by retrying it. If it keeps failing, the checker reports
    /// missing messages.
    pub(super) fn on_unfollowed(&mut self, person: u32, follow: usize, status: &Status, now: u64) {
        let state = &mut self.follow_states[follow];
        (state.is_requested, state.is_established) = (false, false);
        let pause = self.record_failure(Operation::Join, status).unwrap_or(BACKOFF.1);
        self.set_timer(now + pause, Timer::Refollow(person));
    }

    fn set_connection(&mut self, person: u32, connection: Connection) {
        let before = std::mem::replace(&mut self.person_mut(person).connection, connection);
        let online =
            if self.plan.has_socket(person) { &mut self.online.on_sockets } else { &mut self.online.on_trunks };
        *online = *online + u64::from(connection == Connection::Online) - u64::from(before == Connection::Online);
    }
}

const _: () = assert!(size_of::<Person>() <= 64, "there can be millions of users");
