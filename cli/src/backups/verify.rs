//! `hansard backup verify`: the restore drill.

use std::path::PathBuf;

use anyhow::Result;
use clap::Args;
use hansard_backup::verify::{self, Checked, Drill, Verified};
use hansard_backup::{FileCounts, shard_list};
use hansard_domain::part::Part;

use super::args::StoresArgs;
use crate::exit::Exit;
use crate::output::print;
use crate::settings::node::history_stores;

#[derive(Debug, Args)]
pub(crate) struct VerifyArgs {
    #[command(flatten)]
    places: StoresArgs,
    /// The backup's id [default: the latest complete backup].
    #[arg(long, value_name = "ID")]
    id: Option<String>,
    /// The same as --id.
    #[arg(value_name = "ID", conflicts_with = "id")]
    positional_id: Option<String>,
    /// A directory with enough free space for a temporary copy of all data [default: the system's temporary directory].
    #[arg(long, value_name = "DIR")]
    scratch: Option<PathBuf>,
    /// The cluster key file. It need not exist unless the backup is encrypted.
    #[arg(long, env = "HANSARD_CLUSTER_KEY", value_name = "FILE")]
    cluster_key: Option<PathBuf>,
    /// The nodes' stores of archived history. Required if any history is archived.
    #[arg(long, env = "HANSARD_HISTORY_STORES", value_name = "PLACE,...", value_delimiter = ',')]
    history_stores: Vec<String>,
    /// Check only that every file is present and matches its checksum. This needs no key, and tests neither a restore nor
    /// archived history.
    #[arg(long)]
    checksums_only: bool,
    /// Verify only the meta shard and the shards of this part, so that several machines can share the work.
    #[arg(long, value_name = "I/N", default_value = "0/1")]
    part: Part,
    /// This machine's site. Shards that are confined to other sites are left out. Required if any shard is confined.
    #[arg(long, env = "HANSARD_SITE", value_name = "SITE")]
    site: Option<String>,
}

pub(super) async fn run(args: VerifyArgs) -> Result<Exit> {
    let drill = Drill {
        stores: &args.places.store,
        id: args.id.as_deref().or(args.positional_id.as_deref()),
        scratch: args.scratch,
        history: history_stores(&args.history_stores)?,
        cluster_key: args.cluster_key,
        checksums_only: args.checksums_only,
        part: args.part,
        site: args.site.as_deref(),
    };
    let Verified { id, until, skipped, checked } = verify::run(drill).await?;
    let scope = if skipped.is_empty() { String::new() } else { format!(" without checking {}", shard_list(&skipped)) };
    match checked {
        Checked::Checksums(files) => {
            print::line(&format!(
                "{id} is complete{scope}: verified only the checksums of {files} files, up to {until}"
            ))?;
        }
        Checked::Restore { entries, attachments: FileCounts { intact, excluded, .. } } => {
            print::line(&format!("{id} is valid{scope}: verified {entries} audit log entries, up to {until}"))?;
            if intact > 0 {
                print::line(&format!("verified {intact} attachments"))?;
            }
            if excluded > 0 {
                eprintln!("warning: this backup does not contain {excluded} attachments; take backups with --files");
            }
        }
    }
    Ok(Exit::Ok)
}
