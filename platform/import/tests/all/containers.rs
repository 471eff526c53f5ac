use std::fs;
use std::io::Write;
use std::os::unix::fs::symlink;
use std::os::unix::net::UnixListener;

use data_encoding::HEXLOWER;
use hansard_import::{Export, Omitted, Options, Problem};
use serde_json::json;
use sha2::{Digest, Sha256};
use zip::ZipWriter;
use zip::write::SimpleFileOptions;

use crate::{Contents, DAY, Fixture, assert_has, error, plain, read, stored};

/// The offsets of fields in an entry of a ZIP archive's index.
const FLAGS: usize = 8;
const METHOD: usize = 10;
const SIZE: usize = 24;
const ATTRIBUTES: usize = 38;
const OFFSET: usize = 42;
const NAME: usize = 46;

fn hello() -> Fixture {
    Fixture::slack(json!([plain(0, "Hello")]))
}

fn positions(bytes: &[u8], text: &str) -> Vec<usize> {
    (0..bytes.len()).filter(|&at| bytes[at..].starts_with(text.as_bytes())).collect()
}

/// Returns the error for an archive in whose index one field of the day's file is replaced.
fn error_with_field(field: usize, value: &[u8]) -> String {
    let fixture = hello();
    let mut bytes = fixture.zip_bytes(SimpleFileOptions::default());
    let at = positions(&bytes, DAY)[1] - NAME + field;
    bytes[at..at + value.len()].copy_from_slice(value);
    error(&fixture.write("export.zip", bytes))
}

#[test]
fn all_containers_give_the_same_messages() {
    let fixture = hello();
    let expected = fixture.read().messages;
    assert_eq!(expected[0].len(), 1);
    // A streamed archive has each file's size and checksum after its content.
    let mut streamed = ZipWriter::new_stream(Vec::new());
    for (name, content) in &fixture.files {
        streamed.start_file(name, SimpleFileOptions::default()).unwrap();
        streamed.write_all(content).unwrap();
    }
    for path in [
        fixture.unpacked(),
        fixture.write("stored.zip", fixture.zip_bytes(stored())),
        fixture.write("zip64", fixture.zip_bytes(SimpleFileOptions::default().large_file(true))),
        fixture.write("streamed.zip", streamed.finish().unwrap().into_inner()),
    ] {
        assert_eq!(read(&path, &Options::default()).unwrap().messages, expected, "for {path:?}");
    }
}

#[test]
fn archive_with_more_than_65535_files_is_read() {
    let mut fixture = hello();
    fixture.files.extend((0..66_000).map(|number| (format!("extra/{number}"), Vec::new())));
    let contents = read(&fixture.write("export.zip", fixture.zip_bytes(stored())), &Options::default()).unwrap();
    assert_eq!((contents.texts(), contents.counts()), (vec!["Hello"], vec![("other_files", 66_000)]));
    assert_eq!(contents.omitted.0["other_files"].examples.len(), 20);
}

#[test]
fn wrapping_directory_backslashes_and_desktop_metadata_are_accepted() {
    let mut fixture = hello();
    for (name, _) in &mut fixture.files {
        *name = format!("Acme export/{name}").replace('/', "\\");
    }
    let contents = fixture.file("__MACOSX/Acme export/._users.json", "?").file(".DS_Store", "?").read();
    assert_eq!((contents.texts(), contents.counts()), (vec!["Hello"], vec![]));
}

#[test]
fn decomposed_name_without_the_utf8_flag_matches_its_channel() {
    let fixture = Fixture::new()
        .json("channels.json", json!([{ "id": "C1", "name": "büro" }]))
        .json("buXXro/2023-11-14.json", json!([plain(0, "Hello")]));
    let mut bytes = fixture.zip_bytes(stored());
    for at in positions(&bytes, "XX") {
        bytes[at..at + 2].copy_from_slice("\u{308}".as_bytes());
    }
    assert_eq!(read(&fixture.write("export.zip", bytes), &Options::default()).unwrap().texts(), ["Hello"]);
}

