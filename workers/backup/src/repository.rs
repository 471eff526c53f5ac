//! The directory or bucket that holds backups, as chains ordered by id.
//!
//! Ids begin with a timestamp to help operators. That clock may have been wrong, so decisions rely on a backup's
//! contents or on the store's clock.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::time::Duration;

use anyhow::{Context, Result, bail};
use chrono::{DateTime, NaiveDateTime, TimeDelta, Utc};
use futures_util::{StreamExt, TryStreamExt, stream};
use hansard_command::exit::Failure;
use hansard_domain::part::Part;
use hansard_objects::{Credentials, Location, ObjectInfo, Objects, ObjectsError};
use hansard_runtime::{Entropy, OsEntropy};

use super::layout;
use super::manifest::{Manifest, format_time};
use super::pack::{check, create};

const ID_TIME_FORMAT: &str = "%Y%m%dT%H%M%S%.3fZ";

/// A backup that still has no manifest after this time is considered abandoned.
const ABANDONED_AFTER: Duration = Duration::from_secs(86_400);

/// The chains of one part.
pub(crate) struct Repository {
    pub(super) objects: Objects,
    /// The store that all parts share.
    pub(super) store: Location,
    pub(super) part: Part,
}

/// A backup as it appears in a listing of the store's objects.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct ListedBackup {
    pub(super) bytes: u64,
    pub(super) is_complete: bool,
    /// When the backup's last object was written, in Unix seconds by the store's clock.
    pub(super) written_s: i64,
}

/// Backups by chain id and then by backup id, both in chronological order.
pub(super) type Chains = BTreeMap<String, BTreeMap<String, ListedBackup>>;

const READ_CONCURRENCY: usize = 32;

/// Returns a new id that sorts after `newest`. Its timestamp is `now`, unless that is too early.
fn id_after(newest: Option<&str>, now: DateTime<Utc>) -> String {
    let next = newest.and_then(start_time).map(|start_time| start_time + TimeDelta::milliseconds(1));
    format!("{}-{:08x}", next.map_or(now, |next| next.max(now)).format(ID_TIME_FORMAT), OsEntropy.next_u64() >> 32)
}

fn start_time(id: &str) -> Option<DateTime<Utc>> {
    Some(NaiveDateTime::parse_from_str(id.split_once('-')?.0, ID_TIME_FORMAT).ok()?.and_utc())
}

/// Returns the start time in a backup's id, in Unix seconds.
pub(super) fn start_time_s(id: &str) -> Option<i64> {
    start_time(id).map(|begun| begun.timestamp())
}

/// Whether the id's timestamp is in the future. Releases before 0.3 could follow such an id with lower ids.
fn is_in_future(id: &str) -> bool {
    start_time(id).is_some_and(|begun| begun > Utc::now() + TimeDelta::minutes(1))
}

pub(super) fn chains(found: Vec<ObjectInfo>) -> Chains {
    let mut chains = Chains::new();
    for object in found {
        let mut parts = object.name.splitn(3, '/');
        let (Some(chain), Some(id), Some(name)) = (parts.next(), parts.next(), parts.next()) else { continue };
        if start_time_s(chain).is_none() || start_time_s(id).is_none() {
            continue;
        }
        let listed = chains.entry(chain.to_owned()).or_default().entry(id.to_owned()).or_default();
        listed.bytes += object.bytes;
        listed.written_s = listed.written_s.max(object.written_s);
        listed.is_complete |= name == Manifest::NAME;
    }
    chains
}

impl Repository {
    /// Opens the top level of a store. For a bucket, this sends no request yet.
    pub(crate) fn open(place: &str) -> Result<Self> {
        let store = place.parse()?;
        Ok(Self { objects: Objects::open_tidy(&store, Credentials::from_environment)?, store, part: Part::ONLY })
    }

    /// Opens a part of the same store.
    pub(super) fn of_part(&self, part: Part) -> Result<Self> {
        let objects = Objects::open_tidy(&layout::location(&self.store, part), Credentials::from_environment)?;
        Ok(Self { objects, store: self.store.clone(), part })
    }

