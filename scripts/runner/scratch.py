"""Provides a temporary directory in memory for stages that start many clusters."""

from __future__ import annotations

import contextlib
import os
import tempfile
from collections.abc import Iterator

MEMORY = "/dev/shm"
# Each node preallocates 256 MiB, and a stage runs up to about thirty nodes at once.
NEEDED_BYTES = 8 << 30


def has_space() -> bool:
    if not os.access(MEMORY, os.W_OK):
        return False
    stats = os.statvfs(MEMORY)
    return stats.f_bavail * stats.f_frsize >= NEEDED_BYTES and not stats.f_flag & os.ST_NOEXEC


@contextlib.contextmanager
def in_memory() -> Iterator[None]:
    """Points TMPDIR to a new directory in memory, unless the user has set it or memory is short."""
    if "TMPDIR" in os.environ or not has_space():
        yield
        return
    # The name is short, because the paths of Unix sockets below it are limited to 107 bytes.
    with tempfile.TemporaryDirectory(prefix="", dir=MEMORY, ignore_cleanup_errors=True) as folder:
        # Some servers under test switch to another user.
        os.chmod(folder, 0o1777)
        os.environ["TMPDIR"] = folder
        try:
            yield
        finally:
            del os.environ["TMPDIR"]
