"""Checks that the personal lists are unchanged once they come from the time index.

A list uses the index only if the user has items in more than four rooms of a shard, which few recorded users have.
Each user therefore gets filler rooms before the level rises, so that a list omits any item that the index lacks.
"""

import json
import pathlib
import re
from collections.abc import Iterable

from compare import past
from observer import Cluster, eventually, http, observe_rooms, query_runner
from observer_5bf2861 import PEOPLE, SCHEDULING_USERS, SMALL, observe_main, observe_personal, observe_scheduled
from upgraded_cluster import RAISED_LEVEL, change, from_now, raise_level, release

STAFF = ("alice", "bob", "carol", "dave")
USERS = (*STAFF, *PEOPLE, *SCHEDULING_USERS)
LISTS = (
    "ListInbox",
    "ListMentions",
    "ListFollowedThreads",
    "ListSaved",
    "ListScheduled",
    "ListUnacknowledged",
    "ListNotifications",
)
# One more than FEW_ROOMS in domain/src/read/newest_first.rs.
FILLERS_PER_SHARD = 5
INDEX_COMPLETE = re.compile(rb"^hansard_node_shard_time_index_complete\S+ (\d)$", re.MULTILINE)
NO_WORKERS = ("--no-push", "--no-search", "--no-files", "--no-webhooks")

Responses = dict[str, dict]


def check_lists(hansard: str, folder: pathlib.Path) -> None:
    """Compares the lists with those of level 3 and the recorded ones. After a restart, compares all responses."""
    release.unpack("data", folder)
    (known,) = release.read("data.json")
    with Cluster(hansard, folder, *SMALL, *NO_WORKERS) as cluster:
        cluster.ids = known["ids"]
        if past(known["sent"]):
            wait_for_overdue_message(cluster)
        fillers = {room for user in USERS for room in create_fillers(cluster, user)}
        unindexed = read_lists(cluster)
        raise_and_build_index(cluster)
        compare_lists(cluster, unindexed, "indexed")
        now = without_rooms(observe_users(cluster, known), fillers)
        release.compare("indexed", [pair for pair in release.read("data.jsonl") if pair[0] in now], now)
        compare_scheduled(cluster, known, fillers, "indexed")
    with Cluster(hansard, folder, *SMALL, "--no-push") as cluster:
        cluster.ids = known["ids"]
        compare_lists(cluster, unindexed, "restarted")
        release.compare("restarted", recorded_at_new_level(), without_rooms(observe_main(cluster, known), fillers))
        compare_scheduled(cluster, known, fillers, "restarted")
        index_follows_changes(cluster, known)


def wait_for_overdue_message(cluster: Cluster) -> None:
    """Waits for the recorded scheduled message, so that it does not change the lists during the comparison."""
    scheduled = lambda: cluster.call("sam", "ListScheduled").get("messages", [])
    eventually("the scheduled message is sent or refused", lambda: all(item.get("refusal") for item in scheduled()))


def create_fillers(cluster: Cluster, user: str) -> list[str]:
    """Creates rooms in both shards, each with a saved message, a followed thread and a scheduled message."""
    shards: tuple[list[str], list[str]] = ([], [])
    while min(map(len, shards)) < FILLERS_PER_SHARD:
        room = change(cluster, user, "CreateRoom", name="filler")["room"]["id"]
        # A room's id starts with its slot, and each recorded shard has one half of the slots.
        shards[room >= "8"].append(room)
    for room in (room for rooms in shards for room in rooms[:FILLERS_PER_SHARD]):
        seq = change(cluster, user, "SendMessage", room=room, text="filler")["commit"]["seq"]
        change(cluster, user, "SaveMessage", room=room, seq=seq)
        change(cluster, user, "FollowThread", room=room, rootSeq=seq)
        change(cluster, user, "ScheduleMessage", room=room, text="filler", sendAt=from_now(days=1))
    # A list stops using the index if too many of its rows yield no item.
    for method, field in (("ListSaved", "messages"), ("ListFollowedThreads", "threads"), ("ListScheduled", "messages")):
        listed = cluster.pages(user, method).get(field, [])
        assert len(listed) >= 2 * FILLERS_PER_SHARD, f"{method} omits the fillers of {user}: {listed}"
    return shards[0] + shards[1]


