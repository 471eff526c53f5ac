//! Golden files with the bytes of every format. A failure here means that old data can no longer be read: raise the
//! format's version and keep the old reader, instead of changing the file.

// Promise rolling-upgrades: Formats on disk and on the wire are fixed.

use std::fmt::Write;
use std::path::Path;

use super::first_level_meta::every_meta_action;
use crate::audit_log::record::{Header, RefusedCount};
use crate::base::ids::{ClusterId, GroupId, PersonId, RequestId, RoomId, ShardId};
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::crypto::envelope::{Envelope, Salt};
use crate::meta::compliance::approvals::ApprovalAction;
use crate::meta::compliance::policy::{Policy, PolicyAction, PolicySpec};
use crate::meta::identity::{AccountAction, Attribute, Attributes, CredentialKind, NotesKind, id_of_hash, password_id};
use crate::meta::{Meta, MetaAction, MetaBatch, MetaCommand, MetaOutcome, NodeInfo};
use crate::model::content::Content;
use crate::model::room::{Notify, Role, Visibility};
use crate::proposal::batch::Batch;
use crate::proposal::command::{Action, Command};
use crate::proposal::outcome::Outcome;
use crate::rules::rule_id::RuleId;
use crate::store::rows::MemRows;
use crate::testkit::{ANN, BOB, CID, ROOM, SHARD, World, command, named};

/// Asserts that the golden file consists of `lines`, each as `name hex`. With `HANSARD_BLESS=1`, writes the file
/// instead.
pub(crate) fn golden(file: &str, lines: &[(String, Vec<u8>)]) {
    let mut text = String::new();
    for (name, bytes) in lines {
        let hex: String = bytes.iter().map(|b| format!("{b:02x}")).collect();
        writeln!(text, "{name} {hex}").expect("writing to a String cannot fail");
    }
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/golden").join(file);
    if std::env::var_os("HANSARD_BLESS").is_some() {
        std::fs::write(&path, &text).expect("the golden file can be written");
    }
    let expected = std::fs::read_to_string(&path).unwrap_or_default();
    assert!(text == expected, "{} does not match:\n{text}", path.display());
}

fn every_action() -> Vec<(Action, Content)> {
    let none = Content::default;
    let direct = RoomId::from_bytes([0x11; 16]);
    vec![
        (Action::CreateRoom { room: ROOM, visibility: Visibility::Public, peer: None }, named("room")),
        (Action::CreateRoom { room: direct, visibility: Visibility::Direct, peer: Some(BOB) }, none()),
        (Action::SendMessage { room: ROOM }, Content::text("hello")),
        (Action::EditMessage { room: ROOM, target: 2 }, Content::text("hallo")),
        (Action::Invite { room: ROOM, person: BOB, role: Role::Member }, none()),
        (Action::SetRole { room: ROOM, person: BOB, role: Role::Guest }, none()),
        (Action::Remove { room: ROOM, person: BOB }, Content { reason: Some("why".into()), ..none() }),
        (Action::RedactMessage { room: ROOM, target: 2 }, none()),
        (Action::SetTopic { room: ROOM }, Content { topic: Some("topic".into()), ..none() }),
        (Action::MarkRead { room: ROOM, seq: 3 }, none()),
        (Action::Join { room: ROOM }, none()),
        (Action::Leave { room: ROOM }, none()),
        (Action::Claim { method: 7 }, named("room")),
        (Action::Refused { room: Some(ROOM), reason: 3, count: 300, first_us: 1, last_us: 2 }, none()),
    ]
}

pub(crate) fn rows_of(rows: &MemRows) -> Vec<(String, Vec<u8>)> {
    rows.iter()
        .map(|(table, key, value)| {
            let key: String = key.iter().map(|b| format!("{b:02x}")).collect();
            (format!("{table:?} {key}"), value.to_vec())
        })
        .collect()
}

