//! The result of a verification.

use std::collections::{BTreeMap, BTreeSet};

use hansard_command::text;
use hansard_domain::restored::Statement;
use hansard_domain::stored_text;
use serde_json::{Value, json};

use super::imports::{Imports, NOT_WITNESSED};

/// The maximum number of findings printed. The rest are only counted, since one fault can cause millions.
const MAX_PRINTED_FINDINGS: usize = 20;

pub(super) const STRICT_FAILURE: &str = "failed strict verification. Not checked";
pub(super) const UNVERIFIED_KEYS: &str = "whether the signing keys belong to the cluster (no keys were supplied: add \
     --known with the output of `hansard audit keys`)";

#[derive(Debug, Default)]
pub struct Report {
    /// The number of entries whose hashes were computed.
    pub(super) entries: u64,
    pub(super) shards: usize,
    pub(super) rooms: usize,
    /// Describes the selection of a partial export. `None` for a full export.
    pub(super) selection: Option<String>,
    /// The time of the newest entry, in microseconds UTC.
    pub(super) until_us: Option<i64>,
    /// The verification errors. Each gives the location, the problem and the remedy.
    pub(super) findings: Vec<String>,
    /// The items that could not be checked, each with the reason.
    pub(super) unchecked: Vec<String>,
    /// The entries that have masked passages, each with the reasons.
    pub(super) masked: Vec<String>,
    pub(super) imports: Imports,
    /// Each shard's signed checkpoint: its origin, size and root hash.
    pub(super) checkpoints: Vec<String>,
    /// The keys that signed the checkpoints.
    pub(super) keys: BTreeSet<String>,
    /// Informational lines about verified facts, such as signatures and restores.
    pub(super) details: Vec<String>,
    /// Descriptions of the changes that forced failovers may have lost.
    pub(super) losses: BTreeSet<String>,
    /// For the source of each restore, the time up to which no shard lacks anything, in microseconds UTC.
    pub(super) restores: BTreeMap<String, i64>,
    /// Whether trusted evidence has entries that a restore or failover has lost.
    pub(super) lacks_known_entries: bool,
    /// The keys that signed the checkpoints, if the user supplied no trusted keys to compare them with.
    pub(super) unverified_keys: BTreeSet<String>,
}

impl Report {
    /// Returns the result for `path` in one message: the failure, or else what was verified.
    pub fn summary(&self, path: &str, strict: bool) -> String {
        format!("{path} {}", self.failure(strict).unwrap_or_else(|| self.verdict()))
    }

    pub fn to_json(&self, path: &str, strict: bool) -> Value {
        json!({
            "passed": self.failure(strict).is_none(), "summary": self.summary(path, strict), "errors": self.findings,
            "unchecked": self.all_unchecked(), "unverifiedKeys": self.unverified_keys, "entries": self.entries,
            "selection": self.selection, "possibleLosses": self.possible_losses(), "details": self.details,
            "importedEntries": self.imports.claims, "imports": self.imports.to_json(),
        })
    }

    /// Notes that something could not be checked.
    pub fn add_unchecked(&mut self, what: &str) {
        self.unchecked.push(what.to_owned());
    }

    /// Notes that a shard's audit log continues an earlier one. A forced failover is in `losses` instead.
    pub(super) fn add_restore(&mut self, statement: &Statement) {
        if statement.lost_office().is_none() {
            let until_us = self.restores.entry(stored_text::display_source(&statement.source));
            until_us.and_modify(|it| *it = statement.until_us.min(*it)).or_insert(statement.until_us);
        }
    }

    fn possible_losses(&self) -> Vec<String> {
        let restores = self.restores.iter().map(|(source, until_us)| match until_us {
            0 => "a shard was restarted empty".to_owned(),
            _ => format!("the restore from {source} may have lost changes made after {}", text::utc_time(*until_us)),
        });
        let known = self.lacks_known_entries.then(|| "--known has entries that the cluster has lost".to_owned());
        known.into_iter().chain(restores).chain(self.losses.iter().cloned()).collect()
    }

