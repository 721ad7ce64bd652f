"""The guards around a step that adds disks, and what it can leave behind. They call functions of add-disk.ps1."""

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import Controller, DiskKind, VirtualDisk
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.exchange.runbook.core.guard import AsRead, BareLine, Checked, Declared, Guard, Unseen
from hvgui.exchange.runbook.core.guard_tables import LEFT_BEHIND, VM_NEEDS, VM_RESULTS, VM_STATE_NEEDS
from hvgui.exchange.runbook.guards.common_guards import count_is, left_if, value_is
from hvgui.exchange.runbook.guards.file_obstacles import stopped_role_obstacles
from hvgui.requests.checks.disks.disk_plan import DiskPlan
from hvgui.requests.core.powershell import get_drive, get_vm, is_2012, quoted
from hvgui.requests.core.request import node_name
from hvgui.requests.storage.disks import AddDisks

_CONTROLLERS = "$vm | Get-VMScsiController"
_REPLICATED_DISKS = "($vm | Get-VMReplication).ReplicatedDisks"


def commands_with_cleanup(request: AddDisks, cluster: Cluster) -> str:
    """Return the step's commands, which delete a new disk again if attaching it fails."""
    return request.commands(cluster).text_with_cleanup()


@VM_NEEDS.register(AddDisks)
def _has_the_controllers(request: AddDisks, cluster: Cluster, vm: VirtualMachine) -> Iterator[BareLine]:
    if request.controllers:
        # Otherwise the new ones would get other numbers than in the lab.
        yield AsRead(count_is(f"SCSI controllers of {vm.name}", _CONTROLLERS, vm.scsi_controller_count))
        return
    numbers = [disk.controller_number for disk in request.plan(cluster).disks if disk.controller is Controller.SCSI]
    if numbers:
        yield Checked(f"Assert-ScsiController $vm {max(numbers)}")


@VM_NEEDS.register(AddDisks)
def _has_free_slots(request: AddDisks, cluster: Cluster, vm: VirtualMachine) -> Iterator[Checked]:
    plan = request.plan(cluster)
    guessed_by_controller: dict[int, list[int]] = {}
    for disk in plan.disks:
        bus, number, location = disk.slot
        if bus is Controller.SCSI and number >= vm.scsi_controller_count:
            continue
        if plan.is_slot_guessed(disk):
            guessed_by_controller.setdefault(number, []).append(location)
        else:
            yield Checked(f"Assert-FreeSlot $vm {bus.value} {number} {location}")
    last = cluster.profile.limits.disks_per_scsi_controller - 1
    for number, locations in guessed_by_controller.items():
        yield Checked(f"Assert-FreeSlotCount $vm {number} -Among ({locations[0]}..{last}) -Count {len(locations)}")


@VM_NEEDS.register(AddDisks)
def _can_use_the_files(request: AddDisks, cluster: Cluster, _vm: VirtualMachine) -> Iterator[Declared]:
    commands = request.commands(cluster)
    for disk in commands.scripted_disks:
        yield from _file_guards(commands.plan, disk)


def _file_guards(plan: DiskPlan, disk: VirtualDisk) -> Iterator[Declared]:
    if plan.is_new(disk):
        yield Unseen(f"Assert-NoDiskFile $vm {quoted(disk.path)}")
        if disk.kind is DiskKind.DIFFERENCING:
            yield _is_usable(plan, disk.parent, "parent disk")
    elif disk.shared:
        yield _is_usable(plan, disk.path, "shared disk")
    else:
        yield _is_usable(plan, disk.path, "disk")


def _is_usable(plan: DiskPlan, path: str, use: str) -> Guard:
    guard = f"Assert-UsableFile $vm {quoted(path)} -As {quoted(use)}"
    owner = plan.vm.owner
    # On another node, a local path means another file.
    if (owner, path.lower()) in plan.cluster.detached_disks:
        guard += f" -On {quoted(node_name(plan.cluster, owner))}"
    return Guard(guard, () if use == "parent disk" else stopped_role_obstacles(plan.cluster, path))


@VM_NEEDS.register(AddDisks)
def _is_replicated(request: AddDisks, _cluster: Cluster, vm: VirtualMachine) -> Iterator[Checked]:
    if request.replicate:
        yield Checked(value_is(f"The replication mode of {vm.name}", "$vm.ReplicationMode", "Primary"))


@VM_STATE_NEEDS.register(AddDisks)
def _accepts_disks(request: AddDisks, cluster: Cluster, vm: VirtualMachine) -> Iterator[Checked]:
    """Check the VM's own state, because its role is also offline while it's saved."""
    uses_ide = any(disk.controller is Controller.IDE for disk in request.plan(cluster).disks)
    states = ["Running", "Off"]
    if uses_ide or request.controllers:
        states = ["Off"]
    yield Checked(value_is(f"The state of {vm.name}", "$vm.State", states, "-OneOf"))


@VM_RESULTS.register(AddDisks)
def _disks_are_attached(request: AddDisks, before: Cluster, vm: VirtualMachine) -> Iterator[str]:
    if not is_2012(before):
        return
    if request.controllers:
        yield count_is("SCSI controllers", _CONTROLLERS, vm.scsi_controller_count)
    for disk in request.plan(before).disks:
        if disk.lun is not None:
            yield count_is(f"drives for {disk.name}", get_drive("$vm", disk.slot), 1)
            continue
        path = quoted(disk.path)
        yield value_is(f"The attachment of {disk.name}", f"(Test-Attached $vm {path})", True)
        if request.replicate:
            yield value_is(f"The replication of {disk.name}", f"(Test-AmongDrives {_REPLICATED_DISKS} {path})", True)


@LEFT_BEHIND.register(AddDisks)
def _files_and_controllers(request: AddDisks, cluster: Cluster) -> Iterator[str]:
    vm = cluster.vms.get(request.vm)
    if vm is None or not is_2012(cluster):
        return
    lookup = f"({get_vm(cluster, vm.id)})"
    commands = request.commands(cluster)
    for disk in commands.scripted_disks:
        is_attached = f"(Test-Attached {lookup} {quoted(disk.path)})"
        yield left_if(is_attached, f"{disk.path} is attached to {vm.name}.")
        if commands.plan.is_new(disk):
            exists = f"(Test-DiskFile {lookup} {quoted(disk.path)})"
            yield left_if(f"{exists} -and -not {is_attached}", f"The file {disk.path} exists, but isn't attached.")
    if request.controllers:
        has_more = f"@({lookup} | Get-VMScsiController).Count -gt {vm.scsi_controller_count}"
        yield left_if(has_more, f"{vm.name} has a new SCSI controller.")
