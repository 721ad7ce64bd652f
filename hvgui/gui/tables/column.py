"""Defines tables as data: columns, sort order, and texts for empty tables."""

from __future__ import annotations

from collections.abc import Callable, Hashable
from dataclasses import dataclass
from functools import partial
from typing import Any

Drawing = tuple[str, str]
"""Name and tint of an icon."""


@dataclass(frozen=True)
class Column:
    """One column. Its functions get the table's `world` (usually the `ClusterView`) and the row's record."""

    id: str
    """Its name in the settings."""
    title: str
    value: Callable[[Any, Any], Any]
    """Returns the value, or None for an empty cell, which sorts before all others."""
    width: int = 12
    """Initial width in average characters."""
    text: Callable[[Any], str] = str
    """Formats the value."""
    order: Callable[[Any], Any] | None = None
    """Returns the sort key for the value. None uses the value itself."""
    numeric: bool = False
    """Whether it is a number, which is right-aligned and ignored by the filter."""
    live: bool = False
    """Whether it changes with every measurement."""
    shown: bool = True
    """Whether it is visible at first."""
    icon: Callable[[Any, Any], Drawing | None] | None = None
    tint: Callable[[Any, Any], str] | None = None
    """Returns the text color as a name in the scheme, or an empty string for the normal one."""
    per_mille: Callable[[Any, Any], int | None] | None = None
    """Returns the progress for a bar behind the text, or None."""
    tip: Callable[[Any, Any], str] | None = None
    """Tooltip of a cell if it differs from the text. With `has_tick`, shown while check boxes can be cleared."""
    is_link: bool = False
    """Whether the text is a link (see `TableView.pressed_link`)."""
    has_tick: bool = False
    """Whether there is a check box before the text (see `TickTable`)."""
    is_name: bool = False
    """Whether the text is shortened in the middle, because names often differ at their ends."""
    takes_rest: bool = False
    """Whether it takes the remaining width."""
    explanation: str = ""
    """Tooltip of the header."""

    def written(self, world: Any, record: Any) -> str:
        """Return the text of a cell."""
        value = self.value(world, record)
        return "" if value is None else self.text(value)


Number = partial(Column, numeric=True)
"""Return a column of numbers."""
LiveNumber = partial(Column, numeric=True, live=True)
"""Return a column of numbers that change with every measurement."""


@dataclass(frozen=True)
class TableKind:
    """A table: its name in the settings, its title, its columns, and its initial sort order."""

    id: str
    rows: str
    columns: tuple[Column, ...]
    sorted_by: int | None = 0
    """None keeps the original order, which a third click on a header restores."""
    can_sort: bool = True
    empty: str = "No items."
    """Text for an empty table."""
    unmatched: str = "No items match the filter above the tree."
    """Text if the filter hides all rows."""
    key: Callable[[Any], Hashable] | None = None
    """Returns what identifies a row after it has changed. None uses the row itself."""
    one_at_a_time: bool = False
    """Whether only one row can be selected."""
    is_filled: bool = False
    """Whether the last column takes the remaining width."""
