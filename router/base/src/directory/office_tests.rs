use hansard_domain::{PersonId, ShardId};
use hansard_proto::cluster::v1 as edge;
use hansard_proto::convert::bytes;
use hansard_runtime::clock::ManualClock;

use super::{State, Target};

const SECOND: i64 = 1_000_000;
const HERE: ShardId = ShardId::from_bytes([1; 16]);
const ANN: PersonId = PersonId::from_bytes([7; 16]);

/// Returns the state of a router that started during a partition: it knows the placement, but has never reached `meta`.
fn started() -> (State, ManualClock) {
    let (mut state, clock) = (State::default(), ManualClock::new(1_700_000_000 * SECOND));
    let place = |shard, home: &str| edge::ShardPlace { shard: bytes(shard), home: home.into(), ..Default::default() };
    let shards = vec![place(HERE, "bangalore"), place(ShardId::from_bytes([2; 16]), "")];
    let placement = Some(edge::Placement { shards, ..Default::default() });
    let leaders = vec![edge::Leader { shard: bytes(HERE), term: 1, node: 3 }];
    state.merge(edge::Directory { revision: 1, placement, leaders, ..Default::default() }, &clock);
    (state, clock)
}

fn fresh() -> edge::Directory {
    edge::Directory { revision: 1, fresh: true, ..Default::default() }
}

fn isolated(left_s: u64) -> edge::Directory {
    let office = Some(edge::OfficeNews { shard: bytes(HERE), left_ms: left_s * 1_000, ..Default::default() });
    edge::Directory { office, ..Default::default() }
}

// Promise leases-expire.
#[test]
fn sessions_survive_isolation_until_the_lease_expires() {
    let (mut state, clock) = started();
    state.merge(fresh(), &clock);
    for second in 1..=110 {
        clock.advance(SECOND);
        if (12..100).contains(&second) {
            state.merge(isolated(100 - second), &clock);
        }
        assert_eq!(state.admits(&clock), second < 10 || (12..100).contains(&second), "after {second} s");
        assert_eq!(state.is_dead(&clock), second >= 100, "after {second} s");
    }
}

// Promise leases-expire: After a short lease, a failover may replace the rooms that the sessions read.
#[test]
fn sessions_close_when_a_short_lease_expires() {
    let (mut state, clock) = started();
    state.merge(fresh(), &clock);
    for second in 1..=25 {
        clock.advance(SECOND);
        if (5..20).contains(&second) {
            state.merge(isolated(20 - second), &clock);
        }
        assert_eq!(state.is_dead(&clock), second >= 20, "after {second} s");
    }
    state.merge(fresh(), &clock);
    state.merge(isolated(1), &clock);
    clock.advance(SECOND);
    assert!(!state.is_dead(&clock), "the router itself reaches `meta`");
}

// Promise revoked-within-a-second.
#[test]
fn lease_requires_recent_updates_from_the_office_quorum() {
    let (mut state, clock) = started();
    assert!(!state.admits(&clock));
    state.merge(isolated(3_600), &clock);
    assert!(state.admits(&clock));
    clock.advance(10 * SECOND);
    assert!(!state.admits(&clock) && !state.is_dead(&clock));
    clock.advance(20 * SECOND);
    assert!(state.is_dead(&clock));
}

#[test]
fn calls_stay_in_the_office_until_meta_is_reachable() {
    let (mut state, clock) = started();
    let leader = |state: &State, target| state.route_now(target, &clock).map(|route| route.unwrap().leader).ok();
    state.merge(isolated(3_600), &clock);
    let targets = [Target::Meta, Target::Ordinal(0), Target::Ordinal(1)];
    assert_eq!(targets.map(|target| leader(&state, target)), [Some(Some(3)), Some(Some(3)), None]);
    // The nodes reach `meta` again slightly before the router does.
    state.merge(isolated(0), &clock);
    assert!(state.admits(&clock) && !state.is_dead(&clock));
    state.merge(fresh(), &clock);
    assert_eq!(targets.map(|target| leader(&state, target)), [Some(None), Some(Some(3)), Some(None)]);
}

// Promise isolation-grants-nothing.
#[test]
fn newest_office_revocation_list_wins() {
    let (mut state, clock) = started();
    let list = |changed_us, revoked: &[edge::Revocation]| {
        let list =
            edge::OfficeRevocations { shard: bytes(HERE), changed_us, revoked: revoked.to_vec(), ..Default::default() };
        edge::Directory { office_revoked: Some(list), ..Default::default() }
    };
    let token = edge::Revocation { token_id: "t".into(), ..Default::default() };
    let person = edge::Revocation { person: bytes(ANN), epoch: 1, not_before_s: 5, ..Default::default() };
    let changes = state.merge(list(2, &[token, person]), &clock);
    assert_eq!((changes.tokens, changes.people), (vec!["t".to_owned()], vec![(ANN, 1)]));
    state.merge(list(1, &[]), &clock);
    assert_eq!((state.token_revoked("t"), state.person_revoked(ANN, &clock)), (true, (5, 1)));
    assert_eq!(state.merge(list(3, &[]), &clock).renewed, [(ANN, u64::MAX)]);
    assert_eq!((state.token_revoked("t"), state.person_revoked(ANN, &clock)), (false, (0, 0)));
}

// Promise revoked-within-a-second.
#[test]
fn partial_office_revocation_list_changes_only_what_it_names() {
    let (mut state, clock) = started();
    let list = |is_partial, changed_us, revoked: &[&edge::Revocation], ended: &[&edge::Revocation]| {
        let [revoked, ended] = [revoked, ended].map(|part| part.iter().copied().cloned().collect());
        let list = edge::OfficeRevocations { shard: bytes(HERE), changed_us, revoked, is_partial, ended };
        edge::Directory { office_revoked: Some(list), ..Default::default() }
    };
    let [a, b, c] = ["a", "b", "c"].map(|id| edge::Revocation { token_id: id.into(), ..Default::default() });
    let ann = edge::Revocation { person: bytes(ANN), epoch: 1, not_before_s: 5, ..Default::default() };
    let revoked = |state: &State| ["a", "b", "c"].map(|id| state.token_revoked(id));
    state.merge(list(false, 2, &[&a, &b], &[]), &clock);
    assert_eq!(revoked(&state), [true, true, false]);

    let changes = state.merge(list(true, 3, &[&b, &c, &ann], &[]), &clock);
    assert_eq!((changes.tokens, changes.people, changes.renewed), (vec!["c".to_owned()], vec![(ANN, 1)], vec![]));
    state.merge(list(true, 3, &[], &[&a]), &clock);
    assert_eq!((revoked(&state), state.person_revoked(ANN, &clock)), ([true; 3], (5, 1)));

    assert_eq!(state.merge(list(true, 4, &[], &[&b, &ann]), &clock).renewed, [(ANN, u64::MAX)]);
    assert_eq!((revoked(&state), state.person_revoked(ANN, &clock)), ([true, false, true], (0, 0)));
}
