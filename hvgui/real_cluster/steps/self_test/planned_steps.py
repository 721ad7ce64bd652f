"""The steps that the test tries, in their order. Each kind of step that a host without a cluster has is here."""

import enum
import uuid
from collections.abc import Callable
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.records.snapshots import children, shown, shown_base
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.vm_settings import CheckpointType, StartAction, start_order_of
from hvgui.cluster.records.vms import VirtualMachine, identity_of
from hvgui.cluster.values.units import MIB
from hvgui.exchange.recording.step_records import RealStepKind as Kind
from hvgui.lab.messages.errors import LabError
from hvgui.real_cluster.steps.self_test.own_vms import TEST_NOTES, OwnVms
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.checks.vms.incoming_vm import ExportFacts
from hvgui.requests.core.request import Request
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.network.adapters import AddAdapter, RemoveAdapter, SetAdapter
from hvgui.requests.storage.disks import AddDisks, RemoveDisk
from hvgui.requests.storage.expand_disk import ExpandDisk
from hvgui.requests.vms.create_and_delete import DeleteVm, NewVm
from hvgui.requests.vms.import_and_clone import CloneVm, ImportVm
from hvgui.requests.vms.lifecycle import PauseVm, ResetVm, ResumeVm, SaveVm, StartVm, TurnOffVm
from hvgui.requests.vms.memory_and_processors import SetMemory, processors_of
from hvgui.requests.vms.settings import (
    RenameVm,
    SetAutomaticActions,
    SetCheckpointType,
    SetDvdDrive,
    SetNotes,
    SetStartOrder,
)
from hvgui.requests.vms.snapshots import ApplySnapshot, DeleteSnapshot, RevertVm, TakeSnapshot


class Trace(enum.Enum):
    """What shows a step that may leave all settings as they were. The values are keys in the report."""

    RESTART = "has_restarted"
    NEW_FILES = "has_new_disk_files"
    NEW_ID = "is_another_vm"
    GONE = "is_deleted"
    """The step works on the VM that the test has imported, and not on its first one."""


class SelfTestStep(NamedTuple):
    """One row of the test."""

    title: str
    kind: Kind | None
    """None: hvgui only reads."""
    plan: str
    """What will be done. For a step without a request, why it can't be tried."""
    request: Callable[[VirtualMachine, OwnVms], Request] | None = None
    needs_running: bool = False
    """Whether the test first starts its VM, if an earlier step has left it in another state."""
    trace: Trace | None = None
    needs_checkpoint: bool = False
    """Whether the test first takes a checkpoint, if the start of its VM hasn't taken one."""
    needs_automatic: bool = False
    """Whether the row only applies to a release of Windows that has automatic checkpoints."""

    @property
    def is_left_out(self) -> bool:
        """Return whether no test can try it."""
        return self.kind is not None and self.request is None


def import_of(exported: VirtualMachine, name: str, parent_folder: str) -> ImportVm:
    """Return the import of an exported VM as a copy with a folder of its own."""
    disks = tuple(replace(disk, path=f"{parent_folder}\\{name}\\{disk.name}") for disk in exported.disks)
    adapters = tuple(replace(adapter, mac="") for adapter in exported.adapters)
    # A copy that keeps its guest's identity isn't generalized, which would take a person.
    guest = replace(exported.guest, identity=identity_of(exported))
    copy = replace(exported, name=name, guid=str(uuid.uuid4()), disks=disks, adapters=adapters, guest=guest)
    return ImportVm(copy, export=ExportFacts(guid=exported.guid, name=exported.name), to_folder=parent_folder)


def _copy(vm: VirtualMachine, own: OwnVms) -> CloneVm:
    return CloneVm(vm.id, own.copy_name, str(uuid.uuid4()), to=vm.owner, folder=own.folder)


def _copy_running(vm: VirtualMachine, own: OwnVms) -> Request:
    return replace(_copy(vm, own), name=own.live_copy_name)


def _new_vm(vm: VirtualMachine, own: OwnVms) -> Request:
    sizes = NewVm(own.new_name, str(uuid.uuid4()), vm.owner, memory_bytes=256 * MIB, size_bytes=64 * MIB)
    return replace(sizes, generation=2, vcpus=2, vlan=7, iso=own.disc, folder=own.folder)


def _set_memory(vm: VirtualMachine, _own: OwnVms) -> Request:
    sizes = {"startup_bytes": 384 * MIB, "minimum_bytes": 128 * MIB, "maximum_bytes": 512 * MIB}
    return SetMemory(vm.id, replace(vm.memory.settings, dynamic=True, **sizes))


