//! Hashes the audit logs of a running cluster, and compares them with the checkpoints that its nodes sign.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::fs;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use anyhow::{Context, Result};
use data_encoding::HEXLOWER;
use futures_util::future::try_join_all;
use hansard_command::exit::Failure;
use hansard_command::text;
use hansard_domain::read::RecordEntry;
use hansard_domain::record::leaf_hashes;
use hansard_domain::tree::{Frontier, Hash};
use hansard_domain::{RoomId, ShardId};
use hansard_evidence::{Checkpoint, History, Ledger, Note, Origin, Refused, consistency, is_consistent};
use hansard_exporter::proofs;
use hansard_record::{Record, RecordError, Until, Worker, run_to};
use hansard_runtime::{Clock, SystemClock};
use serde::{Deserialize, Serialize};
use tokio::time::{Instant, sleep};

use super::copies::is_housekeeping;
use super::entry::position_of;

const COMPARE_INTERVAL: Duration = Duration::from_secs(5);

/// The polling interval while a shard's checkpoint is not sufficient yet. Nodes sign new entries within a second.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// The contents of the `--state` file.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct State {
    pub(super) history: History,
    #[serde(default)]
    trees: BTreeMap<String, Tree>,
}

/// The saved Merkle frontier of the entries read from one shard.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct Tree {
    size: u64,
    nodes: Vec<String>,
    /// The newest non-housekeeping entry. Absent in the files of earlier releases.
    said: Option<Newest>,
}

/// The newest entry of an audit log that is not housekeeping.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(super) struct Newest {
    /// The size of the audit log, up to and including this entry.
    pub(super) size: u64,
    /// The entry's time, in microseconds UTC.
    pub(super) time_us: i64,
}

impl State {
    /// Returns the newest non-housekeeping entry of each audit log.
    pub(super) fn watched(&self) -> BTreeMap<Origin, Newest> {
        let newest = |known: Checkpoint| {
            let tree = self.trees.get(&known.origin.shard.to_string())?;
            Some((known.origin, tree.newest()))
        };
        self.history.checkpoints().filter_map(newest).collect()
    }
}

#[derive(Default)]
struct RecordProgress {
    tree: Frontier,
    newest: Newest,
    last_us: i64,
    rooms: HashMap<RoomId, u64>,
}

struct Watch {
    name: String,
    seen: Mutex<BTreeMap<ShardId, RecordProgress>>,
    ledger: Mutex<Ledger>,
    history: Mutex<History>,
    /// Held while the checkpoint of `meta` is compared, because concurrent comparisons would use outdated proofs.
    meta_turn: tokio::sync::Mutex<()>,
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Verifies the audit logs as the worker `name`, resuming from the file `state`. Calls `on_verified` with the numbers
/// of entries and shards when it has caught up. Unless `once` is set, it then continues until a stop signal arrives.
pub async fn run(
    record: Record,
    name: String,
    state: &Path,
    once: bool,
    on_verified: impl FnOnce(u64, usize) -> Result<()>,
) -> Result<()> {
    // Hashes need only the commitments, so the watcher also covers shards that are confined to other sites.
    let record = record.without_content();
    await_leaders(&record, record.shards().await?).await?;
    let State { history, trees } = read(state)?;
    let seen = trees.iter().map(|(shard, tree)| Ok((shard.parse()?, tree.seen()?)));
    let mut seen: BTreeMap<ShardId, RecordProgress> =
        seen.collect::<Result<_>>().with_context(|| format!("{}", state.display()))?;
    // `meta` defines which nodes may sign checkpoints, so it is read from the beginning on each start.
    seen.remove(&ShardId::META);
    // Reject a state file from another cluster. Otherwise the watcher could wait for entries that never arrive.
    if let Some(note) = record.checkpoint(ShardId::META).await? {
        let found = Checkpoint::parse(&Note::parse(&note)?.text)?;
        if let Err(Refused::Other { known, found }) = history.is_of(&found.origin) {
            return Err(Failure::refused(format!(
                "this is cluster {found}, but your saved checkpoints are from {known}. Either it was restored from a \
                 backup, or it is a different cluster. Keep {} as evidence, verify a new export with it as --known, \
                 and then use a new --state file",
                state.display()
            ))
            .into());
        }
    }
    let (seen, ledger, history) = (Mutex::new(seen), Mutex::default(), Mutex::new(history));
    let watch = Arc::new(Watch { name, seen, ledger, history, meta_turn: Default::default() });
    let ends: BTreeMap<ShardId, u64> =
        proofs::ends(&record).await?.into_iter().map(|(shard, end)| (shard, end.size)).collect();
    // Reading retries unreachable nodes indefinitely, so check separately that the leaders respond.
    let check_leaders = async {
        loop {
            sleep(COMPARE_INTERVAL).await;
            await_leaders(&record, ends.keys().copied()).await?;
        }
    };
    tokio::select! {
        read = run_to(&record, watch.clone(), &ends) => read.map_err(as_finding)?,
        unreachable = check_leaders => return unreachable,
    }
    // If the voters changed after `ends` was fetched, only later entries of `meta` name the current signers.
    let keep_reading = async {
        sleep(COMPARE_INTERVAL).await;
        hansard_record::run(&record, watch.clone(), Until::Stopped).await
    };
    tokio::select! {
        compared = compare(&record, &watch) => compared?,
        Err(error) = keep_reading => return Err(as_finding(error)),
    }
    write(state, &watch)?;
    let entries: u64 = locked(&watch.seen).values().map(|seen| seen.tree.size()).sum();
    on_verified(entries, ends.len())?;
    if once {
        return Ok(());
    }
    let compared = async {
        loop {
            sleep(COMPARE_INTERVAL).await;
            compare(&record, &watch).await?;
            write(state, &watch)?;
        }
    };
    tokio::select! {
        ended = hansard_record::run(&record, watch.clone(), Until::Stopped) => ended.map(drop).map_err(as_finding),
        error = compared => error,
        signal = hansard_runtime::stop_signal() => signal.map(drop).map_err(Into::into),
    }
}

/// Converts an error about the audit log's content into a finding. Other errors are passed through.
fn as_finding(error: RecordError) -> anyhow::Error {
    match error {
        RecordError::Work(what) => Failure::refused(what).into(),
        other => other.into(),
    }
}

impl Worker for Watch {
    fn name(&self) -> &str {
        &self.name
    }

