//! `hansard node status` and `hansard node new-key`, which contact the node on this machine.

use std::path::PathBuf;

use anyhow::{Context, Result};
use clap::{Args, Subcommand};
use hansard_client::v1::GetClusterStatusResponse;
use serde_json::Value;

use crate::client::show_status;
use crate::exit::Exit;
use crate::local_node::{requests, status};
use crate::output::{Output, print, render};

/// The subcommands that contact the node on this machine.
#[derive(Debug, Subcommand)]
pub(crate) enum NodeCommand {
    /// Show the local node's status and its view of the cluster. Needs no router, token or quorum.
    Status(StatusArgs),
    /// Rotate the key with which the local node signs audit log checkpoints.
    ///
    /// Use this if the key may have been exposed. The old key signs the new one, so verifiers that trust the old key
    /// also trust the new one.
    NewKey(NewKeyArgs),
}

#[derive(Debug, Args)]
pub(crate) struct NewKeyArgs {
    /// The node's data directory.
    #[arg(long, env = "HANSARD_DATA", value_name = "DIR", default_value = "./data/node")]
    data: PathBuf,
}

#[derive(Debug, Args)]
pub(crate) struct StatusArgs {
    /// The node's data directory.
    #[arg(long, env = "HANSARD_DATA", value_name = "DIR", default_value = "./data/node")]
    data: PathBuf,
    /// The output format.
    #[arg(long, env = "HANSARD_OUTPUT", value_enum, default_value_t)]
    output: Output,
    /// List the node's background jobs instead of the cluster status. JSON output always includes them.
    #[arg(long)]
    jobs: bool,
}

pub(super) async fn run(command: NodeCommand) -> Result<Exit> {
    match command {
        NodeCommand::Status(args) => status(args).await,
        NodeCommand::NewKey(args) => requests::renew_key(&args.data).await.map(|()| Exit::Ok),
    }
}

async fn status(args: StatusArgs) -> Result<Exit> {
    let mut response = status::query(&args.data).await?;
    if args.output == Output::Json {
        if let Some(response) = response.as_object_mut() {
            response.remove("metrics");
        }
        print::line(&response.to_string())?;
        return Ok(Exit::Ok);
    }
    print::line(&headline(&response["node"]))?;
    if args.jobs {
        let jobs = response["jobs"].as_array().context("this node runs an earlier release that cannot list jobs")?;
        render::table(&["job", "period", "purpose"], jobs.iter().map(job_row))?;
        return Ok(Exit::Ok);
    }
    match status::cluster_of(&response) {
        Some(cluster) => {
            print::line("this node's view of the cluster:")?;
            show_status(Output::Table, &GetClusterStatusResponse { unconfirmed: false, ..cluster })?;
        }
        None => print::line("this node is not part of a cluster yet")?,
    }
    Ok(Exit::Ok)
}

fn job_row(job: &Value) -> Vec<String> {
    let text = |key: &str| job[key].as_str().unwrap_or("-").to_owned();
    let period = job["periodSeconds"].as_f64().map_or_else(|| "on events".to_owned(), |seconds| format!("{seconds} s"));
    vec![text("name"), period, text("purpose")]
}

fn headline(node: &Value) -> String {
    let text = |key: &str| node[key].as_str().unwrap_or("-").to_owned();
    let gib = |key: &str| text(key).parse::<f64>().unwrap_or(0.0) / f64::from(1 << 30);
    let state = node["lacks"].as_str().map_or_else(|| "ready".to_owned(), |lacks| format!("not ready: {lacks}"));
    format!(
        "node {} ({}) at {}, release {}, {:.1} of {:.1} GiB free\n{state}",
        text("name"),
        text("id"),
        text("site"),
        text("release"),
        gib("freeBytes"),
        gib("diskBytes"),
    )
}
