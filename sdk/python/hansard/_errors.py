"""The SDK's exceptions, and their derivation from the server's statuses."""

from collections.abc import Mapping
from dataclasses import dataclass, field

from google.rpc import code_pb2
from google.rpc.error_details_pb2 import ErrorInfo, RetryInfo
from google.rpc.status_pb2 import Status

# After these codes, the request may or may not have taken effect. See docs/integrate/errors.md.
UNKNOWN_OUTCOME_CODES = frozenset(
    {
        code_pb2.ABORTED,
        code_pb2.CANCELLED,
        code_pb2.DEADLINE_EXCEEDED,
        code_pb2.INTERNAL,
        code_pb2.UNAVAILABLE,
        code_pb2.UNKNOWN,
    }
)
# Shards do not store these refusals, so they say nothing about an earlier attempt. See docs/integrate/errors.md.
UNSTORED_REASONS = frozenset({"HISTORY_UNAVAILABLE", "LEVEL_TOO_LOW", "NOT_FOUNDED", "ROOM_CLOSED", "TOO_MANY_TODAY"})


class HansardError(Exception):
    """The base class of the SDK's errors.

    Attributes:
        reason: A stable constant such as `ROOM_UNKNOWN`. Empty if the server gave none.
        code: The gRPC status code, or 0 if the error did not come from the server.
        metadata: Details under keys such as `field`, `limit` and `note`.
        request_id: The id of the failed request, if it has one.
    """

    def __init__(
        self,
        message: str,
        *,
        reason: str = "",
        code: int = 0,
        metadata: Mapping[str, str] | None = None,
        request_id: str | None = None,
    ) -> None:
        super().__init__(message)
        self.reason = reason
        self.code = code
        self.metadata = dict(metadata or {})
        self.request_id = request_id

    def __str__(self) -> str:
        return f"{self.reason}: {super().__str__()}" if self.reason else super().__str__()


class RefusedError(HansardError):
    """The server refused the request, which had no effect, or it ended a follow."""


class UnknownOutcomeError(HansardError):
    """The request may or may not have taken effect. Repeat it with `request_id` to find out."""


class UnauthenticatedError(HansardError):
    """The token was rejected, and the client has ended."""


class UnreachableError(HansardError):
    """`connect` could not open a session in time."""


class InvalidError(HansardError, ValueError):
    """An argument or setting is invalid. Nothing was sent."""


class ClosedError(HansardError):
    """The client is not connected yet, or has been closed."""


@dataclass(frozen=True)
class Failure:
    """A status from the server, or the loss of a session."""

    message: str
    code: int = code_pb2.UNAVAILABLE
    reason: str = ""
    metadata: Mapping[str, str] = field(default_factory=dict)
    retry_after: float | None = None

    @staticmethod
    def from_status(status: Status) -> "Failure":
        info, retry, retry_after = ErrorInfo(), RetryInfo(), None
        for detail in status.details:
            if not detail.Unpack(info) and detail.Unpack(retry):
                retry_after = retry.retry_delay.ToNanoseconds() / 1e9
        return Failure(status.message, status.code, info.reason, dict(info.metadata), retry_after)

    @property
    def is_unknown(self) -> bool:
        return self.code in UNKNOWN_OUTCOME_CODES

    @property
    def is_unauthenticated(self) -> bool:
        return self.code == code_pb2.UNAUTHENTICATED

    @property
    def is_final(self) -> bool:
        """Whether a retry would fail too. The router ends a session whose token it rejects, which renews the token."""
        return not (self.is_unknown or self.is_unauthenticated or self.retry_after is not None)

    def error(self, kind: type[HansardError], request_id: str | None = None) -> HansardError:
        return kind(self.message, reason=self.reason, code=self.code, metadata=self.metadata, request_id=request_id)
