//! The store for attachments: sealed (encrypted) objects whose keys are kept elsewhere, detection of their type by
//! content, and safe previews of pictures.
//!
//! | object | holds |
//! |---|---|
//! | `files/FILE/OFFSET` | a part: what follows that offset, sealed; created once |
//! | `files/FILE/begun`, `info` | what is announced of the file, and what is known once all of it is there; sealed |
//! | `files/FILE/preview` | a small picture, sealed; made when it is first asked for |
//! | `files/FILE/claim` | the message that the file is for; created once |
//! | `files/FILE/said` | nothing: that message was held, and is said by now |
//! | `uploads/PERSON/FILE` | nothing: the file is in no message yet |
//! | `unsaid/PERSON/FILE` | nothing: the file is in a message that was held and never said |
//! | `messages/ROOM/SEQ` | the files of a message |
//! | `tried/ID` | nothing that lasts: what the store does when an object is there already |
//!
//! The store is all the state there is: any process goes on with what another one began.

mod about;
mod claims;
mod error;
mod icon;
mod preview;
mod reader;
mod seal;
#[cfg(test)]
mod testkit;
mod ticket;
mod upload;

use std::sync::Arc;

use hansard_objects::{Credentials, Location, Objects};
use tokio::sync::OnceCell;

pub use about::{About, Info};
pub use claims::{Abandoned, Claimed};
pub use error::FilesError;
pub use hansard_objects::{ObjectsError, Size};
pub use icon::{Icon, icon};
pub use preview::{has_preview, preview_type};
pub use reader::Opened;
pub use ticket::Ticket;
pub use upload::{UPLOADS, Upload};

/// A store of files. Clones share its connections.
#[derive(Clone, Debug)]
pub struct Files {
    objects: Objects,
    /// Set once the store has shown that it replaces nothing unasked.
    proven: Arc<OnceCell<()>>,
}

impl Files {
    /// Opens a store: a directory, or a bucket with the credentials of the environment. Whether a bucket answers is known with the first
    /// call.
    ///
    /// # Errors
    /// It can't be used.
    pub fn open(place: &str) -> Result<Self, ObjectsError> {
        let place: Location = place.parse()?;
        Ok(Self { objects: Objects::open(&place, Credentials::from_environment)?, proven: Arc::default() })
    }

    /// Finds out whether the store keeps to `If-None-Match: *`, by which a file is one message's alone: some replace the object, and say nothing. It is
    /// asked once.
    ///
    /// # Errors
    /// It does not, or it failed.
    pub async fn prove(&self) -> Result<(), ObjectsError> {
        let prove = async || {
            let name = format!("tried/{}", ticket::hex(&Ticket::draw().id));
            self.objects.check_conditions(&name).await
        };
        self.proven.get_or_try_init(prove).await.copied()
    }

    /// Whether a store could be opened, without making or asking anything.
    ///
    /// # Errors
    /// It could not.
    pub fn check(place: &str) -> Result<(), ObjectsError> {
        Objects::check(&place.parse()?, Credentials::from_environment)
    }

    /// How much it holds, and how much of that was written since then, seconds since 1970. Of many files it takes minutes.
    ///
    /// # Errors
    /// The store failed.
    pub async fn size(&self, since_s: i64) -> Result<Size, ObjectsError> {
        self.objects.size("", since_s).await
    }

    /// How many calls to the store have failed, or waited for long, since it was opened.
    pub fn troubles(&self) -> u64 {
        self.objects.troubles()
    }

    /// Where it is, without secrets.
    pub fn location(&self) -> &str {
        self.objects.location()
    }
}

/// What the names of a file's objects begin with.
fn folder(file: &[u8; 16]) -> String {
    format!("files/{}", ticket::hex(file))
}

/// The name of one of them.
fn name(file: &[u8; 16], what: &str) -> String {
    format!("{}/{what}", folder(file))
}
