"""One WebSocket session. It matches replies to calls and routes entries, but never retries anything."""

import asyncio
import contextlib
import dataclasses
import itertools
import logging
from collections.abc import Callable

from google.protobuf.any_pb2 import Any
from google.protobuf.message import DecodeError
from websockets.asyncio.client import ClientConnection, connect
from websockets.exceptions import WebSocketException
from websockets.typing import Subprotocol

from hansard import v1
from hansard._errors import Failure
from hansard._generated.version import __version__
from hansard._settings import Settings
from hansard._subscriptions import Subscriptions

AGENT = f"hansard-python/{__version__}"
SUBPROTOCOL = Subprotocol("hansard.v1.proto")
# Above the size of the largest server frame. See docs/integrate/limits.md.
MAX_SERVER_FRAME_BYTES = 8 << 20
# The time to get a token, connect and be welcomed. A router may queue `hello` for 5 s.
OPEN_TIMEOUT_S = 10.0
CLOSE_TIMEOUT_S = 1.0
# The client pings after each silent interval, and abandons the session after several in a row.
HEARTBEAT_INTERVAL_S = 3.0
MAX_SILENT_INTERVALS = 4
# The number of frames that are read before other tasks get a turn, so that readers can empty their buffers.
FRAMES_PER_TURN = 64
# Queued frames. Following each of a session's 4,096 rooms again needs fewer, so only a stalled socket reaches this.
MAX_QUEUED_FRAMES = 16_384

TRANSPORT_ERRORS = (OSError, WebSocketException, DecodeError)

# At the debug level, the library would log frames, which contain the token and users' text.
transport_log = logging.getLogger("hansard.websocket")
transport_log.setLevel(logging.INFO)


