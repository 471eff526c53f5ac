//! The golden files of the formats that the third feature level added: see `golden`.

// Promise rolling-upgrades.

use super::golden::{golden, rows_of};
use crate::base::ids::{ClusterId, GroupId, PersonId, RequestId, ShardId};
use crate::base::refusal::Refusal;
use crate::crypto::envelope::Salt;
use crate::meta::compliance::approvals::ApprovalAction;
use crate::meta::compliance::audit::{AuditAction, MinRetention, RetentionTarget, TrustedTime};
use crate::meta::identity::{AccountAction, Attribute, Attributes};
use crate::meta::{Meta, MetaAction, MetaBatch, MetaCommand, MetaOutcome, NodeInfo, Order, Shift};
use crate::model::content::Content;
use crate::model::room::{Notify, Visibility};
use crate::proposal::batch::Batch;
use crate::proposal::command::{Action, Command};
use crate::proposal::outcome::Outcome;
use crate::store::rows::MemRows;
use crate::testkit::{ANN, BOB, ROOM, World, command};

#[test]
fn read_mark_and_expiry_formats_match_golden_files() {
    let mut world = World::with_room(Visibility::Private);
    assert_eq!((world.say(ANN, "hello"), world.say(ANN, "there")), (Ok(2), Ok(3)));
    assert!(world.act(ANN, Action::MarkRead { room: ROOM, seq: 2 }).is_ok());
    let none = Content::default;
    let expired = Content { gone: Some("2".into()), through: Some("2".into()), ..none() };
    let actions = [
        (PersonId::SYSTEM, Action::RaiseLevel { level: 3 }, none()),
        (ANN, Action::MarkRead { room: ROOM, seq: 3 }, none()),
        (ANN, Action::SetNotify { room: ROOM, notify: Some(Notify::Mentions) }, none()),
        (ANN, Action::SetNotify { room: ROOM, notify: None }, none()),
        (PersonId::SYSTEM, Action::ForgetMarks {}, none()),
        (PersonId::SYSTEM, Action::Expire { room: ROOM, holds: 0, changed: u64::MAX }, expired),
    ];
    let mut lines = Vec::new();
    for (n, (actor, action, content)) in (70..).zip(actions) {
        let commands = vec![Command { level: 3, ..command(n, actor, action, &content) }];
        let batch = Batch { commands: commands.clone() };
        assert_eq!(Batch::decode(&batch.encode()).as_ref(), Ok(&batch));
        lines.push((format!("{:?}", action.number()), batch.encode().to_vec()));
        let outcome = world.apply(commands)[0];
        assert!(matches!(outcome, Outcome::Committed { .. }), "{action:?}: {outcome:?}");
    }
    world.reload();
    golden("level3_batch.hex", &lines);
    golden("level3_rows.hex", &rows_of(&world.rows));
}

