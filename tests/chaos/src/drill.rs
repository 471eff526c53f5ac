//! Measures leader failover time. In a healthy cluster, the node that leads the most shards is killed, and each room
//! waits for the ack of a message sent after the kill.

use std::time::Duration;

use anyhow::{Context, Result, ensure};

use crate::load::Load;
use crate::progress;
use crate::rig::Rig;
use crate::slot::Slot;

/// The drill fails if a room accepts no message for this long.
const TIMEOUT: Duration = Duration::from_secs(60);
/// The time allowed for the restarted node to catch up, and for leaders to rebalance.
const SETTLE: Duration = Duration::from_secs(4);

/// Kills the busiest leader `times` times. Returns the sorted failover times.
pub(crate) fn drill(rig: &Rig, load: &Load, times: u32) -> Result<Vec<Duration>> {
    let mut failover_times = vec![];
    for _ in 0..times {
        if rig.is_ending() {
            break;
        }
        let (slot, leads) = busiest(rig)?;
        let claim = rig.claims.take_node(slot.number, TIMEOUT).context("the node is claimed elsewhere")?;
        slot.process.kill()?;
        let killed = rig.journal.now();
        // Record a fault period of zero length: the surviving nodes receive all updates once `meta` has a leader again.
        rig.fault_periods.end(rig.fault_periods.begin(killed), killed);
        load.watch_from(killed);
        let all = rig.wait(TIMEOUT, || load.all_rooms_acked().is_some());
        ensure!(all || rig.is_aborted(), "a room took nothing for {TIMEOUT:?} after {} was killed", slot.name);
        let time = Duration::from_nanos(load.all_rooms_acked().unwrap_or(killed) - killed);
        rig.journal
            .log(format!("{} led {leads} shards and was killed: all rooms took messages after {time:?}", slot.name));
        failover_times.push(time);
        slot.process.start()?;
        drop(claim);
        // If startup is slow, the next kill could otherwise remove a second voter of a shard.
        rig.wait(TIMEOUT, || progress::of_node(&slot.address).is_ok_and(|shards| !shards.is_empty()));
        rig.sleep(SETTLE);
    }
    failover_times.sort();
    Ok(failover_times)
}

/// Returns the node that leads the most shards, and their number.
fn busiest(rig: &Rig) -> Result<(&Slot, usize)> {
    let status = rig.operator.status()?;
    let leads = |id: u64| status.shards.iter().filter(|shard| shard.leader == id).count();
    let node = status.nodes.iter().max_by_key(|node| leads(node.id)).context("no nodes are listed")?;
    Ok((rig.slot_at(&node.address)?, leads(node.id)))
}

/// Returns the nearest-rank quantile of sorted durations.
pub(crate) fn quantile(sorted: &[Duration], share: f64) -> Duration {
    let rank = (sorted.len() as f64 * share).ceil() as usize;
    sorted.get(rank.max(1) - 1).copied().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quantile_uses_nearest_rank() {
        let times: Vec<Duration> = (1..=100).map(Duration::from_secs).collect();
        assert_eq!(quantile(&times, 0.5), Duration::from_secs(50));
        assert_eq!(quantile(&times, 0.99), Duration::from_secs(99));
        assert_eq!(quantile(&times[..5], 0.99), Duration::from_secs(5));
        assert_eq!(quantile(&[], 0.99), Duration::ZERO);
    }
}
