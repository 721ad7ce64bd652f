"""Keeps the immutable results of slow set-up for later tests, unless a test may have patched the product."""

from collections.abc import Callable, Hashable, Iterator
from contextlib import contextmanager
from functools import lru_cache, wraps

_MAX_RESULTS = 64
_open_patches: list[object] = []


def keep_results[T](function: Callable[..., T]) -> Callable[..., T]:
    """Return a function that calculates once for equal arguments, except within `calculate_anew`."""
    cached = lru_cache(maxsize=_MAX_RESULTS)(function)

    @wraps(function)
    def call(*arguments: Hashable) -> T:
        return function(*arguments) if _open_patches else cached(*arguments)

    return call


@contextmanager
def calculate_anew() -> Iterator[None]:
    """Neither use nor keep results. The fixture `monkeypatch` does this by itself, but `mock.patch` doesn't."""
    _open_patches.append(object())
    try:
        yield
    finally:
        _open_patches.pop()
