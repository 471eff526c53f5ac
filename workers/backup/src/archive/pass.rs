//! The periodic pass over the shards. Several workers may run it at once, and any step may be repeated.

use std::convert::Infallible;
use std::ops::Range;
use std::time::{Duration, SystemTime};

use anyhow::{Result, ensure};
use bytes::Bytes;
use hansard_domain::ShardId;
use hansard_domain::archive::{ArchiveChange, Location, ObjectId, PageKey, PageRows};
use hansard_domain::part::Part;
use hansard_record::{Record, ShardInfo};
use hansard_runtime::OsEntropy;
use tokio::runtime::{Handle, RuntimeFlavor};
use tokio::task::spawn_blocking;

use super::format;
use super::stores::HistoryStores;

/// The default age at which history is archived.
pub const DEFAULT_AGE: Duration = Duration::from_secs(90 * 86_400);

/// An object is finished when its pages have this many bytes before compression.
const OBJECT_ROWS_BYTES: usize = 16 << 20;

/// The limits on the interval between passes, which is a quarter of the age.
const MIN_INTERVAL: Duration = Duration::from_secs(2);
const MAX_INTERVAL: Duration = Duration::from_secs(6 * 3_600);

/// The interval between passes that only recall. They cost one call per shard once nothing is left.
const RECALL_INTERVAL: Duration = Duration::from_secs(60);

/// At the longest interval, each pass verifies one of this many slices of the objects: all of them in 90 days.
const SLICES: u64 = 360;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mode {
    /// Archives the history that is older than this.
    After(Duration),
    /// Brings all archived history back to the nodes.
    Off,
}

/// Archives or recalls the history of the shards of one part.
pub struct Archiver {
    /// The age and the stores, or `None` to recall.
    target: Option<(Duration, HistoryStores)>,
    part: Part,
}

impl Archiver {
    /// Checks the settings, without contacting a store or a node.
    pub fn new(mode: Mode, stores: &[String], is_redundant: bool, part: Part) -> Result<Self> {
        let Mode::After(age) = mode else { return Ok(Self { target: None, part }) };
        ensure!(!stores.is_empty(), "archiving needs --history-stores, with the same stores as on the nodes");
        ensure!(
            stores.len() > 1 || is_redundant,
            "the history store would hold the only copy of old messages; list a second store, or set \
             --history-store-is-redundant if it keeps several copies itself"
        );
        Ok(Self { target: Some((age, HistoryStores::new(stores)?)), part })
    }

    /// Archives the history that is older than `age` into stores that the caller has checked.
    pub fn with_stores(age: Duration, stores: HistoryStores, part: Part) -> Self {
        Self { target: Some((age, stores)), part }
    }

    /// Runs a pass at an interval. Failures are logged, and the next pass retries.
    pub async fn run(self, record: Record) -> Infallible {
        let interval =
            self.target.as_ref().map_or(RECALL_INTERVAL, |(age, _)| (*age / 4).clamp(MIN_INTERVAL, MAX_INTERVAL));
        match &self.target {
            Some((age, _)) => tracing::info!(
                age_s = age.as_secs(),
                "archiving is on; the request ids of archived messages are remembered for only 90 days"
            ),
            None => tracing::info!("archiving is off; recalling all archived history to the nodes"),
        }
        // Slices follow the clock, so that a restart needs no stored position.
        let next_slice = || SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_secs() / interval.as_secs() + 1;
        let mut verified = next_slice() - 1;
        loop {
            let slices = if interval == MAX_INTERVAL { verified..next_slice() } else { 0..SLICES };
            let mut is_complete = true;
            match record.room_shard_list().await {
                Ok(shards) => {
                    for shard in shards.iter().filter(|shard| self.part.has_shard(shard.ordinal)) {
                        is_complete &= self.pass(&record, shard, &slices).await;
                    }
                }
                Err(error) => {
                    tracing::error!(%error, "cannot list the shards for archiving; will retry");
                    is_complete = false;
                }
            }
            if is_complete {
                verified = slices.end;
            }
            tokio::time::sleep(interval).await;
        }
    }

    /// Returns whether the shard's objects in `slices` were verified.
    async fn pass(&self, record: &Record, shard: &ShardInfo, slices: &Range<u64>) -> bool {
        let report = |what: &str, result: Result<()>| {
            let log =
                |error: &_| tracing::error!(shard = %shard.id, error = format!("{error:#}"), "{what}; will retry");
            result.inspect_err(log).is_ok()
        };
        // A shard that has become confined must not depend on the stores of other sites.
        match self.target.as_ref().filter(|_| shard.confined.is_empty()) {
            Some((age, stores)) => {
                report("cannot archive history", archive(record, stores, shard.id, *age).await);
                report("cannot verify archived history", verify(record, stores, shard.id, slices).await)
            }
            None => report("cannot recall archived history", recall(record, shard.id).await),
        }
    }
}

