"""The table of several VMs in Migrate."""

from hvgui.cli import main
from hvgui.gui.features.migration.migrate.dialog import MigrateDialog
from hvgui.gui.model.objects import vm_ref
from pictures.scene import Scene

_WIDTH = 1130
_TIGHT_LAB = "--larger --platform 2025 --nodes 4 --memory 46GB --vms 42 --volumes 4 --volume-size 880GB"
_VM_NAMES = ("APP0001", "APP0005", "FILE0001", "RDS0002", "SQL0001")


class SeveralVmsScene(Scene):
    """Five VMs of one node in a tight lab, of which one finds no room."""

    PICTURES = ("several-vms",)

    def play(self) -> None:
        """Take the picture."""
        lab = self._folder / "tight.hvlab"
        main(["new", str(lab), *_TIGHT_LAB.split()])
        _, bridge = self._open_lab(lab)
        refs = tuple(vm_ref(vm.id) for vm in bridge.cluster.vms.values() if vm.name in _VM_NAMES)
        window = self._app.window
        window.services.run_command("vm.live-migrate-ask", refs=refs)
        self._wait(lambda: any(dialog.isVisible() for dialog in window.findChildren(MigrateDialog)))
        dialog = next(dialog for dialog in window.findChildren(MigrateDialog) if dialog.isVisible())
        self._give_usual_size(dialog, _WIDTH)
        job = dialog.job
        self._wait(lambda: job.forecast.is_current and not job.forecast.is_coming)
        self._settle(600)
        self._take("several-vms", dialog)
        dialog.reject()
