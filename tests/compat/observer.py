"""Runs `hansard dev` on a data directory, and reads everything that its users see. For 60b0943 and later releases."""

import base64
import contextlib
import hashlib
import json
import os
import pathlib
import secrets
import signal
import socket
import subprocess
import tempfile
import time
import urllib.error
import urllib.parse
import urllib.request

# Seconds to wait for a cluster to start or stop, or for a condition. It is generous, so that slow machines pass.
TIMEOUT_SECONDS = 180
OPERATORS = ("alice", "olga", "operator1", "operator2")
# The setting of the router for external users.
DMZ = "zone=dmz"
# The case that all audited accesses name.
CASE = "2026-14"


class Refused(Exception):
    """A refused call, with its error reason."""

    def __init__(self, status, error):
        details = error.get("details") or [{}]
        self.status, self.error = status, error
        self.reason = details[0].get("reason", "")
        super().__init__(f"{status} {self.reason}: {error.get('message', error)}")


def http(method, url, body=None, headers=None):
    """Sends a request, and returns the response's status, headers and body."""
    data = json.dumps(body).encode() if isinstance(body, (dict, list)) else body
    request = urllib.request.Request(url, data, headers or {}, method=method)
    try:
        with urllib.request.urlopen(request, timeout=60) as response:
            return response.status, response.headers, response.read()
    except urllib.error.HTTPError as error:
        return error.code, error.headers, error.read()


def eventually(description, condition):
    """Polls `condition`, and returns its first true result."""
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while not (value := condition()):
        if time.monotonic() > deadline:
            raise SystemExit(f"timed out waiting until: {description}")
        time.sleep(0.1)
    return value


