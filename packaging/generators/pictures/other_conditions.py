"""The picture of Try other conditions, in the dialog of a live migration."""

from hvgui.cluster.records.network import GIGABIT
from hvgui.gui.features.migration.migrate.dialog import MigrateDialog
from hvgui.gui.features.migration.migrate.experiment.scales import LINK_SPEEDS
from hvgui.gui.model.objects import vm_ref
from pictures.scene import Scene


class OtherConditionsScene(Scene):
    """The file server of Medium business, on a network so slow that its clients would notice a migration."""

    PICTURES = ("other-conditions",)

    def play(self) -> None:
        """Take the picture."""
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
