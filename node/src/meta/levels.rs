//! Feature levels: which levels each node supports, and when the cluster is raised to the next level.

use std::{collections::BTreeMap, time::Duration};

use hansard_domain::{
    level::{FIRST, LEVELS, release_of},
    meta::{MetaAction, MetaCommand, MetaOutcome, MetaView},
};
use hansard_proto::{cluster::v1 as wire, levels::OLDER_PROGRAMS};

use super::commands::{by_system, is_present};
use crate::{
    error::RunError,
    member::{
        ClusterMember, LevelSupport,
        older_programs::{REMEMBERED_FOR, is_in_use},
    },
    shard::{MetaShard, ProposeError},
};

pub(crate) const RELEASE: &str = env!("CARGO_PKG_VERSION");

/// How long all nodes must have been running before the level rises automatically. Until then a rollback to the
/// previous release is possible.
const MIN_UPTIME: Duration = Duration::from_secs(24 * 3_600);

/// The maximum number of older routers and workers that a reason names.
const MAX_NAMED_PROGRAMS: usize = 16;

pub(crate) const PERIOD: Duration = Duration::from_secs(1);

/// Returns the levels that this node reports in `Greet`.
pub(crate) fn to_wire(node: &ClusterMember) -> wire::Levels {
    let in_force = node.store.level();
    wire::Levels {
        newest: number(node.config.newest_level),
        in_force: number(in_force),
        needs: release_of(in_force).unwrap_or_default().to_string(),
        up_s: node.lifecycle.started.elapsed().as_secs(),
        older_programs: node.older_programs.report(),
    }
}

pub(crate) fn number(level: u64) -> u32 {
    u32::try_from(level).expect("levels are small")
}

/// Checks a peer's levels, and stops this node if the cluster is at a level that it does not support.
pub(crate) fn check(node: &ClusterMember, levels: Option<&wire::Levels>) {
    if let Some(levels) = levels.filter(|levels| u64::from(levels.in_force) > node.config.newest_level) {
        let error = RunError::NewerLevel { level: levels.in_force.into(), release: levels.needs.clone() };
        node.lifecycle.fatal_error.send_replace(Some(error));
    }
}

/// Checks that a node that supports levels up to `newest` may join. The error names the required release.
pub(crate) fn admit(node: &ClusterMember, newest: u32) -> Result<(), String> {
    let level = node.view().map_or(FIRST, |view| view.level());
    if u64::from(newest).max(FIRST) >= level {
        return Ok(());
    }
    let release = release_of(level).unwrap_or_default();
    Err(format!("this cluster is at feature level {level}: start Hansard {release} or later on the joining node"))
}

/// Raises the level once all nodes support a higher level and have been running for a day without calls from older
/// routers or workers. Idles while another node leads `meta`, and runs until the task is aborted.
pub(crate) async fn raise_when_ready(node: &ClusterMember) {
    let mut last_logged = None;
    loop {
        node.host.tick(PERIOD).await;
        let Some(meta) = node.serving_meta() else { continue };
        let view = meta.view().borrow().clone();
        if view.cluster.is_none() || node.is_draining() {
            continue;
        }
        let next = next(node, &view, Trigger::Automatic);
        match &next {
            Next::Raise(level) => {
                if let Err(error) = raise(&meta, by_system(node, MetaAction::RaiseLevel(*level))).await {
                    tracing::warn!(%error, feature_level = level, "failed to raise the feature level; retrying");
                }
            }
            Next::Wait(why) if last_logged.as_ref() != Some(why) => {
                tracing::info!(feature_level = view.level(), why, "feature level cannot be raised yet");
                last_logged = Some(why.clone());
            }
            Next::Wait(_) | Next::Newest => {}
        }
    }
}

/// Returns the newest level that all nodes support, for an operator who raises the level without waiting. Returns
/// `None` if the cluster is already at the newest level that this node supports.
///
/// # Errors
/// Names the nodes that are unreachable or do not support the next level. Without `force`, also names the older routers
/// and workers that are in use.
pub(crate) fn immediate_target(node: &ClusterMember, view: &MetaView, force: bool) -> Result<Option<u64>, String> {
    match next(node, view, if force { Trigger::Forced } else { Trigger::Operator }) {
        Next::Newest => Ok(None),
        Next::Raise(level) => Ok(Some(level)),
        Next::Wait(why) => Err(why),
    }
}

