//! Tests for nodes whose disks hang or are very slow.

use std::time::Duration;

use hansard_domain::PersonId;
use hansard_node::run;
use hansard_storage::SimDisk;

use crate::{
    full_disks::seams_with,
    harness::{Cluster, eventually, wait_for_metric},
    router::Router,
};

const ALICE: PersonId = PersonId::from_bytes([1; 16]);
/// The three room shards and `meta`.
const GROUPS: u64 = 4;

/// Makes the disks fast again when dropped, so that the nodes of a failed test can stop.
struct Disks([SimDisk; 3]);

impl Drop for Disks {
    fn drop(&mut self) {
        self.0.iter().for_each(|disk| disk.delay_syncs(Duration::ZERO));
    }
}

/// Starts a cluster, and waits until its leaders are balanced.
async fn start() -> (Cluster, Disks) {
    let (mut cluster, disks) = (Cluster::planned(3, |_| {}), [1, 2, 3].map(SimDisk::new));
    for (at, disk) in disks.iter().enumerate() {
        cluster.nodes[at] = Some(run(cluster.configs[at].clone(), seams_with(disk.clone())).await.unwrap());
    }
    cluster.ready().await;
    eventually("every node leads", || (0..3).all(|at| metric(&cluster, at, "leaders") > 0)).await;
    (cluster, Disks(disks))
}

fn metric(cluster: &Cluster, at: usize, name: &str) -> u64 {
    let (page, name) = (cluster.nodes[at].as_ref().unwrap().inspector().metrics(), format!("hansard_node_{name} "));
    page.lines().find_map(|line| line.strip_prefix(&name)?.parse().ok()).unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn idle_node_with_a_hung_disk_is_unready_and_leads_nothing_until_it_recovers() {
    let (cluster, disks) = start().await;
    let room = Router::new(&cluster).create_room(ALICE).await;

    disks.0[2].delay_syncs(Duration::MAX);
    let led_by_others = || metric(&cluster, 0, "leaders") + metric(&cluster, 1, "leaders");
    eventually("the other nodes lead all shards", || led_by_others() == GROUPS).await;
    wait_for_metric(&cluster, 2, "hansard_node_disk_slow", |slow| slow == 1.0).await;
    wait_for_metric(&cluster, 2, "hansard_ready", |ready| ready == 0.0).await;
    assert!(cluster.probe(2, "/readyz").await.contains("the disk hangs"));
    assert_eq!(Router::new(&cluster).send_message(ALICE, room, "on two disks").await, 2);

    drop(disks);
    cluster.ready().await;
    eventually("the node leads again", || metric(&cluster, 2, "leaders") > 0).await;
    assert_eq!(metric(&cluster, 2, "disk_slow"), 0);
    cluster.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn cluster_keeps_serving_and_stays_ready_when_all_disks_are_slow() {
    let (cluster, disks) = start().await;
    let router = Router::new(&cluster);
    let room = router.create_room(ALICE).await;

    disks.0.iter().for_each(|disk| disk.delay_syncs(Duration::from_millis(1_500)));
    let terms = || [0, 1, 2].map(|at| metric(&cluster, at, "terms_total"));
    let before = terms();
    futures_util::future::join_all((0..3).map(|_| router.send_message(ALICE, room, "slowly"))).await;
    eventually("all nodes report a slow disk", || (0..3).all(|at| metric(&cluster, at, "disk_slow") == 1)).await;
    assert_eq!(router.send_message(ALICE, room, "still slowly").await, 5);
    assert!(cluster.nodes.iter().flatten().all(hansard_node::NodeHandle::ready));
    assert_eq!(terms(), before, "no leader has changed");
    drop(disks);
    cluster.shutdown().await;
}