#[test]
fn level_1_commands_and_rows_match_golden_files() {
    let mut lines = Vec::new();
    let mut world = World::empty();
    for (n, (action, content)) in (1..).zip(every_action()) {
        let actor = if matches!(action, Action::Join { .. } | Action::Leave { .. }) { CID } else { ANN };
        let commands = vec![command(n, actor, action, &content)];
        lines.push((format!("{:?}", action.number()), Batch { commands: commands.clone() }.encode().to_vec()));
        let outcome = world.apply(commands)[0];
        assert!(matches!(outcome, Outcome::Committed { .. }), "{action:?}: {outcome:?}");
    }
    let direct = RoomId::from_bytes([0x11; 16]);
    let together = [(50, ROOM), (51, direct), (52, ROOM)];
    let send = |(n, room)| command(n, ANN, Action::SendMessage { room }, &Content::text("together"));
    world.apply(together.map(send).to_vec());
    let burst = [(60, ROOM), (61, ROOM), (62, direct)].map(send).map(|command| Command { stamp_us: 7, ..command });
    lines.push(("burst".into(), Batch { commands: burst.to_vec() }.encode().to_vec()));
    let mut encrypted = command(99, ANN, Action::SendMessage { room: ROOM }, &Content::default());
    encrypted.content =
        Envelope { scheme: 1, key_id: Some([3; 16]), nonce: vec![4; 12].into(), bytes: vec![5; 20].into() };
    lines.push(("sealed".into(), Batch { commands: vec![encrypted] }.encode().to_vec()));
    golden("batch.hex", &lines);
    golden("rows.hex", &rows_of(&world.rows));
    golden("root.hex", &[("root".into(), world.shard.record_root().to_vec())]);
}

/// Covers workers' cursors, and entries in the form that workers receive.
#[test]
fn cursors_and_worker_feed_match_golden_files() {
    let mut world = World::with_room(Visibility::Private);
    assert_eq!(world.say(ANN, "hello"), Ok(2));
    let worker = PersonId::of_worker("export");
    let actions = [Action::MoveCursor { of: SHARD, index: 1 }, Action::MoveCursor { of: ShardId::META, index: 5 }];
    let mut lines = Vec::new();
    for (n, action) in (70..).zip(actions.into_iter().chain([Action::EndCursor { of: ShardId::META }])) {
        let commands = vec![Command { level: 2, ..command(n, worker, action, &named("export")) }];
        lines.push((format!("{:?}", action.number()), Batch { commands: commands.clone() }.encode().to_vec()));
        assert!(matches!(world.apply(commands)[0], Outcome::Committed { .. }), "{action:?}");
    }
    lines.extend(rows_of(&world.rows).into_iter().filter(|(name, _)| name.starts_with("Cursor")));
    let Ok(entries) = crate::lookup::record::record(&world.rows, SHARD, 0, 100, 1 << 20);
    let entries: Vec<_> = entries.iter().map(|entry| (format!("{}", entry.header.index), entry.encode())).collect();
    golden("cursor.hex", &lines);
    golden("record_feed.hex", &entries);
}

#[test]
fn level_2_commands_and_rows_match_golden_files() {
    let mut world = World::with_room(Visibility::Private);
    assert_eq!(world.say(ANN, "hello"), Ok(2));
    let (none, direct) = (Content::default, RoomId::from_bytes([0x11; 16]));
    let reaction = Content { reaction: Some("+1".into()), ..none() };
    let actions = [
        (PersonId::SYSTEM, Action::RaiseLevel { level: 2 }, Content::default()),
        (ANN, Action::React { room: ROOM, target: 2 }, reaction.clone()),
        (ANN, Action::Unreact { room: ROOM, target: 2 }, reaction.clone()),
        (ANN, Action::React { room: ROOM, target: 2 }, reaction),
        (ANN, Action::CreateRoom { room: direct, visibility: Visibility::Direct, peer: Some(BOB) }, none()),
        (BOB, Action::Leave { room: direct }, none()),
        (ANN, Action::Invite { room: ROOM, person: CID, role: Role::Member }, none()),
        (CID, Action::Leave { room: ROOM }, none()),
        (ANN, Action::Invite { room: ROOM, person: CID, role: Role::Guest }, none()),
        (CID, Action::NameOwner { room: ROOM, person: ANN }, Content { reason: Some("why".into()), ..none() }),
        (CID, Action::Close { room: ROOM }, none()),
    ];
    let mut lines = Vec::new();
    for (n, (actor, action, content)) in (70..).zip(actions) {
        let commands = vec![Command { level: 2, ..command(n, actor, action, &content) }];
        lines.push((format!("{:?}", action.number()), Batch { commands: commands.clone() }.encode().to_vec()));
        assert!(matches!(world.apply(commands)[0], Outcome::Committed { .. }), "{action:?}");
    }
    golden("level2_batch.hex", &lines);
    golden("level2_rows.hex", &rows_of(&world.rows));
}

