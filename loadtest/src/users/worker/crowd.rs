//! The state of a worker's users, their timers, and the steps of a run.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BinaryHeap, VecDeque},
    ops::Range,
    sync::Arc,
};

use anyhow::{Result, bail, ensure};
use hansard_client::wire::{self, Issuer};
use tokio::task::JoinSet;

use super::{
    attendance::Attendance,
    files::Transfer,
    requests::Request,
    sessions::{FollowState, Person},
    threads::ReplyTargets,
    web::{CALLS_PER_SIGN_IN, PageTimer, WebState},
};
use crate::{
    results::{Recorder, Sessions},
    users::{
        capacity,
        checker::{Follows, Receipt},
        clock::{Clock, between},
        plan::Plan,
        protocol::{Job, Step, Tally},
    },
};

/// The maximum number of timers fired, and of queued users admitted, before yielding to the connections.
const WORK_BATCH: usize = 256;

/// A scheduled action. The first field is a user number, unless stated otherwise.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Timer {
    End,
    /// The storm with this index in the scenario begins.
    Storm(u32),
    /// The scheduled message of the room with this number is due.
    ScheduledMessage(u32),
    /// The user signs in or out, according to working hours or a ramp.
    Schedule(u32),
    /// The user's absence ends.
    Return(u32),
    Churn(u32),
    Stall(u32),
    Unstall(u32),
    Act(u32),
    /// The user has finished typing a message for this room.
    Write(u32, u32),
    /// The user has read the new messages of this follow.
    MarkRead(u32, u32),
    /// The user retries signing in.
    SignIn(u32),
    /// The user resends the request with this number.
    Resend(u32, u32),
    /// The user retries the follows that are not established.
    Refollow(u32),
    Page(u32, PageTimer),
}

/// The users that one worker simulates. The other files in this directory implement their behaviour.
pub(super) struct Crowd {
    pub(super) job: Job,
    pub(super) plan: Arc<Plan>,
    pub(super) clock: Clock,
    pub(super) issuer: Issuer,
    /// Indexed by carrier number. `None` while a carrier is down.
    pub(super) carriers: Vec<Option<wire::Sessions>>,

    pub(super) numbers: Range<u32>,
    pub(super) people: Vec<Person>,
    pub(super) attendance: Attendance,
    pub(super) follows: Follows,
    pub(super) follow_states: Vec<FollowState>,
    /// Indexed by room number.
    pub(super) reply_targets: Vec<ReplyTargets>,
    pub(super) web: WebState,
    /// The requests without a final response, keyed by user and request number.
    pub(super) requests: BTreeMap<(u32, u32), Request>,
    pub(super) transfers: JoinSet<Transfer>,
    /// When each transfer was due, by user and request number.
    pub(super) transfer_starts: BTreeMap<(u32, u32), u64>,
    timers: BinaryHeap<Reverse<(u64, Timer)>>,
    /// The users who are waiting for a turn to sign in or follow. `turns` counts the users who currently have one.
    pub(super) queue: VecDeque<u32>,
    pub(super) turns: u32,

    pub(super) step: Step,
    /// Whether the step has been reported as done, or no step has begun.
    is_idle: bool,
    /// The scenario's start time. `is_playing` is true until the scenario ends.
    pub(super) start: u64,
    pub(super) is_playing: bool,
    /// The step's remaining work when it last changed, and the time of that change.
    progress: (u64, u64),
    /// How many users have been reported as having completed the step.
    reported_users: u64,
    /// The most recent error, which may explain a lack of progress.
    pub(super) last_error: String,

    pub(super) recorder: Recorder,
    pub(super) online: Sessions,
    pub(super) receipts: Vec<Receipt>,
    pub(super) tally: Tally,
}

