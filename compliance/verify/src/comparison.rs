//! Compares a shard's exported audit log with the trusted checkpoints and copies, including those from before a restore
//! or failover.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use hansard_domain::restored::Statement;
use hansard_domain::tree::Hash;
use hansard_domain::{ClusterId, Header};
use hansard_evidence::{Checkpoint, Origin};

use super::copies::{
    ExportedRecord, RecordCopy, count_missing, ends_early, has_later_entries, history_rewritten, lost_before_until,
    unknown_age,
};
use super::lines::FileFindings;
use super::report::Report;
use super::restored;
use super::trusted::TrustedState;

pub(super) struct ExportedShard<'a> {
    pub(super) origin: Origin,
    /// This cluster, and the clusters that it was restored from.
    pub(super) clusters: &'a [ClusterId],
    /// The ids that later restores gave this cluster.
    pub(super) later_clusters: &'a BTreeSet<ClusterId>,
    /// The time of the export's newest entry in any shard, in microseconds UTC.
    pub(super) newest_us: Option<i64>,
    pub(super) signed: Option<Checkpoint>,
    pub(super) checked: &'a FileFindings,
    /// In a partial export: the leaf hashes of the selected entries, by index.
    pub(super) selected: Option<&'a BTreeMap<u64, Hash>>,
    /// Whether an entry should be in the export.
    pub(super) should_contain: &'a dyn Fn(&Header) -> bool,
    /// The time up to which the export must have all entries that the cluster has, in microseconds UTC.
    pub(super) complete_until_us: i64,
    /// The time up to which no restore or failover may have lost an entry. Only the user can require that.
    pub(super) until_us: Option<i64>,
    pub(super) known: &'a TrustedState,
}

