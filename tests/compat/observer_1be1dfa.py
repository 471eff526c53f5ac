"""Reads what users see of the features of level 4, and receives webhooks."""

import base64
import contextlib
import hashlib
import hmac
import json
import os
import secrets
import subprocess
import threading
import urllib.parse
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import observer_5bf2861 as earlier
from observer import CASE, PAGE_SIZE, SERVICES, TIMEOUT_SECONDS, VOLATILE_FIELDS, eventually, http, query_runner

# The webhook worker runs only within `receiving`, so that pending deliveries stay pending.
MAIN = (*earlier.SMALL, "--sealed", "--no-webhooks")
OFFICES = ("--offices", "--no-search", "--no-push", "--no-webhooks")
PEOPLE = ("uma", "victor", "wendy")

VOLATILE_FIELDS |= {"lastHeard", "waitsFor", "shardAdvice", "failedLinks"}
for service, methods in {
    "MessageService": "SyncRooms SaveDraft ListDrafts",
    "PersonService": "SetStatus",
    "HookService": "CreateHook ListHooks RotateHook ResumeHook RevokeHook",
    "ImportService": "RequestImport ListImports ImportUsers ImportRoom ImportItems EndImport",
}.items():
    SERVICES |= dict.fromkeys(methods.split(), service)


class Receiver(BaseHTTPRequestHandler):
    """Acts as the webhook worker's proxy and responds itself, so that the stored URLs are never looked up."""

    protocol_version = "HTTP/1.1"

    def do_CONNECT(self):
        self.send_response_only(200)
        self.end_headers()

    def do_GET(self):
        self.respond(200, b'<title>The agenda</title><meta name="description" content="Three items">')

    def do_POST(self):
        body = self.rfile.read(int(self.headers["content-length"])).decode()
        id, status = self.headers["webhook-id"], self.server.statuses.get(self.path, 200)
        signed = f"{id}.{self.headers['webhook-timestamp']}.{body}".encode()
        signature = "v1," + base64.b64encode(hmac.digest(signing_secret(self.path[1:]), signed, "sha256")).decode()
        fields = json.loads(body) if body.startswith("{") else dict(urllib.parse.parse_qsl(body))
        inner = fields.get("data", fields)
        inner["response_url"] = bool(inner.get("response_url"))
        # By id, because a delivery may be repeated.
        self.server.deliveries.setdefault(self.path[1:], {})[id] = {"id": id, "signed": signature in self.headers["webhook-signature"].split(), "body": fields}
        self.respond(status, b"")

    def respond(self, status, body):
        self.send_response_only(status)
        self.send_header("content-type", "text/html")
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


def signing_secret(name):
    return hashlib.sha256(name.encode()).digest()


@contextlib.contextmanager
def receiving(cluster):
    """Runs a receiver and the webhook worker. `deliveries` has the deliveries by webhook, and `statuses` the responses by path."""
    with ThreadingHTTPServer(("127.0.0.1", 0), Receiver) as server:
        server.deliveries, server.statuses, server.handle_error = {}, {}, lambda *_: None
        threading.Thread(target=server.serve_forever, daemon=True).start()
        command = [cluster.hansard, "worker", "webhooks", "--config", cluster.data / "dev/worker.toml", "--public-url", cluster.url, "--log", "error"]
        worker = subprocess.Popen(command, env=os.environ | {"HANSARD_PROXY": f"http://127.0.0.1:{server.server_port}"})
        try:
            yield server
        finally:
            worker.terminate()
            worker.wait(TIMEOUT_SECONDS)
            server.shutdown()


def post(cluster, room, secret, key):
    """Posts to an incoming webhook, and returns the status."""
    url = f"{cluster.url}/hooks/{room}{signing_secret(secret).hex()}"
    return http("POST", url, {"text": f"*Alert* {key}"}, {"content-type": "application/json", "idempotency-key": key})[0]


def history(cluster, caller, room):
    """All events of a room, however long it is."""
    events = []
    while page := cluster.call(caller, "ListHistory", room=room, afterSeq=events[-1]["seq"] if events else "0", pageSize=PAGE_SIZE).get("events"):
        events += page
    return events


def long_histories(cluster, known):
    """A hash of each 500 events. It covers named fields only, so that added fields do not matter."""
    for variant, room in known["long"].items():
        events = [event for event in history(cluster, "xena", room) if event["kind"] != "room_restored"]
        rows = [[event.get(field) or None for field in ("seq", "kind", "sender", "time", "written", "text", "threadSeq", "targetSeq")] for event in events]
        hashes = [hashlib.sha256(json.dumps(rows[start : start + 500]).encode()).hexdigest() for start in range(0, len(rows), 500)]
        yield f"xena history {variant}", {"count": len(rows), "hashes": hashes}


