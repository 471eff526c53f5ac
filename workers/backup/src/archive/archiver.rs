//! Runs a pass over the shards at an interval. Several workers may do so at once, and any step may be repeated.

use std::collections::BTreeMap;
use std::time::{Duration, SystemTime};

use anyhow::{Result, ensure};
use futures_util::future::join_all;
use hansard_domain::ShardId;
use hansard_domain::part::Part;
use hansard_record::{Record, ShardInfo};
use tokio::sync::Mutex;
use tokio::time::Instant;

use super::collection::{Collection, Collector, KeptBackups};
use super::counters::Counters;
use super::pass::Pass;
use super::stores::HistoryStores;
use super::verification::Verification;

/// The default age at which history is archived.
pub const DEFAULT_AGE: Duration = Duration::from_secs(90 * 86_400);

/// What an operator must know when turning archiving on.
pub const REQUEST_ID_NOTICE: &str = "archiving is on, so the request ids of archived messages are remembered for only \
                                     90 days; a client that repeats an older request sends its message again";

/// The limits on the interval between passes, which is a quarter of the age.
const MIN_INTERVAL: Duration = Duration::from_secs(2);
const MAX_INTERVAL: Duration = Duration::from_secs(6 * 3_600);

/// The longest wait after a pass that has failed.
const RETRY_INTERVAL: Duration = Duration::from_secs(15 * 60);

/// The interval between passes that only recall. They cost few calls per shard once nothing is left.
const RECALL_INTERVAL: Duration = Duration::from_secs(60);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mode {
    /// Archives the history that is older than this.
    After(Duration),
    /// Brings all archived history back to the nodes.
    Off,
}

/// Archives or recalls the history of the shards of one part.
pub struct Archiver {
    mode: Mode,
    stores: HistoryStores,
    part: Part,
    /// Without this, no object is deleted.
    collection: Option<Collection>,
    counters: Counters,
    verifications: BTreeMap<ShardId, Verification>,
}

impl Archiver {
    /// Checks the settings, without contacting a store or a node.
    pub fn new(mode: Mode, stores: &[String], is_redundant: bool, part: Part) -> Result<Self> {
        let is_on = mode != Mode::Off;
        ensure!(!is_on || !stores.is_empty(), "archiving needs --history-stores, with the same stores as on the nodes");
        let stores = HistoryStores::new(stores)?;
        if let Some(store) = stores.without_mirror().filter(|_| is_on) {
            ensure!(
                is_redundant,
                "history store {store} would hold the only copy of old messages; list a second store, or set \
                 --history-store-is-redundant if it keeps several copies itself"
            );
        }
        Ok(Self::with_mode(mode, stores, part))
    }

    /// Archives the history that is older than `age` into stores that the caller has checked.
    pub fn with_stores(age: Duration, stores: HistoryStores, part: Part) -> Self {
        Self::with_mode(Mode::After(age), stores, part)
    }

    fn with_mode(mode: Mode, stores: HistoryStores, part: Part) -> Self {
        let counters = Counters::default();
        counters.last_success_s.set(now_s().cast_signed());
        Self { mode, stores, part, collection: None, counters, verifications: BTreeMap::new() }
    }

    /// Also deletes the objects that neither the shards nor `backups` need. After a restore or a forced failover, that
    /// waits until `confirmed_lineage` is the code that [`Record::list_archive`] reports.
    #[must_use]
    pub fn collecting(self, backups: impl KeptBackups + 'static, confirmed_lineage: String) -> Self {
        Self { collection: Some(Collection { backups: Box::new(backups), confirmed_lineage }), ..self }
    }

    pub fn counters(&self) -> Counters {
        self.counters.clone()
    }

    /// Runs a pass at an interval. Failures are logged, and the next pass retries.
    pub async fn run(mut self, record: Record) -> ! {
        match self.mode {
            // Workers log only warnings by default.
            Mode::After(age) => tracing::warn!(age_s = age.as_secs(), "{REQUEST_ID_NOTICE}"),
            Mode::Off => tracing::info!("archiving is off; recalling all archived history to the nodes"),
        }
        let mut next_collection = Instant::now();
        loop {
            // Passes that only recall are too frequent to examine the backups each time.
            let collects = self.mode != Mode::Off || Instant::now() >= next_collection;
            if collects {
                next_collection = Instant::now() + MAX_INTERVAL;
            }
            let is_complete = self.pass(&record, collects).await;
            tokio::time::sleep(if is_complete { self.interval() } else { self.interval().min(RETRY_INTERVAL) }).await;
        }
    }

