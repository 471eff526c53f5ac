//! Decides how long a command that is not urgent, such as a read mark, may wait for others to share its entry (ADR 11).
//!
//! The command *lingers* in its shard's queue until an urgent command arrives, or until a tick of the node. At the tick
//! all shards propose together, and so share their syncs.

use std::collections::HashMap;
use std::time::Duration;

use hansard_domain::PersonId;
use tokio::time::Instant;

use crate::sync::Mutex;
use crate::ticks::{TICK, Ticks};

/// The longest tick period. It is a tenth of a router's timeout for a call.
pub(super) const MAX_LINGER: Duration = TICK.saturating_mul(2);
/// The shortest tick period. Below it, the pacer already combines commands.
const MIN_LINGER: Duration = Duration::from_millis(10);
/// A command lingers for at most the time since its user's previous one, divided by this number, or by one more than the
/// number of nodes if that is larger. A program that awaits each response in a loop therefore soon stops waiting, even
/// if its commands go to all nodes in turn.
const MIN_PAUSE_DIVISOR: u32 = 8;
/// Commands linger only on a node with this many recent users, which makes two commands per tick. With fewer, waiting
/// would save almost nothing.
const MIN_RECENT_USERS: usize = 16;
/// The maximum number of recent users, which take 1 MiB. The commands of further users get the longest period.
const MAX_RECENT_USERS: usize = 16_384;
/// The minimum interval between scans for users who are no longer recent.
const EXPIRY_INTERVAL: Duration = Duration::from_secs(1);

/// The users who have recently submitted a command that may linger, on any shard of this node.
#[derive(Default)]
pub(super) struct Linger(Mutex<RecentUsers>);

#[derive(Default)]
struct RecentUsers {
    last_command: HashMap<PersonId, Instant>,
    next_expiry: Option<Instant>,
    nodes: u32,
}

impl Linger {
    /// Sets the number of nodes in the cluster.
    pub(super) fn set_nodes(&self, nodes: usize) {
        self.0.lock().nodes = u32::try_from(nodes).unwrap_or(u32::MAX);
    }

    /// Records a command of `actor`. Returns the tick at which the command is due, or `None` if it is due now.
    pub(super) fn until(&self, actor: PersonId, ticks: Ticks, now: Instant) -> Option<Instant> {
        let mut recent = self.0.lock();
        let pause = recent.record(actor, now).map_or(recent.window(), |previous| now.duration_since(previous));
        if recent.last_command.len() < MIN_RECENT_USERS {
            return None;
        }
        // Each period is half of the previous one, so that the ticks of all periods coincide.
        let periods = std::iter::successors(Some(MAX_LINGER), |period| Some(*period / 2));
        let period =
            periods.take_while(|period| *period >= MIN_LINGER).find(|period| *period <= pause / recent.divisor());
        period.map(|period| ticks.after(now, period))
    }
}

impl RecentUsers {
    fn divisor(&self) -> u32 {
        MIN_PAUSE_DIVISOR.max(self.nodes.saturating_add(1))
    }

    /// How long a user counts as recent. After this long, the previous command no longer shortens the wait.
    fn window(&self) -> Duration {
        MAX_LINGER.saturating_mul(self.divisor())
    }

    /// Returns the time of the user's previous command, if it is known.
    fn record(&mut self, actor: PersonId, now: Instant) -> Option<Instant> {
        if self.next_expiry.is_none_or(|at| at <= now) {
            let window = self.window();
            self.last_command.retain(|_, last| now.duration_since(*last) < window);
            self.next_expiry = Some(now + EXPIRY_INTERVAL);
        }
        let has_space = self.last_command.len() < MAX_RECENT_USERS || self.last_command.contains_key(&actor);
        if has_space { self.last_command.insert(actor, now) } else { None }
    }
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;

    pub(in crate::shard::propose) fn user(number: usize) -> PersonId {
        PersonId::from_bytes((number as u128 + 1).to_be_bytes())
    }

    /// Returns the state of a node on which enough other users have just set a read mark.
    pub(in crate::shard::propose) fn busy_node(ticks: Ticks) -> Linger {
        let linger = Linger::default();
        make_busy(&linger, ticks, Instant::now());
        linger
    }

    fn make_busy(linger: &Linger, ticks: Ticks, now: Instant) {
        for other in 0..MIN_RECENT_USERS {
            linger.until(user(1_000_000 + other), ticks, now);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn commands_linger_only_while_the_node_has_many_recent_users() {
        let (linger, ticks, now) = (Linger::default(), Ticks::starting_now(), Instant::now());
        for number in 1..MIN_RECENT_USERS {
            assert_eq!(linger.until(user(number), ticks, now), None);
        }
        assert_eq!(linger.until(user(0), ticks, now), Some(now + MAX_LINGER));
        assert_eq!(linger.until(user(0), ticks, now + MAX_LINGER * MIN_PAUSE_DIVISOR), None, "the node is quiet again");
    }

    #[tokio::test(start_paused = true)]
    async fn program_that_awaits_each_command_soon_stops_waiting() {
        // The worst case: the program visits the nodes in turn, and their ticks coincide.
        for count in [1, 3, 7, 9, 24] {
            let (ticks, started) = (Ticks::starting_now(), Instant::now());
            let nodes: Vec<_> = (0..count).map(|_| Linger::default()).collect();
            nodes.iter().for_each(|node| node.set_nodes(nodes.len()));
            let (mut now, mut waited) = (started, Duration::ZERO);
            for node in nodes.iter().cycle().take(1_000) {
                make_busy(node, ticks, now);
                let due = node.until(user(0), ticks, now).unwrap_or(now);
                waited += due - now;
                now = due + Duration::from_millis(3);
            }
            assert!(waited <= MAX_LINGER * count * 2, "1,000 commands on {count} nodes waited {waited:?}");
        }
    }

    // Promise resources-are-bounded.
    #[tokio::test(start_paused = true)]
    async fn recent_users_are_bounded() {
        let (linger, ticks, now) = (Linger::default(), Ticks::starting_now(), Instant::now());
        for number in 0..=MAX_RECENT_USERS {
            linger.until(user(number), ticks, now);
        }
        assert_eq!(linger.0.lock().last_command.len(), MAX_RECENT_USERS);
        assert_eq!(linger.until(user(0), ticks, now), None, "a known user is still tracked");
    }
}
