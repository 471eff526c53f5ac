//! Checks every target's property on its corpus and on a bounded number of edited inputs, which are the same in every
//! build. It needs neither libFuzzer nor an instrumented build.

mod edits;
mod planted;

use std::cell::Cell;
use std::collections::BTreeSet;

use hansard_fuzz::{Handled, Target, targets};
use proptest::test_runner::{Config, RngAlgorithm, TestCaseError, TestRunner};

use crate::edits::{Input, edited};

/// The default number of edited inputs per target.
const INPUTS: u32 = 30_000;

/// The targets whose checks are expensive, with their smaller numbers of inputs.
const COSTLY: [(&str, u32); 16] = [
    ("token/jwt", 4_000),
    ("storage/log-segment", 2_000),
    ("history/files", 300),
    ("rows/slots", 4_000),
    ("files/containers", 2_000),
    ("webhook/body", 10_000),
    ("webhook/text", 10_000),
    ("webhook/slack", 5_000),
    ("webhook/mattermost", 5_000),
    ("webhook/alertmanager", 5_000),
    ("webhook/github", 5_000),
    ("import/files", 2_000),
    ("import/directory", 1_000),
    ("import/slack", 2_000),
    ("import/mattermost", 2_000),
    ("import/archive", 2_000),
];

/// Checks a target's corpus and `cases` edited inputs. Returns the number of refused inputs, or the first failure.
fn fuzz(target: &Target, cases: u32) -> Result<u32, String> {
    target.warm_up();
    for input in target.corpus() {
        target.check(&input).map_err(|failure| format!("{failure}; input: {:?}", Input(input)))?;
    }
    // The seed comes from .cargo/config.toml, or from `make properties`.
    let config = Config {
        cases,
        failure_persistence: None,
        max_shrink_iters: 2_000,
        rng_algorithm: RngAlgorithm::XorShift,
        ..Config::default()
    };
    let refused = Cell::new(0);
    let result = TestRunner::new(config).run(&edited(target), |input| {
        let handled = target.check(&input.0).map_err(TestCaseError::fail)?;
        refused.set(refused.get() + u32::from(handled == Handled::Refused));
        Ok(())
    });
    result.map(|()| refused.get()).map_err(|error| error.to_string())
}

// Promise bad-input-is-refused: No input from the network or a disk is misread, costs more than its size warrants, or
// crashes a process.
#[test]
fn every_target_keeps_its_property() {
    let mut failures = Vec::new();
    for target in targets::all() {
        let cases = COSTLY.iter().find(|(name, _)| *name == target.name).map_or(INPUTS, |(_, cases)| *cases);
        match fuzz(&target, cases) {
            Ok(0) => failures.push(format!("{}: all inputs are accepted, which proves nothing", target.name)),
            Ok(_) => {}
            Err(failure) => failures.push(format!("{}: {failure}", target.name)),
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
fn every_target_accepts_an_unmodified_seed_input() {
    for target in targets::all() {
        target.warm_up();
        let is_accepted = |input: &Vec<u8>| target.check(input) == Ok(Handled::Accepted);
        assert!(target.corpus().iter().any(is_accepted), "{}: no seed input is accepted", target.name);
    }
}

#[test]
fn target_names_are_unique() {
    let names: BTreeSet<_> = targets::all().iter().map(|target| target.name).collect();
    assert_eq!(names.len(), targets::all().len());
}
