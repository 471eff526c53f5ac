//! The work of auditors and records officers: scopes, exports, legal holds, retention, erasure and the notice.

use std::{
    io::Cursor,
    process::{Command, Output},
    time::Duration,
};

use hansard_client::{
    Client, ClientError, Draft,
    v1::{GapReason, ListTalkRequest, ListTalkResponse, Look, Role, Visibility},
};
use serde_json::{Value, json};

use crate::{
    evidence::read_with_python,
    harness::{Cluster, eventually, hansard, repository_root, request_id, shared},
    people::{http, scim_token},
    record::worker,
    traffic::client,
};

/// Runs a command as a second operator, Olga.
pub fn as_second_operator(cluster: &Cluster, args: &[&str]) -> Output {
    let token = cluster.issue(&["--subject", "olga", "--role", "operator"]);
    let mut command = hansard();
    command.args(args).env("HANSARD_ROUTER", &cluster.ready.routers[0].grpc).env("HANSARD_TOKEN", token);
    command.output().unwrap()
}

fn json(text: &str) -> Value {
    serde_json::from_str(text.lines().next().unwrap_or_default()).unwrap_or_else(|error| panic!("{error}: {text}"))
}

/// Runs a command that creates an approval request as Alice, and approves the request as the second operator.
pub fn run_and_approve(cluster: &Cluster, args: &[&str]) {
    let requested = json(&cluster.run("alice", 0, &[args, &["--output", "json"]].concat()));
    let approval =
        requested["id"].as_str().unwrap_or_else(|| panic!("{args:?} created no approval request: {requested}"));
    assert!(
        !cluster.try_run("alice", 0, &["audit", "confirm", approval]).status.success(),
        "the requester cannot approve"
    );
    let confirmed = as_second_operator(cluster, &["audit", "confirm", approval]);
    assert!(confirmed.status.success(), "{}", String::from_utf8_lossy(&confirmed.stderr));
    cluster.wait_applied();
}

async fn new_user(cluster: &Cluster, name: &str) -> (String, Client) {
    let subject = format!("{name}-{}", request_id());
    let client = client(cluster, &subject).await;
    (subject, client)
}

async fn read_conversation(
    auditor: &Client,
    case: &str,
    reason: &str,
    room: &str,
) -> Result<ListTalkResponse, ClientError> {
    let access = Some(Look { case: case.to_owned(), reason: reason.to_owned() });
    auditor
        .talk(&ListTalkRequest { look: access, room: room.to_owned(), with_people: true, ..Default::default() })
        .await
}

fn texts(page: &ListTalkResponse) -> Vec<&str> {
    let events = page.entries.iter().filter_map(|entry| entry.event.as_ref());
    events.filter(|event| event.kind == "message").map(|event| event.text.as_str()).collect()
}

pub fn reason<T: std::fmt::Debug>(result: Result<T, ClientError>) -> String {
    result.expect_err("it is refused").reason().unwrap_or_default().to_owned()
}

