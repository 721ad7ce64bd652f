"""The guards of irreversible steps. They run on the real cluster right before such a step.

Such a step destroys data, interrupts a VM or changes a format for good. The lab has accepted it for the cluster as it
was read, and assuming that all earlier steps have worked. Either may be wrong by then, so the guards check again.
They're never moved into the preflight, because an earlier step may be what makes them pass.

Each guard names the cmdlets that need it. The ordinary guards are in `guard_tables`, those of free space in
`space_guards`, and those of the nodes' addresses in `address_guards`.
"""

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import VirtualDisk, Volume, VolumeState
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.base_images import needed_files
from hvgui.cluster.rules.vms.protection import disk_chains
from hvgui.cluster.values.ids import VolumeId
from hvgui.cluster.values.units import MIB
from hvgui.exchange.runbook.core.cmdlet_registry import CmdletRegistry, WrittenLines
from hvgui.exchange.runbook.core.guard import AsRead, BareLine, Checked, Declared, Guard, Obstacle, Unseen
from hvgui.exchange.runbook.guards import common_guards
from hvgui.exchange.runbook.guards.drain_guards import rebalance_obstacles
from hvgui.exchange.runbook.guards.file_obstacles import stopped_role_obstacles
from hvgui.exchange.runbook.guards.space_guards import SAVES, STARTS, startup_bytes_after
from hvgui.exchange.runbook.guards.vm_guards import state_is, vm_into_variable
from hvgui.requests.core.powershell import get_drive, is_2012, quoted, quoted_list, where_name_is
from hvgui.requests.core.problems import lun_name
from hvgui.requests.storage.extend_volume import ExtendLun
from hvgui.requests.storage.guest_disks import DeletePartition, FormatPartition
from hvgui.requests.storage.pool import AddDrives, ReplaceDrive
from hvgui.requests.storage.shared_volumes import users_of
from hvgui.requests.vms.import_and_clone import Generalise

NO_WAY_BACK = CmdletRegistry[Declared]()
"""The guards on a VM find it in `$vm`."""

_MOVES_OFFLINE = ("Move-ClusterVirtualMachineRole Shutdown", "Move-ClusterGroup")
_STOPS = ("Stop-VM", "Restart-VM", *SAVES, *_MOVES_OFFLINE)
_OTHER_STATE_CHANGES = ("Suspend-VM", "Resume-VM", "Start-VM")
_ON_FILES = ("Checkpoint-VM", "Restore-VMSnapshot", "Remove-VMSnapshot", "Resize-VHD", "Remove-VMHardDiskDrive")


def guards_of(commands: WrittenLines) -> tuple[Declared, ...]:
    """Return the last guards before a step. They need the Hyper-V module."""
    cluster = commands.cluster
    vm = commands.changed_vm
    if not is_2012(cluster) or (vm is not None and not cluster.nodes[vm.owner].is_up):
        return ()
    lines = [*NO_WAY_BACK.of(commands), *_before_work_by_hand(commands)]
    if lines and vm is not None:
        lines.insert(0, vm_into_variable(cluster, vm))
    return tuple(lines)


def _before_work_by_hand(commands: WrittenLines) -> Iterator[Declared]:
    """What a person does has no cmdlet to go by."""
    if isinstance(commands.request, Generalise | FormatPartition | DeletePartition):
        yield from _vm_state(commands)
    if isinstance(commands.request, AddDrives | ReplaceDrive):
        yield from _all_nodes_are_up(commands)


# VMs


@NO_WAY_BACK.register(*_STOPS, *_ON_FILES, *_OTHER_STATE_CHANGES, "Remove-VMSavedState", "Update-VMVersion")
def _vm_state(commands: WrittenLines) -> Iterator[AsRead]:
    # A role doesn't tell a saved VM from one that is off, and not every VM has a role. A VM that is deleted may
    # be either.
    if (vm := commands.changed_vm) and not commands.has("Remove-VM"):
        yield from map(AsRead, state_is(commands.cluster, vm.name, vm.state))
        if vm.state is VmState.STOPPING and is_2012(commands.cluster):
            # While a guest shuts down, Hyper-V may report either.
            yield AsRead(
                common_guards.value_is(f"The state of {vm.name}", "$vm.State", ["Running", "Stopping"], "-OneOf")
            )


@NO_WAY_BACK.register(*SAVES, *STARTS, *_MOVES_OFFLINE, *_ON_FILES, "Remove-VM")
def _volumes_online(commands: WrittenLines) -> Iterator[AsRead]:
    if vm := commands.changed_vm:
        for volume in dict.fromkeys(disk.volume for disk in needed_files(commands.cluster, vm)):
            yield from _is_online(commands.cluster, volume)


@NO_WAY_BACK.register("Stop-VM", "Restart-VM")
def _memory_to_boot(commands: WrittenLines) -> Iterator[BareLine]:
    # A VM isn't stopped if it couldn't start again. Dynamic Memory may have given its startup memory to others.
    cluster = commands.cluster
    vm = commands.changed_vm
    if vm is None or not commands.has(*STARTS):
        return
    startup_bytes = startup_bytes_after(commands.request, vm)
    if source_of(cluster, Input.VM_MEMORY, vm).is_stand_in:
        if startup_bytes == vm.memory.settings.startup_bytes:  # `memory_guards` checks another size.
            yield Unseen("Assert-Memory $vm.ComputerName ((($vm | Get-VMMemory).Startup - $vm.MemoryAssigned) / 1MB)")
        return
    if startup_bytes > vm.assigned_bytes + cluster.free_bytes_on(vm.owner):
        return  # The lab doesn't count on that room either.
    # A larger size is checked in `memory_guards`.
    if vm.memory.settings.dynamic and startup_bytes <= vm.memory.settings.startup_bytes:
        yield AsRead(f"Assert-Memory $vm.ComputerName ({startup_bytes // MIB} - $vm.MemoryAssigned / 1MB)")


