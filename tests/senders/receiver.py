"""An HTTP server on the loopback interface that records deliveries."""

import contextlib
import dataclasses
import http.server
import queue
import threading
from collections.abc import Iterator

from support import TIMEOUT_SECONDS


@dataclasses.dataclass
class Delivery:
    headers: dict[str, str]
    body: bytes


@dataclasses.dataclass
class Receiver:
    port: int
    deliveries: queue.Queue[Delivery]

    @property
    def url(self) -> str:
        return f"http://127.0.0.1:{self.port}/receiver"

    def next(self) -> Delivery:
        return self.deliveries.get(timeout=TIMEOUT_SECONDS)


@contextlib.contextmanager
def running() -> Iterator[Receiver]:
    deliveries: queue.Queue[Delivery] = queue.Queue()

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            deliveries.put(Delivery(dict(self.headers), self.rfile.read(int(self.headers["content-length"]))))
            self.send_response_only(204)
            self.end_headers()

    with http.server.HTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield Receiver(server.server_port, deliveries)
        finally:
            server.shutdown()
