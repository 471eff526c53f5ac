//! Diagnostics for operators: the status without a quorum, logs, and reports of an expired certificate.

use std::{
    path::Path,
    process::{Child, Command, Stdio},
};

use hansard_client::v1::GetClusterStatusResponse;
use rcgen::{CertificateParams, DistinguishedName, DnType, Issuer, KeyPair, date_time_ymd};
use serde_json::Value;

use crate::harness::{Cluster, binary, eventually, get, hansard, metric};

/// Runs a command on a data folder, without a router or token. Returns whether it succeeded, and stdout or stderr
/// accordingly.
fn local(args: &[&str], data: &Path) -> (bool, String) {
    let output = hansard().args(args).arg("--data").arg(data).output().unwrap();
    let printed = if output.status.success() { output.stdout } else { output.stderr };
    (output.status.success(), String::from_utf8(printed).unwrap())
}

// Promise status-is-true: Operators can see the cluster's status without a quorum, and a node's status on its own
// machine. The support bundle contains neither messages nor tokens.
#[tokio::test]
async fn status_and_debug_bundle_work_without_a_quorum() {
    let cluster = Cluster::start(&["--nodes", "3", "--routers", "1", "--shards", "1"]);
    let room = cluster.run("alice", 0, &["room", "create", "plans", "--output", "json"]);
    assert!(room.contains("\"id\""), "{room}");
    let [survivor, dead, other] = &cluster.ready.nodes[..] else { panic!("three nodes") };
    eventually("the node is healthy", || {
        let (succeeded, healthy) = local(&["node", "status"], &survivor.data);
        succeeded && healthy.contains("node node1") && healthy.contains("\nready") && !healthy.contains(" NO ")
    })
    .await;

    cluster.kill(dead.pid);
    cluster.kill(other.pid);
    let router = &cluster.ready.routers[0].metrics;
    eventually("the router is not ready", || !get(router, "/readyz").unwrap().contains("200 OK")).await;
    let status = cluster.run("alice", 0, &["cluster", "status", "--output", "json"]);
    let status: GetClusterStatusResponse = hansard_proto::json::decode(&status).unwrap();
    assert!(status.unconfirmed && status.nodes.iter().all(|node| node.address.is_empty()), "{status:?}");
    let names = |reachable: bool| {
        let nodes = status.nodes.iter().filter(move |node| node.reachable == reachable);
        nodes.map(|node| node.name.as_str()).collect::<Vec<_>>()
    };
    assert_eq!((names(true), names(false)), (vec!["node1"], vec!["node2", "node3"]));

    let (succeeded, isolated) = local(&["node", "status"], &survivor.data);
    assert!(succeeded && isolated.contains(" NO "), "{isolated}");
    let (succeeded, jobs) = local(&["node", "status", "--jobs"], &survivor.data);
    let balance = jobs.lines().find(|line| line.contains("leader-balance"));
    assert!(succeeded && balance.is_some_and(|line| line.contains(" s ")), "{jobs}");
    assert!(get(&survivor.metrics, "/jobs").unwrap().contains("\nleader-balance "));
    assert!(get(router, "/jobs").unwrap().contains("\nrefusals "));
    let (succeeded, printed) = local(&["node", "status"], &dead.data);
    assert!(
        !succeeded && printed.contains("no node is running on") && printed.contains(&dead.id.to_string()),
        "{printed}"
    );

    let logs = cluster.data().join("logs/router1.log");
    let mut command = cluster.command("alice", 0, &["debug", "bundle", "--metrics", router, "--log"]);
    let output = command.arg(&logs).arg("--data").arg(&survivor.data).output().unwrap();
    let text = String::from_utf8(output.stdout).unwrap();
    let bundle: Value = serde_json::from_str(&text).expect("JSON");
    let node = &bundle["nodes"][survivor.data.to_str().unwrap()];
    assert_eq!(node["node"]["name"], "node1");
    assert!(node["metrics"].as_str().unwrap().contains("hansard_node_hears"), "{node}");
    assert!(bundle["metrics"][router].as_str().unwrap().contains("hansard_router_links"));
    assert!(!bundle["logs"][logs.to_str().unwrap()].as_array().unwrap().is_empty());
    assert_eq!(bundle["cluster"]["unconfirmed"], true);
    assert!(!text.contains(&cluster.token("alice")) && !text.contains("plans"), "neither secrets nor texts");
}

// Promise faults-are-visible: Logs begin with the version and the settings without secrets, name shards, and have no
// errors after a normal stop. The limit on open files is raised.
#[test]
fn logs_start_with_settings_and_have_no_errors_after_clean_stop() {
    let mut limited = Command::new("sh");
    limited.args(["-c", "ulimit -S -n 256 && exec \"$0\" \"$@\"", binary()]);
    let mut cluster = Cluster::start_with_command(limited, &["--nodes", "3", "--routers", "1"]);
    for url in [&cluster.ready.nodes[0].metrics, &cluster.ready.routers[0].metrics] {
        assert!(metric(url, "process_max_fds") > 256, "the limit is raised as far as the system allows");
    }
    assert!(cluster.stop().unwrap().success());
    for name in ["node1", "node2", "node3", "router1"] {
        let log = std::fs::read_to_string(cluster.data().join(format!("logs/{name}.log"))).unwrap();
        let lines: Vec<Value> = log.lines().map(|line| serde_json::from_str(line).expect("a line of JSON")).collect();
        let first = &lines[0];
        assert!(first["message"].as_str().unwrap().ends_with(" starting") && first["version"].is_string(), "{first}");
        assert!(first["settings"].as_str().unwrap().contains(&format!("name = \"{name}\"")), "{first}");
        let errors: Vec<&Value> = lines.iter().filter(|line| line["level"] == "ERROR").collect();
        assert!(errors.is_empty(), "{name}: {errors:?}");
        for line in lines.iter().filter(|line| line["message"] == "leadership") {
            let shard = line["shard_name"].as_str().expect("a name");
            assert!(shard == "meta" || shard.parse::<u8>().is_ok_and(|ordinal| ordinal < 12), "{line}");
        }
    }
}

