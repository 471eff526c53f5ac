//! Runs a scenario's hooks against the cluster, and marks them in the plots.

use std::process::Stdio;

use anyhow::{Context, Result, bail, ensure};
use futures_util::future::{join, join_all};
use tokio::{
    process::Command,
    time::{Instant, sleep_until, timeout_at},
};

use super::cluster::Cluster;
use crate::{
    dev::Dev,
    results::{MarkKind, Monitor},
    users::{
        clock::between,
        scenario::{Hook, Moment, Scenario, Storm},
    },
};

/// Fails if a hook names a process that cannot be killed or restarted.
pub(super) fn check(scenario: &Scenario, cluster: &Cluster, dev: Option<&Dev>) -> Result<()> {
    for name in scenario.hooks.iter().filter_map(Hook::process) {
        ensure!(
            dev.is_some(),
            "a hook can kill or restart {name} only with --dev; for other clusters, use a `run` command"
        );
        let names: Vec<_> = cluster.servers()?.into_iter().map(|server| server.name).collect();
        ensure!(
            names.iter().any(|one| one == name),
            "a hook refers to the unknown process {name}; available processes: {}",
            names.join(", ")
        );
    }
    Ok(())
}

/// Runs each hook at its scheduled time, even if the previous hook is still running. A failed hook fails the run.
pub(super) async fn play(scenario: &Scenario, start: Instant, cluster: &Cluster, dev: Option<&Dev>, monitor: &Monitor) {
    let wait_until = |moment: Moment| sleep_until(start + between(0, moment.within(scenario.duration)));
    let deadline = start + scenario.duration.duration() + scenario.pace.patience.duration();
    let hooks = scenario.hooks.iter().map(async |hook: &Hook| {
        wait_until(hook.at).await;
        let outcome = timeout_at(deadline, run(hook, cluster, dev, monitor)).await.context("timed out");
        if let Err(error) = outcome.flatten() {
            monitor.fail(format!("a hook failed: {error:#}"));
        }
    });
    let storms = scenario.storms.iter().map(async |storm: &Storm| {
        wait_until(storm.at).await;
        let office = storm.office.as_deref().unwrap_or("all");
        monitor.mark(MarkKind::Storm, format!("{:.0}% of {office} users disconnect", storm.share.0 * 100.0));
    });
    join(join_all(storms), join_all(hooks)).await;
}

async fn run(hook: &Hook, cluster: &Cluster, dev: Option<&Dev>, monitor: &Monitor) -> Result<()> {
    match (&hook.run, hook.process().zip(dev)) {
        (Some(line), _) => {
            monitor.mark(MarkKind::Hook, line);
            let mut command = Command::new("sh");
            // Standard output is reserved for the results.
            command.args(["-c", line]).stdin(Stdio::null()).stdout(Stdio::null()).kill_on_drop(true);
            let status =
                command.envs(cluster.ready_file.iter().map(|path| ("HANSARD_READY_FILE", path))).status().await?;
            ensure!(status.success(), "`{line}` failed with {status}");
        }
        (None, Some((name, dev))) => {
            let (kind, verb) = if hook.kill.is_some() { (MarkKind::Kill, "kill") } else { (MarkKind::Hook, "restart") };
            monitor.mark(kind, format!("{verb} {name}"));
            dev.control(verb, name).await?;
        }
        (None, None) => bail!("the hook has no action"),
    }
    monitor.set_servers(cluster.servers()?);
    Ok(())
}
