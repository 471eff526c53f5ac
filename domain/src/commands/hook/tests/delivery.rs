//! Tests of what a webhook's receiver gets, and of leases, cursors and response tokens.

use proptest::prelude::*;

use super::{BOT, RESUME, REVOKE, ROTATE, hook_command};
use crate::base::ids::{PersonId, RequestId};
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::level::HOOKS;
use crate::limits::{HOOK_RESPONSE_S, MAX_HOOK_BACKOFF_S, MAX_HOOK_DELIVERIES};
use crate::lookup::record::record;
use crate::model::content::{Content, seqs};
use crate::model::hook::{FailureCode, HookKind, ResponseToken, SECOND_US, claim_content};
use crate::proposal::command::{Action, Command};
use crate::proposal::outcome::Outcome;
use crate::read::hooks;
use crate::testkit::{ANN, BOB, ROOM, SHARD, World};

const SYSTEM: PersonId = PersonId::SYSTEM;
const SKIP: Action = Action::ResumeHook { room: ROOM, person: BOT, skip: true };

pub(super) fn claiming(worker: u8, after: u64, through: u64) -> Action {
    let worker = RequestId::from_bytes([worker; 16]);
    Action::ClaimHook { room: ROOM, person: BOT, worker, after, through, policy: 0 }
}

/// Returns a settlement, which reports a failure unless `status` is 0.
pub(super) fn settling(worker: u8, delivered: u64, status: u16, retry_after_ms: u64) -> Action {
    let (worker, failure) = (RequestId::from_bytes([worker; 16]), (status > 0).then_some(FailureCode::HttpStatus));
    Action::SettleHook { room: ROOM, person: BOT, worker, delivered, failure, status, retry_after_ms }
}

impl World {
    /// An outgoing webhook, and messages at seqs 5 to 7.
    fn with_backlog() -> Self {
        let mut world = Self::with_hook(HookKind::Outgoing);
        assert_eq!(["a", "b", "c"].map(|text| world.say(BOB, text)), [Ok(5), Ok(6), Ok(7)]);
        world
    }

    /// Returns the seqs of the next events, and the last seq examined.
    fn pending(&self) -> (Vec<u64>, u64) {
        let hook = self.hook();
        let Ok(found) = hooks::pending(&self.rows, &hook, hook.cursor);
        (found.events.iter().map(|event| event.entry.seq).collect(), found.through)
    }

    fn claim(&mut self, action: Action, sent: &[u64], withheld: &[u64]) -> bool {
        self.run_at(HOOKS, SYSTEM, action, &claim_content(sent, withheld)).expect("claims are not refused") > 0
    }

    /// Returns the sent and the withheld seqs of each `hook_sent` entry.
    fn recorded(&self) -> Vec<[Vec<u64>; 2]> {
        let Ok(all) = record(&self.rows, SHARD, 0, 1_000, 1 << 20);
        let lists = all.iter().filter(|entry| entry.header.kind == Kind::HookSent).map(|entry| {
            let content = Content::decode(&entry.content().unwrap()).unwrap();
            assert_eq!((entry.header.room, entry.header.person, entry.header.seq), (Some(ROOM), Some(BOT), None));
            assert_eq!(content.host.as_deref(), Some("ci.example.com:8443"));
            [content.sent, content.withheld].map(|list| list.as_deref().and_then(seqs).unwrap_or_default())
        });
        lists.collect()
    }
}

