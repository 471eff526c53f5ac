//! `hansard file`, and the file uploads of `hansard send`.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use clap::{Args, Subcommand};
use hansard_client::v1::File;
use hansard_client::{Client, Draft, FilePlace};

use crate::connect::ConnectArgs;
use crate::exit::Failure;
use crate::lookup::people::NameCache;
use crate::lookup::rooms::room_id;
use crate::output::{Output, print, render};
use crate::pages;

#[derive(Debug, Args)]
pub(crate) struct FileArgs {
    #[command(flatten)]
    pub(crate) options: ConnectArgs,
    #[command(subcommand)]
    pub(crate) command: FileCommand,
}

#[derive(Debug, Subcommand)]
pub(crate) enum FileCommand {
    /// List a room's files, newest first.
    List {
        /// The room's id, or its name if that is unique among your rooms.
        room: String,
        /// Maximum number of messages whose files are listed.
        #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
        limit: u32,
    },
    /// Download an attached file and print its path.
    Get {
        /// The room's id, or its name if that is unique among your rooms.
        room: String,
        /// The message's sequence number (seq) in the room.
        seq: u64,
        /// The file's position among the message's attachments, starting at 1.
        #[arg(long, default_value_t = 1, value_name = "N")]
        number: usize,
        /// The output file, which must not exist yet [default: the attachment's name, in the current directory].
        #[arg(long, value_name = "FILE")]
        to: Option<PathBuf>,
    },
}

pub(crate) async fn run(args: &FileArgs) -> Result<()> {
    let client = args.options.connect().await?;
    match &args.command {
        FileCommand::List { room, limit } => list(&client, args.options.output, room, *limit).await,
        FileCommand::Get { room, seq, number, to } => get(&client, room, *seq, *number, to.as_deref()).await,
    }
}

async fn list(client: &Client, output: Output, room: &str, limit: u32) -> Result<()> {
    let room = room_id(client, room).await?;
    let messages = pages::first(limit as usize, async |size, token| {
        client.room_files(&room, size, token).await.map(|page| (page.events, page.next_page_token))
    })
    .await?;
    if output == Output::Json {
        return messages.iter().try_for_each(render::message);
    }
    let mut names = NameCache::default();
    names.fetch_for_events(client, &messages).await;
    let mut rows = Vec::new();
    for message in &messages {
        for (file, number) in message.files.iter().zip(1..) {
            let (time, from) = (render::time_cell(message.original_time()), names.show(&message.sender).to_owned());
            let file = render::file(file) + &render::import_note(message);
            rows.push(vec![message.seq.to_string(), number.to_string(), time, from, file]);
        }
    }
    render::table(&["seq", "number", "time", "from", "file"], rows)
}

async fn get(client: &Client, room: &str, seq: u64, number: usize, to: Option<&Path>) -> Result<()> {
    let room = room_id(client, room).await?;
    let page = client.history(&room, seq.saturating_sub(1), 0, 1).await?;
    let message = page.events.into_iter().find(|event| event.seq == seq);
    let files = message.map(|event| event.files).unwrap_or_default();
    let Some(file) = number.checked_sub(1).and_then(|at| files.get(at)) else {
        return Err(Failure::not_found(format!(
            "file not found: message {seq} has {} files that you can see",
            files.len()
        ))
        .into());
    };
    let to = to.map_or_else(|| safe_file_name(file), Path::to_owned);
    let shown = to.display();
    let mut out = tokio::fs::File::create_new(&to).await.with_context(|| format!("cannot write {shown} (--to)"))?;
    let place = FilePlace { room: &room, seq, file: number };
    if let Err(error) = client.download(place, &mut out).await {
        // Remove the partial download, which could be mistaken for a complete file.
        tokio::fs::remove_file(&to)
            .await
            .with_context(|| format!("cannot remove the incomplete download {shown}; delete it manually"))?;
        return Err(error.into());
    }
    print::line(&shown.to_string())
}

/// Returns the attachment's name, sanitised so that it stays in the current directory. The name is untrusted, because
/// the sender chose it.
fn safe_file_name(file: &File) -> PathBuf {
    let name = file.name.trim_start_matches('.').replace(['/', '\\'], "_");
    if name.is_empty() { "file".into() } else { name.into() }
}

/// Uploads the files and attaches them to the draft.
pub(super) async fn attach(client: &Client, room: &str, mut draft: Draft, files: &[PathBuf]) -> Result<Draft> {
    for path in files {
        let shown = path.display();
        let mut file = tokio::fs::File::open(path).await.with_context(|| format!("cannot read {shown} (--file)"))?;
        let name = path.file_name().unwrap_or(Path::new("file").as_os_str()).to_string_lossy();
        draft = draft.attaching(client.upload_to(room, &name, &mut file).await?);
    }
    Ok(draft)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn attachment_name_cannot_escape_current_directory() {
        let named = |name: &str| safe_file_name(&File { name: name.into(), ..File::default() });
        for (name, stored) in
            [("a b.txt", "a b.txt"), ("../../etc/passwd", "_.._etc_passwd"), (".bashrc", "bashrc"), ("..", "file")]
        {
            assert_eq!(named(name), Path::new(stored), "{name}");
        }
    }
}
