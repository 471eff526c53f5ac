//! Tests auditors' scopes, which need approval, a case and a reason, and records officers' holds and retention rules.

mod added_shards;
mod owned_content;
mod single_operator;
mod trusted_time;

use super::cases::may_access;
use super::events::AuditEvent;
use super::min_retention::{early_erasure_cutoff_us, left_group, min_retention_rules};
use super::read::{
    ListKind, RecordFilter, case_of, collection, holds, holds_revision, is_officer, list, retention, scopes,
};
use crate::base::ids::{CollectionId, GroupId, HoldId, PersonId, RoomId, ScopeId};
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::meta::command::account::AccountAction;
use crate::meta::command::audit::AuditAction;
use crate::meta::identity;
use crate::meta::model::approval::ApprovalAction;
use crate::meta::model::attributes::{Attribute, Attributes};
use crate::meta::model::audit::{Collected, Grant, Hold, LeftGroup, MessageAt, MinRetention, RetentionTarget, Scope};
use crate::meta::model::credential::{CredentialKind, id_of_hash};
use crate::meta::model::extent::Extent;
use crate::meta::testkit::{ANN, BEN, CID, OLGA, World};
use crate::rules::rule_id::RuleId;

const OFFICER: RuleId = RuleId::OfficersKeepRecords;
const OPERATOR: RuleId = RuleId::OperatorsOperate;
const AUDITOR: RuleId = RuleId::AuditorsAccess;
const ROOM: RoomId = RoomId::from_bytes([0x10; 16]);
const SCOPE: ScopeId = ScopeId::from_bytes([3; 16]);
const HOLD: HoldId = HoldId::from_bytes([4; 16]);
const HOUR_US: i64 = 3_600_000_000;

fn audit(action: AuditAction) -> AccountAction {
    AccountAction::Audit(action)
}

/// Returns a bot's id and the action that creates the bot.
fn bot_of(owner: PersonId) -> (PersonId, AccountAction) {
    let bot = PersonId::from_bytes([0xb0; 16]);
    let mut attributes = Attributes::default().with(Attribute::Name, "robot").with(Attribute::Owner, owner.as_bytes());
    attributes.set_flag(Attribute::Bot, true);
    let (issuer, subject) = ("hansard".into(), "bot".into());
    (bot, AccountAction::MakeAccount { person: bot, issuer, subject, attributes })
}

fn of_room() -> Extent {
    Extent { rooms: vec![ROOM], ..Extent::default() }
}

fn case(closed: bool) -> AccountAction {
    audit(AuditAction::SaveCase { number: "2026-17".into(), title: "Leak".into(), closed })
}

fn access(case: &str, reason: &str) -> AccountAction {
    let (case, reason) = (case.into(), reason.into());
    audit(AuditAction::Access { case, reason, room: Some(ROOM), details: String::new() })
}

fn request_scope(world: &World, auditor: PersonId, extent: Extent) -> AccountAction {
    let (case, ends_us) = ("2026-17".into(), world.now_us + HOUR_US);
    audit(AuditAction::RequestScope { scope: SCOPE, case, auditor, extent, ends_us, grant: Grant::Reading })
}

/// Returns a world in which Ann is a records officer and has opened a case.
fn world_with_case() -> World {
    let mut world = World::with_operator();
    let officer = AccountAction::RequestApproval(ApprovalAction::SetOfficer { person: ANN, officer: true });
    world.ok(OLGA, OPERATOR, officer);
    assert_eq!(world.refused(CID, OFFICER, AccountAction::Approve(1)), Refusal::NotOperator);
    world.ok(BEN, OPERATOR, AccountAction::Approve(1));
    assert_eq!(is_officer(&world.rows, ANN), Ok(true));
    assert_eq!(world.refused(CID, OFFICER, case(false)), Refusal::NotOfficer);
    world.ok(ANN, OFFICER, case(false));
    world
}

