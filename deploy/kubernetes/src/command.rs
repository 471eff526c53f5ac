//! The subcommands of `hansard kubernetes`.

use anyhow::Result;
use chrono::Utc;
use clap::{Args, Subcommand};

use crate::api::{Api, STATEFUL_SETS};
use crate::restore::Restore;
use crate::secrets::{self, CertificateArgs, KeyArgs, Origin};
use crate::{fixed_values, rollout, volumes};

#[derive(Debug, Subcommand)]
pub enum KubernetesCommand {
    /// Create the missing Secrets, grow the volumes, or restore a backup, before Helm applies the release.
    Prepare(Box<PrepareArgs>),
    /// Replace outdated nodes one at a time, after Helm has applied the release.
    Roll(RollArgs),
    /// Renew the chart's certificates if they expire within 60 days.
    Renew(RenewArgs),
    /// Check that all nodes, routers and workers are ready, and that no node is outdated.
    Check,
}

#[derive(Debug, Args)]
pub struct PrepareArgs {
    /// The names of the nodes' StatefulSets.
    #[arg(long, required = true, value_delimiter = ',', value_name = "NAME,...")]
    stateful_sets: Vec<String>,
    /// The zone of each of these StatefulSets.
    #[arg(long, value_delimiter = ',', value_name = "ZONE,...")]
    zones: Vec<String>,
    /// The nodes will have no cluster key.
    #[arg(long)]
    unencrypted: bool,
    /// The size of each node's volume, such as 50Gi.
    #[arg(long, value_name = "SIZE")]
    storage: String,
    #[command(flatten)]
    certificates: CertificateArgs,
    #[command(flatten)]
    keys: KeyArgs,
    /// Restore a backup with this claim and Job, unless that has been done.
    #[arg(long, value_name = "JSON", value_parser = Restore::parse)]
    restore: Option<Restore>,
}

#[derive(Debug, Args)]
pub struct RollArgs {
    /// Also replace the CA if this counter has risen.
    #[arg(long, value_name = "N")]
    ca_rotation: Option<u32>,
}

#[derive(Debug, Args)]
pub struct RenewArgs {
    #[command(flatten)]
    certificates: CertificateArgs,
}

pub async fn run(command: KubernetesCommand) -> Result<()> {
    let api = Api::in_cluster()?;
    match command {
        KubernetesCommand::Prepare(args) => prepare(&api, &args).await,
        KubernetesCommand::Roll(args) => {
            rollout::update_nodes(&api).await?;
            match args.ca_rotation {
                Some(counter) => secrets::replace_authority(&api, counter).await,
                None => Ok(()),
            }
        }
        KubernetesCommand::Renew(args) => secrets::renew(&api, &args.certificates).await,
        KubernetesCommand::Check => rollout::check(&api).await,
    }
}

async fn prepare(api: &Api, args: &PrepareArgs) -> Result<()> {
    let claims = volumes::node_claims(api).await?;
    volumes::check_layout(&args.stateful_sets, &claims)?;
    for (index, name) in args.stateful_sets.iter().enumerate() {
        if let Some(set) = api.get(STATEFUL_SETS, name).await? {
            fixed_values::check(&set, args.zones.get(index).map(String::as_str), args.unencrypted)?;
        }
    }
    if let Some(restore) = &args.restore
        && restore.is_due(api, &claims, Utc::now().date_naive()).await?
    {
        secrets::prepare(api, &args.certificates, &args.keys, Origin::Backup).await?;
        return restore.run(api).await;
    }
    let origin = if claims.is_empty() { Origin::Empty } else { Origin::Volumes };
    secrets::prepare(api, &args.certificates, &args.keys, origin).await?;
    volumes::grow(api, &args.stateful_sets, &args.storage).await
}
