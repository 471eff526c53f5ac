//! The archiver against real nodes.

use std::fs;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use hansard_domain::archive::{ArchiveChange, Location, ObjectId, PageKey, PageRows};
use hansard_domain::part::Part;
use hansard_node::PageAddress;
use hansard_node::rebuild::GivenUp;
use hansard_objects::{Credentials, Objects};
use hansard_runtime::{Clock, Entropy, OsEntropy};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};

use super::test_cluster::{Cluster, DAY_US, until};
use super::{Archiver, Counters, HistoryStores, KeptBackups, Mode, ScheduledBackups};
use crate::{FileStores, PointChoice, Target, restore_cluster, single};

const NO_FILES: FileStores<'_> = FileStores { files: None, site_files: &[] };

struct OldestBackup(Option<i64>);

impl KeptBackups for OldestBackup {
    fn oldest_us(&self) -> BoxFuture<'_, anyhow::Result<Option<i64>>> {
        Box::pin(async { Ok(self.0) })
    }
}

fn archiver(cluster: &Cluster) -> Archiver {
    Archiver::with_stores(Duration::ZERO, cluster.stores(), Part::ONLY)
}

/// Runs a pass that must succeed.
async fn pass(cluster: &Cluster, mut archiver: Archiver) -> Counters {
    assert!(archiver.pass(&cluster.record, true).await);
    archiver.counters()
}

/// Runs a pass that archives nothing, and returns the number of objects that it deletes.
async fn collect(cluster: &Cluster, oldest_backup_us: Option<i64>, confirmed: &str) -> u64 {
    let archiver = Archiver::with_stores(Duration::MAX / 2, cluster.stores(), Part::ONLY);
    pass(cluster, archiver.collecting(OldestBackup(oldest_backup_us), confirmed.to_owned())).await.deleted_objects.get()
}

async fn archive(cluster: &Cluster, rows: &Bytes, address: &PageAddress) -> Result<u64, String> {
    let location = Location { offset: address.offset, len: address.length, key: PageKey(address.key) };
    let pages = [(PageRows::decode(rows.clone()).unwrap(), location)];
    let change = ArchiveChange::archive_all(ObjectId::of(&address.object), &pages).remove(0);
    cluster.record.change_archive(cluster.shard, &address.object, &change).await.map_err(|error| error.to_string())
}

async fn take_backup(
    cluster: &Cluster,
    store: &str,
    keep: Option<Duration>,
    on_done: impl FnOnce(&str),
) -> anyhow::Result<String> {
    let target = Target { store, part: Part::ONLY };
    let backup = single::Backup { target, files: NO_FILES, full: true, pace: None, keep };
    let on_done = |taken: &single::Outcome| {
        on_done(&taken.id);
        Ok(())
    };
    Ok(Box::pin(backup.take(&cluster.record, on_done)).await?.id)
}