/// Returns the reason why the level has not been raised yet, as shown by `cluster status`. Empty if this node knows no
/// higher level.
pub(crate) fn wait_reason(node: &ClusterMember, view: &MetaView) -> String {
    match next(node, view, Trigger::Automatic) {
        Next::Wait(why) => why,
        Next::Raise(level) => format!("level {level} is about to take effect"),
        Next::Newest => String::new(),
    }
}

/// Proposes a higher level locally, and never forwards the proposal, because this node has checked the other nodes. The
/// command already carries the new level, so a replica that does not support that level rejects the entry.
pub(crate) async fn raise(meta: &MetaShard, command: MetaCommand) -> Result<MetaOutcome, ProposeError> {
    let MetaAction::RaiseLevel(level) = command.action else { unreachable!("only levels are raised") };
    let outcome = meta.propose(MetaCommand { level, ..command }).await?;
    if let MetaOutcome::Committed { .. } = outcome {
        let brings = LEVELS.get(level as usize - 1).map(|level| level.summary);
        tracing::info!(feature_level = level, brings, "cluster feature level raised");
    }
    Ok(outcome)
}

#[derive(Debug, PartialEq, Eq)]
enum Next {
    /// The level is the newest that this node knows.
    Newest,
    Wait(String),
    /// All nodes support this level.
    Raise(u64),
}

/// What asks for a higher level. All nodes must support it in any case.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Trigger {
    /// Waits a day after the start of each node, and after the last call of each older router or worker.
    Automatic,
    /// Waits only for the older routers and workers that are in use.
    Operator,
    /// Waits for no router or worker.
    Forced,
}

fn next(node: &ClusterMember, view: &MetaView, trigger: Trigger) -> Next {
    let present = view.nodes.values().filter(|row| is_present(row)).map(|row| {
        let id = row.info.id;
        let support = if id == node.local.id {
            Some(LevelSupport {
                release: RELEASE.to_owned(),
                newest: node.config.newest_level,
                uptime: node.lifecycle.started.elapsed(),
                older_programs: node.older_programs.report(),
            })
        } else {
            node.registry.level_support(id).filter(|_| node.reachable(id))
        };
        (row.info.name.as_str(), support)
    });
    decide(view.level(), node.config.newest_level, present.collect(), trigger)
}

/// Decides whether the level can rise. `nodes` has each node's name and, if it is reachable, the levels that it
/// supports.
fn decide(level: u64, newest: u64, nodes: Vec<(&str, Option<LevelSupport>)>, trigger: Trigger) -> Next {
    if level >= newest {
        return Next::Newest;
    }
    let next = level + 1;
    let blockers = nodes.iter().filter_map(|(name, support)| match support {
        None => Some(format!("{name} is unreachable: start it, or decommission it")),
        Some(LevelSupport { newest, release, .. }) if *newest < next => {
            let release = if release.is_empty() { "an earlier release" } else { release };
            let wanted = release_of(next).unwrap_or_default();
            Some(format!("{name} must run release {wanted} or later, but runs {release}"))
        }
        Some(_) => None,
    });
    let mut blockers: Vec<String> = blockers.collect();
    let reports = || nodes.iter().filter_map(|(_, support)| support.as_ref());
    let older = || reports().flat_map(|support| &support.older_programs);
    let remembered_hours = REMEMBERED_FOR.as_secs() / 3_600;
    if trigger != Trigger::Forced
        && let Some(programs) = list_programs(older().filter(|program| is_in_use(program)))
    {
        let wanted = release_of(newest).unwrap_or_default();
        blockers.push(format!(
            "{programs}. Upgrade them to release {wanted}, or stop them. Jobs that may run from a timer count for \
             {remembered_hours} hours. To raise the level anyway, which stops older workers, pass --force to \
             `cluster upgrade` at an upgraded router"
        ));
    }
    if !blockers.is_empty() {
        return Next::Wait(blockers.join("; "));
    }
    // Peers report their uptime in whole seconds, so naming the youngest node would change the reason at every check.
    let young = nodes.iter().find(|(_, support)| support.as_ref().is_some_and(|support| support.uptime < MIN_UPTIME));
    let delay = match young {
        Some((name, _)) => Some(format!("{name} was started less than {} hours ago", MIN_UPTIME.as_secs() / 3_600)),
        // A program that has disconnected may only be restarting.
        None => list_programs(older()).map(|programs| format!("{programs}. They count for {remembered_hours} hours")),
    };
    match delay.filter(|_| trigger == Trigger::Automatic) {
        Some(delay) => Next::Wait(format!("{delay}; run `hansard cluster upgrade` to skip the wait")),
        None => Next::Raise(reports().map(|support| support.newest).fold(newest, u64::min)),
    }
}

