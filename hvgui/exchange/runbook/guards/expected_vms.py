"""A VM as a request will leave it, as far as the guards of a result compare it. No engine is needed for that."""

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.snapshots import Snapshot
from hvgui.cluster.records.vm_settings import AutomaticActions, DvdImage, HostDevice, NetworkAdapter
from hvgui.cluster.records.vms import VirtualMachine, discs_to_eject, with_discs
from hvgui.cluster.rules.knowledge.corrected_records import with_vm_size
from hvgui.cluster.rules.network.switches import connected
from hvgui.requests.checks.memory.memory_checks import rounded_settings
from hvgui.requests.core.request import Request
from hvgui.requests.core.request_in_lab import RequestInLab
from hvgui.requests.failover.failover_policy import SetFailoverPolicy, SetMoveType, SetOwners
from hvgui.requests.failover.high_availability import MakeHighlyAvailable, RefreshRole
from hvgui.requests.failover.resiliency import SetVmResiliency
from hvgui.requests.migration.storage_migration import MoveStorage, after_relocation, relocation
from hvgui.requests.network.adapters import AddAdapter, RemoveAdapter, SetAdapter
from hvgui.requests.storage.disks import AddController, AddDisks, RemoveController, RemoveDisk
from hvgui.requests.vms import settings, snapshots
from hvgui.requests.vms.gpus import AssignDevice, ReleaseDevices
from hvgui.requests.vms.memory_and_processors import SetMemory, SetProcessors
from hvgui.requests.vms.memory_restart import RestartWithMemory
from hvgui.requests.vms.resize import ResizeVm


def vm_afterward(made: RequestInLab, vm: VirtualMachine) -> VirtualMachine | None:
    """Return a VM with the changes of a request. None: they aren't foreseen."""
    if isinstance(made.request, RefreshRole):
        return vm
    return (
        _with_hardware(made.request, vm)
        or _with_firmware_and_discs(made.request, vm)
        or _with_settings(made.request, vm)
        or _with_role(made.request, vm)
        or _with_adapters(made.request, made.cluster, vm)
        or _with_storage(made.request, made.cluster, vm)
        or _with_checkpoints(made.request, made.now_ns, vm)
    )


def _with_hardware(request: Request, vm: VirtualMachine) -> VirtualMachine | None:
    match request:
        case SetMemory() | RestartWithMemory():
            memory = replace(vm.memory, settings=rounded_settings(vm, request.settings))
            return replace(vm, memory=memory)
        case SetProcessors():
            vm = replace(vm, processor_compatibility=request.compatibility, minimum_features=request.minimum_features)
            return replace(vm, vcpus=request.vcpus, scheduling=request.scheduling)
        case ResizeVm():
            return with_vm_size(vm, request.rounded_bytes(vm), request.vcpus)
        case AssignDevice():
            return replace(vm, devices=(*vm.devices, HostDevice(request.kind, request.device)))
        case ReleaseDevices():
            return replace(vm, devices=())
    return None


def _with_firmware_and_discs(request: Request, vm: VirtualMachine) -> VirtualMachine | None:
    match request:
        case settings.SetStartOrder():
            return replace(vm, start_order=request.order)
        case settings.UpdateVmVersion():
            return replace(vm, version=0.0)
        case settings.SetDvdDrive() if request.path:
            return with_discs(vm, (DvdImage(request.path), *vm.more_dvds))
        case settings.SetDvdDrive():
            return with_discs(vm, [disc for disc in vm.discs if disc not in discs_to_eject(vm)])
    return None


def _with_settings(request: Request, vm: VirtualMachine) -> VirtualMachine | None:
    match request:
        case settings.RenameVm():
            return replace(vm, name=request.name, role=request.role_after(vm))
        case settings.SetNotes():
            return replace(vm, notes=request.notes_after(vm.notes))
        case settings.SetIntegrationServices():
            return replace(vm, services_off=request.off)
        case settings.SetAutomaticActions():
            return replace(vm, automatic=AutomaticActions(request.start, request.delay_seconds, request.stop))
        case settings.SetCheckpointType():
            return replace(vm, checkpoints=request.checkpoints)
    return None


