//! Fixed seeds. `tests/suites.toml` says which run in which make target.

use std::collections::BTreeSet;
use std::process::{Command, Stdio};

fn pass(first: u64, seeds: u64) {
    let run = Command::new(env!("CARGO_BIN_EXE_hansard-sim"))
        .args(["--seeds", &seeds.to_string(), "--first", &first.to_string()])
        .output()
        .unwrap();
    let stdout = String::from_utf8_lossy(&run.stdout);
    let verdict = format!("sim seeds={seeds} passed={seeds} rerun_equal={} violations=0", seeds.min(3));
    assert_eq!(stdout.lines().last(), Some(&*verdict), "{stdout}");
    assert!(run.status.success());
}

#[test]
fn ten_seeds_pass_and_three_replay_to_the_same_trace() {
    pass(0, 10);
}

// Promise acked-is-durable: Nothing acknowledged is lost, and no damage is served, under simulated faults.
// Promise counts-are-right.
// Promise heals-itself: After the last simulated fault, the cluster recovers by itself.
#[test]
fn sixty_seeds_pass_and_three_replay_to_the_same_trace() {
    pass(10, 60);
}

// Promise offices-stay-available: In simulation, offices are isolated for less and for more than their lease, and one
// is destroyed.
// Promise leases-expire.
// Promise isolation-grants-nothing.
// Promise acks-survive-office-loss.
// Promise failover-loses-little.
#[test]
fn four_seeds_of_offices_pass_and_three_replay_to_the_same_trace() {
    pass(1_000_000_000, 4);
}

/// The third seed breaks a link in one direction, so that connections are accepted but never answered.
#[test]
fn more_office_seeds_pass_and_replay_to_the_same_trace() {
    pass(1_000_880_000, 3);
}

/// Shards are added under random faults with offices and confinement, around a forced failover, and without offices.
#[test]
fn three_growth_seeds_pass_and_replay_to_the_same_trace() {
    pass(2_000_000_000, 3);
}

/// The first and the last seed grow the cluster while a site is lost.
#[test]
fn more_growth_seeds_pass_and_three_replay_to_the_same_trace() {
    pass(2_000_000_003, 5);
}

#[test]
fn more_seeds_with_automatic_replacement_pass_and_three_replay_to_the_same_trace() {
    pass(7_000_000_000, 6);
}

/// The confined shard of this seed also has a room with webhooks.
#[test]
fn more_growth_seeds_fail_over_a_confined_shard() {
    let run =
        Command::new(env!("CARGO_BIN_EXE_hansard-sim")).args(["--seed", "5000000049", "--quiet"]).output().unwrap();
    let stdout = String::from_utf8_lossy(&run.stdout);
    assert!(run.status.success() && stdout.contains(" confined_failovers=1 "), "{stdout}");
}

/// In the last seed, a user opens a DM through an isolated office, with a user who was created during the partition.
#[test]
fn isolated_office_does_not_deny_a_new_user() {
    pass(2_000_004_030, 3);
}

/// In the first seed, the power fails while a node joins and shards are forming.
#[test]
fn more_growth_seeds_open_shards_after_a_power_cut() {
    pass(2_000_004_318, 3);
}

/// Webhooks run in the main, the office and the growth simulation.
#[test]
fn more_webhook_seeds_pass_and_replay_to_the_same_trace() {
    pass(4_000_000_000, 3);
}

/// Checks drafts, previews, statuses and replies in two places, around an office's failover and under random faults.
#[test]
fn two_content_seeds_pass() {
    let start = |seed| {
        let mut command = Command::new(env!("CARGO_BIN_EXE_hansard-sim"));
        command.args(["--seed", seed, "--quiet"]).stdout(Stdio::piped()).spawn().unwrap()
    };
    for run in ["5000000006", "5000000014"].map(start).map(|child| child.wait_with_output().unwrap()) {
        assert!(run.status.success(), "{}", String::from_utf8_lossy(&run.stdout));
    }
}

/// The seeds run the office, the growth and the main simulation.
#[test]
fn more_content_seeds_pass_and_replay_to_the_same_trace() {
    pass(5_000_000_003, 3);
}

/// The seeds add an archive to the main simulation, to automatic replacement and to a world.
#[test]
fn more_archive_seeds_pass_and_replay_to_the_same_trace() {
    pass(8_000_000_004, 3);
}

/// The seeds add an archive to the office and the growth simulation, with imports and webhooks.
#[test]
fn more_archive_seeds_pass_with_all_features() {
    pass(8_000_000_000, 2);
}

// Promise acks-survive-office-loss: In layouts that the seed draws, any node or site is destroyed.
#[test]
fn more_world_seeds_pass_and_three_replay_to_the_same_trace() {
    pass(6_000_000_000, 6);
}

/// In this seed, the target of a move removes its new replica during a partition.
#[test]
fn more_world_seeds_finish_a_move_that_a_partition_interrupts() {
    pass(6_000_780_370, 1);
}

/// In this seed, a worker calls an isolated node that does not know that a shard is no longer confined.
#[test]
fn more_world_seeds_keep_workers_running_when_a_shard_is_unconfined() {
    pass(6_000_810_067, 1);
}

#[test]
fn more_world_seeds_survive_the_loss_of_a_site_while_meta_replaces_a_voter() {
    pass(6_000_810_389, 1);
}

#[test]
fn different_seeds_pass_and_produce_different_traces() {
    let hash = |seed: &str| {
        let run = Command::new(env!("CARGO_BIN_EXE_hansard-sim")).args(["--seed", seed, "--quiet"]).output().unwrap();
        let stdout = String::from_utf8_lossy(&run.stdout).into_owned();
        assert!(run.status.success(), "{stdout}");
        let hash = stdout.split_whitespace().find(|word| word.starts_with("trace=")).map(str::to_owned);
        hash.expect("the verdict names the trace's hash")
    };
    assert_eq!(BTreeSet::from(["0", "1", "6000000000"].map(hash)).len(), 3);
}

/// Shows that the simulation can fail: it detects disks that lose synced data, by the data that is missing.
#[test]
fn simulation_detects_disks_that_lose_synced_data() {
    let found = (0..4).any(|seed: u64| {
        let seed = seed.to_string();
        let run = Command::new(env!("CARGO_BIN_EXE_hansard-sim"))
            .args(["--seed", &seed, "--quiet", "--lying-disks"])
            .output();
        // A run that fails for another reason has detected nothing.
        let stdout = String::from_utf8_lossy(&run.unwrap().stdout).into_owned();
        stdout.lines().any(|line| line.starts_with("VIOLATION refuses_damage_only: "))
    });
    assert!(found);
}
