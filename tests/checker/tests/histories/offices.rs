//! An office that is cut off, comes back or burns: what it may do is let pass, and nothing else.

use hansard_checker::format::Cluster;
use hansard_checker::{Violation, check_files};

use crate::support::{Entry, Outcome, ROOM_RESTORED, Run, Seen, Send, Size, run};

const SHARD: &str = "00000000000000000000000000000007";
const SECOND: u64 = 1_000_000_000;
const ROOM: u128 = 1;
const OFFICE_ALONE: u16 = 145;
const OFFICE_BACK: u16 = 146;

/// One room at home in an office with a lease of 30 s, which is cut off from the first second to the fiftieth.
fn cut_off(burnt: bool) -> Run {
    let mut run = run(&Size { rooms: 1, clients: 1, sends: 0 });
    run.followers.clear();
    run.known = vec![
        Cluster::Home { shard: SHARD, site: "bangalore", alone_s: 30, beyond: true },
        Cluster::Cut { site: "bangalore", from: SECOND, to: 50 * SECOND, burnt },
    ];
    run
}

fn record(run: &mut Run, kind: u16, room: u128, seq: u64) {
    let entry = Entry { op: if kind == 2 { seq.into() } else { 0 }, room, seq, kind, text: String::new() };
    run.nodes.iter_mut().for_each(|node| node[0].entries.push(entry.clone()));
}

/// A send that is acked at once.
fn ack(run: &mut Run, seq: u64, second: u64) {
    let (at, text) = (second * SECOND, String::new());
    run.clients[0].push(Send { op: seq.into(), room: ROOM, text, at, outcome: Outcome::Acked(seq, at + 1) });
}

fn say(run: &mut Run, seq: u64, second: u64) {
    ack(run, seq, second);
    record(run, 2, ROOM, seq);
}

/// The kinds of violations, and how many acks were given up.
fn found(run: &Run) -> (Vec<Violation>, u64) {
    let directory = tempfile::tempdir().unwrap();
    run.write(directory.path());
    let summary = check_files(&[directory.path().to_owned()], 1).unwrap();
    (summary.report.examples().iter().map(|(violation, _)| *violation).collect(), summary.given_up)
}

// Promise lease-ends: The checker finds what an office has committed after its lease, or without saying that it was
// alone.
#[test]
fn an_office_talks_on_within_its_lease_and_on_record() {
    let alone = |marks: &[u16], second| {
        let mut run = cut_off(false);
        marks.iter().for_each(|kind| record(&mut run, *kind, 0, 0));
        say(&mut run, 2, second);
        found(&run).0
    };
    assert_eq!(alone(&[OFFICE_ALONE], 30), []);
    assert_eq!(alone(&[OFFICE_ALONE], 32), [Violation::Overstayed]);
    assert_eq!(alone(&[OFFICE_ALONE, OFFICE_BACK], 51), []);
    assert_eq!(alone(&[], 30), [Violation::Unmarked]);
    assert_eq!(alone(&[OFFICE_ALONE, OFFICE_BACK], 30), [Violation::Unmarked]);
}

/// Seq 3 was acked at this second and is gone; the room goes on at `next`.
fn rescued(second: u64, next: u64) -> Run {
    let mut run = cut_off(true);
    say(&mut run, 2, 0);
    ack(&mut run, 3, second);
    record(&mut run, ROOM_RESTORED, ROOM, next);
    say(&mut run, next + 1, 55);
    run
}

// Promise rescue-gives-up-little: The checker lets a rescue give up what was acked alone, at seqs that it skips.
#[test]
fn a_rescue_gives_up_only_what_was_acked_alone_and_says_so() {
    assert_eq!(found(&rescued(15, 1_000)), (vec![], 1));
    assert_eq!(found(&rescued(2, 1_000)), (vec![Violation::Lost], 0), "the ack had to wait for a copy outside");
    assert_eq!(found(&rescued(15, 3)), (vec![Violation::Lost], 0), "its seq was given out again");
    let mut still_alone = rescued(2, 1_000);
    let mark = Entry { op: 0, room: 0, seq: 0, kind: OFFICE_ALONE, text: String::new() };
    still_alone.nodes.iter_mut().for_each(|node| node[0].entries.insert(0, mark.clone()));
    assert_eq!(found(&still_alone), (vec![], 1), "the record said so since an earlier cut");
    let mut unburnt = rescued(15, 1_000);
    unburnt.known.pop();
    assert!(found(&unburnt).0.contains(&Violation::Gap));
}

#[test]
fn a_subscriber_misses_only_what_a_rescue_has_skipped() {
    let follows = |missing_from| {
        let mut run = rescued(15, 1_000);
        let event = |seq| Seen::Event(ROOM, seq, String::new());
        let mut seen: Vec<Seen> = (1..missing_from).map(event).collect();
        seen.extend([Seen::Missing(ROOM, missing_from, 999), event(1_000), event(1_001), Seen::End(ROOM, 1_001)]);
        run.followers = vec![seen];
        found(&run).0
    };
    assert_eq!((follows(4), follows(3)), (vec![], vec![]));
    assert_eq!(follows(2), [Violation::Stream]);
}