    async fn start_index(&self, shard: ShardId) -> Result<Option<u64>, RecordError> {
        Ok(Some(locked(&self.seen).entry(shard).or_default().tree.size()))
    }

    async fn process(&self, shard: ShardId, entries: Vec<RecordEntry>) -> Result<(), RecordError> {
        let mut leaves = leaf_hashes(entries.iter().map(|entry| (entry.header, &entry.body)));
        let mut all = locked(&self.seen);
        let seen = all.entry(shard).or_default();
        for entry in &entries {
            let finding =
                |what: String| RecordError::Work(format!("shard {shard}, {}: {what}", position_of(&entry.header)));
            if !is_housekeeping(entry.header.kind) {
                seen.newest = Newest { size: entry.header.index + 1, time_us: entry.header.time_us };
            }
            if entry.header.time_us <= std::mem::replace(&mut seen.last_us, entry.header.time_us) {
                return Err(finding("the entry is older than the previous entry".to_owned()));
            }
            if let Some((room, seq)) = entry.header.room.zip(entry.header.seq) {
                let next = seen.rooms.insert(room, seq + 1).unwrap_or(seq);
                if !entry.header.follows(next - 1) {
                    return Err(finding(format!("expected seq {next} of the room: entries are missing")));
                }
            }
            if shard == ShardId::META && Ledger::is_affected_by(entry.header.kind) {
                let content = entry.content().unwrap_or_default();
                locked(&self.ledger).take(entry.header.kind, &content).map_err(|error| finding(error.to_string()))?;
            }
        }
        seen.tree.extend(&mut leaves);
        Ok(())
    }
}

/// Compares each computed tree with the current checkpoint, and that checkpoint with the previous checkpoint.
async fn compare(record: &Record, watch: &Watch) -> Result<()> {
    let mut shards: BTreeSet<ShardId> = record.shards().await?.into_iter().collect();
    // Shards are never removed, so a shard that the cluster omits from its list is still checked.
    shards.extend(locked(&watch.ledger).shards());
    try_join_all(shards.into_iter().map(|shard| await_coverage(record, watch, shard))).await.map(drop)
}

/// Waits for a checkpoint that covers all entries seen before the call, and is consistent with them.
async fn await_coverage(record: &Record, watch: &Watch, shard: ShardId) -> Result<()> {
    let seen = locked(&watch.seen).get(&shard).map_or(0, |seen| seen.tree.size());
    poll_checkpoint(shard, record.retry_timeout(), async || {
        if shard == ShardId::META {
            let _turn = watch.meta_turn.lock().await;
            return compare_shard(record, watch, shard, seen).await;
        }
        trust_new_voters(record, watch, shard).await?;
        compare_shard(record, watch, shard, seen).await
    })
    .await
}

/// Trusts a shard's new voters, if a checkpoint of `meta` covers the entries that publish their keys. When a cluster
/// grows, a majority of a shard's voters may be replaced between two comparisons.
async fn trust_new_voters(record: &Record, watch: &Watch, shard: ShardId) -> Result<()> {
    let is_needed = || {
        let voters = locked(&watch.ledger).voters(shard);
        voters.iter().any(|key| !locked(&watch.history).knows(key))
    };
    if !is_needed() {
        return Ok(());
    }
    let _turn = watch.meta_turn.lock().await;
    // The task of another shard may have done it meanwhile.
    if !is_needed() {
        return Ok(());
    }
    // The keys are read first, so that `seen` includes their entries.
    let keys = locked(&watch.ledger).keys();
    let seen = locked(&watch.seen).get(&ShardId::META).map_or(0, |seen| seen.tree.size());
    if compare_shard(record, watch, ShardId::META, seen).await?.is_none() {
        keys.iter().for_each(|key| locked(&watch.history).trust(key));
    }
    Ok(())
}

/// Waits until the leaders of these shards respond. The content of the responses is ignored.
async fn await_leaders(record: &Record, shards: impl IntoIterator<Item = ShardId>) -> Result<()> {
    try_join_all(shards.into_iter().map(|shard| await_leader(record, shard))).await.map(drop)
}

async fn await_leader(record: &Record, shard: ShardId) -> Result<()> {
    poll_checkpoint(shard, record.retry_timeout(), async || Ok(record.checkpoint(shard).await.map(|_| None)?)).await
}

/// Polls a shard until `check` returns `None`, which means that the checkpoint is sufficient. Fails after `timeout`.
async fn poll_checkpoint(
    shard: ShardId,
    timeout: Duration,
    check: impl AsyncFn() -> Result<Option<String>>,
) -> Result<()> {
    let (begun, since) = (Instant::now(), SystemClock.now_us() / 1_000_000);
    let no_checkpoint_message = || {
        let since = text::local_time(since);
        format!("shard {shard} has provided no verifiable checkpoint since {since}")
    };
    loop {
        match check().await {
            Ok(None) => return Ok(()),
            Ok(Some(reason)) if begun.elapsed() >= timeout => {
                return Err(Failure::refused(format!("{}: {reason}", no_checkpoint_message())).into());
            }
            Ok(Some(_)) => sleep(POLL_INTERVAL).await,
            Err(error) if matches!(error.downcast_ref(), Some(RecordError::Unreachable { .. })) => {
                return Err(error.context(no_checkpoint_message()));
            }
            Err(error) => return Err(error),
        }
    }
}

/// Compares one shard's tree with its checkpoint, which must cover `seen` entries. Returns the reason if the checkpoint
/// is not sufficient yet.
async fn compare_shard(record: &Record, watch: &Watch, shard: ShardId, seen: u64) -> Result<Option<String>> {
    let Some(note) = record.checkpoint(shard).await? else {
        // An empty audit log needs no signature.
        return Ok((seen > 0).then(|| format!("the nodes have not signed its {seen} entries")));
    };
    let signed = Checkpoint::parse(&Note::parse(&note)?.text)?;
    if signed.size < seen {
        return Ok(Some(format!("the nodes have signed {} of its {seen} entries", signed.size)));
    }
    let own = locked(&watch.seen).get(&shard).map(|seen| (seen.tree.root(), seen.tree.size()));
    if let Some((root, size)) = own.filter(|(_, size)| *size > 0) {
        let (old, new) = if size <= signed.size {
            ((root, size), (signed.root, signed.size))
        } else {
            ((signed.root, signed.size), (root, size))
        };
        let proof = consistency_proof(record, shard, old.1, new.1).await?;
        if !is_consistent((&old.0, old.1), (&new.0, new.1), &proof) {
            let what = "the entries that the nodes returned do not match their signed checkpoint. Keep the state file and \
                 all checkpoints, and ask the cluster's operators to explain";
            return Err(Failure::refused(format!("shard {shard}, entries 0 to {}: {what}", old.1)).into());
        }
    }
    let before = locked(&watch.history).newest(&signed.origin).map_or(0, |known| known.size);
    let proof =
        if before <= signed.size { consistency_proof(record, shard, before, signed.size).await? } else { Vec::new() };
    let voters = {
        let ledger = locked(&watch.ledger);
        locked(&watch.history).follow_rescue(&signed.origin, &ledger);
        ledger.voters(shard)
    };
    let accepted = locked(&watch.history).accept(&note, &voters, &proof);
    match accepted {
        Ok(_) => Ok(None),
        // This happens briefly when the leader or the voters change.
        Err(error @ (Refused::Older { .. } | Refused::Unsigned { .. })) => Ok(Some(error.to_string())),
        Err(error) => Err(Failure::refused(error.to_string()).into()),
    }
}

/// Builds the consistency proof between two sizes from the cluster's hashes. The hashes need not be trusted, since
/// wrong hashes make the proof fail.
pub async fn consistency_proof(record: &Record, shard: ShardId, old: u64, size: u64) -> Result<Vec<Hash>> {
    let mut proof = Vec::new();
    for range in consistency(old, size) {
        let parts = hansard_evidence::cover(range.clone());
        let runs: Vec<_> =
            parts.iter().map(|at| hansard_record::Run { height: at.height, first: at.index, count: 1 }).collect();
        let hashes = record.tree(shard, &runs).await?;
        let hash_of = |at| parts.iter().zip(&hashes).find(|(part, _)| **part == at).map(|(_, hash)| *hash);
        proof.push(hansard_evidence::range_hash(range, |at| hash_of(at).context("a node returned too few hashes"))?);
    }
    Ok(proof)
}

impl Tree {
    fn of(RecordProgress { tree, newest, .. }: &RecordProgress) -> Self {
        let nodes = tree.nodes().iter().map(|node| HEXLOWER.encode(node)).collect();
        Self { size: tree.size(), nodes, said: Some(*newest) }
    }

