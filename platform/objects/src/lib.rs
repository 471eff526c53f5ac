//! Object storage outside the cluster: one small API for a directory or an S3-compatible bucket.
//!
//! ```text
//! let objects = Objects::open(&"s3://bucket/prefix?region=eu-central-1".parse()?, Credentials::from_environment)?;
//! objects.create("2026/12/20/report", bytes).await?;      // durable; fails if the name exists
//! objects.read("2026/12/20/report").await?;
//! ```
//!
//! An object name consists of components of letters, digits, `.`, `-` and `_`, joined by `/`. Hansard generates all
//! names, and never uses user input in them.

mod credentials;
mod error;
mod failures;
mod http;
mod idle_timeout;
mod location;
mod staging;

use std::ops::Range;
use std::os::unix::fs::DirBuilderExt;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::TryStreamExt;
use object_store::aws::{AmazonS3Builder, Checksum};
use object_store::local::LocalFileSystem;
use object_store::path::Path;
use object_store::{ObjectMeta, ObjectStore, ObjectStoreExt, PutMode, PutPayload};

pub use credentials::Credentials;
pub use error::ObjectsError;
use failures::FailureCounter;
pub use location::Location;
pub use staging::remove_staging_files;

/// The timeout for one call including its retries, and for each page of a listing.
const CALL_TIMEOUT: Duration = Duration::from_secs(180);

/// The timeout for writing one object. It is long because many writes may share a slow link. An idle connection times
/// out much earlier.
const WRITE_TIMEOUT: Duration = Duration::from_secs(3_600);

/// The maximum number of attempts to create an object, after broken connections or conflicts with another writer.
const MAX_CREATE_ATTEMPTS: usize = 4;

