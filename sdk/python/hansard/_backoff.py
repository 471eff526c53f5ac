"""Exponential backoff with jitter, so that clients do not retry in step."""

import random

INITIAL_DELAY_S = 0.05
MAX_DELAY_S = 3.0
# The longest wait that a server may ask for.
MAX_REQUESTED_DELAY_S = 60.0


class Backoff:
    def __init__(self) -> None:
        self._ceiling = INITIAL_DELAY_S

    def delay(self, requested: float | None = None) -> float:
        """Counts a failure, and returns the seconds to wait: at least those that the server `requested`."""
        delay = random.uniform(self._ceiling / 2, self._ceiling)
        self._ceiling = min(self._ceiling * 2, MAX_DELAY_S)
        return max(delay, min(requested or 0, MAX_REQUESTED_DELAY_S))
