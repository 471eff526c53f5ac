//! Drives a run from setup to the verdict.

use std::collections::BTreeSet;
use std::process::ExitCode;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use anyhow::{Context, Result, bail, ensure};
use hansard_checker::format::{Cluster, Kind};
use hansard_checker::{Summary, Writer, check_files};

use crate::args;
use crate::campaign::offices::{self, Offices};
use crate::drill::drill;
use crate::expiring::Expiring;
use crate::files::Files;
use crate::host::clean::clean;
use crate::host::{network, shell};
use crate::load::{Load, Seat};
use crate::progress::{Placement, converged_placement};
use crate::retention::RetentionWorkload;
use crate::rig::{Paths, Rig};
use crate::rules::Rules;
use crate::signals::Signals;
use crate::slot::{STOP_TIMEOUT, Slot};
use crate::verdict::{FaultCounts, Recovery};
use crate::{archive, campaign, scheduler, supervisor};

/// How long to wait for replicas to converge. It exceeds the allowed time, so that the actual time can be reported.
const CONVERGENCE_TIMEOUT: Duration = Duration::from_secs(180);
/// How long to wait for another run on the same machine to finish.
const LOCK_TIMEOUT: Duration = Duration::from_secs(1_800);
/// How long the cluster runs without faults at the start.
const WARM_UP: Duration = Duration::from_secs(10);

/// Cleans up the machine on drop, however the run ends.
struct CleanupGuard<'a>(&'a args::RunDirectory);

impl Drop for CleanupGuard<'_> {
    fn drop(&mut self) {
        clean(&self.0.directory);
    }
}

/// Performs a run, and prints the verdict.
pub(crate) fn run(args: &args::Run) -> Result<ExitCode> {
    ensure!(rustix::process::geteuid().is_root(), "faults need root: namespaces, mounts, control groups");
    ensure!(crate::host::cgroup::is_available(), "the chaos tests need cgroup v1, which this machine does not have");
    let _lock = lock_machine()?;
    clean(&args.place.directory);
    let _cleanup = CleanupGuard(&args.place);
    let paths = Paths::make(&args.place.directory)?;
    let signals = Signals::listen()?;
    let seed = args.seed.unwrap_or_else(clock_seed);
    let rig = Rig::start(&args.hansard, paths, signals)?;
    println!(
        "chaos: seed {seed}, {} minutes, a fault every {} s; histories in {}",
        args.minutes,
        args.every,
        rig.paths.histories.display()
    );
    let done = AtomicBool::new(false);
    let outcome = std::thread::scope(|scope| {
        scope.spawn(|| supervisor::supervise(&rig, || done.load(Ordering::SeqCst)));
        let work = if args.campaign.as_deref() == Some(offices::NAME) { work_in_offices } else { work };
        let outcome = work(&rig, args, seed);
        done.store(true, Ordering::SeqCst);
        outcome
    });
    let (faults, recovery, placement, forbidden) = outcome?;
    stop(&rig);
    let mut checked = check(&rig, &placement)?;
    // The policy workload's refusals are expected, so they must not fail the run.
    checked.refused -= forbidden;
    print!("{}{}", faults.table(), checked.report);
    println!(
        "checked {} entries on {} replicas, {} events of subscribers; {} sends refused, {} unknown",
        checked.entries, checked.replicas, checked.events, checked.refused, checked.unknown
    );
    if args.campaign.as_deref() == Some(offices::NAME) {
        println!("{}", checked.describe_acks());
        if checked.resent == 0 {
            rig.journal.fail("no provisional message was resent after the failover");
        }
    }
    let verdict = faults.verdict(&checked, &recovery, rig.journal.failures(), &args.allow_skip);
    for why in &verdict.reasons {
        println!("failed: {why}");
    }
    println!("{}", verdict.line);
    if !verdict.reasons.is_empty() {
        return Ok(ExitCode::FAILURE);
    }
    archive::mark_passed(&rig.paths.histories)?;
    Ok(ExitCode::SUCCESS)
}

/// Takes the machine-wide lock. Runs cannot overlap, because they use the same names and addresses.
fn lock_machine() -> Result<std::fs::File> {
    let lock = std::fs::File::create("/run/hansard-chaos.lock")?;
    let until = Instant::now() + LOCK_TIMEOUT;
    while lock.try_lock().is_err() {
        ensure!(Instant::now() < until, "another run has been under way for {LOCK_TIMEOUT:?}");
        std::thread::sleep(Duration::from_secs(1));
    }
    Ok(lock)
}

