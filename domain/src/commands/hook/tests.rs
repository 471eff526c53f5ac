//! Tests of the owners' commands, and the fixture for those of deliveries.

mod delivery;
mod formats;

use crate::base::ids::PersonId;
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::level::HOOKS;
use crate::limits::MAX_HOOKS;
use crate::model::content::Content;
use crate::model::hook::{Hook, HookKind, HookSecret, NewHook};
use crate::model::room::{Role, Visibility};
use crate::proposal::command::{Action, Command};
use crate::proposal::outcome::Outcome;
use crate::proposal::review::Review;
use crate::read::{hooks, replay, retention};
use crate::rules::rule_id::RuleId;
use crate::store::rows::Table;
use crate::testkit::{ANN, BOB, CID, ROOM, SHARD, World, command};

const BOT: PersonId = PersonId::from_bytes([0xd4; 16]);
const URL: &str = "https://ci.example.com:8443/run?key=s3cret";
const KEY: [u8; 32] = *b"0123456789abcdefghijklmnopqrstuv";
const ROTATE: Action = Action::RotateHook { room: ROOM, person: BOT, secret: HookSecret::Signing([0x77; 32]) };
const RESUME: Action = Action::ResumeHook { room: ROOM, person: BOT, skip: false };
const REVOKE: Action = Action::RevokeHook { room: ROOM, person: BOT };

/// Returns the action and content that add a webhook. A slash command is `/deploy`.
fn adding(person: PersonId, kind: HookKind) -> (Action, Content) {
    let (secret, url) = if kind.is_outbound() { (HookSecret::Signing(KEY), URL) } else { (HookSecret::Hash(KEY), "") };
    let word = if kind == HookKind::Command { "deploy" } else { "" };
    let new = NewHook { kind, command: word.into(), url: url.into() };
    (Action::AddHook { room: ROOM, person, secret, allow_mentions: false }, new.content())
}

fn hook_command(number: u64, actor: PersonId, action: Action, content: &Content) -> Command {
    Command { level: HOOKS, ..command(number, actor, action, content) }
}

impl World {
    /// Ann owns the room, Bob is a member, and the bot is invited at seq 3.
    fn with_bot() -> Self {
        let mut world = Self::with_bob(Role::Member);
        assert_eq!(world.invite_bot(BOT), Ok(3));
        world
    }

    /// Like [`Self::with_bot`], with a webhook that is added at seq 4.
    fn with_hook(kind: HookKind) -> Self {
        let mut world = Self::with_bot();
        assert_eq!(world.add_hook(ANN, BOT, kind), Ok(4));
        world
    }

    fn invite_bot(&mut self, person: PersonId) -> Result<u64, Refusal> {
        self.manage(ANN, Action::Invite { room: ROOM, person, role: Role::Member })
    }

    fn add_hook(&mut self, actor: PersonId, bot: PersonId, kind: HookKind) -> Result<u64, Refusal> {
        let (action, content) = adding(bot, kind);
        self.run_at(HOOKS, actor, action, &content)
    }

    fn manage(&mut self, actor: PersonId, action: Action) -> Result<u64, Refusal> {
        self.run_at(HOOKS, actor, action, &Content::default())
    }

    fn find_hook(&self) -> Option<Hook> {
        let Ok(found) = hooks::hook(&self.rows, ROOM, BOT);
        found
    }

    fn hook(&self) -> Hook {
        self.find_hook().expect("the webhook exists")
    }

    /// Lists the table of each row that contains the bytes.
    fn tables_with(&self, bytes: &[u8]) -> Vec<Table> {
        let rows = self.rows.iter().filter(|(_, _, row)| row.windows(bytes.len()).any(|at| at == bytes));
        rows.map(|(table, _, _)| table).collect()
    }
}

