"""Reads old messages, and compares them with what the cluster returned before they were archived."""

import dataclasses
import hashlib
import json
import random
import threading
import time
from collections.abc import Callable

from fixture import Fixture

PAGE_SIZE = 50
UNAVAILABLE = "HISTORY_UNAVAILABLE"


@dataclasses.dataclass(frozen=True)
class Place:
    reader: str
    room: str
    after_seq: int


@dataclasses.dataclass(frozen=True)
class Read:
    """`result` is "same", "different", or the reason of an error."""

    place: Place
    started: float
    ended: float
    result: str


def attempt(cluster: Fixture, place: Place) -> tuple[str, list[dict[str, object]]]:
    """Reads a page without retries. Returns the reason of an error, or else the events."""
    body = json.dumps({"room": place.room, "afterSeq": place.after_seq, "pageSize": PAGE_SIZE}).encode()
    headers = {"authorization": f"Bearer {cluster.token(place.reader)}"}
    status, _, response = cluster.http("POST", cluster.address, "/v1/call/MessageService/ListHistory", body, headers)
    page = json.loads(response)
    if status != 200:
        return page.get("details", [{}])[0].get("reason") or str(page), []
    return "", page["events"]


def digest(events: list[dict[str, object]]) -> bytes:
    return hashlib.sha256(json.dumps(events, sort_keys=True).encode()).digest()


class OldReads:
    def __init__(self, cluster: Fixture, readers: list[str], count: int, since: str) -> None:
        """Records `count` pages from the readers' rooms. Rooms that began before the RFC 3339 time `since` are left out."""
        rooms = [
            (reader, room)
            for reader in readers
            for room in cluster.pages(reader, "ListRooms", "rooms", filter="ROOM_FILTER_JOINED")
            if room["created"] >= since
        ]
        self.expected: dict[Place, bytes] = {}
        for reader, room in random.sample(rooms, min(count, len(rooms))):
            place = Place(reader, room["id"], random.randrange(max(1, int(room["headSeq"]) - PAGE_SIZE)))
            error, events = attempt(cluster, place)
            assert not error, error
            self.expected[place] = digest(events)
        self.reads: list[Read] = []

    def read(self, cluster: Fixture, place: Place) -> Read:
        started = time.time()
        error, events = attempt(cluster, place)
        # A restore adds an entry to each room.
        is_same = digest([event for event in events if event["kind"] != "room_restored"]) == self.expected[place]
        return Read(place, started, time.time(), error or ("same" if is_same else "different"))

    def start(self, cluster: Fixture, seconds: float) -> Callable[[], None]:
        """Spreads the reads over this time. Each is of another room, so no cache has it. Returns a way to stop them."""
        stopped = threading.Event()

        def read_all() -> None:
            for place in self.expected:
                if stopped.wait(seconds / len(self.expected)):
                    return
                self.reads.append(self.read(cluster, place))

        thread = threading.Thread(target=read_all)
        thread.start()

        def stop() -> None:
            stopped.set()
            thread.join()

        return stop
