use std::time::{Duration, Instant};

use hansard_domain::{Action, Content, Outcome};

use super::cluster::{ANN, BEN, Cluster, ROOM, SHARD, TIMEOUT, create, message, request, seq, tuning};
use super::net::Direction;
use crate::raft::Tuning;
use crate::raft::test_store::Kind;
use crate::shard::refusals::MAX_RECORDED_PER_MINUTE;
use crate::shard::{MembershipError, ReadError};

/// Sends one message per request id, sequentially, and returns their seqs.
async fn send_messages(cluster: &Cluster, ids: std::ops::Range<u64>) -> Vec<u64> {
    let mut seqs = Vec::new();
    for id in ids {
        seqs.push(seq(cluster.submit(&message(id, "a word")).await));
    }
    seqs
}

async fn kill_and_restart(kind: Kind) {
    let mut cluster = Cluster::with_room(kind, tuning()).await;
    assert_eq!(send_messages(&cluster, 100..140).await, (2..42).collect::<Vec<_>>());
    let dead = cluster.leader().await;
    cluster.kill(dead).await;
    assert_eq!(send_messages(&cluster, 140..180).await, (42..82).collect::<Vec<_>>());
    // The new leader recognises a retry of a request that the dead leader acknowledged.
    assert!(matches!(
        cluster.submit(&message(139, "a word")).await,
        Outcome::Committed { seq: 41, repeated: true, .. }
    ));
    cluster.revive(dead).await;
    assert_eq!(send_messages(&cluster, 180..190).await, (82..92).collect::<Vec<_>>());
    let status = cluster.settled().await;
    assert_eq!(status.record.size, 91);
    // Kill all nodes at once, as in a power failure.
    for index in 0..3 {
        cluster.kill(index).await;
    }
    for index in 0..3 {
        cluster.revive(index).await;
    }
    cluster.leader().await;
    let after = cluster.settled().await;
    assert_eq!((after.record.size, after.record.root), (91, status.record.root));
    let shard = cluster.nodes[cluster.leader().await].shard();
    let view = shard.read(|rows| hansard_domain::read::room_view(rows, ANN, ROOM)).await.expect("a leader reads");
    assert_eq!(view.expect("Ann is a member").head, 91);
    drop(shard);
    cluster.close().await;
}

// Promise replicas-agree: The audit log is identical on all replicas.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn killed_nodes_lose_nothing_on_the_simulated_store() {
    kill_and_restart(Kind::Simulated).await;
}

// Promise acked-is-durable.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn killed_nodes_lose_nothing_on_the_real_store() {
    kill_and_restart(Kind::Real).await;
}

// Promise reads-are-fresh.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn partitioned_leader_stops_serving_and_is_replaced() {
    let cluster = Cluster::with_room(Kind::Simulated, tuning()).await;
    let partitioned = cluster.leader().await;
    let old = cluster.nodes[partitioned].shard();
    cluster.net.partition(&cluster.nodes[partitioned].info.address);
    let refused = old.read_index().await;
    assert!(matches!(refused, Err(ReadError::NoQuorum | ReadError::NotLeader { .. })), "{refused:?}");
    let lost = old.wait_leadership(Duration::from_secs(10), |now| !now.serving).await;
    assert!(lost.is_ok(), "the old leader notices that it has no quorum");
    let new = cluster.leader_except(partitioned).await;
    assert_eq!(seq(cluster.nodes[new].shard().submit(message(50, "on we go")).await.expect("an outcome")), 2);
    cluster.net.heal(&cluster.nodes[partitioned].info.address);
    // Wait for the step-down itself, because the node may win a later election once it has caught up.
    let id = cluster.nodes[partitioned].info.id;
    let follows = old.wait_leadership(TIMEOUT, |now| now.leader.is_some_and(|leader| leader != id)).await;
    assert!(follows.is_ok(), "the old leader follows another node");
    assert_eq!(cluster.settled().await.record.size, 2);
}

