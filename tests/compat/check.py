#!/usr/bin/env -S python3 -B
"""Opens data stored by earlier releases, and compares what users see in it with the recorded output.

Usage: check.py HANSARD [CLI]. The servers run HANSARD. Users run CLI, an older release's binary, if it is given.
Fields added by later releases are ignored, and everything else must be equal. A repeated request must get its
original response. Each release has a folder here, written by record.py.
"""

import json
import pathlib
import sys
import tempfile

from cluster import Cluster, unpack

HERE = pathlib.Path(__file__).resolve().parent
# Fields that differ because a bug was fixed: 75729c0 counted a user's own and deleted messages as unread.
CORRECTED = {("75729c0", ".unread"): {"messages"}}
# Values that ProtoJSON may omit.
EMPTY = ("", "0", 0, False, [])


def read(path):
    return [json.loads(line) if line.startswith("{") else line for line in path.read_text().splitlines()]


def is_preserved(then, now, ignored=frozenset()):
    """Returns whether `now` still contains everything in `then`."""
    if not isinstance(then, dict):
        return then == now
    return isinstance(now, dict) and all(
        key in ignored or (is_preserved(value, now[key]) if key in now else value in EMPTY) for key, value in then.items()
    )


def differences(release, then, now):
    for name, lines in then.items():
        if len(lines) != len(now[name]):
            yield f"{name}: {len(lines)} lines, now {len(now[name])}"
        ignored = CORRECTED.get((release, pathlib.Path(name).suffix), frozenset())
        for number, (old, new) in enumerate(zip(lines, now[name]), 1):
            if not is_preserved(old, new, ignored):
                yield f"{name}:{number}\n  was {str(old)[:300]}\n  is  {str(new)[:300]}"


def check(release, hansard, cli):
    """Starts the cluster twice, so that the second start reads what the first one rewrote."""
    recorded = release / "seen"
    then = {path.name: read(path) for path in sorted(recorded.glob("*.*"))}
    request = json.loads((recorded / "request").read_text())
    with tempfile.TemporaryDirectory(prefix="hansard-compat") as folder:
        unpack(release / "data.tar.xz", folder)
        for start in ("first", "second"):
            with Cluster(hansard, folder, cli) as cluster:
                now = cluster.observe((recorded / "rooms").read_text().split())
                problems = list(differences(release.name, then, now))
                repeated = cluster.run("alice", "send", "--request-id", request["id"], request["room"], request["text"])
                if [str(response["seq"]) for response in repeated if isinstance(response, dict)] != [request["seq"]]:
                    problems.append(f"the repeated request returned {repeated}, expected seq {request['seq']}")
            if problems:
                raise SystemExit(f"{release.name}, {start} start: {len(problems)} differences\n" + "\n".join(problems))
    print(f"compatibility: data of {release.name} opens, and users see the recorded output")


def main():
    releases = sorted(path.parent for path in HERE.glob("*/data.tar.xz"))
    if len(sys.argv) not in (2, 3) or not releases:
        raise SystemExit(__doc__)
    for release in releases:
        check(release, sys.argv[1], sys.argv[2] if len(sys.argv) == 3 else None)


main()
