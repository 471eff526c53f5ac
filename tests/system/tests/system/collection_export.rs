//! Collection exports for an opposing party: no format contains masked content, and each mask states its ground.

use std::fs;
use std::io::Cursor;
use std::path::Path;
use std::process::{Command, Output};

use data_encoding::BASE64;
use hansard_client::Draft;
use hansard_client::v1::{Role, SetProfileRequest, Visibility};
use serde_json::json;

use crate::audit::run_and_approve;
use crate::caller::Caller;
use crate::evidence::read_with_python;
use crate::harness::{Browser, Cluster, eventually, hansard, request_id, shared};
use crate::traffic::client;

fn output_text(output: &Output) -> String {
    String::from_utf8_lossy(&[&output.stdout[..], &output.stderr].concat()).into_owned()
}

/// Returns the paths and contents of all files under a folder, including decoded Base64 e-mail parts.
fn all_text(folder: &Path) -> String {
    let mut text = String::new();
    for entry in fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()) {
        text += &format!("{}\n", entry.display());
        if entry.is_dir() {
            text += &all_text(&entry);
            continue;
        }
        let file = String::from_utf8_lossy(&fs::read(&entry).unwrap()).into_owned();
        let encoded = file.lines().filter_map(|line| BASE64.decode(line.as_bytes()).ok());
        text += &String::from_utf8_lossy(&encoded.flatten().collect::<Vec<u8>>());
        text += &file;
    }
    text
}

/// Exports one message as a collection, checks it with both verifiers, and returns all its text.
pub(crate) fn export_one(cluster: &Cluster, (room, seq): (&str, &str), masks: &str) -> String {
    let (dir, case) = (tempfile::tempdir().unwrap(), request_id());
    let [table, folder] = ["masks.csv", "export"].map(|name| dir.path().join(name).display().to_string());
    fs::write(&table, format!("room,seq,person,ground\n{masks}")).unwrap();
    Caller::new(cluster, "auditor");
    cluster.run("alice", 0, &["audit", "case", "open", &case, "A claim"]);
    run_and_approve(cluster, &["audit", "scope", "give", "auditor", "--case", &case, "--room", room]);
    cluster.run("auditor", 0, &["audit", "collection", "make", "One", "--case", &case]);
    let run = |args: &[&str]| cluster.run("auditor", 0, &[args, &["--case", &case, "--reason", "production"]].concat());
    run(&["audit", "collection", "add", "One", room, seq]);
    let export = ["audit", "export", "--collection", "One", "--folder", &folder, "--mask", &table];
    run(&[&export[..], &["--format", "eml,html,rsmf", "--numbers", "ACME"]].concat());
    for verified in [hansard().args(["audit", "verify", &folder]).output().unwrap(), read_with_python(folder.as_ref())]
    {
        assert!(verified.status.success(), "{}", output_text(&verified));
    }
    all_text(folder.as_ref())
}

