"""Which VMs move: by their clusters of today or one by one, with those that are off and templates apart."""

from __future__ import annotations

from collections.abc import Callable

from PySide6.QtCore import QSize, Qt
from PySide6.QtWidgets import QTreeWidgetItem, QWidget

from hvgui.cluster.units import format_bytes
from hvgui.exchange.tables.machine_list import ListedVm, MachineList
from hvgui.gui.kit.fields import tick
from hvgui.gui.kit.form_page import FormPage
from hvgui.gui.kit.form_rows import Together
from hvgui.gui.kit.listing import listing
from hvgui.gui.kit.soon import soon
from hvgui.gui.look.translate import tr

_CHECKED, _UNCHECKED = Qt.CheckState.Checked, Qt.CheckState.Unchecked
_PLACE = Qt.ItemDataRole.UserRole
_ROW = QSize(0, 20)
"""All rows are as tall as the first one. Without icons, their check boxes would touch."""


class VmSelectionPage(FormPage):
    """A tree of clusters with their VMs."""

    def __init__(self, listed: Callable[[], MachineList | None]) -> None:
        self._listed = listed
        self._shown: MachineList | None = None
        self.with_off = tick(
            "with off", tr("Include VMs that are &off"), False, tip=tr("They get the room to be started.")
        )
        self.with_templates = tick("with templates", tr("Include &templates"), False)
        titles = (tr("Name"), tr("Processors"), tr("Memory"), tr("Disks"), tr("Operating system"))
        self.tree = listing("listed vms", tr("VMs in the table"), titles, widths=(230, 100, 80, 80, 180))
        self.tree.setRootIsDecorated(True)
        super().__init__(
            tr("Virtual machines"),
            tr("Select the VMs to run on the new cluster."),
            "listed machines",
            (Together(self.with_off, self.with_templates),),
        )
        self.column.addWidget(self.tree, 1)
        self._told = soon("listed vms", self, self.recheck)
        self.tree.itemChanged.connect(lambda *_: self._told.start())
        for field in (self.with_off, self.with_templates):
            field.changed.connect(self._hide_others)

    def entered(self) -> None:
        """Update the list, because different columns produce different VMs."""
        listed = self._listed()
        if listed is not None and listed is not self._shown:
            self._shown = listed
            self._fill(listed)

    def _fill(self, listed: MachineList) -> None:
        self.tree.blockSignals(True)
        self.tree.clear()
        groups: dict[str, QTreeWidgetItem] = {}
        for name in listed.clusters:
            group = groups[name] = QTreeWidgetItem([name or tr("Not in a cluster")])
            group.setSizeHint(0, _ROW)
            group.setFlags(group.flags() | Qt.ItemFlag.ItemIsAutoTristate | Qt.ItemFlag.ItemIsUserCheckable)
        rows: dict[str, list[QTreeWidgetItem]] = {name: [] for name in groups}
        for place, vm in enumerate(listed.vms):
            row = QTreeWidgetItem(_texts(vm))
            row.setData(0, _PLACE, place)
            row.setCheckState(0, _CHECKED)
            rows[vm.cluster].append(row)
        for name, group in groups.items():
            group.addChildren(rows[name])
            group.setText(1, "")
            self.tree.addTopLevelItem(group)
            group.setExpanded(len(groups) == 1 or len(listed.vms) <= 40)
        self.tree.blockSignals(False)
        self._hide_others()

    def _hide_others(self) -> None:
        """Hide the VMs that can't be selected."""
        if self._shown is None:
            return
        for row in self._rows():
            vm = self._shown.vms[row.data(0, _PLACE)]
            is_apart = self.with_templates.value if vm.is_template else vm.is_on or self.with_off.value
            if row.isHidden() == is_apart:
                row.setHidden(not is_apart)

    def _rows(self) -> list[QTreeWidgetItem]:
        groups = (self.tree.topLevelItem(number) for number in range(self.tree.topLevelItemCount()))
        rows = (group.child(row) for group in groups if group is not None for row in range(group.childCount()))
        return [row for row in rows if row is not None]

    @property
    def left_out(self) -> frozenset[int]:
        """Return the positions of VMs that were cleared in the list."""
        return frozenset(row.data(0, _PLACE) for row in self._rows() if row.checkState(0) is _UNCHECKED)

    @property
    def clusters(self) -> tuple[str, ...] | None:
        """The existing clusters from which at least one VM moves, or None for all."""
        if self._shown is None:
            return None
        groups = zip(self._shown.clusters, range(self.tree.topLevelItemCount()), strict=False)
        wanted = [name for name, row in groups if self._is_wanted(self.tree.topLevelItem(row))]
        return None if len(wanted) == len(self._shown.clusters) else tuple(wanted)

    @staticmethod
    def _is_wanted(group: QTreeWidgetItem | None) -> bool:
        return group is not None and group.checkState(0) is not _UNCHECKED

    def why_not(self) -> str:
        if self._shown is None or any(row.checkState(0) is _CHECKED and not row.isHidden() for row in self._rows()):
            return ""
        return tr("Select at least one VM.")

    def first_field(self) -> QWidget:
        return self.tree


def _texts(vm: ListedVm) -> list[str]:
    state = tr("{name} (template)", name=vm.name) if vm.is_template else vm.name
    if not vm.is_on and not vm.is_template:
        state = tr("{name} (off)", name=vm.name)
    disks = format_bytes(vm.disk_bytes) if vm.disks else tr("None")
    return [state, f"{vm.vcpus:,}", format_bytes(vm.memory_bytes), disks, vm.system]
