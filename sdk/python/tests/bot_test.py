import asyncio
from unittest import mock

from google.rpc import code_pb2
from scripted import ME, OTHER, ROOM, Peer, RouterTest, message, status

import hansard
from hansard import v1

UNREAD = v1.Unread(room=ROOM, head_seq=4)
ROOMS = v1.SyncRoomsResponse(rooms=[v1.SyncedRoom(id=ROOM, room=v1.Room(id=ROOM), unread=UNREAD)])


async def deliver(peer: Peer) -> None:
    await peer.answer(v1.SyncRoomsRequest, ROOMS)
    await peer.expect_follow(4)
    await peer.send(event=message(5))


class BotTest(RouterTest):
    def setUp(self) -> None:
        self.enterContext(mock.patch("hansard._bot.HANDLER_PAUSES_S", (0, 0)))
        self.enterContext(mock.patch("hansard._bot.POLL_INTERVAL_S", 0))

    async def test_older_cluster_is_polled(self) -> None:
        client, peer = await self.connect(feature_level=0)
        self.start(hansard.serve_bot(client, mock.AsyncMock()))
        await peer.answer(v1.ListUnreadRequest, v1.ListUnreadResponse())
        await peer.answer(v1.ListUnreadRequest, v1.ListUnreadResponse(unread=[UNREAD]))
        await peer.expect_follow(4)

    async def test_room_list_is_polled_while_rooms_are_unreachable(self) -> None:
        client, peer = await self.connect()
        self.start(hansard.serve_bot(client, mock.AsyncMock()))
        await peer.answer(v1.SyncRoomsRequest, v1.SyncRoomsResponse(incomplete=True))
        await peer.answer(v1.SyncRoomsRequest, ROOMS)
        await peer.expect_follow(4)

    async def test_own_membership_is_found_on_a_later_page(self) -> None:
        client, peer = await self.connect()
        self.start(hansard.serve_bot(client, mock.AsyncMock()))
        room = v1.SyncedRoom(room=v1.Room(), unread=v1.Unread(room=ROOM, read_seq=2, head_seq=9, messages=1))
        await peer.answer(v1.SyncRoomsRequest, v1.SyncRoomsResponse(rooms=[room]))
        others = v1.ListMembersResponse(members=[v1.Member(person=OTHER, since_seq=1)], next_page_token="more")
        await peer.answer(v1.ListMembersRequest, others)
        await peer.answer(v1.ListMembersRequest, v1.ListMembersResponse(members=[v1.Member(person=ME, since_seq=6)]))
        await peer.expect_follow(6)

    async def test_refused_room_list_ends_a_starting_bot(self) -> None:
        client, peer = await self.connect()
        serving = self.start(hansard.serve_bot(client, mock.AsyncMock()))
        await peer.answer(v1.SyncRoomsRequest, status(code_pb2.PERMISSION_DENIED, "SCOPE_MISSING"))
        with self.assertRaisesRegex(hansard.RefusedError, "SCOPE_MISSING"):
            await serving

    async def test_stray_cancellation_and_failing_error_callback_do_not_block_the_room(self) -> None:
        client, peer = await self.connect()
        handler, on_error = mock.AsyncMock(side_effect=asyncio.CancelledError), mock.AsyncMock(side_effect=OSError)
        self.start(hansard.serve_bot(client, handler, on_error=on_error))
        with self.assertLogs("hansard", "ERROR") as logs:
            await deliver(peer)
            _, mark = await peer.call(v1.MarkReadRequest)
        self.assertEqual((mark.seq, handler.await_count, on_error.await_count), (5, 3, 1))
        self.assertIn(f"seq 5 of room {ROOM}", logs.output[0])

    async def test_close_during_a_reply_is_not_a_handler_failure(self) -> None:
        client, peer = await self.connect()
        on_error = mock.Mock()
        serving = self.start(hansard.serve_bot(client, lambda it: it.reply("re", in_thread=True), on_error=on_error))
        await deliver(peer)
        _, reply = await peer.call(v1.SendMessageRequest)
        self.assertEqual((reply.request_id, reply.thread_seq), (hansard.reply_id(ROOM, 5, 0), 5))
        await client.close()
        with self.assertRaises(hansard.ClosedError):
            await serving
        on_error.assert_not_called()