impl Crowd {
    pub(super) fn new(job: Job, clock: Clock) -> Result<Self> {
        let plan = Arc::new(Plan::new(job.source.read()?, job.seed));
        let numbers = plan.people_of(job.worker, job.workers);
        let (sockets, max_sockets) = (plan.sockets_among(numbers.clone()), capacity::sockets_per_process());
        ensure!(
            sockets <= max_sockets,
            "this worker needs {sockets} sockets, but its open file limit allows {max_sockets}; add workers or raise \
             `ulimit -n`"
        );
        let follows = Follows::new(&plan.rooms, numbers.clone());
        Ok(Self {
            issuer: job.access.issuer()?,
            carriers: vec![None; 2 * job.access.routers.len()],
            people: vec![Person::default(); numbers.len()],
            reply_targets: vec![ReplyTargets::default(); plan.rooms.count() as usize],
            attendance: Attendance::new(numbers.clone(), |user| plan.is_present(user, 0)),
            follow_states: vec![FollowState::default(); follows.count()],
            web: WebState::new(plan.scenario.client, numbers.len(), follows.count()),
            requests: BTreeMap::new(),
            transfers: JoinSet::new(),
            transfer_starts: BTreeMap::new(),
            timers: BinaryHeap::new(),
            queue: VecDeque::new(),
            turns: 0,
            step: Step::Join,
            is_idle: true,
            start: 0,
            is_playing: false,
            progress: (0, 0),
            reported_users: 0,
            last_error: "no error was seen".to_owned(),
            recorder: Recorder::new(),
            online: Sessions::default(),
            receipts: Vec::new(),
            tally: Tally::default(),
            job,
            plan,
            clock,
            numbers,
            follows,
        })
    }

    pub(super) fn person(&self, person: u32) -> &Person {
        &self.people[(person - self.numbers.start) as usize]
    }

    pub(super) fn person_mut(&mut self, person: u32) -> &mut Person {
        &mut self.people[(person - self.numbers.start) as usize]
    }

    pub(super) fn set_timer(&mut self, time: u64, timer: Timer) {
        self.timers.push(Reverse((time, timer)));
    }

    pub(super) fn is_setting_up(&self) -> bool {
        matches!(self.step, Step::Join | Step::Follow)
    }

    pub(super) fn begin(&mut self, step: Step) {
        let now = self.clock.now();
        (self.step, self.is_idle, self.progress) = (step, false, (u64::MAX, now));
        self.reported_users = 0;
        match step {
            Step::Join => self.numbers.clone().for_each(|person| self.reconsider(person, now)),
            Step::Follow => {
                self.follows.begin();
                self.numbers.clone().for_each(|person| self.queue_for_following(person));
            }
            Step::Run(start) => self.begin_scenario(start),
            Step::CatchUp => {}
            Step::Check => self.numbers.clone().for_each(|person| self.reconsider(person, now)),
        }
    }

    /// Returns when work is next due, if no event arrives first.
    pub(super) fn next_due(&self) -> Option<u64> {
        if self.can_give_turn() { Some(0) } else { self.timers.peek().map(|timer| timer.0.0) }
    }

    /// Does a bounded amount of due work, and returns whether more is due.
    pub(super) fn work(&mut self) -> bool {
        let now = self.clock.now();
        for _ in 0..WORK_BATCH {
            let Some(&Reverse((due, timer))) = self.timers.peek().filter(|timer| timer.0.0 <= now) else { break };
            self.timers.pop();
            self.recorder.lag(between(due, now));
            self.fire(timer, due);
        }
        for _ in 0..WORK_BATCH {
            let can_admit = self.can_give_turn();
            let Some(person) = self.queue.pop_front_if(|_| can_admit) else { break };
            self.give_turn(person);
        }
        self.next_due().is_some_and(|due| due <= now)
    }

    fn can_give_turn(&self) -> bool {
        let Some(next) = self.queue.front() else { return false };
        let pace = &self.plan.scenario.pace;
        let all = match self.step {
            Step::Run(_) | Step::CatchUp => pace.sign_ins,
            Step::Follow if self.is_web() => pace.setup.div_ceil(CALLS_PER_SIGN_IN),
            // A user joins all rooms at once. Too many joins in flight time out, and their retries overload the cluster.
            Step::Join => pace.setup.div_ceil((self.follows.of(*next).len() as u32 / 2).max(1)),
            Step::Follow | Step::Check => pace.setup,
        };
        self.turns < all.div_ceil(self.job.workers)
    }

