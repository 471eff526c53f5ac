#!/usr/bin/env python3
"""Runs the last stage of deploy/Dockerfile without Docker. Usage: scripts/image.py ROOT BUILT

ROOT is a minimal Debian. BUILT contains the previous stage's output, at the same paths. Prints the image's user,
working directory and entry point, one per line.
"""

from __future__ import annotations

import json
import os
import pathlib
import shutil
import subprocess
import sys

DOCKERFILE = pathlib.Path(__file__).resolve().parents[1] / "deploy/Dockerfile"
# The base image that ROOT stands in for.
BASE = "debian:12-slim"
VARIABLES = {"PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/root", "DEBIAN_FRONTEND": "noninteractive"}


def last_stage(text: str) -> list[tuple[str, str]]:
    """Returns the instructions of the Dockerfile's last stage, starting with FROM."""
    lines = "\n".join(line for line in text.splitlines() if not line.startswith("#")).replace("\\\n", "").splitlines()
    found = [(name, rest.strip()) for name, _, rest in (line.partition(" ") for line in lines if line)]
    return found[max(at for at, (name, _) in enumerate(found) if name == "FROM") :]


def main(root: pathlib.Path, built: pathlib.Path) -> None:
    """Executes the instructions. Exits on an unsupported instruction."""
    start = {"USER": "0:0", "WORKDIR": "/"}
    for name, rest in last_stage(DOCKERFILE.read_text(encoding="utf-8")):
        if name == "FROM" and rest == BASE:
            continue
        if name == "RUN":
            done = subprocess.run(["chroot", root, "sh", "-c", rest], env=VARIABLES, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
            if done.returncode:
                sys.exit(f"image.py: {rest}: {done.stdout}{done.stderr}")
        elif name == "COPY" and rest.startswith("--from="):
            source, target = (path.lstrip("/") for path in rest.split()[1:])
            os.makedirs((root / target).parent, exist_ok=True)
            shutil.copy(built / source, root / target)
        elif name in ("USER", "WORKDIR", "ENTRYPOINT"):
            start[name] = rest
        elif name not in ("STOPSIGNAL", "CMD"):
            sys.exit(f"image.py: unsupported Dockerfile instruction: {name} {rest}")
    print(start["USER"], start["WORKDIR"], *json.loads(start["ENTRYPOINT"]), sep="\n")


if __name__ == "__main__":
    main(pathlib.Path(sys.argv[1]), pathlib.Path(sys.argv[2]))
