//! Shows the effect of a layout change before `hansard cluster` makes it.

use std::io::{self, IsTerminal};
use std::time::Duration;

use clap::Args;
use hansard_client::{Client, ClientError};
use hansard_domain::placement::survival::shard_list;
use hansard_proto::v1::{self, Act, ActState, Survival, preview_layout_request::Change};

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
    let warnings = warnings_of(client, change).await;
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

/// Prints the warnings of the pending requests that would change the layout, for the operator who reviews them.
pub(super) async fn warn_of_requests(client: &Client, approvals: &[Act]) {
    for approval in approvals.iter().filter(|approval| approval.state() == ActState::Open) {
        let Some(change) = requested_change(approval.clone()) else { continue };
        for warning in warnings_of(client, change).await {
            warn(&[format!("request {}: {warning}", approval.id)]);
        }
    }
}

fn requested_change(approval: Act) -> Option<Change> {
    let (Act { set_shard, set_office, strict, rescue, lost_shard, .. }, request_id) = (approval, String::new());
    if set_shard.is_some() {
        Some(Change::SetShard(v1::SetShardRequest { request_id, change: set_shard }))
    } else if set_office.is_some() {
        Some(Change::SetOffice(v1::SetOfficeRequest { request_id, office: set_office, strict }))
    } else if rescue.is_some() {
        Some(Change::RescueOffice(v1::RescueOfficeRequest { request_id, rescue }))
    } else if lost_shard.is_some() {
        Some(Change::DeclareShardLost(v1::DeclareShardLostRequest { request_id, lost_shard }))
    } else {
        None
    }
}

async fn warnings_of(client: &Client, change: Change) -> Vec<String> {
    let is_several = matches!(change, Change::Nodes(_));
    match tokio::time::timeout(PREVIEW_TIMEOUT, client.preview_layout(change)).await {
        Ok(Ok(preview)) => preview.warnings,
        Err(_) | Ok(Err(ClientError::Unknown { .. } | ClientError::Unreachable(_))) => {
            vec!["the cluster did not report the effect of this change in time".to_owned()]
        }
        // The first requests may succeed even if a later one is refused.
        Ok(Err(error)) if is_several => vec![format!("the cluster cannot predict the effect of this change: {error}")],
        // The command reports a refusal itself. It can also succeed, as a retry or with a release that has no previews.
        Ok(Err(_)) => Vec::new(),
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
