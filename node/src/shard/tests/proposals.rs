use std::time::Duration;

use hansard_domain::limits::MAX_VOTERS;
use hansard_domain::meta::{MetaAction, MetaCommand, MetaOutcome, NodeInfo as MetaNode};
use hansard_domain::{Action, ClusterId, Content, Outcome, PersonId, Refusal, RequestId, Role, Salt, read};

use super::cluster::{ANN, BEN, Cluster, ROOM, SHARD, TIMEOUT, message, request, seq, text, tuning};
use crate::raft::test_store::Kind;
use crate::shard::refusals::MAX_RECORDED_PER_MINUTE;
use crate::shard::{ProposeError, RefusalReport};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn concurrent_commands_are_batched_into_few_entries() {
    let cluster = Cluster::with_room(Kind::Simulated, tuning()).await;
    let leader = cluster.nodes[cluster.leader().await].shard();
    let before = leader.status().last_index;
    let requests: Vec<_> = (10..1_010).map(|id| message(id, "hello")).collect();
    let sending = requests.into_iter().map(|request| leader.submit(request));
    let outcomes = futures_util::future::join_all(sending).await;
    let mut seqs: Vec<u64> = outcomes.into_iter().map(|outcome| seq(outcome.expect("an outcome"))).collect();
    seqs.sort_unstable();
    assert_eq!(seqs, (2..1_002).collect::<Vec<_>>(), "each has its own seq, and there is no hole");
    let entries = leader.status().last_index - before;
    assert!(entries < 100, "1,000 commands took {entries} entries");
    assert_eq!(cluster.settled().await.record.size, 1_001);
}

// Promise retries-are-safe.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn retry_gets_the_same_outcome_after_a_leader_change() {
    let cluster = Cluster::with_room(Kind::Simulated, tuning()).await;
    let first = cluster.submit(&message(7, "once")).await;
    let old = cluster.leader().await;
    let next = (old + 1) % 3;
    cluster.settled().await;
    cluster.nodes[old].host().transfer_leader(SHARD, cluster.nodes[next].info.id).await.expect("handed over");
    let new = cluster.leader_except(old).await;
    let again = cluster.nodes[new].shard().submit(message(7, "once")).await.expect("an outcome");
    let (Outcome::Committed { seq, time_us, .. }, Outcome::Committed { .. }) = (first, again) else {
        panic!("committed")
    };
    assert_eq!(again, Outcome::Committed { seq, time_us, repeated: true });
    let mut other = message(7, "once");
    other.content = text("twice");
    assert_eq!(cluster.submit(&other).await, Outcome::Refused(Refusal::RequestReused));
    assert_eq!(cluster.settled().await.voters.len(), 3);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn follower_rejects_requests_and_names_the_leader() {
    let cluster = Cluster::with_room(Kind::Simulated, tuning()).await;
    cluster.settled().await;
    let leader = cluster.leader().await;
    let other = cluster.nodes[(leader + 1) % 3].shard();
    let known = other.wait_leadership(TIMEOUT, |now| now.leader.is_some()).await.expect("a leader is known");
    assert_eq!(known.leader, Some(cluster.nodes[leader].info.id));
    let refused = other.submit(message(3, "x")).await;
    assert_eq!(refused, Err(ProposeError::NotLeader { leader: Some(cluster.nodes[leader].info.id) }));
    assert!(other.read_index().await.is_err());
}

/// Makes the other nodes report a time to the leader that is `earlier` behind the leader's own clock.
fn report_peer_time(cluster: &Cluster, leader: usize, earlier: Duration) {
    let clocks = &cluster.nodes[leader].clocks;
    let now_us = clocks.clock().now_us() - earlier.as_micros() as i64;
    for other in cluster.nodes.iter().filter(|node| node.info.id != cluster.nodes[leader].info.id) {
        clocks.observe_response(other.info.id, now_us, clocks.clock().uptime_us());
    }
}

// Promise time-goes-forward: A node whose clock is far from the majority's stamps no entries, transfers its
// leaderships, and reports the problem.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn leader_with_wrong_clock_proposes_nothing_until_corrected() {
    let cluster = Cluster::with_room(Kind::Simulated, tuning()).await;
    let leader = cluster.leader().await;
    let shard = cluster.nodes[leader].shard();
    let hour = Duration::from_secs(3_600);
    report_peer_time(&cluster, leader, hour);
    let before = shard.status().last_index;
    match shard.submit(message(3, "from the future")).await {
        // Round to seconds, because the two clocks are not read at the same instant.
        Err(ProposeError::WrongClock(wrong)) => assert_eq!((wrong.ahead_us + 500_000) / 1_000_000, 3_600),
        other => panic!("expected WrongClock, got: {other:?}"),
    }
    assert_eq!(shard.status().last_index, before);
    shard.read_index().await.expect("reads still work");
    report_peer_time(&cluster, leader, Duration::ZERO);
    assert_eq!(seq(shard.submit(message(3, "from now")).await.expect("an outcome")), 2);
}

