//! A replica moves off a node and back, and the node is killed soon afterwards, when its disk may still mark the
//! replica as removed. The node must keep all of the replica's data, as if it had never left.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};
use hansard_client::v1::{GetClusterStatusResponse, Node, NodeState, Shard};

use super::{Fault, Kind, Lane, Outcome};
use crate::claims::{Claim, Needs};
use crate::folder::DataCopy;
use crate::members::move_replica;
use crate::progress::of_node;
use crate::rig::Rig;
use crate::scheduler::bring_up;
use crate::slot::Slot;

pub(super) const KIND: Kind = Kind {
    name: "returned_replica",
    // An overlapping fault that removes replicas would find this one in transit, and send it elsewhere.
    lane: Lane::Displace,
    // The fault claims a node itself, because the choice depends on replica placement.
    needs: Needs::Nothing,
    seconds: 0..=0,
    draw: |_, _| Box::new(ReturnedReplica),
};

/// How long to wait for a replica that can move away and back. Nodes may be unreachable, and replicas may still be
/// moving after an earlier fault.
const FIND_TIMEOUT: Duration = Duration::from_secs(300);
/// The number of times that a node is chosen.
const ATTEMPTS: u32 = 10;
/// How long to wait for other faults to release the node.
const CLAIM_TIMEOUT: Duration = Duration::from_secs(600);
/// The time allowed for a node to delete a replica that moved away. It keeps the data for a minute, counted again from
/// each restart.
const REMOVAL_TIMEOUT: Duration = Duration::from_secs(300);
/// A node syncs applied entries within this time.
const SYNC_DELAY: Duration = Duration::from_secs(1);

struct ReturnedReplica;

/// A possible move of a replica to another node and back.
struct Trip {
    shard: String,
    home: u64,
    away: u64,
    /// The address of the `home` node.
    address: String,
}

impl Fault for ReturnedReplica {
    fn install(&mut self, rig: &Rig, _: &[usize]) -> Result<Outcome> {
        let (trip, _claim) = claim_trip(rig)?;
        let slot = rig.slot_at(&trip.address)?;
        move_replica(rig, &trip.shard, trip.home, trip.away)?;
        let until = Instant::now() + REMOVAL_TIMEOUT;
        while applied(slot, &trip.shard).is_none_or(|applied| applied.is_some()) {
            if Instant::now() > until || rig.is_aborted() {
                return Ok(Outcome::Indeterminate(format!("{} keeps shard {}", slot.name, trip.shard)));
            }
            rig.sleep(Duration::from_millis(200));
            bring_up(rig, &[slot.number]);
        }
        move_replica(rig, &trip.shard, trip.away, trip.home)?;
        let back = applied(slot, &trip.shard).flatten().unwrap_or(0);
        rig.sleep(SYNC_DELAY);
        slot.process.kill()?;
        let kept = DataCopy::take(rig, slot)?.shards()?.get(&trip.shard).map_or(0, |shard| shard.last);
        slot.process.start()?;
        let what = format!("{}: shard {} came back, up to {back}, and has {kept}", slot.name, trip.shard);
        if kept < back {
            rig.journal.fail(format!("a replica that came back is not there after a kill: {what}"));
        }
        Ok(if back > 0 { Outcome::Installed(what) } else { Outcome::Indeterminate(what) })
    }

    fn undo(&mut self, _: &Rig, _: &[usize]) -> Result<()> {
        Ok(())
    }
}

/// Finds a trip and claims its home node. Replicas and leaders can move while other faults hold that node. If it then
/// has no trip, the search starts again.
fn claim_trip(rig: &Rig) -> Result<(Trip, Claim<'_>)> {
    for _ in 0..ATTEMPTS {
        let Trip { address, .. } = find(rig, FIND_TIMEOUT, |_| true).context("no replica can move away and back")?;
        let node = rig.slot_at(&address)?.number;
        let claim = rig.claims.take_node(node, CLAIM_TIMEOUT).context("another fault does not release the node")?;
        bring_up(rig, &[node]);
        if let Some(trip) = find(rig, FIND_TIMEOUT / ATTEMPTS, |trip| trip.address == address) {
            return Ok((trip, claim));
        }
    }
    bail!("in {ATTEMPTS} attempts, no replica of the claimed node could move away and back")
}

