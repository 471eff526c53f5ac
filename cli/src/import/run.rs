//! `hansard import FILE`: runs an approved import.

use anyhow::Result;
use hansard_importer::run::{self, Outcome, REQUEST_DEADLINE};

use super::args::RunArgs;
use super::report::print_report;
use crate::connect::ConnectArgs;
use crate::output::{Output, print, render};

pub(super) async fn run(options: &ConnectArgs, args: &RunArgs) -> Result<()> {
    let input = args.export.input()?;
    let client = options.connect_with_deadline(REQUEST_DEADLINE).await?;
    let home = args.home.clone().unwrap_or_default();
    match run::run(&client, &input, home, &args.export.command_line("request")).await? {
        Outcome::AlreadyFinished(report, ended) if options.output == Output::Table => {
            let (number, time) = (report.import, render::time_cell(ended));
            print::line(&format!("Import {number} of this export finished {time}. Nothing was added."))?;
            eprintln!("To repair it with other accounts or more files, run: {}", args.export.command_line("request"));
            Ok(())
        }
        Outcome::AlreadyFinished(report, _) | Outcome::Finished(report) => print_report(&report, options.output),
        Outcome::Incomplete(report, error) => {
            // The import's own error matters more than a failure to print.
            let _ = print_report(&report, options.output);
            eprintln!(
                "The import is incomplete, and what it has written remains. To continue without duplicates, run the \
                 same command again."
            );
            Err(error)
        }
    }
}
