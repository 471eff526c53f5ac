//! Three distant sites with two nodes and a router each. Two sites are offices with home shards. While users write at
//! every router, offices are isolated, and links fail or flap. Finally an isolated office is destroyed and failed over,
//! and its senders resend their provisional messages through another site.

use std::ops::RangeInclusive;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use hansard_checker::Writer;
use hansard_checker::format::{Cluster, Kind};
use hansard_client::v1::{GetClusterStatusResponse, HomeForm, Office};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use super::office_links::{Outage, fail_link};
use crate::args;
use crate::faults::Outcome;
use crate::faults::wan_delay::delay;
use crate::host::network::SITES;
use crate::host::process::Process;
use crate::load::{Load, Recorder, Seat, connect};
use crate::members::start_at;
use crate::rig::{INITIAL_NODES, Rig, router};
use crate::verdict::FaultCounts;

pub(crate) const NAME: &str = "offices";
/// Users and new rooms are assigned to these routers in rotation.
pub(crate) const SEATS: [Seat; 3] = [Seat::At(ROUTER), Seat::At(0), Seat::At(1)];

/// The sites that are offices. The first is destroyed at the end.
const OFFICES: [usize; 2] = [2, 0];
/// The number of the router in Bangalore: the next number at that site after the side cluster's router.
const ROUTER: usize = 5;
/// The router of each site.
pub(super) const ROUTERS: [usize; 3] = [0, 1, ROUTER];
/// The one-way delay from each site to the core bridge. Round trips between sites take 40, 220 and 240 ms.
const DELAYS_MS: [u64; 3] = [5, 15, 105];
/// The number of home shards of each office, out of six shards in total.
const SHARDS: u32 = 2;
/// The time allowed for replica placement to settle, or for a forced failover to complete.
pub(super) const TIMEOUT: Duration = Duration::from_secs(300);
/// How long after a partition begins the office is isolated. Messages sent after that show that it still works.
const ISOLATION_DELAY: Duration = Duration::from_secs(12);
/// The shortest partition in which that can be observed, in seconds.
const MIN_PARTITION_SECONDS: u64 = 20;
/// How long the links stay up between two partitions, once all rooms accept messages.
const QUIET_PERIOD: Duration = Duration::from_secs(10);
/// The outages of a flapping link, in seconds. The last two are long enough for the office to record its isolation.
const FLAPS: [RangeInclusive<u64>; 3] = [2..=8, 12..=15, 12..=15];
/// How long a flapping link is up before each outage, in seconds.
const FLAP_PAUSE: RangeInclusive<u64> = 3..=6;

#[derive(Clone, Copy)]
enum Step {
    /// An office is isolated for less than its lease.
    ShortIsolation,
    /// An office is isolated for more than its lease.
    LongIsolation,
    SingleLink,
    OneWay,
    Flapping,
}

/// The faults, which repeat until the time is over.
const CYCLE: [Step; 8] = {
    use Step::{Flapping, LongIsolation, OneWay, ShortIsolation, SingleLink};
    [ShortIsolation, SingleLink, LongIsolation, OneWay, Flapping, SingleLink, OneWay, Flapping]
};
/// The steps that even the shortest run takes. Together with the end of the run they cover every kind of fault.
const MIN_STEPS: u64 = 4;

/// The processes and history that the campaign adds to the cluster.
pub(crate) struct Offices<'a> {
    rig: &'a Rig,
    router: Process,
    relays: Vec<Process>,
    /// The range of partition lengths, in seconds. The lease is the midpoint.
    seconds: RangeInclusive<u64>,
    history: Writer,
}

impl<'a> Offices<'a> {
    /// Starts the sixth node and the third router, moves the shards to their home offices, and adds delays between the
    /// sites.
    pub(crate) fn set_up(rig: &'a Rig, args: &args::Run) -> Result<Self> {
        let seconds = args.shortest_cut..=args.longest_cut;
        ensure!(
            args.shortest_cut >= MIN_PARTITION_SECONDS && args.longest_cut >= args.shortest_cut + MIN_PARTITION_SECONDS,
            "the shortest isolation must last at least {MIN_PARTITION_SECONDS} s, and the longest {MIN_PARTITION_SECONDS} s more"
        );
        start_at(rig, &rig.slots[INITIAL_NODES])?;
        let router = router(ROUTER, &rig.hansard, &rig.paths)?;
        router.start()?;
        let history = Writer::create(&rig.paths.histories, Kind::Cluster, NAME)?;
        let mut offices = Self { rig, router, relays: vec![], seconds, history };
        let lease_s = offices.lease_s();
        rig.block_on(configure_offices(rig, lease_s)).context("setting the offices")?;
        let is_home = rig.wait(TIMEOUT, || rig.operator.status().is_ok_and(|status| shards_are_at_home(&status)));
        ensure!(is_home, "the shards were not at home within {TIMEOUT:?}");
        for shard in rig.operator.status()?.shards.iter().filter(|shard| !shard.home.is_empty()) {
            offices.history.line(&Cluster::Home {
                shard: &shard.id,
                site: &shard.home,
                alone_s: lease_s,
                beyond: true,
            })?;
        }
        for (site, delay_ms) in DELAYS_MS.into_iter().enumerate() {
            offices.relays.push(delay(rig, site, delay_ms)?);
        }
        rig.journal.log(format!("the shards are at home; the lease is {lease_s} s"));
        Ok(offices)
    }

