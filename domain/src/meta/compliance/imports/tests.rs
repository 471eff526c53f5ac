use super::*;
use crate::base::ids::{ClusterId, ShardId};
use crate::limits::SOLO_APPROVAL_US;
use crate::lookup::leaf::leaf;
use crate::meta::command::MetaAction;
use crate::meta::command::account::AccountAction;
use crate::meta::compliance::audit::{AuditEvent, ListKind, RecordFilter, list as list_compliance};
use crate::meta::compliance::profile_erasure::ProfileEntry;
use crate::meta::identity::read::{count_users, find_people, find_person, person};
use crate::meta::identity::{CredentialKind, RosterQuery, roster};
use crate::meta::model::placement::NodeInfo;
use crate::meta::outcome::MetaOutcome;
use crate::meta::round_trip;
use crate::meta::testkit::{ANN, BEN, CID, OLGA, OPERATE, START_US, World, token, two_operators};
use crate::properties::golden::{golden, rows_of};

/// The number of the first import in `world`.
const FIRST: u64 = 2;

fn world() -> World {
    let mut world = two_operators();
    world.level = IMPORTS;
    world
}

fn manifest() -> Manifest {
    Manifest {
        source: "slack".into(),
        workspace: "T1".into(),
        file_name: "export.zip".into(),
        sha256: Digest([1; 32]),
        mapping_sha256: Digest([2; 32]),
        matched_users: 3,
        unmatched_users: 2,
        rooms: 4,
        messages: 500,
        files: 6,
        first_us: Some(START_US - 2_000),
        last_us: Some(START_US - 1_000),
    }
}

fn requesting(manifest: Manifest) -> AccountAction {
    AccountAction::Import(ImportAction::Request { manifest })
}

fn ending(number: u64, cancel: bool) -> AccountAction {
    let count = |name: &str, count| vec![ImportCount { name: name.into(), count }];
    let (imported, omitted) = (count("messages", 499), count("too_long", 1));
    AccountAction::Import(ImportAction::End { number, cancel, imported, omitted })
}

fn adding(source_id: &str) -> AccountAction {
    let (person, name) = (locked(source_id), format!("Zoe {source_id}"));
    AccountAction::Import(ImportAction::AddUser { number: FIRST, person, source_id: source_id.into(), name })
}

fn locked(source_id: &str) -> PersonId {
    locked_account_id("slack", "T1", source_id)
}

/// Returns a world in which Ben has approved Olga's import.
fn approved() -> World {
    let mut world = world();
    world.ok(OLGA, OPERATE, requesting(manifest()));
    world.ok(BEN, OPERATE, AccountAction::Approve(FIRST));
    world
}

fn may_write(world: &World, number: u64, actor: PersonId) -> Result<(), Refusal> {
    let Ok(result) = authorise(&world.rows, number, actor, world.now_us);
    result.map(|found| assert_eq!(found, manifest()))
}

fn state(world: &World, number: u64) -> ImportState {
    let Ok(Some(found)) = import(&world.rows, number) else { panic!("import {number} exists") };
    found.state(world.now_us)
}

#[test]
fn only_the_requester_writes_and_only_between_approval_and_end() {
    let mut world = world();
    assert_eq!(may_write(&world, FIRST, OLGA), Err(Refusal::ImportUnknown));
    world.ok(OLGA, OPERATE, requesting(manifest()));
    assert_eq!(may_write(&world, FIRST, OLGA), Err(Refusal::ImportNotApproved));
    assert_eq!(world.refused(OLGA, OPERATE, adding("U1")), Refusal::ImportNotApproved);
    assert_eq!(world.refused(OLGA, OPERATE, ending(FIRST, false)), Refusal::ImportNotApproved);
    assert_eq!(world.refused(OLGA, OPERATE, AccountAction::Approve(FIRST)), Refusal::OwnAct);
    world.ok(BEN, OPERATE, AccountAction::Approve(FIRST));
    let results = [OLGA, BEN, ANN].map(|actor| may_write(&world, FIRST, actor));
    assert_eq!(results, [Ok(()), Err(Refusal::ImportNotApproved), Err(Refusal::NotOperator)]);
    assert_eq!(world.refused(BEN, OPERATE, ending(FIRST, false)), Refusal::ImportNotApproved);
    world.ok(OLGA, OPERATE, ending(FIRST, false));
    assert_eq!(may_write(&world, FIRST, OLGA), Err(Refusal::ImportEnded));
    assert_eq!(world.refused(BEN, OPERATE, ending(FIRST, true)), Refusal::ImportEnded);
    assert_eq!(state(&world, FIRST), ImportState::Finished);
}