impl ExportedShard<'_> {
    pub(super) fn compare(&self, report: &mut Report) -> Result<()> {
        self.compare_copies(report)?;
        // The logs whose longest checkpoint was compared or reported. Shorter checkpoints may still differ.
        let mut settled: Vec<Origin> = Vec::new();
        for before in self.known.of_shard(self.origin.shard) {
            match restored::ending_statement(&self.checked.restored, &before, self.known) {
                Some(ending) if ending.size < before.size => self.report_lost(ending, &before, report),
                None if self.is_before_unseen_restore(before.origin) && !settled.contains(&before.origin) => {
                    settled.push(before.origin);
                    let what = "this partial export does not show which of the known entries the restore kept";
                    report.unchecked.push(format!("shard {}: {what}", self.origin.shard));
                }
                None if before.origin != self.origin => {}
                _ => match self.begins_with(&before) {
                    Some(false) => {
                        report.findings.push(history_rewritten(self.origin.shard, before.size));
                        break;
                    }
                    Some(true) => settled.push(before.origin),
                    None if settled.contains(&before.origin) || self.has_copy(&before) => {}
                    None => {
                        settled.push(before.origin);
                        self.report_not_compared(&before, report);
                    }
                },
            }
        }
        Ok(())
    }

    pub(super) fn compare_copies(&self, report: &mut Report) -> Result<()> {
        let mut copies = self.known.copies.iter().filter(|copy| copy.origin.shard == self.origin.shard);
        copies.try_for_each(|copy| self.compare_copy(copy, report))
    }

    /// Whether a log was continued by a restore whose entry this partial export leaves out.
    fn is_before_unseen_restore(&self, log: Origin) -> bool {
        self.selected.is_some() && log != self.origin && self.clusters.contains(&log.cluster)
    }

    fn end(&self) -> u64 {
        self.signed.map_or(self.checked.entries, |signed| signed.size)
    }

    /// Whether the exported log has the checkpoint's root at its size. Returns `None` if the export cannot show that.
    fn begins_with(&self, before: &Checkpoint) -> Option<bool> {
        let now = self.signed.filter(|now| now.size == before.size).map(|now| now.root == before.root);
        now.or_else(|| self.checked.reached.iter().find(|(met, _)| met == before).map(|(_, same)| *same))
    }

    /// Whether a copy has all of the checkpoint's entries, and so was compared entry by entry.
    fn has_copy(&self, before: &Checkpoint) -> bool {
        self.known.copies.iter().any(|copy| copy.origin == before.origin && copy.size >= before.size)
    }

    fn compare_copy(&self, copy: &RecordCopy, report: &mut Report) -> Result<()> {
        let current = ExportedRecord {
            origin: self.origin,
            end: self.end(),
            root: self.signed.map(|signed| signed.root),
            is_cut: false,
            selected: self.selected,
            should_contain: self.should_contain,
            complete_until_us: self.complete_until_us,
        };
        let cut = ExportedRecord { is_cut: true, complete_until_us: self.until_us.unwrap_or(i64::MIN), ..current };
        let exported = match restored::ending_of_copy(&self.checked.restored, copy, self.known) {
            Some(ending) => ExportedRecord { end: ending.size, root: Some(ending.root), ..cut },
            None if self.is_before_unseen_restore(copy.origin) => ExportedRecord { end: 0, root: None, ..cut },
            None if copy.origin == self.origin => current,
            None => return self.compare_after_restore(copy, report),
        };
        let compared = copy.compare(&exported)?;
        report.findings.extend(compared.findings);
        report.unchecked.extend(compared.later);
        Ok(())
    }

    /// Reports the entries that the user requires, but that were written after the cluster was restored.
    fn compare_after_restore(&self, copy: &RecordCopy, report: &mut Report) -> Result<()> {
        let Origin { cluster, shard } = copy.origin;
        let Some(until_us) = self.until_us.filter(|_| self.later_clusters.contains(&cluster)) else { return Ok(()) };
        // A restore can shorten the log, so only the time tells which entries are new.
        let is_new = |header: &Header| self.newest_us < Some(header.time_us) && header.time_us <= until_us;
        if let Some(missing) = copy.describe_missing(&|header| is_new(header) && (self.should_contain)(header))? {
            report.findings.push(format!(
                "shard {shard} is not complete up to --until: {missing}. The export was made before the cluster was \
                 restored as {cluster}. Request a new export"
            ));
        }
        Ok(())
    }

    /// Reports a trusted checkpoint that is longer than what a restore or failover has kept.
    fn report_lost(&self, ending: &Statement, before: &Checkpoint, report: &mut Report) {
        let shard = self.origin.shard;
        // A full export is compared through the statement's root, so its entries must have confirmed that root.
        let is_comparable = self.selected.is_some() || !self.checked.unconfirmed_sizes.contains(&ending.size);
        let has_copy = restored::copy_of_kept(&self.checked.restored, ending, shard, self.known).is_some();
        restored::report_lost(report, ending, before, is_comparable && has_copy);
        let Some(until_us) = self.until_us.filter(|until_us| *until_us > ending.until_us && !self.has_copy(before))
        else {
            return;
        };
        match self.known.watched.get(&before.origin).filter(|newest| newest.size <= before.size) {
            // Only housekeeping entries were lost.
            Some(newest) if newest.size <= ending.size => {}
            Some(newest) if newest.time_us <= until_us => {
                report.findings.push(lost_before_until(shard, &count_missing(newest.size - ending.size)));
            }
            _ => report.unchecked.push(unknown_age(shard)),
        }
    }

    /// Reports a trusted checkpoint that the export does not reach, or cannot be compared with.
    fn report_not_compared(&self, before: &Checkpoint, report: &mut Report) {
        let (shard, end) = (self.origin.shard, self.end());
        if before.size <= end || self.selected.is_some() {
            let what = format!("the known checkpoint of shard {shard} has {} entries", before.size);
            return report.unchecked.push(format!("{what}: this partial export cannot be compared with it"));
        }
        // Only the number of missing entries is known and, from a watcher's file, the time of the newest.
        let missing = count_missing(before.size - end);
        match self.known.watched.get(&self.origin) {
            // Only housekeeping entries are missing, and the cluster keeps writing those after every export.
            Some(newest) if newest.size <= end => {}
            Some(newest) if newest.time_us <= self.complete_until_us => {
                report.findings.push(ends_early(shard, end, &missing));
            }
            _ => report.unchecked.push(has_later_entries(shard, end, &missing)),
        }
    }
}
