"""The picture of what a job leaves behind."""

from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.results.afterward import RowTopic
from hvgui.cluster.values.units import GIB
from hvgui.gui.features.storage.disks.add_disk.dialog import AddDiskDialog
from hvgui.gui.model.objects import vm_ref
from pictures.scene import Scene


class AfterwardScene(Scene):
    """A large fixed disk shortens the time that its volume's space lasts."""

    PICTURES = ("afterward",)

    def play(self) -> None:
        """Take the picture."""
        panes, bridge = self.open_sample("medium-business-6")
        panes.reveal(vm_ref(next(vm.id for vm in bridge.cluster.vms.values() if vm.name == "APP02")))
        dialog = self._open("vm.add-disk", AddDiskDialog)
        self._give_usual_size(dialog, 984)
        dialog.form["disk kind"].value = DiskKind.FIXED
        dialog.form["disk size"].value = 2000 * GIB
        self._settle(500)
        self._wait(lambda: dialog.job.forecast.is_current and not dialog.job.forecast.is_coming)
        self._settle(500)
        dialog.banner.afterward.items[RowTopic.SPACE].click()
        self._settle(2000)
        self._take("afterward", dialog)
        dialog.close()