    /// Returns the lines that precede the summary.
    pub fn notes(&self) -> Vec<String> {
        let mut lines =
            [self.details.clone(), self.imports.notes(), self.unchecked.clone(), self.masked_entry_notes()].concat();
        if self.findings.is_empty() && !self.unverified_keys.is_empty() {
            let warning = "signed with these unverified keys. A forger could rewrite everything and sign it with other \
                 keys. Compare them with a trusted copy of the output of `hansard audit keys`, or pass that file \
                 with --known";
            lines.push(warning.to_owned());
            lines.extend(self.unverified_keys.iter().map(|key| format!("  {key}")));
        }
        lines
    }

    /// Lists everything that could not be checked, including masked texts and signing keys.
    fn all_unchecked(&self) -> Vec<String> {
        let mut all = self.unchecked.clone();
        if !self.masked.is_empty() {
            all.push(format!("the remaining text of {} masked entries", self.masked.len()));
        }
        if !self.unverified_keys.is_empty() {
            all.push(UNVERIFIED_KEYS.to_owned());
        }
        all
    }

    /// Returns the reason why verification fails, or `None` if it passes. With `strict`, anything unchecked is a
    /// failure too.
    pub fn failure(&self, strict: bool) -> Option<String> {
        if self.findings.is_empty() {
            let unchecked = self.all_unchecked().join("; ");
            return (strict && !unchecked.is_empty()).then(|| format!("{STRICT_FAILURE}: {unchecked}"));
        }
        let mut findings = self.findings[..self.findings.len().min(MAX_PRINTED_FINDINGS)].join("\n  ");
        if self.findings.len() > MAX_PRINTED_FINDINGS {
            findings += &format!("\n  and {} more", self.findings.len() - MAX_PRINTED_FINDINGS);
        }
        Some(format!("failed verification:\n  {findings}"))
    }

    /// Returns report lines that list the masked entries, and explain how much of them is proved.
    pub(super) fn masked_entry_notes(&self) -> Vec<String> {
        if self.masked.is_empty() {
            return Vec::new();
        }
        let what = "these entries have masked passages. Their authors, times and full-text hashes are proved. The remaining \
             text and the legal ground come from the exporter, and are not proved. To prove the full text, use \
             `hansard audit proof` and compare the `leaf` value";
        let entries = self.masked.iter().map(|entry| format!("  {entry}"));
        [what.to_owned()].into_iter().chain(entries).collect()
    }

    /// Returns the summary of a verification without findings: what was verified, and up to when.
    pub(super) fn verdict(&self) -> String {
        let Self { entries, shards, rooms, selection, until_us, masked, .. } = self;
        let until = until_us.map_or_else(String::new, |until_us| format!(", up to {}", text::utc_time(until_us)));
        let claims = match self.imports.claims {
            0 => String::new(),
            count => format!(". {count} entries are imported claims: {NOT_WITNESSED}"),
        };
        // A witness folder does not count rooms.
        let rooms = if *rooms == 0 { String::new() } else { format!(" from {rooms} rooms") };
        let counted = format!("{entries} entries{rooms} in {shards} shards{until}{claims}");
        let losses = match self.possible_losses().as_slice() {
            [] => String::new(),
            all => format!(". Possible losses: {}", all.join("; ")),
        };
        let unchecked = match self.all_unchecked().as_slice() {
            [] => String::new(),
            all => format!(". Not checked: {}", all.join("; ")),
        };
        match selection {
            None if !losses.is_empty() => format!("is unaltered, but may be incomplete: {counted}{unchecked}{losses}"),
            None if !self.unchecked.is_empty() => format!("is only partly verified: {counted}{unchecked}"),
            None => format!("is complete and verified: {counted}{unchecked}"),
            Some(selection) => {
                let exception = match masked.len() {
                    0 => String::new(),
                    count => {
                        format!(", except for the remaining text of {count} masked entries")
                    }
                };
                format!(
                    "is a partial export: {selection}; {counted}. The included entries are verified{exception}. This does not \
                     prove that no other messages, edits or deletions exist{unchecked}{losses}"
                )
            }
        }
    }
}