#[test]
fn requesters_bot_and_records_officer_cannot_approve() {
    let (mut world, bot) = (world(), PersonId::from_bytes([0xb0; 16]));
    world.ok(OLGA, OPERATE, requesting(manifest()));
    let attributes = Attributes::default().with(Attribute::Bot, [1]).with(Attribute::Owner, OLGA.as_bytes());
    let make = AccountAction::MakeAccount { person: bot, issuer: "i".into(), subject: "bot".into(), attributes };
    world.ok(OLGA, RuleId::PeopleKeepAccounts, make);
    assert_eq!(world.refused(bot, OPERATE, AccountAction::Approve(FIRST)), Refusal::OwnAct);
    world.ok(OLGA, OPERATE, AccountAction::RequestApproval(ApprovalAction::SetOfficer { person: CID, officer: true }));
    world.ok(BEN, OPERATE, AccountAction::Approve(FIRST + 1));
    assert_eq!(world.refused(CID, RuleId::OfficersKeepRecords, AccountAction::Approve(FIRST)), Refusal::NotOperator);
}

#[test]
fn only_operators_request_takes_effect_after_a_day() {
    let mut world = World::with_operator();
    world.level = IMPORTS;
    world.ok(OLGA, OPERATE, requesting(manifest()));
    let (system, rule) = (PersonId::SYSTEM, RuleId::ClusterKeepsItself);
    assert_eq!(world.refused(system, rule, AccountAction::Approve(1)), Refusal::OwnAct);
    world.now_us += SOLO_APPROVAL_US;
    world.ok(system, rule, AccountAction::Approve(1));
    assert_eq!(may_write(&world, 1, OLGA), Ok(()));
}

#[test]
fn approval_expires_but_the_result_can_still_be_recorded() {
    let mut world = approved();
    world.now_us += IMPORT_APPROVAL_US - 1;
    assert_eq!(may_write(&world, FIRST, OLGA), Ok(()));
    world.now_us += 1;
    assert_eq!(
        (may_write(&world, FIRST, OLGA), state(&world, FIRST)),
        (Err(Refusal::ImportEnded), ImportState::Expired)
    );
    world.ok(OLGA, OPERATE, ending(FIRST, false));
}

#[test]
fn approval_lapses_with_the_requesters_role() {
    let mut world = approved();
    let remove = ApprovalAction::SetOperator { person: OLGA, operator: false };
    world.ok(BEN, OPERATE, AccountAction::RequestApproval(remove));
    world.ok(OLGA, OPERATE, AccountAction::Approve(FIRST + 1));
    assert_eq!(may_write(&world, FIRST, OLGA), Err(Refusal::NotOperator));
    assert_eq!(world.refused(OLGA, OPERATE, adding("U1")), Refusal::NotOperator);
}

#[test]
fn rejection_and_cancellation_end_both_the_import_and_its_request() {
    for action in [AccountAction::Reject(FIRST), ending(FIRST, true)] {
        let mut world = world();
        world.ok(OLGA, OPERATE, requesting(manifest()));
        world.ok(BEN, OPERATE, action);
        assert_eq!(state(&world, FIRST), ImportState::Cancelled);
        assert_eq!(world.refused(BEN, OPERATE, AccountAction::Approve(FIRST)), Refusal::ActEnded);
    }
}

#[test]
fn restore_cancels_approved_imports() {
    let mut world = approved();
    world.ok(OLGA, OPERATE, requesting(manifest()));
    let node = NodeInfo { id: 2, name: "m".into(), site: "s".into(), address: "a:2".into() };
    let restore = MetaAction::Restore { cluster: ClusterId::from_bytes([9; 16]), node, statement: "why".into() };
    let outcome = world.run(PersonId::SYSTEM, RuleId::OperatorsRestore.number(), restore);
    assert!(matches!(outcome, MetaOutcome::Committed { .. }), "{outcome:?}");
    assert_eq!(may_write(&world, FIRST, OLGA), Err(Refusal::ImportEnded));
    assert_eq!(state(&world, FIRST + 1), ImportState::Requested);
}

