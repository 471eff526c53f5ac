//! Checks that the entry index finds what a scan finds, however it was built.

use proptest::prelude::*;

use super::determinism::{batches, run};
use super::golden::{golden, rows_of};
use super::imports::random::any_import;
use super::{any_commands, quarter_of_cases};
use crate::base::ids::FileId;
use crate::level::ENTRY_INDEX;
use crate::model::content::Content;
use crate::proposal::batch::Batch;
use crate::proposal::command::{Action, Command};
use crate::read::{self, RecordEntry};
use crate::store::rows::{MemRows, Rows};
use crate::testkit::{ANN, BOB, ROOM, SHARD, World, command, with_file};
use crate::{Kind, MEMBERSHIP_KINDS, PersonId, Role, Selector, Visibility};

fn build_step(number: u64) -> Command {
    Command {
        level: ENTRY_INDEX,
        ..command(1 << 20 | number, PersonId::SYSTEM, Action::BuildEntryIndex {}, &Content::default())
    }
}

/// Reads all pages, as a worker does.
pub(super) fn follow(rows: &impl Rows, selectors: &[Selector], mut from: u64, page_bytes: usize) -> Vec<RecordEntry> {
    let (mut found, size) = (Vec::new(), read::record_size(rows).unwrap());
    while from < size {
        found.extend(read::selected(rows, SHARD, selectors, from, page_bytes).unwrap());
        from = found.last().unwrap().header.index + 1;
    }
    found
}

fn assert_finds_what_a_scan_finds(rows: &MemRows, page_bytes: usize) {
    assert_eq!(read::is_entry_index_complete(rows), Ok(true));
    let all = follow(rows, &[], 0, usize::MAX);
    let names = |entry: &RecordEntry, user| entry.header.actor == user || entry.header.person == Some(user);
    let direct: Vec<_> = all
        .iter()
        .filter(|entry| matches!(entry.header.visibility, Some(Visibility::Direct | Visibility::Group)))
        .map(|entry| entry.header.room)
        .collect();
    let covers = |selector, entry: &RecordEntry| {
        let (header, stored_in) = (entry.header, |entry: &RecordEntry| entry.header.seq.and(entry.header.room));
        match selector {
            Selector::Kind(kind) => header.kind == kind,
            Selector::Room(room) => header.room == Some(room),
            Selector::User(user) => {
                names(entry, user)
                    || header.seq.is_some()
                        && direct.contains(&header.room)
                        && all.iter().any(|other| stored_in(other) == header.room && names(other, user))
            }
            Selector::Membership(room) => stored_in(entry) == Some(room) && MEMBERSHIP_KINDS.contains(&header.kind),
            Selector::Changes(room, seq) => {
                (stored_in(entry), header.target) == (Some(room), Some(seq))
                    && matches!(header.kind, Kind::Edit | Kind::Redaction)
            }
            Selector::Since(time_us) => header.time_us >= time_us,
            _ => entry
                .content()
                .is_some_and(|content| Content::decode(&content).is_ok_and(|content| content.files.is_some())),
        }
    };
    let mut selectors = vec![Selector::Attachments];
    selectors.extend(all.get(all.len() / 2).map(|entry| Selector::Since(entry.header.time_us)));
    for RecordEntry { header, .. } in &all {
        selectors.extend([Selector::Kind(header.kind), Selector::User(header.person.unwrap_or(header.actor))]);
        selectors.extend(header.room.into_iter().flat_map(|room| {
            [Selector::Room(room), Selector::Membership(room), Selector::Changes(room, header.target.unwrap_or(0))]
        }));
    }
    selectors.sort_by_key(Selector::encode);
    selectors.dedup();
    for chosen in selectors.windows(1).chain(selectors.windows(2)) {
        let is_wanted = |entry: &&RecordEntry| chosen.iter().any(|selector| covers(*selector, entry));
        assert!(
            follow(rows, chosen, 0, page_bytes).iter().filter(is_wanted).eq(all.iter().filter(is_wanted)),
            "{chosen:?}"
        );
    }
}

proptest! {
    #![proptest_config(quarter_of_cases())]

    // Promise exports-are-complete.
    #[test]
    fn index_is_complete_and_deterministic_after_an_upgrade(
        mut commands in prop_oneof![3 => any_commands(), 1 => any_import(true)],
        upgrade: prop::sample::Index,
        sizes in prop::collection::vec(1usize..20, 1..8),
        page_bytes in 1usize..200,
    ) {
        commands.insert(upgrade.index(commands.len()), build_step(0));
        let mut batches = batches(&commands, &sizes);
        batches.push(Batch { commands: vec![build_step(1)] });
        let rows = run(&batches, 1, 1_000, false).rows;
        prop_assert_eq!(&rows, &run(&batches, 4, 0, true).rows);
        assert_finds_what_a_scan_finds(&rows, page_bytes);
    }
}

#[test]
fn selections_continue_across_pages_spans_and_build_steps() {
    let mut world = World::with_bob(Role::Member);
    for number in 0..7_000 {
        let author = if number % 1_100 == 0 { BOB } else { ANN };
        world.run_at(4, author, Action::SendMessage { room: ROOM }, &with_file(1)).unwrap();
        if number % 50 == 0 {
            world
                .run_at(4, BOB, Action::EditMessage { room: ROOM, target: 3 }, &Content::text(number.to_string()))
                .unwrap();
        }
    }
    for number in 0..15 {
        assert_eq!(read::is_entry_index_complete(&world.rows), Ok(false));
        world.apply(vec![build_step(number)]);
    }
    assert_finds_what_a_scan_finds(&world.rows, usize::MAX);
}

#[test]
fn entry_index_format_is_stable() {
    let mut world = World::with_bob(Role::Member);
    world.run_at(4, BOB, Action::SendMessage { room: ROOM }, &with_file(1)).unwrap();
    world.run_at(4, BOB, Action::EditMessage { room: ROOM, target: 3 }, &Content::text("edit")).unwrap();
    world.apply(vec![build_step(0)]);
    let mut lines = rows_of(&world.rows);
    lines.retain(|(name, _)| name.starts_with("EntryIndex"));
    lines.push(("BuildEntryIndex".into(), Batch { commands: vec![build_step(0)] }.encode().to_vec()));
    for selector in [
        Selector::Kind(Kind::Erased),
        Selector::Room(ROOM),
        Selector::User(ANN),
        Selector::Membership(ROOM),
        Selector::Changes(ROOM, 3),
        Selector::Attachments,
        Selector::AttachmentsIn(ROOM),
        Selector::File(FileId::from_bytes([1; 16])),
        Selector::Since(7),
    ] {
        assert_eq!(Selector::decode(&selector.encode()), Ok(selector));
        lines.push(("Selector".into(), selector.encode()));
    }
    golden("level5_entry_index.hex", &lines);
}
