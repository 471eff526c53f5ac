"""A client's settings, from its arguments or the environment."""

import inspect
import math
import os
import ssl
from collections.abc import Awaitable, Callable, Sequence
from pathlib import Path
from urllib.parse import urlsplit

from hansard._errors import InvalidError

TokenProvider = Callable[[], str | Awaitable[str]]
"""A function, or an async function, that returns a token. It is called before each session."""

SCHEMES = {"http": "ws", "https": "wss", "ws": "ws", "wss": "wss"}
SESSION_PATH = "/v1/connect"


class Settings:
    def __init__(
        self,
        url: str | Sequence[str] | None,
        token: str | TokenProvider | None,
        ca: str | os.PathLike[str] | None,
        timeout: float,
    ) -> None:
        if url is None:
            url = os.environ.get("HANSARD_URL", "")
        urls = url.split(",") if isinstance(url, str) else url
        self.urls = [session_url(address.strip()) for address in urls if address.strip()]
        if not self.urls:
            raise InvalidError("no router is configured: pass `url` or set HANSARD_URL to the web client's address")

        self._token = token_from_environment() if token is None else token
        if not callable(self._token) and not (isinstance(self._token, str) and self._token.strip()):
            raise InvalidError("no token is configured: pass `token`, or set HANSARD_TOKEN or HANSARD_TOKEN_FILE")

        if not isinstance(timeout, int | float) or not 0 < timeout < math.inf:
            raise InvalidError(f"`timeout` must be a positive number of seconds, not {timeout!r}")
        self.timeout = timeout

        ca = ca or os.environ.get("HANSARD_CA")
        try:
            self._tls = ssl.create_default_context(cafile=ca) if ca else None
        except OSError as error:
            raise InvalidError(f"cannot load the CA file {ca}: {error}; it must contain PEM certificates") from None

    @property
    def can_renew_token(self) -> bool:
        return callable(self._token)

    async def token(self) -> str:
        token = self._token() if callable(self._token) else self._token
        return (await token if inspect.isawaitable(token) else token).strip()

    def tls(self, url: str) -> ssl.SSLContext | None:
        if not url.startswith("wss:"):
            return None
        self._tls = self._tls or ssl.create_default_context()
        return self._tls


def session_url(address: str) -> str:
    """Returns the WebSocket URL for a router's address."""
    try:
        parts = urlsplit(address)
        is_valid = parts.scheme in SCHEMES and bool(parts.hostname) and parts.port != 0
    except ValueError:
        is_valid = False
    if not is_valid:
        raise InvalidError(f"{address!r} is not a router's address: use a URL such as https://chat.example.com")
    if "@" in parts.netloc:
        raise InvalidError("a router's address must not contain a user name or password: pass `token` instead")
    path = parts.path.rstrip("/").removesuffix(SESSION_PATH) + SESSION_PATH
    return parts._replace(scheme=SCHEMES[parts.scheme], path=path, fragment="").geturl()


def token_from_environment() -> str | TokenProvider:
    token, path = os.environ.get("HANSARD_TOKEN", ""), os.environ.get("HANSARD_TOKEN_FILE", "")
    if not path:
        return token
    if token:
        raise InvalidError("both HANSARD_TOKEN and HANSARD_TOKEN_FILE are set: unset one of them")

    def read() -> str:
        try:
            # Some editors start a file with a byte order mark.
            return Path(path).read_text(encoding="utf-8-sig")
        except (OSError, UnicodeError) as error:
            raise InvalidError(f"cannot read HANSARD_TOKEN_FILE as UTF-8 text: {error}") from None

    # Report a wrong path at once, instead of retrying it.
    read()
    return read