#[test]
fn trusted_time_and_minimum_retention_formats_match_golden_files() {
    let node = |id: u64| NodeInfo { id, name: format!("node{id}"), site: "boston".into(), address: format!("h{id}:1") };
    let (min_retention, group) = (MinRetention { seconds: 100, strict: false }, GroupId::from_bytes([6; 16]));
    let (trusted_us, revision) = (1_700_000_000_000_000, 1);
    let erasure_request = AuditAction::RequestErasure {
        case: String::new(),
        ground: "GDPR 17".into(),
        room: ROOM,
        person: None,
        details: "3,4".into(),
    };
    let make_account = |person| AccountAction::MakeAccount {
        person,
        issuer: "https://id".into(),
        subject: "ann".into(),
        attributes: Attributes::default().with(Attribute::Name, "Ann"),
    };
    let accounts = [
        // Ann's account already exists and keeps her id, which the entry records.
        make_account(BOB),
        AccountAction::MakeGroup { group, attributes: Attributes::default().with(Attribute::Name, "Traders") },
        AccountAction::ChangeMembers { group, add: vec![ANN], remove: vec![] },
        AccountAction::Audit(AuditAction::SetMinRetention {
            target: RetentionTarget::Group(group),
            minimum: Some(min_retention),
        }),
        AccountAction::Audit(AuditAction::SetMinRetention {
            target: RetentionTarget::Room(ROOM),
            minimum: Some(min_retention),
        }),
        AccountAction::ChangeMembers { group, add: vec![], remove: vec![ANN] },
        AccountAction::Audit(AuditAction::SetMinRetention { target: RetentionTarget::Room(ROOM), minimum: None }),
        AccountAction::Audit(erasure_request),
        AccountAction::RequestApproval(ApprovalAction::TrustClocks { time_us: trusted_us }),
    ];
    let cluster = [
        MetaAction::Bootstrap {
            cluster: ClusterId::from_bytes([8; 16]),
            nodes: vec![node(1)],
            meta: vec![1],
            shards: vec![(ShardId::from_bytes([1; 16]), vec![1])],
            for_load_tests: false,
        },
        MetaAction::EnrollPerson { person: ANN, issuer: "https://id".into(), subject: "ann".into() },
        MetaAction::RegisterNode(node(2)),
        MetaAction::DecommissionNode(2),
        MetaAction::RecordTime(TrustedTime { revision, trusted_us, clock_us: trusted_us + 9, clock_agreed_for_us: 7 }),
    ];
    let mut rows = MemRows::default();
    let Ok(mut meta) = Meta::load(&rows);
    let mut lines = Vec::new();
    for (n, action) in (1u8..).zip(cluster.into_iter().chain(accounts.map(MetaAction::Account))) {
        let name = format!("{:?}", action.kind());
        let command = MetaCommand {
            request: RequestId::from_bytes([n; 16]),
            actor: PersonId::SYSTEM,
            stamp_us: trusted_us + i64::from(n),
            level: 3,
            rule: 18,
            salt: Salt([n; 32]),
            action,
        };
        let batch = MetaBatch { commands: vec![command] };
        assert_eq!(MetaBatch::decode(&batch.encode()).as_ref(), Ok(&batch));
        let Ok(applied) = meta.apply(&rows, &[&batch]);
        rows.commit(&applied.changes);
        assert!(!matches!(applied.outcomes[0], MetaOutcome::Refused(_)), "{name}: {:?}", applied.outcomes);
        lines.push((name, batch.encode().to_vec()));
    }
    let Ok(again) = Meta::load(&rows);
    assert_eq!((again.view(), again.record_root()), (meta.view(), meta.record_root()));
    golden("level3_meta.hex", &lines);
    let others = ["Slot", "Shard", "Dedup", "Leaves"];
    let ours = rows_of(&rows).into_iter().filter(|(name, _)| !others.iter().any(|other| name.starts_with(other)));
    golden("level3_meta_rows.hex", &ours.collect::<Vec<_>>());
}

#[test]
fn placement_orders_match_golden_file() {
    let node = |id: u64| NodeInfo { id, name: format!("node{id}"), site: "boston".into(), address: format!("h{id}:1") };
    let (shard, cluster) = (ShardId::from_bytes([1; 16]), ClusterId::from_bytes([8; 16]));
    let (nodes, voters) = ([1, 2, 3, 4].map(node).to_vec(), vec![1, 2, 3]);
    let order = |order| MetaAction::OrderPlacement { shard, order };
    let bootstrap = MetaAction::Bootstrap {
        cluster,
        nodes,
        meta: voters.clone(),
        shards: vec![(shard, voters)],
        for_load_tests: false,
    };
    let actions = [
        (bootstrap, 2),
        (MetaAction::RaiseLevel(3), 3),
        (order(Order::Lead(Shift { from: 1, to: 2 })), 3),
        (MetaAction::SetPlacement { shard, voters: vec![4, 2, 3], epoch: 2 }, 3),
        (order(Order::Vote(Shift { from: 1, to: 4 })), 3),
    ];
    let mut rows = MemRows::default();
    let Ok(mut meta) = Meta::load(&rows);
    let mut lines = Vec::new();
    let mut run = |n: u8, (action, level): (MetaAction, u64)| {
        let (request, salt) = (RequestId::from_bytes([n; 16]), Salt([n; 32]));
        let command = MetaCommand { request, actor: ANN, stamp_us: n.into(), level, rule: 18, salt, action };
        let batch = MetaBatch { commands: vec![command] };
        assert_eq!(MetaBatch::decode(&batch.encode()).as_ref(), Ok(&batch));
        let Ok(applied) = meta.apply(&rows, &[&batch]);
        rows.commit(&applied.changes);
        let Ok(again) = Meta::load(&rows);
        assert_eq!(again.view(), meta.view(), "reloading gives the same view");
        let row = rows_of(&rows).into_iter().find(|(name, _)| name.starts_with("Shard 01"));
        (applied.outcomes[0], batch.encode().to_vec(), row)
    };
    for (n, (action, level)) in (1u8..).zip(actions) {
        let name = format!("{:?}", action.kind());
        let early = matches!(action, MetaAction::RaiseLevel(_)).then(|| run(99, (order(Order::Release), 2)).0);
        assert!(early.is_none_or(|early| early == MetaOutcome::Refused(Refusal::LevelTooLow)));
        let (outcome, batch, row) = run(n, (action, level));
        assert!(!matches!(outcome, MetaOutcome::Refused(_)), "{name}: {outcome:?}");
        lines.push((name, batch));
        lines.extend(row);
    }
    golden("level3_orders.hex", &lines);
    let elsewhere = run(6, (order(Order::Lead(Shift { from: 2, to: 1 })), 3)).0;
    assert_eq!(elsewhere, MetaOutcome::Refused(Refusal::StaleEpoch), "node 1 no longer has a replica");
    let (outcome, .., row) = run(7, (order(Order::Release), 3));
    assert!(!matches!(outcome, MetaOutcome::Refused(_)));
    assert_eq!(row.expect("the shard's row").1[0], 1, "the row has format version 1 again");
}

