//! Tests of restore points whose shards are in several parts or stores.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use hansard_domain::RoomId;

use super::catalog::{Catalog, RestorePoint};
use super::manifest::{ErasedMessages, Manifest, Shard, moment};
use super::testing::{Store, position, shard_id};

const HOUR_US: i64 = 3_600 * 1_000_000;

/// Records that other processes copy the shards with these ordinals.
fn others(ordinals: &'static [usize]) -> impl FnOnce(&mut Manifest) {
    move |manifest| {
        let at_us = manifest.until_us;
        manifest.others.extend(ordinals.iter().map(|at| (shard_id(*at).to_string(), position(Some(*at), at_us))));
    }
}

async fn catalog(stores: &[&Store]) -> Catalog {
    Catalog::open(&stores.iter().map(|store| store.place()).collect::<Vec<_>>()).await.unwrap()
}

async fn find(stores: &[&Store], id: Option<&str>, moment_us: Option<i64>) -> Result<RestorePoint, String> {
    catalog(stores).await.find(id, moment_us, &|_| true).await.map_err(|error| error.to_string())
}

async fn refusal(store: &Store, id: Option<&str>) -> String {
    find(&[store], id, None).await.err().expect("it is refused")
}

// Promise backups-restore: A backup that lacks a part is never taken for a complete one.
#[tokio::test]
async fn point_is_complete_once_another_part_begins_before_it_and_ends_after_it() {
    let store = Store::new();
    let early = store.full("0/2", 10, &[0], others(&[1])).await;
    assert!(refusal(&store, None).await.contains("no other part has shard 1"));
    let second = store.full("1/2", 20, &[1], |_| {}).await;
    let middle = store.increment("0/2", 30, &[0], others(&[1])).await;
    assert!(refusal(&store, None).await.contains("No earlier backup is complete"));
    store.increment("1/2", 40, &[1], |_| {}).await;
    store.increment("1/2", 45, &[1], |_| {}).await;
    let late = store.increment("0/2", 50, &[0], others(&[1])).await;

    let point = find(&[&store], None, None).await.unwrap();
    assert_eq!(point.manifest.id, middle);
    for id in [&early, &late] {
        assert!(refusal(&store, Some(id)).await.contains("is incomplete"), "{id}");
    }
    assert!(refusal(&store, Some(&second)).await.contains("has only part 1/2"));
    let sources = catalog(&[&store]).await.sources(&point, &[shard_id(0), shard_id(1)]).await.unwrap();
    let times = |at| sources[&shard_id(at)].lineage.iter().map(|backup| backup.until_us).collect::<Vec<_>>();
    assert_eq!((times(0), times(1)), (vec![10, 30], vec![20, 40]));
    assert_eq!(find(&[&store], None, Some(25)).await.unwrap().until_us(), 25);
    assert!(find(&[&store], None, Some(15)).await.is_err(), "the rows of shard 1 are from a later time");
}

// Promise backups-restore.
#[tokio::test]
async fn time_before_another_part_began_new_chains_is_restored_from_the_joined_chains() {
    let store = Store::new();
    store.full("1/2", 10, &[1], |_| {}).await;
    store.full("0/2", 15, &[0], others(&[1])).await;
    for at_us in [30, 40] {
        store.increment("1/2", at_us, &[1], |_| {}).await;
        store.full("1/2", at_us, &[1], |_| {}).await;
    }
    store.increment("0/2", 50, &[0], others(&[1])).await;
    store.increment("1/2", 60, &[1], |_| {}).await;
    for (moment_us, expected) in [(25, &[10, 30, 40, 60][..]), (35, &[30, 40, 60]), (45, &[40, 60])] {
        let point = find(&[&store], None, Some(moment_us)).await.unwrap();
        let sources = catalog(&[&store]).await.sources(&point, &[shard_id(1)]).await.unwrap();
        let lineage = &sources[&shard_id(1)].lineage;
        assert_eq!(lineage.iter().map(|backup| backup.until_us).collect::<Vec<_>>(), expected);
        assert!(lineage[0].after.is_none() && lineage[1..].iter().all(|backup| backup.after.is_some()));
    }
}

// Promise backups-restore.
#[tokio::test]
async fn time_in_a_gap_between_chains_is_refused_with_a_time_that_works() {
    let store = Store::new();
    store.full("1/2", 10, &[1], |_| {}).await;
    store.full("0/2", 15, &[0], others(&[1])).await;
    store.increment("1/2", 20, &[1], |_| {}).await;
    store.full("1/2", 30, &[1], |_| {}).await;
    store.increment("0/2", 50, &[0], others(&[1])).await;
    store.increment("1/2", 60, &[1], |_| {}).await;
    let refused = find(&[&store], None, Some(25)).await.err().expect("it is refused");
    let offered = moment(refused.split_once("--moment ").expect("a time is named").1).unwrap();
    assert_eq!(find(&[&store], None, Some(offered)).await.unwrap().until_us(), 50);
}

