"""The picture of VMs that restart in turn."""

from hvgui.gui.model.objects import vm_ref
from pictures.scene import Scene

_SECOND_OF_RESTART = 600
"""The graphs show ten minutes."""
_SECOND_OF_BOOT = 640
_HEIGHT = 464


class RestartScene(Scene):
    """The second domain controller of Medium business waits while the first one boots."""

    PICTURES = ("restart",)

    def play(self) -> None:
        """Take the picture."""
        window = self._app.window
        panes, bridge = self.open_sample("medium-business-6")
        controllers = tuple(vm_ref(vm.id) for vm in bridge.cluster.vms.values() if vm.name in ("DC01", "DC02"))
        panes.inventory.line.setText("DC0")
        self._settle(500)
        panes.reveal(controllers[1])
        self._skip_to(_SECOND_OF_RESTART)
        window.services.run_command("vm.restart", refs=controllers)
        self._wait(lambda: len(bridge.cluster.tasks) == len(controllers))
        bridge.session.pause()
        self._skip_to(_SECOND_OF_BOOT)
        self._settle(2000)
        self._take("restart", window, _HEIGHT)
