mod imported;
mod user_content;

use std::fs;
use std::process::Command;

use aws_lc_rs::digest;
use data_encoding::HEXLOWER;
use hansard_domain::file::files_text;
use hansard_domain::meta::MetaAction;
use hansard_domain::{FileId, FileKey, FileState, PersonId};
use serde_json::{Value, json};

use super::*;
use crate::attached::attachment_path;
use crate::people::Directory;
use crate::production::{Numbers, Title};
use crate::{LAYOUT, Part, RELEASE, shard_file_path};

const ANN: PersonId = PersonId::from_bytes([7; 16]);
const BOB: PersonId = PersonId::from_bytes([6; 16]);
const SHARD: ShardId = ShardId::from_bytes([1; 16]);

/// Returns a line with one content field.
fn line(seq: u64, kind: &str, name: &str, text: &str) -> String {
    let line = json!({
        "index": seq, "room": "05", "seq": seq, "time": format!("2026-03-0{seq}T10:00:00.000001Z"), "kind": kind, "actor": ANN.to_string(),
        "state": "shown", "content": { name: text }, "leaf": "ab",
    });
    format!("{line}\n")
}

/// Returns the manifest of a one-shard export whose room has these members.
fn manifest(members: &[PersonId]) -> Manifest {
    let period = |person: &PersonId| MembershipPeriod {
        person: person.to_string(),
        role: "member".to_owned(),
        from_seq: 1,
        from: "2026-03-01T10:00:00.000001Z".to_owned(),
        to_seq: None,
        to: None,
        reads_from_seq: None,
        reads_to_seq: None,
    };
    Manifest {
        cluster: "08".to_owned(),
        release: RELEASE.to_owned(),
        layout: LAYOUT,
        shards: BTreeMap::from([(SHARD.to_string(), Part { read_to: 9, lines: 9 })]),
        members: BTreeMap::from([("05".to_owned(), members.iter().map(period).collect())]),
        ..Manifest::default()
    }
}

fn people(named: &[(PersonId, &str)]) -> People {
    let mut directory = Directory::default();
    for (person, subject) in named {
        let enrolled = MetaAction::EnrollPerson { person: *person, issuer: "i".into(), subject: (*subject).into() };
        directory.take(enrolled, 0);
    }
    directory.people(None)
}

/// Writes an export of a room whose name and texts attempt header and HTML injection.
async fn written() -> tempfile::TempDir {
    let folder = tempfile::tempdir().unwrap();
    let file = Attached {
        id: FileId::from_bytes([1; 16]),
        key: FileKey([2; 32]),
        sha256: [8; 32],
        bytes: 9,
        media_type: "application/pdf".into(),
        name: "<b>plan.pdf".into(),
    };
    let lines = [
        line(1, "room_created", "name", "a\r\nBcc: x@example.com\r\n\r\n<b>"),
        line(2, "message", "text", "<script>alert('1')</script>\r\n.\r\nFrom me"),
        line(3, "message", "text", "\u{202e}gr\u{fc}n"),
        line(4, "message", "files", &files_text(&[file])),
        "{\"index\":9}\n".to_owned(),
    ];
    fs::write(shard_file_path(folder.path(), SHARD), lines.concat()).unwrap();
    let (people, manifest) = (people(&[(ANN, "ann\"\r\nTo: <y>")]), manifest(&[ANN]));
    let formats = [Format::Eml, Format::Html, Format::Rsmf, Format::Jsonl];
    write(folder.path(), &manifest, &formats, &people, &BTreeMap::new()).await.unwrap();
    assert_eq!(compare(folder.path(), &manifest, &people, &BTreeMap::new()).unwrap(), [""; 0]);
    folder
}

/// Returns the attachment note that every format should contain.
fn named() -> String {
    format!("[file of 9 bytes, SHA-256 {}] <b>plan.pdf", "08".repeat(32))
}

fn headers(mail: &str) -> Vec<&str> {
    mail.split("\r\n\r\n").next().unwrap().split("\r\n").filter(|line| !line.starts_with(' ')).collect()
}

/// Decodes the text body of an e-mail.
fn body_text(mail: &str) -> String {
    let text = mail.split_once(mail::TEXT).unwrap().1.split("--").next().unwrap().replace("\r\n", "");
    String::from_utf8(data_encoding::BASE64.decode(text.as_bytes()).unwrap()).unwrap()
}