    fn lease_s(&self) -> u64 {
        self.seconds.start().midpoint(*self.seconds.end())
    }

    /// Injects faults until the count or the time is reached. Then an office's links flap, and the office is destroyed.
    pub(crate) fn run(&mut self, load: &Load, args: &args::Run, seed: u64) -> Result<FaultCounts> {
        let (rig, faults, mut rng) = (self.rig, FaultCounts::default(), StdRng::seed_from_u64(seed));
        let until = Instant::now() + Duration::from_secs_f64(args.minutes * 60.0);
        let (shortest, longest) = (*self.seconds.start(), *self.seconds.end());
        let third = (longest - shortest) / 3;
        let recorder =
            Recorder::new(Writer::create(&rig.paths.histories, Kind::Client, "probes")?, rig.journal.clock());
        let is_due = |number: &u64| (*number < MIN_STEPS || Instant::now() < until) && !rig.is_ending();
        for number in (0..args.count).take_while(is_due).map(|number| number as usize) {
            // The offices swap roles in each cycle.
            let office = |turn: usize| OFFICES[(number / CYCLE.len() + turn) % OFFICES.len()];
            match CYCLE[number % CYCLE.len()] {
                Step::ShortIsolation => {
                    let seconds = rng.random_range(shortest..=shortest + third);
                    faults.note("office_cut", &self.isolate(load, office(1), seconds, false)?);
                }
                Step::LongIsolation => {
                    let seconds = rng.random_range(longest - third..=longest);
                    faults.note("office_cut", &self.isolate(load, office(0), seconds, false)?);
                }
                Step::SingleLink => faults.note("link_down", &fail_link(rig, load, &recorder, false, &mut rng)?),
                Step::OneWay => faults.note("link_one_way", &fail_link(rig, load, &recorder, true, &mut rng)?),
                Step::Flapping => self.flap(office(number), &faults, &mut rng)?,
            }
            self.recover(load);
        }
        recorder.finish()?;
        // After flapping, the audit log may still say "isolated". Acks must wait for the off-site copy nevertheless.
        self.flap(OFFICES[0], &faults, &mut rng)?;
        self.recover(load);
        faults.note("office_burnt", &self.isolate(load, OFFICES[0], shortest, true)?);
        rig.block_on(force_failover(rig)).context("requesting the forced failover")?;
        let is_done = rig.wait(TIMEOUT, || rig.operator.status().is_ok_and(|status| status.rescues.is_empty()));
        ensure!(is_done, "the forced failover was not done within {TIMEOUT:?}");
        self.await_acks(load, "the forced failover is done");
        self.await_settled(load);
        Ok(faults)
    }

    /// Takes all links of a site down and up repeatedly. Each outage counts as one fault.
    fn flap(&mut self, site: usize, faults: &FaultCounts, rng: &mut StdRng) -> Result<()> {
        let (rig, name) = (self.rig, SITES[site]);
        for range in FLAPS.into_iter().take_while(|_| !rig.is_ending()) {
            rig.sleep(Duration::from_secs(rng.random_range(FLAP_PAUSE)));
            let seconds = rng.random_range(range);
            let (outage, from) = (Outage::isolate(rig, site, seconds)?, rig.journal.now());
            rig.journal.log(format!("the links of {name} flap: down for {seconds} s"));
            rig.sleep(Duration::from_secs(seconds));
            self.history.line(&Cluster::Cut { site: name, from, to: rig.journal.now(), burnt: false })?;
            faults.note("link_flap", &outage.repair(name)?);
        }
        Ok(())
    }

    /// Waits until the cluster has recovered from a repaired fault.
    fn recover(&self, load: &Load) {
        self.await_acks(load, "all links are up");
        self.rig.linger(QUIET_PERIOD);
        self.await_settled(load);
    }

