use std::time::Duration;

use futures_util::future::join_all;
use hansard_domain::{Action, Content, PersonId, Role, read};

use super::cluster::{ANN, Cluster, ROOM, SHARD, message, request, seq, tuning};
use crate::raft::test_store::Kind;

const READERS: u8 = 150;
/// The time between two read marks. It is long enough for each to commit by itself.
const INTERVAL: Duration = Duration::from_millis(15);

fn reader(number: u8) -> PersonId {
    PersonId::from_bytes([number; 16])
}

/// Starts a cluster whose room has the readers and a message. Returns the cluster and the message's seq.
async fn room_with_readers() -> (Cluster, u64) {
    let cluster = Cluster::with_room(Kind::Simulated, tuning()).await;
    let invite = async |number: u8| {
        let action = Action::Invite { room: ROOM, person: reader(number), role: Role::Member };
        seq(cluster.submit(&request(ANN, 100 + u64::from(number), action, &Content::default())).await)
    };
    join_all((1..=READERS).map(invite)).await;
    let head = seq(cluster.submit(&message(2, "hello")).await);
    (cluster, head)
}

/// Sets the read marks of all readers, evenly spread over time, and waits for the acks.
async fn mark_all(cluster: &Cluster, head: u64) {
    let mark = async |number: u8| {
        tokio::time::sleep(INTERVAL * u32::from(number)).await;
        let mark = request(reader(number), 3, Action::MarkRead { room: ROOM, seq: head }, &Content::default());
        assert_eq!(seq(cluster.submit(&mark).await), head);
    };
    join_all((1..=READERS).map(mark)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn read_marks_spread_over_time_share_entries() {
    let (cluster, head) = room_with_readers().await;
    let before = cluster.settled().await.last_index;
    mark_all(&cluster, head).await;
    // The first 15 marks find a quiet node, and take an entry each. The others take about five.
    let entries = cluster.settled().await.last_index - before;
    assert!(entries <= u64::from(READERS / 3), "{READERS} read marks took {entries} entries");
}

// Promise acked-is-durable.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn acked_read_marks_survive_a_leadership_transfer_and_a_power_failure() {
    let (mut cluster, head) = room_with_readers().await;
    cluster.settled().await;
    let transfer = async {
        tokio::time::sleep(INTERVAL * u32::from(READERS / 2)).await;
        let old = cluster.leader().await;
        let next = cluster.nodes[(old + 1) % 3].info.id;
        cluster.nodes[old].host().transfer_leader(SHARD, next).await.expect("handed over");
    };
    tokio::join!(mark_all(&cluster, head), transfer);
    let old = cluster.leader().await;
    cluster.kill(old).await;
    let rows = cluster.nodes[cluster.leader_except(old).await].shard().rows();
    for number in 1..=READERS {
        assert_eq!(read::unread(&rows, reader(number), &[ROOM]).expect("readable")[0].read, head);
    }
}
