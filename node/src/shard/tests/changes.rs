use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use super::cluster::{ANN, ROOM};
use super::cluster::{Cluster, SHARD, create, message, seq, tuning};
use crate::raft::test_store::Kind;
use crate::raft::types::{Membership, Payload};
use crate::raft::{Member, Tuning};
use crate::shard::MembershipError;

fn eager_snapshots() -> Tuning {
    Tuning { snapshot_entries: 20, keep_entries: 0, ..tuning() }
}

async fn move_a_replica(kind: Kind) {
    let mut cluster = Cluster::idle(4, kind, eager_snapshots()).await;
    for node in &cluster.nodes[..3] {
        node.host().start(SHARD).await.expect("starts");
    }
    cluster.nodes[0].shard().initialize(cluster.infos(&[0, 1, 2])).await.expect("bootstraps");
    cluster.nodes[0].shard().initialize(cluster.infos(&[0, 1, 2])).await.expect("a repeated bootstrap does nothing");
    assert_eq!(seq(cluster.submit(&create(ROOM, ANN, 1)).await), 1);
    for id in 100..400 {
        seq(cluster.submit(&message(id, "a word to fill the log")).await);
    }
    cluster.nodes[3].host().start(SHARD).await.expect("starts empty");
    let leader = cluster.leader().await;
    let removed = (0..3).find(|&index| index != leader).expect("a follower");
    let wanted: Vec<usize> = (0..4).filter(|&index| index != removed).collect();
    let shard = cluster.nodes[leader].shard();
    shard.change_membership(cluster.infos(&wanted), Vec::new(), || None).await.expect("the membership changes");
    shard.change_membership(cluster.infos(&wanted), Vec::new(), || None).await.expect("repeating it does nothing");
    cluster.nodes[removed].host().remove(SHARD).await.expect("the old replica is removed");
    assert_eq!(seq(cluster.submit(&message(400, "and on")).await), 302);
    let status = cluster.settled().await;
    assert_eq!(status.record.size, 302);
    let mut voters: Vec<u64> = status.voters.iter().map(|node| node.id).collect();
    voters.sort_unstable();
    assert_eq!(voters, wanted.iter().map(|&index| cluster.nodes[index].info.id).collect::<Vec<_>>());
    assert!(status.learners.is_empty());
    drop(shard);
    // The new replica is a full voter: it completes the quorum while another node is down, even after a power failure.
    let other = (0..3).find(|&index| index != removed && index != leader).expect("the third");
    cluster.kill(other).await;
    cluster.kill(3).await;
    cluster.revive(3).await;
    assert_eq!(seq(cluster.submit(&message(401, "still here")).await), 303);
    assert_eq!(cluster.settled().await.record.size, 303);
    cluster.close().await;
}

// Promise replicas-agree.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn replica_moves_by_snapshot_on_the_simulated_store() {
    move_a_replica(Kind::Simulated).await;
}

