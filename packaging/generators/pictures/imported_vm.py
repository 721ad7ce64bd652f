"""The pictures of a VM in an imported cluster: where its values come from, and what a revert would discard."""

from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.model.objects import vm_ref
from pictures.scene import Scene

_REVERT_SIZE = (980, 760)
"""With room for the whole table What changes."""


class ImportedVmScene(Scene):
    """The first VM of the inherited cluster that has a checkpoint."""

    PICTURES = ("sources", "revert")

    def play(self) -> None:
        """Take the pictures."""
        panes, bridge = self.open_sample("inherited-cluster")
        vm = next(vm for vm in bridge.cluster.vms.values() if vm.snapshots)
        panes.show_tab(vm_ref(vm.id), "summary")
        for seconds in range(10, 120, 5):
            self._skip_to(seconds)

        dialog = self._open("vm.revert", JobDialog)
        self._wait(lambda: dialog.job.forecast.is_current)
        dialog.resize(*_REVERT_SIZE)
        self._settle(1500)
        self._take("revert", dialog)
        dialog.close()

        panes.show_tab(vm_ref(vm.id), "properties")
        self._settle(5000)
        self._take("sources", panes.page)
