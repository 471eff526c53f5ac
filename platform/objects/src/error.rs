//! The errors of the object store.

#[derive(Debug, thiserror::Error)]
pub enum ObjectsError {
    /// The location is invalid, or the store there is unusable.
    #[error("{0}")]
    Location(String),
    /// The credentials for a bucket are missing or unreadable.
    #[error("{0}")]
    Credentials(String),
    #[error("invalid object name {0:?}")]
    Name(String),
    #[error("object {0} does not exist")]
    Missing(String),
    #[error("object {0} already exists")]
    Exists(String),
    /// The store refused the request, and a retry would not help.
    #[error("{location} refused the request for {name}: {why}")]
    Refused {
        location: String,
        /// The object's name.
        name: String,
        why: String,
    },
    /// The request failed, but a retry may succeed.
    #[error("the request to {location} for {name} failed: {why}")]
    Failed {
        location: String,
        /// The object's name.
        name: String,
        why: String,
        timed_out: bool,
    },
}

impl ObjectsError {
    pub(crate) fn from_store_error(location: &str, name: &str, error: object_store::Error) -> Self {
        use object_store::Error::{AlreadyExists, NotFound, PermissionDenied, Precondition, Unauthenticated};
        let (location, name, why) = (location.to_owned(), name.to_owned(), format_chain(&error));
        let timed_out = is_timeout(&error);
        match error {
            NotFound { .. } => Self::Missing(name),
            AlreadyExists { .. } | Precondition { .. } => Self::Exists(name),
            PermissionDenied { .. } | Unauthenticated { .. } => Self::Refused { location, name, why },
            _ if why.contains("x-amz-checksum") => {
                let why =
                    format!("{why}; if the store does not support these checksums, add &checksums=false to its URL");
                Self::Refused { location, name, why }
            }
            _ if why.contains("Unable to rename file")
                && (why.contains("not permitted") || why.contains("not supported")) =>
            {
                let why =
                    format!("{why}; the file system must support hard links, so use NFS instead of SMB, or a bucket");
                Self::Refused { location, name, why }
            }
            // A write-once file system refuses deletions in this way.
            _ if why.contains("Unable to delete file") && (why.contains("not permitted") || why.contains("denied")) => {
                Self::Refused { location, name, why }
            }
            _ => Self::Failed { location, name, why, timed_out },
        }
    }
}

fn is_timeout(error: &(dyn std::error::Error + 'static)) -> bool {
    let mut causes = std::iter::successors(Some(error), |error| error.source());
    causes.any(|cause| {
        let io = cause.downcast_ref::<std::io::Error>();
        io.is_some_and(|error| error.kind() == std::io::ErrorKind::TimedOut)
    })
}

/// Formats the error with its chain of causes, since the innermost cause is the most informative.
fn format_chain(error: &dyn std::error::Error) -> String {
    let mut text = error.to_string();
    let mut source = error.source();
    while let Some(cause) = source {
        let cause_text = cause.to_string();
        if !text.contains(&cause_text) {
            text = format!("{text}: {cause_text}");
        }
        source = cause.source();
    }
    text
}
