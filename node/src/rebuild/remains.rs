//! Inspects the surviving data directories of a cluster's nodes, none of which is running.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use hansard_domain::bug::{self, Bug};
use hansard_domain::meta::{Meta, MetaView};
use hansard_domain::{ClusterId, NodeId, Shard, ShardId};
use hansard_storage::{
    AppliedMark, FreshIdentity, Keyring, LogEntry, LogPosition, Options, Preview, RealDisk, RocksOptions, ShardRows,
    ShardStore, Store,
};

use super::{Rebuild, RebuildError, overlay::RowOverlay, replay::stamp_of, space};
use crate::{
    config::Memory,
    incarnations::Claim,
    raft::{
        Decoded, decode_stored,
        entry::{PayloadError, decode_payload},
        types::{Payload, parts},
    },
};

/// The number of log bytes to read at once.
const PAGE_BYTES: usize = 4 << 20;
/// The number of newest entries to search for a timestamp. Few entries lack one.
const TIMESTAMP_SEARCH_ENTRIES: u64 = 100;

/// The best surviving copy of a shard.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SurvivingCopy {
    /// The index of the directory that holds the copy, in the list that was given.
    pub at: usize,
    /// The term and index of the copy's newest log entry.
    pub newest: (u64, u64),
    /// When the newest entry was proposed, in microseconds UTC, if the log shows that.
    pub newest_us: Option<i64>,
    pub voters: BTreeSet<NodeId>,
    /// The voters whose directories are available.
    pub available_voters: BTreeSet<NodeId>,
    /// Whether the directories cover a majority of the voters, so that nothing acknowledged is missing.
    pub has_quorum: bool,
}

/// The data directories that a recovery reads from.
pub struct SurvivingData {
    directories: Vec<PathBuf>,
    stores: Vec<Store>,
    /// The state of `meta`, from its best surviving copy.
    pub view: MetaView,
    /// The best surviving copy of each shard.
    pub shards: BTreeMap<ShardId, SurvivingCopy>,
    /// The number of further shards that `view` does not list. They were still forming, unless `view` is outdated.
    pub unlisted: usize,
}

impl SurvivingData {
    /// Opens the directories, using the cluster keys if they are encrypted. Changes nothing in them beyond what
    /// starting their node would change.
    ///
    /// # Errors
    /// Fails if a directory is not a node's data directory, is in use, is damaged, or belongs to another cluster than
    /// the first.
    pub fn open(directories: &[PathBuf], keys: Option<&Arc<Keyring>>) -> Result<Self, RebuildError> {
        let mut cluster = None;
        let mut stores = Vec::new();
        for directory in directories {
            let store = open(directory, cluster, keys.cloned())?;
            cluster = store.identity().cluster;
            stores.push(store);
        }
        Ok(Self { directories: directories.to_owned(), ..Self::of(stores)? })
    }

    /// Inspects stores of one cluster that are already open and have no directories whose size could be measured.
    ///
    /// # Errors
    /// Fails if a store is damaged, or if none has the `meta` shard.
    pub fn of(stores: Vec<Store>) -> Result<Self, RebuildError> {
        // An older copy of a node's data may lack what the node had acknowledged.
        let nodes: BTreeSet<NodeId> =
            stores.iter().filter(|store| !is_older_copy(store, &stores)).map(|store| store.identity().node).collect();
        let mut shards: BTreeMap<ShardId, SurvivingCopy> = BTreeMap::new();
        let mut voters: BTreeMap<ShardId, Voters> = BTreeMap::new();
        // A node whose replica has moved away keeps nothing of the shard, so it does not count towards the shard's
        // majority.
        let mut holders: BTreeMap<ShardId, BTreeSet<NodeId>> = BTreeMap::new();
        for (at, store) in stores.iter().enumerate() {
            let node = Some(store.identity().node).filter(|node| nodes.contains(node));
            for shard in store.shards() {
                let store = store.shard(shard)?;
                let Some((newest, membership)) = inspect(&store)? else { continue };
                // The newest membership decides which disks are needed, even if the disk that holds it has no complete
                // copy.
                if voters.get(&shard).is_none_or(|known| known.since < membership.since) {
                    voters.insert(shard, membership);
                }
                if first_unapplied(&store).is_none() {
                    continue;
                }
                holders.entry(shard).or_default().extend(node);
                if shards.get(&shard).is_none_or(|best| best.newest < newest) {
                    shards.insert(
                        shard,
                        SurvivingCopy { at, newest, newest_us: time_of(&store, newest.1)?, ..SurvivingCopy::default() },
                    );
                }
            }
        }
        let missing = || RebuildError::Wrong("none of these directories contains the meta shard".to_owned());
        let meta = shards.get(&ShardId::META).ok_or_else(missing)?;
        let view = view(&stores[meta.at].shard(ShardId::META)?, meta.newest.1)?;
        let found = shards.len();
        shards.retain(|shard, _| *shard == ShardId::META || view.place(*shard).is_some());
        let unlisted = found - shards.len();
        for (shard, copy) in &mut shards {
            copy.count(&voters[shard], &holders[shard]);
            // A replica that is moving back to a node lists the old voters until its log has caught up, so check the
            // placement too.
            let placed = view.place(*shard).map(|place| place.voters.iter().copied().collect());
            copy.has_quorum &= placed.is_none_or(|placed| is_majority(&holders[shard], &placed));
        }
        Ok(Self { directories: Vec::new(), stores, view, shards, unlisted })
    }

