//! Reads a whole export and counts its contents. Every command does this first, so a damaged export writes nothing.

use std::collections::{BTreeSet, HashMap};
use std::ops::ControlFlow;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use anyhow::{Result, anyhow, bail};
use data_encoding::HEXLOWER;
use hansard_command::text::printable;
use hansard_import::{
    Conversation, ConversationKind, Export, Files, Message, Omitted, Options, Restriction, Unusable, User,
};
use prost_types::Timestamp;
use serde::Serialize;

use super::input::Input;
use super::progress;

/// The reason under which the reader counts attachments whose content the export lacks.
const MISSING_FILES: &str = "missing_files";
/// The reason for messages in a directory that belongs to no conversation.
const UNLISTED_MESSAGES: &str = "unlisted_messages";
/// The reason for attachments that exceed the size limit.
const OVERSIZED_FILES: &str = "oversized_files";

/// What an export contains, not counting what is left out.
#[derive(Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Contents {
    pub public_channels: u64,
    pub private_channels: u64,
    pub direct_messages: u64,
    /// Includes the replies.
    pub messages: u64,
    pub replies: u64,
    pub edited: u64,
    pub reactions: u64,
    pub pins: u64,
    pub files: u64,
    pub file_bytes: u64,
}

/// What one user has written.
#[derive(Debug, Default)]
pub(super) struct Authorship {
    pub(super) messages: u64,
    /// For each retention cutoff, the number of messages that are older.
    pub(super) older: Vec<u64>,
}

/// A conversation that becomes a room.
pub(super) struct Activity {
    /// The conversation's position in the export.
    pub(super) index: usize,
    pub(super) conversation: Conversation,
    /// The users who have written, reacted or pinned.
    pub(super) authors: BTreeSet<String>,
    /// The time of the newest message, in microseconds UTC.
    pub(super) last_us: Option<i64>,
}

/// Decides which messages and files a cluster can accept. Both passes over the export use the same filter.
#[derive(Clone, Copy)]
pub(super) struct Filter {
    pub(super) now_us: i64,
    pub(super) max_file_bytes: u64,
}

impl Filter {
    /// Removes what cannot be imported from a message. Returns false if the whole message is left out.
    pub(super) fn admit(self, message: &mut Message, omitted: &mut Omitted) -> bool {
        if message.time_us > self.now_us {
            omitted.add("future_messages", "messages whose time is in the future", Some(&message.source_id));
            return false;
        }
        if message.files.is_empty() {
            return true;
        }
        // As for any message, the names stand in for a missing text. They remain if the files are left out.
        if message.text.is_empty() {
            message.text = message.files.iter().map(|file| file.name.as_str()).collect::<Vec<_>>().join("\n");
        }
        message.files.retain(|file| {
            if file.bytes == 0 {
                omitted.add("empty_files", "files without content", Some(&file.name));
            } else if file.bytes > self.max_file_bytes {
                omitted.add(OVERSIZED_FILES, "files that are larger than --max-file-bytes", Some(&file.name));
            }
            (1..=self.max_file_bytes).contains(&file.bytes)
        });
        true
    }
}

pub(super) struct Survey {
    pub(super) source: &'static str,
    pub(super) workspace: String,
    /// In hexadecimal.
    pub(super) sha256: String,
    pub(super) filter: Filter,
    /// Whether public channels become private rooms.
    pub(super) is_private: bool,
    pub(super) contents: Contents,
    /// The times of the oldest and the newest message, in microseconds UTC.
    pub(super) span_us: Option<(i64, i64)>,
    pub(super) rooms: Vec<Activity>,
    pub(super) users: Vec<User>,
    /// The users who have written, reacted, pinned or created a channel, by id.
    pub(super) authors: HashMap<String, Authorship>,
    pub(super) omitted: Omitted,
    pub(super) unusable: Unusable,
    pub(super) restrictions: Vec<Restriction>,
}

/// Converts the reader's error. It may quote names from the export, which must not control the terminal.
pub(super) fn read_error(error: hansard_import::Error) -> anyhow::Error {
    anyhow!("{}", printable(&error.to_string()))
}

pub(super) fn timestamp(time_us: i64) -> Timestamp {
    Timestamp { seconds: time_us.div_euclid(1_000_000), nanos: time_us.rem_euclid(1_000_000) as i32 * 1_000 }
}

/// Opens and reads an export. `cutoffs_us` are the times for [`Authorship::older`].
pub(super) async fn read(input: &Input, cutoffs_us: Vec<i64>) -> Result<(Export, Survey)> {
    if let Some(directory) = input.files.as_ref().filter(|directory| !directory.is_dir()) {
        bail!("{} is not a directory (--files); `hansard import fetch` creates it", directory.display());
    }
    let position = Arc::new((AtomicU64::new(0), AtomicU64::new(0)));
    let (input, shared) = (input.clone(), position.clone());
    let reading = tokio::task::spawn_blocking(move || -> Result<(Export, Survey), hansard_import::Error> {
        let options = Options { files_dir: input.files.clone(), workspace: input.workspace.clone() };
        let mut export = Export::open(&input.path, &options)?;
        let filter = Filter { now_us: chrono::Utc::now().timestamp_micros(), max_file_bytes: input.max_file_bytes };
        let (mut survey, mut files) = (Survey::new(&export, filter, input.private), export.files()?);
        shared.1.store(export.conversations().len() as u64, Relaxed);
        for index in 0..export.conversations().len() {
            survey.read_conversation(&mut export, &mut files, index, &cutoffs_us)?;
            shared.0.fetch_add(1, Relaxed);
        }
        survey.users = export.users();
        survey.unusable = export.unusable().clone();
        survey.unusable.add_to(&mut survey.omitted);
        Ok((export, survey))
    });
    let position = || (position.0.load(Relaxed), position.1.load(Relaxed));
    progress::show("conversations read", reading, position).await?.map_err(read_error)
}

