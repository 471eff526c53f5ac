import asyncio
import time
from unittest import mock

from google.rpc import code_pb2
from scripted import OTHER, ROOM, Peer, RouterTest, message, status

import hansard
from hansard import v1

FINAL, LOST, PROVISIONAL = v1.COMMIT_STATE_FINAL, v1.COMMIT_STATE_LOST, v1.COMMIT_STATE_PROVISIONAL


def commit(seq: int, *, provisional: bool = True) -> v1.Commit:
    return v1.Commit(room=ROOM, seq=seq, provisional=provisional)


async def ack(peer: Peer, seq: int, *, provisional: bool = True) -> v1.SendMessageRequest:
    return await peer.answer(v1.SendMessageRequest, v1.SendMessageResponse(commit=commit(seq, provisional=provisional)))


async def send(client: hansard.Client, peer: Peer, seq: int, thread_seq: int = 0) -> v1.SendMessageRequest:
    return (await asyncio.gather(ack(peer, seq), client.send(ROOM, "text", thread_seq=thread_seq)))[0]


async def edit(client: hansard.Client, peer: Peer, seq: int, target_seq: int) -> v1.EditMessageRequest:
    acked = peer.answer(v1.EditMessageRequest, v1.EditMessageResponse(commit=commit(seq)))
    return (await asyncio.gather(acked, client.api.edit_message(room=ROOM, target_seq=target_seq, text="edited")))[0]


async def check(peer: Peer, states: dict[int, v1.CommitState]) -> None:
    request = await peer.answer(v1.CheckCommitsRequest, v1.CheckCommitsResponse(states=states.values()))
    assert request == v1.CheckCommitsRequest(room=ROOM, seqs=states), request