/// A node process that is killed on drop.
struct ExtraNode(Child);

impl Drop for ExtraNode {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Starts an additional node with these flags, and returns it with its metrics URL.
async fn start_extra_node(cluster: &Cluster, dir: &Path, args: &[&str]) -> (ExtraNode, String) {
    let log = dir.join("log");
    let mut command = hansard();
    command.args(["node", "--name", "late", "--listen", "127.0.0.1:0", "--metrics-listen", "127.0.0.1:0", "--data"]);
    command.arg(dir.join("data")).arg("--config").arg(cluster.data().join("dev/node1.toml")).args(args);
    let child = command.stdout(Stdio::null()).stderr(std::fs::File::create(&log).unwrap()).spawn().unwrap();
    let node = ExtraNode(child);
    let mut url = None;
    let runs = || {
        let text = std::fs::read_to_string(&log).unwrap();
        let line = text.lines().find(|line| line.contains("\"node runs\""));
        url = line.and_then(|line| Some(serde_json::from_str::<Value>(line).ok()?["metrics"].as_str()?.to_owned()));
        url.is_some()
    };
    eventually("the node runs", runs).await;
    (node, format!("http://{}/metrics", url.unwrap()))
}

// Promise faults-are-visible: A node whose certificate has expired says so itself.
#[tokio::test]
async fn node_distinguishes_expired_certificate_from_wrong_seed() {
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "1"]);
    let dir = tempfile::tempdir().unwrap();
    let path = |name: &str| dir.path().join(name).to_str().unwrap().to_owned();
    let mut authority = CertificateParams::default();
    authority.distinguished_name = DistinguishedName::new();
    authority.distinguished_name.push(DnType::CommonName, "Hansard development authority");
    let key = std::fs::read_to_string(cluster.data().join("dev/ca.key")).unwrap();
    let issuer = Issuer::new(authority, KeyPair::from_pem(&key).unwrap());
    let mut params = CertificateParams::new(["node.hansard.internal".to_owned()]).unwrap();
    (params.not_before, params.not_after) = (date_time_ymd(2020, 1, 1), date_time_ymd(2021, 1, 1));
    let key = KeyPair::generate().unwrap();
    std::fs::write(path("old.pem"), params.signed_by(&key, &issuer).unwrap().pem()).unwrap();
    std::fs::write(path("old.key"), key.serialize_pem()).unwrap();
    let readiness = |url: &str| get(url, "/readyz").unwrap_or_default();

    let seeds = format!("--seeds={}", cluster.ready.nodes[0].rpc);
    let args = ["--bootstrap-expect", "0", "--tls-cert", &path("old.pem"), "--tls-key", &path("old.key"), &seeds];
    let (_node, url) = start_extra_node(&cluster, dir.path(), &args).await;
    eventually("the node reports its certificate", || readiness(&url).contains("own certificate has expired")).await;
    let log = std::fs::read_to_string(path("log")).unwrap();
    assert!(log.contains("the certificate of this process has expired") && log.contains("old.pem"), "{log}");
    let page = get(&url, "/metrics").unwrap();
    let left = page.lines().find(|line| line.starts_with("hansard_certificate_left_seconds") && line.contains("own"));
    assert!(left.unwrap().contains("} -"), "{left:?}");

    let other = tempfile::tempdir().unwrap();
    let args = ["--bootstrap-expect", "0", "--seeds", "127.0.0.1:1"];
    let (_node, url) = start_extra_node(&cluster, other.path(), &args).await;
    eventually("the node names the seed", || readiness(&url).contains("127.0.0.1:1: Connection refused")).await;
    assert!(!std::fs::read_to_string(other.path().join("log")).unwrap().contains("has expired"));
}

#[test]
fn binary_uses_mimalloc() {
    let output = hansard().arg("--version").env("MIMALLOC_VERBOSE", "1").output().unwrap();
    assert!(String::from_utf8_lossy(&output.stderr).contains("mimalloc"), "{output:?}");
}

/// `platform/allocator` tests that the thread releases memory.
#[cfg(target_env = "gnu")]
#[test]
fn node_runs_the_thread_that_returns_freed_memory() {
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "1"]);
    let threads = std::fs::read_dir(format!("/proc/{}/task", cluster.ready.nodes[0].pid)).unwrap();
    let names: String =
        threads.filter_map(|thread| std::fs::read_to_string(thread.ok()?.path().join("comm")).ok()).collect();
    assert!(names.lines().any(|name| name == "malloc-trim"), "{names}");
}
