//! `hansard load users`: simulated users, with the controller, workers and cluster as real processes.

use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::Stdio;

use serde_json::{Value, json};

use crate::harness::{Cluster, hansard};

/// No threshold measures time, so the result does not depend on the machine's speed.
const SCENARIO: &str = r#"
count = 40
sockets = 10
duration = "2s"
thresholds = ["send.count > 1000000"]
rooms = [{ name = "open", speak_every = "25%" }, { name = "closed", private = true }]
habits = [{ think = "1s", actions = { write = 4, history = 1, probe = 1 }, read_marks = 0.2, inbox_every = "2s" }]
offices = [{ name = "staff", share = 4 }, { name = "partners", zone = "outside" }]
storms = [{ at = "30%", share = 0.5, lasts = "500ms" }]
hooks = [{ at = "60%", kill = "router1" }]
pace = { patience = "5m" }
"#;

#[test]
fn load_scenario_loses_nothing_in_reconnect_storm_and_router_kill() {
    // A load-test cluster requires a real disk, and the default temporary folder may be in memory.
    let dir = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    std::fs::write(dir.path().join("small.toml"), SCENARIO).unwrap();
    let line = "load users --dev --nodes 1 --shards 2 --workers 2 --scenario small.toml --output json --report r.html";
    let output = hansard().args(line.split(' ')).current_dir(dir.path()).output().unwrap();
    let stderr = String::from_utf8_lossy(&output.stderr);
    let results: Value = serde_json::from_slice(&output.stdout).expect(&stderr);

    let failures = results["failures"].as_array().unwrap();
    assert!(failures.len() == 1 && failures[0].as_str().unwrap().contains("send.count"), "{failures:?}\n{stderr}");
    assert_eq!(output.status.code(), Some(99), "the threshold is out of reach");
    for kind in ["lost", "doubled", "reordered", "holes", "forbidden"] {
        assert_eq!(results["correctness"][kind]["count"], 0, "{kind}");
    }
    let all = |list: &str| results[list].as_array().unwrap().iter();
    let texts = |list: &str, key: &str| all(list).map(|item| item[key].as_str().unwrap()).collect::<Vec<_>>();
    assert!(texts("phases", "name").ends_with(&["join", "follow", "run", "check"]));
    assert_eq!(texts("workers", "name").len(), 2);
    assert_eq!(texts("marks", "kind"), ["storm", "kill", "note"]);
    assert!(texts("marks", "text")[2].contains("unauthorised read attempts were refused"));
    let peak_sessions =
        |carrier: &str| all("phases").filter_map(|phase| phase["peak_sessions"][carrier].as_u64()).max();
    assert_eq!((peak_sessions("on_trunks"), peak_sessions("on_sockets")), (Some(40), Some(10)));
    for operation in ["connect", "join", "resume", "send", "delivery", "history"] {
        assert!(all("phases").any(|phase| phase["operations"][operation]["count"].as_u64() > Some(0)), "{operation}");
    }
    for name in ["sign_in", "open_room", "resync", "inbox", "read_mark"] {
        let stats: Vec<_> = all("phases").filter_map(|phase| phase["operations"].get(name)).collect();
        assert!(stats.iter().any(|phase| phase["count"].as_u64() > Some(0)), "{name} was not timed");
        for phase in stats {
            assert_eq!(phase["errors"], 0, "{name}: {}", phase["errors_by_reason"]);
        }
    }
    let caught_up = results["totals"]["operations"]["catch_up"]["count"].as_u64().unwrap_or(0);
    let untimed = |reason: &str| results["untimed_deliveries"][reason].as_u64().unwrap();
    assert!(caught_up + untimed("reader_absent") > 0, "messages sent during the storm must be accounted for");
    assert_eq!(untimed("missing"), 0);
    assert!(stderr.contains(" of 50 users "), "{stderr}");
    assert!(std::fs::read_to_string(dir.path().join("r.html")).unwrap().contains("<svg"));
    assert_eq!(std::fs::read_dir(dir.path().join("data/load")).unwrap().count(), 0, "the cluster's data is removed");
}

