//! Checks that each invariant detects a violation.

use std::time::Duration;

use hansard_domain::{Interval, Kind, ShardId, level::NEWEST};

use super::{ALL, check};
use crate::{
    evidence::{Evidence, Head, Record, Replica, Stored},
    history::{Inner as History, Op, Operation, Outcome, Paged, Seen, Shown},
    layout::ROOMS,
    os::EPOCH_S,
};

const ANN: usize = 0;
/// A user who joins and leaves.
const BEN: usize = ROOMS;
const ROOM: &str = "room";
const SHARD: ShardId = ShardId::from_bytes([1; 16]);

fn at(seconds: u64) -> Duration {
    Duration::from_secs(seconds)
}

fn done(client: usize, op: Op, text: &str, begun: u64, outcome: Outcome) -> Operation {
    let ended = Some((at(begun + 1), outcome));
    let (request, room, text) = (format!("of {begun}"), ROOM.to_owned(), text.to_owned());
    Operation { client, request, room, op, text, reuses: None, begun: at(begun), ended }
}

fn stored(seq: u64, kind: Kind, actor: &str, text: &str, begun: u64) -> Stored {
    let (actor, request, text) = (actor.to_owned(), format!("of {begun}"), text.to_owned());
    let time_us = ((EPOCH_S + begun) * 1_000_000) as i64;
    Stored {
        seq,
        kind,
        actor,
        person: None,
        time_us,
        request,
        target: None,
        text,
        redacted: false,
        recovered: false,
        origin: None,
        level: NEWEST,
    }
}

/// A valid run: Ben joins, Ann sends two messages and a third with an unknown outcome, and Ben leaves.
fn world() -> (History, Evidence) {
    let entries = vec![
        stored(1, Kind::RoomCreated, "ann", "", 0),
        stored(2, Kind::Joined, "ben", "", 2),
        stored(3, Kind::Message, "ann", "one", 4),
        stored(4, Kind::Message, "ann", "two", 6),
        stored(5, Kind::Left, "ben", "", 10),
    ];
    let shown = |entry: &Stored| Shown { seq: entry.seq, kind: entry.kind.name().to_owned(), text: entry.text.clone() };
    let items: Vec<Seen> = entries.iter().map(shown).map(Seen::Event).collect();
    let seen: Vec<_> = items.iter().map(|item| (at(12), item.clone())).collect();
    let history = History {
        people: [(ANN, "ann".to_owned()), (BEN, "ben".to_owned())].into(),
        done: vec![
            done(BEN, Op::Join, "", 2, Outcome::Acked(2)),
            done(ANN, Op::Send, "one", 4, Outcome::Acked(3)),
            done(ANN, Op::Send, "two", 6, Outcome::Acked(4)),
            done(ANN, Op::Send, "three", 8, Outcome::Unknown),
            done(BEN, Op::Leave, "", 10, Outcome::Acked(5)),
        ],
        pages: vec![Paged { client: ANN, room: ROOM.to_owned(), begun: at(14), span: Some((1, 5)), head: 5, items }],
        seen: [ANN, BEN].map(|client| ((client, ROOM.to_owned()), seen.clone())).into(),
        ..History::default()
    };
    let mut evidence = Evidence::default();
    let room = evidence.rooms.entry(ROOM.to_owned()).or_default();
    room.visible.insert("ann".to_owned(), vec![Interval { from: 1, to: None }]);
    room.visible.insert("ben".to_owned(), vec![Interval { from: 1, to: Some(5) }]);
    room.entries = entries;
    let head = Head { size: 5, root: [7; 32], applied: (1, 9), voters: vec![[1, 2, 3].into()] };
    evidence.replicas.insert(SHARD, (0..3).map(|node| Replica { node, head: head.clone(), rows: 1 }).collect());
    evidence.voters.insert(SHARD, [1, 2, 3].into());
    evidence.records.insert(SHARD, Record { root: [7; 32], times: vec![1, 2, 3, 4, 5] });
    (history, evidence)
}