/// Covers threads, mentions, pins and notification settings.
#[test]
fn level_2_messaging_formats_match_golden_files() {
    let mut world = World::with_bob(Role::Member);
    assert_eq!(world.say(ANN, "hello"), Ok(3));
    let none = Content::default;
    let hey = Content {
        mentions: Some(BOB.to_string()),
        groups: Some("7".repeat(32)),
        all: Some(String::new()),
        automatic: Some(String::new()),
        ..Content::text("hey")
    };
    let actions = [
        (Action::Reply { room: ROOM, target: 3 }, hey, vec![BOB, PersonId::SYSTEM]),
        (Action::Reply { room: ROOM, target: 4 }, Content::text("gone"), vec![]),
        (Action::RedactMessage { room: ROOM, target: 5 }, none(), vec![]),
        (Action::Pin { room: ROOM, target: 3 }, none(), vec![]),
        (Action::Unpin { room: ROOM, target: 3 }, none(), vec![]),
        (Action::Pin { room: ROOM, target: 4 }, none(), vec![]),
        (Action::SetNotify { room: ROOM, notify: Some(Notify::Mentions) }, none(), vec![]),
    ];
    let mut lines = Vec::new();
    for (n, (action, content, mentioned)) in (70..).zip(actions) {
        let commands = vec![Command { level: 2, mentioned, ..command(n, ANN, action, &content) }];
        let batch = Batch { commands: commands.clone() };
        assert_eq!(Batch::decode(&batch.encode()).as_ref(), Ok(&batch));
        lines.push((format!("{:?}", action.number()), batch.encode().to_vec()));
        assert!(matches!(world.apply(commands)[0], Outcome::Committed { .. }), "{action:?}");
    }
    golden("level2_talk_batch.hex", &lines);
    golden("level2_talk_rows.hex", &rows_of(&world.rows));
}

#[test]
fn level_2_bootstrap_matches_golden_file() {
    let mut rows = MemRows::default();
    let Ok(mut meta) = Meta::load(&rows);
    let bootstrap = every_meta_action().swap_remove(0);
    let (request, salt) = (RequestId::from_bytes([1; 16]), Salt([1; 32]));
    let command = MetaCommand { request, actor: CID, stamp_us: 9, level: 2, rule: 18, salt, action: bootstrap };
    assert_eq!(MetaCommand::decode(&command.encode()).as_ref(), Ok(&command));
    let batch = MetaBatch { commands: vec![command] };
    assert_eq!(MetaBatch::decode(&batch.encode()).as_ref(), Ok(&batch));
    let Ok(applied) = meta.apply(&rows, &[&batch]);
    rows.commit(&applied.changes);
    let Ok(again) = Meta::load(&rows);
    assert_eq!((again.view(), again.view().level(), again.view().raised_us), (meta.view(), 2, 9));
    let cluster = rows_of(&rows).into_iter().filter(|(name, _)| name.starts_with("Cluster"));
    golden(
        "level2_meta.hex",
        &[("batch".into(), batch.encode().to_vec())].into_iter().chain(cluster).collect::<Vec<_>>(),
    );
}

