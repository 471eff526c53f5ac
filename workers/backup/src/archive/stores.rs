//! The stores that hold archived history. Each has a copy of every object.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use bytes::Bytes;
use futures_util::StreamExt;
use futures_util::future::BoxFuture;
use futures_util::stream::FuturesUnordered;
use hansard_node::{FetchError, HistoryStore, PageAddress};
use hansard_objects::{Credentials, Location, Objects, ObjectsError};
use tokio::time::{sleep, timeout};

use super::format;

/// How long a fetch waits for a store before it also asks the next one.
const NEXT_STORE_DELAY: Duration = Duration::from_secs(1);

/// The time limit for reading one page from one store.
const FETCH_TIMEOUT: Duration = Duration::from_secs(10);

/// A list of directories or buckets with the same objects.
#[derive(Debug)]
pub struct HistoryStores {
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

impl HistoryStores {
    /// Parses the locations, and checks that buckets have credentials. No store is contacted.
    pub fn new(locations: &[String]) -> Result<Self> {
        ensure!(!locations.is_empty(), "no history store is configured");
        let mut stores: Vec<Store> = Vec::new();
        for text in locations {
            let location: Location = text.parse()?;
            ensure!(stores.iter().all(|store| store.location != location), "history store {location} is listed twice");
            if matches!(location, Location::Bucket { .. }) {
                Objects::check(&location, Credentials::from_environment)?;
            }
            stores.push(Store { location, objects: OnceLock::new() });
        }
        Ok(Self { stores, preferred: AtomicUsize::new(0) })
    }

    /// Uses stores that are already open, such as simulated ones.
    pub fn opened(stores: Vec<(Location, Objects)>) -> Self {
        let stores = stores.into_iter().map(|(location, objects)| Store { location, objects: objects.into() });
        Self { stores: stores.collect(), preferred: AtomicUsize::new(0) }
    }