class Cluster:
    """A context manager that runs a cluster. `cli` is the binary that users run; the default is the servers' binary."""

    def __init__(self, hansard, folder, *options, cli=None):
        self.hansard = pathlib.Path(hansard).resolve()
        self.cli = pathlib.Path(cli or hansard).resolve()
        self.folder, self.options = pathlib.Path(folder), options
        self.data = self.folder / "data"
        self.tokens, self.extra_routers, self.ids, self.journal = {}, {}, {}, None

    def __enter__(self):
        ready = self.folder / "ready.json"
        ready.unlink(missing_ok=True)
        with open(self.folder / "dev.log", "a") as log:
            command = [self.hansard, "dev", "--data", self.data, "--ready-file", ready, "--exit-with-parent", *self.options]
            self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=log, stderr=log)
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while not ready.exists():
            if self.process.poll() is not None or time.monotonic() > deadline:
                self.process.kill()
                raise SystemExit(f"the cluster did not start; its log:\n{(self.folder / 'dev.log').read_text()[-2000:]}")
            time.sleep(0.05)
        self.ready = json.loads(ready.read_text())
        self.url = self.ready["routers"][0]["ws"].replace("ws://", "http://").removesuffix("/v1/connect")
        return self

    def __exit__(self, *_):
        for router in self.extra_routers.values():
            router.process.terminate()
            router.process.wait(TIMEOUT_SECONDS)
        self.extra_routers.clear()
        self.process.send_signal(signal.SIGINT)
        self.process.wait(TIMEOUT_SECONDS)

    def run(self, *arguments, caller=None, program=None, **options):
        """Runs a CLI command, and returns its output."""
        credentials = {"HANSARD_TOKEN": self.token(caller), "HANSARD_ROUTER": self.ready["routers"][0]["grpc"]} if caller else {}
        result = subprocess.run(
            [program or self.cli, *arguments], env=os.environ | credentials, capture_output=True, text=True, check=False, **options
        )
        if result.returncode:
            raise Refused(result.returncode, {"message": f"{arguments}: {result.stderr or result.stdout}"})
        return result.stdout

    def lines(self, caller, *arguments):
        """Runs a command as a user, and returns its JSON lines."""
        return [json.loads(line) for line in self.run(*arguments, "--output", "json", caller=caller).splitlines() if line]

    def worker(self, *arguments, program=None):
        return self.run(*arguments, "--config", str(self.data / "dev/worker.toml"), program=program or self.hansard)

    def token(self, caller):
        """Returns a token for a subject. If the argument already is a token, returns it unchanged."""
        if caller.startswith(("hansard_", "eyJ")):
            return caller
        if caller not in self.tokens:
            role = ("--role", "operator") if caller in OPERATORS else ()
            self.tokens[caller] = self.run("token", "issue", "--subject", caller, "--data", self.data, *role).strip()
        return self.tokens[caller]

    def router_url(self, setting):
        """Returns the URL of an office's router, such as bangalore, or of an extra router with a setting, such as
        zone=dmz.
        """
        if "=" not in setting:
            router = next(router for router in self.ready["routers"] if router["site"] == setting)
            return router["ws"].replace("ws://", "http://").removesuffix("/v1/connect")
        if setting not in self.extra_routers:
            self.extra_routers[setting] = ExtraRouter(self, setting)
        return self.extra_routers[setting].url

    def call(self, caller, method, at=None, **body):
        """Calls a method over HTTP and returns the response. `at` selects a router, as in `router_url`."""
        base_url = self.router_url(at) if at else self.url
        url = f"{base_url}/v1/call/{SERVICES[method]}/{method}"
        for _ in range(100):
            status, _, response = http("POST", url, body, {"authorization": f"Bearer {self.token(caller)}"})
            if status not in (429, 503, 504):
                break
            time.sleep(0.2)
        response = json.loads(response)
        if self.journal is not None and "requestId" in body:
            self.journal.append({"who": caller, "method": method, "body": body, "status": status, "answer": response})
        if status != 200:
            raise Refused(status, response)
        return response

    def pages(self, caller, method, **body):
        """Merges all pages of a list method into one response."""
        merged = self.call(caller, method, **body)
        token = merged.pop("nextPageToken", None)
        while token:
            page = self.call(caller, method, **body, pageToken=token)
            token = page.pop("nextPageToken", None)
            for name, items in page.items():
                merged[name] = merged.get(name, []) + items if isinstance(items, list) else items
        return merged

    def person(self, caller):
        """Returns a user's id."""
        if caller not in self.ids:
            self.ids[caller] = self.call("alice", "ResolvePerson", requestId=secrets.token_hex(16), subject=caller, onlyKnown=True)["person"]["id"]
        return self.ids[caller]

    def file(self, caller, room, seq, number=1, query=""):
        headers = {"authorization": f"Bearer {self.token(caller)}"}
        status, _, content = http("GET", f"{self.url}/v1/files/{room}/{seq}/{number}{query}", headers=headers)
        return {"status": status, "bytes": len(content), "sha256": hashlib.sha256(content).hexdigest()} if status == 200 else {"status": status}

    def scim(self, token, method, path, body=None):
        headers = {"authorization": f"Bearer {token}", "content-type": "application/scim+json"}
        status, _, response = http(method, f"{self.url}/scim/v2/{path}", body, headers)
        if status >= 300:
            raise Refused(status, json.loads(response))
        return json.loads(response) if response else {}


class ExtraRouter:
    """An additional router that has the first router's settings, with one override."""

    def __init__(self, cluster, setting):
        settings, log = cluster.data / "dev/router1.toml", cluster.folder / f"{setting}.log"
        # The ports are chosen here, so that nothing depends on the wording of the router's log.
        with contextlib.ExitStack() as sockets:
            ports = {protocol: sockets.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1] for protocol in ("grpc", "ws", "metrics")}
        listen = [f"--{protocol}-listen=127.0.0.1:{port}" for protocol, port in ports.items()]
        command = [cluster.hansard, "router", "--config", settings, f"--{setting}", "--exit-with-parent", *listen]
        with open(log, "w") as out:
            self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=out, stderr=out)
        self.url = f"http://127.0.0.1:{ports['ws']}"

        def is_ready():
            if self.process.poll() is not None:
                raise SystemExit(f"a router with {setting} does not start: {log.read_text()[-500:]}")
            with contextlib.suppress(OSError):
                return http("GET", f"http://127.0.0.1:{ports['metrics']}/readyz")[0] == 200

        eventually(f"a router with {setting} is ready", is_ready)