// Promise exports-are-complete: Masked content appears in no format of a collection's export, and each verifier reports
// what is still proved.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn masked_content_appears_in_no_export_format() {
    let cluster = shared();
    let [writer, auditor] = ["writer", "auditor"].map(|name| format!("{name}-{}", request_id()));
    let (fay, _) = (client(cluster, &writer).await, client(cluster, &auditor).await);
    let (secret, case) = (format!("s{}", request_id()), request_id());
    let room = fay.create_room(&secret, &secret, Visibility::Public).await.expect("a room").id;
    let offer = fay.send(&room, format!("Counsel says {secret}, so I offer 1.60")).await.expect("sent").seq;
    fay.edit(&room, offer, &format!("I offer 1.42, as {secret}")).await.expect("edited");
    let [opinion, list] = [&*secret, "apples 1.60"];
    let mut draft = Draft::new("Both are here");
    for (name, content) in [(format!("{secret}.txt"), opinion), ("list.txt".to_owned(), list)] {
        draft = draft.attaching(fay.upload(&name, &mut Cursor::new(content.to_owned())).await.expect("uploaded"));
    }
    let files = fay.send_draft(&room, &draft).await.expect("sent").seq;
    let late = client(cluster, &format!("late-{}", request_id())).await;
    fay.invite(&room, &late.person(), Role::Member).await.expect("invited");
    // A file without a verdict is left out of an export.
    let dir = tempfile::tempdir().unwrap();
    let (got, second) = (dir.path().join("got").display().to_string(), files.to_string());
    let get = ["file", "get", &room, &second, "--number", "2", "--to", &got];
    eventually("the last file can be opened", || cluster.try_run(&writer, 0, &get).status.success()).await;
    cluster.run("alice", 0, &["audit", "case", "open", &case, "An offer"]);
    run_and_approve(cluster, &["audit", "scope", "give", &auditor, "--case", &case, "--room", &room]);
    let access_flags = ["--case", &case, "--reason", "production"];
    let run = |args: &[&str]| cluster.try_run(&auditor, 0, &[args, &access_flags].concat());
    cluster.run(&auditor, 0, &["audit", "collection", "make", "The offer", "--case", &case]);
    let first = offer.to_string();
    let note = format!("mind {secret}");
    let added = run(&["audit", "collection", "add", "The offer", &room, "1", &first, &second, "--note", &note]);
    assert!(added.status.success(), "{}", output_text(&added));

    let (list, folder) = (dir.path().join("kept.csv"), dir.path().join("offer"));
    let (kept, to) = (list.display().to_string(), folder.display().to_string());
    let export = |rows: &str| {
        fs::write(&list, format!("room,seq,passage,file,ground\r\n{rows}")).unwrap();
        let export = ["audit", "export", "--collection", "The offer", "--folder", &to, "--blacken", &kept, "--files"];
        run(&[&export[..], &["--format", "eml,html,rsmf", "--numbers", "ACME"]].concat())
    };
    let mistyped = export(&format!("{room},{offer},never said,,privilege\r\n"));
    assert_eq!(mistyped.status.code(), Some(3), "{}", output_text(&mistyped));
    assert!(
        output_text(&mistyped).contains("row 2: \"never said\" was not found in message"),
        "{}",
        output_text(&mistyped)
    );
    assert!(!folder.exists(), "nothing was written");

    let rows =
        format!("{room},{offer},{secret},,privilege\r\n{room},{files},,1,third person\r\n{room},1,,,privilege\r\n");
    let exported = export(&rows);
    assert!(
        exported.status.success() && output_text(&exported).contains("1 files were omitted"),
        "{}",
        output_text(&exported)
    );
    let found = all_text(&folder);
    assert!(!found.contains(&secret), "{found}");
    assert!(found.contains(&format!("X-Hansard-Later-Readers: {}", late.person())), "{found}");
    for mark in [
        "Counsel says [masked: privilege], so I offer 1.60",
        "I offer 1.42, as [masked: privilege]",
        "[file] [masked: third person]",
        "apples 1.60",
        "<caption>Masked content</caption>",
    ] {
        assert!(found.contains(mark), "{mark}: {found}");
    }
    assert_eq!(export(&rows).status.code(), Some(3), "an existing folder may hold unmasked content");

    let certificate = dir.path().join("certificate.txt");
    let verify = || {
        let mut verify = hansard();
        verify.args(["audit", "verify", &to, "--certificate"]).arg(&certificate).output().unwrap()
    };
    let verified = verify();
    let report = output_text(&verified);
    assert!(verified.status.success() && report.contains("these entries have masked passages"), "{report}");
    assert!(report.contains(&format!("seq {offer} of room {room}: privilege")), "{report}");
    assert!(report.contains("entries; the total also counts"), "{report}");
    let draft = fs::read_to_string(&certificate).unwrap();
    for known in ["902(13)", env!("CARGO_PKG_VERSION"), "SHA256SUMS", "+", "masked", "Signature: ____"] {
        assert!(draft.contains(known), "{known}: {draft}");
    }
    assert_eq!(verify().status.code(), Some(3), "an existing certificate is not overwritten");
    let read = read_with_python(&folder);
    assert!(
        read.status.success() && output_text(&read).contains("4 of them have masked passages"),
        "{}",
        output_text(&read)
    );
    let original = output_text(&run(&["audit", "versions", &room, &first]));
    assert!(original.contains(&secret), "the audit log keeps the original: {original}");
}

