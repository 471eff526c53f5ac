//! Verifies a witness directory, which has each shard's tiles and entry bundles in the C2SP tlog-tiles layout.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use hansard_domain::tree::{Frontier, Hash, leaf_hash};
use hansard_evidence::{Checkpoint, Note, Origin, Tile, Verifier};

use super::copies::{RecordCopy, read_tile};
use super::report::Report;
use super::trusted::{TrustedState, check_cluster_ids};

/// How many directory levels below the given path are searched for logs, which are stored by cluster and shard.
const MAX_DEPTH: usize = 3;
const ADVICE: &str = "run the witness again with a new directory, and compare the two";
const DIFFERENT: &str = "these entries differ from those signed earlier: the history was rewritten, unless a forced \
     failover has lost the known entries. To tell which, verify an export with the same --known";
const DIFFERENT_FROM_LATER: &str = "these entries differ from the longer history in --known: the history was rewritten, \
     unless a forced failover has lost some of them. To tell which, verify an export with this folder as --known";

/// Verifies all logs in a directory. Returns `None` if it has no logs.
pub fn check(path: &Path, known: &TrustedState) -> Result<Option<Report>> {
    let mut logs = Vec::new();
    find_logs(path, 0, &mut logs)?;
    if logs.is_empty() {
        return Ok(None);
    }
    let mut report = Report::default();
    let origins = logs.iter().map(|log| check_log(log, known, &mut report)).collect::<Result<Vec<_>>>()?;
    // After a restore, a shard has one log for each cluster id.
    let shards: BTreeSet<_> = origins.iter().map(|origin| origin.shard).collect();
    report.shards = shards.len();
    let clusters: Vec<_> = origins.iter().map(|origin| origin.cluster).collect();
    check_cluster_ids(&mut report, known, &clusters, &shards);
    Ok(Some(report))
}

fn find_logs(path: &Path, depth: usize, logs: &mut Vec<PathBuf>) -> Result<()> {
    if path.join("checkpoint").is_file() {
        logs.push(path.to_owned());
        return Ok(());
    }
    if depth == MAX_DEPTH || !path.is_dir() {
        return Ok(());
    }
    let folders = fs::read_dir(path).with_context(|| format!("cannot read {}", path.display()))?;
    let mut folders = folders.map(|entry| Ok(entry?.path())).collect::<Result<Vec<_>>>()?;
    folders.sort();
    folders.iter().try_for_each(|folder| find_logs(folder, depth + 1, logs))
}

