//! Tests the whole store against a model, with power failures at any step. Acked operations survive, and of unacked
//! operations only a prefix survives. When a shard is removed and created again, neither its vote nor its acked log
//! position goes back.

// Operations are queued when they are called, so waiting for a later operation also covers the dropped futures.
#![allow(clippy::let_underscore_future)]

mod common;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use common::*;
use hansard_domain::Rows;
use hansard_storage::{LogEntry, SimDisk, Store, Vote, WriterMode};
use proptest::prelude::*;

#[derive(Clone, Debug)]
enum Step {
    Append { shard: u8, count: u64, size: usize, newer: bool },
    Vote { shard: u8 },
    Truncate { shard: u8, back: u64 },
    Apply { shard: u8, count: u64 },
    Purge { shard: u8, keep: u64 },
    Pump,
    Flush,
    Mark,
    Remove { shard: u8 },
    Recreate { shard: u8 },
    PowerFailure { tear: bool, fault_seed: u64 },
}

fn step() -> impl Strategy<Value = Step> {
    let shard = 1u8..4;
    prop_oneof![
        8 => (shard.clone(), 1u64..6, 0usize..3_000, prop::bool::weighted(0.1))
            .prop_map(|(shard, count, size, newer)| Step::Append { shard, count, size, newer }),
        2 => shard.clone().prop_map(|shard| Step::Vote { shard }),
        1 => (shard.clone(), 1u64..6).prop_map(|(shard, back)| Step::Truncate { shard, back }),
        4 => (shard.clone(), 1u64..9).prop_map(|(shard, count)| Step::Apply { shard, count }),
        1 => shard.clone().prop_map(|shard| Step::Remove { shard }),
        3 => shard.clone().prop_map(|shard| Step::Recreate { shard }),
        3 => (shard, 0u64..5).prop_map(|(shard, keep)| Step::Purge { shard, keep }),
        8 => Just(Step::Pump),
        2 => Just(Step::Flush),
        1 => Just(Step::Mark),
        2 => (any::<bool>(), any::<u64>()).prop_map(|(tear, fault_seed)| Step::PowerFailure { tear, fault_seed }),
    ]
}

/// The state of a shard's log after an operation.
#[derive(Clone, Debug, Default, PartialEq)]
struct Log {
    entries: BTreeMap<u64, (u64, usize)>,
    purged: Option<(u64, u64)>,
    vote: Option<Vote>,
}

impl Log {
    fn position(&self) -> Option<(u64, u64)> {
        self.entries.last_key_value().map(|(index, (term, _))| (*term, *index)).or(self.purged)
    }
}

#[derive(Default)]
struct Model {
    /// The log's state at the last start, followed by its state after each later operation.
    states: Vec<Log>,
    /// The index in `states` of the last acked state, which callbacks update.
    acked: Arc<Mutex<usize>>,
    applied: u64,
    /// The index in `states` of the state after the last truncation.
    truncated: usize,
    term: u64,
    /// Whether the shard was removed and has not been created again.
    removed: bool,
    /// The last log position of the shard's previous replica.
    former_log_end: Option<(u64, u64)>,
}

impl Model {
    fn new() -> Self {
        Self { states: vec![Log::default()], term: 1, ..Self::default() }
    }

    fn now(&self) -> &Log {
        self.states.last().unwrap()
    }

    fn last(&self) -> u64 {
        let log = self.now();
        log.entries.last_key_value().map_or(log.purged.map_or(0, |p| p.1), |(index, _)| *index)
    }

    /// Resets the model to the initial state of the shard's next replica.
    fn remove(&mut self, former_log_end: Option<(u64, u64)>) {
        let log = Log { vote: self.now().vote, ..Log::default() };
        *self = Self { states: vec![log], term: self.term, removed: true, former_log_end, ..Self::default() };
    }

    fn push(&mut self, log: Log) -> hansard_storage::Done {
        self.states.push(log);
        let (acked, number) = (Arc::clone(&self.acked), self.states.len() - 1);
        Box::new(move |outcome| {
            if outcome.is_ok() {
                let mut acked = acked.lock().unwrap();
                assert!(*acked <= number, "callbacks out of order");
                *acked = number;
            }
        })
    }
}

fn payload(index: u64, size: usize) -> Vec<u8> {
    vec![index as u8; size]
}

