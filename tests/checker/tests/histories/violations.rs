//! Injects each kind of violation into a correct run, and checks that it is reported as that kind.

use crate::support::{Entry, Outcome, Replica, Run, Seen, Size, run};
use hansard_checker::{Summary, Violation, check_files};

fn checked(run: &Run) -> anyhow::Result<Summary> {
    let directory = tempfile::tempdir().unwrap();
    run.write(directory.path());
    check_files(&[directory.path().to_owned()], 1)
}

/// Corrupts a run, and returns the kinds of violations that are reported.
fn violations(damage: impl FnOnce(&mut Run)) -> Vec<Violation> {
    let mut run = run(&Size::default());
    damage(&mut run);
    let summary = checked(&run).unwrap();
    let mut violations: Vec<Violation> = summary.report.examples().iter().map(|(violation, _)| *violation).collect();
    violations.dedup();
    assert_eq!(violations.is_empty(), summary.report.total() == 0);
    violations
}

/// Applies the same corruption to every node, so that only the senders' histories reveal it.
fn everywhere(run: &mut Run, damage: impl Fn(&mut Replica)) {
    run.nodes.iter_mut().for_each(|node| damage(&mut node[0]));
    // Make the subscribers' histories match.
    let entries = &run.nodes[0][0].entries;
    let mut seen: Vec<Seen> = entries.iter().map(|e| Seen::Event(e.room, e.seq, e.text.clone())).collect();
    for room in 1..=3 {
        seen.push(Seen::End(room, entries.iter().filter(|entry| entry.room == room).count() as u64));
    }
    run.followers = vec![seen; 2];
}

/// Returns the index of an entry in the middle whose send was acked.
fn acked_entry(run: &Run) -> usize {
    let acked = |op| run.clients.iter().flatten().any(|s| s.op == op && matches!(s.outcome, Outcome::Acked(..)));
    (100..).find(|at| acked(run.nodes[0][0].entries[*at].op)).unwrap()
}

// Promise acked-is-durable: Violations are detected in the histories of clients and nodes, by code that is independent
// of theirs.
#[test]
fn correct_run_has_no_violations() {
    let run = run(&Size::default());
    for parts in [1, 3] {
        let directory = tempfile::tempdir().unwrap();
        run.write(directory.path());
        let summary = check_files(&[directory.path().to_owned()], parts).unwrap();
        assert_eq!(summary.report.total(), 0, "{}", summary.report);
        assert_eq!((summary.acked, summary.unknown, summary.refused), (370, 20, 10));
        assert_eq!((summary.entries, summary.events, summary.replicas), (383, 766, 3));
    }
}

// Promise acked-is-durable.
#[test]
fn missing_acked_send_is_reported_as_lost() {
    let violations = violations(|run| {
        let at = acked_entry(run);
        let gone = run.nodes[0][0].entries[at].clone();
        everywhere(run, |replica| {
            replica.entries.remove(at);
            replica.entries.iter_mut().filter(|e| e.room == gone.room && e.seq > gone.seq).for_each(|e| e.seq -= 1);
        });
        run.compared -= 1;
        // Adjust the acks of all later messages to their new seqs.
        for send in run.clients.iter_mut().flatten().filter(|send| send.room == gone.room && send.op != gone.op) {
            if let Outcome::Acked(seq, _) = &mut send.outcome {
                *seq -= u64::from(*seq > gone.seq);
            }
        }
    });
    assert_eq!(violations, [Violation::Lost]);
}

#[test]
fn missing_last_acked_send_is_reported_as_lost() {
    let violations = violations(|run| {
        let last = run.nodes[0][0].entries.len() - 1;
        everywhere(run, |replica| drop(replica.entries.remove(last)));
        run.compared -= 1;
    });
    assert_eq!(violations, [Violation::Lost]);
}

