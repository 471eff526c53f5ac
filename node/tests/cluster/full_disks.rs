//! Tests for a cluster in which all disks are nearly full.

use std::{sync::Arc, time::Duration};

use hansard_domain::PersonId;
use hansard_node::{Seams, run};
use hansard_storage::{Options, RocksOptions, SimDisk, Store, disk::SimDiskFaults};
use tokio::time::timeout;

use crate::{
    harness::{Cluster, seams, wait_for_metric},
    router::Router,
};

const ALICE: PersonId = PersonId::from_bytes([1; 16]);
const RESERVE_BYTES: u64 = 1 << 30;

pub(crate) fn seams_with(disk: SimDisk) -> Seams {
    let open = move |options: Options| {
        let options =
            Options { segment_bytes: 4 << 20, ballast_bytes: 0, stop_accepting_below: RESERVE_BYTES, ..options };
        let real = hansard_storage::Seams::real(&options, RocksOptions::default());
        let fatal = Arc::new(|what: &str| eprintln!("storage failed: {what}"));
        Store::open(options, hansard_storage::Seams { disk: Arc::new(disk.clone()), fatal, ..real })
    };
    Seams { open: Some(Arc::new(open)), ..seams() }
}

// Promise full-disk-loses-nothing.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn first_node_with_free_space_leads_without_the_recovery_period() {
    let mut cluster = Cluster::planned(3, |_| {});
    let disks = [1, 2, 3].map(SimDisk::new);
    for (at, disk) in disks.iter().enumerate() {
        cluster.nodes[at] = Some(run(cluster.configs[at].clone(), seams_with(disk.clone())).await.unwrap());
    }
    cluster.ready().await;
    let router = Router::new(&cluster);
    let room = router.create_room(ALICE).await;
    wait_for_metric(&cluster, 0, "hansard_node_leaders", |leads| leads > 0.0).await;
    for (at, disk) in disks.iter().enumerate() {
        disk.set_faults(SimDiskFaults { capacity: Some(RESERVE_BYTES), ..Default::default() });
        wait_for_metric(&cluster, at, "hansard_node_accepting", |accepting| accepting == 0.0).await;
        if at < 2 {
            wait_for_metric(&cluster, at, "hansard_node_leaders", |leads| leads == 0.0).await;
        }
    }

    disks[0].set_faults(SimDiskFaults::default());
    let transferred = wait_for_metric(&cluster, 2, "hansard_node_leaders", |leads| leads == 0.0);
    timeout(Duration::from_secs(50), transferred).await.expect("the node takes over before a minute has passed");
    assert_eq!(router.send_message(ALICE, room, "there is space again").await, 2);
    cluster.shutdown().await;
}
