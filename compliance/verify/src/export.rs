//! Verifies an export: its lines, the signatures over them, and their agreement with trusted sources.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail};
use hansard_command::text;
use hansard_domain::tree::Hash;
use hansard_domain::{Body, ClusterId, Header, Kind, PersonId, RequestId, RoomId, ShardId};
use hansard_evidence::{Checkpoint, Ledger, LedgerError, Note, Origin, Verifier};
use hansard_export::{Manifest, proofs, shard_file_path};

use super::comparison::ExportedShard;
use super::copies::unknown_age;
use super::entry::{ParsedEntry, position_of};
use super::lines::{self, Expectations, FileFindings};
use super::report::Report;
use super::trusted::{TrustedState, check_cluster_ids};
use super::{derived_files, restored};

/// An upper bound on the time between the ends of an export's shards, in microseconds.
const MAX_SHARD_SKEW_US: i64 = 60_000_000;

/// The entries that a partial export contains of one shard.
#[derive(Default)]
struct SelectedEntries {
    leaves: BTreeMap<u64, Hash>,
    messages: BTreeSet<(RoomId, u64)>,
}

#[derive(Default)]
struct CheckedShard {
    signed: Option<Checkpoint>,
    checked: FileFindings,
    selected: SelectedEntries,
}

struct Export<'a> {
    folder: &'a Path,
    manifest: Manifest,
    cluster: ClusterId,
    /// This cluster, and the clusters that it was restored from.
    clusters: Vec<ClusterId>,
    /// The ids that later restores gave this cluster, according to the trusted sources.
    later_clusters: BTreeSet<ClusterId>,
    known: &'a TrustedState,
    ledger: Ledger,
    /// Whether the entries of `meta` match a checkpoint that enough trusted keys have signed. The keys that those
    /// entries publish are then trusted too, which covers the nodes that joined after the user obtained the keys.
    is_ledger_trusted: bool,
    /// The time of the audit event that recorded this export, in microseconds UTC.
    noted_us: Option<i64>,
    /// The time up to which the user requires the export to be complete, even across restores.
    until_us: Option<i64>,
    report: Report,
}

/// Verifies an export. It must be complete up to `until_us`, which defaults to the time of the export.
pub fn check(folder: &Path, known: &TrustedState, until_us: Option<i64>) -> Result<Report> {
    let manifest = Manifest::read(folder)?;
    if !manifest.complete {
        bail!("{} is incomplete; run the export again with the same --folder", folder.display());
    }
    let read_to = manifest.shards.iter().map(|(shard, part)| Ok((shard.parse()?, part.read_to)));
    let read_to: BTreeMap<ShardId, u64> =
        read_to.collect::<Result<_>>().context("manifest.json contains an invalid shard id")?;
    let selection = describe_selection(&manifest);
    let mut report =
        Report { shards: manifest.shards.len(), rooms: manifest.last_seqs.len(), selection, ..Report::default() };
    report.imports.names.clone_from(&manifest.people);
    match manifest.clone().counted(folder, &read_to) {
        Ok(counted) if counted == manifest => {}
        Ok(_) => report.findings.push("manifest.json does not match the files; request the export again".to_owned()),
        Err(error) => report.findings.push(format!("{error:#}; request the export again")),
    }
    let cluster = manifest.cluster.parse()?;
    let mut export = Export {
        folder,
        manifest,
        cluster,
        clusters: vec![cluster],
        later_clusters: BTreeSet::new(),
        known,
        ledger: Ledger::default(),
        is_ledger_trusted: false,
        noted_us: None,
        until_us,
        report,
    };
    // `meta` comes first, since it defines which nodes may sign the checkpoints.
    let mut shards: Vec<ShardId> = read_to.keys().copied().collect();
    shards.sort_by_key(|shard| *shard != ShardId::META);
    let records = shards.iter().map(|shard| export.check_shard(*shard)).collect::<Result<Vec<_>>>()?;
    let shard_ids = read_to.keys().copied().collect();
    export.later_clusters = known.other_ids(&export.clusters, &shard_ids);
    for (shard, read) in shards.into_iter().zip(&records) {
        export.compare_with_trusted(shard, read.as_ref())?;
    }
    for shard in export.ledger.shards().filter(|shard| !read_to.contains_key(shard)) {
        export.report.findings.push(format!("the audit log of shard {shard} is missing; request the export again"));
    }
    export.report_unknown_shards()?;
    export.report_failovers();
    check_cluster_ids(&mut export.report, known, &export.clusters, &shard_ids);
    if until_us.is_some() && known.history.checkpoints().next().is_none() {
        export.report.unchecked.push("--until needs a witness folder, an export or a watcher's file".to_owned());
    }
    let Export { manifest, mut report, .. } = export;
    derived_files::check(folder, &manifest, &mut report)?;
    Ok(report)
}

