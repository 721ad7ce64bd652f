"""A request for each row of the general step, with what it needs first, and how to see its result in a simulation."""

from collections.abc import Callable
from typing import Any, NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.vm_settings import CheckpointType, StartAction, start_order_of
from hvgui.cluster.records.vms import Priority, VirtualMachine, VmState
from hvgui.cluster.values.units import GIB
from hvgui.exchange.recording.step_records import RealStepKind as Kind
from hvgui.real_cluster.practice.practice import SimulatedCluster
from hvgui.requests.core.request import Request
from hvgui.requests.failover.failover_policy import SetFailoverPolicy
from hvgui.requests.failover.high_availability import MakeHighlyAvailable
from hvgui.requests.network.adapters import AddAdapter, RemoveAdapter, SetAdapter
from hvgui.requests.storage.disks import AddDisks, NewDisk, RemoveDisk
from hvgui.requests.storage.expand_disk import ExpandDisk
from hvgui.requests.vms.import_and_clone import CloneVm
from hvgui.requests.vms.lifecycle import PauseVm, ResetVm, ResumeVm, SaveVm, ShutDownVm, StartVm, TurnOffVm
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

ISO = "\\\\files\\iso\\O'Neil $(1) [2].iso"
NEW_NAME = "New 'one' $x"
NOTES = "Ask O'Neil # $(1)\n\n  Remove-VM `first`"
RequestOn = Callable[[VirtualMachine], Request]


class RowCase(NamedTuple):
    """`has_result` gets the simulation's VM as it is now, and as it was before the step."""

    request: RequestOn
    cmdlet: str
    """The one that does its main work. Empty: it assigns a property."""
    has_result: Callable[[VirtualMachine, VirtualMachine], bool]
    first: tuple[RequestOn, ...] = ()
    has_result_beside: Callable[[Cluster], bool] = lambda _: True
    """For a step whose result is another VM."""


def _is(state: VmState) -> Callable[[VirtualMachine, VirtualMachine], bool]:
    return lambda vm, _: vm.state is state


def _new_disk(vm: VirtualMachine) -> Request:
    disk = vm.disks[0]
    return AddDisks(vm.id, (NewDisk(DiskKind.DYNAMIC, "more", GIB, disk.volume, local_node=disk.local_node),))


def _lower_priority(vm: VirtualMachine) -> Request:
    return SetFailoverPolicy(vm.id, vm.failover, vm.anti_affinity, vm.start_delay_seconds, Priority.LOW)


def _off(vm: VirtualMachine) -> Request:
    return TurnOffVm(vm.id)


def _has_finished_copy(cluster: Cluster) -> bool:
    copies = [vm for vm in cluster.vms.values() if vm.name == NEW_NAME]
    return [(copy.state, copy.task, copy.automatic.start) for copy in copies] == [_FINISHED_COPY]