const RETRY_DELAY: Duration = Duration::from_secs(1);

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ObjectInfo {
    pub name: String,
    pub bytes: u64,
    /// When the object was written, in Unix seconds by the store's clock.
    pub written_s: i64,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Size {
    pub bytes: u64,
    /// The total size of the objects written since the requested time.
    pub recent_bytes: u64,
}

/// An object store. Clones share its connections.
#[derive(Clone)]
pub struct Objects {
    store: Arc<dyn ObjectStore>,
    prefix: Path,
    location_text: String,
    failures: Arc<FailureCounter>,
}

impl Objects {
    /// Opens a store. `credentials` is called only for a bucket, which is not contacted until the first call. A missing
    /// directory is created only if its parent exists, so that a backup is not written to an unmounted disk's mount
    /// point.
    ///
    /// # Errors
    /// Fails if there are no credentials, or the directory is unusable.
    pub fn open(
        location: &Location,
        credentials: impl FnOnce() -> Result<Credentials, ObjectsError>,
    ) -> Result<Self, ObjectsError> {
        Self::open_with(location, credentials, false)
    }

    /// Like [`Objects::open`], but deleting an object also removes the folders that become empty. Do not use this if
    /// folders are reused, because one may be removed just before a concurrent write to it.
    ///
    /// # Errors
    /// See [`Objects::open`].
    pub fn open_tidy(
        location: &Location,
        credentials: impl FnOnce() -> Result<Credentials, ObjectsError>,
    ) -> Result<Self, ObjectsError> {
        Self::open_with(location, credentials, true)
    }

    /// Uses a store that the caller provides, such as a simulated one.
    pub fn with_store(location: &Location, store: Arc<dyn ObjectStore>) -> Self {
        Self { store, prefix: Path::default(), location_text: location.to_string(), failures: Arc::default() }
    }

    fn open_with(
        location: &Location,
        credentials: impl FnOnce() -> Result<Credentials, ObjectsError>,
        is_tidy: bool,
    ) -> Result<Self, ObjectsError> {
        let location_text = location.to_string();
        let bad = |error: &dyn std::fmt::Display| ObjectsError::Location(format!("{location_text}: {error}"));
        let (store, prefix): (Arc<dyn ObjectStore>, _) = match location {
            Location::Directory(path) => {
                if !path.is_dir() {
                    // Only the owner has access, as for a node's data directory.
                    match std::fs::DirBuilder::new().mode(0o700).create(path) {
                        // Another process created the directory first.
                        Err(_) if path.is_dir() => {}
                        made => made.map_err(|error| bad(&error))?,
                    }
                }
                let store = LocalFileSystem::new_with_prefix(path).map_err(|error| bad(&error))?;
                // With fsync, a write is durable when the call returns, as in S3.
                (Arc::new(store.with_fsync(true).with_automatic_cleanup(is_tidy)), Path::default())
            }
            Location::Bucket { bucket, prefix, region, endpoint, checksums } => {
                let Credentials { id, secret, session } = credentials()?;
                let mut builder = AmazonS3Builder::new()
                    .with_bucket_name(bucket)
                    .with_region(region)
                    .with_access_key_id(id)
                    .with_secret_access_key(secret)
                    // Google Cloud Storage and some other S3-compatible stores do not support bulk deletion.
                    .with_disable_bulk_delete(true)
                    .with_http_connector(http::Connector);
                if *checksums {
                    // With a checksum, the store rejects corrupted uploads. Buckets with Object Lock require one.
                    builder = builder.with_checksum_algorithm(Checksum::SHA256);
                }
                if let Some(session) = session {
                    builder = builder.with_token(session);
                }
                if let Some(endpoint) = endpoint {
                    builder = builder.with_endpoint(endpoint).with_allow_http(endpoint.starts_with("http:"));
                }
                let store = builder.build().map_err(|error| bad(&error))?;
                (Arc::new(store), Path::parse(prefix).map_err(|error| bad(&error))?)
            }
        };
        Ok(Self { store, prefix, location_text, failures: Arc::default() })
    }

    /// Checks that a store could be opened, without creating anything or contacting it.
    ///
    /// # Errors
    /// Fails if there are no credentials for a bucket, or if neither the directory nor its parent exists.
    pub fn check(
        location: &Location,
        credentials: impl FnOnce() -> Result<Credentials, ObjectsError>,
    ) -> Result<(), ObjectsError> {
        match location {
            Location::Bucket { .. } => credentials().map(drop),
            Location::Directory(path) if path.is_dir() || path.parent().is_some_and(|parent| parent.is_dir()) => Ok(()),
            Location::Directory(_) => Err(ObjectsError::Location(format!("{location}: no such directory"))),
        }
    }

    /// Returns the number of calls that have failed or been slow since the store was opened.
    pub fn failure_count(&self) -> u64 {
        self.failures.count()
    }

    /// Returns the store's location, without credentials.
    pub fn location(&self) -> &str {
        &self.location_text
    }

    /// Creates an object that does not exist yet. The object is complete and durable when this returns.
    ///
    /// # Errors
    /// Fails with [`ObjectsError::Exists`] if the name is taken. After any other failure, the object may or may not
    /// exist.
    pub async fn create(&self, name: &str, bytes: Bytes) -> Result<(), ObjectsError> {
        let (mut tries, mut may_be_ours) = (0, false);
        loop {
            tries += 1;
            match self.put(name, bytes.clone(), PutMode::Create).await {
                // A request that timed out is not retried.
                Err(ObjectsError::Failed { timed_out: false, .. }) if tries < MAX_CREATE_ATTEMPTS => may_be_ours = true,
                Err(ObjectsError::Exists(taken)) => match self.read(name).await {
                    Ok(existing) if may_be_ours && existing == bytes => return Ok(()),
                    // A concurrent write caused a conflict (409) and then failed, so retry.
                    Err(ObjectsError::Missing(_)) if tries < MAX_CREATE_ATTEMPTS => {}
                    Ok(_) | Err(ObjectsError::Missing(_)) => return Err(ObjectsError::Exists(taken)),
                    Err(error) => return Err(error),
                },
                written => return written,
            }
            tokio::time::sleep(RETRY_DELAY).await;
        }
    }

    /// Writes an object, overwriting any existing one.
    ///
    /// # Errors
    /// Fails if the store fails. The object then has either its old or its new content.
    pub async fn replace(&self, name: &str, bytes: Bytes) -> Result<(), ObjectsError> {
        self.put(name, bytes, PutMode::Overwrite).await
    }

    async fn put(&self, name: &str, bytes: Bytes, mode: PutMode) -> Result<(), ObjectsError> {
        let path = self.path(name)?;
        let put = self.store.put_opts(&path, PutPayload::from(bytes), mode.into());
        self.with_timeout(WRITE_TIMEOUT, name, put).await.map(drop)
    }

    /// Checks that the store honours `If-None-Match: *`, on which [`Objects::create`] relies. Some stores silently
    /// overwrite the object instead. `name` must be unique, and the test object is deleted afterwards.
    ///
    /// # Errors
    /// Fails if the store ignores the condition, or if a request fails.
    pub async fn check_conditions(&self, name: &str) -> Result<(), ObjectsError> {
        self.create(name, Bytes::from_static(b"one")).await?;
        let again = self.create(name, Bytes::from_static(b"another")).await;
        self.delete(name).await?;
        match again {
            Err(ObjectsError::Exists(_)) => Ok(()),
            Err(error) => Err(error),
            Ok(()) => {
                self.failures.add();
                Err(ObjectsError::Location(format!(
                    "{} ignores If-None-Match and overwrites objects: use a store that supports conditional writes, \
                     or a directory",
                    self.location_text
                )))
            }
        }
    }

    /// Reads a whole object. Returns [`ObjectsError::Missing`] if it does not exist.
    pub async fn read(&self, name: &str) -> Result<Bytes, ObjectsError> {
        let path = self.path(name)?;
        self.with_timeout(CALL_TIMEOUT, name, async { self.store.get(&path).await?.bytes().await }).await
    }

    /// Reads a byte range of an object.
    ///
    /// # Errors
    /// Fails if the object is missing ([`ObjectsError::Missing`]) or too short, or if the store fails.
    pub async fn read_range(&self, name: &str, range: Range<u64>) -> Result<Bytes, ObjectsError> {
        let path = self.path(name)?;
        self.with_timeout(CALL_TIMEOUT, name, self.store.get_range(&path, range)).await
    }

    /// Lists the objects in the folder `under` recursively, sorted by name. An empty `under` means the whole store.
    /// This takes minutes if there are many objects.
    pub async fn list(&self, under: &str) -> Result<Vec<ObjectInfo>, ObjectsError> {
        let (own_prefix, mut found): (&str, _) = (self.prefix.as_ref(), Vec::new());
        let on_object = |object: ObjectMeta| {
            if let Some(name) = object.location.as_ref().strip_prefix(own_prefix) {
                let (name, written_s) = (name.trim_start_matches('/').to_owned(), object.last_modified.timestamp());
                found.push(ObjectInfo { name, bytes: object.size, written_s });
            }
        };
        self.visit(under, on_object).await?;
        found.sort_by(|one, other| one.name.cmp(&other.name));
        Ok(found)
    }

    /// Returns the total size of the objects in the folder `under`, and of those written since `since_s` (Unix
    /// seconds). An empty `under` means the whole store. This takes minutes if there are many objects.
    pub async fn size(&self, under: &str, since_s: i64) -> Result<Size, ObjectsError> {
        let mut size = Size::default();
        let on_object = |object: ObjectMeta| {
            size.bytes += object.size;
            size.recent_bytes += if object.last_modified.timestamp() >= since_s { object.size } else { 0 };
        };
        self.visit(under, on_object).await?;
        Ok(size)
    }

    async fn visit(&self, under: &str, mut on_object: impl FnMut(ObjectMeta)) -> Result<(), ObjectsError> {
        let path = self.list_prefix(under)?;
        let mut listing = self.store.list(path.as_ref());
        while let Some(object) = self.with_timeout(CALL_TIMEOUT, under, listing.try_next()).await? {
            on_object(object);
        }
        Ok(())
    }

    /// Lists the direct subfolders of `under`, sorted by name. An empty `under` means the top level. This is fast
    /// however many objects they hold.
    pub async fn folders(&self, under: &str) -> Result<Vec<String>, ObjectsError> {
        let path = self.list_prefix(under)?;
        let listed = self.with_timeout(CALL_TIMEOUT, under, self.store.list_with_delimiter(path.as_ref())).await?;
        let names = listed.common_prefixes.iter().filter_map(|folder| folder.filename());
        let mut names: Vec<String> = names.map(str::to_owned).collect();
        names.sort();
        Ok(names)
    }

    /// Returns the full prefix for listing a folder, or `None` to list the whole store.
    fn list_prefix(&self, parts: &str) -> Result<Option<Path>, ObjectsError> {
        let path = if parts.is_empty() { self.prefix.clone() } else { self.path(parts)? };
        Ok(Some(path).filter(|path| !path.as_ref().is_empty()))
    }

    /// Deletes an object. A missing object is not an error. A versioned bucket retains the old version.
    ///
    /// # Errors
    /// Fails if the store fails, or if a lock protects the object.
    pub async fn delete(&self, name: &str) -> Result<(), ObjectsError> {
        let path = self.path(name)?;
        match self.with_timeout(CALL_TIMEOUT, name, self.store.delete(&path)).await {
            Err(ObjectsError::Missing(_)) => Ok(()),
            deleted => deleted,
        }
    }

    fn path(&self, name: &str) -> Result<Path, ObjectsError> {
        let part = |part: &str| {
            let fits = |byte: u8| byte.is_ascii_alphanumeric() || b".-_".contains(&byte);
            !part.is_empty() && !part.starts_with('.') && part.bytes().all(fits)
        };
        if !name.split('/').all(part) {
            return Err(ObjectsError::Name(name.to_owned()));
        }
        let full_name =
            if self.prefix.as_ref().is_empty() { name.to_owned() } else { format!("{}/{name}", self.prefix) };
        Path::parse(full_name).map_err(|_| ObjectsError::Name(name.to_owned()))
    }

    async fn with_timeout<T>(
        &self,
        limit: Duration,
        name: &str,
        call: impl Future<Output = Result<T, object_store::Error>>,
    ) -> Result<T, ObjectsError> {
        let done = match tokio::time::timeout(limit, self.failures.watch(&self.location_text, name, call)).await {
            Ok(done) => done.map_err(|error| ObjectsError::from_store_error(&self.location_text, name, error)),
            Err(_) => Err(ObjectsError::Failed {
                location: self.location_text.clone(),
                name: name.to_owned(),
                why: format!("no response within {} s", limit.as_secs()),
                timed_out: true,
            }),
        };
        if let Err(ObjectsError::Failed { .. } | ObjectsError::Refused { .. }) = &done {
            self.failures.add();
        }
        done
    }
}

impl std::fmt::Debug for Objects {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("Objects").field(&self.location_text).finish()
    }
}

