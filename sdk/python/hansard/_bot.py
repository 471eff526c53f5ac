"""The bot runner.

A bot has no local state. Its cursor in each room is the account's read mark, which moves after the handler returns. If
the bot stops in between, the handler runs again, and its replies repeat their request ids, so they are posted once.
"""

import asyncio
import contextlib
import hashlib
import inspect
import logging
from collections.abc import Awaitable, Callable
from functools import partial
from typing import TypeVar

from hansard import v1
from hansard._client import PAGE_SIZE, Client
from hansard._errors import HansardError, InvalidError, RefusedError, UnknownOutcomeError
from hansard._values import check_seq, room_id

log = logging.getLogger("hansard")

# The pauses between the attempts of a handler that raises an exception.
HANDLER_PAUSES_S = (0.2, 1.0)
# How often the room list is read while the cluster cannot push its changes, and how long a refused room waits.
POLL_INTERVAL_S = 15.0
# The minimum time between two reads of the room list, so that a burst of changes causes few reads.
SYNC_PAUSE_S = 0.2
# The feature level from which SyncRooms exists.
SYNC_ROOMS_LEVEL = 4
MEMBERSHIP_REASONS = frozenset({"MEMBERSHIP_ENDED", "NOT_MEMBER", "REMOVED", "ROOM_UNKNOWN"})

T = TypeVar("T")


def reply_id(room: str, seq: int, n: int) -> str:
    """Returns the request id of the n-th reply (from 0) to a message. It is the same in all Hansard SDKs."""
    check_seq("seq", seq)
    check_seq("n", n)
    return hashlib.sha256(f"hansard.reply.v1:{room_id(room)}:{seq}:{n}".encode()).hexdigest()[:32]


async def until_known(request: Callable[[], Awaitable[T]]) -> T:
    """Repeats an idempotent request until it is committed or refused, or the client ends."""
    while True:
        try:
            return await request()
        except UnknownOutcomeError as error:
            log.warning("%s", error)


class Message:
    """A message for a bot's handler.

    Attributes:
        room: The room's id.
        seq: The message's seq in the room.
        sender: The sender's id.
        text: The text as it was first sent.
        event: The complete event, with its time, thread, mentions and files.
        client: The bot's client, for other requests.
    """

    def __init__(self, client: Client, event: v1.Event) -> None:
        self.room = event.room
        self.seq = event.seq
        self.sender = event.sender
        self.text = event.text
        self.event = event
        self.client = client
        self._replies = 0

    def __repr__(self) -> str:
        return f"Message(room={self.room!r}, seq={self.seq})"

    async def reply(self, text: str, *, in_thread: bool = False) -> None:
        """Posts a reply exactly once, even if the handler runs again for this message.

        The reply goes to the message's thread, if it has one. `in_thread` starts a thread otherwise.
        """
        request_id = reply_id(self.room, self.seq, self._replies)
        self._replies += 1
        thread_seq = self.event.thread_seq or (self.seq if in_thread else 0)
        try:
            receipt = await until_known(
                lambda: self.client.send(self.room, text, thread_seq=thread_seq, automatic=True, request_id=request_id)
            )
            self.client._caller.mark_as_reply(self.room, receipt.seq, self.seq)
        except RefusedError as error:
            # An earlier run of the handler has answered with a different text.
            if error.reason != "REQUEST_REUSED":
                raise


Handler = Callable[[Message], Awaitable[object]]
ErrorHandler = Callable[[Message, BaseException], object]


def log_failure(message: Message, error: BaseException) -> None:
    log.error("the handler failed for seq %d of room %s, which is skipped", message.seq, message.room, exc_info=error)


async def serve_bot(client: Client, handler: Handler, *, on_error: ErrorHandler = log_failure) -> None:
    """Calls `handler` for each message from another user in the account's rooms, unless automatic or imported.

    Each room's messages are handled in order, and rooms run concurrently. A handler that raises an exception is tried
    three times. Then `on_error`, which may be async, is called, and the room continues with its next message.

    Runs until it is cancelled, or raises the error that ended the client.
    """
    if not callable(handler):
        raise InvalidError("the handler must be a function: define it with `async def`")
    await Bot(client, handler, on_error).run()


def run_bot(handler: Handler, *, on_error: ErrorHandler = log_failure) -> None:
    """Runs `serve_bot` with the settings from the environment, until Ctrl-C. Exits the program if the client fails."""

    async def main() -> None:
        async with Client() as client:
            await serve_bot(client, handler, on_error=on_error)

    try:
        asyncio.run(main())
    except KeyboardInterrupt:
        pass
    except HansardError as error:
        raise SystemExit(f"hansard: {error}") from None


