"""Starts each SDK's driver, and speaks the protocol that README.md describes."""

import asyncio
import contextlib
import dataclasses
import itertools
import json
import pathlib
from collections.abc import Awaitable
from typing import Self

from cluster import Json, environment

ROOT = pathlib.Path(__file__).resolve().parents[2]
# The longest line from a driver. A response can hold a room's entire history.
MAX_LINE_BYTES = 16 << 20


@dataclasses.dataclass(frozen=True)
class Sdk:
    name: str
    # The key of the router address that the SDK uses, in the cluster's ready file: "grpc" or "ws".
    transport: str
    driver: list[str]
    # The command that runs the manual's example bot, if there is one. Its last word is the source file.
    example: list[str]


def sdks_in_checkout(programs: pathlib.Path) -> list[Sdk]:
    python, typescript = (str(ROOT / "sdk" / name / "run.sh") for name in ("python", "typescript"))
    return [
        Sdk("rust", "grpc", [str(programs / "hansard-conformance-driver")], []),
        Sdk("python", "ws", [python, "driver"], [python, "exec", str(ROOT / "examples/bot.py")]),
        Sdk("typescript", "ws", [typescript, "driver"], [typescript, "exec", str(ROOT / "examples/bot.mjs")]),
    ]


def installed_sdks(folder: pathlib.Path) -> list[Sdk]:
    """Returns the SDKs that scripts/sdk_packages.sh has installed into `folder`."""
    python = str(folder / "venv/bin/python")
    return [
        Sdk("python", "ws", [python, str(folder / "driver.py")], [python, str(folder / "bot.py")]),
        Sdk("typescript", "ws", ["node", str(folder / "driver.mjs")], ["node", str(folder / "bot.mjs")]),
    ]


class SdkError(Exception):
    """An error that an SDK reported."""

    def __init__(self, error: Json) -> None:
        super().__init__(error)
        self.kind: str = error["kind"]
        self.reason: str | None = error.get("reason")
        self.request_id: str | None = error.get("request_id")


async def failure(request: Awaitable[object]) -> SdkError:
    """Returns the error of a request that must fail."""
    try:
        result = await request
    except SdkError as error:
        return error
    raise AssertionError(f"expected an error, but the request returned {result}")


async def start_process(command: list[str], log: pathlib.Path, **variables: str) -> asyncio.subprocess.Process:
    with log.open("ab") as errors:
        pipe = asyncio.subprocess.PIPE
        return await asyncio.create_subprocess_exec(
            *command, env=environment(**variables), stdin=pipe, stdout=pipe, stderr=errors, limit=MAX_LINE_BYTES
        )


async def kill_process(process: asyncio.subprocess.Process) -> None:
    with contextlib.suppress(ProcessLookupError):
        process.kill()
    await process.wait()


class Driver:
    """A running driver process."""

    def __init__(self, process: asyncio.subprocess.Process) -> None:
        self.process = process
        self.notices: list[Json] = []
        self._ids = itertools.count(1)
        self._pending: dict[int, asyncio.Future[Json]] = {}
        self._noticed = asyncio.Event()
        self._reader = asyncio.create_task(self._read())

    @classmethod
    async def start(cls, sdk: Sdk, log: pathlib.Path) -> Self:
        return cls(await start_process(sdk.driver, log))

    @property
    def is_running(self) -> bool:
        return not self._reader.done()

    async def kill(self) -> None:
        await kill_process(self.process)
        await self._reader

    async def _read(self) -> None:
        assert self.process.stdout
        try:
            # A killed process may leave an incomplete last line.
            while (line := await self.process.stdout.readline()).endswith(b"\n"):
                message = json.loads(line)
                if "notice" in message:
                    self.notices.append(message)
                    self._noticed.set()
                elif not (response := self._pending.pop(message["id"])).cancelled():
                    response.set_result(message)
        finally:
            self._noticed.set()
            for response in self._pending.values():
                if not response.cancelled():
                    response.set_result({"error": {"kind": "exited", "message": "the driver exited"}})

    def submit(self, op: str, **fields: object) -> asyncio.Future[Json]:
        """Sends a request, and returns the future of the response line."""
        assert self.process.stdin and self.is_running, "the driver exited"
        number = next(self._ids)
        self._pending[number] = asyncio.get_running_loop().create_future()
        self.process.stdin.write(json.dumps({"id": number, "op": op, **fields}).encode() + b"\n")
        return self._pending[number]

    async def request(self, op: str, **fields: object) -> Json:
        response = await self.submit(op, **fields)
        if "error" in response:
            raise SdkError(response["error"])
        result: Json = response["ok"]
        return result

    def seqs(self, notice: str, room: str) -> list[int]:
        """Returns the seqs in a room's notices of one kind."""
        return [entry["seq"] for entry in self.notices if (entry["notice"], entry["room"]) == (notice, room)]

    async def wait_for_notice(self, notice: str, room: str, min_seq: int) -> None:
        while not any(seq >= min_seq for seq in self.seqs(notice, room)):
            assert self.is_running, "the driver exited"
            self._noticed.clear()
            try:
                await self._noticed.wait()
            except asyncio.CancelledError as timeout:
                timeout.add_note(f"expected {notice} at seq {min_seq}; last notices: {self.notices[-3:]}")
                raise


@dataclasses.dataclass
class Client:
    """A connected client inside a driver."""

    driver: Driver
    name: str

    async def request(self, op: str, **fields: object) -> Json:
        return await self.driver.request(op, client=self.name, **fields)

    async def send(self, room: str, text: str, **options: object) -> int:
        return int((await self.request("send", room=room, text=text, **options))["seq"])

    async def history(self, room: str, after_seq: int = 0) -> list[Json]:
        return list((await self.request("history", room=room, after_seq=after_seq))["events"])

    async def follow(self, room: str, after_seq: int = 0) -> None:
        await self.request("follow", room=room, after_seq=after_seq)

    async def next(self, room: str, count: int) -> list[Json]:
        response = await self.request("next", room=room, count=count)
        if "end" in response:
            raise SdkError(response["end"])
        return list(response["items"])

    async def read_to_end(self, room: str) -> tuple[list[Json], SdkError]:
        """Returns the remaining items of a follow that must end, and the cause."""
        response = await self.request("next", room=room, count=1_000_000)
        return response["items"], SdkError(response["end"])