#[cfg(test)]
mod bucket_tests;

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use object_store::memory::InMemory;
    use object_store::throttle::{ThrottleConfig, ThrottledStore};

    use super::*;

    #[tokio::test]
    async fn directory_store_creates_reads_lists_and_deletes_objects() {
        let folder = tempfile::tempdir().unwrap();
        let location: Location = folder.path().join("objects").to_str().unwrap().parse().unwrap();
        let no_credentials = || panic!("a directory needs no credentials");
        let objects = Objects::open_tidy(&location, no_credentials).unwrap();
        let mode = std::fs::metadata(folder.path().join("objects")).unwrap().permissions().mode();
        assert_eq!(mode & 0o777, 0o700, "only the owner can read them");
        objects.create("a/one", Bytes::from_static(b"0123456789")).await.unwrap();
        let taken = objects.create("a/one", Bytes::from_static(b"other")).await;
        assert!(matches!(taken, Err(ObjectsError::Exists(_))), "{taken:?}");
        assert_eq!(objects.read("a/one").await.unwrap(), "0123456789");
        assert_eq!(objects.read_range("a/one", 2..5).await.unwrap(), "234");
        objects.create("a/two", Bytes::from_static(b"abc")).await.unwrap();
        let found = objects.list("").await.unwrap();
        let found: Vec<_> = found.iter().map(|found| (&*found.name, found.bytes)).collect();
        assert_eq!(found, [("a/one", 10), ("a/two", 3)]);
        let bytes = 13;
        assert_eq!(objects.size("", 0).await.unwrap(), Size { bytes, recent_bytes: bytes });
        assert_eq!(objects.size("a", i64::MAX).await.unwrap(), Size { bytes, recent_bytes: 0 });
        assert_eq!(objects.folders("").await.unwrap(), ["a"]);
        assert!(objects.folders("a").await.unwrap().is_empty(), "objects are not listed as folders");
        objects.delete("a/one").await.unwrap();
        objects.delete("a/one").await.unwrap();
        assert!(matches!(objects.read("a/one").await, Err(ObjectsError::Missing(_))));
        objects.delete("a/two").await.unwrap();
        assert_eq!(std::fs::read_dir(folder.path().join("objects")).unwrap().count(), 0, "the empty folder is removed");
        let shared = Objects::open(&location, no_credentials).unwrap();
        shared.create("b/one", Bytes::new()).await.unwrap();
        shared.delete("b/one").await.unwrap();
        assert!(folder.path().join("objects/b").is_dir(), "a writer may be using it");
        for name in ["", "/a", "a//b", "../a", "a/..", "a b", "a%2f", "ä"] {
            assert!(matches!(objects.read(name).await, Err(ObjectsError::Name(_))), "{name:?}");
        }
        let unmounted: Location = folder.path().join("not/mounted").to_str().unwrap().parse().unwrap();
        assert!(Objects::open(&unmounted, no_credentials).is_err());
    }

    #[tokio::test(start_paused = true)]
    async fn slow_listing_completes_and_stalled_listing_times_out() {
        let each_takes = |wait_list_per_entry| {
            let config = ThrottleConfig { wait_list_per_entry, ..ThrottleConfig::default() };
            let store = Arc::new(ThrottledStore::new(InMemory::new(), config));
            Objects { store, prefix: Path::default(), location_text: "slow".to_owned(), failures: Arc::default() }
        };
        for (wait, completes) in [(CALL_TIMEOUT / 2, true), (CALL_TIMEOUT * 2, false)] {
            let objects = each_takes(wait);
            for name in ["a/1", "a/2", "b/3"] {
                objects.create(name, Bytes::from_static(b"x")).await.unwrap();
            }
            match objects.list("").await {
                Ok(found) => assert!(completes && found.len() == 3, "{found:?}"),
                Err(error) => assert!(!completes && error.to_string().contains("no response within"), "{error}"),
            }
        }
    }
}
