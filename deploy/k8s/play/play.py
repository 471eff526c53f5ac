"""Plays Kubernetes' StatefulSets and Deployments with the real program, as the rendered overlays ask for them, while people talk.

`upgrade` (overlays/dev) rolls nodes and routers, and measures how long a message waits meanwhile. `faults` (overlays/three-zone)
runs `roll.sh`, kills a node, loses a zone, wipes a disk and puts another back to an older copy. `restore` makes a cluster anew by
restore.yaml and recover.yaml. Called by run.sh, in namespaces of its own."""

from __future__ import annotations

import argparse
import os
import pathlib
import shutil
import subprocess
import sys
import time

import api
import manifests
from cluster import Cluster
from controllers import StatefulSet
from load import Load
from pods import Fault, run, say, wait
from restore import restore

HERE = pathlib.Path(__file__).resolve().parent
# A message may wait so long while all is rolled, seconds, and so many times as long as before, where nothing else runs.
LONGEST, TIMES = 3.0, 3.0
# Whatever else runs, and when a zone vanishes: a client gives up a router after 6 s of silence, and then may be led to others that are gone, 2 s each.
LONGEST_EVER = 15.0


def upgrade(options: argparse.Namespace) -> str:
    """Upgrades nodes before routers, following docs/operate/upgrade.md."""
    cluster = Cluster(options.program, options.scratch / "dev.yaml", options.scratch / "upgrade", options.older)
    nodes, routers = sum(len(one.pods) for one in cluster.sets), sum(len(one.pods) for one in cluster.routers)
    say(f"{nodes} nodes and {routers} routers began at once, with empty disks, and are ready")
    quiet = time.monotonic()
    load = Load(options.program, cluster.settings("bob"), options.rate)
    time.sleep(options.quiet)
    wait("both crowds have talked for a while", lambda: len(load.talks) > 1)
    roll = time.monotonic()
    for nodes_set in cluster.sets:
        nodes_set.change(options.program)
    say("each node was drained and replaced, the last ordinal first, each available before the next")
    for router in cluster.routers:
        router.change(options.program)
        router.wait_ended()
    end = time.monotonic()
    say("each router was replaced, new ones before old ones")
    load.stop()
    before, during = load.longest(quiet, roll, within=True), load.longest(roll, end)
    say(cluster.end(load.messages()))
    figures = (
        f"rolling upgrade of {nodes} nodes and {routers} routers under {options.rate} messages/s: "
        f"the longest wait of a message was {during:.2f} s, "
        f"{during / before:.1f} times the {before:.2f} s before (asked: at most {LONGEST:.0f} s, and {TIMES:.0f} times); "
        f"load average {os.getloadavg()[0]:.1f} on {os.cpu_count()} cores"
    )
    if during > (min(LONGEST, TIMES * before) if options.calm else LONGEST_EVER):
        raise Fault(figures)
    return figures


def roll(cluster: Cluster, scratch: pathlib.Path) -> None:
    """The StatefulSets wait for `roll.sh`, which finds a `kubectl` that asks this process."""
    for one in cluster.sets:
        one.change(one.program)
    api.serve(cluster.sets, scratch / "bin")
    given = {**os.environ, "PATH": f"{scratch}/bin:{os.environ['PATH']}"}
    # Nobody waits here for what shows only after a while.
    done = subprocess.run([f"{HERE.parent}/roll.sh", "--settle", "0"], env=given, capture_output=True, text=True, check=False)
    if done.returncode or any(pod.revision != 2 for one in cluster.sets for pod in one.pods):
        raise Fault(f"roll.sh ended with {done.returncode}: {done.stdout} {done.stderr}")
    say("roll.sh replaced the node of each zone, one at a time")


def kill(one: StatefulSet) -> None:
    """The container is started anew in the same pod."""
    pod = one.pods[0]
    pod.kill()
    wait(f"{pod.name} is not ready once it is killed", lambda: not pod.ready)
    wait(f"{pod.name} is ready again", lambda: pod.ready)
    say(f"{pod.name} was killed by SIGKILL, and came back")