#[test]
fn sha256_covers_the_archive_or_each_name_and_content() {
    let fixture = Fixture::new().file("users.json", "[]").file("channels.json", "[ ]");
    let sha256 = |path| Export::open(path, &Options::default()).unwrap().sha256();
    let (zipped, unpacked) = (fixture.zipped(), fixture.unpacked());
    assert_eq!(sha256(&zipped), <[u8; 32]>::from(Sha256::digest(fs::read(&zipped).unwrap())));
    let [channels, users] = ["[ ]", "[]"].map(|text| HEXLOWER.encode(&Sha256::digest(text)));
    let listing = format!("{channels}  channels.json\n{users}  users.json\n");
    assert_eq!(sha256(&unpacked), <[u8; 32]>::from(Sha256::digest(listing)));
}

#[test]
fn archive_truncated_anywhere_is_refused() {
    let fixture = hello();
    let bytes = fixture.zip_bytes(SimpleFileOptions::default());
    for length in (0..bytes.len()).step_by(13) {
        assert_has(
            &error(&fixture.write("export.zip", &bytes[..length])),
            &["not a complete ZIP", "download it again"],
        );
    }
}

#[test]
fn wrong_checksum_is_reported_even_if_it_breaks_the_json() {
    let fixture = hello();
    for replacement in *b"J\"" {
        let mut bytes = fixture.zip_bytes(stored());
        let at = positions(&bytes, "Hello")[0];
        bytes[at] = replacement;
        assert_has(&error(&fixture.write("export.zip", bytes)), &[DAY, "is damaged", "checksum"]);
    }
}

#[test]
fn unreadable_entries_are_refused_by_name() {
    assert_has(&error_with_field(FLAGS, &[1]), &[DAY, "is encrypted"]);
    assert_has(&error_with_field(METHOD, &[14]), &[DAY, "unsupported compression"]);
    for mode in [0o120_777_u32, 0o010_644, 0o020_644] {
        assert_has(&error_with_field(ATTRIBUTES, &(mode << 16).to_le_bytes()), &[DAY, "symbolic link or a special"]);
    }
}

#[test]
fn false_sizes_and_overlapping_entries_are_refused() {
    for size in [0_u32, 10, 100_000] {
        assert_has(&error_with_field(SIZE, &size.to_le_bytes()), &[DAY, "is damaged"]);
    }
    assert_has(&error_with_field(SIZE, &(1_u32 << 31).to_le_bytes()), &[DAY, "unpacks to 2147483648 bytes"]);
    assert_has(&error_with_field(OFFSET, &[0; 4]), &["overlaps another file"]);
}

#[test]
fn names_that_are_equal_in_any_spelling_are_refused_if_contents_differ() {
    assert_has(&hello().file("launch\\2023-11-14.json", "[]").error(), &[DAY, "occurs twice"]);
    let fixture = hello().file("users.jsoX", "[]");
    let mut bytes = fixture.zip_bytes(stored());
    for at in positions(&bytes, "jsoX") {
        bytes[at + 3] = b'n';
    }
    assert_has(&error(&fixture.write("export.zip", bytes)), &["users.json", "occurs twice"]);
}

#[test]
fn paths_outside_the_archive_are_refused() {
    for name in ["../up", "a/../../up", "a\\..\\up", "/up", "C:\\up", "__MACOSX/../up", "\u{1b}[2Jup", "../xoxe-1/up"] {
        assert_has(&hello().file(name, "").error(), &["up leads outside the export"]);
    }
    assert_has(&hello().file(&"a/".repeat(600), "").error(), &["more than 1024 bytes in a path"]);
}

#[test]
fn links_and_special_files_in_a_directory_are_refused() {
    let fixture = hello();
    let path = fixture.unpacked();
    symlink(fixture.write("private.txt", "private"), path.join("link")).unwrap();
    assert_has(&error(&path), &["link: is a symbolic link"]);
    fs::remove_file(path.join("link")).unwrap();
    let _socket = UnixListener::bind(path.join("socket")).unwrap();
    assert_has(&error(&path), &["socket: is a symbolic link or a special file"]);
}

