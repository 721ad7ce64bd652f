"""The remedies that hvgui can apply when a condition of Add disk doesn't hold."""

from collections.abc import Iterable

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.requests.checks.disks.added_disk_warnings import can_replicate_new_disks
from hvgui.requests.checks.disks.disk_plan import DiskToAdd, ExistingDisk, NewDisk, free_disk_name
from hvgui.requests.checks.storage.volume_choice import volume_options
from hvgui.requests.conditions.condition import Fix
from hvgui.requests.core.problems import Problem, blockers
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.vms.lifecycle import ShutDownVm, StartVm

_MAX_TRIED_VOLUMES = 3


def use_free_slot(cluster: Cluster, request: AddDisks, problem: Problem) -> Fix | None:
    """Let the disks take the next free locations."""
    disks = [replace(disk, slot=None) for disk in request.disks]
    return _if_it_helps("Use a free location", cluster, _with_disks(request, disks), problem)


def make_room_on_controller(cluster: Cluster, request: AddDisks, problem: Problem) -> Fix | None:
    """Use a controller that takes a disk now. Otherwise shut down the VM, or add a controller once it's off."""
    vm = cluster.vms[request.vm]
    if fix := use_free_slot(cluster, request, problem):
        return fix
    if not vm.is_running:
        with_controller = replace(request, controllers=request.controllers + 1)
        return _if_it_helps("Add a controller", cluster, with_controller, problem)
    has_all_controllers = vm.scsi_controller_count >= cluster.profile.limits.scsi_controllers
    shutdown = ShutDownVm(vm.id)
    if has_all_controllers or shutdown.refusals(cluster):
        return None
    return Fix(f"Shut down {vm.name}", first=(shutdown,))


def use_other_volume(cluster: Cluster, request: AddDisks, problem: Problem) -> Fix | None:
    """Store the new disks on the best volume that doesn't have this problem."""
    vm = cluster.vms[request.vm]
    needed_bytes = request.plan(cluster).writing_bytes
    options = volume_options(cluster, needed_bytes, node=vm.owner)
    for option in options[:_MAX_TRIED_VOLUMES]:
        moved = _with_disks(request, (_stored_on(disk, option.place) for disk in request.disks))
        if option.concern or moved == request:
            continue
        if fix := _if_it_helps(f"Use {option.name}", cluster, moved, problem):
            return fix
    return None


def find_space(cluster: Cluster, request: AddDisks, problem: Problem) -> Fix | None:
    """Use another volume. If none has the space, let fixed-size disks take theirs as they fill."""
    if fix := use_other_volume(cluster, request, problem):
        return fix
    disks: list[DiskToAdd] = []
    for disk in request.disks:
        if isinstance(disk, NewDisk) and disk.kind is DiskKind.FIXED:
            disks.append(replace(disk, kind=DiskKind.DYNAMIC))
        else:
            disks.append(disk)
    if tuple(disks) == request.disks:
        return None
    return _if_it_helps("Use a dynamically expanding disk", cluster, _with_disks(request, disks), problem)


def _stored_on(disk: DiskToAdd, place: StoragePlace) -> DiskToAdd:
    if isinstance(disk, NewDisk):
        return replace(disk, volume=place.volume, lun=place.lun, local_node=place.local_node, folder="")
    return disk


def use_free_name(cluster: Cluster, request: AddDisks, problem: Problem) -> Fix | None:
    """Give the new disks names that no known file has."""
    names: list[str] = []
    disks: list[DiskToAdd] = []
    for disk in request.disks:
        if isinstance(disk, NewDisk):
            names.append(free_disk_name(cluster, cluster.vms[request.vm], names, counts_from=0))
            disks.append(replace(disk, name=names[-1]))
        else:
            disks.append(disk)
    return _if_it_helps("Use a free name", cluster, _with_disks(request, disks), problem)


def start_saved_vm(cluster: Cluster, request: AddDisks, _problem: Problem) -> Fix | None:
    """Start a VM that is saved."""
    vm = cluster.vms[request.vm]
    start = StartVm(vm.id)
    if vm.state is not VmState.SAVED or start.refusals(cluster):
        return None
    return Fix(f"Start {vm.name}", first=(start,))


def replicate_too(cluster: Cluster, request: AddDisks, _problem: Problem) -> Fix | None:
    """Add the disks to the VM's replication."""
    if not can_replicate_new_disks(cluster, cluster.vms[request.vm]):
        return None
    return Fix("Replicate it too", instead=replace(request, replicate=True))


def build_on_parent(cluster: Cluster, request: AddDisks, problem: Problem) -> Fix | None:
    """Create a differencing disk beside a parent, instead of writing to that."""
    wanted, *others = request.disks
    if not isinstance(wanted, ExistingDisk) or wanted.key not in cluster.detached_disks:
        return None
    parent = cluster.detached_disks[wanted.key].disk
    name = free_disk_name(cluster, cluster.vms[request.vm], counts_from=0)
    child = NewDisk(DiskKind.DIFFERENCING, name, parent=parent.path, slot=wanted.slot)
    disks = [_stored_on(child, StoragePlace.of(cluster, parent)), *others]
    return _if_it_helps("Use a differencing disk", cluster, _with_disks(request, disks), problem)


def use_vhd_set(cluster: Cluster, request: AddDisks, problem: Problem) -> Fix | None:
    """Create the shared disks as VHD Sets."""
    disks: list[DiskToAdd] = []
    for disk in request.disks:
        if isinstance(disk, NewDisk):
            disks.append(replace(disk, vhd_set=disk.shared))
        else:
            disks.append(disk)
    return _if_it_helps("Use a VHD Set", cluster, _with_disks(request, disks), problem)


def _with_disks(request: AddDisks, disks: Iterable[DiskToAdd]) -> AddDisks:
    return replace(request, disks=tuple(disks))


def _if_it_helps(label: str, cluster: Cluster, changed: AddDisks, problem: Problem) -> Fix | None:
    """Return the changed request as a fix, unless it's refused or has the same problem."""
    problems = changed.check(cluster)
    if blockers(problems) or any(other.code == problem.code for other in problems):
        return None
    return Fix(label, instead=changed)