#[test]
fn killed_remote_worker_fails_the_run_and_the_other_worker_exits() {
    let dir = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let load = |line: &str| {
        let mut command = hansard();
        command.arg("load").args(line.split(' ')).env("HANSARD_LOAD_SECRET", "0123456789abcdef");
        command.current_dir(dir.path()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap()
    };
    let mut controller = load(
        "users --dev --nodes 1 --routers 1 --shards 1 --count 10 --duration 10m --remote-workers 2 \
         --listen 127.0.0.1:0 --output json --report r.html",
    );
    let mut log = BufReader::new(controller.stderr.take().unwrap()).lines().map(Result::unwrap);
    let invitation = log.find(|line| line.contains("--controller")).unwrap();
    let address = invitation.trim_end_matches('`').rsplit(' ').next().unwrap();
    let [mut killed, other] = [(); 2].map(|()| load(&format!("worker --controller {address}")));
    log.find(|line| line.contains(" of 11 users")).expect("the run reports progress");
    killed.kill().unwrap();
    killed.wait().unwrap();

    let output = controller.wait_with_output().unwrap();
    assert_eq!(output.status.code(), Some(1));
    assert!(log.any(|line| line.contains("lost the connection to worker")));
    let results: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert!(results["failures"].to_string().contains("lost the connection to worker"), "{}", results["failures"]);
    assert!(dir.path().join("r.html").exists());
    assert!(other.wait_with_output().unwrap().status.success());
}

/// Runs `hansard load` in `dir`, and returns its exit status and its JSON output.
fn load_json(dir: &Path, line: &str) -> (Option<i32>, Value) {
    let output = hansard().arg("load").args(line.split(' ')).arg("--output=json").current_dir(dir).output().unwrap();
    let json = serde_json::from_slice(&output.stdout)
        .unwrap_or_else(|_| panic!("{}", String::from_utf8_lossy(&output.stderr)));
    (output.status.code(), json)
}

#[test]
fn load_scenario_with_direct_messages_threads_and_json_frames_loses_nothing() {
    let scenario = r#"
        count = 6
        sockets = 6
        duration = "2s"
        frames = "json"
        thresholds = ["send.count > 0", "search.count > 0", "errors.count == 0"]
        rooms = [{ name = "open" }, { name = "direct", direct = true, per_person = 2 }]
        habits = [{ think = "200ms", actions = { write = 2, reply = 4, thread = 2, search = 1, probe = 1 } }]
        pace = { patience = "5m" }
    "#;
    let dir = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    std::fs::write(dir.path().join("small.toml"), scenario).unwrap();
    let (status, results) = load_json(dir.path(), "users --dev --nodes 1 --routers 1 --shards 2 --scenario small.toml");
    assert_eq!(status, Some(0), "{} {}", results["failures"], results["correctness"]);
    assert_eq!(results["totals"]["peak_sessions"]["on_sockets"], 6);
}

#[test]
fn limit_search_reports_the_last_size_that_held() {
    let scenario = r#"
        count = 4
        duration = "1s"
        thresholds = ["sessions.peak < 6"]
        rooms = [{ speak_every = "50%" }]
        pace = { patience = "5m" }
    "#;
    let dir = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    std::fs::write(dir.path().join("small.toml"), scenario).unwrap();
    let line = "users --dev --nodes 1 --routers 1 --shards 1 --scenario small.toml --find-limit --precision 100%";
    let (status, search) = load_json(dir.path(), line);
    assert!(status == Some(0) && search["outcome"] == "limit_found", "{}", search["steps"]);
    assert!(search["held"]["users"] == 4 && search["failed"]["users"] == 8, "{}", search["steps"]);
    assert_eq!(search["failed"]["not_measured"], json!(["memory pressure", "the network"]));

    for name in ["held", "failed"] {
        std::fs::write(dir.path().join(name), search[name]["results"].to_string()).unwrap();
    }
    assert_eq!(load_json(dir.path(), "compare held held").0, Some(0));
    assert_eq!(load_json(dir.path(), "compare held failed --force").0, Some(99));
}

#[test]
fn load_test_refuses_a_cluster_not_bootstrapped_for_it() {
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "1", "--no-search", "--no-files"]);
    let people = || cluster.run("alice", 0, &["people", "--output", "json"]);
    let (before, router) = (people(), &cluster.ready.routers[0]);
    let mut by_address = hansard();
    by_address.args(["load", "users", "--router", &router.grpc, "--websocket", &router.ws]);
    by_address
        .args(["--trunk-token", &cluster.ready.tokens["alice"], "--issuer-key"])
        .arg(cluster.data().join("dev/signing.key"));
    let mut by_file = hansard();
    by_file.args(["load", "users", "--ready-file"]).arg(cluster.data().join("../ready.json"));
    for mut command in [by_address, by_file] {
        let output = command.output().unwrap();
        let error = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(3), "{error}");
        assert!(error.contains("was not bootstrapped for load tests") && error.contains("--for-load-tests"), "{error}");
    }
    assert_eq!(people(), before);

    // The benchmarks are older than load-test clusters, so they only warn.
    let line = "load append --seconds 1 --warmup 0 --rooms 1 --publishers 1 --rate 10";
    let target = ["--router", &router.grpc, "--token", &cluster.ready.tokens["alice"]];
    let output = hansard().args(line.split(' ')).args(target).output().unwrap();
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success() && stderr.contains("may be a production cluster"), "{stderr}");

    let line = "load fanout --seconds 1 --warmup 0 --followers 3 --output json";
    for (transport, flags) in [("grpc", vec![]), ("websocket", vec!["--websocket", router.ws.as_str()])] {
        let output = hansard().args(line.split(' ')).args(target).args(flags).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        let report: Value = serde_json::from_slice(&output.stdout).unwrap();
        assert!(report["transport"] == transport && report["messages"] == 10 && report["lost"] == 0, "{report}");
    }
}

