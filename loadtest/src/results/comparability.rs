//! Finds the differences between two runs that make their figures incomparable, or less reliable.

use super::{figures::Results, servers::Role};

/// The scenario keys that do not affect the load, or that the command line can override. A run's facts have the
/// effective values.
const IGNORED_KEYS: [&str; 5] = ["description", "thresholds", "count", "sockets", "duration"];
/// The phase that follows the measurement.
const LAST_PHASE: &str = "check";
const NAMES: [&str; 2] = ["baseline", "candidate"];

/// The baseline and the candidate.
pub(super) type Pair<'a> = [&'a Results; 2];

/// Returns the reasons why the runs did not measure the same load.
pub(super) fn obstacles(runs: Pair) -> Vec<String> {
    let mut found = Vec::new();
    let [old, new] = runs.map(|run| run.about.definition.parse::<toml::Table>().unwrap_or_default());
    let keys = old.keys().chain(new.keys().filter(|key| !old.contains_key(*key))).map(String::as_str);
    let keys: Vec<_> = keys.filter(|key| !IGNORED_KEYS.contains(key) && old.get(*key) != new.get(*key)).collect();
    found.extend((!keys.is_empty()).then(|| format!("the scenarios differ in {}", keys.join(", "))));
    found.extend(difference(runs, "number of users", |run| fact(run, "people")));
    found.extend(difference(runs, "duration", |run| fact(run, "duration")));
    for (name, run) in NAMES.into_iter().zip(runs) {
        let was_aborted = run.phases.iter().all(|phase| phase.name != LAST_PHASE);
        found.extend(was_aborted.then(|| format!("the {name} was aborted")));
    }
    found
}

/// Returns the differences that may explain a change, or may be the very subject of the comparison.
pub(super) fn warnings(runs: Pair) -> Vec<String> {
    let nodes = |run: &Results| {
        let count = run.servers.iter().filter(|server| server.role == Role::Node).count();
        (count > 0).then(|| count.to_string())
    };
    let differences = [
        difference(runs, "load generator's version", |run| Some(run.version.clone())),
        difference(runs, "controller's machine", |run| Some(run.machine.clone())),
        difference(runs, "seed", |run| Some(run.about.seed.to_string())),
        difference(runs, "number of nodes", nodes),
        difference(runs, "number of routers", |run| fact(run, "routers")),
        difference(runs, "number of shards", |run| fact(run, "shards")),
        difference(runs, "number of workers", |run| fact(run, "workers")),
    ];
    let mut found: Vec<_> = differences.into_iter().flatten().collect();
    for (name, run) in NAMES.into_iter().zip(runs) {
        let was_behind = run.workers.iter().any(|worker| worker.bottleneck);
        found.extend(was_behind.then(|| format!("the load generator was a bottleneck in the {name}")));
        found.extend((!run.passed).then(|| format!("the {name} failed: {}", run.failures.join("; "))));
    }
    found
}

fn fact(run: &Results, name: &str) -> Option<String> {
    run.about.facts.iter().find(|fact| fact.0 == name).map(|fact| fact.1.clone())
}

/// Describes a value that both runs state, and that differs.
fn difference(runs: Pair, name: &str, value: impl Fn(&Results) -> Option<String>) -> Option<String> {
    let (old, new) = (value(runs[0])?, value(runs[1])?);
    (old != new).then(|| format!("the {name} differs: \"{old}\" in the baseline, \"{new}\" in the candidate"))
}
