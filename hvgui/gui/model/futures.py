"""Reads the result of background work without waiting for it."""

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from concurrent.futures import Future


def result_if_ready[T](future: Future[T] | None) -> T | None:
    """Return the result of a future, or None if it's pending, was canceled or has failed."""
    if future is None or not future.done() or future.cancelled() or future.exception() is not None:
        return None
    return future.result()
