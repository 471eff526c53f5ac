//! Times deliveries. Each one is recorded as `delivery` or `catch_up`, or is counted as not timed.

use super::crowd::Crowd;
use crate::{results::Operation, users::protocol::Step};

impl Crowd {
    /// Records whether the user is now waiting for messages. Signing in only for setup or verification does not count.
    pub(super) fn update_attendance(&mut self, user: u32, time: u64) {
        if matches!(self.step, Step::Run(_) | Step::CatchUp) {
            let state = self.person(user);
            let is_present = state.is_wanted && !state.is_paused;
            self.attendance.set(user, is_present, time);
        }
    }

    pub(super) fn time_delivery(&mut self, user: u32, intended: u64, committed: u64, now: u64) {
        // Another worker's message can arrive before the command that gives this worker the scenario's start time.
        let sent = if self.is_setting_up() { committed } else { intended };
        let (wait, since_commit) = (self.attendance.wait(user, sent, now), self.attendance.wait(user, committed, now));
        if self.attendance.was_present(user, sent) {
            self.recorder.record(Operation::Delivery, wait, since_commit);
            self.recorder.record(Operation::Fanout, since_commit, since_commit);
        } else if wait.is_zero() {
            self.recorder.delivery_to_absent_reader();
        } else {
            self.recorder.record(Operation::CatchUp, wait, since_commit);
        }
    }

    /// Only a message itself carries its send time, so the room's last send gives a lower bound for the wait.
    pub(super) fn time_missing_deliveries(&mut self, now: u64) {
        for user in self.numbers.clone() {
            for (count, last_send) in self.follows.undelivered(user) {
                self.recorder.missing_deliveries(count, self.attendance.wait(user, self.start + last_send, now));
            }
        }
    }
}
