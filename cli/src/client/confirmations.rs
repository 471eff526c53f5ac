//! `hansard confirm` and `hansard confirmations`: give, request and list read confirmations.

use std::time::SystemTime;

use anyhow::Result;
use clap::{Args, Subcommand};
use hansard_client::Client;
use hansard_client::v1::{Acknowledgement, RoomFilter};
use prost_types::Timestamp;

use super::rooms::show_commit;
use crate::connect::{ConnectArgs, RetryArgs};
use crate::lookup::people::NameCache;
use crate::lookup::rooms::{room_id, rooms, titles};
use crate::output::{Output, render};
use crate::pages;
use crate::parse::timestamp;

#[derive(Debug, Args)]
pub(crate) struct ConfirmArgs {
    #[command(flatten)]
    options: ConnectArgs,
    #[command(flatten)]
    repeat: RetryArgs,
    /// The room's id, or its name if that is unique among your rooms.
    room: String,
    /// The message's sequence number (seq) in the room.
    seq: u64,
}

#[derive(Debug, Args)]
pub(crate) struct ConfirmationsArgs {
    #[command(flatten)]
    options: ConnectArgs,
    #[command(flatten)]
    repeat: RetryArgs,
    #[command(subcommand)]
    command: Option<ConfirmationsCommand>,
}

#[derive(Debug, Subcommand)]
enum ConfirmationsCommand {
    /// Request read confirmations for one of your messages.
    ///
    /// You can no longer edit the message afterwards. Run the command again to change the deadline.
    Ask {
        /// The room's id, or its name if that is unique among your rooms.
        room: String,
        /// The message's sequence number (seq) in the room.
        seq: u64,
        /// The deadline: a duration such as 3d, or a time such as "2027-03-01 17:00".
        #[arg(long, value_name = "WHEN", value_parser = timestamp::future)]
        until: Timestamp,
    },
    /// Show which members have confirmed a message, and when (author and room owners only).
    Who {
        /// The room's id, or its name if that is unique among your rooms.
        room: String,
        /// The message's sequence number (seq) in the room.
        seq: u64,
        /// List only members who have not confirmed.
        #[arg(long)]
        missing: bool,
    },
    /// Remind the members who have not confirmed your message, at most once an hour.
    Remind {
        /// The room's id, or its name if that is unique among your rooms.
        room: String,
        /// The message's sequence number (seq) in the room.
        seq: u64,
    },
    /// List a room's messages that request confirmation, newest first.
    List {
        /// The room's id, or its name if that is unique among your rooms.
        room: String,
    },
}

pub(crate) async fn confirm(args: &ConfirmArgs) -> Result<()> {
    let client = args.repeat.with(args.options.connect().await?);
    show_commit(&args.options, &client.acknowledge(&room_id(&client, &args.room).await?, args.seq).await?)
}

/// Runs a subcommand. Without a subcommand, lists the messages that await the caller's confirmation.
pub(crate) async fn run(args: &ConfirmationsArgs) -> Result<()> {
    let (client, output) = (args.repeat.with(args.options.connect().await?), args.options.output);
    match &args.command {
        None => list_pending(&client, output).await,
        Some(ConfirmationsCommand::Ask { room, seq, until }) => {
            show_commit(&args.options, &client.ask_acknowledgement(&room_id(&client, room).await?, *seq, *until).await?)
        }
        Some(ConfirmationsCommand::Who { room, seq, missing }) => {
            list_members(&client, output, room, *seq, *missing).await
        }
        Some(ConfirmationsCommand::Remind { room, seq }) => {
            Ok(client.remind_unacknowledged(&room_id(&client, room).await?, *seq).await?)
        }
        Some(ConfirmationsCommand::List { room }) => list(&client, output, room).await,
    }
}

async fn list_pending(client: &Client, output: Output) -> Result<()> {
    let requests = pages::all(async |size, token| {
        let page = client.unacknowledged(size, token).await?;
        render::note_incomplete(page.incomplete);
        Ok((page.requests, page.next_page_token))
    })
    .await?;
    if output == Output::Json {
        return requests.iter().try_for_each(render::message);
    }
    let mut names = NameCache::default();
    names.fetch(client, requests.iter().filter_map(|request| Some(request.event.as_ref()?.sender.as_str()))).await;
    let titles = titles(client, &rooms(client, RoomFilter::Joined).await?).await;
    let now_s = Timestamp::from(SystemTime::now()).seconds;
    let rows = requests.into_iter().map(|request| {
        let title = titles.get(&request.room).cloned().unwrap_or(request.room);
        let overdue = if request.due.is_some_and(|due| due.seconds <= now_s) { ", overdue" } else { "" };
        let (until, message) = (render::time_cell(request.due) + overdue, request.event.unwrap_or_default());
        vec![title, request.seq.to_string(), until, names.show(&message.sender).to_owned(), render::excerpt(&message)]
    });
    render::table(&["room", "seq", "until", "from", "text"], rows)
}

async fn list_members(client: &Client, output: Output, room: &str, seq: u64, only_missing: bool) -> Result<()> {
    let room = room_id(client, room).await?;
    let mut people: Vec<Acknowledgement> = pages::all(async |size, token| {
        client.acknowledgements(&room, seq, size, token).await.map(|page| (page.people, page.next_page_token))
    })
    .await?;
    people.retain(|member| !only_missing || member.time.is_none());
    if output == Output::Json {
        return people.iter().try_for_each(render::message);
    }
    let mut names = NameCache::default();
    names.fetch(client, people.iter().map(|member| member.person.as_str())).await;
    people.sort_by_cached_key(|member| (member.seq, names.show(&member.person).to_owned()));
    let rows = people.iter().map(|member| vec![names.show(&member.person).to_owned(), confirmation_cell(member)]);
    render::table(&["person", "confirmed"], rows)
}

fn confirmation_cell(member: &Acknowledgement) -> String {
    match (member.time, member.left) {
        (Some(time), _) => render::local_time(time.seconds),
        (None, Some(left)) => format!("no, left {}", render::local_time(left.seconds)),
        (None, None) if member.deactivated => "no, deactivated".to_owned(),
        (None, None) => "not yet".to_owned(),
    }
}

async fn list(client: &Client, output: Output, room: &str) -> Result<()> {
    let room = room_id(client, room).await?;
    let requests = pages::all(async |size, token| {
        client.acknowledgement_requests(&room, size, token).await.map(|page| (page.requests, page.next_page_token))
    })
    .await?;
    if output == Output::Json {
        return requests.iter().try_for_each(render::message);
    }
    let rows = requests.iter().map(|request| {
        let [requested, until, own] = [request.asked, request.due, request.acknowledged].map(render::time_cell);
        vec![request.seq.to_string(), requested, until, request.acknowledgements.to_string(), own]
    });
    render::table(&["seq", "asked", "until", "confirmed", "by you"], rows)
}