/// Names each program once, with its latest contact with any node. Returns `None` if there are no programs.
fn list_programs<'a>(programs: impl Iterator<Item = &'a wire::OlderProgram>) -> Option<String> {
    let mut absences = BTreeMap::new();
    for program in programs {
        let absent_s = absences.entry(&program.description).or_insert(program.absent_s);
        *absent_s = program.absent_s.min(*absent_s);
    }
    let named = absences.iter().take(MAX_NAMED_PROGRAMS).map(|(name, absent_s)| match absent_s {
        None => format!("{name} (connected)"),
        Some(seconds @ ..3_600) => format!("{name} ({} min ago)", seconds / 60),
        Some(seconds) => format!("{name} ({} h ago)", seconds / 3_600),
    });
    let more = (absences.len() > MAX_NAMED_PROGRAMS).then(|| "and others".to_owned());
    let named: Vec<String> = named.chain(more).collect();
    (!named.is_empty()).then(|| format!("{OLDER_PROGRAMS}: {}", named.join("; ")))
}

#[cfg(test)]
mod tests {
    use super::Trigger::{Automatic, Forced, Operator};
    use super::*;

    const DAY: Duration = Duration::from_secs(24 * 3_600);

    fn support(newest: u64, up: Duration) -> Option<LevelSupport> {
        Some(LevelSupport { release: String::new(), newest, uptime: up, older_programs: Vec::new() })
    }

    fn expect_wait(next: Next) -> String {
        match next {
            Next::Wait(why) => why,
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn feature_level_is_raised_once_all_nodes_support_it_for_a_day() {
        let nodes = |b, up| vec![("a", support(2, DAY)), ("b", support(b, up))];
        assert_eq!(decide(1, 2, nodes(2, DAY), Automatic), Next::Raise(2));
        assert_eq!(decide(2, 2, nodes(1, DAY), Automatic), Next::Newest);
        assert!(expect_wait(decide(1, 2, nodes(1, DAY), Automatic)).starts_with("b must run release 0.2"));
        assert!(expect_wait(decide(1, 2, nodes(2, Duration::ZERO), Automatic)).contains("hansard cluster upgrade"));
        assert_eq!(decide(1, 2, nodes(2, Duration::ZERO), Operator), Next::Raise(2), "an operator does not wait");
        let silent = vec![("a", support(2, DAY)), ("b", None)];
        assert!(expect_wait(decide(1, 2, silent, Forced)).starts_with("b is unreachable"));
    }

    #[test]
    fn reason_to_delay_level_raise_is_independent_of_which_node_started_last() {
        let reason =
            |a, b| expect_wait(decide(1, 2, vec![("a", support(2, DAY / a)), ("b", support(2, DAY / b))], Automatic));
        assert_eq!(reason(2, 3), reason(3, 2));
    }

    #[test]
    fn older_program_at_any_node_delays_the_level() {
        let rises = |absent_s, periodic| {
            let program = wire::OlderProgram { description: "a job".into(), absent_s, periodic };
            let other = support(2, DAY).map(|support| LevelSupport { older_programs: vec![program], ..support });
            let next = |trigger| decide(1, 2, vec![("a", support(2, DAY)), ("b", other.clone())], trigger);
            assert!(expect_wait(next(Automatic)).contains("a job ("));
            [Operator, Forced].map(|trigger| next(trigger) == Next::Raise(2))
        };
        assert_eq!(rises(None, false), [false, true]);
        assert_eq!(rises(Some(DAY.as_secs()), true), [false, true]);
        assert_eq!(rises(Some(1), false), [true, true]);
    }

    #[test]
    fn level_jumps_to_newest_that_all_nodes_support() {
        let nodes = vec![("a", support(5, DAY)), ("b", support(4, DAY))];
        assert_eq!(decide(2, 5, nodes, Automatic), Next::Raise(4));
    }

    #[test]
    fn node_reporting_no_feature_levels_supports_only_the_first() {
        assert_eq!(LevelSupport::read(String::new(), None).newest, FIRST);
    }
}
