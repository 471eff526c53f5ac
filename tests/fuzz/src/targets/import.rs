//! Targets for the exports of Slack and Mattermost.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::{Cursor, Write};
use std::ops::ControlFlow;
use std::path::{Component, Path};

use hansard_import::{Conversation, Error, Export, Message, Omitted, Options};
use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, ZipWriter};

use crate::property::{refused, require};
use crate::target::{Handled, Target, Verdict};

const JSON: &[&str] = &[
    "null",
    "[]",
    "{}",
    "\"",
    "\\ud83d",
    "\\u001b",
    "\\u200b",
    "\\n",
    "../",
    "/",
    "?t=xoxe-1",
    "xoxe-",
    "<@U1>",
    "```",
    "é",
    "-1",
    "99999999999999999999",
    "::skin-tone-2",
    " ",
];

// The base covers the table of emoji and the buffers. A JSON object takes hundreds of bytes.
pub(super) const TARGETS: [Target; 5] = [
    Target::new("import/slack", slack_seeds, slack).text(JSON).allowed(4 << 20, 256),
    Target::new("import/mattermost", mattermost_seeds, mattermost).text(JSON).allowed(4 << 20, 256),
    Target::new("import/files", file_seeds, files).text(JSON).allowed(4 << 20, 256),
    Target::new("import/directory", slack_seeds, directory).text(JSON).allowed(4 << 20, 256),
    Target::new("import/archive", archive_seeds, archive).allowed(4 << 20, 256),
];

const USERS: &str = r#"[{"id":"U1","team_id":"T1","real_name":"Mia Roth","profile":{"email":"mia@example.com"}}]"#;
const CHANNELS: &str = r#"[{"id":"C1","name":"a","members":["U1"],"topic":{"value":"See <#C1> for the plan"}}]"#;
const DAY: &str = r#"[{"ts":"1700000000.000100","user":"U1","text":"*A* <https://a.example/b?t=xoxe-1|c> <@U1>",
    "reactions":[{"name":"+1::skin-tone-2","users":["U2"]}],"files":[{"id":"F1","name":"d.txt"},{"id":"F2"}]},
    {"ts":"1700000001.000100","thread_ts":"1700000000.000100","bot_id":"B1","username":"Builds",
    "attachments":[{"title":"The build has failed"}]},
    {"subtype":"message_changed","ts":"1700000002.000100","original_ts":"1700000000.000100","text":"Later text"},
    {"subtype":"message_deleted","deleted_ts":"1700000003.000100"}]"#;
/// Pins, edits, blocks and the forms of old exports.
const RARE_CHANNELS: &str = r#"[{"id":"C1","name":"a","created":"1600000000","creator":"U1","is_archived":true,
    "purpose":{"value":"b","creator":"U2","last_set":1},"pins":[{"id":"1700000000.1","user":"U1","created":2}]}]"#;
const RARE_DAY: &str = r#"[{"ts":"1700000000.1","user":"U3","user_profile":{"display_name":"c"},"edited":{"ts":"2"},
    "blocks":[{"type":"section","text":{"type":"mrkdwn","text":"d"}}],"pinned_to":["C1"],"pinned_info":{"user":"U1"}},
    {"ts":"1700000001","subtype":"file_comment","comment":{"user":"U1","comment":"e"},
    "file":{"id":"F1","title":"f","size":3,"url_private":"https://files.slack.com/f?t=xoxe-1"}},
    {"ts":"1700000002","subtype":"message_changed","message":{"ts":"1700000000.1","user":"U3","text":"g"}},
    {"ts":"1700000003","user":"U1","files":[{"mode":"external","external_url":"https://a.example"},null]},
    {"ts":"1700000004","subtype":"tombstone"}]"#;
const RARE_LINES: [&str; 6] = [
    r#"{"type":"team","team":{"name":"t","display_name":"T","allow_open_invite":true}}"#,
    r#"{"type":"bot","bot":{"username":"builds","display_name":"Builds","delete_at":1}}"#,
    r#"{"type":"emoji","emoji":{"name":"party"}}"#,
    r#"{"type":"role"}"#,
    r#"{"type":"direct_channel","direct_channel":{"participants":[{"username":"mia"},{"username":"tom"}]}}"#,
    concat!(
        r#"{"type":"post","post":{"team":"t","channel":"a","user":"builds","create_at":1700000002000,"edit_at":1,"#,
        r#""is_pinned":true,"flagged_by":["mia"],"props":{"override_username":"b","attachments":[{"text":"c"}]}}}"#
    ),
];
const LINES: [&str; 5] = [
    r#"{"type":"version","version":1}"#,
    r#"{"type":"channel","channel":{"team":"t","name":"a","display_name":"All of us","type":"O","header":"Plans"}}"#,
    r#"{"type":"user","user":{"username":"mia","first_name":"Mia","teams":[{"name":"t","channels":[{"name":"a"}]}]}}"#,
    concat!(
        r#"{"type":"post","post":{"team":"t","channel":"a","user":"mia","message":"**A** b","create_at":1700000000,"#,
        r#""attachments":[{"path":"c/d.txt"}],"replies":[{"user":"tom","message":"Yes","create_at":1700000000}]}}"#
    ),
    concat!(
        r#"{"type":"direct_post","direct_post":{"channel_members":["mia","tom"],"user":"tom","message":"Hello there","#,
        r#""create_at":1700000001000,"reactions":[{"user":"mia","emoji_name":"wave"}]}}"#
    ),
];

