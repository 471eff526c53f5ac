//! Group DMs, renames, scheduled messages and read confirmations in audits, legal holds, erasure and exports.

use std::fs;
use std::path::{Path, PathBuf};

use data_encoding::BASE64;

use super::{User, assert_has, picture};
use crate::audit::run_and_approve;
use crate::caller::text;
use crate::evidence::read_with_python;
use crate::harness::{Cluster, eventually, hansard};
use crate::record::export;

const SMALL: &[&str] = &["--nodes", "1", "--routers", "1", "--shards", "1"];
const ACCESS_FLAGS: &str = "--case c1 --reason 'who knew'";

/// Asserts that both `audit verify` and the independent reader accept an export.
#[track_caller]
fn verify(folder: &Path) {
    for output in [hansard().args(["audit", "verify"]).arg(folder).output().unwrap(), read_with_python(folder)] {
        assert!(output.status.success(), "{output:?}");
    }
}

/// Exports in all formats, verifies the export, and returns its folder.
#[track_caller]
pub(super) fn exported(cluster: &Cluster, name: &str, choice: &[&str]) -> PathBuf {
    let folder = cluster.data().join(name);
    let output = export(cluster, &folder, &[choice, &["--format", "eml,html,rsmf"]].concat());
    assert!(output.status.success(), "{output:?}");
    verify(&folder);
    folder
}

pub(super) fn page(folder: &Path, room: &str) -> String {
    fs::read_to_string(folder.join(format!("html/{room}.html"))).unwrap()
}

/// Returns the headers and the decoded body of an entry's e-mail.
fn mail(folder: &Path, room: &str, seq: &str) -> String {
    let mail = fs::read_to_string(folder.join(format!("eml/{room}/{seq:0>9}.eml"))).unwrap();
    let (head, body) = mail.split_once("\r\n\r\n").unwrap();
    format!("{head}\n{}", String::from_utf8(BASE64.decode(body.replace("\r\n", "").as_bytes()).unwrap()).unwrap())
}

// Promise exports-are-complete.
#[test]
fn exports_show_past_room_names_and_readers() {
    let cluster = Cluster::start(SMALL);
    let [ann, ben, cid, _dan] = ["ann", "ben", "cid", "dan"].map(|name| User::new(&cluster, name));
    let group_dm = ann.run("dm ben cid");
    let early = cid.seq("send ann,ben early");
    ben.run("room rename ann,cid launch");
    let late = cid.seq("send launch late");
    ben.run("room share-history launch");
    ben.run("room invite launch dan");
    let scheduled = ben.seq("send launch surprise --at 1d");
    ben.run(&format!("scheduled cancel launch {scheduled}"));
    cid.run("room leave launch");
    ben.run("room rename launch orbit");
    ben.run("room archive orbit");
    let lobby = ann.run("room create lobby --public");
    let hello = ann.seq("send lobby hello");
    ben.run("room join lobby");
    ann.run("room make-private lobby");
    ann.run("room invite lobby dan");
    let direct = ann.run("dm cid");
    ann.run("send cid 'not yet said' --at 1d");
    cid.run("send ann 'own words' --at 1d");
    cid.run(&format!("avatar set '{}'", picture()));
    cid.run(&format!("emoji add rocket-fuel '{}'", picture()));
    for line in [
        "group create crew ann",
        "group add crew ben",
        "group rename crew pilots",
        "group end pilots",
        "emoji remove rocket-fuel",
        "avatar remove",
    ] {
        cid.run(line);
    }

    let subject = format!("Subject: =?utf-8?B?{}?=", BASE64.encode(b"Group DM with ann, ben, cid"));
    let all = exported(&cluster, "all", &[]);
    let entries = ["<title>orbit", "[started a group DM]", "[renamed the room] launch", "[archived the room]"];
    assert_has(&page(&all, &group_dm), &entries, &[]);
    assert_has(&mail(&all, &group_dm, &early), &[&subject], &["could read"]);
    assert_has(&mail(&all, &group_dm, &late), &["could read it] dan"], &[]);
    assert_has(&mail(&all, &group_dm, &scheduled), &["[scheduled for", "surprise"], &[&ann.api.id, "could read"]);
    assert_has(&mail(&all, &lobby, &hello), &["could read it] ben"], &[", dan"]);
    assert!(fs::read_dir(all.join("rsmf").join(&group_dm)).unwrap().count() >= 3, "each name has a file");

    let own = exported(&cluster, "own", &["--person", &cid.api.id]);
    assert_has(&mail(&own, &group_dm, &early), &[&subject], &[]);
    assert_has(&mail(&own, &group_dm, &late), &["launch"], &[]);
    assert_has(&page(&own, &direct), &["own words"], &["not yet said"]);
    assert_has(&page(&own, "index"), &["face set", "pilots", "rocket-fuel"], &["orbit"]);
}