// Promise time-goes-forward.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn leader_proposes_nothing_until_it_has_compared_its_clock() {
    let mut cluster = Cluster::with_room(Kind::Simulated, tuning()).await;
    for index in 0..3 {
        cluster.kill(index).await;
        cluster.nodes[index].clocks = Default::default();
    }
    for index in 0..3 {
        cluster.revive(index).await;
    }
    let shard = cluster.nodes[cluster.leader().await].shard();
    shard.submit(message(3, "hello")).await.expect_err("no other node has reported its time");
    (0..3).for_each(|index| report_peer_time(&cluster, index, Duration::ZERO));
    assert_eq!(seq(cluster.submit(&message(3, "hello")).await), 2);
}

// Promise all-is-recorded.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_the_first_ten_refusals_are_recorded_individually() {
    let cluster = Cluster::with_room(Kind::Simulated, tuning()).await;
    let invite = Action::Invite { room: ROOM, person: BEN, role: Role::Member };
    cluster.submit(&request(ANN, 2, invite, &Content::default())).await;
    let hello = request(BEN, 3, Action::SendMessage { room: ROOM }, &Content::text("hello"));
    let first_outcome = cluster.submit(&hello).await;
    let remove = Action::Remove { room: ROOM, person: BEN };
    cluster.submit(&request(ANN, 4, remove, &Content::default())).await;
    let Outcome::Committed { seq, time_us, .. } = first_outcome else { panic!("a member may send") };
    assert_eq!(cluster.submit(&hello).await, Outcome::Committed { seq, time_us, repeated: true });
    let before = cluster.settled().await.record.size;
    for id in 0..u64::from(MAX_RECORDED_PER_MINUTE) + 20 {
        let more = request(BEN, 100 + id, Action::SendMessage { room: ROOM }, &Content::text("let me in"));
        assert_eq!(cluster.submit(&more).await, Outcome::Refused(Refusal::RoomUnknown));
    }
    assert_eq!(cluster.settled().await.record.size, before + u64::from(MAX_RECORDED_PER_MINUTE));
}

// Promise retries-are-safe: A refused request is not carried out later by a delayed earlier attempt. This holds for a
// user's first ten refusals in a minute.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn refused_request_stays_refused_after_permission_is_granted() {
    let cluster = Cluster::with_room(Kind::Simulated, tuning()).await;
    let hello = request(BEN, 3, Action::SendMessage { room: ROOM }, &Content::text("hello"));
    assert_eq!(cluster.submit(&hello).await, Outcome::Refused(Refusal::RoomUnknown));
    let invite = Action::Invite { room: ROOM, person: BEN, role: Role::Member };
    seq(cluster.submit(&request(ANN, 2, invite, &Content::default())).await);
    assert_eq!(cluster.submit(&hello).await, Outcome::Refused(Refusal::RoomUnknown), "the first outcome is final");
    let new_request = request(BEN, 4, Action::SendMessage { room: ROOM }, &Content::text("hello"));
    seq(cluster.submit(&new_request).await);
}

// Promise all-is-recorded: A router's refusal counts are recorded once, even if the response is lost. Counts that were
// certainly not recorded are added to the next report.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn repeated_refusal_report_is_recorded_once() {
    let cluster = Cluster::with_room(Kind::Simulated, tuning()).await;
    let before = cluster.settled().await.record.size;
    let report = |count| RefusalReport {
        person: BEN,
        room: None,
        reason: Refusal::InvalidAction,
        count,
        first_us: 1,
        last_us: 2,
    };
    let (one, two) = (RequestId::from_bytes([0xa1; 16]), RequestId::from_bytes([0xa2; 16]));
    let old = cluster.leader().await;
    let leader = cluster.nodes[old].shard();
    for request in [one, one, two] {
        leader.report_refusals(request, report(7)).await.expect("recorded");
    }
    assert_eq!(cluster.settled().await.record.size, before + 2);
    // The router got no response, and retries at the next leader.
    let next = cluster.nodes[(old + 1) % 3].info.id;
    cluster.nodes[old].host().transfer_leader(SHARD, next).await.expect("handed over");
    let next = cluster.nodes[cluster.leader_except(old).await].shard();
    for request in [one, two] {
        next.report_refusals(request, report(7)).await.expect("recorded before");
    }
    assert_eq!(cluster.settled().await.record.size, before + 2);
}

