//! The findings of a check, and how they are printed.

use std::collections::BTreeSet;

use anyhow::Result;

use crate::exit::{Exit, Failure};
use crate::output::{print, render};

/// Findings beyond this are only counted: where one entry is wrong, a million may be.
const SHOWN: usize = 20;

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
    /// Prints it.
    ///
    /// # Errors
    /// Something is wrong.
    pub(super) fn show(&self, what: &str) -> Result<Exit> {
        for line in self.signed.iter().chain(&self.unchecked).chain(&self.kept_back()) {
            print::line(line)?;
        }
        if self.wrong.is_empty() {
            if !self.unnamed_keys.is_empty() {
                print::line(
                    "signed with these unverified keys. A forger could rewrite everything and sign it with other \
                     keys. Compare them with a trusted copy of the output of `hansard audit keys`, or pass that file \
                     with --known",
                )?;
                self.unnamed_keys.iter().try_for_each(|key| print::line(&format!("  {key}")))?;
            }
            print::line(&format!("{what} {}", self.verdict()))?;
            return Ok(Exit::Ok);
        }
        let mut said = self.wrong[..self.wrong.len().min(SHOWN)].join("\n  ");
        if self.wrong.len() > SHOWN {
            said += &format!("\n  and {} more", self.wrong.len() - SHOWN);
        }
        Err(Failure::refused(format!("{what} failed verification:\n  {said}")).into())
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
        match choice {
            None if !losses.is_empty() => format!("is unaltered, but may be incomplete: {counted}{losses}"),
            None => format!("is complete and verified: {counted}"),
            Some(choice) => {
                let but = match blackened.len() {
                    0 => String::new(),
                    count => {
                        format!(", except for the remaining text of {count} masked entries")
                    }
                };
                format!(
                    "is a partial export: {choice}; {counted}. The included entries are verified{but}. This does not \
                     prove that no other messages, edits or deletions exist{losses}"
                )
            }
        }
    }
}