#[test]
fn restore_formats_match_golden_file() {
    let mut world = World::with_room(Visibility::Private);
    let statement = include_str!("../../tests/golden/restored.txt").to_owned();
    let reason = Content { reason: Some(statement.clone()), ..Content::default() };
    let mut lines = Vec::new();
    let resume = (Action::Resume { room: ROOM, kept: 1, seq: 1_000_000 }, Content::default());
    for (n, (action, content)) in (70..).zip([(Action::Restore {}, reason), resume]) {
        let commands = vec![Command { level: 2, ..command(n, PersonId::SYSTEM, action, &content) }];
        lines.push((format!("{:?}", action.number()), Batch { commands: commands.clone() }.encode().to_vec()));
        assert!(matches!(world.apply(commands)[0], Outcome::Committed { .. }), "{action:?}");
    }
    lines.extend(rows_of(&world.rows).into_iter().filter(|(name, _)| !name.starts_with("Dedup")));
    let mut rows = MemRows::default();
    let Ok(mut meta) = Meta::load(&rows);
    let node = NodeInfo { id: 9, name: "node1".into(), site: "boston".into(), address: "h9:1".into() };
    let restore = MetaAction::Restore { cluster: ClusterId::from_bytes([9; 16]), node, statement };
    for (n, action) in (1..).zip([every_meta_action().swap_remove(0), restore]) {
        let (request, salt) = (RequestId::from_bytes([n; 16]), Salt([n; 32]));
        let command = MetaCommand { request, actor: PersonId::SYSTEM, stamp_us: 9, level: 2, rule: 47, salt, action };
        let batch = MetaBatch { commands: vec![command] };
        lines.push((format!("meta {n}"), batch.encode().to_vec()));
        let Ok(applied) = meta.apply(&rows, &[&batch]);
        rows.commit(&applied.changes);
    }
    lines.extend(rows_of(&rows).into_iter().filter(|(name, _)| name.starts_with("Cluster")));
    golden("restored.hex", &lines);
}

/// The numbers of the refusals that are in the golden file of their feature, instead of `outcome.hex`.
pub(super) const SHARD_REFUSALS: std::ops::RangeInclusive<u16> = 144..=148;
pub(super) const LAYOUT_REFUSALS: std::ops::RangeInclusive<u16> = 149..=152;
pub(super) const LOST_SHARD_REFUSALS: std::ops::RangeInclusive<u16> = 249..=250;
pub(crate) const HOOK_REFUSALS: std::ops::RangeInclusive<u16> = 210..=215;
pub(crate) const DRAFT_REFUSALS: std::ops::RangeInclusive<u16> = 230..=232;
pub(super) const IMPORT_REFUSALS: std::ops::RangeInclusive<u16> = 233..=244;
pub(crate) const GUEST_REFUSALS: std::ops::RangeInclusive<u16> = 251..=255;
pub(super) const ARCHIVE_REFUSALS: std::ops::RangeInclusive<u16> = 261..=261;

/// Returns the encoding of the refusals whose numbers `selects` accepts.
pub(crate) fn refusal_lines(selects: impl Fn(u16) -> bool) -> Vec<(String, Vec<u8>)> {
    let refusals = Refusal::ALL.iter().filter(|r| selects(r.number()));
    refusals.map(|r| (r.reason().to_owned(), Outcome::Refused(*r).encode())).collect()
}

#[test]
fn outcomes_match_golden_file() {
    let elsewhere = [
        SHARD_REFUSALS,
        LOST_SHARD_REFUSALS,
        LAYOUT_REFUSALS,
        HOOK_REFUSALS,
        DRAFT_REFUSALS,
        IMPORT_REFUSALS,
        GUEST_REFUSALS,
        ARCHIVE_REFUSALS,
    ];
    let mut lines = refusal_lines(|number| elsewhere.iter().all(|numbers| !numbers.contains(&number)));
    for repeated in [false, true] {
        let outcome = Outcome::Committed { seq: 300, time_us: 1_700_000_000_000_000, repeated };
        lines.push((format!("committed repeated={repeated}"), outcome.encode()));
    }
    golden("outcome.hex", &lines);
}

