//! Exports the pictures of custom emoji, without the rest of their creators' profile histories.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use anyhow::{Context, Result};
use data_encoding::HEXLOWER;
use hansard_domain::meta::identity::social::{Picture, emoji_in};
use hansard_domain::read::RecordEntry;
use hansard_domain::{Content, Kind, RoomId, Selector, ShardId};
use hansard_record::Record;

use super::audit_event::record_export_event;

/// The addition or removal of an emoji's picture.
pub struct Change {
    pub name: String,
    pub time_us: i64,
    pub is_removal: bool,
    /// The profile room that records the change.
    pub room: RoomId,
    pub seq: u64,
    /// The name of the file to which the picture was written.
    pub file: String,
}

/// Writes every picture that these emoji have had into `folder`, and returns their changes.
pub async fn export(
    record: &Record,
    names: &BTreeSet<&str>,
    folder: &Path,
    case: String,
    reason: String,
) -> Result<Vec<Change>> {
    fs::create_dir_all(folder).with_context(|| format!("cannot create {}", folder.display()))?;
    // The audit event cannot be erased, so it must not contain the emoji names.
    let description = format!("export of the pictures of {} custom emoji", names.len());
    record_export_event(record, "export", (case, reason, description)).await?;
    let mut changes = Vec::new();
    for shard in record.shards().await?.into_iter().filter(|shard| *shard != ShardId::META) {
        if record.is_withheld(shard) {
            let sites = record.confinement(shard).join(", ");
            eprintln!("warning: the export omits shard {shard}, which is confined to {sites}; repeat it there");
            continue;
        }
        let (size, mut follow, mut next) =
            (record.size(shard).await?, record.follow(shard, 0).select(vec![Selector::Attachments], 0), 0);
        while next < size {
            for entry in follow.next().await? {
                let header = &entry.header;
                next = header.index + 1;
                let Some(message) = profile_message(&entry) else { continue };
                let Some((name, _)) = emoji_in(&message).filter(|(name, _)| names.contains(*name)) else { continue };
                let picture = Picture::new(HEXLOWER.decode(message.picture.as_deref().unwrap_or_default().as_bytes())?);
                let file = format!("{}.{}", picture.digest, picture.media_type().trim_start_matches("image/"));
                let path = folder.join(&file);
                fs::write(&path, &picture.data).with_context(|| format!("cannot write {}", path.display()))?;
                changes.push(Change {
                    name: name.to_owned(),
                    time_us: header.time_us,
                    is_removal: message.automatic.is_some(),
                    room: RoomId::of_profile(header.actor),
                    seq: header.seq.unwrap_or_default(),
                    file,
                });
            }
        }
    }
    Ok(changes)
}

fn profile_message(entry: &RecordEntry) -> Option<Content> {
    let header = &entry.header;
    if header.kind != Kind::Message || header.room != Some(RoomId::of_profile(header.actor)) {
        return None;
    }
    Content::decode(&entry.content()?).ok()
}
