use serde_json::{Value, json};

use super::*;

const NOW_S: i64 = 1_800_000_000;

fn pod(name: &str, component: &str, revision: &str) -> Value {
    let labels = json!({"app.kubernetes.io/component": component, "controller-revision-hash": revision});
    let mut pod = json!({"metadata": {"name": name, "uid": format!("{name}/{revision}"), "labels": labels}});
    set_ready(&mut pod, true, 600);
    pod
}

fn set_ready(pod: &mut Value, is_ready: bool, age_s: i64) {
    let since = chrono::DateTime::from_timestamp(NOW_S - age_s, 0).unwrap().to_rfc3339();
    let status = if is_ready { "True" } else { "False" };
    pod["status"] = json!({
        "conditions": [{"type": "Ready", "status": status, "lastTransitionTime": since}],
        "containerStatuses": [{"restartCount": 0, "state": {"running": {}}}],
    });
}

fn crash(pod: &mut Value) {
    set_ready(pod, false, 30);
    pod["status"]["containerStatuses"][0] = json!({"restartCount": 3, "state": {"waiting": {}}});
}

/// Three zones whose StatefulSets have the revision `new`, and two routers.
fn zones(revisions: [&str; 3]) -> State {
    let names = ["hansard-node-a", "hansard-node-b", "hansard-node-c"];
    let set = |name| {
        json!({
            "metadata": {"name": name, "generation": 2},
            "spec": {"replicas": 1, "minReadySeconds": 15, "updateStrategy": {"type": "OnDelete"}},
            "status": {"observedGeneration": 2, "updateRevision": "new"},
        })
    };
    let nodes = names.iter().zip(revisions).map(|(name, revision)| pod(&format!("{name}-0"), "node", revision));
    let pods = nodes.chain(["router-1", "router-2"].map(|name| pod(name, "router", ""))).collect();
    State { sets: names.map(set).into(), pods, expired: BTreeSet::new(), now_s: NOW_S }
}

fn waits(state: &State, awaited: &str) -> bool {
    state.next_action() == Action::Wait(awaited.to_owned())
}

#[test]
fn next_node_is_evicted_only_after_the_previous_one_has_settled() {
    let mut state = zones(["old"; 3]);
    assert_eq!(state.next_action(), Action::Evict(&state.pods[0]));
    state.pods[0]["metadata"]["deletionTimestamp"] = "now".into();
    assert!(waits(&state, "hansard-node-a-0 to stop"));
    state.pods.remove(0);
    assert!(waits(&state, "hansard-node-a-0 to become ready"));

    let mut state = zones(["new", "old", "old"]);
    set_ready(&mut state.pods[0], true, 14);
    assert!(waits(&state, "hansard-node-a-0 to stay ready for 15 s"));
    set_ready(&mut state.pods[0], true, 15);
    assert_eq!(state.next_action(), Action::Evict(&state.pods[1]));
    assert_eq!(zones(["new"; 3]).next_action(), Action::Finish);
}

#[test]
fn bad_release_stops_after_one_node_and_a_rollback_replaces_that_node() {
    let mut state = zones(["new", "old", "old"]);
    crash(&mut state.pods[0]);
    set_ready(&mut state.pods[1], false, 600);
    assert!(state.broken().is_empty());
    assert_eq!(state.next_action(), Action::Stop(&state.pods[0]));

    let mut state = zones(["bad", "new", "new"]);
    crash(&mut state.pods[0]);
    assert_eq!(state.broken(), [&state.pods[0]]);
}

#[test]
fn running_nodes_are_replaced_together_once_all_are_unready_for_a_minute() {
    let mut state = zones(["old"; 3]);
    set_ready(&mut state.pods[1], false, 59);
    set_ready(&mut state.pods[2], false, 60);
    assert!(state.broken().is_empty());
    state.now_s += 1;
    assert_eq!(state.broken(), [&state.pods[1], &state.pods[2]]);
}

#[test]
fn nothing_is_evicted_while_kubernetes_may_replace_a_node() {
    let mut state = zones(["old"; 3]);
    state.sets[2]["spec"]["updateStrategy"]["type"] = "RollingUpdate".into();
    assert!(waits(&state, "the rolling update of hansard-node-c"));
    state.sets[2]["metadata"]["generation"] = 3.into();
    assert!(waits(&state, "the StatefulSet controller"));
}

#[test]
fn expired_routers_are_replaced_one_at_a_time() {
    let mut state = zones(["new"; 3]);
    state.expired = state.pods[3..].iter().map(|pod| pod.uid().to_owned()).collect();
    assert_eq!(state.next_action(), Action::Evict(&state.pods[3]));
    state.pods[3]["metadata"]["deletionTimestamp"] = "now".into();
    assert!(waits(&state, "router-1 to stop"));
    state.pods[3] = pod("router-3", "router", "");
    set_ready(&mut state.pods[3], false, 0);
    assert!(waits(&state, "router-3 to become ready"));
    set_ready(&mut state.pods[3], true, 0);
    assert_eq!(state.next_action(), Action::Evict(&state.pods[4]));
}

#[test]
fn check_reports_outdated_unready_and_missing_pods() {
    assert_eq!(zones(["new"; 3]).problem(), None);
    assert_eq!(zones(["new", "old", "new"]).problem().unwrap(), "hansard-node-b-0 to be replaced");
    let mut state = zones(["new"; 3]);
    set_ready(&mut state.pods[4], false, 0);
    assert_eq!(state.problem().unwrap(), "router-2 to become ready");
    state.pods.truncate(3);
    assert_eq!(state.problem().unwrap(), "a router");
}