#[test]
fn number_of_open_imports_is_limited() {
    let mut world = world();
    (0..MAX_OPEN_IMPORTS).for_each(|_| world.ok(OLGA, OPERATE, requesting(manifest())));
    assert_eq!(world.refused(OLGA, OPERATE, requesting(manifest())), Refusal::TooMany);
    world.ok(BEN, OPERATE, ending(FIRST, true));
    world.ok(OLGA, OPERATE, requesting(manifest()));
    let Ok(page) = list(&world.rows, FIRST + 3, 2);
    let numbers: Vec<u64> = page.items.iter().map(|(number, _)| *number).collect();
    assert_eq!((numbers, page.more), (vec![FIRST + 2, FIRST + 1], true));
}

#[test]
fn invalid_requests_are_refused() {
    let mut world = approved();
    for bad in [
        Manifest { source: "teams".into(), ..manifest() },
        Manifest { workspace: String::new(), ..manifest() },
        Manifest { file_name: "a\nb".into(), ..manifest() },
        Manifest { last_us: Some(0), ..manifest() },
        Manifest { first_us: None, ..manifest() },
    ] {
        assert_eq!(world.refused(OLGA, OPERATE, requesting(bad)), Refusal::InvalidContent);
    }
    let imported = vec![ImportCount { name: "Bad name".into(), count: 1 }];
    let end = ImportAction::End { number: FIRST, cancel: false, imported, omitted: Vec::new() };
    let other_id = ImportAction::AddUser { number: FIRST, person: ANN, source_id: "U1".into(), name: "Zoe".into() };
    for bad in [end, other_id] {
        assert_eq!(world.refused(OLGA, OPERATE, AccountAction::Import(bad)), Refusal::InvalidContent);
    }
    let renewal = AccountAction::RequestApproval(ApprovalAction::Import(FIRST));
    assert_eq!((renewal.min_level(), requesting(manifest()).min_level()), (IMPORTS, IMPORTS));
    assert_eq!(world.refused(OLGA, OPERATE, renewal), Refusal::InvalidAction);
    assert_eq!(world.refused(ANN, RuleId::DirectoryKeepsPeople, requesting(manifest())), Refusal::NotOperator);
    world.level = IMPORTS - 1;
    assert_eq!(world.refused(OLGA, OPERATE, requesting(manifest())), Refusal::LevelTooLow);
}

#[test]
fn request_approval_and_end_are_audit_events() {
    let mut world = approved();
    world.ok(OLGA, OPERATE, ending(FIRST, false));
    let Ok((rows, _)) = list_compliance(&world.rows, ListKind::AuditEvents, &RecordFilter::default(), &[], 10);
    let events: Vec<_> = rows.into_iter().map(|(_, row)| AuditEvent::decode(&row.into()).unwrap()).collect();
    assert_eq!(events[2].entry.header.epoch, Some(FIRST), "the request's entry has the import's number");
    let found: Vec<_> =
        events.iter().map(|event| (event.entry.header.kind, event.entry.header.actor, event.approval)).collect();
    let approval = (Kind::ActConfirmed, BEN, Some(ApprovalAction::Import(FIRST)));
    assert_eq!(found, [(Kind::ImportEnded, OLGA, None), approval, (Kind::ImportRequested, OLGA, None)]);
}

#[test]
fn manifest_limits_the_number_of_locked_accounts() {
    let mut world = approved();
    world.ok(OLGA, OPERATE, adding("U1"));
    assert_eq!(world.refused(OLGA, OPERATE, adding("U1")), Refusal::AccountExists);
    world.ok(OLGA, OPERATE, adding("U2"));
    assert_eq!(world.refused(OLGA, OPERATE, adding("U3")), Refusal::TooMany);
    assert_ne!(locked_account_id("slack", "T1", "U1"), locked_account_id("slack", "T", "1U1"));
}