def _with_role(request: Request, vm: VirtualMachine) -> VirtualMachine | None:
    match request:
        case SetFailoverPolicy():
            return replace(vm, anti_affinity=request.anti_affinity)
        case SetMoveType():
            return replace(vm, move_type=request.move_type)
        case SetOwners():
            return replace(vm, preferred_owners=request.preferred, possible_owners=request.possible)
        case MakeHighlyAvailable():
            return replace(vm, highly_available=True, role="")
        case SetVmResiliency() if request.storage_pause_seconds is not None:
            return replace(vm, storage_pause_seconds=request.storage_pause_seconds)
    return None


def _with_adapters(request: Request, cluster: Cluster, vm: VirtualMachine) -> VirtualMachine | None:
    adapters = list(vm.adapters)
    match request:
        case AddAdapter():
            added = NetworkAdapter(request.name, "", None, vlan=request.vlan)
            adapters.append(connected(cluster, added, request.switch))
        case SetAdapter() if 0 <= request.adapter < len(adapters):
            adapters[request.adapter] = request.made(cluster, adapters[request.adapter])
        case RemoveAdapter() if 0 <= request.adapter < len(adapters):
            del adapters[request.adapter]
        case _:
            return None
    return replace(vm, adapters=tuple(adapters))


def _with_storage(request: Request, cluster: Cluster, vm: VirtualMachine) -> VirtualMachine | None:
    match request:
        case AddDisks():
            return replace(vm, scsi_controllers=vm.scsi_controller_count + request.controllers)
        case AddController():
            return replace(vm, scsi_controllers=vm.scsi_controller_count + 1)
        case RemoveController():
            return replace(vm, scsi_controllers=vm.scsi_controller_count - 1)
        case RemoveDisk():
            return replace(vm, disks=tuple(disk for disk in vm.disks if disk.slot != request.slot))
        case MoveStorage() if request.volume in (None, *cluster.volumes) and request.to in (None, *cluster.nodes):
            moved = after_relocation(vm, relocation(cluster, vm, request))
            owner = vm.owner if request.to is None else request.to
            return replace(moved, owner=owner)
    return None


def _with_checkpoints(request: Request, now_ns: int | None, vm: VirtualMachine) -> VirtualMachine | None:
    match request:
        case snapshots.TakeSnapshot() if request.name.strip():
            return _with_new_checkpoint(vm, request.name.strip())
        case snapshots.TakeSnapshot() if now_ns is not None:  # Otherwise, its name has the time at which it's pasted.
            return _with_new_checkpoint(vm, snapshots.default_name(vm.name, now_ns))
        case snapshots.ApplySnapshot():
            return replace(vm, current_snapshot=request.snapshot)
        case snapshots.RenameSnapshot():
            name = request.name.strip()
            renamed = (replace(old, name=name) if old.id == request.snapshot else old for old in vm.snapshots)
            return replace(vm, snapshots=tuple(renamed))
        case snapshots.DeleteSnapshot():
            deleted = request.deleted_ids(vm)
            marked = (replace(old, is_deleted=True) if old.id in deleted else old for old in vm.snapshots)
            return replace(vm, snapshots=tuple(marked))
    return None


def _with_new_checkpoint(vm: VirtualMachine, name: str) -> VirtualMachine:
    number = max((checkpoint.id for checkpoint in vm.snapshots), default=0) + 1
    taken = Snapshot(number, name, taken_ns=0, disks=(), vcpus=vm.vcpus, memory=vm.memory, parent=vm.current_snapshot)
    return replace(vm, snapshots=(*vm.snapshots, taken), current_snapshot=number)
