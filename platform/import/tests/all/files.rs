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
    fixture.write("files/F3/renamed.txt", "three");
    let contents = read(&fixture.zipped(), &files_dir(&fixture)).unwrap();
    assert_eq!((contents.texts(), contents.counts()), (vec![""], vec![]));
    let mut reader = contents.export.files().unwrap();
    let mut content = |file: &File| String::from_utf8(reader.read_file(file, 5).unwrap()).unwrap();
    let files: Vec<_> =
        contents.messages[0][0].files.iter().map(|each| (&*each.name, each.bytes, content(each))).collect();
    assert_eq!(files, [("a b.txt", 3, "one".into()), ("c.txt", 3, "two".into()), ("d.txt", 5, "three".into())]);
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
    assert_has(&with_files(json!([hosted("../private", "key")])).error(), &[DAY, "leads outside the export"]);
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
