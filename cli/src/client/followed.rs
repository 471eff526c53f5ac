//! `hansard threads`: lists, follows and unfollows threads.

use anyhow::Result;
use clap::{Args, Subcommand};
use hansard_client::Client;
use hansard_client::v1::{FollowedThread, RoomFilter};

use crate::connect::{ConnectArgs, RetryArgs};
use crate::lookup::rooms::{room_id, rooms, titles};
use crate::output::{Output, render};
use crate::pages;

#[derive(Debug, Args)]
pub(crate) struct ThreadsArgs {
    #[command(flatten)]
    options: ConnectArgs,
    #[command(flatten)]
    repeat: RetryArgs,
    /// Maximum number of threads, counted from the one with the latest reply.
    #[arg(long, default_value_t = 50, value_name = "N")]
    limit: usize,
    #[command(subcommand)]
    command: Option<ThreadsCommand>,
}

#[derive(Debug, Subcommand)]
enum ThreadsCommand {
    /// Follow a thread, so that its replies appear in your inbox.
    Follow(ThreadName),
    /// Unfollow a thread. Replying to it follows it again.
    Unfollow(ThreadName),
}

#[derive(Debug, Args)]
struct ThreadName {
    /// The room's id, or its name if that is unique among your rooms.
    room: String,
    /// The sequence number of any message in the thread.
    seq: u64,
}

pub(crate) async fn run(args: &ThreadsArgs) -> Result<()> {
    let client = args.repeat.with(args.options.connect().await?);
    let (ThreadName { room, seq }, stop) = match &args.command {
        None => return list(&client, args).await,
        Some(ThreadsCommand::Follow(thread)) => (thread, false),
        Some(ThreadsCommand::Unfollow(thread)) => (thread, true),
    };
    Ok(client.follow_thread(&room_id(&client, room).await?, *seq, stop).await?)
}

async fn list(client: &Client, args: &ThreadsArgs) -> Result<()> {
    let all = pages::first(args.limit, async |size, token| {
        let page = client.followed_threads(size, token).await?;
        render::note_incomplete(page.incomplete);
        Ok((page.threads, page.next_page_token))
    })
    .await?;
    if args.options.output == Output::Json {
        return all.iter().try_for_each(render::message);
    }
    let titles = titles(client, &rooms(client, RoomFilter::Joined).await?).await;
    let rows = all.into_iter().map(|FollowedThread { room, thread, root, .. }| {
        let thread = thread.unwrap_or_default();
        let [seq, replies, unread] = [thread.seq, thread.replies, thread.unread].map(|number| number.to_string());
        let text = root.as_ref().map(render::excerpt).unwrap_or_default();
        vec![
            titles.get(&room).cloned().unwrap_or(room),
            seq,
            replies,
            unread,
            render::time_cell(thread.last_time),
            text,
        ]
    });
    render::table(&["room", "seq", "replies", "unread", "last reply", "text"], rows)
}