def raise_and_build_index(cluster: Cluster) -> None:
    """Raises the level, and waits until both shards have built their indexes."""
    complete = lambda: INDEX_COMPLETE.findall(http("GET", cluster.ready["nodes"][0]["metrics"])[2])
    assert complete() == [b"0", b"0"], complete()
    raise_level(cluster)
    eventually("each shard has built its time index", lambda: complete() == [b"1", b"1"])


def read_lists(cluster: Cluster, page_size: int = 100) -> Responses:
    return {f"{user} {method}": cluster.pages(user, method, pageSize=page_size) for user in USERS for method in LISTS}


def compare_lists(cluster: Cluster, expected: Responses, when: str) -> None:
    """Requires equal lists, also with small pages, each of which starts in the middle of the index."""
    for page_size in (100, 2):
        for name, now in read_lists(cluster, page_size).items():
            assert now == expected[name], f"{when}, pages of {page_size}: {name} was {expected[name]}, and is {now}"


def observe_users(cluster: Cluster, known: dict) -> Iterable[tuple[str, dict]]:
    """Yields the recorded queries for rooms, histories and lists, which need no worker."""
    query = query_runner(cluster, {})
    for user in STAFF:
        yield from observe_rooms(user, known["rooms"], query)
    for user in PEOPLE:
        yield from observe_personal(user, known["rooms3"], query)


def compare_scheduled(cluster: Cluster, known: dict, fillers: set[str], when: str) -> None:
    if not past(known["due"]):
        now = without_rooms(observe_scheduled(cluster, known), fillers)
        release.compare(f"{when}, scheduled", release.read("waiting.jsonl"), now)


def without_rooms(responses: Iterable[tuple[str, dict]], rooms: set[str]) -> Responses:
    """Removes the list items that refer to any of these rooms."""

    def filtered(value: object) -> object:
        if not isinstance(value, list):
            return value
        return [item for item in value if rooms.isdisjoint(json.dumps(item).split('"'))]

    return {
        name: {field: filtered(value) for field, value in response.items()} if isinstance(response, dict) else response
        for name, response in responses
    }


def recorded_at_new_level() -> list[tuple[str, dict]]:
    recorded = dict(release.read("data.jsonl"))
    status = recorded["alice GetClusterStatus"]
    status["level"] = RAISED_LEVEL
    del status["levelSince"]
    return list(recorded.items())


def index_follows_changes(cluster: Cluster, known: dict) -> None:
    """Changes the lists in an old room. The restarted shard must keep its index up to date."""
    news, root = known["rooms3"]["news"], known["root"]

    def newest(user: str, method: str, field: str) -> dict:
        return cluster.call(user, method, pageSize=1)[field][0]

    mentions = [cluster.person("quinn")]
    sent = change(cluster, "ruth", "SendMessage", room=news, text="Sport", threadSeq=root, mentions=mentions)
    seq = sent["commit"]["seq"]
    change(cluster, "quinn", "SaveMessage", room=news, seq=seq)
    for event in (
        newest("quinn", "ListMentions", "mentions")["event"],
        newest("quinn", "ListSaved", "messages")["event"],
        newest("paul", "ListInbox", "mentions")["event"],
        newest("paul", "ListFollowedThreads", "threads")["last"],
    ):
        assert (event["room"], event["seq"]) == (news, seq), event
    change(cluster, "quinn", "SaveMessage", room=news, seq=root, remove=True)
    saved = [item["seq"] for item in cluster.pages("quinn", "ListSaved")["messages"] if item["room"] == news]
    assert saved == [seq, known["rule"]], saved


PARTS = [check_lists]