/// Appends an entry to room 2 on every node.
fn append(run: &mut Run, op: u128, text: &str) {
    everywhere(run, |replica| {
        let mut entry = replica.entries.iter().rfind(|entry| entry.room == 2).unwrap().clone();
        (entry.op, entry.seq, entry.text) = (op, entry.seq + 1, text.to_owned());
        replica.entries.push(entry);
    });
}

// Promise acked-is-durable.
#[test]
fn acked_send_stored_twice_is_reported_as_doubled() {
    let violations = violations(|run| {
        let entry = run.nodes[0][0].entries[acked_entry(run)].clone();
        let send = run.clients.iter_mut().flatten().find(|send| send.op == entry.op).unwrap();
        assert_eq!(send.text, entry.text);
        append(run, entry.op, &entry.text);
    });
    assert_eq!(violations, [Violation::Doubled]);
}

// Promise retries-are-safe.
#[test]
fn unknown_send_stored_twice_is_reported_as_doubled() {
    let violations = violations(|run| {
        let is_there = |op| run.nodes[0][0].entries.iter().any(|entry| entry.op == op);
        let mut unknown = run.clients.iter().flatten().filter(|send| send.outcome == Outcome::Unknown);
        let send = unknown.find(|send| send.room == 2 && is_there(send.op)).unwrap().clone();
        append(run, send.op, &send.text);
    });
    assert_eq!(violations, [Violation::Doubled]);
}

#[test]
fn send_acked_twice_is_reported_as_doubled() {
    let violations = violations(|run| {
        let mut again = run.clients[0].iter().find(|send| matches!(send.outcome, Outcome::Acked(..))).unwrap().clone();
        again.at += 10;
        run.clients[1].push(again);
    });
    assert_eq!(violations, [Violation::Doubled]);
}

// Promise one-order.
#[test]
fn unsent_message_is_reported_as_phantom() {
    assert_eq!(violations(|run| append(run, 999_999, "who said that?")), [Violation::Phantom]);
}

// Promise retries-are-safe.
#[test]
fn stored_refused_message_is_reported_as_phantom() {
    let violations = violations(|run| {
        let refused = run.clients.iter().flatten().find(|send| send.outcome == Outcome::Refused).unwrap().clone();
        append(run, refused.op, &refused.text);
    });
    assert_eq!(violations, [Violation::Phantom]);
}

#[test]
fn altered_message_is_reported_as_phantom() {
    let violations = violations(|run| {
        let at = acked_entry(run);
        everywhere(run, |replica| replica.entries[at].text.push('!'));
    });
    assert_eq!(violations, [Violation::Phantom]);
}

#[test]
fn ack_with_wrong_seq_is_reported_as_reordered() {
    let violations = violations(|run| {
        let send = run.clients[2].iter_mut().find(|send| matches!(send.outcome, Outcome::Acked(..))).unwrap();
        let Outcome::Acked(seq, _) = &mut send.outcome else { unreachable!() };
        *seq += 1;
    });
    assert_eq!(violations, [Violation::Reordered]);
}

/// Swaps two adjacent messages of a room, and the seqs in their acks.
fn swap(run: &mut Run, of_one_client: bool) {
    let place = |send: &crate::support::Send| match send.outcome {
        Outcome::Acked(seq, _) => Some((send.room, seq)),
        _ => None,
    };
    let sends: Vec<(usize, crate::support::Send)> = run
        .clients
        .iter()
        .enumerate()
        .flat_map(|(client, sends)| sends.iter().map(move |s| (client, s.clone())))
        .collect();
    let earlier = |(client, a): &&(usize, crate::support::Send)| {
        sends.iter().any(|(other, b)| {
            let follows = place(a).is_some_and(|(room, seq)| place(b) == Some((room, seq + 1)));
            follows && b.at > a.at + 1_500 && (client == other) == of_one_client
        })
    };
    let (room, seq) = place(&sends.iter().find(earlier).expect("a pair").1).unwrap();
    for send in run.clients.iter_mut().flatten().filter(|send| send.room == room) {
        if let Outcome::Acked(at, _) = &mut send.outcome {
            *at = if *at == seq {
                seq + 1
            } else if *at == seq + 1 {
                seq
            } else {
                *at
            };
        }
    }
    everywhere(run, |replica| {
        let mut pair = replica.entries.iter_mut().filter(|e| e.room == room && (e.seq == seq || e.seq == seq + 1));
        let (a, b) = (pair.next().unwrap(), pair.next().unwrap());
        std::mem::swap(&mut a.op, &mut b.op);
        std::mem::swap(&mut a.text, &mut b.text);
    });
}

