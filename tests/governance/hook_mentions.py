"""Tests whom the names in a webhook's message mention. The router looks them up on the webhook's behalf."""

import base64
import hashlib
import secrets

from cluster import Cluster, Json
from drivers import COLLEAGUE, TRADER, unique
from imports import ImportedHistory


class Hook:
    """An incoming webhook that may mention users, in a new public room."""

    def __init__(self, cluster: Cluster, creator: str, members: list[str]) -> None:
        self.cluster, self.creator = cluster, creator
        self.room = cluster.call(creator, "CreateRoom", name=unique(), visibility="VISIBILITY_PUBLIC")["room"]["id"]
        for member in members:
            cluster.call(creator, "InviteMember", room=self.room, person=cluster.id(member))
        secret = secrets.token_bytes(32)
        digest = base64.b64encode(hashlib.sha256(secret).digest()).decode()
        hook = {"kind": "HOOK_KIND_INCOMING", "name": "alerts", "secretHash": digest, "allowMentions": True}
        cluster.call(creator, "CreateHook", room=self.room, **hook)
        self.path = f"/hooks/{self.room}{secret.hex()}"

    def post(self, text: str) -> tuple[set[str], set[str]]:
        """Returns the users and the groups that the message mentions."""
        self.cluster.post_to_hook(self.path, {"text": text})
        events: list[Json] = self.cluster.call(self.creator, "ListHistory", room=self.room)["events"]
        message = [event for event in events if event["kind"] == "message"][-1]
        return set(message.get("mentions", [])), set(message.get("mentionGroups", []))

    def has_notified(self, user: str) -> bool:
        return self.room in str(self.cluster.call(user, "ListMentions"))


def check_hook_mentions(cluster: Cluster, researcher: str) -> None:
    """Checks that a name mentions neither a user nor a group across a barrier."""
    colleague, trader = cluster.id(COLLEAGUE), cluster.id(TRADER)
    desk_name, office_name = unique(), unique()
    desk = cluster.call(TRADER, "CreateCustomGroup", name=desk_name, members=[trader])["group"]
    office = cluster.call(COLLEAGUE, "CreateCustomGroup", name=office_name, members=[colleague])["group"]
    texts = (
        f"@{COLLEAGUE} @{TRADER} @{office_name} @{desk_name}",
        f"<@U7|{COLLEAGUE}> <@U8|{TRADER}> <!subteam^S7|@{office_name}> <!subteam^S8|@{desk_name}>",
    )
    control, separated = Hook(cluster, "bob", [COLLEAGUE, TRADER]), Hook(cluster, researcher, [COLLEAGUE])
    for text in texts:
        found = control.post(text)
        assert found == ({colleague, trader}, {office, desk}), f"control: {text} mentions {found}"
        found = separated.post(text)
        assert found == ({colleague}, {office}), f"across a barrier, {text} mentions {found}"
    separated.post(f"<@{trader}> <!subteam^{desk}>")
    assert control.has_notified(TRADER) and separated.has_notified(COLLEAGUE), "control: a mention is not listed"
    assert not separated.has_notified(TRADER), "a webhook's mention reaches the trader"


def check_imported_id(history: ImportedHistory) -> None:
    """Checks that a Slack id without a label mentions the member whom an import has last matched to it."""
    cluster = history.cluster
    hook = Hook(cluster, COLLEAGUE, ["bob", TRADER])
    assert hook.post("<@U1>") == (set(), set()), "an unknown Slack id mentions a user"
    for user in ("bob", TRADER):
        history.call("MatchUsers", users=[{"sourceId": "U1", "person": cluster.id(user)}])
        cluster.settle()
        found = hook.post("<@U1>")
        assert found == ({cluster.id(user)}, set()), f"the Slack id of {user} mentions {found}"
        assert hook.has_notified(user), f"the mention is not listed for {user}"