    /// Lists all backups. With a backup per minute there are hundreds of thousands of objects, and this takes minutes.
    pub(super) async fn chains(&self) -> Result<Chains> {
        Ok(chains(self.chain_objects().await?))
    }

    /// Lists the objects of all chains, without the attachments.
    pub(super) async fn chain_objects(&self) -> Result<Vec<ObjectInfo>> {
        let mut found = Vec::new();
        for chain in self.newest_first().await?.iter().rev() {
            found.extend(self.objects.list(chain).await?);
        }
        Ok(found)
    }

    /// Lists only the chain ids, in descending order.
    pub(super) async fn newest_first(&self) -> Result<Vec<String>> {
        let mut ids = self.objects.folders("").await?;
        ids.retain(|id| start_time_s(id).is_some());
        ids.reverse();
        Ok(ids)
    }

    /// Lists the ids of a chain's complete backups, in ascending order.
    async fn complete_backups(&self, chain: &str) -> Result<Vec<String>> {
        let backups = chains(self.objects.list(chain).await?).remove(chain).unwrap_or_default();
        Ok(backups.into_iter().filter(|(_, listed)| listed.is_complete).map(|(id, _)| id).collect())
    }

    /// Reads a backup's manifest, or returns `None` if the backup is absent or incomplete.
    pub(super) async fn read_if_complete(&self, chain: &str, id: &str) -> Result<Option<Manifest>> {
        match self.read(chain, id).await {
            Err(error) if matches!(error.downcast_ref(), Some(ObjectsError::Missing(_))) => Ok(None),
            read => read.map(Some),
        }
    }

    pub(super) async fn read(&self, chain: &str, id: &str) -> Result<Manifest> {
        let name = Manifest::path(chain, id);
        Manifest::decode(&name, &self.objects.read(&name).await?)
    }

    /// Writes the manifest, which completes the backup.
    pub(super) async fn write(&self, manifest: &Manifest) -> Result<()> {
        create(&self.objects, &Manifest::path(&manifest.chain, &manifest.id), manifest.encode()?.into()).await
    }

    /// Returns the id for the next backup in `chain`, or for a new chain. It sorts after all existing ids, even if the
    /// clock is behind.
    pub(super) async fn next_id(&self, chain: Option<&str>) -> Result<String> {
        let mut ids = self.objects.folders(chain.unwrap_or_default()).await?;
        ids.extend(chain.map(str::to_owned));
        ids.retain(|id| start_time(id).is_some());
        Ok(id_after(ids.iter().max().map(String::as_str), Utc::now()))
    }

    /// Lists the chain ids, newest first. If an id is dated in the future, orders the chains by their contents instead.
    async fn newest_chains(&self) -> Result<Vec<String>> {
        let chains = self.newest_first().await?;
        if !chains.first().is_some_and(|newest| is_in_future(newest)) {
            return Ok(chains);
        }
        let fulls = stream::iter(chains.into_iter().map(|chain| async move {
            let full = self.read_if_complete(&chain, &chain).await?;
            anyhow::Ok((full.map(|full| full.progress()), chain))
        }));
        let mut chains: Vec<_> = fulls.buffered(READ_CONCURRENCY).try_collect().await?;
        chains.sort();
        Ok(chains.into_iter().rev().map(|(_, chain)| chain).collect())
    }

    /// Reads the manifests of a chain's complete backups, ordered by Raft log progress.
    async fn in_order(&self, chain: &str) -> Result<Vec<Manifest>> {
        let ids = self.complete_backups(chain).await?;
        let read = stream::iter(ids.iter().map(|id| self.read(chain, id)));
        let mut found: Vec<Manifest> = read.buffered(READ_CONCURRENCY).try_collect().await?;
        found.sort_by_key(Manifest::progress);
        Ok(found)
    }

    pub(super) async fn newest(&self) -> Result<Option<Manifest>> {
        for chain in self.newest_chains().await? {
            match self.complete_backups(&chain).await?.last() {
                Some(id) if is_in_future(id) => return Ok(self.in_order(&chain).await?.pop()),
                Some(id) => return self.read(&chain, id).await.map(Some),
                None => {}
            }
        }
        Ok(None)
    }