#[test]
fn headers_match_golden_file() {
    let request = RequestId::from_bytes([2; 16]);
    let plain = Header::new(SHARD, 1, 2, Kind::Claimed, ANN, request);
    let full = Header {
        level: 1,
        rule: 2,
        room: Some(ROOM),
        seq: Some(3),
        person: Some(BOB),
        target: Some(4),
        role: Some(Role::Guest),
        visibility: Some(Visibility::Direct),
        refused: Some(RefusedCount { action: 2, reason: 5, count: 6, first_us: 7, last_us: 8 }),
        node: Some(9),
        subject_shard: Some(ShardId::META),
        epoch: Some(10),
        ..plain
    };
    for header in [plain, full] {
        assert_eq!(Header::decode(&header.encode()), Ok(header));
    }
    golden("header.hex", &[("plain".into(), plain.encode()), ("full".into(), full.encode())]);
}

#[test]
fn level_3_formats_match_golden_file() {
    let mut world = World::with_room(Visibility::Public);
    let join = command(70, BOB, Action::Join { room: ROOM }, &Content::default());
    let join = vec![Command { level: 3, rule: RuleId::SeenFromNow.number(), policy: 1, ..join }];
    let mut lines = vec![("joined".to_owned(), Batch { commands: join.clone() }.encode().to_vec())];
    assert!(matches!(world.apply(join)[0], Outcome::Committed { .. }));
    lines.extend(rows_of(&world.rows).into_iter().filter(|(name, _)| name.starts_with("Member")));
    let (mut rows, group) = (MemRows::default(), GroupId::from_bytes([6; 16]));
    let Ok(mut meta) = Meta::load(&rows);
    let email = Attributes::default().with(Attribute::Email, "ann@example.com");
    let accounts = [
        AccountAction::MakeAccount { person: ANN, issuer: "i".into(), subject: "ann".into(), attributes: email },
        AccountAction::MakeGroup { group, attributes: Attributes::default().with(Attribute::Name, "Support") },
        AccountAction::ChangeMembers { group, add: vec![ANN], remove: vec![] },
        AccountAction::RequestApproval(ApprovalAction::ResetPassword(ANN)),
        AccountAction::MailReset { approval: 1, hash: [2; 32] },
    ];
    let policy = Policy::new(PolicySpec::default()).expect("a policy");
    let rules = [
        MetaAction::Policy(PolicyAction::AllowInRoom {
            person: ANN,
            room: ROOM,
            until_us: 0,
            request: 0,
            with_history: false,
        }),
        MetaAction::Policy(PolicyAction::Propose(Box::new(policy))),
        MetaAction::Account(AccountAction::Approve(2)),
    ];
    let bootstrap = every_meta_action().swap_remove(0);
    let actions = [bootstrap].into_iter().chain(accounts.map(MetaAction::Account)).chain(rules);
    for (n, action) in (1u8..).zip(actions) {
        let name = format!("{:?}", action.kind());
        let actor = if action.kind() == Kind::ActConfirmed { BOB } else { PersonId::SYSTEM };
        let (request, salt, week_us) = (RequestId::from_bytes([n; 16]), Salt([n; 32]), 7 * 24 * 3_600 * 1_000_000);
        let stamp_us = 1_700_000_000_000_000 + i64::from(n) * week_us;
        let rule = RuleId::OperatorsOperate.number();
        let batch =
            MetaBatch { commands: vec![MetaCommand { request, actor, stamp_us, level: 3, rule, salt, action }] };
        assert_eq!(MetaBatch::decode(&batch.encode()).as_ref(), Ok(&batch));
        let Ok(applied) = meta.apply(&rows, &[&batch]);
        rows.commit(&applied.changes);
        assert!(matches!(applied.outcomes[0], MetaOutcome::Committed { .. }), "{name}: {:?}", applied.outcomes);
        lines.push((name, batch.encode().to_vec()));
    }
    let ours = ["Act", "Book", "Contact", "GroupMember", "Credential"];
    lines.extend(rows_of(&rows).into_iter().filter(|(name, _)| ours.iter().any(|table| name.starts_with(table))));
    golden("level3.hex", &lines);
}