fn read(store: &Store, shard: u8) -> Log {
    let shard = store.shard(id(shard)).unwrap();
    let bounds = shard.log().bounds();
    let from = bounds.purged.map_or(1, |(_, index)| index + 1);
    let mut log = Log { purged: bounds.purged, vote: shard.log().vote(), ..Log::default() };
    for entry in shard.log().read(from, u64::MAX, usize::MAX).unwrap() {
        assert_eq!(entry.payload, payload(entry.index, entry.payload.len()));
        log.entries.insert(entry.index, (entry.term, entry.payload.len()));
    }
    assert_eq!(log.position(), bounds.last);
    log
}

/// Submits a log operation. Its future cannot resolve before a pump, so it is dropped, which does not cancel the
/// operation.
fn submit(store: &Store, models: &mut BTreeMap<u8, Model>, step: &Step) {
    match *step {
        Step::Append { shard, count, size, newer } => {
            let model = models.get_mut(&shard).unwrap();
            model.term += u64::from(newer);
            let (mut log, first) = (model.now().clone(), model.last() + 1);
            let new: Vec<_> = (first..first + count).map(|i| LogEntry::new(model.term, i, &payload(i, size))).collect();
            // A torn write may keep only some of the entries, so each entry adds a state.
            let mut done: hansard_storage::Done = Box::new(|_| {});
            for entry in &new {
                log.entries.insert(entry.index, (entry.term, size));
                done = model.push(log.clone());
            }
            store.shard(id(shard)).unwrap().log().append(&new, done);
        }
        Step::Vote { shard } => {
            let model = models.get_mut(&shard).unwrap();
            model.term += 1;
            let vote = Vote { term: model.term, node: u64::from(shard), committed: false };
            let mut log = model.now().clone();
            log.vote = Some(vote);
            drop(model.push(log));
            let _ = store.shard(id(shard)).unwrap().log().save_vote(vote);
        }
        Step::Truncate { shard, back } => {
            let model = models.get_mut(&shard).unwrap();
            let keep = model.last().saturating_sub(back);
            // Raft truncates only uncommitted entries, which have not been applied.
            if keep < model.applied || keep == 0 || keep == model.last() {
                return;
            }
            let mut log = model.now().clone();
            if log.position() >= model.former_log_end {
                // The replica had caught up with its predecessor, so a leader of a later term may truncate below that
                // position.
                model.former_log_end = None;
            }
            log.entries.split_off(&(keep + 1));
            model.truncated = model.states.len();
            drop(model.push(log));
            let _ = store.shard(id(shard)).unwrap().log().truncate_after(Some(keep));
        }
        Step::Purge { shard, keep } => {
            let model = models.get_mut(&shard).unwrap();
            let handle = store.shard(id(shard)).unwrap();
            let upto = handle.rows().durable().map_or(0, |(_, index)| index).saturating_sub(keep);
            let Some((term, _)) = model.now().entries.get(&upto).copied() else {
                return;
            };
            let mut log = model.now().clone();
            log.entries = log.entries.split_off(&(upto + 1));
            log.purged = Some((term, upto));
            drop(model.push(log));
            let _ = handle.log().purge((term, upto));
        }
        _ => unreachable!("handled by the caller"),
    }
}

