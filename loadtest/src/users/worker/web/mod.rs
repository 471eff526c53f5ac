//! Makes simulated users behave like the web client, by replaying a [`recording`] of its calls.

mod recording;
mod replies;
#[cfg(test)]
mod tests;

use std::collections::HashMap;

use hansard_proto::v1::connect_request::Frame;
use recording::{Placeholder, SEND_MESSAGE, SYNC_ROOMS, Template};
pub(super) use recording::{Situation, TemplateId};
use serde_json::Value;

use super::{
    crowd::{Crowd, Timer},
    requests::{Kind, Request},
};
use crate::{
    results::Operation,
    users::{
        protocol::Step,
        rng::Draw,
        scenario::{Client, SECOND},
        text::Stamp,
    },
};

/// The silence after which the web client pings, in microseconds: nine tenths of the routers' ping interval.
const PING_AFTER: u64 = 18 * SECOND;
/// The feature level from which room lists are pushed. Below it, the web client polls.
const PUSH_LEVEL: u32 = 4;
/// The interval of that poll, in microseconds.
const POLL_INTERVAL: u64 = 15 * SECOND;
/// The most rooms that a `SyncRooms` request may list as known.
const MAX_KNOWN_ROOMS: usize = 800;
/// The approximate number of calls that a page makes when it loads. Setup admits fewer users at once by this factor, so
/// that no call times out.
pub(super) const CALLS_PER_SIGN_IN: u32 = 8;

/// The recurring work of a user's web client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum PageTimer {
    KeepAlive,
    Poll,
    OpenRoom,
    Inbox,
}

/// The state of one user's web client page.
#[derive(Clone, Copy, Default)]
struct Page {
    user_id: u128,
    /// When the last frame arrived during the scenario.
    last_frame: u64,
    /// Whether the next session is a reconnect, rather than a sign-in.
    is_open: bool,
    /// Whether the session's feature level is below [`PUSH_LEVEL`].
    polls: bool,
}

const _: () = assert!(size_of::<Page>() <= 32, "there can be millions of users");

/// The state that a page reports about a room when it reconnects, in addition to its cursor.
#[derive(Clone, Copy, Default)]
struct CachedRoom {
    version: u64,
    read_seq: u64,
}

/// The state of all of a worker's simulated web clients. It is empty with the minimal client.
#[derive(Default)]
pub(super) struct WebState {
    pages: Vec<Page>,
    /// Indexed by follow.
    rooms: Vec<CachedRoom>,
    /// The authors of each opened room's latest messages. All users share them.
    authors: HashMap<u32, Vec<u128>>,
}

impl WebState {
    pub(super) fn new(client: Client, users: usize, follows: usize) -> Self {
        match client {
            Client::Minimal => Self::default(),
            Client::Web => Self {
                pages: vec![Page::default(); users],
                rooms: vec![CachedRoom::default(); follows],
                authors: HashMap::new(),
            },
        }
    }
}

/// One occurrence of a [`Situation`], such as a user opening a room.
#[derive(Clone, Copy)]
struct Occurrence {
    person: u32,
    /// The operation under which its calls are timed together.
    operation: Operation,
    room: u32,
    argument: u64,
    due: u64,
}

impl Crowd {
    pub(super) fn is_web(&self) -> bool {
        self.plan.scenario.client == Client::Web
    }

    fn page(&self, person: u32) -> &Page {
        &self.web.pages[(person - self.numbers.start) as usize]
    }

    /// `None` with the minimal client.
    fn page_mut(&mut self, person: u32) -> Option<&mut Page> {
        self.web.pages.get_mut((person - self.numbers.start) as usize)
    }

    /// Makes the web client's calls for a new session, except while joining rooms and in the final check, which are not
    /// part of the simulated day.
    pub(super) fn load_page(&mut self, person: u32, due: u64) {
        let is_simulated = !matches!(self.step, Step::Join | Step::Check);
        let Some(page) = self.page_mut(person).filter(|_| is_simulated) else { return };
        if std::mem::replace(&mut page.is_open, true) {
            // The page reads the profiles that it shows again. One of the user's opened rooms stands in for them.
            let is_opened = |room: &u32| self.web.authors.contains_key(room);
            let room = self.follows.of(person).map(|follow| self.follows.room(follow)).find(is_opened).unwrap_or(0);
            self.replay(person, Situation::Reconnect, room, 0, due);
        } else {
            self.replay(person, Situation::SignIn, 0, 0, due);
            self.open_room(person, due);
        }
    }

    pub(super) fn close_page(&mut self, person: u32) {
        if let Some(page) = self.page_mut(person) {
            page.is_open = false;
        }
    }

    fn open_room(&mut self, person: u32, due: u64) {
        let time = if self.is_setting_up() { 0 } else { due.saturating_sub(self.start) };
        let preferred = self.room_to_write_in(person, &mut self.plan.rng(Draw::RoomToOpen, person, time));
        let is_chosen = |follow: &usize| preferred.is_none_or(|room| room == self.follows.room(*follow));
        let Some(follow) = self.follows.of(person).find(is_chosen) else { return };
        self.replay(person, Situation::OpenRoom, self.follows.room(follow), self.follows.cursor(follow), due);
    }

