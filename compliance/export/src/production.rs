//! Prepares a collection for production to another party: the numbers by which all parties cite an entry, and the notes
//! and tags of its messages.

use std::collections::{BTreeMap, HashMap};

use hansard_domain::ShardId;
use serde::{Deserialize, Serialize};

use crate::error::Result;
use crate::folder::Folder;
use crate::formats::quoting::note;
use crate::shard_file_name;

const MIN_DIGITS: usize = 6;
const MAX_PREFIX_LEN: usize = 40;

/// The production numbering of an export's entries.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Numbers {
    pub prefix: String,
    /// The number of the first entry.
    pub first: u64,
}

/// The auditor's note and tags on a collected message.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Remark {
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub note: String,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tags: Vec<String>,
}

/// The title of a room whose first entry is not in the export.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Title {
    /// Empty for a direct message or a group DM.
    pub name: String,
    pub is_direct: bool,
    /// Whether the room began as a group DM.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_group: bool,
    /// The room's later names, by the seq from which each applied.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub renamed: BTreeMap<u64, String>,
}

/// The production number of each entry, by room and seq.
#[derive(Default)]
pub(crate) struct EntryNumbers(HashMap<(String, u64), String>);

/// Validates a production number prefix that a user typed. It must be safe for e-mail headers and file names.
pub fn prefix(text: &str) -> Result<String, String> {
    let fits = |c: char| c.is_ascii_alphanumeric() || "-_.".contains(c);
    if text.is_empty() || text.len() > MAX_PREFIX_LEN || !text.chars().all(fits) {
        return Err(format!(
            "must consist of 1 to {MAX_PREFIX_LEN} letters, digits, hyphens, dots or underscores, for example ACME"
        ));
    }
    // A separator is needed to show where the number begins.
    Ok(if text.ends_with(|c: char| c.is_ascii_digit()) { format!("{text}-") } else { text.to_owned() })
}

impl Remark {
    /// Formats the note and the tags, each on its own line.
    pub fn to_lines(&self) -> String {
        let line = |label: &str, value: &str| match value {
            "" => String::new(),
            value => format!("\n{}", note(&format!("[{label}] {value}"))),
        };
        line("note", &self.note) + &line("tags", &self.tags.join(", "))
    }
}

impl EntryNumbers {
    /// Numbers all entries of rooms. Rooms are ordered by the time of their first entry, and each room's entries by
    /// seq.
    pub(crate) fn read(folder: Folder<'_>, shards: &[ShardId], numbers: &Numbers) -> Result<Self> {
        #[derive(Deserialize)]
        struct Line {
            room: String,
            seq: u64,
            time: String,
        }
        let mut rooms: BTreeMap<String, (String, Vec<u64>)> = BTreeMap::new();
        for shard in shards {
            for line in folder.lines(&shard_file_name(*shard))? {
                let Ok(Line { room, seq, time }) = serde_json::from_str(&line?) else { continue };
                rooms.entry(room).or_insert_with(|| (time, Vec::new())).1.push(seq);
            }
        }
        let mut rooms: Vec<(String, String, Vec<u64>)> =
            rooms.into_iter().map(|(room, (first_time, seqs))| (first_time, room, seqs)).collect();
        rooms.sort();
        let entries =
            rooms.into_iter().flat_map(|(_, room, seqs)| seqs.into_iter().map(move |seq| (room.clone(), seq)));
        let number = |number: u64| format!("{}{number:0MIN_DIGITS$}", numbers.prefix);
        Ok(Self(entries.zip(numbers.first..).map(|(entry, at)| (entry, number(at))).collect()))
    }

    /// Returns an entry's production number, if entries are numbered.
    pub(crate) fn of(&self, room: &str, seq: u64) -> Option<&str> {
        if self.0.is_empty() {
            return None;
        }
        self.0.get(&(room.to_owned(), seq)).map(String::as_str)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shard_file_path;

    #[test]
    fn entries_are_numbered_room_by_room() {
        let (folder, shards) = (tempfile::tempdir().unwrap(), [1, 2].map(|byte| ShardId::from_bytes([byte; 16])));
        let line = |room: &str, seq: u64, second: u64| {
            format!("{{\"room\":\"{room}\",\"seq\":{seq},\"time\":\"2026-03-01T10:00:0{second}.000000Z\"}}\n")
        };
        let later = line("a", 4, 3) + "{\"index\":9}\n" + &line("b", 7, 4) + &line("a", 5, 5);
        std::fs::write(shard_file_path(folder.path(), shards[0]), later).unwrap();
        std::fs::write(shard_file_path(folder.path(), shards[1]), line("c", 2, 1)).unwrap();
        let numbers = Numbers { prefix: prefix("ACME").unwrap(), first: 101 };
        let numbered = EntryNumbers::read(folder.path().into(), &shards, &numbers).unwrap();
        let found = [("c", 2), ("a", 4), ("a", 5), ("b", 7), ("b", 8)].map(|(room, seq)| numbered.of(room, seq));
        assert_eq!(found, [Some("ACME000101"), Some("ACME000102"), Some("ACME000103"), Some("ACME000104"), None]);
    }

    #[test]
    fn prefix_is_validated_and_separated_from_digits() {
        assert_eq!(prefix("CASE-2026").as_deref(), Ok("CASE-2026-"));
        for invalid in ["", "a b", "a\r\nBcc: x", "../x", &"a".repeat(41)] {
            assert!(prefix(invalid).is_err(), "{invalid:?}");
        }
    }
}
