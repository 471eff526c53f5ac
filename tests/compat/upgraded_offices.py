"""Raises the level of the recorded cluster with three offices, and uses the features of level 4 that need offices."""

import pathlib
import secrets

from observer import Cluster, eventually, http
from observer_5bf2861 import OFFICES, observe_offices
from upgraded_cluster import (
    change,
    continue_export,
    from_now,
    history,
    raise_level,
    release,
    room_shards,
    run_approved,
    wait_until_applied,
)

OPERATOR = "operator1"
OPERATORS = (OPERATOR, "operator2")


def check_offices(hansard: str, folder: pathlib.Path) -> None:
    for name in ("offices", "offices-evidence"):
        release.unpack(name, folder)
    (known,), cluster = release.read("offices.json"), Cluster(hansard, folder, *OFFICES, "--no-webhooks")
    cluster.ids = known["ids"]
    with cluster:
        raise_all_shards(cluster)
        release.compare("offices", release.read("offices.jsonl"), observe_offices(cluster, known))
    with cluster:
        release.compare("offices, restarted", release.read("offices.jsonl"), observe_offices(cluster, known))
        ack_provisionally(cluster, known["rooms"]["boston"])
        confine_shard(cluster)
        isolate_strict_office(cluster, known["rooms"]["bangalore"])
        continue_export(cluster, "worker-boston.toml")
        fail_over(cluster, known["rooms"]["bangalore"])


def raise_all_shards(cluster: Cluster) -> None:
    """Raises the level, and waits until each of the idle shards has recorded it."""
    sizes = lambda: [int(shard.get("recordSize", 0)) for shard in room_shards(cluster, OPERATOR)]
    before = eventually("each shard has reported its size", lambda: all(now := sizes()) and now)
    raise_level(cluster, OPERATOR)
    eventually("each shard has the new level", lambda: all(new > old for new, old in zip(sizes(), before, strict=True)))


def set_office(cluster: Cluster, site: str, *options: str) -> None:
    run_approved(cluster, OPERATORS, "cluster", "office", "set", site, *options)
    wait_until_applied(cluster)


def ack_provisionally(cluster: Cluster, room: str) -> None:
    """An ack that does not wait for another site is provisional. It becomes final, as old messages are."""
    send = lambda: change(cluster, "paul", "SendMessage", room=room, text="at level 4")["commit"]
    old = next(event["seq"] for event in history(cluster, "paul", room) if event["kind"] == "message")
    assert not send().get("provisional")
    set_office(cluster, "boston", "--offsite-ack", "false")
    commit = send()
    assert commit.get("provisional"), commit
    states = lambda: cluster.call("paul", "CheckCommits", room=room, seqs=[old, commit["seq"]])["states"]
    eventually("both messages are final", lambda: states() == ["COMMIT_STATE_FINAL"] * 2)


def confine_shard(cluster: Cluster) -> None:
    """A member in Bangalore writes to a room that is stored only in Boston and Denver."""
    cluster.run("cluster", "shards", "add", "1", "--confined", "boston,denver", caller=OPERATOR)
    wait_until_applied(cluster)
    room = change(cluster, "paul", "CreateRoom", name="confined")["room"]
    assert room["confined"] == ["boston", "denver"], room
    change(cluster, "paul", "InviteMember", room=room["id"], person=cluster.person("ruth"))
    change(cluster, "ruth", "SendMessage", at="bangalore", room=room["id"], text="from abroad")
    assert history(cluster, "paul", room["id"])[-1]["text"] == "from abroad"
    status = cluster.call(OPERATOR, "GetClusterStatus")
    sites, shard = {node["id"]: node["site"] for node in status["nodes"]}, status["shards"][-1]
    replicas = [node for role in ("voters", "learners") for node in shard.get(role, [])]
    assert {sites[node] for node in replicas} == {"boston", "denver"}, shard


def isolate_strict_office(cluster: Cluster, room: str) -> None:
    """A strict office is reported as unreached and acks nothing while it is isolated. A retry succeeds afterwards."""
    unreached = lambda: [office["site"] for office in cluster.call(OPERATOR, "ListUnreachedOffices").get("offices", [])]
    message = {"requestId": secrets.token_hex(16), "room": room, "text": "not without a copy"}

    def is_refused() -> bool:
        # Cluster.call would retry this refusal.
        url = f"{cluster.router_url('bangalore')}/v1/call/MessageService/SendMessage"
        status, _, response = http("POST", url, message, {"authorization": f"Bearer {cluster.token('ruth')}"})
        assert status != 200, f"an isolated strict office has acked a message: {response}"
        return b"NO_OFF_SITE_COPY" in response

    set_office(cluster, "bangalore", "--strict", "true")
    assert unreached() == []
    cluster.run("dev", "partition", "bangalore", "--quiet", "--data", cluster.data)
    change(cluster, OPERATOR, "RevokeToken", tokenId="stolen")
    assert unreached() == ["bangalore"]
    eventually("the office says why it does not ack", is_refused)
    cluster.run("dev", "join", "bangalore", "--data", cluster.data)
    commit = cluster.call("ruth", "SendMessage", at="bangalore", **message)["commit"]
    assert not commit.get("provisional"), commit
    stored = [event["seq"] for event in history(cluster, "paul", room) if event.get("text") == message["text"]]
    assert stored == [commit["seq"]], stored
    eventually("the office has received the revocation", lambda: unreached() == [])


def fail_over(cluster: Cluster, room: str) -> None:
    """A forced failover keeps the old messages, and holds a scheduled message until its author confirms it."""
    change(cluster, "paul", "ScheduleMessage", room=room, text="tomorrow", sendAt=from_now(days=1))
    before = history(cluster, "paul", room)
    cluster.run("dev", "burn", "bangalore", "--data", cluster.data)
    run_approved(cluster, OPERATORS, "cluster", "failover", "bangalore", "--gone")
    eventually("the failover is complete", lambda: not cluster.call(OPERATOR, "GetClusterStatus").get("rescues"))
    *kept, last = history(cluster, "paul", room)
    assert kept == before and last["kind"] == "room_restored", (kept, last)
    refusal = eventually(
        "the scheduled message is held", lambda: cluster.call("paul", "ListScheduled")["messages"][0].get("refusal")
    )
    assert refusal == "SCHEDULE_UNCONFIRMED", refusal


PARTS = [check_offices]