fn listed(world: &World, what: ListKind, filter: &RecordFilter) -> Vec<Vec<u8>> {
    let (mut found, mut after) = (Vec::new(), Vec::new());
    loop {
        let Ok((page, next)) = list(&world.rows, what, filter, &after, 1);
        found.extend(page.into_iter().map(|(_, row)| row));
        after = next;
        if after.is_empty() {
            return found;
        }
    }
}

// Promise audits-are-scoped.
#[test]
fn audited_access_needs_approved_scope_case_and_reason() {
    let mut world = world_with_case();
    let own = request_scope(&world, ANN, of_room());
    assert_eq!(world.refused(ANN, OFFICER, own), Refusal::OwnScope);
    let everything = request_scope(&world, BEN, Extent::default());
    assert_eq!(world.refused(ANN, OFFICER, everything), Refusal::InvalidContent, "a scope needs a criterion");
    let request = request_scope(&world, BEN, of_room());
    world.ok(ANN, OFFICER, request);
    assert_eq!(world.refused(BEN, AUDITOR, access("2026-17", "mail of March")), Refusal::CaseUnknown, "pending");
    assert_eq!(world.refused(ANN, OFFICER, AccountAction::Approve(2)), Refusal::OwnAct);
    assert_eq!(world.refused(BEN, OPERATOR, AccountAction::Approve(2)), Refusal::OwnScope, "not by its auditor");
    assert_eq!(world.refused(CID, OFFICER, AccountAction::Approve(2)), Refusal::NotOperator);
    world.ok(OLGA, OPERATOR, AccountAction::Approve(2));

    world.ok(BEN, AUDITOR, access("2026-17", "mail of March"));
    let may = |person| may_access(&world.rows, person, "2026-17", "mail of March", world.now_us);
    assert_eq!((may(BEN), may(CID)), (Ok(Ok(())), Ok(Err(Refusal::CaseUnknown))));
    for (case, reason) in [("", "why"), ("2026-17", " ")] {
        assert_eq!(world.refused(BEN, AUDITOR, access(case, reason)), Refusal::LookUnexplained);
    }
    assert_eq!(world.refused(CID, AUDITOR, access("2026-17", "why")), Refusal::CaseUnknown);
    assert_eq!(
        world.refused(OLGA, AUDITOR, access("2026-17", "why")),
        Refusal::CaseUnknown,
        "the operator role does not grant reading"
    );
    let (case, reason, details) = ("2026-17".into(), "court".into(), String::new());
    let direct = audit(AuditAction::Export { case, reason, room: None, details, direct: true });
    assert_eq!(world.refused(BEN, AUDITOR, direct), Refusal::OutOfScope);

    let filter = RecordFilter { person: Some(BEN), ..RecordFilter::default() };
    let entries = listed(&world, ListKind::AuditEvents, &filter);
    let entry = AuditEvent::decode(&entries[0].clone().into()).expect("an audit event").entry;
    let content = entry.content().expect("the content is readable");
    assert_eq!((entries.len(), entry.header.kind), (1, Kind::AuditorRead));
    assert_eq!(
        AuditAction::from_content(Kind::AuditorRead, &content).map(audit),
        Ok(access("2026-17", "mail of March"))
    );
    assert_eq!(listed(&world, ListKind::Scopes, &RecordFilter { person: Some(CID), ..filter }).len(), 0);

    let Ok(scopes_now) = scopes(&world.rows, BEN, "2026-17", world.now_us, Grant::Reading);
    assert_eq!(scopes_now.len(), 1);
    world.now_us += 2 * HOUR_US;
    assert_eq!(world.refused(BEN, AUDITOR, access("2026-17", "late")), Refusal::ScopeEnded);
    let end = audit(AuditAction::EndScope { scope: SCOPE });
    world.ok(ANN, OFFICER, end.clone());
    assert_eq!(world.refused(ANN, OFFICER, end), Refusal::ScopeUnknown);
}

