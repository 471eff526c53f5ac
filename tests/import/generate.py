#!/usr/bin/env python3
"""Generates a Slack or Mattermost export of any size, and a manifest of what importing it must produce."""

import argparse
import dataclasses
import datetime
import hashlib
import itertools
import json
import pathlib
import random
import zipfile
from collections.abc import Iterable, Iterator
from typing import IO, Any

USERS = 200
CHANNELS = 40
# The history covers three years, from 1 January 2023.
START_MS = 1_672_531_200_000
SPAN_MS = 3 * 365 * 86_400_000
WORDS = (
    *("the", "release", "is", "ready", "for", "review", "and", "we", "deploy", "after", "lunch", "customer", "asked"),
    *("about", "invoice", "latency", "dropped", "since", "Monday", "please", "check", "dashboard", "Größe", "会議"),
)


@dataclasses.dataclass
class Message:
    time_ms: int
    author: int
    text: str
    # The time of the thread's first message, if this is a reply.
    thread_ms: int | None
    # The user who reacted to the message.
    reactor: int | None


@dataclasses.dataclass
class Channel:
    number: int
    size: int
    seed: int

    @property
    def name(self) -> str:
        return f"channel-{self.number}"

    @property
    def members(self) -> list[int]:
        return list(range(0, USERS, self.number % 10 + 1))

    def messages(self) -> Iterator[Message]:
        """Yields the messages, oldest first. A fifth are replies, and a tenth have a reaction."""
        dice, members, step = random.Random(f"{self.seed}/{self.number}"), self.members, SPAN_MS // max(self.size, 1)
        root_ms = None
        for position in range(self.size):
            time_ms = START_MS + position * step + dice.randrange(step)
            text = " ".join(dice.choices(WORDS, k=dice.randint(3, 30)))
            thread_ms = root_ms if dice.random() < 0.2 else None
            reactor = dice.choice(members) if dice.random() < 0.1 else None
            root_ms = thread_ms or time_ms
            yield Message(time_ms, dice.choice(members), text, thread_ms, reactor)


class Summary:
    """The counts of a room's history, and a hash of its messages in order."""

    def __init__(self) -> None:
        self.messages = self.replies = self.reactions = 0
        self._hash = hashlib.sha256()

    def add_message(self, time_us: int, text: str, is_reply: bool) -> None:
        self.messages += 1
        self.replies += is_reply
        self._hash.update(f"{time_us} {text}\n".encode())

    def to_json(self) -> dict[str, int | str]:
        counts = {"messages": self.messages, "replies": self.replies, "reactions": self.reactions}
        return {**counts, "sha256": self._hash.hexdigest()}


def plan_channels(messages: int, seed: int) -> list[Channel]:
    """Divides the messages so that channel n is n times smaller than the first, which has about a quarter of them."""
    total = sum(1 / number for number in range(1, CHANNELS + 1))
    sizes = [int(messages / total / number) for number in range(1, CHANNELS + 1)]
    sizes[0] += messages - sum(sizes)
    return [Channel(number, size, seed) for number, size in enumerate(sizes)]


def email(user: int) -> str:
    return f"user{user}@example.com"


def slack_user(user: int) -> str:
    return f"U{user:010}"


def slack_time(time_ms: int) -> str:
    return f"{time_ms // 1000}.{time_ms % 1000:03}000"


def slack_message(message: Message) -> dict[str, Any]:
    fields: dict[str, Any] = {"type": "message", "ts": slack_time(message.time_ms), "text": message.text}
    fields["user"] = slack_user(message.author)
    # Slack repeats each text as blocks, which more than doubles the size of an export.
    section = {"type": "rich_text_section", "elements": [{"type": "text", "text": message.text}]}
    fields["blocks"] = [{"type": "rich_text", "block_id": "b1", "elements": [section]}]
    if message.thread_ms is not None:
        fields["thread_ts"] = slack_time(message.thread_ms)
    if message.reactor is not None:
        fields["reactions"] = [{"name": "+1", "users": [slack_user(message.reactor)], "count": 1}]
    return fields


