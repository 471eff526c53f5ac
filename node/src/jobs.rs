//! The table of a node's background jobs.
//!
//! Jobs are spawned in table order, which the deterministic simulation depends on. Every background loop needs a row:
//! `clippy.toml` forbids `tokio::spawn` in this crate, and each exception names its row, or the call, stream or replica
//! that bounds the task's lifetime.

use std::{sync::Arc, time::Duration};

use futures_util::future::BoxFuture;
use hansard_runtime::{Job, net::RELAY_PERIOD};
use tokio::task::JoinHandle;

use crate::bots;
use crate::{
    branches::rejoin,
    checkpoints::{gather, keys},
    config::NodeConfig,
    discovery::{bootstrap, cluster_check, peer_probe, readiness},
    incarnations::exchange,
    links::directory,
    member::{archive_status, disk_health, leader_contact, verification},
    meta::{expiry, lease, levels, profile_expiry, time},
    office,
    placement::{balance, controller, failover, hosting, replica_reports},
    raft::{Tuning, abandoned_snapshots, detector},
    shard::{SWEEP_PERIOD, disk_scrub, log_bound, partitions},
    state::Node,
    timers,
};

pub(crate) fn jobs(config: &NodeConfig) -> Vec<Job> {
    TABLE.iter().map(|row| Job { name: row.name, purpose: row.purpose, period: (row.period)(config) }).collect()
}

struct Row {
    name: &'static str,
    purpose: &'static str,
    period: fn(&NodeConfig) -> Option<Duration>,
    start: Start,
}