impl Survey {
    fn new(export: &Export, filter: Filter, is_private: bool) -> Self {
        Self {
            source: export.source().name(),
            workspace: export.workspace().to_owned(),
            sha256: HEXLOWER.encode(&export.sha256()),
            filter,
            is_private,
            contents: Contents::default(),
            span_us: None,
            rooms: Vec::new(),
            users: Vec::new(),
            authors: HashMap::new(),
            omitted: export.omitted().clone(),
            unusable: Unusable::default(),
            restrictions: export.restrictions().to_vec(),
        }
    }

    /// Returns the number of attachments whose content the export lacks.
    pub(super) fn missing_files(&self) -> u64 {
        self.omitted.count(MISSING_FILES)
    }

    /// Whether every message of the export could be read, so that one which is missing was deleted.
    pub(super) fn is_complete(&self) -> bool {
        self.unusable.count() == 0 && self.omitted.count(UNLISTED_MESSAGES) == 0
    }

    fn read_conversation(
        &mut self,
        export: &mut Export,
        files: &mut Files,
        index: usize,
        cutoffs_us: &[i64],
    ) -> Result<(), hansard_import::Error> {
        let mut conversation = export.conversations()[index].clone();
        if self.is_private && conversation.kind == ConversationKind::Public {
            conversation.kind = ConversationKind::Private;
        }
        let mut room = Activity { index, conversation, authors: BTreeSet::new(), last_us: None };
        let (mut omitted, mut damaged) = (Omitted::default(), None);
        export.read(index, &mut omitted, &mut |mut message: Message| {
            if !self.filter.admit(&mut message, &mut self.omitted) {
                return ControlFlow::Continue(());
            }
            self.count(&message, &mut room, cutoffs_us);
            // Only reading a file shows whether it is intact.
            damaged = message.files.iter().find_map(|file| files.read_file(file, self.filter.max_file_bytes).err());
            if damaged.is_some() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        })?;
        if let Some(error) = damaged {
            return Err(error);
        }
        self.omitted.merge(&omitted);
        match room.conversation.kind {
            ConversationKind::Public => self.contents.public_channels += 1,
            ConversationKind::Private => self.contents.private_channels += 1,
            ConversationKind::Direct if room.last_us.is_some() => self.contents.direct_messages += 1,
            ConversationKind::Direct => {
                self.omitted.add("empty_direct_messages", "direct messages in which nothing was written", None);
                return Ok(());
            }
        }
        if room.conversation.kind == ConversationKind::Direct && !room.conversation.topic.is_empty() {
            self.omitted.add("direct_message_topics", "topics of direct messages", None);
            room.conversation.topic.clear();
        }
        room.authors.extend(room.conversation.topics.iter().filter_map(|topic| topic.author.clone()));
        for user in room.authors.iter().chain(&room.conversation.creator) {
            let unwritten = || Authorship { messages: 0, older: vec![0; cutoffs_us.len()] };
            self.authors.entry(user.clone()).or_insert_with(unwritten);
        }
        self.rooms.push(room);
        Ok(())
    }

    fn count(&mut self, message: &Message, room: &mut Activity, cutoffs_us: &[i64]) {
        let (contents, time_us) = (&mut self.contents, message.time_us);
        contents.messages += 1;
        contents.replies += u64::from(message.thread.is_some());
        contents.edited += u64::from(message.edited_us.is_some());
        contents.reactions += message.reactions.len() as u64;
        contents.pins += u64::from(message.pin.is_some());
        for file in &message.files {
            contents.files += 1;
            contents.file_bytes += file.bytes;
        }
        let (first_us, last_us) = self.span_us.unwrap_or((time_us, time_us));
        self.span_us = Some((first_us.min(time_us), last_us.max(time_us)));
        room.last_us = room.last_us.max(Some(time_us));
        let pinned_by = message.pin.as_ref().and_then(|pin| pin.user.as_ref());
        for user in message.reactions.iter().map(|reaction| &reaction.user).chain(pinned_by).chain([&message.author]) {
            if !room.authors.contains(user) {
                room.authors.insert(user.clone());
                let unwritten = || Authorship { messages: 0, older: vec![0; cutoffs_us.len()] };
                self.authors.entry(user.clone()).or_insert_with(unwritten);
            }
        }
        let author = self.authors.get_mut(&message.author).expect("the author was added above");
        author.messages += 1;
        for (older, cutoff_us) in author.older.iter_mut().zip(cutoffs_us) {
            *older += u64::from(time_us < *cutoff_us);
        }
    }
}
