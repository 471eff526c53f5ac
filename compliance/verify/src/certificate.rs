//! Drafts the certificate with which a qualified person can submit an export as evidence without testifying. The draft
//! contains the computed facts, and blanks for the facts that only the signer knows.

use std::fmt::Write as _;
use std::fs::File;
use std::io::{ErrorKind, Write as _};
use std::path::Path;

use anyhow::{Context, Result};
use chrono::Utc;
use hansard_command::exit::Failure;
use hansard_command::text;
use hansard_export::sums;
use hansard_export::{Manifest, RELEASE};

use super::imports::NOT_WITNESSED;
use super::report::Report;

/// A blank for the signer to fill in.
const OPEN: &str = "________________";

/// Writes the draft for an export that passed verification.
///
/// # Errors
/// Fails if `file` exists, since it may already be filled in.
pub fn write(file: &Path, folder: &Path, report: &Report) -> Result<()> {
    let manifest = Manifest::read(folder)?;
    let text = text(&folder.display().to_string(), &manifest, &sums::hash(folder, "manifest.json")?, report)?;
    let mut out = match File::create_new(file) {
        Err(error) if error.kind() == ErrorKind::AlreadyExists => {
            return Err(Failure::refused(format!("{} already exists; choose another file", file.display())).into());
        }
        out => out.with_context(|| format!("cannot create {}", file.display()))?,
    };
    out.write_all(text.as_bytes()).with_context(|| format!("cannot write {}", file.display()))?;
    Ok(())
}

fn text(folder: &str, manifest: &Manifest, manifest_hash: &str, report: &Report) -> Result<String, std::fmt::Error> {
    let Manifest { cluster, release, sums, .. } = manifest;
    let made_by = if release.is_empty() { "an earlier release" } else { release };
    let newest = report.until_us.map_or_else(|| "none".to_owned(), text::utc_time);
    let now = text::utc_time(Utc::now().timestamp_micros());
    let mut out = format!(
        "DRAFT. The signer completes the lines marked {OPEN}. Have a lawyer review this first. Give the opposing \
         party\n\
         notice and an opportunity to inspect the records (Rule 902(11)).\n\n\
         CERTIFICATION OF ELECTRONIC RECORDS\n\
         Federal Rules of Evidence 902(13) and 902(14)\n\n\
         1. My name is {OPEN}. I am {OPEN} (position) at {OPEN}.\n\n\
         2. My knowledge of the system and its records, and the training and experience on which it is based:\n   \
         {OPEN}\n\n\
         3. The records are the export in the folder {folder}, from the Hansard cluster {cluster}.\n   \
         How, when and by whom the export was made, and how it has been stored since:\n   \
         {OPEN}\n\n\
         4. The process. Hansard writes each message, edit and deletion to an append-only audit log when it accepts \
         it.\n   \
         Each entry is hashed (SHA-256) into a tree over all entries of its part of the log, called a shard (RFC \
         6962).\n   \
         Each machine that stores the shard computes the tree independently. A checkpoint of the tree is valid when \
         more\n   \
         than half of these machines have signed it (Ed25519). If an entry is later changed, removed or inserted, \
         the log\n   \
         no longer matches the checkpoint. My basis for stating that the system worked this way when these records \
         were made:\n   \
         {OPEN}\n\n\
         5. The verification. On {now}, `hansard audit verify` (release {RELEASE}) recomputed all hashes of\n   \
         this export (written by {made_by}) and found no discrepancy. It reported that the export\n   \
         {verdict}.\n   \
         The latest entry is dated {newest}.\n\n",
        verdict = report.verdict(),
    );
    writeln!(out, "6. Digital identification of the copy (SHA-256):\n   manifest.json  {manifest_hash}")?;
    if !sums.is_empty() {
        writeln!(out, "   {}     {sums}, which lists the hashes of all other files", sums::NAME)?;
    }
    writeln!(out, "\n7. The signed checkpoints (shard, number of entries, root hash):")?;
    report.checkpoints.iter().try_for_each(|checkpoint| writeln!(out, "   {checkpoint}"))?;
    writeln!(out, "   signed with these keys:")?;
    report.keys.iter().try_for_each(|key| writeln!(out, "   {key}"))?;
    let known = match report.unverified_keys.is_empty() {
        true => "The verification accepted only independently obtained keys. Their source:",
        false => "No trusted keys were supplied. My basis for stating that these are the cluster's keys:",
    };
    writeln!(out, "   {known}\n   {OPEN}\n")?;
    let mut open: Vec<String> = report.unchecked.iter().cloned().chain(report.masked_entry_notes()).collect();
    if report.imports.claims > 0 {
        open.push(format!("Imported entries are proved only from the time of their import. {NOT_WITNESSED}."));
        open.extend(report.imports.notes());
    }
    if !open.is_empty() {
        writeln!(out, "8. Limits of the verification:")?;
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