/// Describes the selection of a partial export. Returns `None` for a full export.
fn describe_selection(manifest: &Manifest) -> Option<String> {
    let named = |person: &String| manifest.people.get(person).map_or_else(String::new, |name| format!("{name}, "));
    let selection = if let Some(collection) = &manifest.collection {
        Some(format!("the collection {collection:?}"))
    } else if let Some(person) = &manifest.person {
        Some(format!("actions by or affecting one user ({}{person}), and their direct messages", named(person)))
    } else if !manifest.rooms.is_empty() {
        let rooms: Vec<&str> = manifest.rooms.iter().map(String::as_str).collect();
        Some(format!("the rooms {}", rooms.join(", ")))
    } else {
        None
    };
    if manifest.skipped.is_empty() {
        return selection;
    }
    let skipped: Vec<&str> = manifest.skipped.iter().map(String::as_str).collect();
    Some(format!("{}, without the shards {}", selection.as_deref().unwrap_or("everything"), skipped.join(", ")))
}

impl Export<'_> {
    /// Whether the export must contain every entry of a shard. Skipping one shard excuses no omission in another, and
    /// `meta` is never confined.
    fn must_be_complete(&self, shard: ShardId) -> bool {
        let is_skipped = shard != ShardId::META && self.manifest.skipped.contains(&shard.to_string());
        self.manifest.rooms.is_empty() && self.manifest.has_whole_rooms() && !is_skipped
    }

    /// Returns the time up to which the export must be complete, judging by its own entries. The cluster records an
    /// export before it is read, and no shard ends long before another.
    fn export_time_us(&self) -> i64 {
        self.noted_us.max(self.report.until_us.map(|newest| newest - MAX_SHARD_SKEW_US)).unwrap_or(i64::MIN)
    }

    /// Checks a shard's audit log. Returns `None` if the export has no entries of the shard.
    fn check_shard(&mut self, shard: ShardId) -> Result<Option<CheckedShard>> {
        let (is_full, has_lines) = (self.must_be_complete(shard), self.manifest.shards[&shard.to_string()].lines > 0);
        let earlier_findings = self.report.findings.len();
        let signed = self.checkpoint(shard)?;
        let is_ledger = shard == ShardId::META && !is_full;
        let path = if is_ledger { proofs::ledger_file(self.folder) } else { shard_file_path(self.folder, shard) };
        if !is_full && (signed.is_none() || !path.exists()) && !has_lines {
            return Ok(None);
        }
        let (mut selected, tracks_selection) =
            (SelectedEntries::default(), !is_full && (is_ledger || !self.known.copies.is_empty()));
        let (ledger, noted_us) = (&mut self.ledger, &mut self.noted_us);
        let noted: Option<RequestId> = self.manifest.noted.parse().ok().filter(|_| shard == ShardId::META);
        let (masked, may_be_masked) = (&mut self.report.masked, self.manifest.collection.is_some());
        let imports = &mut self.report.imports;
        let mut visit = |parsed: &ParsedEntry| {
            imports.add(&parsed.header, &parsed.body);
            if !parsed.mask_reasons.is_empty() {
                if !may_be_masked {
                    return Err("part of the text is masked, which is allowed only in collection exports".to_owned());
                }
                masked.push(format!("{}: {}", position_of(&parsed.header), parsed.mask_reasons.join(", ")));
            }
            if noted == Some(parsed.header.request) {
                *noted_us = Some(parsed.header.time_us);
            }
            if tracks_selection {
                selected.leaves.insert(parsed.header.index, parsed.leaf);
                let message = parsed.header.room.zip(parsed.header.seq).filter(|_| parsed.header.kind.is_message());
                selected.messages.extend(message);
            }
            update_ledger(ledger, parsed)
        };
        let mut checked = lines::check(Expectations {
            path,
            shard,
            whole_rooms: self.manifest.has_whole_rooms() && shard != ShardId::META,
            checkpoint: signed.as_ref().map(|(_, checkpoint)| *checkpoint),
            // In a complete log, gap hashes could only hide entries. They are ignored rather than reported, because an
            // earlier run with `--skip-confined` may have left them in the folder.
            gap_hashes: if is_full { Vec::new() } else { read_gap_hashes(self.folder, shard)? },
            known: self.known.of_shard(shard),
            visit: &mut visit,
        })?;
        self.report.entries += checked.entries;
        if is_ledger && self.manifest.collection.is_some() {
            let exported: u64 = self.manifest.shards.values().map(|part| part.lines).sum();
            self.report.details.push(format!(
                "the collection has {exported} entries; the total also counts {} cluster entries that prove which \
                 nodes may sign",
                checked.entries
            ));
        }
        self.report.losses.extend(checked.losses.iter().cloned());
        self.report.until_us = self.report.until_us.max(checked.last_us);
        for statement in &checked.restored {
            self.report.details.push(restored::describe(shard, statement));
            self.report.add_restore(statement);
            self.clusters.push(statement.cluster);
        }
        match &signed {
            // An added shard is never empty, so presenting it as empty is an omission too.
            None if checked.entries > 0 || self.ledger.is_added(shard) => self.report.findings.push(format!(
                "no checkpoint proves the audit log of shard {shard}; request a new export from a cluster whose \
                 nodes sign checkpoints"
            )),
            None => {}
            Some((_, checkpoint)) if checkpoint.origin.shard != shard => {
                let other = checkpoint.origin.shard;
                let what = format!("the checkpoint of shard {shard} belongs to shard {other}: it was replaced");
                self.report.findings.push(what);
            }
            Some((note, checkpoint)) => self.check_signatures(note, checkpoint, checked.last_us),
        }
        self.report.findings.append(&mut checked.findings);
        if is_ledger {
            let found = check_selected_meta_entries(shard_file_path(self.folder, shard), &selected.leaves)?;
            self.report.findings.extend(found);
        }
        if shard == ShardId::META {
            self.is_ledger_trusted = signed.is_some() && self.report.findings.len() == earlier_findings;
        }
        Ok(Some(CheckedShard { signed: signed.map(|(_, checkpoint)| checkpoint), checked, selected }))
    }

    /// Reads a shard's signed checkpoint. A checkpoint that the manifest lists, but that is missing, is a finding.
    fn checkpoint(&mut self, shard: ShardId) -> Result<Option<(Note, Checkpoint)>> {
        if !self.manifest.proved.contains(&shard.to_string()) {
            return Ok(None);
        }
        let path = proofs::checkpoint_file(self.folder, shard);
        if !path.exists() {
            self.report.findings.push(format!("proof/{shard}.checkpoint is missing; request the export again"));
            return Ok(None);
        }
        let note = Note::parse(&fs::read_to_string(&path).with_context(|| format!("cannot read {}", path.display()))?);
        let read = note.and_then(|note| Ok((Checkpoint::parse(&note.text)?, note)));
        match read {
            Ok((checkpoint, note)) => Ok(Some((note, checkpoint))),
            Err(error) => {
                self.report.findings.push(format!("proof/{shard}.checkpoint: {error}; request the export again"));
                Ok(None)
            }
        }
    }

    fn check_signatures(&mut self, note: &Note, checkpoint: &Checkpoint, last_us: Option<i64>) {
        let (history, is_ledger_trusted) = (&self.known.history, self.is_ledger_trusted);
        let knows = |key: &Verifier| is_ledger_trusted || history.knows(key);
        let is_trusted = history.has_keys().then_some(&knows as &dyn Fn(&Verifier) -> bool);
        let Checkpoint { origin, size, .. } = checkpoint;
        match self.ledger.check(note, checkpoint, is_trusted) {
            Ok(by) => {
                let keys = by.iter().filter_map(|node| self.ledger.verifier(*node)).map(|key| key.to_string());
                let keys = BTreeSet::from_iter(keys);
                if is_trusted.is_none() {
                    self.report.unverified_keys.extend(keys.iter().cloned());
                }
                self.report.keys.extend(keys);
                self.report.checkpoints.push(checkpoint.to_string().trim_end().replace('\n', " "));
                let names: Vec<String> = by.into_iter().map(|node| self.ledger.name(node)).collect();
                // In a partial export, the last entry is not necessarily the end of the audit log.
                let until = last_us.filter(|_| self.manifest.is_full_export());
                let until = until.map_or_else(String::new, |until| format!(" up to {}", text::utc_time(until)));
                let summary = format!("shard {}: {size} entries{until}, signed by {}", origin.shard, names.join(", "));
                self.report.details.push(summary);
            }
            Err(LedgerError::TooFew { signed, voters, known_only: true }) => self.report.findings.push(format!(
                "the checkpoint of shard {}: only {signed} of the {voters} nodes that store this audit log have signed \
                 the checkpoint with a known key, but a majority is required. Either nodes were added or replaced, \
                 as in a restore, or the export is forged. Obtain the output of `hansard audit keys` from the time of \
                 the export over a trusted channel, and pass it with --known",
                origin.shard
            )),
            Err(error) => self.report.findings.push(format!("the checkpoint of shard {}: {error}", origin.shard)),
        }
    }

    /// Compares a shard with the trusted sources. `read` is `None` if the export has no entries of the shard.
    fn compare_with_trusted(&mut self, shard: ShardId, read: Option<&CheckedShard>) -> Result<()> {
        let absent = CheckedShard::default();
        let CheckedShard { signed, checked, selected } = read.unwrap_or(&absent);
        let exported = ExportedShard {
            origin: Origin { cluster: self.cluster, shard },
            clusters: &self.clusters,
            later_clusters: &self.later_clusters,
            newest_us: self.report.until_us,
            signed: *signed,
            checked,
            selected: (read.is_none() || !self.must_be_complete(shard)).then_some(&selected.leaves),
            should_contain: &|header| should_contain(&self.manifest, header, selected),
            complete_until_us: self.until_us.unwrap_or_else(|| self.export_time_us()),
            until_us: self.until_us,
            known: self.known,
        };
        match read {
            Some(_) => exported.compare(&mut self.report),
            None if self.manifest.skipped.contains(&shard.to_string()) => Ok(()),
            None => exported.compare_copies(&mut self.report),
        }
    }

    /// Reports the forced failovers for a user's export, which has none of the entries that describe them.
    fn report_failovers(&mut self) {
        if self.manifest.person.is_some() && self.report.losses.is_empty() {
            let shards = self.ledger.shards().filter(|shard| self.ledger.lost_voters(*shard).is_some());
            self.report.losses.extend(shards.map(|shard| format!("a failover of shard {shard} may have lost changes")));
        }
    }

    /// Reports the shards that have a trusted checkpoint, but that the exported `meta` does not know.
    fn report_unknown_shards(&mut self) -> Result<()> {
        let opened: BTreeSet<ShardId> = self.ledger.shards().collect();
        // A ledger that could not be read completely has its own finding.
        let (known, is_ledger_trusted) = (self.known, self.is_ledger_trusted);
        for before in known.history.checkpoints().filter(|_| is_ledger_trusted) {
            let Checkpoint { origin: Origin { cluster, shard }, size, .. } = before;
            if opened.contains(&shard) {
                continue;
            }
            if cluster == self.cluster {
                let what = format!("--known has {size} entries of shard {shard}, which was added after this export");
                self.report.unchecked.push(what);
            } else if self.clusters.contains(&cluster) {
                let what = "were lost in the restore, because the shard was added after the backup";
                self.report.details.push(format!("shard {shard}: all {size} known entries {what}"));
                self.report.lacks_known_entries = true;
                self.compare_with_trusted(shard, None)?;
                if self.until_us.is_some() && !known.copies.iter().any(|copy| copy.origin == before.origin) {
                    self.report.unchecked.push(unknown_age(shard));
                }
            }
        }
        Ok(())
    }
}

