//! The table of the loops that a node runs by itself.
//!
//! Rows are spawned in their order, which the deterministic simulation depends on. A loop cannot be started without a
//! row: `clippy.toml` forbids `tokio::spawn` in this crate, and each exception names its row, or the call, stream or
//! replica that its task ends with.

use std::{sync::Arc, time::Duration};

use futures_util::future::BoxFuture;
use hansard_runtime::{Job, net::RELAY_PERIOD};
use tokio::task::JoinHandle;

use crate::{
    branches::rejoin,
    checkpoints::{gather, keys},
    config::NodeConfig,
    discovery::{bootstrap, cluster_check, peer_probe, readiness},
    incarnations::exchange,
    links::directory,
    member::leader_contact,
    meta::{expiry, lease, levels, time},
    office,
    placement::{balance, controller, hosting, replica_reports, rescue},
    raft::{Tuning, abandoned_snapshots, detector},
    shard::{SWEEP_PERIOD, cuts, disk_scrub, log_bound},
    state::Node,
    timers,
};

/// The jobs of a node. A few periods follow from its configuration.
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
    /// Spawned by the object that it works for, with which it begins and ends.
    ByOwner,
}

const TABLE: &[Row] = &[
    Row {
        name: "incarnation-exchange",
        purpose: "tells the other nodes of this start, and admits replicas once a majority has noted it",
        period: |_| Some(exchange::PERIOD),
        start: Start::Spawn(|node| Box::pin(async move { exchange::run(&node.member, &node.incarnations).await })),
    },
    Row {
        name: "bootstrap",
        purpose: "founds a cluster or joins one; ends once the node is part of it",
        period: |_| Some(bootstrap::PERIOD),
        start: Start::Spawn(|node| Box::pin(async move { bootstrap::run(&node.member).await })),
    },
    Row {
        name: "cluster-check",
        purpose: "stops the node if its data is of another cluster than the seeds; ends once that is settled",
        period: |_| Some(cluster_check::PERIOD),
        start: Start::Spawn(|node| Box::pin(async move { cluster_check::run(&node.member).await })),
    },
    Row {
        name: "replica-hosting",
        purpose: "opens and removes replicas as the placement says",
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
        purpose: "greets the other nodes, to learn their addresses, clocks and leaderships",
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
        purpose: "asks the other nodes how far their replicas have applied",
        period: |_| Some(replica_reports::PERIOD),
        start: Start::Spawn(|node| Box::pin(async move { replica_reports::run(&node.member).await })),
    },
    Row {
        name: "relays",
        purpose: "routes connections through a third site while a direct link has failed",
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
        purpose: "counts the wait of an office's rescue, and chooses its shards' heirs while this node leads meta",
        period: |_| Some(rescue::PERIOD),
        start: Start::Spawn(|node| Box::pin(async move { rescue::run(&node.member, &node.placement.rescues).await })),
    },
    Row {
        name: "leader-balance",
        purpose: "hands leaderships over to the nodes that should have them",
        period: |_| Some(balance::PERIOD),
        start: Start::Spawn(|node| Box::pin(async move { balance::run(&node.member, &node.routers.directory).await })),
    },
    Row {
        name: "feature-level",
        purpose: "raises the feature level once all nodes can serve it, while this node leads meta",
        period: |_| Some(levels::PERIOD),
        start: Start::Spawn(|node| Box::pin(async move { levels::rise(&node.member).await })),
    },
    Row {
        name: "expiry",
        purpose: "confirms acts, ends contacts and locks accounts that are due, while this node leads meta",
        period: |_| Some(expiry::PERIOD),
        start: Start::Spawn(|node| Box::pin(async move { expiry::run(&node.member).await })),
    },
    Row {
        name: "believed-time",
        purpose: "decides what time the cluster believes, and records it while this node leads meta",
        period: |_| Some(time::PERIOD),
        start: Start::Spawn(|node| Box::pin(async move { time::run(&node.member).await })),
    },
    Row {
        name: "office-lease",
        purpose: "asks meta's quorum how far it has committed, which renews the lease, if offices are set",
        period: |_| Some(lease::PERIOD),
        start: Start::Spawn(|node| Box::pin(async move { lease::renew(&node.member).await })),
    },
    Row {
        name: "meta-flush",
        purpose: "makes what meta has applied durable, if this node is in an office",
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
        purpose: "gathers signatures for the records that this node leads",
        period: |_| Some(gather::PERIOD),
        start: Start::Spawn(|node| Box::pin(async move { gather::run(&node.member, &node.checkpoints).await })),
    },
    Row {
        name: "leader-updates",
        purpose: "tells the linked routers when a shard's leader changes",
        period: |_| None,
        start: Start::Spawn(|node| Box::pin(async move { directory::tell_leaders(&node.routers.directory).await })),
    },
    Row {
        name: "directory-updates",
        purpose: "tells the linked routers what meta applies, and, while leading meta, that it is fresh",
        period: |_| Some(directory::HEARTBEAT),
        start: Start::Spawn(|node| Box::pin(async move { directory::tell_meta(&node.member, &node.routers).await })),
    },
    Row {
        name: "leader-contact",
        purpose: "keeps the age of this node's replicas known, where the cluster has offices",
        period: |_| Some(leader_contact::PERIOD),
        start: Start::Spawn(|node| Box::pin(async move { leader_contact::run(&node.member).await })),
    },
    Row {
        name: "branch-rejoin",
        purpose: "links branches to their origins and follows their members, in each shard that this node leads",
        period: |_| Some(rejoin::PERIOD),
        start: Start::Spawn(|node| Box::pin(async move { rejoin::run(&node.member).await })),
    },
    Row {
        name: "office-news",
        purpose: "tells the routers of an office that it is alone and what it has revoked, while leading its first shard",
        period: |_| Some(directory::HEARTBEAT),
        start: Start::Spawn(|node| {
            Box::pin(async move { office::news::run(&node.member, &node.deferrals, &node.routers.directory).await })
        }),
    },
    Row {
        name: "office-rejoin",
        purpose: "passes on to meta what an office did while it was alone, and records who was revoked and spoke there",
        period: |_| Some(office::rejoin::PERIOD),
        start: Start::Spawn(|node| Box::pin(async move { office::rejoin::run(&node.member, &node.deferrals).await })),
    },
    Row {
        name: "log-bound",
        purpose: "purges the Raft log beyond its limit in bytes",
        period: |_| Some(log_bound::PERIOD),
        start: Start::Spawn(|node| Box::pin(node.member.host.clone().bound_log())),
    },
    Row {
        name: "disk-scrub",
        purpose: "removes erased data from the files on this disk",
        period: |config| Some(disk_scrub::period(config.forget_within)),
        start: Start::Spawn(|node| Box::pin(node.member.host.clone().forget(node.member.config.forget_within))),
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
        purpose: "sends scheduled messages and reminds people to confirm, in each shard that this node leads",
        period: |_| Some(timers::PERIOD),
        start: Start::Spawn(|node| Box::pin(async move { timers::run(&node).await })),
    },
    Row {
        name: "failure-detector",
        purpose: "declares nodes lost that have fallen silent",
        period: |config| Some(detector::period(config.tuning().silence)),
        // `Detector::start`, before any replica opens.
        start: Start::ByOwner,
    },
    Row {
        name: "listener",
        purpose: "serves the calls of nodes, routers and workers",
        period: |_| None,
        // `rpc::server::serve`; it outlives the other jobs in a drain.
        start: Start::ByOwner,
    },
    Row {
        name: "rule-book",
        purpose: "follows the rule book, and where people belong by it, as meta changes",
        period: |_| None,
        // `ShardHost`, with meta's replica.
        start: Start::ByOwner,
    },
    Row {
        name: "shard-sweep",
        purpose: "records counted refusals and erases expired contents, in each shard that this node leads",
        period: |_| Some(SWEEP_PERIOD),
        // `ShardHandle::start`, once for each replica.
        start: Start::ByOwner,
    },
    Row {
        name: "cuts",
        purpose: "records that an office is alone or back, in each shard with a home that this node leads",
        period: |_| Some(cuts::PERIOD),
        // `ShardHandle::start`, once for each replica.
        start: Start::ByOwner,
    },
    Row {
        name: "beyond",
        purpose: "lets writers' answers go when their entries have a copy outside the shard's home",
        period: |_| None,
        // `ShardHandle::start`, once for each replica.
        start: Start::ByOwner,
    },
    Row {
        name: "rule-enforcement",
        purpose: "removes people from rooms as the rule book demands, in each shard that this node leads",
        period: |_| None,
        // `ShardHandle::start`, once for each replica.
        start: Start::ByOwner,
    },
];

fn snapshot_keep() -> Duration {
    Tuning::default().snapshot_keep
}

/// The tasks that were spawned from the table.
pub(crate) struct RunningJobs(Vec<JoinHandle<()>>);

impl RunningJobs {
    /// Spawns the jobs, in the order of the table.
    #[expect(clippy::disallowed_methods, reason = "these are the rows of the table")]
    pub(crate) fn start(node: &Arc<Node>) -> Self {
        let tasks = TABLE.iter().filter_map(|row| match row.start {
            Start::Spawn(job) => Some(tokio::spawn(job(node.clone()))),
            Start::ByOwner => None,
        });
        Self(tasks.collect())
    }

    /// Aborts them all, without waiting for their ends.
    pub(crate) fn abort(&mut self) {
        for task in self.0.drain(..) {
            task.abort();
        }
    }
}
