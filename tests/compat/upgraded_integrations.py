"""Tests webhooks, link previews and imports on the data of release 5bf2861, after its feature level has risen.

The steps use the recorded users, rooms and policy. That policy refuses order numbers such as ORD-1, asks for
confirmation of the word "falcon", and has an information barrier between Carol and Dave.
"""

import base64
import contextlib
import dataclasses
import hmac
import json
import pathlib
import queue
import secrets
import shutil
import threading
import urllib.parse
from collections.abc import Callable, Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

from compare import past
from observer import SERVICES, TIMEOUT_SECONDS, Cluster, Refused, eventually, http
from observer_5bf2861 import SMALL
from upgraded_cluster import RAISED_LEVEL, change, history, raise_level, release, wait_until_applied

Json = dict[str, Any]

# The time of every imported conversation's first message, in seconds since 1970 and as the API returns it.
WRITTEN_SECONDS, WRITTEN = 1_600_000_000, "2020-09-13T12:26:40Z"
# The titles of the linked pages, by path.
TITLES = {"/agenda": "Agenda", "/minutes": "Minutes", "/order": "Status of ORD-1"}

SERVICES["CreateHook"] = "HookService"


@dataclasses.dataclass
class Request:
    path: str
    headers: dict[str, str]
    body: bytes

    def signed_body(self, secret: str) -> str:
        """Verifies the Standard Webhooks signature, and returns the body."""
        key = base64.b64decode(secret.removeprefix("whsec_"))
        signed = f"{self.headers['webhook-id']}.{self.headers['webhook-timestamp']}.".encode() + self.body
        expected = "v1," + base64.b64encode(hmac.digest(key, signed, "sha256")).decode()
        assert self.headers["webhook-signature"] == expected, self
        return self.body.decode()


