"""The Python SDK for Hansard. See docs/integrate/python.md."""

from hansard import v1
from hansard._bot import Message, reply_id, run_bot, serve_bot
from hansard._client import Client, Receipt
from hansard._errors import (
    ClosedError,
    HansardError,
    InvalidError,
    RefusedError,
    UnauthenticatedError,
    UnknownOutcomeError,
    UnreachableError,
)
from hansard._generated.version import __version__
from hansard._settings import TokenProvider

__all__ = [
    "Client",
    "ClosedError",
    "HansardError",
    "InvalidError",
    "Message",
    "Receipt",
    "RefusedError",
    "TokenProvider",
    "UnauthenticatedError",
    "UnknownOutcomeError",
    "UnreachableError",
    "__version__",
    "reply_id",
    "run_bot",
    "serve_bot",
    "v1",
]
