//! `hansard audit verify`: detects the kind of the given path, and runs the matching check.

use std::collections::BTreeMap;
use std::path::PathBuf;

use anyhow::Result;
use clap::Args;
use hansard_storage::{KeyFile, KeySource, OfflineStore};
use hansard_verify::entry_proof::{self, ProvedEntry};
use hansard_verify::trusted::TrustedState;
use hansard_verify::{Report, certificate, data_directory, export, tiles, trusted};
use prost_types::Timestamp;
use serde_json::{Value, json};

use super::archived_pages::ArchivedPages;
use crate::exit::{Exit, Failure};
use crate::output::{Output, print};
use crate::parse::timestamp::time;
use crate::settings::node::history_stores;

/// The arguments of `hansard audit verify`.
#[derive(Debug, Args)]
pub(crate) struct VerifyArgs {
    /// An export directory, a witness directory, a stopped node's data directory, or a file from `hansard audit proof`.
    #[arg(value_name = "PATH")]
    path: PathBuf,
    /// Trusted evidence to compare with: a witness directory, an earlier export, or a file from `hansard audit keys` or
    /// `hansard audit watch`. Obtain it independently of the party you are checking. Can be repeated.
    #[arg(long, value_name = "PATH")]
    known: Vec<PathBuf>,
    /// Require an export to contain all entries from --known up to this time, such as 2026-04-01T00:00:00Z. By default,
    /// it must contain those up to the time of the export, unless a restore or failover has lost them.
    #[arg(long, value_name = "TIME", value_parser = time)]
    until: Option<Timestamp>,
    /// A file with the entry that `hansard audit proof` printed. Needed only for proofs from earlier releases, which do
    /// not contain it.
    #[arg(long, value_name = "FILE")]
    line: Option<PathBuf>,
    /// Write a draft certificate for the export to this file, under Federal Rules of Evidence 902(13) and (14). The
    /// signer fills in their name, qualifications, place and date.
    #[arg(long, value_name = "FILE")]
    certificate: Option<PathBuf>,
    /// The cluster key file. Needed to verify an encrypted data directory.
    #[arg(long, env = "HANSARD_CLUSTER_KEY", value_name = "FILE")]
    cluster_key: Option<PathBuf>,
    /// The nodes' stores of archived history. Needed to verify a data directory in which any history is archived.
    #[arg(long, env = "HANSARD_HISTORY_STORES", value_name = "PLACE,...", value_delimiter = ',')]
    history_stores: Vec<String>,
    /// Fail if anything could not be checked, such as absent attachments or signing keys that --known does not confirm.
    #[arg(long)]
    strict: bool,
    /// The output format.
    #[arg(long, value_enum, default_value_t)]
    output: Output,
}

pub(super) fn run(args: &VerifyArgs) -> Result<Exit> {
    let (path, known) = (&args.path, trusted::read(&args.known)?);
    let shown = path.display().to_string();
    let is_export = path.join("manifest.json").exists();
    if args.certificate.is_some() && !is_export {
        let what = "is not an export; --certificate requires an export directory";
        return Err(Failure::usage(format!("{shown} {what}")).into());
    }
    if path.is_file() {
        return show_entry(&entry_proof::verify(path, args.line.as_deref(), &known, args.strict)?, args.output);
    }
    if is_export {
        let until_us = args.until.map(|until| until.seconds * 1_000_000 + i64::from(until.nanos) / 1_000);
        let report = export::check(path, &known, until_us)?;
        let exit = show(&report, &shown, args)?;
        if let Some(file) = &args.certificate {
            certificate::write(file, path, &report)?;
            eprintln!("wrote a draft certificate to {}; have a lawyer review it before signing", file.display());
        }
        return Ok(exit);
    }
    let show_other = |mut report: Report| {
        if args.until.is_some() {
            report.add_unchecked("--until applies only to exports");
        }
        show(&report, &shown, args)
    };
    if path.join("IDENTITY").exists() {
        let keys = args.cluster_key.clone().map(|file| KeyFile(file).keyring()).transpose()?;
        let store = OfflineStore::open(path, keys.as_ref())?
            .ok_or_else(|| Failure::usage(format!("no node has ever run on {shown}")))?;
        return show_other(check_data_directory(&store, &args.history_stores, &known)?);
    }
    if let Some(report) = tiles::check(path, &known)? {
        return show_other(report);
    }
    let what = "is not an export, a witness directory, a node data directory or a file from `hansard audit proof`";
    Err(Failure::usage(format!("{shown} {what}")).into())
}

/// Verifies the rows of a stopped node, together with their archived pages.
fn check_data_directory(store: &OfflineStore, locations: &[String], known: &TrustedState) -> Result<Report> {
    let (stores, mut sources, mut shards) = (history_stores(locations)?, Vec::new(), BTreeMap::new());
    for (shard, rows) in store.shards() {
        let pages = ArchivedPages::new(*shard, stores.clone());
        shards.insert(*shard, rows.clone().with_pages(pages.clone()));
        sources.push(pages);
    }
    let report = data_directory::check(store.identity().cluster.unwrap_or_default(), &shards, known);
    sources.iter().try_for_each(|pages| pages.check())?;
    report
}

/// Prints the report about `path`. Returns the summary as an error if the verification failed.
fn show(report: &Report, path: &str, args: &VerifyArgs) -> Result<Exit> {
    let (passed, summary) = (report.failure(args.strict).is_none(), report.summary(path, args.strict));
    match args.output {
        Output::Json => print::line(&report.to_json(path, args.strict).to_string())?,
        Output::Table => {
            report.notes().iter().try_for_each(|line| print::line(line))?;
            if passed {
                print::line(&summary)?;
            }
        }
    }
    if passed { Ok(Exit::Ok) } else { Err(Failure::refused(summary).into()) }
}

fn show_entry(ProvedEntry { line, signers, unchecked, summary }: &ProvedEntry, output: Output) -> Result<Exit> {
    if output == Output::Json {
        let entry: Value = serde_json::from_str(line)?;
        let report = json!({ "passed": true, "summary": summary, "unchecked": unchecked.as_slice(), "entry": entry });
        print::line(&report.to_string())?;
        return Ok(Exit::Ok);
    }
    print::line(line)?;
    print::line(match unchecked {
        None => "signed with these trusted keys",
        Some(_) => {
            "signed with these unverified keys; compare them with keys that you trust, or pass those with --known"
        }
    })?;
    signers.iter().try_for_each(|key| print::line(&format!("  {key}")))?;
    print::line(summary)?;
    Ok(Exit::Ok)
}