/// Waits for a trip that satisfies `wanted`.
fn find(rig: &Rig, timeout: Duration, wanted: impl Fn(&Trip) -> bool) -> Option<Trip> {
    let mut found = None;
    rig.wait(timeout, || {
        found = rig.operator.status().ok().and_then(|status| trips(&status).into_iter().find(&wanted));
        found.is_some()
    });
    found
}

/// Returns a shard's applied index on a node: `None` if the node does not respond, `Some(None)` if it lacks the shard.
fn applied(slot: &Slot, shard: &str) -> Option<Option<u64>> {
    let replicas = of_node(&slot.address).ok()?;
    Some(replicas.get(shard).map(|(applied, _)| *applied))
}

/// Returns the trips that automatic placement will not interfere with. The quietest shards come first, as their logs
/// are the least likely to be compacted. The two nodes share a site, so placement has no reason to move the replica. It
/// balances their replica counts with a replica of an earlier shard instead.
fn trips(status: &GetClusterStatusResponse) -> Vec<Trip> {
    let votes = |shard: &Shard, node: &Node| shard.voters.contains(&node.id);
    let stays = |node: &&Node| node.state == i32::from(NodeState::Active) && node.reachable;
    let nodes: Vec<&Node> = status.nodes.iter().filter(stays).collect();
    let shards: Vec<&Shard> = status.shards.iter().filter(|shard| shard.name != "meta").collect();
    let mut trips = vec![];
    for (number, shard) in shards.iter().enumerate() {
        for home in nodes.iter().filter(|node| votes(shard, node) && node.id != shard.leader) {
            let near = nodes.iter().filter(|node| node.site == home.site && !votes(shard, node));
            let even = |away: &&&Node| shards[..number].iter().any(|other| votes(other, away) && !votes(other, home));
            let trip = |away: &&Node| Trip {
                shard: shard.id.clone(),
                home: home.id,
                away: away.id,
                address: home.address.clone(),
            };
            trips.extend(near.filter(even).map(|away| (shard.record_size, trip(away))));
        }
    }
    trips.sort_by_key(|(size, _)| *size);
    trips.into_iter().map(|(_, trip)| trip).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn status(shards: [(&str, &[u64], u64); 4]) -> GetClusterStatusResponse {
        let node = |id| Node {
            id,
            site: ["a", "b", "c"][id as usize % 3].to_owned(),
            address: format!("n{id}:1"),
            state: NodeState::Active.into(),
            reachable: true,
            ..Node::default()
        };
        let shard = |(name, voters, record_size): (&str, &[u64], u64)| Shard {
            id: format!("id of {name}"),
            name: name.to_owned(),
            voters: voters.to_vec(),
            leader: voters[0],
            record_size,
            ..Shard::default()
        };
        let (nodes, shards) = ((1..=5).map(node).collect(), shards.map(shard).to_vec());
        GetClusterStatusResponse { nodes, shards, ..GetClusterStatusResponse::default() }
    }

    #[test]
    fn replica_moves_only_to_same_site_node_with_replica_to_swap() {
        let all: &[u64] = &[1, 2, 3, 4, 5];
        let found =
            trips(&status([("meta", all, 1), ("0", &[3, 1, 2], 5), ("1", &[3, 4, 5], 9), ("2", &[3, 1, 5], 7)]));
        let found = &found[0];
        // Node 1 has a replica of shard 2 and node 4 does not. Node 4 has a replica of shard 1.
        assert_eq!((&*found.shard, found.home, found.away, &*found.address), ("id of 2", 1, 4, "n1:1"));
        assert!(
            trips(&status([("meta", all, 1), ("0", &[3, 1, 2], 5), ("1", &[3, 1, 2], 9), ("2", &[3, 1, 2], 7)]))
                .is_empty()
        );
    }
}