    /// Returns the name of an object of `newest`, or of a backup it depends on, that is missing or has the wrong size.
    pub(super) async fn first_missing_object(&self, newest: &Manifest) -> Result<Option<String>> {
        let sizes: HashMap<String, u64> =
            self.objects.list(&newest.chain).await?.into_iter().map(|found| (found.name, found.bytes)).collect();
        let chain = self.in_order(&newest.chain).await?;
        let chain: HashMap<&str, &Manifest> = chain.iter().map(|manifest| (&*manifest.id, manifest)).collect();
        let mut next = Some(&*newest.id);
        while let Some(id) = next {
            let Some(manifest) = chain.get(id) else { return Ok(Some(Manifest::path(&newest.chain, id))) };
            let lost = manifest.objects().find(|object| sizes.get(&object.name) != Some(&object.bytes));
            if let Some(lost) = lost {
                return Ok(Some(lost.name.clone()));
            }
            next = manifest.after.as_deref().filter(|after| *after != id);
        }
        Ok(None)
    }

    /// Returns `target` and the backups it depends on, starting with the full backup.
    pub(super) async fn lineage(&self, target: Manifest) -> Result<Vec<Manifest>> {
        let mut lineage = vec![target];
        while let Some(after) = &lineage[0].after {
            if lineage.iter().any(|manifest| manifest.id == *after) {
                bail!("backup {} depends on itself, so its manifest is damaged; use another backup", lineage[0].id);
            }
            let before = self.read(&lineage[0].chain, after).await;
            let before =
                before.with_context(|| format!("backup {} depends on {after}, which is missing", lineage[0].id))?;
            lineage.insert(0, before);
        }
        Ok(lineage)
    }

    /// Finds the backup to restore: the one with `id`, the one that covers `moment_us`, or else the newest.
    pub(super) async fn find(&self, id: Option<&str>, moment_us: Option<i64>) -> Result<Manifest> {
        if let Some(id) = id {
            // A chain gets one more backup after the next chain has begun, so earlier chains are searched too.
            let chains = if start_time_s(id).is_some() { self.newest_first().await? } else { Vec::new() };
            for chain in chains.iter().filter(|chain| chain.as_str() <= id) {
                if let Some(found) = self.read_if_complete(chain, id).await? {
                    return Ok(found);
                }
            }
            let none = format!("backup {id} not found; see `hansard backup list`");
            return Err(Failure::not_found(none).into());
        }
        let none = || Failure::not_found(format!("no backups found in {}", self.objects.location()));
        let Some(moment_us) = moment_us else { return Ok(self.newest().await?.ok_or_else(none)?) };
        let mut next: Option<Manifest> = None;
        for chain in self.newest_chains().await? {
            let Some(full) = self.read_if_complete(&chain, &chain).await? else { continue };
            // The full backup may be dated by a clock that was ahead, so use the earliest time of several backups.
            let (ids, mut begins_us) = (self.complete_backups(&chain).await?, full.until_us);
            for id in [ids.get(1), ids.last()].into_iter().flatten() {
                begins_us = begins_us.min(self.read(&chain, id).await?.until_us);
            }
            if begins_us > moment_us {
                next = Some(full);
                continue;
            }
            let all = self.in_order(&chain).await?;
            if let Some(found) = first_covering(&all, moment_us) {
                return Ok(found.clone());
            }
            let end = all.last().unwrap_or(&full);
            let later = next
                .map(|next| format!(", and the next one is from {}", format_time(next.until_us)))
                .unwrap_or_default();
            let what = format!(
                "no backup covers that time: the preceding backup ends at {}{later}",
                format_time(end.until_us)
            );
            return Err(Failure::not_found(format!("{what}; choose a time shown here, or an earlier one")).into());
        }
        let next = next.ok_or_else(none)?;
        Err(Failure::not_found(format!("the oldest backup is from {}; choose that time or a later one", next.until))
            .into())
    }