def _delay_start(vm: VirtualMachine, _own: OwnVms) -> Request:
    # The action stays Nothing, so that the VM doesn't start with the host even if that restarts just now.
    return SetAutomaticActions(vm.id, StartAction.NOTHING, 30, vm.automatic.stop)


def _expand_disk(vm: VirtualMachine, _own: OwnVms) -> Request:
    if not vm.disks:
        raise LabError("hvgui hasn't read the VM's disk.")
    return ExpandDisk(vm.id, vm.disks[0].slot, 96 * MIB)


def _add_disk(vm: VirtualMachine, own: OwnVms) -> Request:
    disk = NewDisk(DiskKind.DYNAMIC, "data", 128 * MIB, local_node=vm.owner, folder=f"{own.folder}\\{own.name}")
    return AddDisks(vm.id, (disk,))


def _remove_adapter(vm: VirtualMachine, _own: OwnVms) -> Request:
    if len(vm.adapters) < 2:
        raise LabError("The step before it hasn't added an adapter.")
    return RemoveAdapter(vm.id, len(vm.adapters) - 1)


def _remove_disk(vm: VirtualMachine, _own: OwnVms) -> Request:
    if len(vm.disks) < 2:
        raise LabError("An earlier step hasn't added a disk.")
    return RemoveDisk(vm.id, vm.disks[-1].slot)


def _move(vm: VirtualMachine, own: OwnVms) -> Request:
    return MoveStorage(vm.id, to=vm.owner, folder=own.moved_folder)


def _own_checkpoint(vm: VirtualMachine) -> int:
    for checkpoint in shown(vm.snapshots):
        if not checkpoint.is_automatic:
            return checkpoint.id
    raise LabError("The test couldn't take the checkpoint that this needs.")


def _reverse_boot_order(vm: VirtualMachine, _own: OwnVms) -> Request:
    return SetStartOrder(vm.id, start_order_of(vm.generation, vm.start_order)[::-1])


def _require_automatic_base(vm: VirtualMachine) -> None:
    base = shown_base(vm.snapshots, vm.current_snapshot)
    if base is None or not base.is_automatic:
        raise LabError("The test's VM isn't based on an automatic checkpoint.")


def _revert_to_automatic(vm: VirtualMachine, _own: OwnVms) -> Request:
    _require_automatic_base(vm)
    return RevertVm(vm.id)


def _take_one_first(vm: VirtualMachine, _own: OwnVms) -> Request:
    if vm.automatic_checkpoints:
        _require_automatic_base(vm)
    return ApplySnapshot(vm.id, vm.base_snapshot, takes_first=True)


def _delete_fork(vm: VirtualMachine, _own: OwnVms) -> Request:
    # Its other child is the VM's present state.
    if not vm.base_snapshot or not children(vm.snapshots, vm.base_snapshot):
        raise LabError("The step before it hasn't left a checkpoint with two children.")
    return DeleteSnapshot(vm.id, vm.base_snapshot)


_NO_GUEST = "The test's VM has no operating system"

