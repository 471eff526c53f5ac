//! Reads the trusted sources given with `--known`: earlier checkpoints, keys, and copies of audit logs.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use hansard_command::exit::Failure;
use hansard_domain::{ClusterId, ShardId};
use hansard_evidence::{Checkpoint, History, Note, Origin, Verifier};
use serde::Deserialize;

use super::copies::RecordCopy;
use super::report::Report;
use super::watch::Newest;

/// How many directory levels below the given path are searched.
const MAX_DEPTH: usize = 6;
/// The maximum size of a file that is read into memory at once. Larger files, such as a room's history, are read by
/// line.
const MAX_IN_MEMORY_BYTES: u64 = 64 << 20;

/// The text fields of a line from `hansard history --output json` or from an export.
#[derive(Deserialize)]
struct Message {
    #[serde(default)]
    text: String,
    #[serde(default)]
    content: BTreeMap<String, String>,
}

/// The merged contents of all `--known` paths.
#[derive(Default)]
pub struct TrustedState {
    /// The newest checkpoint of each audit log, and the trusted keys.
    pub(super) history: History,
    checkpoints: Vec<Checkpoint>,
    /// Pairs of a checkpoint and the name of a node that signed it.
    signers: Vec<(Checkpoint, String)>,
    /// The audit logs of which every entry is known.
    pub(super) copies: Vec<RecordCopy>,
    /// For each audit log, the newest non-housekeeping entry that `hansard audit watch` has seen.
    pub(super) watched: BTreeMap<Origin, Newest>,
}

impl TrustedState {
    /// Returns a shard's trusted checkpoints from any cluster, longest first.
    pub(super) fn of_shard(&self, shard: ShardId) -> Vec<Checkpoint> {
        let mut known: Vec<_> = self.checkpoints.iter().copied().filter(|known| known.origin.shard == shard).collect();
        known.sort_by_key(|known| std::cmp::Reverse(known.size));
        known.dedup();
        known
    }

    /// Returns the ids that a cluster with these shards had before or after a restore, except for those in `clusters`.
    pub(super) fn other_ids(&self, clusters: &[ClusterId], shards: &BTreeSet<ShardId>) -> BTreeSet<ClusterId> {
        // Unrelated clusters have only the id of `meta` in common.
        let is_related = |log: &Origin| log.shard != ShardId::META && shards.contains(&log.shard);
        let logs = self.checkpoints.iter().map(|known| known.origin).filter(is_related);
        logs.map(|log| log.cluster).filter(|cluster| !clusters.contains(cluster)).collect()
    }

    /// Whether a checkpoint came with a signature by the node called `name`.
    pub(super) fn is_signed_by(&self, checkpoint: &Checkpoint, name: &str) -> bool {
        self.signers.iter().any(|(signed, by)| signed == checkpoint && by == name)
    }

    fn merge(&mut self, other: Self) {
        self.history.merge(&other.history);
        self.checkpoints.extend(other.checkpoints);
        self.signers.extend(other.signers);
        self.copies.extend(other.copies);
        self.watched.extend(other.watched);
    }

    /// Adds the checkpoint or the keys in `text`.
    pub(super) fn learn(&mut self, text: &str) -> Result<()> {
        learn(text, &mut self.history)?;
        // The text may be a list of keys instead of a checkpoint.
        if let Ok(note) = Note::parse(&format!("{}\n", text.trim_end()))
            && let Ok(checkpoint) = Checkpoint::parse(&note.text)
        {
            self.checkpoints.push(checkpoint);
            self.signers.extend(note.signatures.into_iter().map(|line| (checkpoint, line.name)));
        }
        Ok(())
    }
}

