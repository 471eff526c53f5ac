//! `hansard load report`: regenerates a run's HTML report from its JSON results.

use std::{fs, path::PathBuf};

use anyhow::{Context, Result, ensure};
use clap::Args;

use super::figures::Results;

/// `hansard load report`
#[derive(Debug, Args)]
pub struct ReportArgs {
    /// File with the output of `hansard load users --output json`.
    #[arg(value_name = "JSON")]
    pub results: PathBuf,
    /// Output file. Default: the path of the JSON file, with the extension .html.
    #[arg(long, value_name = "FILE")]
    pub report: Option<PathBuf>,
}

/// Writes the HTML report. Succeeds even if the run failed.
pub(crate) fn rerender(args: &ReportArgs) -> Result<()> {
    let results = Results::read(&args.results)?;
    let page = args.report.clone().unwrap_or_else(|| args.results.with_extension("html"));
    ensure!(page != args.results, "the report would overwrite the results file; set --report to a different file");
    fs::write(&page, results.html()).with_context(|| format!("cannot write {}", page.display()))?;
    eprintln!("wrote {}", page.display());
    Ok(())
}
