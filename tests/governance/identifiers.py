"""Tests the identifiers that users choose: the names of new accounts, and the ids in mentions."""

import base64
import datetime
import hashlib
import secrets

from cluster import Cluster, Json, Refused, wait
from drivers import COLLEAGUE, TRADER, unique


class AccountNames:
    """Writes each field of the class `account_name`. No policy may be active yet."""

    def __init__(self, cluster: Cluster, operator: str) -> None:
        self.cluster = cluster
        subject, self.assigned, name, user_name = (unique() for _ in range(4))
        cluster.call(COLLEAGUE, "ResolvePerson", subject=subject)
        secret = secrets.token_bytes(32)
        digest = base64.b64encode(hashlib.sha256(secret).digest()).decode()
        cluster.call(operator, "CreateInvitation", secretHash=digest, name=self.assigned)
        token = base64.urlsafe_b64encode(secret).decode().rstrip("=")
        host = cluster.address.replace("127.0.0.1", "localhost")
        headers = {"authorization": f"Bearer hansard_{token}", "host": host, "origin": f"http://{host}"}
        status, response = cluster.request(
            "POST", cluster.address, "/v1/invitation", {"name": name, "user_name": user_name}, headers
        )
        assert status == 204, response
        self.invited = cluster.call(operator, "FindPeople", query=name)["people"][0]["id"]
        self.chosen = name, user_name
        self.authors = {subject: cluster.id(COLLEAGUE), self.assigned: cluster.id(operator)}
        self.authors |= dict.fromkeys(self.chosen, self.invited)
        # A closed group DM keeps its members when a barrier separates them.
        self.group = cluster.call(COLLEAGUE, "OpenGroupTalk", people=[self.invited, cluster.id(TRADER)])["room"]["id"]
        cluster.call(operator, "CloseRoom", room=self.group, reason="test")

    def invite(self, operator: str, sponsor: str) -> None:
        """Writes the names of accounts that exist before their invitation is accepted. Content rules apply to each."""
        ends = (datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=1)).isoformat()
        for caller, method, names, others in (
            (operator, "InviteByEmail", ("name", "email"), {}),
            (sponsor, "CreateGuest", ("name", "email", "organisation"), {"ends": ends}),
        ):
            values = {name: unique() for name in names}
            self.authors |= dict.fromkeys(values.values(), self.cluster.id(caller))
            for refused in (None, *names):
                body = values | ({refused: unique("refuse")} if refused else {})
                domain = f"{unique()}.example.com"
                try:
                    self.cluster.call(caller, method, **body | {"email": f"{body['email']}@{domain}"}, **others)
                except Refused as error:
                    assert refused and error.reason == "CONTENT_REFUSED", error
                else:
                    assert not refused, f"no content rule checks {method}.{refused}"

    def check_barrier(self) -> None:
        colleague_view, trader_view = (
            str(self.cluster.call(caller, "GetPeople", ids=[self.invited])) for caller in (COLLEAGUE, TRADER)
        )
        assert (
            all(name in colleague_view and name not in trader_view for name in self.chosen)
            and self.assigned in trader_view
        ), (colleague_view, trader_view)
        colleague_view, trader_view = (
            self.cluster.call(caller, "GetRoom", room=self.group)["room"]["name"] for caller in (COLLEAGUE, TRADER)
        )
        assert (
            self.chosen[0] in colleague_view and self.chosen[0] not in trader_view and self.assigned in trader_view
        ), (colleague_view, trader_view)


def check_mentions(cluster: Cluster) -> None:
    """Checks that mentions keep only the ids of existing users and groups."""
    room = cluster.call(COLLEAGUE, "CreateRoom", name="mentions", visibility="VISIBILITY_PRIVATE")["room"]["id"]
    user, unknown = cluster.id("bob"), b"sell before noon".hex()
    group = cluster.call(COLLEAGUE, "CreateCustomGroup", name=unique(), members=[user])["group"]
    body = {"room": room, "text": "hello", "mentions": [unknown, user], "mentionGroups": [group, unknown]}
    seq = cluster.call(COLLEAGUE, "SendMessage", **body)["commit"]["seq"]
    cluster.call(COLLEAGUE, "EditMessage", targetSeq=seq, **body)
    cluster.call(COLLEAGUE, "ScheduleMessage", sendAt="2020-01-01T00:00:00Z", **body)
    cluster.send_frame(COLLEAGUE, **body)

    def texts() -> list[Json]:
        events = cluster.call(COLLEAGUE, "ListHistory", room=room)["events"]
        return [event for event in events if event["kind"] in ("message", "edit")]

    wait("a scheduled message", lambda: len(texts()) == 4)
    for event in texts():
        assert (event["mentions"], event["mentionGroups"]) == ([user], [group]), event


def check_direct_message(cluster: Cluster, researcher: str) -> None:
    """Checks that a user's id as Slack's `channel` opens no direct message across a barrier."""
    cluster.call_slack_api(researcher, "chat.postMessage", channel=cluster.id(COLLEAGUE), text="hello")
    try:
        cluster.call_slack_api(researcher, "chat.postMessage", channel=cluster.id(TRADER), text="hello")
    except Refused as refused:
        assert "restricted_action" in str(refused), refused
    else:
        raise AssertionError("chat.postMessage reaches a user across the barrier")
    rooms = cluster.pages(TRADER, "ListRooms", "rooms")
    assert cluster.id(researcher) not in [room.get("peer") for room in rooms], "the trader has the direct message"