// Promise backups-restore.
#[tokio::test]
async fn part_that_has_stopped_is_reported_instead_of_using_an_old_point() {
    let store = Store::new();
    store.full("1/2", 1, &[1], |_| {}).await;
    let complete = store.full("0/2", 2, &[0], others(&[1])).await;
    store.increment("1/2", 3, &[1], |_| {}).await;
    for hours in 1..=3 {
        assert_eq!(find(&[&store], None, None).await.unwrap().manifest.id, complete);
        store.increment("0/2", hours * HOUR_US, &[0], others(&[1])).await;
    }
    let refused = refusal(&store, None).await;
    assert!(refused.contains("shard 1") && refused.contains(&complete), "{refused}");
    assert!(find(&[&store], Some(&complete), None).await.is_ok());
}

#[tokio::test]
async fn added_shard_is_covered_from_its_start() {
    let store = Store::new();
    store.full("1/2", 10, &[1], |_| {}).await;
    let point = store.full("0/2", 20, &[0, 2], others(&[1, 3])).await;
    store.increment("1/2", 30, &[1, 3], |_| {}).await;
    assert_eq!(find(&[&store], None, None).await.unwrap().manifest.id, point);
}

#[tokio::test]
async fn chain_from_other_side_of_a_failover_or_another_cluster_does_not_count() {
    let edits: [fn(&mut Manifest); 2] = [
        |manifest| manifest.shards.values_mut().for_each(|shard| shard.term = 2),
        |manifest| manifest.cluster = "other".to_owned(),
    ];
    for edit in edits {
        let store = Store::new();
        store.full("1/2", 10, &[1], edit).await;
        store.full("0/2", 20, &[0], others(&[1])).await;
        store.increment("1/2", 30, &[1], edit).await;
        assert!(refusal(&store, None).await.contains("is incomplete"));
    }
}

#[tokio::test]
async fn stores_of_two_sites_complete_each_other() {
    let (boston, paris) = (Store::new(), Store::new());
    paris.full("0/1", 10, &[0, 2], others(&[1])).await;
    let point = boston.full("0/1", 20, &[0, 1], others(&[2])).await;
    paris.increment("0/1", 30, &[0, 2], others(&[1])).await;
    assert!(refusal(&boston, None).await.contains("shard 2") && refusal(&paris, None).await.contains("shard 1"));
    assert_eq!(find(&[&paris, &boston], None, None).await.unwrap().manifest.id, point);
    let local = catalog(&[&boston]).await.find(None, None, &|shard| shard.ordinal != Some(2)).await;
    assert!(local.is_ok(), "a drill needs only the shards that it verifies");
}

// Promise erased-is-gone.
/// The injected bug `erasure-of-other-part-forgotten` makes this test fail.
#[tokio::test]
async fn later_erasures_of_all_parts_are_found() {
    let erase = |seqs: &'static str| {
        move |manifest: &mut Manifest| {
            let room = RoomId::from_bytes([1; 16]).to_string();
            let erased = ErasedMessages { room, seqs: seqs.to_owned(), ground: Some("law".to_owned()) };
            manifest.shards.values_mut().next_back().unwrap().gone.push(erased);
        }
    };
    let store = Store::new();
    store.full("1/2", 10, &[1], erase("1")).await;
    let id = store.full("0/2", 20, &[0], others(&[1])).await;
    store.increment("1/2", 30, &[1], erase("2")).await;
    store.increment("0/2", 40, &[0], erase("3")).await;
    let point = find(&[&store], Some(&id), None).await.unwrap();
    assert_eq!(catalog(&[&store]).await.erasures_since(&point).await.unwrap().len(), 2);
}

// Promise backups-restore.
#[tokio::test]
async fn pruning_stops_at_the_last_complete_point() {
    let store = Store::new();
    store.full("1/2", 10, &[1], |_| {}).await;
    store.full("0/2", 20, &[0], others(&[1])).await;
    assert_eq!(store.part("0/2").time_for_pruning(900, &BTreeMap::new()).await.unwrap(), None);
    store.increment("1/2", 30, &[1], |_| {}).await;
    store.full("0/2", 40, &[0], others(&[1])).await;
    store.full("1/2", 50, &[1], |_| {}).await;
    for part in ["0/2", "1/2"] {
        assert_eq!(store.part(part).time_for_pruning(900, &BTreeMap::new()).await.unwrap(), Some(20), "{part}");
    }
}

// Promise erased-is-gone.
#[tokio::test]
async fn backups_with_another_number_of_parts_expire() {
    let store = Store::new();
    store.full("0/1", 10, &[0, 1], |_| {}).await;
    store.full("0/2", 20, &[0], others(&[1])).await;
    let (part, keep, now_s) = (store.part("0/2"), Duration::from_secs(3_600), chrono::Utc::now().timestamp());
    assert_eq!(part.prune_other_layouts(keep, now_s).await.unwrap(), 0);
    assert_eq!(part.prune_other_layouts(keep, now_s + 7_200).await.unwrap(), 1);
    assert!(store.part("0/1").newest().await.unwrap().is_none());
    assert!(part.newest().await.unwrap().is_some());
}