    fn fire(&mut self, timer: Timer, due: u64) {
        match timer {
            Timer::SignIn(person) => self.sign_in(person),
            Timer::Resend(person, number) => self.transmit(person, number),
            Timer::Refollow(person) => self.follow_rooms(person),
            Timer::Return(person) => self.reconsider(person, due),
            Timer::Unstall(person) => self.unstall(person, due),
            _ if !self.is_playing => {}
            Timer::End => self.is_playing = false,
            Timer::Storm(storm) => self.storm(storm as usize, due),
            Timer::ScheduledMessage(room) => self.send_scheduled_message(room, due),
            Timer::Schedule(person) => self.update_presence(person, due),
            Timer::Churn(person) => self.churn(person, due),
            Timer::Stall(person) => self.stall(person, due),
            Timer::Page(person, timer) => self.on_page_timer(person, timer, due),
            Timer::Act(person) => self.act(person, due),
            Timer::Write(person, room) => self.write(person, room, due),
            Timer::MarkRead(person, follow) => self.mark_read(person, follow as usize, due),
        }
    }

    /// Returns whether the scenario has ended with no pending requests, and this has not been reported yet.
    pub(super) fn is_scenario_finished(&self) -> bool {
        matches!(self.step, Step::Run(_)) && !self.is_idle && !self.is_playing && self.remaining() == 0
    }

    /// Returns a measure of the step's remaining work. It only matters whether the value changes, and whether it is 0.
    fn remaining(&self) -> u64 {
        match self.step {
            Step::Join | Step::Follow => (self.queue.len() + self.requests.len()) as u64 + u64::from(self.turns),
            Step::Run(_) => (self.requests.len() + self.transfers.len()) as u64,
            Step::CatchUp | Step::Check => {
                let online_users = self.numbers.clone().filter(|person| self.person(*person).is_wanted);
                online_users
                    .map(|person| self.follows.backlog(person) + u64::from(!self.person(person).is_online()))
                    .sum()
            }
        }
    }

    /// Returns how many more users have completed the step since the last call, if any.
    pub(super) fn take_progress(&mut self) -> Option<u64> {
        let is_behind = |user: &u32| {
            let state = self.person(*user);
            state.is_wanted && (!state.is_online() || self.follows.backlog(*user) > 0)
        };
        let pending = match self.step {
            _ if self.is_idle => return None,
            Step::Run(_) => return None,
            Step::Join | Step::Follow => self.queue.len() + self.turns as usize,
            Step::CatchUp | Step::Check => self.numbers.clone().filter(is_behind).count(),
        };
        let more = (self.people.len().saturating_sub(pending) as u64).saturating_sub(self.reported_users);
        self.reported_users += more;
        (more > 0).then_some(more)
    }

    /// Ends the step if no work remains, or if it has made no progress for too long. Returns whether it ended.
    pub(super) fn finish_step(&mut self) -> Result<bool> {
        if self.is_idle || self.is_playing {
            return Ok(false);
        }
        let (now, remaining) = (self.clock.now(), self.remaining());
        if remaining != self.progress.0 {
            self.progress = (remaining, now);
        }
        let stalled_for = between(self.progress.1, now);
        if remaining > 0 && stalled_for < self.plan.scenario.pace.patience.duration() {
            return Ok(false);
        }
        match self.step {
            Step::Join | Step::Follow if remaining > 0 => {
                bail!("no user has signed in, joined or followed a room for {stalled_for:.0?}: {}", self.last_error)
            }
            Step::Run(_) => self.abandon_requests(now),
            Step::CatchUp => self.numbers.clone().for_each(|user| self.abandon_sign_in(user, now)),
            Step::Check => {
                self.time_missing_deliveries(now);
                self.follows.finish(&mut self.recorder);
            }
            _ => {}
        }
        self.is_idle = true;
        Ok(true)
    }
}
