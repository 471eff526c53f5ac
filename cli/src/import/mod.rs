//! `hansard import`: brings in the history of Slack or Mattermost (ADR 49).

mod approval;
mod args;
mod check;
mod fetch;
mod report;
mod run;
mod withdraw;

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
        ImportCommand::Withdraw { number, retry } => return withdraw::run(options, number, &retry).await,
    }
    Ok(Exit::Ok)
}
