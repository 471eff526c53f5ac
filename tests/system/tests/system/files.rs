//! File attachments: upload, download by the message's readers, and deletion with the message.

use std::{
    io::{Cursor, Write},
    net::TcpStream,
    path::{Path, PathBuf},
    time::{Duration, SystemTime},
};

use hansard_client::{
    Draft, RequestId,
    v1::{Role, Visibility},
};
use serde_json::{Value, json};

use crate::{
    audit::reason,
    harness::{Browser, Cluster, Page, Router, eventually, request_id, shared},
    policy::activate_policy,
    traffic::client,
};

fn site(router: &Router) -> String {
    router.ws.replace("ws://", "http://").trim_end_matches("/v1/connect").to_owned()
}

/// Sends an HTTP request to a router as the user `who`. `args` are passed to curl.
fn http_request(cluster: &Cluster, router: usize, who: &str, path: &str, args: &[&str]) -> Page {
    let token = format!("authorization: Bearer {}", cluster.token(who));
    let url = format!("{}{path}", site(&cluster.ready.routers[router]));
    Browser::new().request(&[&["-H", &token, "-H", "tus-resumable: 1.0.0", &url], args].concat())
}

fn call(cluster: &Cluster, router: usize, who: &str, method: &str, body: &Value) -> Page {
    http_request(cluster, router, who, &format!("/v1/call/{method}"), &["-d", &body.to_string()])
}

/// Creates a private room with one member.
fn room(cluster: &Cluster, who: &str) -> String {
    cluster.run(who, 0, &["room", "create", "files"]).trim().to_owned()
}

fn files_under(folder: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
    entries.flat_map(|path| if path.is_dir() { files_under(&path) } else { vec![path] }).collect()
}

/// Returns a process's peak resident memory, in MiB.
fn peak_memory(pid: u32) -> u64 {
    let status = std::fs::read_to_string(format!("/proc/{pid}/status")).unwrap();
    let line = status.lines().find(|line| line.starts_with("VmHWM:")).unwrap();
    line.split_whitespace().nth(1).unwrap().parse::<u64>().unwrap() / 1_024
}

// Promise files-stay-intact: Large files need no more memory than small ones, and are deleted from the store when their
// message is erased.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn large_file_is_streamed_in_constant_memory_and_erasable() {
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "2", "--shards", "1", "--no-search"]);
    let (place, room) = (tempfile::tempdir().unwrap(), room(&cluster, "alice"));
    let (sent, got) = (place.path().join("film.bin"), place.path().join("again.bin"));
    let mut content = vec![b'x'; 100_000_000];
    for (page, number) in content.chunks_mut(4_096).zip(0_u64..) {
        page[..8].copy_from_slice(&number.to_le_bytes());
    }
    std::fs::write(&sent, &content).unwrap();
    let before: Vec<u64> = cluster.ready.routers.iter().map(|router| peak_memory(router.pid)).collect();
    cluster.run("alice", 0, &["send", &room, "--file", sent.to_str().unwrap()]);
    let get = ["file", "get", &room, "2", "--to", got.to_str().unwrap()];
    eventually("the file can be opened", || cluster.try_run("alice", 1, &get).status.success()).await;
    assert!(std::fs::read(&got).unwrap() == content, "the download matches the upload");
    for (router, before) in cluster.ready.routers.iter().zip(before) {
        let grown = peak_memory(router.pid) - before;
        assert!(grown < 60, "a router needed {grown} MiB more");
    }
    let store = cluster.data().join("files");
    let plain = files_under(&store).iter().any(|object| {
        let stored = std::fs::read(object).unwrap();
        stored[..stored.len().min(50_000)].windows(16).any(|part| part == &content[..16])
    });
    assert!(!plain && files_under(&store).len() > 20, "the file is stored in encrypted parts");
    cluster.run("alice", 0, &["audit", "erase", &room, "2", "--ground", "GDPR 17(1)(a)"]);
    eventually("the store is empty", || files_under(&store).is_empty()).await;
    let gone = cluster.try_run("alice", 0, &get);
    assert!(!gone.status.success() && files_under(&store).is_empty());
}