// Promise audits-are-scoped: An operator's or records officer's access by role is logged first.
#[test]
fn only_operators_and_officers_access_data_without_a_case() {
    let mut world = world_with_case();
    for (actor, rule) in [(OLGA, OPERATOR), (ANN, OFFICER)] {
        world.ok(actor, rule, access("", ""));
    }
    assert_eq!(world.refused(CID, OFFICER, access("", "")), Refusal::NotOfficer);
    assert_eq!(world.refused(OLGA, OPERATOR, access("", &"x".repeat(2_000))), Refusal::TextTooLong);
    assert_eq!(world.refused(OLGA, AUDITOR, access("", "why")), Refusal::LookUnexplained, "a scope needs a case");
    let filter = RecordFilter { kind: Some(Kind::AuditorRead), ..RecordFilter::default() };
    assert_eq!(listed(&world, ListKind::AuditEvents, &filter).len(), 2);
}

// Promise all-is-recorded.
#[test]
fn audit_events_list_approvals_and_rejections_by_case() {
    let mut world = world_with_case();
    let request = request_scope(&world, BEN, of_room());
    world.ok(ANN, OFFICER, request);
    world.ok(OLGA, OPERATOR, AccountAction::Approve(2));
    world.ok(ANN, OFFICER, audit(AuditAction::EndScope { scope: SCOPE }));
    let (case, reason) = ("2026-17".into(), "court order".into());
    world.ok(ANN, OFFICER, audit(AuditAction::PlaceHold { hold: HOLD, case, reason, extent: of_room() }));
    for settle in [AccountAction::Reject(3), AccountAction::Approve(4)] {
        world.ok(ANN, OFFICER, AccountAction::RequestApproval(ApprovalAction::LiftHold(HOLD)));
        world.ok(OLGA, OPERATOR, settle);
    }
    world.ok(ANN, OFFICER, audit(AuditAction::SetRetention { target: RetentionTarget::Everything, rule: Some(100) }));
    world.ok(OLGA, OPERATOR, AccountAction::Approve(5));

    let events = |case: &str| {
        let rows =
            listed(&world, ListKind::AuditEvents, &RecordFilter { case: case.into(), ..RecordFilter::default() });
        let event = |row: Vec<u8>| AuditEvent::decode(&row.into()).expect("an audit event");
        let summarize = |event: AuditEvent| (event.entry.header.kind, event.entry.header.actor, event.approval);
        rows.into_iter().map(event).map(summarize).collect::<Vec<_>>()
    };
    let (scope, lift) = (Some(ApprovalAction::GrantScope(SCOPE)), Some(ApprovalAction::LiftHold(HOLD)));
    let of_case = [
        (Kind::ActConfirmed, OLGA, lift),
        (Kind::ActAsked, ANN, lift),
        (Kind::ActRefused, OLGA, lift),
        (Kind::ActAsked, ANN, lift),
        (Kind::HoldPlaced, ANN, None),
        (Kind::ScopeEnded, ANN, None),
        (Kind::ActConfirmed, OLGA, scope),
        (Kind::ScopeAsked, ANN, None),
        (Kind::CaseSaved, ANN, None),
    ];
    assert_eq!(events("2026-17"), of_case);
    let less = ApprovalAction::ShortenRetention { target: RetentionTarget::Everything, rule: Some(100) };
    assert_eq!(events("")[..2], [(Kind::ActConfirmed, OLGA, Some(less)), (Kind::RetentionSet, ANN, None)]);
    assert_eq!(events("").len(), of_case.len() + 2, "appointing an officer is not an audit event");
}