#[test]
fn only_owners_manage_webhooks_and_only_members_list_them() {
    let mut world = World::with_bot();
    assert_eq!(world.add_hook(BOB, BOT, HookKind::Outgoing), Err(Refusal::NotAllowed));
    assert_eq!(world.add_hook(ANN, CID, HookKind::Outgoing), Err(Refusal::PersonNotMember));
    assert_eq!(world.add_hook(ANN, ANN, HookKind::Outgoing), Err(Refusal::InvalidAction));
    assert_eq!(world.add_hook(ANN, BOT, HookKind::Outgoing), Ok(4));
    assert_eq!(world.add_hook(ANN, BOT, HookKind::Incoming), Err(Refusal::InvalidAction));
    let list = |person| {
        let Ok(found) = hooks::list(&world.rows, person, ROOM);
        found.map(|found| (found.hooks.len(), found.is_owner))
    };
    assert_eq!([ANN, BOB, CID].map(list), [Ok((1, true)), Ok((1, false)), Err(Refusal::RoomUnknown)]);
    assert_eq!(world.manage(ANN, Action::Archive { room: ROOM }), Ok(5));
    assert_eq!(world.add_hook(ANN, BOB, HookKind::Incoming), Err(Refusal::RoomArchived));
    for (action, seq) in [(ROTATE, 6), (RESUME, 7), (REVOKE, 8)] {
        assert_eq!(world.manage(BOB, action), Err(Refusal::NotAllowed));
        assert_eq!(world.manage(CID, action), Err(Refusal::RoomUnknown));
        assert_eq!(world.manage(ANN, action), Ok(seq));
    }
    assert_eq!([ROTATE, RESUME, REVOKE].map(|action| world.manage(ANN, action)), [Err(Refusal::HookUnknown); 3]);
}

// Promise rolling-upgrades.
#[test]
fn webhooks_require_feature_level_4() {
    let mut world = World::with_room(Visibility::Public);
    let (action, content) = adding(BOT, HookKind::Incoming);
    assert_eq!(world.run_at(3, ANN, action, &content), Err(Refusal::LevelTooLow));
    assert_eq!(action.takes().check(&content, 3), Err(Refusal::LevelTooLow));
    assert_eq!(action.takes().check(&content, HOOKS), Ok(()));
}

// Promise resources-are-bounded.
#[test]
fn limit_and_command_word_are_enforced_within_one_batch() {
    let mut world = World::with_hook(HookKind::Incoming);
    let bots: Vec<_> = (1..=MAX_HOOKS as u8 + 1).map(|n| PersonId::from_bytes([n; 16])).collect();
    let mut batch = Vec::new();
    for (bot, number) in bots.iter().zip(1_000..) {
        assert!(world.invite_bot(*bot).is_ok());
        let (action, content) = adding(*bot, if number < 1_002 { HookKind::Command } else { HookKind::Incoming });
        batch.push(hook_command(number, ANN, action, &content));
    }
    let (action, content) = adding(bots[MAX_HOOKS], HookKind::Outgoing);
    batch.push(hook_command(2_000, ANN, REVOKE, &Content::default()));
    batch.push(hook_command(2_001, ANN, action, &content));
    let outcomes = world.apply(batch).into_iter().enumerate();
    let refused: Vec<_> = outcomes.filter(|(_, outcome)| matches!(outcome, Outcome::Refused(_))).collect();
    let expected = [(1, Refusal::CommandTaken), (MAX_HOOKS, Refusal::TooManyHooks)];
    assert_eq!(refused, expected.map(|(at, refusal)| (at, Outcome::Refused(refusal))));
}

