"""Lists with the newest row at the top, whose rows don't move while the list is in use."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from PySide6.QtCore import QEvent, QModelIndex, QObject, Signal
from PySide6.QtWidgets import QHBoxLayout, QLineEdit, QToolButton, QWidget

from hvgui.gui.look.keys import keep_space
from hvgui.gui.look.translate import counted, tr
from hvgui.gui.tables.column import TableKind
from hvgui.gui.tables.table import TableModel
from hvgui.gui.tables.table_view import TableView

_FILTER_LETTERS = 24


class NewestFirst(TableModel):
    """Subclasses define the order of rows (`newest`), and report new ones (`add_on_top`, `note_new`)."""

    waiting_changed = Signal()

    def __init__(self, kind: TableKind, world: Any = None, parent: QObject | None = None) -> None:
        super().__init__(kind, world, parent)
        self._held: list[Any] | None = None
        """The order when the user started using the list, or None if it isn't in use."""
        self.waiting = 0
        """New rows that aren't shown yet."""

    def newest(self) -> Iterable[Any]:
        """Return all rows from the top."""
        return reversed(self.known.values())

    def source(self) -> Iterable[Any]:
        return self.newest() if self._held is None else self._held

    @property
    def is_held(self) -> bool:
        """Whether new rows are waiting."""
        return self._held is not None

    def hold(self, held: bool) -> None:
        """Keep the rows in place while the user points at one or has scrolled down."""
        if held is self.is_held:
            return
        self._held = list(self.newest()) if held else None
        if not held:
            self._wait_for(0)
            self.rearrange()

    def reset(self) -> None:
        """Show entirely different rows."""
        if self._held is not None:
            self._held = list(self.newest())
        self._wait_for(0)
        super().reset()

    def add_on_top(self, rows: Iterable[Any]) -> None:
        """Add new rows, given oldest first."""
        added = self._by_key(rows)
        self.known.update(added)
        fresh = [row for row in reversed(added.values()) if not self.is_filtered or self.passes(row)]
        if not fresh:
            return
        if self._held is not None:
            self._wait_for(self.waiting + len(fresh))
            return
        self.beginInsertRows(QModelIndex(), 0, len(fresh) - 1)
        self._rows[:0] = fresh
        self._numbers = None
        self.endInsertRows()

    def note_new(self, count: int) -> None:
        """Report the number of new rows that aren't shown yet."""
        if self.is_held and count:
            self._wait_for(self.waiting + count)

    def _wait_for(self, count: int) -> None:
        if count != self.waiting:
            self.waiting = count
            self.waiting_changed.emit()


class ListTools(QWidget):
    """Shows the number of new rows and the filter beside the title of a list."""

    def __init__(self, view: TableView, model: NewestFirst, hint: str, name: str) -> None:
        super().__init__()
        self.setObjectName(f"{name} tools")
        self._view, self._model = view, model
        self._is_pointed_at = False
        self.news = QToolButton(self)
        self.news.setObjectName(f"new {name}")
        self.news.setProperty("role", "command")
        self.news.setToolTip(tr("Shows new items at the top of the list"))
        self.news.clicked.connect(self.show_newest)
        self.news.hide()
        keep_space(self.news)
        self.search = QLineEdit(self)
        self.search.setObjectName(f"{name} filter")
        self.search.setPlaceholderText(hint)
        self.search.setAccessibleName(hint)
        self.search.setClearButtonEnabled(True)
        self.search.setFixedWidth(_FILTER_LETTERS * self.search.fontMetrics().averageCharWidth() + 24)
        self.row = QHBoxLayout(self)
        self.row.setContentsMargins(0, 3, 0, 3)
        self.row.setSpacing(8)
        self.row.addWidget(self.news)
        self.row.addWidget(self.search)
        model.waiting_changed.connect(self._say_waiting)
        view.viewport().installEventFilter(self)
        view.verticalScrollBar().valueChanged.connect(self._judge)

    def show_newest(self) -> None:
        """Scroll to the top and show the new rows."""
        self._is_pointed_at = False
        self._view.scrollToTop()
        self._judge()

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        """Notice when the mouse enters or leaves the list."""
        if event.type() in (QEvent.Type.Enter, QEvent.Type.Leave):
            self._is_pointed_at = event.type() is QEvent.Type.Enter
            self._judge()
        return super().eventFilter(watched, event)

    def _judge(self, _value: int = 0) -> None:
        self._model.hold(self._is_pointed_at or self._view.verticalScrollBar().value() > 0)

    def _say_waiting(self) -> None:
        self.news.setText(counted(self._model.waiting, "{count} new", "{count} new"))
        self.news.setVisible(self._model.waiting > 0)