    /// Returns the id of the node whose directory has index `at`.
    pub fn node(&self, at: usize) -> NodeId {
        self.stores[at].identity().node
    }

    /// Estimates the total size of the shards to copy, in bytes.
    pub fn bytes(&self) -> Result<u64, RebuildError> {
        let mut bytes = 0_u64;
        for (at, directory) in self.directories.iter().enumerate() {
            let node = self.node(at);
            let copied = self.shards.values().filter(|copy| copy.at == at).count();
            let held =
                self.shards.values().filter(|copy| copy.at == at || copy.available_voters.contains(&node)).count();
            bytes = bytes.saturating_add(space::share(directory, copied, held)?);
        }
        Ok(bytes)
    }

    /// Returns the rows of a room shard as of the last entry of its best copy. Nothing is written.
    pub(super) fn newest_rows(&self, shard: ShardId) -> Result<RowOverlay<ShardRows>, RebuildError> {
        let copy = &self.shards[&shard];
        let store = self.stores[copy.at].shard(shard)?;
        let mut rows = RowOverlay::new(store.rows());
        let mut machine = Shard::load(shard, &rows)?;
        each_unapplied(&store, copy.newest.1, &mut |batch| {
            if let Decoded::Room(batch) = batch {
                let applied = machine.apply(&rows, &[&*batch])?;
                rows.take(applied.changes);
            }
            Ok(())
        })?;
        Ok(rows)
    }

    /// Copies a shard's best copy into a rebuild.
    ///
    /// # Errors
    /// Fails if the shard is missing or damaged.
    pub fn copy(&self, shard: ShardId, into: &Rebuild) -> Result<(), RebuildError> {
        let copy = self.shards.get(&shard).ok_or_else(|| RebuildError::log(shard, &"no data remains"))?;
        let store = self.stores[copy.at].shard(shard)?;
        let mut replay = match first_unapplied(&store) {
            Some(first) if store.rows().applied().is_none() => into.empty_shard(shard, first)?,
            _ => {
                let damaged = |source| RebuildError::Rows { shard, source };
                let mut reader = store.snapshot().map_err(damaged)?;
                let mut rows = into.rows(shard)?;
                while let Some(chunk) = reader.next_chunk().map_err(damaged)? {
                    rows.take(&chunk)?;
                }
                rows.end()?
            }
        };
        each_entry(&store, replay.next(), copy.newest.1, &mut |entry| replay.take(entry.encoded()))?;
        replay.end().map(drop)
    }
}

pub(super) fn open(
    directory: &Path,
    cluster: Option<ClusterId>,
    keys: Option<Arc<Keyring>>,
) -> Result<Store, RebuildError> {
    let found = Preview::of(&RealDisk::new(directory))?;
    if found.is_none_or(|found| found.identity.cluster.is_none()) {
        let why = format!(
            "{} is not the data directory of a cluster member, or its node is still running: stop it first",
            directory.display()
        );
        return Err(RebuildError::Wrong(why));
    }
    let Memory { block_cache, write_buffers, .. } = Memory::default();
    // An existing store has its own ids, so these are never used.
    let fresh = FreshIdentity { store: [0; 16], node: 0 };
    // Disable the free space checks, since the surviving data may be on a full disk.
    let options = Options { cluster, keys, ballast_bytes: 0, exit_below: 0, ..Options::new(directory, fresh) };
    Ok(Store::open_real(options, RocksOptions::bounded(write_buffers, block_cache))?)
}

struct Voters {
    /// The term and index of the membership entry.
    since: (u64, u64),
    /// One set of voters, or two during a joint-consensus change. Each set needs its own majority.
    sets: Vec<BTreeSet<NodeId>>,
}

