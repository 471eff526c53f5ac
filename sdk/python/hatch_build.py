"""A build hook that generates the protocol's code before hatchling packages it."""

import re
import subprocess
import sys
from pathlib import Path
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface

SDK = Path(__file__).resolve().parent
# An sdist has no .proto files, but already contains the generated code.
IS_SDIST = (SDK / "PKG-INFO").exists()


class GenerateHook(BuildHookInterface):  # type: ignore[type-arg]  # The parameters differ between releases.
    def dependencies(self) -> list[str]:
        """Returns the generator's tools, in the versions that run.sh installs."""
        if IS_SDIST:
            return []
        protoc = re.findall(r"^(?:grpcio|protobuf).*", (SDK / "requirements-dev.txt").read_text(), re.MULTILINE)
        [ruff] = re.findall(r"^RUFF=(.*)", (SDK / "../../scripts/tools.sh").read_text(), re.MULTILINE)
        return [*protoc, f"ruff=={ruff}"]

    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        if not IS_SDIST:
            subprocess.run([sys.executable, SDK / "generate.py"], check=True)
