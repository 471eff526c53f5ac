//! Opens the backup store for writing.

use anyhow::Result;
use hansard_domain::part::Part;
use hansard_objects::Location;
use hansard_runtime::{Entropy, OsEntropy};

use super::repository::Repository;

/// The store to which a process writes backups, and the part of the shards that it backs up.
pub struct Target<'a> {
    pub store: &'a str,
    pub part: Part,
}

impl Target<'_> {
    pub(super) async fn open(&self) -> Result<Repository> {
        let repository = Repository::open(self.store)?.of_part(self.part)?;
        // Some file systems cannot create a file atomically.
        if matches!(repository.store, Location::Directory(_)) {
            let name = format!("test-{:032x}", u128::from_be_bytes(OsEntropy.id()));
            // A schedule must outlast a store that is temporarily full or read-only.
            if let Err(error) = repository.objects.check_conditions(&name).await {
                tracing::warn!(%error, "cannot write to the backup store; check its permissions and free space");
            }
        }
        Ok(repository)
    }
}
