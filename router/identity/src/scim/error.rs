//! Error responses: RFC 7644, 3.12.

use hansard_domain::Refusal;
use hansard_proto::rpc::Status;
use hansard_proto::status;
use serde_json::{Value, json};
use tonic::Code;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Refused {
    /// The HTTP status.
    pub status: u16,
    /// The `scimType`, if there is one.
    pub kind: Option<&'static str>,
    pub detail: String,
}

impl Refused {
    pub(super) fn bad(kind: &'static str, detail: impl Into<String>) -> Self {
        Self { status: 400, kind: Some(kind), detail: detail.into() }
    }

    pub(super) fn not_found(what: &str) -> Self {
        Self { status: 404, kind: None, detail: format!("no {what}") }
    }

    pub(super) fn taken(what: &str) -> Self {
        let detail = format!("{what} is already in use");
        Self { status: 409, kind: Some("uniqueness"), detail }
    }

    pub(super) fn body(&self) -> Value {
        let schema = "urn:ietf:params:scim:api:messages:2.0:Error";
        let mut body = json!({"schemas": [schema], "status": self.status.to_string(), "detail": self.detail});
        if let Some(kind) = self.kind {
            body["scimType"] = kind.into();
        }
        body
    }
}

impl From<Status> for Refused {
    fn from(refused: Status) -> Self {
        let is = |refusal: Refusal| status::has_reason(&refused, refusal.reason());
        let (status, kind) = match status::code_of(&refused) {
            Code::AlreadyExists => (409, Some("uniqueness")),
            Code::NotFound => (404, None),
            Code::FailedPrecondition if is(Refusal::RevisionStale) => (412, None),
            Code::InvalidArgument | Code::FailedPrecondition | Code::OutOfRange => (400, Some("invalidValue")),
            Code::Unauthenticated => (401, None),
            Code::PermissionDenied => (403, None),
            Code::ResourceExhausted => (429, None),
            Code::Unavailable | Code::DeadlineExceeded | Code::Aborted => (503, None),
            _ => (500, None),
        };
        Self { status, kind, detail: refused.message }
    }
}