class Session:
    def __init__(self, socket: ClientConnection, welcome: v1.Welcome) -> None:
        self.welcome = welcome
        self.subscriptions = Subscriptions(self._send)
        self._socket = socket
        self._outgoing: asyncio.Queue[bytes] = asyncio.Queue()
        self._call_ids = itertools.count(1)
        self._calls: dict[int, asyncio.Future[v1.Reply | Failure]] = {}
        self._silent_intervals = 0
        self._ended: asyncio.Future[Failure] = asyncio.get_running_loop().create_future()

    @staticmethod
    async def open(url: str, settings: Settings) -> "Session | Failure":
        try:
            async with asyncio.timeout(OPEN_TIMEOUT_S):
                try:
                    hello = v1.Hello(token=await settings.token(), agent=AGENT)
                except Exception as error:  # noqa: BLE001 - a provider may fail in any way, and is asked again
                    # The repr of an exception can contain the token, such as the bytes that could not be decoded.
                    return Failure(f"the token provider failed: {type(error).__name__}: {error}")
                socket = await connect(
                    url,
                    ssl=settings.tls(url),
                    subprotocols=[SUBPROTOCOL],
                    compression=None,
                    open_timeout=None,
                    # The library's keepalive waits for a full write buffer, so it can miss a dead router.
                    ping_interval=None,
                    max_size=MAX_SERVER_FRAME_BYTES,
                    logger=transport_log,
                )
                try:
                    response = await greet(socket, hello)
                except BaseException:
                    socket.transport.abort()
                    raise
        except TimeoutError:
            return Failure(f"no session after {OPEN_TIMEOUT_S:g} s")
        except (*TRANSPORT_ERRORS, UnicodeError) as error:
            return Failure(str(error) or repr(error))
        if isinstance(response, Failure):
            socket.transport.abort()
            return response
        return Session(socket, response)

    @property
    def is_open(self) -> bool:
        return not self._ended.done()

    async def run(self, on_own_change: Callable[[v1.ConnectResponse], None]) -> Failure:
        """Exchanges frames until the session ends, and returns the cause."""
        try:
            async with asyncio.TaskGroup() as group:
                tasks = [group.create_task(job) for job in (self._read(on_own_change), self._write(), self._watch())]
                failure = await asyncio.shield(self._ended)
                for task in tasks:
                    task.cancel()
            return failure
        finally:
            is_closing = self.is_open
            self._end(Failure("the client was closed"))
            try:
                if is_closing:
                    with contextlib.suppress(TimeoutError):
                        await asyncio.wait_for(self._socket.close(), CLOSE_TIMEOUT_S)
            finally:
                self.abort()

    def abort(self) -> None:
        self._socket.transport.abort()

    async def call(self, method: str, body: Any) -> v1.Reply | Failure:
        """Makes one attempt of a call. The session must be open."""
        call_id = next(self._call_ids)
        self._calls[call_id] = asyncio.get_running_loop().create_future()
        try:
            self._send(v1.ConnectRequest(call=v1.Call(id=call_id, method=method, body=body)))
            return await self._calls[call_id]
        finally:
            del self._calls[call_id]

    def _send(self, frame: v1.ConnectRequest) -> None:
        if self._outgoing.qsize() < MAX_QUEUED_FRAMES:
            self._outgoing.put_nowait(frame.SerializeToString())
        else:
            # Deferred, because the caller may be updating the subscriptions.
            asyncio.get_running_loop().call_soon(self._end, Failure("the router has stopped reading"))

    def _end(self, failure: Failure) -> None:
        if self.is_open:
            self._ended.set_result(failure)
            self.subscriptions.on_session_end()
            for call_id in self._calls:
                self._resolve(call_id, Failure(f"the session ended: {failure.message}"))

    def _resolve(self, call_id: int, outcome: v1.Reply | Failure) -> None:
        if (reply := self._calls.get(call_id)) and not reply.done():
            reply.set_result(outcome)

    async def _write(self) -> None:
        # The reader reports a closed socket, because the router's last frame may give the reason.
        with contextlib.suppress(*TRANSPORT_ERRORS):
            while True:
                await self._socket.send(await self._outgoing.get())

    async def _watch(self) -> None:
        # Intervals are counted instead of time, so that a blocked event loop does not end a healthy session.
        while self._silent_intervals <= MAX_SILENT_INTERVALS:
            if self._silent_intervals > 1:
                self._send(v1.ConnectRequest(ping=v1.Ping()))
            await asyncio.sleep(HEARTBEAT_INTERVAL_S)
            self._silent_intervals += 1
        self._end(Failure("the router does not respond"))

    async def _read(self, on_own_change: Callable[[v1.ConnectResponse], None]) -> None:
        try:
            while self.is_open:
                for _ in range(FRAMES_PER_TURN):
                    data = await self._socket.recv(decode=False)
                    self._silent_intervals = 0
                    self._dispatch(v1.ConnectResponse.FromString(data), len(data), on_own_change)
                await asyncio.sleep(0)
        except TRANSPORT_ERRORS as error:
            self._end(Failure(f"the connection was lost ({error})"))

    def _dispatch(
        self, frame: v1.ConnectResponse, size: int, on_own_change: Callable[[v1.ConnectResponse], None]
    ) -> None:
        match frame.WhichOneof("frame"):
            case "event":
                self.subscriptions.on_entry(frame.event, size)
            case "gap":
                self.subscriptions.on_entry(frame.gap, size)
            case "reply" if frame.reply.HasField("body"):
                self._resolve(frame.reply.id, frame.reply)
            case "reply" if frame.reply.HasField("status"):
                self._resolve(frame.reply.id, Failure.from_status(frame.reply.status))
            case "unfollowed" if frame.unfollowed.HasField("status"):
                self.subscriptions.on_failure(frame.unfollowed.room, Failure.from_status(frame.unfollowed.status))
            case "unfollowed":
                self.subscriptions.on_stopped(frame.unfollowed.room)
            case "refusal":
                room, failure = frame.refusal.room, Failure.from_status(frame.refusal.status)
                if failure.retry_after is not None and self.subscriptions.is_stopping(room):
                    # The refused frame may be the `follow` or the `unfollow`, so the router's state is unknown.
                    self._end(failure)
                else:
                    self.subscriptions.on_failure(room, failure)
            case "reconnect":
                self._end(reconnect_cause(frame.reconnect))
            case "own_change" | "read_mark":
                on_own_change(frame)


async def greet(socket: ClientConnection, hello: v1.Hello) -> v1.Welcome | Failure:
    await socket.send(v1.ConnectRequest(hello=hello).SerializeToString())
    while True:
        frame = v1.ConnectResponse.FromString(await socket.recv(decode=False))
        if frame.HasField("welcome"):
            return frame.welcome
        if frame.HasField("reconnect"):
            return reconnect_cause(frame.reconnect)


def reconnect_cause(frame: v1.Reconnect) -> Failure:
    failure = Failure.from_status(frame.status) if frame.HasField("status") else Failure("the router ended the session")
    after = frame.after.ToNanoseconds() / 1e9
    return dataclasses.replace(failure, retry_after=after) if after > 0 else failure
