"""Cases for follows, and for sessions that end."""

import asyncio
import functools
from collections.abc import Awaitable, Callable

from cluster import Json, new_id
from drivers import failure
from trial import Trial, assert_equal, case

# Several times as many events as any SDK buffers for one follow, and as many sends as a session allows in flight.
BACKLOG = 3_000


class Stream:
    """Sends numbered messages, one after another, until it is stopped."""

    # The pause between messages limits the load. No result depends on it.
    PAUSE_SECONDS = 0.05

    def __init__(self, trial: Trial, send: Callable[[str], Awaitable[int]]) -> None:
        self.texts: list[str] = []
        self.last_seq = 0
        self._send, self._stopped = send, False
        self._task = trial.background(self._run())

    async def _run(self) -> None:
        while not self._stopped:
            text = f"message {len(self.texts)}"
            self.last_seq = await self._send(text)
            self.texts.append(text)
            await asyncio.sleep(self.PAUSE_SECONDS)

    async def advance(self) -> int:
        """Waits for a message that is sent after this call, and returns its seq."""
        target = len(self.texts) + 2
        while len(self.texts) < target:
            if self._task.done():
                self._task.result()
            await asyncio.sleep(self.PAUSE_SECONDS)
        return self.last_seq

    async def stop(self) -> None:
        self._stopped = True
        await self._task


@case
async def follow_starts_after_its_cursor(trial: Trial) -> None:
    client, room = await trial.connect(), await trial.user.create_room()
    for text in "one", "two", "three":
        await trial.user.send(room, text)
    await client.follow(room, after_seq=2)
    stored = await client.next(room, 2)
    await trial.user.send(room, "four")
    events = await trial.user.events(room)
    assert_equal(stored + await client.next(room, 1), events[2:])
    await client.follow(room, after_seq=0)
    assert_equal(await client.next(room, 5), events)


@case
async def follow_that_cannot_start_is_refused(trial: Trial) -> None:
    client, room = await trial.connect(), await trial.user.create_room()
    for target, after_seq, reason in (new_id(), 0, "ROOM_UNKNOWN"), (room, 2**40, "CURSOR_AHEAD"):
        await client.follow(target, after_seq)
        items, end = await client.read_to_end(target)
        assert_equal((items, end.kind, end.reason), ([], "refused", reason))


@case
async def follow_drops_repeated_events(trial: Trial) -> None:
    proxy, room = await trial.proxy(), await trial.user.create_room()
    proxy.repeat_events = True
    client = await trial.connect(urls=[proxy.url])
    await client.follow(room)
    items = await client.next(room, 1)
    for text in "one", "two":
        await trial.user.send(room, text)
        items += await client.next(room, 1)
        proxy.disconnect()
    assert_equal(items, await trial.user.events(room))


# Promise members-only: In each SDK, a follow covers only the membership, and then ends with the reason.
@case
async def follow_reports_hidden_history_and_ends_on_removal(trial: Trial) -> None:
    member, room = await trial.cluster.new_user(), await trial.user.create_room()
    await trial.user.send(room, "before joining")
    await trial.user.invite(room, member)
    client = await trial.connect(member)
    await client.follow(room)
    gap, invited = await client.next(room, 2)
    assert_equal((gap, invited["kind"]), ({"kind": "gap", "seq": 1, "to_seq": 2}, "invited"))
    await trial.user.send(room, "while a member")
    await trial.user.remove(room, member)
    await trial.user.send(room, "after removal")
    items, end = await client.read_to_end(room)
    assert_equal(items, (await trial.user.events(room))[3:5])
    assert_equal((end.kind, end.reason), ("refused", "MEMBERSHIP_ENDED"))
    assert_equal((await failure(client.send(room, "hello"))).kind, "refused")


@case
async def slow_reader_misses_nothing_and_blocks_nothing(trial: Trial) -> None:
    client, busy, quiet = await trial.connect(), await trial.user.create_room(), await trial.user.create_room()
    for room in busy, quiet:
        await client.follow(room)
        await client.next(room, 1)
    seqs = await asyncio.gather(*(client.send(busy, f"message {number}") for number in range(BACKLOG)))
    assert_equal(sorted(seqs), list(range(2, BACKLOG + 2)))
    await client.send(quiet, "not delayed")
    assert_equal((await client.next(quiet, 1))[0]["text"], "not delayed")
    await client.send(busy, "last")
    events = await trial.user.events(busy)
    assert_equal([events[seq - 1]["text"] for seq in seqs], [f"message {number}" for number in range(BACKLOG)])
    assert_equal(await client.next(busy, BACKLOG + 1), events[1:])
    assert_equal(await client.history(busy), events)


async def check_token_replacement(trial: Trial, ttl: str, invalidate: Callable[[Json], Awaitable[object]]) -> None:
    """Two clients share a token that becomes invalid. Only the client that can get a new token continues."""
    room, token_file = await trial.user.create_room(), trial.log.with_name(new_id())
    issued = await trial.cluster.issue_token(trial.user.subject, ttl)
    token_file.write_text(issued["token"] + "\n")
    fixed, renewing = await asyncio.gather(
        trial.connect(token=issued["token"]), trial.connect(token_file=str(token_file))
    )
    replacement = token_file.with_suffix(".new")
    replacement.write_text(trial.user.token + "\n")
    replacement.replace(token_file)
    for client in fixed, renewing:
        await client.follow(room)
        await client.next(room, 1)
    await invalidate(issued)
    items, end = await fixed.read_to_end(room)
    assert_equal((items, end.kind), ([], "unauthenticated"))
    assert_equal((await failure(fixed.send(room, "too late"))).kind, "unauthenticated")
    await renewing.send(room, "renewed")
    assert_equal([event["text"] for event in await renewing.next(room, 1)], ["renewed"])


@case
async def expired_token_ends_the_client_unless_it_is_renewed(trial: Trial) -> None:
    await check_token_replacement(trial, "6s", lambda _: asyncio.sleep(0))


@case
async def revoked_token_ends_the_client_unless_it_is_renewed(trial: Trial) -> None:
    await check_token_replacement(
        trial, "1h", lambda token: trial.cluster.command("token", "revoke", "--id", token["id"])
    )
    assert_equal((await failure(trial.connect(token="not a token"))).kind, "unauthenticated")


# Promise delivered-once: Each SDK sends and follows through router and leader kills, without a gap or a repeat.
@case
async def sends_and_follows_survive_router_and_node_kills(trial: Trial) -> None:
    sender, reader, room = await trial.connect(), await trial.connect(), await trial.user.create_room()
    await reader.follow(room)
    items = await reader.next(room, 1)
    stream = Stream(trial, functools.partial(sender.send, room))
    # Whichever router a client has chosen, it loses that router.
    for victim in "router1", "router2", "leader":
        await stream.advance()
        await trial.faults.kill(victim)
        items += await reader.next(room, await stream.advance() - len(items))
        await trial.faults.restart()
    await stream.stop()
    items += await reader.next(room, await trial.user.send(room, "last") - len(items))
    assert_equal(await trial.user.texts(room), [*stream.texts, "last"])
    assert_equal(items, await trial.user.events(room))
