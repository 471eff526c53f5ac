//! The router's spans for proposals, and the marking of failed requests.
//!
//! A span gets only parsed ids and constant reasons. Any other field of a request, and the message of a status, can
//! contain a user's text. A span gets no room id either, because a DM's id can be computed from its users' ids.

use hansard_domain::RequestId;
use hansard_proto::rpc::Status;
use hansard_proto::{fields, status};
use hansard_runtime::telemetry;
use tracing::Span;
use tracing::field::Empty;

/// Creates the span of a proposal, which lasts over all of its attempts.
#[inline]
pub fn proposal(request: Option<&RequestId>) -> Span {
    tracing::debug_span!("propose", request_id = request.map(display), paused_ms = Empty)
}

/// Records a proposal that the router itself refuses, with its request id if that is valid.
pub fn refused(request_id: &str, refusal: &Status) {
    if telemetry::is_tracing() {
        fail(&proposal(fields::request(request_id).ok().as_ref()), refusal);
    }
}

/// Marks a span as failed.
pub fn fail(span: &Span, error: &Status) {
    if !span.is_disabled() {
        telemetry::fail(span, &reason(error));
    }
}

/// Returns the status's reason, or its code if it has none.
pub(crate) fn reason(error: &Status) -> String {
    status::reason_of(error).unwrap_or_else(|| format!("{:?}", status::code_of(error)))
}