    fn await_settled(&self, load: &Load) {
        match self.rig.wait(TIMEOUT, || load.is_settled()) {
            true => self.rig.journal.log("all acks are final"),
            false => self.rig.journal.fail(format!("some acks were still provisional after {TIMEOUT:?}")),
        }
    }

    /// Stops the delay relays and closes the history.
    pub(crate) fn finish(self) -> Result<()> {
        self.relays.iter().try_for_each(Process::kill)?;
        self.history.finish()
    }

    /// Isolates a site for `seconds`, and then destroys it if `destroy_after` is set. Each room stays reachable from
    /// some router, so each must accept messages meanwhile.
    fn isolate(&mut self, load: &Load, site: usize, seconds: u64, destroy_after: bool) -> Result<Outcome> {
        let rig = self.rig;
        let outage = Outage::isolate(rig, site, seconds)?;
        let (from, acked) = (rig.journal.now(), load.acked());
        rig.journal.log(format!("{} is isolated for {seconds} s", SITES[site]));
        load.watch_from(from + u64::try_from(ISOLATION_DELAY.as_nanos())?);
        // Even a run that ends early needs provisional acks before the office is destroyed.
        let required = if destroy_after { MIN_PARTITION_SECONDS } else { 0 };
        rig.sleep(Duration::from_secs(required));
        rig.linger(Duration::from_secs(seconds - required));
        if load.all_rooms_acked().is_none() && !rig.is_ending() {
            rig.journal.fail(format!("some room took no message while {} was isolated", SITES[site]));
        }
        rig.journal.log(format!("{} sends were acked during the isolation", load.acked() - acked));
        if destroy_after {
            self.destroy(site)?;
        }
        self.history.line(&Cluster::Cut { site: SITES[site], from, to: rig.journal.now(), burnt: destroy_after })?;
        outage.repair(SITES[site])
    }

    fn destroy(&self, site: usize) -> Result<()> {
        self.rig.journal.log(format!("{} is destroyed", SITES[site]));
        for slot in self.rig.slots.iter().filter(|slot| slot.site == site) {
            let _claim = self.rig.claims.take_first(slot.number, TIMEOUT).context("a node is claimed elsewhere")?;
            self.rig.claims.set_serving(slot.number, false);
            slot.wipe()?;
        }
        self.router.kill()
    }

    fn await_acks(&self, load: &Load, after: &str) {
        let (rig, since) = (self.rig, Instant::now());
        load.watch_from(rig.journal.now());
        match rig.wait(TIMEOUT, || load.all_rooms_acked().is_some()) {
            true => rig.journal.log(format!("{after}; all rooms took messages within {:.1?}", since.elapsed())),
            false => rig.journal.fail(format!("{after}, and some room took no message for {TIMEOUT:?}")),
        }
    }
}

async fn operators(rig: &Rig) -> Result<[hansard_client::Client; 2]> {
    let first = connect(&rig.issuer.token("operator", &["operator"])?, 0).await?;
    Ok([first, connect(&rig.issuer.token("second", &["operator"])?, 1).await?])
}

async fn configure_offices(rig: &Rig, lease_s: u64) -> Result<()> {
    let [first, second] = operators(rig).await?;
    for site in OFFICES {
        let (site, lease) = (SITES[site].to_owned(), Some(Duration::from_secs(lease_s).try_into()?));
        let office = Office { site, shards: SHARDS, form: HomeForm::Near.into(), alone: lease, ..Default::default() };
        second
            .confirm_act(&first.set_office(office).await?.act.context("configuring an office needs approval")?.id)
            .await?;
    }
    Ok(())
}

async fn force_failover(rig: &Rig) -> Result<()> {
    let [first, second] = operators(rig).await?;
    second.confirm_act(&first.ask_to_rescue(SITES[OFFICES[0]], true).await?.id).await?;
    Ok(())
}

/// Whether each shard with a home office has its leader and two of its three voters there.
fn shards_are_at_home(status: &GetClusterStatusResponse) -> bool {
    let homed: Vec<_> = status.shards.iter().filter(|shard| !shard.home.is_empty()).collect();
    homed.len() == OFFICES.len() * SHARDS as usize
        && homed.iter().all(|shard| {
            let is_home = |id: &u64| status.nodes.iter().any(|node| node.id == *id && node.site == shard.home);
            shard.voters.len() == 3
                && shard.voters.iter().filter(|id| is_home(id)).count() == 2
                && is_home(&shard.leader)
        })
}
