"""A router that a test scripts frame by frame, for situations that a real cluster cannot be made to produce."""

import asyncio
import logging
import ssl
import unittest
from collections.abc import Coroutine
from typing import Any, TypeVar

from google.protobuf.message import Message
from google.rpc.error_details_pb2 import ErrorInfo, RetryInfo
from google.rpc.status_pb2 import Status
from websockets.asyncio.server import ServerConnection, serve
from websockets.typing import Subprotocol

import hansard
from hansard import v1

ROOM = "1" * 32
ME = "a" * 32
OTHER = "b" * 32
# Only a failing test waits this long.
PATIENCE_S = 20

T = TypeVar("T")
M = TypeVar("M", bound=Message)

logging.getLogger("hansard").addHandler(logging.NullHandler())


def status(code: int, reason: str, *, retry: bool = False) -> Status:
    result = Status(code=code, message=f"described {reason.lower()}")
    result.details.add().Pack(ErrorInfo(reason=reason, domain="hansard", metadata={"note": "a note"}))
    if retry:
        result.details.add().Pack(RetryInfo())
    return result


def message(seq: int, text: str = "text") -> v1.Event:
    return v1.Event(room=ROOM, seq=seq, kind="message", sender=OTHER, text=text)


class Peer:
    """The router's end of a session."""

    def __init__(self, socket: ServerConnection) -> None:
        self.socket = socket

    async def receive(self) -> v1.ConnectRequest:
        async with asyncio.timeout(PATIENCE_S):
            while (frame := v1.ConnectRequest.FromString(await self.socket.recv(decode=False))).HasField("ping"):
                await self.send(pong=v1.Pong())
        return frame

    async def send(self, **frame: Any) -> None:
        await self.socket.send(v1.ConnectResponse(**frame).SerializeToString())

    async def call(self, kind: type[M]) -> tuple[int, M]:
        frame, request = await self.receive(), kind()
        assert frame.call.body.Unpack(request), f"expected {kind.__name__}, but got {frame}"
        return frame.call.id, request

    async def reply(self, call_id: int, outcome: Message) -> None:
        reply = v1.Reply(id=call_id)
        if isinstance(outcome, Status):
            reply.status.CopyFrom(outcome)
        else:
            reply.body.Pack(outcome)
        await self.send(reply=reply)

    async def answer(self, kind: type[M], outcome: Message) -> M:
        call_id, request = await self.call(kind)
        await self.reply(call_id, outcome)
        return request

    async def expect_follow(self, after_seq: int) -> None:
        frame = await self.receive()
        assert frame == v1.ConnectRequest(follow=v1.Follow(room=ROOM, after_seq=after_seq)), frame

    async def expect_unfollow(self) -> None:
        frame = await self.receive()
        assert frame.unfollow.room == ROOM, frame


class RouterTest(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self) -> None:
        # The debug mode would log each TLS handshake that a test rejects.
        asyncio.get_running_loop().set_debug(False)
        self.peers: asyncio.Queue[Peer] = asyncio.Queue()
        self.url = f"http://127.0.0.1:{await self.listen()}"

    async def listen(self, tls: ssl.SSLContext | None = None) -> int:
        async def handle(socket: ServerConnection) -> None:
            self.peers.put_nowait(Peer(socket))
            await socket.wait_closed()

        protocols = [Subprotocol("hansard.v1.proto")]
        server = await self.enterAsyncContext(
            serve(handle, "127.0.0.1", 0, subprotocols=protocols, ssl=tls, close_timeout=0.1, max_queue=None)
        )
        return int(next(iter(server.sockets)).getsockname()[1])

    def start(self, job: Coroutine[Any, Any, T]) -> asyncio.Task[T]:
        task = asyncio.create_task(asyncio.wait_for(job, PATIENCE_S))
        self.addCleanup(task.cancel)
        return task

    async def hello(self) -> tuple[Peer, v1.Hello]:
        peer = await asyncio.wait_for(self.peers.get(), PATIENCE_S)
        return peer, (await peer.receive()).hello

    async def accept(self, **welcome: Any) -> Peer:
        peer, _ = await self.hello()
        await peer.send(welcome=v1.Welcome(**{"person": ME, "feature_level": 4, **welcome}))
        return peer

    async def connect(self, client: hansard.Client | None = None, **welcome: Any) -> tuple[hansard.Client, Peer]:
        client = client or hansard.Client(self.url, "token")
        self.addAsyncCleanup(client.close)
        _, peer = await asyncio.gather(client.connect(), self.accept(**welcome))
        return client, peer
