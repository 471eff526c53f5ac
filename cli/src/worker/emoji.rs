//! `hansard worker emoji`: exports the pictures of custom emoji, without the rest of their creators' profile histories.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;

use anyhow::{Context, Result};
use clap::Args;
use data_encoding::HEXLOWER;
use hansard_domain::meta::identity::social::{Picture, emoji_in};
use hansard_domain::read::RecordEntry;
use hansard_domain::{Content, Kind, RoomId, Selector, ShardId};
use hansard_export::line;

use super::export::record_export_event;
use crate::exit::{Exit, Failure};
use crate::output::render;
use crate::settings::worker::WorkerArgs;

#[derive(Debug, Args)]
pub(crate) struct EmojiArgs {
    /// The names of the emoji, with or without colons.
    #[arg(required = true, value_name = "NAME")]
    emoji: Vec<String>,
    /// The output directory. Keep it apart from other exports.
    #[arg(long, value_name = "DIR")]
    folder: PathBuf,
    /// The case number, under which `hansard audit log --case` lists this export.
    #[arg(long, default_value = "", value_name = "CASE")]
    case: String,
    /// The reason for the export, shown to records officers in `hansard audit log`.
    #[arg(long, default_value = "", value_name = "WHY")]
    reason: String,
    #[command(flatten)]
    common: WorkerArgs,
}

pub(super) async fn run(args: EmojiArgs) -> Result<Exit> {
    let (record, _) = args.common.connect()?;
    let names: BTreeSet<&str> = args.emoji.iter().map(|name| name.trim_matches(':')).collect();
    fs::create_dir_all(&args.folder).with_context(|| format!("cannot create {}", args.folder.display()))?;
    // The audit event cannot be erased, so it must not contain the emoji names.
    let description = format!("export of the pictures of {} custom emoji", names.len());
    record_export_event(&record, "export", (args.case, args.reason, description)).await?;
    let (mut rows, mut missing) = (Vec::new(), names.clone());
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
                let path = args.folder.join(&file);
                fs::write(&path, &picture.data).with_context(|| format!("cannot write {}", path.display()))?;
                missing.remove(name);
                let event = if message.automatic.is_some() { "removed" } else { "added" };
                let (time, room) = (line::time(header.time_us), RoomId::of_profile(header.actor).to_string());
                let seq = header.seq.unwrap_or_default().to_string();
                rows.push(vec![name.to_owned(), time, event.to_owned(), room, seq, file]);
            }
        }
    }
    rows.sort();
    render::table(&["emoji", "time", "event", "room", "seq", "file"], rows)?;
    if missing.is_empty() {
        return Ok(Exit::Ok);
    }
    let missing = Vec::from_iter(missing).join(", ");
    let hint = "the name is unknown, or the picture was erased or predates feature level 4";
    Err(Failure::not_found(format!("no picture found for {missing}: {hint}; see docs/comply/exports.md")).into())
}

fn profile_message(entry: &RecordEntry) -> Option<Content> {
    let header = &entry.header;
    if header.kind != Kind::Message || header.room != Some(RoomId::of_profile(header.actor)) {
        return None;
    }
    Content::decode(&entry.content()?).ok()
}
