"""What the user has changed in the rows of a draft."""

from collections.abc import Hashable, Iterable, Mapping
from itertools import filterfalse

from PySide6.QtCore import QObject, Signal


class Steering[K: Hashable, T](QObject):
    """The rows that are left out, and the targets that the user has chosen. A form owns it, and its table edits it."""

    changed = Signal()

    def __init__(self, parent: QObject | None = None) -> None:
        super().__init__(parent)
        self.unticked: frozenset[K] = frozenset()
        self.pinned: Mapping[K, T] = {}
        """Each change makes a new mapping, so a draft may keep this one."""

    def ticked(self, keys: Iterable[K]) -> tuple[K, ...]:
        """Return those of the rows that take part, if they can."""
        return tuple(filterfalse(self.unticked.__contains__, keys))

    def tick(self, keys: Iterable[K], is_ticked: bool) -> None:
        """Select or clear the check boxes of these rows."""
        unticked = self.unticked.difference(keys) if is_ticked else self.unticked.union(keys)
        self.replace(unticked, self.pinned)

    def pin(self, key: K, target: T | None) -> None:
        """Give a row a target of its own. With None, it follows the form again."""
        pinned = {other: value for other, value in self.pinned.items() if other != key}
        if target is not None:
            pinned[key] = target
        self.replace(self.unticked, pinned)

    def unpin_all(self) -> None:
        """Let all rows follow the form, because the user has chosen a target for all."""
        self.replace(self.unticked, {})

    def reset(self) -> None:
        """Select all rows, and forget their targets."""
        self.replace(frozenset(), {})

    def replace(self, unticked: frozenset[K], pinned: Mapping[K, T]) -> None:
        """Change both at once."""
        if (unticked, pinned) != (self.unticked, self.pinned):
            self.unticked = unticked
            self.pinned = pinned
            self.changed.emit()