/// Whether the export should contain an entry.
fn should_contain(manifest: &Manifest, header: &Header, selected: &SelectedEntries) -> bool {
    if manifest.is_full_export() {
        return true;
    }
    let Manifest { rooms, person, collection, .. } = manifest;
    let in_room = rooms.is_empty() || header.room.is_some_and(|room| rooms.contains(&room.to_string()));
    if let Some(person) = person {
        let is_subject = |one: PersonId| one.to_string() == *person;
        // A user's export also contains what the other party wrote in their direct messages.
        let is_dm = |room: RoomId| manifest.titles.get(&room.to_string()).is_some_and(|title| title.is_direct);
        let is_received = header.room.is_some_and(is_dm) && !header.kind.is_concealed();
        in_room && (is_subject(header.actor) || header.person.is_some_and(is_subject) || is_received)
    } else if collection.is_some() {
        // A collection contains the edits and redactions of its messages.
        let changes = matches!(header.kind, Kind::Edit | Kind::Redaction);
        changes && header.room.zip(header.target).is_some_and(|target| selected.messages.contains(&target))
    } else {
        in_room
    }
}

/// Reads the subtree hashes that replace the omitted entries of a shard.
fn read_gap_hashes(folder: &Path, shard: ShardId) -> Result<Vec<Hash>> {
    let path = proofs::hashes_file(folder, shard);
    if !path.exists() {
        return Ok(Vec::new());
    }
    Ok(fs::read(&path).with_context(|| format!("cannot read {}", path.display()))?.as_chunks().0.to_vec())
}