// Promise retries-are-safe.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn replica_moves_by_snapshot_on_the_real_store() {
    move_a_replica(Kind::Real).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn membership_change_is_aborted_if_outdated_after_catch_up() {
    let mut cluster = Cluster::idle(4, Kind::Simulated, tuning()).await;
    for node in &cluster.nodes {
        node.host().start(SHARD).await.expect("starts");
    }
    cluster.nodes[0].shard().initialize(cluster.infos(&[0, 1, 2])).await.expect("bootstraps");
    assert_eq!(seq(cluster.submit(&create(ROOM, ANN, 1)).await), 1);
    let leader = cluster.leader().await;
    let removed = (0..3).find(|&index| index != leader).expect("a follower");
    let wanted: Vec<usize> = (0..4).filter(|&index| index != removed).collect();
    let shard = cluster.nodes[leader].shard();
    let polls = AtomicUsize::new(0);
    let outdated = || (polls.fetch_add(1, Ordering::SeqCst) > 0).then_some(MembershipError::Outdated);
    let refused = shard.change_membership(cluster.infos(&wanted), Vec::new(), outdated).await;
    assert_eq!(refused.map_err(|error| error.to_string()), Err(MembershipError::Outdated.to_string()));
    let ids = |indexes: &[usize]| BTreeSet::from_iter(cluster.infos(indexes).iter().map(|info| info.id));
    let voters = || BTreeSet::from_iter(shard.status().voters.iter().map(|node| node.id));
    assert_eq!(voters(), ids(&[0, 1, 2]));
    // The aborted change leaves the new node as a learner, which the next change removes.
    assert_eq!(shard.committed_members().await.expect("a leader"), ids(&[0, 1, 2, 3]));
    shard.change_membership(cluster.infos(&[0, 1, 2]), Vec::new(), || None).await.expect("the learner is removed");
    assert_eq!(shard.committed_members().await.expect("a leader"), ids(&[0, 1, 2]));
    drop(shard);
    cluster.kill(3).await;
    assert_eq!(seq(cluster.submit(&message(5, "without it")).await), 2);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn waiting_for_an_unreachable_new_replica_can_be_aborted() {
    let mut cluster = Cluster::idle(4, Kind::Simulated, tuning()).await;
    for node in &cluster.nodes[..3] {
        node.host().start(SHARD).await.expect("starts");
    }
    cluster.nodes[0].shard().initialize(cluster.infos(&[0, 1, 2])).await.expect("bootstraps");
    assert_eq!(seq(cluster.submit(&create(ROOM, ANN, 1)).await), 1);
    cluster.kill(3).await;
    let (shard, polls) = (cluster.nodes[cluster.leader().await].shard(), AtomicUsize::new(0));
    let lost = || MembershipError::Silent { node: cluster.nodes[3].info.id, after: Duration::ZERO };
    let abort_reason = || (polls.fetch_add(1, Ordering::SeqCst) > 2).then(lost);
    let change = shard.change_membership(cluster.infos(&[0, 1, 2, 3]), Vec::new(), abort_reason).await;
    assert_eq!(change.map_err(|error| error.to_string()), Err(lost().to_string()));
    shard
        .change_membership(cluster.infos(&[0, 1, 2]), Vec::new(), || None)
        .await
        .expect("the original voters are restored");
    assert_eq!(seq(cluster.submit(&message(5, "without it")).await), 2);
}

/// Returns a cluster whose change from two voters to three has stopped in joint consensus.
async fn joint_cluster() -> Cluster {
    let cluster = Cluster::idle(3, Kind::Simulated, tuning()).await;
    for node in &cluster.nodes {
        node.host().start(SHARD).await.expect("starts");
    }
    cluster.nodes[0].shard().initialize(cluster.infos(&[0, 1])).await.expect("bootstraps");
    assert_eq!(seq(cluster.submit(&create(ROOM, ANN, 1)).await), 1);
    let shard = cluster.nodes[cluster.leader().await].shard();
    let nodes = cluster.infos(&[0, 1, 2]);
    let voters = |count: usize| nodes[..count].iter().map(|node| node.id).collect();
    let members: BTreeMap<u64, Member> = nodes.iter().map(|node| (node.id, node.clone().into())).collect();
    let joint = Membership::new(vec![voters(2), voters(3)], members).expect("all voters are members");
    let append = shard.inner.group.append_membership(joint, Payload::Blank, []);
    shard.wait_until_published("the first step", append).await.expect("the first step is committed");
    assert_eq!(shard.status().voters.len(), 3, "both configurations together have three voters");
    assert!(shard.is_joint());
    cluster
}

/// Asserts that joint consensus is over, so that the shard tolerates the loss of one of the two original voters.
async fn assert_change_completed(mut cluster: Cluster) {
    let leader = cluster.leader().await;
    assert!(!cluster.nodes[leader].shard().is_joint());
    cluster.kill((0..2).find(|&index| index != leader).expect("an original voter")).await;
    assert_eq!(seq(cluster.submit(&message(5, "without it")).await), 2);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn repeating_an_interrupted_membership_change_ends_joint_consensus() {
    let cluster = joint_cluster().await;
    let shard = cluster.nodes[cluster.leader().await].shard();
    shard.change_membership(cluster.infos(&[0, 1, 2]), Vec::new(), || None).await.expect("the second step");
    drop(shard);
    assert_change_completed(cluster).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn finish_change_completes_joint_consensus() {
    let cluster = joint_cluster().await;
    let shard = cluster.nodes[cluster.leader().await].shard();
    let deadline = tokio::time::Instant::now() + Duration::from_secs(30);
    loop {
        match shard.finish_change().await {
            // A newly elected leader rejects membership changes until its first entry is committed, which can take a
            // while on a busy machine.
            Err(MembershipError::InProgress) if tokio::time::Instant::now() < deadline => {
                tokio::time::sleep(Duration::from_millis(10)).await;
            }
            done => break done.expect("the second step"),
        }
    }
    assert!(!shard.is_joint());
    shard.finish_change().await.expect("nothing to do");
    drop(shard);
    assert_change_completed(cluster).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn membership_change_without_quorum_is_discarded() {
    let cluster = Cluster::idle(4, Kind::Simulated, Tuning { propose_timeout: Duration::from_millis(300), ..tuning() });
    let cluster = cluster.await;
    for node in &cluster.nodes {
        node.host().start(SHARD).await.expect("starts");
    }
    cluster.nodes[0].shard().initialize(cluster.infos(&[0, 1, 2, 3])).await.expect("bootstraps");
    assert_eq!(seq(cluster.submit(&create(ROOM, ANN, 1)).await), 1);
    let leader = cluster.leader().await;
    let shard = cluster.nodes[leader].shard();
    shard.membership_committed().await.expect("the initial membership is committed");
    cluster.net.partition(&cluster.nodes[leader].info.address);
    let fewer: Vec<usize> = (0..4).filter(|&index| index != (leader + 1) % 4).collect();
    let change = shard.change_membership(cluster.infos(&fewer), Vec::new(), || None).await;
    assert!(matches!(change, Err(MembershipError::TimedOut { .. })), "{change:?}");
    let waited = shard.membership_committed().await;
    assert!(matches!(waited, Err(MembershipError::TimedOut { .. })), "only the leader has the change: {waited:?}");
    cluster.net.heal(&cluster.nodes[leader].info.address);
    assert_eq!(cluster.settled().await.voters.len(), 4, "the other nodes discarded the change");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn shutdown_transfers_leadership_to_the_preferred_voter() {
    let cluster = Cluster::with_room(Kind::Simulated, tuning()).await;
    let old = cluster.leader().await;
    cluster.settled().await;
    // Without a preference, the voter with the lower id would take over.
    let preferred = (0..3).filter(|at| *at != old).map(|at| cluster.nodes[at].info.id).max().expect("other voters");
    cluster.nodes[old].host().shutdown(&|id| id == preferred).await;
    let new = cluster.leader_except(old).await;
    assert_eq!(cluster.nodes[new].info.id, preferred);
    assert_eq!(seq(cluster.nodes[new].shard().submit(message(5, "at once")).await.expect("an outcome")), 2);
}
