//! The store for attachments. It keeps files as encrypted objects whose keys are stored elsewhere, detects their type
//! from their content, and creates safe previews of images.
//!
//! | object | content |
//! |---|---|
//! | `files/FILE/OFFSET` | the encrypted part that starts at this offset; never overwritten |
//! | `files/FILE/begun`, `info` | the encrypted metadata: as declared at the start, and of the complete file |
//! | `files/FILE/preview` | an encrypted thumbnail, created on the first request |
//! | `files/FILE/claim` | the message that the file belongs to; never overwritten |
//! | `files/FILE/said` | marker: the file's message was held for review, and has been posted |
//! | `uploads/PERSON/FILE` | marker: the file is not in a message yet |
//! | `unsaid/PERSON/FILE` | marker: the file's message was held for review, and has not been posted |
//! | `messages/ROOM/SEQ` | the ids of a message's files |
//! | `tried/ID` | a temporary object that tests the store's conditional writes |
//!
//! All state is in the object store, so any process can resume work that another process began.

mod claims;
mod copy;
mod encryption;
mod error;
mod icon;
mod metadata;
mod preview;
mod reader;
mod stores;
#[cfg(test)]
mod testkit;
mod ticket;
mod upload;

use std::sync::Arc;

use hansard_objects::{Credentials, Location, Objects};
use tokio::sync::OnceCell;

pub use claims::{Abandoned, ClaimOutcome};
pub use error::FilesError;
pub use hansard_objects::{ObjectsError, Size};
pub use icon::{Icon, icon};
pub use metadata::{Info, UploadMetadata};
pub use preview::{has_preview, preview_type};
pub use reader::FileReader;
pub use stores::{NoStore, Stores};
pub use ticket::Ticket;
pub use upload::{MAX_PENDING_UPLOADS, Upload};

/// A file store. Clones share their connections.
#[derive(Clone, Debug)]
pub struct Files {
    objects: Objects,
    /// Set once the store has passed the check for conditional writes.
    conditions_checked: Arc<OnceCell<()>>,
}

impl Files {
    /// Opens a store in a directory, or in a bucket with credentials from the environment. A bucket is not contacted
    /// until the first call.
    ///
    /// # Errors
    /// Fails if the location or the credentials are invalid, or the directory is unusable.
    pub fn open(location: &str) -> Result<Self, ObjectsError> {
        let location: Location = location.parse()?;
        Objects::open(&location, Credentials::from_environment).map(Self::new)
    }

    pub fn new(objects: Objects) -> Self {
        Self { objects, conditions_checked: Arc::default() }
    }

    /// Checks that the store honours `If-None-Match: *`, which ensures that only one message can claim a file. Some
    /// stores silently overwrite the object instead. A successful result is cached.
    ///
    /// # Errors
    /// Fails if the store ignores the condition, or if a request fails.
    pub async fn check_conditional_writes(&self) -> Result<(), ObjectsError> {
        let check_conditional_writes = async || {
            let name = format!("tried/{}", ticket::hex(&Ticket::generate().id));
            self.objects.check_conditions(&name).await
        };
        self.conditions_checked.get_or_try_init(check_conditional_writes).await.copied()
    }

    /// Validates the location and the credentials, without creating anything or contacting the store.
    pub fn check(location: &str) -> Result<(), ObjectsError> {
        Objects::check(&location.parse()?, Credentials::from_environment)
    }

    /// Returns the total size of the store, and how much of it was written since `since_s` (Unix seconds). This takes
    /// minutes if there are many files.
    pub async fn size(&self, since_s: i64) -> Result<Size, ObjectsError> {
        self.objects.size("", since_s).await
    }

    /// Returns the number of calls to the store that have failed or been slow since it was opened.
    pub fn failure_count(&self) -> u64 {
        self.objects.failure_count()
    }

    /// Returns the store's location, without credentials.
    pub fn location(&self) -> &str {
        self.objects.location()
    }
}

/// Returns the common prefix of the names of a file's objects.
fn folder(file: &[u8; 16]) -> String {
    format!("files/{}", ticket::hex(file))
}

fn name(file: &[u8; 16], object: &str) -> String {
    format!("{}/{object}", folder(file))
}
