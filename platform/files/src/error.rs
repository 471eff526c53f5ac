//! The errors of the file store.

use hansard_objects::ObjectsError;

use crate::upload::UPLOADS;

/// Why an operation on a file failed.
#[derive(Debug, thiserror::Error)]
pub enum FilesError {
    /// There is none, or not by this key.
    #[error("there is no such file: it was deleted, or never uploaded")]
    Missing,
    /// Parts of it are to come.
    #[error("the upload is not complete: go on with it")]
    Incomplete,
    /// More came than was announced.
    #[error("more bytes came than the upload was announced with")]
    TooLong,
    /// Each part is an object.
    #[error("the upload came in too many pieces: begin another one, and send more at a time")]
    TooManyParts,
    /// Two send the same upload.
    #[error("somebody else goes on with this upload: ask how far it is")]
    Overtaken,
    /// A person has too many that are in no message.
    #[error("you have {UPLOADS} files that are in no message: send or delete some first")]
    TooManyUploads,
    /// What the store has is not what was written.
    #[error("the file is damaged in its store")]
    Damaged,
    /// It is no picture, or one that is too large to be looked at.
    #[error("there is no preview of this file")]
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