enum Start {
    /// Spawned when the node has started, and aborted when it stops.
    Spawn(fn(Arc<Node>) -> BoxFuture<'static, ()>),
    /// Spawned by the object that owns the job, and stopped with that object.
    ByOwner,
}

const TABLE: &[Row] = &[
    Row {
        name: "incarnation-exchange",
        purpose: "announces this node's start, and enables its replicas once a majority has recorded it",
        period: |_| Some(exchange::PERIOD),
        start: Start::Spawn(|node| Box::pin(async move { exchange::run(&node.member, &node.incarnations).await })),
    },
    Row {
        name: "bootstrap",
        purpose: "bootstraps or joins a cluster; finishes once the node is a member",
        period: |_| Some(bootstrap::PERIOD),
        start: Start::Spawn(|node| Box::pin(async move { bootstrap::run(&node.member).await })),
    },
    Row {
        name: "cluster-check",
        purpose: "stops the node if its data and its seeds belong to different clusters; finishes once verified",
        period: |_| Some(cluster_check::PERIOD),
        start: Start::Spawn(|node| Box::pin(async move { cluster_check::run(&node.member).await })),
    },
    Row {
        name: "replica-hosting",
        purpose: "opens and removes replicas to match the placement",
        period: |_| Some(hosting::PERIOD),
        start: Start::Spawn(|node| {
            Box::pin(async move {
                let Node { member, placement, routers, counters, .. } = &*node;
                hosting::run(member, &placement.hosting, routers, counters).await
            })
        }),
    },
    Row {
        name: "peer-probe",
        purpose: "probes the other nodes for their addresses, clocks and shard leaders",
        period: |_| Some(peer_probe::PERIOD),
        start: Start::Spawn(|node| Box::pin(async move { peer_probe::run(&node.member).await })),
    },
    Row {
        name: "readiness",
        purpose: "reports the node ready when all its replicas have a leader and have caught up",
        period: |_| Some(readiness::PERIOD),
        start: Start::Spawn(|node| Box::pin(async move { readiness::run(&node.member).await })),
    },
    Row {
        name: "replica-reports",
        purpose: "polls the other nodes for their replicas' applied indexes",
        period: |_| Some(replica_reports::PERIOD),
        start: Start::Spawn(|node| Box::pin(async move { replica_reports::run(&node.member).await })),
    },
    Row {
        name: "relays",
        purpose: "routes connections through a third site while a direct link is down",
        period: |_| Some(RELAY_PERIOD),
        start: Start::Spawn(|node| Box::pin(async move { node.member.maintain_relays().await })),
    },
    Row {
        name: "placement-controller",
        purpose: "moves replicas and retires nodes, while this node leads meta",
        period: |_| Some(controller::PERIOD),
        start: Start::Spawn(|node| {
            Box::pin(
                async move { controller::run(&node.member, &node.routers.directory, &node.placement.move_lock).await },
            )
        }),
    },
    Row {
        name: "rescue",
        purpose: "times the waiting period of a forced failover, and selects surviving replicas while this node leads meta",
        period: |_| Some(failover::PERIOD),
        start: Start::Spawn(|node| {
            Box::pin(async move { failover::run(&node.member, &node.placement.failovers).await })
        }),
    },
    Row {
        name: "leader-balance",
        purpose: "transfers shard leadership to the preferred nodes",
        period: |_| Some(balance::PERIOD),
        start: Start::Spawn(|node| Box::pin(async move { balance::run(&node.member, &node.routers.directory).await })),
    },
    Row {
        name: "feature-level",
        purpose: "raises the feature level once all nodes support it, while this node leads meta",
        period: |_| Some(levels::PERIOD),
        start: Start::Spawn(|node| Box::pin(async move { levels::raise_when_ready(&node.member).await })),
    },
    Row {
        name: "expiry",
        purpose: "applies due approval requests, and expires contacts and accounts, while this node leads meta",
        period: |_| Some(expiry::PERIOD),
        start: Start::Spawn(|node| Box::pin(async move { expiry::run(&node.member).await })),
    },
    Row {
        name: "profile-expiry",
        purpose: "erases expired profile changes, while this node leads meta",
        period: |_| Some(profile_expiry::PERIOD),
        start: Start::Spawn(|node| Box::pin(async move { profile_expiry::run(&node.member).await })),
    },
    Row {
        name: "believed-time",
        purpose: "computes the trusted cluster time, and records it while this node leads meta",
        period: |_| Some(time::PERIOD),
        start: Start::Spawn(|node| Box::pin(async move { time::run(&node.member).await })),
    },
    Row {
        name: "office-lease",
        purpose: "renews the office lease by contacting meta's quorum, if offices are configured",
        period: |_| Some(lease::PERIOD),
        start: Start::Spawn(|node| Box::pin(async move { lease::renew(&node.member).await })),
    },
    Row {
        name: "meta-catch-up",
        purpose: "catches up with meta before a new leader removes members because of the policy",
        period: |_| None,
        start: Start::Spawn(|node| Box::pin(async move { lease::catch_up_on_request(&node.member).await })),
    },
    Row {
        name: "meta-flush",
        purpose: "flushes meta's applied state to disk, if this node is in an office",
        period: |_| Some(lease::PERIOD),
        start: Start::Spawn(|node| Box::pin(async move { lease::keep_durable(&node.member).await })),
    },
    Row {
        name: "signing-key",
        purpose: "registers this node's newest signing key in meta",
        period: |_| Some(keys::PERIOD),
        start: Start::Spawn(|node| Box::pin(async move { keys::announce(&node.member, &node.checkpoints.keys).await })),
    },
    Row {
        name: "checkpoints",
        purpose: "collects checkpoint signatures for the shards that this node leads",
        period: |_| Some(gather::PERIOD),
        start: Start::Spawn(|node| Box::pin(async move { gather::run(&node.member, &node.checkpoints).await })),
    },
    Row {
        name: "leader-updates",
        purpose: "notifies connected routers when a shard's leader changes",
        period: |_| None,
        start: Start::Spawn(|node| {
            Box::pin(async move { directory::broadcast_leaders(&node.routers.directory).await })
        }),
    },
    Row {
        name: "directory-updates",
        purpose: "sends meta's changes to connected routers and, while leading meta, confirms that they are current",
        period: |_| Some(directory::HEARTBEAT),
        start: Start::Spawn(|node| {
            Box::pin(async move { directory::broadcast_meta(&node.member, &node.routers).await })
        }),
    },
    Row {
        name: "leader-contact",
        purpose: "tracks how stale this node's replicas are, if offices are configured",
        period: |_| Some(leader_contact::PERIOD),
        start: Start::Spawn(|node| Box::pin(async move { leader_contact::run(&node.member).await })),
    },
    Row {
        name: "branch-rejoin",
        purpose: "links branches to their origins and syncs their members, in each shard that this node leads",
        period: |_| Some(rejoin::PERIOD),
        start: Start::Spawn(|node| Box::pin(async move { rejoin::run(&node.member).await })),
    },
    Row {
        name: "office-news",
        purpose: "notifies an office's routers of its isolation and local revocations, while leading its first shard",
        period: |_| Some(directory::HEARTBEAT),
        start: Start::Spawn(|node| {
            Box::pin(async move { office::updates::run(&node.member, &node.deferrals, &node.routers.directory).await })
        }),
    },
    Row {
        name: "office-rejoin",
        purpose: "forwards an isolated office's deferred changes to meta, and records revoked users who posted there",
        period: |_| Some(office::rejoin::PERIOD),
        start: Start::Spawn(|node| Box::pin(async move { office::rejoin::run(&node.member, &node.deferrals).await })),
    },
    Row {
        name: "log-bound",
        purpose: "purges the Raft log when it exceeds its size limit",
        period: |_| Some(log_bound::PERIOD),
        start: Start::Spawn(|node| Box::pin(node.member.host.clone().bound_log())),
    },
    Row {
        name: "disk-scrub",
        purpose: "removes erased data from the files on this disk",
        period: |config| Some(disk_scrub::period(config.forget_within)),
        start: Start::Spawn(|node| {
            Box::pin(node.member.host.clone().scrub_erased_data(node.member.config.forget_within))
        }),
    },
    Row {
        name: "abandoned-snapshots",
        purpose: "drops partly received snapshots that have stopped growing",
        period: |_| Some(abandoned_snapshots::period(snapshot_keep())),
        start: Start::Spawn(|node| {
            Box::pin(abandoned_snapshots::drop_abandoned(node.member.store.clone(), snapshot_keep()))
        }),
    },
    Row {
        name: "timers",
        purpose: "sends scheduled messages and confirmation reminders, in each shard that this node leads",
        period: |_| Some(timers::PERIOD),
        start: Start::Spawn(|node| Box::pin(async move { timers::run(&node).await })),
    },
    Row {
        name: "disk-health",
        purpose: "detects that the disk hangs or is very slow",
        period: |_| Some(disk_health::PERIOD),
        start: Start::Spawn(|node| Box::pin(async move { disk_health::run(&node.member).await })),
    },
    Row {
        name: "bot-access",
        purpose: "removes bots whose owner has lost access to a room, in each shard that this node begins to lead",
        period: |_| Some(bots::PERIOD),
        start: Start::Spawn(|node| Box::pin(async move { bots::run(&node).await })),
    },
    Row {
        name: "verification",
        purpose: "verifies the checksums of all stored rows",
        period: |_| Some(verification::PERIOD),
        start: Start::Spawn(|node| Box::pin(async move { verification::run(&node.member).await })),
    },
    Row {
        name: "archive-status",
        purpose: "measures archived history, and checks that the history stores are readable",
        period: |_| Some(archive_status::PERIOD),
        start: Start::Spawn(|node| Box::pin(async move { archive_status::run(&node.member).await })),
    },
    Row {
        name: "failure-detector",
        purpose: "marks unresponsive nodes as lost",
        period: |config| Some(detector::period(config.tuning().silence)),
        // Started by `Detector::start`, before any replica opens.
        start: Start::ByOwner,
    },
    Row {
        name: "listener",
        purpose: "serves requests from nodes, routers and workers",
        period: |_| None,
        // Started by `rpc::server::serve`. It outlives the other jobs during a drain.
        start: Start::ByOwner,
    },
    Row {
        name: "rule-book",
        purpose: "reloads the policy and users' segments when meta changes",
        period: |_| None,
        // Started by `ShardHost`, together with the replica of `meta`.
        start: Start::ByOwner,
    },
    Row {
        name: "shard-sweep",
        purpose: "records refusal counts and erases expired content, in each shard that this node leads",
        period: |_| Some(SWEEP_PERIOD),
        // Started by `ShardHandle::start`, once for each replica.
        start: Start::ByOwner,
    },
    Row {
        name: "cuts",
        purpose: "records the start and end of network partitions, in each office shard that this node leads",
        period: |_| Some(partitions::PERIOD),
        // Started by `ShardHandle::start`, once for each replica.
        start: Start::ByOwner,
    },
    Row {
        name: "beyond",
        purpose: "acknowledges writes once an off-site replica has stored them",
        period: |_| None,
        // Started by `ShardHandle::start`, once for each replica.
        start: Start::ByOwner,
    },
    Row {
        name: "rule-enforcement",
        purpose: "removes users from rooms as the policy requires, in each shard that this node leads",
        period: |_| None,
        // Started by `ShardHandle::start`, once for each replica.
        start: Start::ByOwner,
    },
    Row {
        name: "admissions",
        purpose: "adds approved users to rooms, and makes rooms follow their groups, in each shard that this node leads",
        period: |_| Some(crate::shard::ADMISSION_PERIOD),
        // Started by `ShardHandle::start`, once for each replica.
        start: Start::ByOwner,
    },
];

fn snapshot_keep() -> Duration {
    Tuning::default().snapshot_keep
}

pub(crate) struct RunningJobs(Vec<JoinHandle<()>>);

impl RunningJobs {
    #[expect(clippy::disallowed_methods, reason = "these are the rows of the table")]
    pub(crate) fn start(node: &Arc<Node>) -> Self {
        let tasks = TABLE.iter().filter_map(|row| match row.start {
            Start::Spawn(job) => Some(tokio::spawn(job(node.clone()))),
            Start::ByOwner => None,
        });
        Self(tasks.collect())
    }

    /// Aborts all jobs, without waiting for them to finish.
    pub(crate) fn abort(&mut self) {
        for task in self.0.drain(..) {
            task.abort();
        }
    }
}