def write_slack(archive: zipfile.ZipFile, channels: list[Channel]) -> None:
    users = [
        {"id": slack_user(user), "team_id": "T0000000001", "name": f"user{user}", "real_name": f"User {user}"}
        | {"profile": {"email": email(user)}}
        for user in range(USERS)
    ]
    archive.writestr("users.json", json.dumps(users))
    listed = [
        {"id": f"C{channel.number:010}", "name": channel.name, "created": START_MS // 1000, "creator": slack_user(0)}
        | {"members": [slack_user(user) for user in channel.members]}
        for channel in channels
    ]
    archive.writestr("channels.json", json.dumps(listed))
    for channel in channels:
        for day, messages in itertools.groupby(channel.messages(), lambda message: message.time_ms // 86_400_000):
            date = datetime.date(1970, 1, 1) + datetime.timedelta(days=day)
            archive.writestr(f"{channel.name}/{date}.json", json.dumps([slack_message(each) for each in messages]))


def mattermost_post(message: Message) -> dict[str, Any]:
    fields: dict[str, Any] = {"user": f"user{message.author}", "message": message.text, "create_at": message.time_ms}
    if message.reactor is not None:
        fields["reactions"] = [{"user": f"user{message.reactor}", "create_at": message.time_ms, "emoji_name": "+1"}]
    return fields


def mattermost_threads(channel: Channel) -> Iterator[dict[str, Any]]:
    for _, thread in itertools.groupby(channel.messages(), lambda message: message.thread_ms or message.time_ms):
        root, *replies = map(mattermost_post, thread)
        yield root | {"team": "example", "channel": channel.name, "replies": replies}


def write_lines(file: IO[bytes], kind: str, values: Iterable[Any]) -> None:
    for value in values:
        file.write(json.dumps({"type": kind, kind: value}).encode() + b"\n")


def write_mattermost(archive: zipfile.ZipFile, channels: list[Channel]) -> None:
    with archive.open("import.jsonl", "w", force_zip64=True) as file:
        write_lines(file, "version", [1])
        write_lines(file, "team", [{"name": "example", "display_name": "Example", "type": "I"}])
        listed = ({"team": "example", "name": each.name, "display_name": each.name, "type": "O"} for each in channels)
        write_lines(file, "channel", listed)
        for user in range(USERS):
            roles = "channel_user channel_admin" if user == 0 else "channel_user"
            joined = [{"name": channel.name, "roles": roles} for channel in channels if user in channel.members]
            account = {"username": f"user{user}", "email": email(user), "first_name": "User", "last_name": str(user)}
            write_lines(file, "user", [account | {"teams": [{"name": "example", "channels": joined}]}])
        # Mattermost exports posts in the order of their random ids, so channels are mixed and times do not ascend.
        posts = filter(None, itertools.chain.from_iterable(itertools.zip_longest(*map(mattermost_threads, channels))))
        while batch := list(itertools.islice(posts, 10_000)):
            random.Random(len(batch)).shuffle(batch)
            write_lines(file, "post", batch)


WRITERS = {"slack": write_slack, "mattermost": write_mattermost}


def generate(path: pathlib.Path, source: str, messages: int, seed: int) -> dict[str, dict[str, int | str]]:
    """Writes an export, and returns the summary of each channel by name."""
    channels = plan_channels(messages, seed)
    with zipfile.ZipFile(path, "w", zipfile.ZIP_DEFLATED, compresslevel=1) as archive:
        WRITERS[source](archive, channels)
    manifest = {}
    for channel in channels:
        summary = Summary()
        for message in channel.messages():
            summary.add_message(message.time_ms * 1000, message.text, message.thread_ms is not None)
            summary.reactions += message.reactor is not None
        manifest[channel.name] = summary.to_json()
    return manifest


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("file", type=pathlib.Path, help="the ZIP file to write; the manifest is printed")
    parser.add_argument("--source", choices=WRITERS, default="slack")
    parser.add_argument("--messages", type=int, default=1_000_000)
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    print(json.dumps(generate(options.file, options.source, options.messages, options.seed), indent=2))


if __name__ == "__main__":
    main()