    fn seen(&self) -> Result<RecordProgress> {
        Ok(RecordProgress { tree: self.read()?, newest: self.newest(), ..RecordProgress::default() })
    }

    fn newest(&self) -> Newest {
        self.said.unwrap_or(Newest { size: self.size, time_us: i64::MAX })
    }

    fn read(&self) -> Result<Frontier> {
        let node = |node: &String| HEXLOWER.decode(node.as_bytes())?.try_into().ok().context("expected a 32-byte hash");
        let nodes = self.nodes.iter().map(node).collect::<Result<Vec<Hash>>>()?;
        anyhow::ensure!(nodes.len() == self.size.count_ones() as usize, "the saved hash tree is invalid");
        Ok(Frontier::from_parts(self.size, nodes))
    }
}

fn read(path: &Path) -> Result<State> {
    match fs::read(path) {
        Ok(text) => {
            serde_json::from_slice(&text).with_context(|| format!("{} was not written by this command", path.display()))
        }
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(State::default()),
        Err(error) => Err(error).with_context(|| format!("cannot read {}", path.display())),
    }
}

fn write(path: &Path, watch: &Watch) -> Result<()> {
    let trees = locked(&watch.seen).iter().map(|(shard, seen)| (shard.to_string(), Tree::of(seen))).collect();
    let state = State { history: locked(&watch.history).clone(), trees };
    let temporary = path.with_extension("new");
    let written = fs::write(&temporary, serde_json::to_vec(&state)?).and_then(|()| fs::rename(&temporary, path));
    written.with_context(|| format!("cannot write {}", path.display()))
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use hansard_command::exit::Exit;

    use super::*;

    const SHARD: ShardId = ShardId::from_bytes([7; 16]);

    #[tokio::test(start_paused = true)]
    async fn checkpoint_polling_retries_and_names_shard_on_failure() {
        let polls = Cell::new(0);
        poll_checkpoint(SHARD, Duration::MAX, async || {
            polls.set(polls.get() + 1);
            Ok((polls.get() < 3).then(|| "not signed yet".to_owned()))
        })
        .await
        .unwrap();
        assert_eq!(polls.get(), 3);

        let unsigned =
            poll_checkpoint(SHARD, Duration::ZERO, async || Ok(Some("not signed".to_owned()))).await.unwrap_err();
        let unreachable = || RecordError::Unreachable { waited_s: 60, why: "n1:7400 does not answer".to_owned() };
        let unreachable = poll_checkpoint(SHARD, Duration::MAX, async || Err(unreachable().into())).await.unwrap_err();
        assert_eq!(unsigned.downcast_ref().map(Failure::exit), Some(Exit::Refused));
        assert!(!unreachable.is::<Failure>());
        assert!(matches!(unreachable.downcast_ref(), Some(RecordError::Unreachable { .. })));
        for (error, why) in [(unsigned, "not signed"), (unreachable, "n1:7400")] {
            let message = format!("{error:#}");
            assert!(message.starts_with(&format!("shard {SHARD} ")) && message.contains(why), "{message}");
        }
    }
}