// Promise backups-restore.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn object_is_deleted_only_after_a_week_and_after_every_backup_that_needs_it() {
    let mut cluster = Cluster::start(1).await;
    cluster.fill().await;
    let written = pass(&cluster, archiver(&cluster)).await.written_bytes.get();
    let used = cluster.objects().await.remove(0);
    assert!(used.pages > 0 && used.size == written, "{used:?}");
    let abandoned = cluster.abandon_upload().await;

    cluster.advance_days(6).await;
    assert_eq!(collect(&cluster, Some(i64::MAX), "").await, 0, "the upload is too recent");
    cluster.advance_days(2).await;
    pass(&cluster, archiver(&cluster)).await;
    assert_eq!(collect(&cluster, None, "").await, 0, "the backups are unknown");
    assert_eq!(cluster.copies(&abandoned), 2);
    assert_eq!(collect(&cluster, Some(i64::MAX), "").await, 1);
    assert_eq!((cluster.copies(&abandoned), cluster.copies(&used.name)), (0, 2));

    let before_recall_us = cluster.clock.now_us() - 1;
    pass(&cluster, Archiver::new(Mode::Off, &[], false, Part::ONLY).unwrap()).await;
    assert_eq!(collect(&cluster, Some(i64::MAX), "").await, 0, "the recall is too recent");
    cluster.advance_days(8).await;
    assert_eq!(collect(&cluster, Some(before_recall_us), "").await, 0, "a backup needs the object");
    assert_eq!(collect(&cluster, Some(before_recall_us + DAY_US), "").await, 1);
    assert_eq!((cluster.copies(&used.name), cluster.objects().await), (0, vec![]));
    cluster.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn mostly_unused_object_is_emptied_and_a_lost_one_is_reported() {
    let cluster = Cluster::start(1).await;
    let rows = cluster.fill().await.remove(0);
    // Neither random bytes nor leaf hashes can be compressed.
    for (unused_pages, live_pages) in [(4, 0), (2, 1)] {
        let mut unused = vec![0; rows.len() * unused_pages];
        OsEntropy.fill(&mut unused);
        let address = cluster.upload(&[rows.clone(), unused.into()]).await.unwrap().remove(0);
        assert_eq!(archive(&cluster, &rows, &address).await, Ok(1));
        collect(&cluster, Some(0), "").await;
        assert_eq!(cluster.objects().await.iter().map(|object| object.pages).sum::<u64>(), live_pages);
    }

    let live = cluster.objects().await.into_iter().find(|object| object.pages > 0).unwrap();
    let (copies, mut archiver) = (cluster.store_folders().map(|folder| folder.join(&live.name)), archiver(&cluster));
    let (intact, counters) = (fs::read(&copies[0]).unwrap(), archiver.counters());
    for (first_copy, lost, repaired) in [(&b"damaged"[..], 1, 0), (b"damaged", 1, 0), (&intact, 0, 1)] {
        fs::write(&copies[0], first_copy).unwrap();
        fs::write(&copies[1], "damaged").unwrap();
        assert!(archiver.pass(&cluster.record, true).await);
        assert_eq!((counters.lost_objects.get(), counters.repaired_copies.get()), (lost, repaired));
    }

    // A restarted worker checks the lost objects at once, instead of in their turn.
    for (first_copy, lost) in [(&b"damaged"[..], 1), (&intact, 0)] {
        copies.iter().for_each(|copy| fs::write(copy, "damaged").unwrap());
        assert!(archiver.pass(&cluster.record, true).await);
        fs::write(&copies[0], first_copy).unwrap();
        let restarted = Archiver::with_stores(Duration::MAX / 2, cluster.stores(), Part::ONLY);
        let counters = pass(&cluster, restarted).await;
        assert_eq!((counters.lost_objects.get(), counters.repaired_copies.get()), (lost, 1 - lost as u64));
        assert_eq!(cluster.copies(&format!("lost/{}", live.name)), 2 * lost as usize);
    }
    assert!(archiver.pass(&cluster.record, true).await);

    // Stores that are not mounted have lost nothing.
    let folders = cluster.store_folders();
    folders.iter().for_each(|folder| fs::rename(folder, folder.with_extension("away")).unwrap());
    assert!(!archiver.pass(&cluster.record, true).await);
    assert!(counters.lost_objects.get() == 0 && !folders[0].exists());
    cluster.end().await;
}

/// Returns a bucket that answers every request with this status.
async fn bucket_answering(status: &'static str) -> HistoryStores {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let location = format!("s3://locked/chat?region=a&endpoint=http://{}", listener.local_addr().unwrap());
    tokio::spawn(async move {
        loop {
            let mut lines = BufReader::new(listener.accept().await.unwrap().0).lines();
            while lines.next_line().await.unwrap().is_some_and(|line| !line.is_empty()) {}
            let response = format!("HTTP/1.1 {status}\r\ncontent-length: 0\r\nconnection: close\r\n\r\n");
            lines.get_mut().write_all(response.as_bytes()).await.unwrap();
        }
    });
    let (location, file) = (location.parse().unwrap(), tempfile::NamedTempFile::new().unwrap());
    fs::write(&file, "[default]\naws_access_key_id = a\naws_secret_access_key = b\n").unwrap();
    let objects = Objects::open(&location, || Credentials::from_file(file.path(), "default")).unwrap();
    HistoryStores::opened(vec![(location, objects)])
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn refused_deletion_is_retried_and_is_not_a_failure() {
    let mut cluster = Cluster::start(1).await;
    cluster.abandon_upload().await;
    cluster.advance_days(8).await;
    for (status, deleted) in [("403 Forbidden", 0), ("204 No Content", 1)] {
        let archiver = Archiver::with_stores(Duration::ZERO, bucket_answering(status).await, Part::ONLY);
        let counters = pass(&cluster, archiver.collecting(OldestBackup(Some(i64::MAX)), String::new())).await;
        assert_eq!((counters.deleted_objects.get(), counters.failures.get()), (deleted, 0));
        assert_eq!(cluster.objects().await.len() as u64, 1 - deleted);
    }
    cluster.end().await;
}

// Promise backups-restore.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn restored_cluster_deletes_nothing_until_an_operator_confirms() {
    let mut cluster = Cluster::start(1).await;
    let (name, stores) = (cluster.abandon_upload().await, [cluster.folder("backups").display().to_string()]);
    take_backup(&cluster, &stores[0], None, |_| {}).await.unwrap();
    cluster.stop(0).await;
    cluster.configs[0].data = cluster.folder("restored");
    let request = restore_cluster::Request {
        point: PointChoice { stores: &stores, id: None, moment: None, allow_older_shards: false },
        plan: None,
        given_up: GivenUp::default(),
        erased_in: &[],
        files: NO_FILES,
        by: ["ann", "bob"].map(str::to_owned),
        revoke_tokens: false,
    };
    Box::pin(restore_cluster::run(request, &cluster.configs[0], |_, _| Ok(()))).await.unwrap();
    cluster.restart(0).await;
    cluster.reconnect().await;
    cluster.advance_days(8).await;

    for confirmed in ["", "an earlier code"] {
        assert_eq!(collect(&cluster, Some(i64::MAX), confirmed).await, 0);
        let refusal = cluster.record.retire_object(cluster.shard, &name, i64::MAX, confirmed).await.unwrap_err();
        assert!(refusal.to_string().contains("no operator has confirmed"), "{refusal}");
    }
    let lineage = cluster.record.list_archive(cluster.shard).await.unwrap().lineage;
    assert_eq!((cluster.copies(&name), collect(&cluster, Some(i64::MAX), &lineage).await), (2, 1));
    cluster.end().await;
}

