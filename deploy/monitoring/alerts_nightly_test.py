#!/usr/bin/env python3
# Promise faults-are-visible.
"""Tests the alerts that alerts_test.py leaves out. Each must fire when real processes have its fault, and only then.

    unshare --mount deploy/monitoring/alerts_nightly_test.py HANSARD OLDER PROMETHEUS SCANNERS SLAPD [STEP…]

HANSARD must be built with fail points, and OLDER is the binary of an earlier release. Each step has its own small
cluster. All steps run unless some are named. Only `disk` needs root and the mount namespace.
"""

from __future__ import annotations

import contextlib
import os
import pathlib
import subprocess
import sys

from company import ROUTER, Company, Programs
from exporters import Exporters
from lossy_link import LossyLink
from offices import Process, address, clock_ahead
from prometheus import wait
from services import publish_signatures
from slapd import Slapd
from watch import NIGHTLY, refused

# A browser's keys, from the example in RFC 8291.
BROWSER_KEYS = {
    "p256dh": "BCVxsr7N/eNgVRqvHtD0zTZsEc6+VV+JvLexhqUzORcxaOzi6+AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4=",
    "auth": "BTBZMqHH6r4Tts7J/aSIgg==",
}
DAY = 86_400


def replicas(company: Company) -> None:
    """Causes faults in the followers, while Boston leads and messages are sent continuously."""
    offices, folder = company.offices, company.folder
    for node in company.nodes:
        # A fail point blocks its thread, so add worker threads to keep the rest of the node running.
        points = ["env", f"FAILPOINTS_CONTROL={folder}/{node}.points", "TOKIO_WORKER_THREADS=8"]
        company.process[node].command[:0] = points

    def set_fail_points(node: str, actions: str) -> None:
        (folder / "points").write_text(actions)
        (folder / "points").rename(folder / f"{node}.points")

    company.start()
    status = offices.call("ClusterService/GetClusterStatus")
    boston = next(node["id"] for node in status["nodes"] if node["site"] == "boston")
    for shard in status["shards"]:
        wait("Boston leads", lambda shard=shard: not refused(offices.run, "cluster", "transfer", shard["name"], boston))
    room = offices.create_room("talk")
    company.keep_sending(room, 1)
    chatter = company.keep_sending(room, 0.02)
    # One account sends all messages, which would count as a flood, and there are more nodes than shards.
    company.ignored = {"DiskFillsUp", "AccountFloods", "TooFewShards"}
    company.expect_silence("no fault")

    # There is no fail point inside the measured interval, so delay the system call itself.
    threads = pathlib.Path(f"/proc/{company.process['denver'].child.pid}/task")
    writer = next(path.parent.name for path in threads.glob("*/comm") if path.read_text() == "log-writer\n")
    delay = ["strace", "-p", writer, "-e", "trace=fdatasync", "-e", "inject=fdatasync:delay_enter=200000"]
    company.process["strace"] = Process(delay, folder / "strace.log", {})
    company.process["strace"].start()
    company.expect("a disk is slow", "FsyncSlow", FsyncSlow="in denver")
    company.process["strace"].kill()
    company.expect_silence("the disk is fast again")
    company.ignored.add("FsyncSlow")

    set_fail_points("denver", "log-sync=pause")
    company.expect(
        "a disk hangs",
        "DiskStalled LogQueueLong NotReady",
        tolerated="ApplyBehind ReplicaStuck",
        DiskStalled="in denver",
        LogQueueLong="in denver",
    )
    set_fail_points("denver", "")
    company.expect_silence("the disk responds again")
    set_fail_points("denver", "applied=sleep(3000)")
    company.expect("a node applies slowly", "ApplyBehind", tolerated="NotReady", ApplyBehind="in denver")
    set_fail_points("denver", "applied=pause")
    company.expect(
        "the node stops applying", "ApplyBehind ReplicaStuck", tolerated="NotReady", ReplicaStuck="in denver"
    )
    set_fail_points("denver", "")
    company.expect_silence("the node applies again")
    # Followers that do not apply entries accept only a limited number, so slow down the traffic.
    chatter.set()
    for node in ("denver", "bangalore"):
        set_fail_points(node, "applied=pause")
    company.expect(
        "two of three nodes accept entries but sign no checkpoint",
        "CheckpointsBehind",
        tolerated="ApplyBehind NotReady",
    )
    offices.send(room, "Messages pass all the same.")
    for node in ("denver", "bangalore"):
        set_fail_points(node, "")
    company.expect_silence("the nodes sign again")


