//! Adds and removes nodes, as an operator would.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use hansard_client::v1::NodeState;

use crate::progress::voters;
use crate::rig::Rig;
use crate::slot::Slot;

/// The time allowed for a new node to appear in the cluster status.
const DISCOVERY_TIMEOUT: Duration = Duration::from_secs(120);
/// How long to wait for a free slot that is claimed by a fault on all nodes.
const CLAIM_TIMEOUT: Duration = Duration::from_secs(60);
/// The time allowed for replicas to move, including delays from faults. A shard with 1.5 million messages, whose
/// leaders failed every few seconds, took 500 s.
const MOVE_TIMEOUT: Duration = Duration::from_secs(900);

/// Returns the ids of the nodes in a slot that are not decommissioned.
pub(crate) fn ids(rig: &Rig, slot: &Slot) -> Result<Vec<u64>> {
    Ok(rig.operator.nodes(&slot.address)?.into_iter().map(|node| node.id).collect())
}

/// Starts a node in a free slot, joins it to the cluster and returns its id. The slot is claimed meanwhile, because a
/// concurrent address change would leave the node with outdated seeds.
pub(crate) fn start_at(rig: &Rig, slot: &Slot) -> Result<u64> {
    let claim = rig.claims.take_first(slot.number, CLAIM_TIMEOUT);
    let _claim = claim.with_context(|| format!("the free slot {} is claimed elsewhere", slot.name))?;
    slot.process.start()?;
    admit(rig, slot, &[])
}

/// Joins the node that was started with empty data, and returns its id. `old` lists the slot's previous nodes.
pub(crate) fn admit(rig: &Rig, slot: &Slot, old: &[u64]) -> Result<u64> {
    let mut fresh = None;
    rig.wait(DISCOVERY_TIMEOUT, || {
        let now = ids(rig, slot).unwrap_or_default();
        fresh = now.into_iter().find(|id| !old.contains(id));
        fresh.is_some()
    });
    let fresh =
        fresh.with_context(|| format!("{} was not known as a new node within {DISCOVERY_TIMEOUT:?}", slot.name))?;
    rig.operator.join(fresh)?;
    rig.claims.set_serving(slot.number, true);
    Ok(fresh)
}

/// Waits until the nodes are decommissioned. The status then omits a stopped node that never registered its key.
pub(crate) fn await_gone(rig: &Rig, ids: &[u64]) -> Result<()> {
    let gone = i32::from(NodeState::Decommissioned);
    let done = rig.wait(MOVE_TIMEOUT, || {
        let Ok(status) = rig.operator.status() else { return false };
        !status.nodes.is_empty() && status.nodes.iter().all(|node| !ids.contains(&node.id) || node.state == gone)
    });
    ensure!(done || rig.is_aborted(), "nodes {ids:?} were not decommissioned within {MOVE_TIMEOUT:?}");
    Ok(())
}

/// Whether no replica is missing: every node with replicas is active and reachable, and every shard has all its voters.
pub(crate) fn is_fully_replicated(rig: &Rig) -> Result<bool> {
    let status = rig.operator.status()?;
    let [standby, active, gone] = [NodeState::Standby, NodeState::Active, NodeState::Decommissioned].map(i32::from);
    let stays = status.nodes.iter().all(|node| match node.state {
        state if state == active => node.reachable,
        state => state == standby || state == gone,
    });
    Ok(stays && status.shards.iter().all(|shard| shard.voters.len() == voters(&shard.name)))
}

/// Moves a replica and waits for the move to complete. An attempt that a fault interrupts is retried.
pub(crate) fn move_replica(rig: &Rig, shard: &str, from: u64, to: u64) -> Result<()> {
    let mut why = None;
    let moved = rig.wait(MOVE_TIMEOUT, || {
        let moved = rig.operator.move_replica(shard, from, to);
        why = moved.err();
        why.is_none()
    });
    let why = why.map_or_else(String::new, |why| format!("{why:#}"));
    ensure!(moved, "shard {shard} was not moved from node {from} to {to} within {MOVE_TIMEOUT:?}: {why}");
    Ok(())
}

/// Waits until a node has at least one voter.
pub(crate) fn await_replicas(rig: &Rig, id: u64) -> Result<()> {
    let done = rig.wait(MOVE_TIMEOUT, || {
        let status = rig.operator.status();
        status.is_ok_and(|status| status.nodes.iter().any(|node| node.id == id && node.voters > 0))
    });
    ensure!(done || rig.is_aborted(), "node {id} got no replica within {MOVE_TIMEOUT:?}");
    Ok(())
}

/// Replaces a node whose data is lost or untrusted: wipes it, joins it under a new id, and starts decommissioning the
/// old ids. Returns the old ids, which [`await_gone`] can wait for.
pub(crate) fn replace(rig: &Rig, slot: &Slot) -> Result<Vec<u64>> {
    let old = ids(rig, slot)?;
    slot.wipe()?;
    slot.process.start()?;
    take_over(rig, slot, &old)?;
    Ok(old)
}

/// Joins the new node in a slot, starts decommissioning the old ones, and returns the new id.
pub(crate) fn take_over(rig: &Rig, slot: &Slot, old: &[u64]) -> Result<u64> {
    let fresh = admit(rig, slot, old)?;
    rig.journal.log(format!("{}: node {fresh} takes the place of {old:?}", slot.name));
    old.iter().try_for_each(|id| rig.operator.decommission(*id))?;
    Ok(fresh)
}
