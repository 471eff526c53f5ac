//! `hansard load report`: the report of a run, made anew from its JSON.

use std::{fs, path::PathBuf};

use anyhow::{Context, Result, ensure};
use clap::Args;

use super::figures::Results;

/// `hansard load report`
#[derive(Debug, Args)]
pub struct ReportArgs {
    /// What `hansard load users --output json` printed.
    #[arg(value_name = "JSON")]
    pub results: PathBuf,
    /// Where to write the page; else beside the JSON, with the ending .html.
    #[arg(long, value_name = "FILE")]
    pub report: Option<PathBuf>,
}

/// Writes the page. Whether the run passed is no matter here.
pub(crate) fn rerender(args: &ReportArgs) -> Result<()> {
    let unreadable = || format!("can't read {}", args.results.display());
    let json = fs::read_to_string(&args.results).with_context(unreadable)?;
    let results = Results::from_json(&json).with_context(unreadable)?;
    let page = args.report.clone().unwrap_or_else(|| args.results.with_extension("html"));
    ensure!(page != args.results, "the page would replace the results; name another file with --report");
    fs::write(&page, results.html()).with_context(|| format!("can't write {}", page.display()))?;
    eprintln!("wrote {}", page.display());
    Ok(())
}
