//! An object store in memory. It can be slow, fail, hang, fail after a write, and store only a part of an object.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use async_trait::async_trait;
use bytes::Bytes;
use futures_util::{FutureExt, StreamExt, stream::BoxStream};
use object_store::{
    CopyOptions, Error, GetOptions, GetResult, ListResult, MultipartUpload, ObjectMeta, ObjectStore, ObjectStoreExt,
    PutMode, PutMultipartOptions, PutOptions, PutPayload, PutResult, Result, memory::InMemory, path::Path,
};
use rand::{RngExt, SeedableRng, rngs::StdRng};
use tokio::time::sleep;

/// How often a request to a hanging store checks whether the store is back.
const HANG_POLL: Duration = Duration::from_millis(100);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Health {
    Up,
    /// Requests take up to two seconds.
    Slow,
    /// A third of the writes fail after they took effect, and a third of the new objects are silently truncated.
    Unreliable,
    Down,
    Hanging,
}

#[derive(Clone, Debug)]
pub(super) struct Bucket {
    objects: Arc<InMemory>,
    state: Arc<Mutex<State>>,
}

#[derive(Debug)]
pub(super) struct State {
    pub(super) health: Health,
    /// The objects that were requested whole while they were intact.
    pub(super) read_back: BTreeSet<String>,
    /// The names of all objects that were ever written.
    pub(super) written: BTreeSet<String>,
    pub(super) deleted: usize,
    /// The objects that were intact when a worker deleted them.
    pub(super) collected: BTreeMap<String, Bytes>,
    rng: StdRng,
}

fn failure() -> Error {
    Error::Generic { store: "simulated", source: "the store has failed".into() }
}

/// Returns the result of a call to the objects in memory, which never waits.
fn at_once<T>(call: impl Future<Output = Result<T>>) -> Option<T> {
    call.now_or_never().expect("a store in memory does not wait").ok()
}

impl Bucket {
    pub(super) fn new(seed: u64) -> Self {
        let (read_back, written, deleted, collected) = Default::default();
        let state =
            State { health: Health::Up, read_back, written, deleted, collected, rng: StdRng::seed_from_u64(seed) };
        Self { objects: Arc::default(), state: Arc::new(Mutex::new(state)) }
    }

    pub(super) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns an object if it is stored and undamaged, regardless of the store's health.
    pub(super) fn intact(&self, name: &str) -> Option<Bytes> {
        let object = at_once(async { self.objects.get(&name.into()).await?.bytes().await });
        object.filter(|object| hansard_backup::archive::is_intact(name, object))
    }

    /// Deletes or truncates an object, or flips one of its bits.
    pub(super) fn damage(&self, name: &str, rng: &mut StdRng) {
        let Some(mut object) = self.intact(name).map(Vec::from) else { return };
        let (path, at) = (Path::from(name), rng.random_range(0..object.len()));
        match rng.random_range(0..3) {
            0 => return at_once(self.objects.delete(&path)).unwrap_or_default(),
            1 => object.truncate(at),
            _ => object[at] ^= 1,
        }
        at_once(self.objects.put(&path, object.into()));
    }

    /// Delays a request, or fails it.
    async fn admit(&self) -> Result<()> {
        let longest_ms = if self.state().health == Health::Slow { 2_000 } else { 60 };
        let delay = Duration::from_millis(self.state().rng.random_range(1..longest_ms));
        sleep(delay).await;
        while self.state().health == Health::Hanging {
            sleep(HANG_POLL).await;
        }
        if self.state().health == Health::Down { Err(failure()) } else { Ok(()) }
    }

    fn misbehaves(&self) -> bool {
        let mut state = self.state();
        state.health == Health::Unreliable && state.rng.random_ratio(1, 3)
    }
}

impl fmt::Display for Bucket {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a simulated bucket")
    }
}

#[async_trait]
impl ObjectStore for Bucket {
    async fn put_opts(&self, location: &Path, payload: PutPayload, options: PutOptions) -> Result<PutResult> {
        self.admit().await?;
        let mut object = Bytes::from(payload);
        // A repair is never truncated, because it could destroy the last intact copy. That would be a second fault.
        if options.mode == PutMode::Create && self.misbehaves() {
            object.truncate(object.len() / 2);
        }
        self.state().written.insert(location.to_string());
        let result = self.objects.put_opts(location, object.into(), options).await;
        if self.misbehaves() { Err(failure()) } else { result }
    }

    async fn get_opts(&self, location: &Path, options: GetOptions) -> Result<GetResult> {
        self.admit().await?;
        if options.range.is_none() && self.intact(location.as_ref()).is_some() {
            self.state().read_back.insert(location.to_string());
        }
        self.objects.get_opts(location, options).await
    }

    fn delete_stream(&self, locations: BoxStream<'static, Result<Path>>) -> BoxStream<'static, Result<Path>> {
        let bucket = self.clone();
        let delete = move |location: Result<Path>| {
            let bucket = bucket.clone();
            async move {
                let location = location?;
                bucket.admit().await?;
                let object = bucket.intact(location.as_ref()).map(|object| (location.to_string(), object));
                bucket.objects.delete(&location).await?;
                bucket.state().collected.extend(object);
                bucket.state().deleted += 1;
                if bucket.misbehaves() { Err(failure()) } else { Ok(location) }
            }
        };
        locations.then(delete).boxed()
    }

    async fn put_multipart_opts(&self, path: &Path, options: PutMultipartOptions) -> Result<Box<dyn MultipartUpload>> {
        self.objects.put_multipart_opts(path, options).await
    }

    fn list(&self, prefix: Option<&Path>) -> BoxStream<'static, Result<ObjectMeta>> {
        self.objects.list(prefix)
    }

    async fn list_with_delimiter(&self, prefix: Option<&Path>) -> Result<ListResult> {
        self.objects.list_with_delimiter(prefix).await
    }

    async fn copy_opts(&self, from: &Path, to: &Path, options: CopyOptions) -> Result<()> {
        self.objects.copy_opts(from, to, options).await
    }
}