class Receiver(ThreadingHTTPServer):
    """Records requests. It answers a GET with a page from TITLES, and a POST with `answer`."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.requests: queue.Queue[Request] = queue.Queue()
        self.answer: Json = {}

    def next(self) -> Request:
        return self.requests.get(timeout=TIMEOUT_SECONDS)

    def policy_table(self, name: str) -> str:
        return f'\n[[{name}]]\nhost = "127.0.0.1"\nport = {self.server_port}\nallow_http = true\n'


class Handler(BaseHTTPRequestHandler):
    server: Receiver

    def do_GET(self) -> None:
        self.respond("text/html", f"<title>{TITLES[self.path]}</title>")

    def do_POST(self) -> None:
        self.respond("application/json", json.dumps(self.server.answer))

    def respond(self, content_type: str, text: str) -> None:
        headers = {name.lower(): value for name, value in self.headers.items()}
        self.server.requests.put(Request(self.path, headers, self.rfile.read(int(headers.get("content-length", 0)))))
        self.send_response_only(200)
        self.send_header("content-type", content_type)
        self.send_header("content-length", str(len(text.encode())))
        self.end_headers()
        self.wfile.write(text.encode())


@contextlib.contextmanager
def receiving() -> Iterator[Receiver]:
    with Receiver() as receiver:
        threading.Thread(target=receiver.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield receiver
        finally:
            receiver.shutdown()


class Company(Cluster):
    """A cluster on the recorded data."""

    def __init__(self, hansard: str, folder: pathlib.Path) -> None:
        super().__init__(hansard, folder, *SMALL, "--no-push")
        release.unpack("data", folder)
        (self.known,) = release.read("data.json")
        self.ids, self.rooms = self.known["ids"], self.known["rooms"] | self.known["rooms3"]

    def send(self, caller: str, room: str, text: str, **fields: Any) -> str:
        """Sends a message, and returns its seq."""
        return str(change(self, caller, "SendMessage", room=room, text=text, **fields)["commit"]["seq"])

    def events(self, caller: str, room: str, **fields: str) -> list[Json]:
        """Returns the events of a room that have these field values, oldest first."""
        return [event for event in history(self, caller, room) if fields.items() <= event.items()]

    def create_hook(self, owner: str, room: str, name: str, *options: str) -> Json:
        (hook,) = self.lines(owner, "hook", "create", room, name, f"--web-url={self.url}", *options)
        wait_until_applied(self)
        return dict(hook)

    def approve(self, number: str) -> None:
        self.run("operator", "approve", number, caller="olga")
        wait_until_applied(self)

    def extend_policy(self, tables: str) -> None:
        policy = self.folder / "policy.toml"
        policy.write_text(self.run("policy", "show", caller="alice") + tables)
        self.approve(self.lines("alice", "policy", "propose", policy)[0]["id"])

    def run_import(self, export: pathlib.Path, *options: str) -> Json:
        """Requests, approves and runs an import, and returns its report."""
        self.approve(self.lines("alice", "import", "request", export, *options)[0]["number"])
        (report,) = self.lines("alice", "import", export, *options)
        wait_until_applied(self)
        return dict(report)

    def rooms_named(self, caller: str, name: str) -> list[str]:
        rooms = self.pages(caller, "ListRooms", filter="ROOM_FILTER_JOINED")["rooms"]
        return [room["id"] for room in rooms if room.get("name") == name]


def values(items: list[Json], *fields: str) -> list[tuple[Any, ...]]:
    return [tuple(item.get(field) for field in fields) for item in items]


def expect(actual: object, expected: object) -> None:
    assert actual == expected, f"expected {expected!r}, got {actual!r}"


def post(url: str, text: str) -> tuple[int, bytes]:
    status, _, body = http("POST", url, {"text": text}, {"content-type": "application/json"})
    return status, body


def webhooks_need_the_new_level(company: Company) -> None:
    secret_hash = base64.b64encode(secrets.token_bytes(32)).decode()
    hook = {"room": company.rooms["news"], "kind": "HOOK_KIND_INCOMING", "name": "Early", "secretHash": secret_hash}
    try:
        change(company, "paul", "CreateHook", **hook)
    except Refused as refused:
        expect(refused.reason, "LEVEL_TOO_LOW")
    else:
        raise AssertionError("a webhook was created at the recorded level")


def incoming_webhook_posts_under_the_old_rules(company: Company) -> None:
    room = company.rooms["news"]
    hook = company.create_hook("paul", room, "Monitoring")
    expect(post(hook["url"], "*Disk full* on db1"), (200, b"ok"))
    posted = company.events("quinn", room, kind="message", sender=hook["id"])
    expect(values(posted, "text", "automatic"), [("**Disk full** on db1", True)])

    expect(post(hook["url"], "ORD-1 has failed"), (403, b"action_prohibited"))
    assert "ORD-1" not in str(company.events("quinn", room)), "the room shows a refused message"


def slack_api_posts_and_updates_as_an_old_bot(company: Company) -> None:
    room, bot, thread = company.rooms["general"], company.ids["builds"], company.known["thread"]
    token = company.known["bot"]
    if past(company.known["until"]):
        token = company.run("token", "create", "Slack API", "--for", bot, caller="alice").strip()

    def call(method: str, **body: str) -> Json:
        headers = {"authorization": f"Bearer {token}", "content-type": "application/json"}
        return dict(json.loads(http("POST", f"{company.url}/api/{method}", body, headers)[2]))

    (old,) = company.events("bob", room, sender=bot, text="the build is green")
    posted = call("chat.postMessage", channel="#general", text="Baking", thread_ts=f"{thread}.000000")
    assert posted["ok"] and posted["channel"] == room, posted
    reply = company.call("bob", "ListThread", room=room, rootSeq=thread)["events"][-1]
    expect((f"{reply['seq']}.000000", reply["sender"], reply["text"]), (posted["ts"], bot, "Baking"))

    edits = [(reply["seq"], "Baked"), (old["seq"], "the build is red")]
    for seq, text in edits:
        updated = call("chat.update", channel=room, ts=f"{seq}.000000", text=text)
        assert updated["ok"], updated
    expect(values(company.events("bob", room, kind="edit", sender=bot), "targetSeq", "text"), edits)
    expect(call("chat.update", channel=room, ts=f"{thread}.000000", text="Bob's").get("error"), "cant_update_message")


def outgoing_webhook_receives_only_new_messages(company: Company, receiver: Receiver) -> None:
    """Uses a public room, because the webhook's bot can read its history."""
    room, thread = company.rooms["general"], company.known["thread"]
    secret = company.create_hook("alice", room, "Archive", f"--url={receiver.url}")["signingSecret"]
    change(company, "bob", "EditMessage", room=room, targetSeq=thread, text="Who brings the large cake?")
    company.send("bob", room, "The falcon has a new date", confirmed=True)
    seq = company.send("carol", room, "I bring plates", threadSeq=thread)

    # Deliveries are in order, so the history, the old message's edit and the withheld message would come first.
    event = json.loads(receiver.next().signed_body(secret))
    expect(event["type"], "message.created")
    expected = (room, int(seq), int(thread), company.ids["carol"], "Carol Weiß", "I bring plates")
    expect(values([event["data"]], "room", "seq", "thread_seq", "sender", "sender_name", "text"), [expected])


