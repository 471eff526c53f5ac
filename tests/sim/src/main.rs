//! Runs the whole stack in one process under deterministic simulation: real nodes, routers, clients, gRPC and
//! consensus, with a simulated network, disks and clocks. A seed determines everything, including the faults.
//!
//! `hansard-sim --seeds 50` runs many seeds, each in its own process. `hansard-sim --seed 7` replays one seed and
//! prints its trace. Seeds from 1,000,000,000 on run the [`offices`] simulation, and those from 2,000,000,000 on the
//! [`growth`] simulation. Seeds from 4,000,000,000 on run all three in turn, with [`hooks`], and those from
//! 5,000,000,000 on also with [`content`]. Seeds from 6,000,000,000 on draw their own [`world`]. Seeds from
//! 8,000,000,000 on add an [`archive`] to all of these in turn.

mod archive;
mod bootstraps;
#[cfg(feature = "seeded-bugs")]
mod bugs;
mod child_output;
mod clock;
mod cluster;
mod content;
mod evidence;
mod faults;
mod features;
mod findings;
mod growth;
mod history;
mod hooks;
mod http;
mod invariants;
mod layout;
mod leaders;
mod limits;
mod lying;
mod machine;
mod net;
mod offices;
mod operator;
mod os;
mod recovery;
mod remains;
mod run;
mod runner;
mod seed;
mod supervisor;
mod tokens;
mod trace;
mod votes;
mod watchdog;
mod workload;
mod world;

use std::{fs::File, process::ExitCode, thread};

use anyhow::{Context, Result, bail};

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// The simulation thread's stack size, large enough for the futures of nine hosts.
const STACK: usize = 64 << 20;

#[derive(Default)]
struct Args {
    seed: Option<u64>,
    seeds: Option<u64>,
    first: u64,
    jobs: Option<usize>,
    quiet: bool,
    lying: bool,
    packets: bool,
    #[cfg(feature = "seeded-bugs")]
    bug: Option<String>,
    #[cfg(feature = "seeded-bugs")]
    bugs: bool,
    trace: Option<String>,
}

const USAGE: &str = "usage: hansard-sim --seeds N [--first SEED] [--jobs N] | --seed SEED [--quiet] [--lying-disks] \
     [--packets] [--trace FILE]";

fn parse() -> Result<Args> {
    let mut args = Args::default();
    let mut given = std::env::args().skip(1);
    while let Some(flag) = given.next() {
        let mut value = || given.next().context(USAGE);
        match flag.as_str() {
            "--seed" => args.seed = Some(value()?.parse()?),
            "--seeds" => args.seeds = Some(value()?.parse()?),
            "--first" => args.first = value()?.parse()?,
            "--jobs" => args.jobs = Some(value()?.parse()?),
            "--trace" => args.trace = Some(value()?),
            "--quiet" => args.quiet = true,
            "--packets" => args.packets = true,
            "--lying-disks" => args.lying = true,
            #[cfg(feature = "seeded-bugs")]
            "--bug" => args.bug = Some(value()?),
            #[cfg(feature = "seeded-bugs")]
            "--bugs" => args.bugs = true,
            _ => bail!(USAGE),
        }
    }
    Ok(args)
}

fn main() -> Result<ExitCode> {
    let args = parse()?;
    let jobs = args.jobs.unwrap_or_else(|| thread::available_parallelism().map_or(1, usize::from));
    #[cfg(feature = "seeded-bugs")]
    if args.bugs {
        let chosen = bugs::select(args.bug.as_deref())?;
        return Ok(verdict(bugs::hunt_all(&chosen, args.first, args.seeds.unwrap_or(bugs::SEEDS), jobs)?));
    }
    let passed = match (args.seed, args.seeds) {
        (Some(seed), None) => replay(seed, args)?,
        (None, Some(seeds)) => runner::run(args.first, seeds, jobs)?,
        _ => bail!(USAGE),
    };
    Ok(verdict(passed))
}

fn verdict(passed: bool) -> ExitCode {
    if passed { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn replay(seed: u64, args: Args) -> Result<bool> {
    let file = args.trace.map(File::create).transpose()?;
    #[cfg(feature = "seeded-bugs")]
    if let Some(name) = &args.bug {
        bugs::plant(name)?;
    }
    watchdog::start(seed);
    os::intercept(seed);
    findings::watch_panics();
    let simulation = thread::Builder::new().stack_size(STACK).spawn(move || {
        trace::begin(!args.quiet, args.packets || file.is_some(), file);
        let seed = archive::enable(seed);
        match hooks::scenario_seed(seed) {
            _ if seed >= seed::FIRST_REPLACING_SEED => run::run(seed, args.lying),
            _ if seed >= world::FIRST_SEED => world::run(seed),
            growth::FIRST_SEED.. => growth::run(seed),
            offices::FIRST_SEED.. => offices::run(seed),
            _ => run::run(seed, args.lying),
        }
    })?;
    let Ok(report) = simulation.join() else {
        findings::take_panics().iter().for_each(|(host, what)| println!("VIOLATION no_panics: {host}: {what}"));
        bail!("a panic ended the simulation");
    };
    let report = report?;
    if args.quiet {
        report.violations.iter().for_each(|violation| println!("VIOLATION {violation}"));
    }
    let kinds: Vec<String> = report.faults.iter().map(|(kind, count)| format!("{kind} {count}")).collect();
    println!("faults: {}", kinds.join(", "));
    println!(
        "seed={seed} trace={:016x} lines={} sim_ms={} faults={} acked={}/{} {} violations={}",
        report.hash,
        report.lines,
        report.elapsed.as_millis(),
        report.faults.values().sum::<usize>(),
        report.acked.0,
        report.acked.1,
        report.recovered,
        report.violations.len(),
    );
    Ok(report.violations.is_empty())
}