// Promise audits-are-scoped.
#[test]
fn collections_are_visible_only_to_auditors_of_the_case() {
    let mut world = world_with_case();
    let save = |note: &str| {
        let (case, name, note) = ("2026-17".into(), "The offer".into(), note.into());
        audit(AuditAction::SaveCollection { case, name, note })
    };
    let collect = |name: &str, seqs: &[u64], remove: bool, tags: &[&str]| {
        let messages = seqs.iter().map(|seq| MessageAt { room: ROOM, seq: *seq }).collect();
        let (case, name, note) = ("2026-17".into(), name.into(), "says when".into());
        let tags = tags.iter().map(|tag| (*tag).to_owned()).collect();
        audit(AuditAction::Collect { case, name, messages, remove, note, tags })
    };
    assert_eq!(world.refused(ANN, AUDITOR, save("")), Refusal::CaseUnknown, "the officer role grants no scope");
    let request = request_scope(&world, BEN, of_room());
    world.ok(ANN, OFFICER, request);
    world.ok(OLGA, OPERATOR, AccountAction::Approve(2));
    assert_eq!(world.refused(BEN, AUDITOR, collect("The offer", &[3], false, &[])), Refusal::CollectionUnknown);
    world.ok(BEN, AUDITOR, save("for the court"));
    world.ok(BEN, AUDITOR, collect("The offer", &[9, 3, 9], false, &["price"]));
    world.ok(BEN, AUDITOR, save("for the judge"));
    assert_eq!(world.refused(BEN, AUDITOR, collect("The offer", &[3], false, &["a\nb"])), Refusal::InvalidContent);

    let id = CollectionId::derive("2026-17", "The offer");
    let Ok(Some(found)) = collection(&world.rows, id) else { panic!("the row is missing") };
    assert_eq!((found.messages, &*found.note, found.created_by), (2, "for the judge", BEN));
    let of = |person| RecordFilter { person: Some(person), ..RecordFilter::default() };
    assert_eq!([BEN, CID].map(|person| listed(&world, ListKind::Collections, &of(person)).len()), [1, 0]);
    let inside = RecordFilter { id: id.as_bytes().to_vec(), ..RecordFilter::default() };
    let messages = |world: &World| listed(world, ListKind::Collected, &inside);
    assert_eq!(
        messages(&world).iter().map(|row| Collected::decode(row).unwrap().tags).collect::<Vec<_>>(),
        [["price"]; 2]
    );
    let Ok((rows, _)) = list(&world.rows, ListKind::Collected, &inside, &[], 10);
    assert_eq!(MessageAt::from_key(&rows[0].0), Some(MessageAt { room: ROOM, seq: 3 }));
    world.ok(BEN, AUDITOR, collect("The offer", &[3, 4], true, &[]));
    assert_eq!(messages(&world).len(), 1);
    let filter = RecordFilter { kind: Some(Kind::Collected), ..RecordFilter::default() };
    assert_eq!(listed(&world, ListKind::AuditEvents, &filter).len(), 2);
}

// Promise two-person-rule: A single operator cannot take over the account of another operator, a records officer or an
// auditor by resetting its password.
#[test]
fn operator_cannot_self_approve_through_bot_or_password_reset() {
    let mut world = world_with_case();
    let (bot, create_bot) = bot_of(OLGA);
    world.ok(OLGA, RuleId::PeopleKeepAccounts, create_bot);
    let own = request_scope(&world, bot, of_room());
    assert_eq!(world.refused(OLGA, OPERATOR, own), Refusal::OwnScope);
    world.ok(OLGA, OPERATOR, AccountAction::RequestApproval(ApprovalAction::SetOfficer { person: bot, officer: true }));
    world.ok(BEN, OPERATOR, AccountAction::Approve(2));
    let request = request_scope(&world, BEN, of_room());
    world.ok(OLGA, OPERATOR, request);
    assert_eq!(world.refused(bot, OFFICER, AccountAction::Approve(3)), Refusal::OwnAct);

    let password = reset(&world, [5; 32], ANN);
    assert_eq!(world.refused(OLGA, OPERATOR, password), Refusal::IsOperator);
}

/// Returns the action by which Olga creates a password reset link for `guest`.
fn reset(world: &World, secret: [u8; 32], guest: PersonId) -> AccountAction {
    let mut attributes =
        Attributes::default().with(Attribute::SecretHash, secret).with(Attribute::Guest, guest.as_bytes());
    attributes.set_number(Attribute::ExpiresS, Some(world.now_us / 1_000_000 + 3_600));
    let (id, kind) = (id_of_hash(&secret), CredentialKind::Invitation);
    AccountAction::MakeCredential { id, kind, person: OLGA, attributes, data: "".into() }
}

