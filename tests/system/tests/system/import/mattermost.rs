//! A Mattermost export in a cluster with an information barrier and a virus scanner.

use hansard_antivirus::eicar_test_file;
use serde_json::{Value, json};

use super::fixtures::{
    ExportDir, SMALL_CLUSTER, START_S, import, import_json, joined_rooms, listed, messages, room_named, texts,
};
use crate::antivirus::servers::{Clamd, SAFE};
use crate::harness::{Cluster, eventually};
use crate::policy::{BARRIER_POLICY, activate_policy, provision_groups};
use crate::traffic::client;

/// Rita writes in `research`, which Sam only reads. Sam posts two files in `sales`. Both have a direct message.
fn export() -> ExportDir {
    let channel = |name: &str| {
        let channel = json!({"team": "acme", "name": name, "display_name": name, "type": "P"});
        json!({"type": "channel", "channel": channel})
    };
    let user = |name: &str, channels: &[&str]| {
        let channels: Vec<Value> = channels.iter().map(|name| json!({"name": name, "roles": "channel_user"})).collect();
        let teams = json!([{"name": "acme", "roles": "team_user", "channels": channels}]);
        json!({"type": "user", "user": {"username": name, "email": format!("{name}@old.example"), "teams": teams}})
    };
    let post = |channel: &str, user: &str, offset_s: i64, text: &str, files: &[&str]| {
        let files: Vec<Value> = files.iter().map(|path| json!({"path": path})).collect();
        let create_at = (START_S + offset_s) * 1_000;
        json!({"type": "post", "post": {
            "team": "acme", "channel": channel, "user": user, "message": text, "create_at": create_at,
            "attachments": files,
        }})
    };
    let lines = [
        json!({"type": "version", "version": 1}),
        json!({"type": "team", "team": {"name": "acme", "display_name": "Acme", "type": "I"}}),
        channel("research"),
        channel("sales"),
        user("rita", &["research"]),
        user("sam", &["research", "sales"]),
        post("research", "rita", 0, "Buy", &[]),
        post("sales", "sam", 3, "After the files", &[]),
        post("sales", "sam", 1, "Clean", &["notes.txt"]),
        post("sales", "sam", 2, "", &["report.pdf"]),
        json!({"type": "direct_channel", "direct_channel": {"members": ["rita", "sam"]}}),
        json!({"type": "direct_post", "direct_post": {
            "channel_members": ["rita", "sam"], "user": "rita", "message": "Sell", "create_at": START_S * 1_000,
        }}),
    ];
    let export = ExportDir::empty();
    export.write("import.jsonl", lines.map(|line| line.to_string()).join("\n").as_bytes());
    export.write("data/notes.txt", b"Nothing to see.");
    export.write("data/report.pdf", &eicar_test_file());
    export
}

// Promise barriers-hold: An import gives no user access to what was written on the other side of a barrier.
// Promise files-are-scanned: Imported files are scanned before a user can open them.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn mattermost_import_obeys_barriers_and_the_scanner() {
    let clamd = Clamd::start(SAFE);
    let scanner = clamd.socket();
    // The scanner's self-test uses a file of the maximum size, so a lower limit makes it fast.
    let scanning = ["--scanner", scanner.as_str(), "--node-setting", "files_max_bytes = 10000000"];
    let (cluster, export) = (Cluster::start(&[&SMALL_CLUSTER[..], &scanning[..]].concat()), export());
    provision_groups(&cluster, &[("Research", &["rita"]), ("Sales", &["sam"])]);
    activate_policy(&cluster, BARRIER_POLICY);
    let map = export.beside("map.toml");
    std::fs::write(&map, "rita = \"rita@example.com\"\nsam = \"sam@example.com\"\n").unwrap();

    let checked = import_json(&cluster, &["check", &export.path(), "--map", &map]);
    assert_eq!(listed(&checked["expectedRefusals"], ["reason"]), [["KEPT_APART"]; 3], "{checked}");
    let report = import(&cluster, &[&export.zip("export.zip"), "--map", &map]);
    assert_eq!([&report["messages"]["added"], &report["files"]["added"], &report["lockedAccounts"]], [5, 2, 0]);
    let refused = report["refused"].as_array().unwrap();
    assert!(refused.iter().all(|it| it["kind"] == "members" && it["reason"] == "KEPT_APART"), "{report}");
    assert_eq!(refused.iter().map(|it| it["count"].as_u64().unwrap()).sum::<u64>(), 3, "{report}");
    let (rita, sam) = (client(&cluster, "rita").await, client(&cluster, "sam").await);
    let (research, sales) = (room_named(&rita, "research").await.id, room_named(&sam, "sales").await.id);
    assert_eq!((joined_rooms(&rita).await.len(), joined_rooms(&sam).await.len()), (1, 1));
    assert_eq!(texts(&messages(&rita, &research).await), ["Buy"]);
    assert_eq!(sam.history(&research, 0, 0, 10).await.unwrap_err().reason(), Some("ROOM_UNKNOWN"));

    let history = messages(&sam, &sales).await;
    assert_eq!(texts(&history), ["Clean", "report.pdf", "After the files"]);
    let target = export.beside("opened");
    let open = |seq: u64| cluster.try_run("sam", 0, &["file", "get", &sales, &seq.to_string(), "--to", &target]);
    eventually("the threat is detected", || {
        let output = open(history[1].seq);
        assert!(!output.status.success(), "the infected file is blocked");
        String::from_utf8_lossy(&output.stderr).contains("detected a threat")
    })
    .await;
    eventually("the clean file can be opened", || open(history[0].seq).status.success()).await;
    assert_eq!(std::fs::read(&target).unwrap(), b"Nothing to see.");

    let again = import(&cluster, &[&export.path(), "--map", &map]);
    assert_eq!(again["messages"], json!({"added": 0, "edited": 0, "alreadyPresent": 5, "refused": 0}));
}