#[test]
fn locked_account_cannot_be_taken_over() {
    let (mut world, zoe) = (approved(), locked("U1"));
    let users_before = count_users(&world.rows);
    world.ok(OLGA, OPERATE, adding("U1"));
    let Ok(Some(view)) = person(&world.rows, zoe) else { panic!("the account exists") };
    assert_eq!(find_person(&world.rows, &view.issuer, &view.subject), Ok(None));
    assert_eq!(count_users(&world.rows), users_before);
    let query = RosterQuery { words: "zoe", after: None, limit: 10, scan_limit: 10 };
    assert_eq!(roster(&world.rows, query, |_| Ok(true)).map(|page| page.people), Ok(Vec::new()));

    let changes = Attributes::default().with(Attribute::Inactive, []);
    let reactivate = AccountAction::ChangeAccount { person: zoe, revision: 0, changes };
    let link = AccountAction::LinkSubject { person: zoe, issuer: "https://id".into(), subject: "zoe".into() };
    for rule in [OPERATE, RuleId::DirectoryKeepsPeople] {
        assert_eq!(world.refused(OLGA, rule, reactivate.clone()), Refusal::ImportedAccount);
        assert_eq!(world.refused(OLGA, rule, link.clone()), Refusal::ImportedAccount);
    }
    let reset = AccountAction::RequestApproval(ApprovalAction::ResetPassword(zoe));
    assert_eq!(world.refused(OLGA, OPERATE, reset), Refusal::ImportedAccount);
    assert_eq!(world.refused(OLGA, OPERATE, token([3; 32], zoe, CredentialKind::Token)), Refusal::PersonInactive);
    let promote = AccountAction::RequestApproval(ApprovalAction::SetOperator { person: zoe, operator: true });
    assert_eq!(world.refused(OLGA, OPERATE, promote), Refusal::PersonInactive);
}

#[test]
fn erased_name_of_a_locked_account_leaves_no_trace_and_does_not_return() {
    let (mut world, zoe) = (approved(), locked("U1"));
    world.ok(OLGA, OPERATE, adding("U1"));
    let search = |world: &World| find_people(&world.rows, "zoe", &[], 10, |_| Ok(true)).map(|page| page.items.len());
    assert_eq!(search(&world), Ok(1));
    let Ok(Some(found)) = leaf(&world.rows, ShardId::META, world.meta.record_size() - 1) else { panic!("an entry") };
    let entry = ProfileEntry::of(&found.header, &found.body).expect("a profile entry");
    assert_eq!((entry.author, entry.is_in_use(&world.rows, world.now_us)), (zoe, Ok(true)));
    let outcome = world.run(BEN, RuleId::OfficersErase.number(), entry.erasure(0, "GDPR 17"));
    assert!(matches!(outcome, MetaOutcome::Committed { .. }), "{outcome:?}");
    assert_eq!(search(&world), Ok(0));
    assert!(world.rows.iter().all(|(_, _, row)| !row.windows(6).any(|bytes| bytes == b"Zoe U1")));
    assert_eq!(world.refused(OLGA, OPERATE, adding("U1")), Refusal::AccountExists);
    let attributes = world.account(zoe).attributes;
    assert!(attributes.has(Attribute::Inactive) && attributes.has(Attribute::Imported));
    assert!(!attributes.has(Attribute::Name));
}

#[test]
fn import_formats_match_golden_file() {
    let (mut world, mut lines) = (approved(), Vec::new());
    world.ok(OLGA, OPERATE, adding("U1"));
    world.ok(OLGA, OPERATE, ending(FIRST, false));
    for action in [requesting(manifest()), adding("U1"), ending(FIRST, false)] {
        lines.push((format!("{:?}", action.kind()), action.content().to_vec()));
        let AccountAction::Import(action) = action else { unreachable!("an import action") };
        lines.push(("texts".to_owned(), action.texts().join("\n").into_bytes()));
    }
    let prefixes = ["Import ".to_owned(), format!("Act {FIRST:016x}"), "Keeping ".to_owned()];
    let is_ours =
        |name: &str| name.ends_with(&locked("U1").to_string()) || prefixes.iter().any(|it| name.starts_with(it));
    lines.extend(rows_of(&world.rows).into_iter().filter(|(name, _)| is_ours(name)));
    golden("level4_import_requests.hex", &lines);
    let Ok(Some(row)) = world.rows.get(Table::Import, &FIRST.to_be_bytes()) else { panic!("the import has a row") };
    assert_eq!(round_trip::row(Table::Import, &row), Ok(row.to_vec()));
}

