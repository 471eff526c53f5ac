"""Scenarios in which bits flip on the nodes' disks."""

import concurrent.futures
import contextlib
import os
import signal
import threading

from fixture import wait


def stop(cluster, node):
    os.kill(cluster.nodes()[node]["pid"], signal.SIGTERM)
    wait("the node to stop", lambda: not cluster.nodes()[node]["pid"])


def start(cluster, node):
    cluster.command("dev", "restart", node, "--data", cluster.data)


def flip(paths, find):
    """Flips one bit in each file for which `find` returns an offset."""
    found = [(path, offset) for path in paths if (offset := find(path.read_bytes())) >= 0]
    assert found
    for path, offset in found:
        with open(path, "r+b") as file:
            os.pwrite(file.fileno(), bytes([os.pread(file.fileno(), 1, offset)[0] ^ 0x20]), offset)


def damage(cluster, node, text):
    stop(cluster, node)
    flip(cluster.data.glob(f"{node}/state/*.sst"), lambda data: data.find(text.encode()))
    start(cluster, node)


def old_messages(cluster):
    """Returns a room, and the seqs of its messages by their first words. Each fills a block of the database."""
    room, words = cluster.room(), ("Aspen", "node1 text", "Birch", "node2 text", "Cedar", "Douglas")
    seqs = {word: cluster.send(room, word + " filler" * 1_500) for word in words}
    # A node needs the newest entries in order to start.
    cluster.load("--rooms=4", "--seconds=2", "--rate=1000")
    cluster.settle()
    return room, seqs


def wait_for_repair(cluster, node):
    def is_repaired():
        with contextlib.suppress(OSError):
            return cluster.metric("disk_repaired", node) and not cluster.metric("disk_damaged", node)

    wait(f"the repair of {node}", is_repaired, pause=0.5)
    assert [path.name for path in cluster.data.glob(f"{node}/state*")] == ["state"]


def verify(cluster, node, *options):
    cluster.settle()
    stop(cluster, node)
    cluster.command("audit", "verify", cluster.data / node, *options)


def two_nodes_are_repaired_under_load_without_a_failed_send(cluster):
    (room, _), done = old_messages(cluster), threading.Event()

    def send():
        while not done.is_set():
            # The load test fails if a send fails, or if an acked message is missing afterwards.
            cluster.load("--rooms=8", "--publishers=8", "--seconds=10", "--rate=200")

    for node in ("node1", "node2"):
        damage(cluster, node, f"{node} text")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        sending = pool.submit(send)
        try:
            for node in ("node1", "node2"):
                wait_for_repair(cluster, node)
        finally:
            done.set()
        sending.result()
    verify(cluster, "node3")
    history = str(cluster.call("alice", "ListHistory", room=room))
    assert "node1 text" in history and "node2 text" in history
    verify(cluster, "node1")


def erase_on_a_damaged_follower(cluster, text):
    """Damages only one node, because another node's repair would find the damage first."""
    room, seqs = old_messages(cluster)
    damage(cluster, "node2", "node2 text")
    for shard in cluster.shard_ids():
        cluster.command("cluster", "transfer", shard, "node3", caller="alice")
    cluster.call("alice", "EraseMessages", room=room, seqs=[seqs[text]], ground="GDPR 17")
    wait_for_repair(cluster, "node2")
    assert "damaged; restarting" in (cluster.data / "logs/node2.log").read_text()

    def is_erased():
        with contextlib.suppress(FileNotFoundError):
            return all(text[1:].encode() not in path.read_bytes() for path in cluster.data.glob("node2/*/*"))

    wait("the erased text to leave the disk", is_erased, pause=1)
    verify(cluster, "node2")


def damage_that_stops_apply_is_repaired(cluster):
    erase_on_a_damaged_follower(cluster, "node2 text")


def damage_that_stops_a_compaction_is_repaired(cluster):
    erase_on_a_damaged_follower(cluster, "node1 text")


def encrypted_node_is_repaired_on_request(cluster):
    room, _ = old_messages(cluster)
    stop(cluster, "node2")
    flip(cluster.data.glob("node2/state/*.blob"), lambda data: len(data) // 2)
    cluster.send(room, "while the node is down")
    (cluster.data / "node2/REPAIR").touch()
    start(cluster, "node2")
    wait_for_repair(cluster, "node2")
    verify(cluster, "node2", f"--cluster-key={cluster.data}/dev/cluster.key")
    assert all(b"filler" not in path.read_bytes() for path in cluster.data.glob("node2/state/*"))


def last_copy_is_kept(cluster):
    room, seqs = old_messages(cluster)
    (cluster.data / "node1/REPAIR").touch()
    damage(cluster, "node1", "node1 text")
    assert cluster.metric("disk_damaged") and not cluster.metric("disk_repaired")
    assert any(b"Node1 text" in path.read_bytes() for path in cluster.data.glob("node1/state/*.sst"))
    assert int(cluster.send(room, "later")) == int(seqs["Douglas"]) + 1


def damaged_log_entry_is_purged_before_it_prevents_a_start(cluster):
    room, _ = old_messages(cluster)
    # After a restart, the entry is not cached.
    start(cluster, "node1")
    flip(cluster.data.glob("node1/log/*"), lambda data: data.find(b"node1 text"))
    wait("the verification", lambda: cluster.metric("log_damaged_reads"), pause=0.5)
    wait("the purge", lambda: "removed erased data" in (cluster.data / "logs/node1.log").read_text(), pause=0.5)
    start(cluster, "node1")
    assert "node1 text" in str(cluster.call("alice", "ListHistory", room=room))


def unrepaired_damage_ends_no_node(cluster):
    room, _ = old_messages(cluster)
    damage(cluster, "node2", "node2 text")
    # The first node has an intact copy in its cache, because it serves the export.
    stop(cluster, "node1")
    start(cluster, "node1")
    cluster.export("--site=boston")
    flip(cluster.data.glob("node1/state/*.sst"), lambda data: data.find(b"node1 text"))
    for node in ("node1", "node2"):
        wait("the verification", lambda node=node: cluster.metric("disk_damaged", node), pause=0.5)
        wait("the handover", lambda node=node: not cluster.metric("leaders", node), pause=0.5)
    cluster.backup("create")
    cluster.backup("verify")
    assert "node1 text" in str(cluster.call("alice", "ListHistory", room=room))
    assert b"node2 text" in cluster.export().everything
    assert all(node["pid"] for node in cluster.nodes().values()) and not cluster.metric("disk_damaged", "node3")


UNVERIFIED = {"nodes": 3, "verify_bytes_per_second": 0, "forget_within_s": 20}
SCENARIOS = {
    two_nodes_are_repaired_under_load_without_a_failed_send: {"nodes": 3, "shards": 2},
    unrepaired_damage_ends_no_node: {"nodes": 3, "auto_repair": "false"},
    damage_that_stops_apply_is_repaired: UNVERIFIED,
    damage_that_stops_a_compaction_is_repaired: UNVERIFIED,
    encrypted_node_is_repaired_on_request: {"nodes": 3, "flags": ["--sealed"], "blob_files": "true"},
    last_copy_is_kept: {},
    damaged_log_entry_is_purged_before_it_prevents_a_start: {},
}
