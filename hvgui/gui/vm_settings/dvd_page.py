"""DVD drive page: the image file of the disc in the drive."""

from __future__ import annotations

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.machines import VirtualMachine
from hvgui.gui.kit.fields import text
from hvgui.gui.kit.wrapped_label import Words
from hvgui.gui.look.translate import tr
from hvgui.gui.vm_settings.chosen_vms import ChosenVms
from hvgui.gui.vm_settings.page import SettingsPage
from hvgui.gui.vm_settings.setting import Setting
from hvgui.requests.dvd import LONGEST_PATH, SetDvdDrive, home_of

_PATH_WIDTH = 320


def dvd_line(cluster: Cluster, vm: VirtualMachine) -> str:
    """Describe the disc in the drive."""
    del cluster
    return vm.dvd.file_name if vm.dvd is not None else tr("Empty")


class DvdPage(SettingsPage):
    """An empty path ejects the disc."""

    def __init__(self, subject: ChosenVms) -> None:
        super().__init__(subject, tr("DVD drive"), "vm dvd drive")
        example = "C:\\ClusterStorage\\Volume1\\setup.iso"
        self.path = Setting(
            text("dvd image", tr("&Image file"), "", example=example, most=LONGEST_PATH, codes=("path",)),
            tr("DVD drive"),
            lambda vm: vm.dvd.path if vm.dvd is not None else "",
            note=tr("Clear this field to eject the disc."),
        )
        self.path.field.control.setMinimumWidth(_PATH_WIDTH)
        self.now(self.path)
        if subject.is_one:
            self.card(tr("Effect on migration"), Words(self._reach, name="dvd reach", role=""))

    def _reach(self) -> str:
        vm, path = self.subject.first, self.path.of(self.subject.first)
        if not path:
            return tr("The drive is empty. {vm} can run on any node.", vm=vm.name)
        home = (
            vm.dvd.node if vm.dvd is not None and not self.path.is_changed else home_of(self.subject.cluster, vm, path)
        )
        if home is None:
            return tr("All nodes can access the file. {vm} can run on any of them.", vm=vm.name)
        node = self.subject.cluster.nodes.get(home)
        words = "The file is on a local disk of {node}. {vm} can't live migrate or fail over to another node."
        return tr(words, node="?" if node is None else node.name, vm=vm.name)

    def asks(self, vm: VirtualMachine) -> Iterator[SetDvdDrive]:
        """Return the requests. VMs that already have this disc are skipped."""
        path = self.path.field.value
        if path != self.path.read(vm):
            yield SetDvdDrive(vm.id, path)
