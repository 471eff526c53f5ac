//! Shows the effect of a layout change before `hansard cluster` makes it.

use std::io::{self, IsTerminal};
use std::time::Duration;

use clap::Args;
use hansard_client::v1::{Survival, preview_layout_request::Change};
use hansard_client::{Client, ClientError};
use hansard_domain::placement::survival::shard_list;

use crate::exit::Failure;
use crate::output::{Output, print, render};

/// How long a command waits for its preview before it continues without one.
const PREVIEW_TIMEOUT: Duration = Duration::from_secs(10);
const HEADING: &str = "Layout changes";

#[derive(Clone, Copy, Debug, Args)]
pub(crate) struct PreviewArgs {
    /// Show what the cluster would survive after the change, and change nothing.
    #[arg(long, global = true, help_heading = HEADING)]
    pub(super) dry_run: bool,
    /// Do not ask for confirmation after a warning. Commands ask only at a terminal.
    #[arg(long, global = true, help_heading = HEADING)]
    pub(super) yes: bool,
}

pub(super) async fn dry_run(client: &Client, output: Output, change: Option<Change>) -> anyhow::Result<()> {
    let change = change.ok_or_else(|| Failure::usage("this command has no dry run, so nothing was done"))?;
    let preview = client.preview_layout(change).await?;
    if output == Output::Json {
        return render::message(&preview);
    }
    for (label, survival) in [("before", preview.before), ("after", preview.after)] {
        print::line(&render::printable(&format!("{label}: {}", survival.unwrap_or_default().summary)))?;
    }
    warn(&preview.warnings);
    print::line("dry run: nothing was changed")
}

/// Prints the change's warnings. If there are any, an operator at a terminal must confirm.
pub(super) async fn confirm(client: &Client, change: Change, is_confirmed: bool) -> anyhow::Result<()> {
    let warnings = match tokio::time::timeout(PREVIEW_TIMEOUT, client.preview_layout(change)).await {
        Ok(Ok(preview)) => preview.warnings,
        Err(_) | Ok(Err(ClientError::Unknown { .. } | ClientError::Unreachable(_))) => {
            vec!["the cluster did not report the effect of this change in time".to_owned()]
        }
        // The command reports a refusal itself. It can also succeed, as a retry or with a release that has no previews.
        Ok(Err(_)) => Vec::new(),
    };
    warn(&warnings);
    if warnings.is_empty() || is_confirmed || !io::stdin().is_terminal() || !io::stderr().is_terminal() {
        return Ok(());
    }
    eprint!("Continue? [y/N] ");
    let answer = tokio::task::spawn_blocking(|| io::stdin().lines().next().transpose()).await??;
    match answer.unwrap_or_default().trim().to_ascii_lowercase().as_str() {
        "y" | "yes" => Ok(()),
        _ => anyhow::bail!("cancelled: nothing was changed"),
    }
}

fn warn(warnings: &[String]) {
    warnings.iter().for_each(|warning| eprintln!("warning: {}", render::printable(warning)));
}

/// Returns the lines of `cluster status` about what the cluster survives.
pub(super) fn status_lines(survival: &Survival) -> Vec<String> {
    let degraded = survival.shards.iter().filter(|shard| shard.degraded);
    let degraded: Vec<&str> = degraded.map(|shard| shard.name.as_str()).collect();
    let advice = (!degraded.is_empty()).then(|| {
        format!(
            "TOO LITTLE REDUNDANCY in {}: start or add nodes, or release moved replicas with `hansard cluster rebalance`",
            shard_list(&degraded)
        )
    });
    let lines = [format!("redundancy: {}", survival.summary)].into_iter().chain(advice);
    lines.map(|line| render::printable(&line)).collect()
}
