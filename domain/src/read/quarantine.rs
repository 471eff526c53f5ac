//! Lists files that cannot be opened, because a scanner found them infected or could not inspect them.

use crate::base::ids::RoomId;
use crate::crypto::envelope::Body;
use crate::model::content::Content;
use crate::model::entry::Entry;
use crate::model::file::File;
use crate::store::keys;
use crate::store::rows::{Rows, Table};

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Quarantined {
    pub room: RoomId,
    /// The file's 1-based position in its message.
    pub position: usize,
    pub file: File,
    /// The message, without its content.
    pub message: Entry,
    /// The entry of the verdict.
    pub verdict: Entry,
}

/// Returns this shard's quarantined files after the cursor `after`, and the next cursor, which is empty at the end.
/// Files of erased messages are omitted.
pub fn quarantine<R: Rows>(rows: &R, after: &[u8], limit: usize) -> Result<(Vec<Quarantined>, Vec<u8>), R::Error> {
    let (mut found, mut keys_found) = (Vec::new(), Vec::new());
    let from = if after.is_empty() { Vec::new() } else { keys::after(after) };
    rows.scan(Table::Quarantine, &from, &keys::end_of(&[]), false, &mut |key, value| {
        keys_found.push((key.to_vec(), value.to_vec()));
        keys_found.len() < limit
    })?;
    let next = if keys_found.len() < limit {
        Vec::new()
    } else {
        keys_found.last().map_or_else(Vec::new, |(key, _)| key.clone())
    };
    for (key, value) in keys_found {
        let (room, seq, position) = keys::file_of(&key);
        let verdict = value.first_chunk().map_or(0, |seq| u64::from_be_bytes(*seq));
        let (Some(message), Some(verdict_row)) = (super::event(rows, room, seq)?, super::event(rows, room, verdict)?)
        else {
            continue;
        };
        let Body::Kept { content, .. } = &message.body else { continue };
        let files = Content::decode(&content.open()).unwrap_or_default().attached();
        let Some(file) = files.into_iter().nth(position.wrapping_sub(1)) else { continue };
        found.push(Quarantined {
            room,
            position,
            file,
            message: message.entry(seq, true),
            verdict: verdict_row.entry(verdict, false),
        });
    }
    Ok((found, next))
}
