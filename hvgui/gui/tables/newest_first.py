"""Lists that have the newest row at the top, and hold still while the user reads them: tasks and events."""

from collections.abc import Iterable
from typing import Any

from PySide6.QtCore import QEvent, QModelIndex, QObject, Signal
from PySide6.QtWidgets import (
    QToolButton,
    QWidget,
)

from hvgui.gui.style.accessibility import keep_space
from hvgui.gui.style.translate import tr
from hvgui.gui.tables.table_model import TableKind, TableModel
from hvgui.gui.tables.table_view import TableView
from hvgui.gui.widgets.controls import filter_field, hbox

_FILTER_CHARS = 24


class NewestFirst(TableModel):
    """A table with the newest row at the top.

    Subclasses define the order of rows (`newest`), and report new ones (`add_on_top`, `note_new`).
    """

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
            self._set_waiting(0)
            self.rearrange()

    def reset(self) -> None:
        """Show entirely different rows."""
        if self._held is not None:
            self._held = list(self.newest())
        self._set_waiting(0)
        super().reset()

    def add_on_top(self, rows: Iterable[Any]) -> None:
        """Add new rows, given oldest first."""
        added = self._by_key(rows)
        self.known.update(added)
        new_rows = [row for row in reversed(added.values()) if not self.is_filtered or self.passes(row)]
        if not new_rows:
            return
        if self._held is not None:
            self._set_waiting(self.waiting + len(new_rows))
            return
        self.beginInsertRows(QModelIndex(), 0, len(new_rows) - 1)
        self._rows[:0] = new_rows
        self._positions = None
        self._set_row_count(len(self._rows))
        self.endInsertRows()

    def note_new(self, count: int) -> None:
        """Report the number of new rows that aren't shown yet."""
        if self.is_held and count:
            self._set_waiting(self.waiting + count)

    def _set_waiting(self, count: int) -> None:
        if count != self.waiting:
            self.waiting = count
            self.waiting_changed.emit()


class ListTools(QWidget):
    """Shows the number of new rows and the filter beside the title of a list."""

    def __init__(self, view: TableView, model: NewestFirst, hint: str, name: str) -> None:
        super().__init__()
        self.setObjectName(f"{name} tools")
        self._view = view
        self._model = model
        self._is_pointed_at = False
        self.news = QToolButton(self)
        self.news.setObjectName(f"new {name}")
        self.news.setProperty("role", "command")
        self.news.setToolTip(tr("Shows new items at the top of the list"))
        self.news.clicked.connect(self.show_newest)
        self.news.hide()
        keep_space(self.news)
        self.search = filter_field(f"{name} filter", hint, self)
        self.search.setFixedWidth(_FILTER_CHARS * self.search.fontMetrics().averageCharWidth() + 24)
        self.row = hbox(self.news, self.search, margins=(0, 3, 0, 3), spacing=8)
        self.setLayout(self.row)
        model.waiting_changed.connect(self._show_waiting)
        view.viewport().installEventFilter(self)
        view.verticalScrollBar().valueChanged.connect(self._update_hold)

    def show_newest(self) -> None:
        """Scroll to the top and show the new rows."""
        self._is_pointed_at = False
        self._view.scrollToTop()
        self._update_hold()

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        """Notice when the mouse enters or leaves the list."""
        if event.type() in (QEvent.Type.Enter, QEvent.Type.Leave):
            self._is_pointed_at = event.type() is QEvent.Type.Enter
            self._update_hold()
        return super().eventFilter(watched, event)

    def _update_hold(self, _value: int = 0) -> None:
        self._model.hold(self._is_pointed_at or self._view.verticalScrollBar().value() > 0)

    def _show_waiting(self) -> None:
        self.news.setText(tr("{count} new", count=f"{self._model.waiting:,}"))
        self.news.setVisible(self._model.waiting > 0)
