"""The pictures of Try other conditions, for a live migration and for a new disk."""

from __future__ import annotations

from hvgui.cluster.records.network import GIGABIT
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.values.units import GIB
from hvgui.gui.features.migration.migrate.dialog import MigrateDialog
from hvgui.gui.features.migration.migrate.experiment.scales import LINK_SPEEDS
from hvgui.gui.features.storage.disks.add_disk.dialog import AddDiskDialog
from hvgui.gui.model.objects import vm_ref
from pictures.scene import Scene


class OtherConditionsScene(Scene):
    """The file server of Medium business, on a network so slow that its clients would notice a migration."""

    PICTURES = ("other-conditions", "other-storage")

    def play(self) -> None:
        """Take the pictures."""
        panes, bridge = self.open_sample("medium-business-6")
        file_server = next(vm for vm in bridge.cluster.vms.values() if vm.name == "FILE01")
        panes.reveal(vm_ref(file_server.id))
        dialog = self._open("vm.live-migrate-ask", MigrateDialog)
        self._give_usual_size(dialog, 984)
        self._wait(lambda: dialog.job.forecast.is_current)
        dialog.experiment.open()
        view = dialog.experiment.view
        assert view is not None  # noqa: S101  just opened
        view.set_value(LINK_SPEEDS, 5 * GIGABIT)
        self._wait(lambda: view.experiment.is_current and not view.experiment.is_busy)
        self._settle(1000)
        self._take("other-conditions", dialog)
        dialog.close()
        self._take_storage()

    def _take_storage(self) -> None:
        dialog = self._open("vm.add-disk", AddDiskDialog)
        self._give_usual_size(dialog, 984)
        dialog.form["disk kind"].value = DiskKind.FIXED
        dialog.form["disk size"].value = 200 * GIB
        self._wait(lambda: dialog.job.added.writing_bytes > 0 and not dialog.job.forecast.is_coming)
        assert dialog.experiment is not None  # noqa: S101  every Add disk has one
        dialog.experiment.open()
        view = dialog.experiment.view
        assert view is not None  # noqa: S101  just opened
        view.set_value(view.scale, 300e6)
        self._wait(lambda: view.experiment.is_current and not view.experiment.is_busy)
        self._settle(1000)
        self._take("other-storage", dialog)
        dialog.close()