// Promise backups-restore.
#[tokio::test]
async fn chain_counts_only_up_to_a_lost_manifest() {
    let (store, spare) = (Store::new(), Store::new());
    let chain = store.full("1/2", 10, &[1], |_| {}).await;
    let early = store.full("0/2", 15, &[0], others(&[1])).await;
    store.increment("1/2", 20, &[1], |_| {}).await;
    let lost = store.increment("1/2", 30, &[1], |_| {}).await;
    let late = store.increment("0/2", 35, &[0], others(&[1])).await;
    store.increment("1/2", 40, &[1], |_| {}).await;
    store.part("1/2").objects.delete(&Manifest::path(&chain, &lost)).await.unwrap();
    assert!(refusal(&store, Some(&late)).await.contains("is incomplete"));
    assert_eq!(find(&[&store], None, None).await.unwrap().manifest.id, early);

    spare.full("1/2", 11, &[1], |_| {}).await;
    spare.increment("1/2", 41, &[1], |_| {}).await;
    let point = find(&[&store, &spare], Some(&late), None).await.unwrap();
    let sources = catalog(&[&store, &spare]).await.sources(&point, &[shard_id(1)]).await.unwrap();
    assert_eq!(sources[&shard_id(1)].lineage[0].until_us, 11);
}

// Promise backups-restore.
#[tokio::test]
async fn pruning_waits_for_the_schedule_of_another_site() {
    let store = Store::new();
    for at_us in [10, 20, 30] {
        let confined = Shard { size: at_us as u64, confined: vec!["paris".to_owned()], ..position(Some(1), at_us) };
        store.full("0/1", at_us, &[0], |manifest| manifest.others = [(shard_id(1).to_string(), confined)].into()).await;
    }
    for (size, expected) in [(5, None), (25, Some(20)), (30, Some(30))] {
        assert_eq!(store.part("0/1").time_for_pruning(900, &[(1, size)].into()).await.unwrap(), expected);
    }
}

// Promise backups-restore.
#[tokio::test]
async fn unreachable_shard_makes_a_point_incomplete_unless_an_older_copy_is_allowed() {
    let store = Store::new();
    store.full("1/2", 10, &[1], |_| {}).await;
    let complete = store.full("0/2", 20, &[0], others(&[1])).await;
    store.increment("1/2", 30, &[1], |_| {}).await;
    let absent = (shard_id(1).to_string(), Shard { unreachable: true, ordinal: Some(1), ..Shard::default() });
    let partial = store.full("0/2", 40, &[0], |manifest| manifest.others = [absent].into()).await;
    store.increment("1/2", 50, &[1], |_| {}).await;
    assert!(refusal(&store, Some(&partial)).await.contains("--allow-older-shards"));
    assert_eq!(find(&[&store], None, None).await.unwrap().manifest.id, complete);
    assert_eq!(store.part("0/2").time_for_pruning(900, &BTreeMap::new()).await.unwrap(), Some(20));

    let catalog = catalog(&[&store]).await;
    let point = catalog.find(None, None, &|_| false).await.unwrap();
    assert!(catalog.sources(&point, &[shard_id(1)]).await.is_err());
    let point = catalog.with_older_shards(point, &BTreeSet::new()).await.unwrap();
    assert_eq!(point.manifest.position(shard_id(1)).unwrap().until_us, Some(30));
    assert_eq!(catalog.sources(&point, &[shard_id(1)]).await.unwrap()[&shard_id(1)].lineage.len(), 2);
}

// Promise backups-restore: A shard whose log has a gap is restored to either side of it, but never into it.
#[tokio::test]
async fn point_in_the_gap_of_another_part_is_incomplete() {
    let store = Store::new();
    store.full("1/2", 10, &[1], |_| {}).await;
    let before = store.full("0/2", 15, &[0], others(&[1])).await;
    store.increment("1/2", 20, &[1], |_| {}).await;
    let within = store.increment("0/2", 25, &[0], others(&[1])).await;
    let rows = super::pack::StoredObject { name: "rows".to_owned(), bytes: 1, crc32c: 0 };
    store.increment("1/2", 30, &[1], |backup| backup.shards.values_mut().next().unwrap().rows.push(rows)).await;
    let after = store.increment("0/2", 35, &[0], others(&[1])).await;
    store.increment("1/2", 40, &[1], |_| {}).await;

    assert!(refusal(&store, Some(&within)).await.contains("is incomplete"));
    assert!(find(&[&store], None, Some(27)).await.is_err() && find(&[&store], None, Some(32)).await.is_ok());
    for (id, expected) in [(before, [10, 20]), (after, [30, 40])] {
        let point = find(&[&store], Some(&id), None).await.unwrap();
        let sources = catalog(&[&store]).await.sources(&point, &[shard_id(1)]).await.unwrap();
        assert_eq!(sources[&shard_id(1)].lineage.iter().map(|backup| backup.until_us).collect::<Vec<_>>(), expected);
    }
}
