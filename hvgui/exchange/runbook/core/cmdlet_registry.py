"""A registry of functions by the cmdlets that a step runs, so that a command brings its guard into any request."""

import re
from collections.abc import Callable, Iterable, Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.exchange.runbook.core.plan import code_of
from hvgui.requests.core.request import Request

_WORD = re.compile(r"[\w$-]+")


class WrittenLines:
    """The lines that a request writes for a cluster.

    A *usage* is a cmdlet with some words that its line must have too, such as `Set-VMSwitch -SwitchType`. Names and
    comments never match.
    """

    def __init__(self, request: Request, cluster: Cluster, lines: Iterable[str]) -> None:
        self.request = request
        self.cluster = cluster
        self.lines = tuple(line.strip() for line in lines)
        self._words = [frozenset(_WORD.findall(code_of(line))) for line in self.lines]
        self._all_words = frozenset[str]().union(*self._words)

    def positions_of(self, usage: str) -> list[int]:
        """Return the indexes of the lines with a usage."""
        wanted = usage.split()
        if not self._all_words.issuperset(wanted):
            return []
        return [position for position, words in enumerate(self._words) if words.issuperset(wanted)]

    def has(self, *usages: str) -> bool:
        """Return whether a line has any of these usages."""
        return any(map(self.positions_of, usages))

    def text_after(self, start: str, above: int | None = None) -> str:
        """Return the rest of the last line that begins with a text, above an index. Empty: there is none."""
        for line in reversed(self.lines[:above]):
            if line.startswith(start):
                return line.removeprefix(start)
        return ""

    @property
    def named_vm(self) -> VirtualMachine | None:
        """The VM of the request, which guards find in `$vm`."""
        return self.request.vm_in(self.cluster)

    @property
    def changed_vm(self) -> VirtualMachine | None:
        """The VM that the commands change. None if they only export the request's VM, and then work on its copy."""
        return None if self.has("Import-VM") else self.named_vm


type _Function[T] = Callable[[WrittenLines], Iterable[T]]


class CmdletRegistry[T]:
    """Like `RequestRegistry`, for usages of cmdlets.

    A function is called once, however many of its usages a step has.
    """

    def __init__(self) -> None:
        self.entries: list[tuple[tuple[str, ...], _Function[T]]] = []

    def register(self, *usages: str) -> Callable[[_Function[T]], _Function[T]]:
        """Return a decorator that enters a function for these usages."""

        def decorator(function: _Function[T]) -> _Function[T]:
            self.entries.append((usages, function))
            return function

        return decorator

    def of(self, commands: WrittenLines) -> Iterator[T]:
        """Yield the results of all functions for a step, in the order in which they were registered."""
        for usages, function in self.entries:
            if commands.has(*usages):
                yield from function(commands)