// Promise two-person-rule.
// Promise audits-are-scoped: An auditor sees only what an approved scope covers, must give a case and a reason, and
// each access is written to the audit log first.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn auditor_sees_only_the_scope_and_each_access_is_logged() {
    let cluster = shared();
    let ((_, fay), (gus_name, gus), (name, auditor)) =
        (new_user(cluster, "fay").await, new_user(cluster, "gus").await, new_user(cluster, "auditor").await);
    let room = fay.create_room("plans", "", Visibility::Private).await.expect("a room").id;
    let other = fay.create_room("other plans", "", Visibility::Private).await.expect("a room").id;
    fay.invite(&room, &gus.person(), Role::Member).await.expect("invited");
    fay.send(&room, "with Gus").await.expect("sent");
    fay.remove(&room, &gus.person(), "").await.expect("removed");
    fay.send(&room, "without Gus").await.expect("sent");
    let case = request_id();
    cluster.run("alice", 0, &["audit", "case", "open", &case, "A leak"]);
    assert_eq!(reason(read_conversation(&auditor, &case, "mail of March", &room).await), "CASE_UNKNOWN");
    run_and_approve(cluster, &["audit", "scope", "give", &name, "--case", &case, "--person", &gus_name]);

    let page = read_conversation(&auditor, &case, "mail of March", &room).await.expect("in scope");
    assert_eq!((texts(&page), page.people_count), (vec!["with Gus"], 1));
    assert!(page.gaps.iter().any(|gap| gap.reason() == GapReason::Withheld), "entries before Gus joined are withheld");
    assert_eq!(page.to_seq, page.head_seq, "the room's later length is hidden");
    assert_eq!(reason(read_conversation(&auditor, &case, "mail of March", &other).await), "OUT_OF_SCOPE");
    let missing = read_conversation(&auditor, &case, "", &room).await.expect_err("a reason is required").to_string();
    assert!(missing.contains("look.reason"), "{missing}");
    let long = read_conversation(&auditor, &"x".repeat(10_000), "why", &room)
        .await
        .expect_err("no case has such a number")
        .to_string();
    assert!(long.contains("look.case"), "{long}");
    let rooms = cluster.command("alice", 1, &["audit", "rooms", "--case", &case, "--reason", "all"]).output().unwrap();
    assert!(!rooms.status.success(), "the operator role gives no scope");

    // The same rules apply over plain HTTP.
    let list = |access: Value| {
        let body = json!({"room": room, "look": access});
        http(cluster, "POST", "/v1/call/AuditService/ListTalk", &cluster.token(&name), &body)
    };
    let (status, response) = list(json!({"case": case, "reason": "again"}));
    assert_eq!((status, response.to_string().contains("with Gus")), (200, true), "{response}");
    assert!(!response.to_string().contains("without Gus"));
    let (status, response) = list(json!({"reason": "again"}));
    assert!(status == 400 && response.to_string().contains("look.case"), "{status} {response}");

    let log = cluster.run("alice", 0, &["audit", "log", "--case", &case, "--kind", "auditor_read"]);
    assert!(log.contains("mail of March") && log.contains(&room), "{log}");
    let refused = cluster.try_run(&name, 0, &["audit", "log"]);
    assert!(String::from_utf8_lossy(&refused.stderr).contains("NOT_RECORDS_OFFICER"));

    // An operator who could reset an auditor's password could see everything that the auditor sees.
    let account = json!({"userName": format!("{name}@example.com"), "externalId": name});
    let (status, made) = http(cluster, "POST", "/scim/v2/Users", &scim_token(cluster), &account);
    assert_eq!((status, made["id"].as_str()), (201, Some(&auditor.person()[..])), "{made}");
    let reset = || cluster.try_run("alice", 0, &["people", "reset", &auditor.person()]);
    let refused = reset();
    assert!(String::from_utf8_lossy(&refused.stderr).contains("or end the auditor's scopes"), "{refused:?}");

    let scopes = json(&cluster.run(&name, 0, &["audit", "scope", "list", "--case", &case, "--output", "json"]));
    cluster.run("alice", 0, &["audit", "scope", "end", scopes["id"].as_str().expect("an id")]);
    assert_eq!(reason(read_conversation(&auditor, &case, "late", &room).await), "SCOPE_ENDED");
    // Resetting any other user's password needs a second operator's approval.
    let requested = String::from_utf8_lossy(&reset().stderr).into_owned();
    let approval = requested.split("operator approve ").nth(1).and_then(|rest| rest.split(';').next());
    let approval = approval.unwrap_or_else(|| panic!("the error names the approval command: {requested}"));
    assert!(as_second_operator(cluster, &["operator", "approve", approval]).status.success());
    assert!(reset().status.success(), "the approval allows one reset");
    assert!(!reset().status.success(), "the approval is used up");
}

