#!/usr/bin/env python3
# Promise faults-are-visible: Each alert fires when it should, also where series are missing.
"""Tests that alerts fire when real processes have their fault, and are silent otherwise.

    unshare --mount deploy/monitoring/alerts_test.py HANSARD PROMETHEUS SCANNERS

One Prometheus scrapes all four offices, and another scrapes only Denver. They use the shipped rules, with minutes
and hours shortened to seconds. At each step, exactly the expected alerts must fire. The test needs root to shrink a
disk. alerts_nightly_test.py covers the remaining alerts.
"""

from __future__ import annotations

import contextlib
import functools
import itertools
import os
import pathlib
import socket
import subprocess
import sys
import tempfile

from offices import NODES, ROUTERS, Offices, address, clock_ahead
from prometheus import Prometheus, wait
from services import MailServer
from watch import NIGHTLY, Watch, all_alerts, quick_rules, refused

# Thresholds that take too long to reach in a test, each with its replacement.
TEST_THRESHOLDS = {
    "ReplicaBehind": ("> 10000", "> 5"),
    "WorkerStandsStill": ("> 3600", "> 8"),
    "BackupsStopped": ("> 6 * 3600", "> 10"),
    "SearchBehind": ("> 300", "> 10"),
    "ScannerAway": ("> 300", "> 2"),
    "FilesWait": ("> 900", "> 5"),
    "RouterDirectoryStale": ("> 300", "> 10"),
    "UpstreamFailures": ("> 1\n", "> 0\n"),
    "KeysNotFetched": ("> 3", "> 0"),
    "AccountFloods": ("> 10", "> 0"),
    "DigestsNotSent": ("> 5", "> 0"),
    "DirectoryNotRead": ("> 5", "> 0"),
}
WRONG_KEYS = ("env", "AWS_ACCESS_KEY_ID=wrong", "AWS_SECRET_ACCESS_KEY=wrong")
DENVER = {"site": "denver", "form": "HOME_FORM_NEAR", "alone": "12s", "noCopies": True}


