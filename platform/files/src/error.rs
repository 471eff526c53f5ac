//! The errors of the file store.

use hansard_objects::ObjectsError;

use crate::upload::UPLOADS;

/// Why an operation on a file failed.
#[derive(Debug, thiserror::Error)]
pub enum FilesError {
    /// There is none, or not by this key.
    #[error("no such file: it was deleted or never uploaded")]
    Missing,
    /// Parts of it are to come.
    #[error("the upload is incomplete: resume it")]
    Incomplete,
    /// More came than was announced.
    #[error("the upload exceeds its declared length")]
    TooLong,
    /// Each part is an object.
    #[error("the upload has too many parts: start a new upload with larger chunks")]
    TooManyParts,
    /// Two send the same upload.
    #[error("another request is writing to this upload: query its current offset")]
    Overtaken,
    /// A person has too many that are in no message.
    #[error("you have {UPLOADS} uploads that are not attached to a message: send or delete some first")]
    TooManyUploads,
    /// What the store has is not what was written.
    #[error("the stored file is damaged")]
    Damaged,
    /// It is no picture, or one that is too large to be looked at.
    #[error("no preview is available for this file")]
    NoPreview,
    /// The store failed, or refuses.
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
