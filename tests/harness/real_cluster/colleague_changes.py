"""What a colleague can change of a VM that is off."""

from msgspec.structs import replace

from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.vm_settings import CheckpointType, IntegrationService, MoveType, StopAction
from hvgui.cluster.records.vms import Priority, VirtualMachine
from hvgui.cluster.values.units import GIB
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.core.request import Request
from hvgui.requests.failover.failover_policy import SetFailoverPolicy, SetMoveType, SetOwners
from hvgui.requests.network.adapters import AddAdapter, SetAdapter
from hvgui.requests.storage.disks import AddDisks, RemoveDisk
from hvgui.requests.vms import settings
from hvgui.requests.vms.memory_and_processors import SetMemory, processors_of
from hvgui.requests.vms.snapshots import TakeSnapshot


def colleague_changes(vm: VirtualMachine) -> dict[str, tuple[Request, ...]]:
    """Return requests for each kind of setting. Each gives the VM another value than it has."""
    policy = SetFailoverPolicy(vm.id, vm.failover, vm.anti_affinity, vm.start_delay_seconds, vm.priority)
    disk = vm.disks[-1]
    restored = NewDisk(DiskKind.DYNAMIC, f"after {disk.name[:8]}", disk.size_bytes, disk.volume, slot=disk.slot)
    stop = StopAction.TURN_OFF if vm.automatic.stop is not StopAction.TURN_OFF else StopAction.SHUT_DOWN
    checkpoints = (
        CheckpointType.STANDARD if vm.checkpoints is not CheckpointType.STANDARD else CheckpointType.PRODUCTION
    )
    weight = vm.scheduling.weight + 1
    return {
        "notes": (settings.SetNotes(vm.id, f"{vm.notes} Keep it off."),),
        "disk": (RemoveDisk(vm.id, disk.slot), AddDisks(vm.id, (restored,))),
        "memory": (
            SetMemory(vm.id, replace(vm.memory.settings, startup_bytes=vm.memory.settings.startup_bytes + GIB)),
        ),
        "processor weight": (replace(processors_of(vm), scheduling=replace(vm.scheduling, weight=weight)),),
        "adapter": (AddAdapter(vm.id, ""),),
        "static address": (SetAdapter(vm.id, static_mac=not vm.adapters[0].static_mac),),
        "disc": (settings.SetDvdDrive(vm.id, "" if vm.dvd else "\\\\files\\iso\\rescue.iso"),),
        "services": (settings.SetIntegrationServices(vm.id, () if vm.services_off else (IntegrationService.TIME,)),),
        "stop action": (settings.SetAutomaticActions(vm.id, vm.automatic.start, vm.automatic.delay_seconds, stop),),
        "checkpoint type": (settings.SetCheckpointType(vm.id, checkpoints),),
        "checkpoint": (TakeSnapshot(vm.id, f"Mine {vm.last_snapshot}"),),
        "priority": (replace(policy, priority=Priority.HIGH if vm.priority is not Priority.HIGH else Priority.MEDIUM),),
        "class": (replace(policy, anti_affinity=(*vm.anti_affinity, f"class {len(vm.anti_affinity)}")),),
        "owners": (SetOwners(vm.id, () if vm.preferred_owners else (vm.owner,), vm.possible_owners),),
        "move type": (SetMoveType(vm.id, MoveType.QUICK if vm.move_type is MoveType.LIVE else MoveType.LIVE),),
    }
