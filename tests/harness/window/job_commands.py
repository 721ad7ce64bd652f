"""The command of every kind of job in the labs of `harmed_labs.py`, and how its dialog is opened."""

from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import GIB
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.model.objects import Kind, Ref, disk_ref, drive_ref, node_ref, vm_ref
from tests.harness.answers.harmed_labs import DRAINED, SUBJECT
from tests.harness.window.job_forecasts import has_current_forecast
from tests.harness.window.user_actions import run_command, select_object, visible_widget

VM = vm_ref(SUBJECT)
FIRST_NODE = node_ref(NodeId(0))


def _raises_memory(dialog):
    dialog.form.startup.value += GIB


def _empties_first_node(dialog):
    dialog.form.emptied.value = (NodeId(0),)


def _exports_beside_the_lab(dialog):
    dialog.form.folder.value = dialog.bridge.session.path.parent


def jobs_of_san(cluster):
    """Return each command with what is selected for it, and with what makes its form ask for something."""
    other_vm = cluster.vms[SUBJECT + 1]
    return [
        ("vm.live-migrate-ask", VM, None),
        ("vm.add-disk", VM, None),
        ("file.import-vm", VM, None),
        ("vm.memory", VM, _raises_memory),
        ("vm.live-migrate-ask#compatibility", VM, None),
        ("vm.move-storage", VM, None),
        ("vm.snapshot", VM, None),
        ("vm.revert", VM, None),
        ("vm.merge-snapshots", VM, None),
        ("vm.export", VM, _exports_beside_the_lab),
        ("vm.expand-disk", disk_ref(other_vm.id, other_vm.disks[-1].slot), None),
        ("new-vm.create", FIRST_NODE, None),
        ("volume.extend", Ref(Kind.VOLUME, 0), None),
        ("node.drain", FIRST_NODE, None),
        ("node.shut-down", FIRST_NODE, None),
        ("node.fail-back", node_ref(DRAINED), None),
        ("failure.simulate", FIRST_NODE, None),
        ("cluster.balance", VM, _empties_first_node),
        ("cluster.maintenance", VM, None),
        ("cluster.add-node", VM, None),
        ("cluster.shut-down", VM, None),
    ]


def jobs_of_pool(cluster):
    """Return the jobs that need a pool, in the form of `jobs_of_san`."""
    return [("drive.replace", drive_ref(cluster.pool.drives[-1].key), None)]


def open_job_dialog(qtbot, app, command, subject, fill=None):
    """Return the dialog of a command, once its draft is refused or has its forecast."""
    select_object(app, subject)
    run_command(app, command)
    dialog = visible_widget(app, JobDialog)
    if fill is not None:
        fill(dialog)
    job = dialog.job
    qtbot.waitUntil(lambda: not job.draft.is_checking and (job.draft.obstacle or has_current_forecast(job)))
    dialog.redraw()
    return dialog