/// Writes an attachment into an export, and returns its metadata.
fn put_attachment(export: &Path, seq: u64, position: usize, name: &str, held: &[u8]) -> Attached {
    let path = export.join(attachment_path("05", seq, position, name));
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(path, held).unwrap();
    Attached {
        id: FileId::from_bytes([position as u8; 16]),
        key: FileKey([2; 32]),
        sha256: digest::digest(&digest::SHA256, held).as_ref().try_into().unwrap(),
        bytes: held.len() as u64,
        media_type: "image/png".into(),
        name: name.into(),
    }
}

/// Marks the first `files` attachments of a message as present.
fn first(files: usize) -> FileStates {
    (1..=files).fold(FileStates::default(), |states, place| states.with(place, FileState::Clean))
}

/// Returns the attachments that an independent Python parser finds in an e-mail.
fn parsed_attachments(mail: &Path) -> Vec<Value> {
    let reader = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/reader/mails.py");
    let read = Command::new("python3").arg("-B").arg(reader).arg(mail).output().expect("python3");
    assert!(read.status.success(), "{}", String::from_utf8_lossy(&read.stderr));
    String::from_utf8(read.stdout).unwrap().lines().map(|file| serde_json::from_str(file).unwrap()).collect()
}

// Promise exports-are-complete: User input stays plain text in e-mails, pages and RSMF.
#[tokio::test]
async fn user_input_is_escaped_in_every_format() {
    let folder = written().await;
    let read = |name: &str| fs::read_to_string(folder.path().join(name)).unwrap();
    let mail = read("eml/05/000000002.eml");
    let names: Vec<&str> = headers(&mail).iter().map(|line| line.split(':').next().unwrap()).collect();
    assert_eq!(names.iter().filter(|name| matches!(**name, "To" | "Bcc" | "From")).count(), 2, "{mail}");
    assert_eq!(body_text(&mail), "<script>alert('1')</script>\r\n.\r\nFrom me");
    assert!(body_text(&read("eml/05/000000004.eml")).contains(&named()));
    let page = read("html/05.html");
    assert!(
        page.contains("&lt;script&gt;alert(&#39;1&#39;)") && !page.contains("<script") && !page.contains("<b>"),
        "{page}"
    );
    assert!(page.contains(&named().replace('<', "&lt;").replace('>', "&gt;")), "{page}");
    assert!(page.starts_with("<!doctype html>") && page.contains("default-src 'none'"));
}

// Promise exports-are-complete.
#[tokio::test]
async fn rsmf_has_one_valid_archive_per_room_and_day() {
    let folder = written().await;
    let days: Vec<_> = fs::read_dir(folder.path().join("rsmf/05")).unwrap().map(|day| day.unwrap().path()).collect();
    assert_eq!(days.len(), 4);
    let mail = fs::read_to_string(folder.path().join("rsmf/05/2026-03-02-000000002.rsmf")).unwrap();
    assert!(headers(&mail).contains(&"X-RSMF-Version: 2.0.0") && headers(&mail).contains(&"X-RSMF-EventCount: 1"));
    let script = "import json,sys,zipfile; z=zipfile.ZipFile(sys.argv[1]); assert z.testzip() is None; print(json.loads(z.read('rsmf_manifest.json'))['events'][0]['body'])";
    let body_text = |mail: &str| {
        let attached = mail.split("\r\n\r\n").last().unwrap().split("--").next().unwrap().replace("\r\n", "");
        let path = folder.path().join("rsmf.zip");
        fs::write(&path, data_encoding::BASE64.decode(attached.as_bytes()).unwrap()).unwrap();
        let opened = Command::new("python3").args(["-c", script]).arg(&path).output().expect("python3");
        assert!(opened.status.success(), "{}", String::from_utf8_lossy(&opened.stderr));
        String::from_utf8_lossy(&opened.stdout).into_owned()
    };
    assert!(body_text(&mail).starts_with("<script>alert"));
    let mail = fs::read_to_string(folder.path().join("rsmf/05/2026-03-04-000000004.rsmf")).unwrap();
    assert!(body_text(&mail).contains(&named()));
}

