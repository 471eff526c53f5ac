"""Describes the error responses, which `router/base/src/http_util/response.rs` builds."""

from protos import Json
from schemas import reference

UNKNOWN = "The outcome is unknown: resend the request with the same request id."
# The name and description of each response, by HTTP status.
ERRORS = {
    "400": ("BadRequest", "`INVALID_ARGUMENT`, `FAILED_PRECONDITION` or `OUT_OF_RANGE`: the request was refused."),
    "401": ("Unauthenticated", "`UNAUTHENTICATED`: the token is missing, invalid, expired or revoked."),
    "403": ("PermissionDenied", "`PERMISSION_DENIED`: the token lacks the scope, or the user lacks the permission."),
    "404": ("NotFound", "`NOT_FOUND`: the object does not exist, or the user has no access to it."),
    "409": ("Conflict", f"`ALREADY_EXISTS`: the request was refused. `ABORTED`: {UNKNOWN}"),
    "413": ("TooLarge", "`INVALID_ARGUMENT`: the request or the file exceeds its size limit."),
    "429": ("ResourceExhausted", "`RESOURCE_EXHAUSTED`: the request had no effect. Try again later."),
    "500": ("Internal", f"`DATA_LOSS`: stored data is damaged. `INTERNAL`: {UNKNOWN}"),
    "501": ("Unimplemented", "`UNIMPLEMENTED`: this router or a node does not support the request."),
    "503": ("Unavailable", f"`UNAVAILABLE`: {UNKNOWN}"),
    "504": ("DeadlineExceeded", f"`DEADLINE_EXCEEDED`: {UNKNOWN}"),
}
# The error responses of an operation.
RESPONSES = {status: reference("responses", name) for status, (name, _) in ERRORS.items()}


def components(status_schema: Json) -> Json:
    """Returns the responses that `RESPONSES` refers to."""
    retry_after = {
        "description": "The seconds to wait before a retry. Present if the status has a `RetryInfo`.",
        "schema": {"type": "integer", "minimum": 0},
    }
    challenge = {"www-authenticate": {"required": True, "schema": {"type": "string", "const": "Bearer"}}}
    return {
        name: {
            "description": description,
            "headers": {"retry-after": retry_after} | (challenge if status == "401" else {}),
            "content": {"application/json": {"schema": status_schema}},
        }
        for status, (name, description) in ERRORS.items()
    }
