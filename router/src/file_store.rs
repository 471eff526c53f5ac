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
const UPLOADS: usize = 32;
/// The maximum number of concurrent downloads. Each needs 2 MiB of memory.
const DOWNLOADS: usize = 64;
/// The maximum number of concurrent uploads, and likewise downloads, per user. Further transfers wait.
const OF_PERSON: usize = 6;
/// How long a transfer waits for its slot.
pub(crate) const WAIT: Duration = Duration::from_secs(10);

/// The file store and its concurrency limits.
pub(crate) struct Store {
    pub(crate) files: Files,
    /// Maximum size of a file, in bytes.
    pub(crate) most_bytes: u64,
    pub(crate) uploads: TransferSlots,
    pub(crate) downloads: TransferSlots,
    /// Serialises the creation of each user's uploads, so that they are counted correctly.
    pub(crate) begins: Shares<PersonId>,
}

/// Limits the concurrent transfers in one direction, in total and per user.
pub(crate) struct TransferSlots {
    all: Arc<Semaphore>,
    of_people: Shares<PersonId>,
}

impl TransferSlots {
    fn new(most: usize) -> Self {
        Self { all: Arc::new(Semaphore::new(most)), of_people: Shares::new(OF_PERSON) }
    }

    pub(crate) async fn wait(&self, person: PersonId) -> Result<[Share; 2], Fault> {
        let (deadline, full) = (Instant::now() + WAIT, || Fault::Here(refuse::overloaded("file requests", OF_PERSON)));
        let of_person = self.of_people.wait(person, deadline).await.ok_or_else(full)?;
        let one = timeout_at(deadline, self.all.clone().acquire_owned()).await;
        Ok([one.ok().and_then(Result::ok).ok_or_else(full)?, of_person])
    }
}

impl Store {
    /// Opens the file store at `location`. Returns `None` if no location is configured.
    pub(crate) fn open(place: Option<&str>, most_bytes: u64) -> Result<Option<Self>, ObjectsError> {
        let Some(place) = place.filter(|place| !place.is_empty()) else { return Ok(None) };
        let (uploads, downloads, begins) = (TransferSlots::new(UPLOADS), TransferSlots::new(DOWNLOADS), Shares::new(1));
        let files = Files::open(place)?;
        // Probe the store now. Uploads would find a failure too, but an operator should learn of it at startup.
        let tried = files.clone();
        #[expect(clippy::disallowed_methods, reason = "tries the store once")]
        tokio::spawn(async move {
            if let Err(error) = tried.prove().await {
                tracing::error!(%error, "file store is unavailable");
            }
        });
        Ok(Some(Self { files, most_bytes, uploads, downloads, begins }))
    }

    /// See [`Files::troubles`].
    pub(crate) fn troubles(&self) -> u64 {
        self.files.troubles()
    }
}

/// Checks that the configured file store could be opened, without contacting it.
///
/// # Errors
/// Fails if the router would not start with this store setting.
pub fn check_files(config: &RouterConfig) -> Result<(), ObjectsError> {
    config.files.as_deref().filter(|place| !place.is_empty()).map_or(Ok(()), Files::check)
}

/// Returns the store, or a `FILES_OFF` refusal if none is configured.
pub(crate) fn required(store: Option<&Store>) -> Result<&Store, Fault> {
    let off = || {
        let text = "no file store is configured: ask an operator to set `files` on the routers and nodes";
        Fault::Here(status::new(Code::FailedPrecondition, reason::FILES_OFF, text))
    };
    store.ok_or_else(off)
}
