"""Runs commands and temporary clusters for the benchmarks of scripts/bench.py."""

import contextlib
import dataclasses
import pathlib
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator

# The label and the result in a printed table.
Row = tuple[str, str]


@dataclasses.dataclass(frozen=True)
class Cluster:
    data: pathlib.Path
    ready_file: pathlib.Path
    startup_seconds: float


def run(*command: object, allowed_status: int = 0) -> tuple[str, float]:
    """Runs a command, and returns its output and its duration in seconds. Exits if the command fails."""
    words = [str(word) for word in command]
    start = time.monotonic()
    result = subprocess.run(words, capture_output=True, text=True, check=False)
    if result.returncode not in (0, allowed_status):
        sys.exit(f"{result.stdout}{result.stderr}bench: {' '.join(words)} failed")
    return result.stdout, time.monotonic() - start


@contextlib.contextmanager
def scratch() -> Iterator[pathlib.Path]:
    """Creates a temporary directory on the checkout's disk, because an in-memory file system makes fsync free."""
    with tempfile.TemporaryDirectory(prefix="bench.", dir=".") as folder:
        yield pathlib.Path(folder).resolve()


@contextlib.contextmanager
def dev_cluster(hansard: str, folder: pathlib.Path, *flags: str) -> Iterator[Cluster]:
    """Runs three nodes and one router. Their data stays in `folder` afterwards."""
    data, ready_file = folder / "data", folder / "ready.json"
    ready_file.unlink(missing_ok=True)
    command = [hansard, "dev", "--routers=1", f"--data={data}", f"--ready-file={ready_file}", "--exit-with-parent"]
    start = time.monotonic()
    # Leaving the block closes the cluster's standard input, which stops it.
    with subprocess.Popen([*command, *flags], stdin=subprocess.PIPE, stdout=subprocess.DEVNULL) as process:
        while not ready_file.exists():
            if process.poll() is not None:
                sys.exit("bench: the cluster did not start")
            time.sleep(0.05)
        yield Cluster(data, ready_file, time.monotonic() - start)