// Promise audits-are-scoped: An auditor can search, collect and export messages within the scope, and anyone can verify
// the export.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn auditor_exports_collected_messages_and_the_export_verifies() {
    let cluster = shared();
    let ((_, fay), (gus_name, gus), (name, _auditor)) =
        (new_user(cluster, "fay").await, new_user(cluster, "gus").await, new_user(cluster, "auditor").await);
    let (word, case) = (format!("w{}", request_id()), request_id());
    let room = fay.create_room("plans", "", Visibility::Private).await.expect("a room").id;
    fay.invite(&room, &gus.person(), Role::Member).await.expect("invited");
    let offer = fay.send(&room, format!("{word} offer")).await.expect("sent").seq;
    fay.edit(&room, offer, &format!("{word} refusal")).await.expect("edited");
    let hidden = fay.send(&room, format!("{word} hidden")).await.expect("sent").seq;
    fay.redact(&room, hidden, "").await.expect("redacted");
    let plan = fay.upload("plan.pdf", &mut Cursor::new("a plan")).await.expect("uploaded");
    let plan = fay.send_draft(&room, &Draft::new("The plan").attaching(plan)).await.expect("sent").seq.to_string();
    let other = fay.create_room("other plans", "", Visibility::Private).await.expect("a room").id;
    fay.send(&other, format!("{word} elsewhere")).await.expect("sent");
    let direct = fay.open_direct(&gus.person()).await.expect("a direct room").id;
    let aside = fay.send(&direct, format!("{word} aside")).await.expect("sent").seq.to_string();
    cluster.run("alice", 0, &["audit", "case", "open", &case, "An offer"]);
    run_and_approve(cluster, &["audit", "scope", "give", &name, "--case", &case, "--person", &gus_name]);

    let access = ["--case", &case, "--reason", "who knew"];
    let run = |args: &[&str]| cluster.try_run(&name, 0, &[args, &access].concat());
    let output_text =
        |output: &Output| String::from_utf8_lossy(&[&output.stdout[..], &output.stderr].concat()).into_owned();
    let search = |more: &[&str]| {
        let found = run(&[&["audit", "search", &word], more, &["--output", "json"]].concat());
        String::from_utf8(found.stdout).unwrap()
    };
    eventually("each version is found", || search(&[]).lines().count() == 4).await;
    let found = search(&[]);
    for (text, is_there) in
        [("offer", true), ("refusal", true), ("hidden", true), ("aside", true), ("elsewhere", false)]
    {
        assert_eq!(found.contains(&format!("{word} {text}")), is_there, "{text}: {found}");
    }
    assert_eq!(search(&["refusal", "--room", &room]).lines().count(), 1);
    assert!(search(&["--room", &other]).trim().is_empty());
    let unexplained = cluster.try_run(&name, 0, &["audit", "search", &word]);
    assert!(
        !unexplained.status.success() && output_text(&unexplained).contains("look.case"),
        "{}",
        output_text(&unexplained)
    );

    cluster.run(&name, 0, &["audit", "collection", "make", "The offer", "--case", &case]);
    let seq = offer.to_string();
    let add = |room: &str, seq: &str| run(&["audit", "collection", "add", "The offer", room, seq, "--tag", "price"]);
    assert!(add(&room, &seq).status.success(), "{}", output_text(&add(&room, &seq)));
    assert!(add(&room, &plan).status.success(), "{}", output_text(&add(&room, &plan)));
    let outside = add(&other, "2");
    assert!(
        outside.status.code() == Some(6) && output_text(&outside).contains("your scopes in this case do not cover"),
        "{}",
        output_text(&outside)
    );
    let shown = output_text(&run(&["audit", "collection", "show", "The offer"]));
    assert!(shown.contains(&format!("{word} offer")) && shown.contains("price"), "{shown}");

    // Wait for the scan, because the export omits a file that has no verdict yet.
    let (token, place) = (cluster.token(&gus_name), format!("/v1/files/{room}/{plan}/1"));
    eventually("the file can be opened", || http(cluster, "GET", &place, &token, &Value::Null).0 == 200).await;
    let folders = tempfile::tempdir().unwrap();
    let folder = folders.path().join("offer").display().to_string();
    let export = || {
        let export = ["audit", "export", "--collection", "The offer", "--folder", &folder, "--format", "eml,html,rsmf"];
        run(&[&export[..], &["--files", "--numbers", "OFFER"]].concat())
    };
    let exported = export();
    let counted = output_text(&exported);
    assert!(exported.status.success() && counted.contains("exported 3 entries from 1 rooms"), "{counted}");
    assert!(!counted.contains("omitted"), "{counted}");
    let verified = hansard().args(["audit", "verify", &folder]).output().unwrap();
    assert!(
        verified.status.success() && output_text(&verified).contains("the collection \"The offer\""),
        "{}",
        output_text(&verified)
    );
    let read = read_with_python(folder.as_ref());
    assert!(read.status.success(), "{}", output_text(&read));
    let mail = std::fs::read_to_string(format!("{folder}/eml/{room}/{offer:09}.eml")).unwrap();
    assert!(mail.contains(&format!("X-Hansard-To: {}\r\n", gus.person())), "the e-mail lists the readers: {mail}");
    assert!(mail.contains("Subject: plans\r\n") && mail.contains("X-Hansard-Number: OFFER000001\r\n"), "{mail}");
    assert_eq!(
        std::fs::read(format!("{folder}/files/{room}/{:09}-1.pdf", plan.parse::<u64>().unwrap())).unwrap(),
        b"a plan"
    );
    let page = std::fs::read_to_string(format!("{folder}/html/index.html")).unwrap();
    assert!(page.contains("OFFER000003") && page.contains("price"), "{page}");
    let file = folders.path().join("one.tlog-proof").display().to_string();
    let proof = run(&["audit", "proof", &room, &seq, "--file", &file]);
    assert!(
        proof.status.success() && output_text(&proof).contains(&format!("{word} offer")),
        "{}",
        output_text(&proof)
    );
    let text = std::fs::read_to_string(&file).unwrap();
    assert!(text.starts_with("c2sp.org/tlog-proof@v1\nextra ") && text.contains("\nhansard/"), "{text}");
    let verified = hansard().args(["audit", "verify", &file]).output().unwrap();
    assert!(
        verified.status.success() && output_text(&verified).contains("proves this entry"),
        "{}",
        output_text(&verified)
    );
    std::fs::write(&file, text.replacen("\nindex ", "\nindex 1", 1)).unwrap();
    let verified = hansard().args(["audit", "verify", &file]).output().unwrap();
    assert_eq!(verified.status.code(), Some(3), "{}", output_text(&verified));

    assert!(add(&direct, &aside).status.success(), "it is in scope");
    let refused = export();
    assert!(
        !refused.status.success() && output_text(&refused).contains("--exports-direct"),
        "{}",
        output_text(&refused)
    );
    run_and_approve(
        cluster,
        &["audit", "scope", "give", &name, "--case", &case, "--person", &gus_name, "--exports-direct"],
    );
    assert!(export().status.success(), "{}", output_text(&export()));
    let log = cluster.run("alice", 0, &["audit", "log", "--case", &case]);
    for audit_event in [&format!("search for {word}"), "collection The offer: messages", "collection_saved", "who knew"]
    {
        assert!(log.contains(audit_event), "{audit_event}: {log}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn personal_data_export_includes_the_users_files() {
    const CONTENT: &[u8] = b"a plan\r\n\0\xff";
    let cluster = shared();
    let (name, fay) = new_user(cluster, "fay").await;
    let room = fay.create_room("plans", "", Visibility::Private).await.expect("a room").id;
    let (_, gus) = new_user(cluster, "gus").await;
    let direct = gus.open_direct(&fay.person()).await.expect("a direct room").id;
    gus.send(&direct, "the other half").await.expect("sent");
    let plan = fay.upload("plan.pdf", &mut Cursor::new(CONTENT)).await.expect("uploaded");
    let seq = fay.send_draft(&room, &Draft::new("The plan").attaching(plan)).await.expect("sent").seq;
    let folders = tempfile::tempdir().unwrap();
    let (folder, got) = (folders.path().join("fay"), folders.path().join("got").display().to_string());
    let number = seq.to_string();
    let get = ["file", "get", &room, &number, "--to", &got];
    eventually("the file can be opened", || cluster.try_run(&name, 0, &get).status.success()).await;

    let export = |files: &str| {
        let mut export = worker(cluster, &["export", "--person", &fay.person(), "--name", &request_id()]);
        export.args(["--format", "eml,html,rsmf"]);
        export.arg("--files").arg(cluster.data().join(files)).arg("--folder").arg(&folder).output().unwrap()
    };
    let mistyped = export("flies");
    assert_eq!(mistyped.status.code(), Some(2), "{}", String::from_utf8_lossy(&mistyped.stderr));
    let ended = export("files");
    assert!(ended.status.success(), "{}", String::from_utf8_lossy(&ended.stderr));
    assert!(String::from_utf8_lossy(&ended.stdout).contains("exported 1 files, omitted 0"), "{ended:?}");
    let read = |path: String| std::fs::read(folder.join(path)).unwrap();
    assert_eq!(read(format!("files/{room}/{seq:09}-1.pdf")), CONTENT);
    let page = String::from_utf8(read(format!("html/{room}.html"))).unwrap();
    assert!(page.contains("[file of 10 bytes, SHA-256 "), "{page}");
    let days = std::fs::read_dir(folder.join(format!("rsmf/{room}"))).unwrap().map(|day| day.unwrap().path());
    let mails = [folder.join(format!("eml/{room}/{seq:09}.eml"))].into_iter().chain(days);
    let reader = repository_root().join("tests/reader/mails.py");
    let found = Command::new("python3").arg("-B").arg(reader).args(mails).output().expect("python3");
    assert!(found.status.success(), "{}", String::from_utf8_lossy(&found.stderr));
    let found = String::from_utf8(found.stdout).unwrap();
    let held: Vec<Value> = found.lines().map(|file| json(file)["held"].take()).collect();
    assert_eq!(
        held,
        vec![data_encoding::HEXLOWER.encode(CONTENT); 2],
        "the e-mail and the daily archive contain the file"
    );
    let dm_page = String::from_utf8(read(format!("html/{direct}.html"))).unwrap();
    assert!(dm_page.contains("the other half"), "{dm_page}");
    let first = String::from_utf8(read("html/index.html".to_owned())).unwrap();
    assert!(first.contains(&format!("person enrolled: {name} at ")), "{first}");
    let verified = hansard().args(["audit", "verify"]).arg(&folder).output().unwrap();
    assert!(verified.status.success(), "{}", String::from_utf8_lossy(&verified.stderr));

    // The high limit is needed because other tests' auditors add a line for each access.
    let log = cluster.run("alice", 0, &["audit", "log", "--limit", "10000"]);
    let listed = log.lines().find(|line| line.contains(&format!("export of the data of {name} by the worker ")));
    assert!(listed.is_some_and(|line| line.contains("  export  ")), "{log}");

    // Erasure also covers rooms that the user has left, in any shard.
    let before = gus.create_room("before", "", Visibility::Public).await.expect("a room").id;
    fay.join(&before).await.expect("joined");
    fay.send(&before, "once").await.expect("sent");
    fay.leave(&before).await.expect("left");
    let request = request_id();
    let forget = ["audit", "forget", &name, "--ground", "GDPR 17(1)(b)", "--request-id", &request];
    assert_eq!(cluster.try_run(&name, 0, &forget).status.code(), Some(3), "only records officers may erase");
    for _ in 0..2 {
        let result = cluster.run("alice", 0, &forget);
        assert!(result.contains("erased 2 messages in 2 rooms"), "{result}");
    }
    let left = fay.history(&room, 0, 0, 10).await.expect("a page").events;
    assert!(left.iter().all(|event| event.text != "The plan"), "{left:?}");
    assert_eq!(gus.history(&direct, 0, 0, 10).await.expect("a page").events.last().unwrap().text, "the other half");
}

// Promise holds-preserve: A legal hold overrides retention and erasure.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn legal_hold_blocks_erasure_until_it_is_lifted() {
    let cluster = shared();
    let (_, fay) = new_user(cluster, "fay").await;
    let room = fay.create_room("clinic", "", Visibility::Private).await.expect("a room").id;
    fay.send(&room, "my diagnosis").await.expect("sent");
    fay.edit(&room, 2, "my old diagnosis").await.expect("edited");
    fay.send(&room, "lunch").await.expect("sent");
    let case = request_id();
    cluster.run("alice", 0, &["audit", "case", "open", &case, "A claim"]);
    let hold = ["audit", "hold", "place", "--case", &case, "--reason", "court", "--room", &room, "--word", "DIAGNOSIS"];
    let hold = json(&cluster.run("alice", 0, &[&hold[..], &["--output", "json"]].concat()));
    let erase = || {
        let erase = ["audit", "erase", &room, "2", "--ground", "GDPR 17(1)(b)", "--output", "json"];
        let ended = cluster.try_run("alice", 1, &erase);
        (json(&String::from_utf8_lossy(&ended.stdout)), ended.status.code())
    };
    let (held, code) = erase();
    assert_eq!(code, Some(3), "a blocked erasure exits with status 3");
    assert_eq!((held["erased"].as_str(), held["heldSeqs"][0].as_str()), (Some("0"), Some("2")), "{held}");
    assert_eq!(fay.history(&room, 0, 0, 10).await.expect("a page").events[1].text, "my diagnosis");
    run_and_approve(cluster, &["audit", "hold", "lift", hold["id"].as_str().expect("an id")]);
    let (done, code) = erase();
    assert_eq!((done["erased"].as_str(), code), (Some("1"), Some(0)), "{done}");

    let page = fay.history(&room, 0, 0, 10).await.expect("a page");
    assert!(page.events.iter().all(|event| !event.text.contains("diagnosis")), "{page:?}");
    let result = page.events.last().expect("the erasure entry");
    assert_eq!(
        (result.kind.as_str(), result.reason.as_str(), &result.gone_seqs[..]),
        ("erased", "GDPR 17(1)(b)", &[2][..])
    );
    assert!(page.gaps.iter().all(|gap| gap.reason() == GapReason::Erased) && page.gaps.len() == 2, "{:?}", page.gaps);
    let folder = tempfile::tempdir().unwrap();
    let mut export = hansard();
    export.args(["worker", "export", "--rooms", &room, "--name", &request_id(), "--folder"]).arg(folder.path());
    let ended = export.arg("--config").arg(cluster.data().join("dev/worker.toml")).output().unwrap();
    assert!(ended.status.success(), "{}", String::from_utf8_lossy(&ended.stderr));
    let files = std::fs::read_dir(folder.path()).unwrap().map(|file| std::fs::read_to_string(file.unwrap().path()));
    let exported = files.map(|text| text.unwrap_or_default()).collect::<String>();
    assert!(exported.contains("lunch") && exported.contains("\"erased\"") && !exported.contains("diagnosis"));
}