#[test]
fn outgoing_webhook_gets_what_users_write_after_it_was_added() {
    let mut world = World::with_bot();
    assert_eq!((world.say(BOB, "before"), world.add_hook(ANN, BOT, HookKind::Outgoing)), (Ok(4), Ok(5)));
    let automatic = Content { automatic: Some(String::new()), ..Content::text("alert") };
    let (send, edit) = (Action::SendMessage { room: ROOM }, |target| Action::EditMessage { room: ROOM, target });
    let steps = [
        (BOB, send, Content::text("kept")),
        (BOB, send, automatic),
        (BOT, send, Content::text("own")),
        (BOB, edit(4), Content::text("older")),
        (BOB, edit(6), Content::text("changed")),
        (BOB, edit(7), Content::text("resolved")),
        (BOB, send, Content::text("regretted")),
        (BOB, edit(12), Content::text("still regretted")),
        (ANN, Action::RedactMessage { room: ROOM, target: 12 }, Content::default()),
    ];
    for ((actor, action, content), seq) in steps.into_iter().zip(6..) {
        assert_eq!(world.run_at(HOOKS, actor, action, &content), Ok(seq));
    }
    assert_eq!(world.pending(), (vec![6, 10, 14], 14));
    let Ok(found) = hooks::pending(&world.rows, &world.hook(), 13);
    assert_eq!((found.events[0].entry.actor, found.events[0].author), (ANN, BOB));
}

#[test]
fn slash_command_gets_only_its_own_messages_in_bounded_pages() {
    let mut world = World::with_hook(HookKind::Command);
    for text in ["/deploy api", "/deployment", "please /deploy"] {
        assert!(world.say(BOB, text).is_ok());
    }
    assert_eq!(world.run(BOB, Action::EditMessage { room: ROOM, target: 5 }, &Content::text("/deploy web")), Ok(8));
    assert_eq!(world.pending(), (vec![5], 8));
    (0..MAX_HOOK_DELIVERIES).for_each(|_| assert!(world.say(BOB, "/deploy").is_ok()));
    let (events, through) = world.pending();
    assert_eq!((events.len(), events.last(), through), (MAX_HOOK_DELIVERIES, Some(&39), 39));
}

// Promise members-only.
#[test]
fn nothing_is_sent_after_the_bot_is_removed_or_the_room_is_closed() {
    for action in [Action::Remove { room: ROOM, person: BOT }, Action::Close { room: ROOM }] {
        let mut world = World::with_backlog();
        assert_eq!(world.manage(ANN, action), Ok(8));
        assert_eq!(world.pending(), (vec![], 4));
        assert!(!world.claim(claiming(1, 4, 7), &[5, 6, 7], &[]) && world.recorded().is_empty());
    }
}

#[test]
fn claim_that_was_checked_against_older_state_is_not_granted() {
    let mut world = World::with_backlog();
    for action in [claiming(1, 4, 7), settling(1, 7, 0, 0)] {
        assert_eq!(world.manage(ANN, action), Err(Refusal::NotAllowed));
    }
    let size = world.shard.record_size();
    for (after, through, sent) in [(3, 7, 5), (5, 7, 6), (4, 8, 5), (4, 6, 7), (4, 7, 4)] {
        assert!(!world.claim(claiming(1, after, through), &[sent], &[]), "{after} {through} {sent}");
    }
    assert_eq!(world.shard.record_size(), size, "lost claims are not logged");
    let adopt = hook_command(900, SYSTEM, Action::SetPolicy { version: 1 }, &Content::default());
    assert!(matches!(world.apply(vec![Command { policy: 1, ..adopt }])[0], Outcome::Committed { .. }));
    assert!(!world.claim(claiming(1, 4, 7), &[5], &[]), "the policy has changed");
    let mut world = World::with_backlog();
    assert_eq!(world.manage(ANN, REVOKE), Ok(8));
    assert!(!world.claim(claiming(1, 4, 7), &[5], &[]));
}

#[test]
fn lease_excludes_other_workers_until_it_expires() {
    let mut world = World::with_backlog();
    let granted = [1, 2, 1].map(|worker| world.claim(claiming(worker, 4, 7), &[5, 6, 7], &[]));
    assert_eq!(granted, [true, false, true]);
    assert!(!world.claim(claiming(2, 4, 7), &[], &[]), "skipping also needs the lease");
    world.pass_hours(1);
    assert!(world.claim(claiming(2, 4, 7), &[5, 6, 7], &[]));
    assert_eq!(world.manage(SYSTEM, settling(1, 7, 0, 0)), Ok(4), "the first worker has lost its lease");
    assert_eq!(world.manage(SYSTEM, settling(2, 99, 0, 0)), Ok(7), "the cursor stays within the claim");
    assert_eq!((world.hook().ready_us(), world.pending()), (0, (vec![], 7)));
}

