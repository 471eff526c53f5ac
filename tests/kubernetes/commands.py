"""Runs shell commands, including those printed in the manual, and waits for their effects."""

import pathlib
import re
import subprocess
import textwrap
import time
from collections.abc import Callable
from typing import Any

Json = Any
REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
TIMEOUT_SECONDS = 300


class Failed(Exception):
    """A command exited with an error."""


def log(text: str) -> None:
    print(time.strftime("%H:%M:%S"), text)


def run(script: str, stdin: str = "") -> str:
    """Returns the standard output of a Bash script."""
    command = ["bash", "-euo", "pipefail", "-c", script]
    result = subprocess.run(
        command, input=stdin, capture_output=True, text=True, timeout=4 * TIMEOUT_SECONDS, check=False
    )
    if result.returncode:
        raise Failed(f"{script}\nexited with {result.returncode}: {result.stdout[-3000:]}{result.stderr[-3000:]}")
    assert "would violate PodSecurity" not in result.stderr, result.stderr
    return result.stdout


def failure(action: Callable[[], Any]) -> str:
    """Returns the error of an action that must fail."""
    try:
        result = action()
    except Failed as error:
        return str(error)
    raise AssertionError(f"expected a failure, but got: {result}")


def wait(description: str, probe: Callable[[], Any]) -> Any:
    """Returns the first true result of `probe`. A failed command is retried."""
    deadline, last = time.monotonic() + TIMEOUT_SECONDS, None
    while time.monotonic() < deadline:
        try:
            if result := probe():
                return result
        except Failed as error:
            last = error
        time.sleep(2)
    raise TimeoutError(f"timed out waiting for {description}") from last


def substitute(text: str, replacements: dict[str, str]) -> str:
    for old, new in replacements.items():
        assert old in text, f"{old!r} is not in:\n{text}"
        text = text.replace(old, new)
    return text


def manual(page: str, containing: str, replacements: dict[str, str] | None = None) -> str:
    """Returns the one code block of a page in docs/operate that contains a text, with its placeholders replaced."""
    text = (REPOSITORY / f"docs/operate/{page}.md").read_text()
    blocks = [block for block in re.findall(r"```\w+\n(.*?) *```", text, re.DOTALL) if containing in block]
    assert len(blocks) == 1, f"{page}.md has {len(blocks)} code blocks that contain {containing!r}"
    return substitute(textwrap.dedent(blocks[0]), replacements or {})