SERVICES = {
    method: service
    for service, methods in {
        "RoomService": "CreateRoom OpenDirectRoom GetRoom ListRooms JoinRoom LeaveRoom InviteMember RemoveMember SetMemberRole SetRoomTopic "
        "ListMembers SetRoomNotify CloseRoom NameRoomOwner",
        "MessageService": "SendMessage EditMessage RedactMessage React ListHistory MarkRead ListUnread ListThread PinMessage ListPins ListMentions",
        "PersonService": "GetPeople ResolvePerson ListPeople FindPeople SetAbsence SetProfile ListGroups ListGroupMembers",
        "AccountService": "GetAccount SetSettings SetDigest ListCredentials CreateToken EndCredential CreateBot ListActs CreateInvitation "
        "SetPersonActive SetPersonZone AskAct ConfirmAct RefuseAct",
        "SearchService": "SearchMessages",
        "PolicyService": "ExplainPolicy AskContact ListContacts AllowContact RefuseContact EndContact GetPolicy ProposePolicy CheckPolicy",
        "ClusterService": "GetClusterStatus MeasureCluster GetCheckpoints JoinNode DecommissionNode TransferLeader MoveReplica UpgradeCluster "
        "RevokeToken",
        "AuditService": "SaveCase ListCases AskScope EndScope ListScopes ListScopedRooms ListTalk ListVersions ListDeeds PlaceHold LiftHold "
        "ListHolds SetRetention ListRetention EraseMessages ListQuarantine ReleaseFile PublishNotice GetNotice AcceptNotice ListAcceptances "
        "SearchRecord SaveCollection ListCollections CollectMessages ListCollected ExportMessages ListRecordHashes ListSigners ListReviews "
        "DecideReview",
        "OperatorService": "CutPerson ReadmitPerson ListSent RedactSent ListStopped ReleaseSending SetReach",
    }.items()
    for method in methods.split()
}


class Browser:
    """A browser session that signs in at a router with an invitation, a password or a passkey."""

    def __init__(self, url):
        self.url, self.cookies = url, {}

    def post(self, path, body=None, token=None):
        headers = {"origin": self.url, "content-type": "application/json"}
        if self.cookies:
            headers["cookie"] = "; ".join(f"{name}={value}" for name, value in self.cookies.items())
        if token:
            headers["authorization"] = f"Bearer {token}"
        status, response_headers, response = http("POST", f"{self.url}{path}", body or {}, headers)
        if status >= 300:
            raise Refused(status, json.loads(response))
        for cookie in response_headers.get_all("set-cookie") or []:
            name, _, value = cookie.split(";")[0].partition("=")
            self.cookies[name] = value
        return json.loads(response) if response else {}

    def sign_in_with_password(self, name, password):
        self.post("/v1/sign-in/password", {"name": name, "password": password})
        return self.token()

    def token(self):
        """Returns an API token that is valid for an hour."""
        return self.post("/v1/session/token")["token"]

    def add_passkey(self, key, label):
        options = self.post("/v1/account/passkey/begin")
        public = subprocess.run(["openssl", "ec", "-pubout", "-outform", "DER"], input=key, capture_output=True, check=True).stdout
        name = hashlib.sha256(public).digest()[:16]
        authenticator_data = self._authenticator_data(options["rp"]["id"]) + bytes(16) + len(name).to_bytes(2, "big") + name
        client = self._client_data("webauthn.create", options)
        response = {
            "clientDataJSON": base64url(client),
            "authenticatorData": base64url(authenticator_data),
            "publicKey": base64url(public),
            "publicKeyAlgorithm": -7,
        }
        self.post("/v1/account/passkey/finish", {"id": base64url(name), "label": label, "response": response})
        return base64url(name)

    def sign_in_with_passkey(self, name, key):
        options = self.post("/v1/sign-in/passkey/begin")
        data, client = self._authenticator_data(options["rpId"]), self._client_data("webauthn.get", options)
        with tempfile.NamedTemporaryFile() as file:
            file.write(key)
            file.flush()
            sign = ["openssl", "dgst", "-sha256", "-sign", file.name]
            signed = subprocess.run(sign, input=data + hashlib.sha256(client).digest(), capture_output=True, check=True).stdout
        response = {"clientDataJSON": base64url(client), "authenticatorData": base64url(data), "signature": base64url(signed)}
        self.post("/v1/sign-in/passkey/finish", {"id": name, "response": response})
        return self.token()

    def _client_data(self, purpose, options):
        return json.dumps({"type": purpose, "challenge": options["challenge"], "origin": self.url}).encode()

    @staticmethod
    def _authenticator_data(host):
        """Returns WebAuthn authenticator data: the user is present and verified, and the signature counter is zero."""
        return hashlib.sha256(host.encode()).digest() + bytes([0b101]) + bytes(4)