def growth(company: Company) -> None:
    company.start()
    company.expect("three nodes share two shards", "TooFewShards")
    company.offices.run("cluster", "shards", "add", "1")
    company.expect_silence("each node has a shard to lead")
    company.process["denver"].kill()
    company.offices.run("cluster", "shards", "add", "1", "--no-wait")
    forming = 'ALERTS{alertname="HansardShardsForming",alertstate="firing"}'
    wait("a shard cannot get its third voter", lambda: company.query(forming))
    company.seen.add("ShardsForming")
    company.offices.run("cluster", "shards", "cancel")
    wait("the addition is cancelled", lambda: not company.query(forming))


def redundancy(company: Company) -> None:
    company.ignored.remove("RedundancyLow")
    company.start()
    company.expect("each shard has one replica", "RedundancyLow")


def feed(company: Company) -> None:
    offices, node = company.offices, company.process["boston"]
    link = LossyLink(node.settings["listen"], company.folder)
    node.settings["advertise"] = link.address
    company.process[ROUTER].settings["nodes"] = link.address
    company.start()
    room = offices.create_room("news")
    person = {"router": f"http://{company.process[ROUTER].settings['grpc_listen']}", "token": offices.tokens["ann"]}
    follower = offices.add("follower", ["tail", room], **person)
    follower.start()

    def has_read(text: str) -> None:
        wait(f"the follower has read {text}", lambda: text in follower.log.read_text(), follower.log.read_text)

    offices.send(room, "the first")
    has_read("the first")
    company.expect_silence("a room is followed")
    link.to_drop = (bytes.fromhex(room), b"the second")
    offices.send(room, "the second")
    wait("the link drops an entry", lambda: not link.to_drop)
    offices.send(room, "the third")
    company.expect("a feed skips an entry", "FeedHoles", FeedHoles=ROUTER)
    # The alert's text promises that no client misses a message.
    has_read("the second")


def neighbours(company: Company) -> None:
    offices, folder = company.offices, company.folder
    slapd, people = Slapd(company.programs.slapd, folder / "slapd"), [f"person{number}" for number in range(6)]
    company.cleanup.callback(slapd.process.kill)
    slapd.start()
    slapd.add(people)
    company.process[ROUTER].settings |= slapd.settings() | {"ldap_look_seconds": "1", "ldap_most_leavers": "3"}
    offices.add_scanner(company.programs.scanners)
    publish_signatures(folder, 1, 2 * DAY)
    company.start()
    offices.start("clamd", "scan")
    known = f"hansard_router_ldap_people == {len(people)} and on () hansard_scan_signatures_age_seconds >= {2 * DAY}"
    wait("the directory and the scanner are read", lambda: company.query(known), company.process["clamd"].log.read_text)
    company.expect_silence("signatures are two days old, and all users are in the directory")
    slapd.delete(people[1:])
    publish_signatures(folder, 2, 4 * DAY)
    offices.start("clamd")
    # AccountStopped refers to the LDAP sync's own account.
    alerts = "SignaturesOld LeaversHeld AccountStopped"
    company.expect(
        "signatures are four days old, and five users are deleted", alerts, SignaturesOld="4d", LeaversHeld="5 users"
    )