// Promise one-order.
#[test]
fn real_time_order_violation_is_reported_as_reordered() {
    assert_eq!(violations(|run| swap(run, false)), [Violation::Reordered]);
}

#[test]
fn client_order_violation_is_reported_as_reordered() {
    let size = Size { clients: 1, ..Size::default() };
    let mut run = run(&size);
    // With a single client, each send begins after the previous ack.
    run.clients[0].iter_mut().for_each(|send| send.at *= 10);
    for send in run.clients[0].iter_mut() {
        if let Outcome::Acked(_, at) = &mut send.outcome {
            *at = send.at + 1_500;
        }
    }
    assert_eq!(checked(&run).unwrap().report.total(), 0);
    swap(&mut run, true);
    let report = checked(&run).unwrap().report;
    assert_eq!(report.count(Violation::Reordered), report.total());
    assert!(report.examples()[0].1.contains("the same client's"), "{report}");
}

#[test]
fn unknown_send_must_follow_messages_acked_before_it_began() {
    let outcome = |late: bool| {
        violations(move |run| {
            let op = run.nodes[0][0].entries[acked_entry(run)].op;
            let send = run.clients.iter_mut().flatten().find(|send| send.op == op).unwrap();
            send.outcome = Outcome::Unknown;
            // A late send begins after all others were acked, yet its entry is in the middle.
            send.at = if late { 9_000_000 } else { send.at };
        })
    };
    assert_eq!(outcome(false), []);
    assert_eq!(outcome(true), [Violation::Reordered]);
}

// Promise one-order.
#[test]
fn skipped_seq_is_reported_as_gap() {
    let violations = violations(|run| {
        let at = acked_entry(run);
        everywhere(run, |replica| {
            let room = replica.entries[at].room;
            replica.entries[at..].iter_mut().filter(|entry| entry.room == room).for_each(|entry| entry.seq += 1);
        });
    });
    assert!(violations.contains(&Violation::Gap), "{violations:?}");
}

// Promise delivered-once.
#[test]
fn missed_repeated_or_altered_events_are_stream_violations() {
    let stream = |damage: fn(&mut Vec<Seen>)| violations(|run| damage(&mut run.followers[1]));
    let event = |seen: &[Seen]| (50..).find(|at| matches!(seen[*at], Seen::Event(..))).unwrap();
    assert_eq!(event(&run(&Size::default()).followers[0]), 50);
    assert_eq!(stream(|seen| drop(seen.remove(50))), [Violation::Stream]);
    assert_eq!(stream(|seen| seen.insert(50, seen[50].clone())), [Violation::Stream]);
    assert_eq!(stream(|seen| seen[50] = Seen::Event(1, 99_999, String::new())), [Violation::Stream]);
    assert_eq!(stream(|seen| seen.insert(50, Seen::Missing(1, 17, 17))), [Violation::Stream]);
    let silent = |seen: &mut Vec<Seen>| {
        let last = seen.iter().rposition(|seen| matches!(seen, Seen::Event(..))).unwrap();
        seen.remove(last);
    };
    assert_eq!(stream(silent), [Violation::Stream]);
    let changed = |seen: &mut Vec<Seen>| {
        let Seen::Event(_, _, text) = &mut seen[50] else { unreachable!() };
        text.push('!');
    };
    assert_eq!(stream(changed), [Violation::Stream]);
}

