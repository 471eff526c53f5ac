"""Raises the level of the data of the previous release, 1be1dfa, and checks that its users and workers lose nothing."""

import pathlib

from check_1be1dfa import release, resume_workers
from observer import Cluster
from observer_1be1dfa import MAIN, OFFICES, observe_offices, observe_users, use_stored_state
from upgraded_cluster import change, raise_level

RECORDED_LEVEL = 4


def check_previous(hansard: str, folder: pathlib.Path) -> None:
    for name in ("data", "evidence", "backup"):
        release.unpack(name, folder)
    (known,) = release.read("data.json")
    with Cluster(hansard, folder, *MAIN, "--no-push", "--no-search") as cluster:
        cluster.ids = known["ids"]
        raise_level(cluster, recorded=RECORDED_LEVEL)
        now = dict(observe_users(cluster, known))
        release.compare("raised", [pair for pair in release.read("level4.jsonl") if pair[0] in now], now)
        release.compare("raised and continued", release.read("continued.jsonl"), use_stored_state(cluster, known))
        resume_workers(cluster)


def check_previous_offices(hansard: str, folder: pathlib.Path) -> None:
    release.unpack("offices", folder)
    (known,), cluster = release.read("offices.json"), Cluster(hansard, folder, *OFFICES)
    cluster.ids = known["ids"]
    with cluster:
        raise_level(cluster, "operator1", RECORDED_LEVEL)
    with cluster:
        release.compare("raised offices", release.read("offices.jsonl"), observe_offices(cluster, known))
        for room in known["rooms"].values():
            change(cluster, "ruth", "SendMessage", at="bangalore", room=room, text="at the new level")


PARTS = [check_previous, check_previous_offices]
