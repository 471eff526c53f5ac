//! The end of a run: repairs, turning archiving off, and the deadline of erasures.

use std::{collections::BTreeSet, sync::atomic::Ordering};

use anyhow::Result;
use hansard_domain::meta::ShardPlace;
use hansard_storage::Store;
use rand::RngExt;

use super::{
    FORGET_WITHIN, HOST,
    invariants::{self, Listing},
};
use crate::{
    evidence,
    run::{LIVENESS, Run},
};

/// Ends the archiving of a run whose faults and erasures have ended. The damaged copies must be repaired. In a third of
/// the runs, archiving is then turned off, and all history must return to the nodes.
pub(crate) fn finish(run: &mut Run<'_>) -> Result<()> {
    let Some(archive) = &mut run.archive else { return Ok(()) };
    let (stores, turns_off) = (archive.stores, archive.rng.random_ratio(1, 3));
    run.until("history is archived", LIVENESS, |run| {
        let is_confined = run.supervisor.view().is_some_and(|view| view.shards.iter().all(ShardPlace::is_confined));
        Ok(is_confined || run.archive.as_ref().is_some_and(|archive| archive.watch.most_pages > 0))
    })?;
    run.sim.crash(HOST);
    run.until("all damaged copies are repaired", LIVENESS, |run| {
        Ok(live_objects(run)?.iter().all(|name| stores.intact_copies(name) == 2))
    })?;
    if let Some(archive) = run.archive.as_ref().filter(|_| turns_off) {
        archive.workers.restart_all(&mut run.sim, false);
        run.until("all history is back on the nodes", LIVENESS, |run| Ok(live_objects(run)?.is_empty()))?;
    }
    run.archive.iter().for_each(|archive| archive.workers.stop(&mut run.sim));
    run.until("all replicas are equal", LIVENESS, |run| evidence::is_settled(&run.supervisor.stores()))?;
    // A replica that was behind has only now applied the erasures.
    let deadline = run.sim.elapsed() + FORGET_WITHIN;
    run.until("the deadline of erasures has passed", LIVENESS, |run| Ok(run.sim.elapsed() > deadline))?;
    let erased = run.history.with(|inner| [inner.erasures.texts(), inner.content.erased_texts()].concat());
    let discarded = invariants::keys_discarded(stores, &erased, &run.evidence()?, &run.supervisor, &run.findings)?;
    run.archive.iter_mut().for_each(|archive| archive.discarded_keys = discarded);
    // A stalled scrub leaves a key behind only by chance.
    run.until("no node's removal of erased data is overdue", LIVENESS, |run| {
        let is_in_time = |store: &Store| store.stats().erasure_age_s.load(Ordering::Relaxed) < FORGET_WITHIN.as_secs();
        Ok(run.supervisor.stores().iter().all(|(_, store)| is_in_time(store)))
    })
}

/// Returns the objects with live pages. It ignores replicas that have moved away, which keep their pages for a while.
fn live_objects(run: &Run<'_>) -> Result<BTreeSet<String>> {
    let (stores, mut live) = (run.supervisor.stores(), BTreeSet::new());
    for (shard, replicas) in run.supervisor.view().map(|view| evidence::placed(view, &stores)).unwrap_or_default() {
        for (_, store) in replicas.into_iter().filter(|(_, store)| store.shards().contains(&shard)) {
            live.extend(Listing::read(&store.shard(shard)?.rows())?.live_objects().cloned());
        }
    }
    Ok(live)
}
