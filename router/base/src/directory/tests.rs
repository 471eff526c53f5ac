use hansard_domain::{PersonId, RoomId, ShardId};
use hansard_proto::cluster::v1 as edge;
use hansard_proto::convert::bytes;
use hansard_runtime::Clock;
use hansard_runtime::clock::ManualClock;

use super::{Changes, State, Target};
use crate::conn_id::ConnId;
use crate::limits::DIRECTORY_CONFIRM_TIMEOUT;

const SECOND: i64 = 1_000_000;
const NOW_S: i64 = 1_700_000_000;

fn setup() -> (State, ManualClock) {
    (State::default(), ManualClock::new(NOW_S * SECOND))
}

fn shard(number: u8) -> ShardId {
    ShardId::from_bytes([number; 16])
}

fn placement() -> edge::Placement {
    let place =
        |number| edge::ShardPlace { shard: bytes(shard(number)), epoch: u64::from(number) * 10, ..Default::default() };
    edge::Placement {
        nodes: vec![],
        shards: vec![place(1), place(2)],
        slots: (0..4_096).map(|slot| u32::from(slot >= 2_048)).collect(),
        moved: vec![],
    }
}

fn leader(number: u8, term: u64, node: u64) -> edge::Leader {
    edge::Leader { shard: bytes(shard(number)), term, node }
}

fn message(revision: u64, placement: Option<edge::Placement>, leaders: Vec<edge::Leader>) -> edge::Directory {
    edge::Directory { revision, fresh: true, placement, leaders, ..edge::Directory::default() }
}

#[test]
fn rooms_are_routed_by_slot() {
    let (mut state, clock) = setup();
    let (low, high) = (RoomId::from_bytes([0; 16]), RoomId::from_bytes([0xff; 16]));
    assert_eq!(state.route(Target::Room(low)), None);
    state.merge(message(1, Some(placement()), vec![leader(1, 5, 77)]), &clock);
    let route = state.route(Target::Room(low)).unwrap();
    assert_eq!((route.shard, route.epoch, route.leader), (shard(1), 10, Some(77)));
    assert_eq!(state.route(Target::Room(high)).unwrap().shard, shard(2));
    assert_eq!(state.route(Target::Room(high)).unwrap().leader, None);
    assert_eq!(state.route(Target::Ordinal(2)), None);

    let mut reversed = placement();
    reversed.slots.reverse();
    state.merge(message(2, Some(reversed), vec![]), &clock);
    assert_eq!(state.route(Target::Room(low)).unwrap().shard, shard(2));
    state.merge(message(1, Some(placement()), vec![]), &clock);
    assert_eq!(state.route(Target::Room(low)).unwrap().shard, shard(2), "older placements are ignored");
}

#[test]
fn leader_of_the_highest_term_wins() {
    let (mut state, clock) = setup();
    let leads = |state: &State| state.route(Target::Ordinal(0)).unwrap().leader;
    state.merge(message(1, Some(placement()), vec![leader(1, 5, 77)]), &clock);
    let none = state.merge(message(1, None, vec![leader(1, 4, 66), leader(1, 5, 0)]), &clock);
    assert_eq!((none, leads(&state)), (Changes::default(), Some(77)));
    let changes = state.merge(message(1, None, vec![leader(1, 6, 88)]), &clock);
    assert_eq!((changes.leaders, leads(&state)), (vec![(shard(1), 88)], Some(88)));
    state.merge(message(1, None, vec![leader(1, 7, 0)]), &clock);
    assert_eq!(leads(&state), None, "a new term without a known leader");
    let changes = state.merge(message(1, None, vec![leader(1, 7, 99)]), &clock);
    assert_eq!((changes.leaders, leads(&state)), (vec![(shard(1), 99)], Some(99)));
}

