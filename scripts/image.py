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
    instructions = [(name, arguments.strip()) for name, _, arguments in (line.partition(" ") for line in lines if line)]
    return instructions[max(index for index, (name, _) in enumerate(instructions) if name == "FROM") :]


def main(root: pathlib.Path, built: pathlib.Path) -> None:
    """Executes the instructions. Exits on an unsupported instruction."""
    config = {"USER": "0:0", "WORKDIR": "/"}
    for name, arguments in last_stage(DOCKERFILE.read_text(encoding="utf-8")):
        if name == "FROM" and arguments == BASE:
            continue
        if name == "RUN":
            result = subprocess.run(["chroot", root, "sh", "-c", arguments], env=VARIABLES, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
            if result.returncode:
                sys.exit(f"image.py: {arguments}: {result.stdout}{result.stderr}")
        elif name == "COPY" and arguments.startswith("--from="):
            source, target = (path.lstrip("/") for path in arguments.split()[1:])
            os.makedirs((root / target).parent, exist_ok=True)
            shutil.copy(built / source, root / target)
        elif name in ("USER", "WORKDIR", "ENTRYPOINT"):
            config[name] = arguments
        elif name not in ("STOPSIGNAL", "CMD"):
            sys.exit(f"image.py: unsupported Dockerfile instruction: {name} {arguments}")
    print(config["USER"], config["WORKDIR"], *json.loads(config["ENTRYPOINT"]), sep="\n")


if __name__ == "__main__":
    main(pathlib.Path(sys.argv[1]), pathlib.Path(sys.argv[2]))