    /// Deletes abandoned backups, and chains whose newest backup is older than `keep`, but never the newest chain.
    /// Returns the number of backups deleted. `trusted_now_us` is the trusted cluster time, a lower bound on the
    /// current time. Also prunes the backups with another number of parts, so the current parts need a complete point.
    ///
    /// Backups hold the keys to archived history. With `has_archive`, a chain is therefore deleted only if the newest
    /// full backup passes its checksums.
    pub(super) async fn prune(&self, keep: Duration, trusted_now_us: i64, has_archive: bool) -> Result<usize> {
        let found = self.chain_objects().await?;
        // A fast local clock must not cause deletions. That clock also dates the files of a directory store, so the
        // trusted cluster time is needed as well.
        let newest_s = found.iter().map(|object| object.written_s).max().unwrap_or_default();
        let now_s = Utc::now().timestamp().min(newest_s).min(trusted_now_us / 1_000_000);
        // The earlier backups go first, because restoring them needs the erasures that these backups list.
        let earlier = self.prune_other_layouts(keep, now_s).await?;
        self.delete_staging_files(now_s).await?;
        let expired = expired_prefixes(&chains(found.clone()), now_s, keep);
        if has_archive && expired.iter().any(|prefix| !prefix.contains('/')) {
            self.check_newest_full().await.context("the newest full backup failed its check; take another")?;
        }
        Ok(earlier + self.delete(&found, &expired).await)
    }

    async fn check_newest_full(&self) -> Result<()> {
        let chain = self.newest().await?.context("no backup is complete")?.chain;
        for object in self.read(&chain, &chain).await?.objects() {
            check(object, &self.objects.read(&object.name).await?)?;
        }
        Ok(())
    }
}

/// Returns the chain's first backup that covers `moment_us`. Ignores a backup that is dated after its successor, since
/// its clock was ahead.
fn first_covering(chain: &[Manifest], moment_us: i64) -> Option<&Manifest> {
    let (mut found, mut later_us) = (None, i64::MAX);
    for manifest in chain.iter().rev().take_while(|manifest| manifest.until_us >= moment_us) {
        if manifest.until_us <= later_us {
            (found, later_us) = (Some(manifest), manifest.until_us);
        }
    }
    found
}

