"""Random requests of the kinds that a runbook repeats, for a cluster as it is. The lab may refuse them."""

import uuid
from collections.abc import Callable
from random import Random

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import BalancerLevel
from hvgui.cluster.records.failover import AffinityKind
from hvgui.cluster.records.network import SwitchKind
from hvgui.cluster.records.quorum import QuorumModel
from hvgui.cluster.records.snapshots import shown
from hvgui.cluster.records.storage import Controller, DiskKind
from hvgui.cluster.records.vm_settings import CheckpointType, IntegrationService, MemorySettings, MoveType, StopAction
from hvgui.cluster.records.vms import Failback, Priority, VirtualMachine
from hvgui.cluster.values.units import GIB
from hvgui.requests.balancing.load_balancing import SetAutoBalancer
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.core.request import Request
from hvgui.requests.failover.affinity import AddAffinityRule, SetAffinityRule
from hvgui.requests.failover.failover_policy import SetFailoverPolicy, SetGroupSet, SetMoveType, SetOwners
from hvgui.requests.failover.high_availability import MakeHighlyAvailable
from hvgui.requests.failover.quorum import SetHeartbeat, SetQuorum
from hvgui.requests.failover.resiliency import SetResiliency
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.network.adapters import AddAdapter, RemoveAdapter, SetAdapter
from hvgui.requests.network.switches import AddSwitch
from hvgui.requests.nodes.maintenance import PatchNodes
from hvgui.requests.nodes.pause_and_drain import DrainNode, ResumeNode
from hvgui.requests.storage.disks import AddDisks, RemoveDisk
from hvgui.requests.storage.expand_disk import ExpandDisk
from hvgui.requests.storage.extend_volume import ExtendVolume
from hvgui.requests.vms import lifecycle, settings, snapshots
from hvgui.requests.vms.create_and_delete import DeleteVm, NewVm
from hvgui.requests.vms.import_and_clone import CloneVm
from hvgui.requests.vms.memory_and_processors import SetMemory, processors_of