fn every_account_action() -> Vec<AccountAction> {
    let secret = |number: u8, operator: bool| {
        let mut attributes = Attributes::default().with(Attribute::SecretHash, [number; 32]);
        attributes.set_number(Attribute::ExpiresS, Some(1_701_000_000));
        attributes.set_flag(Attribute::Operator, operator);
        (id_of_hash(&[number; 32]), attributes)
    };
    let make = |kind, person, (id, attributes)| AccountAction::MakeCredential {
        id,
        kind,
        person,
        attributes,
        data: "".into(),
    };
    let named = |name: &str| Attributes::default().with(Attribute::Name, name);
    let (group, olga) = (GroupId::from_bytes([6; 16]), PersonId::from_bytes([7; 16]));
    let of = |subject: &str| ("https://id".to_owned(), subject.to_owned());
    let (issuer, subject) = of("ann");
    let (linked, other) = of("ann-2");
    vec![
        AccountAction::MakeAccount {
            person: ANN,
            issuer,
            subject,
            attributes: named("Ann").with(Attribute::UserName, "ann"),
        },
        AccountAction::ChangeAccount {
            person: ANN,
            revision: 1,
            changes: Attributes::default().with(Attribute::Title, "Boss"),
        },
        AccountAction::LinkSubject { person: ANN, issuer: linked, subject: other },
        AccountAction::SaveNotes { person: ANN, kind: NotesKind::Settings, revision: 0, text: "{}".into() },
        make(CredentialKind::Token, ANN, secret(2, false)),
        AccountAction::UseCredential(id_of_hash(&[2; 32])),
        AccountAction::MakeCredential {
            id: password_id(ANN),
            kind: CredentialKind::Password,
            person: ANN,
            attributes: Attributes::default(),
            data: "$argon2id$".into(),
        },
        make(CredentialKind::Invitation, PersonId::SYSTEM, secret(3, true)),
        AccountAction::AcceptInvitation {
            invitation: id_of_hash(&[3; 32]),
            person: olga,
            attributes: named("Olga").with(Attribute::UserName, "olga"),
            data: "".into(),
        },
        AccountAction::MakeGroup { group, attributes: named("Support") },
        AccountAction::ChangeGroup { group, revision: 1, changes: named("Help") },
        AccountAction::ChangeMembers { group, add: vec![ANN, olga], remove: vec![] },
        AccountAction::RequestApproval(ApprovalAction::SetOperator { person: ANN, operator: true }),
        AccountAction::Approve(1),
        AccountAction::RequestApproval(ApprovalAction::SetOperator { person: olga, operator: false }),
        AccountAction::Reject(2),
    ]
}

#[test]
fn account_commands_and_rows_match_golden_files() {
    let mut rows = MemRows::default();
    let Ok(mut meta) = Meta::load(&rows);
    let bootstrap = every_meta_action().swap_remove(0);
    let accounts = every_account_action().into_iter().map(MetaAction::Account);
    let mut lines = Vec::new();
    for (n, action) in (1u8..).zip([bootstrap].into_iter().chain(accounts)) {
        let name = format!("{:?}", action.kind());
        // A second operator approves or rejects requests. The system actor does everything else.
        let actor = if matches!(action.kind(), Kind::ActConfirmed | Kind::ActRefused) { BOB } else { PersonId::SYSTEM };
        let command = MetaCommand {
            request: RequestId::from_bytes([n; 16]),
            actor,
            stamp_us: 1_700_000_000_000_000 + i64::from(n),
            level: 2,
            rule: 18,
            salt: Salt([n; 32]),
            action,
        };
        let batch = MetaBatch { commands: vec![command] };
        assert_eq!(MetaBatch::decode(&batch.encode()).as_ref(), Ok(&batch));
        let Ok(applied) = meta.apply(&rows, &[&batch]);
        rows.commit(&applied.changes);
        assert!(matches!(applied.outcomes[0], MetaOutcome::Committed { .. }), "{name}: {:?}", applied.outcomes);
        lines.push((name, batch.encode().to_vec()));
    }
    golden("level2_accounts.hex", &lines[1..]);
    let others = ["Slot", "Node", "Shard", "Cluster", "Dedup", "Leaves"];
    let ours = rows_of(&rows).into_iter().filter(|(name, _)| !others.iter().any(|other| name.starts_with(other)));
    golden("level2_account_rows.hex", &ours.collect::<Vec<_>>());
}