/// A change that violates one invariant, and possibly others.
type Damage = fn(&mut History, &mut Evidence);

const DAMAGES: [(&str, Damage); 20] = [
    ("acked_once", |_, evidence| evidence.rooms.get_mut(ROOM).unwrap().entries[3].request.clear()),
    ("unknown_at_most_once", |history, _| history.done[2].ended = Some((at(7), Outcome::Refused(String::new())))),
    ("unknown_at_most_once", |history, evidence| {
        history.done[3].request = "twice".to_owned();
        let entries = &mut evidence.rooms.get_mut(ROOM).unwrap().entries;
        entries.extend(
            [6, 7].map(|seq| Stored { request: "twice".to_owned(), ..stored(seq, Kind::Message, "ann", "three", 8) }),
        );
    }),
    ("no_phantom", |history, _| drop(history.done.remove(2))),
    ("seq_gap_free", |_, evidence| evidence.rooms.get_mut(ROOM).unwrap().entries[4].seq = 6),
    ("real_time_order", |history, _| history.done[2].ended = Some((at(7), Outcome::Acked(2)))),
    ("client_order", |_, evidence| {
        let entries = &mut evidence.rooms.get_mut(ROOM).unwrap().entries;
        (entries[2].seq, entries[3].seq) = (4, 3);
    }),
    ("request_reuse", |history, _| {
        let again = done(ANN, Op::Send, "another", 12, Outcome::Acked(3));
        history.done.push(Operation { reuses: Some(1), ..again });
    }),
    ("refusals", |history, _| history.done[3].ended = Some((at(9), Outcome::Refused("NOT_MEMBER".to_owned())))),
    ("followers", |history, _| drop(history.seen.get_mut(&(ANN, ROOM.to_owned())).unwrap().remove(2))),
    ("removed_hear_nothing", |history, _| {
        let late = Shown { seq: 6, kind: Kind::Message.name().to_owned(), text: "secret".to_owned() };
        history.seen.get_mut(&(BEN, ROOM.to_owned())).unwrap().push((at(13), Seen::Event(late)));
    }),
    ("pages", |history, _| drop(history.pages[0].items.remove(2))),
    ("redacted_hidden", |history, _| history.done.push(done(ANN, Op::Redact(3), "", 12, Outcome::Acked(6)))),
    ("threads_counted", |_, evidence| {
        evidence.rooms.get_mut(ROOM).unwrap().replies.insert(("ann".to_owned(), 3), 1);
    }),
    ("replicas_equal", |_, evidence| evidence.replicas.get_mut(&SHARD).unwrap()[1].rows = 2),
    ("voters_placed", |_, evidence| evidence.voters.insert(SHARD, [1, 2, 4].into()).map_or((), drop)),
    ("record_tree", |_, evidence| evidence.records.get_mut(&SHARD).unwrap().root = [8; 32]),
    ("time_increasing", |_, evidence| evidence.records.get_mut(&SHARD).unwrap().times[3] = 3),
    ("nothing_expires", |_, evidence| evidence.rooms.get_mut(ROOM).unwrap().entries[3].kind = Kind::Expired),
    ("time_true", |_, evidence| evidence.rooms.get_mut(ROOM).unwrap().entries[3].time_us += 3_600_000_000),
];

#[test]
fn each_invariant_detects_its_violation() {
    let (history, evidence) = world();
    assert_eq!(check(&history, &evidence), Vec::<String>::new(), "all is well");
    for (name, damage) in DAMAGES {
        let (mut history, mut evidence) = world();
        damage(&mut history, &mut evidence);
        let found = check(&history, &evidence);
        assert!(found.iter().any(|what| what.starts_with(&format!("{name}:"))), "{name} is not among {found:?}");
    }
    for (name, _) in ALL {
        assert!(DAMAGES.iter().any(|(damaged, _)| *damaged == name), "nothing shows that {name} can fail");
    }
}
