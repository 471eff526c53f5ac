//! The users' actions while the scenario plays. The load is an open loop: each action is scheduled from the previous
//! action's intended time, not from when that action ran or completed.

use hansard_client::v1::{Availability, Follow, SetPresence, SetTyping, connect_request::Frame};

use super::{
    crowd::{Crowd, Timer},
    requests::Kind,
    web::Situation,
};
use crate::users::{
    rng::{Draw, SeededRng},
    scenario::{Actions, Interruption, SECOND},
};

/// How long users type before they send, and the mean time that they read before they move their read mark.
const TYPING: u64 = 2 * SECOND;
const READING: u64 = SECOND;
/// The number of random rooms that a probe tries, to find a private room that the user is not in.
const PROBE_DRAWS: usize = 256;

impl Crowd {
    pub(super) fn begin_scenario(&mut self, start: u64) {
        (self.start, self.is_playing) = (start, true);
        let duration = self.plan.scenario.duration;
        self.set_timer(start + duration.0, Timer::End);
        for storm in 0..self.plan.scenario.storms.len() {
            self.schedule(self.plan.scenario.storms[storm].at.within(duration), Timer::Storm(storm as u32));
        }
        for room in 0..self.plan.rooms.count() {
            if let Some(every) = self.plan.group(room).speak_every {
                self.schedule(
                    self.plan.rng(Draw::Speaker, room, 0).below(every.within(duration)),
                    Timer::ScheduledMessage(room),
                );
            }
        }
        for person in self.numbers.clone() {
            self.schedule_change(person, 0);
            self.schedule_interruption(self.plan.scenario.churn, Draw::Churn, person, 0, Timer::Churn(person));
            self.schedule_interruption(self.plan.habit(person).stalls, Draw::Stall, person, 0, Timer::Stall(person));
            self.schedule(self.plan.next_action(person, 0), Timer::Act(person));
            self.start_page_timers(person);
        }
    }

    /// Sets a timer relative to the scenario's start, unless it would fire after the scenario's end.
    pub(super) fn schedule(&mut self, time: u64, timer: Timer) {
        if time < self.plan.scenario.duration.0 {
            self.set_timer(self.start + time, timer);
        }
    }

    fn schedule_change(&mut self, person: u32, time: u64) {
        if let Some(change) = self.plan.next_change(person, time) {
            self.schedule(change, Timer::Schedule(person));
        }
    }

    fn schedule_interruption(&mut self, kind: Option<Interruption>, draw: Draw, person: u32, time: u64, timer: Timer) {
        if let Some(kind) = kind {
            self.schedule(time + self.plan.rng(draw, person, time).exponential(kind.every.0 as f64), timer);
        }
    }

    pub(super) fn update_presence(&mut self, person: u32, due: u64) {
        if !self.plan.is_present(person, due - self.start) {
            self.close_page(person);
        }
        self.reconsider(person, due);
        self.schedule_change(person, due - self.start);
    }

    pub(super) fn churn(&mut self, person: u32, due: u64) {
        let Some(churn) = self.plan.scenario.churn else { return };
        let return_at = due + churn.lasts.0;
        if self.person(person).is_online() && !self.has_requests(person) {
            self.interrupt(person, due, return_at);
        }
        self.schedule_interruption(Some(churn), Draw::Churn, person, return_at - self.start, Timer::Churn(person));
    }

    pub(super) fn storm(&mut self, storm: usize, due: u64) {
        let return_at = due + self.plan.scenario.storms[storm].lasts.map_or(0, |lasts| lasts.0);
        for person in self.numbers.clone() {
            if self.person(person).is_wanted && self.plan.is_hit(person, storm) {
                self.interrupt(person, due, return_at);
            }
        }
    }

    pub(super) fn stall(&mut self, person: u32, due: u64) {
        let Some(stalls) = self.plan.habit(person).stalls else { return };
        self.session(person).iter().for_each(|session| session.pause(person));
        self.person_mut(person).is_paused = true;
        self.update_attendance(person, due);
        self.set_timer((due + stalls.lasts.0).min(self.start + self.plan.scenario.duration.0), Timer::Unstall(person));
    }

    pub(super) fn unstall(&mut self, person: u32, due: u64) {
        self.session(person).iter().for_each(|session| session.resume(person));
        self.person_mut(person).is_paused = false;
        self.update_attendance(person, due);
        let stalls = self.plan.habit(person).stalls;
        self.schedule_interruption(stalls, Draw::Stall, person, due - self.start, Timer::Stall(person));
    }

    /// Sends a room's scheduled message. All workers pick the same sender, and the worker that owns that user sends it.
    pub(super) fn send_scheduled_message(&mut self, room: u32, due: u64) {
        let time = due - self.start;
        if let Some(person) = self.plan.speaker(room, time).filter(|person| self.numbers.contains(person)) {
            self.write(person, room, due);
        }
        if let Some(every) = self.plan.group(room).speak_every {
            self.schedule(time + every.within(self.plan.scenario.duration), Timer::ScheduledMessage(room));
        }
    }

    pub(super) fn act(&mut self, person: u32, due: u64) {
        let time = due - self.start;
        self.schedule(self.plan.next_action(person, time), Timer::Act(person));
        let mut rng = self.plan.rng(Draw::Action, person, time);
        if !self.plan.should_act(rng.unit(), time) || !self.person(person).is_wanted {
            return;
        }
        type Action = fn(&mut Crowd, u32, &mut SeededRng, u64) -> Option<()>;
        let Actions { write, history, search, file, presence, probe, reply, thread } = self.plan.habit(person).actions;
        // Add new actions at the end, so that a seed keeps choosing the same actions in existing scenarios.
        let actions: [(_, Action); 8] = [
            (write, Self::compose),
            (history, Self::scroll_back),
            (search, Self::search),
            (file, Self::share_file),
            (presence, Self::change_presence),
            (probe, Self::probe),
            (reply, Self::reply),
            (thread, Self::read_thread),
        ];
        if let Some(chosen) = rng.weighted(actions.iter().map(|(weight, _)| weight.0)) {
            actions[chosen].1(self, person, &mut rng, due);
        }
    }

