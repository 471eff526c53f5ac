//! The stores that hold archived history. Each of the common stores has a copy of every object of the shards that are
//! not confined. The stores of a site do the same for the shards that are confined to it.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use bytes::Bytes;
use futures_util::StreamExt;
use futures_util::future::BoxFuture;
use futures_util::stream::FuturesUnordered;
use hansard_domain::ShardId;
use hansard_domain::archive::{object_folder, object_site};
use hansard_domain::bug::{self, Bug};
use hansard_node::{FetchError, HistoryStore, PageAddress};
use hansard_objects::{Credentials, Location, Objects, ObjectsError};
use tokio::time::{sleep, timeout};

use super::format;

/// How long a fetch waits for a store before it also asks the next one.
const NEXT_STORE_DELAY: Duration = Duration::from_secs(1);

/// The time limit for reading one page from one store.
const FETCH_TIMEOUT: Duration = Duration::from_secs(10);

/// An empty object with this prefix before another object's name marks that object as lost.
const LOST: &str = "lost/";

/// The directories or buckets that hold archived history. An object's name selects those that have it.
#[derive(Debug, Default)]
pub struct HistoryStores {
    /// The common stores have the empty site.
    by_site: BTreeMap<String, Mirrors>,
}

/// Stores with the same objects.
#[derive(Debug, Default)]
struct Mirrors {
    stores: Vec<Store>,
    /// The store that provided the last page. It is asked first, so that a failed store delays only a few reads.
    preferred: AtomicUsize,
}

#[derive(Debug)]
struct Store {
    location: Location,
    /// Opened on first use, so that a node can start while the store is unavailable.
    objects: OnceLock<Objects>,
}

/// The result of reading every copy of an object.
#[derive(Debug, Default)]
pub(super) struct Checked {
    pub(super) has_intact_copy: bool,
    /// The number of missing or damaged copies that were replaced.
    pub(super) repaired: u64,
    /// Why a copy could not be read or replaced.
    pub(super) failure: Option<ObjectsError>,
}

