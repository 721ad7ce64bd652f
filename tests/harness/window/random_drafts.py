"""Opens a job's dialog on a random object, and changes its inputs at random, as a user can."""

from random import Random

from PySide6.QtWidgets import QCheckBox

from hvgui.cluster.values.units import GIB
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.model.objects import Kind, Ref, disk_ref, node_ref, vm_ref
from hvgui.gui.space.volume_chooser import VolumeChooser
from hvgui.gui.widgets.forms.choices import ChoiceBox
from hvgui.gui.widgets.forms.fields import Field
from hvgui.gui.widgets.forms.quantity_field import QuantityField
from hvgui.gui.widgets.host_rating import TargetList
from tests.harness.window.user_actions import cluster_of, visible_widget

_FACTORS = (0.25, 0.5, 1.5, 2, 4, 8)
_MAX_EDITS = 3


def pick_object(cluster, what: str, random: Random) -> Ref:
    """Return a `node`, a `volume`, a `disk`, a `vm`, or one that is `stopped` or `with checkpoint`."""
    if what == "node":
        return node_ref(random.choice(sorted(cluster.nodes)))
    if what == "volume":
        return Ref(Kind.VOLUME, random.choice(sorted(cluster.volumes)))
    vms = sorted(cluster.vms.values(), key=lambda vm: vm.name)
    if what == "with checkpoint":
        vms = [vm for vm in vms if vm.snapshots] or vms
    if what == "stopped" or random.random() < 0.3:
        vms = [vm for vm in vms if not vm.is_running] or vms
    vm = random.choice(vms)
    if what == "disk" and vm.disks:
        return disk_ref(vm.id, random.choice(vm.disks).slot)
    return vm_ref(vm.id)


def open_random_draft(qtbot, app, command: str, what: str, random: Random) -> JobDialog | None:
    """Return the dialog of a command once its draft is checked. None: the command is disabled for the object."""
    refs = (pick_object(cluster_of(app), what, random),)
    if app.window.services.why_unavailable(command, refs):
        return None
    app.window.services.run_command(command, refs=refs)
    dialog = visible_widget(app, JobDialog)
    job = dialog.job

    def wait_for_checks() -> None:
        qtbot.waitUntil(lambda: not job.draft.is_checking and not getattr(job.draft, "is_reading", False))

    wait_for_checks()
    least_edits = random.randint(0, _MAX_EDITS)
    for count in range(2 * _MAX_EDITS):
        if count >= least_edits and job.draft.can_be_sent:
            break
        _change_an_input(dialog, random)
        wait_for_checks()
    return dialog


def _change_an_input(dialog: JobDialog, random: Random) -> None:
    # A simulated demand changes the lab, and not the draft.
    fields = (field for field in dialog.page.findChildren(Field) if field.isVisibleTo(dialog) and field.isEnabled())
    of_draft = (field for field in fields if not {"source", "demand"} & set(field.control.objectName().split()))
    options = [(field, values) for field in of_draft if (values := _other_values(field))]
    lists = (targets for targets in dialog.findChildren(TargetList) if targets.isVisibleTo(dialog))
    options += ((targets, range(targets.topLevelItemCount())) for targets in lists if targets.topLevelItemCount())
    if not options:
        return
    widget, values = random.choice(options)
    if isinstance(widget, TargetList):
        widget.setCurrentItem(widget.topLevelItem(random.choice(values)))
    else:
        widget.value = random.choice(values)


def _other_values(field: Field) -> list:
    control = field.control
    values = []
    if isinstance(control, QuantityField):
        values = [max(1, round((field.value or GIB) * factor / GIB)) * GIB for factor in _FACTORS]
    elif isinstance(control, QCheckBox):
        values = [not field.value]
    elif isinstance(control, ChoiceBox):
        values = [choice.value for choice in control.choices if not choice.reason]
    elif isinstance(control, VolumeChooser):
        values = [option.place for option in control.options]
    return [value for value in values if value != field.value]
