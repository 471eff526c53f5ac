//! Link failures in the office campaign. While only one link is down, every site must get acks in company-wide rooms.

use std::ops::RangeInclusive;
use std::time::Duration;

use anyhow::{Context, Result};
use futures_util::future::{join_all, try_join_all};
use hansard_checker::hex_id;
use rand::RngExt;
use rand::rngs::StdRng;
use rand::seq::{IteratorRandom, SliceRandom};

use super::offices::{ROUTERS, TIMEOUT};
use crate::faults::Outcome;
use crate::faults::links::{Pairs, both_ways, pairs};
use crate::host::network::{Filter, SITES, dropped, filter, unfilter};
use crate::load::{Load, Probe, Recorder, Seat};
use crate::rig::{Rig, router_address};

/// The longest that any site may wait for an ack while one link is down.
const ACK_LIMIT: Duration = Duration::from_secs(30);
/// How long a link stays down, in seconds. It is repaired only after the last probe has its outcome.
const DOWN_SECONDS: RangeInclusive<u64> = 35..=45;

/// Traffic that the network drops.
pub(super) struct Outage {
    pairs: Pairs,
    dropped_before: u64,
}

impl Outage {
    /// Blocks all links of a site. `seconds` is the planned duration.
    pub(super) fn isolate(rig: &Rig, site: usize, seconds: u64) -> Result<Self> {
        let others = (0..SITES.len()).filter(|other| *other != site).flat_map(|other| hosts(rig, other));
        Self::start(both_ways(&hosts(rig, site), &others.collect::<Vec<_>>()), seconds)
    }

    fn start(pairs: Pairs, seconds: u64) -> Result<Self> {
        let dropped_before = dropped(Filter::Partition)?;
        filter(Filter::Partition, &pairs, seconds + TIMEOUT.as_secs())?;
        Ok(Self { pairs, dropped_before })
    }

    /// Ends the outage, which counts as installed only if it dropped packets.
    pub(super) fn repair(self, name: &str) -> Result<Outcome> {
        unfilter(Filter::Partition, &self.pairs);
        let took_effect = dropped(Filter::Partition)? > self.dropped_before;
        Ok(if took_effect { Outcome::Installed(name.to_owned()) } else { Outcome::Indeterminate(name.to_owned()) })
    }
}

/// Fails a link that company-wide rooms depend on, and probes those rooms from every site.
pub(super) fn fail_link(
    rig: &Rig,
    load: &Load,
    recorder: &Recorder,
    one_way: bool,
    rng: &mut StdRng,
) -> Result<Outcome> {
    let token = rig.issuer.token("owner", &[])?;
    let connecting = ROUTERS.map(|router| Probe::connect(Seat::At(router), &token, load.rooms()));
    let probes = rig.block_on(try_join_all(connecting)).context("connecting the probes")?;
    let ([from, to], seconds) = (choose_link(rig, rng)?, rng.random_range(DOWN_SECONDS));
    let (blocked, link) = match one_way {
        true => (pairs(&hosts(rig, from), &hosts(rig, to)), format!("from {} to {}", SITES[from], SITES[to])),
        false => (both_ways(&hosts(rig, from), &hosts(rig, to)), format!("between {} and {}", SITES[from], SITES[to])),
    };
    let outage = Outage::start(blocked, seconds)?;
    rig.journal.log(format!("the link {link} is down for {seconds} s"));
    let waits = probes.iter().map(|probe| probe.longest_wait(recorder, Duration::from_secs(seconds), ACK_LIMIT));
    for (site, wait) in SITES.into_iter().zip(rig.block_on(async { Ok(join_all(waits).await) })?) {
        match wait {
            Ok(wait) => rig.journal.log(format!("{site} got acks in company-wide rooms within {wait:.1?}")),
            Err(error) => rig.journal.fail(format!("{site}, while the link {link} was down: {error:#}")),
        }
    }
    outage.repair(&link)
}

/// Returns two sites in random order. One of them leads a company-wide shard.
fn choose_link(rig: &Rig, rng: &mut StdRng) -> Result<[usize; 2]> {
    let status = rig.operator.status()?;
    // The id of `meta` is zero.
    let shards = status.shards.iter().filter(|shard| shard.home.is_empty() && hex_id(&shard.id).is_ok_and(|id| id > 0));
    let leaders = shards.filter_map(|shard| status.nodes.iter().find(|node| node.id == shard.leader));
    let site = rig.slot_at(&leaders.choose(rng).context("no company-wide shard has a leader")?.address)?.site;
    let mut ends = [site, (site + rng.random_range(1..SITES.len())) % SITES.len()];
    ends.shuffle(rng);
    Ok(ends)
}

/// The addresses of a site's nodes and router.
fn hosts(rig: &Rig, site: usize) -> Vec<String> {
    let nodes = rig.slots.iter().filter(|slot| slot.site == site).map(|slot| slot.address.clone());
    nodes.chain([router_address(ROUTERS[site])]).collect()
}
