//! The commands that correct or withdraw imported history.

use super::*;
use crate::content::seqs_text;
use crate::level::IMPORT_REPAIRS;
use crate::meta::compliance::audit::{Extent, ResolvedExtent};
use crate::read;

const LATE: Action = Action::ImportLateMember { room: ROOM, role: Role::Member, reads_all: false };
const REMOVAL: Action = Action::ImportRemoval { room: ROOM };

fn repair_command(item: u8, actor: PersonId, action: Action) -> Command {
    let content = action.imported_content(
        Content::default(),
        &Claim { source: "slack".into(), import: 1, ..Claim::default() },
        None,
    );
    let rule = RuleId::OperatorsImport.number();
    Command { request: id(item), level: IMPORT_REPAIRS, rule, ..command(item.into(), actor, action, &content) }
}

fn repair(world: &mut World, actor: PersonId, action: Action) -> Added {
    added(world.apply(vec![repair_command(100, actor, action)])[0])
}

fn withdrawal(action: Action, seqs: &[u64]) -> Command {
    let content = Content { gone: (!seqs.is_empty()).then(|| seqs_text(seqs)), ..Content::default() };
    Command { level: IMPORT_REPAIRS, ..command(101, PersonId::SYSTEM, action, &content) }
}

fn visible_seqs(world: &World, person: PersonId) -> Vec<u64> {
    let member = read::membership(&world.rows, ROOM, person).unwrap().unwrap();
    (1..=read::room_state(&world.rows, ROOM).unwrap().unwrap().head).filter(|seq| member.sees(*seq)).collect()
}

// Promise rolling-upgrades.
#[test]
fn repair_formats_match_golden_file() {
    let (mut world, mut lines) = (World::empty(), Vec::new());
    import(&mut world, 200, ANN, create(Visibility::Public, None), named("ops")).unwrap();
    import_bare(&mut world, 201, OPERATOR, BEGIN).unwrap();
    for item in [1, 2] {
        import(&mut world, item, ANN, MESSAGE, Content::text("old")).unwrap();
    }
    let commands = [
        repair_command(3, BOB, LATE),
        repair_command(4, BOB, REMOVAL),
        repair_command(5, ANN, Action::ImportDeletion { room: ROOM, item: id(1), is_moved: true }),
        repair_command(6, OPERATOR, Action::ImportPrivate { room: ROOM }),
        withdrawal(Action::WithdrawItems { room: ROOM }, &[4]),
        withdrawal(Action::WithdrawRoom { room: ROOM }, &[]),
    ];
    for command in commands {
        let (action, batch) = (command.action, Batch { commands: vec![command] });
        assert_eq!(Batch::decode(&batch.encode()).as_ref(), Ok(&batch));
        lines.push((action.number().to_string(), batch.encode().to_vec()));
        assert!(matches!(added(world.apply(batch.commands)[0]), Ok(Some(_))), "{action:?}");
    }
    lines.extend(rows_of(&world.rows));
    golden("level5_import_repairs.hex", &lines);
}

#[test]
fn late_member_sees_imported_history_but_not_what_users_wrote_before() {
    let mut world = imported_room();
    import(&mut world, 1, ANN, MESSAGE, Content::text("old")).unwrap();
    for _ in 0..3 {
        live(&mut world, ANN, Action::SendMessage { room: ROOM }, &Content::text("live")).unwrap();
    }
    assert_eq!((repair(&mut world, CID, LATE), repair(&mut world, CID, LATE)), (Ok(Some(8)), Ok(None)));
    assert_eq!(visible_seqs(&world, CID), [1, 2, 3, 4, 8]);

    assert_eq!((repair(&mut world, BOB, REMOVAL), repair(&mut world, BOB, REMOVAL)), (Ok(Some(9)), Ok(None)));
    world.run_at(IMPORT_REPAIRS, ANN, Action::SendMessage { room: ROOM }, &Content::text("later")).unwrap();
    assert_eq!(visible_seqs(&world, BOB), [0; 0], "a removed member loses the history");
    let extent = ResolvedExtent::new(&Extent { people: vec![BOB], ..Extent::default() }, Vec::new());
    let views = read::audit::views(&world.rows, ROOM, &[extent]).unwrap();
    assert!(views[0].0.iter().any(|sight| sight.covers_all(1, 9)), "a hold still covers what they could read");
    assert_eq!(repair(&mut world, BOB, LATE), Ok(Some(11)));
    assert_eq!(visible_seqs(&world, BOB), [1, 2, 3, 4, 5, 6, 7, 8, 9, 11]);

    assert_eq!((repair(&mut world, ANN, LATE), repair(&mut world, ANN, LATE)), (Ok(Some(12)), Ok(None)));
    assert_eq!(read::room_state(&world.rows, ROOM).unwrap().unwrap().owners, 0);
}

// Promise erased-is-gone.
#[test]
fn only_a_moved_or_withdrawn_message_can_be_imported_again() {
    let mut world = imported_room();
    for item in 1..=3 {
        import(&mut world, item, ANN, MESSAGE, Content::text("old")).unwrap();
    }
    let deletion = |item, is_moved| Action::ImportDeletion { room: ROOM, item: id(item), is_moved };
    assert_eq!(repair(&mut world, BOB, deletion(1, false)), Err(Refusal::NotAllowed));
    assert_eq!(repair(&mut world, ANN, deletion(1, false)), Ok(Some(7)));
    assert_eq!(repair(&mut world, ANN, deletion(2, true)), Ok(Some(8)));
    world.apply(vec![withdrawal(Action::WithdrawItems { room: ROOM }, &[4, 6])]);
    let again = [1, 2, 3].map(|item| import(&mut world, item, ANN, MESSAGE, Content::text("old")));
    assert_eq!(again, [Ok(None), Ok(Some(9)), Ok(Some(10))]);
}
