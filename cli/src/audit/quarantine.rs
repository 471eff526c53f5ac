//! `hansard audit quarantine` and `hansard audit release`: list and release files that users cannot open.

use anyhow::Result;
use clap::Args;
use hansard_client::v1::{FileState, ListQuarantineRequest, QuarantinedFile, ReleaseFileRequest};

use super::show::{Printer, time};
use crate::connect::{ConnectArgs, RetryArgs};
use crate::lookup::people::NameCache;
use crate::pages::pages;

#[derive(Debug, Args)]
pub(crate) struct QuarantineArgs {}

#[derive(Debug, Args)]
pub(crate) struct ReleaseArgs {
    /// The room's id.
    pub(crate) room: String,
    /// The message's sequence number (seq) in the room.
    pub(crate) seq: u64,
    /// The file's position among the message's attachments, starting at 1.
    #[arg(default_value_t = 1)]
    pub(crate) file: u32,
    /// The reason for the release. All users who can see the message can see it.
    #[arg(long)]
    pub(crate) reason: String,
}

pub(super) async fn list(options: &ConnectArgs) -> Result<()> {
    let client = options.connect().await?;
    let files = pages!(client.quarantine(ListQuarantineRequest {}).files);
    let row = |item: &QuarantinedFile, names: &NameCache| {
        let (attachment, verdict) = (item.what.clone().unwrap_or_default(), item.verdict.clone().unwrap_or_default());
        let state = if verdict.state() == FileState::Infected { "infected" } else { "unscannable" };
        let (room, seq, file) = (item.room.clone(), item.seq.to_string(), item.file.to_string());
        let (sender, sent) = (names.show(&item.sender).to_owned(), time(item.sent.as_ref()));
        vec![
            room,
            seq,
            file,
            attachment.name,
            attachment.bytes.to_string(),
            state.to_owned(),
            verdict.found,
            sender,
            sent,
        ]
    };
    let headers = ["room", "seq", "file", "name", "bytes", "state", "found", "sender", "sent"];
    Printer::new(&client, options).list(files, &headers, |item| vec![item.sender.clone()], row).await
}

/// Releases a file that cannot be scanned, so that users can open it.
pub(super) async fn release(options: &ConnectArgs, repeat: &RetryArgs, args: ReleaseArgs) -> Result<()> {
    let client = repeat.with(options.connect().await?);
    let ReleaseArgs { room, seq, file, reason } = args;
    client.release_file(ReleaseFileRequest { room, seq, file, reason, ..Default::default() }).await?;
    Printer::new(&client, options).approval(None)
}
