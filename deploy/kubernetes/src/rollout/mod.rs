//! Replaces pods one at a time. Evictions respect the disruption budgets, so a rollout and a drain take turns.

mod state;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Result, bail};
use chrono::Utc;
use hansard_command::print;

use self::state::{Action, State};
use crate::api::{Api, Object, PODS, STATEFUL_SETS};
use crate::progress::{Progress, STEP_TIMEOUT};

/// How long `helm test` waits for pods that are still starting. Helm itself gives up after five minutes.
const CHECK_TIMEOUT: Duration = Duration::from_secs(240);

/// Replaces the nodes whose StatefulSet has changed.
pub(crate) async fn update_nodes(api: &Api) -> Result<()> {
    let mut progress = Progress::new(STEP_TIMEOUT);
    let mut state = read(api, BTreeSet::new()).await?;
    while !state.is_observed() {
        progress.wait_for("the StatefulSet controller").await?;
        state = read(api, BTreeSet::new()).await?;
    }
    // A failed node must not block a change that does not affect the nodes.
    if state.outdated().next().is_some() {
        replace(api, BTreeSet::new()).await?;
    }
    print::line("all nodes are up to date")
}

/// Replaces every node, router and worker that exists now.
pub(crate) async fn replace_all(api: &Api) -> Result<()> {
    let state = read(api, BTreeSet::new()).await?;
    replace(api, state.pods.iter().map(|pod| pod.uid().to_owned()).collect()).await
}

/// Waits until all nodes, routers and workers are ready and up to date.
pub(crate) async fn check(api: &Api) -> Result<()> {
    let mut progress = Progress::new(CHECK_TIMEOUT);
    loop {
        let state = read(api, BTreeSet::new()).await?;
        let Some(problem) = state.problem() else {
            let mut pods = state.pods.iter().filter(|pod| !pod.is_terminating());
            return pods.try_for_each(|pod| print::line(&format!("{} is ready", pod.name())));
        };
        progress.wait_for(&problem).await?;
    }
}

async fn replace(api: &Api, expired: BTreeSet<String>) -> Result<()> {
    let mut progress = Progress::new(STEP_TIMEOUT);
    // After the first eviction, a broken node is more likely a victim of the change than a reason for it.
    let mut has_evicted = false;
    loop {
        let state = read(api, expired.clone()).await?;
        match state.next_action() {
            Action::Finish => return Ok(()),
            Action::Wait(awaited) => {
                for pod in state.broken().into_iter().filter(|_| !has_evicted) {
                    progress.step(&format!("{} is not ready, so it is replaced first", pod.name()))?;
                    api.delete(PODS, pod, "Background").await?;
                }
                progress.wait_for(&awaited).await?;
            }
            Action::Evict(pod) if api.evict(pod).await? => {
                has_evicted = true;
                progress.step(&format!("replacing {}; outdated pods: {}", pod.name(), state.outdated().count()))?;
            }
            Action::Evict(pod) => progress.wait_for(&format!("the disruption budget of {}", pod.name())).await?,
            Action::Stop(pod) => bail!(
                "{0} keeps crashing, so no further node is replaced: read `kubectl -n {1} logs {0}`, and then correct \
                 the values, or roll back to the last good revision in `helm history`",
                pod.name(),
                api.namespace
            ),
        }
    }
}

async fn read(api: &Api, expired: BTreeSet<String>) -> Result<State> {
    let (mut sets, mut pods) = (api.list(STATEFUL_SETS).await?, api.list(PODS).await?);
    sets.retain(|set| set.component() == "node");
    // This omits the pods of Jobs, and those that a machine has ended without deleting them.
    pods.retain(|pod| {
        pod.text("/spec/restartPolicy") == "Always"
            && (pod.is_terminating() || !["Failed", "Succeeded"].contains(&pod.text("/status/phase")))
    });
    Ok(State { sets, pods, expired, now_s: Utc::now().timestamp() })
}
