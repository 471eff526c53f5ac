"""Stands between a test's router and its node, with the certificates of both, and has an entry of a room's feed get lost.

No network does that to a stream. It is what a router would see of a node with a bug.
"""

from __future__ import annotations

import asyncio
import contextlib
import pathlib
import ssl
import threading


def speaking_as(role: str, side: ssl.Purpose, folder: pathlib.Path) -> ssl.SSLContext:
    context = ssl.create_default_context(side, cafile=folder / "ca.crt")
    # The authority of make-secrets.sh need not have all the extensions that newer Pythons ask for.
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    context.load_cert_chain(folder / f"{role}.crt", folder / f"{role}.key")
    context.set_alpn_protocols(["h2"])
    return context


class LossyLink:
    """Passes on to `node` what comes to `address`, as long as this process runs."""

    def __init__(self, node: str, folder: pathlib.Path) -> None:
        self.node, self.as_router = node, speaking_as("router", ssl.Purpose.SERVER_AUTH, folder)
        # The id of a room, and the text of the entry that is to be lost; None again once it is.
        self.to_lose: tuple[bytes, bytes] | None = None
        loop, as_node = asyncio.new_event_loop(), speaking_as("node", ssl.Purpose.CLIENT_AUTH, folder)
        server = loop.run_until_complete(asyncio.start_server(self.link, "127.0.0.1", 0, ssl=as_node))
        self.address = f"127.0.0.1:{server.sockets[0].getsockname()[1]}"
        threading.Thread(target=loop.run_forever, daemon=True).start()

    async def link(self, from_router: asyncio.StreamReader, to_router: asyncio.StreamWriter) -> None:
        host, port = self.node.split(":")
        with contextlib.suppress(OSError), contextlib.closing(to_router):
            from_node, to_node = await asyncio.open_connection(
                host, port, ssl=self.as_router, server_hostname="node.hansard.internal"
            )
            await asyncio.gather(self.pass_on(from_router, to_node, False), self.pass_on(from_node, to_router, True))

    async def pass_on(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter, is_lossy: bool) -> None:
        with contextlib.suppress(OSError), contextlib.closing(writer):
            while came := await reader.read(1 << 16):
                writer.write(self.lose(came) if is_lossy else came)
                await writer.drain()

    def lose(self, came: bytes) -> bytes:
        """The feed with that entry names a room that nobody follows. So all lengths stay, and no frame has to be parsed."""
        if not self.to_lose or not all(part in came for part in self.to_lose):
            return came
        room, self.to_lose = self.to_lose[0], None
        return came.replace(room, room[::-1])
