//! Fetches an export's proofs from the nodes: each shard's checkpoint, and the hashes of the omitted entries.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{BufRead, BufReader};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, bail};
use futures_util::future::join_all;
use hansard_domain::read::RecordEntry;
use hansard_domain::{Selector, ShardId};
use hansard_evidence::{Checkpoint, Ledger, Note, gaps};
use hansard_export::{line, proofs, shard_file_path};
use hansard_record::{Record, Run};
use serde::Deserialize;
use tokio::time::{Instant, sleep};

/// How long to wait for a checkpoint that covers the entries present at the export's start. Checkpoints are normally
/// signed within a second.
const CHECKPOINT_TIMEOUT: Duration = Duration::from_secs(15);

const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The size at which an export of a shard's audit log ends, and the signed checkpoint of that size.
pub struct ShardEnd {
    pub size: u64,
    pub note: Option<String>,
}

/// The data that [`ends`] reads from the nodes.
#[allow(async_fn_in_trait, reason = "callers know the type, and so whether its futures are `Send`")]
pub trait Checkpoints {
    async fn latest(&self) -> Result<BTreeMap<ShardId, ShardEnd>>;

    /// The entries of `meta` in this range that define keys and voters.
    async fn signers(&self, range: Range<u64>) -> Result<Vec<RecordEntry>>;
}

impl Checkpoints for Record {
    async fn latest(&self) -> Result<BTreeMap<ShardId, ShardEnd>> {
        latest_ends(self, false).await
    }

    async fn signers(&self, range: Range<u64>) -> Result<Vec<RecordEntry>> {
        let (mut entries, mut found) =
            (self.entries(ShardId::META, range).select(Selector::kinds(Ledger::is_affected_by)), Vec::new());
        while let Some(entry) = entries.next().await? {
            if Ledger::is_affected_by(entry.header.kind) {
                found.push(entry);
            }
        }
        Ok(found)
    }
}

/// The checkpoints of the shards whose content a worker may read. All other shards count as empty, and are not asked.
pub struct Readable<'a>(pub &'a Record);

impl Checkpoints for Readable<'_> {
    async fn latest(&self) -> Result<BTreeMap<ShardId, ShardEnd>> {
        latest_ends(self.0, true).await
    }

    async fn signers(&self, range: Range<u64>) -> Result<Vec<RecordEntry>> {
        self.0.signers(range).await
    }
}

/// Finds a checkpoint for each shard that covers everything acknowledged before the call, and whose signers match the
/// checkpoint of `meta`. The result has every shard that has opened according to that checkpoint.
pub async fn ends(nodes: &impl Checkpoints) -> Result<BTreeMap<ShardId, ShardEnd>> {
    let (mut ledger, mut next, mut deadline) = (Ledger::default(), 0, None);
    let mut most_shards = 0;
    loop {
        let ends = nodes.latest().await?;
        // Shards open one after the other, so wait for as long as the list grows. The number of shards is limited.
        if ends.len() > most_shards {
            (most_shards, deadline) = (ends.len(), None);
        }
        let size = ends[&ShardId::META].size;
        for entry in nodes.signers(next..size).await? {
            // An invalid entry must still be exported, so that verification can report it.
            let _ = ledger.take(entry.header.kind, &entry.content().unwrap_or_default());
        }
        next = size.max(next);
        // A shard may have opened after the shards were listed, and before `meta` was signed.
        let missing = ledger.shards().find(|shard| !ends.contains_key(shard));
        let mut notes = ends.values().filter_map(|end| end.note.as_deref());
        if missing.is_none() && notes.all(|note| proofs::is_accepted(&ledger, note)) {
            return Ok(ends);
        }
        if Instant::now() > *deadline.get_or_insert_with(|| Instant::now() + CHECKPOINT_TIMEOUT) {
            if let Some(shard) = missing {
                bail!("the result would be incomplete, because the nodes do not list shard {shard}; try again");
            }
            eprintln!(
                "note: this export will fail verification, because a checkpoint is not signed with the current keys \
                 of its voters; run it again with the same --folder"
            );
            return Ok(ends);
        }
        sleep(POLL_INTERVAL).await;
    }
}