@NO_WAY_BACK.register(*_MOVES_OFFLINE)
def _memory_on_target(commands: WrittenLines) -> Iterator[Checked]:
    cluster = commands.cluster
    vm = commands.changed_vm
    if vm is None or not commands.has(*STARTS):
        return
    target = getattr(commands.request, "to", vm.owner)
    needs_more = vm.assigned_bytes < vm.memory.settings.startup_bytes <= cluster.free_bytes_on(target)
    if needs_more or source_of(cluster, Input.VM_MEMORY, vm).is_stand_in:
        yield from map(Checked, common_guards.has_memory_for(cluster, target, vm, at_start=True))


@NO_WAY_BACK.register(*_STOPS)
def _whole_chains(commands: WrittenLines) -> Iterator[Guard]:
    # A VM isn't stopped while a disk file is broken. Get-Chain throws at the first file that it can't open.
    for disk in _broken_disks(commands):
        broken = Obstacle(
            "chain-broken",
            f"The VM couldn't start again, because a file of {disk.name} can't be opened.",
            "Follow Health's advice for it first.",
            disk.name,
            runbook_warning=f"The script stops unless all parents of {disk.name} can be opened.",
        )
        yield Guard(f"$null = Get-Chain $vm ({get_drive('$vm', disk.slot)} | Confirm-One)", (broken,))


def _broken_disks(commands: WrittenLines) -> list[VirtualDisk]:
    """Return the disks of a running VM whose chain the lab knows to be broken."""
    vm = commands.changed_vm
    if vm is None or not vm.state.holds_memory:
        return []
    slots = {chain.slot for _, chain in disk_chains(vm) if chain.missing_path}
    slots.update(file.slot for file in vm.protection.unopened_files if file.is_broken)
    return [disk for disk in vm.disks if disk.slot in slots]


@NO_WAY_BACK.register("Remove-VMHardDiskDrive")
def _no_new_checkpoint(commands: WrittenLines) -> Iterator[AsRead]:
    vm = commands.changed_vm
    if vm is not None and not vm.snapshots:
        yield AsRead("Assert-NoCheckpoint $vm")


@NO_WAY_BACK.register("Update-VMVersion")
def _checkpoints_without_memory(commands: WrittenLines) -> Iterator[Checked]:
    # An update loses the memory in checkpoints.
    saved = "Get-VMSnapshot -VM $vm | Where-Object { $_.State -eq 'Saved' -or $_.State -eq 'Running' }"
    if vm := commands.changed_vm:
        yield Checked(common_guards.count_is(f"checkpoints of {vm.name} with memory", saved, 0))


# Volumes, the pool and nodes


def _is_online(cluster: Cluster, volume_id: VolumeId | None) -> Iterator[AsRead]:
    volume = None if volume_id is None else cluster.volumes[volume_id]
    if volume is not None and not volume.share and volume.state in (VolumeState.DIRECT, VolumeState.REDIRECTED):
        lookup = f"Get-ClusterSharedVolume | {where_name_is(lun_name(cluster, volume.lun))}"
        yield AsRead(common_guards.value_is(f"The state of {volume.name}", f"({lookup}).State", "Online"))


def _volume_of(commands: WrittenLines) -> Volume:
    return commands.cluster.volumes[getattr(commands.request, "volume", VolumeId(-1))]


@NO_WAY_BACK.register("Remove-ClusterSharedVolume")
def _volume_is_unused(commands: WrittenLines) -> Iterator[Guard]:
    volume = _volume_of(commands)
    yield Guard(f"Assert-NoVMOnVolume {quoted(volume.path)}", stopped_role_obstacles(commands.cluster, volume.name))


@NO_WAY_BACK.register("Stop-ClusterResource", "Suspend-ClusterResource")
def _no_other_vm_runs(commands: WrittenLines) -> Iterator[AsRead]:
    if commands.has("-RedirectedAccess"):
        return  # Its VMs keep running.
    cluster = commands.cluster
    volume = _volume_of(commands)
    yield from _is_online(cluster, volume.id)
    guard = f"Assert-NoVMOnVolume {quoted(volume.path)} -Running"
    if saved := quoted_list(cluster.vms[vm].name for vm in users_of(cluster, volume.id)):
        guard += f" -Except {saved}"
    yield AsRead(guard)


@NO_WAY_BACK.register("Resize-Partition")
def _partition_is_online(commands: WrittenLines) -> Iterator[AsRead]:
    if not isinstance(commands.request, ExtendLun):
        yield from _is_online(commands.cluster, _volume_of(commands).id)
    elif volume := commands.request.extension(commands.cluster).volume:
        yield from _is_online(commands.cluster, volume.id)


@NO_WAY_BACK.register("Resize-VirtualDisk", "Resize-StorageTier")
def _pool_is_repaired(commands: WrittenLines) -> Iterator[Guard]:
    for line in common_guards.pool_is_repaired(commands.cluster):
        yield Guard(line, tuple(rebalance_obstacles(commands.cluster)))


@NO_WAY_BACK.register("Update-ClusterFunctionalLevel", "Update-StoragePool", "Stop-Cluster", "Remove-ClusterNode")
def _all_nodes_are_up(commands: WrittenLines) -> Iterator[AsRead]:
    members = commands.cluster.member_nodes
    if names := quoted_list(node.name for node in members if node.state is NodeState.UP):
        yield AsRead(f"Assert-Node {names} Up")