// Promise all-is-recorded: Authenticated users' refusals are recorded individually up to a rate, and counted above it.
// A leader records its counts before it transfers leadership or drains; a crash loses a minute's counts.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn refusal_counts_are_recorded_before_a_leadership_transfer() {
    let cluster = Cluster::with_room(Kind::Simulated, tuning()).await;
    let before = cluster.settled().await.record.size;
    for id in 0..u64::from(MAX_RECORDED_PER_MINUTE) + 20 {
        let more = request(BEN, 100 + id, Action::SendMessage { room: ROOM }, &Content::text("let me in"));
        assert_eq!(cluster.submit(&more).await, Outcome::Refused(Refusal::RoomUnknown));
    }
    let old = cluster.leader().await;
    let next = cluster.nodes[(old + 1) % 3].info.id;
    cluster.nodes[old].host().transfer_leader(SHARD, next).await.expect("handed over");
    cluster.leader_except(old).await;
    assert_eq!(
        cluster.settled().await.record.size,
        before + u64::from(MAX_RECORDED_PER_MINUTE) + 1,
        "ten, and a count of twenty"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn reads_see_all_earlier_acknowledged_writes() {
    let cluster = Cluster::with_room(Kind::Simulated, tuning()).await;
    let leader = cluster.nodes[cluster.leader().await].shard();
    for id in 10..30 {
        let seq = seq(leader.submit(message(id, "x")).await.expect("an outcome"));
        let seen = leader.read(|rows| read::room_view(rows, ANN, ROOM)).await.expect("a leader reads");
        assert!(seen.expect("Ann is a member").head >= seq);
    }
    let many = futures_util::future::join_all((0..200).map(|_| leader.read_index())).await;
    assert!(many.iter().all(Result::is_ok));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn meta_applies_only_decodable_proposals_and_updates_its_view() {
    let cluster = Cluster::idle(1, Kind::Simulated, tuning()).await;
    let meta = cluster.nodes[0].host().start_meta().await.expect("meta starts");
    meta.initialize(cluster.infos(&[0])).await.expect("bootstraps");
    meta.wait_leadership(TIMEOUT, |now| now.serving).await.expect("serves");
    let id = ClusterId::from_bytes([9; 16]);
    let nodes = vec![MetaNode { id: 1, name: "n1".into(), site: "s1".into(), address: "n1:1".into() }];
    let action = MetaAction::Bootstrap {
        cluster: id,
        nodes,
        meta: vec![1],
        shards: vec![(SHARD, vec![1])],
        for_load_tests: false,
    };
    let command = MetaCommand {
        request: RequestId::from_bytes([1; 16]),
        actor: PersonId::SYSTEM,
        stamp_us: 0,
        level: 1,
        rule: 18,
        salt: Salt([0; 32]),
        action,
    };
    let undecodable = MetaAction::SetPlacement { shard: SHARD, voters: (0..=MAX_VOTERS as u64).collect(), epoch: 2 };
    let refused = meta.propose(MetaCommand { action: undecodable, ..command.clone() }).await;
    assert_eq!(refused, Ok(MetaOutcome::Refused(hansard_domain::Refusal::InvalidContent)));
    let outcome = meta.propose(command).await.expect("an outcome");
    assert!(!matches!(outcome, MetaOutcome::Refused(_)), "{outcome:?}");
    assert_eq!(meta.view().borrow().cluster, Some(id));
    assert_eq!(meta.status().record.size, 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn leader_with_an_outdated_policy_refuses_nothing_permanently() {
    let cluster = Cluster::with_room(Kind::Simulated, tuning()).await;
    let leader = cluster.nodes[cluster.leader().await].shard();
    // An earlier leader has adopted a policy that this node has not received.
    let action = Action::SetPolicy { version: 1 };
    let mut adoption = leader.system_command(action, &Content::default(), hansard_domain::RuleId::ClusterKeepsItself);
    (adoption.policy_version, adoption.level) = (1, action.level());
    seq(leader.put(adoption).await.expect("an outcome"));
    // The first refusals go through the log, and the others are only counted.
    for id in 0..3 * u64::from(MAX_RECORDED_PER_MINUTE) {
        let send = request(BEN, 100 + id, Action::SendMessage { room: ROOM }, &Content::text("let me in"));
        assert_eq!(leader.submit(send).await, Ok(Outcome::Refused(Refusal::PolicyChanged)), "request {id}");
    }
}
