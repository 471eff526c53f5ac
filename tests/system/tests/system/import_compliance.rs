//! Retention, legal holds, scopes, erasure, exports and verification of imported history.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::UNIX_EPOCH;

use hansard_client::Client;
use hansard_client::v1::{
    ImportItem, ImportItemKind, ImportItemsRequest, ImportManifest, ImportRoomRequest, ImportedAuthor, ImportedMember,
    ImportedTopic, ImportedUser, Role, Visibility,
};
use serde_json::{Value, json};

use crate::audit::{as_second_operator, run_and_approve};
use crate::evidence::read_with_python;
use crate::harness::{Cluster, eventually, hansard};
use crate::record::export;
use crate::traffic::client;

const DAY_US: i64 = 86_400_000_000;
/// 2019-04-01T12:00:00Z.
const APRIL_2019_US: i64 = 1_554_120_000_000_000;
const SPRING_2019: [&str; 4] = ["--from", "2019-03-01", "--until", "2019-06-01"];

/// An approved import of one room. Ann is its member, and `former` is an author with a locked account.
struct Import {
    operator: Client,
    number: u64,
    room: String,
    ann: String,
    former: String,
}

impl Import {
    async fn begin(cluster: &Cluster) -> Self {
        let (operator, ann) = (client(cluster, "alice").await, client(cluster, "ann").await.person());
        let manifest = ImportManifest {
            source: "slack".into(),
            workspace: "T1".into(),
            file_name: "acme.zip".into(),
            sha256: "ab".repeat(32),
            mapping_sha256: "cd".repeat(32),
            matched_users: 1,
            unmatched_users: 1,
            rooms: 1,
            messages: 5,
            ..Default::default()
        };
        let number = operator.request_import(manifest).await.expect("requested").number;
        let approved = as_second_operator(cluster, &["operator", "approve", &number.to_string()]);
        assert!(approved.status.success(), "{approved:?}");
        let users = vec![ImportedUser { source_id: "U2".into(), name: "Fay Former".into() }];
        let former = operator.import_users(number, users).await.expect("an account").remove(0);
        let request = ImportRoomRequest {
            import_number: number,
            conversation: "C1".into(),
            visibility: Visibility::Private.into(),
            name: "deals".into(),
            members: vec![ImportedMember { person: ann.clone(), role: Role::Owner.into(), ..Default::default() }],
            ..Default::default()
        };
        let room = operator.import_room(&request).await.expect("a room").room;
        Self { operator, number, room, ann, former }
    }

    async fn add(&self, id: u8, author: &str, time_us: i64, text: &str) {
        let item = ImportItem {
            id: vec![id; 16].into(),
            kind: ImportItemKind::Message.into(),
            author: author.into(),
            source_author: "U2".into(),
            source_id: id.to_string(),
            time_us,
            text: text.into(),
            ..Default::default()
        };
        let (import_number, room) = (self.number, self.room.clone());
        let request = ImportItemsRequest { import_number, room, items: vec![item], dry_run: false };
        assert_eq!(self.operator.import_items(&request).await.expect("imported").added, [0]);
    }
}

/// Returns the path and the lines of the exported shard that has the room.
fn shard_file(folder: &Path, room: &str) -> (PathBuf, String) {
    let paths = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let files = paths.filter(|path| path.extension().is_some_and(|extension| extension == "jsonl"));
    let mut texts = files.map(|path| (path.clone(), fs::read_to_string(path).unwrap()));
    texts.find(|(_, text)| text.contains(room) && text.contains("\"room_created\"")).expect("the room's shard")
}

fn verify(folder: &Path) -> Value {
    let output = hansard().args(["audit", "verify", "--output", "json"]).arg(folder).output().unwrap();
    serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{error}: {output:?}"))
}

/// Checks the marks in a full export, and that both verifiers count them and notice a change.
fn check_export(cluster: &Cluster, import: &Import) {
    let dir = tempfile::tempdir().unwrap();
    let folder = dir.path().join("export");
    let exported = export(cluster, &folder, &["--format", "eml,html,rsmf"]);
    assert!(exported.status.success(), "{exported:?}");
    let (path, text) = shard_file(&folder, &import.room);
    let lines: Vec<Value> = text.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    let messages = lines.iter().filter(|line| line["kind"] == "message" && line["room"] == *import.room);
    let marks: Vec<&Value> = messages.map(|line| &line["imported"]).collect();
    let (erased, live) = (json!({ "claim": true }), Value::Null);
    let held = json!({
        "claim": true, "source": "slack", "import_number": import.number, "source_id": "2", "source_author": "U2",
        "original_time": "2019-04-01T12:00:00.000000Z",
    });
    assert_eq!(marks, [&erased, &held, &erased, &live, &erased]);

    let claims = lines.iter().filter(|line| line["imported"].is_object()).count();
    let report = verify(&folder);
    assert_eq!((&report["passed"], &report["importedEntries"]), (&json!(true), &json!(claims)), "{report}");
    assert_eq!(report["imports"][0]["fileName"], "acme.zip", "{report}");
    assert_eq!(report["imports"][0]["operator"], json!(import.operator.person()), "{report}");
    let read = read_with_python(&folder);
    let summary = String::from_utf8_lossy(&read.stdout);
    assert!(summary.contains(&format!("{claims} of them are imported claims")), "{read:?}");

    for (original, forged) in [
        ("\"imported\":{\"claim\":true},", ""),
        ("2019-04-01T12", "2019-04-02T12"),
        ("\"kind\":\"imported\",", "\"kind\":\"imported\",\"imported\":{\"claim\":true},"),
    ] {
        fs::write(&path, text.replacen(original, forged, 1)).unwrap();
        let (report, read) = (verify(&folder), read_with_python(&folder));
        assert!(report["errors"].to_string().contains("`imported` does not match"), "{original}: {report}");
        assert!(String::from_utf8_lossy(&read.stderr).contains("import mark"), "{original}: {read:?}");
    }
}