def backups(company: Company) -> None:
    offices, folder, exporters = company.offices, company.folder, Exporters()
    schedule = offices.add_worker("schedule", ["backup", "--store", f"{folder}/scheduled", "--every", "3s"])
    company.start(exporters.address, extra_rules="")
    schedule.start(nodes=address())
    company.expect("a backup schedule never reaches the nodes", "NoBackups NoBackupsForADay")
    schedule.start()
    company.expect_silence("the schedule reaches the nodes")

    worker = {"nodes": offices.seeds, **offices.certificate("worker")}
    jobs = {}
    for office in ("boston", "denver"):
        store = ["--store", f"{folder}/backups/{office}"]
        jobs["hansard-backup", office] = offices.add(f"backup-{office}", ["backup", "create", *store], **worker)
        drill = ["backup", "verify", *store, "--scratch", str(folder)]
        jobs["hansard-backup-drill", office] = offices.add(f"drill-{office}", drill)

    def run_jobs() -> None:
        for (name, office), process in jobs.items():
            exporters.run_cronjob(name, office, process)
        exporters.run_unit("hansard-backup-drill@denver.service", jobs["hansard-backup-drill", "denver"])

    # A file in place of Denver's backup folder makes its backups fail.
    (folder / "backups").mkdir()
    (folder / "backups/denver").touch()
    company.repeat_in_background(run_jobs, 2)
    company.expect(
        "backups and drills have never succeeded in one of two offices",
        "BackupMissing BackupsStopped BackupDrillMissing UnitFailed",
        UnitFailed="hansard-backup-drill@denver.service",
    )

    def offices_named() -> list[str]:
        return [alert["metric"].get("cluster") for alert in company.query('ALERTS{alertname=~"HansardBackup.*"}')]

    wait("the alerts name only that office", lambda: offices_named() == ["denver"] * 3, lambda: str(offices_named()))
    (folder / "backups/denver").unlink()
    company.expect_silence("backups and drills succeed")


def backup_gap(company: Company) -> None:
    offices, node = company.offices, company.process["boston"]
    company.ignored |= {"Restarts", "ShardLeaderChanges"}
    company.start()
    node.start(forget_within_s="10")
    company.expect_silence("no fault")
    command = ["backup", "create", "--store", f"{company.folder}/backups"]
    backup = offices.add("backup", command, nodes=offices.seeds, **offices.certificate("worker"))
    room = offices.create_room("talk")
    for number in range(5):
        offices.send(room, f"Text {number}")
    backup.start()
    assert backup.child.wait() == 0, backup.log.read_text()
    offices.run("audit", "erase", room, "5", "--ground=GDPR 17")
    wait("the log is purged", lambda: "removed erased data" in node.log.read_text(), node.log.read_text)
    backup.start()
    company.expect("a backup comes after the purge", "BackupGap")
    company.expect_silence("there is no further gap")


