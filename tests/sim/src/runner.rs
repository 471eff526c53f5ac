//! Runs many seeds, each in its own process, and repeats some to check determinism.

use std::{
    process::{Command, Output},
    sync::{
        Mutex, PoisonError,
        atomic::{AtomicU64, Ordering},
    },
    thread,
};

use anyhow::{Context, Result};

use crate::{
    child_output::{lines, violations},
    faults::LIMITS,
    limits,
    world::coverage,
};

/// Returns the number of seeds that run twice: 5%, and at least three if there are that many.
fn twice(seeds: u64) -> u64 {
    (seeds * 5).div_ceil(100).max(3).min(seeds)
}

/// The totals over all seeds.
#[derive(Default)]
struct Totals {
    passed: u64,
    rerun_equal: u64,
    violations: u64,
    /// Seeds whose violations are all expected; see [`limits`].
    at_limit: u64,
    /// The pairs of feature and fault that each seed exercised.
    pairs: Vec<String>,
}

/// Runs `seeds` seeds from `first` on, `jobs` at a time. Returns whether they passed.
pub(crate) fn run(first: u64, seeds: u64, jobs: usize) -> Result<bool> {
    let (next, totals) = (AtomicU64::new(first), Mutex::new(Totals::default()));
    thread::scope(|scope| {
        let work = || -> Result<()> {
            loop {
                let seed = next.fetch_add(1, Ordering::SeqCst);
                if seed >= first + seeds {
                    return Ok(());
                }
                run_seed(seed, seed - first < twice(seeds), &totals)?;
            }
        };
        let workers: Vec<_> = (0..jobs.max(1)).map(|_| scope.spawn(work)).collect();
        workers.into_iter().try_for_each(|worker| worker.join().expect("workers don't panic"))
    })?;
    let totals = totals.into_inner().unwrap_or_else(PoisonError::into_inner);
    let Totals { passed, rerun_equal, violations, at_limit, pairs } = totals;
    print!("{}", coverage::table(&pairs));
    let allowed = seeds.div_ceil(limits::ONE_IN);
    if at_limit > 0 {
        let label = if at_limit > allowed { "FAILED" } else { "expected" };
        println!("{label}: {at_limit} seeds reached a known limit, and at most {allowed} may");
    }
    println!("sim seeds={seeds} passed={passed} rerun_equal={rerun_equal} violations={violations}");
    Ok(passed + at_limit == seeds && at_limit <= allowed && rerun_equal == twice(seeds) && violations == 0)
}

fn run_seed(seed: u64, twice: bool, totals: &Mutex<Totals>) -> Result<()> {
    let output = child(seed, twice)?;
    let verdict = last_line(&output);
    let again = if twice { Some(last_line(&child(seed, twice)?)) } else { None };
    let mut totals = totals.lock().unwrap_or_else(PoisonError::into_inner);
    println!("{verdict}");
    totals.pairs.extend(lines(&output.stdout, coverage::PREFIX));
    let violations = violations(&output);
    if output.status.success() {
        totals.passed += 1;
    } else if limits::explain(&String::from_utf8_lossy(&output.stdout), &violations) {
        totals.at_limit += 1;
        println!("  known limit: {}", violations[0]);
    } else {
        totals.violations += violations.len().max(1) as u64;
        violations.iter().for_each(|violation| println!("  VIOLATION {violation}"));
        let errors = String::from_utf8_lossy(&output.stderr);
        errors.lines().take(12).for_each(|line| println!("  {line}"));
        let option = if std::env::var_os(LIMITS).is_some() { " LIMITS=1" } else { "" };
        println!("FAILED: make sim SEED={seed}{option}");
    }
    match again {
        Some(again) if again == verdict => totals.rerun_equal += 1,
        Some(again) => println!("FAILED: seed {seed} is not deterministic; its second run gave {again}"),
        None => {}
    }
    Ok(())
}

/// Runs one seed. With `packets`, its hash covers the network traffic, so that two runs can be compared byte for byte.
fn child(seed: u64, packets: bool) -> Result<Output> {
    let own = std::env::current_exe().context("finding this program")?;
    Command::new(own)
        .args(["--seed", &seed.to_string(), "--quiet"])
        .args(packets.then_some("--packets"))
        .output()
        .context("starting a simulation")
}

fn last_line(output: &Output) -> String {
    let lines = String::from_utf8_lossy(&output.stdout);
    lines.lines().last().unwrap_or("the simulation printed nothing").to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_seed_in_twenty_is_run_twice_and_never_fewer_than_three() {
        let seeds = [1, 3, 50, 60, 61, 500, 50_000];
        assert_eq!(seeds.map(twice), [1, 3, 3, 3, 4, 25, 2_500]);
    }
}
