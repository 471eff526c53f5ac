"""A one-node cluster with a room for each check, and the manual's recipes."""

import json
import pathlib
import sys
import time
from collections.abc import Callable
from typing import TypeVar

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tests/company"))
from dev import TIMEOUT_SECONDS, Dev, Json

T = TypeVar("T")
OWNER, OPERATOR, APPROVER = "bob", "alice", "approver"


def wait_until(description: str, condition: Callable[[], T | None]) -> T:
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while not (value := condition()):
        assert time.monotonic() < deadline, f"gave up waiting until {description}"
        time.sleep(0.05)
    return value


def recipe(heading: str, language: str) -> str:
    """Returns the first code block in this language after a heading of the manual's page on webhooks."""
    section = (ROOT / "docs/integrate/webhooks.md").read_text().split(f"# {heading}\n")[1]
    return section.split(f"```{language}\n")[1].split("```")[0]


class Cluster(Dev):
    options = ("--nodes=1", "--routers=1", "--shards=1", "--no-search", "--no-push")

    @property
    def url(self) -> str:
        return f"http://{self.address}"

    def run(self, *arguments: str) -> str:
        return self.command(*arguments, caller=OWNER)

    def allow_target(self, port: int) -> None:
        """Activates a policy that allows webhooks to this port of the loopback interface."""
        policy = self.data / "policy.toml"
        policy.write_text(f'[[webhook_targets]]\nhost = "127.0.0.1"\nport = {port}\nallow_http = true\n')
        approval = json.loads(self.command("policy", "propose", policy, "--output=json", caller=OPERATOR))
        token = self.command("token", "issue", "--subject", APPROVER, "--role=operator", "--data", self.data)
        self.set_token(APPROVER, token)
        self.command("operator", "approve", approval["id"], caller=APPROVER)
        self.command("dev", "wait", "--data", self.data)


class Room:
    def __init__(self, cluster: Cluster, name: str) -> None:
        self.cluster, self.id = cluster, cluster.run("room", "create", name)

    def create_hook(self, name: str, *options: str) -> str:
        """Returns what `hansard hook create` prints: a URL or a signing secret."""
        return self.cluster.run("hook", "create", self.id, name, f"--web-url={self.cluster.url}", *options)

    def events(self, kind: str) -> list[Json]:
        history = self.cluster.call(OWNER, "ListHistory", room=self.id)
        return [event for event in history["events"] if event["kind"] == kind]

    def texts(self) -> list[str]:
        return [message["text"] for message in self.events("message")]