_FINISHED_COPY = (VmState.OFF, None, StartAction.NOTHING)
_TWINS = (lambda vm: TakeSnapshot(vm.id, "Twin"),) * 2
"""Only their IDs tell these checkpoints apart."""
CASES = {
    Kind.START: RowCase(lambda vm: StartVm(vm.id), "Start-VM", _is(VmState.RUNNING), (_off,)),
    Kind.SHUT_DOWN: RowCase(lambda vm: ShutDownVm(vm.id), "Stop-VM", _is(VmState.OFF)),
    Kind.SAVE: RowCase(lambda vm: SaveVm(vm.id), "Save-VM", _is(VmState.SAVED)),
    Kind.PAUSE: RowCase(lambda vm: PauseVm(vm.id), "Suspend-VM", _is(VmState.PAUSED)),
    Kind.RESUME_VM: RowCase(
        lambda vm: ResumeVm(vm.id), "Resume-VM", _is(VmState.RUNNING), (lambda vm: PauseVm(vm.id),)
    ),
    Kind.MEMORY: RowCase(
        lambda vm: SetMemory(vm.id, replace(vm.memory.settings, weight=7_000)),
        "Set-VMMemory",
        lambda vm, _: vm.memory.settings.weight == 7_000,
    ),
    Kind.PROCESSORS: RowCase(
        lambda vm: replace(processors_of(vm), vcpus=3), "Set-VMProcessor", lambda vm, _: vm.vcpus == 3, (_off,)
    ),
    Kind.ADD_DISK: RowCase(_new_disk, "Add-VMHardDiskDrive", lambda vm, old: len(vm.disks) == len(old.disks) + 1),
    Kind.EXPAND_DISK: RowCase(
        lambda vm: ExpandDisk(vm.id, vm.disks[0].slot, vm.disks[0].size_bytes + GIB),
        "Resize-VHD",
        lambda vm, old: vm.disks[0].size_bytes == old.disks[0].size_bytes + GIB,
        (_off,),
    ),
    Kind.INSERT_ISO: RowCase(lambda vm: SetDvdDrive(vm.id, ISO), "Set-VMDvdDrive", lambda vm, _: vm.dvd is not None),
    Kind.EJECT_ISO: RowCase(
        lambda vm: SetDvdDrive(vm.id), "Set-VMDvdDrive", lambda vm, _: not vm.dvd, (lambda vm: SetDvdDrive(vm.id, ISO),)
    ),
    Kind.ADAPTER: RowCase(
        lambda vm: SetAdapter(vm.id, vlan=30), "Set-VMNetworkAdapterVlan", lambda vm, _: vm.adapters[0].vlan == 30
    ),
    Kind.ADD_ADAPTER: RowCase(
        lambda vm: AddAdapter(vm.id, vlan=30),
        "Add-VMNetworkAdapter",
        lambda vm, old: [adapter.vlan for adapter in vm.adapters[len(old.adapters) :]] == [30],
        (_off,),
    ),
    Kind.CONFIGURE_ROLE: RowCase(
        lambda vm: MakeHighlyAvailable(vm.id), "Add-ClusterVirtualMachineRole", lambda vm, _: vm.highly_available
    ),
    Kind.START_ACTION: RowCase(
        lambda vm: SetAutomaticActions(vm.id, StartAction.ALWAYS, 30, vm.automatic.stop),
        "Set-VM",
        lambda vm, _: vm.automatic.start is StartAction.ALWAYS,
    ),
    Kind.BOOT_ORDER: RowCase(
        lambda vm: SetStartOrder(vm.id, start_order_of(vm.generation, ())[::-1]),
        "Set-VMBios",
        lambda vm, _: vm.start_order == start_order_of(vm.generation, ())[::-1],
        (_off,),
    ),
    Kind.CHECKPOINT_TYPE: RowCase(
        lambda vm: SetCheckpointType(vm.id, CheckpointType.STANDARD),
        "Set-VM",
        lambda vm, _: vm.checkpoints is CheckpointType.STANDARD,
    ),
    Kind.RENAME: RowCase(lambda vm: RenameVm(vm.id, NEW_NAME), "Rename-VM", lambda vm, _: vm.name == NEW_NAME),
    Kind.NOTES: RowCase(
        lambda vm: SetNotes(vm.id, NOTES),
        "Set-VM",
        lambda vm, _: vm.notes == NOTES,
        (lambda vm: SetNotes(vm.id, " Old\tnotes\r\nof $two lines\n"),),
    ),
    Kind.PRIORITY: RowCase(_lower_priority, "", lambda vm, _: vm.priority is Priority.LOW),
    Kind.REMOVE_ADAPTER: RowCase(
        lambda vm: RemoveAdapter(vm.id),
        "Remove-VMNetworkAdapter",
        lambda vm, old: vm.adapters == old.adapters[1:],
        (_off, lambda vm: AddAdapter(vm.id, vlan=30)),
    ),
    Kind.REMOVE_DISK: RowCase(
        lambda vm: RemoveDisk(vm.id, vm.disks[-1].slot),
        "Remove-VMHardDiskDrive",
        lambda vm, old: vm.disks == old.disks[:-1],
        (_new_disk,),
    ),
    Kind.CHECKPOINT: RowCase(lambda vm: TakeSnapshot(vm.id, "New"), "Checkpoint-VM", lambda vm, _: bool(vm.snapshots)),
    Kind.DELETE_CHECKPOINT: RowCase(
        lambda vm: DeleteSnapshot(vm.id, vm.snapshots[1].id),
        "Remove-VMSnapshot",
        lambda vm, old: [checkpoint.id for checkpoint in vm.snapshots] == [old.snapshots[0].id],
        _TWINS,
    ),
    Kind.REVERT: RowCase(
        lambda vm: RevertVm(vm.id), "Restore-VMSnapshot", lambda vm, old: vm.last_snapshot > old.last_snapshot, _TWINS
    ),
    Kind.APPLY_CHECKPOINT: RowCase(
        lambda vm: ApplySnapshot(vm.id, vm.snapshots[0].id),
        "Restore-VMSnapshot",
        lambda vm, old: vm.current_snapshot == old.snapshots[0].id,
        _TWINS,
    ),
    Kind.TURN_OFF: RowCase(_off, "Stop-VM", _is(VmState.OFF)),
    Kind.RESET: RowCase(lambda vm: ResetVm(vm.id), "Restart-VM", _is(VmState.RUNNING)),
    Kind.FORCE_SHUT_DOWN: RowCase(lambda vm: ShutDownVm(vm.id, force=True), "Stop-VM", _is(VmState.OFF)),
    Kind.COPY: RowCase(
        lambda vm: CloneVm(vm.id, NEW_NAME, "11111111-2222-3333-4444-555555555555"),
        "Import-VM",
        _is(VmState.RUNNING),
        has_result_beside=_has_finished_copy,
    ),
}
"""The copy isn't a row, but goes through the same faults."""
_TREE = (
    lambda vm: TakeSnapshot(vm.id, "Root"),
    *_TWINS,
    lambda vm: ApplySnapshot(vm.id, vm.snapshots[0].id),
    lambda vm: TakeSnapshot(vm.id, "Other branch"),
)


