//! Fuzzes all targets for a given time, or replays one input.
//!
//! `hansard-fuzz --seconds 600 --seed 7` divides the time among the targets. `--target NAME` selects one target,
//! `--first N` starts at an input's number, and `--input HEX` replays one input.

use std::process::ExitCode;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use anyhow::{Context, Result, bail};
use data_encoding::HEXLOWER_PERMISSIVE;
use hansard_fuzz::{FailingInput, Handled, Prepared, Target, targets};

const USAGE: &str = "usage: hansard-fuzz [--seconds N] [--seed N] [--target NAME [--first N | --input HEX]] | --list";

/// The number of inputs between two checks of the clock.
const CLOCK_CHECK_INTERVAL: u64 = 64;
/// The interval of progress reports. A hang or crash can be reproduced from the last reported number.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(10);

struct Args {
    seconds: u64,
    seed: u64,
    target: Option<String>,
    first: u64,
    input: Option<String>,
    list: bool,
}

fn parse() -> Result<Args> {
    let now = SystemTime::now().duration_since(UNIX_EPOCH)?;
    let mut args = Args { seconds: 60, seed: now.as_secs(), target: None, first: 0, input: None, list: false };
    let mut given = std::env::args().skip(1);
    while let Some(flag) = given.next() {
        let mut value = || given.next().context(USAGE);
        match flag.as_str() {
            "--seconds" => args.seconds = value()?.parse()?,
            "--seed" => args.seed = value()?.parse()?,
            "--target" => args.target = Some(value()?),
            "--first" => args.first = value()?.parse()?,
            "--input" => args.input = Some(value()?),
            "--list" => args.list = true,
            _ => bail!(USAGE),
        }
    }
    Ok(args)
}

fn main() -> Result<ExitCode> {
    let args = parse()?;
    let all = targets::all();
    if args.list {
        all.iter().for_each(|target| println!("{}", target.name));
        return Ok(ExitCode::SUCCESS);
    }
    let wanted: Vec<Target> = match &args.target {
        Some(name) => all.into_iter().filter(|target| target.name == name).collect(),
        None => all,
    };
    let Some(first) = wanted.first() else { bail!("there is no such target; --list names them") };
    match &args.input {
        Some(_) if args.target.is_none() => bail!(USAGE),
        Some(hex) => replay(*first, hex),
        None => Ok(feed_all(wanted, &args)),
    }
}

fn replay(target: Target, hex: &str) -> Result<ExitCode> {
    let input = HEXLOWER_PERMISSIVE.decode(hex.as_bytes()).context("--input takes hexadecimal digits")?;
    match Prepared::new(target).check(&input) {
        Ok(Handled::Accepted) => println!("{}: taken", target.name),
        Ok(Handled::Refused) => println!("{}: refused", target.name),
        Err(failure) => {
            println!("{}: {failure}", target.name);
            return Ok(ExitCode::FAILURE);
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn feed_all(wanted: Vec<Target>, args: &Args) -> ExitCode {
    let (mut inputs, mut failures) = (0, 0);
    println!("seed={}", args.seed);
    let begun = Instant::now();
    let count = wanted.len();
    for (fed, target) in wanted.into_iter().enumerate() {
        // A target that finishes early leaves its time to the remaining targets.
        let left = Duration::from_secs(args.seconds).saturating_sub(begun.elapsed());
        match feed(target, args, left / (count - fed) as u32) {
            Ok(some) => inputs += some,
            Err(found) => {
                failures += 1;
                inputs += found.number;
                report(&target, args.seed, &found);
            }
        }
    }
    println!("fuzz targets={count} inputs={inputs} failures={failures}");
    if failures == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn feed(target: Target, args: &Args, time: Duration) -> Result<u64, FailingInput> {
    let prepared = Prepared::new(target);
    let (begun, mut last_report) = (Instant::now(), Instant::now());
    let tally = prepared.run(args.seed, args.first, |number| {
        if !number.is_multiple_of(CLOCK_CHECK_INTERVAL) {
            return false;
        }
        if last_report.elapsed() > PROGRESS_INTERVAL {
            last_report = Instant::now();
            eprintln!("{}: at {number}", target.name);
        }
        begun.elapsed() > time
    })?;
    let share = 100 * tally.accepted / tally.inputs.max(1);
    println!("{}: {} inputs, {share} % taken", target.name, tally.inputs);
    Ok(tally.inputs)
}

fn report(target: &Target, seed: u64, found: &FailingInput) {
    let hex = HEXLOWER_PERMISSIVE.encode(&found.input);
    println!("FAILURE {}: {}", target.name, found.failure);
    println!("  input {hex}");
    println!("  replay it: make fuzz TARGET={} INPUT={hex}", target.name);
    // This command generates the input again as it was before shrinking. The test runner records it.
    println!("FAILED: make fuzz TARGET={} SEED={seed} FIRST={}", target.name, found.number);
}
