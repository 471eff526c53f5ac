//! Conversions between wire types and the types of `hansard-domain`.
//!
//! Clients see ids as text and times as timestamps. Inside the cluster, ids are bytes and times are microseconds. Input
//! from the wire is validated here. A [`ConvertError`] names the invalid field, and becomes an `INVALID_ARGUMENT`.

pub mod audit;
mod audit_event;
mod cluster;
mod entry;
mod gap;
mod hook;
mod id;
pub mod import_request;
pub mod layout;
pub mod office;
mod outcome;
pub mod people;
mod propose;
mod role;
pub mod shards;
mod time;

pub use entry::{event, event_from_wire};
pub use hook::{hook, hook_failure, hook_secret, new_hook};
pub use id::{WireId, bytes, id_of_bytes, id_of_text, optional_id_of_bytes, person_text, text};
pub use outcome::proposed;
pub use propose::{ENCODED_ACTIONS, action_of, propose, propose_encoded, to_legacy_form};
pub use role::{role_of, role_of_number, visibility_of, visibility_of_number};
pub use time::{SECONDS, clamped_timestamp, duration, micros, optional_timestamp, timestamp, timestamp_s};

use tonic::Code;

use crate::{reason, rpc::Status, status};

/// A field of a message has an invalid value.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{field}: {problem}")]
pub struct ConvertError {
    /// The field's name, as in the `.proto` file.
    pub field: &'static str,
    pub problem: String,
}

impl ConvertError {
    pub fn new(field: &'static str, problem: impl Into<String>) -> Self {
        Self { field, problem: problem.into() }
    }
}

impl From<ConvertError> for Status {
    fn from(error: ConvertError) -> Self {
        let metadata = [("field", error.field.to_owned())];
        status::with_metadata(Code::InvalidArgument, reason::INVALID_ARGUMENT, error.to_string(), metadata)
    }
}

impl From<ConvertError> for tonic::Status {
    fn from(error: ConvertError) -> Self {
        Status::from(error).into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_name_the_field() {
        let status = Status::from(ConvertError::new("room", "not an id"));
        let info = status::info_of(&status).unwrap();
        assert_eq!((status.code, info.reason.as_str()), (3, "INVALID_ARGUMENT"));
        assert_eq!(info.metadata["field"], "room");
        assert_eq!(status.message, "room: not an id");
    }
}