impl HistoryStores {
    /// Parses items of the form `PLACE` or `SITE=PLACE`, and checks that buckets have credentials. No store is
    /// contacted.
    pub fn new(items: &[String]) -> Result<Self> {
        let mut all = Self::default();
        for item in items {
            // A bucket's URL contains `=` too.
            let (site, place) = item.split_once('=').filter(|(site, _)| !site.contains('/')).unwrap_or(("", item));
            ensure!(
                site.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte)),
                "the site of history store {item:?} may have only letters, digits, dashes and underscores"
            );
            let location: Location = place.parse()?;
            let stores = &mut all.by_site.entry(site.to_ascii_lowercase()).or_default().stores;
            ensure!(stores.iter().all(|store| store.location != location), "history store {location} is listed twice");
            if matches!(location, Location::Bucket { .. }) {
                Objects::check(&location, Credentials::from_environment)?;
            }
            stores.push(Store { location, objects: OnceLock::new() });
        }
        Ok(all)
    }

    /// Uses common stores that are already open, such as simulated ones.
    pub fn opened(stores: Vec<(Location, Objects)>) -> Self {
        Self::default().with_opened("", stores)
    }

    /// Adds stores of a site that are already open.
    #[must_use]
    pub fn with_opened(mut self, site: &str, stores: Vec<(Location, Objects)>) -> Self {
        for (location, objects) in stores {
            let mirrors = self.by_site.entry(site.to_ascii_lowercase()).or_default();
            mirrors.stores.push(Store { location, objects: objects.into() });
        }
        self
    }

    pub(super) fn has_site(&self, site: &str) -> bool {
        self.by_site.contains_key(site)
    }

    /// Returns a store that has the only copy of its objects, if there is one.
    pub(super) fn without_mirror(&self) -> Option<&Location> {
        self.by_site.values().find(|mirrors| mirrors.stores.len() == 1).map(|mirrors| &mirrors.stores[0].location)
    }

    fn mirrors(&self, site: &str) -> Result<&Mirrors, FetchError> {
        self.by_site.get(site).ok_or_else(|| match site {
            "" => FetchError("`history_stores` lists only the stores of sites; add the common stores".to_owned()),
            site => FetchError(format!("`history_stores` has no store for {site}; add it as {site}=PLACE")),
        })
    }

    /// Returns the stores in which an object belongs.
    fn stores_of(&self, name: &str) -> Vec<&Store> {
        let belongs = |site: &str| site == object_site(name) || bug::is(Bug::MirrorIgnoresConfinement);
        self.by_site.iter().filter(|(site, _)| belongs(site)).flat_map(|(_, mirrors)| &mirrors.stores).collect()
    }

    /// Writes an object to all its stores. Succeeds only if each then returns it, with exactly the given pages.
    pub(super) async fn upload(&self, object: &Bytes, addresses: &[PageAddress], pages: &[Bytes]) -> Result<()> {
        let Some(first) = addresses.first() else { return Ok(()) };
        let name = &first.object;
        self.mirrors(object_site(name))?;
        for store in self.stores_of(name) {
            let upload = async {
                let objects = store.open().await?;
                objects.create(name, object.clone()).await?;
                if bug::is(Bug::ArchiveBeforeReadBack) {
                    return Ok(());
                }
                let stored = objects.read(name).await?;
                for (address, rows) in addresses.iter().zip(pages) {
                    ensure!(format::open_in(&stored, address)? == rows, "a page differs from the one that was written");
                }
                anyhow::Ok(())
            };
            upload.await.with_context(|| format!("cannot store {name} in {}", store.location))?;
        }
        Ok(())
    }

    /// Reads every copy of an object, and replaces missing or damaged copies with an intact one.
    pub(super) async fn check_and_repair(&self, name: &str) -> Checked {
        let (mut intact, mut damaged, mut checked) = (None, Vec::new(), Checked::default());
        for store in self.stores_of(name) {
            match async { store.open().await?.read(name).await }.await {
                Ok(copy) if format::is_intact(name, &copy) => intact = Some(copy),
                Ok(_) | Err(ObjectsError::Missing(_)) => damaged.push(store),
                Err(error) => checked.failure = Some(error),
            }
        }
        let Some(intact) = intact else { return checked };
        for store in damaged {
            match async { store.open().await?.replace(name, intact.clone()).await }.await {
                Ok(()) => {
                    tracing::warn!(store = %store.location, name, "replaced a missing or damaged copy of archived history");
                    checked.repaired += 1;
                }
                Err(error) => checked.failure = Some(error),
            }
        }
        Checked { has_intact_copy: true, ..checked }
    }

    /// Adds or removes the mark of a lost object, in each of its stores that accepts this. A wrong mark only causes one
    /// more check.
    pub(super) async fn set_lost(&self, name: &str, is_lost: bool) {
        let mark = format!("{LOST}{name}");
        for store in self.stores_of(name) {
            let Ok(objects) = store.open().await else { continue };
            let _ = if is_lost { objects.replace(&mark, Bytes::new()).await } else { objects.delete(&mark).await };
        }
    }

    /// Returns the objects of a shard that are marked as lost, or `None` if no store responds.
    pub(super) async fn marked_lost(&self, shard: ShardId) -> Option<BTreeSet<String>> {
        let (folder, mut names) = (format!("{LOST}{}", object_folder(shard, "")), None);
        for store in self.by_site.values().flat_map(|mirrors| &mirrors.stores) {
            if let Ok(marks) = async { store.open().await?.list(folder.trim_end_matches('/')).await }.await {
                let marked = marks.iter().filter_map(|mark| mark.name.strip_prefix(LOST)).map(str::to_owned);
                names.get_or_insert_with(BTreeSet::new).extend(marked);
            }
        }
        names
    }

    /// Deletes every copy of an object. A store that refuses does not keep the others from deleting theirs.
    pub(super) async fn delete(&self, name: &str) -> Result<(), ObjectsError> {
        let mut result = Ok(());
        for store in self.stores_of(name) {
            match store.open().await?.delete(name).await {
                refused @ Err(ObjectsError::Refused { .. }) => result = refused,
                deleted => deleted?,
            }
        }
        result
    }
}