#[tokio::test]
async fn mails_attach_only_files_present_in_export() {
    let folder = tempfile::tempdir().unwrap();
    let export = folder.path();
    let binary: Vec<u8> = (0..=255).cycle().take(70_000).collect();
    let held: [(&str, &[u8]); 5] = [
        ("../\u{202e}gnp.exe\"; name=\u{fc}", &binary),
        ("plan.pdf", b"one"),
        ("plan.pdf", b"another"),
        ("\u{202e}.", b""),
        ("not judged.pdf", b"as an earlier run has left it"),
    ];
    let put_attachment = |((name, held), place): (&(&str, &[u8]), usize)| put_attachment(export, 2, place, name, held);
    let files: Vec<Attached> = held.iter().zip(1..).map(put_attachment).collect();
    let lines = line(1, "room_created", "name", "plans") + &line(2, "message", "files", &files_text(&files));
    fs::write(shard_file_path(export, SHARD), lines).unwrap();
    let (manifest, people) = (manifest(&[]), people(&[]));
    let present = BTreeMap::from([(SHARD, Present::from([(2, first(4))]))]);
    let write = || write(export, &manifest, &[Format::Eml, Format::Rsmf], &people, &present);
    write().await.unwrap();

    let mails = ["eml/05/000000002.eml", "rsmf/05/2026-03-02-000000002.rsmf"].map(|mail| export.join(mail));
    let names = [".._ gnp.exe\"; name=\u{fc}", "plan.pdf", "plan.pdf", "000000002-4"];
    let ids = ["000000002-1", "000000002-2.pdf", "000000002-3.pdf", "000000002-4"];
    let (mut attached, mut archived) = (vec![], vec![]);
    for ((name, id), (_, held)) in names.iter().zip(ids).zip(held) {
        let (size, held) = (held.len(), HEXLOWER.encode(held));
        attached.push(json!({ "name": name, "type": "image/png", "held": held }));
        archived.push(json!({ "id": id, "display": name, "size": size, "held": held }));
    }
    assert_eq!(mails.each_ref().map(|mail| parsed_attachments(mail)), [attached, archived]);
    let read = || mails.each_ref().map(|mail| fs::read_to_string(mail).unwrap());
    let before = read();
    assert!(before.iter().all(|mail| body_text(mail).contains("] not judged.pdf")), "an absent file is still named");
    write().await.unwrap();
    assert!(read() == before, "a second run gives the same output");

    fs::write(export.join("files/05/000000002-2.pdf"), "two").unwrap();
    let changed = write().await.unwrap_err().to_string();
    assert!(changed.contains("000000002-2.pdf does not match the recorded hash"), "{changed}");
}

#[tokio::test]
async fn collection_export_has_production_numbers_notes_and_index_page() {
    let folder = tempfile::tempdir().unwrap();
    let read = |name: &str| fs::read_to_string(folder.path().join(name)).unwrap();
    let edit = line(3, "edit", "text", "Buy").replace("\"state\"", "\"target_seq\":2,\"state\"");
    fs::write(shard_file_path(folder.path(), SHARD), line(2, "message", "text", "<b>Sell") + &edit).unwrap();
    let remark = Remark { note: "=the <b>offer".into(), tags: vec!["price".into(), "may".into()] };
    let manifest = Manifest {
        collection: Some("The offer".into()),
        numbers: Some(Numbers { prefix: "ACME".into(), first: 7 }),
        remarks: BTreeMap::from([("05".into(), BTreeMap::from([(2, remark)]))]),
        titles: BTreeMap::from([("05".into(), Title { name: "plans".into(), ..Title::default() })]),
        ..manifest(&[ANN, BOB])
    };
    let (people, formats) = (people(&[(ANN, "ann"), (BOB, "bob")]), [Format::Eml, Format::Html, Format::Rsmf]);
    write(folder.path(), &manifest, &formats, &people, &BTreeMap::new()).await.unwrap();

    let mail = read("eml/05/000000002.eml");
    assert!(mail.contains("Subject: plans\r\n") && mail.contains("X-Hansard-Number: ACME000007\r\n"), "{mail}");
    assert_eq!(body_text(&mail), "<b>Sell\r\n[number] ACME000007\r\n[note] =the <b>offer\r\n[tags] price, may");
    assert!(body_text(&read("eml/05/000000003.eml")).ends_with("[number] ACME000008"));
    assert!(read("html/05.html").contains("[number] ACME000007"));
    let first = read("html/index.html");
    assert!(first.contains("<a href=\"05.html#2\">ACME000007</a>") && first.contains("=the &lt;b&gt;offer"), "{first}");
    assert!(body_text(&read("rsmf/05/2026-03-02-000000002.rsmf")).contains("[number] ACME000007"));
    let findings = || compare(folder.path(), &manifest, &people, &BTreeMap::new()).unwrap().concat();
    assert_eq!(findings(), "");
    fs::write(folder.path().join("html/index.html"), first.replace("ACME000007", "ACME000009")).unwrap();
    assert!(findings().contains("html/index.html does not match the entries"), "{}", findings());
}

