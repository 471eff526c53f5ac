//! The file stores, and this router's limits on concurrent uploads and downloads.

use std::sync::Arc;
use std::time::Duration;

use hansard_domain::{PersonId, RoomId};
use hansard_files::{Files, ObjectsError, Stores};
use hansard_proto::status;
use hansard_router_base::config::RouterConfig;
use hansard_router_base::directory::{Directory, Target};
use hansard_router_base::reason;
use hansard_router_base::refuse::{self, Fault};
use hansard_runtime::shares::{Share, Shares};
use tokio::sync::Semaphore;
use tokio::time::{Instant, timeout_at};
use tonic::Code;

/// The maximum number of concurrent uploads. Each needs 4 MiB of memory.
const MAX_UPLOADS: usize = 32;
/// The maximum number of concurrent downloads. Each needs 2 MiB of memory.
const MAX_DOWNLOADS: usize = 64;
/// The maximum number of concurrent uploads, and likewise downloads, per user. Further transfers wait.
const MAX_TRANSFERS_PER_PERSON: usize = 6;
/// How long a transfer waits for its slot.
pub(crate) const SLOT_TIMEOUT: Duration = Duration::from_secs(10);

pub(crate) struct Store {
    pub(crate) stores: Stores,
    pub(crate) max_bytes: u64,
    pub(crate) uploads: TransferSlots,
    pub(crate) downloads: TransferSlots,
    /// Serialises the creation of each user's uploads, so that they are counted correctly.
    pub(crate) creation_locks: Shares<PersonId>,
    /// The cluster's secret, from which the keys of uploads are derived.
    pub(crate) upload_secret: std::sync::OnceLock<Vec<u8>>,
}

/// Limits the concurrent transfers in one direction, in total and per user.
pub(crate) struct TransferSlots {
    all: Arc<Semaphore>,
    per_person: Shares<PersonId>,
}

impl TransferSlots {
    fn new(limit: usize) -> Self {
        Self { all: Arc::new(Semaphore::new(limit)), per_person: Shares::new(MAX_TRANSFERS_PER_PERSON) }
    }

    pub(crate) async fn wait(&self, person: PersonId) -> Result<[Share; 2], Fault> {
        let (deadline, full) = (Instant::now() + SLOT_TIMEOUT, || {
            Fault::Router(refuse::overloaded("file requests", MAX_TRANSFERS_PER_PERSON))
        });
        let person_slot = self.per_person.wait(person, deadline).await.ok_or_else(full)?;
        let router_slot = timeout_at(deadline, self.all.clone().acquire_owned()).await;
        Ok([router_slot.ok().and_then(Result::ok).ok_or_else(full)?, person_slot])
    }
}

impl Store {
    /// Opens the configured file stores. Returns `None` if there are none.
    pub(crate) fn open(config: &RouterConfig) -> Result<Option<Self>, ObjectsError> {
        let Some(location) = default_location(config)? else { return Ok(None) };
        let (uploads, downloads, creation_locks) =
            (TransferSlots::new(MAX_UPLOADS), TransferSlots::new(MAX_DOWNLOADS), Shares::new(1));
        let stores = Stores::open(location, &config.site_files)?;
        // Probe the stores now. Uploads would find a failure too, but an operator should learn of it at startup.
        for files in stores.all() {
            let probed = files.clone();
            #[expect(clippy::disallowed_methods, reason = "tries the store once")]
            tokio::spawn(async move {
                if let Err(error) = probed.check_conditional_writes().await {
                    tracing::error!(%error, store = probed.location(), "file store is unavailable");
                }
            });
        }
        Ok(Some(Self {
            stores,
            max_bytes: config.files_max_bytes,
            uploads,
            downloads,
            creation_locks,
            upload_secret: Default::default(),
        }))
    }

    /// Returns the store for a room that is confined to these sites, or the default store if there are none.
    pub(crate) fn files(&self, confined: &[String]) -> Result<&Files, Fault> {
        self.stores.of(confined).map_err(|missing| {
            let text = format!("{missing}: use another router, or ask an operator to add the store");
            Fault::Router(status::new(Code::FailedPrecondition, reason::FILES_OFF, text))
        })
    }

    /// See [`Files::failure_count`].
    pub(crate) fn error_count(&self) -> u64 {
        self.stores.all().into_iter().map(Files::failure_count).sum()
    }
}

/// Returns the sites to which a room is confined, or none if it is not.
pub(crate) fn confinement(directory: &Directory, room: RoomId) -> Result<Vec<String>, Fault> {
    let text = "this router has not learned of the room's shard yet: try again";
    let unknown = || Fault::Node(refuse::unavailable(reason::DIRECTORY_STALE, text));
    directory.confinement(Target::Room(room)).ok_or_else(unknown)
}

fn default_location(config: &RouterConfig) -> Result<Option<&str>, ObjectsError> {
    let location = config.files.as_deref().filter(|location| !location.is_empty());
    if location.is_none() && !config.site_files.is_empty() {
        return Err(ObjectsError::Location("site_files requires files; set files to the default store".to_owned()));
    }
    Ok(location)
}

/// Checks that the configured file stores could be opened, without contacting them.
///
/// # Errors
/// Fails if the router would not start with these settings.
pub fn check_files(config: &RouterConfig) -> Result<(), ObjectsError> {
    default_location(config)?.map_or(Ok(()), |location| Stores::check(location, &config.site_files))
}

/// Returns the store, or a `FILES_OFF` refusal if none is configured.
pub(crate) fn required(store: Option<&Store>) -> Result<&Store, Fault> {
    let off = || {
        let text = "no file store is configured: ask an operator to set `files` on the routers and nodes";
        Fault::Router(status::new(Code::FailedPrecondition, reason::FILES_OFF, text))
    };
    store.ok_or_else(off)
}
