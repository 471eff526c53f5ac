//! Paces a node's proposers, so that their entries are proposed together under load, and without delay otherwise.
//!
//! Each entry has fixed costs that its commands share: part of a synced write, of a frame to each follower and of a
//! commit of rows, and waking every task on the way. Entries that are proposed together also share those costs. So a
//! proposer waits until all the node's entries have finished, or until a delay proportional to the number of commands
//! last proposed has passed. Under light load both happen immediately. Under heavy load entries grow and are proposed
//! together, which lowers the cost per message. With a distant quorum the wait is set by the delay, not by the round
//! trip.
//!
//! At medium load, entries complete too quickly for batches to form. So when several commands are in flight at once,
//! the next round also waits for a short minimum interval.

use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use tokio::sync::Notify;
use tokio::time::Instant;

use super::linger::Linger;

/// The batching delay that each proposed command adds for the next entry. Below 10,000 commands a second a node never
/// waits long, because the delay is shorter than the gap between commands.
const DELAY_PER_COMMAND: Duration = Duration::from_micros(100);
/// The maximum batching delay. It is a fraction of the ack latency at the load that reaches it.
const MAX_DELAY: Duration = Duration::from_millis(20);

/// Up to this many commands in flight cause no minimum interval, so a single client that waits for each ack is not
/// delayed.
const UNSPACED_COMMANDS: usize = 2;
/// The minimum interval before the next round, per additional command in flight.
const SPACING: Duration = Duration::from_millis(4);
/// The upper limit of the minimum interval.
const MAX_SPACING: Duration = Duration::from_millis(12);

#[derive(Default)]
pub(in crate::shard) struct Pacer {
    state: Mutex<State>,
    freed: Notify,
    pub(super) linger: Arc<Linger>,
}

#[derive(Default)]
struct State {
    in_flight: usize,
    /// The number of commands in flight.
    commands: usize,
    /// No entry is proposed before this time, even if none is in flight.
    not_before: Option<Instant>,
    /// After this time, entries are proposed even if others are still in flight.
    next: Option<Instant>,
}

impl State {
    /// Returns the time until which a proposer must wait, or `None` if it may propose now.
    fn batching_until(&self, now: Instant) -> Option<Instant> {
        self.next.filter(|next| self.in_flight > 0 && now < *next)
    }

    fn start_entry(&mut self, now: Instant, commands: usize) {
        let delay = DELAY_PER_COMMAND.saturating_mul(u32::try_from(commands).unwrap_or(u32::MAX));
        let since = self.next.map_or(now, |next| next.max(now));
        self.next = Some((since + delay).min(now + MAX_DELAY));
        self.in_flight += 1;
        self.commands += commands;
        let excess = u32::try_from(self.commands.saturating_sub(UNSPACED_COMMANDS)).unwrap_or(u32::MAX);
        self.not_before = Some(now + SPACING.saturating_mul(excess).min(MAX_SPACING));
    }
}

/// A guard that counts an entry as in flight until it is dropped.
pub(in crate::shard) struct InFlightGuard {
    pacer: Arc<Pacer>,
    commands: usize,
}

impl Pacer {
    /// Sets the number of nodes in the cluster.
    pub(in crate::shard) fn set_nodes(&self, nodes: usize) {
        self.linger.set_nodes(nodes);
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().expect("lock not poisoned")
    }

    /// Waits until entries may be proposed again. All waiting proposers are released together: if the first one polled
    /// made the others wait for its entry, some would starve.
    pub(super) async fn turn(&self) {
        let freed = self.freed.notified();
        let (batching_until, not_before) = {
            let state = self.state();
            (state.batching_until(Instant::now()), state.not_before)
        };
        if let Some(not_before) = not_before.filter(|at| *at > Instant::now()) {
            tokio::time::sleep_until(not_before).await;
        }
        if let Some(until) = batching_until.filter(|at| *at > Instant::now()) {
            tokio::select! {
                () = freed => {}
                () = tokio::time::sleep_until(until) => {}
            }
        }
    }

    /// Registers an entry of `commands` commands as in flight.
    pub(super) fn start_entry(self: &Arc<Self>, commands: usize) -> InFlightGuard {
        self.state().start_entry(Instant::now(), commands);
        InFlightGuard { pacer: self.clone(), commands }
    }
}

impl Drop for InFlightGuard {
    fn drop(&mut self) {
        let mut state = self.pacer.state();
        state.in_flight -= 1;
        state.commands -= self.commands;
        let all_done = state.in_flight == 0;
        drop(state);
        if all_done {
            self.pacer.freed.notify_waiters();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_batching_delay_without_entries_in_flight() {
        let (mut state, now) = (State::default(), Instant::now());
        assert_eq!(state.batching_until(now), None);
        state.start_entry(now, 1_000);
        state.in_flight = 0;
        assert_eq!(state.batching_until(now), None);
    }

    #[test]
    fn batching_delay_grows_with_commands_up_to_the_maximum() {
        let (mut state, now) = (State::default(), Instant::now());
        state.start_entry(now, 10);
        assert_eq!(state.batching_until(now), Some(now + DELAY_PER_COMMAND * 10));
        state.start_entry(now, 20);
        assert_eq!(state.batching_until(now), Some(now + DELAY_PER_COMMAND * 30));
        state.start_entry(now, 1_024);
        assert_eq!(state.batching_until(now), Some(now + MAX_DELAY));
        let later = now + MAX_DELAY;
        assert_eq!(state.batching_until(later), None, "an unfinished entry does not block others");
        state.start_entry(later, 1);
        assert_eq!(state.batching_until(later), Some(later + DELAY_PER_COMMAND));
    }

    #[tokio::test]
    async fn all_waiters_are_released_when_entries_finish() {
        let pacer = Arc::new(Pacer::default());
        let (first, last) = (pacer.start_entry(0), pacer.start_entry(0));
        // Set the deadline far ahead, so that only finishing the entries can end the wait.
        pacer.state().next = Some(Instant::now() + Duration::from_secs(3_600));
        let waiting = [tokio::spawn(turn(pacer.clone())), tokio::spawn(turn(pacer.clone()))];
        tokio::task::yield_now().await;
        drop(first);
        tokio::task::yield_now().await;
        assert!(waiting.iter().all(|turn| !turn.is_finished()));
        drop(last);
        // Simulate the first woken proposer sending a large entry. The other waiters must still be released.
        let _more = pacer.start_entry(1_024);
        pacer.state().next = Some(Instant::now() + Duration::from_secs(3_600));
        for turn in waiting {
            turn.await.unwrap();
        }
    }

    #[tokio::test(start_paused = true)]
    async fn only_concurrent_commands_space_out_the_rounds() {
        let pacer = Arc::new(Pacer::default());
        for (commands, wait) in [
            (UNSPACED_COMMANDS, Duration::ZERO),
            (UNSPACED_COMMANDS + 1, SPACING),
            (1_024, MAX_SPACING),
            (1, Duration::ZERO),
        ] {
            let start = Instant::now();
            drop(pacer.start_entry(commands));
            pacer.turn().await;
            assert_eq!(start.elapsed(), wait, "{commands} commands");
        }
    }

    async fn turn(pacer: Arc<Pacer>) {
        pacer.turn().await;
    }
}