    /// Picks one of a user's rooms, weighted by the rooms' `traffic` setting.
    pub(super) fn room_to_write_in(&self, person: u32, rng: &mut SeededRng) -> Option<u32> {
        self.pick_room(person, rng, |_| true)
    }

    /// Like [`Self::room_to_write_in`], but only among the eligible rooms.
    pub(super) fn pick_room(&self, person: u32, rng: &mut SeededRng, is_eligible: impl Fn(u32) -> bool) -> Option<u32> {
        let own = self.follows.of(person);
        let rooms = own.clone().map(|follow| self.follows.room(follow));
        let traffic = rooms.map(|room| if is_eligible(room) { self.plan.group(room).traffic.0 } else { 0.0 });
        Some(self.follows.room(own.start + rng.weighted(traffic)?))
    }

    pub(super) fn compose(&mut self, person: u32, rng: &mut SeededRng, due: u64) -> Option<()> {
        let room = self.room_to_write_in(person, rng)?;
        if rng.chance(self.plan.habit(person).typing.0) {
            self.schedule(due - self.start + TYPING, Timer::Write(person, room));
            return self.send_once(person, Frame::Typing(SetTyping { room: self.follows.room_id(room).to_owned() }));
        }
        self.write(person, room, due);
        Some(())
    }

    /// Sends a message if the user should be online. If the user is disconnected, the message waits for a session.
    pub(super) fn write(&mut self, person: u32, room: u32, due: u64) {
        if self.person(person).is_wanted {
            self.perform(person, Kind::Send, room, due);
        }
    }

    /// Makes a request as the scenario's client would. For the web client, this replays its recorded calls.
    fn perform(&mut self, person: u32, kind: Kind, room: u32, due: u64) {
        match (self.is_web(), kind) {
            (true, Kind::Send) => self.replay(person, Situation::Send, room, 0, due),
            (true, Kind::ReadMark(seq)) => self.replay(person, Situation::Read, room, seq, due),
            (true, Kind::History(before)) => self.replay(person, Situation::ScrollBack, room, before - 1, due),
            _ => self.request(person, kind, room, due),
        }
    }

    fn scroll_back(&mut self, person: u32, rng: &mut SeededRng, due: u64) -> Option<()> {
        let mut own = self.follows.of(person);
        let follow = own.nth(rng.below(own.len() as u64) as usize)?;
        let cursor = self.follows.cursor(follow);
        // Favour recent pages.
        let offset = (cursor as f64 * rng.unit().powi(4)) as u64;
        self.perform(person, Kind::History(cursor + 1 - offset), self.follows.room(follow), due);
        Some(())
    }

    fn search(&mut self, person: u32, _: &mut SeededRng, due: u64) -> Option<()> {
        self.request(person, Kind::Search, self.follows.room(self.follows.of(person).next()?), due);
        Some(())
    }

    fn change_presence(&mut self, person: u32, rng: &mut SeededRng, due: u64) -> Option<()> {
        let availability = [Availability::Available, Availability::Busy, Availability::Away][rng.below(3) as usize];
        if self.is_web() {
            self.replay(person, Situation::SetStatus, 0, availability as u64, due);
            return Some(());
        }
        self.send_once(person, Frame::Presence(SetPresence { availability: availability.into(), answer_at: None }))
    }

    fn probe(&mut self, person: u32, rng: &mut SeededRng, due: u64) -> Option<()> {
        let mut candidates = (0..PROBE_DRAWS).map(|_| rng.below(self.plan.rooms.count().into()) as u32);
        let is_member = |room| self.follows.find(person, self.follows.room_id(room)).is_some();
        let room = candidates.find(|room| self.plan.group(*room).is_members_only() && !is_member(*room))?;
        self.request(person, Kind::Probe, room, due);
        self.send_once(
            person,
            Frame::Follow(Follow { room: self.follows.room_id(room).to_owned(), ..Follow::default() }),
        )
    }

    /// Sends a frame without retrying it.
    pub(super) fn send_once(&self, person: u32, frame: Frame) -> Option<()> {
        self.session(person)?.send(person, frame).ok()
    }

    /// Handles a received message that was scheduled for `intended`. Randomly schedules a read mark.
    pub(super) fn on_read(&mut self, person: u32, follow: usize, intended: u64, now: u64) {
        let share = self.plan.habit(person).read_marks(self.plan.scenario.client);
        let can_mark = self.is_playing && share > 0.0 && !self.follow_states[follow].will_mark;
        let mut rng = self.plan.rng(Draw::ReadMark, person, intended - self.start);
        if can_mark && rng.chance(share) {
            self.follow_states[follow].will_mark = true;
            self.set_timer(now + rng.below(2 * READING), Timer::MarkRead(person, follow as u32));
        }
    }

    pub(super) fn mark_read(&mut self, person: u32, follow: usize, due: u64) {
        self.follow_states[follow].will_mark = false;
        if self.person(person).is_online() {
            self.perform(person, Kind::ReadMark(self.follows.cursor(follow)), self.follows.room(follow), due);
        }
    }
}
