//! `hansard save` and `hansard saved`.

use std::time::SystemTime;

use clap::Args;
use hansard_client::v1::{RoomFilter, SavedMessage};
use prost_types::Timestamp;

use crate::connect::{ConnectArgs, RetryArgs};
use crate::lookup::people::NameCache;
use crate::lookup::rooms::{room_id, rooms, titles};
use crate::output::{Output, print, render};
use crate::parse::timestamp;

const MAX_PAGE_SIZE: i32 = 1_000;

#[derive(Debug, Args)]
pub(crate) struct SaveArgs {
    #[command(flatten)]
    options: ConnectArgs,
    #[command(flatten)]
    repeat: RetryArgs,
    /// The room's id, or its name if that is unique among your rooms.
    room: String,
    /// The message's sequence number (seq) in the room.
    seq: u64,
    /// Set a reminder: a duration such as 2h, or a time such as "2026-03-01 09:00". Omitting this clears any existing
    /// reminder.
    #[arg(long, value_name = "WHEN", value_parser = timestamp::future)]
    remind: Option<Timestamp>,
    /// Remove the message from your saved list.
    #[arg(long, conflicts_with = "remind")]
    remove: bool,
}

pub(crate) async fn save(args: &SaveArgs) -> anyhow::Result<()> {
    let client = args.repeat.with(args.options.connect().await?);
    let room = room_id(&client, &args.room).await?;
    if args.remove {
        return Ok(client.unsave(&room, args.seq).await?);
    }
    client.save(&room, args.seq, args.remind).await?;
    match args.remind {
        _ if args.options.output == Output::Json => Ok(()),
        Some(at) => print::line(&format!("saved, with a reminder at {}", render::zoned_time(at.seconds))),
        None => print::line("saved, without a reminder"),
    }
}

pub(crate) async fn list(options: &ConnectArgs) -> anyhow::Result<()> {
    let client = options.connect().await?;
    let mut page = client.saved(MAX_PAGE_SIZE, "").await?;
    let mut all = page.messages;
    while !page.next_page_token.is_empty() {
        page = client.saved(MAX_PAGE_SIZE, &page.next_page_token).await?;
        all.append(&mut page.messages);
    }
    if options.output == Output::Json {
        return all.iter().try_for_each(render::message);
    }
    let mut names = NameCache::default();
    names.fetch(&client, all.iter().filter_map(|saved| Some(saved.event.as_ref()?.sender.as_str()))).await;
    let titles = titles(&client, &rooms(&client, RoomFilter::Joined).await?).await;
    let now_s = Timestamp::from(SystemTime::now()).seconds;
    let rows = all.into_iter().map(|SavedMessage { room, seq, event, remind_at, .. }| {
        let (from, text) = match event {
            Some(event) => (names.show(&event.sender).to_owned(), render::excerpt(&event)),
            None => (String::new(), "(no longer available to you)".to_owned()),
        };
        let due = |at: Timestamp| if at.seconds <= now_s { ", due" } else { "" };
        let reminder = remind_at.map(|at| format!("{}{}", render::local_time(at.seconds), due(at)));
        vec![titles.get(&room).cloned().unwrap_or(room), seq.to_string(), reminder.unwrap_or_default(), from, text]
    });
    render::table(&["room", "seq", "reminder", "from", "text"], rows)
}
