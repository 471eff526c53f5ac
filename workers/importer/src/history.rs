//! Compares a conversation with the messages that earlier imports have added to a room.

use std::collections::{HashMap, HashSet};
use std::ops::RangeInclusive;

use aws_lc_rs::digest;
use bytes::Bytes;
use hansard_client::v1::{ImportItem, ImportItemKind, ImportedMessage};
use hansard_client::{Client, ClientError, pages};
use hansard_import::File;

use super::retry::if_supported;

/// A room's imported messages.
#[derive(Default)]
pub(super) struct History {
    pub(super) room: String,
    /// By id in the export. A message's first entry may be followed by the replies with its missing files.
    by_source: HashMap<String, Vec<ImportedMessage>>,
    /// The ids of the messages that were deleted or erased.
    removed: HashSet<Bytes>,
    /// The ids in the export that the conversation has had so far.
    seen: HashSet<String>,
}

impl History {
    pub(super) async fn fetch(client: &Client, import: u64, room: String) -> Result<Self, ClientError> {
        let messages = pages::all(async |_, token| {
            let page = if_supported(async || client.imported_messages(import, &room, token).await).await?;
            Ok(page.map_or_else(Default::default, |page| (page.messages, page.next_page_token)))
        });
        let messages = messages.await?;
        Ok(Self::new(room, messages))
    }

    fn new(room: String, messages: Vec<ImportedMessage>) -> Self {
        let mut history = Self { room, ..Self::default() };
        for message in messages {
            history.removed.extend(message.removed.then(|| message.id.clone()));
            if !message.source_id.is_empty() {
                history.by_source.entry(message.source_id.clone()).or_default().push(message);
            }
        }
        history
    }

    /// Notes that the conversation has this message. Returns its author in the room, if the room shows it.
    pub(super) fn note(&mut self, item: &ImportItem) -> Option<&str> {
        let stored = self.by_source.get(&item.source_id)?;
        self.seen.insert(item.source_id.clone());
        stored.iter().find(|it| it.id == item.id && !it.removed).map(|message| message.author.as_str())
    }

    /// Whether an item is a message that was deleted or erased, or a reaction to one or its pin.
    pub(super) fn is_removed(&self, item: &ImportItem) -> bool {
        self.removed.contains(if item.kind() == ImportItemKind::Message { &item.id } else { &item.target })
    }

    /// Returns the number of files that the room shows for a message.
    pub(super) fn file_count(&self, item: &ImportItem) -> usize {
        let stored = self.by_source.get(&item.source_id).into_iter().flatten();
        stored.filter(|it| !it.removed).map(|it| it.file_bytes.len()).sum()
    }

    /// Returns those of a message's files that the room lacks, although it shows the message. Files are identified by
    /// their sizes, so if one of several files of the same size is missing, all of them are returned.
    pub(super) fn missing_files(&self, item: &ImportItem, files: &[File]) -> Vec<File> {
        let stored = self.by_source.get(&item.source_id).map_or(&[][..], Vec::as_slice);
        if !stored.iter().any(|it| it.id == item.id && !it.removed) {
            return Vec::new();
        }
        let is_missing = |file: &&File| {
            let present = stored.iter().flat_map(|it| &it.file_bytes).filter(|bytes| **bytes == file.bytes);
            present.count() < files.iter().filter(|other| other.bytes == file.bytes).count()
        };
        files.iter().filter(is_missing).cloned().collect()
    }

    /// Returns the items that delete the shown messages of a period which the conversation no longer has.
    pub(super) fn deletions(&self, period_us: &RangeInclusive<i64>) -> Vec<ImportItem> {
        self.select(ImportItemKind::Deletion, |it| {
            !self.seen.contains(&it.source_id) && period_us.contains(&it.time_us)
        })
    }

    /// Returns the items that take the conversation's messages out of this room, apart from those in `kept`.
    pub(super) fn moves(&self, kept: &HashSet<String>) -> Vec<ImportItem> {
        self.select(ImportItemKind::Moved, |it| self.seen.contains(&it.source_id) && !kept.contains(&it.source_id))
    }

    fn select(&self, kind: ImportItemKind, is_wanted: impl Fn(&ImportedMessage) -> bool) -> Vec<ImportItem> {
        let mut wanted: Vec<_> = self.by_source.values().flatten().filter(|it| !it.removed && is_wanted(it)).collect();
        wanted.sort_by_key(|message| (message.time_us, &message.id));
        wanted.into_iter().map(|it| ImportItem { id: it.id.clone(), kind: kind.into(), ..Default::default() }).collect()
    }
}

/// Returns the item that adds files to a message. Its id is the same in every run.
pub(super) fn files_item(message: &ImportItem, files: &[File]) -> ImportItem {
    let mut hash = digest::Context::new(&digest::SHA256);
    hash.update(&message.id);
    files.iter().for_each(|file| hash.update(&file.bytes.to_be_bytes()));
    ImportItem {
        id: Bytes::copy_from_slice(&hash.finish().as_ref()[..16]),
        kind: ImportItemKind::Files.into(),
        target: message.id.clone(),
        text: String::new(),
        edited_us: 0,
        also_in_room: false,
        ..message.clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn stored(id: u8, source_id: &str, file_bytes: &[u64], removed: bool) -> ImportedMessage {
        let (source_id, file_bytes) = (source_id.to_owned(), file_bytes.to_vec());
        ImportedMessage {
            id: vec![id].into(),
            source_id,
            time_us: id.into(),
            removed,
            file_bytes,
            author: "ann".into(),
        }
    }

    fn item(id: u8, source_id: &str) -> ImportItem {
        let kind = ImportItemKind::Message.into();
        ImportItem { id: vec![id].into(), source_id: source_id.into(), kind, ..ImportItem::default() }
    }

    #[test]
    fn only_unseen_messages_of_the_period_are_deleted() {
        let messages = [(1, "a", false), (2, "b", false), (3, "c", false), (4, "d", true), (5, "b", false)];
        let mut history =
            History::new(String::new(), messages.map(|(id, it, removed)| stored(id, it, &[], removed)).into());
        assert_eq!(history.note(&item(2, "b")), Some("ann"));
        let ids = |items: Vec<ImportItem>| items.iter().map(|item| item.id[0]).collect::<Vec<_>>();
        assert_eq!(ids(history.deletions(&(2..=9))), [3]);
        assert_eq!(ids(history.moves(&HashSet::new())), [2, 5]);
        assert!(history.moves(&HashSet::from(["b".to_owned()])).is_empty());
    }

    #[test]
    fn files_are_missing_unless_the_message_or_a_reply_has_them() {
        let history = History::new(
            String::new(),
            vec![stored(1, "a", &[5, 7], false), stored(2, "a", &[6], true), stored(3, "b", &[], true)],
        );
        let files = [5, 6, 7, 7, 8].map(|bytes| File { name: String::new(), bytes, location: String::new() });
        let missing = history.missing_files(&item(1, "a"), &files);
        assert_eq!(missing.iter().map(|file| file.bytes).collect::<Vec<_>>(), [7, 7, 8]);
        assert!(history.missing_files(&item(3, "b"), &files).is_empty(), "a deleted message gets no files");
    }
}
