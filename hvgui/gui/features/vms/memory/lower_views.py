"""The button below the graph of a VM's memory, which shows its whole demand."""

from PySide6.QtCore import Qt, Signal
from PySide6.QtGui import QGuiApplication
from PySide6.QtWidgets import QWidget

from hvgui.cluster.records.vm_settings import CurveKind
from hvgui.cluster.rules.vms.peak_demand import PeakDemand
from hvgui.cluster.rules.vms.shortage_times import ALWAYS
from hvgui.gui.features.vms.memory.demand_chart import name_demand_view
from hvgui.gui.features.vms.memory.outlook import MemoryOutlook
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import enable_unless, hbox, push_button, spring


class LowerViews(QWidget):
    """Shows the demand while it decides the answer, unless the user has chosen otherwise since."""

    selected = Signal()

    def __init__(self, outlook: MemoryOutlook, wait_note: QWidget) -> None:
        super().__init__()
        self._outlook = outlook
        self._demand_decides = False
        self._user_wants_demand: bool | None = None
        self._is_folded = outlook.is_for_several
        """The rows of several VMs have the room, until the user asks for a view."""
        self.demand = push_button("", "view demand", self._select_demand)
        self.demand.setCheckable(True)
        self.setLayout(hbox(self.demand, spring(0), (wait_note, 1), margins=0, spacing=6))

    def refresh(self, peak: PeakDemand | None) -> None:
        """Name the view for the shown VM, whose demand has this peak, and select it or not."""
        outlook = self._outlook
        self.demand.setText(name_demand_view(peak, outlook.now_seconds))
        enable_unless(self.demand, "" if peak else tr("The guest's demand wasn't read."))
        if not self._is_user_busy():
            self._follow_answer()
        wants_demand = self._demand_decides if self._user_wants_demand is None else self._user_wants_demand
        self.demand.setChecked(wants_demand and peak is not None and not self._is_folded)

    def _is_user_busy(self) -> bool:
        """Return whether something is being dragged, or a size is only half typed."""
        outlook = self._outlook
        is_dragging = bool(outlook.trial) or QGuiApplication.mouseButtons() != Qt.MouseButton.NoButton
        return is_dragging or outlook.draft.is_checking or bool(outlook.draft.obstacle)

    def _follow_answer(self) -> None:
        decides = self._does_demand_decide()
        if decides and not self._demand_decides and not self._user_wants_demand:
            self._user_wants_demand = None
        self._demand_decides = decides

    def _does_demand_decide(self) -> bool:
        vm = self._outlook.shown_vm
        shortage = self._outlook.find_shortage(vm)
        if shortage is None:
            return False
        # The graph above already shows all of a running guest's steady demand.
        is_steady = shortage.times is ALWAYS and shortage.peak.curve.kind is CurveKind.CONSTANT
        return shortage.is_put_aside or not (is_steady and vm.is_running)

    def _select_demand(self) -> None:
        self._user_wants_demand = self.demand.isChecked()
        self._is_folded = False
        self.selected.emit()
