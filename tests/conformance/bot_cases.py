"""Cases for the bot runner. README.md describes the handler that each driver provides."""

import asyncio
import hashlib
import pathlib

from cluster import User
from drivers import ROOT, kill_process, start_process
from trial import Trial, assert_equal, case

# The number of messages that a bot receives at once, so that it is still busy when a process is killed.
BURST = 15


async def replies(trial: Trial, bot: User, room: str, last: str = "last") -> list[str]:
    """Returns the bot's replies to all messages so far. The reply to one more message proves that none is pending."""
    await trial.user.send(room, last)
    await trial.user.wait_for_text(room, f"re: {last}")
    texts = await trial.user.texts(room, sender=bot)
    assert_equal(texts[-1], f"re: {last}")
    return texts[:-1]


def reply_id(room: str, seq: int, n: int) -> str:
    return hashlib.sha256(f"hansard.reply.v1:{room}:{seq}:{n}".encode()).hexdigest()[:32]


@case
async def bot_recognises_a_reply_from_another_sdk(trial: Trial) -> None:
    bot = await trial.user.new_bot()
    room = await trial.user.create_room(bot)
    for seq, n in (1, 0), (2**40, 17):
        derived = await trial.driver.request("reply_id", room=room, seq=seq, n=n)
        assert_equal(derived["request_id"], reply_id(room, seq, n))
    seq = await trial.user.send(room, "twice")
    await bot.call("MessageService/SendMessage", requestId=reply_id(room, seq, 0), room=room, text="earlier")
    await trial.start_bot(bot)
    assert_equal(await replies(trial, bot, room), ["earlier", "second"])


@case
async def bot_replies_in_threads_and_skips_automatic_messages(trial: Trial) -> None:
    bot = await trial.user.new_bot()
    room = await trial.user.create_room(bot)
    root = await trial.user.send(room, "root")
    await trial.user.send(room, "in a thread", threadSeq=root)
    await trial.user.send(room, "automatic", automatic=True)
    await bot.send(room, "own")
    deleted = await trial.user.send(room, "deleted")
    await trial.user.change("MessageService/RedactMessage", room=room, targetSeq=deleted)
    await trial.user.change("RoomService/SetRoomTopic", room=room, topic="not a message")
    await trial.start_bot(bot)
    assert_equal(await replies(trial, bot, room), ["own", "re: root", "re: in a thread"])
    posted = [event for event in await trial.user.history(room) if event.get("text", "").startswith("re: ")]
    assert_equal([int(event.get("threadSeq", 0)) for event in posted], [0, root, 0])
    assert all(event.get("automatic") for event in posted)


@case
async def bot_reports_a_failing_handler_and_continues(trial: Trial) -> None:
    bot = await trial.user.new_bot()
    room = await trial.user.create_room(bot)
    process = await trial.start_bot(bot)
    seq = await trial.user.send(room, "throw")
    assert_equal(await replies(trial, bot, room), [])
    await process.wait_for_notice("handling", room, seq + 1)
    assert_equal(process.seqs("handling", room), [seq, seq, seq, seq + 1])
    assert_equal(process.seqs("failed", room), [seq])


@case
async def bot_killed_after_replying_does_not_reply_again(trial: Trial) -> None:
    bot = await trial.user.new_bot()
    room, other = await trial.user.create_room(bot), await trial.user.create_room(bot)
    first = await trial.start_bot(bot, hang=True)
    await bot.wait_for_read_mark(room, await trial.user.send(room, "finished"))
    interrupted = await trial.user.send(room, "hang")
    await first.wait_for_notice("hanging", room, interrupted)
    # A handler that waits blocks only its own room.
    assert_equal(await replies(trial, bot, other), [])
    await first.kill()
    missed = await trial.user.send(room, "while down")
    second = await trial.start_bot(bot)
    assert_equal(await replies(trial, bot, room), ["re: finished", f"hung {first.process.pid}", "re: while down"])
    await second.wait_for_notice("handling", room, missed)
    assert_equal((second.seqs("handling", room)[:2], second.seqs("failed", room)), ([interrupted, missed], []))


@case
async def bot_answers_only_during_its_membership(trial: Trial) -> None:
    """The rooms are public, so the bot can read the messages that it must not answer."""
    user, bot = trial.user, await trial.user.new_bot()
    early, late = await user.create_room(public=True), await user.create_room(public=True)
    for room in early, late:
        await user.send(room, "before joining")
    await user.invite(early, bot)
    await user.send(early, "before starting")
    await trial.start_bot(bot)
    assert_equal(await replies(trial, bot, early), ["re: before starting"])

    await user.invite(late, bot)
    assert_equal(await replies(trial, bot, late, "joined"), [])
    await user.remove(late, bot)
    await user.send(late, "while removed")
    await user.invite(late, bot)
    assert_equal(await replies(trial, bot, late), ["re: joined"])

    direct = (await user.change("RoomService/OpenDirectRoom", person=bot.id))["room"]["id"]
    await user.send(direct, "hello")
    assert_equal(await replies(trial, bot, direct), ["re: hello"])


# Promise retries-are-safe: In each SDK, a bot answers every message once through its own crashes and the cluster's.
@case
async def bot_answers_once_through_crashes_and_kills(trial: Trial) -> None:
    bot = await trial.user.new_bot()
    room = await trial.user.create_room(bot)
    process = await trial.start_bot(bot)
    expected: list[str] = []

    async def keep_busy() -> None:
        """Sends a burst of messages, and returns while the bot is handling them."""
        texts = [f"message {len(expected) + number}" for number in range(BURST)]
        seqs = await asyncio.gather(*(trial.user.send(room, text) for text in texts))
        expected.extend(f"re: {text}" for _, text in sorted(zip(seqs, texts, strict=True)))
        await process.wait_for_notice("handling", room, min(seqs))

    for _ in range(2):
        await keep_busy()
        await process.kill()
        process = await trial.start_bot(bot)
    for victim in "router1", "router2", "leader":
        await trial.faults.synchronise()
        await keep_busy()
        await trial.faults.kill(victim)
        # The bot may be disconnected when it is added, and so miss the notification.
        added = await trial.user.create_room(bot)
        assert_equal(await replies(trial, bot, added, f"without {victim}"), [])
        await trial.faults.restart()
    assert_equal(await replies(trial, bot, room), expected)


# Promise manual-works: The example bots in the manual answer a message.
@case
async def example_bot_answers_ping(trial: Trial) -> None:
    source = pathlib.Path(trial.sdk.example[-1])
    assert source.read_text() in (ROOT / "docs/integrate/bots.md").read_text(), f"the manual differs from {source.name}"
    bot = await trial.user.new_bot()
    room = await trial.user.create_room(bot)
    urls = ",".join(f"http://{url.split('/')[2]}" for url in trial.urls)
    process = await start_process(trial.sdk.example, trial.log, HANSARD_URL=urls, HANSARD_TOKEN=bot.token)
    trial.cleanup.push_async_callback(kill_process, process)
    await trial.user.send(room, "hello")
    await bot.wait_for_read_mark(room, await trial.user.send(room, "ping"))
    assert_equal(await trial.user.texts(room, sender=bot), ["pong"])
