"""The first picture of the guide: the window with its tree, the list of VMs, and the menu of one of them."""

from PySide6.QtCore import QPoint

from hvgui.cluster.values.units import nanoseconds
from hvgui.exchange.building.sample_editions import newest_edition
from hvgui.gui.model.objects import Kind, Ref, vm_ref
from hvgui.gui.tables.vm_columns import VM_TABLE
from pictures.scene import Scene

_VM = "APP03"
_INTO_ROW = QPoint(90, 14)
_HISTORY_SECONDS = 600


class ContextMenuScene(Scene):
    """Selects a VM of the first sample, and opens its menu in the list."""

    PICTURES = ("right-click",)

    def play(self) -> None:
        """Take the picture."""
        panes, bridge = self.open_sample(newest_edition("todays-business"))
        panes.reveal(Ref(Kind.SERVICES))
        bridge.session.set_speed(40.0)
        bridge.session.play()
        self._wait(lambda: bridge.time_ns >= self._opened_ns + nanoseconds(_HISTORY_SECONDS))
        bridge.session.set_speed(1.0)
        table = panes.details.tables[VM_TABLE.id]
        table.setFocus()
        table.choose([vm_ref(next(vm.id for vm in bridge.cluster.vms.values() if vm.name == _VM))])
        self._settle(1500)
        corner = table.visualRect(table.currentIndex()).topLeft()
        place = table.viewport().mapTo(self._app.window, corner + _INTO_ROW)
        self._write("right-click", self._with_context_menu(panes, place))
        bridge.session.pause()
