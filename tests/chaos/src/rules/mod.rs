//! The policy workload. Two operators change the policy repeatedly. Each version puts an information barrier between
//! the writers and a different user, and bans a different word. The writers try past, current and future bans.

mod judge;
mod operators;
mod writer;

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use futures_util::future::try_join_all;
use hansard_checker::Writer as History;
use hansard_checker::format::Kind;
use tokio::task::JoinHandle;

use crate::load::{Recorder, connect};
use crate::rig::Rig;
use judge::{Attempt, Change, judge};

const WRITERS: usize = 2;
/// How long the workload continues after all faults are repaired. Every leader must then enforce a new policy within a
/// second.
const AFTERWARDS: Duration = Duration::from_secs(7);
/// The time allowed for work in progress to finish. It is longer than all retry timeouts.
const FINISH_TIMEOUT: Duration = Duration::from_secs(90);
/// The maximum number of violations that are reported individually.
const MAX_REPORTED: usize = 10;

/// The running operators and writers.
pub(crate) struct Rules {
    shared: Arc<Shared>,
    tasks: Vec<JoinHandle<Result<()>>>,
}

#[derive(Default)]
struct Shared {
    stopping: AtomicBool,
    observations: Mutex<Observations>,
}

#[derive(Default)]
struct Observations {
    /// For each change, the user that it separates from the writers. The entry is added before the change is made.
    separated: Vec<String>,
    changes: Vec<Change>,
    attempts: Vec<Attempt>,
    /// The number of sends that the policy refused.
    forbidden: u64,
    /// Refusals for other reasons, none of which is expected.
    unexpected: Vec<String>,
}

impl Shared {
    fn observations(&self) -> MutexGuard<'_, Observations> {
        self.observations.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn is_stopping(&self) -> bool {
        self.stopping.load(Ordering::SeqCst)
    }
}

/// Returns the word that a change bans.
fn word(change: usize) -> String {
    format!("heron{change}")
}

impl Rules {
    /// Starts the operators and writers. The writers join `rooms`.
    pub(crate) fn start(rig: &Rig, rooms: &Arc<Vec<String>>) -> Result<Self> {
        let (shared, clock) = (Arc::new(Shared::default()), rig.journal.clock());
        let writers = (0..WRITERS).map(|number| rig.issuer.token(&format!("writer{number}"), &[]));
        let writers = writers.collect::<Result<Vec<String>>>()?;
        let enter = async |token: &String| {
            let client = connect(token, 0).await?;
            try_join_all(rooms.iter().map(|room| client.join(room))).await?;
            Ok(client.person())
        };
        let people = rig.block_on(try_join_all(writers.iter().map(enter)));
        let people = people.context("adding the writers to the rooms")?;
        let runtime = &rig.operator.runtime;
        let mut tasks = vec![];
        for (number, token) in writers.into_iter().enumerate() {
            let history = History::create(&rig.paths.histories, Kind::Client, &format!("writer{number}"))?;
            let recorder = Recorder::new(history, clock);
            let writer = writer::Writer { number, token, rooms: rooms.clone(), shared: shared.clone(), recorder };
            tasks.push(runtime.spawn(writer.run()));
        }
        let operators =
            operators::Operators { issuer: rig.issuer.clone(), writers: people, clock, seen: shared.clone() };
        tasks.push(runtime.spawn(operators.run()));
        Ok(Self { shared, tasks })
    }

    /// Stops the workload a while after the faults were repaired, and reports violations. Returns the number of
    /// expected refusals.
    pub(crate) fn finish(self, rig: &Rig, healed: Instant) -> Result<u64> {
        rig.linger(AFTERWARDS.saturating_sub(healed.elapsed()));
        self.shared.stopping.store(true, Ordering::SeqCst);
        rig.block_on(async {
            for task in self.tasks {
                tokio::time::timeout(FINISH_TIMEOUT, task)
                    .await
                    .context("a task of the policy workload does not finish")???;
            }
            Ok(())
        })?;
        let observations = self.shared.observations();
        let found =
            judge(&observations.changes, &observations.attempts, |from, to| rig.fault_periods.is_undisturbed(from, to));
        let (changes, attempts) = (observations.changes.len(), observations.attempts.len());
        rig.journal.log(format!(
            "{changes} changes of rules, {attempts} tries of what they ban, {} of them refused; {} had to have their answer within a second; \
             the latest passed {} ms after a ban was acked",
            observations.attempts.iter().filter(|one| !one.passed).count(),
            found.in_time,
            found.latest / 1_000_000,
        ));
        let violations: Vec<&String> = found.violations.iter().chain(&observations.unexpected).collect();
        violations.iter().take(MAX_REPORTED).for_each(|why| rig.journal.fail(format!("rules: {why}")));
        if violations.len() > MAX_REPORTED {
            rig.journal.fail(format!("rules: {} violations in all", violations.len()));
        }
        if observations.forbidden == 0 {
            rig.journal.fail("rules: nothing was refused, so nothing was tried");
        }
        Ok(observations.forbidden)
    }
}
