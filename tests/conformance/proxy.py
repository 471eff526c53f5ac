"""A TCP proxy to one router. It can lose, repeat and extend the router's frames, over both WebSocket and gRPC."""

import asyncio
import collections
import contextlib
from collections.abc import Callable, Iterator

# Field numbers of ConnectResponse.
WELCOME, ACK, EVENT, REPLY = 1, 2, 6, 13
# The fields of Welcome that name routers. They are removed, so that a client cannot bypass the proxy.
ROUTER_FIELDS = (3, 7, 8)
# A field number that no message uses.
UNKNOWN_FIELD = 1999
# The frame size that every HTTP/2 peer accepts.
MAX_HTTP2_FRAME_BYTES = 16_384

Rewrite = Callable[[bytes], list[bytes]]


def varint(value: int) -> bytes:
    return bytes([value]) if value < 0x80 else bytes([value & 0x7F | 0x80]) + varint(value >> 7)


def read_varint(data: bytes, at: int) -> tuple[int, int]:
    """Returns the value at an offset, and the offset after it."""
    if data[at] < 0x80:
        return data[at], at + 1
    rest, end = read_varint(data, at + 1)
    return rest << 7 | data[at] & 0x7F, end


def field(number: int, content: bytes) -> bytes:
    """Encodes a length-delimited protobuf field."""
    return varint(number << 3 | 2) + varint(len(content)) + content


def fields(message: bytes) -> Iterator[tuple[int, bytes, bytes]]:
    """Yields the number, content and full encoding of each field. Supports varints and length-delimited fields."""
    at = 0
    while at < len(message):
        tag, start = read_varint(message, at)
        assert tag & 7 in (0, 2), f"unsupported wire type in tag {tag}"
        value, start = read_varint(message, start)
        end = start + value if tag & 7 == 2 else start
        yield tag >> 3, message[start:end], message[at:end]
        at = end


async def relay_websocket(source: asyncio.StreamReader, sink: asyncio.StreamWriter, rewrite: Rewrite) -> None:
    def encode(first_byte: int, payload: bytes) -> bytes:
        size = len(payload)
        length = (
            bytes([size]) if size < 126 else b"\x7e" + size.to_bytes(2) if size < 65536 else b"\x7f" + size.to_bytes(8)
        )
        return bytes([first_byte]) + length + payload

    sink.write(await source.readuntil(b"\r\n\r\n"))
    while True:
        first_byte, size = await source.readexactly(2)
        if size >= 126:
            size = int.from_bytes(await source.readexactly(2 if size == 126 else 8))
        payload = await source.readexactly(size)
        is_binary_message = first_byte == 0x82
        for frame in rewrite(payload) if is_binary_message else [payload]:
            sink.write(encode(first_byte, frame))
        await sink.drain()


async def relay_grpc(source: asyncio.StreamReader, sink: asyncio.StreamWriter, rewrite: Rewrite) -> None:
    """Ignores flow control, which is harmless while the changes are much smaller than the windows."""
    incomplete: dict[bytes, bytes] = collections.defaultdict(bytes)
    while True:
        header = await source.readexactly(9)
        payload, stream = await source.readexactly(int.from_bytes(header[:3])), header[5:]
        is_plain_data = header[3:5] == b"\0\0"
        if not is_plain_data:
            sink.write(header + payload)
            continue
        data, output = incomplete[stream] + payload, b""
        while len(data) >= (end := 5 + int.from_bytes(data[1:5])):
            output += b"".join(b"\0" + len(frame).to_bytes(4) + frame for frame in rewrite(data[5:end]))
            data = data[end:]
        incomplete[stream] = data
        for at in range(0, len(output), MAX_HTTP2_FRAME_BYTES):
            chunk = output[at : at + MAX_HTTP2_FRAME_BYTES]
            sink.write(len(chunk).to_bytes(3) + header[3:] + chunk)
        await sink.drain()


async def relay_unchanged(source: asyncio.StreamReader, sink: asyncio.StreamWriter) -> None:
    while data := await source.read(65536):
        sink.write(data)
        await sink.drain()


class Proxy:
    def __init__(self, router_url: str) -> None:
        self._router_url = router_url
        self._address = router_url.split("/")[2]
        self._connections: set[asyncio.StreamWriter] = set()
        self.url = ""
        self.sessions = 0
        # Drops the responses to sends and calls, and sets `response_lost`.
        self.lose_responses = False
        self.response_lost = asyncio.Event()
        # Delivers each event twice.
        self.repeat_events = False
        # Adds an unknown field to each frame, and a frame of an unknown type after it, as a later release might.
        self.extend_frames = False

    async def start(self) -> None:
        self._server = await asyncio.start_server(self._serve, "127.0.0.1", 0)
        self.url = self._router_url.replace(self._address, f"127.0.0.1:{self._server.sockets[0].getsockname()[1]}")

    def close(self) -> None:
        self._server.close()
        self.disconnect()

    def disconnect(self) -> None:
        for connection in self._connections:
            connection.transport.abort()

    async def _serve(self, from_client: asyncio.StreamReader, to_client: asyncio.StreamWriter) -> None:
        host, port = self._address.split(":")
        from_router, to_router = await asyncio.open_connection(host, int(port))
        self._connections |= {to_client, to_router}
        relay = relay_websocket if self._router_url.startswith("ws") else relay_grpc
        directions = relay_unchanged(from_client, to_router), relay(from_router, to_client, self._rewrite)
        tasks = [asyncio.create_task(direction) for direction in directions]
        with contextlib.suppress(asyncio.CancelledError):
            await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
        for task in tasks:
            task.cancel()
        for connection in to_client, to_router:
            connection.close()
            self._connections.remove(connection)
        for outcome in await asyncio.gather(*tasks, return_exceptions=True):
            if isinstance(outcome, Exception) and not isinstance(outcome, OSError | EOFError):
                raise outcome

    def _rewrite(self, frame: bytes) -> list[bytes]:
        ((kind, content, _),) = fields(frame)
        if kind == WELCOME:
            self.sessions += 1
            content = b"".join(encoded for number, _, encoded in fields(content) if number not in ROUTER_FIELDS)
        if self.lose_responses and kind in (ACK, REPLY):
            self.response_lost.set()
            return []
        if self.extend_frames:
            unknown = field(UNKNOWN_FIELD, b"\xff added later")
            return [field(kind, content + unknown) + unknown, unknown]
        return [field(kind, content)] * (2 if self.repeat_events and kind == EVENT else 1)
