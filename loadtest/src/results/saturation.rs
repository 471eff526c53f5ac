//! Finds the resources that a run saturated. docs/load-test/limits.md lists the rules.

use serde::Serialize;

use super::{
    figures::{Phase, Point, Results},
    gauges::Utilisation,
    servers::Role,
    units,
};

/// A machine is saturated while this fraction of its cores is busy.
const BUSY: f64 = 0.9;
/// Saturation counts if it lasts for more than this fraction of the phase, which is enough to decide a p99.
const MIN_BUSY_SHARE: f64 = 0.1;
/// A node batches its writes, so even a fast disk is always syncing. A disk counts only if its fsyncs are also slow.
const MIN_FSYNC_SHARE: f64 = 0.5;
const MIN_FSYNC_MS: f64 = 20.0;
/// The reasons with which servers turn work away for lack of capacity.
const CAPACITY_REASONS: [&str; 3] = ["OVERLOADED", "RATE_LIMITED", "STORAGE_FULL"];

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Resource {
    NodeCpu,
    RouterCpu,
    /// The CPU of this machine, most of which went to processes that are not part of the test.
    OtherCpu,
    LoadGenerator,
    Disk,
    Refusals,
}

#[derive(Clone, Debug, Serialize)]
pub(super) struct Saturation {
    pub(super) resource: Resource,
    pub(super) evidence: String,
}

/// The mean number of cores in use. A role's value is `None` if it was not measured.
#[derive(Clone, Copy, Debug, Serialize)]
pub(super) struct Cores {
    pub(super) nodes: Option<f64>,
    pub(super) routers: Option<f64>,
    pub(super) generator: Option<f64>,
}

/// The resource use of a run's measured phase, or of its last phase if it was aborted earlier.
#[derive(Clone, Debug, Serialize)]
pub(super) struct Diagnosis {
    pub(super) phase: String,
    pub(super) cores: Cores,
    pub(super) saturated: Vec<Saturation>,
    /// The resources about which the run says nothing.
    pub(super) not_measured: Vec<&'static str>,
}

impl Diagnosis {
    /// `local_cores` is the number of cores that the servers may use, if they run on this machine.
    pub(super) fn of(results: &Results, utilisation: &Utilisation, local_cores: Option<usize>) -> Self {
        let phase = results.phases.iter().find(|phase| phase.counts).or(results.phases.last());
        let phase = phase.expect("a run has at least one phase");
        let during = phase.at..phase.at + phase.totals.seconds;
        let points = results.timeline.iter().filter(|point| during.contains(&(point.at + point.seconds / 2.0)));
        let points: Vec<_> = points.collect();
        let cores = Cores::of(&points);

        let mut saturated = Vec::new();
        saturated.extend(local_cores.and_then(|available| machine_cpu(&points, utilisation, available)));
        saturated.extend(load_generator(results));
        saturated.extend(disk(utilisation));
        saturated.extend(refusals(phase));
        let gaps = [
            (local_cores.is_none(), "the CPU capacity of the servers' machines"),
            (utilisation.disks.is_empty(), "the nodes' disks"),
            (true, "memory pressure"),
            (true, "the network"),
        ];
        let not_measured = gaps.into_iter().filter_map(|(is_gap, name)| is_gap.then_some(name)).collect();
        Self { phase: phase.name.clone(), cores, saturated, not_measured }
    }
}

impl Cores {
    fn of(points: &[&Point]) -> Self {
        let mean = |cores: &dyn Fn(&Point) -> Option<f64>| {
            let values: Vec<_> = points.iter().filter_map(|point| cores(point)).collect();
            (!values.is_empty()).then(|| units::rounded(values.iter().sum::<f64>() / values.len() as f64))
        };
        let of_role = |role| mean(&|point| Some(point.servers.get(&role)?.cores));
        let generator = mean(&|point| Some(point.generator.cores));
        Self { nodes: of_role(Role::Node), routers: of_role(Role::Router), generator }
    }
}