    /// Writes an object to every store. Succeeds only if every store then returns it, with exactly the given pages.
    pub(super) async fn upload(&self, object: &Bytes, addresses: &[PageAddress], pages: &[Bytes]) -> Result<()> {
        let Some(first) = addresses.first() else { return Ok(()) };
        let name = &first.object;
        for store in &self.stores {
            let upload = async {
                let objects = store.open().await?;
                objects.create(name, object.clone()).await?;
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

    /// Reads every copy of an object, and replaces missing or damaged copies with an intact one. Returns how many it replaced.
    pub(super) async fn check_and_repair(&self, name: &str) -> Result<usize> {
        let (mut intact, mut damaged, mut failure) = (None, Vec::new(), None);
        for store in &self.stores {
            match async { store.open().await?.read(name).await }.await {
                Ok(copy) if format::is_intact(name, &copy) => intact = Some(copy),
                Ok(_) | Err(ObjectsError::Missing(_)) => damaged.push(store),
                Err(error) => failure = Some(error),
            }
        }
        let Some(intact) = intact else {
            let why = failure.map_or_else(|| "it is missing or damaged".to_owned(), |error| error.to_string());
            bail!("no history store has an intact copy of {name}: {why}");
        };
        for store in &damaged {
            store.open().await?.replace(name, intact.clone()).await?;
            tracing::warn!(store = %store.location, name, "replaced a missing or damaged copy of archived history");
        }
        failure.map_or(Ok(damaged.len()), |error| Err(error.into()))
    }

    async fn fetch_from_any(&self, page: &PageAddress) -> Result<Bytes, FetchError> {
        let (first, count) = (self.preferred.load(Ordering::Relaxed), self.stores.len());
        let mut untried = (0..count).map(|step| (first + step) % count);
        let (mut running, mut failures) = (FuturesUnordered::new(), Vec::new());
        loop {
            running.extend(untried.next().map(|at| async move { (at, self.stores[at].fetch(page).await) }));
            tokio::select! {
                done = running.next() => match done {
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
        let name = &page.object;
        Err(FetchError(format!("cannot read {name} from {}", failures.join(", or from "))))
    }
}

impl HistoryStore for HistoryStores {
    fn fetch<'a>(&'a self, page: &'a PageAddress) -> BoxFuture<'a, Result<Bytes, FetchError>> {
        Box::pin(self.fetch_from_any(page))
    }
}

impl Store {
    /// Never creates a directory, because a missing one may be a disk that is not mounted.
    async fn open(&self) -> Result<&Objects, ObjectsError> {
        if let Some(objects) = self.objects.get() {
            return Ok(objects);
        }
        let location = self.location.clone();
        // A network file system can block.
        let opened = tokio::task::spawn_blocking(move || match &location {
            Location::Directory(path) if !path.is_dir() => Err(ObjectsError::Location("no such directory".to_owned())),
            _ => Objects::open(&location, Credentials::from_environment),
        });
        let objects = opened.await.map_err(|error| ObjectsError::Location(error.to_string()))??;
        Ok(self.objects.get_or_init(|| objects))
    }

    async fn fetch(&self, page: &PageAddress) -> Result<Bytes> {
        let name = &page.object;
        let read = async { self.open().await?.read_range(name, page.offset..page.offset + page.length).await };
        format::open(page, &timeout(FETCH_TIMEOUT, read).await.context("no response")??)
    }
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::path::PathBuf;

    use hansard_domain::ShardId;
    use hansard_runtime::OsEntropy;

    use super::*;

    const SHARD: ShardId = ShardId::from_bytes([7; 16]);
    const ROWS: Bytes = Bytes::from_static(b"rows");

    /// Archives one page in two directories, and returns its address and the paths of its copies.
    async fn archived(root: &tempfile::TempDir) -> (HistoryStores, PageAddress, [PathBuf; 2]) {
        let folders = ["one", "two"].map(|name| root.path().join(name));
        folders.iter().for_each(|folder| fs::create_dir(folder).unwrap());
        let stores = HistoryStores::new(&folders.each_ref().map(|folder| folder.display().to_string())).unwrap();
        let (object, addresses) = format::pack(SHARD, &[ROWS], &OsEntropy).unwrap();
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
        let (object, addresses) = format::pack(SHARD, &[ROWS], &OsEntropy).unwrap();
        let error = stores.upload(&object, &addresses, &[Bytes::from_static(b"other")]).await.unwrap_err();
        assert!(format!("{error:#}").contains("differs"), "{error:#}");

        let unmounted = root.path().join("unmounted");
        let locations = [root.path().join("one"), unmounted.clone()].map(|folder| folder.display().to_string());
        let (object, addresses) = format::pack(SHARD, &[ROWS], &OsEntropy).unwrap();
        let error = HistoryStores::new(&locations).unwrap().upload(&object, &addresses, &[ROWS]).await.unwrap_err();
        assert!(format!("{error:#}").contains("no such directory") && !unmounted.exists(), "{error:#}");
    }

    #[tokio::test]
    async fn damaged_copy_is_repaired_only_from_an_intact_one() {
        let root = tempfile::tempdir().unwrap();
        let (stores, address, [one, two]) = archived(&root).await;
        let (object, check) = (fs::read(&one).unwrap(), async || stores.check_and_repair(&address.object).await);
        assert_eq!(check().await.unwrap(), 0);
        fs::write(&one, "damaged").unwrap();
        assert_eq!(check().await.unwrap(), 1);
        fs::remove_file(&two).unwrap();
        assert_eq!(check().await.unwrap(), 1);
        assert_eq!([fs::read(&one).unwrap(), fs::read(&two).unwrap()], [object.clone(), object]);

        fs::write(&one, "damaged").unwrap();
        fs::write(&two, "damaged too").unwrap();
        assert!(check().await.unwrap_err().to_string().contains("no history store has an intact copy"));
        assert_eq!(fs::read(&two).unwrap(), b"damaged too");
    }
}
