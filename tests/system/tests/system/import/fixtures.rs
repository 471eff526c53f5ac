//! Writes exports, and imports them with two operators.

use std::path::{Path, PathBuf};
use std::process::Command;

use hansard_client::v1::{Event, Room, RoomFilter};
use hansard_client::{Client, ClientError};
use serde_json::{Value, json};

use crate::audit::as_second_operator;
use crate::harness::Cluster;
use crate::people::{http, scim_token};

/// The time of the first message in the tests' exports, in seconds: 13 September 2020.
pub const START_S: i64 = 1_600_000_000;
/// The arguments of the smallest cluster.
pub const SMALL_CLUSTER: [&str; 7] = ["--nodes", "1", "--routers", "1", "--shards", "2", "--no-search"];

/// Creates an account with the address NAME@example.com for each name. Tokens with the subject NAME sign in to it.
/// Returns the accounts' ids.
pub fn create_accounts(cluster: &Cluster, names: &[&str]) -> Vec<String> {
    let directory = scim_token(cluster);
    let ids = names.iter().map(|name| {
        let emails = json!([{"value": format!("{name}@example.com"), "primary": true}]);
        let user = json!({"userName": name, "externalId": name, "displayName": name, "emails": emails});
        let (status, created) = http(cluster, "POST", "/scim/v2/Users", &directory, &user);
        assert_eq!(status, 201, "{created}");
        created["id"].as_str().unwrap().to_owned()
    });
    let ids = ids.collect();
    cluster.wait_applied();
    ids
}

/// An unpacked export in a temporary directory.
pub struct ExportDir(tempfile::TempDir);

impl ExportDir {
    pub fn empty() -> Self {
        Self(tempfile::tempdir().unwrap())
    }

    /// Creates a Slack export without messages. Its users are UANN, UBOB and UCARL, with addresses such as
    /// ann@example.com. Ann has created the public channel `ops`, and all three are members.
    pub fn slack() -> Self {
        let export = Self::empty();
        let users = ["ann", "bob", "carl"].map(|name| {
            let profile = json!({"real_name": format!("{name} of Slack"), "email": format!("{name}@Example.com")});
            json!({"id": format!("U{}", name.to_uppercase()), "team_id": "T1", "name": name, "profile": profile})
        });
        export.write_json("users.json", &json!(users));
        let members = ["UANN", "UBOB", "UCARL"];
        let ops = json!({"id": "C1", "name": "ops", "created": START_S, "creator": "UANN", "members": members});
        export.write_json("channels.json", &json!([ops]));
        export
    }

    /// Returns the export's directory.
    pub fn path(&self) -> String {
        self.beside("export")
    }

    /// Returns a path outside the export, which is removed with it.
    pub fn beside(&self, name: &str) -> String {
        self.0.path().join(name).to_str().unwrap().to_owned()
    }

    pub fn write(&self, name: &str, content: &[u8]) {
        let path = Path::new(&self.path()).join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, content).unwrap();
    }

    pub fn write_json(&self, name: &str, value: &Value) {
        self.write(name, value.to_string().as_bytes());
    }

    /// Packs the export as it is now, and returns the archive's path.
    pub fn zip(&self, name: &str) -> String {
        let archive = self.beside(name);
        let entries: Vec<PathBuf> =
            std::fs::read_dir(self.path()).unwrap().map(|entry| entry.unwrap().path()).collect();
        let status = Command::new("python3").args(["-m", "zipfile", "-c", &archive]).args(entries).status().unwrap();
        assert!(status.success());
        archive
    }
}

/// Returns the Slack `ts` of the time `offset_s` after [`START_S`].
pub fn ts(offset_s: i64) -> String {
    format!("{}.000100", START_S + offset_s)
}

/// Returns a Slack message. Write an array of them to a file such as `ops/2020-09-13.json`.
pub fn slack_message(user: &str, offset_s: i64, text: &str) -> Value {
    json!({"type": "message", "user": user, "ts": ts(offset_s), "text": text})
}

/// Runs `hansard import` as the operator Alice, and parses its JSON output.
pub fn import_json(cluster: &Cluster, args: &[&str]) -> Value {
    let output = cluster.run("alice", 0, &[&["import"], args, &["--output", "json"]].concat());
    serde_json::from_str(&output).unwrap_or_else(|error| panic!("{error}: {output}"))
}

/// Requests an import as Alice, approves it as the second operator, and returns its number. `args` is the export's path
/// and any options.
pub fn request_and_approve(cluster: &Cluster, args: &[&str]) -> String {
    let number = import_json(cluster, &[&["request"], args].concat())["number"].as_str().unwrap().to_owned();
    let approved = as_second_operator(cluster, &["operator", "approve", &number]);
    assert!(approved.status.success(), "{}", String::from_utf8_lossy(&approved.stderr));
    number
}

/// Requests, approves and runs an import, and returns its report.
pub fn import(cluster: &Cluster, args: &[&str]) -> Value {
    request_and_approve(cluster, args);
    import_json(cluster, args)
}

/// Returns the rooms of which a user is a member.
pub async fn joined_rooms(user: &Client) -> Vec<Room> {
    user.list_rooms(RoomFilter::Joined, 1_000, "").await.unwrap().rooms
}

/// Returns the user's only room with this name.
pub async fn room_named(user: &Client, name: &str) -> Room {
    let mut rooms = joined_rooms(user).await;
    rooms.retain(|room| room.name == name);
    assert_eq!(rooms.len(), 1, "{name}: {rooms:?}");
    rooms.remove(0)
}

/// Returns a room's messages and replies, oldest first.
pub async fn messages(user: &Client, room: &str) -> Vec<Event> {
    let (mut all, mut after_seq) = (Vec::new(), 0);
    loop {
        let page = user.history(room, after_seq, 0, 1_000).await.unwrap();
        all.extend(page.events.into_iter().filter(|event| event.kind == "message"));
        if page.to_seq >= page.head_seq {
            return all;
        }
        after_seq = page.to_seq;
    }
}

/// Returns the texts that a user can read in a room. There are none if the user may not open it.
pub async fn readable(user: &Client, room: &str) -> Vec<String> {
    if matches!(user.history(room, 0, 0, 1).await, Err(ClientError::Refused(_))) {
        return Vec::new();
    }
    messages(user, room).await.into_iter().map(|message| message.text).filter(|text| !text.is_empty()).collect()
}

/// Returns some text fields of each object in a JSON array.
pub fn listed<'a, const N: usize>(array: &'a Value, fields: [&str; N]) -> Vec<[&'a str; N]> {
    array.as_array().unwrap().iter().map(|item| fields.map(|field| item[field].as_str().unwrap())).collect()
}

pub fn texts(messages: &[Event]) -> Vec<&str> {
    messages.iter().map(|message| message.text.as_str()).collect()
}

/// Asserts that a command fails with this exit code, and returns its standard output and standard error.
pub fn failure(command: &mut Command, code: i32) -> String {
    let (actual, text) = crate::backup::run(command).expect_err("the command fails");
    assert_eq!(actual, code, "{text}");
    text
}
