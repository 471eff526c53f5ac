//! The errors of the object store.

/// Why an operation on an object store failed.
#[derive(Debug, thiserror::Error)]
pub enum ObjectsError {
    /// The place can't be used.
    #[error("{0}")]
    Location(String),
    /// A bucket can't be opened without them.
    #[error("{0}")]
    Credentials(String),
    /// No name for an object.
    #[error("invalid object name {0:?}")]
    Name(String),
    /// There is no such object.
    #[error("object {0} does not exist")]
    Missing(String),
    /// There is one already.
    #[error("object {0} already exists")]
    Exists(String),
    /// The store refuses, and will again.
    #[error("{place} refused the request for {name}: {why}")]
    Refused {
        /// The store.
        place: String,
        /// The object.
        name: String,
        /// In its words.
        why: String,
    },
    /// It may work later.
    #[error("the request to {place} for {name} failed: {why}")]
    Failed {
        /// The store.
        place: String,
        /// The object.
        name: String,
        /// What is known.
        why: String,
        /// It did not say anything for long.
        silent: bool,
    },
}

impl ObjectsError {
    pub(crate) fn of(place: &str, name: &str, error: object_store::Error) -> Self {
        use object_store::Error::{AlreadyExists, NotFound, PermissionDenied, Precondition, Unauthenticated};
        let (place, name, why) = (place.to_owned(), name.to_owned(), lowest(&error));
        let silent = is_silence(&error);
        match error {
            NotFound { .. } => Self::Missing(name),
            AlreadyExists { .. } | Precondition { .. } => Self::Exists(name),
            PermissionDenied { .. } | Unauthenticated { .. } => Self::Refused { place, name, why },
            _ if why.contains("x-amz-checksum") => {
                let why =
                    format!("{why}; if the store does not support these checksums, add &checksums=false to its URL");
                Self::Refused { place, name, why }
            }
            _ => Self::Failed { place, name, why, silent },
        }
    }
}

/// Whether it comes from a connection on which nothing moved.
fn is_silence(error: &(dyn std::error::Error + 'static)) -> bool {
    let mut causes = std::iter::successors(Some(error), |error| error.source());
    causes.any(|cause| {
        let io = cause.downcast_ref::<std::io::Error>();
        io.is_some_and(|error| error.kind() == std::io::ErrorKind::TimedOut)
    })
}

/// The error and all that it comes from: the last one says most.
fn lowest(error: &dyn std::error::Error) -> String {
    let mut text = error.to_string();
    let mut below = error.source();
    while let Some(cause) = below {
        let cause_text = cause.to_string();
        if !text.contains(&cause_text) {
            text = format!("{text}: {cause_text}");
        }
        below = cause.source();
    }
    text
}
