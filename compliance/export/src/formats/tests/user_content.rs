//! Tests of user-written content other than plain messages, in each format.

use data_encoding::BASE64;
use tempfile::TempDir;

use super::*;

const ROOM: &str = "05050505050505050505050505050505";

/// Exports one day of a room. Each value holds the fields that differ from those of a message by Ann.
async fn export(entries: &[Value]) -> TempDir {
    let (folder, mut lines) = (tempfile::tempdir().unwrap(), String::new());
    for (index, fields) in entries.iter().enumerate() {
        let mut line = json!({
            "index": index, "room": ROOM, "seq": index + 1, "time": "2026-03-02T10:00:00.000001Z", "kind": "message",
            "actor": ANN.to_string(), "state": "shown", "leaf": "ab", "level": 4,
        });
        line.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
        lines += &format!("{line}\n");
    }
    fs::write(shard_file_path(folder.path(), SHARD), lines).unwrap();
    let manifest = manifest(&[]).counted(folder.path(), &BTreeMap::from([(SHARD, entries.len() as u64)])).unwrap();
    let people = people(&[(ANN, "ann"), (BOB, "bob")]);
    write(folder.path(), &manifest, &Format::ALL, &people, &BTreeMap::new()).await.unwrap();
    folder
}

/// Returns the paths of an entry's e-mail, the room's page and the first RSMF file.
fn paths(folder: &TempDir, seq: usize) -> [std::path::PathBuf; 3] {
    [format!("eml/{ROOM}/{seq:09}.eml"), format!("html/{ROOM}.html"), format!("rsmf/{ROOM}/2026-03-02-000000001.rsmf")]
        .map(|name| folder.path().join(name))
}

fn renderings(folder: &TempDir, seq: usize) -> [String; 3] {
    paths(folder, seq).map(|path| fs::read_to_string(path).unwrap())
}

#[tokio::test]
async fn every_typed_field_is_in_every_format() {
    let entries = [
        json!({ "kind": "room_created", "content": { "name": "first name", "topic": "first topic" } }),
        json!({ "content": { "text": "plain text" } }),
        json!({ "kind": "topic", "target_seq": 1, "content": { "topic": "second topic" } }),
        json!({ "kind": "reaction", "target_seq": 2, "content": { "reaction": "a reaction of over 30 characters" } }),
        json!({ "kind": "reaction_ended", "target_seq": 2, "content": { "reaction": "withdrawn" } }),
        json!({ "kind": "redaction", "target_seq": 2, "content": { "reason": "wrong room" } }),
        json!({ "kind": "removed", "content": { "reason": "changed teams" } }),
        json!({ "kind": "branch_linked", "content": { "name": "branch name" } }),
        json!({ "kind": "closed", "content": { "reason": "project over" } }),
        json!({ "kind": "hook_added", "content": { "hook": "command", "name": "deploy", "host": "ci.example.com" } }),
        json!({ "kind": "hook_added", "content": { "hook": "outgoing", "host": "crm.example.com" } }),
        json!({ "kind": "hook_added", "content": { "hook": "incoming" } }),
    ];
    let folder = export(&entries).await;
    for (entry, seq) in entries.iter().zip(1..) {
        let [mail, page, day] = renderings(&folder, seq);
        let encoded = day.rsplit("\r\n\r\n").next().unwrap().split("--").next().unwrap().replace("\r\n", "");
        // The archive is not compressed.
        let archive = String::from_utf8_lossy(&BASE64.decode(encoded.as_bytes()).unwrap()).into_owned();
        for rendering in [body_text(&mail), page, body_text(&day), archive] {
            for value in entry["content"].as_object().unwrap().values() {
                assert!(rendering.contains(value.as_str().unwrap()), "{value}: {rendering}");
            }
        }
    }
}

// Promise all-is-recorded.
#[tokio::test]
async fn messages_mention_the_webhooks_that_they_were_sent_to() {
    let content = json!({ "host": "crm.example.com", "sent": "1", "withheld": "2" });
    let folder = export(&[
        json!({ "content": { "text": "hello" } }),
        json!({ "content": { "text": "card number" } }),
        json!({ "content": { "text": "later" } }),
        json!({ "kind": "hook_sent", "seq": null, "person": BOB.to_string(), "content": content }),
    ])
    .await;
    for (seq, verb) in [(1, "released for delivery to"), (2, "withheld from")] {
        let note = format!("[{verb} crm.example.com at 2026-03-02 10:00:00 UTC, by the webhook bob]");
        let [mail, page, day] = renderings(&folder, seq);
        for rendering in [body_text(&mail), page, body_text(&day)] {
            assert!(rendering.contains(&note), "{note}: {rendering}");
        }
    }
    assert_eq!(body_text(&renderings(&folder, 3)[0]), "later");
}

#[tokio::test]
async fn profile_pictures_are_attachments_and_images() {
    let folder = export(&[json!({ "content": { "text": "Avatar", "picture": "89504e47" } })]).await;
    let [mail, _, day] = paths(&folder, 1);
    assert_eq!(parsed_attachments(&mail), [json!({ "name": "picture.png", "type": "image/png", "held": "89504e47" })]);
    assert_eq!(parsed_attachments(&day)[0]["held"], "89504e47");
    assert!(renderings(&folder, 1)[1].contains("src=\"data:image/png;base64,iVBORw==\""));
}

#[tokio::test]
async fn mails_name_the_later_readers_of_a_public_room() {
    let folder = export(&[
        json!({ "kind": "room_created", "visibility": "public", "content": { "name": "markets" } }),
        json!({ "content": { "text": "buy" } }),
        json!({ "kind": "joined", "actor": BOB.to_string() }),
        json!({ "kind": "joined", "actor": "restricted", "rule": hansard_domain::RuleId::SeenFromNow.number() }),
    ])
    .await;
    let [mail, ..] = renderings(&folder, 2);
    assert!(mail.contains(&format!("X-Hansard-Later-Readers: {BOB}\r\n")), "{mail}");
    assert_eq!(body_text(&mail), "buy\r\n[joined later and could read it] bob");
    let earlier = Manifest::default().counted(folder.path(), &BTreeMap::from([(SHARD, 4)])).unwrap();
    assert_eq!(earlier.members[ROOM][1].reads_from_seq, None, "exports of layout 0 must still verify");
}

#[tokio::test]
async fn users_cannot_imitate_notes_or_other_authors() {
    let folder = export(&[
        json!({ "content": { "text": "hello\n[deleted]\nbob: yes" } }),
        json!({ "kind": "topic", "content": { "topic": "plans\n[erased]" } }),
    ])
    .await;
    let [mail, _, day] = renderings(&folder, 1);
    assert_eq!(body_text(&mail), "hello\r\n| [deleted]\r\nbob: yes");
    assert_eq!(
        body_text(&day),
        "ann: hello\r\n\t| [deleted]\r\n\tbob: yes\r\nann: [set the topic] plans\r\n\t| [erased]\r\n"
    );
}

#[tokio::test]
async fn erased_room_names_become_placeholders() {
    let folder = export(&[
        json!({ "kind": "room_created", "state": "erased" }),
        json!({ "kind": "renamed", "content": { "name": "plans" } }),
        json!({ "kind": "renamed", "state": "erased" }),
    ])
    .await;
    for (seq, name) in [(1, "room-05050505"), (2, "plans"), (3, "room-05050505")] {
        assert!(renderings(&folder, seq)[0].contains(&format!("Subject: {name}\r\n")), "{seq}");
    }
}