def slash_command_is_delivered_and_answered(company: Company, receiver: Receiver) -> None:
    room = company.rooms["news"]
    receiver.answer = {"response_type": "in_channel", "text": "Printing"}
    hook = company.create_hook("paul", room, "Press", "--command=print", f"--url={receiver.url}")
    company.send("quinn", room, "This is not a command")
    company.send("quinn", room, "/print page one")

    form = dict(urllib.parse.parse_qsl(receiver.next().signed_body(hook["signingSecret"])))
    room_name = company.call("quinn", "GetRoom", room=room)["room"]["name"]
    expected = ("/print", "page one", company.ids["quinn"], room_name)
    expect(values([form], "command", "text", "user_id", "channel_name"), [expected])
    answers = eventually("the command is answered", lambda: company.events("ruth", room, sender=hook["id"]))
    expect(values(answers, "text"), [("Printing",)])


def links_get_previews_under_the_old_rules(company: Company, site: Receiver) -> None:
    room = company.rooms["team"]

    def titles(seq: str) -> list[str]:
        eventually("the fetch is recorded", lambda: company.events("bob", room, kind="link_preview", targetSeq=seq))
        (message,) = company.events("carol", room, seq=seq)
        return [preview["title"] for preview in message.get("linkPreviews", []) if "title" in preview]

    expect(titles(company.send("bob", room, f"See {site.url}/agenda")), ["Agenda"])
    (old,) = company.events("bob", room, text="Dave does not see this")
    change(company, "bob", "EditMessage", room=room, targetSeq=old["seq"], text=f"See {site.url}/minutes")
    expect(titles(old["seq"]), ["Minutes"])
    expect(titles(company.send("bob", room, f"See {site.url}/order")), [])
    expect([site.next().path for _ in TITLES], list(TITLES))


def write_slack_export(folder: pathlib.Path) -> None:
    """Writes a channel that has an old room's name, and a direct message. Only Zoe has no account."""

    def messages(*texts: tuple[str, str]) -> list[Json]:
        return [
            {"type": "message", "user": user, "ts": f"{WRITTEN_SECONDS + number}.000000", "text": text}
            for number, (user, text) in enumerate(texts)
        ]

    names = ("bob", "carol", "zoe")
    users = [{"id": name, "team_id": "T1", "name": name, "profile": {"email": f"{name}@example.com"}} for name in names]
    files = {
        "users.json": users,
        "channels.json": [{"id": "C1", "name": "general", "creator": "bob", "members": names}],
        "general/2020-09-13.json": messages(("bob", "We move on Monday"), ("zoe", "Which Monday?")),
        "dms.json": [{"id": "D1", "members": ["bob", "carol"]}],
        "D1/2020-09-13.json": messages(("carol", "Lunch?")),
    }
    for name, content in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(json.dumps(content))


def slack_import_matches_old_users_by_address(company: Company) -> None:
    direct = company.rooms["away"]
    before = company.events("bob", direct, kind="message")
    write_slack_export(company.folder / "slack")
    report = company.run_import(company.folder / "slack")
    expect((report["messages"]["added"], report["lockedAccounts"], report["refused"]), (3, 1, []))

    (room,) = set(company.rooms_named("carol", "general")) - {company.rooms["general"]}
    first, second = company.events("carol", room, kind="message")
    expect(values([first], "sender", "text", "written"), [(company.ids["bob"], "We move on Monday", WRITTEN)])
    expect(first["imported"]["source"], "slack")
    locked = company.call("alice", "GetPeople", ids=[second["sender"]])["people"]
    expect(values(locked, "name", "inactive"), [("zoe", True)])

    *old, added = company.events("bob", direct, kind="message")
    expect(old, before)
    expect(values([added], "sender", "text", "written"), [(company.ids["carol"], "Lunch?", WRITTEN)])


