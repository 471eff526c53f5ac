"""The rooms that one session follows, and the buffers of their readers.

The router keeps one follow per room and session. It serves all readers of that room, and restarts at the lowest cursor
whenever a reader is added or removed. A reader whose buffer is full is removed, so it never delays the session. It
subscribes again when it has read its buffer.
"""

import asyncio
from collections import Counter, deque
from collections.abc import Callable

from hansard import v1
from hansard._errors import Failure

# The encoded size of the unread entries of one reader.
MAX_BUFFER_BYTES = 1 << 20
# The approximate memory of a decoded entry, in addition to its encoded size.
ENTRY_OVERHEAD_BYTES = 512

Entry = v1.Event | v1.Gap


def last_seq(entry: Entry) -> int:
    return entry.seq if isinstance(entry, v1.Event) else entry.to_seq


class Subscription:
    """Consecutive entries of a room, for one reader."""

    def __init__(self, room: str, after_seq: int) -> None:
        self.room = room
        self.cursor = after_seq
        self.has_ended = False
        self.failure: Failure | None = None
        self._buffer: deque[tuple[Entry, int]] = deque()
        self._bytes = 0
        self._changed = asyncio.Event()

    async def next(self) -> Entry | None:
        """Returns the next entry, or `None` after the last one."""
        while not self._buffer and not self.has_ended:
            self._changed.clear()
            await self._changed.wait()
        if not self._buffer:
            return None
        entry, size = self._buffer.popleft()
        self._bytes -= size
        return entry

    def offer(self, entry: Entry, size: int) -> None:
        first, last = entry.seq if isinstance(entry, v1.Event) else entry.from_seq, last_seq(entry)
        if last <= self.cursor:
            return
        if first > self.cursor + 1:
            self.end(Failure(f"the router skipped seqs {self.cursor + 1} to {first - 1} of room {self.room}"))
        elif self._bytes >= MAX_BUFFER_BYTES:
            self.end(None)
        else:
            # Each reader gets its own copy, because messages are mutable.
            own = type(entry).FromString(entry.SerializeToString())
            if isinstance(own, v1.Gap):
                own.from_seq = self.cursor + 1
            self._buffer.append((own, size + ENTRY_OVERHEAD_BYTES))
            self._bytes += size + ENTRY_OVERHEAD_BYTES
            self.cursor = last
            self._changed.set()

    def end(self, failure: Failure | None) -> None:
        self.has_ended, self.failure = True, failure
        self._changed.set()


class Subscriptions:
    def __init__(self, send: Callable[[v1.ConnectRequest], None]) -> None:
        self._send = send
        self._readers: dict[str, list[Subscription]] = {}
        # Unconfirmed `unfollow` frames by room. Until their confirmation, frames belong to an earlier follow.
        self._stopping: Counter[str] = Counter()

    def add(self, room: str, after_seq: int) -> Subscription:
        subscription = Subscription(room, after_seq)
        self._restart(room, [*self._readers.get(room, []), subscription])
        return subscription

    def remove(self, subscription: Subscription) -> None:
        if not subscription.has_ended:
            subscription.end(None)
            self._drop_ended(subscription.room)

    def is_stopping(self, room: str) -> bool:
        return room in self._stopping

    def on_entry(self, entry: Entry, size: int) -> None:
        if not self.is_stopping(entry.room):
            for subscription in self._readers.get(entry.room, []):
                subscription.offer(entry, size)
            self._drop_ended(entry.room)

    def on_stopped(self, room: str) -> None:
        """Handles the confirmation of an `unfollow` frame."""
        self._stopping[room] -= 1
        if self._stopping[room] <= 0:
            del self._stopping[room]

    def on_failure(self, room: str, failure: Failure) -> None:
        """Handles a follow that the router has refused or ended."""
        if not self.is_stopping(room):
            for subscription in self._readers.pop(room, []):
                subscription.end(failure)

    def on_session_end(self) -> None:
        for readers in self._readers.values():
            for subscription in readers:
                subscription.end(None)
        self._readers.clear()

    def _drop_ended(self, room: str) -> None:
        readers = self._readers.get(room, [])
        if any(reader.has_ended for reader in readers):
            self._restart(room, [reader for reader in readers if not reader.has_ended])

    def _restart(self, room: str, readers: list[Subscription]) -> None:
        if self._readers.pop(room, None):
            self._stopping[room] += 1
            self._send(v1.ConnectRequest(unfollow=v1.Unfollow(room=room)))
        if readers:
            self._readers[room] = readers
            after_seq = min(reader.cursor for reader in readers)
            self._send(v1.ConnectRequest(follow=v1.Follow(room=room, after_seq=after_seq)))