// Promise secrets-stay-secret.
#[test]
fn secret_and_url_are_stored_only_in_the_webhook_row() {
    let mut world = World::with_bot();
    let (action, content) = adding(BOT, HookKind::Command);
    assert_eq!(world.run_at(HOOKS, BOB, action, &content), Err(Refusal::NotAllowed));
    let (rule, review) = (RuleId::ContentPasses.number(), Some(Box::new(Review::Found("words".into()))));
    let flagged = Command { rule, review, ..hook_command(90, ANN, action, &content) };
    assert!(matches!(world.apply(vec![flagged])[0], Outcome::Committed { seq: 4, .. }));
    assert_eq!([world.tables_with(&KEY), world.tables_with(b"s3cret")], [[Table::Hook], [Table::Hook]]);
    let entry = world.entry(BOB, 4);
    let logged = Content { url: None, host: Some("ci.example.com:8443".into()), ..content };
    assert_eq!((entry.kind, entry.person, Content::decode(&entry.content)), (Kind::HookAdded, Some(BOT), Ok(logged)));
    assert_eq!(world.events.last().map(|event| &event.entry), Some(&entry), "followers get the same entry");
    let shown = format!("{action:?} {:?}", world.hook());
    assert!(!shown.contains("s3cret") && !shown.contains("48, 49"), "{shown}");
    assert_eq!(world.manage(ANN, ROTATE), Ok(5));
    assert_eq!((world.tables_with(&KEY), world.tables_with(&[0x77; 32])), (vec![], vec![Table::Hook]));
    assert_eq!(world.manage(ANN, REVOKE), Ok(6));
    assert!(world.tables_with(&[0x77; 32]).is_empty() && world.tables_with(b"s3cret").is_empty());
    world.reload();
}

// Promise secrets-stay-secret.
#[test]
fn recorded_url_is_hidden_from_members_and_can_be_held_and_erased() {
    use crate::level::HOOK_AUDIT;
    use crate::meta::compliance::audit::ResolvedExtent;
    use crate::read::audit::written;
    use crate::read::retention::{self, MinRetentionState};

    let (mut world, (action, content)) = (World::with_bot(), adding(BOT, HookKind::Outgoing));
    assert_eq!(world.run_at(HOOK_AUDIT, ANN, action, &content), Ok(4));
    let (entry, url) = (world.entry(BOB, 4), |bytes: &[u8]| Content::decode(bytes).unwrap().url);
    assert_eq!((url(&entry.content), world.events.last().map(|event| &event.entry)), (None, Some(&entry)));
    let extents = [ResolvedExtent { words: vec!["s3cret".into()], until_us: i64::MAX, ..ResolvedExtent::default() }];
    assert_eq!(url(&written(&world.rows, ROOM, &extents, &[4]).unwrap()[0].0.content), content.url);
    let Ok(found) = retention::erasable(&world.rows, ROOM, &extents, |_, _| MinRetentionState::Ended, &[4]);
    assert_eq!(found.held, [4]);
    let gone = Content { gone: Some("4".into()), reason: Some("GDPR 17".into()), ..Content::default() };
    assert_eq!(world.run_at(HOOK_AUDIT, ANN, Action::Erase { room: ROOM, holds: 0, changed: 9 }, &gone), Ok(5));
    assert!(world.tables_with(b"s3cret").is_empty());
}

// Promise retries-are-safe.
#[test]
fn retry_must_repeat_the_secret_and_the_url() {
    let mut world = World::with_bot();
    let (action, content) = adding(BOT, HookKind::Outgoing);
    let mut attempt = |action, content: &Content| world.apply(vec![hook_command(90, ANN, action, content)])[0];
    assert!(matches!(attempt(action, &content), Outcome::Committed { seq: 4, repeated: false, .. }));
    assert!(matches!(attempt(action, &content), Outcome::Committed { seq: 4, repeated: true, .. }));
    let other_url = Content { url: Some(format!("{URL}2")), ..content.clone() };
    let secret = HookSecret::Signing([1; 32]);
    let other_secret = Action::AddHook { room: ROOM, person: BOT, secret, allow_mentions: false };
    let reused = Outcome::Refused(Refusal::RequestReused);
    assert_eq!([attempt(action, &other_url), attempt(other_secret, &content)], [reused; 2]);
}

