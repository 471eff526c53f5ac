//! Histories in which an office is isolated, and then reconnects or is destroyed. Only permitted behaviour passes.

use hansard_checker::format::Cluster;
use hansard_checker::{Violation, check_files};

use crate::support::{Entry, Outcome, ROOM_RESTORED, Run, Seen, Send, Size, run};

const SHARD: &str = "00000000000000000000000000000007";
const SECOND: u64 = 1_000_000_000;
const ROOM: u128 = 1;
const OFFICE_ALONE: u16 = 145;
const OFFICE_BACK: u16 = 146;

/// One room, whose home office has a lease of 30 s and is isolated from second 1 to second 50.
fn isolated_office(destroyed: bool) -> Run {
    let mut run = run(&Size { rooms: 1, clients: 1, sends: 0 });
    run.followers.clear();
    run.known = vec![
        Cluster::Home { shard: SHARD, site: "bangalore", alone_s: 30, beyond: true },
        Cluster::Cut { site: "bangalore", from: SECOND, to: 50 * SECOND, burnt: destroyed },
    ];
    run
}

fn record(run: &mut Run, kind: u16, room: u128, seq: u64) {
    let entry = Entry { op: if kind == 2 { seq.into() } else { 0 }, room, seq, kind, text: String::new() };
    run.nodes.iter_mut().for_each(|node| node[0].entries.push(entry.clone()));
}

/// Adds a send that is acked immediately.
fn ack(run: &mut Run, seq: u64, second: u64) {
    let (at, text) = (second * SECOND, String::new());
    run.clients[0].push(Send { op: seq.into(), room: ROOM, text, at, outcome: Outcome::Acked(seq, at + 1) });
}

fn send(run: &mut Run, seq: u64, second: u64) {
    ack(run, seq, second);
    record(run, 2, ROOM, seq);
}

/// Returns the kinds of violations, and the number of resent messages.
fn violations(run: &Run) -> (Vec<Violation>, u64) {
    let directory = tempfile::tempdir().unwrap();
    run.write(directory.path());
    let summary = check_files(&[directory.path().to_owned()], 1).unwrap();
    (summary.report.examples().iter().map(|(violation, _)| *violation).collect(), summary.resent)
}

// Promise leases-expire: The checker reports messages that an office committed after its lease, or without marking its
// isolation.
#[test]
fn isolated_office_commits_only_within_lease_and_marked() {
    let check_send = |marks: &[u16], second| {
        let mut run = isolated_office(false);
        marks.iter().for_each(|kind| record(&mut run, *kind, 0, 0));
        send(&mut run, 2, second);
        violations(&run).0
    };
    assert_eq!(check_send(&[OFFICE_ALONE], 30), []);
    assert_eq!(check_send(&[OFFICE_ALONE], 32), [Violation::Overstayed]);
    assert_eq!(check_send(&[OFFICE_ALONE, OFFICE_BACK], 51), []);
    assert_eq!(check_send(&[], 30), [Violation::Unmarked]);
    assert_eq!(check_send(&[OFFICE_ALONE, OFFICE_BACK], 30), [Violation::Unmarked]);
}

/// The office is destroyed after seq 2. The room resumes at `next`, and the sender writes a new message.
fn failed_over(next: u64) -> Run {
    let mut run = isolated_office(true);
    send(&mut run, 2, 0);
    record(&mut run, ROOM_RESTORED, ROOM, next);
    send(&mut run, next + 1, 55);
    run
}

/// Adds a send that began at this second, and stores its message at each of `seqs`.
fn with_send(mut run: Run, second: u64, outcome: Outcome, seqs: &[u64]) -> Run {
    let op = 9_000 + run.clients[0].len() as u128;
    run.clients[0].push(Send { op, room: ROOM, text: String::new(), at: second * SECOND, outcome });
    for node in &mut run.nodes {
        node[0].entries.extend(seqs.iter().map(|&seq| Entry { op, room: ROOM, seq, kind: 2, text: String::new() }));
    }
    run
}

fn resent(second: u64, old_seq: u64, new_seq: u64) -> Outcome {
    Outcome::Resent { first: (old_seq, second * SECOND + 1), was_provisional: true, second: (new_seq, 58 * SECOND) }
}

