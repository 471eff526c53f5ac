"""Runs Debian's Alertmanager from the folder into which `scripts/tools.sh` has unpacked it."""

import contextlib
import dataclasses
import datetime
import json
import pathlib
import re
import subprocess
import tempfile
import urllib.request
from collections.abc import Iterator

from support import TIMEOUT_SECONDS, wait_until

# Debian's build reads its default templates from /usr/share, so it runs in a mount namespace of its own.
START = 'mount --bind "$0/usr/share" /usr/share; exec "$0/usr/bin/prometheus-alertmanager" "$@"'


@dataclasses.dataclass
class Alertmanager:
    url: str

    def report(self, name: str, summary: str, resolved: bool) -> None:
        now = datetime.datetime.now(datetime.UTC)
        alert = {
            "labels": {"alertname": name, "severity": "critical"},
            "annotations": {"summary": summary},
            "startsAt": (now - datetime.timedelta(minutes=1)).isoformat(),
            "endsAt": (now + datetime.timedelta(hours=0 if resolved else 1)).isoformat(),
        }
        headers = {"content-type": "application/json"}
        request = urllib.request.Request(f"{self.url}/api/v2/alerts", json.dumps([alert]).encode(), headers)
        urllib.request.urlopen(request, timeout=TIMEOUT_SECONDS).close()

    def metric(self, name: str) -> float:
        """Returns the sum of a metric's samples."""
        with urllib.request.urlopen(f"{self.url}/metrics", timeout=TIMEOUT_SECONDS) as response:
            samples = re.findall(rf"^alertmanager_{name}\b.* (\S+)$", response.read().decode(), re.MULTILINE)
        assert samples, f"Alertmanager has no metric {name}"
        return sum(map(float, samples))


@contextlib.contextmanager
def running(package: pathlib.Path, config: str) -> Iterator[Alertmanager]:
    with tempfile.TemporaryDirectory() as folder:
        file, log = pathlib.Path(folder, "alertmanager.yml"), pathlib.Path(folder, "log")
        file.write_text(config)
        command = [
            *("unshare", "--map-root-user", "--mount", "sh", "-ec", START, str(package.resolve())),
            *(f"--config.file={file}", f"--storage.path={folder}/data"),
            *("--cluster.listen-address=", "--web.listen-address=127.0.0.1:0"),
        ]
        with log.open("wb") as output, subprocess.Popen(command, stdout=output, stderr=output) as process:

            def address() -> re.Match[str] | None:
                assert process.poll() is None, f"Alertmanager has exited:\n{log.read_text()}"
                return re.search(r'"Listening on" address=(\S+)\n', log.read_text())

            try:
                yield Alertmanager(f"http://{wait_until('Alertmanager listens', address)[1]}")
            finally:
                process.kill()