// Promise files-are-scanned.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn interrupted_upload_resumes_at_another_router() {
    let cluster = shared();
    let (who, page) = (format!("ann-{}", request_id()), "<!DOCTYPE html><script>alert(1)</script>".repeat(4_000));
    let room = room(cluster, &who);
    let begun = http_request(
        cluster,
        0,
        &who,
        "/v1/files",
        &[
            "-X",
            "POST",
            "-H",
            &format!("upload-length: {}", page.len()),
            "-H",
            "upload-metadata: filename cGFnZS5odG1s",
        ],
    );
    assert_eq!(begun.code, 201, "{begun:?}");
    let upload = begun.header("location")[0].to_owned();

    // The connection drops halfway through the upload.
    let address = site(&cluster.ready.routers[0]).replace("http://", "");
    let mut connection = TcpStream::connect(&address).unwrap();
    write!(
        connection,
        "PATCH {upload} HTTP/1.1\r\nhost: {address}\r\nauthorization: Bearer {}\r\ntus-resumable: 1.0.0\r\n\
         content-type: application/offset+octet-stream\r\nupload-offset: 0\r\ncontent-length: {}\r\n\r\n{}",
        cluster.token(&who),
        page.len(),
        &page[..70_000]
    )
    .unwrap();
    drop(connection);
    let head = || http_request(cluster, 1, &who, &upload, &["--head"]);
    // With `--head`, curl prints each header twice.
    eventually("the received bytes are stored", || head().header("upload-offset").contains(&"70000")).await;
    let resume = |offset: usize| {
        let offset = format!("upload-offset: {offset}");
        let kind = "content-type: application/offset+octet-stream";
        http_request(
            cluster,
            1,
            &who,
            &upload,
            &["-X", "PATCH", "-H", kind, "-H", &offset, "--data-binary", &page[70_000..]],
        )
    };
    assert_eq!((resume(5).code, resume(5).reason()), (409, "UPLOAD_OFFSET".to_owned()));
    let send = |who: &str, request: &str| {
        let file = upload.rsplit('/').next().unwrap();
        let body = json!({ "requestId": request, "room": room, "files": [file] });
        call(cluster, 1, who, "MessageService/SendMessage", &body)
    };
    let (id, stranger) = (request_id(), format!("eve-{}", request_id()));
    assert_eq!(send(&who, &id).reason(), "UPLOAD_INCOMPLETE");
    let done = resume(70_000);
    assert_eq!((done.code, done.header("upload-offset")), (204, vec![page.len().to_string().as_str()]), "{done:?}");
    assert_eq!(send(&stranger, &id).reason(), "FILE_UNKNOWN", "only the uploader can send the file");
    let first = send(&who, &id);
    assert_eq!((first.json()["commit"]["seq"].as_str(), send(&who, &id).body), (Some("2"), first.body));
    assert_eq!(send(&who, &request_id()).reason(), "FILE_SENT");

    let open = |who: &str, more: &[&str]| http_request(cluster, 0, who, &format!("/v1/files/{room}/2/1"), more);
    eventually("the file can be opened", || open(&who, &[]).code == 200).await;
    let opened = open(&who, &["-H", "accept: text/html"]);
    assert!(opened.body == page, "the whole file is returned");
    assert_eq!(opened.header("content-type"), ["application/octet-stream"]);
    let saved_as = "attachment; filename=\"page.html\"; filename*=UTF-8''page%2Ehtml";
    assert_eq!(opened.header("content-disposition"), [saved_as]);
    assert_eq!(opened.header("content-security-policy"), ["sandbox; default-src 'none'"]);
    assert_eq!(opened.header("x-content-type-options"), ["nosniff"]);
    let part = open(&who, &["-H", "range: bytes=69999-70001"]);
    assert_eq!((part.code, &*part.body), (206, &page[69_999..70_002]));
    let played = http_request(cluster, 0, &who, &format!("/v1/files/{room}/2/1?play"), &[]);
    assert_eq!(played.header("content-type"), ["application/octet-stream"], "only audio and video get their type");
    let preview = http_request(cluster, 0, &who, &format!("/v1/files/{room}/2/1?preview"), &[]);
    assert_eq!((preview.code, preview.reason()), (404, "NO_PREVIEW".to_owned()), "an HTML file has no preview");
    assert_eq!((open(&stranger, &[]).code, open(&stranger, &[]).reason()), (404, "FILE_UNKNOWN".to_owned()));

    let history = json!({ "room": room });
    let history = call(cluster, 1, &who, "MessageService/ListHistory", &history).json();
    let message = &history["events"][1];
    assert_eq!((&message["text"], &message["files"][0]["state"]), (&json!("page.html"), &json!("FILE_STATE_CLEAN")));
    assert_eq!(message["files"][0]["mediaType"], "text/html");
    assert_eq!(history["events"][2]["kind"], "file_judged");
    assert!(!history.to_string().contains(upload.rsplit('.').next().unwrap()), "the history does not reveal the key");
    cluster.run(&who, 0, &["redact", &room, "2"]);
    assert_eq!(open(&who, &[]).code, 404);
}

