"""Tables of the cluster's objects that update while they are visible."""

from collections.abc import Callable, Iterable
from operator import attrgetter
from typing import Any

from PySide6.QtCore import QMimeData, QObject

from hvgui.gui.model.cluster_view import ClusterView, Refresh
from hvgui.gui.model.objects import Kind, Ref, are_all_vms, record_of, vm_ref
from hvgui.gui.style.translate import vm_count_text
from hvgui.gui.tables.table_model import TableKind, TableModel
from hvgui.gui.tables.tree_model import vms_as_mime

Scope = Callable[[ClusterView], Iterable[Ref]]
_VM = Kind.VM
_REFRESHES_PER_SORT = 4
"""If a table is sorted by changing measurements, it is sorted again after this number of samples (2.4 s)."""


class RecordTable(TableModel):
    """A table of the cluster's objects. Its rows are the Refs that a scope function returns."""

    def __init__(self, kind: TableKind, cluster_view: ClusterView, parent: QObject | None = None) -> None:
        super().__init__(kind, cluster_view, parent)
        self._cluster_view = cluster_view
        self._scope: Scope = lambda _: ()
        self._shown = False
        self._has_stale_rows = False
        """Whether the table has the rows of another object."""
        self._refreshes = 0
        live = [number for number, column in enumerate(self.columns) if column.live]
        self._live = (live[0], live[-1]) if live else None
        cluster_view.refreshed.connect(self.follow)

    @property
    def name(self) -> str:
        return f"table {self.kind.id}"

    def source(self) -> Iterable[Ref]:
        return self._scope(self._cluster_view)

    def record(self, row: Ref) -> Any:
        """Return a row's record. For a disk, this is its VM and the disk itself."""
        if row.kind is _VM:
            return self._cluster_view.cluster.vms.get(row.vm)
        if row.kind is Kind.DRIVE:
            return self._cluster_view.cluster.pool.drive(*row.drive)
        if row.kind is not Kind.DISK:
            return record_of(self._cluster_view.cluster, row)
        vm = self._cluster_view.cluster.vms.get(row.disk[0])
        slot = row.disk[1]
        if vm is None:
            return None
        return next(((vm, disk) for disk in vm.disks if disk.slot == slot), None)

    def records(self, rows: list[Ref]) -> Iterable[Any]:
        has_plain_records = type(self).record is RecordTable.record
        if has_plain_records and are_all_vms(rows):  # There are thousands of them.
            return map(self._cluster_view.cluster.vms.get, map(attrgetter("number"), rows))
        return super().records(rows)

    def show_scope(self, scope: Scope) -> None:
        """Show the objects that a function returns. A hidden table does this once it is shown."""
        self._scope = scope
        self._has_stale_rows = not self._shown
        if self._shown:
            self.reset()

    def set_shown(self, is_shown: bool) -> None:
        """Stop updating while hidden, and catch up when shown."""
        if is_shown and not self._shown:
            if self._has_stale_rows:
                self.reset()
            else:
                self.rearrange()
            self._has_stale_rows = False
        self._shown = is_shown

    def follow(self, refresh: Refresh) -> None:
        """Apply a refresh if the table is visible."""
        if not self._shown:
            return
        self._refreshes += refresh.metrics
        if self._may_rearrange(refresh):
            self.rearrange()
        if refresh.things or refresh.nodes:
            self.notify_all()
            return
        self.notify_rows(number for vm in refresh.vms if (number := self.row_of(vm_ref(vm))) is not None)
        if refresh.metrics and self._live is not None:
            self.notify_all(*self._live)

    def _may_rearrange(self, refresh: Refresh) -> bool:
        """Return whether rows may have been added, removed or moved."""
        changed = [vm_ref(vm) for vm in refresh.vms]
        if refresh.replaced or refresh.removed_vms:
            return True
        others_matter = (refresh.nodes or refresh.things) and not self._has_same_vms_by_name()
        positions = [position for position in map(self.row_of, changed) if position is not None]
        if others_matter or len(positions) < len(changed):
            return True
        if self._sorted_by is not None and self.columns[self._sorted_by].live:
            return refresh.metrics and self._refreshes % _REFRESHES_PER_SORT == 0
        # Only a sorted list of all VMs knows where each belongs.
        if self._sorted_by is None or len(self._rows) != len(self._cluster_view.cluster.vms):
            return bool(changed)
        return self.sort_keys(changed) != [self._sort_keys[position] for position in positions]

    def _has_same_vms_by_name(self) -> bool:
        """Return whether the rows are the same VMs as before, in an order that no other object affects."""
        is_by_name = self._sorted_by is not None and self.columns[self._sorted_by].id == "name"
        if not (is_by_name and self._rows and self._rows[0].kind is _VM):
            return False
        return list(self.source()) == self._unsorted_rows

    def dragged(self, rows: tuple[Ref, ...]) -> tuple[QMimeData, str] | None:
        """Return VMs as data for dragging to a node in the tree."""
        vms = tuple(ref.vm for ref in rows if ref.kind is Kind.VM)
        return (vms_as_mime(vms), vm_count_text(len(vms))) if vms else None
