"""The context in which a case runs against one SDK."""

import asyncio
import contextlib
import dataclasses
import pathlib
from collections.abc import Awaitable, Callable, Coroutine
from typing import Any, TypeVar

from cluster import Cluster, Json, User, new_id
from drivers import Client, Driver, Sdk
from proxy import Proxy

T = TypeVar("T")
Case = Callable[["Trial"], Awaitable[None]]
CASES: list[Case] = []


def case(function: Case) -> Case:
    CASES.append(function)
    return function


def assert_equal(actual: object, expected: object) -> None:
    """Compares two values. For lists, reports only the first difference."""
    if isinstance(actual, list) and isinstance(expected, list) and actual != expected:
        at = next(at for at in range(len(actual) + 1) if actual[at : at + 1] != expected[at : at + 1])
        sizes = f"{len(actual)} items, expected {len(expected)}"
        raise AssertionError(f"{sizes}; from item {at}: {actual[at : at + 3]}, expected {expected[at : at + 3]}")
    assert actual == expected, f"{actual!r}, expected {expected!r}"


class Faults:
    """Kills the cluster's processes. All SDKs run a case at once, so each step waits until every one asks for it."""

    def __init__(self, cluster: Cluster, participants: int) -> None:
        self._cluster, self._participants = cluster, participants
        self._waiting: list[asyncio.Future[None]] = []
        self._step: Callable[[], Awaitable[None]] | None = None
        self._steps: list[asyncio.Task[None]] = []
        self._down: list[str] = []

    async def kill(self, name: str) -> None:
        """Kills the process `name`, or the node that leads the rooms if `name` is "leader"."""

        async def step() -> None:
            self._down.append(await self._cluster.leader() if name == "leader" else name)
            await self._cluster.kill(self._down[-1])

        await self._together(step)

    async def restart(self) -> None:
        await self._together(self._restart_all)

    async def synchronise(self) -> None:
        await self._together(lambda: asyncio.sleep(0))

    def leave(self) -> None:
        """Stops waiting for a participant that has finished or failed."""
        self._participants -= 1
        self._start_if_complete()

    async def repair(self) -> None:
        """Restarts whatever a failed case has left down."""
        await asyncio.gather(*self._steps)
        await self._restart_all()

    async def _restart_all(self) -> None:
        while self._down:
            await self._cluster.restart(self._down.pop())

    async def _together(self, step: Callable[[], Awaitable[None]]) -> None:
        self._step, done = step, asyncio.get_running_loop().create_future()
        self._waiting.append(done)
        self._start_if_complete()
        await done

    def _start_if_complete(self) -> None:
        waiting = [future for future in self._waiting if not future.cancelled()]
        if waiting and len(waiting) == self._participants:
            self._waiting = []
            self._steps.append(asyncio.create_task(self._run_step(waiting)))

    async def _run_step(self, waiting: list[asyncio.Future[None]]) -> None:
        assert self._step
        await self._step()
        for future in waiting:
            if not future.cancelled():
                future.set_result(None)


@dataclasses.dataclass
class Trial:
    """Everything that a trial starts is stopped when it ends."""

    sdk: Sdk
    driver: Driver
    cluster: Cluster
    faults: Faults
    # A new user, who owns the trial's rooms.
    user: User
    # The standard error of the SDK's processes.
    log: pathlib.Path
    cleanup: contextlib.AsyncExitStack

    @property
    def urls(self) -> list[str]:
        return [router[self.sdk.transport] for router in self.cluster.routers]

    async def connect(self, user: User | None = None, **options: object) -> Client:
        """Connects a client, by default as `self.user` and with all routers."""
        client, user = Client(self.driver, new_id()), user or self.user
        credentials = {} if "token_file" in options else {"token": user.token}
        connected = await client.request("connect", **{"urls": self.urls, **credentials, **options})
        self.cleanup.callback(lambda: self.driver.is_running and self.driver.submit("close", client=client.name))
        assert_equal(connected["person"], user.id)
        return client

    async def proxy(self) -> Proxy:
        proxy = Proxy(self.urls[0])
        await proxy.start()
        self.cleanup.callback(proxy.close)
        return proxy

    async def start_bot(self, account: User, hang: bool = False) -> Driver:
        """Runs a bot in a process of its own."""
        driver = await Driver.start(self.sdk, self.log)
        self.cleanup.push_async_callback(driver.kill)
        await driver.request("connect", client="bot", urls=self.urls, token=account.token)
        driver.submit("bot", client="bot", hang=hang).add_done_callback(self._log_bot_end)
        return driver

    def _log_bot_end(self, response: asyncio.Future[Json]) -> None:
        with self.log.open("a") as log:
            print("the bot ended:", response.result(), file=log)

    def background(self, work: Coroutine[Any, Any, T]) -> asyncio.Task[T]:
        task = asyncio.create_task(work)
        self.cleanup.callback(task.cancel)
        return task