// Promise erased-is-gone.
// Promise holds-preserve.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn retention_erases_old_messages_unless_they_are_held() {
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "1"]);
    let fay = client(&cluster, "fay").await;
    let (room, held, orders) = (
        fay.create_room("chat", "", Visibility::Private).await.expect("a room").id,
        fay.create_room("evidence", "", Visibility::Private).await.expect("a room").id,
        fay.create_room("orders", "", Visibility::Private).await.expect("a room").id,
    );
    for room in [&room, &held, &orders] {
        fay.send(room, "gone in a second").await.expect("sent");
    }
    cluster.run("alice", 0, &["audit", "retention", "at-least", "1h", "--room", &orders]);
    cluster.run("alice", 0, &["audit", "case", "open", "1", "A claim"]);
    cluster.run("alice", 0, &["audit", "hold", "place", "--case", "1", "--reason", "court", "--room", &held]);
    run_and_approve(&cluster, &["audit", "retention", "set", "1s"]);
    let deadline = tokio::time::Instant::now() + Duration::from_secs(60);
    loop {
        let page = fay.history(&room, 0, 0, 10).await.expect("a page");
        if page.gaps.first().is_some_and(|gap| gap.reason() == GapReason::Retention && gap.from_seq == 2) {
            assert_eq!(
                page.events.iter().map(|event| event.kind.as_str()).collect::<Vec<_>>(),
                ["room_created", "expired"]
            );
            break;
        }
        assert!(tokio::time::Instant::now() < deadline, "{page:?}");
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    for room in [&held, &orders] {
        assert_eq!(fay.history(room, 0, 0, 10).await.expect("a page").events[1].text, "gone in a second");
    }

    let erase = ["audit", "erase", &orders, "2", "--ground", "GDPR 17(1)(b)", "--output", "json"];
    let requested = cluster.try_run("alice", 0, &erase);
    let result = json(&String::from_utf8_lossy(&requested.stdout));
    assert_eq!((requested.status.code(), &result["earlySeqs"]), (Some(3), &json!(["2"])), "{result}");
    let approval = result["act"]["id"].as_str().expect("an approval request");
    assert!(as_second_operator(&cluster, &["audit", "confirm", approval]).status.success());
    cluster.run("alice", 0, &erase);
    assert_eq!(fay.history(&orders, 0, 0, 10).await.expect("a page").gaps[0].reason(), GapReason::Erased);
    run_and_approve(&cluster, &["audit", "retention", "at-least", "1h", "--room", &room, "--strict"]);
    let seqs = vec![fay.send(&room, "must be kept").await.expect("sent").seq];
    let ground = "GDPR 17(1)(b)".to_owned();
    let request = hansard_client::v1::EraseMessagesRequest {
        room: room.clone(),
        seqs: seqs.clone(),
        ground,
        ..Default::default()
    };
    let kept = client(&cluster, "alice").await.erase_messages(request).await.expect("a response");
    assert_eq!((&kept.locked_seqs, &kept.held_seqs), (&seqs, &seqs), "programs of 0.2.0 read only `held_seqs`");
    let clear = cluster.try_run("alice", 0, &["audit", "retention", "at-least", "none", "--room", &room]);
    assert!(String::from_utf8_lossy(&clear.stderr).contains("KEPT_BY_LAW"), "{clear:?}");
    let last = fay.send(&room, "an order").await.expect("sent").seq.to_string();
    let locked = cluster.try_run("alice", 0, &["audit", "erase", &room, &last, "--ground", "GDPR 17(1)(b)"]);
    assert!(String::from_utf8_lossy(&locked.stdout).contains("strict minimum retention"), "{locked:?}");
}