// Promise two-person-rule.
#[test]
fn operator_cannot_reset_an_auditors_password() {
    let mut world = world_with_case();
    let (bot, create_bot) = bot_of(BEN);
    world.ok(BEN, RuleId::PeopleKeepAccounts, create_bot);
    let before = reset(&world, [5; 32], BEN);
    world.ok(OLGA, OPERATOR, before);
    let request = request_scope(&world, BEN, of_room());
    world.ok(ANN, OFFICER, request);
    let accept = |secret: [u8; 32]| AccountAction::AcceptInvitation {
        invitation: id_of_hash(&secret),
        person: PersonId::from_bytes([0xee; 16]),
        attributes: Attributes::default(),
        data: "phc".into(),
    };
    let enter = RuleId::InvitedEnter;
    for confirmed in [false, true] {
        if confirmed {
            world.ok(OLGA, OPERATOR, AccountAction::Approve(2));
        }
        for guest in [BEN, bot] {
            let password = reset(&world, [6; 32], guest);
            assert_eq!(world.refused(OLGA, OPERATOR, password), Refusal::IsOperator);
        }
        assert_eq!(world.refused(BEN, enter, accept([5; 32])), Refusal::IsOperator, "the scope is newer");
    }
    let others = reset(&world, [7; 32], CID);
    world.ok(OLGA, OPERATOR, others);
    // Once Ben's scope has ended, the password reset succeeds.
    world.ok(ANN, OFFICER, audit(AuditAction::EndScope { scope: SCOPE }));
    world.ok(BEN, enter, accept([5; 32]));
}

#[test]
fn closing_a_case_permanently_ends_its_scopes() {
    let mut world = world_with_case();
    let request = request_scope(&world, BEN, of_room());
    world.ok(ANN, OFFICER, request);
    world.ok(OLGA, OPERATOR, AccountAction::Approve(2));
    world.ok(ANN, OFFICER, case(true));
    assert_eq!(world.refused(BEN, AUDITOR, access("2026-17", "why")), Refusal::CaseUnknown);
    world.ok(ANN, OFFICER, case(false));
    assert_eq!(
        world.refused(BEN, AUDITOR, access("2026-17", "why")),
        Refusal::ScopeEnded,
        "the scope ended with the case"
    );
    let Ok(Some(found)) = case_of(&world.rows, "2026-17") else { panic!("the row is missing") };
    assert_eq!((found.people, found.closed_us), (vec![BEN], 0));
}

#[test]
fn hold_applies_immediately_but_lifting_needs_approval() {
    let mut world = world_with_case();
    let place = |hold, extent| {
        audit(AuditAction::PlaceHold { hold, case: "2026-17".into(), reason: "court order".into(), extent })
    };
    let words = Extent { words: vec!["Merger".into()], ..of_room() };
    world.ok(ANN, OFFICER, place(HOLD, words));
    let groups = Extent { groups: vec![crate::base::ids::GroupId::default()], ..Extent::default() };
    assert_eq!(world.refused(ANN, OFFICER, place(HoldId::default(), groups)), Refusal::InvalidContent);
    let Ok((revision, held)) = holds(&world.rows);
    assert_eq!((revision, held.len()), (1, 1));
    assert!(held[0].has_word("the MERGER is on") && !held[0].has_word("lunch"));
    world.ok(ANN, OFFICER, AccountAction::RequestApproval(ApprovalAction::LiftHold(HOLD)));
    assert_eq!(world.refused(ANN, OFFICER, AccountAction::Approve(2)), Refusal::OwnAct);
    world.ok(OLGA, OPERATOR, AccountAction::Approve(2));
    let Ok((revision, held)) = holds(&world.rows);
    assert_eq!((revision, held.len()), (2, 0));
    let lift = AccountAction::RequestApproval(ApprovalAction::LiftHold(HOLD));
    assert_eq!(world.refused(ANN, OFFICER, lift), Refusal::HoldUnknown);
}