#[tokio::test]
async fn index_page_sorts_messages_by_production_number() {
    let folder = tempfile::tempdir().unwrap();
    let other_room = line(3, "message", "text", "second").replace("\"05\"", "\"06\"");
    let lines = line(2, "message", "text", "first") + &other_room + &line(4, "message", "text", "third");
    fs::write(shard_file_path(folder.path(), SHARD), lines).unwrap();
    let numbers = Some(Numbers { prefix: "A".into(), first: 999_998 });
    let manifest = Manifest { collection: Some("The offer".into()), numbers, ..manifest(&[]) };
    write(folder.path(), &manifest, &[Format::Html], &people(&[]), &BTreeMap::new()).await.unwrap();
    let page = fs::read_to_string(folder.path().join("html/index.html")).unwrap();
    assert!([">A999998<", ">A999999<", ">A1000000<"].map(|number| page.find(number).unwrap()).is_sorted(), "{page}");
}

#[test]
fn oversized_files_are_referenced_instead_of_attached() {
    let (folder, people, manifest) = (tempfile::tempdir().unwrap(), people(&[]), manifest(&[]));
    let (changes, numbered) = (Changes::default(), EntryNumbers::default());
    let export = folder.path();
    let entry = |seq: u64, held: &[&[u8]]| {
        let files = held.iter().zip(1..).map(|(held, place)| put_attachment(export, seq, place, "plan.pdf", held));
        let line = line(seq, "message", "files", &files_text(&files.collect::<Vec<_>>()));
        let entry: Entry = serde_json::from_str(&line).unwrap();
        Entry { time: "2026-03-02T10:00:00.000001Z".into(), present: first(held.len()), ..entry }
    };
    let entries = [entry(2, &[b"1234567", b"1234", b"123"]), entry(3, &[b"12"])];
    let place = |folder: &'static str| OutputContext {
        folder,
        export: export.into(),
        max_attachment_bytes: 10,
        people: &people,
        manifest: &manifest,
        changes: &changes,
        numbered: &numbered,
        comparison: None,
    };
    let writers: [Box<dyn Writer + '_>; 2] =
        [Box::new(eml::EmlWriter(place("eml"))), Box::new(rsmf::RsmfWriter::new(place("rsmf")))];
    for mut writer in writers {
        entries
            .iter()
            .try_for_each(|entry| {
                writer.write_entry(&Room { name: "plans".into(), last_name: "plans".into(), is_direct: false }, entry)
            })
            .unwrap();
        while writer.finish().unwrap() {}
    }

    let note = "[file 2 is too large to attach; see files/05/000000002-2.pdf in the export folder]";
    for (mail, wanted, has_note) in [
        ("eml/05/000000002.eml", &["1234567", "123"][..], true),
        ("rsmf/05/2026-03-02-000000002.rsmf", &["1234567", "123"], true),
        ("eml/05/000000003.eml", &["12"], false),
        ("rsmf/05/2026-03-02-000000003.rsmf", &["12"], false),
    ] {
        let mail = export.join(mail);
        let held: Vec<Value> = parsed_attachments(&mail).into_iter().map(|mut file| file["held"].take()).collect();
        let wanted: Vec<String> = wanted.iter().map(|held| HEXLOWER.encode(held.as_bytes())).collect();
        assert_eq!(held, wanted, "{}", mail.display());
        assert_eq!(body_text(&fs::read_to_string(&mail).unwrap()).contains(note), has_note, "{}", mail.display());
    }
}

