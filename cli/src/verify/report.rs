//! The findings of a check, and how they are printed.

use std::collections::BTreeSet;

use anyhow::Result;
use serde_json::json;

use crate::exit::{Exit, Failure};
use crate::output::{Output, print, render};

/// Findings beyond this are only counted: where one entry is wrong, a million may be.
const SHOWN: usize = 20;

pub(super) const STRICT_FAILURE: &str = "failed strict verification. Not checked";
pub(super) const UNVERIFIED_KEYS: &str = "whether the signing keys belong to the cluster (use --known)";

/// What a check has counted, proved, found wrong, and left unchecked.
#[derive(Debug, Default)]
pub(super) struct Report {
    /// Entries whose hashes were computed.
    pub(super) entries: u64,
    /// Records.
    pub(super) records: usize,
    /// Rooms.
    pub(super) rooms: usize,
    /// Describes the selection of a partial export; none if it has everything.
    pub(super) choice: Option<String>,
    /// The time of the newest entry, microseconds UTC.
    pub(super) until_us: Option<i64>,
    /// What is wrong: where, what, and what to do.
    pub(super) wrong: Vec<String>,
    /// What could not be checked, and why.
    pub(super) unchecked: Vec<String>,
    /// Entries of which passages are kept back, and on what grounds.
    pub(super) blackened: Vec<String>,
    /// How each record was signed: whose, how many entries, and the root over them.
    pub(super) checkpoints: Vec<String>,
    /// Keys that have signed it.
    pub(super) keys: BTreeSet<String>,
    /// Lines about what was verified, such as signatures and restores.
    pub(super) signed: Vec<String>,
    /// What failovers may have lost.
    pub(super) losses: BTreeSet<String>,
    /// Keys that have signed it, if the user named no keys to compare them with.
    pub(super) unnamed_keys: BTreeSet<String>,
}

impl Report {
    /// Prints the report about the path `what`.
    ///
    /// # Errors
    /// Something is wrong, or `strict` is set and something could not be checked.
    pub(super) fn show(&self, what: &str, output: Output, strict: bool) -> Result<Exit> {
        let failure = self.failure(strict);
        let summary = format!("{what} {}", failure.clone().unwrap_or_else(|| self.verdict()));
        match output {
            Output::Json => {
                let report = json!({
                    "passed": failure.is_none(), "summary": summary, "errors": self.wrong,
                    "unchecked": self.all_unchecked(), "unverifiedKeys": self.unnamed_keys, "entries": self.entries,
                    "selection": self.choice, "possibleLosses": self.losses, "details": self.signed,
                });
                print::line(&report.to_string())?;
            }
            Output::Table => {
                self.print_details()?;
                if failure.is_none() {
                    print::line(&summary)?;
                }
            }
        }
        if failure.is_some() { Err(Failure::refused(summary).into()) } else { Ok(Exit::Ok) }
    }

    fn print_details(&self) -> Result<()> {
        for line in self.signed.iter().chain(&self.unchecked).chain(&self.kept_back()) {
            print::line(line)?;
        }
        if self.wrong.is_empty() && !self.unnamed_keys.is_empty() {
            print::line(
                "signed with these unverified keys. A forger could rewrite everything and sign it with other \
                 keys. Compare them with a trusted copy of the output of `hansard audit keys`, or pass that file \
                 with --known",
            )?;
            self.unnamed_keys.iter().try_for_each(|key| print::line(&format!("  {key}")))?;
        }
        Ok(())
    }

    /// Everything that could not be checked, including masked texts and signing keys.
    fn all_unchecked(&self) -> Vec<String> {
        let mut all = self.unchecked.clone();
        if !self.blackened.is_empty() {
            all.push(format!("the remaining text of {} masked entries", self.blackened.len()));
        }
        if !self.unnamed_keys.is_empty() {
            all.push(UNVERIFIED_KEYS.to_owned());
        }
        all
    }

    /// Why verification fails, if it does.
    pub(super) fn failure(&self, strict: bool) -> Option<String> {
        if self.wrong.is_empty() {
            let unchecked = self.all_unchecked().join("; ");
            return (strict && !unchecked.is_empty()).then(|| format!("{STRICT_FAILURE}: {unchecked}"));
        }
        let mut findings = self.wrong[..self.wrong.len().min(SHOWN)].join("\n  ");
        if self.wrong.len() > SHOWN {
            findings += &format!("\n  and {} more", self.wrong.len() - SHOWN);
        }
        Some(format!("failed verification:\n  {findings}"))
    }

    /// What is proved of texts with blackened passages, and of which.
    pub(super) fn kept_back(&self) -> Vec<String> {
        if self.blackened.is_empty() {
            return Vec::new();
        }
        let what = "these entries have masked passages. Their authors, times and full-text hashes are proved. The remaining \
             text and the legal ground come from the exporter, and are not proved. To prove the full text, use \
             `hansard audit proof` and compare the `leaf` value";
        let entries = self.blackened.iter().map(|entry| format!("  {entry}"));
        [what.to_owned()].into_iter().chain(entries).collect()
    }

    /// The closing sentence of a check without findings: what was verified, and up to when.
    pub(super) fn verdict(&self) -> String {
        let Self { entries, records, rooms, choice, until_us, blackened, .. } = self;
        let until = until_us.map_or_else(String::new, |until_us| format!(", up to {}", render::utc_time(until_us)));
        let counted = format!("{entries} entries from {rooms} rooms in {records} shards{until}");
        let losses: String = self.losses.iter().map(|loss| format!(". After a failover, {loss}")).collect();
        let unchecked = match self.all_unchecked().as_slice() {
            [] => String::new(),
            all => format!(". Not checked: {}", all.join("; ")),
        };
        match choice {
            None if !losses.is_empty() => format!("is unaltered, but may be incomplete: {counted}{unchecked}{losses}"),
            None if !self.unchecked.is_empty() => format!("is only partly verified: {counted}{unchecked}"),
            None => format!("is complete and verified: {counted}{unchecked}"),
            Some(choice) => {
                let but = match blackened.len() {
                    0 => String::new(),
                    count => {
                        format!(", except for the remaining text of {count} masked entries")
                    }
                };
                format!(
                    "is a partial export: {choice}; {counted}. The included entries are verified{but}. This does not \
                     prove that no other messages, edits or deletions exist{unchecked}{losses}"
                )
            }
        }
    }
}