/// Runs the workloads, drills and faults, and repairs the cluster. Returns the fault counts, the recovery times, the
/// final placement, and the number of sends that the policy refused.
fn work(rig: &Rig, args: &args::Run, seed: u64) -> Result<(FaultCounts, Recovery, Placement, u64)> {
    let mut load = Load::start(rig, args.rate, &[Seat::Anywhere])?;
    let expiring = Expiring::start(rig)?;
    let retention = RetentionWorkload::start(rig, &load.rooms()[0], &expiring.room)?;
    let (rules, mut files) = (Rules::start(rig, load.rooms())?, Files::start(rig)?);
    rig.journal.log("the cluster serves");
    rig.linger(WARM_UP);
    let drills = if args.campaign.is_some() { 0 } else { args.drills };
    let failover_times = drill(rig, &load, drills)?;
    let before = (Instant::now(), load.acked());
    let faults = match &args.campaign {
        Some(name) => campaign::run(rig, &load, args, seed, name)?,
        None => scheduler::run(rig, args, seed)?,
    };
    let rate = (load.acked() - before.1) as f64 / before.0.elapsed().as_secs_f64();
    rig.journal.log(format!("all faults are healed; {} sends were acked, {rate:.0}/s under faults", load.acked()));
    network::heal()?;
    let healed = Instant::now();
    expiring.stop();
    load.finish_sending(rig)?;
    files.finish_sending(rig)?;
    let forbidden = rules.finish(rig, healed)?;
    expiring.finish(rig)?;
    let (placement, convergence_time) = converge(rig, healed)?;
    load.finish_following(rig)?;
    files.open_all(rig)?;
    retention.finish(rig)?;
    let recovery = Recovery { failover_times, convergence_time };
    println!("{recovery}");
    if rig.is_aborted() {
        bail!("interrupted");
    }
    Ok((faults, recovery, placement, forbidden))
}

/// Like [`work`], for the `offices` campaign. Only the message workload runs, since other data is lost when the office
/// is destroyed.
fn work_in_offices(rig: &Rig, args: &args::Run, seed: u64) -> Result<(FaultCounts, Recovery, Placement, u64)> {
    let mut offices = Offices::set_up(rig, args)?;
    let mut load = Load::start(rig, args.rate, &offices::SEATS)?;
    rig.linger(WARM_UP);
    let faults = offices.run(&load, args, seed)?;
    network::heal()?;
    offices.finish()?;
    let healed = Instant::now();
    load.finish_sending(rig)?;
    let (placement, convergence_time) = converge(rig, healed)?;
    load.finish_following(rig)?;
    Ok((faults, Recovery { failover_times: vec![], convergence_time }, placement, 0))
}

/// Waits until all replicas are equal. Returns the placement, and the time since the repair.
fn converge(rig: &Rig, healed: Instant) -> Result<(Placement, Duration)> {
    loop {
        match converged_placement(rig) {
            Ok(placement) => {
                let took = healed.elapsed();
                rig.journal.log(format!("all replicas are equal {took:.1?} after the heal"));
                return Ok((placement, took));
            }
            Err(why) if healed.elapsed() > CONVERGENCE_TIMEOUT => {
                return Err(why.context("replicas do not become equal"));
            }
            Err(_) if rig.is_aborted() => bail!("interrupted"),
            Err(_) => std::thread::sleep(Duration::from_millis(200)),
        }
    }
}

/// Stops all nodes gracefully and in parallel, so that their state is flushed.
fn stop(rig: &Rig) {
    std::thread::scope(|scope| {
        for slot in &rig.slots {
            scope.spawn(|| {
                if let Err(error) = slot.process.stop(STOP_TIMEOUT) {
                    rig.journal.fail(format!("{error:#}"));
                }
            });
        }
    });
}

/// Dumps the nodes that vote, and checks all histories.
fn check(rig: &Rig, placement: &Placement) -> Result<Summary> {
    let histories = &rig.paths.histories;
    let voters: BTreeSet<&String> = placement.values().flat_map(|(voters, _)| voters).collect();
    let voting: Vec<&Slot> = rig.slots.iter().filter(|slot| voters.contains(&slot.name)).collect();
    dump(rig, &voting)?;
    rig.journal.log("all audit logs are dumped");
    let mut out = Writer::create(histories, Kind::Cluster, "end")?;
    for (id, (voters, entries)) in placement {
        let voters = voters.iter().map(String::as_str).collect();
        out.line(&Cluster::Shard { id, voters, entries: *entries })?;
    }
    let unix_us = i64::try_from(SystemTime::now().duration_since(UNIX_EPOCH)?.as_micros())?;
    out.line(&Cluster::Clock { at: rig.journal.now(), unix_us })?;
    out.finish()?;
    check_files(std::slice::from_ref(histories), 1).context("checking the histories")
}

/// Dumps nodes in parallel, one per core. A dump of millions of entries occupies a core for minutes.
fn dump(rig: &Rig, nodes: &[&Slot]) -> Result<()> {
    let (next, program) = (AtomicUsize::new(0), std::env::current_exe()?);
    let work = &|| -> Result<()> {
        while let Some(slot) = nodes.get(next.fetch_add(1, Ordering::SeqCst)) {
            ensure!(!rig.is_aborted(), "interrupted");
            let mut dump = shell::command(&program);
            dump.args(["dump", "--name", &slot.name, "--data"]).arg(slot.data()).arg("--out").arg(&rig.paths.histories);
            ensure!(dump.status()?.success(), "{} could not be dumped", slot.name);
        }
        ensure!(!rig.is_aborted(), "interrupted");
        Ok(())
    };
    std::thread::scope(|scope| {
        let workers: Vec<_> = (0..std::thread::available_parallelism()?.get()).map(|_| scope.spawn(work)).collect();
        workers.into_iter().try_for_each(|worker| worker.join().expect("workers don't panic"))
    })
}

fn clock_seed() -> u64 {
    let now = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH);
    now.map_or(0, |time| time.as_secs())
}