// Promise reads-are-fresh.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn idle_leader_confirms_reads_without_its_raft_group() {
    let cluster = Cluster::with_room(Kind::Simulated, tuning()).await;
    cluster.settled().await;
    let leader = cluster.nodes[cluster.leader().await].shard();
    // This blocks the leader's Raft group, and nothing else.
    let (resume, resumed) = std::sync::mpsc::channel::<()>();
    let (block, blocked) = tokio::sync::oneshot::channel();
    let pause = move |_: &_| {
        let _ = block.send(());
        let _ = tokio::task::block_in_place(|| resumed.recv());
    };
    leader.inner.group.external_request(pause).await.expect("the group runs");
    blocked.await.expect("the group is blocked");
    let read = tokio::time::timeout(TIMEOUT, leader.read_index()).await;
    drop(resume);
    assert!(matches!(read, Ok(Ok(()))), "{read:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn responses_to_earlier_appends_do_not_confirm_a_read() {
    let tuning = Tuning { request_timeout: TIMEOUT, ..tuning() };
    let cluster = Cluster::with_room(Kind::Simulated, tuning).await;
    let leader = cluster.leader().await;
    let old = cluster.nodes[leader].shard();
    let address = |index: usize| cluster.nodes[index].info.address.clone();
    let others = [(leader + 1) % 3, (leader + 2) % 3];
    let entry = cluster.settled().await.last_index + 1;
    let hold = |other: usize, way, held| cluster.net.hold(&address(leader), &address(other), way, held);
    // Let both followers receive a message, but hold back their responses. Then block all other traffic to and from the
    // leader.
    for other in others {
        hold(other, Direction::ToDialler, true);
        cluster.net.hold(&address(other), &address(leader), Direction::ToListener, true);
    }
    let sender = old.clone();
    let sent = tokio::spawn(async move { sender.submit(message(50, "a word")).await });
    for other in others {
        cluster
            .until("the follower has the message", || cluster.nodes[other].shard().status().last_index >= entry)
            .await;
        hold(other, Direction::ToListener, true);
    }
    let new = cluster.leader_except(leader).await;
    assert_eq!(seq(cluster.nodes[new].shard().submit(message(51, "on we go")).await.expect("an outcome")), 3);
    let reader = old.clone();
    let read = tokio::spawn(async move { reader.read_index().await });
    tokio::time::sleep(Duration::from_millis(20)).await;
    // The first response commits the message and triggers a commit notice. The second response arrives after that.
    hold(others[0], Direction::ToDialler, false);
    cluster.until("the message is committed", || old.status().applied_index >= entry).await;
    tokio::time::sleep(Duration::from_millis(20)).await;
    hold(others[1], Direction::ToDialler, false);
    assert_eq!(seq(sent.await.expect("no panic").expect("an outcome")), 2);
    let read = read.await.expect("no panic");
    assert!(
        matches!(read, Err(ReadError::NoQuorum | ReadError::NotLeader { .. })),
        "the old leader lacks a message: {read:?}"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn partitioned_leader_does_not_refuse_requests_above_the_recording_limit() {
    let cluster = Cluster::with_room(Kind::Simulated, tuning()).await;
    let partitioned = cluster.leader().await;
    let old = cluster.nodes[partitioned].shard();
    let by_ben = |id| request(BEN, id, Action::SendMessage { room: ROOM }, &Content::text("let me in"));
    // The first refusals of a minute go through the log, which only a real leader can commit. Exceed that limit, so
    // that further refusals are only counted.
    for id in 0..=u64::from(MAX_RECORDED_PER_MINUTE) + 1 {
        let outcome = old.submit(by_ben(id + 100)).await;
        assert!(matches!(outcome, Ok(Outcome::Refused(_))), "{outcome:?}");
    }
    cluster.net.partition(&cluster.nodes[partitioned].info.address);
    let outcome = old.submit(by_ben(200)).await;
    assert!(outcome.is_err(), "a partitioned leader must not refuse: {outcome:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn leadership_is_not_transferred_to_a_lagging_follower() {
    let mut cluster = Cluster::with_room(Kind::Simulated, tuning()).await;
    let leader = cluster.leader().await;
    let lagging = (leader + 1) % 3;
    let (id, address) = (cluster.nodes[lagging].info.id, cluster.nodes[lagging].info.address.clone());
    cluster.kill(lagging).await;
    send_messages(&cluster, 100..300).await;
    assert_eq!(cluster.leader().await, leader);
    cluster.net.partition(&address);
    cluster.revive(lagging).await;
    let restarted = cluster.nodes[lagging].shard();
    assert!(restarted.is_behind(64), "the follower does not know the commit index");
    let shard = cluster.nodes[leader].shard();
    let transfer = shard.transfer_leader(id).await;
    assert!(matches!(transfer, Err(MembershipError::Behind { .. })), "{transfer:?}");
    assert_eq!(seq(cluster.submit(&message(300, "it leads on")).await), 202);
    cluster.net.heal(&address);
    cluster.settled().await;
    cluster.until("the follower has caught up", || !restarted.is_behind(64)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn leadership_is_not_transferred_to_a_never_seen_follower() {
    let cluster = Cluster::idle(3, Kind::Simulated, tuning()).await;
    for node in &cluster.nodes[..2] {
        node.host().start(SHARD).await.expect("starts");
    }
    cluster.nodes[0].shard().initialize(cluster.infos(&[0, 1, 2])).await.expect("bootstraps");
    assert_eq!(seq(cluster.submit(&create(ROOM, ANN, 1)).await), 1);
    let transfer = cluster.nodes[cluster.leader().await].shard().transfer_leader(cluster.nodes[2].info.id).await;
    assert!(matches!(transfer, Err(MembershipError::Behind { .. })), "{transfer:?}");
}

/// Reads the room's newest seq from `replica`, with a staleness of at most `age`. Asks `leader` for its applied index
/// if needed.
async fn head_within(cluster: &Cluster, replica: usize, leader: usize, age: Duration) -> Result<u64, ReadError> {
    let (replica, leader) = (cluster.nodes[replica].shard(), cluster.nodes[leader].shard());
    let leader_index = async {
        leader.read_index().await.ok()?;
        Some(leader.progress().applied().borrow().1)
    };
    let staleness = replica.age_within(age, leader_index).await?;
    assert!(staleness <= age);
    let view = replica.read_applied(|rows| hansard_domain::read::room_view(rows, ANN, ROOM)).await?;
    Ok(view.expect("Ann is a member").head)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn follower_reads_respect_the_staleness_bound() {
    const MINUTE: Duration = Duration::from_secs(60);
    let cluster = Cluster::with_room(Kind::Simulated, tuning()).await;
    let leader = cluster.leader().await;
    let follower = (leader + 1) % 3;
    let head = async |age| head_within(&cluster, follower, leader, age).await;
    let sent = *send_messages(&cluster, 50..60).await.last().expect("ten");
    assert_eq!(head(MINUTE).await.expect("the leader confirms"), sent, "all earlier acks are visible");
    cluster.net.partition(&cluster.nodes[follower].info.address);
    let more = *send_messages(&cluster, 60..70).await.last().expect("ten");
    assert_eq!(head(MINUTE).await.expect("the cached bound suffices"), sent, "a minute has not passed");
    // The leader reports its applied index, but the partitioned follower cannot catch up with it.
    let behind = head(Duration::from_nanos(1)).await;
    assert!(matches!(behind, Err(ReadError::NotLeader { .. })), "{behind:?}");
    cluster.net.heal(&cluster.nodes[follower].info.address);
    cluster.settled().await;
    assert_eq!(head(MINUTE).await.expect("the follower has caught up"), more, "new rows show despite the old bound");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn stopped_replica_does_not_delay_the_other_replicas() {
    let cluster = Cluster::with_room(Kind::Simulated, tuning()).await;
    let leader = cluster.leader().await;
    cluster.nodes[(leader + 1) % 3].host().stop(SHARD).await.expect("stops");
    let started = Instant::now();
    assert_eq!(send_messages(&cluster, 60..70).await, (2..12).collect::<Vec<_>>());
    assert!(started.elapsed() < Duration::from_secs(10), "two of three continue: {:?}", started.elapsed());
    cluster.nodes[(leader + 1) % 3].host().start(SHARD).await.expect("starts again");
    assert_eq!(cluster.settled().await.record.size, 11);
}