/// Attributes a saturated machine to the largest user of its CPU.
fn machine_cpu(points: &[&Point], utilisation: &Utilisation, available: usize) -> Option<Saturation> {
    let total = |point: &Point| point.generator.cores + point.servers.values().map(|usage| usage.cores).sum::<f64>();
    let busy: Vec<_> = points.iter().copied().filter(|point| total(point) >= BUSY * available as f64).collect();
    let (points, extent, all_processes) = if busy.len() as f64 > points.len() as f64 * MIN_BUSY_SHARE {
        let share = units::percent(busy.len() as f64 / points.len() as f64);
        (&busy[..], format!("the test kept its {available} cores busy for {share} of the phase"), 0.0)
    } else {
        let (share, cores) = utilisation.machine.filter(|(share, _)| *share >= BUSY)?;
        (points, format!("this machine's {cores} cores were {} busy", units::percent(share)), share * cores as f64)
    };
    let Cores { nodes, routers, generator } = Cores::of(points);
    let [nodes, routers, generator] = [nodes, routers, generator].map(Option::unwrap_or_default);
    let mut users = vec![
        (Resource::NodeCpu, "nodes", nodes),
        (Resource::RouterCpu, "routers", routers),
        (Resource::LoadGenerator, "load generator", generator),
        (Resource::OtherCpu, "other processes", all_processes - nodes - routers - generator),
    ];
    users.retain(|(.., cores)| *cores > 0.0);
    users.sort_by(|a, b| b.2.total_cmp(&a.2));
    let shares: Vec<_> = users.iter().map(|(_, name, cores)| format!("{name} {}", units::short(*cores))).collect();
    Some(Saturation { resource: users.first()?.0, evidence: format!("{extent} ({})", shares.join(", ")) })
}

fn load_generator(results: &Results) -> Option<Saturation> {
    let behind = results.workers.iter().filter(|worker| worker.bottleneck);
    let worst = behind.max_by(|a, b| a.lag_p99_ms.total_cmp(&b.lag_p99_ms))?;
    let (lag, busy) = (units::time(worst.lag_p99_ms), units::span(worst.saturated_seconds));
    let evidence =
        format!("{} started 1 % of its actions at least {lag} late, and was CPU-bound for {busy}", worst.name);
    Some(Saturation { resource: Resource::LoadGenerator, evidence })
}

fn disk(utilisation: &Utilisation) -> Option<Saturation> {
    let slow = utilisation.disks.iter().filter(|disk| disk.share >= MIN_FSYNC_SHARE && disk.mean_ms >= MIN_FSYNC_MS);
    let worst = slow.max_by(|a, b| a.mean_ms.total_cmp(&b.mean_ms))?;
    let (share, mean) = (units::percent(worst.share), units::time(worst.mean_ms));
    let evidence = format!("{} spent {share} of the time in fsyncs, which took {mean} on average", worst.node);
    Some(Saturation { resource: Resource::Disk, evidence })
}

fn refusals(phase: &Phase) -> Option<Saturation> {
    let reasons = || phase.totals.operations.values().flat_map(|all| [&all.refusals_by_reason, &all.errors_by_reason]);
    let counts = CAPACITY_REASONS.into_iter().filter_map(|reason| {
        let count: u64 = reasons().filter_map(|reasons| reasons.0.get(reason)).sum();
        (count > 0).then(|| format!("{reason} {} times", units::count(count)))
    });
    let counts: Vec<_> = counts.collect();
    let evidence = format!("the servers responded with {}", counts.join(", and "));
    (!counts.is_empty()).then_some(Saturation { resource: Resource::Refusals, evidence })
}

impl Resource {
    pub(super) fn label(self) -> &'static str {
        match self {
            Self::NodeCpu => "CPU, mainly used by the nodes",
            Self::RouterCpu => "CPU, mainly used by the routers",
            Self::OtherCpu => "CPU, mainly used outside the test",
            Self::LoadGenerator => "the load generator",
            Self::Disk => "the disk",
            Self::Refusals => "a queue, rate limit or storage limit",
        }
    }
}
