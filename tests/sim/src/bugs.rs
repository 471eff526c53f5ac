//! Activates each planted bug, and runs one seed after another until an invariant detects it.

use std::{
    collections::BTreeSet,
    process::Command,
    sync::{
        Mutex, PoisonError,
        atomic::{AtomicUsize, Ordering},
    },
    thread,
};

use anyhow::{Context, Result, anyhow};
use hansard_domain::bug::{self, Bug};

use crate::{child_output::violations, growth, offices, world};

/// The maximum number of seeds per bug. The rarest bug shows in about one seed in forty.
pub(crate) const SEEDS: u64 = 300;

/// The bugs that the simulation may miss, with the tests that detect each. Either another safeguard masks the bug, or
/// it needs what no run has: files, workers, backups, branches of confined rooms, or a long snapshot transfer.
const ELSEWHERE: [(Bug, &str); 20] = [
    (Bug::CollectIgnoresBackup, "domain/src/properties/archive.rs"),
    (Bug::SweepTrustsDedup, "domain/src/properties/archive/reads.rs"),
    (Bug::DamageTruncatesLog, "storage/tests/damage.rs"),
    (Bug::LogPurgedDuringTransfer, "node/src/shard/tests/transfers.rs"),
    (Bug::NoteDeletesFile, "workers/cleanup/src/unsent.rs"),
    (Bug::RecoveryByOldVoters, "node/src/rebuild/remains.rs"),
    (Bug::RetiredNodeVotes, "node/tests/cluster/incarnations.rs"),
    (Bug::ShardBootstrappedTwice, "domain/src/properties/shards.rs"),
    (Bug::DifferenceSkippedOnRelink, "node/src/outbox/pending_directory.rs"),
    (Bug::SnapshotInstallSendsNoDifference, "node/src/outbox/pending_directory.rs"),
    (Bug::BranchLeavesConfinement, "node/src/rpc/edge/rooms/branches.rs"),
    (Bug::WorkerKeepsOldShardList, "workers/record/src/locations.rs"),
    (Bug::PartMissingLooksComplete, "node/src/search_workers/tests.rs"),
    (Bug::ManifestWithoutNewShard, "workers/backup/src/point.rs"),
    (Bug::ErasureOfOtherPartForgotten, "workers/backup/src/catalog_tests.rs"),
    (Bug::RestoreDropsConfinement, "domain/src/properties/shards.rs"),
    (Bug::RecallAppliedTwice, "domain/src/properties/archive.rs"),
    (Bug::SkippedKeyStaysInLog, "domain/src/properties/archive.rs"),
    (Bug::RestoredClusterCollects, "workers/backup/src/archive/tests.rs"),
    (Bug::MirrorIgnoresConfinement, "workers/backup/src/archive/stores.rs"),
];

/// The bugs that show only under faults that the product detects within documented limits. A seed may exceed those
/// limits without any bug, so it counts only if it passes when the bug is off.
const WITHIN_LIMITS: [Bug; 2] = [Bug::OlderCopyAdmitted, Bug::WrongClockStamps];

/// The bugs that only the office simulation can trigger.
const OFFICE_BUGS: [Bug; 15] = [
    Bug::AckSkipsOffsite,
    Bug::RetrySkipsOffsite,
    Bug::RetryDrawsSlot,
    Bug::FailoverReusesSeqs,
    Bug::StrangerJoinsBranch,
    Bug::ExpiryWhileIsolated,
    Bug::IsolatedRouterRefuses,
    Bug::LeaseByWallClock,
    Bug::RestartRenewsLease,
    Bug::FailoverDoesNotWait,
    Bug::FailoverKeepsIds,
    Bug::SoleVoterAcks,
    Bug::FlappingSkipsCopy,
    Bug::ProvisionalUnmarked,
    Bug::StrictIgnored,
];

/// The bugs that only the growth simulation can trigger.
const GROWTH_BUGS: [Bug; 11] = [
    Bug::RetryDrawsNewShard,
    Bug::ShardOpensBeforeHolds,
    Bug::ShardBootstrappedTwice,
    Bug::TwoDirectRooms,
    Bug::ObserverIgnoresConfinement,
    Bug::SuccessorOutsideSites,
    Bug::ClaimKeepsRoomName,
    Bug::InterestLostOnNewLink,
    Bug::InterestNeverDropped,
    Bug::DifferenceSkippedOnRelink,
    Bug::SnapshotInstallSendsNoDifference,
];

/// The bugs that need a layout that only the world simulation draws.
const WORLD_BUGS: [Bug; 2] = [Bug::FinalAckFollowsHome, Bug::FailoverNeedsEveryShard];

/// The bugs that need archived history.
const ARCHIVE_BUGS: [Bug; 9] = [
    Bug::MissingPageIsEmpty,
    Bug::SideRowLeftBehind,
    Bug::ArchiveIgnoresEdit,
    Bug::RecallAppliedTwice,
    Bug::RecallReusesKey,
    Bug::SkippedKeyStaysInLog,
    Bug::CollectIgnoresBackup,
    Bug::ArchiveBeforeReadBack,
    Bug::ApplyFetchesPage,
];

