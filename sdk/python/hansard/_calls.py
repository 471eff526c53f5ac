"""Calls a unary method, and retries it with the same request id until its outcome is known."""

import asyncio
import itertools
import secrets
from collections.abc import Callable, Mapping
from typing import TypeVar

from google.protobuf.any_pb2 import Any
from google.protobuf.message import DecodeError, Message

from hansard import v1
from hansard._backoff import Backoff
from hansard._connection import Connection
from hansard._errors import UNSTORED_REASONS, Failure, HansardError, InvalidError, RefusedError, UnknownOutcomeError

# The limits of a router. See docs/integrate/limits.md.
MAX_CALLS_IN_FLIGHT = 64
MAX_CLIENT_FRAME_BYTES = 64 << 10

Response = TypeVar("Response", bound=Message)
ProvisionalHandler = Callable[[str, str | None], object]


class Caller:
    def __init__(self, connection: Connection, on_provisional: ProvisionalHandler | None) -> None:
        self._on_provisional = on_provisional
        self._connection = connection
        self._slots = asyncio.Semaphore(MAX_CALLS_IN_FLIGHT)
        self._id_prefix = secrets.token_hex(10)
        self._id_counter = itertools.count()

    def new_request_id(self) -> str:
        # Nodes store ascending ids more cheaply than random ones.
        return f"{self._id_prefix}{next(self._id_counter):012x}"

    async def call(
        self, method: str, request_type: type[Message], response_type: type[Response], fields: Mapping[str, object]
    ) -> Response:
        if "request_id" in fields:
            request_id = self.new_request_id() if fields["request_id"] is None else str(fields["request_id"])
            fields = {**fields, "request_id": request_id}
        return await self.invoke(method, build(request_type, fields), response_type)

    async def invoke(self, method: str, request: Message, response_type: type[Response]) -> Response:
        request_id = getattr(request, "request_id", None)
        reply = await self._settle(method, encode(method, request), request_id)
        if reply.provisional and self._on_provisional:
            # The event loop reports an error in the handler, which must not make a committed call fail.
            asyncio.get_running_loop().call_soon(self._on_provisional, method, request_id)
            await asyncio.sleep(0)
        try:
            return response_type.FromString(reply.body.value)
        except DecodeError as error:
            raise unknown_outcome(Failure(f"the response is malformed: {error}"), request_id) from None

    async def _settle(self, method: str, body: Any, request_id: str | None) -> v1.Reply:
        connection, backoff = self._connection, Backoff()
        failure: Failure | None = None
        may_have_committed = False
        try:
            async with asyncio.timeout(connection.settings.timeout):
                while True:
                    # A slot is not held between attempts, so that an unavailable room does not block the others.
                    async with self._slots:
                        session = await connection.session()
                        outcome = await session.call(method, body)
                    if not isinstance(outcome, Failure):
                        return outcome
                    failure = outcome
                    if failure.is_final:
                        break
                    may_have_committed |= failure.is_unknown
                    await connection.pause(backoff.delay(failure.retry_after))
        except TimeoutError:
            cause = connection.last_failure or f"no response within {connection.settings.timeout:g} s"
            raise unknown_outcome(failure or Failure(cause), request_id) from None
        except HansardError as ended:
            if may_have_committed and request_id:
                raise unknown_outcome(Failure(str(ended)), request_id) from ended
            ended.request_id = request_id
            raise
        if may_have_committed and request_id and failure.reason in UNSTORED_REASONS:
            raise unknown_outcome(failure, request_id)
        raise failure.error(RefusedError, request_id)


def build(request_type: type[Message], fields: Mapping[str, object]) -> Message:
    request = request_type()
    for name, value in fields.items():
        if value is None:
            continue
        try:
            # protobuf would turn a string into a list of its characters.
            if isinstance(value, str) and request_type.DESCRIPTOR.fields_by_name[name].is_repeated:
                raise TypeError("expected a list, not a string")
            request.MergeFrom(request_type(**{name: value}))
        except UnicodeError:
            raise InvalidError(f"`{name}` is not valid Unicode: remove the lone surrogate or invalid bytes") from None
        except (TypeError, ValueError, OverflowError) as error:
            raise InvalidError(f"`{name}` has the wrong type or is out of range: {error}") from None
    return request


def encode(method: str, request: Message) -> Any:
    body = Any()
    body.Pack(request)
    # The largest call id gives the largest frame.
    size = v1.ConnectRequest(call=v1.Call(id=2**64 - 1, method=method, body=body)).ByteSize()
    if size > MAX_CLIENT_FRAME_BYTES:
        raise InvalidError(f"the request has {size} bytes, but a session allows {MAX_CLIENT_FRAME_BYTES}: shorten it")
    return body


def unknown_outcome(failure: Failure, request_id: str | None) -> HansardError:
    advice = f"repeat the request with request_id={request_id!r}" if request_id else "try again"
    return UnknownOutcomeError(
        f"the outcome is unknown ({failure.message}): {advice}",
        reason=failure.reason,
        code=failure.code if failure.reason else 0,
        metadata=failure.metadata,
        request_id=request_id,
    )
