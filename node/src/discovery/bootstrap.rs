//! From an empty disk into a cluster: founds one with the other seeds, or registers with the one there is.

use std::{error::Error, sync::Arc, time::Duration};

use bytes::Bytes;
use futures_util::future::join_all;
use hansard_domain::{ClusterId, ShardId};
use hansard_failpoint::{self as failpoint, Point};
use hansard_proto::cluster::v1 as wire;

use super::{
    decision::{Decision, Greeting, Situation, decide},
    key_check,
};
use crate::{
    member::Told,
    meta::{
        levels::{self, Serves},
        proposing::register,
    },
    raft::NodeInfo,
    state::Node,
};

/// Between two rounds of greetings.
const ROUND: Duration = Duration::from_millis(300);

/// How long a seed may take to answer.
const ANSWER: Duration = Duration::from_secs(2);

/// Runs until this node takes part in a cluster's meta group.
pub(crate) async fn bootstrap(node: Arc<Node>) {
    let mut said = String::new();
    while !node.is_founded() {
        let situation = situation(&node).await;
        if node.misplaced.borrow().is_some() {
            // It ends, and joins nobody before.
            return;
        }
        match decide(&situation) {
            Decision::Found(nodes) => {
                if let Err(error) = found(&node, nodes).await {
                    tracing::warn!(%error, "the founding did not succeed yet");
                }
            }
            Decision::Join(cluster, members) => {
                if let Err(error) = join(&node, cluster, &members).await {
                    tracing::warn!(%error, "joining did not succeed yet");
                }
            }
            Decision::Wait(why) => {
                let why = unless_expired(&node, why);
                node.health.set_ready(Err(format!("it waits for the cluster: {why}")));
                if why != said {
                    tracing::info!(why, "waiting for the cluster");
                    said = why;
                }
            }
        }
        tokio::time::sleep(ROUND).await;
    }
    tracing::info!(node = node.local.id, "part of the cluster");
}

/// What a node waits for, or that its certificate has expired: who refuses that says so in one word or another, or says nothing.
pub(super) fn unless_expired(node: &Node, why: String) -> String {
    match node.calls.has_expired(node.seams.clock.now_us() / 1_000_000) {
        true => "this node's own certificate has expired, so the others refuse it: renew it".to_owned(),
        false => why,
    }
}

async fn situation(node: &Arc<Node>) -> Situation {
    let greetings = node.config.seeds.iter().map(|address| greet(node, address));
    Situation {
        id: node.local.id,
        bound: node.binding.cluster(),
        expect: node.config.bootstrap_expect,
        seeds: join_all(greetings).await,
    }
}

/// Asks the node at an address who it is, and what time; notes whom it knows.
///
/// # Errors
/// Why it does not answer, behind the address.
pub(crate) async fn greet(node: &Node, address: &str) -> Result<Greeting, String> {
    let silent = |why: String| format!("{address}: {why}");
    let clock = &node.seams.clock;
    let request = wire::GreetRequest {
        node: Some(node.local.clone().into()),
        cluster: node.greeted_cluster(),
        protocol: crate::rpc::PROTOCOL,
        now_us: clock.now_us(),
        release: levels::RELEASE.to_owned(),
        levels: Some(levels::told(node)),
    };
    let mut client = node.calls.client(address).map_err(|error| silent(error.to_string()))?;
    let asked_us = clock.uptime_us();
    let answer = tokio::time::timeout(ANSWER, client.greet(request)).await;
    let answer = answer.map_err(|_| silent("no answer in time".to_owned()))?;
    let answer = answer.map_err(|status| silent(cause(&status)))?.into_inner();
    let took = Duration::from_micros(u64::try_from(clock.uptime_us() - asked_us).unwrap_or_default());
    let greeted = NodeInfo::from(answer.node.ok_or_else(|| silent("it does not say who it is".to_owned()))?);
    if !node.is_foreign(&answer.cluster) {
        if node.said(greeted.clone()) {
            let leads = answer.leads.iter().filter_map(|led| Some((ShardId::from_slice(&led.shard).ok()?, led.term)));
            node.known.told(greeted.id, Told { full: answer.full, leads: leads.collect() });
            levels::check(node, answer.levels.as_ref());
            key_check::check(node, &greeted.to_string(), &answer.cluster_key);
            node.known.can_serve(greeted.id, Serves::read(answer.release, answer.levels));
            node.known.took(greeted.id, took);
            if node.holds_shards(greeted.id) {
                node.clocks.answered(greeted.id, answer.now_us, asked_us);
            }
        }
        for known in answer.known {
            node.known.hear_of(known.into());
        }
    }
    Ok(Greeting {
        node: greeted,
        cluster: ClusterId::from_slice(&answer.cluster).ok(),
        before: answer.before.iter().filter_map(|before| ClusterId::from_slice(before).ok()).collect(),
        expect: answer.bootstrap_expect,
    })
}

/// What lies below a failed call, such as a certificate that has expired.
fn cause(status: &tonic::Status) -> String {
    let mut lowest: &dyn Error = status;
    while let Some(below) = lowest.source() {
        lowest = below;
    }
    let text = match lowest.downcast_ref::<tonic::Status>() {
        Some(status) => status.message().to_owned(),
        None => lowest.to_string(),
    };
    // What is said of an expired certificate ends with the time, and would be another reason each second.
    text.split(": verification time").next().unwrap_or_default().to_owned()
}

async fn found(node: &Arc<Node>, nodes: Vec<NodeInfo>) -> Result<(), String> {
    let cluster = node.binding.cluster().unwrap_or_else(|| ClusterId::from_bytes(node.draw()));
    for other in nodes.iter().filter(|other| other.id != node.local.id) {
        let request = wire::HostShardRequest {
            shard: Bytes::copy_from_slice(ShardId::META.as_bytes()),
            cluster: Bytes::copy_from_slice(cluster.as_bytes()),
        };
        node.calls.host_shard(other, request).await?;
    }
    failpoint::pass(Point::FoundingAsked);
    // From here on this node insists on this cluster, also after a restart; the others follow its first word in meta.
    node.binding.bind(cluster).map_err(|error| error.to_string())?;
    failpoint::pass(Point::FoundingBound);
    let meta = node.start_meta().await?;
    meta.initialize(nodes).await.map_err(|error| error.to_string())?;
    failpoint::pass(Point::Founded);
    tracing::info!(%cluster, "founded a cluster");
    Ok(())
}

async fn join(node: &Arc<Node>, cluster: ClusterId, members: &[NodeInfo]) -> Result<(), String> {
    node.binding.bind(cluster).map_err(|error| error.to_string())?;
    failpoint::pass(Point::JoinBound);
    for member in members {
        node.said(member.clone());
    }
    register(node).await.map_err(|error| error.to_string())
}