/// A Slack input is the users, the channels and one day, separated by zero bytes.
fn slack_seeds() -> Vec<Vec<u8>> {
    [[USERS, CHANNELS, DAY], [USERS, RARE_CHANNELS, RARE_DAY]].map(|files| files.join("\0").into()).to_vec()
}

fn mattermost_seeds() -> Vec<Vec<u8>> {
    vec![LINES.join("\n").into(), [&LINES[..], &RARE_LINES].concat().join("\n").into()]
}

/// An input is the alternating names and contents of an archive's files, separated by zero bytes.
fn file_seeds() -> Vec<Vec<u8>> {
    let grid = [
        ["org_users.json", USERS],
        ["dms.json", r#"[{"id":"D1","members":["U1","U2"]}]"#],
        ["D1/2023-11-14.json", r#"[{"ts":"1700000000.1","user":"U2","text":"a"}]"#],
        ["teams/t/groups.json", CHANNELS],
        ["teams/t/a/2023-11-14.json", DAY],
        ["__uploads/F1/d.txt", "content"],
    ];
    let lines = LINES.join("\n");
    let mattermost = [["export/import.jsonl", &lines], ["export/data/c/d.txt", "content"]];
    vec![grid.concat().join("\0").into(), mattermost.concat().join("\0").into()]
}

fn archive_seeds() -> Vec<Vec<u8>> {
    let files = [("channels.json", CHANNELS), ("a/2023-11-14.json", DAY), ("__uploads/F1/d.txt", "content")];
    let files = files.map(|(name, content)| (name, content.as_bytes()));
    [CompressionMethod::Stored, CompressionMethod::Deflated].map(|method| zip(files, method)).to_vec()
}

fn zip<'a>(files: impl IntoIterator<Item = (&'a str, &'a [u8])>, method: CompressionMethod) -> Vec<u8> {
    let mut writer = ZipWriter::new(Cursor::new(Vec::new()));
    for (name, content) in files {
        writer.start_file(name, SimpleFileOptions::default().compression_method(method)).expect("the name is new");
        writer.write_all(content).expect("memory is writable");
    }
    writer.finish().expect("memory is writable").into_inner()
}

fn slack_files(input: &[u8]) -> impl Iterator<Item = (&str, &[u8])> {
    ["users.json", "channels.json", "a/2023-11-14.json"].into_iter().zip(input.splitn(3, |byte| *byte == 0))
}

fn slack(input: &[u8]) -> Verdict {
    check("export.zip", &zip(slack_files(input), CompressionMethod::Stored))
}

/// The archive is written here, so that its checksums and offsets are valid for any names.
fn files(input: &[u8]) -> Verdict {
    let parts: Vec<_> = input.split(|byte| *byte == 0).collect();
    let files: BTreeMap<_, _> =
        parts.as_chunks().0.iter().filter_map(|[name, content]| Some((str::from_utf8(name).ok()?, *content))).collect();
    if files.keys().any(|name| name.len() > usize::from(u16::MAX)) {
        return Ok(Handled::Refused);
    }
    check("export.zip", &zip(files, CompressionMethod::Stored))
}

fn directory(input: &[u8]) -> Verdict {
    let directory = tempfile::tempdir().expect("a directory");
    fs::create_dir(directory.path().join("a")).expect("a directory");
    for (name, content) in slack_files(input) {
        fs::write(directory.path().join(name), content).expect("a file");
    }
    check_export(directory.path(), input)
}

fn mattermost(input: &[u8]) -> Verdict {
    check("import.jsonl", input)
}

fn archive(input: &[u8]) -> Verdict {
    check("export.zip", input)
}

fn check(name: &str, content: &[u8]) -> Verdict {
    let directory = tempfile::tempdir().map_err(|error| error.to_string())?;
    let path = directory.path().join(name);
    fs::write(&path, content).map_err(|error| error.to_string())?;
    check_export(&path, content)
}

/// An error is safe to print. Otherwise, the server would accept all that is read, and no token is left.
fn check_export(path: &Path, content: &[u8]) -> Verdict {
    let mut omitted = Omitted::default();
    let read = Export::open(path, &Options::default()).and_then(|mut export| {
        let messages = read_all(&mut export, &mut omitted)?;
        let mut downloads = Vec::new();
        export.downloads(&mut |download| downloads.push(download.path))?;
        Ok((export, messages, downloads))
    });
    let (export, messages, downloads) = match read {
        Ok(read) => read,
        Err(error) => return check_printable(&error.to_string()).and_then(|()| refused(content, &error)),
    };
    for path in downloads {
        let is_inside = path.components().all(|part| matches!(part, Component::Normal(_)));
        require(is_inside, || format!("{path:?} is outside the directory for downloads"))?;
    }
    omitted.merge(export.omitted());
    omitted.0.values().flat_map(|omission| &omission.examples).try_for_each(|example| check_printable(example))?;
    for records in &export.unusable().0 {
        records.places.iter().chain([&records.reason]).try_for_each(|text| check_printable(text))?;
    }
    let users = export.users();
    #[cfg(feature = "server")]
    check_fields(&users, export.conversations(), &messages)?;
    for user in &users {
        check_printable(&format!("{} {}", user.id, user.name))?;
    }
    for (conversation, messages) in export.conversations().iter().zip(&messages) {
        check_conversation(conversation, messages)?;
        let reactors = messages.iter().flat_map(|message| &message.reactions).map(|reaction| &reaction.user);
        for id in messages.iter().map(|message| &message.author).chain(reactors).chain(&conversation.members) {
            require(users.iter().any(|user| user.id == *id), || format!("{id:?} is not a user"))?;
        }
    }
    Ok(Handled::Accepted)
}

fn read_all(export: &mut Export, omitted: &mut Omitted) -> Result<Vec<Vec<Message>>, Error> {
    let mut conversations = vec![Vec::new(); export.conversations().len()];
    for (index, messages) in conversations.iter_mut().enumerate() {
        export.read(index, omitted, &mut |message| {
            messages.push(message);
            ControlFlow::Continue(())
        })?;
        for file in messages.iter().flat_map(|message| &message.files) {
            export.files()?.read_file(file, 1 << 20)?;
        }
    }
    Ok(conversations)
}

/// Applies the server's own validation.
#[cfg(feature = "server")]
fn check_fields(
    users: &[hansard_import::User],
    conversations: &[Conversation],
    messages: &[Vec<Message>],
) -> Result<(), String> {
    use hansard_domain::limits::{MAX_FILES, MAX_REACTION_KINDS};
    use hansard_proto::fields;

    for user in users {
        require(fields::name(&user.name).is_ok(), || format!("a user is named {:?}", user.name))?;
    }
    for conversation in conversations {
        let is_valid = fields::name(&conversation.name).is_ok() && fields::topic(&conversation.topic).is_ok();
        require(is_valid, || format!("{conversation:?} is invalid"))?;
    }
    for message in messages.iter().flatten() {
        let is_valid = (fields::text(&message.text).is_ok() || (message.text.is_empty() && !message.files.is_empty()))
            && message.files.len() <= MAX_FILES
            && message.reactions.iter().all(|reaction| fields::reaction(&reaction.emoji).is_ok())
            && message.reactions.iter().map(|each| &each.emoji).collect::<BTreeSet<_>>().len() <= MAX_REACTION_KINDS;
        require(is_valid, || format!("{message:?} is invalid"))?;
    }
    Ok(())
}

fn check_conversation(conversation: &Conversation, messages: &[Message]) -> Result<(), String> {
    check_printable(&format!("{} {}", conversation.name, conversation.topic))?;
    let mut ids = BTreeSet::new();
    for message in messages {
        require(message.thread.is_none_or(|root| root < message.id), || format!("{message:?} precedes its thread"))?;
        check_printable(&message.text.replace(['\n', '\t'], " "))?;
        let mut items = message
            .reactions
            .iter()
            .map(|reaction| reaction.id)
            .chain([message.id])
            .chain(message.pin.as_ref().map(|pin| pin.id));
        require(items.all(|id| ids.insert(id)), || format!("{message:?} repeats an id"))?;
    }
    Ok(())
}

fn check_printable(text: &str) -> Result<(), String> {
    require(!text.contains(char::is_control) && !text.contains("xoxe-"), || format!("{text:?} is not safe to print"))
}
