"""The table of several VMs in Migrate."""

from hvgui.gui.features.migration.migrate.dialog import MigrateDialog
from hvgui.gui.model.objects import vm_ref
from pictures.scene import Scene

_WIDTH = 1130
_VM_COUNT = 5


class SeveralVmsScene(Scene):
    """Five VMs of one node, of which the user has left one out."""

    PICTURES = ("several-vms",)

    def play(self) -> None:
        """Take the picture."""
        _, bridge = self.open_sample("todays-business")
        cluster = bridge.cluster
        vms = [cluster.vms[vm] for vm in cluster.vms_on(min(cluster.nodes))]
        running = sorted((vm for vm in vms if vm.is_running), key=lambda vm: vm.name)
        window = self._app.window
        window.services.run_command("vm.live-migrate-ask", refs=tuple(vm_ref(vm.id) for vm in running[:_VM_COUNT]))
        self._wait(lambda: any(dialog.isVisible() for dialog in window.findChildren(MigrateDialog)))
        dialog = next(dialog for dialog in window.findChildren(MigrateDialog) if dialog.isVisible())
        self._give_usual_size(dialog, _WIDTH)
        job = dialog.job
        dialog.page.form.steering.tick(job.vms[-1:], is_ticked=False)
        self._wait(lambda: job.forecast.is_current and not job.forecast.is_coming)
        self._settle(600)
        self._take("several-vms", dialog)
        dialog.reject()
