//! The same commands give the same state, regardless of batching, caches and restarts.

use std::collections::HashSet;

use proptest::prelude::*;

use super::any_commands;
use super::imports::random::any_import;
use crate::base::ids::PersonId;
use crate::level::LIGHT_MARKS;
use crate::model::content::Content;
use crate::model::entry::RoomEvent;
use crate::proposal::batch::Batch;
use crate::proposal::command::{Action, Command};
use crate::proposal::outcome::Outcome;
use crate::shard::Shard;
use crate::store::rows::{MemRows, Table};
use crate::testkit::{SHARD, command};

pub(super) struct Run {
    pub(super) rows: MemRows,
    root: [u8; 32],
    outcomes: Vec<Outcome>,
    events: Vec<RoomEvent>,
}

/// Splits commands into batches, cycling through `sizes`.
pub(super) fn batches(commands: &[Command], sizes: &[usize]) -> Vec<Batch> {
    let (mut rest, mut sizes) = (commands, sizes.iter().cycle());
    let mut batches = Vec::new();
    while !rest.is_empty() {
        let (now, later) = rest.split_at(rest.len().min(*sizes.next().expect("at least one size")));
        rest = later;
        batches.push(Batch { commands: now.to_vec() });
    }
    batches
}

/// Applies batches, committing `batches_per_commit` at a time.
pub(super) fn run(batches: &[Batch], batches_per_commit: usize, cache_size: usize, reload: bool) -> Run {
    let mut rows = MemRows::default();
    let Ok(mut shard) = Shard::load_with_caches(SHARD, &rows, cache_size, cache_size);
    let (mut outcomes, mut events) = (Vec::new(), Vec::new());
    for together in batches.chunks(batches_per_commit) {
        let Ok(applied) = shard.apply(&rows, &together.iter().collect::<Vec<_>>());
        let keys: HashSet<_> = applied.changes.iter().map(|c| (c.table, c.key.to_vec())).collect();
        assert_eq!(keys.len(), applied.changes.len(), "one final value per row");
        rows.commit(&applied.changes);
        outcomes.extend(applied.outcomes);
        events.extend(applied.updates.events(together));
        if reload {
            let Ok(again) = Shard::load_with_caches(SHARD, &rows, cache_size, cache_size);
            shard = again;
        }
    }
    Run { root: shard.record_root(), rows, outcomes, events }
}

proptest! {
    // Promise replicas-agree: The rows depend only on the log's batches, however many are committed at once.
    #[test]
    fn shard_state_is_independent_of_commits_caches_and_restarts(
        mut commands in any_commands(),
        forgets in prop::collection::vec(any::<prop::sample::Index>(), 0..4),
        sizes in prop::collection::vec(1usize..20, 1..8),
        joined in 2usize..6,
        cached in 0usize..6,
        reload: bool,
    ) {
        for (at, drawn) in forgets.iter().zip(900..) {
            let forget = command(drawn, PersonId::SYSTEM, Action::ForgetMarks {}, &Content::default());
            commands.insert(at.index(commands.len()), Command { level: LIGHT_MARKS, ..forget });
        }
        let batches = batches(&commands, &sizes);
        let one = run(&batches, 1, 1_000, false);
        let other = run(&batches, joined, cached, reload);
        prop_assert_eq!(one.outcomes, other.outcomes);
        prop_assert_eq!(one.events, other.events);
        prop_assert_eq!(one.root, other.root);
        prop_assert_eq!(one.rows, other.rows);
    }

    // Promise replicas-agree.
    #[test]
    fn imported_rows_are_independent_of_commits_caches_and_restarts(
        commands in any_import(true),
        sizes in prop::collection::vec(1usize..20, 1..8),
        joined in 2usize..6,
        cached in 0usize..6,
        reload: bool,
    ) {
        let batches = batches(&commands, &sizes);
        let (one, other) = (run(&batches, 1, 1_000, false), run(&batches, joined, cached, reload));
        prop_assert_eq!(one.outcomes, other.outcomes);
        prop_assert_eq!(one.events, other.events);
        prop_assert_eq!(one.root, other.root);
        prop_assert_eq!(one.rows, other.rows);
    }

    // Promise replicas-agree.
    #[test]
    fn batch_boundaries_affect_only_block_rows(
        commands in prop_oneof![3 => any_commands(), 1 => any_import(true)],
        sizes in prop::collection::vec(1usize..20, 1..8),
    ) {
        let one = run(&batches(&commands, &[commands.len()]), 1, 1_000, false);
        let other = run(&batches(&commands, &sizes), 1, 1_000, false);
        prop_assert_eq!(&one.outcomes, &other.outcomes);
        prop_assert_eq!(&one.events, &other.events);
        prop_assert_eq!(one.root, other.root);
        let others = |run: &Run| {
            let rows = run.rows.iter().filter(|(table, ..)| !matches!(table, Table::Event | Table::Record | Table::Dedup));
            rows.map(|(table, key, value)| (table, key.to_vec(), value.clone())).collect::<Vec<_>>()
        };
        prop_assert_eq!(others(&one), others(&other));
    }
}

#[test]
fn full_rows_of_leaves_are_written_and_reloaded() {
    use crate::store::rows::Rows;
    let mut world = crate::testkit::World::with_room(crate::model::room::Visibility::Private);
    for seq in 2..=600 {
        assert_eq!(world.say(crate::testkit::ANN, "x"), Ok(seq));
        if seq % 97 == 0 || seq == 256 || seq == 512 {
            world.reload();
        }
    }
    let row = |n: u64| {
        let Ok(row) = world.rows.get(Table::Leaves, &n.to_be_bytes());
        row.map(|row| row.len())
    };
    assert_eq!((row(0), row(1), row(2)), (Some(8_192), Some(8_192), None));
}