impl HistoryStore for HistoryStores {
    fn fetch<'a>(&'a self, page: &'a PageAddress) -> BoxFuture<'a, Result<Bytes, FetchError>> {
        let (name, range) = (&page.object, page.offset..page.offset + page.length);
        Box::pin(async move { self.mirrors(object_site(name))?.read(name, range, |it| format::open(page, &it)).await })
    }

    fn check<'a>(&'a self, site: &'a str, object: &'a str) -> BoxFuture<'a, Result<(), FetchError>> {
        Box::pin(async move {
            let mirrors = self.mirrors(site)?;
            if object.is_empty() { Ok(()) } else { mirrors.read(object, 0..1, Ok).await.map(drop) }
        })
    }
}

impl Mirrors {
    /// Reads a range from the first store whose bytes `decode` accepts.
    async fn read(
        &self,
        name: &str,
        range: Range<u64>,
        decode: impl Fn(Bytes) -> Result<Bytes>,
    ) -> Result<Bytes, FetchError> {
        let (first, count) = (self.preferred.load(Ordering::Relaxed), self.stores.len());
        let mut untried = (0..count).map(|step| (first + step) % count);
        let (mut running, mut failures, range) = (FuturesUnordered::new(), Vec::new(), &range);
        loop {
            running
                .extend(untried.next().map(|at| async move { (at, self.stores[at].read(name, range.clone()).await) }));
            tokio::select! {
                done = running.next() => match done.map(|(at, stored)| (at, stored.and_then(&decode))) {
                    Some((at, Ok(rows))) => {
                        self.preferred.store(at, Ordering::Relaxed);
                        return Ok(rows);
                    }
                    Some((at, Err(error))) => failures.push(format!("{}: {error:#}", self.stores[at].location)),
                    None => break,
                },
                () = sleep(NEXT_STORE_DELAY) => {}
            }
        }
        Err(FetchError(format!("cannot read {name} from {}", failures.join(", or from "))))
    }
}

impl Store {
    /// Fails if a directory is missing, also after its first use, because it may be on a disk that is not mounted.
    async fn open(&self) -> Result<&Objects, ObjectsError> {
        if let Location::Directory(path) = &self.location
            && !tokio::fs::metadata(path).await.is_ok_and(|found| found.is_dir())
        {
            return Err(ObjectsError::Location(format!("{}: no such directory", self.location)));
        }
        if let Some(objects) = self.objects.get() {
            return Ok(objects);
        }
        let location = self.location.clone();
        // A network file system can block.
        let opened = tokio::task::spawn_blocking(move || Objects::open(&location, Credentials::from_environment));
        let objects = opened.await.map_err(|error| ObjectsError::Location(error.to_string()))??;
        Ok(self.objects.get_or_init(|| objects))
    }

    async fn read(&self, name: &str, range: Range<u64>) -> Result<Bytes> {
        let read = async { self.open().await?.read_range(name, range).await };
        Ok(timeout(FETCH_TIMEOUT, read).await.context("no response")??)
    }
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::path::PathBuf;

    use hansard_runtime::OsEntropy;

    use super::*;

    const SHARD: ShardId = ShardId::from_bytes([7; 16]);
    const ROWS: Bytes = Bytes::from_static(b"rows");

    /// Archives one page in two directories, and returns its address and the paths of its copies.
    async fn archived(root: &tempfile::TempDir) -> (HistoryStores, PageAddress, [PathBuf; 2]) {
        let folders = ["one", "two"].map(|name| root.path().join(name));
        folders.iter().for_each(|folder| fs::create_dir(folder).unwrap());
        let stores = HistoryStores::new(&folders.each_ref().map(|folder| folder.display().to_string())).unwrap();
        let (object, addresses) = format::pack(SHARD, "", &[ROWS], &OsEntropy).unwrap();
        stores.upload(&object, &addresses, &[ROWS]).await.unwrap();
        (stores, addresses[0].clone(), folders.map(|folder| folder.join(&addresses[0].object)))
    }