def random_request(dice: Random, cluster: Cluster, vm: VirtualMachine) -> Request:
    """Return a request, most often one on `vm`."""
    pick, memory, processors = dice.choice, vm.memory.settings, processors_of(vm)
    node = pick([node.id for node in cluster.nodes.values() if node.is_member])
    other, volume = pick(list(cluster.vms)), pick(list(cluster.volumes.values()))
    name, guid = f"It's [{dice.randrange(1000)}]", str(uuid.UUID(int=dice.getrandbits(128)))
    checkpoint = pick([checkpoint.id for checkpoint in shown(vm.snapshots)] or [0])
    slot = pick([disk.slot for disk in vm.disks] or [(Controller.SCSI, 0, 0)])
    adapter = dice.randrange(max(1, len(vm.adapters)))
    policy = SetFailoverPolicy(vm.id, vm.failover, vm.anti_affinity, vm.start_delay_seconds, vm.priority)
    on_vm: tuple[Callable[[], Request], ...] = (
        *(lambda kind=kind: kind(vm.id, node) for kind in (LiveMigrate, LiveMigrate, QuickMigrate, MoveVm)),
        *(lambda kind=kind: kind(vm.id) for kind in (lifecycle.StartVm, lifecycle.ShutDownVm) * 2),
        *(lambda kind=kind: kind(vm.id) for kind in (lifecycle.SaveVm, lifecycle.TurnOffVm, MakeHighlyAvailable)),
        lambda: SetMemory(vm.id, replace(memory, weight=dice.randrange(10, 90) * 100)),
        lambda: SetMemory(vm.id, replace(memory, buffer_percent=35, maximum_bytes=memory.maximum_bytes * 2)),
        lambda: SetMemory(vm.id, MemorySettings(4 * GIB, 2 * GIB, 8 * GIB, dynamic=True)),
        lambda: SetMemory(vm.id, MemorySettings(6 * GIB)),
        lambda: replace(processors, vcpus=pick((2, 4))),
        lambda: replace(processors, scheduling=replace(vm.scheduling, limit_percent=80)),
        lambda: replace(policy, priority=pick(list(Priority))),
        lambda: replace(policy, anti_affinity=pick(((), ("Web",), (*vm.anti_affinity, name)))),
        lambda: replace(policy, policy=replace(vm.failover, failback=Failback.BETWEEN_HOURS, from_hour=1, to_hour=4)),
        lambda: SetOwners(vm.id, pick(((node,), ())), vm.possible_owners),
        lambda: SetOwners(vm.id, vm.preferred_owners, pick((None, tuple({vm.owner, node})))),
        lambda: SetMoveType(vm.id, pick(list(MoveType))),
        lambda: settings.RenameVm(vm.id, name),
        lambda: settings.SetNotes(vm.id, name),
        lambda: settings.SetDvdDrive(vm.id, pick(("", "\\\\files\\iso\\other.iso"))),
        lambda: settings.SetIntegrationServices(vm.id, pick(((), (IntegrationService.TIME,)))),
        lambda: settings.SetAutomaticActions(
            vm.id, vm.automatic.start, vm.automatic.delay_seconds, pick(list(StopAction))
        ),
        lambda: settings.SetCheckpointType(vm.id, CheckpointType.STANDARD),
        lambda: SetAdapter(vm.id, adapter, vlan=pick((0, 7))),
        lambda: SetAdapter(vm.id, adapter, switch=""),
        lambda: SetAdapter(vm.id, adapter, static_mac=True),
        lambda: AddAdapter(vm.id, "VM Network"),
        lambda: RemoveAdapter(vm.id, adapter),
        lambda: snapshots.TakeSnapshot(vm.id, pick(("", name))),
        lambda: snapshots.DeleteSnapshot(vm.id, checkpoint),
        lambda: snapshots.DeleteSnapshot(vm.id, checkpoint, subtree=True),
        lambda: snapshots.RenameSnapshot(vm.id, checkpoint, name),
        lambda: snapshots.ApplySnapshot(vm.id, checkpoint),
        lambda: AddDisks(vm.id, (NewDisk(DiskKind.DYNAMIC, f"data{dice.randrange(1000)}", GIB, volume=volume.id),)),
        lambda: RemoveDisk(vm.id, slot, delete_file=True),
        lambda: ExpandDisk(vm.id, slot, dice.randint(50, 60) * GIB),
        lambda: MoveStorage(vm.id, volume.id),
        lambda: CloneVm(vm.id, name, guid, to=node, connect_anyway=False),
        lambda: DeleteVm(vm.id, delete_files=True),
    )
    others: tuple[Callable[[], Request], ...] = (
        lambda: NewVm(name, guid, node, generation=2, size_bytes=GIB, volume=volume.id, switch="VM Network"),
        lambda: DrainNode(node),
        lambda: ResumeNode(node, failback=dice.random() < 0.5),
        lambda: PatchNodes((node,), offline_seconds=60.0),
        lambda: AddAffinityRule("Apart", AffinityKind.DIFFERENT_NODE, (vm.id, other)),
        lambda: SetAffinityRule("Apart", enabled=False),
        lambda: SetGroupSet("First", (vm.id,), startup_delay_seconds=pick((20.0, 60.0))),
        lambda: SetHeartbeat(replace(cluster.heartbeat, cross_subnet_threshold=pick((25, 30)))),
        lambda: SetResiliency(replace(cluster.resiliency, quarantine_threshold=5)),
        lambda: SetAutoBalancer(level=pick(list(BalancerLevel))),
        lambda: SetQuorum(QuorumModel.NODE_AND_SHARE, witness_share="\\\\other\\witness"),
        lambda: AddSwitch(name, SwitchKind.PRIVATE),
        lambda: ExtendVolume(volume.id, volume.size_bytes + 100 * GIB),
    )
    return pick(on_vm if dice.random() < 0.8 else others)()
