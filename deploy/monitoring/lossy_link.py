"""A proxy between a router and a node that drops one entry of a room's feed. It has the certificates of both.

A network cannot drop part of a stream, so this simulates a bug in the node.
"""

from __future__ import annotations

import asyncio
import contextlib
import pathlib
import ssl
import threading


def tls_context(role: str, side: ssl.Purpose, folder: pathlib.Path) -> ssl.SSLContext:
    context = ssl.create_default_context(side, cafile=folder / "ca.crt")
    # The CA from make-secrets.sh may lack extensions that newer Python versions require.
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    context.load_cert_chain(folder / f"{role}.crt", folder / f"{role}.key")
    context.set_alpn_protocols(["h2"])
    return context


class LossyLink:
    """Forwards connections from `address` to `node` until this process exits."""

    def __init__(self, node: str, folder: pathlib.Path) -> None:
        self.node, self.as_router = node, tls_context("router", ssl.Purpose.SERVER_AUTH, folder)
        # The room id and the text of the entry to drop. Reset to None once the entry is dropped.
        self.to_drop: tuple[bytes, bytes] | None = None
        loop, as_node = asyncio.new_event_loop(), tls_context("node", ssl.Purpose.CLIENT_AUTH, folder)
        server = loop.run_until_complete(asyncio.start_server(self.link, "127.0.0.1", 0, ssl=as_node))
        self.address = f"127.0.0.1:{server.sockets[0].getsockname()[1]}"
        threading.Thread(target=loop.run_forever, daemon=True).start()

    async def link(self, from_router: asyncio.StreamReader, to_router: asyncio.StreamWriter) -> None:
        host, port = self.node.split(":")
        with contextlib.suppress(OSError), contextlib.closing(to_router):
            from_node, to_node = await asyncio.open_connection(
                host, port, ssl=self.as_router, server_hostname="node.hansard.internal"
            )
            await asyncio.gather(self.forward(from_router, to_node, False), self.forward(from_node, to_router, True))

    async def forward(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter, is_lossy: bool) -> None:
        with contextlib.suppress(OSError), contextlib.closing(writer):
            while chunk := await reader.read(1 << 16):
                writer.write(self.drop_entry(chunk) if is_lossy else chunk)
                await writer.drain()

    def drop_entry(self, chunk: bytes) -> bytes:
        """Drops the entry by changing its room id to one without followers. Lengths stay the same, so frames need no
        parsing.
        """
        if not self.to_drop or not all(part in chunk for part in self.to_drop):
            return chunk
        room, self.to_drop = self.to_drop[0], None
        return chunk.replace(room, room[::-1])