// Promise delivered-once.
/// Such a subscriber receives consecutive events, so only its start cursor reveals the violation.
#[test]
fn resuming_from_wrong_cursor_is_a_stream_violation() {
    let back = |come: fn(&mut Vec<Seen>, u128, u64)| {
        violations(|run| {
            let seen = &mut run.followers[1];
            let Seen::Event(room, seq, _) = seen[50] else { unreachable!() };
            come(seen, room, seq);
        })
    };
    assert_eq!(back(|seen, room, seq| seen.insert(51, Seen::Resume(room, seq))), []);
    let skip = |seen: &mut Vec<Seen>, room, seq| {
        seen.retain(|item| !matches!(item, Seen::Event(other, at, _) if (*other, *at) == (room, seq + 1)));
        seen.insert(51, Seen::Resume(room, seq + 1));
    };
    assert_eq!(back(skip), [Violation::Stream]);
    let repeat = |seen: &mut Vec<Seen>, room, seq| {
        let had = seen[50].clone();
        seen.splice(51..51, [Seen::Resume(room, seq - 1), had]);
    };
    assert_eq!(back(repeat), [Violation::Stream]);
}

// Promise replicas-agree.
#[test]
fn differing_lagging_or_missing_voters_are_reported() {
    let changed = violations(|run| run.nodes[2][0].entries[120].text.push('!'));
    assert_eq!(changed, [Violation::Replica]);
    assert_eq!(violations(|run| drop(run.nodes[1][0].entries.pop())), [Violation::Replica]);
    assert_eq!(violations(|run| drop(run.nodes[1].pop())), [Violation::Replica]);
    assert_eq!(violations(|run| run.voters[2] = "n9".to_owned()), [Violation::Replica]);
    // A replica that is not a voter may lag.
    let lags = |run: &mut Run| {
        run.nodes[1][0].entries.pop();
        run.voters.remove(1);
    };
    assert_eq!(violations(lags), []);
}

#[test]
fn replicas_may_have_extra_entries_only_if_they_agree() {
    fn refusals(run: &mut Run, node: usize, op: u128) {
        run.nodes[node][0].entries.push(Entry { op, room: 0, seq: 0, kind: 0x21, text: String::new() });
    }
    for first in [0, 2] {
        let more = |run: &mut Run| [first, 1].iter().for_each(|node| refusals(run, *node, 1));
        assert_eq!(violations(more), []);
    }
    let others = |run: &mut Run| [1, 2].iter().for_each(|node| refusals(run, *node, *node as u128));
    assert_eq!(violations(others), [Violation::Replica]);
}

// Promise replicas-agree.
#[test]
fn wrong_merkle_root_is_reported() {
    assert_eq!(violations(|run| run.nodes[1][0].root = Some([3; 32])), [Violation::Tree]);
}

#[test]
fn entry_time_far_from_true_time_is_reported() {
    let shifted = |seconds: i64| violations(|run| run.began_us -= seconds * 1_000_000);
    assert_eq!(shifted(7_200), [Violation::Time]);
    assert_eq!(shifted(30), []);
}

#[test]
fn truncated_history_is_an_error() {
    let directory = tempfile::tempdir().unwrap();
    run(&Size::default()).write(directory.path());
    let node = directory.path().join("node-n1.history");
    let text = std::fs::read_to_string(&node).unwrap();
    let end = text.trim_end().rfind('\n').unwrap();
    for (truncated, why) in [(&text[..=end], "before its end"), (&text[..end - 20], "cut short")] {
        std::fs::write(&node, truncated).unwrap();
        let error = check_files(&[directory.path().to_owned()], 1).unwrap_err();
        assert!(format!("{error:#}").contains(why), "{error:#}");
    }
}