// Promise barriers-hold: A file that the policy forbids is refused permanently, whatever changes concurrently, and its
// sender receives the rule's note.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn file_forbidden_by_policy_stays_refused_on_retry() {
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "1", "--no-search"]);
    let (ann, ben) = (client(&cluster, "ann").await, client(&cluster, "ben").await);
    let [shared, own] = ["plans", "drafts"].map(|name| ann.create_room(name, "", Visibility::Private));
    let (shared, own) = (shared.await.expect("a room").id, own.await.expect("a room").id);
    ann.invite(&shared, &ben.person(), Role::Member).await.expect("invited");
    activate_policy(&cluster, "[[files]]\nname = \"Texts\"\ntypes = [\"text/plain\"]\nnote = \"Use the share.\"\n");
    let plan = cluster.data().join("plan.txt");
    std::fs::write(&plan, "a forbidden plain text").unwrap();
    eventually("the leader enforces the policy", || {
        let sent = cluster.try_run("ann", 0, &["send", &shared, "--file", plan.to_str().unwrap()]);
        String::from_utf8_lossy(&sent.stderr).contains("Use the share.")
    })
    .await;
    let file = ann.upload("plan.txt", &mut Cursor::new("a forbidden plain text")).await.expect("uploaded");
    let (draft, request) = (Draft::new("look").attaching(file), RequestId::fresh());
    assert_eq!(reason(ann.with_request_id(request).send_draft(&shared, &draft).await), "FILE_BARRED");
    ann.remove(&shared, &ben.person(), "").await.expect("removed");
    let again = ann.with_request_id(request).send_draft(&shared, &draft).await;
    assert_eq!(reason(again), "FILE_BARRED", "a retry gets the same refusal, although Ben has left");
    ann.send_draft(&own, &draft).await.expect("the room has no other member");
    let texts = ann.history(&shared, 0, 0, 100).await.expect("a page").events;
    assert!(texts.iter().all(|event| event.files.is_empty()), "{texts:?}");
}

// Promise files-stay-intact: A message's file is never deleted because of a wrong clock, or because a copied store
// marks it as unsent.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn stale_upload_marker_does_not_delete_a_sent_file() {
    let mut cluster = Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "1", "--no-search"]);
    let (place, room, store) = (tempfile::tempdir().unwrap(), room(&cluster, "alice"), cluster.data().join("files"));
    let [sent, got] = ["plan.txt", "again.txt"].map(|name| place.path().join(name).display().to_string());
    std::fs::write(&sent, "the only copy").unwrap();
    cluster.run("alice", 0, &["send", &room, "--file", &sent]);
    let markers = || files_under(&store.join("uploads"));
    eventually("the upload marker is removed", || markers().is_empty()).await;
    let file = std::fs::read_to_string(&files_under(&store.join("messages"))[0]).unwrap();
    let begun = http_request(&cluster, 0, "alice", "/v1/files", &["-X", "POST", "-H", "upload-length: 5"]);
    assert_eq!(begun.code, 201, "{begun:?}");
    cluster.stop();

    // Restore the upload marker of the sent file, next to the marker of the unsent upload. Make both days old.
    std::fs::write(markers()[0].with_file_name(file), "\n").unwrap();
    for marker in markers() {
        std::fs::File::open(marker).unwrap().set_modified(SystemTime::now() - Duration::from_secs(3 * 86_400)).unwrap();
    }
    cluster.restart();
    eventually("both upload markers are removed", || markers().is_empty()).await;
    assert_eq!(
        http_request(&cluster, 0, "alice", begun.header("location")[0], &["-I"]).code,
        404,
        "the unsent upload is deleted"
    );
    cluster.run("alice", 0, &["file", "get", &room, "2", "--to", &got]);
    assert_eq!(std::fs::read_to_string(got).unwrap(), "the only copy");
}

// Promise files-stay-intact: A scheduled message's file outlives its upload, until the message is erased.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn scheduled_file_is_kept_until_its_entry_is_erased() {
    let mut cluster = Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "1", "--no-search"]);
    let (place, room, store) = (tempfile::tempdir().unwrap(), room(&cluster, "alice"), cluster.data().join("files"));
    let sent = place.path().join("plan.txt").display().to_string();
    std::fs::write(&sent, "for next month").unwrap();
    cluster.run("alice", 0, &["send", &room, "--file", &sent, "--at", "30d"]);
    let (objects, markers) = (files_under(&store).len(), || files_under(&store.join("uploads")));
    cluster.stop();
    let long_ago = SystemTime::now() - Duration::from_secs(3 * 86_400);
    std::fs::File::open(&markers()[0]).unwrap().set_modified(long_ago).unwrap();
    cluster.restart();
    eventually("the upload marker is removed", || markers().is_empty()).await;
    assert_eq!((files_under(&store).len(), files_under(&store.join("unsaid")).len()), (objects, 1));

    cluster.run("alice", 0, &["audit", "erase", &room, "2", "--ground", "GDPR 17(1)(a)"]);
    cluster.stop();
    cluster.restart();
    eventually("the store is empty", || files_under(&store).is_empty()).await;
}
