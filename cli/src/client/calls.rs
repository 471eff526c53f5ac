//! `hansard call`: starts or joins a call.

use anyhow::Result;
use clap::{Args, Subcommand};

use super::rooms::show_commit;
use crate::connect::{ConnectArgs, RetryArgs};
use crate::lookup::rooms::room_id;
use crate::output::{Output, print, render};

#[derive(Debug, Args)]
pub(crate) struct CallArgs {
    #[command(flatten)]
    options: ConnectArgs,
    #[command(flatten)]
    repeat: RetryArgs,
    #[command(subcommand)]
    command: CallCommand,
}

#[derive(Debug, Subcommand)]
enum CallCommand {
    /// Start a call and post the invitation in a room.
    Start {
        /// The room's id, or its name if that is unique among your rooms.
        room: String,
        /// The link to an existing meeting, such as in Zoom or Teams [default: create a new meeting].
        #[arg(long, value_name = "URL")]
        link: Option<String>,
        /// Proceed despite a content rule's warning.
        #[arg(long)]
        confirmed: bool,
    },
    /// Print the link for joining a call. Your request is recorded in the audit log.
    Join {
        /// The room's id, or its name if that is unique among your rooms.
        room: String,
        /// The sequence number of the message that started the call.
        seq: u64,
    },
}

pub(crate) async fn run(args: &CallArgs) -> Result<()> {
    let client = args.repeat.with(args.options.connect().await?);
    match &args.command {
        CallCommand::Start { room, link, confirmed } => {
            let (room, link) = (room_id(&client, room).await?, link.as_deref().unwrap_or_default());
            show_commit(&args.options, &client.start_call(&room, link, *confirmed).await?)
        }
        CallCommand::Join { room, seq } => {
            let joined = client.join_call(&room_id(&client, room).await?, *seq).await?;
            if joined.url.is_empty() {
                eprintln!("note: your first attempt was recorded, but the call has since been deleted");
            }
            if args.options.output == Output::Json { render::message(&joined) } else { print::line(&joined.url) }
        }
    }
}
