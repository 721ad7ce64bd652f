"""Several VMs as a list: where each goes, what is forecast for it, and how it fares."""

from __future__ import annotations

from collections.abc import Callable
from typing import NamedTuple

from PySide6.QtCore import Signal
from PySide6.QtWidgets import QWidget

from hvgui.cluster.ids import VmId
from hvgui.gui.tables.column import Column, TableKind
from hvgui.gui.tables.table import TableModel
from hvgui.gui.tables.table_view import TableView

_SIGNS = {"bad": "circle-x", "warning": "alert-triangle", "good": "circle-check"}


class RowWords(NamedTuple):
    """The texts in a VM's row, beside its name."""

    route: str = "–"
    stands: str = ""
    tone: str = ""
    """Puts an icon before the last text."""


WordsOf = Callable[[VmId], RowWords]
"""Called only for visible rows, so thousands of hidden ones cost nothing."""
_Row = tuple[VmId, str]


def _sign(words_of: WordsOf, row: _Row) -> tuple[str, str]:
    tone = words_of(row[0]).tone
    return (_SIGNS[tone], tone) if tone else ("circle", "muted")


MIGRATION_TABLE = TableKind(
    id="migrations",
    rows="Virtual machines to migrate",
    columns=(
        Column("vm", "VM", lambda _, row: row[1], 11, icon=lambda *_: ("device-desktop", "text")),
        Column("route", "From, to", lambda words_of, row: words_of(row[0]).route, 14),
        Column("stands", "Status", lambda words_of, row: words_of(row[0]).stands, icon=_sign),
    ),
    sorted_by=None,
    can_sort=False,
    key=lambda row: row[0],
    one_at_a_time=True,
    is_filled=True,
)


class VmList(TableView):
    """A list with one row per VM."""

    vm_chosen = Signal(object)
    """Emitted with a VmId."""

    def __init__(self, vms: tuple[_Row, ...], words_of: WordsOf, parent: QWidget) -> None:
        super().__init__(TableModel(MIGRATION_TABLE, words_of, parent), parent)
        self._model.show_rows(vms)
        self.setMinimumHeight(110)
        self.choose((vms[0][0],))
        self.chosen.connect(self._tell_vm)

    @property
    def vm(self) -> VmId:
        """The VM in the current row."""
        row: _Row = self._model.row_at(self.currentIndex()) or self._model.rows[0]
        return row[0]

    def refresh(self) -> None:
        """Update the rows after their texts have changed."""
        self._model.tell_all(1)

    def _tell_vm(self, rows: tuple[_Row, ...]) -> None:
        for vm, _ in rows:
            self.vm_chosen.emit(vm)