#[test]
fn file_that_changes_after_opening_is_refused() {
    let fixture = hello();
    let mut export = Export::open(&fixture.unpacked(), &Options::default()).unwrap();
    fixture.write(&format!("export/{DAY}"), "[]");
    let error = export.read(0, &mut Omitted::default(), &mut |_| panic!("nothing is returned")).unwrap_err();
    assert!(matches!(error.problem(), Problem::Changed), "{error}");
}

#[test]
fn something_else_is_not_an_export() {
    let fixture = Fixture::new().file("notes.txt", "Hello");
    assert_has(&fixture.error(), &["is not an export of Slack"]);
    assert_has(&error(&fixture.directory.path().join("absent.zip")), &["cannot be read"]);
}

/// Returns an archive in which each channel's directory has a name of raw bytes, and a message with the channel's name.
fn with_raw_names(names: &[(&str, &[u8])], more_channels: &[&str]) -> Contents {
    let all = names.iter().map(|(name, _)| name).chain(more_channels);
    let channels = all.enumerate().map(|(id, name)| json!({ "id": format!("C{id}"), "name": name })).collect();
    let mut fixture = Fixture::new().json("channels.json", channels);
    let placeholder = |at: usize| ["@", "#", "~"][at].repeat(names[at].1.len());
    for (at, (name, _)) in names.iter().enumerate() {
        fixture = fixture.json(&format!("{}/2023-11-14.json", placeholder(at)), json!([plain(0, name)]));
    }
    let mut bytes = fixture.zip_bytes(stored());
    for (at, (_, raw)) in names.iter().enumerate() {
        for start in positions(&bytes, &(placeholder(at) + "/2023")) {
            bytes[start..start + raw.len()].copy_from_slice(raw);
        }
    }
    read(&fixture.write("export.zip", bytes), &Options::default()).unwrap()
}

#[test]
fn names_in_windows_code_pages_find_their_channels() {
    let names = [
        ("büro", b"b\x81ro".as_slice()),                              // 437
        ("indkøb", b"indk\x9bb".as_slice()),                          // 850
        ("łódź", b"\x88\xa2d\xab".as_slice()),                        // 852
        ("отдел", b"\xae\xe2\xa4\xa5\xab".as_slice()),                // 866
        ("ソフト表", b"\x83\x5c\x83t\x83g\x95\x5c".as_slice()),       // 932
        ("销售部门", b"\xcf\xfa\xca\xdb\xb2\xbf\xc3\xc5".as_slice()), // 936
        ("영업팀", b"\xbf\xb5\xbe\xf7\xc6\xc0".as_slice()),           // 949
        ("功能", b"\xa5\x5c\xaf\xe0".as_slice()),                     // 950
        ("indkøb", b"indk\xf8b".as_slice()),                          // 1252
        ("מכירות", b"\x8e\x8b\x89\x98\x85\x9a".as_slice()),           // 862
        ("営業", "σû╢µÑ¡".as_bytes()),                                // UTF-8 that was read as 437
    ];
    for name in names {
        let contents = with_raw_names(&[name], &[]);
        assert_eq!((contents.texts(), contents.counts()), (vec![name.0], vec![]));
    }
    let mixed = [names[1], names[3], names[4]];
    let texts: Vec<_> = with_raw_names(&mixed, &[]).messages.into_iter().map(|mut it| it.remove(0).text).collect();
    assert_eq!(texts, mixed.map(|(name, _)| name));
}

#[test]
fn name_that_fits_two_channels_is_given_to_neither() {
    let contents = with_raw_names(&[("hr-á", b"hr-\xa0")], &["hr-\u{430}"]);
    assert_eq!((contents.messages.concat(), contents.omitted.count("unlisted_messages")), (vec![], 1));
}

#[test]
fn identical_entries_count_as_one() {
    let fixture = hello().json("launch/2023-11-14.jsoX", json!([plain(0, "Hello")]));
    let mut bytes = fixture.zip_bytes(stored());
    for at in positions(&bytes, "jsoX") {
        bytes[at + 3] = b'n';
    }
    let contents = read(&fixture.write("export.zip", bytes), &Options::default()).unwrap();
    assert_eq!((contents.texts(), contents.counts()), (vec!["Hello"], vec![]));
}