impl SurvivingCopy {
    fn count(&mut self, voters: &Voters, nodes: &BTreeSet<NodeId>) {
        self.voters = voters.sets.iter().flatten().copied().collect();
        self.available_voters = self.voters.intersection(nodes).copied().collect();
        self.has_quorum = !voters.sets.is_empty() && voters.sets.iter().all(|voters| is_majority(nodes, voters));
    }
}

fn is_majority(nodes: &BTreeSet<NodeId>, voters: &BTreeSet<NodeId>) -> bool {
    voters.intersection(nodes).count() > voters.len() / 2
}

/// Whether other nodes have recorded a later state of this node than its directory holds, so that they would refuse its
/// start.
fn is_older_copy(store: &Store, stores: &[Store]) -> bool {
    let claim = Claim {
        incarnations: store.incarnations().own.clone(),
        log_end_at_start: store.last_lsn_at_open(),
        synced: store.last_lsn_at_open(),
    };
    let node = store.identity().node;
    stores
        .iter()
        .filter_map(|other| other.incarnations().peers.get(&node))
        .any(|noted| claim.objection(noted).is_some())
}

/// Returns the index of the first entry that is not in a shard's rows, or `None` if the rows and the log together do
/// not cover the whole shard. If a node was killed before its first flush, its rows are empty and its log has
/// everything.
fn first_unapplied(store: &ShardStore) -> Option<u64> {
    match store.rows().applied() {
        Some(mark) => Some(mark.index + 1),
        None if bug::is(Bug::RecoveryNeedsFlush) => None,
        // A log starts at index 0 on the node that bootstrapped the shard, and at 1 elsewhere.
        None if store.log().bounds().purged.is_none() => {
            let has_first = store.log().read(0, 1, 1).is_ok_and(|first| !first.is_empty());
            Some(u64::from(!has_first))
        }
        None => None,
    }
}

/// Calls `visit` for each log entry from `next` to `last`, inclusive.
fn each_entry(
    store: &ShardStore,
    mut next: u64,
    last: u64,
    visit: &mut dyn FnMut(&LogEntry) -> Result<(), RebuildError>,
) -> Result<(), RebuildError> {
    while next <= last {
        let page =
            store.log().read(next, last + 1, PAGE_BYTES).map_err(|error| RebuildError::log(store.id(), &error))?;
        let Some(end) = page.last() else { break };
        next = end.index + 1;
        page.iter().try_for_each(&mut *visit)?;
    }
    Ok(())
}

/// Returns the position of a store's newest entry and the voters of its newest membership, or `None` if it never had an
/// entry.
fn inspect(store: &ShardStore) -> Result<Option<(LogPosition, Voters)>, RebuildError> {
    let unreadable = |error: PayloadError| RebuildError::log(store.id(), &error);
    let (mark, last) = (store.rows().applied(), store.log().bounds().last);
    let Some(newest) = last.max(mark.as_ref().map(AppliedMark::position)) else { return Ok(None) };
    let applied = mark.map(|mark| decode_stored(&mark.membership)).transpose().map_err(unreadable)?.unwrap_or_default();
    let mut voters = Voters {
        since: applied.log_id().as_ref().map(parts).unwrap_or_default(),
        sets: applied.membership().get_joint_config().clone(),
    };
    // Scan the log too: it holds entries that were applied but not flushed, and entries that other nodes may have
    // acknowledged.
    let kept = store.log().bounds().purged.map_or(0, |(_, index)| index + 1);
    each_entry(store, first_unapplied(store).unwrap_or(kept), newest.1, &mut |entry| {
        if let Payload::Membership(members) = decode_payload(entry.payload.clone()).map_err(unreadable)?
            && (voters.sets.is_empty() || !bug::is(Bug::RecoveryByOldVoters))
        {
            voters = Voters { since: (entry.term, entry.index), sets: members.get_joint_config().clone() };
        }
        Ok(())
    })?;
    Ok(Some((newest, voters)))
}

/// Calls `visit` for each batch that is in a shard's log but not yet in its rows.
fn each_unapplied(
    store: &ShardStore,
    newest: u64,
    visit: &mut dyn FnMut(Decoded) -> Result<(), RebuildError>,
) -> Result<(), RebuildError> {
    let shard = store.id();
    each_entry(store, first_unapplied(store).unwrap_or(0), newest, &mut |entry| {
        let payload = decode_payload(entry.payload.clone()).map_err(|error| RebuildError::log(shard, &error))?;
        let Payload::Normal(proposal) = payload else { return Ok(()) };
        visit(Decoded::read(shard, &proposal.payload).map_err(|error| RebuildError::machine(shard, error))?)
    })
}

