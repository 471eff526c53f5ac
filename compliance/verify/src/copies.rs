//! Compares an export with complete, independent copies of the audit log: a witness's entries, or an earlier export. A
//! copy reveals entries that the export omits, and whether a shorter history is a prefix of the trusted history.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use hansard_command::text;
use hansard_domain::tree::{Frontier, Hash, leaf_hash};
use hansard_domain::{Header, Kind, ShardId};
use hansard_evidence::{Checkpoint, Note, Origin, Tile};
use hansard_export::{Manifest, shard_file_path};

use super::entry::{self, position_of};

/// The length of the commitment at the end of each entry that a witness stores.
const COMMITMENT_BYTES: usize = 32;

/// A trusted copy of the first `size` entries of a shard's audit log.
pub(super) struct RecordCopy {
    pub(super) origin: Origin,
    pub(super) size: u64,
    source: CopySource,
}

enum CopySource {
    /// A witness's log directory, with tiles and entry bundles.
    Witness(PathBuf),
    /// An export's JSON Lines file.
    Export(PathBuf),
}

/// An export's view of a shard's audit log.
pub(super) struct ExportedRecord<'a> {
    pub(super) origin: Origin,
    /// The index at which the export ends (exclusive).
    pub(super) end: u64,
    /// The Merkle root, if the export has a signed checkpoint.
    pub(super) root: Option<Hash>,
    /// Whether a restore or failover may have lost the entries from `end` onwards.
    pub(super) is_cut: bool,
    /// In a partial export: the leaf hashes of the selected entries, by index.
    pub(super) selected: Option<&'a BTreeMap<u64, Hash>>,
    /// Whether an entry should be in the export.
    pub(super) should_contain: &'a dyn Fn(&Header) -> bool,
    /// The time up to which the export must be complete, in microseconds UTC.
    pub(super) complete_until_us: i64,
}

pub(super) struct Comparison {
    pub(super) findings: Vec<String>,
    /// A note about the copy's entries that are newer than the export.
    pub(super) later: Option<String>,
}

/// The number of missing entries, and the first of them.
#[derive(Default)]
struct MissingEntries {
    count: u64,
    /// How many of them are housekeeping entries.
    housekeeping: u64,
    first: Option<Header>,
}

impl MissingEntries {
    fn note(&mut self, header: &Header) {
        self.count += 1;
        self.housekeeping += u64::from(is_housekeeping(header.kind));
        self.first.get_or_insert(*header);
    }

    fn describe(&self) -> Option<String> {
        let first = self.first.as_ref()?;
        let time = text::utc_time(first.time_us);
        Some(format!("{}, starting with {}, dated {time}", count_missing(self.count), position_of(first)))
    }

    /// Describes the entries after the end of an export, unless they are all housekeeping.
    fn describe_tail(&self) -> Option<String> {
        self.describe().filter(|_| self.count > self.housekeeping)
    }
}

pub(super) fn count_missing(count: u64) -> String {
    match count {
        1 => "1 known entry is missing".to_owned(),
        _ => format!("{count} known entries are missing"),
    }
}

/// Whether the cluster writes entries of this kind automatically. They keep appearing after every export, and contain
/// no user data.
pub(super) fn is_housekeeping(kind: Kind) -> bool {
    matches!(kind, Kind::CursorBegun | Kind::CursorEnded | Kind::HoldsFollowed)
}

impl RecordCopy {
    /// Opens a witness's copy of one log. Returns `None` if the directory has no tiles.
    pub(super) fn of_witness(log: &Path) -> Result<Option<Self>> {
        let text =
            fs::read_to_string(log.join("checkpoint")).with_context(|| format!("cannot read {}", log.display()))?;
        if !log.join("tile").is_dir() {
            return Ok(None);
        }
        let Checkpoint { origin, size, .. } = Checkpoint::parse(&Note::parse(&text)?.text)?;
        Ok(Some(Self { origin, size, source: CopySource::Witness(log.to_owned()) }))
    }

    /// Opens an export's files as trusted copies. Returns an empty list if the export is unfinished or partial.
    pub(super) fn of_export(folder: &Path) -> Result<Vec<Self>> {
        let manifest = Manifest::read(folder)?;
        if !manifest.complete || !manifest.is_full_export() {
            return Ok(Vec::new());
        }
        let cluster = manifest.cluster.parse()?;
        let copy = |(shard, part): (&String, &hansard_export::Part)| {
            let shard: ShardId = shard.parse()?;
            let source = CopySource::Export(shard_file_path(folder, shard));
            Ok(Self { origin: Origin { cluster, shard }, size: part.read_to, source })
        };
        manifest.shards.iter().map(copy).collect()
    }

    /// Visits each entry in order. An unreadable entry is an error in the copy, not a finding about the export.
    fn for_each_entry(&self, visit: &mut dyn FnMut(&Header, Hash)) -> Result<()> {
        match &self.source {
            CopySource::Export(path) => {
                let file = File::open(path).with_context(|| format!("cannot open {}", path.display()))?;
                for line in BufReader::with_capacity(1 << 20, file).lines() {
                    let parsed = entry::read(line?.as_bytes()).map_err(anyhow::Error::msg);
                    let parsed = parsed.with_context(|| format!("invalid entry in {} (--known)", path.display()))?;
                    visit(&parsed.header, parsed.leaf);
                }
            }
            CopySource::Witness(log) => {
                for index in 0..self.size.div_ceil(256) {
                    let tile = Tile { level: 0, index, width: (self.size - index * 256).min(256) };
                    let missing = || format!("{} is missing entries from {} onwards", log.display(), index * 256);
                    let bundle = read_tile(log, tile, Tile::entries_path)?.with_context(missing)?;
                    let mut rest = &bundle[..];
                    for _ in 0..tile.width {
                        let (len, after) = rest.split_first_chunk().with_context(missing)?;
                        let (entry, after) =
                            after.split_at_checked(u16::from_be_bytes(*len).into()).with_context(missing)?;
                        let header = entry.split_last_chunk::<COMMITMENT_BYTES>().with_context(missing)?.0;
                        visit(&Header::decode(header).with_context(missing)?, leaf_hash(&[entry]));
                        rest = after;
                    }
                }
            }
        }
        Ok(())
    }