// Promise exports-are-complete: Every format lists the users who could read each message, under the names they had at
// the time.
#[tokio::test]
async fn every_format_shows_readers_and_later_changes() {
    let folder = tempfile::tempdir().unwrap();
    let read = |name: &str| fs::read_to_string(folder.path().join(name)).unwrap();
    let mut seq = 0;
    let mut line = |kind: &str, more: Value| {
        seq += 1;
        let mut line = json!({
            "index": seq, "room": "05", "seq": seq, "time": format!("2026-03-02T10:00:0{seq}.000001Z"), "kind": kind, "actor": ANN.to_string(),
            "state": "shown", "leaf": "ab",
        });
        line.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
        format!("{line}\n")
    };
    let (bob, written) = (BOB.to_string(), 1_772_445_600_000_000_i64);
    let lines = [
        line("room_created", json!({ "person": bob, "visibility": "direct" })),
        line("message", json!({ "state": "edited", "changed_by_seq": 3, "content": { "text": "Sell" } })),
        line("edit", json!({ "target_seq": 2, "content": { "text": "Buy" } })),
        line("reaction", json!({ "target_seq": 2, "actor": bob, "content": { "reaction": "+1" } })),
        line("message", json!({ "state": "redacted", "changed_by_seq": 6, "content": { "text": "Hm" } })),
        line("redaction", json!({ "target_seq": 5, "content": { "reason": "a typo" } })),
        line("message", json!({ "content": { "text": "Held", "written": written.to_string(), "reviewer": bob } })),
    ];
    fs::write(shard_file_path(folder.path(), SHARD), lines.concat()).unwrap();
    let (people, manifest) = (people(&[(ANN, "Dr. Ann"), (BOB, "Bob Berg")]), manifest(&[ANN, BOB]));
    let formats = [Format::Eml, Format::Html, Format::Rsmf];
    write(folder.path(), &manifest, &formats, &people, &BTreeMap::new()).await.unwrap();

    let mail = read("eml/05/000000002.eml");
    let (from, to) = (format!("From: \"Dr. Ann\" <{ANN}@08"), format!("To: Bob Berg <{BOB}@08"));
    assert!(mail.contains(&from) && mail.contains(&to) && mail.contains(&format!("X-Hansard-To: {BOB}\r\n")), "{mail}");
    assert_eq!(body_text(&mail), "Sell\r\n[edited by Dr. Ann at 2026-03-02 10:00:03 UTC, in entry 3]");
    assert!(
        body_text(&read("eml/05/000000005.eml"))
            .ends_with("[deleted by Dr. Ann at 2026-03-02 10:00:06 UTC, in entry 6: a typo]")
    );
    let held = read("eml/05/000000007.eml");
    assert!(held.contains("Date: Mon, 2 Mar 2026 10:00:00 +0000\r\n"), "{held}");
    assert!(
        body_text(&held).ends_with("held for review, and released by Bob Berg at 2026-03-02 10:00:07 UTC]"),
        "{}",
        body_text(&held)
    );
    let page = read("html/05.html");
    assert!(
        page.contains("Direct messages between Bob Berg and Dr. Ann") && page.contains("<caption>Members"),
        "{page}"
    );

    let day = read("rsmf/05/2026-03-02-000000001.rsmf");
    assert!(day.starts_with("X-RSMF-Version: 2.0.0\r\n"), "{day}");
    let attached = day.split("\r\n\r\n").last().unwrap().split("--").next().unwrap().replace("\r\n", "");
    let archive = folder.path().join("rsmf.zip");
    fs::write(&archive, data_encoding::BASE64.decode(attached.as_bytes()).unwrap()).unwrap();
    let script = "import sys,zipfile; print(zipfile.ZipFile(sys.argv[1]).read('rsmf_manifest.json').decode())";
    let opened = Command::new("python3").args(["-c", script]).arg(&archive).output().expect("python3");
    let rsmf_manifest: Value = serde_json::from_slice(&opened.stdout).unwrap();
    assert_eq!(rsmf_manifest["conversations"][0]["participants"], json!([BOB.to_string(), ANN.to_string()]));
    assert_eq!(rsmf_manifest["conversations"][0]["custodian"], json!(ANN.to_string()));
    let events = rsmf_manifest["events"].as_array().unwrap();
    let types: Vec<&str> = events.iter().map(|event| event["type"].as_str().unwrap()).collect();
    assert_eq!(types, ["unknown", "message", "message", "message"]);
    let (edit, reaction) = (&events[1]["edits"][0], &events[1]["reactions"][0]);
    assert_eq!((&edit["previous"], &edit["new"]), (&json!("Sell"), &json!("Buy")));
    assert_eq!((&reaction["value"], &reaction["participants"]), (&json!("+1"), &json!([BOB.to_string()])));
    assert_eq!(events[2]["deleted"], json!(true));
}

#[tokio::test]
async fn scan_verdicts_and_expiries_are_described() {
    let folder = tempfile::tempdir().unwrap();
    let about = |line: String| line.replace("\"state\"", "\"target_seq\":2,\"state\"");
    let judged = about(line(3, "file_judged", "verdict", "1 infected 0\nClamAV 1.4\nEicar"));
    fs::write(shard_file_path(folder.path(), SHARD), judged + &line(4, "expired", "gone", "1-2")).unwrap();
    write(folder.path(), &manifest(&[]), &[Format::Html], &people(&[]), &BTreeMap::new()).await.unwrap();
    let page = fs::read_to_string(folder.path().join("html/05.html")).unwrap();
    assert!(page.contains("[file 1 of message 2 was marked as infected by ClamAV 1.4]: Eicar"), "{page}");
    assert!(page.contains("[entries 1-2 expired under the retention policy]"), "{page}");
}