// Promise all-is-recorded.
#[test]
fn each_event_is_recorded_once_unless_the_policy_later_releases_it() {
    let mut world = World::with_backlog();
    assert!(world.claim(claiming(1, 4, 6), &[5], &[6]) && world.claim(claiming(1, 4, 6), &[5], &[6]));
    assert!(world.claim(claiming(1, 4, 7), &[5, 6, 7], &[]));
    assert_eq!(world.recorded(), [[vec![5], vec![6]], [vec![6, 7], vec![]]]);
    assert_eq!(world.manage(SYSTEM, settling(1, 7, 0, 0)), Ok(7));
    assert_eq!([world.say(BOB, "d"), world.say(BOB, "e")], [Ok(8), Ok(9)]);
    assert!(world.claim(claiming(2, 7, 8), &[], &[]) && world.claim(claiming(3, 8, 9), &[], &[9]));
    assert_eq!((&world.recorded()[2..], world.hook().cursor), (&[[vec![], vec![9]]][..], 9));
    world.reload();
}

#[test]
fn failure_delays_the_next_claim_and_status_410_pauses() {
    let mut world = World::with_backlog();
    let fail = |world: &mut World, delivered, status, delay_ms| {
        assert!(world.claim(claiming(1, world.hook().cursor, 7), &[7], &[]));
        assert_eq!(world.manage(SYSTEM, settling(1, delivered, status, delay_ms)), Ok(delivered));
        world.hook().failure.expect("the failure is stored")
    };
    assert_eq!([4, 4, 5].map(|delivered| fail(&mut world, delivered, 500, 0).attempts), [1, 2, 1]);
    let failure = fail(&mut world, 5, 429, u64::MAX);
    assert_eq!(world.hook().ready_us(), failure.time_us + MAX_HOOK_BACKOFF_S * SECOND_US);
    assert!(!world.claim(claiming(1, 5, 7), &[6, 7], &[]));
    world.pass_hours(1);
    fail(&mut world, 5, 410, 0);
    world.pass_hours(1);
    assert!(world.hook().paused && !world.claim(claiming(1, 5, 7), &[6, 7], &[]));
    assert_eq!(world.manage(ANN, RESUME), Ok(8));
    assert!(world.hook().failure.is_none() && world.claim(claiming(1, 5, 7), &[6, 7], &[]));
}

#[test]
fn lease_and_backoff_from_a_clock_that_was_far_ahead_are_ignored() {
    let mut world = World::with_backlog();
    let corrected_us = world.pass_hours(0);
    let wrong_us = world.pass_hours(1);
    let is_ready = |world: &World| [wrong_us, corrected_us].map(|now_us| world.hook().is_ready(now_us, None));
    assert!(world.claim(claiming(1, 4, 7), &[5, 6, 7], &[]));
    assert_eq!(is_ready(&world), [false, true]);
    assert_eq!(world.manage(SYSTEM, settling(1, 4, 500, u64::MAX)), Ok(4));
    assert_eq!(is_ready(&world), [false, true]);
}

#[test]
fn skipping_overrides_a_running_claim() {
    let mut world = World::with_backlog();
    assert!(world.claim(claiming(1, 4, 7), &[5, 6, 7], &[]));
    assert_eq!((world.manage(ANN, SKIP), world.entry(BOB, 8).target), (Ok(8), Some(4)));
    assert_eq!(world.manage(SYSTEM, settling(1, 5, 410, 0)), Ok(8));
    assert!(!world.hook().paused && world.hook().failure.is_none());
}

// Promise backups-restore.
#[test]
fn cursor_crosses_the_seqs_that_a_restore_skipped() {
    let mut world = World::with_backlog();
    assert_eq!(world.manage(SYSTEM, Action::Resume { room: ROOM, kept: 7, seq: 1_000_000 }), Ok(1_000_000));
    assert_eq!(world.say(BOB, "d"), Ok(1_000_001));
    let (events, through) = world.pending();
    assert_eq!(events, [5, 6, 7, 1_000_001]);
    assert!(world.claim(claiming(1, 4, through), &events, &[]));
}

