//! Requests the applied index from shard leaders. In a cluster with offices, every replica polls its leader
//! continuously, so that it can detect a lost leader and knows how stale its rows are.

use std::time::Duration;

use futures_util::future::join_all;
use hansard_domain::{NodeId, ShardId, meta::MetaView, read};
use hansard_proto::{cluster::v1 as wire, convert::bytes};
use tokio::time::MissedTickBehavior;

use super::ClusterMember;
use crate::shard::{ReadError, Replica};

/// The polling interval, which is also the timeout of each poll.
pub(crate) const PERIOD: Duration = Duration::from_secs(2);

/// A shard is unreachable when no leader has responded for this long: two polls, and longer than an election takes.
const UNREACHABLE_AFTER: Duration = Duration::from_secs(5);

/// Polls the leaders periodically to track how stale this node's replicas are.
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

/// Whether a replica has had no contact with a leader for longer than an election takes. Always `false` without
/// offices.
pub(crate) fn is_out_of_reach(view: &MetaView, replica: &Replica) -> bool {
    !view.offices.is_empty() && replica.time_since_confirmation() > UNREACHABLE_AFTER
}

/// Returns the time up to which a replica has all acknowledged writes, in microseconds UTC. Returns `None` if that time
/// is older than the lease of this node's office or, at a site without an office, the lease of the shard's home office.
pub(crate) fn as_of_us(member: &ClusterMember, view: &MetaView, replica: &Replica) -> Option<i64> {
    let home = || view.offices.get(&view.place(replica.id())?.home.as_ref()?.site);
    let lease = Duration::from_secs(view.offices.get(&member.config.site).or_else(home)?.lease_s);
    let now_us = member.seams.clock.now_us();
    let age = replica.known_age().or_else(|| {
        // The replica has had no leader since it started, so use its newest entry's time. If the clock is behind that
        // time, the age is unknown.
        let age_us = now_us.checked_sub(read::last_us(&replica.rows()).ok()?)?;
        u64::try_from(age_us).ok().map(Duration::from_micros)
    });
    Some(now_us - i64::try_from(age.filter(|age| *age <= lease)?.as_micros()).ok()?)
}

/// Returns the applied index of the shard's leader, after a quorum has confirmed its leadership. If another node leads,
/// waits for at most `timeout`.
pub(crate) async fn confirmed_index(member: &ClusterMember, replica: &Replica, timeout: Duration) -> Option<u64> {
    match own_index(replica).await {
        Ok(index) => Some(index),
        Err(ReadError::NotLeader { leader }) => {
            tokio::time::timeout(timeout, request_read_index(member, replica.id(), leader?)).await.ok().flatten()
        }
        Err(_) => None,
    }
}

/// Returns this replica's applied index, after a quorum has confirmed that it is the leader.
pub(crate) async fn own_index(replica: &Replica) -> Result<u64, ReadError> {
    replica.read_index().await?;
    let (_, index) = *replica.progress().applied().borrow();
    Ok(index)
}

async fn request_read_index(member: &ClusterMember, shard: ShardId, leader: NodeId) -> Option<u64> {
    let mut peer = member.peer_clients.client(&member.lookup(leader)?.address).ok()?;
    let request = wire::ReadIndexRequest { shard: bytes(shard), cluster: member.binding.to_wire() };
    let response = peer.read_index(request).await.ok()?.into_inner();
    response.done.then_some(response.index)
}
