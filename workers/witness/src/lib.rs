//! The worker that stores the audit log's hashes and checkpoints where the cluster's administrators cannot change them.

mod extension;
mod folder;
mod room;
mod stalls;

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use anyhow::Result;
use hansard_command::exit::Failure;
use hansard_domain::ShardId;
use hansard_evidence::{Accepted, Checkpoint, History, Ledger, Note, Origin, Refused, Verifier};
use hansard_record::Record;
use hansard_verify::watch::consistency_proof;
use hansard_verify::{read_ledger, vouched_keys};

use self::extension::Extension;
pub use self::folder::Folder;
pub use self::room::Room;
use self::stalls::StallDetector;

/// How often [`run_once`] polls while a shard's audit log is shorter than its witnessed size.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// Witnesses the current checkpoints, and returns the number of witnessed entries per shard.
pub async fn run_once(record: Record, destination: Destination) -> Result<BTreeMap<ShardId, u64>> {
    let (mut stalls, mut witness) = (StallDetector::new(Duration::ZERO), Witness::new(record, destination));
    loop {
        let witnessed = witness.round(&mut stalls).await?;
        if witness.behind.is_empty() {
            return Ok(witnessed);
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Witnesses new checkpoints after each `interval`, until an error occurs.
pub async fn run(record: Record, destination: Destination, interval: Duration) -> Result<!> {
    let (mut stalls, mut witness) = (StallDetector::new(record.retry_timeout()), Witness::new(record, destination));
    loop {
        witness.round(&mut stalls).await?;
        tokio::time::sleep(interval).await;
    }
}

fn refused(error: &Refused) -> anyhow::Error {
    Failure::refused(format!("{error}. The checkpoint was rejected")).into()
}

/// The place where a witness stores the checkpoints that it has accepted.
pub enum Destination {
    Folder(Folder),
    Room(Room),
}

impl Destination {
    /// Returns the checkpoints and keys that are already stored for a shard's audit log.
    async fn history_of(&self, origin: &Origin) -> Result<History> {
        match self {
            Self::Folder(folder) => folder.history_of(origin).await,
            Self::Room(room) => Ok(room.history_of(origin)),
        }
    }

    async fn store(&mut self, record: &Record, extension: &Extension<'_>) -> Result<()> {
        match self {
            Self::Folder(folder) => folder.store(record, extension).await,
            Self::Room(room) => room.store(extension).await,
        }
    }
}

struct Witness {
    destination: Destination,
    record: Record,
    /// The shards whose audit log is shorter than its witnessed size, or whose first checkpoint lacks signatures. Each
    /// has the time when that was first seen.
    behind: BTreeMap<ShardId, Instant>,
    /// A witnessed checkpoint of `meta`, and the keys that it vouches for.
    vouched: Option<(Checkpoint, Vec<Verifier>)>,
}

impl Witness {
    fn new(record: Record, destination: Destination) -> Self {
        // A witness stores no content, so it also covers shards that are confined to other sites.
        let record = record.for_any_kind().without_content();
        Self { destination, record, behind: BTreeMap::new(), vouched: None }
    }

    /// Verifies and stores the new checkpoint of each shard. Returns the number of witnessed entries per shard.
    async fn round(&mut self, stalls: &mut StallDetector) -> Result<BTreeMap<ShardId, u64>> {
        // The ledger is read after the list, so that it has the voters of every listed shard.
        let mut shards: BTreeSet<ShardId> = self.record.shards().await?.into_iter().collect();
        let (ledger, mut witnessed) = (read_ledger(&self.record).await?, BTreeMap::new());
        // Shards are never removed, so also check any shard that the cluster omits from its list.
        shards.extend(ledger.shards());
        for shard in shards {
            let entries = self.record.size(shard).await?;
            if let Some(note) = self.record.checkpoint(shard).await? {
                witnessed.insert(shard, self.witness_checkpoint(shard, &note, &ledger).await?);
            }
            stalls.observe(shard, witnessed.get(&shard).copied().unwrap_or(0), entries);
        }
        Ok(witnessed)
    }

    async fn witness_checkpoint(&mut self, shard: ShardId, note: &str, ledger: &Ledger) -> Result<u64> {
        let Checkpoint { origin, size, .. } = Checkpoint::parse(&Note::parse(note)?.text)?;
        if origin.shard != shard {
            let message =
                format!("shard {shard} returned the checkpoint of shard {}. The checkpoint was rejected", origin.shard);
            return Err(Failure::refused(message).into());
        }
        let mut history = self.destination.history_of(&origin).await?;
        history.follow_rescue(&origin, ledger);
        let keys = &ledger.voters(shard);
        let old = history.newest(&origin).map_or(0, |before| before.size);
        if old > 0 && shard != ShardId::META && keys.iter().any(|key| !history.knows(key)) {
            self.vouched_keys(origin).await?.iter().for_each(|key| history.trust(key));
        }
        if old > size {
            // This happens briefly after a change of leader. It persists if the cluster was rolled back to an earlier
            // state.
            let is_overdue = self.note_behind(shard);
            return match history.accept(note, keys, &[]) {
                Err(error) if is_overdue => Err(refused(&error)),
                _ => Ok(old),
            };
        }
        let accepted = history.accept(note, keys, &consistency_proof(&self.record, shard, old, size).await?);
        // The voters of a shard that has just opened may have changed since the ledger was read.
        if old == 0 && matches!(accepted, Err(Refused::Unsigned { .. })) && !self.note_behind(shard) {
            return Ok(0);
        }
        self.behind.remove(&shard);
        match accepted {
            Ok(Accepted::Grown(0)) => return Ok(size),
            Ok(_) => {}
            // The signing keys have changed. The next round reads the new keys.
            Err(Refused::Unsigned { .. }) if old > 0 => return Ok(old),
            Err(error) => return Err(refused(&error)),
        }
        self.destination.store(&self.record, &Extension { origin, old, size, keys, note }).await.map(|()| size)
    }

    /// Records that a shard is behind, and returns whether it has been so for too long.
    fn note_behind(&mut self, shard: ShardId) -> bool {
        self.behind.entry(shard).or_insert_with(Instant::now).elapsed() >= self.record.retry_timeout()
    }

    /// Returns the keys that the witnessed audit log of `meta` publishes. `origin` is any audit log of the cluster.
    async fn vouched_keys(&mut self, origin: Origin) -> Result<Vec<Verifier>> {
        let origin = Origin { shard: ShardId::META, ..origin };
        let Some(meta) = self.destination.history_of(&origin).await?.newest(&origin) else { return Ok(Vec::new()) };
        if let Some((_, keys)) = self.vouched.as_ref().filter(|(known, _)| *known == meta) {
            return Ok(keys.clone());
        }
        // A log that has become shorter cannot be read up to the checkpoint. That is reported for `meta` itself.
        if self.record.size(ShardId::META).await? < meta.size {
            return Ok(Vec::new());
        }
        let keys = vouched_keys(&self.record, &meta).await?;
        self.vouched = Some((meta, keys.clone()));
        Ok(keys)
    }
}
