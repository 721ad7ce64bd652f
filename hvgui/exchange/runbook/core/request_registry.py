"""A registry of functions by the type of request that they apply to."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Any, Concatenate

from hvgui.requests.core.request import Request


class RequestRegistry[**P, T]:
    """Like `functools.singledispatch`, but all functions that match a request are called, and their results joined.

    Each function takes the request and the arguments `P`, and yields values of the type `T`.
    """

    def __init__(self, modules: Sequence[str] = ()) -> None:
        """`modules`: the order of the modules that register, if there are several. Imports have no fixed order."""
        self._modules = modules
        self._entries: list[tuple[tuple[type[Request], ...], Callable[Concatenate[Any, P], Iterable[T]]]] = []

    def register(
        self, *kinds: type[Request]
    ) -> Callable[[Callable[Concatenate[Any, P], Iterable[T]]], Callable[Concatenate[Any, P], Iterable[T]]]:
        """Return a decorator that enters a function for these types and their subclasses."""

        def decorator(
            function: Callable[Concatenate[Any, P], Iterable[T]],
        ) -> Callable[Concatenate[Any, P], Iterable[T]]:
            self._entries.append((kinds, function))
            if self._modules:
                self._entries.sort(key=lambda entry: self._place_of(entry[1].__module__))
            return function

        return decorator

    def _place_of(self, module: str) -> int:
        name = module.rpartition(".")[2]
        if name not in self._modules:
            raise LookupError(f"Give {name} its place among the modules of this registry.")
        return self._modules.index(name)

    def of(self, request: Request, /, *args: P.args, **kwargs: P.kwargs) -> Iterator[T]:
        """Yield the results of all functions for a request, module by module, and from the top of each."""
        for kinds, function in self._entries:
            if isinstance(request, kinds):
                yield from function(request, *args, **kwargs)