// Promise revoked-within-a-second.
#[test]
fn revocations_merge_in_parts_and_expire_with_their_tokens() {
    let (mut state, clock) = setup();
    let person = PersonId::from_bytes([9; 16]);
    let token =
        |id: &str, expires_s| edge::Revocation { token_id: id.into(), expires_s, ..edge::Revocation::default() };
    let by_person =
        edge::Revocation { person: bytes(person), not_before_s: 100, epoch: 2, ..edge::Revocation::default() };
    let part = |revoked| edge::Directory { revoked, ..edge::Directory::default() };
    let changes = state.merge(part(vec![token("a", NOW_S + 60), by_person.clone()]), &clock);
    assert_eq!((changes.tokens, changes.people), (vec!["a".to_owned()], vec![(person, 2)]));
    assert_eq!(state.person_revoked(person, &clock), (100, 2));
    assert!(!state.admits(&clock), "the revocation list is not complete yet");
    let last = edge::Directory {
        revoked: vec![token("b", 0), token("a", NOW_S), by_person],
        ..message(1, Some(placement()), vec![])
    };
    let changes = state.merge(last, &clock);
    assert_eq!(
        (changes.tokens, changes.people),
        (vec!["b".to_owned()], vec![]),
        "only new revocations are reported as changes"
    );
    assert!(state.token_revoked("a") && state.token_revoked("b") && state.admits(&clock));

    // Revocations of expired tokens are dropped, so the set stays bounded however many tokens are revoked.
    for hour in 0..100 {
        clock.set((NOW_S + hour * 3_600) * SECOND);
        let now_s = NOW_S + hour * 3_600;
        let revoked = (0..1_000).map(|n| token(&format!("{hour} {n}"), now_s + 60)).collect();
        state.merge(part(revoked), &clock);
        assert!(state.token_revoked(&format!("{hour} 0")));
        assert!(state.revocations.tokens.len() <= 4_000, "{}", state.revocations.tokens.len());
    }
    assert!(!state.token_revoked("a") && state.token_revoked("b"), "its expiry is unknown");
}

// Promise revoked-within-a-second: A router without revocation updates refuses new clients after 10 s, and closes its
// sessions after 30 s.
#[test]
fn stale_directory_refuses_clients_then_closes_sessions() {
    let (mut state, clock) = setup();
    assert!(!state.admits(&clock) && !state.is_dead(&clock));
    state.merge(message(3, Some(placement()), vec![]), &clock);
    clock.advance(9 * SECOND);
    assert!(state.admits(&clock));
    clock.advance(SECOND);
    assert!(!state.admits(&clock));
    clock.advance(19 * SECOND);
    assert!(!state.is_dead(&clock));
    clock.advance(SECOND);
    assert!(state.is_dead(&clock));
    state.merge(edge::Directory { fresh: false, ..message(3, None, vec![]) }, &clock);
    assert!(!state.admits(&clock), "only a fresh directory counts");
    state.merge(message(2, None, vec![]), &clock);
    assert!(!state.admits(&clock), "an update with an older revision does not count");
    state.merge(message(3, None, vec![]), &clock);
    assert!(state.admits(&clock));
}

// Promise revoked-within-a-second: A router whose machine was suspended refuses new clients until it receives an
// update.
/// Timers stop while a machine is suspended or paused, but the revocation data still ages.
#[test]
fn router_refuses_clients_after_suspend_until_next_update() {
    let (mut state, clock) = setup();
    state.merge(message(3, Some(placement()), vec![]), &clock);
    clock.set(clock.now_us() + 3_600 * SECOND);
    assert!(!state.admits(&clock) && !state.is_dead(&clock), "paused by its hypervisor, or the clock was set");
    state.merge(message(3, None, vec![]), &clock);
    assert!(state.admits(&clock));
    clock.advance(3_600 * SECOND);
    assert!(!state.admits(&clock) && state.is_dead(&clock), "the machine was suspended");
}

// Promise tokens-are-checked.
#[test]
fn future_dated_revocation_spares_tokens_issued_after_it_arrived() {
    let (mut state, clock) = setup();
    clock.set((NOW_S + 7_200) * SECOND);
    let person = PersonId::from_bytes([9; 16]);
    let not_before_s = NOW_S + 7_201;
    let revoked = edge::Revocation { person: bytes(person), not_before_s, epoch: 1, ..edge::Revocation::default() };
    state.merge(edge::Directory { revoked: vec![revoked], ..message(1, None, vec![]) }, &clock);
    let mut login = edge::PersonView { person: bytes(person), not_before_s, epoch: 1, ..edge::PersonView::default() };
    state.record_login(&mut login, &clock);
    assert_eq!((login.not_before_s, state.person_revoked(person, &clock)), (0, (not_before_s, 1)));
    // A minute passes, and the clock, which was ahead, is corrected.
    clock.advance(60 * SECOND);
    clock.set((NOW_S + 60) * SECOND);
    let (not_before_s, _) = state.person_revoked(person, &clock);
    assert!((NOW_S + 1..NOW_S + 10).contains(&not_before_s), "{} s after it", not_before_s - NOW_S);
}

