"""Keeps changes whose ack was provisional, and resends them if a forced failover loses them.

See docs/operate/offices/set-homes.md#final-and-provisional-acks.
A failover never reuses a seq, so a room and a seq identify a change.
"""

import asyncio
import logging
import time
from collections.abc import Callable
from dataclasses import dataclass, field

from google.protobuf.message import Message

from hansard import v1
from hansard._calls import Caller, ProvisionalHandler, Response
from hansard._connection import Connection
from hansard._errors import HansardError, RefusedError, UnknownOutcomeError
from hansard._generated.api import Api

log = logging.getLogger("hansard")

MAX_KEPT_BYTES = 64 << 20
# The approximate memory of a kept change, in addition to its encoded size.
CHANGE_OVERHEAD_BYTES = 1024
# The maximum number of seqs in one CheckCommits call.
PAGE_SIZE = 1_000
# The number of rooms that are checked concurrently. The other call slots stay free for the program.
ROOMS_AT_ONCE = 8
FIRST_PAUSE_S = 0.5
MAX_PAUSE_S = 8.0
# The age up to which a change is resent. A cluster that archives history forgets request ids after 90 days.
MAX_RESEND_AGE_S = 30 * 86_400
# After these refusals, a deletion or removal has nothing left to do.
NOTHING_TO_REPEAT = frozenset({"PERSON_NOT_MEMBER", "ROOM_UNKNOWN", "TARGET_REDACTED", "TARGET_UNKNOWN"})

Request = v1.SendMessageRequest | v1.EditMessageRequest | v1.RedactMessageRequest | v1.RemoveMemberRequest
Ack = v1.SendMessageResponse | v1.EditMessageResponse | v1.RedactMessageResponse | v1.RemoveMemberResponse
LossHandler = Callable[[HansardError], None]


def log_loss(error: HansardError) -> None:
    log.error("request %s had a provisional ack and cannot be resent: %s", error.request_id, error)


@dataclass
class Change:
    method: str
    request: Request
    ack_type: type[Ack]
    size: int
    # For a bot's reply, the seq of the message that it answers.
    answers: int = 0
    kept_at: float = field(default_factory=time.time)


@dataclass
class Room:
    # By the seq in the ack.
    changes: dict[int, Change] = field(default_factory=dict)
    # The new seqs of resent messages, for the changes that refer to them.
    moved: dict[int, int] = field(default_factory=dict)