// Promise backups-restore.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nothing_is_deleted_unless_the_age_of_the_oldest_backup_is_stated() {
    let mut cluster = Cluster::start(1).await;
    let (record, clock) = (&cluster.record.clone(), cluster.clock.clone());
    let store = cluster.folder("backups").display().to_string();
    let days_back = async |keep_days: Option<u64>| {
        let keep_unused = keep_days.map(|days| Duration::from_secs(days * 86_400));
        let backups = ScheduledBackups { record: record.clone(), store: store.clone(), keep_unused };
        backups.oldest_us().await.unwrap().map(|oldest_us| (clock.now_us() - oldest_us + DAY_US / 2) / DAY_US)
    };
    until("the time is trusted", async || record.trusted_time_us().await.unwrap().is_some()).await;
    assert_eq!(days_back(Some(1)).await, None, "the store has no backup");
    take_backup(&cluster, &store, None, |_| {}).await.unwrap();
    assert_eq!(days_back(Some(1)).await, Some(7));
    cluster.advance_days(20).await;
    assert_eq!(
        [days_back(None).await, days_back(Some(1)).await, days_back(Some(99)).await],
        [None, Some(21), Some(99)]
    );
    cluster.end().await;
}

// Promise backups-restore.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn older_backups_are_kept_while_the_newest_is_damaged() {
    let cluster = Cluster::start(1).await;
    let (folder, keep) = (cluster.folder("backups"), Some(Duration::from_secs(60)));
    let store = folder.display().to_string();
    let files = |chain: &str| {
        let backups = fs::read_dir(folder.join(chain)).unwrap();
        backups.flat_map(|backup| fs::read_dir(backup.unwrap().path()).unwrap()).map(|file| file.unwrap().path())
    };
    cluster.abandon_upload().await;
    let old = take_backup(&cluster, &store, None, |_| {}).await.unwrap();
    let expire =
        || files(&old).for_each(|file| fs::File::open(file).unwrap().set_modified(std::time::UNIX_EPOCH).unwrap());
    let damage = |id: &str| {
        let file = files(id).find(|file| !file.ends_with("manifest.json")).unwrap();
        fs::write(&file, vec![0; fs::read(&file).unwrap().len()]).unwrap();
        expire();
    };
    let error = take_backup(&cluster, &store, keep, damage).await.unwrap_err();
    assert!(format!("{error:#}").contains("failed its check") && folder.join(&old).exists(), "{error:#}");
    take_backup(&cluster, &store, keep, |_| {}).await.unwrap();
    assert!(!folder.join(&old).exists());
    cluster.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nothing_is_archived_unless_every_replica_can_read_it() {
    let mut cluster = Cluster::start(3).await;
    let rows = cluster.fill().await.remove(0);
    let address = cluster.upload(std::slice::from_ref(&rows)).await.unwrap().remove(0);
    let working = cluster.configs[2].history.clone();
    let says = |result: Result<(), String>, text: &str| result.is_err_and(|error| error.contains(text));

    // The others elect a leader meanwhile, so the node returns as a follower.
    cluster.stop(2).await;
    let refused = cluster.upload(&[Bytes::from_static(b"rows")]).await;
    assert!(says(refused.map(drop), "node n2 or its history store does not respond"));
    assert!(cluster.plan().await.is_ok());

    cluster.configs[2].history = None;
    cluster.restart(2).await;
    let text = "node n2 cannot read archived history: it has no `history_stores`";
    until("the node is reported", async || says(cluster.plan().await.map(drop), text)).await;
    let mut failing = archiver(&cluster);
    failing.counters().last_success_s.set(1);
    assert!(!failing.pass(&cluster.record, true).await);
    assert_eq!((failing.counters().failures.get(), failing.counters().last_success_s.get()), (1, 1));

    cluster.stop(2).await;
    until("another node leads", async || cluster.plan().await.is_ok()).await;
    let elsewhere = HistoryStores::new(&[cluster.folder("elsewhere").display().to_string()]).unwrap();
    cluster.configs[2].history = Some(Arc::new(elsewhere));
    cluster.restart(2).await;
    until("the node's store is reported", async || {
        archive(&cluster, &rows, &address).await.unwrap_err().contains("does not exist")
    })
    .await;

    cluster.configs[2].history = working;
    cluster.restart(2).await;
    until("the page is archived", async || archive(&cluster, &rows, &address).await == Ok(1)).await;
    cluster.end().await;
}