    pub(super) fn start_page_timers(&mut self, person: u32) {
        if !self.is_web() {
            return;
        }
        let mut rng = self.plan.rng(Draw::KeepAlive, person, 0);
        self.schedule(rng.below(PING_AFTER), Timer::Page(person, PageTimer::KeepAlive));
        if self.page(person).polls {
            self.schedule(rng.below(POLL_INTERVAL), Timer::Page(person, PageTimer::Poll));
        }
        self.repeat_page_timer(person, PageTimer::OpenRoom, 0);
        self.repeat_page_timer(person, PageTimer::Inbox, 0);
    }

    fn repeat_page_timer(&mut self, person: u32, timer: PageTimer, time: u64) {
        let habit = self.plan.habit(person);
        let random = |draw, mean: u64| self.plan.rng(draw, person, time).exponential(mean as f64);
        let pause = match timer {
            PageTimer::KeepAlive => PING_AFTER,
            PageTimer::Poll => POLL_INTERVAL,
            PageTimer::OpenRoom => random(Draw::OpenRoom, habit.open_room_every.0),
            PageTimer::Inbox => random(Draw::Inbox, habit.inbox_every.0),
        };
        self.schedule(time + pause, Timer::Page(person, timer));
    }

    pub(super) fn on_page_timer(&mut self, person: u32, timer: PageTimer, due: u64) {
        let Page { last_frame, polls, .. } = *self.page(person);
        if timer == PageTimer::KeepAlive && last_frame + PING_AFTER > due {
            return self.set_timer(last_frame + PING_AFTER, Timer::Page(person, timer));
        }
        self.repeat_page_timer(person, timer, due - self.start);
        match timer {
            _ if !self.person(person).is_wanted => {}
            PageTimer::KeepAlive => self.replay(person, Situation::Idle, 0, due, due),
            // Like the web client, a user does not poll again while responses are outstanding.
            PageTimer::Poll if !polls || self.has_requests(person) => {}
            PageTimer::Poll => self.replay(person, Situation::Poll, 0, 0, due),
            PageTimer::OpenRoom => self.open_room(person, due),
            PageTimer::Inbox => self.replay(person, Situation::Inbox, 0, 0, due),
        }
    }

    /// Sends the frames that the web client sends in a situation. `argument` is the situation's seq, availability or
    /// nonce, if it has one.
    pub(super) fn replay(&mut self, person: u32, situation: Situation, room: u32, argument: u64, due: u64) {
        let occurrence = Occurrence { person, operation: situation.operation(), room, argument, due };
        self.replay_after(None, situation, occurrence);
    }

    /// Sends the situation's frames that depend on the response to `method`, or the frames without a dependency if it
    /// is `None`.
    fn replay_after(&mut self, method: Option<&str>, situation: Situation, occurrence: Occurrence) {
        let Occurrence { person, operation, room, argument, due } = occurrence;
        for (id, template) in situation.templates().filter(|(_, template)| template.prerequisite() == method) {
            let kind = Kind::Recorded(id, operation, argument);
            match template.name {
                // The session sends these itself, with its token and cursors.
                "hello" | "follow" => {}
                SEND_MESSAGE => self.request(person, Kind::Send, room, due),
                SYNC_ROOMS if self.page(person).polls => self.replay_after(None, Situation::Poll, occurrence),
                _ if template.is_call() => self.request(person, kind, room, due),
                _ => {
                    let request = Request { kind, room, intended: due, sent: None, is_in_flight: false };
                    self.send_once(person, self.recorded_frame(person, 0, &request));
                }
            }
        }
    }

    /// Builds the frame of a recorded call or of a message. The last 32 bits of `id` are the request's number.
    pub(super) fn recorded_frame(&self, person: u32, id: u128, request: &Request) -> Frame {
        let (template, argument) = match request.kind {
            Kind::Recorded(template, _, argument) => (template.get(), argument),
            _ => (send_template(), 0),
        };
        let (number, intended) = (id as u32, request.intended.saturating_sub(self.start));
        let hex = |id: u128| Value::from(format!("{id:032x}"));
        template.frame(number, |placeholder| match placeholder {
            Placeholder::Me => hex(self.page(person).user_id),
            Placeholder::Room => self.follows.room_id(request.room).into(),
            Placeholder::Authors => {
                self.web.authors.get(&request.room).into_iter().flatten().copied().map(hex).collect()
            }
            Placeholder::KnownRooms => self.known_rooms(person),
            Placeholder::RequestId => hex(id),
            Placeholder::Text => Value::from(Stamp { person, number, intended }.text(&self.plan)),
            Placeholder::Argument => argument.into(),
            Placeholder::BeforeSeq => (argument + 1).into(),
        })
    }

    fn known_rooms(&self, person: u32) -> Value {
        let describe = |follow: usize| {
            let CachedRoom { version, read_seq } = self.web.rooms[follow];
            let (room, head_seq) = (self.follows.room_id(self.follows.room(follow)), self.follows.cursor(follow));
            format!("{room}.{head_seq}.{read_seq}.{version}")
        };
        self.follows.of(person).take(MAX_KNOWN_ROOMS).map(describe).collect()
    }
}

fn send_template() -> &'static Template {
    let found = Situation::Send.templates().find(|(_, template)| template.name == SEND_MESSAGE);
    found.expect("the recording has a SendMessage call").1
}