def shards(cluster, operator):
    status = cluster.call(operator, "GetClusterStatus")
    kept = [{key: shard.get(key) or None for key in ("id", "name", "weight", "confined")} for shard in status["shards"]]
    return f"{operator} shards", {"shards": kept, "strictOffices": status.get("strictOffices", [])}


def observe_users(cluster, known):
    query, rooms = query_runner(cluster, {}), known["rooms4"]
    for caller in PEOPLE:
        yield from earlier.observe_personal(caller, rooms, query)
        yield query(caller, "ListDrafts")
        yield query(caller, "ListHooks", room=rooms["hooks"])
        name, synced = query(caller, "SyncRooms")
        yield name, {item["id"]: {"room": item["room"], "unread": item["unread"]} for item in synced.get("rooms", [])}
    yield query("uma", "GetPeople", ids=[cluster.person(caller) for caller in (*PEOPLE, "yuri", "locked")])
    yield query("alice", "ListImports")
    yield shards(cluster, "alice")
    yield from long_histories(cluster, known)


def observe_level_4(cluster, known):
    """Call this after observer_5bf2861.observe_main, which gives Rita a scope and waits for the search index."""
    yield from observe_users(cluster, known)
    query, rooms, access = query_runner(cluster, {}), known["rooms4"], {"case": CASE, "reason": "what was stored"}
    for variant, room in (rooms | known["profiles"]).items():
        yield query("rita", "ListTalk", variant, look=access, room=room, pageSize=PAGE_SIZE, asWritten=True)
    yield query("remy", "ListNames", people=[cluster.person(caller) for caller in (*PEOPLE, "yuri")])
    yield query("xena", "SearchMessages", text="milestone", pageSize=100)
    for variant, seq in known["files4"].items():
        yield f"victor file {variant}", cluster.file("victor", rooms[variant], seq)
    yield query("zack", "ListHistory", "in the log only", room=known["unflushed"])
    yield query("zack", "ListDrafts", "in the log only")
    yield query("zack", "ListHooks", "in the log only", room=known["unflushed"])


def use_stored_state(cluster, known):
    """Uses stored state that no list shows: cursors, secrets, delivery ids and holds. This changes the data."""
    mutate = lambda caller, method, **body: cluster.call(caller, method, requestId=secrets.token_hex(16), **body)
    room, hooks = known["rooms4"]["hooks"], known["hooks"]
    with receiving(cluster) as receiver:
        mutate("uma", "ResumeHook", room=room, hook=hooks["paused"])
        cursors = lambda: [int(hook.get("deliveredSeq", 0)) for hook in cluster.call("uma", "ListHooks", room=room)["hooks"] if hook.get("host")]
        eventually("the pending events are delivered", lambda: min(cursors()) >= known["pending"])
    for name, deliveries in sorted(receiver.deliveries.items()):
        yield f"deliveries to {name}", {"deliveries": list(deliveries.values())}
    for secret, key in (("incoming", "first"), ("incoming", "later"), ("replaced", "never"), ("revoked", "never")):
        yield f"post {key} with the {secret} secret", {"status": post(cluster, room, secret, key)}
    yield "posted", {"texts": [event.get("text") for event in history(cluster, "uma", room) if event.get("sender") == hooks["incoming"] and event["kind"] == "message"]}
    erased = mutate("olga", "EraseMessages", room=known["rooms4"]["added"], seqs=[known["held"]], ground="request 93")
    yield "erasure under a hold", {"heldSeqs": erased.get("heldSeqs")}
    number = mutate("alice", "RequestImport", manifest=known["import"]["manifest"])["import"]["number"]
    mutate("olga", "ConfirmAct", id=number)
    cluster.run("dev", "wait", "--data", cluster.data)
    for method, body in known["import"]["calls"]:
        response = cluster.call("alice", method, importNumber=number, **body)
        yield f"{method} again", response | {"added": response.get("added", [])}


def observe_offices(cluster, known):
    yield from earlier.observe_offices(cluster, known)
    yield shards(cluster, "operator1")
    yield "ruth file", cluster.file("ruth", known["rooms"]["confined"], known["file"])
    yield query_runner(cluster, {})("ruth", "ListDrafts")
    status = cluster.call("operator1", "GetClusterStatus")
    sites = {node["id"]: node["site"] for node in status["nodes"]}
    for shard in status["shards"]:
        if shard.get("confined"):
            yield f"sites of shard {shard['name']}", {"sites": sorted({sites[node] for role in ("voters", "learners") for node in shard.get(role, [])})}