def base64url(content):
    return base64.urlsafe_b64encode(content).decode().rstrip("=")


# Fields that reflect the running cluster's current state rather than stored data.
VOLATILE_FIELDS = {"searchedUntil", "staleness", "lastUsed", "address", "reachable", "leaders", "release", "newestLevel", "clockAheadMs", "diskFree"}
VOLATILE_FIELDS |= {"leader", "appliedIndex", "recordSize", "recordRoot", "replicas", "epoch", "upgradeWaitsFor"}
# A page size that is large enough for every list.
PAGE_SIZE = 1000


def without_volatile(response):
    """Returns a response without its volatile fields."""
    if isinstance(response, dict):
        return {name: without_volatile(value) for name, value in response.items() if name not in VOLATILE_FIELDS}
    return [without_volatile(item) for item in response] if isinstance(response, list) else response


def grant_scope(cluster, call):
    """Grants Rita an audit scope over the staff, and returns the time of the request. Scopes expire, so each run
    creates its own.
    """
    everybody = [cluster.person(caller) for caller in ("alice", "bob", "carol", "dave", "erin")]
    ends = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 30 * 24 * 3600))
    requested = call("alice", "AskScope", case=CASE, auditor=cluster.person("rita"), extent={"people": everybody}, ends=ends, exportsDirect=True)
    call("olga", "ConfirmAct", id=requested["act"]["id"])
    return requested["act"]["asked"]


def query_runner(cluster, tokens):
    """Returns a function that runs a query, and returns the query's name and its response."""

    def query(caller, method, variant="", **body):
        name = " ".join(filter(None, (caller, method, variant)))
        try:
            response = cluster.pages(tokens.get(caller, caller), method, at=DMZ if caller == "dana" else None, **body)
        except Refused as refused:
            response = {"refused": refused.reason}
        return name, without_volatile(response)

    return query


def observe_rooms(caller, rooms, query):
    """Yields a user's view of the rooms."""
    yield query(caller, "ListUnread")
    yield query(caller, "ListMentions")
    for which in ("JOINED", "PUBLIC", "INVITED"):
        yield query(caller, "ListRooms", which, filter=f"ROOM_FILTER_{which}")
    for variant, room in rooms.items():
        yield query(caller, "GetRoom", variant, room=room)
        yield query(caller, "ListHistory", variant, room=room, pageSize=PAGE_SIZE)
        yield query(caller, "ListMembers", variant, room=room)
        yield query(caller, "ListPins", variant, room=room)


