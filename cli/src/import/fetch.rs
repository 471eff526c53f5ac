//! `hansard import fetch`: downloads the files that a Slack export links to.

use anyhow::{Result, bail};
use hansard_importer::fetch::{self, Fetch, Summary};

use super::args::FetchArgs;
use super::report;
use crate::output::{Output, print};

pub(super) async fn run(output: Output, args: &FetchArgs) -> Result<()> {
    let fetch = Fetch {
        export: &args.file,
        directory: &args.files,
        servers: &args.file_host,
        proxy: args.proxy.as_deref(),
        max_file_bytes: args.max_file_bytes,
    };
    let summary = fetch::run(&fetch).await?;
    print_summary(&summary, output)?;
    if !summary.failed.is_empty() {
        bail!("some files were not downloaded; run the command again to retry them, or import without them");
    }
    Ok(())
}

fn print_summary(summary: &Summary, output: Output) -> Result<()> {
    if output == Output::Json {
        return print::line(&serde_json::to_string(summary)?);
    }
    let (Summary { downloaded, bytes, oversized, .. }, failed) = (summary, summary.failed.len());
    print::line(&format!("Downloaded: {downloaded} ({bytes} bytes). Too large: {oversized}. Failed: {failed}."))?;
    let rows = summary.failed.iter().map(|it| vec![it.id.clone(), it.name.clone(), it.reason.clone()]);
    report::print_section("Not downloaded", &["id", "name", "reason"], rows.collect())
}
