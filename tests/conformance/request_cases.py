"""Cases for sends, calls and their outcomes."""

import asyncio
import socket

from cluster import new_id
from drivers import failure
from trial import Trial, assert_equal, case

MAX_TEXT_BYTES = 16_384
# Long enough to connect on a slow machine, because the same deadline applies to that.
SHORT_DEADLINE_MS = 3_000


# Promise one-order: Each SDK keeps the order of sequential sends.
@case
async def sequential_sends_keep_their_order(trial: Trial) -> None:
    client, room = await trial.connect(), await trial.user.create_room()
    texts = [f"message {number}" for number in range(20)]
    assert_equal([await client.send(room, text) for text in texts], list(range(2, 22)))
    await client.send(room, "in a thread", thread_seq=5)
    events = await trial.user.events(room)
    assert_equal([event["text"] for event in events[1:]], [*texts, "in a thread"])
    assert_equal(events[-1]["thread_seq"], 5)
    assert_equal(await client.history(room), events)
    assert_equal(await client.history(room, after_seq=20), events[20:])
    assert_equal(await client.history(room, after_seq=22), [])


@case
async def same_request_id_takes_effect_once(trial: Trial) -> None:
    first, second = [await trial.connect(urls=[url]) for url in trial.urls]
    request_id = new_id()
    created = await first.request("create_room", name="once", request_id=request_id)
    assert_equal(await second.request("create_room", name="once", request_id=request_id), created)
    room = created["room"]
    sent = await first.request("send", room=room, text="once")
    assert_equal(await second.request("send", room=room, text="once", request_id=sent["request_id"]), sent)
    error = await failure(second.send(room, "different", request_id=sent["request_id"]))
    assert_equal((error.kind, error.reason), ("refused", "REQUEST_REUSED"))
    await first.send(room, "once")
    assert_equal(await trial.user.texts(room), ["once", "once"])