    #[tokio::test]
    async fn fetch_uses_any_intact_copy_and_reports_every_failure() {
        let root = tempfile::tempdir().unwrap();
        let (stores, address, [one, two]) = archived(&root).await;
        let object = fs::read(&one).unwrap();
        fs::write(&one, &object[..object.len() - 1]).unwrap();
        assert_eq!(stores.fetch(&address).await.unwrap(), ROWS);
        fs::remove_file(&two).unwrap();
        let FetchError(why) = stores.fetch(&address).await.unwrap_err();
        assert!(why.contains("truncated") && why.contains("does not exist"), "{why}");
        fs::write(&one, object).unwrap();
        assert_eq!(stores.fetch(&address).await.unwrap(), ROWS);
    }

    #[tokio::test]
    async fn upload_fails_unless_every_store_returns_the_pages() {
        let root = tempfile::tempdir().unwrap();
        let (stores, ..) = archived(&root).await;
        let (object, addresses) = format::pack(SHARD, "", &[ROWS], &OsEntropy).unwrap();
        let error = stores.upload(&object, &addresses, &[Bytes::from_static(b"other")]).await.unwrap_err();
        assert!(format!("{error:#}").contains("differs"), "{error:#}");

        let unmounted = root.path().join("unmounted");
        let locations = [root.path().join("one"), unmounted.clone()].map(|folder| folder.display().to_string());
        let (object, addresses) = format::pack(SHARD, "", &[ROWS], &OsEntropy).unwrap();
        let error = HistoryStores::new(&locations).unwrap().upload(&object, &addresses, &[ROWS]).await.unwrap_err();
        assert!(format!("{error:#}").contains("no such directory") && !unmounted.exists(), "{error:#}");
    }

    #[tokio::test]
    async fn damaged_copy_is_repaired_only_from_an_intact_one() {
        let root = tempfile::tempdir().unwrap();
        let (stores, address, [one, two]) = archived(&root).await;
        let object = fs::read(&one).unwrap();
        let check = async || {
            let checked = stores.check_and_repair(&address.object).await;
            assert!(checked.failure.is_none(), "{checked:?}");
            checked.has_intact_copy.then_some(checked.repaired)
        };
        assert_eq!(check().await, Some(0));
        fs::write(&one, "damaged").unwrap();
        assert_eq!(check().await, Some(1));
        fs::remove_file(&two).unwrap();
        assert_eq!(check().await, Some(1));
        assert_eq!([fs::read(&one).unwrap(), fs::read(&two).unwrap()], [object.clone(), object]);

        fs::write(&one, "damaged").unwrap();
        fs::write(&two, "damaged too").unwrap();
        assert_eq!(check().await, None);
        assert_eq!(fs::read(&two).unwrap(), b"damaged too");
    }

    // Promise confined-stays-inside.
    #[tokio::test]
    async fn object_of_a_site_reaches_only_the_stores_of_that_site() {
        let root = tempfile::tempdir().unwrap();
        let folders = ["common", "paris", "rome"].map(|name| root.path().join(name));
        folders.iter().for_each(|folder| fs::create_dir(folder).unwrap());
        let [common, paris, rome] = folders.each_ref().map(|folder| folder.display().to_string());
        let stores = HistoryStores::new(&[common, format!("Paris={paris}"), format!("rome={rome}")]).unwrap();
        let (object, addresses) = format::pack(SHARD, "paris", &[ROWS], &OsEntropy).unwrap();
        let name = &addresses[0].object;
        stores.upload(&object, &addresses, &[ROWS]).await.unwrap();
        assert_eq!(stores.check_and_repair(name).await.repaired, 0);
        assert_eq!(folders.each_ref().map(|folder| folder.join(name).exists()), [false, true, false]);
        assert_eq!(stores.fetch(&addresses[0]).await.unwrap(), ROWS);
        assert_eq!(stores.check("paris", name).await, Ok(()));
        assert!(stores.check("rome", name).await.unwrap_err().0.contains("does not exist"));

        let (object, addresses) = format::pack(SHARD, "oslo", &[ROWS], &OsEntropy).unwrap();
        let error = stores.upload(&object, &addresses, &[ROWS]).await.unwrap_err();
        assert!(error.to_string().contains("no store for oslo"), "{error:#}");
    }
}
