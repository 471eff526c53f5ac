//! Copies the attachments of an export's messages out of the encrypted file store.

use std::collections::{BTreeSet, HashMap};
use std::fs;
use std::path::Path;
use std::pin::pin;
use std::sync::atomic::{AtomicU64, Ordering};

use anyhow::{Context, Result};
use aws_lc_rs::digest;
use futures_util::TryStreamExt;
use hansard_domain::{Content, File, FileState, FileStates, Kind, Selector, ShardId, Verdict};
use hansard_export::attached::{FOLDER, Message, Present, attachment_path, messages};
use hansard_files::{Files, FilesError, Ticket};
use hansard_record::Record;
use tokio::io::AsyncWriteExt;

/// Writes the attachments of a shard's exported messages, and counts them in `written`. Returns the attachments that
/// are present, and the number omitted. Only files that a scanner found clean are exported. `end` is the index up to
/// which the audit log was read.
pub(super) async fn write(
    record: &Record,
    store: &Files,
    folder: &Path,
    (shard, end): (ShardId, u64),
    written: &AtomicU64,
) -> Result<(Present, u64)> {
    let states = file_states(record, folder, (shard, end)).await?;
    let (mut present, mut omitted) = (Present::new(), 0);
    // Files are fetched sequentially, so one temporary name is enough. No room has this name.
    let unfinished = folder.join(FOLDER).join("unfinished");
    for message in messages(folder.into(), shard)? {
        let message = message?;
        let Message { room, seq, .. } = &message;
        let states = states.get(&(room.clone(), *seq)).copied().unwrap_or_default();
        for (file, position) in message.files() {
            let to = folder.join(attachment_path(room, *seq, position, &file.name));
            to.parent().map_or(Ok(()), fs::create_dir_all)?;
            let omission_reason = match states.of(position) {
                FileState::Clean if to.exists() => None,
                FileState::Clean => fetch(store, &file, &unfinished).await?,
                state => Some(format!("it cannot be opened because it is {}", state.name())),
            };
            match omission_reason {
                None => {
                    if unfinished.exists() {
                        fs::rename(&unfinished, &to)?;
                    }
                    written.fetch_add(1, Ordering::Relaxed);
                    message.mark_present(position, &mut present);
                }
                Some(why) => {
                    // An earlier run may have written all or part of the file.
                    for left in [&to, &unfinished].into_iter().filter(|left| left.exists()) {
                        fs::remove_file(left)?;
                    }
                    omitted += 1;
                    eprintln!("note: omitted file {position} of message {seq} in room {room}: {why}");
                }
            }
        }
    }
    if unfinished.exists() {
        fs::remove_file(&unfinished)?;
    }
    Ok((present, omitted))
}

/// Reads the scan verdicts of the exported attachments from the audit log, since a single user's export lacks some of
/// those entries.
async fn file_states(
    record: &Record,
    folder: &Path,
    (shard, end): (ShardId, u64),
) -> Result<HashMap<(String, u64), FileStates>> {
    let (mut states, mut next) = (HashMap::new(), end);
    for message in messages(folder.into(), shard)? {
        let Message { index, room, seq, .. } = message?;
        next = next.min(index);
        states.insert((room, seq), FileStates::default());
    }
    let rooms = states.keys().map(|(room, _)| room.parse()).collect::<Result<BTreeSet<_>, _>>()?;
    let mut follow = record.follow(shard, next).select(rooms.into_iter().map(Selector::Room).collect(), end);
    while next < end {
        for entry in follow.next().await? {
            next = entry.header.index + 1;
            let (Kind::FileJudged | Kind::FileReleased, Some(room), Some(target)) =
                (entry.header.kind, entry.header.room, entry.header.target)
            else {
                continue;
            };
            let content = entry.content().and_then(|content| Content::decode(&content).ok()).unwrap_or_default();
            let verdict = content.verdict.as_deref().and_then(Verdict::read);
            if let (Some(verdict), Some(known)) = (verdict, states.get_mut(&(room.to_string(), target))) {
                *known = known.with(verdict.file, verdict.state);
            }
        }
    }
    Ok(states)
}

/// Copies a file out of the store. Returns the reason if the file is permanently unavailable; other failures are
/// errors.
async fn fetch(store: &Files, file: &File, to: &Path) -> Result<Option<String>> {
    let Err(error) = copy(store, file, to).await else { return Ok(None) };
    match error.downcast_ref::<FilesError>() {
        None | Some(FilesError::Store(_)) => Err(error),
        Some(why) => Ok(Some(why.to_string())),
    }
}

async fn copy(store: &Files, file: &File, to: &Path) -> Result<()> {
    let ticket = Ticket { id: *file.id.as_bytes(), key: file.key.0 };
    let info = store.info(&ticket).await?;
    let write_error = || format!("cannot write {} (check the free disk space and retry)", to.display());
    let mut out = tokio::fs::File::create(to).await.with_context(write_error)?;
    let mut pieces = pin!(store.reader(&ticket, &info).read(0..file.bytes));
    let mut hash = digest::Context::new(&digest::SHA256);
    while let Some(piece) = pieces.try_next().await? {
        hash.update(&piece);
        out.write_all(&piece).await.with_context(write_error)?;
    }
    out.flush().await.with_context(write_error)?;
    out.sync_all().await.with_context(write_error)?;
    // The hash in the exported line is covered by the proof, so a file with another hash is damaged.
    if hash.finish().as_ref() == file.sha256 { Ok(()) } else { Err(FilesError::Damaged.into()) }
}
