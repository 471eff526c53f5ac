//! The world simulation's invariants about data. Those about availability are checked as the run proceeds.

use std::collections::BTreeSet;

use anyhow::Result;
use hansard_domain::{
    Table,
    meta::{MetaView, NodeState},
    placement::survival::{Cost, ShardSurvival},
};
use hansard_storage::Disk;

use super::{hosts::FinalAck, play::Play};
use crate::evidence::scan;

/// Describes the shards that one site's loss would destroy, although they may be stored at two.
pub(super) fn kept_at_two_sites(view: &MetaView, claims: &[ShardSurvival]) -> impl Iterator<Item = String> {
    let active = view.nodes.values().filter(|node| node.state == NodeState::Active);
    let sites: BTreeSet<&String> = active.map(|node| &node.info.site).collect();
    let at_risk = view.places().zip(claims).filter(|(_, claim)| claim.site() == Cost::Data);
    let avoidable = at_risk.filter(move |(place, _)| sites.iter().filter(|site| place.allows_site(site)).count() > 1);
    avoidable.map(|(place, _)| format!("all replicas of {place:?} are at one site"))
}

/// Checks that each final ack is stored once, at its seq, unless the cluster had said that the loss would destroy its
/// shard. A cluster that needs a rebuild may not have applied the message, so a surviving disk must have it.
pub(super) fn final_acks_kept(play: &Play<'_>) -> Result<Vec<String>> {
    let notes = play.shared.borrow();
    let mut lost: Vec<&FinalAck> = notes.final_acks.iter().filter(|ack| notes.rooms.contains_key(&ack.room)).collect();
    if play.needs_rebuild {
        let stored = surviving_bytes(play)?;
        let stored = String::from_utf8_lossy(&stored);
        let length = lost.first().map_or(0, |ack| ack.text.len());
        let texts: BTreeSet<_> =
            stored.match_indices("message-").filter_map(|(at, _)| stored.get(at..at + length)).collect();
        lost.retain(|ack| !texts.contains(ack.text.as_str()));
    } else {
        let evidence = play.run.evidence()?;
        lost.retain(|ack| {
            let entries = evidence.rooms.get(&ack.room).into_iter().flat_map(|room| &room.entries);
            entries.filter(|entry| entry.text == ack.text).map(|entry| entry.seq).ne([ack.seq])
        });
    }
    let violation = lost.first().map(|first| format!("final_acks_kept: {} are lost, first {first:?}", lost.len()));
    Ok(Vec::from_iter(violation))
}

/// Returns the log files and the stored entries of all running nodes.
fn surviving_bytes(play: &Play<'_>) -> Result<Vec<u8>> {
    let mut bytes = Vec::new();
    for (machine, store) in play.run.supervisor.stores() {
        let disk = play.run.supervisor.machines[machine].disk().copy();
        disk.names().iter().filter_map(|name| disk.read(name).ok().flatten()).for_each(|file| bytes.extend(file));
        for shard in store.shards() {
            scan(&crate::archive::rows(&store, shard)?, Table::Event)?
                .into_iter()
                .for_each(|(_, block)| bytes.extend(block));
        }
    }
    Ok(bytes)
}