def lose_zone(cluster: Cluster, zone: str, copy: pathlib.Path) -> None:
    """All pods of a zone vanish, and come back later with their disks. The node's disk is copied meanwhile."""
    lost = [pod for pod in cluster.machine.pods if pod.has({"hansard.internal/site": zone})]
    for pod in lost:
        pod.lose()
    sets = [one for one in cluster.sets if one.pods[0] in lost]
    run(f"cp -a {sets[0].pods[0].volume} {copy}")
    # Longer than clients take to notice.
    time.sleep(10)
    for one in sets:
        one.restore(0)
    for router in cluster.routers:
        router.restore()
    cluster.wait_ready()
    say(f"all of {zone} was lost at once ({', '.join(pod.name for pod in lost)}), and came back")


def wipe(cluster: Cluster, one: StatefulSet) -> None:
    """A new volume for the ordinal."""
    name = one.pods[0].name
    (old,) = cluster.nodes_at(name, "ACTIVE")
    one.replace(0, shutil.rmtree)
    cluster.succeed(name, old)
    say(f"{name} got an empty disk: a new node, which took the place of the old one")


def put_back(cluster: Cluster, one: StatefulSet, copy: pathlib.Path) -> None:
    """The node must refuse the copy, and say what to do, which is then done."""
    name = one.pods[0].name
    (old,) = cluster.nodes_at(name, "ACTIVE")

    def restore(volume: pathlib.Path) -> None:
        shutil.rmtree(volume)
        copy.rename(volume)

    one.replace(0, restore)
    pod = one.pods[0]
    sentence, advice = f"this is an older copy of the data of node {old}", f"start the node with --rejoin {old} (HANSARD_REJOIN={old})"
    wait(f"{name} refuses an older copy of its disk", lambda: any(sentence in line and advice in line for line in pod.lines()))
    if pod.ready:
        raise Fault(f"{name} is ready with an older copy of its disk")
    for config in pod.template.configs:
        cluster.machine.layout.configs[config]["HANSARD_REJOIN"] = old
    cluster.succeed(name, old)
    say(f"{name} got an older copy of its disk, refused it, and did as it had said: {advice}")


def faults(options: argparse.Namespace) -> str:
    """Three zones with a node and routers in each."""
    cluster = Cluster(options.program, options.scratch / "three-zone.yaml", options.scratch / "faults")
    say("three zones began at once, with empty disks, and are ready")
    load = Load(options.program, cluster.settings("bob"), options.rate // 10)
    begun, copy = time.monotonic(), options.scratch / "copy"
    first, second, third = cluster.sets
    roll(cluster, options.scratch)
    kill(second)
    lose_zone(cluster, first.workload.template.labels["hansard.internal/site"], copy)
    wipe(cluster, third)
    put_back(cluster, first, copy)
    load.stop()
    longest = load.longest(begun, time.monotonic())
    say(cluster.end(load.messages()))
    if longest > LONGEST_EVER:
        raise Fault(f"a message waited {longest:.1f} s during these faults, at most {LONGEST_EVER:.0f} s are asked")
    return f"the longest wait of a message during these faults was {longest:.1f} s"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("scratch", type=pathlib.Path, help="a folder on a disk, with the rendered overlays")
    parser.add_argument("part", choices=("upgrade", "faults", "restore"))
    parser.add_argument("program", help="`hansard`, with hansard-chaos and hansard-checker beside it")
    parser.add_argument("--older", help="the release that is upgraded; else it is the same program")
    parser.add_argument("--quiet", type=float, default=12, help="how long is measured before, seconds")
    parser.add_argument("--rate", type=int, default=2000, help="messages a second; a tenth of it during faults and restores")
    parser.add_argument("--calm", action="store_true", help="the machine does nothing else: hold the roll to what is asked")
    options = parser.parse_args()
    try:
        figures = {"upgrade": upgrade, "faults": faults, "restore": restore}[options.part](options)
    except Fault as fault:
        say(f"FAULT: {fault}")
        return 1
    if options.part == "upgrade":
        say(f"passed over, as one machine can't show it: {', '.join(sorted(manifests.passed_over))}")
    say(figures)
    return 0


if __name__ == "__main__":
    sys.exit(main())
