"""Waits for a condition. The pause grows, so that a short wait ends soon and a long one takes little processor time."""

import time
from collections.abc import Callable, Iterator
from typing import TypeVar

T = TypeVar("T")
Errors = tuple[type[Exception], ...]

FIRST_PAUSE_SECONDS = 0.01
LONGEST_PAUSE_SECONDS = 0.5
# This limit only ends a test that has failed already, so it is generous.
PATIENCE_SECONDS = 120


class Late(AssertionError):
    """A condition did not hold in time."""


def attempts(seconds: float = PATIENCE_SECONDS) -> Iterator[None]:
    """Yields at once, then after each pause, and for the last time when the seconds are over."""
    deadline = time.monotonic() + seconds
    pause = FIRST_PAUSE_SECONDS
    yield
    while (left := deadline - time.monotonic()) > 0:
        time.sleep(min(pause, left))
        pause = min(pause * 1.5, LONGEST_PAUSE_SECONDS)
        yield


def eventually(
    what: str, look: Callable[[], T | None], seconds: float = PATIENCE_SECONDS, tolerated: Errors = (OSError,)
) -> T:
    """Returns the first true result of `look`. A tolerated error counts as a false result.

    Raises `Late` when the seconds are over. Its message has `what`, and the last result or error.
    """
    last = ""
    for _ in attempts(seconds):
        try:
            result = look()
        except tolerated as error:
            last = f"failed with {type(error).__name__}: {error}"
            continue
        if result:
            return result
        last = f"gave {result!r}"
    raise Late(f"waited {seconds:g} s in vain for {what}; the last attempt {last}")


def within(seconds: float, look: Callable[[], T | None], tolerated: Errors = (OSError,)) -> T | None:
    """Like `eventually`, for a caller that goes on without the condition: returns None when the seconds are over."""
    try:
        return eventually("a condition", look, seconds, tolerated)
    except Late:
        return None