COURSE = (
    SelfTestStep("Read the VM", None, "Reads its settings"),
    # The export was made with the VM, so this comes before any change.
    SelfTestStep(
        "Import an export",
        Kind.IMPORT,
        "Imports its export as another VM",
        lambda vm, own: import_of(vm, own.import_name, own.folder),
        trace=Trace.NEW_ID,
    ),
    SelfTestStep("Delete", Kind.DELETE_VM, "Deletes that other VM", lambda vm, _: DeleteVm(vm.id), trace=Trace.GONE),
    SelfTestStep("Change memory", Kind.MEMORY, "Turns Dynamic Memory on", _set_memory),
    SelfTestStep(
        "Change processors", Kind.PROCESSORS, "Gives it two", lambda vm, _: replace(processors_of(vm), vcpus=2)
    ),
    SelfTestStep("Change start action", Kind.START_ACTION, "Sets a delay, and keeps Nothing", _delay_start),
    SelfTestStep("Rename", Kind.RENAME, "Gives it another name", lambda vm, own: RenameVm(vm.id, own.second_name)),
    SelfTestStep(
        "Change adapter", Kind.ADAPTER, "Sets a VLAN, without a switch", lambda vm, _: SetAdapter(vm.id, vlan=7)
    ),
    SelfTestStep("Expand disk", Kind.EXPAND_DISK, "Expands its disk to 96 MB", _expand_disk),
    SelfTestStep("Insert", Kind.INSERT_ISO, "Inserts an empty ISO file", lambda vm, own: SetDvdDrive(vm.id, own.disc)),
    SelfTestStep("Eject", Kind.EJECT_ISO, "Ejects the ISO file", lambda vm, _: SetDvdDrive(vm.id)),
    SelfTestStep("Import with new ID", Kind.COPY, "Copies it", _copy, trace=Trace.NEW_ID),
    SelfTestStep("New VM", Kind.NEW_VM, "Creates another VM, with the ISO file", _new_vm, trace=Trace.NEW_ID),
    SelfTestStep("Add adapter", Kind.ADD_ADAPTER, "Adds one, without a switch", lambda vm, _: AddAdapter(vm.id)),
    SelfTestStep("Remove adapter", Kind.REMOVE_ADAPTER, "Removes that adapter", _remove_adapter),
    SelfTestStep("Change notes", Kind.NOTES, "Writes two lines", lambda vm, _: SetNotes(vm.id, TEST_NOTES)),
    SelfTestStep("Change boot order", Kind.BOOT_ORDER, "Reverses it", _reverse_boot_order),
    SelfTestStep("Start", Kind.START, "Starts it", lambda vm, _: StartVm(vm.id)),
    SelfTestStep("Add disk", Kind.ADD_DISK, "Adds a disk of 128 MB while it runs", _add_disk, needs_running=True),
    SelfTestStep("Pause", Kind.PAUSE, "Pauses it", lambda vm, _: PauseVm(vm.id), needs_running=True),
    SelfTestStep("Resume", Kind.RESUME_VM, "Resumes it", lambda vm, _: ResumeVm(vm.id)),
    SelfTestStep(
        "Reset", Kind.RESET, "Resets it", lambda vm, _: ResetVm(vm.id), needs_running=True, trace=Trace.RESTART
    ),
    SelfTestStep("Save", Kind.SAVE, "Saves it", lambda vm, _: SaveVm(vm.id), needs_running=True),
    SelfTestStep("Turn off", Kind.TURN_OFF, "Turns it off", lambda vm, _: TurnOffVm(vm.id), needs_running=True),
    # While it runs, it has an automatic checkpoint.
    SelfTestStep("Remove disk", Kind.REMOVE_DISK, "Removes the disk that was added", _remove_disk),
    SelfTestStep(
        "Checkpoint", Kind.CHECKPOINT, "Takes one while it runs", lambda vm, _: TakeSnapshot(vm.id), needs_running=True
    ),
    SelfTestStep(
        "Revert", Kind.REVERT, "Reverts it while it runs", lambda vm, _: RevertVm(vm.id), trace=Trace.NEW_FILES
    ),
    SelfTestStep(
        "Apply checkpoint",
        Kind.APPLY_CHECKPOINT,
        "Applies the checkpoint",
        lambda vm, _: ApplySnapshot(vm.id, _own_checkpoint(vm)),
        needs_running=True,
        trace=Trace.NEW_FILES,
    ),
    SelfTestStep(
        "Delete checkpoint",
        Kind.DELETE_CHECKPOINT,
        "Deletes the checkpoint",
        lambda vm, _: DeleteSnapshot(vm.id, _own_checkpoint(vm)),
        needs_running=True,
    ),
    SelfTestStep(
        "Copy while running",
        Kind.COPY,
        "Copies it while it runs",
        _copy_running,
        needs_running=True,
        trace=Trace.NEW_ID,
    ),
    SelfTestStep(
        "Revert to automatic",
        Kind.REVERT,
        "Reverts it to its automatic checkpoint",
        _revert_to_automatic,
        needs_running=True,
        trace=Trace.NEW_FILES,
        needs_automatic=True,
    ),
    SelfTestStep(
        "Take and apply",
        Kind.APPLY_CHECKPOINT,
        "Takes one before it applies another",
        _take_one_first,
        needs_running=True,
        trace=Trace.NEW_FILES,
        needs_checkpoint=True,
    ),
    SelfTestStep("Delete a fork", Kind.DELETE_CHECKPOINT, "Deletes one with two children", _delete_fork),
    # After the checkpoints, which need the type Standard without a guest.
    SelfTestStep(
        "Change checkpoint type",
        Kind.CHECKPOINT_TYPE,
        "Sets it to Production",
        lambda vm, _: SetCheckpointType(vm.id, CheckpointType.PRODUCTION),
    ),
    # Last, because a failed move may leave files in two folders.
    SelfTestStep("Move storage", Kind.MOVE_STORAGE, "Moves its files while it runs", _move, needs_running=True),
    SelfTestStep("Cancel a move", Kind.CANCEL_STORAGE_MOVE, "The test's VM is too small to move for long enough"),
    SelfTestStep("Shut down", Kind.SHUT_DOWN, _NO_GUEST),
    SelfTestStep("Force shutdown", Kind.FORCE_SHUT_DOWN, _NO_GUEST),
)
