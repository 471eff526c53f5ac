//! Drafts the certificate by which a qualified person makes an export evidence without testifying. The program fills in
//! what it has computed, and leaves blanks for what only that person knows.

use std::fmt::Write as _;
use std::fs::File;
use std::io::{ErrorKind, Write as _};
use std::path::Path;

use anyhow::{Context, Result};
use chrono::Utc;
use hansard_export::sums;
use hansard_export::{Manifest, RELEASE};

use super::report::Report;
use crate::exit::Failure;
use crate::output::{print, render};

/// A blank for the signer to fill in.
const OPEN: &str = "________________";

/// Writes it beside an export with which nothing is wrong.
///
/// # Errors
/// There is such a file: somebody may have filled it in.
pub(super) fn write(file: &Path, folder: &Path, report: &Report) -> Result<()> {
    let manifest = Manifest::read(folder)?;
    let text = text(&folder.display().to_string(), &manifest, &sums::hash(folder, "manifest.json")?, report)?;
    let mut out = match File::create_new(file) {
        Err(error) if error.kind() == ErrorKind::AlreadyExists => {
            return Err(Failure::refused(format!("{} is there already: name another file", file.display())).into());
        }
        out => out.with_context(|| format!("making {}", file.display()))?,
    };
    out.write_all(text.as_bytes()).with_context(|| format!("writing {}", file.display()))?;
    print::line(&format!("{} is a draft of a certificate: have a lawyer read it before anybody signs", file.display()))
}

fn text(folder: &str, manifest: &Manifest, manifest_hash: &str, report: &Report) -> Result<String, std::fmt::Error> {
    let Manifest { cluster, release, sums, .. } = manifest;
    let made_by = if release.is_empty() { "an earlier release" } else { release };
    let newest = report.until_us.map_or_else(|| "none".to_owned(), render::utc_time);
    let now = render::utc_time(Utc::now().timestamp_micros());
    let mut out = format!(
        "DRAFT. Lines with {OPEN} are for whoever signs. Have a lawyer read it first, and see to it that the other side gets notice\n\
         and can look at the records (Rule 902(11)).\n\n\
         CERTIFICATION OF ELECTRONIC RECORDS\n\
         Federal Rules of Evidence 902(13) and 902(14)\n\n\
         1. My name is {OPEN}. I am {OPEN} (position) at {OPEN}.\n\n\
         2. What I know of the system and of its records, and by what training and work I know it:\n   {OPEN}\n\n\
         3. The records are the export in the folder {folder}, of the Hansard cluster {cluster}.\n   \
         How it was made, by whom, on what day, and how it was kept since:\n   {OPEN}\n\n\
         4. The process. Hansard writes each message, change and deletion as an entry of an append-only record, at the time at which it\n   \
         is accepted. Each entry is hashed (SHA-256) into a tree over all entries of its record (RFC 6962). The machines that keep the\n   \
         record compute the tree each by itself, and a checkpoint of it counts with the signatures (Ed25519) of more than half of them.\n   \
         An entry that is changed, left out or put in afterwards no longer fits to what was signed. That the system worked so\n   \
         when these records were made, I know from:\n   {OPEN}\n\n\
         5. The check. On {now}, `hansard audit verify` of release {RELEASE} computed all hashes of this export again, which release\n   \
         {made_by} wrote, and found nothing wrong. In its words, the export\n   {verdict}.\n   The newest entry is of {newest}.\n\n",
        verdict = report.verdict(),
    );
    writeln!(out, "6. Digital identification of the copy (SHA-256):\n   manifest.json  {manifest_hash}")?;
    if !sums.is_empty() {
        writeln!(out, "   {}     {sums}, which has the hashes of all other files", sums::NAME)?;
    }
    writeln!(out, "\n7. What was signed, as record, number of entries, and root of the tree:")?;
    report.checkpoints.iter().try_for_each(|checkpoint| writeln!(out, "   {checkpoint}"))?;
    writeln!(out, "   by these keys:")?;
    report.keys.iter().try_for_each(|key| writeln!(out, "   {key}"))?;
    let known = match report.unnamed_keys.is_empty() {
        true => "The check was given keys from elsewhere, and counted no others. Where they came from:",
        false => "The check was not told which keys are the cluster's. How I know that these are:",
    };
    writeln!(out, "   {known}\n   {OPEN}\n")?;
    let open: Vec<String> = report.unchecked.iter().cloned().chain(report.kept_back()).collect();
    if !open.is_empty() {
        writeln!(out, "8. What the check does not show:")?;
        open.iter().try_for_each(|what| writeln!(out, "   {what}"))?;
        writeln!(out)?;
    }
    writeln!(
        out,
        "I declare under penalty of perjury under the laws of the United States of America that the foregoing is true and correct.\n\n\
         Executed on {OPEN} (date) at {OPEN} (place).\n\n\
         Signature: {OPEN}\nName: {OPEN}"
    )?;
    Ok(out)
}
