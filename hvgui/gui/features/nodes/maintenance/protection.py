"""The list in which VMs and tags are selected that a maintenance must not interrupt."""

from collections.abc import Iterator

from PySide6.QtCore import Qt, Signal
from PySide6.QtWidgets import QTreeWidgetItem, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.names import name_key
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.model.scheduling.slices import Slices
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import vbox
from hvgui.gui.widgets.forms.lists import RowFilter, listing
from hvgui.lab.maintenance.choices import tags_of

Protection = tuple[tuple[str, ...], tuple[VmId, ...]]
"""The tags and the VMs that must not be interrupted."""

_LIST_PIXELS = 170


class ProtectionList(QWidget):
    """Lists all tags and VMs with check boxes."""

    chosen = Signal(object)
    """Emitted with a `Protection` after each change."""

    def __init__(self, cluster: Cluster, protection: Protection, parent: QWidget) -> None:
        super().__init__(parent)
        self._tags: dict[str, QTreeWidgetItem] = {}
        self._vms: dict[VmId, QTreeWidgetItem] = {}
        self.list = listing("protected list", tr("VMs and tags"), (tr("Name"), tr("Node")), self, widths=(160, 80))
        self.list.setMinimumSize(0, 0)
        self.list.setFixedHeight(_LIST_PIXELS)
        self.filter = RowFilter(self.list, tr("VMs and tags"))
        self.setLayout(vbox(self.filter, self.list, margins=0, spacing=4))
        self.list.itemChanged.connect(self._on_checked)
        self.setEnabled(False)  # A selection among half of the rows would drop the others.
        Slices("list vms", self).begin(self._fill(cluster, protection))

    def _fill(self, cluster: Cluster, protection: Protection) -> Iterator[None]:
        protected_tags = protection[0]
        protected_vms = frozenset(protection[1])
        for tag in dict.fromkeys((*protected_tags, *tags_of(cluster))):
            self._tags[tag] = self._add_row(tr("Tag: {tag}", tag=tag), "", is_checked=tag in protected_tags)
            yield
        rows = []
        for vm in tuple(cluster.vms.values()):
            rows.append((name_key(vm.name), vm.id, vm.name, node_name(cluster, vm.owner)))
            yield
        for _, vm_id, name, node in sorted(rows):
            self._vms[vm_id] = self._add_row(name, node, is_checked=vm_id in protected_vms)
            yield
        self.setEnabled(True)

    def _add_row(self, name: str, node: str, *, is_checked: bool) -> QTreeWidgetItem:
        item = QTreeWidgetItem([name, node])
        item.setCheckState(0, Qt.CheckState.Checked if is_checked else Qt.CheckState.Unchecked)
        self.list.addTopLevelItem(item)
        return item

    def _on_checked(self) -> None:
        tags = tuple(tag for tag, item in self._tags.items() if item.checkState(0) is Qt.CheckState.Checked)
        vms = tuple(vm for vm, item in self._vms.items() if item.checkState(0) is Qt.CheckState.Checked)
        self.chosen.emit((tags, vms))