// Promise exports-are-complete: The archive that the web client downloads matches the CLI's export in every format,
// with the names that users had at the time.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn router_archive_matches_the_cli_export() {
    let cluster = shared();
    let [writer, reader, auditor] = ["writer", "reader", "auditor"].map(|name| format!("{name}-{}", request_id()));
    let (fay, gus, _) =
        (client(cluster, &writer).await, client(cluster, &reader).await, client(cluster, &auditor).await);
    gus.set_profile(SetProfileRequest { name: Some("Gus Berg".to_owned()), ..Default::default() })
        .await
        .expect("named");
    let room = fay.create_room("offers", "", Visibility::Private).await.expect("a room").id;
    fay.invite(&room, &gus.person(), Role::Member).await.expect("invited");
    let offer = fay.send(&room, "I offer 1.42").await.expect("sent").seq;
    let edit = fay.edit(&room, offer, "I offer 1.60").await.expect("edited").seq;
    let list = fay.upload("list.txt", &mut Cursor::new("apples 1.60")).await.expect("uploaded");
    let with_file = fay.send_draft(&room, &Draft::new("The list").attaching(list)).await.expect("sent").seq;
    gus.set_profile(SetProfileRequest { name: Some("Gus Later".to_owned()), ..Default::default() })
        .await
        .expect("named");
    let (dir, case) = (tempfile::tempdir().unwrap(), request_id());
    let (got, first, second) = (dir.path().join("got").display().to_string(), offer.to_string(), with_file.to_string());
    let get = ["file", "get", &room, &second, "--to", &got];
    eventually("the file can be opened", || cluster.try_run(&writer, 0, &get).status.success()).await;
    cluster.run("alice", 0, &["audit", "case", "open", &case, "An offer"]);
    run_and_approve(cluster, &["audit", "scope", "give", &auditor, "--case", &case, "--room", &room]);
    let run = |args: &[&str]| cluster.run(&auditor, 0, &[args, &["--case", &case, "--reason", "production"]].concat());
    cluster.run(&auditor, 0, &["audit", "collection", "make", "The offer", "--case", &case]);
    run(&["audit", "collection", "add", "The offer", &room, &first, &second, "--note", "the price"]);
    let (written, saved) = (dir.path().join("written"), dir.path().join("the-offer"));
    let export = ["audit", "export", "--collection", "The offer", "--folder", written.to_str().unwrap(), "--files"];
    run(&[&export[..], &["--format", "eml,html,rsmf", "--numbers", "ACME"]].concat());

    let archive = dir.path().join("archive.zip");
    let download = |who: &str, mask: Option<&str>| {
        let body = json!({
            "case": case, "reason": "production", "collection": "The offer", "formats": ["eml", "html", "rsmf"], "files": true,
            "numbers": "ACME", "blacken": mask,
        });
        let (bearer, site) = (format!("authorization: Bearer {}", cluster.token(who)), &cluster.ready.routers[0].url);
        let url = format!("{site}/v1/collections/archive");
        Browser::new().request(&["-H", &bearer, "-d", &body.to_string(), "-o", archive.to_str().unwrap(), &url])
    };
    assert_eq!(download(&reader, None).code, 404, "the reader has no such collection");
    assert_eq!(download(&auditor, Some("room,seq")).code, 400);
    assert!(fs::read_to_string(&archive).unwrap().contains("row 1: the column `ground` is missing"));
    let response = download(&auditor, None);
    assert_eq!((response.code, response.header("hansard-files-left-out")), (200, vec!["0"]), "{response:?}");
    let unpacked = Command::new("python3").args(["-m", "zipfile", "-e"]).arg(&archive).arg(dir.path()).output();
    assert!(unpacked.unwrap().status.success());
    let verified = hansard().args(["audit", "verify"]).arg(&saved).output().unwrap();
    assert!(verified.status.success() && read_with_python(&saved).status.success(), "{}", output_text(&verified));

    // The audit log has grown between the two exports, so their proofs differ.
    let sums = |folder: &Path| {
        let sums = fs::read_to_string(folder.join("SHA256SUMS")).unwrap();
        sums.lines().filter(|line| !line.contains("  proof/")).map(str::to_owned).collect::<Vec<_>>()
    };
    assert_eq!(sums(&saved), sums(&written));
    assert_eq!(fs::read(saved.join(format!("files/{room}/{with_file:09}-1.txt"))).unwrap(), b"apples 1.60");
    for seq in [offer, edit] {
        let mail = fs::read_to_string(saved.join(format!("eml/{room}/{seq:09}.eml"))).unwrap();
        assert!(mail.contains("\r\nTo: Gus Berg <") && mail.contains(&gus.person()), "{mail}");
    }
}