/// Checks that each selected entry of `meta` is among the entries that its checkpoint proves, and returns the findings.
fn check_selected_meta_entries(path: PathBuf, proved: &BTreeMap<u64, Hash>) -> Result<Vec<String>> {
    let mut visit = |parsed: &ParsedEntry| match proved.get(&parsed.header.index) {
        Some(leaf) if *leaf == parsed.leaf => Ok(()),
        _ => Err("no checkpoint proves this entry".to_owned()),
    };
    let (shard, checkpoint) = (ShardId::META, None);
    let expected = Expectations {
        path,
        shard,
        whole_rooms: false,
        checkpoint,
        gap_hashes: vec![],
        known: vec![],
        visit: &mut visit,
    };
    Ok(lines::check(expected)?.findings)
}

/// Feeds an entry of `meta` to the ledger of keys and voters.
fn update_ledger(ledger: &mut Ledger, parsed: &ParsedEntry) -> Result<(), String> {
    if parsed.header.shard != ShardId::META {
        return Ok(());
    }
    let defines_signers = Ledger::is_affected_by(parsed.header.kind);
    let Body::Kept { content, .. } = &parsed.body else {
        let what = "this entry defines voters or signing keys, but its content was removed";
        return if defines_signers { Err(what.to_owned()) } else { Ok(()) };
    };
    if defines_signers {
        return ledger.take(parsed.header.kind, &content.open()).map_err(|error| error.to_string());
    }
    Ok(())
}