    fn interval(&self) -> Duration {
        match self.mode {
            Mode::After(age) => (age / 4).clamp(MIN_INTERVAL, MAX_INTERVAL),
            Mode::Off => RECALL_INTERVAL,
        }
    }

    /// Returns whether every step succeeded.
    pub(super) async fn pass(&mut self, record: &Record, collects: bool) -> bool {
        let mut shards = match record.room_shard_list().await {
            Ok(shards) => shards,
            Err(error) => {
                tracing::error!(%error, "cannot list the shards for archiving; will retry");
                self.counters.failures.inc();
                return false;
            }
        };
        shards.retain(|shard| self.part.has_shard(shard.ordinal));
        // Slices follow the clock, so that a restart needs no stored position.
        let slice = (self.interval() == MAX_INTERVAL).then(|| now_s() / MAX_INTERVAL.as_secs());
        let collector = self.collection.as_ref().filter(|_| collects).map(Collector::new);
        let (collector, turn) = (collector.as_ref(), &Mutex::new(()));
        let (mode, stores, counters) = (self.mode, &self.stores, &self.counters);
        let passes = shards.iter().map(|shard| {
            let mut verification = self.verifications.remove(&shard.id).unwrap_or_default();
            async move {
                let pass = Pass { record, stores, counters, shard, turn };
                let is_complete = run_steps(&pass, mode, collector, &mut verification, slice).await;
                (shard, verification, is_complete)
            }
        });
        let ended: Vec<(&ShardInfo, _, _)> = join_all(passes).await;
        let is_complete = ended.iter().all(|(.., is_complete)| *is_complete);
        self.verifications.extend(ended.into_iter().map(|(shard, verification, _)| (shard.id, verification)));
        if is_complete {
            self.counters.last_success_s.set(now_s().cast_signed());
        }
        is_complete
    }
}

/// Does the work for one shard, and returns whether every step succeeded.
async fn run_steps(
    pass: &Pass<'_>,
    mode: Mode,
    collector: Option<&Collector<'_>>,
    verification: &mut Verification,
    slice: Option<u64>,
) -> bool {
    let mut is_complete = match mode {
        Mode::After(age) => pass.report("cannot archive history", pass.archive(age).await),
        Mode::Off => pass.report("cannot recall archived history", pass.recall_all().await),
    };
    let listing = match pass.record.list_archive(pass.shard.id).await {
        Ok(listing) => listing,
        Err(error) => return pass.report("cannot list archived history", Err(error.into())),
    };
    let verified = verification.verify(pass, &listing.objects, slice).await;
    is_complete &= pass.report("cannot verify archived history", verified);
    let recalled = pass.recall_misplaced(&listing.objects).await;
    is_complete &= pass.report("cannot recall history from the stores of the shard's former site", recalled);
    if let Some(collector) = collector {
        is_complete &= pass.report("cannot delete unused history", collector.collect(pass, &listing).await);
    }
    is_complete
}

fn now_s() -> u64 {
    SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_secs()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn archiving_needs_two_stores_or_a_redundant_one() {
        let new = |mode, stores: &[&str], is_redundant| {
            let stores: Vec<String> = stores.iter().map(|store| (*store).to_owned()).collect();
            Archiver::new(mode, &stores, is_redundant, Part::ONLY).map(drop).map_err(|error| error.to_string())
        };
        let on = Mode::After(DEFAULT_AGE);
        assert!(new(on, &[], true).unwrap_err().contains("needs --history-stores"));
        assert!(new(on, &["/a"], false).unwrap_err().contains("only copy"));
        assert!(new(on, &["/a", "/b", "paris=/c"], false).unwrap_err().contains("/c would hold the only copy"));
        assert!(new(on, &["/a", "file:///a"], false).unwrap_err().contains("listed twice"));
        assert!(new(on, &["new york=/a"], true).unwrap_err().contains("letters, digits"));
        assert_eq!(
            [new(on, &["/a"], true), new(on, &["/a", "/b"], false), new(Mode::Off, &[], false)],
            [Ok(()), Ok(()), Ok(())]
        );
    }
}
