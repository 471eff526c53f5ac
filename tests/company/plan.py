"""The planned steps of a room, generated before any call is made. The same seed gives the same steps."""

import dataclasses
from typing import Any

# The request field in which a method refers to an earlier entry, if it is not `targetSeq`.
TARGET_FIELDS = {"SendMessage": "threadSeq", "MarkRead": "seq"}


@dataclasses.dataclass
class Step:
    """A planned call. It refers to users, groups and files by name.

    `target` is the index of the earlier step that the call refers to.
    """

    sender: str
    method: str
    body: dict[str, Any]
    target: int | None = None


@dataclasses.dataclass
class Room:
    """A planned room. `name` is unique in the company; a DM is named after its two members."""

    name: str
    owner: str
    members: tuple[str, ...]
    public: bool = False
    topic: str = ""
    direct: bool = False
    steps: list[Step] = dataclasses.field(default_factory=list)

    def add(self, sender: str, method: str, target: int | None = None, **body: Any) -> int:
        """Appends a step and returns its index."""
        self.steps.append(Step(sender, method, body, target))
        return len(self.steps) - 1

    def send(self, sender: str, text: str, target: int | None = None, **fields: Any) -> int:
        return self.add(sender, "SendMessage", target, text=text, **fields)

    @property
    def kind(self) -> str:
        return "direct" if self.direct else "public" if self.public else "private"

    @property
    def messages(self) -> int:
        return sum(step.method == "SendMessage" for step in self.steps)