def _has_checkpoints(*names: str) -> Callable[[VirtualMachine, VirtualMachine], bool]:
    return lambda vm, _: tuple(checkpoint.name for checkpoint in vm.snapshots) == names


def _variant(kind: Kind, **changes: Any) -> tuple[Kind, RowCase]:
    return kind, CASES[kind]._replace(**changes)


VARIANTS = {
    "delete a branch": _variant(
        Kind.DELETE_CHECKPOINT,
        request=lambda vm: DeleteSnapshot(vm.id, vm.snapshots[1].id, subtree=True),
        has_result=_has_checkpoints("Root", "Other branch"),
        first=_TREE,
    ),
    "delete the whole tree": _variant(
        Kind.DELETE_CHECKPOINT,
        request=lambda vm: DeleteSnapshot(vm.id, vm.snapshots[0].id, subtree=True),
        has_result=_has_checkpoints(),
        first=_TREE,
    ),
    "delete a fork": _variant(
        Kind.DELETE_CHECKPOINT,
        request=lambda vm: DeleteSnapshot(vm.id, vm.snapshots[0].id),
        has_result=lambda vm, _: vm.snapshots[0].is_deleted,
        first=_TREE,
    ),
    "take one and apply": _variant(
        Kind.APPLY_CHECKPOINT, request=lambda vm: ApplySnapshot(vm.id, vm.snapshots[0].id, takes_first=True)
    ),
    "turn off while paused": _variant(Kind.TURN_OFF, first=(lambda vm: PauseVm(vm.id),)),
    "start while saved": _variant(Kind.START, first=(lambda vm: SaveVm(vm.id),)),
    "replace a disc": _variant(
        Kind.INSERT_ISO,
        has_result=lambda vm, _: vm.dvd.path == ISO,
        first=(lambda vm: SetDvdDrive(vm.id, ISO.replace("[2]", "[3]")),),
    ),
    "back to the default type": _variant(
        Kind.CHECKPOINT_TYPE,
        request=lambda vm: SetCheckpointType(vm.id, CheckpointType.PRODUCTION),
        has_result=lambda vm, _: vm.checkpoints is not CheckpointType.STANDARD,
        first=(lambda vm: SetCheckpointType(vm.id, CheckpointType.STANDARD),),
    ),
    "back to the usual order": _variant(
        Kind.BOOT_ORDER,
        request=lambda vm: SetStartOrder(vm.id, start_order_of(vm.generation, ())),
        has_result=lambda vm, _: vm.start_order == start_order_of(vm.generation, ()),
        first=(_off, lambda vm: SetStartOrder(vm.id, start_order_of(vm.generation, ())[::-1])),
    ),
    "clear the notes": _variant(Kind.NOTES, request=lambda vm: SetNotes(vm.id), has_result=lambda vm, _: not vm.notes),
    "disconnect": _variant(
        Kind.ADAPTER,
        request=lambda vm: SetAdapter(vm.id, switch=""),
        cmdlet="Disconnect-VMNetworkAdapter",
        has_result=lambda vm, _: vm.adapters[0].network is None,
    ),
    "connect with a VLAN": _variant(
        Kind.ADAPTER,
        request=lambda vm: SetAdapter(vm.id, switch="Client", vlan=30),
        cmdlet="Connect-VMNetworkAdapter",
        has_result=lambda vm, _: vm.adapters[0].network is not None and vm.adapters[0].vlan == 30,
        first=(lambda vm: SetAdapter(vm.id, switch=""),),
    ),
}
"""Further requests of a row that have other commands, guards or facts than its case."""
LOSING = (Kind.DELETE_CHECKPOINT, Kind.REVERT, Kind.APPLY_CHECKPOINT, Kind.TURN_OFF, Kind.RESET, Kind.FORCE_SHUT_DOWN)
LOSING += (Kind.REMOVE_ADAPTER, Kind.REMOVE_DISK)


def vm_with(guid: str, cluster: Cluster) -> VirtualMachine:
    """Return a VM of a simulation, or of a reading of it."""
    return next(vm for vm in cluster.vms.values() if vm.guid.lower() == guid.lower())


def make_ready(case: RowCase, simulated: SimulatedCluster, guid: str) -> None:
    """Let somebody else start a VM, and then do what a row needs first."""
    cluster = simulated.world.cluster
    start = () if vm_with(guid, cluster).is_running else (lambda vm: StartVm(vm.id),)
    for request_on in (*start, *case.first):
        outcome = simulated.apply(request_on(vm_with(guid, cluster)))
        assert outcome.accepted, outcome.problems
        while vm_with(guid, cluster).task is not None:
            simulated.advance(10)
