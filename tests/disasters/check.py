#!/usr/bin/env python3
"""Draws a layout from a seed, and puts real processes through four disasters in a random order: the loss of a site
with all replicas of a shard, a restore from a backup, a recovery from disks, and a recovery from disks and a backup.

After each, every final ack that the backup or a surviving disk covers must have its seq, no seq may be used again, and
every shard must serve at its allowed sites. A failed run keeps its folder, with the logs.
"""

import argparse
import random
import shutil
import signal
import sys
import tempfile
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from cluster import Cluster, NotYet, Server, retry

# The site that every confined shard allows. It takes the backups, and is the one that is destroyed.
VAULT = "paris"
OPERATORS = ("--by", "Ann Smith", "--by", "Ben Jones")
REFUSED = 3
DISASTERS = ("restore_shards", "restore", "recover", "recover_without_the_vault")


@dataclass
class Room:
    id: str
    confined: list[str]
    last_seq: int = 0
    # The texts with a final ack, by seq.
    final: dict[int, str] = field(default_factory=dict)
    backed_up: dict[int, str] = field(default_factory=dict)


class Drill:
    def __init__(self, cluster: Cluster, seed: int) -> None:
        self.cluster, self.seed, self.random = cluster, seed, random.Random(seed)
        self.others = ["boston", "denver", "bangalore"][: self.random.randint(2, 3)]
        # Three nodes outside the vault keep the quorum of `meta`.
        self.sites = [VAULT] * 3 + self.others + self.random.sample(self.others, self.random.randint(1, 2))
        self.rooms: list[Room] = []
        self.confinement: dict[str, list[str]] = {}
        self.store = self.new_id()

    def new_id(self) -> str:
        return self.random.randbytes(16).hex()

    def status(self) -> Any:
        return self.cluster.call("ClusterService/GetClusterStatus")

    def start(self) -> None:
        self.cluster.start(*self.cluster.nodes)
        for site in [*self.others, VAULT]:
            self.cluster.start_router(site)

    def build(self) -> None:
        cluster, draw = self.cluster, self.random
        homes = [site for site in [VAULT, *self.others] if self.sites.count(site) > 1 and draw.random() < 0.5]
        shards = len(homes) + draw.randint(1, 2)
        optional: list[list[str]] = [[], ["--confined", VAULT], ["--confined", f"{VAULT},{draw.choice(self.others)}"]]
        added = [["--confined", VAULT], *draw.sample(optional, draw.randint(0, 2))]
        print(f"nodes at {self.sites}, {shards} shards, homes at {homes}, added shards {added}", flush=True)
        cluster.add_nodes(self.sites, bootstrap_expect=len(self.sites), shards=shards)
        self.start()
        retry(self.check_layout)
        cluster.operate("cluster", "status", operator=1)
        for site in homes:
            copies = draw.choice(["true", "false"])
            cluster.approve("cluster", "office", "set", site, "--shards", "1", "--copies", copies)
        # A site with a confined shard creates no rooms in other shards, so each step gets its own rooms.
        for options in added:
            self.create_rooms()
            cluster.operate("cluster", "shards", "add", "1", *options)
        self.create_rooms()
        assert any(room.confined == [VAULT] for room in self.rooms), "no room is confined to the vault"
        self.confinement = {shard["name"]: shard.get("confined", []) for shard in self.status()["shards"]}
        retry(self.check_layout)

    def create_rooms(self) -> None:
        for site in 2 * list(self.cluster.routers):
            request = {"name": self.new_id(), "visibility": "VISIBILITY_PUBLIC", "requestId": self.new_id()}
            room = self.cluster.call("RoomService/CreateRoom", site, **request)["room"]
            self.rooms.append(Room(room["id"], room.get("confined", [])))

    def write(self) -> None:
        for room in self.rooms:
            text = self.new_id()
            commit = self.cluster.call("MessageService/SendMessage", room=room.id, text=text, requestId=text)["commit"]
            assert int(commit["seq"]) > room.last_seq, f"room {room.id} has reused seq {commit['seq']}"
            room.last_seq = int(commit["seq"])
            if not commit.get("provisional"):
                room.final[room.last_seq] = text

    def back_up(self) -> None:
        self.cluster.configure("worker", "worker", VAULT, nodes=self.cluster.addresses())
        retry(lambda: self.cluster.run("backup", "create", "--store", self.store, "--config", "worker.toml"))
        for room in self.rooms:
            room.backed_up = dict(room.final)

    def check_layout(self) -> None:
        status = self.status()
        live = [node for node in status["nodes"] if node["state"] != "NODE_STATE_DECOMMISSIONED"]
        sites = {node["id"]: node["site"] for node in live if node["state"] == "NODE_STATE_ACTIVE"}
        if status.get("rescues") or not len(live) == len(sites) == len(self.sites):
            raise NotYet(f"the nodes have not settled: {status}")
        for shard in status["shards"]:
            voters = [sites.get(voter) for voter in shard["voters"]]
            if shard.get("leader") not in sites or len(voters) < 3 or None in voters:
                raise NotYet(f"a shard lacks its leader or voters: {shard}")
            if shard["name"] == "meta" and 2 * voters.count(VAULT) >= len(voters):
                raise NotYet(f"meta would not survive the loss of the vault: {voters}")
            if allowed := self.confinement.get(shard["name"]):
                used = {sites.get(node) for node in shard["voters"] + shard.get("observers", [])}
                assert shard["confined"] == allowed and used <= set(allowed), f"a shard has left its sites: {shard}"

    def check_acks(self) -> None:
        for room in self.rooms:
            events = self.cluster.call("MessageService/ListHistory", room=room.id, pageSize=200)["events"]
            stored = {int(event["seq"]): event.get("text") for event in events}
            lost = [seq for seq, text in room.final.items() if stored.get(seq) != text]
            assert not lost, f"room {room.id} has lost the final acks {lost}"

    def restore_shards(self) -> None:
        cluster = self.cluster
        cluster.stop(VAULT)
        cluster.approve("cluster", "failover", VAULT, "--gone")
        added = cluster.add_nodes([VAULT] * 3)
        cluster.start(*added)
        for node in added:
            self.join(node)
        for shard in [name for name, sites in self.confinement.items() if sites == [VAULT]]:
            command = ("backup", "restore-shard", shard, "--store", self.store, *OPERATORS, "--config")
            outside, inside = cluster.nodes[0], self.random.choice(added)
            outside.kill()
            assert "is confined to" in cluster.run(*command, f"{outside.name}.toml", status=REFUSED)
            cluster.start(outside)
            self.restore_on(inside, command)
            cluster.approve("cluster", "declare-lost", shard)
        cluster.start_router(VAULT)
        self.rewind_vault()

    def join(self, node: Server) -> None:
        """A restored cluster may activate the node by itself, and then refuses the command."""

        def attempt() -> None:
            states = [known["state"] for known in self.status()["nodes"] if known["name"] == node.name]
            if states != ["NODE_STATE_ACTIVE"]:
                self.cluster.operate_once("cluster", "join", node.name)

        retry(attempt)

    def rewind_vault(self) -> None:
        for room in self.rooms:
            if room.confined == [VAULT]:
                room.final = dict(room.backed_up)

    def restore_on(self, node: Server, command: tuple[str, ...]) -> None:
        def has_caught_up() -> None:
            status = self.status()
            own = next(known["id"] for known in status["nodes"] if known["name"] == node.name)
            replicas = status["shards"][0]["replicas"]
            if not any(replica["node"] == own and int(replica["appliedIndex"]) >= joined for replica in replicas):
                raise NotYet(f"{node.name} does not know that it has joined: {replicas}")

        joined = int(self.status()["shards"][0]["appliedIndex"])
        retry(has_caught_up)
        node.kill()
        self.cluster.run(*command, f"{node.name}.toml")
        self.cluster.start(node)

    def new_cluster(self) -> tuple[str, ...]:
        """Configures new nodes, and returns the options that rebuild the first."""
        first = self.cluster.add_nodes(self.sites, bootstrap_expect=len(self.sites))[0]
        self.store = self.new_id()
        return ("--config", f"{first.name}.toml", "--keep-tokens", *OPERATORS)

    def restore(self) -> None:
        self.cluster.stop()
        store = self.store
        self.cluster.run("backup", "restore", "--store", store, *self.new_cluster())
        self.start()
        for room in self.rooms:
            room.final = dict(room.backed_up)

    def recover(self) -> None:
        """Recovers without the disks of one site, or of one node of the vault. A final ack survives either loss."""
        nodes = self.cluster.stop()
        lost = self.random.choice(nodes)
        disks = [node.name for node in nodes if node != lost and (node.site != lost.site or node.site == VAULT)]
        self.accept_recovery(*disks, *self.new_cluster())
        self.start()

    def recover_without_the_vault(self) -> None:
        """The vault's own shards come from the backup. With an odd seed, the first node is at another site."""
        disks, store = [node.name for node in self.cluster.stop() if node.site != VAULT], ("--store", self.store)
        inside = self.new_cluster()
        vault, first = self.cluster.nodes[0], self.cluster.nodes[-1 if self.seed % 2 else 0]
        if first == vault:
            self.accept_recovery(*disks, *store, *inside)
        else:
            foreign = {name: sites for name, sites in self.confinement.items() if sites and first.site not in sites}
            assign = [f"--assign={name}={vault.name},{VAULT},{vault.address}" for name in foreign]
            outside = ("--config", f"{first.name}.toml", "--keep-tokens", *OPERATORS)
            assert "is confined to" in self.cluster.run("recover", *disks, *store, *outside, status=REFUSED)
            self.accept_recovery(*disks, *assign, "--plan=plan.json", *outside)
            needs_disks = any(sites != [VAULT] for sites in foreign.values())
            self.accept_recovery(*(disks if needs_disks else []), "--plan=plan.json", *store, *inside)
        self.start()
        self.rewind_vault()

    def accept_recovery(self, *options: str) -> None:
        report = self.cluster.run("recover", *options, status=REFUSED)
        assert "--accept " in report, report
        self.cluster.run("recover", *options, "--accept", report.split("--accept ")[1][:8])

    def play(self, only: str | None) -> None:
        self.build()
        for disaster in [only] if only else self.random.sample(DISASTERS, len(DISASTERS)):
            for _ in range(self.random.randint(1, 2)):
                self.write()
                self.back_up()
            self.write()
            getattr(self, disaster)()
            retry(self.check_layout)
            self.check_acks()
            print(f"{disaster}: kept {sum(len(room.final) for room in self.rooms)} final acks", flush=True)
        self.write()
        self.back_up()
        self.cluster.run("backup", "verify", "--store", self.store, "--site", VAULT, "--scratch", ".")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=Path, help="the hansard binary")
    parser.add_argument("--seed", type=int, default=1, help="the first seed")
    parser.add_argument("--seeds", type=int, default=1, help="the number of seeds")
    parser.add_argument("--only", choices=DISASTERS, help="play only this disaster")
    args = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("stopped by a signal"))
    for seed in range(args.seed, args.seed + args.seeds):
        folder = Path(tempfile.mkdtemp(prefix="hansard-disasters-"))
        print(f"seed {seed} in {folder}", flush=True)
        cluster = Cluster(args.program.resolve(), folder)
        try:
            Drill(cluster, seed).play(args.only)
        finally:
            cluster.stop()
        shutil.rmtree(folder)


if __name__ == "__main__":
    main()