class ResendingCaller(Caller):
    def __init__(self, connection: Connection, on_lost: LossHandler, on_provisional: ProvisionalHandler | None) -> None:
        super().__init__(connection, on_provisional)
        self._api = Api(self)
        self._on_lost = on_lost
        self._rooms: dict[str, Room] = {}
        self._bytes = 0
        self._room_slots = asyncio.Semaphore(ROOMS_AT_ONCE)
        self._task: asyncio.Task[None] | None = None

    async def invoke(self, method: str, request: Message, response_type: type[Response]) -> Response:
        response = await super().invoke(method, request, response_type)
        self._observe(method, request, response)
        return response

    def mark_as_reply(self, room: str, seq: int, answers: int) -> None:
        """Makes a kept reply depend on its message. If both are lost, the bot answers the resent message instead."""
        if change := self._find(room, seq):
            change.answers = answers

    async def settled(self) -> None:
        while self._task and self._rooms:
            self._connection.check()
            await asyncio.shield(self._task)

    async def join(self) -> None:
        """Waits for the background task, which stops when the client has ended."""
        if self._task:
            await asyncio.wait([self._task])

    def _observe(self, method: str, request: Message, response: Message) -> None:
        if not (isinstance(request, Request) and isinstance(response, Ack) and response.commit.provisional):
            return
        commit = response.commit
        change = Change(method, request, type(response), request.ByteSize() + CHANGE_OVERHEAD_BYTES)
        if isinstance(request, v1.RedactMessageRequest) and commit.room in self._rooms:
            # A failover must not bring back a deleted text.
            for seq, kept in list(self._rooms[commit.room].changes.items()):
                edited = kept.request.target_seq if isinstance(kept.request, v1.EditMessageRequest) else None
                if request.target_seq in (seq, edited):
                    self._drop(commit.room, seq)
        if self._bytes + change.size > MAX_KEPT_BYTES:
            message = "the memory for provisional changes is full: repeat the request after `settled` returns"
            self._report(UnknownOutcomeError(message, request_id=request.request_id))
        else:
            self._keep(commit, change)

    def _find(self, room: str, seq: int) -> Change | None:
        return self._rooms[room].changes.get(seq) if room in self._rooms else None

    def _keep(self, commit: v1.Commit, change: Change) -> None:
        self._drop(commit.room, commit.seq)
        self._rooms.setdefault(commit.room, Room()).changes[commit.seq] = change
        self._bytes += change.size
        if not self._task or self._task.done():
            self._task = asyncio.create_task(self._poll(), name="hansard provisional changes")

    def _drop(self, room: str, seq: int) -> None:
        if self._find(room, seq):
            self._bytes -= self._rooms[room].changes.pop(seq).size
            if not self._rooms[room].changes:
                del self._rooms[room]

    def _report(self, error: HansardError) -> None:
        try:
            self._on_lost(error)
        except Exception:
            log_loss(error)
            log.exception("`on_lost` failed")

    async def _poll(self) -> None:
        pause = FIRST_PAUSE_S
        while self._rooms and not self._connection.ended.is_set():
            await self._connection.pause(pause)
            results = await asyncio.gather(*map(self._settle_room, list(self._rooms)))
            pause = FIRST_PAUSE_S if any(results) else min(2 * pause, MAX_PAUSE_S)

    async def _settle_room(self, room: str) -> bool:
        """Settles a room's changes in order. Returns False at the first one that must wait."""
        async with self._room_slots:
            seqs = sorted(self._rooms.get(room, Room()).changes)
            try:
                for start in range(0, len(seqs), PAGE_SIZE):
                    page = seqs[start : start + PAGE_SIZE]
                    checked = await self._api.check_commits(room=room, seqs=page)
                    for seq, state in zip(page, checked.states, strict=False):
                        if state == v1.COMMIT_STATE_LOST:
                            await self._resend(room, seq)
                        elif state != v1.COMMIT_STATE_FINAL:
                            return False
                        self._drop(room, seq)
            except HansardError as error:
                log.debug("cannot settle the provisional changes in room %s yet: %s", room, error)
                return False
            return True

    async def _resend(self, room: str, seq: int) -> None:
        """Resends a lost change, or reports its refusal. Raises an error if the outcome is unknown."""
        if not (change := self._find(room, seq)):
            return
        request, moved = change.request, self._rooms[room].moved
        if time.time() - change.kept_at > MAX_RESEND_AGE_S:
            message = "the change is over 30 days old: check the room's history before you send it again"
            self._report(UnknownOutcomeError(message, request_id=request.request_id))
            return
        if isinstance(request, v1.SendMessageRequest):
            request.thread_seq = moved.get(request.thread_seq, request.thread_seq)
        elif not isinstance(request, v1.RemoveMemberRequest):
            request.target_seq = moved.get(request.target_seq, request.target_seq)
        try:
            if change.answers:
                page = await self._api.list_history(room=room, after_seq=change.answers - 1, page_size=1)
                if not any(event.seq == change.answers for event in page.events):
                    return
            commit = (await super().invoke(change.method, request, change.ack_type)).commit
        except RefusedError as error:
            has_text = isinstance(request, v1.SendMessageRequest | v1.EditMessageRequest)
            # A reused id means that the change was recovered from the office's disks.
            if error.reason != "REQUEST_REUSED" and (has_text or error.reason not in NOTHING_TO_REPEAT):
                error.request_id = request.request_id
                self._report(error)
            return
        moved[seq] = commit.seq
        if commit.provisional:
            self._keep(commit, change)
