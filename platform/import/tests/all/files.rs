use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;

use hansard_import::{File, Options, Problem};
use serde_json::{Value, json};

use crate::{DAY, Fixture, assert_has, message, read, stored, ts};

fn hosted(id: &str, name: &str) -> Value {
    json!({ "id": id, "name": name, "size": 3, "url_private_download": format!("https://a.example/{id}?t=xoxe-1") })
}

fn with_files(files: Value) -> Fixture {
    Fixture::slack(json!([message(0, "", json!({ "files": files }))]))
}

fn files_dir(fixture: &Fixture) -> Options {
    Options { files_dir: Some(fixture.directory.path().join("files")), ..Options::default() }
}

#[test]
fn files_come_from_the_archive_or_the_directory() {
    let fixture = with_files(json!([hosted("F1", "a b.txt"), hosted("F2", "../../c.txt"), hosted("F3", "d.txt")]))
        .file("__uploads/F1/a_b.txt", "one")
        .file("__uploads/F10/other.txt", "other");
    fixture.write("files/F2/c.txt", "two");
    fixture.write("files/F3/renamed.txt", "six");
    let contents = read(&fixture.zipped(), &files_dir(&fixture)).unwrap();
    assert_eq!((contents.texts(), contents.counts()), (vec![""], vec![]));
    let mut reader = contents.export.files().unwrap();
    let mut content = |file: &File| String::from_utf8(reader.read_file(file, 5).unwrap()).unwrap();
    let files: Vec<_> =
        contents.messages[0][0].files.iter().map(|each| (&*each.name, each.bytes, content(each))).collect();
    assert_eq!(files, [("a b.txt", 3, "one".into()), ("c.txt", 3, "two".into()), ("d.txt", 3, "six".into())]);
    for file in &contents.messages[0][0].files {
        assert!(matches!(reader.read_file(file, 2).unwrap_err().problem(), Problem::FileTooLarge { .. }));
    }
}

#[test]
fn absent_files_are_counted_and_noted() {
    let contents = with_files(json!([
        hosted("F1", "plan.pdf"),
        { "id": "F2", "mode": "tombstone" },
        { "id": "F3", "mode": "hidden_by_limit" },
        { "id": "F4", "name": "Budget", "mode": "external", "url_private": "https://docs.example/b" },
    ]))
    .read();
    assert_eq!(
        contents.texts(),
        ["_File not imported: plan.pdf_\n_File not imported_\n[Budget](https://docs.example/b)"]
    );
    let expected = [("deleted_files", 1), ("external_files", 1), ("missing_files", 1), ("unavailable_files", 1)];
    assert_eq!(contents.counts(), expected);
    assert_eq!(contents.omitted.0["missing_files"].examples, ["plan.pdf"]);
}

#[test]
fn downloads_list_each_absent_file_once_with_a_safe_path() {
    let long = "ü".repeat(200) + ".pdf";
    let fixture = Fixture::slack(json!([
        message(1, "", json!({ "files": [hosted("F1", "..\\.."), hosted("F2", &long), hosted("F3", "present")] })),
        message(2, "", json!({ "subtype": "file_share", "file": hosted("F4", "old") })),
        message(3, "", json!({ "files": [hosted("F1", "again"), { "id": "F5", "file_access": "access_denied" }] })),
        message(4, "", json!({ "files": [hosted("F6", "deleted")] })),
        { "subtype": "message_deleted", "deleted_ts": ts(4) },
    ]));
    fixture.write("files/F3/present", "abc");
    fixture.write("files/F4/old.part", "a");
    let mut downloads = Vec::new();
    let mut export = read(&fixture.zipped(), &files_dir(&fixture)).unwrap().export;
    export.downloads(&mut |download| downloads.push(download)).unwrap();
    let paths: Vec<_> = downloads.iter().map(|download| download.path.as_path()).collect();
    assert_eq!(paths, ["F1/file", &format!("F2/{}.pdf", "ü".repeat(125)), "F4/old"].map(Path::new));
    assert_eq!((downloads[0].url.as_str(), downloads[0].bytes), ("https://a.example/F1?t=xoxe-1", Some(3)));
}

