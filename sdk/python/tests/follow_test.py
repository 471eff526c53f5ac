from collections.abc import AsyncGenerator

from google.rpc import code_pb2
from scripted import ROOM, RouterTest, message, status

from hansard import v1
from hansard._subscriptions import MAX_BUFFER_BYTES

STOPPED = v1.Unfollowed(room=ROOM)
ENDED = v1.Unfollowed(room=ROOM, status=status(code_pb2.PERMISSION_DENIED, "MEMBERSHIP_ENDED"))
RATE_LIMITED = v1.Refusal(room=ROOM, status=status(code_pb2.RESOURCE_EXHAUSTED, "RATE_LIMITED", retry=True))


async def seqs(events: AsyncGenerator[v1.Event, None], count: int) -> list[int]:
    return [(await anext(events)).seq for _ in range(count)]


class FollowTest(RouterTest):
    async def test_duplicates_are_dropped_and_skipped_seqs_are_fetched_again(self) -> None:
        client, peer = await self.connect()
        reading = self.start(seqs(client.follow(ROOM), 3))
        await peer.expect_follow(0)
        for seq in (1, 1, 3):
            await peer.send(event=message(seq))
        await peer.expect_unfollow()
        await peer.send(unfollowed=STOPPED)
        await peer.expect_follow(1)
        for seq in (2, 3):
            await peer.send(event=message(seq))
        self.assertEqual(await reading, [1, 2, 3])

    async def test_full_buffer_pauses_the_follow_and_loses_nothing_to_its_stale_end(self) -> None:
        client, peer = await self.connect()
        events = client.follow(ROOM)
        reading = self.start(seqs(events, 1))
        await peer.expect_follow(0)
        await peer.send(event=message(1))
        await reading
        for seq in (2, 3, 4):
            await peer.send(event=message(seq, "x" * (MAX_BUFFER_BYTES // 2)))
        await peer.expect_unfollow()
        reading = self.start(seqs(events, 3))
        await peer.expect_follow(3)
        await peer.send(unfollowed=ENDED)
        await peer.send(unfollowed=STOPPED)
        await peer.send(event=message(4))
        self.assertEqual(await reading, [2, 3, 4])

    async def test_two_readers_of_a_room_have_their_own_cursors(self) -> None:
        client, peer = await self.connect()
        ahead = self.start(seqs(client.follow(ROOM, 2), 1))
        await peer.expect_follow(2)
        behind = self.start(seqs(client.follow(ROOM), 3))
        await peer.expect_unfollow()
        await peer.send(unfollowed=STOPPED)
        await peer.expect_follow(0)
        for seq in (1, 2, 3):
            await peer.send(event=message(seq))
        self.assertEqual((await ahead, await behind), ([3], [1, 2, 3]))

    async def test_rate_limited_follow_is_repeated_and_a_gap_starts_after_the_cursor(self) -> None:
        client, peer = await self.connect()
        reading = self.start(anext(client.follow_with_gaps(ROOM, 4)))
        await peer.expect_follow(4)
        await peer.send(refusal=RATE_LIMITED)
        await peer.expect_follow(4)
        await peer.send(gap=v1.Gap(room=ROOM, from_seq=2, to_seq=9))
        self.assertEqual(await reading, v1.Gap(room=ROOM, from_seq=5, to_seq=9))

    async def test_rate_limited_unfollow_does_not_block_the_room(self) -> None:
        client, peer = await self.connect()
        abandoned = self.start(seqs(client.follow(ROOM), 1))
        await peer.expect_follow(0)
        abandoned.cancel()
        await peer.expect_unfollow()
        reading = self.start(seqs(client.follow(ROOM), 1))
        await peer.send(refusal=RATE_LIMITED)
        peer = await self.accept()
        await peer.expect_follow(0)
        await peer.send(event=message(1))
        self.assertEqual(await reading, [1])
