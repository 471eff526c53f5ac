//! Links that drop some or all packets, implemented by filtering pairs of addresses.

use std::slice::from_ref;
use std::time::Duration;

use anyhow::{Result, bail};
use rand::rngs::StdRng;

use super::{Fault, Kind, Lane, Outcome, claimed_node, claimed_number};
use crate::claims::Needs;
use crate::host::network::{Filter, SITES, dropped, filter, unfilter};
use crate::rig::Rig;
use crate::slot::Slot;

/// Two nodes cannot reach each other, but both can reach all other hosts.
pub(super) const PARTITION: Kind = kind("partition", Needs::Link(Filter::Partition), 15, |_, seconds| {
    Links::draw(seconds, Filter::Partition, |rig, nodes| {
        let [a, b] = node_pair(rig, nodes)?;
        let pairs = both_ways(from_ref(&a.address), from_ref(&b.address));
        Ok((pairs, format!("{} and {}", a.name, b.name)))
    })
});

/// Packets between two nodes are dropped in one direction.
pub(super) const ONE_WAY: Kind = kind("one_way", Needs::Link(Filter::Partition), 15, |_, seconds| {
    Links::draw(seconds, Filter::Partition, |rig, nodes| {
        let [a, b] = node_pair(rig, nodes)?;
        let pairs = pairs(from_ref(&a.address), from_ref(&b.address));
        Ok((pairs, format!("from {} to {}", a.name, b.name)))
    })
});

/// A fifth of the packets from and to a node are lost.
pub(super) const LOSS: Kind = kind("loss", Needs::Links(Filter::Lossy), 15, |_, seconds| {
    Links::draw(seconds, Filter::Lossy, |rig, nodes| {
        let node = claimed_node(rig, nodes)?;
        let others: Vec<String> = rig.addresses().into_iter().map(|(_, address)| address).collect();
        Ok((both_ways(from_ref(&node.address), &others), node.name.clone()))
    })
});

/// A site, including its routers, is partitioned from the other sites.
pub(super) const SITE_PARTITION: Kind = kind("site_cut", Needs::Border(Filter::Partition), 12, |_, seconds| {
    Links::draw(seconds, Filter::Partition, |rig, sites| {
        let site = claimed_number(sites)?;
        let (inside, outside): (Vec<_>, Vec<_>) = rig.addresses().into_iter().partition(|(at, _)| *at == site);
        let [inside, outside] = [inside, outside].map(|side| side.into_iter().map(|(_, a)| a).collect::<Vec<_>>());
        Ok((both_ways(&inside, &outside), SITES[site].to_owned()))
    })
});

const fn kind(name: &'static str, needs: Needs, longest: u64, draw: fn(&mut StdRng, u64) -> Box<dyn Fault>) -> Kind {
    Kind { name, lane: Lane::Disturb, needs, seconds: 3..=longest, draw }
}

/// How long to wait for a dropped packet. Hosts communicate constantly, so after this time the fault counts as
/// indeterminate.
const EFFECT_TIMEOUT: Duration = Duration::from_secs(3);

/// Source and destination addresses.
pub(crate) type Pairs = Vec<(String, String)>;

/// Maps the claimed numbers to the address pairs to filter, and a description.
type Choose = fn(&Rig, &[usize]) -> Result<(Pairs, String)>;

struct Links {
    seconds: u64,
    filter: Filter,
    choose: Choose,
    filtered: Pairs,
}

impl Links {
    fn draw(seconds: u64, filter: Filter, choose: Choose) -> Box<dyn Fault> {
        Box::new(Self { seconds, filter, choose, filtered: vec![] })
    }
}

impl Fault for Links {
    fn install(&mut self, rig: &Rig, numbers: &[usize]) -> Result<Outcome> {
        let (pairs, what) = (self.choose)(rig, numbers)?;
        let before = dropped(self.filter)?;
        // The kernel removes the filter after its timeout, even if this program dies.
        filter(self.filter, &pairs, self.seconds + 1)?;
        self.filtered = pairs;
        let took_effect = rig.wait(EFFECT_TIMEOUT, || dropped(self.filter).is_ok_and(|now| now > before));
        Ok(if took_effect {
            Outcome::Installed(what)
        } else {
            Outcome::Indeterminate(format!("{what}: nothing dropped"))
        })
    }

    fn undo(&mut self, _: &Rig, _: &[usize]) -> Result<()> {
        unfilter(self.filter, &self.filtered);
        Ok(())
    }
}

/// Pairs each address in `from` with each address in `to`.
pub(crate) fn pairs(from: &[String], to: &[String]) -> Pairs {
    from.iter().flat_map(|a| to.iter().map(move |b| (a.clone(), b.clone()))).collect()
}

pub(crate) fn both_ways(from: &[String], to: &[String]) -> Pairs {
    [pairs(from, to), pairs(to, from)].concat()
}

/// Returns the two nodes that a fault claimed.
fn node_pair<'a>(rig: &'a Rig, nodes: &[usize]) -> Result<[&'a Slot; 2]> {
    let [a, b] = *nodes else { bail!("two nodes are needed, and {nodes:?} were given") };
    Ok([&rig.slots[a], &rig.slots[b]])
}