fn named(name: &str) -> Result<Bug> {
    let known = || Bug::ALL.iter().map(|bug| bug.name()).collect::<Vec<_>>().join(", ");
    let found = Bug::ALL.iter().find(|bug| bug.name() == name);
    found.copied().ok_or_else(|| anyhow!("there is no bug {name:?}, but {}", known()))
}

/// Activates a bug in this process.
pub(crate) fn plant(name: &str) -> Result<()> {
    bug::choose(named(name)?);
    Ok(())
}

/// Returns the bugs with these comma-separated names, or all bugs that the simulation must detect.
pub(crate) fn select(names: Option<&str>) -> Result<Vec<Bug>> {
    match names {
        Some(names) => names.split(',').map(named).collect(),
        None => Ok(Bug::ALL.iter().copied().filter(|bug| elsewhere(*bug).is_none()).collect()),
    }
}

/// The first seed that detected a bug.
struct Caught {
    seed: u64,
    /// The number of seeds tried.
    tries: u64,
    invariants: String,
}

/// Searches for each of `bugs`, and prints the invariants that detected it. Returns whether all were detected, except
/// those left to other tests.
pub(crate) fn hunt_all(bugs: &[Bug], first: u64, seeds: u64, jobs: usize) -> Result<bool> {
    let (next, rows) = (AtomicUsize::new(0), Mutex::new(Vec::new()));
    thread::scope(|scope| {
        let work = || -> Result<()> {
            while let Some(bug) = bugs.get(next.fetch_add(1, Ordering::SeqCst)) {
                let caught = hunt(*bug, first, seeds)?;
                eprintln!("{} is {}", bug.name(), if caught.is_some() { "caught" } else { "not caught" });
                rows.lock().unwrap_or_else(PoisonError::into_inner).push((*bug, caught));
            }
            Ok(())
        };
        let workers: Vec<_> = (0..jobs.max(1)).map(|_| scope.spawn(work)).collect();
        workers.into_iter().try_for_each(|worker| worker.join().expect("workers don't panic"))
    })?;
    let mut rows = rows.into_inner().unwrap_or_else(PoisonError::into_inner);
    rows.sort_by_key(|(bug, _)| *bug as u8);
    println!("{:<28} {:<60} {:>10} {:>6}", "bug", "caught by", "seed", "seeds");
    for (bug, caught) in &rows {
        match caught {
            Some(Caught { seed, tries, invariants }) => {
                println!("{:<28} {invariants:<60} {seed:>10} {tries:>6}", bug.name())
            }
            None => {
                println!("{:<28} {:<60} {:>10} {seeds:>6}", bug.name(), elsewhere(*bug).unwrap_or("NOT CAUGHT"), "-")
            }
        }
    }
    let (caught, missed): (Vec<_>, Vec<_>) = rows.iter().partition(|(_, caught)| caught.is_some());
    let elsewhere = missed.iter().filter(|(bug, _)| elsewhere(*bug).is_some()).count();
    println!("seeded bugs={} caught={} elsewhere={elsewhere}", rows.len(), caught.len());
    Ok(elsewhere == missed.len())
}

fn elsewhere(bug: Bug) -> Option<&'static str> {
    ELSEWHERE.iter().find(|(other, _)| *other == bug).map(|(_, suite)| *suite)
}

fn hunt(bug: Bug, first: u64, seeds: u64) -> Result<Option<Caught>> {
    let limits = WITHIN_LIMITS.contains(&bug);
    let range = match bug {
        _ if ARCHIVE_BUGS.contains(&bug) => crate::archive::FIRST_SEED,
        _ if WORLD_BUGS.contains(&bug) => world::FIRST_SEED,
        _ if GROWTH_BUGS.contains(&bug) => growth::FIRST_SEED,
        _ if OFFICE_BUGS.contains(&bug) => offices::FIRST_SEED,
        _ => 0,
    };
    let first = range + first % offices::FIRST_SEED;
    for seed in first..first + seeds {
        let Some(invariants) = violated(Some(bug), seed, limits)? else { continue };
        if !limits || violated(None, seed, limits)?.is_none() {
            return Ok(Some(Caught { seed, tries: seed - first + 1, invariants }));
        }
    }
    Ok(None)
}

/// Returns the invariants that a seed violates with or without a bug. A run that fails without reporting a violation
/// has detected nothing.
fn violated(bug: Option<Bug>, seed: u64, limits: bool) -> Result<Option<String>> {
    let own = std::env::current_exe().context("finding this program")?;
    let mut run = Command::new(own);
    run.args(["--seed", &seed.to_string(), "--quiet"]);
    if let Some(bug) = bug {
        run.args(["--bug", bug.name()]);
    }
    if limits {
        run.env(crate::faults::LIMITS, "1");
    }
    let run = run.output().context("starting a simulation")?;
    if run.status.success() {
        return Ok(None);
    }
    let violations = violations(&run);
    let names: BTreeSet<&str> = violations.iter().filter_map(|violation| violation.split(':').next()).collect();
    if names.is_empty() {
        let errors = String::from_utf8_lossy(&run.stderr);
        let last = errors.lines().last().unwrap_or("nothing");
        let name = bug.map_or("no bug", Bug::name);
        eprintln!("{name}: seed {seed} ended with {} and no violation, and said: {last}", run.status);
        return Ok(None);
    }
    Ok(Some(names.into_iter().collect::<Vec<&str>>().join(", ")))
}
