"""A registry of functions by the type of request that they apply to."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from typing import Any, Concatenate, Generic, ParamSpec, TypeVar

from hvgui.requests.core.request import Request

P = ParamSpec("P")
T = TypeVar("T")


class RequestRegistry(Generic[P, T]):
    """Like `functools.singledispatch`, but all functions that match a request are called, and their results joined.

    Each function takes the request and the arguments `P`, and yields values of the type `T`.
    """

    def __init__(self) -> None:
        self._entries: list[tuple[tuple[type[Request], ...], Callable[Concatenate[Any, P], Iterable[T]]]] = []

    def register(
        self, *kinds: type[Request]
    ) -> Callable[[Callable[Concatenate[Any, P], Iterable[T]]], Callable[Concatenate[Any, P], Iterable[T]]]:
        """Return a decorator that enters a function for these types and their subclasses."""

        def decorator(
            function: Callable[Concatenate[Any, P], Iterable[T]],
        ) -> Callable[Concatenate[Any, P], Iterable[T]]:
            self._entries.append((kinds, function))
            return function

        return decorator

    def of(self, request: Request, /, *args: P.args, **kwargs: P.kwargs) -> Iterator[T]:
        """Yield the results of all functions for a request, in the order in which they were registered."""
        for kinds, function in self._entries:
            if isinstance(request, kinds):
                yield from function(request, *args, **kwargs)
