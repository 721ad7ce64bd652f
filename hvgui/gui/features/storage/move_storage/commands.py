"""The command that moves the files of VMs."""

from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.values.ids import VmId
from hvgui.gui.commands.command import VM, VM_MENU, Command
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.lazy_dialogs import OpenMode, opens, the_vms
from hvgui.gui.features.storage.move_storage.objections import objections_to_moving
from hvgui.gui.jobs.kind import JobKind
from hvgui.gui.model.objects import Kind
lazy from hvgui.gui.features.storage.move_storage.dialog import dialog_of_job as build_move_storage_dialog
lazy from hvgui.gui.features.storage.move_storage.dialog import move_storage
lazy from hvgui.gui.features.storage.move_storage.job import MoveStorageJob

_DISK = frozenset({Kind.DISK})


def _vms_or_vm_of_disks(context: CommandContext) -> tuple[VmId, ...] | None:
    disks = context.chosen(_DISK)
    return (disks[0].disk[0],) if disks else the_vms(context)


COMMANDS = (
    Command(
        "vm.move-storage",
        "Move storage...",
        VM_MENU,
        VM | _DISK,
        Kind.STORAGE.icon,
        run=opens(lambda: move_storage, _vms_or_vm_of_disks, place=OpenMode.BESIDE),
        objections=objections_to_moving,
        needs=lambda release: release.storage_migrations_per_node > 0,
        explanation="Moves all or some files of the VM to another volume while it keeps running.",
        is_real_step=True,
    ),
)


JOB_KINDS = (
    JobKind(
        "MoveStorageJob",
        lambda: MoveStorageJob,
        lambda job, context: build_move_storage_dialog(job, context),
        tasks=(TaskKind.STORAGE_MIGRATION,),
    ),
)