/// Returns the directories to delete, each as `CHAIN` or `CHAIN/ID`.
fn expired_prefixes(chains: &Chains, now_s: i64, keep: Duration) -> BTreeSet<String> {
    let older = |backup: &ListedBackup, than: Duration| backup.written_s + (than.as_secs() as i64) < now_s;
    let newest = chains.iter().rev().find(|(chain, backups)| backups.get(*chain).is_some_and(|full| full.is_complete));
    let newest = newest.map(|(chain, _)| chain);
    let mut expired = BTreeSet::new();
    for (chain, backups) in chains {
        if Some(chain) != newest && backups.values().all(|backup| older(backup, keep)) {
            expired.insert(chain.clone());
        }
        let abandoned = backups.iter().filter(|(_, backup)| !backup.is_complete && older(backup, ABANDONED_AFTER));
        expired.extend(abandoned.map(|(id, _)| format!("{chain}/{id}")));
    }
    expired
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use hansard_domain::{RoomId, ShardId};
    use hansard_record::ConsistentPoint;

    use super::*;
    use crate::erasures;
    use crate::manifest::{ErasedMessages, Shard};
    use crate::pack::StoredObject;

    const SHARD: ShardId = ShardId::from_bytes([2; 16]);

    #[test]
    fn expired_chains_are_pruned_except_the_newest() {
        let id = |day: u32| format!("202612{day:02}T000000.000Z-00000001");
        let object = |chain: u32, day: u32, name: &str| ObjectInfo {
            name: format!("{}/{}/{name}", id(chain), id(day)),
            bytes: 1,
            written_s: start_time_s(&id(day)).unwrap(),
        };
        let found = vec![
            object(1, 1, "manifest.json"),
            object(1, 4, "manifest.json"),
            object(5, 5, "manifest.json"),
            object(5, 6, "a-log-000001"),
            object(7, 7, "a-rows-000001"),
            ObjectInfo { name: "notes.txt".to_owned(), bytes: 1, written_s: 0 },
        ];
        let chains = chains(found);
        assert_eq!(chains.len(), 3);
        let now_s = start_time_s(&id(9)).unwrap();
        let days = |days: u64| Duration::from_secs(days * 86_400);
        let expired = |keep| expired_prefixes(&chains, now_s, days(keep)).into_iter().collect::<Vec<_>>();
        let abandoned = [format!("{}/{}", id(5), id(6)), format!("{}/{}", id(7), id(7))];
        assert_eq!(expired(7), abandoned);
        assert_eq!(expired(4), [&[id(1)][..], &abandoned].concat());
        assert_eq!(expired(1)[..3], [id(1), abandoned[0].clone(), id(7)], "the newest complete chain is always kept");
    }

    #[tokio::test]
    async fn backup_is_found_without_listing_entire_store() {
        let folder = tempfile::tempdir().unwrap();
        let repository = Repository::open(folder.path().to_str().unwrap()).unwrap();
        let id = |day: i64| format!("202612{day:02}T000000.000Z-00000001");
        let us = |day: i64| start_time_s(&id(day)).unwrap() * 1_000_000;
        for (chain, day) in [(1, 1), (1, 2), (3, 3), (3, 4), (3, 5)] {
            let cut = ConsistentPoint { at_us: us(day), level: 2, shards: BTreeMap::new() };
            let after = (chain != day).then(|| id(day - 1));
            repository.write(&Manifest::new((&id(chain), &id(day)), after, "c".to_owned(), &cut)).await.unwrap();
        }
        // A symlink loop makes any attempt to list the entire store fail.
        std::os::unix::fs::symlink(folder.path(), folder.path().join(id(1)).join("loop")).unwrap();
        assert!(repository.chains().await.is_err(), "listing the entire store fails");

        assert_eq!(repository.newest().await.unwrap().unwrap().id, id(5));
        assert!(
            repository.next_id(None).await.unwrap() > id(3) && repository.next_id(Some(&id(3))).await.unwrap() > id(5)
        );
        let found = async |id: Option<&str>, moment_us| repository.find(id, moment_us).await.map(|found| found.id);
        assert_eq!(found(Some(id(2).as_str()), None).await.unwrap(), id(2));
        assert_eq!(found(None, Some(us(4) - 1)).await.unwrap(), id(4));
        for none in [&id(6)[..], "5", ""] {
            assert!(found(Some(none), None).await.unwrap_err().is::<Failure>(), "{none:?}");
        }
    }

    /// Creates a repository from `(chain, id, backup point, log index)` tuples. The ids need not agree with the backup
    /// points.
    async fn repository_with(backups: &[(&str, &str, i64, u64)]) -> (tempfile::TempDir, Repository) {
        let folder = tempfile::tempdir().unwrap();
        let repository = Repository::open(folder.path().to_str().unwrap()).unwrap();
        let mut before: Option<String> = None;
        for (chain, id, at_us, index) in backups {
            let cut = ConsistentPoint { at_us: *at_us, level: 2, shards: BTreeMap::new() };
            let after = before.take().filter(|_| chain != id);
            let mut manifest = Manifest::new((chain, id), after, "c".to_owned(), &cut);
            let (part, bytes) = (format!("{chain}/{id}/log-000001"), Bytes::from_static(b"abc"));
            repository.objects.create(&part, bytes).await.unwrap();
            let log = vec![StoredObject { name: part, bytes: 3, crc32c: 0 }];
            let shard = Shard { term: 1, index: *index, log, ..Shard::default() };
            manifest.shards.insert(SHARD.to_string(), shard);
            repository.write(&manifest).await.unwrap();
            before = Some((*id).to_owned());
        }
        (folder, repository)
    }

    #[tokio::test]
    async fn newest_backup_is_chosen_by_progress_despite_wrong_clocks() {
        let now = Utc::now();
        let id = |days: i64| format!("{}-00000001", (now + TimeDelta::days(days)).format(ID_TIME_FORMAT));
        let us = |hours: i64| (now + TimeDelta::hours(hours)).timestamp_micros();
        // Ids as releases before 0.3 could leave them: the first backup and one in the next chain are dated in the
        // future.
        let (ahead, one, full, two, wrong, three) = (id(30), id(-9), id(-8), id(-7), id(60), id(-6));
        let backups: [(&str, &str, i64, u64); 6] = [
            (&ahead, &ahead, us(-9), 10),
            (&ahead, &one, us(-8), 20),
            (&full, &full, us(-7), 30),
            (&full, &two, us(-6), 40),
            (&full, &wrong, us(700), 50),
            (&full, &three, us(-4), 60),
        ];
        let (_folder, repository) = repository_with(&backups).await;
        assert_eq!(repository.newest().await.unwrap().unwrap().id, three);
        let next = repository.next_id(None).await.unwrap();
        assert!(next > ahead && next[..8] == ahead[..8], "the next chain's id sorts last: {next}");
        for (hours, expected) in [(-9, &ahead), (-8, &one), (-7, &full), (-6, &two), (-5, &three), (-4, &three)] {
            assert_eq!(repository.find(None, Some(us(hours))).await.unwrap().id, *expected, "{hours}");
        }
    }

    #[tokio::test]
    async fn missing_object_in_chain_is_detected() {
        let (one, two, three) = (id_after(None, Utc::now()), id_after(None, Utc::now()), id_after(None, Utc::now()));
        let (folder, repository) =
            repository_with(&[(&one, &one, 1, 1), (&one, &two, 2, 2), (&one, &three, 3, 3)]).await;
        let newest = repository.read(&one, &three).await.unwrap();
        assert_eq!(repository.first_missing_object(&newest).await.unwrap(), None);
        let lost = format!("{one}/{two}/log-000001");
        std::fs::remove_file(folder.path().join(&lost)).unwrap();
        assert_eq!(repository.first_missing_object(&newest).await.unwrap(), Some(lost));
        std::fs::remove_file(folder.path().join(Manifest::path(&one, &two))).unwrap();
        assert_eq!(repository.first_missing_object(&newest).await.unwrap(), Some(Manifest::path(&one, &two)));
    }

    // Promise backups-restore.
    #[tokio::test]
    async fn fast_local_clock_does_not_prune_backups() {
        let (now, day) = (Utc::now(), Duration::from_secs(86_400));
        let (then, keep) = (now - 10 * day, 5 * day);
        let (old, new) = (id_after(None, then), id_after(None, now));
        let (folder, repository) = repository_with(&[(&old, &old, 1, 1), (&new, &new, 2, 2)]).await;
        for object in std::fs::read_dir(folder.path().join(&old).join(&old)).unwrap() {
            std::fs::File::open(object.unwrap().path()).unwrap().set_modified(then.into()).unwrap();
        }
        assert_eq!(
            repository.prune(keep, then.timestamp_micros(), false).await.unwrap(),
            0,
            "only the local clock has advanced"
        );
        assert_eq!(repository.prune(keep, now.timestamp_micros(), false).await.unwrap(), 1);
    }

    #[tokio::test]
    async fn later_erasures_are_found_for_future_dated_backup() {
        let (now, year_us) = (Utc::now(), 365 * 86_400 * 1_000_000);
        let first = id_after(None, now);
        let (_folder, repository) = repository_with(&[(&first, &first, now.timestamp_micros() + year_us, 1)]).await;
        let ahead = repository.read(&first, &first).await.unwrap();
        let (room, ground) = (RoomId::from_bytes([1; 16]).to_string(), Some("law".to_owned()));
        let erased = Shard {
            index: 2,
            gone: vec![ErasedMessages { room, seqs: "3".into(), ground }],
            ..ahead.shard(SHARD).unwrap().clone()
        };
        let cut = ConsistentPoint { at_us: now.timestamp_micros(), level: 2, shards: BTreeMap::new() };
        let mut later = Manifest::new((&first, &id_after(Some(&first), now)), Some(first.clone()), "c".into(), &cut);
        later.shards.insert(SHARD.to_string(), erased);
        repository.write(&later).await.unwrap();
        assert_eq!(erasures::since(&repository, &ahead, ahead.until_us).await.unwrap().len(), 1);
        assert!(erasures::since(&repository, &later, later.until_us).await.unwrap().is_empty());
    }
}
