//! Asks shards' leaders how far they have applied. Where the cluster has offices every replica does so all the time, so
//! that it knows when it has lost its leader, and how old its rows were then.

use std::time::Duration;

use futures_util::future::join_all;
use hansard_domain::{NodeId, ShardId, meta::MetaView, read};
use hansard_proto::{cluster::v1 as wire, convert::bytes};
use tokio::time::MissedTickBehavior;

use super::ClusterMember;
use crate::shard::{ReadError, Replica};

/// How often each replica asks, and how long it waits for the answer.
pub(crate) const PERIOD: Duration = Duration::from_secs(2);

/// A shard is out of reach when no leader has answered for so long: two rounds, and more than an election takes.
const OUT_OF_REACH: Duration = Duration::from_secs(5);

/// Keeps the age of this node's replicas known.
pub(crate) async fn run(member: &ClusterMember) {
    let mut rounds = tokio::time::interval(PERIOD);
    rounds.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        rounds.tick().await;
        let Some(view) = member.view().filter(|view| !view.offices.is_empty()) else { continue };
        let replicas: Vec<Replica> = view.shards.iter().filter_map(|place| member.host.replica(place.shard)).collect();
        let renewals = replicas.iter().map(|replica| {
            tokio::time::timeout(PERIOD, replica.age_within(PERIOD / 4, confirmed_index(member, replica, PERIOD)))
        });
        join_all(renewals).await;
    }
}

/// Whether a replica has lost its shard's leader for longer than a failover takes.
pub(crate) fn is_out_of_reach(view: &MetaView, replica: &Replica) -> bool {
    !view.offices.is_empty() && replica.unreached_for() > OUT_OF_REACH
}

/// The time, microseconds UTC, before which a replica has all that was acknowledged; `None` once that is longer ago than
/// the lease of this node's office or, at a site that has none, than that of the shard's home.
pub(crate) fn as_of_us(member: &ClusterMember, view: &MetaView, replica: &Replica) -> Option<i64> {
    let home = || view.offices.get(&view.place(replica.id())?.home.as_ref()?.site);
    let lease = Duration::from_secs(view.offices.get(&member.config.site).or_else(home)?.alone_s);
    let now_us = member.seams.clock.now_us();
    let age = replica.known_age().or_else(|| {
        // It was started without a leader, and goes by its newest entry. A clock that is behind that shows nothing.
        let age_us = now_us.checked_sub(read::last_us(&replica.rows()).ok()?)?;
        u64::try_from(age_us).ok().map(Duration::from_micros)
    });
    Some(now_us - i64::try_from(age.filter(|age| *age <= lease)?.as_micros()).ok()?)
}

/// How far the shard's leader has applied, a quorum having confirmed it. Another node is waited for `within` that time.
pub(crate) async fn confirmed_index(member: &ClusterMember, replica: &Replica, within: Duration) -> Option<u64> {
    match own_index(replica).await {
        Ok(index) => Some(index),
        Err(ReadError::NotLeader { leader }) => {
            tokio::time::timeout(within, ask(member, replica.id(), leader?)).await.ok().flatten()
        }
        Err(_) => None,
    }
}

/// How far this replica has applied, a quorum having confirmed that it leads.
///
/// # Errors
/// Those of [`Replica::read_index`].
pub(crate) async fn own_index(replica: &Replica) -> Result<u64, ReadError> {
    replica.read_index().await?;
    let (_, index) = *replica.progress().applied().borrow();
    Ok(index)
}

async fn ask(member: &ClusterMember, shard: ShardId, leader: NodeId) -> Option<u64> {
    let mut peer = member.peer_clients.client(&member.lookup(leader)?.address).ok()?;
    let request = wire::ReadIndexRequest { shard: bytes(shard), cluster: member.binding.to_wire() };
    let answer = peer.read_index(request).await.ok()?.into_inner();
    answer.done.then_some(answer.index)
}
