//! The golden file and tests for imported history.

mod items;
pub(super) mod random;
mod repair;
mod rooms;

use super::golden::{IMPORT_REFUSALS, golden, refusal_lines, rows_of};
use crate::file::files_text;
use crate::fuzzing::row;
use crate::import::{Claim, edit_request};
use crate::testkit::{ANN, BOB, CID, ROOM, World, command, named};
use crate::{
    Action, Batch, Command, Content, File, FileId, FileKey, Outcome, PersonId, Refusal, RequestId, Role, RuleId, Table,
    Visibility,
};

const OPERATOR: PersonId = PersonId::from_bytes([0x0e; 16]);
const FILE: FileId = FileId::from_bytes([7; 16]);
const WRITTEN_US: i64 = 1_400_000_000_000_000;
const MESSAGE: Action = Action::ImportMessage { room: ROOM, parent: None };
const BEGIN: Action = Action::BeginImport { room: ROOM };
const ARCHIVE: Action = Action::ImportArchive { room: ROOM };

/// Returns the id of the item with this number. No other command has it.
fn id(item: u8) -> RequestId {
    RequestId::from_parts(&[&[item]])
}

fn claim(import: u64, edited_us: Option<i64>) -> Claim {
    Claim {
        source: "slack".into(),
        import,
        source_id: "1400000000.000100".into(),
        source_author: "U1".into(),
        edited_us,
    }
}

/// Builds the command for an item, as a node does.
fn import_command(item: u8, actor: PersonId, action: Action, base: Content, claim: &Claim) -> Command {
    let content = action.imported_content(base, claim, Some(WRITTEN_US));
    assert_eq!(action.takes().check(&content, 4), Ok(()), "{action:?}");
    let request = match action {
        Action::ImportEdit { item, .. } => edit_request(item, claim.edited_us.unwrap_or_default()),
        _ => id(item),
    };
    let rule = RuleId::of_import(&action).number();
    Command { request, level: 4, rule, ..command(item.into(), actor, action, &content) }
}

fn create(visibility: Visibility, role: Option<Role>) -> Action {
    Action::ImportRoom { room: ROOM, visibility, peer: (visibility == Visibility::Direct).then_some(BOB), role }
}

fn member(role: Option<Role>) -> Action {
    Action::ImportMember { room: ROOM, role }
}

fn reaction(text: &str) -> Content {
    Content { reaction: Some(text.into()), ..Content::default() }
}

fn with_file() -> Content {
    let (media_type, name) = ("text/plain".to_owned(), "plan.txt".to_owned());
    let file = File { id: FILE, key: FileKey([1; 32]), sha256: [2; 32], bytes: 5, media_type, name };
    Content { files: Some(files_text(&[file])), ..Content::text("the plan") }
}

/// The seq of the new entry, or `None` if there was nothing to add.
type Added = Result<Option<u64>, Refusal>;

fn added(outcome: Outcome) -> Added {
    match outcome {
        Outcome::Committed { seq, repeated, .. } => Ok((!repeated).then_some(seq)),
        Outcome::Refused(refusal) => Err(refusal),
    }
}

/// Applies a command of import 1.
fn import(world: &mut World, item: u8, actor: PersonId, action: Action, base: Content) -> Added {
    added(world.apply(vec![import_command(item, actor, action, base, &claim(1, None))])[0])
}

/// Applies a command of import 1 that has no content of its own.
fn import_bare(world: &mut World, item: u8, actor: PersonId, action: Action) -> Added {
    import(world, item, actor, action, Content::default())
}

/// Applies a user's own command.
fn live(world: &mut World, actor: PersonId, action: Action, content: &Content) -> Result<u64, Refusal> {
    world.run_at(4, actor, action, content)
}

/// Returns an imported private room of three entries, which Ann owns and of which Bob is a member.
fn imported_room() -> World {
    let mut world = World::empty();
    assert_eq!(import(&mut world, 200, ANN, create(Visibility::Private, Some(Role::Owner)), named("ops")), Ok(Some(1)));
    assert_eq!(import_bare(&mut world, 201, OPERATOR, BEGIN), Ok(Some(2)));
    assert_eq!(import_bare(&mut world, 202, BOB, member(Some(Role::Member))), Ok(Some(3)));
    world
}

// Promise rolling-upgrades.
#[test]
fn import_formats_match_golden_file() {
    let (none, item) = (Content::default, id(4));
    let steps = [
        (ANN, create(Visibility::Public, Some(Role::Owner)), named("ops"), None),
        (OPERATOR, BEGIN, none(), None),
        (BOB, member(Some(Role::Guest)), none(), None),
        (CID, member(None), none(), None),
        (CID, MESSAGE, with_file(), Some(5)),
        (BOB, Action::ImportMessage { room: ROOM, parent: Some(item) }, Content::text("yes"), None),
        (CID, Action::ImportEdit { room: ROOM, item }, Content::text("the new plan"), Some(6)),
        (ANN, Action::ImportReaction { room: ROOM, item }, reaction("x"), None),
        (ANN, Action::ImportPin { room: ROOM, item }, none(), None),
        (ANN, ARCHIVE, none(), None),
    ];
    let (mut world, mut lines) = (World::empty(), Vec::new());
    for ((actor, action, base, edited_us), number) in steps.into_iter().zip(0..) {
        let batch = Batch { commands: vec![import_command(number, actor, action, base, &claim(1, edited_us))] };
        assert_eq!(Batch::decode(&batch.encode()).as_ref(), Ok(&batch));
        lines.push((action.number().to_string(), batch.encode().to_vec()));
        assert_eq!(added(world.apply(batch.commands)[0]), Ok(Some(u64::from(number) + 1)), "{action:?}");
    }
    for (table, key, value) in world.rows.iter().filter(|(table, ..)| matches!(table, Table::Imported | Table::Member))
    {
        assert_eq!(row(table, key, value), Ok(value.to_vec()));
    }
    lines.extend(rows_of(&world.rows));
    lines.extend(refusal_lines(|number| IMPORT_REFUSALS.contains(&number)));
    golden("level4_imports.hex", &lines);
}

// Promise rolling-upgrades.
#[test]
fn imports_are_refused_below_level_4() {
    let mut world = World::empty();
    let create = import_command(1, ANN, create(Visibility::Public, None), named("ops"), &claim(1, None));
    let content = Content::decode(&create.content.open()).unwrap();
    assert_eq!(create.action.takes().check(&content, 3), Err(Refusal::LevelTooLow));
    assert_eq!(world.apply(vec![Command { level: 3, ..create }]), [Outcome::Refused(Refusal::LevelTooLow)]);
}

#[test]
fn only_import_actions_take_a_claim() {
    let content = Content { imported: Some(claim(1, None).format()), ..Content::text("x") };
    assert!(content.is_privileged() && Content::has_claim(&content.encode()));
    assert!(!Content::has_claim(&Content::text("'").encode()), "a text is not mistaken for the value's number");
    assert_eq!(Action::SendMessage { room: ROOM }.takes().check(&content, 4), Err(Refusal::InvalidContent));
}

// Promise erased-is-gone.
#[test]
fn entries_that_cannot_be_erased_get_no_ids_from_the_export() {
    for action in [member(None), Action::ImportPin { room: ROOM, item: id(1) }, ARCHIVE] {
        let stored = action.imported_content(Content::default(), &claim(7, None), None).claim();
        assert_eq!(stored, Some(Claim { source: "slack".into(), import: 7, ..Claim::default() }));
    }
}