#[test]
fn load_test_flag_is_fixed_at_bootstrap() {
    let node = |id: u64| NodeInfo { id, name: format!("node{id}"), site: "boston".into(), address: format!("h{id}:1") };
    let bootstrap = |for_load_tests| MetaAction::Bootstrap {
        cluster: ClusterId::from_bytes([8; 16]),
        nodes: vec![node(1)],
        meta: vec![1],
        shards: vec![(ShardId::from_bytes([1; 16]), vec![1])],
        for_load_tests,
    };
    // Returns the refusal, the stored `for_load_tests` flag, and the encoded command.
    let run = |rows: &mut MemRows, n: u8, level: u64, action: MetaAction| {
        let (request, salt) = (RequestId::from_bytes([n; 16]), Salt([n; 32]));
        let command =
            MetaCommand { request, actor: PersonId::SYSTEM, stamp_us: n.into(), level, rule: 18, salt, action };
        let batch = MetaBatch { commands: vec![command] };
        assert_eq!(MetaBatch::decode(&batch.encode()).as_ref(), Ok(&batch));
        let Ok(mut meta) = Meta::load(rows);
        let Ok(applied) = meta.apply(rows, &[&batch]);
        rows.commit(&applied.changes);
        let Ok(again) = Meta::load(rows);
        assert_eq!(again.view(), meta.view(), "reloading gives the same view");
        let refusal = if let MetaOutcome::Refused(refusal) = applied.outcomes[0] { Some(refusal) } else { None };
        (refusal, again.view().for_load_tests, batch.encode().to_vec())
    };
    let restore =
        MetaAction::Restore { cluster: ClusterId::from_bytes([9; 16]), node: node(2), statement: "why".into() };
    let (mut rows, mut lines) = (MemRows::default(), Vec::new());
    for (n, action, refusal) in
        [(1, bootstrap(true), None), (2, bootstrap(false), Some(Refusal::AlreadyFounded)), (3, restore, None)]
    {
        let name = format!("{:?}", action.kind());
        let (refused, for_load_tests, batch) = run(&mut rows, n, 3, action);
        assert_eq!((refused, for_load_tests), (refusal, true), "{name}");
        lines.push((name, batch));
        lines.extend(rows_of(&rows).into_iter().filter(|(name, _)| name.starts_with("Cluster")));
    }
    golden("level3_load_tests.hex", &lines);

    let mut rows = MemRows::default();
    let steps =
        [(1, 2, true, Some(Refusal::LevelTooLow)), (2, 3, false, None), (3, 3, true, Some(Refusal::AlreadyFounded))];
    for (n, level, requested, refusal) in steps {
        let (refused, for_load_tests, _) = run(&mut rows, n, level, bootstrap(requested));
        assert_eq!((refused, for_load_tests), (refusal, false), "step {n}");
    }
}
