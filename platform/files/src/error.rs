//! The errors of the file store.

use hansard_objects::ObjectsError;

use crate::upload::MAX_PENDING_UPLOADS;

#[derive(Debug, thiserror::Error)]
pub enum FilesError {
    /// The file does not exist, or the ticket's key is wrong.
    #[error("no such file: it was deleted or never uploaded")]
    Missing,
    #[error("the upload is incomplete: resume it")]
    Incomplete,
    #[error("the upload exceeds its declared length")]
    TooLong,
    /// The upload has reached the limit on parts, each of which is a separate object.
    #[error("the upload has too many parts: start a new upload with larger chunks")]
    TooManyParts,
    /// Another request stored a part at the same offset first.
    #[error("another request is writing to this upload: query its current offset")]
    ConcurrentWrite,
    #[error("you have {MAX_PENDING_UPLOADS} uploads that are not attached to a message: send or delete some first")]
    TooManyUploads,
    /// The stored data fails authentication, or has the wrong size or format.
    #[error("the stored file is damaged")]
    Damaged,
    /// The file is not an image, or is too large to decode.
    #[error("no preview is available for this file")]
    NoPreview,
    #[error(transparent)]
    Store(ObjectsError),
}

impl From<ObjectsError> for FilesError {
    fn from(error: ObjectsError) -> Self {
        match error {
            ObjectsError::Missing(_) => Self::Missing,
            other => Self::Store(other),
        }
    }
}
