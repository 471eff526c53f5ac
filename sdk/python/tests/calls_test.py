import asyncio
import inspect
import re
from collections.abc import Awaitable, Callable
from pathlib import Path

from google.rpc import code_pb2
from scripted import ROOM, RouterTest, status

import hansard
from hansard import v1
from hansard._calls import MAX_CALLS_IN_FLIGHT

SENT = v1.SendMessageResponse(commit=v1.Commit(room=ROOM, seq=7, provisional=True))


def unary_methods() -> set[str]:
    """Returns the paths of the unary methods in the .proto files, which the server's table must list."""
    text = "".join(file.read_text() for file in (Path(__file__).parents[3] / "proto/proto/hansard/v1").glob("*.proto"))
    return {
        f"hansard.v1.{service}/{method}"
        for service, body in re.findall(r"^service (\w+) \{(.*?)^\}", text, re.MULTILINE | re.DOTALL)
        for method in re.findall(r"^ +rpc (\w+)\((?!stream )", body, re.MULTILINE)
    }


class CallsTest(RouterTest):
    async def test_every_method_of_the_servers_table_is_callable(self) -> None:
        client, peer = await self.connect()
        paths = set()
        for name, method in inspect.getmembers(client.api, inspect.ismethod):
            if not name.startswith("_"):
                calling = self.start(method())
                call = (await peer.receive()).call
                await peer.reply(call.id, v1.Ping())
                self.assertEqual(f"{call.method.partition('/')[2]}Response", type(await calling).__name__)
                paths.add(call.method)
        self.assertEqual(paths, unary_methods())

    async def test_temporary_failures_are_retried_with_the_same_request(self) -> None:
        client, peer = await self.connect()
        sending = self.start(client.send(ROOM, "text"))
        outcomes = [
            status(code_pb2.RESOURCE_EXHAUSTED, "OVERLOADED", retry=True),
            status(code_pb2.INTERNAL, "INTERNAL"),
            status(code_pb2.UNAUTHENTICATED, "PERSON_EPOCH_STALE"),
            SENT,
        ]
        requests = [await peer.answer(v1.SendMessageRequest, outcome) for outcome in outcomes]
        receipt = await sending
        self.assertEqual(requests, [requests[0]] * 4)
        self.assertEqual((receipt.seq, receipt.request_id, receipt.provisional), (7, requests[0].request_id, True))

    async def test_quota_without_retry_delay_is_a_refusal(self) -> None:
        client, peer = await self.connect()
        creating = self.start(client.api.create_room(name="room"))
        await peer.answer(v1.CreateRoomRequest, status(code_pb2.RESOURCE_EXHAUSTED, "TOO_MANY_TODAY"))
        with self.assertRaises(hansard.RefusedError) as raised:
            await creating
        error = raised.exception
        self.assertEqual((error.reason, error.code, error.metadata), ("TOO_MANY_TODAY", 8, {"note": "a note"}))

    async def test_unstored_refusal_after_an_unknown_attempt_is_unknown_for_writes(self) -> None:
        client, peer = await self.connect()
        unknown = status(code_pb2.UNAVAILABLE, "OUTCOME_UNKNOWN")
        throttled = status(code_pb2.RESOURCE_EXHAUSTED, "OVERLOADED", retry=True)
        for earlier, reason, expected in [
            (unknown, "LEVEL_TOO_LOW", hansard.UnknownOutcomeError),
            (unknown, "NOT_MEMBER", hansard.RefusedError),
            (throttled, "LEVEL_TOO_LOW", hansard.RefusedError),
        ]:
            sending = self.start(client.send(ROOM, "text"))
            await peer.answer(v1.SendMessageRequest, earlier)
            request = await peer.answer(v1.SendMessageRequest, status(code_pb2.FAILED_PRECONDITION, reason))
            with self.assertRaises(expected) as raised:
                await sending
            self.assertEqual((raised.exception.reason, raised.exception.request_id), (reason, request.request_id))
        reading = self.start(client.api.get_room(room=ROOM))
        await peer.answer(v1.GetRoomRequest, unknown)
        await peer.answer(v1.GetRoomRequest, status(code_pb2.FAILED_PRECONDITION, "LEVEL_TOO_LOW"))
        with self.assertRaises(hansard.RefusedError):
            await reading

    async def test_close_makes_only_sent_writes_unknown(self) -> None:
        client, peer = await self.connect()
        sends = [self.start(client.send(ROOM, "text")) for _ in range(MAX_CALLS_IN_FLIGHT + 1)]
        sent = [(await peer.call(v1.SendMessageRequest))[1].request_id for _ in range(MAX_CALLS_IN_FLIGHT)]
        await client.close()
        *unknown, waiting = await asyncio.gather(*sends, return_exceptions=True)
        self.assertEqual([error.request_id for error in unknown if type(error) is hansard.UnknownOutcomeError], sent)
        self.assertIsInstance(waiting, hansard.ClosedError)

    async def test_reply_to_a_cancelled_call_settles_no_other_call(self) -> None:
        client, peer = await self.connect()
        first = self.start(client.send(ROOM, "first", request_id=ROOM))
        first_id, _ = await peer.call(v1.SendMessageRequest)
        first.cancel()
        second = self.start(client.send(ROOM, "second", request_id=ROOM))
        second_id, _ = await peer.call(v1.SendMessageRequest)
        await peer.reply(first_id, SENT)
        await peer.reply(second_id, status(code_pb2.ALREADY_EXISTS, "REQUEST_REUSED"))
        with self.assertRaisesRegex(hansard.RefusedError, "REQUEST_REUSED"):
            await second

    async def test_also_in_room_is_not_sent_to_an_old_router(self) -> None:
        client, _ = await self.connect(feature_level=0)
        with self.assertRaisesRegex(hansard.InvalidError, "newer release"):
            await client.send(ROOM, "text", thread_seq=2, also_in_room=True)

    async def test_invalid_arguments_name_their_field(self) -> None:
        client, _ = await self.connect()
        cases: dict[str, Callable[[], Awaitable[object]]] = {
            "`text` is not valid Unicode": lambda: client.send(ROOM, "\ud800"),
            "`thread_seq` has the wrong type or is out of range": lambda: client.send(ROOM, "text", thread_seq=-1),
            "`mentions`.*not a string": lambda: client.send(ROOM, "text", mentions=ROOM),  # type: ignore[arg-type]
            "a session allows 65536": lambda: client.send(ROOM, "x" * 65_536),
            "find_room": lambda: client.send("general", "text"),
            "after_seq must be": lambda: anext(client.follow(ROOM, -1)),
        }
        for problem, call in cases.items():
            with self.subTest(problem), self.assertRaisesRegex(hansard.InvalidError, problem):
                await call()

    async def test_unconnected_client_says_how_to_connect(self) -> None:
        with self.assertRaisesRegex(hansard.ClosedError, "async with"):
            await hansard.Client(self.url, "token").send(ROOM, "text")

    async def test_room_name_on_two_pages_is_ambiguous(self) -> None:
        client, peer = await self.connect()
        finding = self.start(client.find_room("ops"))
        first = v1.ListRoomsResponse(rooms=[v1.Room(id="a", name="ops")], next_page_token="more")
        await peer.answer(v1.ListRoomsRequest, first)
        request = await peer.answer(v1.ListRoomsRequest, v1.ListRoomsResponse(rooms=[v1.Room(id="b", name="ops")]))
        self.assertEqual(request.page_token, "more")
        with self.assertRaisesRegex(hansard.InvalidError, "use one of a, b"):
            await finding