def archive(company: Company) -> None:
    offices, stores = company.offices, [company.folder / "history", company.folder / "mirror"]
    for store in stores:
        store.mkdir()
    places = ",".join(map(str, stores))
    company.process["boston"].settings["history_stores"] = places
    command = ["backup", "--store", f"{company.folder}/backups", "--archive", "0s"]
    metrics = address()
    worker = offices.add_worker("archiver", [*command, "--metrics-listen", metrics], history_stores=places)
    company.start(metrics)
    room = offices.create_room("talk")
    for _ in range(300):
        offices.send(room, os.urandom(500).hex())
    (stores[1] / "history").touch()
    worker.start()
    company.expect("the mirror refuses writes", "ArchiveBehind")
    (stores[1] / "history").unlink()
    wait("history is archived", lambda: company.query("hansard_node_shard_archived_entries > 0"), worker.log.read_text)
    company.expect_silence("both stores are intact")
    second = max(stores[1].glob("history/*/*"), key=lambda path: path.stat().st_size)
    first, intact = stores[0] / second.relative_to(stores[1]), second.read_bytes()
    second.unlink()
    company.expect("the mirror loses an object", "ArchiveCopiesRepaired")
    company.ignored.add("ArchiveCopiesRepaired")
    worker.kill()
    for copy in (first, second):
        copy.write_bytes(intact[: len(intact) // 2])
    worker.start()
    reading = company.repeat_in_background(lambda: offices.call("MessageService/ListHistory", room=room, pageSize=200), 1)
    company.expect("both copies lose their later pages", "ArchiveFetchesFail ArchiveObjectsLost")
    reading.set()
    for copy in (first, second):
        copy.unlink()
    company.expect("both copies are deleted", "ArchiveUnreadable ArchiveObjectsLost")
    first.write_bytes(intact)
    company.expect_silence("one copy is recovered")


def webhooks(company: Company) -> None:
    offices, router = company.offices, company.process[ROUTER].settings
    company.start()
    # No receiver listens at this address.
    receiver = address()
    host, port = receiver.split(":")
    company.activate_policy(f'[[webhook_targets]]\nhost = "{host}"\nport = {port}\nallow_http = true\n')
    room = offices.create_room("builds")
    create = ["hook", "create", room, "CI", "--url", f"http://{receiver}"]
    wait("the policy allows the webhook", lambda: offices.run(*create))
    company.expect_silence("a webhook has nothing to deliver")
    offices.send(room, "The build has passed.")
    company.expect("no webhook worker runs", "WebhooksWaiting")
    offices.add_worker("webhooks", ["webhooks"], public_url=f"http://{router['ws_listen']}").start()
    company.expect_silence("the worker runs, and only the receiver is down")


def policy_groups(company: Company) -> None:
    offices = company.offices
    company.start()
    bot = offices.call("AccountService/CreateBot", requestId=os.urandom(16).hex(), name="Directory")["person"]["id"]
    token = offices.run("token", "create", "SCIM", "--for", bot, "--scope", "provision")
    user = offices.post("/scim/v2/Users", {"userName": "tom@example.com", "externalId": "tom"}, token)["id"]
    trading, chess = (
        offices.post("/scim/v2/Groups", {"displayName": name, "members": [{"value": user}]}, token)["id"]
        for name in ("trading", "chess")
    )
    rule = '[[content]]\nname = "Promises"\nwords = ["guarantee"]\nbetween = ["trading"]\n'
    company.activate_policy(f'[segments.trading]\ngroups = ["trading"]\n{rule}')

    def leave(group: str) -> None:
        removal = {"op": "remove", "path": f'members[value eq "{user}"]'}
        patch = {"schemas": ["urn:ietf:params:scim:api:messages:2.0:PatchOp"], "Operations": [removal]}
        offices.post(f"/scim/v2/Groups/{group}", patch, token, method="PATCH")

    leave(chess)
    company.expect_silence("a user leaves a group that no rule names")
    leave(trading)
    company.expect("the user leaves a group that a rule names", "PolicyGroupLeft")
    company.expect_silence("no other user leaves")


def pushes(company: Company) -> None:
    offices, key = company.offices, f"{company.folder}/vapid.key"
    # No push service listens at this address.
    service = address()
    offices.output("key", "vapid", key)
    sender = {"vapid_key": key, "contact": "mailto:it@example.com", "push_hosts": service}
    offices.add_worker("push", ["push"], metrics_listen=address(), **sender)
    company.process[ROUTER].settings["demo_people"] = "cid"
    company.start()
    offices.start("push")

    def call(method: str, **body: str) -> object:
        return offices.call(f"AccountService/{method}", "cid", requestId=os.urandom(16).hex(), **body)

    # A browser gets a push only every three seconds, so one browser would cause too few failures.
    for browser in range(5):
        offices.tokens["cid"] = offices.sign_in("cid")
        wait(
            "a browser subscribes",
            lambda browser=browser: call("SubscribePush", endpoint=f"https://{service}/{browser}", **BROWSER_KEYS),
            company.process["push"].log.read_text,
        )
    company.expect_silence("the worker has nothing to push")
    company.repeat_in_background(lambda: call("TestPush"), 1)
    company.expect("a push service is unreachable", "PushesFailing", PushesFailing=service)


def releases(company: Company) -> None:
    """Upgrades in the documented order: nodes, then routers."""
    node, router = company.process["boston"], company.process[ROUTER]
    node.command[0] = router.command[0] = company.programs.older
    # The first release had no files.
    del router.settings["files"]
    company.start()
    company.expect_silence("all run the older release")
    node.command[0] = company.programs.hansard
    company.offices.start("boston")
    company.expect("the router is forgotten in an upgrade", "ReleasesMixed", ReleasesMixed="2 releases")
    router.command[0] = company.programs.hansard
    company.offices.start(ROUTER)
    company.expect_silence("the router is upgraded")


def clocks(company: Company) -> None:
    company.start()
    company.offices.send(company.offices.create_room("today"), "What time is it?")
    company.expect_silence("the clock is right")
    company.process["boston"].start(*clock_ahead(3 * DAY))
    company.expect("the clock jumps by three days", "ClocksNotBelieved ClockOff")
    company.offices.start("boston")
    company.expect_silence("the clock is corrected")


def disk(company: Company) -> None:
    mount_point = company.folder / "boston"
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=1500m", "tmpfs", mount_point], check=True)
    company.cleanup.callback(subprocess.run, ["umount", mount_point], check=True)
    company.ignored = {"RedundancyLow"}
    company.start()
    company.keep_sending(company.offices.create_room("talk"), 0.2)
    company.expect_silence("the disk has plenty of space")

    def fill_disk() -> None:
        with open(mount_point / "neighbour", "ab") as neighbour:
            neighbour.write(bytes(1 << 20))

    writing = company.repeat_in_background(fill_disk, 0.25)
    company.expect("another process fills the disk", "DiskFillsUp", DiskFillsUp="in boston")
    writing.set()
    company.expect_silence("the process stops writing")


def damage(company: Company) -> None:
    """Flips a bit in one node's database."""
    offices, node = company.offices, company.process["denver"]
    company.ignored |= {"TooFewShards", "Restarts", "ShardLeaderChanges"}
    company.start()
    room = offices.create_room("talk")
    for number in range(300):
        offices.send(room, f"Text {number}." + " filler" * (1_500 if number < 3 else 0))
    company.expect_silence("no fault")
    node.child.terminate()
    node.child.wait()
    for path in pathlib.Path(node.settings["data"]).glob("state/*.sst"):
        path.write_bytes(path.read_bytes().replace(b"Text 1.", b"text 1."))
    node.start(auto_repair="false", forget_within_s="10")
    company.expect("the verification finds damage", "DiskDamaged", DiskDamaged="in denver")
    offices.run("audit", "erase", room, "300", "--ground=GDPR 17")
    company.expect("the node rewrites no files", "DiskDamaged ErasureOverdue")
    node.start()
    company.expect("the node repairs its data", "DiskRepaired", DiskRepaired=node.settings["data"])


STEPS = {
    step.__name__: step
    for step in (
        *(replicas, growth, redundancy, feed, neighbours, backups, backup_gap, archive),
        *(webhooks, policy_groups, pushes, releases, clocks, disk, damage),
    )
}


def main(programs: Programs, chosen: list[str]) -> None:
    if unknown := set(chosen) - set(STEPS):
        sys.exit(f"alerts_nightly_test.py: unknown step {', '.join(sorted(unknown))}; choose from: {' '.join(STEPS)}")
    seen = set()
    for name in chosen or STEPS:
        nodes = ["boston", "denver", "bangalore"] if name in ("replicas", "growth", "damage") else ["boston"]
        print(name, flush=True)
        with contextlib.ExitStack() as cleanup:
            company = Company(cleanup, programs, nodes)
            STEPS[name](company)
        seen |= company.seen
    if not chosen and (untried := NIGHTLY - seen):
        sys.exit(f"alerts_nightly_test.py: add steps that trigger {', '.join(sorted(untried))}")
    print(f"alerts: {len(seen & NIGHTLY)} more fired on real faults, and were silent otherwise")


if __name__ == "__main__":
    if len(sys.argv) < 6:
        sys.exit(__doc__)
    main(Programs(*sys.argv[1:6]), sys.argv[6:])
