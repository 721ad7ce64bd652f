"""Plan a cluster: from a table of VMs to a lab that holds them."""

from __future__ import annotations

from PySide6.QtCore import Signal
from PySide6.QtWidgets import QWidget

from hvgui.exchange.tables.machine_list import MachineList
from hvgui.exchange.tables.opening import OpenedTable
from hvgui.gui.kit.wizard_frame import Wizard
from hvgui.gui.look.translate import tr
from hvgui.gui.vm_tables.columns_page import ColumnsPage
from hvgui.gui.vm_tables.target_page import TargetPage
from hvgui.gui.vm_tables.vm_selection_page import VmSelectionPage


class TableWizard(Wizard):
    """Produces a plan, from which the window creates the lab."""

    planned = Signal(object, object)
    """Emitted with the MachineList and SizingPlan of the lab to create and open."""

    def __init__(self, opened: OpenedTable, parent: QWidget | None) -> None:
        super().__init__(tr("Plan a cluster for the VMs in {file}", file=opened.title), "table wizard", parent)
        self.columns = ColumnsPage(opened)
        self.machines = VmSelectionPage(self._listed)
        self.target = TargetPage(self._listed, self.machines)
        self.accepted.connect(self._tell)
        self.resize(1080, 640)
        self.begin((self.columns, self.machines, self.target))
        if not self.columns.needs_a_look:
            self.go_on()

    def _listed(self) -> MachineList | None:
        return self.columns.listed

    def _tell(self) -> None:
        self.columns.keep()
        listed = self._listed()
        if listed is not None:
            self.planned.emit(listed, self.target.plan)
