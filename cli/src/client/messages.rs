//! `hansard send`, `edit`, `redact`, `react`, `reactions`, `read`, `mark-unread` and `unread`.

use anyhow::Context;
use hansard_client::{
    Client, Draft,
    v1::{Commit, RoomFilter},
};
use prost_types::Timestamp;
use tokio::io::{AsyncBufReadExt, BufReader};

use super::args::{EditArgs, MarkUnreadArgs, ReactArgs, ReactionsArgs, ReadArgs, RedactArgs, SendArgs, UnreadArgs};
use super::files;
use super::rooms::show_commit;
use crate::connect::ConnectArgs;
use crate::exit::Failure;
use crate::lookup::offices::warn_about_unreached_offices;
use crate::lookup::people::NameCache;
use crate::lookup::rooms::{labels, room_id, rooms};
use crate::output::print::{self, ReaderGone};
use crate::output::waiting::waiting_for;
use crate::output::{Output, render};
use crate::pages;

/// Sends a message, or each line of standard input as a message. Lines are sent one at a time to preserve their order.
pub(crate) async fn send(args: &SendArgs) -> anyhow::Result<()> {
    let text = args.text.as_deref().unwrap_or_default();
    if text == "-" && args.repeat.request_id.is_some() {
        return Err(Failure::usage("--request-id applies to a single message; pass the text instead of `-`").into());
    }
    if text == "-" && !args.file.is_empty() {
        return Err(Failure::usage("--file applies to a single message; pass the text instead of `-`").into());
    }
    let client = args.repeat.with(args.options.connect().await?);
    let room = room_id(&client, &args.room).await?;
    let draft = args.mentions.draft(&client, text).await?;
    let draft = files::attach(&client, &room, draft, &args.file).await?;
    let send_at = args.later.time(&client).await?;
    if text != "-" {
        return send_or_schedule(&client, &args.options, &room, &draft, send_at).await;
    }
    let mut lines = BufReader::new(tokio::io::stdin()).lines();
    while let Some(line) = lines.next_line().await.context("cannot read standard input")? {
        if line.is_empty() {
            continue;
        }
        match send_or_schedule(&client, &args.options, &room, &draft.clone().with_text(line), send_at).await {
            // Keep sending the remaining lines even if stdout was closed.
            Err(error) if error.is::<ReaderGone>() => {}
            sent => sent?,
        }
    }
    Ok(())
}

/// Sends a message now or schedules it for `send_at`, and prints its room and seq.
pub(super) async fn send_or_schedule(
    client: &Client,
    options: &ConnectArgs,
    room: &str,
    draft: &Draft,
    send_at: Option<Timestamp>,
) -> anyhow::Result<()> {
    if let Some(send_at) = send_at {
        let commit = client.schedule(room, draft, send_at).await?;
        if options.output == Output::Json {
            return render::message(&commit);
        }
        let row = vec![commit.room, commit.seq.to_string(), render::zoned_time(send_at.seconds)];
        return render::table(&["room", "seq", "send at"], [row]);
    }
    let awaited = "the room's shard to commit the message; retries cannot create a duplicate";
    let receipt = waiting_for(awaited, client.send_draft(room, draft)).await?;
    let provisional = client.is_provisional(&receipt);
    show_commit(options, &Commit { room: receipt.room, seq: receipt.seq, time: receipt.time, provisional })?;
    if provisional {
        eprintln!("note: if that office is lost, repeat the command with --request-id {}", receipt.request_id);
    }
    Ok(())
}

pub(crate) async fn edit(args: &EditArgs) -> anyhow::Result<()> {
    let client = args.repeat.with(args.options.connect().await?);
    let draft = args.mentions.draft(&client, &args.text).await?;
    let commit = client.edit_draft(&room_id(&client, &args.room).await?, args.seq, &draft).await?;
    show_commit(&args.options, &commit)
}