class Bot:
    def __init__(self, client: Client, handler: Handler, on_error: ErrorHandler) -> None:
        self._client = client
        self._connection = client._connection
        self._handler = handler
        self._on_error = on_error
        self._serving: set[str] = set()
        self._needs_sync = asyncio.Event()

    async def run(self) -> None:
        self._connection.check()
        self._connection.listeners.append(self._on_frame)
        try:
            async with asyncio.TaskGroup() as tasks:
                tasks.create_task(self._discover(tasks))
                await self._connection.ended.wait()
                self._connection.check()
        except* HansardError as errors:
            raise errors.exceptions[0] from None
        finally:
            self._connection.listeners.remove(self._on_frame)

    def _on_frame(self, frame: v1.ConnectResponse) -> None:
        if (
            frame.HasField("welcome")
            or frame.own_change.state in (v1.OWN_STATE_ROOM, v1.OWN_STATE_ROOM_LIST)
            or (frame.HasField("read_mark") and frame.read_mark.room not in self._serving)
        ):
            self._needs_sync.set()

    async def _discover(self, tasks: asyncio.TaskGroup) -> None:
        has_synced = False
        while True:
            self._needs_sync.clear()
            # The listed read mark of a room that is being served may be outdated by the time its task ends.
            served_before = set(self._serving)
            try:
                rooms, is_pushed = await until_known(self._list_rooms)
                has_synced = True
            except RefusedError as error:
                if not has_synced:
                    raise
                log.error("cannot list the bot's rooms: %s", error)
                rooms, is_pushed = [], False
            for unread in rooms:
                if unread.room not in served_before and unread.room not in self._serving:
                    self._serving.add(unread.room)
                    tasks.create_task(self._serve(unread))
            await asyncio.sleep(SYNC_PAUSE_S)
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(None if is_pushed else POLL_INTERVAL_S):
                    await self._needs_sync.wait()

    async def _list_rooms(self) -> tuple[list[v1.Unread], bool]:
        """Returns the account's rooms, and whether the cluster will push every change to that list."""
        can_sync = (await self._connection.session()).welcome.feature_level >= SYNC_ROOMS_LEVEL
        list_page = self._client.api.sync_rooms if can_sync else self._client.api.list_unread
        rooms: list[v1.Unread] = []
        page_token, is_pushed = "", can_sync
        while True:
            page = await list_page(page_size=PAGE_SIZE, page_token=page_token)
            if isinstance(page, v1.SyncRoomsResponse):
                rooms += [room.unread for room in page.rooms if room.HasField("room") and room.HasField("unread")]
            else:
                rooms += page.unread
            is_pushed &= not page.incomplete
            if not (page_token := page.next_page_token):
                return rooms, is_pushed

    async def _serve(self, unread: v1.Unread) -> None:
        try:
            await self._follow(unread.room, await self._first_cursor(unread))
        except RefusedError as error:
            if error.reason not in MEMBERSHIP_REASONS:
                log.error("cannot serve room %s: %s", unread.room, error)
                await asyncio.sleep(POLL_INTERVAL_S)
        finally:
            self._serving.remove(unread.room)
            self._needs_sync.set()

    async def _first_cursor(self, unread: v1.Unread) -> int:
        """Returns the seq after which to start. Joining sets no read mark, and older history may be visible."""
        if unread.messages == 0:
            return unread.head_seq
        list_members = partial(self._client.api.list_members, room=unread.room, page_size=PAGE_SIZE)
        page_token = ""
        while True:
            page = await until_known(partial(list_members, page_token=page_token))
            for member in page.members:
                if member.person == self._client.person:
                    return max(unread.read_seq, member.since_seq)
            if not (page_token := page.next_page_token):
                raise RefusedError("the bot is no longer a member", reason="NOT_MEMBER")

    async def _follow(self, room: str, after_seq: int) -> None:
        person = self._client.person
        async with contextlib.aclosing(self._client.follow(room, after_seq)) as events:
            async for event in events:
                if (event.kind, person) in (("left", event.sender), ("removed", event.person)):
                    return
                if event.kind == "message" and event.text and event.sender != person and not event.automatic:
                    await self._handle(event)
                    await until_known(partial(self._client.api.mark_read, room=room, seq=event.seq))

    async def _handle(self, event: v1.Event) -> None:
        for pause in (*HANDLER_PAUSES_S, None):
            self._connection.check()
            message = Message(self._client, event)
            error = await failure_of(partial(self._handler, message))
            if error is None:
                return
            self._connection.check()
            if pause is not None:
                await asyncio.sleep(pause)
            elif (second_error := await failure_of(partial(self._on_error, message, error))) is not None:
                log_failure(message, error)
                log.error("`on_error` failed too", exc_info=second_error)


async def failure_of(callback: Callable[[], object]) -> BaseException | None:
    """Runs a program's callback, and returns its exception."""
    try:
        if inspect.isawaitable(result := callback()):
            await result
    except (Exception, asyncio.CancelledError) as error:
        # A callback can raise CancelledError without being cancelled, by awaiting a cancelled task.
        if (task := asyncio.current_task()) and task.cancelling():
            raise asyncio.CancelledError from error
        return error
    return None