    /// Whether the copy records a restore or a forced failover.
    pub(super) fn has_restore(&self) -> Result<bool> {
        let mut found = false;
        self.for_each_entry(&mut |header, _| found |= header.kind == Kind::Restored)?;
        Ok(found)
    }

    /// Returns the Merkle root of the copy's first `size` entries.
    pub(super) fn root_at(&self, size: u64) -> Result<Hash> {
        let mut tree = Frontier::default();
        self.for_each_entry(&mut |header, leaf| {
            if header.index < size {
                tree.push_subtree(0, leaf);
            }
        })?;
        Ok(tree.root())
    }

    /// Describes the entries that `is_missing` selects, unless they are all housekeeping.
    pub(super) fn describe_missing(&self, is_missing: &dyn Fn(&Header) -> bool) -> Result<Option<String>> {
        let mut missing = MissingEntries::default();
        self.for_each_entry(&mut |header, _| {
            if is_missing(header) {
                missing.note(header);
            }
        })?;
        Ok(missing.describe_tail())
    }

    /// Finds where an export of the same audit log differs from this copy, and which entries it omits.
    pub(super) fn compare(&self, exported: &ExportedRecord<'_>) -> Result<Comparison> {
        let (mut tree, mut root, mut first_mismatch) = (Frontier::default(), None, None);
        let (mut omitted, mut truncated, mut later) =
            (MissingEntries::default(), MissingEntries::default(), MissingEntries::default());
        self.for_each_entry(&mut |header, leaf| {
            if header.index >= exported.end {
                let is_selected = exported.selected.is_some_and(|selected| selected.get(&header.index) == Some(&leaf));
                if !is_selected && (exported.should_contain)(header) {
                    let is_required = header.time_us <= exported.complete_until_us;
                    if is_required { truncated.note(header) } else { later.note(header) }
                }
                return;
            }
            match exported.selected.map(|selected| selected.get(&header.index)) {
                Some(Some(own)) if *own != leaf => first_mismatch = first_mismatch.or(Some(header.index)),
                Some(None) if (exported.should_contain)(header) => omitted.note(header),
                _ => {}
            }
            tree.push_subtree(0, leaf);
            if tree.size() == exported.end {
                root = Some(tree.root());
            }
        })?;
        let shard = exported.origin.shard;
        let mut findings = Vec::new();
        if let Some(index) = first_mismatch {
            findings
                .push(format!("{shard}.jsonl, entry {index}: differs from the known entry: the history was rewritten"));
        } else if root.is_some() && exported.root.is_some() && root != exported.root {
            findings.push(history_rewritten(shard, exported.end));
        }
        if let Some(description) = omitted.describe() {
            findings.push(format!(
                "{shard}.jsonl: {description}: they were omitted from the selection. Request a new export"
            ));
        }
        if exported.is_cut {
            findings.extend(truncated.describe_tail().map(|description| lost_before_until(shard, &description)));
            return Ok(Comparison { findings, later: None });
        }
        findings.extend(truncated.describe_tail().map(|description| ends_early(shard, exported.end, &description)));
        Ok(Comparison {
            findings,
            later: later.describe_tail().map(|description| has_later_entries(shard, exported.end, &description)),
        })
    }
}

/// Formats the finding that an audit log does not begin with its trusted prefix.
pub(super) fn history_rewritten(shard: ShardId, size: u64) -> String {
    format!(
        "{shard}.jsonl, entries 0 to {}: these entries differ from those signed earlier: the history was rewritten. \
         Keep both versions, and ask the cluster's operators to explain",
        size - 1
    )
}

/// Formats the finding that an audit log ends before the time up to which it must be complete.
pub(super) fn ends_early(shard: ShardId, end: u64, missing: &str) -> String {
    format!(
        "{shard}.jsonl ends after {end} entries: {missing}. The export should include them, so this file is outdated \
         or truncated. Request a new export"
    )
}

/// Formats the finding that a restore or failover has lost entries that the user requires.
pub(super) fn lost_before_until(shard: ShardId, missing: &str) -> String {
    format!(
        "shard {shard} is not complete up to --until: {missing}. A restore or failover may have lost them. \
         Keep your evidence"
    )
}

/// Formats the note that the evidence has no times for the entries that a restore or failover has lost.
pub(super) fn unknown_age(shard: ShardId) -> String {
    format!("shard {shard}: --known does not show whether the lost entries are older than --until")
}

/// Formats the note that a trusted source has entries that are newer than the export.
pub(super) fn has_later_entries(shard: ShardId, end: u64, missing: &str) -> String {
    format!(
        "{shard}.jsonl ends after {end} entries, and --known has a later state: {missing}. If the export should \
         include them, pass an --until time that covers them"
    )
}

/// Reads a tile or bundle. Falls back to the full tile, which includes the contents of the partial tile.
pub(super) fn read_tile(log: &Path, tile: Tile, path: fn(&Tile) -> String) -> Result<Option<Vec<u8>>> {
    for tile in [tile, Tile { width: 256, ..tile }] {
        let file = log.join(path(&tile));
        if file.is_file() {
            return fs::read(&file).map(Some).with_context(|| format!("cannot read {}", file.display()));
        }
    }
    Ok(None)
}