/// Reports trusted checkpoints that have other cluster ids, since the user would wrongly assume that they prove
/// something. `clusters` lists this cluster and the clusters it was restored from.
pub(super) fn check_cluster_ids(
    report: &mut Report,
    known: &TrustedState,
    clusters: &[ClusterId],
    shards: &BTreeSet<ShardId>,
) {
    let mut others = known.history.checkpoints().map(|known| known.origin.cluster);
    let first = others.next();
    if let Some(other) =
        first.filter(|first| !clusters.contains(first) && !others.any(|known| clusters.contains(&known)))
    {
        let advice = "pass this cluster's checkpoints with --known, or ask the operators why its id changed. Evidence \
                      from after a restore cannot verify anything from before it";
        report.findings.push(format!(
            "the known checkpoints are from cluster {other}, but this is cluster {}: {advice}",
            clusters[0]
        ));
        return;
    }
    for other in known.other_ids(clusters, shards) {
        report.unchecked.push(format!(
            "the cluster was restored, and --known also has entries under its id {other}, which this copy lacks"
        ));
    }
}

/// Reads trusted state from files and directories: state files of `hansard audit watch`, checkpoints of witnesses and
/// exports, key lists, and the messages that a witness posted in another cluster's room.
pub fn read(paths: &[PathBuf]) -> Result<TrustedState> {
    let mut known = TrustedState::default();
    for path in paths {
        let mut found = TrustedState::default();
        if path.is_dir() {
            read_directory(path, 0, &mut found)?;
        } else {
            read_file(path, &mut found)?;
        }
        if found.history == History::default() {
            let what = "contains no checkpoint or key; pass a witness directory, an export, or a file from `hansard audit \
                 keys`";
            return Err(Failure::usage(format!("{} {what}", path.display())).into());
        }
        known.merge(found);
    }
    Ok(known)
}

/// Adds the contents of `text` to `known`: either a checkpoint, or one key per line.
pub fn learn(text: &str, known: &mut History) -> Result<()> {
    if text.contains("\n\n\u{2014} ") {
        // A checkpoint that was posted as a message may have lost its last newline.
        return Ok(known.remember(&format!("{}\n", text.trim_end()))?);
    }
    let keys = text.lines().filter(|line| !line.trim().is_empty()).map(str::parse::<Verifier>);
    for key in keys.collect::<Result<Vec<_>, _>>()? {
        known.trust(&key);
    }
    Ok(())
}

fn read_directory(path: &Path, depth: usize, known: &mut TrustedState) -> Result<()> {
    if path.join("manifest.json").exists() {
        known.copies.extend(RecordCopy::of_export(path)?);
    }
    if path.join("checkpoint").is_file() {
        known.copies.extend(RecordCopy::of_witness(path)?);
    }
    for entry in fs::read_dir(path).with_context(|| format!("cannot read {}", path.display()))? {
        let path = entry?.path();
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        if path.is_dir() {
            // Tile directories are large, and contain no checkpoints or keys.
            if depth < MAX_DEPTH && name != "tile" {
                read_directory(&path, depth + 1, known)?;
            }
        } else if name == "checkpoint" || name == "keys" || name.ends_with(".checkpoint") {
            read_file(&path, known)?;
        }
    }
    Ok(())
}

fn read_file(path: &Path, known: &mut TrustedState) -> Result<()> {
    let format_error = || {
        let what =
            "is not a checkpoint, a list of keys, a file from `hansard audit watch` or the history of a witness room";
        format!("{} {what}", path.display())
    };
    let read_error = || format!("cannot read {}", path.display());
    if fs::metadata(path).with_context(read_error)?.len() <= MAX_IN_MEMORY_BYTES {
        let text = hansard_runtime::text::read(path).with_context(format_error)?.replace("\r\n", "\n");
        if !text.starts_with('{') {
            return known.learn(&text).with_context(format_error);
        }
        if let Ok(state) = serde_json::from_str::<super::watch::State>(&text) {
            known.history.merge(&state.history);
            for checkpoint in state.history.checkpoints() {
                known.checkpoints.push(checkpoint);
                known.signers.extend(state.history.signers(&checkpoint.origin).into_iter().map(|by| (checkpoint, by)));
            }
            known.watched.extend(state.watched());
            return Ok(());
        }
    }
    for line in BufReader::new(fs::File::open(path).with_context(read_error)?).lines() {
        let Ok(Message { text, content }) = serde_json::from_str(&line.with_context(format_error)?) else { continue };
        for text in [Some(&text), content.get("text")].into_iter().flatten() {
            // Ignore messages that are neither checkpoints nor keys.
            let _ = known.learn(text);
        }
    }
    Ok(())
}
