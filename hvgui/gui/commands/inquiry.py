"""Checks in small steps whether a command is available for any of the selected objects."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass

from hvgui.cluster.cluster import Cluster
from hvgui.gui.look.translate import tr
from hvgui.gui.model.objects import Ref

Objections = Callable[[Cluster, Ref], Iterator[str]]
"""Returns an object's objection to each way of running the command (for example, one per target node).

An empty string means that this way is possible.
"""
_MOST_AHEAD = 500


@dataclass(frozen=True)
class Availability:
    """Whether a command is available, with the reason if not."""

    enabled: bool
    reason: str = ""


class Inquiry:
    """One command and its selected objects. It is available if one object allows it, and unavailable only if none
    does."""

    def __init__(self, objections: Objections, refs: tuple[Ref, ...]) -> None:
        self._objections, self._refs = objections, refs
        self._at, self._left = 0, len(refs)
        self._ahead: list[Ref] = []
        """Objects that have just changed, so that their answer may differ."""
        self._is_ahead = False
        self._ways: Iterator[str] | None = None
        self._first = ""
        self._once_more = False
        self.verdict: Availability | None = None
        """The last reliable answer, or None."""
        self.rounds = 0
        """Number of reliable answers so far."""

    @property
    def is_certain(self) -> bool:
        """Whether the answer reflects the cluster at the last `renew`."""
        return self._left == 0

    def renew(self, changed: Sequence[Ref] = ()) -> None:
        """Start a new round after the cluster has changed. Changed objects are checked first, then the object that
        allowed the command last time. A running round is completed first; otherwise constant changes would prevent
        it from ever ending."""
        self._ahead = [*self._ahead, *changed][-_MOST_AHEAD:] if self.verdict != Availability(True) else []
        self._once_more = not self.is_certain
        self._left = self._left or len(self._refs)

    def ask(self, cluster: Cluster, most: int) -> int:
        """Check a limited number of objects. Return how many were checked."""
        asked = 0
        while asked < most and not self.is_certain:
            if self._ways is None:
                self._ways = self._objections(cluster, self._next_ref())
            why = next(self._ways, None)
            if why is None:
                self._go_on()
                continue
            asked += 1
            if not why:
                self._end(Availability(True))
            elif self._at == 0 and not self._is_ahead:
                self._first = self._first or why
        return asked

    def _next_ref(self) -> Ref:
        self._is_ahead = bool(self._ahead)
        if self._ahead:
            return self._ahead.pop()
        if self._at == 0:
            self._first = ""
        return self._refs[self._at]

    def _go_on(self) -> None:
        """Note that an object doesn't allow the command in any way."""
        self._ways = None
        if self._is_ahead:
            return
        self._at = (self._at + 1) % len(self._refs)
        self._left -= 1
        if self._left == 0:
            self._end(Availability(False, self._reason()))

    def _end(self, said: Availability) -> None:
        self.verdict, self._ways = said, None
        self._left = len(self._refs) if self._once_more else 0
        self._once_more = False
        self.rounds += 1

    def _reason(self) -> str:
        """Return the first object's reason."""
        more = len(self._refs) - 1
        return (
            self._first
            if more == 0
            else tr("{reason} ({more} more can't be changed, either.)", reason=self._first, more=f"{more:,}")
        )
