"""A table in a panel of a page, with the titles and the spacing of the lists of objects."""

from PySide6.QtCore import Qt
from PySide6.QtWidgets import QHeaderView, QWidget

from hvgui.gui.style.theme import set_role
from hvgui.gui.tables.cells import CellDelegate
from hvgui.gui.tables.list_cells import ListDelegate, ListHeader
from hvgui.gui.tables.table_model import TableModel
from hvgui.gui.tables.table_view import TableView

_ADDED_WIDTH = 2 * (ListDelegate.margin - CellDelegate.margin)
"""What the wider margins take. The widths in the columns and in the settings are those of a plain table."""


class _SpacedCells(CellDelegate):
    margin = ListDelegate.margin
    row_padding = ListDelegate.row_padding


class PanelList(TableView):
    """A list of events or results. Unlike an `ObjectList`, it has no gauges, and no card of its own."""

    def __init__(self, model: TableModel, parent: QWidget | None = None) -> None:
        super().__init__(model, parent)
        self.setProperty("role", "panel list")
        for bar in (self.verticalScrollBar(), self.horizontalScrollBar()):
            set_role(bar, "list")
        self.setAlternatingRowColors(False)
        if not model.kind.can_sort:
            self.header().setSortIndicator(-1, Qt.SortOrder.AscendingOrder)
        for number in range(len(model.columns)):
            if not self.isColumnHidden(number):
                self.setColumnWidth(number, self.columnWidth(number) + _ADDED_WIDTH)

    def _letters_to_keep(self, number: int) -> float:
        return max(0, self.columnWidth(number) - _ADDED_WIDTH) / self._char_width

    def _new_header(self) -> QHeaderView:
        return ListHeader(self._model, self)

    def _new_delegate(self) -> CellDelegate:
        return _SpacedCells(self._model, self)
