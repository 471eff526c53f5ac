//! `hansard audit queue`: lets reviewers list the messages that await review, and decide on them.

use anyhow::Result;
use clap::{Args, Subcommand};
use hansard_client::Client;
use hansard_client::v1::{DecideReviewRequest, ReviewDecision, ReviewItem};

use super::args::AuditedAccessArgs;
use super::report::{self, ReportArgs, fetch_reviews, reason_label};
use super::show::{Printer, time};
use crate::connect::ConnectArgs;
use crate::lookup::people::NameCache;

#[derive(Debug, Subcommand)]
pub(crate) enum Queue {
    /// List the messages awaiting review, oldest first: held, flagged by a content rule, or randomly sampled.
    List {
        #[command(flatten)]
        look: AuditedAccessArgs,
        /// List completed reviews instead, newest first.
        #[arg(long)]
        decided: bool,
        /// Maximum number of results.
        #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
        limit: u32,
    },
    /// Report who reviewed each message and how long it waited. Covers your scopes, excluding your own messages.
    Report(ReportArgs),
    /// Release a held message. It is posted now, under its author's name.
    Release(DecideArgs),
    /// Reject a held message. It is never delivered.
    Reject(DecideArgs),
    /// Mark an already delivered message as reviewed.
    Seen(DecideArgs),
}

/// The item that a reviewer decides on, and the reason for the decision.
#[derive(Debug, Args)]
pub(crate) struct DecideArgs {
    /// The item's id, as shown by `hansard audit queue list`.
    id: String,
    /// The case number.
    #[arg(long, default_value = "")]
    case: String,
    /// The reason for the decision, recorded in the audit log.
    #[arg(long, default_value = "")]
    note: String,
}

pub(super) async fn run(client: &Client, options: &ConnectArgs, command: Queue) -> Result<()> {
    let show = Printer::new(client, options);
    let (args, decision) = match command {
        Queue::Report(args) => return report::run(client, options, args).await,
        Queue::List { look, decided, limit } => {
            let items = fetch_reviews(client, &look, decided, limit as usize).await?;
            let headers = ["id", "why", "rules", "writer", "written", "kind", "text", "decided", "to"];
            let people = |item: &ReviewItem| vec![item.writer.clone(), item.decided_by.clone(), item.peer.clone()];
            return show.list(items, &headers, people, row).await;
        }
        Queue::Release(args) => (args, ReviewDecision::Released),
        Queue::Reject(args) => (args, ReviewDecision::Rejected),
        Queue::Seen(args) => (args, ReviewDecision::Seen),
    };
    let DecideArgs { id, case, note } = args;
    let request = DecideReviewRequest { id, case, note, decision: decision.into(), ..Default::default() };
    let response = client.decide_review(request).await?;
    show.decided(&response)
}

fn row(item: &ReviewItem, names: &NameCache) -> Vec<String> {
    let decided = match item.decision() {
        ReviewDecision::Unspecified => String::new(),
        decision => {
            let outcome = format!("{decision:?}").to_lowercase();
            format!("{outcome} by {} at {}: {}", names.show(&item.decided_by), time(item.decided.as_ref()), item.note)
        }
    };
    let files = item.files.iter().map(|file| format!("[{}]", file.name));
    let text = [item.text.clone(), item.topic.clone()].into_iter().chain(files).filter(|part| !part.is_empty());
    let text = text.collect::<Vec<_>>().join(" ");
    let (writer, written) = (names.show(&item.writer).to_owned(), time(item.written.as_ref()));
    vec![
        item.id.clone(),
        reason_label(item.reason()).to_owned(),
        item.rules.join(", "),
        writer,
        written,
        item.kind.clone(),
        text,
        decided,
        if item.peer.is_empty() { item.room_name.clone() } else { names.show(&item.peer).to_owned() },
    ]
}