// Promise members-only.
#[test]
fn incoming_secret_works_only_while_it_is_current_and_the_bot_is_a_member() {
    let mut world = World::with_hook(HookKind::Incoming);
    let resolves = |world: &World, hash: &[u8]| hooks::resolve_incoming(&world.rows, ROOM, hash) != Ok(None);
    assert!(resolves(&world, &KEY) && !resolves(&world, &[1; 32]) && !resolves(&world, &[]));
    assert_eq!([ROTATE, RESUME].map(|action| world.manage(ANN, action)), [Err(Refusal::InvalidAction); 2]);
    let rotate = Action::RotateHook { room: ROOM, person: BOT, secret: HookSecret::Hash([1; 32]) };
    assert_eq!(world.manage(ANN, rotate), Ok(5));
    assert!(!resolves(&world, &KEY) && resolves(&world, &[1; 32]));
    assert_eq!(world.manage(ANN, Action::Remove { room: ROOM, person: BOT }), Ok(6));
    assert!(!resolves(&world, &[1; 32]));
    assert!(!resolves(&World::with_hook(HookKind::Outgoing), &KEY), "a signing secret opens no incoming URL");
}

// Promise backups-restore.
#[test]
fn revoking_the_tokens_of_the_bot_revokes_the_secret_until_it_is_rotated() {
    let mut world = World::with_hook(HookKind::Outgoing);
    let not_before_s = world.pass_hours(1) / 1_000_000;
    assert!(world.hook().is_revoked_by(not_before_s) && !world.hook().is_revoked_by(0));
    assert_eq!(world.manage(ANN, ROTATE), Ok(5));
    assert!(!world.hook().is_revoked_by(not_before_s));
}

// Promise erased-is-gone.
#[test]
fn erasing_the_creator_deletes_the_webhook() {
    for kind in HookKind::ALL {
        let mut world = World::with_hook(*kind);
        let (ended, request) = (|_, _| retention::MinRetentionState::Ended, Default::default());
        let Ok(found) = retention::erasable_by_author(&world.rows, ROOM, &[], ended, (ANN, 0), request);
        assert_eq!(found.seqs, [1, 4]);
        let content = Content { gone: Some("4".into()), reason: Some("GDPR 17".into()), ..Content::default() };
        assert_eq!(world.run_at(HOOKS, CID, Action::Erase { room: ROOM, holds: 0, changed: 0 }, &content), Ok(5));
        assert_eq!(world.find_hook(), None);
        assert!(world.tables_with(b"deploy").is_empty() && world.tables_with(b"ci.example.com").is_empty());
        world.reload();
    }
}

#[test]
fn definition_expires_only_after_the_webhook_is_revoked() {
    const HOUR_US: i64 = 3_600_000_000;
    let mut world = World::with_hook(HookKind::Command);
    let expiring = |world: &mut World, hours| {
        let now_us = world.pass_hours(hours);
        let Ok(due) = retention::due(&world.rows, ROOM, &[], (0, u64::MAX), now_us, HOUR_US, |_, _| HOUR_US);
        due.seqs
    };
    assert!(expiring(&mut world, 2).is_empty());
    assert_eq!(world.manage(ANN, REVOKE), Ok(5));
    assert!(expiring(&mut world, 0).is_empty());
    assert_eq!(expiring(&mut world, 2), [4]);
}

// Promise failover-loses-little.
#[test]
fn revocation_that_a_failover_lost_is_replayed() {
    let (mut office, mut survivor) = (World::with_hook(HookKind::Outgoing), World::with_hook(HookKind::Outgoing));
    let kept = survivor.shard.record_size();
    assert_eq!([ROTATE, REVOKE].map(|action| office.manage(ANN, action)), [Ok(5), Ok(6)]);
    let Ok((lost, _)) = replay::lost(&office.rows, SHARD, kept);
    let plan = |world: &World, at: usize| {
        let Ok(plan) = replay::Survivor { rows: &world.rows, kept, failovers: 0 }.plan(&lost[at]);
        plan
    };
    assert!(matches!(plan(&survivor, 0), replay::Plan::Skip(advice) if advice.contains("rotate it again")));
    assert!(matches!(plan(&survivor, 1), replay::Plan::Propose(_, action, _) if action == REVOKE));
    survivor.pass_hours(1);
    assert_eq!(survivor.manage(ANN, REVOKE), Ok(5));
    assert_eq!(plan(&survivor, 1), replay::Plan::Present);
}
