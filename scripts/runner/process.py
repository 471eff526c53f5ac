"""Runs a command in a process group of its own, with a timeout."""

from __future__ import annotations

import contextlib
import os
import pathlib
import signal
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable

# A suite gets this long after SIGTERM to remove its mounts, namespaces and child processes.
# Deleting a Kubernetes cluster on a busy machine takes more than 30 seconds.
GRACE_SECONDS = 120
POLL_SECONDS = 0.1
# Set by the signal handler. Every running command then stops, and no other starts.
interrupted = threading.Event()


def run(
    command: list[str], folder: pathlib.Path, variables: dict[str, str], seconds: float, on_line: Callable[[str], None]
) -> int | None:
    """Passes each output line to `on_line`. Returns the exit status, or None after a timeout."""
    if interrupted.is_set():
        raise KeyboardInterrupt
    deadline = time.monotonic() + seconds
    # The output goes to a file, because a leftover child process could keep a pipe open forever.
    with tempfile.NamedTemporaryFile("ab") as sink, open(sink.name, "rb") as output:
        process = subprocess.Popen(
            command,
            cwd=folder,
            env=os.environ | variables,
            stdin=subprocess.DEVNULL,
            stdout=sink,
            stderr=sink,
            start_new_session=True,
        )
        partial = b""
        try:
            while True:
                status = process.poll()
                *lines, partial = (partial + output.read()).split(b"\n")
                for line in lines:
                    on_line(line.decode(errors="replace"))
                if status is not None or time.monotonic() > deadline:
                    break
                # `Event.wait` takes a lock, on which the signal handler in this thread would deadlock.
                time.sleep(POLL_SECONDS)
                if interrupted.is_set():
                    raise KeyboardInterrupt
        finally:
            if process.poll() is None:
                stop(process)
        # A stopped program may say what it was doing.
        for line in (partial + output.read()).splitlines():
            on_line(line.decode(errors="replace"))
    return status


def stop(process: subprocess.Popen[bytes]) -> None:
    """Terminates a process group, and kills what remains of it after the grace period."""
    deadline = time.monotonic() + GRACE_SECONDS
    with contextlib.suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGTERM)
        while time.monotonic() < deadline:
            process.poll()
            # Signal 0 raises ProcessLookupError once the group is empty.
            os.killpg(process.pid, 0)
            time.sleep(POLL_SECONDS)
        os.killpg(process.pid, signal.SIGKILL)
    process.wait()