/// Runs a load on a temporary cluster, and returns its report.
fn load_report(line: &str) -> Value {
    let dir = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let flags = ["--dev", "--no-workers", "--output", "json"];
    let output = hansard().arg("load").args(line.split(' ')).args(flags).current_dir(dir.path()).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    serde_json::from_slice(&output.stdout).unwrap()
}

/// With one message in flight, nothing is batched, so the count does not depend on the machine's speed. Requests without
/// entries are left out, because timers decide how many there are.
#[test]
fn raft_appends_per_message_do_not_grow_with_nodes() {
    let [three, six] = [3, 6].map(|nodes| {
        let load = "--rooms 24 --publishers 1 --inflight 1 --rate 25 --warmup 2 --seconds 3 --idle 1";
        let report = load_report(&format!("append --nodes {nodes} --shards {} {load}", 2 * nodes));
        report["net_raft_appends_per_message"].as_f64().unwrap()
    });
    assert!((1.6..=2.4).contains(&three), "a message goes to two followers, but took {three} appends");
    assert!(three.max(six) <= three.min(six) * 1.2, "{three} appends with 3 nodes, and {six} with 6");
}

#[test]
fn growth_load_adds_nodes_and_shards_and_loses_nothing() {
    let report =
        load_report("grow --nodes 1 --shards 1 --to-nodes 3 --to-shards 4 --rooms 2 --rate 20 --warmup 0 --seconds 2");
    assert!(report["nodes_after"] == 3 && report["shards_after"] == 4, "{report}");
    assert!(report["rooms_in_added_shards"].as_u64() > Some(0) && report["acked"].as_u64() > Some(0), "{report}");
    assert!(report["lost"] == 0 && report["duplicated"] == 0 && report["reordered"] == 0, "{report}");
}

/// Runs a benchmark that starts its own cluster, and returns its report.
fn run_benchmark(line: &str) -> Value {
    let dir = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let output = hansard().args(line.split(' ')).arg("--output=json").current_dir(dir.path()).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    serde_json::from_slice(&output.stdout).unwrap()
}

#[test]
fn benchmark_preloads_more_rooms_than_one_user_may_create() {
    let line = "load append --dev --nodes 1 --shards 2 --preload-rooms 2000 --rate 100 --warmup 0 --seconds 1";
    let report = run_benchmark(line);
    assert_eq!(report["preloaded_rooms"], 2_000);
}

#[test]
fn recovery_benchmark_replaces_a_node_and_loses_nothing() {
    let line = "load recovery --dev --shards 2 --rooms 4 --messages 400 --rate 20 --warmup 0 --seconds 1";
    let report = run_benchmark(line);
    assert!(report["caught_up_messages"].as_u64() >= Some(400), "{report}");
    assert!(report["lost"] == 0 && report["duplicated"] == 0 && report["misplaced"] == 0, "{report}");
}

#[test]
fn fill_adds_prose_to_the_same_rooms_at_each_run() {
    let cluster =
        Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "1", "--for-load-tests", "--no-search"]);
    for _ in 0..2 {
        let mut fill = hansard();
        fill.args(["load", "fill", "--rooms", "3", "--messages", "6", "--ready-file"]);
        crate::backup::run(fill.arg(cluster.data().with_file_name("ready.json"))).expect("filled");
    }
    let lines = |args: &[&str]| -> Vec<serde_json::Value> {
        let output = cluster.run("load-fill-0", 0, &[args, &["--output", "json"]].concat());
        output.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
    };
    let rooms = lines(&["room", "list"]);
    assert_eq!(rooms.len(), 3);
    let events = lines(&["history", rooms[0]["id"].as_str().unwrap()]);
    let texts = events.iter().filter(|event| event["kind"] == "message").map(|event| event["text"].as_str().unwrap());
    assert_eq!(
        texts.collect::<std::collections::BTreeSet<_>>().iter().map(|text| text.len()).collect::<Vec<_>>(),
        [200; 4]
    );
}