#[test]
fn response_token_is_valid_only_unchanged_unexpired_and_under_the_same_secret() {
    let mut world = World::with_backlog();
    assert_eq!(world.run_at(HOOKS, BOB, Action::Reply { room: ROOM, target: 5 }, &Content::text("d")), Ok(8));
    assert_eq!(world.manage(ANN, Action::RedactMessage { room: ROOM, target: 8 }), Ok(9));
    let resolve = |world: &World, token: &str, now_s: i64| {
        let Ok(found) = hooks::resolve_response(&world.rows, &ResponseToken::parse(token)?, now_s * SECOND_US);
        found.map(|found| (found.author, found.thread))
    };
    let tokens = [5, 8, 9].map(|seq| world.hook().response_token(seq, 0));
    let found = tokens.each_ref().map(|token| resolve(&world, token, HOOK_RESPONSE_S - 1));
    assert_eq!(found, [Some((BOB, None)), Some((BOB, Some(5))), Some((ANN, Some(5)))]);
    assert_eq!(resolve(&world, &tokens[0], HOOK_RESPONSE_S), None);
    for at in 0..tokens[0].len() {
        let mut changed = tokens[0].clone();
        changed.replace_range(at..=at, if tokens[0][at..].starts_with('6') { "7" } else { "6" });
        assert_eq!(resolve(&world, &changed, 0), None, "digit {at}");
    }
    assert_eq!(world.manage(ANN, ROTATE), Ok(10));
    assert_eq!(resolve(&world, &tokens[0], 0), None);
}

proptest! {
    // Promise all-is-recorded: However workers compete, fail and stall, the cursor passes only delivered events, and
    // every event is recorded once, before it is handed out.
    #[test]
    fn competing_workers_skip_nothing(steps in prop::collection::vec((0..5_u8, 0..3_usize, 0..4_usize), 1..60)) {
        let mut world = World::with_backlog();
        let mut claims = <[Option<(u8, Vec<u64>, u64)>; 3]>::default();
        let mut delivered = std::collections::BTreeSet::new();
        for ((what, worker, count), id) in steps.into_iter().zip(1_u8..) {
            match what {
                0 => prop_assert!(world.say(BOB, "more").is_ok()),
                1 => _ = world.pass_hours(1),
                2 | 3 => {
                    let (events, through) = world.pending();
                    if world.claim(claiming(id, world.hook().cursor, through), &events, &[]) {
                        claims[worker] = Some((id, events, through));
                    }
                }
                _ => {
                    let Some((id, events, through)) = claims[worker].take() else { continue };
                    delivered.extend(events.iter().take(count).copied());
                    let (reached, status) = events.get(count).map_or((through, 0), |failed| (failed - 1, 500));
                    prop_assert!(world.manage(SYSTEM, settling(id, reached, status, 0)).is_ok());
                }
            }
            let recorded: Vec<u64> = world.recorded().into_iter().flat_map(|[sent, _]| sent).collect();
            prop_assert!(recorded.is_sorted_by(|a, b| a < b));
            prop_assert!(claims.iter().flatten().flat_map(|claim| &claim.1).all(|seq| recorded.contains(seq)));
            prop_assert!((5..=world.hook().cursor).all(|seq| delivered.contains(&seq)));
        }
    }
}

// Promise resources-are-bounded.
#[test]
fn deliveries_store_no_request_outcomes() {
    let mut world = World::with_backlog();
    let claim = hook_command(90, SYSTEM, claiming(1, 4, 7), &claim_content(&[5], &[]));
    let settle = hook_command(91, SYSTEM, settling(1, 7, 0, 0), &Content::default());
    for command in [claim, settle] {
        assert!(matches!(world.apply(vec![command.clone()])[0], Outcome::Committed { seq: 7, .. }));
        assert_eq!(crate::read::retries::stored_outcome(&world.rows, &command), Ok(None));
    }
}