// Promise confirmations-are-provable.
// Promise audits-are-scoped.
// Promise holds-preserve.
// Promise erased-is-gone.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn confirmations_and_scheduled_messages_are_audited_held_and_erased() {
    let cluster = Cluster::start(SMALL);
    let [alice, ann, ben, cid, dana, erin] =
        ["alice", "ann", "ben", "cid", "dana", "erin"].map(|name| User::new(&cluster, name));
    let room = ann.room("ops", &[&ben, &cid]);
    let rule = ann.seq("send ops 'no gifts'");
    ann.run(&format!("confirmations ask ops {rule} --until 3d"));
    let confirmed = ben.seq(&format!("confirm ops {rule}"));
    let scheduled = cid.seq("send ops 'a case of wine' --at 1d");
    ben.run("send ops 'home address' --at 1d");
    ann.run("send ops 'phone number' --at 1s");
    alice.run("audit case open c1 Gifts");
    run_and_approve(&cluster, &["audit", "scope", "give", "dana", "--case", "c1", "--room", &room]);
    run_and_approve(&cluster, &["audit", "scope", "give", "erin", "--case", "c1", "--person", "ben"]);

    let confirmations = format!("audit confirmations {room} {rule} {ACCESS_FLAGS}");
    let statuses: Vec<_> =
        dana.json(&confirmations).iter().map(|one| [text(&one["person"]), text(&one["seq"])]).collect();
    assert_eq!(statuses, [[&ben.api.id, &*confirmed], [&cid.api.id, "0"]]);
    dana.sees(&confirmations, &["confirmation due by", "ben", "not yet"], &["late"]);
    alice.sees("audit log --case c1 --kind auditor_read", &["who knew", &room], &[]);
    let search = format!("audit search wine {ACCESS_FLAGS}");
    eventually("the scheduled message is indexed", || {
        String::from_utf8_lossy(&dana.try_run(&search).stdout).contains("scheduled")
    })
    .await;
    erin.sees(&search, &[], &["wine"]);
    erin.sees(&format!("audit read {room} {ACCESS_FLAGS}"), &["no gifts", "home address"], &["wine"]);

    let topic = ann.api.ok("RoomService/SetRoomTopic", serde_json::json!({"room": room, "topic": "opera tickets"}));
    let (topic, search) = (text(&topic["commit"]["seq"]), format!("audit search opera {ACCESS_FLAGS}"));
    eventually("the topic is found", || dana.run(&search).contains("[topic] opera tickets")).await;
    ben.sees("search opera", &[], &["tickets"]);

    let folder = cluster.data().join("collection");
    dana.run("audit collection make gifts --case c1");
    dana.run(&format!("audit collection add gifts {room} {rule} {confirmed} {scheduled} {topic} {ACCESS_FLAGS}"));
    dana.run(&format!("audit export --collection gifts --folder '{}' --format html {ACCESS_FLAGS}", folder.display()));
    verify(&folder);
    assert_has(
        &page(&folder, &room),
        &["a case of wine", "opera tickets", &format!("[confirmed having read message {rule}]")],
        &[],
    );

    for who in [&ben, &cid] {
        who.run(&format!("avatar set '{}'", picture()));
    }
    eventually("the scheduled message is sent", || ben.api.history_contains(&room, "phone number")).await;
    let sent = ben.json("history ops").into_iter().find(|event| event["text"] == "phone number").unwrap();
    alice.run(&format!("audit erase {room} {} --ground asked", text(&sent["seq"])));
    alice.run("audit forget ben --ground asked");
    alice.run("audit hold place --case c1 --reason suit --person cid");
    let kept = alice.try_run("audit forget cid --ground asked");
    assert_eq!(kept.status.code(), Some(3));
    assert_has(
        &String::from_utf8_lossy(&kept.stdout),
        &[&format!("because of a legal hold: {scheduled}"), "avatar is under a legal hold"],
        &[],
    );
    assert_eq!(["ben", "cid"].map(|name| ann.json(&format!("directory {name}"))[0]["face"] == ""), [true, false]);
    ben.sees("scheduled", &[], &["home address"]);
    let present =
        ["a case of wine", "permanently erased by", "[scheduled at", "requested confirmation", "confirmed having read"];
    assert_has(&page(&exported(&cluster, "all", &[]), &room), &present, &["home address", "phone number"]);

    alice.api.ok("OperatorService/CutPerson", serde_json::json!({"person": cid.api.id, "reason": "left the company"}));
    dana.sees(&confirmations, &["no, deactivated"], &["not yet"]);
}
