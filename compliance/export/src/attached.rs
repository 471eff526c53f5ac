//! The attachments of an export's messages, stored as `files/ROOM/SEQ-N`, where N is the file's position in its
//! message.

use std::collections::BTreeMap;
use std::path::Path;

use data_encoding::HEXLOWER;
use hansard_domain::{File, FileState, FileStates, ShardId, file};
use serde::Deserialize;

use crate::error::Result;
use crate::folder::Folder;
use crate::{lines_of, sums};

/// Where they are in the export's folder.
pub const FOLDER: &str = "files";

/// Of a shard's messages, by index: which of their files lie in the folder. Those are clean, and all others count as waiting.
pub type Present = BTreeMap<u64, FileStates>;

/// What matters here of a line that speaks of files; others have no such content.
#[derive(Deserialize)]
pub struct Message {
    pub index: u64,
    pub room: String,
    pub seq: u64,
    content: MessageFiles,
}

#[derive(Deserialize)]
struct MessageFiles {
    files: String,
}

impl Message {
    /// Its files, each with its place in it, from 1 on.
    pub fn files(&self) -> impl Iterator<Item = (File, usize)> {
        file::files(&self.content.files).unwrap_or_default().into_iter().zip(1..)
    }

    /// Notes that the file at this place lies in the folder.
    pub fn note(&self, place: usize, present: &mut Present) {
        let files = present.entry(self.index).or_default();
        *files = files.with(place, FileState::Clean);
    }
}

/// Which files of a shard's messages lie in an export's folder; and which of them are not what their messages came with.
pub fn there(folder: &Path, shard: ShardId) -> Result<(Present, Vec<String>)> {
    let (mut present, mut wrong) = (Present::new(), Vec::new());
    for message in messages(folder.into(), shard)? {
        let message = message?;
        let Message { room, seq, .. } = &message;
        for (file, place) in message.files() {
            let name = place_of(room, *seq, place, &file.name);
            if !folder.join(&name).is_file() {
                continue;
            }
            if sums::hash(folder, &name)? != HEXLOWER.encode(&file.sha256) {
                wrong.push(format!("{name} does not match the attachment of message {seq} in room {room}"));
            }
            message.note(place, &mut present);
        }
    }
    Ok((present, wrong))
}

/// The messages of a shard's lines that came with files.
pub fn messages(folder: Folder<'_>, shard: ShardId) -> Result<impl Iterator<Item = Result<Message>> + use<>> {
    let message = |line: Result<String>| line.map(|line| serde_json::from_str::<Message>(&line).ok()).transpose();
    Ok(folder.lines(&lines_of(shard))?.filter_map(message))
}

/// Where a file lies in the export's folder. Of the name that somebody has chosen this has no more than the ending, by which programs for it are
/// found.
pub fn place_of(room: &str, seq: u64, place: usize, name: &str) -> String {
    let ending = name.rsplit_once('.').map_or("", |(_, ending)| ending);
    let plain = (1..=8).contains(&ending.len()) && ending.bytes().all(|byte| byte.is_ascii_alphanumeric());
    let ending = if plain { format!(".{}", ending.to_ascii_lowercase()) } else { String::new() };
    format!("{FOLDER}/{room}/{seq:09}-{place}{ending}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn of_a_files_name_its_ending_is_taken_and_no_path() {
        for (name, stored) in [
            ("plan.PDF", "files/05/000000417-2.pdf"),
            ("plan", "files/05/000000417-2"),
            ("../../x.sh/../y", "files/05/000000417-2"),
            ("plan.p\u{202e}df", "files/05/000000417-2"),
            ("x.a long ending", "files/05/000000417-2"),
        ] {
            assert_eq!(place_of("05", 417, 2, name), stored, "{name}");
        }
    }
}
