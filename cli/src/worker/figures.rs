//! `hansard worker figures`: reports anonymous message counts by office, department, conversation type and hour.

use anyhow::Result;
use clap::Args;
use hansard_reports::statistics::{self, DIMENSIONS, Month};

use super::process;
use crate::exit::Exit;
use crate::output::csv::cell;
use crate::output::{print, render};
use crate::settings::worker::WorkerArgs;

#[derive(Debug, Args)]
pub(crate) struct FiguresArgs {
    /// The month in UTC, such as 2026-03. It must have ended, because changing counts could reveal who just sent a
    /// message.
    #[arg(long, value_parser = statistics::month, value_name = "MONTH")]
    month: Month,
    /// The number of a case with an approved scope from `hansard audit scope give --figures-alone`.
    #[arg(long, value_name = "CASE")]
    case: String,
    /// The reason for the report, shown in `hansard audit log`.
    #[arg(long, value_name = "WHY")]
    reason: String,
    /// Print CSV.
    #[arg(long)]
    csv: bool,
    #[command(flatten)]
    common: WorkerArgs,
}

/// Counts the month's messages, and prints the counts that are anonymous.
pub(crate) async fn run(args: FiguresArgs) -> Result<Exit> {
    let (record, telemetry) = args.common.connect()?;
    let _telemetry = process::init_telemetry(&telemetry, "figures")?;
    let parts = statistics::report(&record, args.month, args.case, args.reason).await?;
    let rows = parts.into_iter().map(|part| {
        let counted = [part.messages.to_string(), format!("{} or more", part.people)];
        part.dimensions.into_iter().chain(counted).collect::<Vec<String>>()
    });
    let (rows, head) = (Vec::from_iter(rows), [&DIMENSIONS[..], &["messages", "people"]].concat());
    if args.csv {
        let lines = [head.into_iter().map(str::to_owned).collect()].into_iter().chain(rows);
        lines
            .map(|cells: Vec<String>| cells.iter().map(|text| cell(text)).collect::<Vec<_>>().join(","))
            .try_for_each(|line| print::line(&line))?;
    } else if rows.is_empty() {
        print::line(
            "no anonymous statistics are available: fewer than ten users sent messages in this month, or one user \
             sent most of them",
        )?;
    } else {
        render::table(&head, rows)?;
    }
    Ok(Exit::Ok)
}
