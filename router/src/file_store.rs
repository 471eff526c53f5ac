//! The file store, and this router's limits on concurrent uploads and downloads.

use std::sync::Arc;
use std::time::Duration;

use hansard_domain::PersonId;
use hansard_files::{Files, ObjectsError};
use hansard_proto::status;
use hansard_router_base::config::RouterConfig;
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
    pub(crate) files: Files,
    pub(crate) max_bytes: u64,
    pub(crate) uploads: TransferSlots,
    pub(crate) downloads: TransferSlots,
    /// Serialises the creation of each user's uploads, so that they are counted correctly.
    pub(crate) creation_locks: Shares<PersonId>,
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
    /// Opens the file store at `location`. Returns `None` if no location is configured.
    pub(crate) fn open(location: Option<&str>, max_bytes: u64) -> Result<Option<Self>, ObjectsError> {
        let Some(location) = location.filter(|location| !location.is_empty()) else { return Ok(None) };
        let (uploads, downloads, creation_locks) =
            (TransferSlots::new(MAX_UPLOADS), TransferSlots::new(MAX_DOWNLOADS), Shares::new(1));
        let files = Files::open(location)?;
        // Probe the store now. Uploads would find a failure too, but an operator should learn of it at startup.
        let probed = files.clone();
        #[expect(clippy::disallowed_methods, reason = "tries the store once")]
        tokio::spawn(async move {
            if let Err(error) = probed.check_conditional_writes().await {
                tracing::error!(%error, "file store is unavailable");
            }
        });
        Ok(Some(Self { files, max_bytes, uploads, downloads, creation_locks }))
    }

    /// See [`Files::failure_count`].
    pub(crate) fn error_count(&self) -> u64 {
        self.files.failure_count()
    }
}

/// Checks that the configured file store could be opened, without contacting it.
///
/// # Errors
/// Fails if the router would not start with this store setting.
pub fn check_files(config: &RouterConfig) -> Result<(), ObjectsError> {
    config.files.as_deref().filter(|location| !location.is_empty()).map_or(Ok(()), Files::check)
}

/// Returns the store, or a `FILES_OFF` refusal if none is configured.
pub(crate) fn required(store: Option<&Store>) -> Result<&Store, Fault> {
    let off = || {
        let text = "no file store is configured: ask an operator to set `files` on the routers and nodes";
        Fault::Router(status::new(Code::FailedPrecondition, reason::FILES_OFF, text))
    };
    store.ok_or_else(off)
}
