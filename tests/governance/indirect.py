"""Tests that a legal hold reaches content from other accounts: the user's bots, and emoji that the user saw."""

import base64
import re
from collections.abc import Callable

from cluster import Cluster, Export, Refused
from drivers import picture, unique
from profiles import HELD_USER

BOT, ARTIST = "custodian-bot", "artist"


class IndirectContent:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster, self.text = cluster, unique()
        self.bot = cluster.call(HELD_USER, "CreateBot", name=unique())["person"]["id"]
        token = cluster.command("token", "create", "test", "--for", self.bot, caller=HELD_USER)
        cluster.set_token(BOT, re.findall(r"hansard_[\w-]+", token)[0])
        room = cluster.call(BOT, "CreateRoom", name=unique())["room"]["id"]
        cluster.call(BOT, "SendMessage", room=room, text=self.text)

        removed, self.current = unique(), unique()
        self.pictures = {}
        for name in (removed, self.current):
            cluster.call(ARTIST, "AddEmoji", name=name, picture=picture())
            data = cluster.call(ARTIST, "GetPictures", emoji=[name])["pictures"][0]["data"]
            self.pictures[name] = base64.b64decode(data)
        room = cluster.call(HELD_USER, "CreateRoom", name=unique())["room"]["id"]
        cluster.call(HELD_USER, "SendMessage", room=room, text=f":{removed}: :{self.current}:")
        cluster.call(ARTIST, "RemoveEmoji", name=removed)

    def check(self, officer: str, export: Callable[[str], Export]) -> None:
        """Runs after everything else has expired."""
        cluster = self.cluster
        for user in (self.bot, cluster.id(ARTIST)):
            try:
                cluster.command("audit", "forget", user, "--ground=GDPR 17", caller=officer)
            except Refused as refused:
                assert str(refused).startswith("hansard audit forget: 3 "), refused
            else:
                raise AssertionError(f"`audit forget` does not report the hold for {user}")
        exported = export(f"--person={cluster.id(HELD_USER)}").everything
        assert self.text.encode() in exported, "a bot's message is missing from its owner's export"
        assert cluster.call(HELD_USER, "GetPictures", emoji=[self.current]).get("pictures"), "a held emoji was removed"
        folder, config = cluster.data / "emoji", cluster.data / "dev/worker.toml"
        cluster.command("worker", "emoji", *self.pictures, "--config", config, "--folder", folder)
        assert {path.read_bytes() for path in folder.iterdir()} == set(self.pictures.values()), "wrong emoji pictures"