#[test]
fn shortening_retention_needs_approval_but_extending_does_not() {
    let mut world = world_with_case();
    let set = |rule| audit(AuditAction::SetRetention { target: RetentionTarget::Everything, rule });
    let rules = |world: &World| retention(&world.rows).unwrap_or_default();
    world.ok(ANN, OFFICER, set(Some(100)));
    assert_eq!(rules(&world), [], "shortening the default needs approval");
    world.ok(OLGA, OPERATOR, AccountAction::Approve(2));
    assert_eq!(rules(&world), [(RetentionTarget::Everything, 100)]);
    world.ok(ANN, OFFICER, set(Some(200)));
    assert_eq!(rules(&world), [(RetentionTarget::Everything, 200)], "applies immediately");
    world.ok(ANN, OFFICER, set(Some(150)));
    assert_eq!(rules(&world), [(RetentionTarget::Everything, 200)]);
    world.ok(OLGA, OPERATOR, AccountAction::Reject(3));
    world.ok(ANN, OFFICER, set(Some(0)));
    assert_eq!(rules(&world), [(RetentionTarget::Everything, 0)]);
    let room = audit(AuditAction::SetRetention { target: RetentionTarget::Room(ROOM), rule: Some(0) });
    world.ok(ANN, OFFICER, room);
    let rows = listed(&world, ListKind::Retention, &RecordFilter::default());
    assert_eq!(rows.len(), 2);
}

#[test]
fn accepting_current_notice_also_covers_the_users_bots() {
    let mut world = world_with_case();
    let publish = |text: &str, address: &str| {
        audit(AuditAction::PublishNotice { text: text.into(), address: address.into(), programs_until_us: 0 })
    };
    let accept = |version| audit(AuditAction::AcceptNotice { version });
    let accepted =
        |world: &World, id| identity::read::person(&world.rows, id).map(|found| found.map(|found| found.notice));
    assert_eq!(world.refused(BEN, RuleId::PeopleAccept, accept(0)), Refusal::NoticeChanged, "there is none");
    for bad in ["", "javascript:alert(1)", "https://a b"] {
        assert_eq!(world.refused(ANN, OFFICER, publish("recorded", bad)), Refusal::InvalidContent, "{bad}");
    }
    world.ok(ANN, OFFICER, publish("Chats are recorded.", "https://chat.example.com"));
    world.ok(BEN, RuleId::PeopleAccept, accept(1));
    let (bot, create_bot) = bot_of(BEN);
    world.ok(BEN, RuleId::PeopleKeepAccounts, create_bot);
    assert_eq!([BEN, CID, bot].map(|id| accepted(&world, id)), [Ok(Some(1)), Ok(Some(0)), Ok(Some(1))]);
    world.ok(ANN, OFFICER, publish("All chats are recorded.", "https://chat.example.com"));
    assert_eq!(world.meta.view().notice.as_ref().map(|notice| notice.version), Some(2));
    assert_eq!(world.refused(CID, RuleId::PeopleAccept, accept(1)), Refusal::NoticeChanged);
    assert_eq!(listed(&world, ListKind::Notices, &RecordFilter::default()).len(), 2);
    assert_eq!(listed(&world, ListKind::Acceptances, &RecordFilter::default()).len(), 2, "Ben and the publisher");
}

#[test]
fn audit_actions_and_rows_round_trip() {
    for action in AuditAction::EXAMPLES {
        let action = audit(action.clone());
        assert_eq!(AccountAction::from_content(action.kind(), &action.content()), Ok(action));
    }
    let scope = Scope { extent: Extent { words: vec!["x".into()], ..of_room() }, ..Scope::default() };
    assert_eq!(Scope::decode(&scope.encode()), Ok(scope.clone()));
    assert!(Hold::decode(&scope.encode()).is_err());
}