// Promise users-are-informed: A user who has not accepted the notice is refused, with the address at which to accept
// it.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn user_is_refused_until_the_notice_is_accepted() {
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "2", "--shards", "1"]);
    let room = json(&cluster.run("bob", 0, &["room", "create", "here", "--output", "json"]));
    let room = room["id"].as_str().or_else(|| room["room"]["id"].as_str()).expect("an id").to_owned();
    assert!(cluster.run("bob", 0, &["audit", "notice", "show"]).contains("no notice"), "no notice is published yet");
    let bot = json(&cluster.run("bob", 0, &["people", "bot", "robot", "--output", "json"]));
    let made = ["token", "create", "robot", "--for", bot["id"].as_str().expect("an id"), "--output", "json"];
    let robot = json(&cluster.run("bob", 0, &made))["token"].as_str().expect("a token").to_owned();

    let address = "https://chat.example.com/";
    cluster.run("alice", 0, &["audit", "notice", "publish", "Chats are recorded.", "--address", address]);
    let try_to_send = |router| cluster.try_run("bob", router, &["send", &room, "hello"]);
    let refused = |router| {
        let output = try_to_send(router);
        let output_text = String::from_utf8_lossy(&output.stderr).into_owned();
        !output.status.success() && output_text.contains("NOTICE_NOT_ACCEPTED") && output_text.contains(address)
    };
    for router in [0, 1] {
        eventually("the router enforces the notice", || refused(router)).await;
    }
    let call = |path: &str, token: &str| http(&cluster, "POST", path, token, &json!({}));
    assert_eq!(call("/v1/call/RoomService/ListRooms", &cluster.token("bob")).0, 403);
    assert_eq!(call("/v1/call/AuditService/GetNotice", &cluster.token("bob")).0, 200);
    assert_eq!(call("/v1/call/RoomService/ListRooms", &robot).0, 403, "a bot's owner accepts for it");

    assert!(cluster.run("bob", 0, &["audit", "notice", "accept"]).contains("have accepted"));
    for router in [0, 1] {
        assert!(try_to_send(router).status.success(), "at once, at each router");
    }
    assert_eq!(call("/v1/call/RoomService/ListRooms", &robot).0, 200);
    cluster.run("alice", 0, &["audit", "notice", "accept"]);
    let accepted = cluster.run("alice", 0, &["audit", "notice", "accepted"]);
    assert!(accepted.contains("bob") && accepted.contains("alice"), "{accepted}");
}