def write_mattermost_export(path: pathlib.Path) -> None:
    """Writes a private channel of Carol, Dave and `editor`, who has an address that no account has."""

    def user(name: str, roles: str) -> tuple[str, Json]:
        teams = [{"name": "acme", "channels": [{"name": "markets", "roles": roles}]}]
        return "user", {"username": name, "email": f"{name}@example.com", "teams": teams}

    reply = {"user": "editor", "message": "How many?", "create_at": WRITTEN_SECONDS * 1000 + 1000}
    root = {"user": "carol", "message": "Buy", "create_at": WRITTEN_SECONDS * 1000, "replies": [reply]}
    lines = [
        ("version", 1),
        ("team", {"name": "acme", "display_name": "Acme", "type": "I"}),
        ("channel", {"team": "acme", "name": "markets", "display_name": "markets", "type": "P"}),
        user("carol", "channel_user channel_admin"),
        user("dave", "channel_user"),
        user("editor", "channel_user"),
        ("post", root | {"team": "acme", "channel": "markets"}),
    ]
    path.write_text("".join(json.dumps({"type": kind, kind: value}) + "\n" for kind, value in lines))


def mattermost_import_obeys_the_map_and_the_old_barrier(company: Company) -> None:
    export, mapping = company.folder / "import.jsonl", company.folder / "users.toml"
    write_mattermost_export(export)
    mapping.write_text(f'editor = "{company.ids["paul"]}"\n')
    report = company.run_import(export, f"--map={mapping}")
    expect((report["messages"]["added"], report["lockedAccounts"]), (2, 0))
    expect(values(report["refused"], "kind", "reason", "count"), [("members", "KEPT_APART", 1)])
    expect(company.rooms_named("dave", "markets"), [])

    (room,) = company.rooms_named("paul", "markets")
    root, reply = company.events("paul", room, kind="message")
    expect(values([root], "sender", "text", "written"), [(company.ids["carol"], "Buy", WRITTEN)])
    expect(values([reply], "sender", "text", "threadSeq"), [(company.ids["paul"], "How many?", root["seq"])])
    expect(root["imported"]["source"], "mattermost")


def recorded_export_continues_and_verifies(company: Company) -> None:
    release.unpack("evidence", company.folder)
    evidence = company.folder / "evidence"
    export, recorded = evidence / "export", shutil.copytree(evidence / "export", evidence / "recorded")
    company.worker("worker", "export", "--folder", export, "--format=eml,html,rsmf", "--files", company.data / "files")
    known = [f"--known={path}" for path in (evidence / "keys", evidence / "witness", recorded)]
    report = json.loads(company.run("audit", "verify", export, *known, "--strict", "--output=json"))
    assert report["passed"] and not report["selection"], report
    expect([each["source"] for each in report["imports"]], ["slack", "mattermost"])

    added: list[Json] = []
    for path in recorded.glob("*.jsonl"):
        old, new = ([*map(json.loads, each.read_bytes().splitlines())] for each in (path, export / path.name))
        expect(values(new[: len(old)], "leaf"), values(old, "leaf"))
        added += new[len(old) :]
    raised = [entry for entry in added if entry["level"] == RAISED_LEVEL]
    missing = {"hook_added", "hook_sent", "link_preview", "imported"} - {entry["kind"] for entry in raised}
    assert not missing, f"the export has no entries of the kinds {missing}"
    contents = json.dumps([entry.get("content") for entry in raised])
    for text in ("on db1", "the build is red", "Printing", "Minutes", "Lunch?", "How many?"):
        assert text in contents, f"the export lacks {text!r}"


def check_integrations(hansard: str, folder: pathlib.Path) -> None:
    """The steps share one cluster, so that the final export covers all of them."""
    company = Company(hansard, folder)
    with receiving() as archive, receiving() as press, receiving() as site, company:
        webhooks_need_the_new_level(company)
        raise_level(company)
        # These steps run under the policy exactly as the release stored it.
        incoming_webhook_posts_under_the_old_rules(company)
        slack_api_posts_and_updates_as_an_old_bot(company)
        slack_import_matches_old_users_by_address(company)
        mattermost_import_obeys_the_map_and_the_old_barrier(company)

        targets = archive.policy_table("webhook_targets") + press.policy_table("webhook_targets")
        company.extend_policy(targets + site.policy_table("link_preview_hosts"))
        outgoing_webhook_receives_only_new_messages(company, archive)
        slash_command_is_delivered_and_answered(company, press)
        links_get_previews_under_the_old_rules(company, site)
        recorded_export_continues_and_verifies(company)


PARTS: list[Callable[[str, pathlib.Path], None]] = [check_integrations]