/// Deletes a message. Its text stays in the audit log.
pub(crate) async fn redact(args: &RedactArgs) -> anyhow::Result<()> {
    let client = args.repeat.with(args.options.connect().await?);
    let commit = client.redact(&room_id(&client, &args.room).await?, args.seq, &args.reason).await?;
    warn_about_unreached_offices(&client).await;
    show_commit(&args.options, &commit)
}

pub(crate) async fn react(args: &ReactArgs) -> anyhow::Result<()> {
    let client = args.repeat.with(args.options.connect().await?);
    let commit = client.react(&room_id(&client, &args.room).await?, args.seq, &args.reaction, args.remove).await?;
    show_commit(&args.options, &commit)
}

pub(crate) async fn reactions(args: &ReactionsArgs) -> anyhow::Result<()> {
    let client = args.options.connect().await?;
    let room = room_id(&client, &args.room).await?;
    let people = pages::all(async |size, token| {
        client.reactions(&room, args.seq, size, token).await.map(|page| (page.people, page.next_page_token))
    })
    .await?;
    if args.options.output == Output::Json {
        return people.iter().try_for_each(render::message);
    }
    let mut names = NameCache::default();
    names.fetch(&client, people.iter().map(|member| member.person.as_str())).await;
    let mut rows: Vec<_> =
        people.iter().map(|member| vec![names.show(&member.person).to_owned(), member.reactions.join(" ")]).collect();
    rows.sort();
    render::table(&["person", "reactions"], rows)
}

pub(crate) async fn mark_unread(args: &MarkUnreadArgs) -> anyhow::Result<()> {
    let client = args.repeat.with(args.options.connect().await?);
    client.mark_unread(&room_id(&client, &args.room).await?, args.seq.unwrap_or(0)).await?;
    match args.seq {
        _ if args.options.output == Output::Json => Ok(()),
        Some(seq) => print::line(&format!("marked as unread from {seq}")),
        None => print::line("no longer marked as unread"),
    }
}

pub(crate) async fn read(args: &ReadArgs) -> anyhow::Result<()> {
    let client = args.repeat.with(args.options.connect().await?);
    let room = room_id(&client, &args.room).await?;
    let response = client.mark_read_response(&room, args.seq).await?;
    let seq = response.seq;
    // The CLI shows thread replies among the room's messages, so mark the replies as read too. Clusters that run
    // earlier releases report no unread replies.
    if client
        .unread(std::slice::from_ref(&room), 1, "")
        .await?
        .unread
        .iter()
        .any(|counts| !counts.reply_seqs.is_empty())
    {
        client.mark_replies_read(&room, 0, seq).await?;
    }
    match args.options.output {
        Output::Json => render::message(&response),
        Output::Table => print::line(&format!("read up to {seq}")),
    }
}

pub(crate) async fn unread(args: &UnreadArgs) -> anyhow::Result<()> {
    let client = args.options.connect().await?;
    let mut wanted = Vec::with_capacity(args.rooms.len());
    for room in &args.rooms {
        wanted.push(room_id(&client, room).await?);
    }
    let all = pages::all(async |size, token| {
        let page = client.unread(&wanted, size, token).await?;
        render::note_incomplete(page.incomplete);
        Ok((page.unread, page.next_page_token))
    })
    .await?;
    if args.options.output == Output::Json {
        return all.iter().try_for_each(render::message);
    }
    let titles = labels(&client, &rooms(&client, RoomFilter::Joined).await?).await;
    let rows = all.into_iter().map(|unread| {
        let title = titles.get(&unread.room).cloned().unwrap_or_default();
        let (messages, read, head) = (unread.messages, unread.read_seq, unread.head_seq);
        let cell = |number: u64| if number > 0 { number.to_string() } else { String::new() };
        let [mentions, replies, marked] =
            [unread.mentions, unread.reply_seqs.len() as u64, unread.marked_seq].map(cell);
        vec![unread.room, messages.to_string(), read.to_string(), head.to_string(), title, mentions, replies, marked]
    });
    render::table(&["room", "unread", "read", "head", "name", "mentions", "replies", "marked from"], rows)
}
