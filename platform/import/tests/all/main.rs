//! Tests the readers through the public API, with exports that the tests write.

mod access;
mod containers;
mod files;
mod json;
mod limits;
mod mattermost;
mod slack;
mod slack_lists;
mod unusable;

use std::fs;
use std::io::{Cursor, Write};
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};

use hansard_import::{Error, Export, Message, Omitted, Options};
use serde_json::{Value, json};
use tempfile::TempDir;
use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, ZipWriter};

const DAY: &str = "launch/2023-11-14.json";

/// The files of an export, and a directory to write them to.
struct Fixture {
    files: Vec<(String, Vec<u8>)>,
    directory: TempDir,
}

impl Fixture {
    fn new() -> Self {
        Self { files: Vec::new(), directory: TempDir::new().unwrap() }
    }

    /// Returns a Slack export with one channel, which has these records.
    fn slack(records: Value) -> Self {
        let users = json!([
            { "id": "U1", "team_id": "T1", "real_name": "Mia Roth", "profile": { "email": "mia@example.com" } },
            { "id": "U2", "team_id": "T1", "name": "tom", "profile": { "real_name": "Tom Lind" } },
            { "id": "U3", "team_id": "T1", "name": "pager", "is_bot": true, "profile": { "bot_id": "B3" } },
        ]);
        let channels = json!([{ "id": "C1", "name": "launch", "members": ["U1", "U2"] }]);
        Self::new().json("users.json", users).json("channels.json", channels).json(DAY, records)
    }

    /// Adds or replaces a file.
    fn file(mut self, name: &str, content: impl AsRef<[u8]>) -> Self {
        self.files.retain(|(other, _)| other != name);
        self.files.push((name.to_owned(), content.as_ref().to_vec()));
        self
    }

    fn json(self, name: &str, content: Value) -> Self {
        self.file(name, content.to_string())
    }

    fn zip_bytes(&self, options: SimpleFileOptions) -> Vec<u8> {
        let mut writer = ZipWriter::new(Cursor::new(Vec::new()));
        for (name, content) in &self.files {
            writer.start_file(name, options).unwrap();
            writer.write_all(content).unwrap();
        }
        writer.finish().unwrap().into_inner()
    }

    /// Writes a file below the temporary directory, and returns its path.
    fn write(&self, name: &str, content: impl AsRef<[u8]>) -> PathBuf {
        let path = self.directory.path().join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(&path, content).unwrap();
        path
    }

    fn zipped(&self) -> PathBuf {
        self.write("export.zip", self.zip_bytes(SimpleFileOptions::default()))
    }

    fn unpacked(&self) -> PathBuf {
        for (name, content) in &self.files {
            self.write(&format!("export/{name}"), content);
        }
        self.directory.path().join("export")
    }

    fn read(&self) -> Contents {
        read(&self.zipped(), &Options::default()).unwrap()
    }

    /// Returns the unusable records as `PLACE: REASON`, after checking that they are safe to print.
    fn unusable(&self) -> String {
        let contents = read(&self.write("export.zip", self.zip_bytes(stored())), &Options::default()).unwrap();
        let all = contents.export.unusable().0.iter();
        let listed: Vec<_> =
            all.flat_map(|it| it.places.iter().map(move |place| format!("{place}: {}", it.reason))).collect();
        let listed = listed.join(" | ");
        assert!(!listed.contains(char::is_control) && !listed.contains("xox"), "{listed:?}");
        listed
    }

    fn error(&self) -> String {
        error(&self.write("export.zip", self.zip_bytes(stored())))
    }
}

fn stored() -> SimpleFileOptions {
    SimpleFileOptions::default().compression_method(CompressionMethod::Stored)
}

/// An export after one pass.
struct Contents {
    export: Export,
    /// The messages of each conversation.
    messages: Vec<Vec<Message>>,
    omitted: Omitted,
}

impl Contents {
    /// Returns the texts of the first conversation.
    fn texts(&self) -> Vec<&str> {
        self.messages[0].iter().map(|message| message.text.as_str()).collect()
    }

    fn counts(&self) -> Vec<(&str, u64)> {
        self.omitted.0.iter().map(|(reason, omission)| (*reason, omission.count)).collect()
    }
}

fn read(path: &Path, options: &Options) -> Result<Contents, Error> {
    let mut export = Export::open(path, options)?;
    let mut omitted = export.omitted().clone();
    let mut messages = vec![Vec::new(); export.conversations().len()];
    for (index, messages) in messages.iter_mut().enumerate() {
        export.read(index, &mut omitted, &mut |message| {
            messages.push(message);
            ControlFlow::Continue(())
        })?;
    }
    Ok(Contents { export, messages, omitted })
}

/// Returns the error for an export, after checking that it names the export and is safe to print.
fn error(path: &Path) -> String {
    let error = read(path, &Options::default()).err().expect("the export is refused").to_string();
    assert!(error.starts_with(path.to_str().unwrap()), "{error}");
    assert!(!error.contains(char::is_control) && !error.contains("xox"), "{error:?}");
    error
}

#[track_caller]
fn assert_has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part:?} is not in {text:?}");
    }
}

/// Returns Slack's `ts` for a time this many seconds after the start of the fixtures.
fn ts(seconds: u32) -> String {
    format!("{}.000100", 1_700_000_000 + seconds)
}

/// Returns a Slack message by `U1`, with further fields.
fn message(seconds: u32, text: &str, fields: Value) -> Value {
    merged(json!({ "type": "message", "ts": ts(seconds), "user": "U1", "text": text }), fields)
}

fn plain(seconds: u32, text: &str) -> Value {
    message(seconds, text, json!({}))
}

fn merged(mut object: Value, fields: Value) -> Value {
    object.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    object
}