fn link(node: u64) -> ConnId {
    ConnId { node, generation: 1 }
}

fn deliver(state: &mut State, clock: &ManualClock, node: u64, update: edge::Directory) -> Changes {
    state.record_report(link(node), &update);
    state.merge(update, clock)
}

fn pass_confirmation_timeout(clock: &ManualClock) {
    clock.advance(DIRECTORY_CONFIRM_TIMEOUT.as_micros() as i64);
}

// Promise backups-restore: Routers follow a cluster that was restored to an earlier state, but never a stale leader of
// a cluster that was not restored.
#[test]
fn restored_cluster_is_trusted_despite_lower_terms_and_revisions() {
    let (mut state, clock) = setup();
    let mut later = placement();
    later.shards[0].epoch = 11;
    deliver(&mut state, &clock, 3, message(9, Some(later), vec![leader(1, 7, 3), leader(2, 7, 3)]));
    state.remove_report(link(3));
    // The cluster is restored without its last leader. One shard reuses the same term, and the other has a lower term.
    let restored = || message(8, Some(placement()), vec![leader(1, 7, 1), leader(2, 6, 2)]);
    let heartbeat = || message(8, None, vec![]);
    assert_eq!(
        deliver(&mut state, &clock, 1, restored()),
        Changes::default(),
        "not adopted yet, since the leader may be stale"
    );
    clock.advance(SECOND);
    assert_eq!(deliver(&mut state, &clock, 1, heartbeat()), Changes::default());
    pass_confirmation_timeout(&clock);
    let changes = deliver(&mut state, &clock, 1, heartbeat());
    assert!(changes.rolled_back);
    let mut leaders = changes.leaders;
    leaders.sort_unstable();
    assert_eq!((leaders, changes.placement), (vec![(shard(1), 1), (shard(2), 2)], true));
    let route = state.route(Target::Ordinal(0)).unwrap();
    assert_eq!((route.leader, route.epoch), (Some(1), 10));
    clock.advance(20 * SECOND);
    assert!(!state.admits(&clock));
    deliver(&mut state, &clock, 1, heartbeat());
    assert!(state.admits(&clock), "its updates are fresh again");
}

// Promise backups-restore.
#[test]
fn stale_leader_is_ignored_while_any_node_confirms_the_newer() {
    let (mut state, clock) = setup();
    let leads = |state: &State| state.route(Target::Ordinal(0)).unwrap().leader;
    deliver(&mut state, &clock, 2, message(5, Some(placement()), vec![leader(1, 6, 2)]));
    deliver(&mut state, &clock, 3, message(5, None, vec![leader(1, 6, 2)]));
    let old = edge::Directory { fresh: false, ..message(4, None, vec![leader(1, 5, 1)]) };
    deliver(&mut state, &clock, 1, old);
    state.remove_report(link(2));
    for _ in 0..5 {
        pass_confirmation_timeout(&clock);
        assert_eq!(deliver(&mut state, &clock, 3, message(5, None, vec![])), Changes::default());
    }
    assert_eq!(leads(&state), Some(2), "node 3 still confirms leader 2");
    // A short period in which no node confirms the leader is just an election.
    deliver(&mut state, &clock, 3, message(5, None, vec![leader(2, 1, 3)]));
    clock.advance(SECOND);
    deliver(&mut state, &clock, 3, message(5, None, vec![leader(1, 7, 3)]));
    assert_eq!(leads(&state), Some(3));
}

#[test]
fn different_cluster_id_is_rejected() {
    let mut state = State::default();
    let (a, b) = (hansard_domain::ClusterId::from_bytes([1; 16]), hansard_domain::ClusterId::from_bytes([2; 16]));
    assert!(state.set_cluster(a, vec![b]) && state.set_cluster(a, vec![b]) && !state.set_cluster(b, Vec::new()));
    assert_eq!(state.cluster(), Some(&(a, vec![b])));
}
