//! Checks every target's property on a bounded number of inputs, which are the same in every build.

use std::collections::BTreeSet;

use data_encoding::HEXLOWER;
use hansard_fuzz::{Handled, Prepared, targets};

/// The default number of inputs per target.
const INPUTS: u64 = 30_000;
const SEED: u64 = 1;

/// The targets whose checks are expensive, with their smaller numbers of inputs.
const COSTLY: [(&str, u64); 10] = [
    ("token/jwt", 4_000),
    ("storage/log-segment", 2_000),
    ("history/files", 300),
    ("rows/slots", 4_000),
    ("files/containers", 2_000),
    ("webhook/body", 10_000),
    ("webhook/text", 10_000),
    ("import/slack", 2_000),
    ("import/mattermost", 2_000),
    ("import/archive", 2_000),
];

// Promise bad-input-is-refused: No input from the network or a disk is misread, costs more than its size warrants, or
// crashes a process.
#[test]
fn every_target_keeps_its_property() {
    let mut failures = Vec::new();
    for target in targets::all() {
        let prepared = Prepared::new(target);
        let inputs = COSTLY.iter().find(|(name, _)| *name == target.name).map_or(INPUTS, |(_, inputs)| *inputs);
        match prepared.run(SEED, 0, |number| number == inputs) {
            Ok(tally) if tally.accepted == 0 || tally.accepted == tally.inputs => {
                failures.push(format!(
                    "{}: {} of {} are accepted, which proves nothing",
                    target.name, tally.accepted, inputs
                ));
            }
            Ok(_) => {}
            Err(found) => {
                let input = HEXLOWER.encode(&found.input);
                failures.push(format!(
                    "{}: {}\n  make fuzz TARGET={} INPUT={input}",
                    target.name, found.failure, target.name
                ));
            }
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
fn every_target_accepts_an_unmodified_seed_input() {
    for target in targets::all() {
        let prepared = Prepared::new(target);
        let accepted = prepared.seeds().iter().filter(|seed| prepared.check(seed) == Ok(Handled::Accepted)).count();
        assert!(accepted > 0, "{}: none of {} is accepted", target.name, prepared.seeds().len());
    }
}

#[test]
fn input_depends_only_on_seed_target_and_number() {
    let [one, other] = [0, 1].map(|at| targets::all()[at]).map(Prepared::new);
    let inputs = |target: &Prepared, seed| (100..200).map(|number| target.input(seed, number)).collect::<Vec<_>>();
    assert_eq!(inputs(&one, 7), inputs(&Prepared::new(one.target), 7));
    assert_ne!(inputs(&one, 7), inputs(&one, 8));
    assert_ne!(inputs(&one, 7), inputs(&other, 7));
}

#[test]
fn target_names_are_unique() {
    let names: BTreeSet<_> = targets::all().iter().map(|target| target.name).collect();
    assert_eq!(names.len(), targets::all().len());
}
