"""The picture of the window with a VM's page, whose graphs mark what has happened to it."""

from hvgui.cluster.results.rating import Rating
from hvgui.gui.details.failure_forecast import FailureForecast
from hvgui.gui.model.objects import vm_ref
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.vms.restart import RestartVm
from pictures.scene import Scene

_MIGRATION_SECOND = 90
_RESTART_SECOND = 330
_LAST_SECOND = 570
"""The graphs show ten minutes."""
_STEP_SECONDS = 5


class VmPageScene(Scene):
    """A VM of the test lab migrates, and later restarts."""

    PICTURES = ("window",)

    def play(self) -> None:
        """Take the picture."""
        window = self._app.window
        panes, bridge = self.open_sample("article-lab-4")
        vm = next(vm for vm in bridge.cluster.vms.values() if vm.name == "FS01")
        other_node = next(node for node in bridge.cluster.nodes if node != vm.owner)
        requests = {_MIGRATION_SECOND: LiveMigrate(vm.id, other_node), _RESTART_SECOND: RestartVm(vm.id)}
        panes.reveal(vm_ref(vm.id))
        for second in range(_STEP_SECONDS, _LAST_SECOND + 1, _STEP_SECONDS):
            self._skip_to(second)
            if second in requests:
                self._wait(bridge.ask(requests[second]).done)
        self._settle(1500)
        self._wait(
            lambda: any(forecast.latest.tone is not Rating.UNKNOWN for forecast in window.findChildren(FailureForecast))
        )
        self._settle(300)
        self._take("window", window)
