//! `hansard import`: brings in the history of Slack or Mattermost (ADR 49).
//!
//! | module | purpose |
//! |---|---|
//! | `args`, `progress` | the command line; the progress bar |
//! | `survey` | reads the whole export before anything is written |
//! | `mapping`, `retention` | match the export's users to accounts; predict what retention erases |
//! | `review` | finds the matches and rooms that an operator must review |
//! | `check`, `approval`, `fetch` | `check`; `request`, `list` and `cancel`; `fetch` |
//! | `rooms`, `batches`, `send` | turn conversations into rooms, and messages into items; send both |
//! | `report`, `run` | count what happened; run an approved import |

mod approval;
mod args;
mod batches;
mod check;
mod fetch;
mod mapping;
mod progress;
mod report;
mod retention;
mod review;
mod rooms;
mod run;
mod send;
mod survey;

use anyhow::Result;

pub(crate) use args::ImportArgs;
use args::ImportCommand;

use crate::exit::Exit;

pub(crate) async fn run(args: ImportArgs) -> Result<Exit> {
    let options = &args.options;
    match args.command.unwrap_or(ImportCommand::Run(args.run)) {
        ImportCommand::Check(args) => check::run(options, &args).await?,
        ImportCommand::Fetch(args) => fetch::run(options.output, &args).await?,
        ImportCommand::Request { export, retry } => approval::request(options, &export, &retry).await?,
        ImportCommand::Run(args) => run::run(options, &args).await?,
        ImportCommand::List => approval::list(options).await?,
        ImportCommand::Cancel { number, retry } => approval::cancel(options, number, &retry).await?,
    }
    Ok(Exit::Ok)
}