@case
async def refusals_have_a_reason_and_no_effect(trial: Trial) -> None:
    client, room = await trial.connect(), await trial.user.create_room()
    public = await (await trial.cluster.new_user()).create_room(public=True)
    for target, text, reason in [
        (new_id(), "hello", "ROOM_UNKNOWN"),
        (public, "hello", "NOT_MEMBER"),
        (room, "", "TEXT_EMPTY"),
        (room, "é" * (MAX_TEXT_BYTES // 2 + 1), "TEXT_TOO_LONG"),
    ]:
        error = await failure(client.send(target, text))
        assert_equal((error.kind, error.reason), ("refused", reason))
    error = await failure(client.request("create_room", name=""))
    assert_equal((error.kind, error.reason), ("refused", "BAD_NAME"))
    assert (await failure(client.send("not an id", "hello"))).kind in ("invalid", "refused")
    await client.send(room, "still connected")
    assert_equal(await trial.user.texts(room), ["still connected"])


@case
async def request_above_the_frame_limit_fails_at_once(trial: Trial) -> None:
    """The router ends a session that sends such a frame, so resending it would block all other requests."""
    client, room = await trial.connect(), await trial.user.create_room()
    for request in client.send(room, "x" * 100_000), client.request("create_room", name="x" * 100_000):
        error = await failure(request)
        assert error.kind in ("invalid", "refused"), error
    await client.send(room, "still connected")


# Promise retries-are-safe: Each SDK resends a request whose response was lost, and it takes effect once.
@case
async def lost_response_is_retried_with_the_same_id(trial: Trial) -> None:
    proxy, room = await trial.proxy(), await trial.user.create_room()
    client = await trial.connect(urls=[proxy.url])
    results = []
    for request in client.request("send", room=room, text="once"), client.request("create_room", name="once"):
        proxy.lose_responses = True
        proxy.response_lost.clear()
        pending = trial.background(request)
        await proxy.response_lost.wait()
        proxy.disconnect()
        proxy.lose_responses = False
        results.append(await pending)
    assert_equal((results[0]["seq"], await trial.user.texts(room)), (2, ["once"]))
    rooms = (await trial.user.call("RoomService/ListRooms"))["rooms"]
    assert_equal({listed["id"] for listed in rooms}, {room, results[1]["room"]})


@case
async def unknown_outcome_is_resolved_by_its_request_id(trial: Trial) -> None:
    proxy, room = await trial.proxy(), await trial.user.create_room()
    client = await trial.connect(urls=[proxy.url], deadline_ms=SHORT_DEADLINE_MS)
    proxy.lose_responses = True
    send, create = await asyncio.gather(
        failure(client.send(room, "once")), failure(client.request("create_room", name="once"))
    )
    assert_equal((send.kind, create.kind), ("unknown", "unknown"))
    await trial.user.wait_for_text(room, "once")
    other = await trial.connect(urls=trial.urls[1:])
    assert_equal(await other.send(room, "once", request_id=send.request_id), 2)
    created = await other.request("create_room", name="once", request_id=create.request_id)
    rooms = (await trial.user.call("RoomService/ListRooms"))["rooms"]
    assert_equal({listed["id"] for listed in rooms}, {room, created["room"]})


@case
async def closing_leaves_a_pending_send_unknown(trial: Trial) -> None:
    proxy, room = await trial.proxy(), await trial.user.create_room()
    client = await trial.connect(urls=[proxy.url])
    proxy.lose_responses = True
    pending = trial.background(failure(client.send(room, "committed")))
    await proxy.response_lost.wait()
    await client.request("close")
    error = await pending
    assert error.kind == "unknown" and error.request_id, error


@case
async def connect_skips_an_unreachable_router(trial: Trial) -> None:
    # A socket that is bound but does not listen refuses connections, and no other process can take its port.
    with socket.socket() as reserved:
        reserved.bind(("127.0.0.1", 0))
        dead = trial.urls[0].replace(trial.urls[0].split("/")[2], f"127.0.0.1:{reserved.getsockname()[1]}")
        assert_equal((await failure(trial.connect(urls=[dead], deadline_ms=300))).kind, "unreachable")
        await trial.connect(urls=[dead, trial.urls[0]])


@case
async def text_round_trips_unchanged(trial: Trial) -> None:
    client, room = await trial.connect(), await trial.user.create_room()
    texts = [
        "\ufeffstarts with a byte order mark",
        "nul \0, escape \x1b[0m, separators \u2028\u2029\x85 and\r\nline ends\n",
        "composed \u00e9 and decomposed e\u0301",
        "family \U0001f468\u200d\U0001f469\u200d\U0001f467, last code point \U0010ffff, replacement \ufffd",
        "\u202eright to left \u05e9\u05dc\u05d5\u05dd",
        '  "quotes", \\backslashes\\ and <b>{markup}</b>  ',
        "\U0001f600" * (MAX_TEXT_BYTES // 4),
    ]
    await client.follow(room, after_seq=1)
    for text in texts:
        await client.send(room, text)
    # A Rust string cannot hold half of a surrogate pair.
    if trial.sdk.name != "rust":
        assert_equal((await failure(client.send(room, "half \ud800"))).kind, "invalid")
    assert_equal(await trial.user.texts(room), texts)
    assert_equal([event["text"] for event in await client.next(room, len(texts))], texts)
    assert_equal([event["text"] for event in await client.history(room, after_seq=1)], texts)


@case
async def unknown_frames_and_fields_are_ignored(trial: Trial) -> None:
    proxy, room = await trial.proxy(), await trial.user.create_room()
    proxy.extend_frames = True
    client = await trial.connect(urls=[proxy.url])
    await client.follow(room)
    assert_equal(await client.send(room, "hello"), 2)
    assert_equal((await failure(client.send(new_id(), "hello"))).reason, "ROOM_UNKNOWN")
    events = await trial.user.events(room)
    assert_equal(await client.next(room, 2), events)
    assert_equal(await client.history(room), events)
    assert_equal(proxy.sessions, 1)