/// Checks that a name or topic is erased with its author's content, and with no other user's.
async fn check_label_authors(cluster: &Cluster, import: &Import) {
    let [creator, writer] = [client(cluster, "cleo").await.person(), client(cluster, "walt").await.person()];
    let author = |person: &str| Some(ImportedAuthor { person: person.into(), source_id: "U3".into() });
    let request = ImportRoomRequest {
        import_number: import.number,
        conversation: "C2".into(),
        visibility: Visibility::Private.into(),
        name: "plans".into(),
        members: vec![ImportedMember { person: import.ann.clone(), role: Role::Owner.into(), silent: false }],
        creator: author(&creator),
        topics: vec![
            ImportedTopic { text: "anonymous".into(), author: None, time_us: 0 },
            ImportedTopic { text: "personal".into(), author: author(&writer), time_us: 0 },
        ],
        ..Default::default()
    };
    for (person, expected) in
        [(&import.ann, [true; 3]), (&writer, [true, true, false]), (&creator, [false, true, false])]
    {
        // Repeating the import brings nothing back.
        let room = import.operator.import_room(&request).await.expect("a room").room;
        cluster.run("alice", 0, &["audit", "forget", person, "--ground", "GDPR 17"]);
        let history = cluster.run("ann", 0, &["history", &room]);
        assert_eq!(["plans", "anonymous", "personal"].map(|text| history.contains(text)), expected, "{history}");
    }
    assert!(cluster.run("ann", 0, &["history", &import.room]).contains("deals"), "the export named no creator");
}

// Promise holds-preserve: Imported messages expire, are held and are in scope by their original time. They can be erased
// by author, and exports mark them as claims.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn imported_history_is_governed_by_its_original_time_and_exported_as_a_claim() {
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "1", "--no-search"]);
    let import = Import::begin(&cluster).await;
    let Import { room, ann, former, .. } = &import;
    cluster.run("alice", 0, &["audit", "case", "open", "1", "Deals"]);
    let hold = ["audit", "hold", "place", "--case", "1", "--reason", "court", "--person", former];
    cluster.run("alice", 0, &[&hold[..], &SPRING_2019].concat());
    run_and_approve(&cluster, &["audit", "retention", "set", "365d"]);

    let yesterday_us = UNIX_EPOCH.elapsed().unwrap().as_micros() as i64 - DAY_US;
    import.add(1, former, APRIL_2019_US - 300 * DAY_US, "too old").await;
    import.add(2, former, APRIL_2019_US, "under hold").await;
    import.add(3, former, yesterday_us, "recent").await;
    let has = |text: &str| cluster.run("ann", 0, &["history", room]).contains(text);
    eventually("the oldest message expires", || !has("too old")).await;
    // The room's next scan is now a year away.
    cluster.run("ann", 0, &["send", room, "live"]);
    import.add(4, ann, APRIL_2019_US + 300 * DAY_US, "added later").await;
    eventually("the message that was added later expires", || !has("added later")).await;
    assert!(has("under hold") && has("recent") && has("live"));

    client(&cluster, "auditor").await;
    let scope = ["audit", "scope", "give", "auditor", "--case", "1", "--person", former];
    run_and_approve(&cluster, &[&scope[..], &SPRING_2019].concat());
    let seen = cluster.run("auditor", 0, &["audit", "read", room, "--case", "1", "--reason", "review"]);
    assert!(seen.contains("under hold") && !seen.contains("recent") && !seen.contains("live"), "{seen}");

    let forgotten = cluster.try_run("alice", 0, &["audit", "forget", former, "--ground", "GDPR 17(1)(b)"]);
    assert_eq!(forgotten.status.code(), Some(3), "the hold is reported: {forgotten:?}");
    assert!(has("under hold") && !has("recent"));
    check_export(&cluster, &import);
    check_label_authors(&cluster, &import).await;
}
