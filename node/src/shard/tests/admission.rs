use super::cluster::{Cluster, SHARD, tuning};
use crate::raft::test_store::Kind;

// Promise stale-nodes-stay-out.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn restarted_node_that_knows_no_voters_needs_a_witness() {
    for has_meta in [false, true] {
        let cluster = Cluster::idle(2, Kind::Simulated, tuning()).await;
        let (id, host) = (cluster.nodes[0].info.id, cluster.nodes[0].host());
        host.suspend();
        host.start(SHARD).await.expect("the shard starts");
        if has_meta {
            host.start_meta().await.expect("meta starts");
        }
        for has_witness in [false, true] {
            assert_eq!(host.admit(|node| node == id || has_witness, |_| false, has_witness).await, has_witness);
            assert_eq!(host.suspended(), !has_witness);
            assert_eq!(host.replica(SHARD).expect("the shard is hosted").admission().is_admitted(), has_witness);
        }
        cluster.close().await;
    }
}