async fn archive(record: &Record, stores: &HistoryStores, shard: ShardId, age: Duration) -> Result<()> {
    let (mut pages, mut from) = (Vec::new(), Bytes::new());
    loop {
        let (planned, next) = record.plan_archive(shard, age, from).await?;
        pages.extend(planned);
        if !pages.is_empty() && (next.is_empty() || pages.iter().map(Bytes::len).sum::<usize>() >= OBJECT_ROWS_BYTES) {
            archive_object(record, stores, shard, std::mem::take(&mut pages)).await?;
        }
        if next.is_empty() {
            return Ok(());
        }
        from = next;
    }
}

/// Stores pages as one object, and then lets the nodes drop their rows.
async fn archive_object(record: &Record, stores: &HistoryStores, shard: ShardId, pages: Vec<Bytes>) -> Result<()> {
    let to_pack = pages.clone();
    let pack = move || format::pack(shard, &to_pack, &OsEntropy);
    // A simulation has one thread, and must stay deterministic.
    let is_inline = Handle::current().runtime_flavor() == RuntimeFlavor::CurrentThread;
    let (object, addresses) = if is_inline { pack()? } else { spawn_blocking(pack).await?? };
    let name = &addresses[0].object;
    let register = ArchiveChange::Register { name: name.clone(), size: object.len() as u64 };
    ensure!(record.change_archive(shard, name, &register).await? > 0, "the shard did not register {name}");
    stores.upload(&object, &addresses, &pages).await?;
    let mut stored = Vec::new();
    for (rows, address) in pages.into_iter().zip(&addresses) {
        let location = Location { offset: address.offset, len: address.length, key: PageKey(address.key) };
        stored.push((PageRows::decode(rows)?, location));
    }
    let mut archived = 0;
    for change in ArchiveChange::archive_all(ObjectId::of(name), &stored) {
        archived += record.change_archive(shard, name, &change).await?;
    }
    tracing::info!(%shard, object = name, bytes = object.len(), pages = archived, "archived history");
    Ok(())
}

async fn recall(record: &Record, shard: ShardId) -> Result<()> {
    let mut pages = 0;
    while let recalled @ 1.. = record.recall_archive(shard).await? {
        pages += recalled;
    }
    if pages > 0 {
        tracing::info!(%shard, pages, "recalled all archived history of the shard");
    }
    Ok(())
}

/// Verifies and repairs the copies of the live objects in `slices`. One lost object does not stop the others.
async fn verify(record: &Record, stores: &HistoryStores, shard: ShardId, slices: &Range<u64>) -> Result<()> {
    let (mut after, mut result) = (String::new(), Ok(()));
    loop {
        let objects = record.archived_objects(shard, &after).await?;
        for (name, _) in objects.iter().filter(|(name, pages)| *pages > 0 && is_in(slices, name)) {
            if let Err(error) = stores.check_and_repair(name).await {
                tracing::error!(%shard, error = format!("{error:#}"), "an object of archived history failed its check");
                result = Err(error);
            }
        }
        let Some((last, _)) = objects.into_iter().next_back() else { return result };
        after = last;
    }
}

/// Whether an object belongs to one of `slices`, whose numbers repeat.
fn is_in(slices: &Range<u64>, name: &str) -> bool {
    let slice = u64::from(crc32c::crc32c(name.as_bytes())) % SLICES;
    (slice + SLICES - slices.start % SLICES) % SLICES < slices.end.saturating_sub(slices.start)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_object_is_verified_once_per_cycle() {
        for name in ["history/a/1", "history/a/2", "history/b/3"] {
            assert_eq!((1_000..1_000 + SLICES).filter(|slice| is_in(&(*slice..slice + 1), name)).count(), 1);
            assert!(is_in(&(77..77 + SLICES), name) && !is_in(&(77..77), name));
        }
    }

    #[test]
    fn archiving_needs_two_stores_or_a_redundant_one() {
        let new = |mode, stores: &[&str], is_redundant| {
            let stores: Vec<String> = stores.iter().map(|store| (*store).to_owned()).collect();
            Archiver::new(mode, &stores, is_redundant, Part::ONLY).map(drop).map_err(|error| error.to_string())
        };
        let on = Mode::After(DEFAULT_AGE);
        assert!(new(on, &[], true).unwrap_err().contains("needs --history-stores"));
        assert!(new(on, &["/a"], false).unwrap_err().contains("only copy"));
        assert!(new(on, &["/a", "file:///a"], false).unwrap_err().contains("listed twice"));
        assert_eq!(
            [new(on, &["/a"], true), new(on, &["/a", "/b"], false), new(Mode::Off, &[], false)],
            [Ok(()), Ok(()), Ok(())]
        );
    }
}
