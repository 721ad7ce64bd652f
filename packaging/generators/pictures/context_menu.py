"""The first picture of the guide: the window with its tree, and the menu that a right click on a VM opens."""

from __future__ import annotations

from PySide6.QtCore import QPoint

from hvgui.cluster.results.rating import Rating
from hvgui.exchange.building.sample_editions import newest_edition
from hvgui.gui.details.failure_forecast import FailureForecast
from hvgui.gui.model.objects import vm_ref
from pictures.scene import Scene

_VM = "APP01"
_INTO_ROW = QPoint(90, 12)


class ContextMenuScene(Scene):
    """Selects a VM of the first sample, and opens its menu in the tree."""

    PICTURES = ("right-click",)

    def play(self) -> None:
        """Take the picture."""
        window = self._app.window
        panes, bridge = self.open_sample(newest_edition("todays-business"))
        self._skip_to(180)  # so that the graphs have some history
        panes.reveal(vm_ref(next(vm.id for vm in bridge.cluster.vms.values() if vm.name == _VM)))
        self._settle(1500)
        self._wait(
            lambda: any(forecast.latest.tone is not Rating.UNKNOWN for forecast in window.findChildren(FailureForecast))
        )
        tree = panes.inventory.tree
        place = tree.viewport().mapTo(window, tree.visualRect(tree.currentIndex()).topLeft() + _INTO_ROW)
        self._write("right-click", self._with_context_menu(panes, place))
