//! `hansard worker emoji`: exports the pictures of custom emoji, without the rest of their creators' profile histories.

use std::collections::BTreeSet;
use std::path::PathBuf;

use anyhow::Result;
use clap::Args;
use hansard_export::line;
use hansard_exporter::emoji::{self, Change};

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
    let changes = emoji::export(&record, &names, &args.folder, args.case, args.reason).await?;
    let (mut rows, mut missing) = (Vec::new(), names);
    for Change { name, time_us, is_removal, room, seq, file } in changes {
        missing.remove(name.as_str());
        let event = if is_removal { "removed" } else { "added" };
        rows.push(vec![name, line::time(time_us), event.to_owned(), room.to_string(), seq.to_string(), file]);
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