/// Verifies one log, and returns its origin.
fn check_log(log: &Path, known: &TrustedState, report: &mut Report) -> Result<Origin> {
    let read = |name: &str| {
        fs::read_to_string(log.join(name)).with_context(|| format!("cannot read {}", log.join(name).display()))
    };
    let note = Note::parse(&read("checkpoint")?).with_context(|| format!("{}", log.display()))?;
    let checkpoint = Checkpoint::parse(&note.text).with_context(|| format!("{}", log.display()))?;
    let (origin, size) = (checkpoint.origin, checkpoint.size);
    let keys = read("keys")?
        .lines()
        .map(str::parse)
        .collect::<Result<Vec<Verifier>, _>>()
        .with_context(|| format!("{}", log.display()))?;
    let mut add_finding =
        |place: &str, what: &str| report.findings.push(format!("shard {}, {place}: {what}", origin.shard));
    let counts = |key: &&Verifier| (!known.history.has_keys() || known.history.knows(key)) && note.is_signed_by(key);
    let signers: Vec<_> = keys.iter().filter(counts).collect();
    if !known.history.has_keys() {
        report.unverified_keys.extend(signers.iter().map(ToString::to_string));
    }
    let signed = signers.len();
    if signed <= keys.len() / 2 {
        let with = if known.history.has_keys() { " with trusted keys" } else { "" };
        add_finding(
            "the checkpoint",
            &format!(
                "only {signed} of {} nodes have signed it{with}: it is forged, or the keys have changed. Pass the \
                 keys of cluster {} with --known",
                keys.len(),
                origin.cluster
            ),
        );
    }
    let (mut tree, newest) = (Frontier::default(), known.history.newest(&origin));
    let (mut pending, mut contradicted) = (known.of_shard(origin.shard), Vec::new());
    pending.retain(|before| before.origin == origin && (1..=size).contains(&before.size));
    for index in 0..size.div_ceil(256) {
        let tile = Tile { level: 0, index, width: (size - index * 256).min(256) };
        let (Some(hashes), Some(bundle)) =
            (read_tile(log, tile, Tile::path)?, read_tile(log, tile, Tile::entries_path)?)
        else {
            add_finding(
                &format!("entries from {} onwards", index * 256),
                &format!("their tile or bundle is missing; {ADVICE}"),
            );
            return Ok(origin);
        };
        let (hashes, _) = hashes.as_chunks::<32>();
        let mut leaves: Vec<Hash> = hashes.iter().take(tile.width as usize).copied().collect();
        if let Some(at) = first_mismatch(&leaves, &bundle) {
            add_finding(
                &format!("entry {}", index * 256 + at),
                &format!("the entry does not match its hash; {ADVICE}"),
            );
        }
        while let Some(before) = pending.pop_if(|before| before.size <= tree.size() + leaves.len() as u64) {
            let later = leaves.split_off((before.size - tree.size()) as usize);
            tree.extend(&mut leaves);
            if tree.root() != before.root {
                contradicted.push(before);
            }
            leaves = later;
        }
        tree.extend(&mut leaves);
    }
    if tree.root() != checkpoint.root {
        add_finding(
            &format!("entries up to {size}"),
            &format!("these entries do not match the signed checkpoint; {ADVICE}"),
        );
    }
    if let Some(before) = newest.filter(|newest| newest.size > size) {
        check_shorter(&checkpoint, &before, known, report)?;
    }
    // The folder could omit keys, so assume at least as many voters as signed the known checkpoint.
    let signed_before = known.history.signers(&origin).len();
    if newest.is_some_and(|newest| newest.size < size) && signed <= signed_before / 2 {
        report.unchecked.push(format!(
            "shard {}: {signed_before} nodes signed the known checkpoint, but only {signed} signed the newer entries: \
             they are forged, unless the shard has lost voters. To tell which, verify an export with the same --known",
            origin.shard
        ));
    }
    let has_restore =
        report.findings.is_empty() && RecordCopy::of_witness(log)?.map_or(Ok(false), |copy| copy.has_restore())?;
    if has_restore {
        report.losses.insert(format!("a restore or failover of shard {} may have lost changes", origin.shard));
    }
    if let Some(first) = contradicted.first() {
        let text = format!("shard {}, entries 0 to {}: {DIFFERENT}", origin.shard, first.size - 1);
        // A witness has no content, so it cannot show which of the older checkpoints a failover has lost.
        let may_be_lost = has_restore && newest.is_none_or(|newest| !contradicted.contains(&newest));
        let list = if may_be_lost { &mut report.unchecked } else { &mut report.findings };
        list.push(text);
    }
    report.entries += size;
    report.details.push(format!("shard {}: {size} entries, signed by {signed} of {} nodes", origin.shard, keys.len()));
    Ok(origin)
}

/// Reports a log that is shorter than the trusted checkpoint `before`, and compares it with the longer trusted copies.
fn check_shorter(log: &Checkpoint, before: &Checkpoint, known: &TrustedState, report: &mut Report) -> Result<()> {
    let Checkpoint { origin, size, root } = *log;
    let (shard, missing) = (origin.shard, before.size - size);
    for copy in known.copies.iter().filter(|copy| copy.origin == origin && copy.size > size) {
        if size > 0 && copy.root_at(size)? != root {
            // A witness has no content, so it cannot show whether a failover has lost these very entries.
            let list = if copy.has_restore()? { &mut report.unchecked } else { &mut report.findings };
            list.push(format!("shard {shard}, entries 0 to {}: {DIFFERENT_FROM_LATER}", size - 1));
            return Ok(());
        }
    }
    let what = "this copy is outdated or truncated";
    report.unchecked.push(format!("shard {shard}: {size} entries, {missing} fewer than in --known: {what}"));
    Ok(())
}

/// Returns the position of the first leaf that is not the hash of its entry.
fn first_mismatch(leaves: &[Hash], bundle: &[u8]) -> Option<u64> {
    let mut rest = bundle;
    for (leaf, at) in leaves.iter().zip(0..) {
        let entry =
            rest.split_first_chunk().and_then(|(len, rest)| rest.split_at_checked(u16::from_be_bytes(*len).into()));
        match entry {
            Some((entry, later)) if leaf_hash(&[entry]) == *leaf => rest = later,
            _ => return Some(at),
        }
    }
    None
}