fn matching(source_id: &str, person: PersonId) -> AccountAction {
    let (imported_user, slack_id) = (locked(source_id), source_id.to_owned());
    AccountAction::Import(ImportAction::MatchUser { number: FIRST, imported_user, person, slack_id })
}

#[test]
fn locked_account_is_handed_over_only_within_an_approved_import_and_can_be_taken_back() {
    let mut world = approved();
    world.ok(OLGA, OPERATE, adding("U1"));
    world.ok(OLGA, OPERATE, adding("U2"));
    world.level = crate::level::IMPORT_REPAIRS;
    world.run(PersonId::SYSTEM, 0, MetaAction::RaiseLevel(world.level));
    assert_eq!(world.refused(BEN, OPERATE, matching("U1", BEN)), Refusal::ImportNotApproved);
    assert_eq!(world.refused(OLGA, OPERATE, matching("U1", locked("U2"))), Refusal::ImportedAccount);
    let holders = |world: &World| [ANN, CID].map(|person| handed_to(&world.rows, person).unwrap().len());
    for (person, expected) in [(ANN, [1, 0]), (CID, [0, 1]), (locked("U1"), [0, 0])] {
        world.ok(OLGA, OPERATE, matching("U1", person));
        assert_eq!(holders(&world), expected);
    }
    let recorded = imported_user(&world.rows, locked("U1")).unwrap();
    assert_eq!(recorded, Some(ImportedUser { person: locked("U1"), former: vec![ANN, CID] }));
    assert!(person(&world.rows, locked("U1")).unwrap().unwrap().account.attributes.has(Attribute::Inactive));
}

#[test]
fn expected_account_can_be_claimed_once_and_only_for_ninety_days() {
    let (mut world, id) = (approved(), expected_account_id("zoe@example.com"));
    world.level = crate::level::IMPORT_REPAIRS;
    let attributes = Attributes::default().with(Attribute::Email, "zoe@example.com");
    let (issuer, subject) = (EXPECTED_ISSUER.to_owned(), id.to_string());
    world.ok(OLGA, OPERATE, AccountAction::MakeAccount { person: id, issuer, subject, attributes });
    let claimed = |world: &World, days: i64| {
        expected_account(&world.rows, "Zoe@Example.com", world.now_us + days * 24 * 3_600_000_000).unwrap()
    };
    assert_eq!([claimed(&world, 89), claimed(&world, 91)], [Some(id), None]);
    let link = AccountAction::LinkSubject { person: id, issuer: "provider".into(), subject: "1".into() };
    world.ok(PersonId::SYSTEM, RuleId::ClusterKeepsItself, link);
    assert_eq!(claimed(&world, 0), None);
}

#[test]
fn withdrawal_needs_a_second_operator_and_ends_the_import() {
    let mut world = approved();
    world.level = crate::level::IMPORT_REPAIRS;
    let withdrawing = |number| AccountAction::RequestApproval(ApprovalAction::WithdrawImport(number));
    assert_eq!(world.refused(OLGA, OPERATE, withdrawing(9)), Refusal::ImportUnknown);
    world.ok(OLGA, OPERATE, withdrawing(FIRST));
    assert_eq!(world.refused(OLGA, OPERATE, AccountAction::Approve(FIRST + 1)), Refusal::OwnAct);
    assert_eq!((withdrawn_us(&world.rows, FIRST), may_write(&world, FIRST, OLGA)), (Ok(None), Ok(())));
    world.ok(BEN, OPERATE, AccountAction::Approve(FIRST + 1));
    assert!(withdrawn_us(&world.rows, FIRST).unwrap().is_some());
    assert_eq!(may_write(&world, FIRST, OLGA), Err(Refusal::ImportEnded));
}
