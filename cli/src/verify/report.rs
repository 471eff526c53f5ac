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
                    "signed with these keys, which you did not name. Whoever wrote all of it anew could sign with others: compare them with those of \
                     `hansard audit keys` that came to you by a way that you trust, or name that file with --known",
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
        Err(Failure::refused(format!("{what} is not what was recorded:\n  {said}")).into())
    }

    /// What is proved of texts with blackened passages, and of which.
    pub(super) fn kept_back(&self) -> Vec<String> {
        if self.blackened.is_empty() {
            return Vec::new();
        }
        let what = "passages are blackened in these entries. Who wrote them and when, and the hash of the whole text, are proved; the rest of the text and \
                    the ground are the word of whoever exported it. To whom the whole text is shown, `hansard audit proof` proves it by the same `leaf`";
        let entries = self.blackened.iter().map(|entry| format!("  {entry}"));
        [what.to_owned()].into_iter().chain(entries).collect()
    }

    /// The closing sentence of a check without findings: what was verified, and up to when.
    pub(super) fn verdict(&self) -> String {
        let Self { entries, records, rooms, choice, until_us, blackened, .. } = self;
        let until = until_us.map_or_else(String::new, |until_us| format!(", until {}", render::utc_time(until_us)));
        let counted = format!("{entries} entries of {rooms} rooms in {records} records{until}");
        let losses: String = self.losses.iter().map(|loss| format!(". After a failover, {loss}")).collect();
        match choice {
            None if !losses.is_empty() => format!("is unaltered, but may be incomplete: {counted}{losses}"),
            None => format!("is whole: {counted}"),
            Some(choice) => {
                let but = match blackened.len() {
                    0 => String::new(),
                    count => {
                        format!(", but for what is left of {count} texts with blackened passages, which nothing proves")
                    }
                };
                format!(
                    "is a choice, and not everything: {choice}; {counted}. What is there was recorded so{but}. That nothing else was said, changed or \
                     deleted it does not show{losses}"
                )
            }
        }
    }
}