def observe(cluster, known):
    """Yields everything that users, auditors and operators see, as pairs of a query's name and its response."""
    rooms, person = known["rooms"], cluster.person
    mutate = lambda caller, method, **body: cluster.call(caller, method, requestId=secrets.token_hex(16), **body)
    scope_time = grant_scope(cluster, mutate)
    dana = Browser(cluster.router_url(DMZ)).sign_in_with_password("dana@example.com", known["password"])
    ivan = Browser(cluster.url).sign_in_with_passkey(known["passkey"]["name"], known["passkey"]["key"].encode())
    query = query_runner(cluster, {"dana": dana, "ivan": ivan})
    for caller in ("alice", "bob", "carol", "dave", "dana", "ivan"):
        yield from observe_rooms(caller, rooms, query)
        for method in ("GetAccount", "ListCredentials", "ListContacts", "GetNotice"):
            yield query(caller, method)
        yield query(caller, "FindPeople", "example", query="example")
        yield query(caller, "ListThread", room=rooms["general"], rootSeq=known["thread"])

    yield query("alice", "ListPeople", pageSize=PAGE_SIZE)
    yield query("alice", "GetPeople", ids=sorted(map(person, ("alice", "bob", "carol", "frank", "mallory", "dana", "builds"))))
    yield query("alice", "FindPeople", "smith", query="smi ali")
    yield query("alice", "ListGroups")
    for name, group in known["groups"].items():
        yield query("alice", "ListGroupMembers", name, group=group)
    yield query("alice", "ListCredentials", "of Dana", person=person("dana"))
    yield query("alice", "ListActs")
    yield query("alice", "GetClusterStatus")
    yield query("alice", "ListSent", "of Bob", person=person("bob"), since=known["began"])
    for version in range(4):
        yield query("alice", "GetPolicy", str(version), version=version)
    yield query("alice", "CheckPolicy", text='[[wall]]\nname = "All"\nbetween = ["inside"]\nand = ["dmz", "outside"]\n')
    for first, second in (("carol", "dave"), ("bob", "dana"), ("alice", "dana"), ("erin", "dana"), ("alice", "bob")):
        yield query("alice", "ExplainPolicy", f"{first} {second}", person=person(first), other=person(second))
    yield query("olga", "ListContacts", "of all", all=True)

    for method in ("ListCases", "ListRetention", "ListQuarantine", "ListAcceptances", "ListHolds"):
        yield query("remy", method)
    yield query("remy", "ListHolds", "lifted", lifted=True)
    yield query("remy", "ListScopes", case=CASE)
    yield query("remy", "ListDeeds", pageSize=PAGE_SIZE)

    access = {"case": CASE, "reason": "what was stored"}
    yield query("rita", "ListScopedRooms", look=access)
    for variant, room in rooms.items():
        yield query("rita", "ListTalk", variant, look=access, room=room, pageSize=PAGE_SIZE, withPeople=True)
        yield query("rita", "ListTalk", f"{variant} as written", look=access, room=room, pageSize=PAGE_SIZE, asWritten=True)
    for seq in known["versions"]:
        yield query("rita", "ListVersions", seq, look=access, room=rooms["general"], seq=seq)
    yield query("rita", "ListCollections", case=CASE)
    yield query("rita", "ListCollected", look=access, collection="The offer")
    yield query("rita", "ExportMessages", look=access, collection="The offer")
    yield query("rita", "ListReviews", look=access)
    yield query("rita", "ListReviews", "decided", look=access, decided=True)

    is_indexed = lambda: cluster.call("bob", "SearchMessages", text="cake").get("searchedUntil", "") >= scope_time
    eventually("the search index is up to date", is_indexed)
    for text in ("cake", "日本語", '"the build"', "from:carol", "has:mentions"):
        yield query("bob", "SearchMessages", text, text=text, pageSize=100)
    yield query("rita", "SearchRecord", look=access, search={"text": "naïve", "pageSize": 100})

    for variant, seq in known["files"].items():
        yield f"bob file {variant}", cluster.file("bob", rooms["general"], seq)
        yield f"rita file {variant}", cluster.file("rita", rooms["general"], seq, query=f"?case={CASE}&reason=why")
    yield "bob file picture", cluster.file("bob", rooms["general"], known["files"]["clean"], 2)

    directory = cluster.run("token", "create", "A check", "--for", person("directory"), "--scope", "provision", "--ttl", "1h", caller="alice").strip()
    for path in ("Users?count=200", "Groups?count=200", "Users?filter=userName%20eq%20%22bob@example.com%22"):
        response = cluster.scim(directory, "GET", path)
        text = json.dumps(response["Resources"]).replace(cluster.url, "")
        yield f"directory {path}", json.loads(text)
