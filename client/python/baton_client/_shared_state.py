"""The part of a lock's state that forked workers share with the process that renews the lock."""

from __future__ import annotations

import mmap
from typing import Any

REASONS = {
    "revoked": "the lock was revoked",
    "lock_lost": "the lock is lost",
    "deadline": "the lock expires soon: it could not be renewed",
    "max_runtime": "the function has exceeded max_runtime",
}
_CODES = (None, *REASONS)
_REASON, _NOTICED, _RELEASED = 8, 9, 10  # offsets of single bytes, after the deadline


class SharedState:
    """Lives in shared memory. Each field is one aligned value, so it needs no mutex, which a dying process could leave locked."""

    def __init__(self) -> None:
        self._bytes = memoryview(mmap.mmap(-1, 16))
        self._floats: Any = self._bytes.cast("d")

    @property
    def deadline(self) -> float:
        """When the lock ends unless it is renewed, by `now()`."""
        return float(self._floats[0])

    @deadline.setter
    def deadline(self, at: float) -> None:
        self._floats[0] = at

    @property
    def reason(self) -> str | None:
        """Why the function must stop: a key of REASONS."""
        return _CODES[self._bytes[_REASON]]

    @reason.setter
    def reason(self, code: str | None) -> None:
        self._bytes[_REASON] = _CODES.index(code)

    @property
    def is_noticed(self) -> bool:
        """Whether the function was told to stop, so that a normal return doesn't mean that its work is complete."""
        return bool(self._bytes[_NOTICED])

    def mark_noticed(self) -> None:
        self._bytes[_NOTICED] = 1

    @property
    def is_released(self) -> bool:
        return bool(self._bytes[_RELEASED])

    def mark_released(self) -> None:
        self._bytes[_RELEASED] = 1
