//! Measures what stays on a node for each archived message.

use std::collections::BTreeMap;

use super::fixture::{DAY_US, Replica};
use crate::properties::{some_room, someone};
use crate::testkit::{named, with_file};
use crate::{Action, Content, Role, Table, Visibility};

const MESSAGES_PER_PASS: u64 = 4_000;

/// Adds messages with 200 bytes of text, each in its own batch, and archives them. `extra` adds further entries.
fn pass(replica: &mut Replica, extra: &impl Fn(&mut Replica, u64, u64)) -> BTreeMap<Table, usize> {
    for number in 0..MESSAGES_PER_PASS {
        let send = Action::SendMessage { room: some_room((number % 4) as u8) };
        let seq = replica.run(someone((number % 5) as u8), send, &Content::text("x".repeat(200))).expect("a member");
        extra(replica, number, seq);
    }
    replica.archive_all();
    let mut sizes = BTreeMap::new();
    replica.rows.iter().for_each(|(table, key, value)| *sizes.entry(table).or_default() += key.len() + value.len());
    sizes
}

/// Returns the growth of each table in bytes per message, before the storage engine compresses it.
fn growth(extra: impl Fn(&mut Replica, u64, u64)) -> BTreeMap<Table, f64> {
    let mut replica = Replica::new();
    replica.delay_us = 100 * DAY_US;
    for room in (0..4).map(some_room) {
        let create = Action::CreateRoom { room, visibility: Visibility::Public, peer: None };
        assert_eq!(replica.run(someone(0), create, &named("room")), Ok(1));
        for person in (1..5).map(someone) {
            assert!(
                replica
                    .run(someone(0), Action::Invite { room, person, role: Role::Member }, &Content::default())
                    .is_ok()
            );
        }
    }
    let first = pass(&mut replica, &extra);
    // The entries after the last full row of leaf hashes stay local, so both passes must end with as many.
    let tail = replica.shard.record_size() % 256;
    pass(&mut replica, &extra);
    while replica.shard.record_size() % 256 != tail {
        assert!(
            replica
                .run(someone(0), Action::SendMessage { room: some_room(0) }, &Content::text("x".repeat(200)))
                .is_ok()
        );
    }
    replica.archive_all();
    let mut growth: BTreeMap<_, _> = first.into_iter().map(|(table, bytes)| (table, -(bytes as f64))).collect();
    for (table, key, value) in replica.rows.iter() {
        *growth.entry(table).or_default() += (key.len() + value.len()) as f64;
    }
    growth.values_mut().for_each(|bytes| *bytes /= MESSAGES_PER_PASS as f64);
    growth.retain(|_, bytes| bytes.abs() >= 0.01);
    growth
}

#[test]
fn archived_message_leaves_less_than_2_bytes() {
    let growth = growth(|_, _, _| {});
    println!("{growth:.2?}");
    assert!(growth.values().sum::<f64>() < 2.0 && growth[&Table::EntryIndex] < 0.3, "{growth:.2?}");
}

/// Per 100 messages there are 5 replies, 5 reactions, 2 edits, 1 file and half a change of membership.
#[test]
fn mixed_history_leaves_at_most_10_bytes_per_message() {
    let growth = growth(|replica, number, target| {
        let (room, author, none) = (some_room((number % 4) as u8), someone((number % 5) as u8), Content::default());
        let (actor, action, content) = match number % 100 {
            0..5 => (author, Action::Reply { room, target }, Content::text("reply")),
            5..10 => (author, Action::React { room, target }, Content { reaction: Some("+".into()), ..none }),
            10 | 11 => (author, Action::EditMessage { room, target }, Content::text("edit")),
            12 => (author, Action::SendMessage { room }, with_file((number / 100) as u8)),
            13 if number % 400 == 13 => (someone(9), Action::Join { room }, none),
            13 if number % 400 == 213 => (someone(9), Action::Leave { room }, none),
            _ => return,
        };
        assert!(replica.run(actor, action, &content).is_ok(), "{action:?}");
    });
    println!("{growth:.2?}");
    assert!(growth.values().sum::<f64>() <= 10.0, "{growth:.2?}");
}
