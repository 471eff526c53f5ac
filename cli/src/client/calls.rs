//! `hansard call`.

use anyhow::Result;
use clap::{Args, Subcommand};

use super::rooms::show_commit;
use crate::connect::{ConnectArgs, RepeatArgs};
use crate::lookup::rooms::room_id;
use crate::output::{Output, print, render};

/// `call …`
#[derive(Debug, Args)]
pub(crate) struct CallArgs {
    #[command(flatten)]
    options: ConnectArgs,
    #[command(flatten)]
    repeat: RepeatArgs,
    #[command(subcommand)]
    command: CallCommand,
}

#[derive(Debug, Subcommand)]
enum CallCommand {
    /// Invite a room to a meeting.
    Start {
        /// The room: its id, or its name if only one of your rooms has it.
        room: String,
        /// A meeting of your own, such as at Zoom or Teams [default: a new one].
        #[arg(long, value_name = "URL")]
        link: Option<String>,
        /// A content rule has asked whether it is meant so: say yes.
        #[arg(long)]
        confirmed: bool,
    },
    /// Print the link by which you get into a call. That you asked for it is on the record.
    Join {
        /// The room: its id, or its name if only one of your rooms has it.
        room: String,
        /// The seq of the message that started it.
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
            if args.options.output == Output::Json { render::message(&joined) } else { print::line(&joined.url) }
        }
    }
}