fn run(steps: Vec<Step>, seed: u64) {
    let mut rig = Rig::new(WriterMode::Manual);
    rig.disk = SimDisk::new(seed);
    rig.options.log_target_bytes = 256 << 10;
    rig.options.tail_cache_bytes = 8 << 10;
    let mut store = rig.open();
    let mut models: BTreeMap<u8, Model> = (1..4).map(|n| (n, Model::new())).collect();
    models.keys().for_each(|n| drop(store.shard(id(*n)).unwrap()));
    for step in steps {
        match step {
            Step::Recreate { shard } => {
                models.get_mut(&shard).unwrap().removed = false;
                drop(store.shard(id(shard)).unwrap());
            }
            Step::Append { shard, .. }
            | Step::Vote { shard }
            | Step::Truncate { shard, .. }
            | Step::Apply { shard, .. }
            | Step::Purge { shard, .. }
            | Step::Remove { shard }
                if models[&shard].removed => {}
            Step::Remove { shard } => {
                let log = store.shard(id(shard)).unwrap().log();
                let former_log_end = log.bounds().last.max(log.former_log_end());
                store.remove_shard(id(shard)).unwrap();
                // The removal waits for all submitted operations.
                models.values().for_each(|m| *m.acked.lock().unwrap() = m.states.len() - 1);
                models.get_mut(&shard).unwrap().remove(former_log_end);
            }
            Step::Pump => {
                store.pump();
                // Everything is synced now, including the operations for which the model has no callback.
                models.values().for_each(|m| *m.acked.lock().unwrap() = m.states.len() - 1);
            }
            Step::Flush => store.flush().unwrap(),
            Step::Mark => store.sync_mark(),
            // See `truncate_after`: callers wait for a truncation before they apply.
            Step::Apply { shard, .. } if *models[&shard].acked.lock().unwrap() < models[&shard].truncated => {}
            Step::Apply { shard, count } => {
                let model = models.get_mut(&shard).unwrap();
                let upto = (model.applied + count).min(model.last());
                let Some((term, _)) = model.now().entries.get(&upto).copied() else {
                    continue;
                };
                for index in model.applied + 1..=upto {
                    let term = model.now().entries.get(&index).map_or(term, |(t, _)| *t);
                    let changes = vec![put("applied", &index.to_string())];
                    store.shard(id(shard)).unwrap().rows().commit(changes, mark(term, index)).unwrap();
                }
                model.applied = upto;
            }
            Step::PowerFailure { tear, fault_seed } => {
                if tear {
                    let faults = hansard_storage::disk::SimDiskFaults {
                        sync_error_after: Some(fault_seed % 5),
                        ..Default::default()
                    };
                    rig.disk.set_faults(faults);
                    store.pump();
                }
                rig.power_failure(fault_seed);
                drop(store);
                store = rig.open();
                check(&store, &mut models);
            }
            other => submit(&store, &mut models, &other),
        }
        for (shard, model) in models.iter().filter(|(_, model)| !model.removed) {
            assert_eq!(&read(&store, *shard), model.now(), "submitted operations are readable");
            let inherited = store.shard(id(*shard)).unwrap().log().former_log_end();
            let kept = model.now().position().max(inherited);
            assert!(
                kept >= model.former_log_end,
                "shard {shard}: {kept:?} is less than {:?}, which it had",
                model.former_log_end
            );
        }
    }
}

/// Checks the store after a power failure. Each shard's log must match a state between the last acked and the last
/// submitted one, unless it was reset because its rows were ahead. The rows must match their applied mark.
fn check(store: &Store, models: &mut BTreeMap<u8, Model>) {
    let shards = store.shards();
    for (shard, model) in models.iter_mut() {
        if model.removed {
            assert!(!shards.contains(&id(*shard)), "shard {shard} reappeared without being created again");
            continue;
        }
        let log = read(store, *shard);
        let rows = store.shard(id(*shard)).unwrap().rows();
        let applied = rows.applied().map_or(0, |m| m.index);
        let row = rows.get(hansard_domain::Table::Event, b"applied").unwrap();
        assert_eq!(row.map_or(0, |v| String::from_utf8(v.to_vec()).unwrap().parse().unwrap()), applied);
        let acked = *model.acked.lock().unwrap();
        let reset = log.entries.is_empty() && log.purged.is_some_and(|(_, index)| index == applied);
        let known = model.states[acked..].contains(&log);
        assert!(known || reset, "shard {shard}: {log:?} is none of {:?}", &model.states[acked..]);
        let votes: Vec<_> = model.states[acked..].iter().map(|s| s.vote).collect();
        assert!(votes.contains(&log.vote));
        let (term, former_log_end) = (model.term, model.former_log_end);
        *model = Model { states: vec![log], applied, term, former_log_end, ..Model::default() };
    }
}

#[test]
fn power_failure_during_rotation_keeps_a_log_without_live_entries() {
    // Votes fill segments without leaving live entries. One of these lengths ends at a rotation.
    for votes in 0..40 {
        for fault_seed in 0..10 {
            let mut steps: Vec<Step> = (0..votes).flat_map(|_| [Step::Vote { shard: 1 }, Step::Pump]).collect();
            steps.extend([Step::Vote { shard: 1 }, Step::PowerFailure { tear: true, fault_seed }]);
            run(steps, fault_seed);
        }
    }
}

proptest! {
    // Promise acked-is-durable: An acknowledged change is fsynced on a quorum and applied.
    #[test]
    fn acked_operations_survive_random_power_failures(steps in prop::collection::vec(step(), 1..150), seed in any::<u64>()) {
        run(steps, seed);
    }
}
