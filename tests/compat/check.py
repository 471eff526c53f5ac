#!/usr/bin/env -S python3 -B
"""Opens what earlier releases have stored, and compares what people see in it with what they saw then.

check.py HANSARD [COMMANDS]: servers are HANSARD's; people use COMMANDS, an older release's program, where it is given. Fields that a later release adds
are passed over, everything else must be the same; a request made then has its first answer. Each release is a folder here, written by record.py.
"""

import json
import pathlib
import sys
import tempfile

from cluster import Cluster, unpack

HERE = pathlib.Path(__file__).resolve().parent
# Corrected since, so that they differ: 75729c0 counted one's own and redacted messages as unread.
CORRECTED = {("75729c0", ".unread"): {"messages"}}
# What proto3's JSON may leave out.
EMPTY = ("", "0", 0, False, [])


def read(path):
    return [json.loads(line) if line.startswith("{") else line for line in path.read_text().splitlines()]


def kept(then, now, passed_over=frozenset()):
    """Whether all that was there is there."""
    if not isinstance(then, dict):
        return then == now
    return isinstance(now, dict) and all(
        key in passed_over or (kept(value, now[key]) if key in now else value in EMPTY) for key, value in then.items()
    )


def differences(release, then, now):
    for name, lines in then.items():
        if len(lines) != len(now[name]):
            yield f"{name}: {len(lines)} lines, now {len(now[name])}"
        passed_over = CORRECTED.get((release, pathlib.Path(name).suffix), frozenset())
        for number, (old, new) in enumerate(zip(lines, now[name]), 1):
            if not kept(old, new, passed_over):
                yield f"{name}:{number}\n  was {str(old)[:300]}\n  is  {str(new)[:300]}"


def check(release, hansard, commands):
    """Twice: what the first start has written anew is read by the second."""
    seen = release / "seen"
    then = {path.name: read(path) for path in sorted(seen.glob("*.*"))}
    request = json.loads((seen / "request").read_text())
    with tempfile.TemporaryDirectory(prefix="hansard-compat") as folder:
        unpack(release / "data.tar.xz", folder)
        for start in ("first", "second"):
            with Cluster(hansard, folder, commands) as cluster:
                now = cluster.seen((seen / "rooms").read_text().split())
                wrong = list(differences(release.name, then, now))
                again = cluster.run("alice", "send", "--request-id", request["id"], request["room"], request["text"])
                if [str(answer["seq"]) for answer in again if isinstance(answer, dict)] != [request["seq"]]:
                    wrong.append(f"a request of then is answered by {again}, not by seq {request['seq']}")
            if wrong:
                raise SystemExit(f"{release.name}, {start} start: {len(wrong)} differences\n" + "\n".join(wrong))
    print(f"compatibility: data of {release.name} opens, and people see in it what they saw then")


def main():
    releases = sorted(path.parent for path in HERE.glob("*/data.tar.xz"))
    if len(sys.argv) not in (2, 3) or not releases:
        raise SystemExit(__doc__)
    for release in releases:
        check(release, sys.argv[1], sys.argv[2] if len(sys.argv) == 3 else None)


main()