class Scenario(Watch):
    """A cluster with two Prometheus servers, and the faults that the test causes in it."""

    def __init__(self, cleanup: contextlib.ExitStack, hansard: str, prometheus: str, scanners: str) -> None:
        self.folder = folder = pathlib.Path(cleanup.enter_context(tempfile.TemporaryDirectory(prefix="hansard-alerts")))
        self.offices = offices = Offices(hansard, folder)
        self.process = offices.processes
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=8g", "tmpfs", folder / "london"], check=True)
        cleanup.callback(subprocess.run, ["umount", folder / "london"], check=True)
        cleanup.callback(offices.stop)
        self.mail = MailServer()
        self.add_services(scanners)
        servers, rules = {}, quick_rules({name: [bound] for name, bound in TEST_THRESHOLDS.items()})
        for scope, names in {"all": self.process, "denver": ["denver", "denver-router"]}.items():
            targets = [target for name in names if (target := self.process[name].settings.get("metrics_listen"))]
            servers[scope] = Prometheus(prometheus, folder / f"prometheus-{scope}", targets, rules)
            cleanup.callback(servers[scope].stop)
        super().__init__(cleanup, servers)

    def add_services(self, scanners: str) -> None:
        offices, folder = self.offices, self.folder
        offices.add_scanner(scanners)
        offices.add_worker("search", ["search", "--folder", f"{folder}/index"])
        mail = {"smtp_url": self.mail.url, "smtp_plaintext": "true", "mail_from": "chat@example.com"}
        schedule = {"away_minutes": "0", "look_seconds": "1", "public_url": "https://chat.example.com"}
        offices.add_worker("digest", ["digest"], metrics_listen=address(), **mail, **schedule)
        bucket = f"s3://wrong?endpoint={offices.provider.url}"
        for name, store in {"near": f"{folder}/near", "far": f"{folder}/far", "wrong": bucket}.items():
            offices.add_worker(name, ["backup", "--name", name, "--store", store, "--every", "3s"])

    def expect(
        self, step: str, everywhere: str = "", only_global: str = "", tolerated: str = "", **summaries: str
    ) -> None:
        """Waits until the given alerts have fired, and no other alert is firing or pending.

        `everywhere` must fire in both Prometheus servers, and `only_global` in the server that scrapes all offices.
        `tolerated` alerts are ignored. `summaries` maps an alert to text that its summary must contain.
        """
        expected = {"denver": set(everywhere.split()), "all": {*everywhere.split(), *only_global.split()}}
        self.await_alerts(step, expected, tolerated, summaries)

    def start(self, *names: str) -> None:
        self.offices.start(*names)

    def status(self):
        return self.offices.call("ClusterService/GetClusterStatus")

    @staticmethod
    def alias(node) -> str:
        """Returns this test's alias for a node in the cluster status."""
        return next(alias for alias, (site, name) in NODES.items() if site == node["site"] and name in node["name"])

    def await_wrong_schedule(self) -> None:
        cursors = 'hansard_node_worker_still_seconds{worker="backup-wrong"}'
        wait(
            "a schedule that has never succeeded appears in the metrics", lambda: self.prometheus["all"].query(cursors)
        )

    def forget_wrong_schedule(self) -> None:
        self.process["wrong"].kill()
        forget = self.offices.add_worker("forget", ["forget", "backup-wrong"])
        forget.start()
        assert forget.child.wait() == 0, forget.log.read_text()

    def bootstrap(self) -> None:
        """Starts the cluster. It has more nodes than a shard has voters, so no node has all shards. Four nodes share a
        name.
        """
        offices = self.offices
        wrong = self.process["wrong"]
        wrong.start(*WRONG_KEYS, patience_seconds="1")
        wait(
            "a backup schedule cannot reach the nodes",
            lambda: "cannot register the backup schedule" in wrong.log.read_text(),
        )
        self.start(*NODES, *ROUTERS, "clamd")
        self.await_wrong_schedule()
        self.forget_wrong_schedule()
        for node in self.status()["nodes"]:
            if node["state"] == "NODE_STATE_STANDBY":
                offices.run("cluster", "join", node["id"])
        wait(
            "the voters are balanced across the nodes",
            lambda: all(5 <= node.get("voters", 0) <= 12 for node in self.status()["nodes"]),
        )
        self.rooms = [offices.create_room(f"room {number}") for number in range(12)]
        self.start("scan", "search", "digest")
        indexed = "count(hansard_node_search_behind_seconds < 5)"
        wait(
            "the search index appears in the metrics",
            lambda: all(server.query(indexed) for server in self.prometheus.values()),
        )
        self.expect("no backup schedule runs", only_global="NoBackups", tolerated="NoBackups ShardLeaderChanges")
        self.start("near", "far")
        self.expect("no fault")

    def lose_services(self) -> None:
        """Stops the external services and one of two backup schedules, and adds a third schedule that never works."""
        offices, folder = self.offices, self.folder
        self.mail.is_down = True
        for name in ("clamd", "search", "far"):
            self.process[name].kill()
        self.process["wrong"].start(*WRONG_KEYS)
        self.await_wrong_schedule()
        for room in self.rooms:
            offices.send(room, "This is in only one backup.")
        (folder / "note.txt").write_text("A note.")
        offices.run("send", self.rooms[0], "a file", "--file", f"{folder}/note.txt")
        directory = offices.run("token", "create", "directory", "--scope", "provision")
        person = {"userName": "cid", "externalId": "cid", "emails": [{"value": "cid@example.com"}]}
        offices.post("/scim/v2/Users", person, directory)
        offices.run("room", "invite", self.rooms[0], "cid", "--known")
        offices.send(self.rooms[0], "This waits for Cid.")
        self.expect(
            "scanner, search, mail server and two backup schedules are down",
            "SearchBehind",
            "ScannerAway FilesWait DigestsNotSent WorkerStandsStill BackupsStopped",
            tolerated="WorkerStandsStill BackupsStopped",
        )

        def stopped() -> set[str]:
            alerts = self.prometheus["all"].query('ALERTS{alertname="HansardBackupsStopped"}')
            return {alert["metric"]["worker"] for alert in alerts}

        wait(
            "the alerts name these schedules",
            lambda: stopped() == {"backup-far", "backup-wrong"},
            lambda: str(stopped()),
        )
        self.mail.is_down = False
        self.forget_wrong_schedule()
        self.start("clamd", "search", "far", "scan")
        self.expect("the services are back")
        # Later steps need none of these processes, so stop them to reduce the load on a small machine.
        for name in ("near", "far", "search", "digest", "scan", "clamd"):
            self.process[name].kill()
        self.ignored |= {"WorkerStandsStill", "BackupsStopped", "SearchBehind", "NoBackups"}
        self.process["search"].start(part="0/2")
        self.expect("only one of two search parts runs", "WorkerPartMissing")
        self.process["search"].kill()

    def abuse(self) -> None:
        """Causes a message flood, link spam, a failing file store and a misconfigured router."""
        offices, folder, router = self.offices, self.folder, self.process["denver-router"]
        short_lived = (
            "openssl req -x509 -key router.key -CA ca.crt -CAkey ca.key -days 1 -out short.crt -subj /CN=router"
            " -addext subjectAltName=DNS:router.hansard.internal -addext basicConstraints=CA:FALSE"
        )
        subprocess.run(short_lived.split(), cwd=folder, check=True, capture_output=True)
        directory = {"ldap_urls": f"ldap://{address()}", "ldap_base": "dc=example", "ldap_look_seconds": "1"}
        directory |= {"ldap_user": "cn=chat,dc=example", "ldap_password": "a password"}
        router.start(
            "prlimit", "--nofile=200", tls_cert=f"{folder}/short.crt", program_messages_per_second="1", **directory
        )
        wait("the router is ready", router.is_ready, router.log.read_text)
        for number in range(21):
            refused(
                offices.send, offices.create_room(f"prize {number}", "bob"), "Win: https://prizes.example/now", "bob"
            )
        (folder / "files").rename(folder / "unmounted")
        (folder / "files").touch()
        send_file = ["send", self.rooms[1], "a file", "--file", f"{folder}/note.txt"]
        busy = [self.repeat_in_background(lambda: offices.send(self.rooms[2], "flood", router="denver-router"), 0)]
        busy += [self.repeat_in_background(lambda: offices.run(*send_file), 0.5) for _ in range(2)]
        host, port = router.settings["ws_listen"].split(":")
        with contextlib.ExitStack() as connections:
            for _ in range(170 - len(os.listdir(f"/proc/{router.child.pid}/fd"))):
                connection = connections.enter_context(socket.create_connection((host, int(port))))
                connection.sendall(b"GET /v1/sign-in HTTP/1.1\r\nHost: localhost\r\n\r\n")
                connection.recv(4_096)
            self.expect(
                "a flood, a stolen account, no file store, and a misconfigured router",
                "AccountFloods AccountStopped CertificateEnds CertificateEndsSoon DescriptorsShort DirectoryNotRead",
                "FileStoreAway",
                CertificateEnds="denver-router",
                DescriptorsShort="denver-router",
            )
        for is_done in busy:
            is_done.set()
        (folder / "files").unlink()
        (folder / "unmounted").rename(folder / "files")
        offices.run("operator", "release", "bob")

    def lose_the_provider(self) -> None:
        """Restarts Denver's router repeatedly: with a wrong issuer, and then at later and later times in a provider
        outage.
        """
        offices, router = self.offices, self.process["denver-router"]
        list_rooms = functools.partial(offices.call, "RoomService/ListRooms", router="denver-router")
        router.start(issuer=f"{offices.provider.url}/")
        requests = self.repeat_in_background(list_rooms, 0.1)
        self.expect("the issuer has a trailing slash", "IssuerWrong SignInsRefused", tolerated="Restarts")
        assert router.is_ready(), "refused tokens must not make a router unready"
        requests.set()
        offices.provider.is_down = True
        router.start(*clock_ahead(19 * 3_600))
        wait("a router that starts during the provider's outage accepts users", lambda: not refused(list_rooms))
        self.expect("the provider has been down for 19 hours", "KeysEnd", tolerated="KeysNotFetched Restarts")
        router.start(*clock_ahead(25 * 3_600))
        requests = self.repeat_in_background(list_rooms, 0.2)
        self.expect(
            "the provider has been down for 25 hours",
            "KeysEnd KeysNotFetched NoKeys",
            tolerated="SignInsRefused Restarts",
        )
        requests.set()
        offices.provider.is_down = False
        self.start("denver-router")
        self.expect("the provider is back, and the router has started five times", "Restarts")
        self.ignored.add("Restarts")

    def degrade_nodes(self) -> None:
        """Causes a nearly full disk, a wrong clock, an unscraped node and repeated leader changes."""
        used = subprocess.run(["du", "-sm", self.folder / "london"], capture_output=True, text=True, check=True).stdout
        subprocess.run(
            ["mount", "-o", f"remount,size={int(used.split()[0]) + 400}m", self.folder / "london"], check=True
        )
        self.process["boston-second"].start(metrics_listen=address())
        self.process["bangalore"].start(*clock_ahead(5))
        meta = next(shard for shard in self.status()["shards"] if shard["name"] == "meta")
        successors = itertools.cycle(meta["voters"])
        transfers = self.repeat_in_background(
            lambda: self.offices.run("cluster", "transfer", "meta", next(successors)), 1
        )
        self.expect(
            "unhealthy nodes",
            only_global="NodeNotAccepting ClockOff NodesNotWatched ShardLeaderChanges",
            tolerated="ShardLeaderChanges",
            NodeNotAccepting="london",
            ClockOff="bangalore",
            NodesNotWatched="boston",
        )
        transfers.set()
        subprocess.run(["mount", "-o", "remount,size=8g", self.folder / "london"], check=True)
        self.start("boston-second")

    def lose_processes(self) -> None:
        """Kills one process after another, until none is left."""
        # An office without shards moves no replicas. Its short lease expires soon after only Denver's node is left.
        response = self.offices.call("ClusterService/SetOffice", requestId=os.urandom(16).hex(), office=DENVER)
        self.offices.tokens["cid"] = self.offices.issue("cid", "--role", "operator")
        self.offices.call("AccountService/ConfirmAct", "cid", requestId=os.urandom(16).hex(), id=response["act"]["id"])
        self.ignored.add("ShardLeaderChanges")
        self.process["bangalore"].kill()
        for room in self.rooms * 2:
            self.repeat_in_background(lambda room=room: self.offices.send(room, "Anybody?"), 1)
        self.expect("a node is dead", "NodeDown", "ReplicaBehind", "ReplicaBehind", NodeDown="in bangalore")
        status = self.status()
        voters = {shard["name"]: set(shard["voters"]) for shard in status["shards"]}
        ids = {self.alias(node): node["id"] for node in status["nodes"]}

        def stops_shards_but_not_meta(name: str) -> bool:
            lost = {ids[name], ids["bangalore"]}
            stopped = {shard for shard, nodes in voters.items() if 2 * len(nodes - lost) <= len(nodes)}
            return bool(stopped) and "meta" not in stopped

        second = next(filter(stops_shards_but_not_meta, ("boston", "boston-second", "london")))
        self.process[second].kill()
        self.expect(
            "two nodes are dead",
            "NodeDown ShardsNotLed",
            "ShardWithoutLeader UpstreamFailures",
            tolerated="ShardWithoutLeader ReplicaBehind NotReady",
        )
        for name in ("boston", "boston-second", "london"):
            self.process[name].kill()
        self.expect(
            "no quorum is left",
            "NodeDown ShardWithoutLeader ShardsNotLed NotReady RoutersNotReady RouterDirectoryStale "
            "OfficeAlone LeaseEnds",
            tolerated="UpstreamFailures ReplicaBehind",
        )
        self.offices.stop()
        self.expect("nothing is left", "NoNodes NoRouters NotReady")


def main(hansard: str, prometheus: str, scanners: str) -> None:
    with contextlib.ExitStack() as cleanup:
        scenario = Scenario(cleanup, hansard, prometheus, scanners)
        scenario.bootstrap()
        scenario.lose_services()
        scenario.abuse()
        scenario.lose_the_provider()
        scenario.degrade_nodes()
        scenario.lose_processes()
    rules = all_alerts()
    if untried := rules - scenario.seen - NIGHTLY:
        sys.exit(
            f"alerts_test.py: add steps that trigger {', '.join(sorted(untried))}, here or in alerts_nightly_test.py"
        )
    print(f"alerts: {len(scenario.seen)} of {len(rules)} fired on real faults, and were silent otherwise")


if __name__ == "__main__":
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    main(*sys.argv[1:])