/// Returns the latest checkpoints. Reads `meta` last, since it defines which nodes may sign the other shards.
async fn latest_ends(record: &Record, skips_withheld: bool) -> Result<BTreeMap<ShardId, ShardEnd>> {
    let shards = record.confirmed_room_shards().await?;
    let (skipped, asked): (Vec<_>, Vec<_>) = shards.iter().partition(|shard| skips_withheld && shard.is_withheld);
    let mut ends: BTreeMap<_, _> = skipped.iter().map(|shard| (shard.id, ShardEnd { size: 0, note: None })).collect();
    for found in join_all(asked.iter().map(|shard| end(record, shard.id))).await {
        let (shard, end) = found?;
        ends.insert(shard, end);
    }
    ends.extend([end(record, ShardId::META).await?]);
    Ok(ends)
}

async fn end(record: &Record, shard: ShardId) -> Result<(ShardId, ShardEnd)> {
    let (min_size, deadline) = (record.size(shard).await?, Instant::now() + CHECKPOINT_TIMEOUT);
    let mut end = ShardEnd { size: min_size, note: None };
    // An empty audit log needs no proof.
    while end.note.is_none() && min_size > 0 && Instant::now() < deadline {
        if let Some(note) = record.checkpoint(shard).await? {
            let size = Checkpoint::parse(&Note::parse(&note)?.text)?.size;
            if size >= min_size {
                end = ShardEnd { size, note: Some(note) };
                continue;
            }
        }
        sleep(POLL_INTERVAL).await;
    }
    Ok((shard, end))
}

/// Writes the proofs, and returns the shards that have one. If the export omits entries, `partial` has the
/// selectors with which it was read.
pub async fn write(
    record: &Record,
    folder: &Path,
    ends: &BTreeMap<ShardId, ShardEnd>,
    partial: Option<Vec<Selector>>,
) -> Result<BTreeSet<ShardId>> {
    let mut proved = BTreeSet::new();
    for (shard, end) in ends {
        let Some(note) = &end.note else { continue };
        let mut hashes = None;
        if let Some(selectors) = &partial {
            let file = match *shard == ShardId::META {
                true => write_ledger(record, folder, end.size, selectors.clone()).await?,
                false => shard_file_path(folder, *shard),
            };
            let exported = indexes(&file)?;
            if exported.is_empty() {
                continue;
            }
            let runs = gaps(exported, end.size).into_iter();
            let runs: Vec<Run> = runs.map(|at| Run { height: at.height, first: at.index, count: 1 }).collect();
            hashes = Some(record.tree(*shard, &runs).await?.concat());
        }
        proofs::put(folder, *shard, note, hashes.as_deref())?;
        proved.insert(*shard);
    }
    Ok(proved)
}

async fn write_ledger(record: &Record, folder: &Path, size: u64, mut selectors: Vec<Selector>) -> Result<PathBuf> {
    // The proof must also cover the entries of `meta` that the export selected.
    let selected: BTreeSet<u64> = indexes(&shard_file_path(folder, ShardId::META))?.into_iter().collect();
    if !selectors.is_empty() {
        selectors.extend(Selector::kinds(Ledger::is_affected_by));
    }
    let (mut entries, mut text) = (record.entries(ShardId::META, 0..size).select(selectors), Vec::new());
    while let Some(entry) = entries.next().await? {
        let wants =
            |entry: &RecordEntry| Ledger::is_affected_by(entry.header.kind) || selected.contains(&entry.header.index);
        line::write_all(&[entry], wants, &mut text).map_err(anyhow::Error::msg)?;
    }
    proofs::put_ledger(folder, &text)?;
    Ok(proofs::ledger_file(folder))
}

/// Returns the entry index of each line in a file.
fn indexes(path: &Path) -> Result<Vec<u64>> {
    #[derive(Deserialize)]
    #[serde(expecting = "struct Place")] // The name used in error messages about a damaged file.
    struct LineIndex {
        index: u64,
    }
    let file = BufReader::new(File::open(path).with_context(|| format!("cannot open {}", path.display()))?);
    let parse_index = |line: std::io::Result<String>| Ok(serde_json::from_str::<LineIndex>(&line?)?.index);
    file.lines().map(parse_index).collect::<Result<_>>().with_context(|| format!("cannot read {}", path.display()))
}