#[test]
fn paths_and_links_cannot_attach_other_files() {
    assert_has(&with_files(json!([hosted("../private", "key")])).unusable(), &[DAY, "leads outside the export"]);
    let fixture = with_files(json!([hosted("F1", "key")]));
    let private = fixture.write("private/key", "abc");
    let attached = fixture.write("files/F1/key", "abc");
    let contents = read(&fixture.zipped(), &files_dir(&fixture)).unwrap();
    let (mut reader, file) = (contents.export.files().unwrap(), &contents.messages[0][0].files[0]);
    let outside = File { location: file.location.replace("F1", "../private"), ..file.clone() };
    assert!(matches!(reader.read_file(&outside, 3).unwrap_err().problem(), Problem::UnsafePath(_)));
    let directory = attached.parent().unwrap();
    fs::remove_dir_all(directory).unwrap();
    symlink(private.parent().unwrap(), directory).unwrap();
    assert!(matches!(reader.read_file(file, 3).unwrap_err().problem(), Problem::SpecialFile));
    let error = read(&fixture.zipped(), &files_dir(&fixture)).err().unwrap();
    assert_has(&error.to_string(), &["files/F1: is a symbolic link"]);
}

#[test]
fn damaged_attachment_is_refused_when_it_is_read() {
    let fixture = with_files(json!([hosted("F1", "a")])).file("__uploads/F1/a", "@@@");
    let mut bytes = fixture.zip_bytes(stored());
    let at = bytes.windows(3).position(|part| part == b"@@@").unwrap();
    bytes[at] = b'!';
    let contents = read(&fixture.write("export.zip", bytes), &Options::default()).unwrap();
    let error = contents.export.files().unwrap().read_file(&contents.messages[0][0].files[0], 3).unwrap_err();
    assert_has(&error.to_string(), &["__uploads/F1/a: is damaged"]);
}

#[test]
fn layouts_of_other_tools_are_found() {
    let ids = ["F01", "F02", "F03", "FOUR", "F05", "F06"];
    let fixture = with_files(ids.map(|id| hosted(id, "a.txt")).into())
        .file("launch/attachments/F01-a.txt", "one")
        .file("attachments/F02-a.txt", "two")
        .file("files/F03/thumbnail.png", "small")
        .file("files/F03/a.txt", "333")
        .file("launch/attachments/FOUR-a.txt", "444")
        .json("F06/2023-11-14.json", json!([]));
    fixture.write("files/F05-a.txt", "555");
    let contents = read(&fixture.zipped(), &files_dir(&fixture)).unwrap();
    let mut reader = contents.export.files().unwrap();
    let files: Vec<_> = contents.messages[0][0].files.iter().map(|file| reader.read_file(file, 9).unwrap()).collect();
    assert_eq!(files.concat(), b"onetwo333444555");
    assert_eq!(contents.counts(), [("missing_files", 1), ("unlisted_conversations", 1)]);
}

#[test]
fn only_the_stated_file_is_kept_or_imported() {
    let page: &[u8] = b"\n<!DOCTYPE html><html>Blocked</html>";
    let photo: &[u8] = b"\xff\xd8\xff a smaller photo \xff\xd9";
    for (name, media_type, size, content, is_correct) in [
        ("a.pdf", "application/pdf", Some(500_000), page, false),
        ("a", "application/pdf", Some(page.len()), page, false),
        ("a.pdf", "", None, page, false),
        ("a.pdf", "application/pdf", Some(500), b"%PDF-1.4".as_slice(), false),
        ("a.pdf", "application/pdf", None, b"%PDF-1.4".as_slice(), true),
        ("a", "text/html", None, page, true),
        ("a.html", "text/html", Some(500), page, false),
        ("a.txt", "text/plain", Some(page.len()), page, true),
        ("a.jpg", "image/jpeg", Some(50), photo, true),
        ("a.jpg", "image/jpeg", Some(50), &photo[..15], false),
        ("a.jpg", "image/jpeg", Some(500_000), photo, false),
        ("a", "application/vnd.slack-docs", Some(500), b"<div>Plan</div>".as_slice(), true),
    ] {
        let file = json!({ "id": "F1", "name": name, "mimetype": media_type, "size": size, "url_private": "u" });
        let fixture = with_files(json!([file]));
        let outcome = || {
            let (mut contents, mut downloads) = (read(&fixture.zipped(), &files_dir(&fixture)).unwrap(), Vec::new());
            contents.export.downloads(&mut |download| downloads.push(download)).unwrap();
            (contents.messages[0][0].files.len(), downloads)
        };
        assert_eq!(outcome().1[0].check(content).is_ok(), is_correct, "{file}");
        fixture.write(&format!("files/F1/{name}"), content);
        let (files, downloads) = outcome();
        assert_eq!((files, downloads.len()), if is_correct { (1, 0) } else { (0, 1) }, "{file}");
    }
    let contents = with_files(json!([hosted("F1", "a.pdf")])).file("__uploads/F1/a.pdf", page).read();
    assert_eq!(contents.counts(), [("missing_files", 1)]);
}
