"""Keeps a session open: chooses routers, reconnects and renews tokens."""

import asyncio
import contextlib
import copy
import logging
import time
from collections.abc import Callable

from hansard import v1
from hansard._backoff import Backoff
from hansard._errors import (
    ClosedError,
    Failure,
    HansardError,
    InvalidError,
    RefusedError,
    UnauthenticatedError,
    UnreachableError,
)
from hansard._session import Session
from hansard._settings import Settings, session_url

log = logging.getLogger("hansard")

# The number of remembered routers, in addition to the configured ones.
MAX_ALTERNATES = 64
# A session that lasts this long resets the backoff.
STABLE_SESSION_S = 1.0
# The minimum number of consecutive rejected tokens from a provider before the client gives up.
TOKEN_ATTEMPTS = 3

Listener = Callable[[v1.ConnectResponse], None]


class Connection:
    def __init__(self, settings: Settings) -> None:
        self.settings = settings
        self.welcome: v1.Welcome | None = None
        self.last_failure = ""
        # They receive the frames `welcome`, `own_change` and `read_mark`.
        self.listeners: list[Listener] = []
        self.ended = asyncio.Event()
        self._cause: HansardError | None = None
        self._urls = list(settings.urls)
        self._session: Session | None = None
        self._changed = asyncio.Event()
        self._task: asyncio.Task[None] | None = None

    async def open(self) -> None:
        if self._task is None and self._cause is None:
            self._task = asyncio.create_task(self._run(), name="hansard connection")
        try:
            async with asyncio.timeout(self.settings.timeout):
                await self.session()
        except TimeoutError:
            cause = self.last_failure or f"{self._urls[0]}: no response"
            raise UnreachableError(
                f"no router was reachable for {self.settings.timeout:g} s ({cause}): check that the URL is a"
                " router's web address, not its gRPC address"
            ) from None

    async def close(self) -> None:
        self._end(ClosedError("the client is closed"))
        if self._task:
            self._task.cancel()
            await asyncio.wait([self._task])

    def check(self) -> None:
        """Raises an error unless the client is connected or reconnecting."""
        if self._cause:
            # A shared exception would collect the tracebacks of all callers.
            raise copy.copy(self._cause)
        if not self._task:
            raise ClosedError("the client is not connected: use `async with`, or call `connect` first")

    async def session(self) -> Session:
        """Waits for an open session."""
        while True:
            self.check()
            if self._session and self._session.is_open:
                return self._session
            self._changed.clear()
            await self._changed.wait()

    async def pause(self, seconds: float) -> None:
        """Sleeps, but no longer than the client lasts."""
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(seconds):
                await self.ended.wait()

    def _end(self, cause: HansardError) -> None:
        self._cause = self._cause or cause
        self.ended.set()
        self._changed.set()

    async def _run(self) -> None:
        try:
            self._end(await self._reconnect())
        except Exception as error:
            log.exception("the connection task failed")
            self._end(ClosedError(f"the client has ended after an unexpected error: {error!r}"))
        finally:
            self._end(ClosedError("the client is closed"))

    async def _reconnect(self) -> HansardError:
        """Runs one session after another. Returns the error that ends the client."""
        backoff, rejected_tokens, first_rejection = Backoff(), 0, 0.0
        url = self._urls[0]
        while True:
            outcome = await Session.open(url, self.settings)
            if isinstance(outcome, Session):
                if self.welcome and outcome.welcome.person != self.welcome.person:
                    # Request ids and read marks belong to one user, so a retry as another would take effect again.
                    outcome.abort()
                    return UnauthenticatedError("the new token belongs to another user: create a new client")
                opened = time.monotonic()
                outcome = await self._serve(outcome)
                if time.monotonic() - opened > STABLE_SESSION_S:
                    backoff, rejected_tokens = Backoff(), 0

            if outcome.is_unauthenticated:
                if not rejected_tokens:
                    first_rejection = time.monotonic()
                rejected_tokens += 1
                # A provider that has worked gets time to obtain a new token, for example from a rotated file.
                is_overdue = not self.welcome or time.monotonic() - first_rejection > self.settings.timeout
                if not self.settings.can_renew_token or (rejected_tokens >= TOKEN_ATTEMPTS and is_overdue):
                    return outcome.error(UnauthenticatedError)
            elif outcome.is_final and not self.welcome:
                return outcome.error(RefusedError)

            self.last_failure = f"{url}: {outcome.message}"
            log.warning("%s; trying again", self.last_failure)
            url = self._urls[(self._urls.index(url) + 1) % len(self._urls) if url in self._urls else 0]
            await asyncio.sleep(backoff.delay(outcome.retry_after))

    async def _serve(self, session: Session) -> Failure:
        self._session, self.welcome, self.last_failure = session, session.welcome, ""
        self._learn(session.welcome)
        self._changed.set()
        self._notify(v1.ConnectResponse(welcome=session.welcome))
        return await session.run(self._notify)

    def _notify(self, frame: v1.ConnectResponse) -> None:
        for listener in self.listeners:
            listener(frame)

    def _learn(self, welcome: v1.Welcome) -> None:
        """Remembers the routers that a welcome lists, ahead of those from earlier sessions."""
        configured = self.settings.urls
        needs_tls = all(url.startswith("wss:") for url in configured)
        alternates = []
        for address in welcome.alternates:
            with contextlib.suppress(InvalidError):
                url = session_url(address)
                if url.startswith("wss:") or not needs_tls:
                    alternates.append(url)
        self._urls = list(dict.fromkeys(configured + alternates + self._urls))[: len(configured) + MAX_ALTERNATES]