// Promise failover-loses-little: The checker reports every acked message that is missing after a failover.
#[test]
fn checker_reports_any_ack_given_in_isolation_and_then_lost() {
    for outcome in [Outcome::Acked(3, 16 * SECOND), Outcome::Provisional(3, 16 * SECOND), resent(15, 3, 1_002)] {
        assert_eq!(violations(&with_send(failed_over(1_000), 15, outcome, &[])).0, [Violation::Lost], "{outcome:?}");
    }
}

#[test]
fn restored_cluster_may_skip_seqs_but_not_lose_acked_messages() {
    let with = |known| Run { known, ..failed_over(1_000) };
    assert_eq!(violations(&with(vec![Cluster::Restored])).0, []);
    assert!(violations(&with(vec![])).0.contains(&Violation::Gap));
    let lost = with_send(with(vec![Cluster::Restored]), 15, Outcome::Acked(3, 16 * SECOND), &[]);
    assert_eq!(violations(&lost).0, [Violation::Lost]);
}

#[test]
fn a_provisional_message_is_at_its_seq_or_once_at_its_resent_seq() {
    assert_eq!(
        violations(&with_send(isolated_office(false), 15, Outcome::Provisional(2, 16 * SECOND), &[2])),
        (vec![], 0)
    );
    let stored_at = |seqs: &[u64]| violations(&with_send(failed_over(1_000), 15, resent(15, 3, 1_002), seqs));
    assert_eq!(stored_at(&[1_002]), (vec![], 1));
    assert_eq!(stored_at(&[1_002, 1_003]), (vec![Violation::Doubled], 1));
}

#[test]
fn a_message_with_a_final_ack_must_not_move() {
    let outcome = Outcome::Resent { first: (3, 16 * SECOND), was_provisional: false, second: (1_002, 58 * SECOND) };
    assert_eq!(violations(&with_send(failed_over(1_000), 15, outcome, &[1_002])), (vec![Violation::Reordered], 0));
}

#[test]
fn resent_messages_must_keep_their_order() {
    let resent_in_order = |first, second| {
        let run = with_send(failed_over(1_000), 15, resent(15, first, 1_002), &[1_002]);
        violations(&with_send(run, 15, resent(15, second, 1_003), &[1_003])).0
    };
    assert_eq!(resent_in_order(3, 4), []);
    assert_eq!(resent_in_order(4, 3), [Violation::Reordered]);
}

#[test]
fn message_acked_before_isolation_is_reported_as_lost_even_if_resent() {
    let acked_at = |run, second| violations(&with_send(run, second, resent(second, 3, 1_002), &[1_002])).0;
    assert_eq!(acked_at(failed_over(1_000), 2), [Violation::Lost]);
    let mut after_flapping = failed_over(1_000);
    let mark = Entry { op: 0, room: 0, seq: 0, kind: OFFICE_ALONE, text: String::new() };
    after_flapping.nodes.iter_mut().for_each(|node| node[0].entries.insert(0, mark.clone()));
    assert_eq!(acked_at(after_flapping.clone(), 2), []);
    assert_eq!(acked_at(after_flapping, 0), [Violation::Lost], "the link was up");
}

#[test]
fn a_failover_must_not_reuse_an_acked_seq() {
    assert_eq!(violations(&with_send(failed_over(3), 15, resent(15, 3, 5), &[5])).0, [Violation::Lost]);
}

#[test]
fn only_rooms_of_a_destroyed_office_may_skip_seqs() {
    let mut run = failed_over(1_000);
    run.known.pop();
    assert!(violations(&run).0.contains(&Violation::Gap));
}

#[test]
fn subscriber_may_miss_only_seqs_skipped_by_failover() {
    let follows = |missing_from| {
        let mut run = failed_over(1_000);
        let event = |seq| Seen::Event(ROOM, seq, String::new());
        let mut seen: Vec<Seen> = (1..missing_from).map(event).collect();
        seen.extend([Seen::Missing(ROOM, missing_from, 999), event(1_000), event(1_001), Seen::End(ROOM, 1_001)]);
        run.followers = vec![seen];
        violations(&run).0
    };
    assert_eq!((follows(4), follows(3)), (vec![], vec![]));
    assert_eq!(follows(2), [Violation::Stream]);
}
