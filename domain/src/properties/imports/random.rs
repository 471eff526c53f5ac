//! Properties of arbitrary imports that are interleaved with what users do.

use proptest::prelude::*;

use super::{ARCHIVE, BEGIN, OPERATOR, added, claim, create, id, import_command, member, reaction};
use crate::import::ImportedItem;
use crate::model::import::ImportKey;
use crate::model::row::Row;
use crate::properties::{PEOPLE, quarter_of_cases, someone};
use crate::read::replay::{self, Plan, Survivor};
use crate::testkit::{ROOM, SHARD, World, command, named};
use crate::{Action, Command, Content, Role, Table, Visibility, read};

/// Generates an import of a public room, mixed with live commands. `with_removals` adds leaving and deleting,
/// which the replay after a failover does not repeat exactly.
pub(in crate::properties) fn any_import(with_removals: bool) -> impl Strategy<Value = Vec<Command>> {
    let step = (0u8..20 + 2 * u8::from(with_removals), 0..PEOPLE, (0u8..12, 0u8..12), 3u64..20, 0u8..4);
    prop::collection::vec(step, 1..80).prop_map(|steps| {
        let first = claim(1, None);
        let mut commands = vec![
            import_command(200, someone(0), create(Visibility::Public, Some(Role::Owner)), named("ops"), &first),
            import_command(201, OPERATOR, BEGIN, Content::default(), &first),
        ];
        for ((what, actor, (own, other), target, pick), number) in steps.into_iter().zip(1_000..) {
            let (room, item, actor) = (ROOM, id(other), someone(actor));
            let (none, text, emoji) = (Content::default(), Content::text("x"), reaction(&(pick % 2).to_string()));
            let (own, action, base) = match what {
                0..=3 => (own, Action::ImportMessage { room, parent: None }, text),
                4 | 5 => (own, Action::ImportMessage { room, parent: Some(item) }, text),
                6 | 7 => (0, Action::ImportEdit { room, item }, text),
                8 | 9 => (20 + own, Action::ImportReaction { room, item }, emoji),
                10 => (40 + own, Action::ImportPin { room, item }, none),
                11 | 12 => (60, member(Role::ALL.get(usize::from(pick)).copied()), none),
                13 if pick == 0 => (61, ARCHIVE, none),
                13 => (62, BEGIN, none),
                14 => (0, Action::SendMessage { room }, text),
                15 => (0, Action::Reply { room, target }, text),
                16 => (0, Action::EditMessage { room, target }, text),
                17 => (0, Action::React { room, target }, emoji),
                18 => (0, Action::Unreact { room, target }, emoji),
                19 => (0, Action::Join { room }, none),
                20 => (0, Action::Leave { room }, none),
                _ => (0, Action::RedactMessage { room, target }, none),
            };
            let claim = claim(1 + u64::from(pick == 3), (pick > 0).then_some(target as i64));
            commands.push(match action.is_import() {
                true => import_command(own, actor, action, base, &claim),
                false => Command { level: 4, ..command(number, actor, action, &base) },
            });
        }
        commands
    })
}

/// Returns the rows that depend only on a room's entries, and not on their times.
fn derived_rows(world: &World) -> Vec<(Table, Vec<u8>, Vec<u8>)> {
    let tables = [Table::Imported, Table::Member, Table::Reaction, Table::Reacted, Table::Pins, Table::Reply];
    let rows = world.rows.iter().filter(|(table, key, value)| {
        let has_no_entry =
            *table == Table::Imported && key[0] == ImportKey::ITEM && value[..] == ImportedItem::default().encode()[..];
        tables.contains(table) && !has_no_entry
    });
    rows.map(|(table, key, value)| (table, key.to_vec(), value.to_vec())).collect()
}

proptest! {
    #![proptest_config(quarter_of_cases())]

    // Promise retries-are-safe.
    #[test]
    fn repeating_an_import_changes_nothing(commands in any_import(true)) {
        let mut world = World::empty();
        let outcomes = world.apply(commands.clone());
        let before = world.rows.clone();
        let accepted = commands.into_iter().zip(outcomes).filter(|(_, outcome)| added(*outcome).is_ok());
        world.apply(accepted.map(|(command, _)| command).filter(|command| command.action.is_import()).collect());
        prop_assert_eq!(world.rows, before);
    }

    // Promise counts-are-right.
    #[test]
    fn only_live_messages_are_unread(commands in any_import(true)) {
        let mut world = World::empty();
        world.apply(commands);
        for person in (0..PEOPLE).map(someone) {
            let Some(counts) = read::unread(&world.rows, person, &[ROOM]).unwrap().pop() else { continue };
            let entries = world.page(person, 0).unwrap().entries;
            let messages = entries.iter().filter(|entry| entry.kind.is_message() && entry.actor != person);
            let live = messages.filter(|entry| !entry.content.is_empty() && !entry.is_imported());
            prop_assert_eq!(counts.messages, live.count() as u64);
        }
    }

    // Promise failover-loses-little.
    #[test]
    fn replay_after_a_failover_rebuilds_the_same_rows(commands in any_import(false), kept: prop::sample::Index) {
        let (mut lost, mut survivor) = (World::empty(), World::empty());
        survivor.apply(commands[..kept.index(commands.len())].to_vec());
        lost.apply(commands);
        let kept = survivor.shard.record_size();
        let entries = replay::lost(&lost.rows, SHARD, kept).unwrap().0;
        let plan = |survivor: &World, at: usize| {
            (Survivor { rows: &survivor.rows, kept, failovers: 0 }).plan(&entries[at]).unwrap()
        };
        for (at, header) in entries.iter().map(|lost| lost.entry.header).enumerate() {
            let Plan::Propose(request, action, content) = plan(&survivor, at) else { panic!("skipped: {header:?}") };
            let replayed = Command { request, level: 4, ..command(9, header.actor, action, &content) };
            let outcomes = survivor.apply(vec![Command { rule: header.rule, ..replayed }]);
            prop_assert_eq!(added(outcomes[0]), Ok(header.seq));
        }
        prop_assert!((0..entries.len()).all(|at| plan(&survivor, at) == Plan::Present));
        prop_assert_eq!(derived_rows(&survivor), derived_rows(&lost));
    }
}
