"""The client: sends, history and follows."""

import contextlib
import logging
import os
from collections.abc import AsyncGenerator, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Self

from hansard import v1
from hansard._backoff import Backoff
from hansard._calls import ProvisionalHandler
from hansard._connection import Connection
from hansard._errors import ClosedError, InvalidError, RefusedError, UnreachableError
from hansard._generated.api import Api
from hansard._provisional import LossHandler, ResendingCaller, log_loss
from hansard._settings import Settings, TokenProvider
from hansard._subscriptions import last_seq
from hansard._values import check_seq, room_id

log = logging.getLogger("hansard")

# The largest page that the server returns.
PAGE_SIZE = 1_000


@dataclass(frozen=True)
class Receipt:
    """A committed message."""

    room: str
    seq: int
    time: datetime
    request_id: str
    provisional: bool
    """The message has no off-site copy yet. See `Client.settled`."""


class Client:
    """A connection to a Hansard cluster. Use it with `async with`, and from one event loop only.

    Args:
        url: The web addresses of one or more routers. The default is `HANSARD_URL`, separated by commas.
        token: A token, or a function that returns one before each session. The default is `HANSARD_TOKEN`, or the
            current content of the file `HANSARD_TOKEN_FILE`.
        ca: A PEM file of certificate authorities to trust instead of the system's. The default is `HANSARD_CA`.
        timeout: The seconds for which `connect` and each request are retried.
        on_lost: A plain function that receives an error if a change with a provisional ack cannot be resent. By
            default, the error is logged.
        on_provisional: A plain function that receives the method and the request id of any call that made a
            provisional change, before that call returns.
    """

    def __init__(
        self,
        url: str | Sequence[str] | None = None,
        token: str | TokenProvider | None = None,
        *,
        ca: str | os.PathLike[str] | None = None,
        timeout: float = 30.0,
        on_lost: LossHandler = log_loss,
        on_provisional: ProvisionalHandler | None = None,
    ) -> None:
        self._connection = Connection(Settings(url, token, ca, timeout))
        self._caller = ResendingCaller(self._connection, on_lost, on_provisional)
        self.api = Api(self._caller)
        """Every unary method of the protocol, such as `api.create_room(name="builds")`."""

    async def __aenter__(self) -> Self:
        await self.connect()
        return self

    async def __aexit__(self, *exception: object) -> None:
        await self.close()

    async def connect(self) -> None:
        """Opens the first session. From then on, the client reconnects by itself. If this fails, it is closed."""
        try:
            await self._connection.open()
        except BaseException:
            await self.close()
            raise

    async def close(self) -> None:
        """Ends the client permanently. Writes in flight raise `UnknownOutcomeError`."""
        await self._connection.close()
        await self._caller.join()

    async def settled(self) -> None:
        """Waits until no change is provisional, which takes as long as its office stays isolated.

        The client resends provisional changes after a failover, but keeps them only in memory, so call this before
        `close`. Raises the error that ends the client, if that happens first.
        """
        await self._caller.settled()

    @property
    def person(self) -> str:
        """The id of the client's own user."""
        if self._connection.welcome is None:
            raise ClosedError("the client is not connected: use `async with`, or call `connect` first")
        return self._connection.welcome.person

    async def send(
        self,
        room: str,
        text: str,
        *,
        thread_seq: int = 0,
        mentions: list[str] | None = None,
        automatic: bool = False,
        also_in_room: bool = False,
        request_id: str | None = None,
    ) -> Receipt:
        """Posts a message, and waits until it is committed. Sends that are awaited in turn keep their order.

        Pass `request_id` to resolve an `UnknownOutcomeError`, or to make a send repeatable across restarts.
        With `also_in_room`, a reply is shown in the room as well as in its thread.
        """
        welcome = self._connection.welcome
        # A router that reports no feature level would silently ignore the option.
        if also_in_room and welcome and not welcome.feature_level:
            raise InvalidError("`also_in_room` needs a newer release on all routers and nodes")
        if request_id is None:
            request_id = self._caller.new_request_id()
        response = await self.api.send_message(
            request_id=request_id,
            room=room_id(room),
            text=text,
            thread_seq=thread_seq,
            mentions=mentions,
            automatic=automatic,
            also_in_room=also_in_room,
        )
        commit = response.commit
        return Receipt(commit.room, commit.seq, commit.time.ToDatetime(UTC), request_id, commit.provisional)

    async def rooms(self) -> list[v1.Room]:
        """Returns the user's rooms. Raises `UnreachableError` if a network partition hides some of them."""
        rooms, is_complete = await self._list_rooms()
        if not is_complete:
            raise UnreachableError("some rooms are in an unreachable office: use `api.list_rooms` for the others")
        return rooms

    async def find_room(self, name: str) -> v1.Room:
        """Returns the user's room with this name or id. Raises `InvalidError` unless there is exactly one."""
        rooms, is_complete = await self._list_rooms()
        found = [room for room in rooms if room.id == name] or [room for room in rooms if name and room.name == name]
        if len(found) > 1:
            raise InvalidError(f"several rooms are named {name!r}: use one of {', '.join(room.id for room in found)}")
        if not found and not is_complete:
            raise UnreachableError(f"no reachable room is named {name!r}, but an office is unreachable: try again")
        if not found:
            raise InvalidError(f"you are not in a room named {name!r}: check the name, or ask a member to invite you")
        return found[0]

    async def _list_rooms(self) -> tuple[list[v1.Room], bool]:
        rooms: list[v1.Room] = []
        page_token, is_complete = "", True
        while True:
            page = await self.api.list_rooms(page_size=PAGE_SIZE, page_token=page_token)
            rooms += page.rooms
            is_complete &= not page.incomplete
            if not (page_token := page.next_page_token):
                return rooms, is_complete

    async def history(self, room: str, after_seq: int = 0) -> AsyncGenerator[v1.Event, None]:
        """Yields a room's stored events after a seq, oldest first, and ends at the newest."""
        while True:
            page = await self.api.list_history(room=room_id(room), after_seq=after_seq, page_size=PAGE_SIZE)
            for event in page.events:
                yield event
            if not after_seq < page.to_seq < page.head_seq:
                return
            after_seq = page.to_seq

    async def follow(self, room: str, after_seq: int = 0) -> AsyncGenerator[v1.Event, None]:
        """Yields a room's stored and then its live events after a seq: each once, in order, across reconnects.

        After the event that removes the user, it raises `RefusedError` with the reason `MEMBERSHIP_ENDED`.
        """
        async with contextlib.aclosing(self.follow_with_gaps(room, after_seq)) as entries:
            async for entry in entries:
                if isinstance(entry, v1.Event):
                    yield entry

    async def follow_with_gaps(self, room: str, after_seq: int = 0) -> AsyncGenerator[v1.Event | v1.Gap, None]:
        """Like `follow`, but also yields the ranges that the user cannot see, so that every seq is covered."""
        room, backoff = room_id(room), Backoff()
        check_seq("after_seq", after_seq)
        while True:
            subscriptions = (await self._connection.session()).subscriptions
            subscription = subscriptions.add(room, after_seq)
            try:
                while (entry := await subscription.next()) is not None:
                    after_seq, backoff = last_seq(entry), Backoff()
                    yield entry
            finally:
                subscriptions.remove(subscription)
            if failure := subscription.failure:
                if failure.is_final:
                    raise failure.error(RefusedError)
                log.warning("following room %s again: %s", room, failure.message)
                await self._connection.pause(backoff.delay(failure.retry_after))
