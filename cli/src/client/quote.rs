//! `hansard forward` and `hansard quote`. Both send an ordinary message that quotes another, in the same format as the
//! web client.

use anyhow::Result;
use clap::Args;
use hansard_client::Client;
use hansard_client::v1::Event;
use hansard_domain::RoomId;
use hansard_domain::limits::{MAX_TEXT_BYTES, SLOTS};

use super::args::MentionArgs;
use super::messages::send_or_schedule;
use crate::connect::{ConnectArgs, RetryArgs};
use crate::exit::Failure;
use crate::lookup::rooms::room_id;
use crate::output::render;

/// The message to quote, and the other arguments that both commands share.
#[derive(Debug, Args)]
struct OriginalArgs {
    #[command(flatten)]
    options: ConnectArgs,
    #[command(flatten)]
    repeat: RetryArgs,
    #[command(flatten)]
    mentions: MentionArgs,
    /// The room's id, or its name if that is unique among your rooms.
    room: String,
    /// The message's sequence number (seq) in the room.
    seq: u64,
    /// The URL of the web client, for the link to the original message [default: a relative link].
    #[arg(long, value_name = "URL")]
    url: Option<String>,
}

#[derive(Debug, Args)]
pub(crate) struct ForwardArgs {
    #[command(flatten)]
    original: OriginalArgs,
    /// The destination room. Attachments are listed by name, not copied.
    to: String,
    /// A comment to add below the quoted message.
    comment: Option<String>,
}

#[derive(Debug, Args)]
pub(crate) struct QuoteArgs {
    #[command(flatten)]
    original: OriginalArgs,
    /// A comment to add below the quoted message.
    #[arg(allow_hyphen_values = true)]
    text: String,
}

pub(crate) async fn forward(args: &ForwardArgs) -> Result<()> {
    send(&args.original, &args.to, args.comment.as_deref().unwrap_or_default()).await
}

pub(crate) async fn quote(args: &QuoteArgs) -> Result<()> {
    send(&args.original, &args.original.room, &args.text).await
}

async fn send(args: &OriginalArgs, to: &str, comment: &str) -> Result<()> {
    let client = args.repeat.with(args.options.connect().await?);
    let room = room_id(&client, &args.room).await?;
    let Some(message) = fetch_latest_version(&client, &room, args.seq).await? else {
        return Err(Failure::not_found(format!(
            "message {} does not exist, or you cannot read it; see `hansard history`",
            args.seq
        ))
        .into());
    };
    let author = client.get_people(std::slice::from_ref(&message.sender)).await?.pop().unwrap_or_default();
    let author = [&author.name, &author.user_name, &author.subject].into_iter().find(|name| !name.is_empty());
    let link = format!("{}/rooms/{room}/{}", args.url.as_deref().unwrap_or_default().trim_end_matches('/'), args.seq);
    let text = format_quote(&message, author.unwrap_or(&message.sender), &link, comment);
    let draft = args.mentions.draft(&client, &text).await?;
    let to = room_id(&client, to).await?;
    check_confinement(&client, &room, &to).await?;
    send_or_schedule(&client, &args.options, &to, &draft, None).await
}

/// Refuses to copy a message from a confined room to a room that is stored at other sites.
async fn check_confinement(client: &Client, from: &str, to: &str) -> Result<()> {
    // Only added shards can be confined. For other rooms, skip the lookup, which fails for some former members.
    if from == to || from.parse::<RoomId>().is_ok_and(|room| usize::from(room.slot()) < SLOTS) {
        return Ok(());
    }
    let sites = client.room(from).await?.confined;
    if sites.is_empty() {
        return Ok(());
    }
    let target_sites = client.room(to).await?.confined;
    if !target_sites.is_empty() && target_sites.iter().all(|site| sites.contains(site)) {
        return Ok(());
    }
    let sites = sites.join(", ");
    Err(Failure::refused(format!("this message may be stored only at {sites}: forward it to a room confined there"))
        .into())
}

/// Fetches a message with its latest text. Returns `None` if the caller cannot read it.
async fn fetch_latest_version(client: &Client, room: &str, seq: u64) -> Result<Option<Event>> {
    let entry = async |seq: u64| {
        let page = client.history(room, seq.saturating_sub(1), 0, 1).await?;
        anyhow::Ok(page.events.into_iter().find(|event| event.seq == seq && !event.text.is_empty()))
    };
    let Some(mut message) = entry(seq).await?.filter(|event| event.kind == "message") else { return Ok(None) };
    if message.changed_by_seq > 0
        && let Some(edit) = entry(message.changed_by_seq).await?
    {
        message.text = edit.text;
    }
    Ok(Some(message))
}

/// Formats a quote and a comment as Markdown. The quote is truncated if both would not fit into one message.
fn format_quote(message: &Event, author: &str, link: &str, comment: &str) -> String {
    let source = message.imported.as_ref().map(|claim| render::messenger(&claim.source));
    let source = source.map_or_else(String::new, |messenger| format!(" (imported from {messenger})"));
    let mut quote = format!("> [{}]({link}){source}:", author.replace(['[', ']'], ""));
    let head_bytes = quote.len();
    let text = if message.text == render::names(&message.files) { "" } else { &message.text };
    for line in text.lines() {
        quote.extend([if line.is_empty() { "\n>" } else { "\n> " }, line]);
    }
    for file in &message.files {
        quote.extend(["\n> 📎 ", &file.name]);
    }
    let comment = if comment.is_empty() { String::new() } else { format!("\n\n{comment}") };
    if quote.len() + comment.len() > MAX_TEXT_BYTES {
        let fits = MAX_TEXT_BYTES.saturating_sub(comment.len() + '…'.len_utf8());
        let end = (head_bytes..=fits).rfind(|end| quote.is_char_boundary(*end)).unwrap_or(head_bytes);
        quote = format!("{}…", quote[..end].trim_end());
    }
    quote + &comment
}

#[cfg(test)]
mod tests {
    use hansard_client::v1::{File, Imported};

    use super::*;

    #[test]
    fn quote_of_imported_message_names_its_source() {
        let imported = Some(Imported { source: "slack".into(), ..Imported::default() });
        let message = Event { text: "hi".into(), imported, ..Event::default() };
        assert_eq!(format_quote(&message, "Ann", "/l", ""), "> [Ann](/l) (imported from Slack):\n> hi");
    }

    #[test]
    fn quote_is_formatted_and_truncated_to_message_limit() {
        let quote = |text: &str, comment: &str| {
            let files = vec![File { name: "plan.pdf".into(), ..File::default() }];
            format_quote(&Event { text: text.into(), files, ..Event::default() }, "Ann [IT]", "/l", comment)
        };
        assert_eq!(quote("one\n\ntwo", "see"), "> [Ann IT](/l):\n> one\n>\n> two\n> 📎 plan.pdf\n\nsee");
        assert_eq!(quote("plan.pdf", ""), "> [Ann IT](/l):\n> 📎 plan.pdf");
        for comment in ["a", "ab"] {
            let long = quote(&"ü".repeat(MAX_TEXT_BYTES / 2), comment);
            assert!(long.len() <= MAX_TEXT_BYTES && long.ends_with(&format!("ü…\n\n{comment}")));
        }
    }
}