/// Computes the state of `meta`, including log entries that may not have been applied. Nothing is written.
fn view(store: &ShardStore, newest: u64) -> Result<MetaView, RebuildError> {
    let mut rows = RowOverlay::new(store.rows());
    let mut meta = Meta::load(&rows)?;
    each_unapplied(store, newest, &mut |batch| {
        if let Decoded::Meta(batch) = batch {
            let applied = meta.apply(&rows, &[&*batch])?;
            rows.take(applied.changes);
        }
        Ok(())
    })?;
    Ok(meta.view().clone())
}

/// Returns when the newest batch in a log was proposed, in microseconds UTC.
fn time_of(store: &ShardStore, newest: u64) -> Result<Option<i64>, RebuildError> {
    let shard = store.id();
    for index in (newest.saturating_sub(TIMESTAMP_SEARCH_ENTRIES)..=newest).rev() {
        let entry = store.log().read(index, index + 1, PAGE_BYTES).map_err(|error| RebuildError::log(shard, &error))?;
        let Some(entry) = entry.into_iter().next() else { break };
        let payload = decode_payload(entry.payload).map_err(|error| RebuildError::log(shard, &error))?;
        let Payload::Normal(proposal) = payload else { continue };
        let stamp_us = Decoded::read(shard, &proposal.payload).ok().as_ref().and_then(stamp_of);
        if stamp_us.is_some() {
            return Ok(stamp_us);
        }
    }
    Ok(None)
}

#[cfg(test)]
mod tests {
    use hansard_domain::level::NEWEST;
    use hansard_domain::meta::{MetaAction, MetaBatch, MetaCommand, NodeInfo};
    use hansard_domain::{PersonId, RequestId, RuleId, Salt};
    use hansard_runtime::OsEntropy;

    use super::super::RestoreOptions;
    use super::*;
    use crate::config::NodeConfig;
    use crate::raft::Member;
    use crate::raft::entry::{batch_payload, encode_payload};
    use crate::raft::types::Membership;

    const CLUSTER: ClusterId = ClusterId::from_bytes([8; 16]);
    const SHARD: ShardId = ShardId::from_bytes([5; 16]);

    fn voters(ids: &[u64]) -> Vec<u8> {
        let nodes: BTreeMap<u64, Member> = ids.iter().map(|id| (*id, Member::default())).collect();
        let members = Membership::new(vec![ids.iter().copied().collect()], nodes).expect("voters are members");
        encode_payload(&Payload::Membership(members)).to_vec()
    }

    fn bootstrap_payload() -> Vec<u8> {
        let node = |id: u64| NodeInfo { id, name: format!("n{id}"), site: "s".into(), address: format!("n{id}:1") };
        let shards = vec![(SHARD, vec![1, 2, 3])];
        let nodes = [1, 2, 3].map(node).to_vec();
        let command = MetaCommand {
            request: RequestId::from_bytes([1; 16]),
            actor: PersonId::SYSTEM,
            stamp_us: 1_700_000_000_000_000,
            level: NEWEST,
            rule: RuleId::ClusterKeepsItself.number(),
            salt: Salt([7; 32]),
            action: MetaAction::Bootstrap {
                cluster: CLUSTER,
                nodes,
                meta: vec![1, 2, 3],
                shards,
                for_load_tests: false,
            },
        };
        let mut payload = batch_payload(0);
        payload.extend_from_slice(&MetaBatch { commands: vec![command] }.encode());
        payload.to_vec()
    }

    /// Creates the data directory of a node that was killed before its first flush.
    fn killed(folder: &Path, node: u64, logs: &[(ShardId, &[Vec<u8>])]) -> PathBuf {
        let directory = folder.join(format!("node{node}"));
        let options = Options::small(&directory, FreshIdentity { store: [node as u8; 16], node });
        let store = Store::open_real(options, RocksOptions::default()).unwrap();
        store.set_cluster(CLUSTER).unwrap();
        for (shard, payloads) in logs {
            let log = store.shard(*shard).unwrap().log();
            let entries = payloads.iter().zip(0..).map(|(payload, index)| LogEntry::new(1, index, payload));
            let (sent, synced) = std::sync::mpsc::channel();
            log.append(&entries.collect::<Vec<_>>(), Box::new(move |done| sent.send(done).unwrap()));
            synced.recv().unwrap().unwrap();
        }
        directory
    }

