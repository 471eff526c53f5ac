//! Decides the next action of a rollout from the pods and StatefulSets, without I/O.

use std::collections::BTreeSet;

use chrono::DateTime;
use serde_json::Value;

use crate::api::Object;

/// A running node that has been unready for this many seconds counts as broken.
const BROKEN_AFTER_S: i64 = 60;
/// A new pod that has crashed this often stops the rollout.
const MAX_RESTARTS: u64 = 3;

#[derive(Debug, PartialEq)]
pub(super) enum Action<'a> {
    Evict(&'a Value),
    /// Has what to wait for.
    Wait(String),
    /// Has the new pod that keeps crashing.
    Stop(&'a Value),
    Finish,
}

pub(super) struct State {
    /// The nodes' StatefulSets.
    pub(super) sets: Vec<Value>,
    /// The pods of all StatefulSets and Deployments.
    pub(super) pods: Vec<Value>,
    /// The ids of pods that must be replaced even though their revision is current.
    pub(super) expired: BTreeSet<String>,
    pub(super) now_s: i64,
}

impl State {
    /// Returns whether each StatefulSet's status describes its latest spec.
    pub(super) fn is_observed(&self) -> bool {
        self.sets.iter().all(|set| set["status"]["observedGeneration"] == set["metadata"]["generation"])
    }

    pub(super) fn outdated(&self) -> impl Iterator<Item = &Value> {
        self.pods.iter().filter(|pod| self.is_outdated(pod))
    }

    /// Returns the nodes to replace first, because the change may be their fix. They may depend on each other, so they
    /// are replaced together. If a new pod is not ready either, the change is suspect, and only nodes without a running
    /// process, and so without a vote, are returned.
    pub(super) fn broken(&self) -> Vec<&Value> {
        let unready = self.of("node").filter(|pod| !pod.is_terminating() && pod.condition("Ready").is_none());
        let (mut old, new): (Vec<&Value>, Vec<&Value>) = unready.partition(|pod| self.has_old_revision(pod));
        let is_down = |pod: &Value| pod["status"]["containerStatuses"][0]["state"]["running"].is_null();
        old.retain(|pod| self.is_manual(pod) && (new.is_empty() || is_down(pod)));
        let are_broken = old.iter().all(|pod| is_down(pod) || self.seconds_in_state(pod) >= BROKEN_AFTER_S);
        if are_broken && self.is_observed() { old } else { Vec::new() }
    }

    pub(super) fn next_action(&self) -> Action<'_> {
        let is_crashing = |pod: &&Value| {
            let container = &pod["status"]["containerStatuses"][0];
            container["restartCount"].as_u64() >= Some(MAX_RESTARTS) && container["state"]["running"].is_null()
        };
        if let Some(pod) =
            self.of("node").filter(is_crashing).find(|pod| !self.is_outdated(pod) && !pod.is_terminating())
        {
            return Action::Stop(pod);
        }
        if let Some(awaited) = self.unsettled_node() {
            return Action::Wait(awaited);
        }
        if let Some(pod) = self.outdated().find(|pod| pod.component() == "node") {
            return Action::Evict(pod);
        }
        if self.expired.is_empty() {
            return Action::Finish;
        }
        if let Some(pod) = self.outdated().find(|pod| pod.is_terminating()) {
            return Action::Wait(format!("{} to stop", pod.name()));
        }
        match (self.unready_router().filter(|pod| !self.is_outdated(pod)), self.outdated().next()) {
            (Some(router), _) => Action::Wait(format!("{} to become ready", router.name())),
            (None, Some(pod)) => Action::Evict(pod),
            (None, None) => Action::Finish,
        }
    }

    /// Returns what keeps the cluster from being complete, up to date and ready.
    pub(super) fn problem(&self) -> Option<String> {
        let unready = |pod: &Value| format!("{} to become ready", pod.name());
        let is_unready = |pod: &&Value| !pod.is_terminating() && pod.condition("Ready").is_none();
        (self.sets.is_empty().then(|| "the nodes' StatefulSets".to_owned()))
            .or_else(|| self.unsettled_node())
            .or_else(|| self.outdated().next().map(|pod| format!("{} to be replaced", pod.name())))
            .or_else(|| self.pods.iter().find(is_unready).map(unready))
            .or_else(|| self.of("router").all(Object::is_terminating).then(|| "a router".to_owned()))
    }

    /// Returns what to wait for, unless every node is present, and has been ready for its StatefulSet's minimum time.
    fn unsettled_node(&self) -> Option<String> {
        if !self.is_observed() {
            return Some("the StatefulSet controller".to_owned());
        }
        if let Some(pod) = self.of("node").find(|pod| pod.is_terminating()) {
            return Some(format!("{} to stop", pod.name()));
        }
        for set in &self.sets {
            let settle_s = set["spec"]["minReadySeconds"].as_i64().unwrap_or(0);
            for ordinal in 0..set["spec"]["replicas"].as_u64().unwrap_or(0) {
                let name = format!("{}-{ordinal}", set.name());
                let pod = self.pods.iter().find(|pod| pod.name() == name && pod.condition("Ready").is_some());
                match pod {
                    None => return Some(format!("{name} to become ready")),
                    Some(pod) if self.seconds_in_state(pod) < settle_s => {
                        return Some(format!("{name} to stay ready for {settle_s} s"));
                    }
                    // Kubernetes is about to replace it, without asking the disruption budget.
                    Some(pod) if self.has_old_revision(pod) && !self.is_manual(pod) => {
                        return Some(format!("the rolling update of {}", set.name()));
                    }
                    Some(_) => {}
                }
            }
        }
        None
    }

    fn unready_router(&self) -> Option<&Value> {
        self.of("router").find(|pod| !pod.is_terminating() && pod.condition("Ready").is_none())
    }

    fn of(&self, component: &'static str) -> impl Iterator<Item = &Value> {
        self.pods.iter().filter(move |pod| pod.component() == component)
    }

    fn set_of(&self, pod: &Value) -> Option<&Value> {
        let (name, _) = pod.name().rsplit_once('-')?;
        self.sets.iter().find(|set| set.name() == name)
    }

    fn is_outdated(&self, pod: &Value) -> bool {
        self.has_old_revision(pod) || self.expired.contains(pod.uid())
    }

    fn has_old_revision(&self, pod: &Value) -> bool {
        let revision = pod.text("/metadata/labels/controller-revision-hash");
        self.set_of(pod).is_some_and(|set| set.text("/status/updateRevision") != revision)
    }

    fn is_manual(&self, pod: &Value) -> bool {
        self.set_of(pod).is_some_and(|set| set.text("/spec/updateStrategy/type") == "OnDelete")
    }

    /// Returns for how long a pod has been ready, or unready.
    fn seconds_in_state(&self, pod: &Value) -> i64 {
        let ready = pod["status"]["conditions"].as_array().into_iter().flatten().find(|each| each["type"] == "Ready");
        let since = ready.and_then(|ready| DateTime::parse_from_rfc3339(ready.text("/lastTransitionTime")).ok());
        since.map_or(0, |since| self.now_s - since.timestamp())
    }
}
