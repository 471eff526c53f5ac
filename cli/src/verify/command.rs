//! `hansard audit verify`: finds out what kind of path it was given, and runs the check for that kind.

use std::path::PathBuf;

use anyhow::Result;
use clap::Args;
use hansard_storage::{KeyFile, KeySource};
use prost_types::Timestamp;

use super::{certificate, data_directory, entry_proof, export, tiles, trusted};
use crate::exit::{Exit, Failure};
use crate::parse::timestamp::time;

/// `audit verify`
#[derive(Debug, Args)]
pub(crate) struct VerifyArgs {
    /// The folder of an export, of a witness, or the data directory of a node that is stopped; or the file of `hansard audit proof`.
    #[arg(value_name = "PATH")]
    path: PathBuf,
    /// What you know from elsewhere: a witness's folder, an earlier export, a file of `hansard audit keys` or of `hansard audit watch`. It must
    /// not come from whom you check.
    #[arg(long, value_name = "PATH")]
    known: Vec<PathBuf>,
    /// The export is to have all that you know until then, such as 2026-04-01T00:00:00Z [default: until it was made].
    #[arg(long, value_name = "TIME", value_parser = time)]
    until: Option<Timestamp>,
    /// The line of the entry that a file of `hansard audit proof` proves, if it was written by an earlier release and does not hold it.
    #[arg(long, value_name = "FILE")]
    line: Option<PathBuf>,
    /// Write a draft of a certificate for the Federal Rules of Evidence 902(13) and (14) here, with all that is known of an export. Who signs it, what
    /// they know, place and date are left to them.
    #[arg(long, value_name = "FILE")]
    certificate: Option<PathBuf>,
    /// The cluster's keys, for the data directory of a node that seals what it stores.
    #[arg(long, env = "HANSARD_CLUSTER_KEY", value_name = "FILE")]
    cluster_key: Option<PathBuf>,
}

pub(crate) fn run(args: &VerifyArgs) -> Result<Exit> {
    let (path, known) = (&args.path, trusted::read(&args.known)?);
    let shown = path.display().to_string();
    let is_export = path.join("manifest.json").exists();
    if args.certificate.is_some() && !is_export {
        let what = "is no export: certificates are drafted for the folder of one";
        return Err(Failure::usage(format!("{shown} {what}")).into());
    }
    if path.is_file() {
        return entry_proof::verify(path, args.line.as_deref(), &known);
    }
    if is_export {
        let until_us = args.until.map(|until| until.seconds * 1_000_000 + i64::from(until.nanos) / 1_000);
        let report = export::check(path, &known, until_us)?;
        let exit = report.show(&shown)?;
        if let Some(file) = &args.certificate {
            certificate::write(file, path, &report)?;
        }
        return Ok(exit);
    }
    if path.join("IDENTITY").exists() {
        let keys = args.cluster_key.clone().map(|file| KeyFile(file).keyring()).transpose()?;
        return data_directory::check(path, keys.as_ref(), &known)?.show(&shown);
    }
    if let Some(report) = tiles::check(path, &known)? {
        return report.show(&shown);
    }
    let what = "is no export, no witness's folder, no node's data directory and no file of `hansard audit proof`";
    Err(Failure::usage(format!("{shown} {what}")).into())
}