class ProvisionalTest(RouterTest):
    async def test_any_provisional_call_is_reported_before_it_returns(self) -> None:
        handler = mock.Mock()
        client, peer = await self.connect(hansard.Client(self.url, "token", on_provisional=handler))
        for provisional in (False, True):
            erased = self.start(client.api.erase_messages(room=ROOM))
            call_id, request = await peer.call(v1.EraseMessagesRequest)
            await peer.send(reply=v1.Reply(id=call_id, provisional=provisional, body={}))
            await erased
        handler.assert_called_once_with("hansard.v1.AuditService/EraseMessages", request.request_id)

    async def test_lost_changes_are_resent_in_order_with_their_ids_and_new_targets(self) -> None:
        client, peer = await self.connect()
        await send(client, peer, 4)
        sent, edited = await send(client, peer, 5), await edit(client, peer, 6, target_seq=5)
        reply = await send(client, peer, 7, thread_seq=5)
        settled = self.start(client.settled())

        await check(peer, {4: FINAL, 5: PROVISIONAL, 6: PROVISIONAL, 7: PROVISIONAL})
        await check(peer, {5: LOST, 6: LOST, 7: LOST})
        await peer.answer(v1.SendMessageRequest, status(code_pb2.RESOURCE_EXHAUSTED, "RESCUE_UNDER_WAY", retry=True))
        edited.target_seq = reply.thread_seq = 900
        self.assertEqual(await ack(peer, 900, provisional=False), sent)
        final = v1.EditMessageResponse(commit=commit(901, provisional=False))
        self.assertEqual(await peer.answer(v1.EditMessageRequest, final), edited)
        self.assertEqual(await ack(peer, 902), reply)
        self.assertFalse(settled.done())
        await check(peer, {902: FINAL})
        await settled

    async def test_lost_change_is_reported_instead_of_resent_after_30_days(self) -> None:
        lost: list[hansard.HansardError] = []
        client, peer = await self.connect(hansard.Client(self.url, "token", on_lost=lost.append))
        sent = await send(client, peer, 5)
        with mock.patch("time.time", return_value=time.time() + 31 * 86_400):
            await check(peer, {5: LOST})
            await client.settled()
        reported = [(type(error), error.request_id) for error in lost]
        self.assertEqual(reported, [(hansard.UnknownOutcomeError, sent.request_id)])

    async def test_deleted_text_is_not_resent_and_only_a_real_loss_is_reported(self) -> None:
        lost: list[hansard.HansardError] = []
        client, peer = await self.connect(hansard.Client(self.url, "token", on_lost=lost.append))
        await send(client, peer, 5)
        await edit(client, peer, 6, target_seq=5)
        await asyncio.gather(
            client.api.redact_message(room=ROOM, target_seq=5),
            peer.answer(v1.RedactMessageRequest, v1.RedactMessageResponse(commit=commit(7))),
        )
        await asyncio.gather(
            client.api.remove_member(room=ROOM, person=OTHER),
            peer.answer(v1.RemoveMemberRequest, v1.RemoveMemberResponse(commit=commit(8))),
        )
        await send(client, peer, 9)
        refused = await send(client, peer, 10)

        await check(peer, {7: LOST, 8: LOST, 9: LOST, 10: LOST})
        await peer.answer(v1.RedactMessageRequest, status(code_pb2.NOT_FOUND, "TARGET_UNKNOWN"))
        await peer.answer(v1.RemoveMemberRequest, v1.RemoveMemberResponse(commit=commit(900, provisional=False)))
        await peer.answer(v1.SendMessageRequest, status(code_pb2.ALREADY_EXISTS, "REQUEST_REUSED"))
        await peer.answer(v1.SendMessageRequest, status(code_pb2.NOT_FOUND, "ROOM_UNKNOWN"))
        await self.start(client.settled())
        self.assertEqual([(error.reason, error.request_id) for error in lost], [("ROOM_UNKNOWN", refused.request_id)])

    async def test_change_beyond_the_memory_limit_is_reported(self) -> None:
        self.enterContext(mock.patch("hansard._provisional.MAX_KEPT_BYTES", 1500))
        client, peer = await self.connect()
        await send(client, peer, 1)
        with self.assertLogs("hansard", "ERROR") as logs:
            not_kept = await send(client, peer, 2)
        self.assertIn(not_kept.request_id, logs.output[0])
        await check(peer, {1: FINAL})

    async def test_close_ends_the_checks_and_fails_settled(self) -> None:
        client, peer = await self.connect()
        await send(client, peer, 1)
        settled = self.start(client.settled())
        await peer.call(v1.CheckCommitsRequest)
        await client.close()
        self.assertEqual([task for task in asyncio.all_tasks() if task.get_name().startswith("hansard")], [])
        with self.assertRaises(hansard.ClosedError):
            await settled

    async def test_bot_resends_a_reply_only_if_its_message_survived_and_continues_after_the_gap(self) -> None:
        client, peer = await self.connect()
        self.start(hansard.serve_bot(client, lambda it: it.reply(f"re: {it.text}")))
        room = v1.SyncedRoom(room=v1.Room(), unread=v1.Unread(room=ROOM, head_seq=1))
        await peer.answer(v1.SyncRoomsRequest, v1.SyncRoomsResponse(rooms=[room]))
        await peer.expect_follow(1)
        await peer.send(event=message(2, "survives"))
        await peer.send(event=message(3, "lost"))
        reply = await ack(peer, 4)
        await peer.answer(v1.MarkReadRequest, v1.MarkReadResponse())
        await ack(peer, 5)
        await peer.answer(v1.MarkReadRequest, v1.MarkReadResponse())

        await check(peer, {4: LOST, 5: LOST})
        page = await peer.answer(v1.ListHistoryRequest, v1.ListHistoryResponse(events=[message(2)]))
        self.assertEqual((page.after_seq, await ack(peer, 902, provisional=False)), (1, reply))
        restored = v1.Event(room=ROOM, seq=900, kind="room_restored", target_seq=2)
        await peer.answer(v1.ListHistoryRequest, v1.ListHistoryResponse(events=[restored]))
        await self.start(client.settled())

        await peer.send(gap=v1.Gap(room=ROOM, from_seq=3, to_seq=899, reason=v1.GAP_REASON_LOST))
        await peer.send(event=restored)
        await peer.send(event=message(901, "lost"))
        self.assertEqual((await ack(peer, 903, provisional=False)).request_id, hansard.reply_id(ROOM, 901, 0))
