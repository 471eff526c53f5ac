//! Targets for the exports of Slack and Mattermost.

use std::collections::BTreeSet;
use std::fs;
use std::io::{Cursor, Write};
use std::ops::ControlFlow;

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
pub(super) const TARGETS: [Target; 3] = [
    Target::new("import/slack", slack_seeds, slack).text(JSON).allowed(4 << 20, 256),
    Target::new("import/mattermost", mattermost_seeds, mattermost).text(JSON).allowed(4 << 20, 256),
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
    vec![[USERS, CHANNELS, DAY].join("\0").into()]
}

fn mattermost_seeds() -> Vec<Vec<u8>> {
    vec![LINES.join("\n").into()]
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

fn slack(input: &[u8]) -> Verdict {
    let files =
        ["users.json", "channels.json", "a/2023-11-14.json"].into_iter().zip(input.splitn(3, |byte| *byte == 0));
    check("export.zip", &zip(files, CompressionMethod::Stored))
}

fn mattermost(input: &[u8]) -> Verdict {
    check("import.jsonl", input)
}

fn archive(input: &[u8]) -> Verdict {
    check("export.zip", input)
}

/// An error is safe to print. Otherwise, the server would accept all that is read, and no token is left.
fn check(name: &str, content: &[u8]) -> Verdict {
    let directory = tempfile::tempdir().map_err(|error| error.to_string())?;
    let path = directory.path().join(name);
    fs::write(&path, content).map_err(|error| error.to_string())?;
    let mut omitted = Omitted::default();
    let read = Export::open(&path, &Options::default()).and_then(|mut export| {
        let messages = read_all(&mut export, &mut omitted)?;
        Ok((export, messages))
    });
    let (export, messages) = match read {
        Ok(read) => read,
        Err(error) => return check_printable(&error.to_string()).and_then(|()| refused(content, &error)),
    };
    omitted.merge(export.omitted());
    omitted.0.values().flat_map(|omission| &omission.examples).try_for_each(|example| check_printable(example))?;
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
