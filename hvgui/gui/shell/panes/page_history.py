"""The pages that the user has visited, for Back and Forward. It has no widgets, and never changes the lab."""

from collections.abc import Callable, Hashable, Iterator
from dataclasses import dataclass

from hvgui.gui.model.objects import Ref

BACK = -1
FORWARD = 1
_MAX_VISITS = 100


@dataclass
class _Visit:
    identities: dict[Ref, Hashable]
    """The selected objects. After a deletion or an undo, the same Ref can belong to another one."""
    tab: str = ""


class PageHistory:
    """A browser's history of selections. A deleted object is skipped, and is there again after an undo."""

    def __init__(self, identify: Callable[[Ref], Hashable | None]) -> None:
        """`identify` returns what tells an object from a later one with its Ref, or None if it's gone."""
        self._identify = identify
        self._visits: list[_Visit] = []
        self._position = -1

    def note_visit(self, refs: tuple[Ref, ...]) -> None:
        """Add a selection, unless it's the present one. That ends the way forward."""
        identities = {ref: self._identify(ref) for ref in refs}
        present = self._visits[self._position].identities if self._visits else {}
        if identities == present:
            return
        is_same_list = len(present) > 1 and len(refs) > 1 and not present.keys().isdisjoint(refs)
        if is_same_list:  # Each Shift+Down would be a page otherwise.
            self._visits[self._position].identities = identities
            return
        earlier = self._visits[: self._position + 1]
        self._visits = [*earlier, _Visit(identities)][-_MAX_VISITS:]
        self._position = len(self._visits) - 1

    def note_tab(self, ref: Ref, tab: str) -> None:
        """Remember the open tab of an object, if the present visit is to that object."""
        if self._visits and ref in self._visits[self._position].identities:
            self._visits[self._position].tab = tab

    def can_move(self, step: int) -> bool:
        """Return whether there is a page in the direction `BACK` or `FORWARD`."""
        return self._find(step) is not None

    def move(self, step: int) -> tuple[tuple[Ref, ...], str] | None:
        """Go `BACK` or `FORWARD`, and return the objects and the tab to show. None: there is no such page."""
        position = self._find(step)
        if position is None:
            return None
        self._position = position
        visit = self._visits[position]
        return tuple(self._remaining(visit)), visit.tab

    def _find(self, step: int) -> int | None:
        position = self._position + step
        while 0 <= position < len(self._visits):
            visit = self._visits[position]
            if self._is_another_page(visit):
                return position
            position += step
        return None

    def _is_another_page(self, visit: _Visit) -> bool:
        """Return whether something is left of a visit, and that isn't just what is shown now."""
        shown = self._visits[self._position].identities
        count = 0
        for ref in self._remaining(visit):
            if ref not in shown:
                return True
            count += 1
        return 0 < count < len(shown)

    def _remaining(self, visit: _Visit) -> Iterator[Ref]:
        for ref, identity in visit.identities.items():
            if identity is not None and self._identify(ref) == identity:
                yield ref
