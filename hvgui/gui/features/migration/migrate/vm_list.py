"""The list of several VMs in the Migrate dialog: name, target and progress."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import NamedTuple

from PySide6.QtCore import QSize, Signal
from PySide6.QtWidgets import QWidget

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import VmId
from hvgui.gui.model.scheduling import soon
from hvgui.gui.tables.table_model import Column, TableKind, TableModel
from hvgui.gui.tables.table_view import TableView

_SIGNS = {
    Rating.UNKNOWN: "hourglass",
    Rating.BAD: "circle-x",
    Rating.WARNING: "alert-triangle",
    Rating.GOOD: "circle-check",
}
_MAX_VM_SHARE = 0.32
_MAX_TARGET_SHARE = 0.4
_CELL_PADDING = 24

_Row = tuple[VmId, str]


class VmRowText(NamedTuple):
    """The texts in a VM's row, beside its name."""

    target: str = "–"
    status: str = ""
    rating: Rating | None = None
    """Puts an icon before the status."""
    per_mille: int | None = None
    """The progress of a running migration."""


RowTextOf = Callable[[VmId], VmRowText]
"""Called only for visible rows, so thousands of hidden ones cost nothing."""


def _sign(text_of: RowTextOf, row: _Row) -> tuple[str, str] | None:
    rating = text_of(row[0]).rating
    if rating is None:
        return None
    return _SIGNS[rating], rating.value


MIGRATION_TABLE = TableKind(
    id="migrations",
    rows="Virtual machines to migrate",
    columns=(
        Column("vm", "VM", lambda _, row: row[1], is_name=True),
        Column("target", "Target", lambda text_of, row: text_of(row[0]).target, is_name=True),
        Column(
            "status",
            "Status",
            lambda text_of, row: text_of(row[0]).status,
            icon=_sign,
            per_mille=lambda text_of, row: text_of(row[0]).per_mille,
        ),
    ),
    sorted_by=None,
    can_sort=False,
    key=lambda row: row[0],
    one_at_a_time=True,
    is_filled=True,
)

_FIRST_ROWS = 200


class VmList(TableView):
    """A list with one row per VM."""

    vm_chosen = Signal(object)
    """Emitted with a VmId."""

    def __init__(self, vms: tuple[_Row, ...], text_of: RowTextOf, parent: QWidget) -> None:
        super().__init__(TableModel(MIGRATION_TABLE, text_of, parent), parent)
        # Qt lays out all rows again whenever the list gets a new parent, so the rest follow when the dialog is open.
        self._model.show_rows(vms[:_FIRST_ROWS])
        self._vms = vms
        self._rest = soon("list all VMs", self, self._show_rest)
        if len(vms) > _FIRST_ROWS:
            self._rest.start()
        self.setMinimumHeight(110)
        self._proposed = vms[0][0]
        self.choose((self._proposed,))
        self.chosen.connect(self._emit_vm)

    def sizeHint(self) -> QSize:
        """Ask for little, so that the form below stays in view. The list gets all the room that is left."""
        return QSize(super().sizeHint().width(), self.minimumHeight())

    @property
    def vm(self) -> VmId:
        """The VM in the current row."""
        row: _Row = self._model.row_at(self.currentIndex()) or self._model.rows[0]
        return row[0]

    def propose(self, vm: VmId) -> None:
        """Select a VM, unless the user has selected another one than was last proposed."""
        if self.vm == self._proposed != vm and self._model.index_of(vm).isValid():
            self._proposed = vm
            self.choose((vm,))

    def fit_columns(self, node_names: Iterable[str], width: int) -> None:
        """Make room for the names of the VMs and of every possible target, in a list of this width."""
        metrics = self.fontMetrics()
        vm_names = (name for _, name in self._vms[:_FIRST_ROWS])
        for column, names, share in ((0, vm_names, _MAX_VM_SHARE), (1, node_names, _MAX_TARGET_SHARE)):
            longest = max(map(metrics.horizontalAdvance, (*names, MIGRATION_TABLE.columns[column].title)))
            self.setColumnWidth(column, min(longest + _CELL_PADDING, round(share * width)))

    def refresh(self) -> None:
        """Update the rows after their texts have changed."""
        self._model.notify_all(1)

    def _show_rest(self) -> None:
        self._model.put(self._vms[_FIRST_ROWS:])
        self._model.rearrange()

    def _emit_vm(self, rows: tuple[_Row, ...]) -> None:
        for vm, _ in rows:
            self.vm_chosen.emit(vm)