// Promise holds-preserve: Erasing content before its minimum retention ends needs approval, or is impossible.
#[test]
fn erasure_before_minimum_retention_needs_approval() {
    let mut world = world_with_case();
    let minimum = |seconds: Option<u64>, strict| {
        let minimum = seconds.map(|seconds| MinRetention { seconds, strict });
        audit(AuditAction::SetMinRetention { target: RetentionTarget::Room(ROOM), minimum })
    };
    let rules = |world: &World| min_retention_rules(&world.rows).unwrap_or_default();
    let rule = |seconds, strict| vec![(RetentionTarget::Room(ROOM), MinRetention { seconds, strict })];
    let everything =
        AuditAction::SetMinRetention { target: RetentionTarget::Everything, minimum: Some(MinRetention::default()) };
    assert_eq!(world.refused(ANN, OFFICER, audit(everything)), Refusal::InvalidAction);
    let revision = holds_revision(&world.rows);
    world.ok(ANN, OFFICER, minimum(Some(100), false));
    assert_eq!(rules(&world), rule(100, false), "applies immediately");
    assert_ne!(holds_revision(&world.rows), revision, "earlier erasure decisions are invalidated");
    world.ok(ANN, OFFICER, minimum(None, false));
    assert_eq!(rules(&world), rule(100, false));
    world.ok(OLGA, OPERATOR, AccountAction::Approve(2));
    assert_eq!(rules(&world), []);
    world.ok(ANN, OFFICER, minimum(Some(100), true));
    assert_eq!(rules(&world), [], "a strict rule needs approval");
    world.ok(OLGA, OPERATOR, AccountAction::Approve(3));
    for less in [minimum(None, false), minimum(Some(200), false), minimum(Some(99), true)] {
        assert_eq!(world.refused(ANN, OFFICER, less), Refusal::KeptByLaw);
    }
    assert_eq!(rules(&world), rule(100, true));

    let request = || {
        let (case, ground, details) = (String::new(), "GDPR 17".to_owned(), "3,4".to_owned());
        audit(AuditAction::RequestErasure { case, ground, room: ROOM, person: None, details })
    };
    let cutoff_us = |world: &World, details| early_erasure_cutoff_us(&world.rows, ROOM, None, details);
    world.ok(ANN, OFFICER, request());
    let requested_us = world.now_us;
    world.ok(ANN, OFFICER, request());
    assert_eq!(world.refused(ANN, OFFICER, AccountAction::Approve(4)), Refusal::OwnAct);
    assert_eq!(cutoff_us(&world, "3,4"), Ok(0));
    world.ok(OLGA, OPERATOR, AccountAction::Approve(4));
    assert_eq!((cutoff_us(&world, "3,4"), cutoff_us(&world, "3,5")), (Ok(requested_us), Ok(0)));
    assert_eq!(world.refused(OLGA, OPERATOR, AccountAction::Approve(5)), Refusal::ActUnknown, "no duplicate request");
}

// Promise holds-preserve.
#[test]
fn group_minimum_retention_still_applies_after_member_leaves() {
    let mut world = world_with_case();
    let group = GroupId::from_bytes([0x77; 16]);
    let attributes = Attributes::default().with(Attribute::Name, "Traders");
    world.ok(OLGA, OPERATOR, AccountAction::MakeGroup { group, attributes });
    let change = |add, remove| AccountAction::ChangeMembers { group, add, remove };
    world.ok(OLGA, OPERATOR, change(vec![BEN, CID], vec![]));
    world.ok(OLGA, OPERATOR, change(vec![], vec![CID]));
    let minimum = MinRetention { seconds: 100, strict: false };
    world.ok(
        ANN,
        OFFICER,
        audit(AuditAction::SetMinRetention { target: RetentionTarget::Group(group), minimum: Some(minimum) }),
    );
    world.ok(OLGA, OPERATOR, change(vec![], vec![BEN]));
    assert_eq!(left_group(&world.rows, BEN), Ok(Some(LeftGroup { until_us: world.now_us, minimum })));
    assert_eq!(left_group(&world.rows, CID), Ok(None), "there was no rule then");
}
