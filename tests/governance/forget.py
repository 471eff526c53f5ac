"""Tests that `audit forget` covers withheld rooms, bots and private texts."""

import base64
import hashlib
import json
import os
import time

from cluster import Cluster, Refused
from drivers import unique

USER, BOT = "erasedowner", "erasedbot"


def withhold_room(cluster: Cluster, caller: str) -> str:
    """Requests a room that a content rule holds for review, and returns its name."""
    name = unique("withhold")
    try:
        cluster.call(caller, "CreateRoom", name=name, visibility="VISIBILITY_PUBLIC")
    except Refused as refused:
        assert refused.reason == "HELD_FOR_REVIEW", refused
        return name
    raise AssertionError("the room was not held for review")


class BotOwner:
    """A user with content outside their own rooms and profile."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster, self.marker = cluster, unique()
        self.room_name = withhold_room(cluster, USER)
        self.bot = cluster.call(USER, "CreateBot", name=self.marker)["person"]["id"]
        # Settings need a token that is not limited to scopes.
        secret, expires = os.urandom(32), time.strftime("%FT%TZ", time.gmtime(time.time() + 3600))
        digest = base64.b64encode(hashlib.sha256(secret).digest()).decode()
        cluster.call(USER, "CreateToken", person=self.bot, label=self.marker, secretHash=digest, expires=expires)
        cluster.set_token(BOT, "hansard_" + base64.urlsafe_b64encode(secret).decode().rstrip("="))
        cluster.call(BOT, "SetProfile", name=f"{self.marker} renamed")
        for caller in (USER, BOT):
            cluster.call(caller, "SetSettings", settings=json.dumps({"note": self.marker}))

    def forget(self, officer: str) -> None:
        cluster = self.cluster
        command = "audit", "forget", cluster.id(USER), "--ground=GDPR 17"
        lines = cluster.command(*command, "--output=json", caller=officer).splitlines()
        rooms = [json.loads(line) for line in lines if line.startswith("{")]
        assert rooms and all("room" in room for room in rooms), lines
        served = [cluster.call(caller, "GetAccount") for caller in (USER, BOT)]
        served.append(cluster.call(officer, "ListCredentials", person=self.bot))
        assert self.marker not in str(served), served
        text = cluster.command(*command, caller=officer)
        assert "the names with which it was created" in text and self.bot in text, text