    // Promise backups-restore.
    /// The injected bugs `recovery-needs-flush` and `recovery-by-old-voters` make this test fail; see
    /// docs/contribute/simulation.md.
    #[test]
    fn recovery_reads_state_and_voters_from_unflushed_log() {
        let folder = tempfile::tempdir().unwrap();
        let (meta, before) = ([voters(&[1, 2, 3]), bootstrap_payload()], [voters(&[1, 2, 3])]);
        let after = [&before[..], &[voters(&[2, 3, 4])]].concat();
        let one = killed(folder.path(), 1, &[(ShardId::META, &meta), (SHARD, &before)]);
        let two = killed(folder.path(), 2, &[(ShardId::META, &meta), (SHARD, &after)]);
        let surviving = SurvivingData::open(&[one, two], None).unwrap();
        assert_eq!(surviving.view.cluster, Some(CLUSTER));
        let found = |shard| {
            let copy: &SurvivingCopy = &surviving.shards[&shard];
            (copy.at, copy.available_voters.clone(), copy.voters.clone(), copy.has_quorum)
        };
        assert_eq!(found(ShardId::META), (0, [1, 2].into(), [1, 2, 3].into(), true));
        assert_eq!(
            found(SHARD),
            (1, [2].into(), [2, 3, 4].into(), false),
            "node 1 was replaced before the last entries"
        );

        let data = folder.path().join("new");
        let rebuild = Rebuild::begin(&NodeConfig::new("new", "s", &data), 0, &OsEntropy).unwrap();
        surviving.shards.keys().for_each(|shard| surviving.copy(*shard, &rebuild).unwrap());
        let options = RestoreOptions {
            source: "nodes n1, n2".to_owned(),
            by: ["Ann".to_owned(), "Ben".to_owned()],
            until_us: None,
            older_shards: BTreeMap::new(),
            // The clock was ahead when the cluster was bootstrapped.
            now_us: 1_600_000_000_000_000,
            revoke_tokens: true,
            erasures: Vec::new(),
            lacks_decisions: true,
        };
        let cluster = rebuild.finish(&options, &OsEntropy).unwrap();
        let again = SurvivingData::open(&[data], None).unwrap();
        assert_eq!((again.view.cluster, again.view.previous_ids), (Some(cluster), vec![CLUSTER]));
    }

    #[test]
    fn recovery_leaves_out_shard_that_meta_does_not_list() {
        let folder = tempfile::tempdir().unwrap();
        let (meta, members) = ([voters(&[1, 2, 3]), bootstrap_payload()], [voters(&[1, 2, 3])]);
        let forming = ShardId::from_bytes([6; 16]);
        let left = killed(folder.path(), 1, &[(ShardId::META, &meta), (SHARD, &members), (forming, &members)]);
        let surviving = SurvivingData::open(&[left], None).unwrap();
        assert_eq!((Vec::from_iter(surviving.shards.into_keys()), surviving.unlisted), (vec![ShardId::META, SHARD], 1));
    }

    // Promise backups-restore.
    #[test]
    fn recovery_uses_newest_observer_copy_without_counting_it_towards_quorum() {
        let folder = tempfile::tempdir().unwrap();
        let (meta, members) = ([voters(&[1, 2, 3]), bootstrap_payload()], voters(&[1, 2, 3]));
        let voter = killed(folder.path(), 1, &[(ShardId::META, &meta), (SHARD, std::slice::from_ref(&members))]);
        let observer = killed(folder.path(), 4, &[(ShardId::META, &meta), (SHARD, &[members.clone(), members])]);
        let copy = &SurvivingData::open(&[voter, observer], None).unwrap().shards[&SHARD];
        assert_eq!((copy.at, &copy.available_voters, copy.has_quorum), (1, &[1].into(), false));
    }

    // Promise backups-restore.
    #[test]
    fn recovery_does_not_count_node_whose_replica_moved_towards_quorum() {
        let folder = tempfile::tempdir().unwrap();
        let meta = [voters(&[1, 2, 3]), bootstrap_payload()];
        let away = killed(folder.path(), 1, &[(ShardId::META, &meta), (SHARD, &[voters(&[1, 2, 3])])]);
        let relieved = killed(folder.path(), 2, &[(ShardId::META, &meta)]);
        let copy = &SurvivingData::open(&[away, relieved], None).unwrap().shards[&SHARD];
        assert_eq!(
            (&copy.available_voters, copy.has_quorum),
            (&[1].into(), false),
            "3 and the successor of 2 continued without 1"
        );
    }
}
