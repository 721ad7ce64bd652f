"""The file that a new VM starts from: a detached disk that it takes, or an image that its own disk builds on."""

from collections.abc import Iterator
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import DetachedDisk, DiskKind, VirtualDisk
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.storage.base_images import images_of, is_base_image, parents_of, vms_on_image
from hvgui.cluster.rules.storage.file_users import disk_files
from hvgui.cluster.rules.storage.storage_access import disk_access
from hvgui.cluster.rules.vms.guests import bus_order
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import one_line
from hvgui.cluster.values.windows_paths import comparable_path
from hvgui.requests.checks.disks.disk_plan import attaching_problem, first_file_bytes, home_name
from hvgui.requests.core.problems import Problem, warning
from hvgui.requests.core.request import node_name


def starting_file(cluster: Cluster, node: NodeId, name: str) -> VirtualDisk | None:
    """Return the detached disk with this path or file name. None: there is none, or there are several."""
    files = _files_named(cluster, node, name)
    return files[0] if len(files) == 1 else None


def _files_named(cluster: Cluster, node: NodeId, name: str) -> list[VirtualDisk]:
    """Each node can have a file of the same path, so those that `node` can use go first."""
    files = [detached.disk for detached in cluster.detached_disks.values() if is_named(detached.disk, name)]
    return [file for file in files if file.local_node in (None, node)] or files


def is_named(disk: VirtualDisk, name: str) -> bool:
    """Return whether a text is the path of a disk, or its file name with or without the extension."""
    file_name = disk.name.lower()
    return comparable_path(name) in (comparable_path(disk.path), file_name, file_name.rpartition(".")[0])


def missing_file_problem(cluster: Cluster, node: NodeId, name: str) -> Problem:
    """Return why `starting_file` finds nothing."""
    shown = one_line(name)[:260]
    if files := _files_named(cluster, node, name):
        remedy = f"Enter the path of one that {node_name(cluster, node)} can access, such as {files[0].path}."
        return Problem("no-such-disk", f"{len(files)} detached disks are named {shown}.", remedy)
    for vm in cluster.vms.values():
        if any(is_named(disk, name) for disk in disk_files(vm)):
            text = f"Can't start from {shown} because it's a disk of {vm.name}."
            return Problem("no-such-disk", text, f"Remove it from {vm.name} first, or copy that virtual machine.")
    return Problem("no-such-disk", f"The detached disk {shown} wasn't found.", "Select another disk.")


def has_children(cluster: Cluster, file: VirtualDisk) -> bool:
    """Return whether the disk of a VM or a detached disk builds on a file."""
    path = file.path.lower()
    detached_parents = (other.disk.parent.lower() for other in cluster.detached_disks.values())
    return is_base_image(cluster, file) or path in detached_parents


def is_image(cluster: Cluster, detached: DetachedDisk) -> bool:
    """Return whether a file is there for others to build on: no VM has had it, or a disk depends on it."""
    return not detached.last_vm or has_children(cluster, detached.disk)


class KnownBoot(NamedTuple):
    """A VM that has started from a file, so that its generation suits the guest there."""

    vm_name: str
    generation: int


def detached_from(vm: VirtualMachine, disk: VirtualDisk) -> DetachedDisk:
    """Return a disk that leaves its VM. The system disk remembers the VM's generation."""
    system_disk = _system_disk_of(vm)
    is_system_disk = system_disk is not None and system_disk.slot == disk.slot
    return DetachedDisk(replace(disk, shared=False, away=False), vm.name, vm.generation if is_system_disk else 0)


def _system_disk_of(vm: VirtualMachine) -> VirtualDisk | None:
    return min(vm.disks, key=lambda disk: bus_order(disk.slot), default=None)


def find_known_boot(cluster: Cluster, file: VirtualDisk) -> KnownBoot | None:
    """Return the VM that had a file or its parent as its system disk, or else one that builds on it."""
    for key in (file.key, (file.local_node, file.parent.lower())):
        detached = cluster.detached_disks.get(key)
        if detached is not None and detached.generation:
            return KnownBoot(detached.last_vm, detached.generation)
    vm = _vm_started_from(cluster, file)
    return None if vm is None else KnownBoot(vm.name, vm.generation)


def _vm_started_from(cluster: Cluster, file: VirtualDisk) -> VirtualMachine | None:
    """Return a VM whose system disk builds on a file or on its parent. Its generation suits that file."""
    parent = cluster.detached_disks.get((file.local_node, file.parent.lower()))
    image = file if parent is None else parent.disk
    for vm in map(cluster.vms.__getitem__, vms_on_image(cluster, image)):
        system_disk = _system_disk_of(vm)
        if system_disk is not None and image in parents_of(cluster, vm, system_disk):
            return vm
    return None


def is_old_format(file: VirtualDisk) -> bool:
    """Return whether a file is a VHD, and not a VHDX."""
    return file.path.lower().endswith((".vhd", ".avhd"))


def on_image(disk: VirtualDisk, image: VirtualDisk) -> VirtualDisk:
    """Return a new disk as a differencing disk, which has the size, the contents and the format of its image."""
    extension = "vhd" if is_old_format(image) else "vhdx"
    return replace(
        disk,
        name=f"{disk.name.rpartition('.')[0]}.{extension}",
        path=f"{disk.path.rpartition('.')[0]}.{extension}",
        kind=DiskKind.DIFFERENCING,
        size_bytes=image.size_bytes,
        file_bytes=first_file_bytes(DiskKind.DIFFERENCING, image.size_bytes),
        parent=image.path,
        contents=image.contents,
        is_size_assumed=image.is_size_assumed,
    )


def starting_file_problems(cluster: Cluster, machine: VirtualMachine, file: VirtualDisk) -> Iterator[Problem]:
    """Check that a planned VM can boot from a file, which is either its disk or the parent of that."""
    if machine.disks[0].key == file.key and (problem := attaching_problem(cluster, file)):
        yield problem
    yield from _boot_problems(cluster, machine, file)
    yield from _parent_problems(cluster, machine)


def _boot_problems(cluster: Cluster, machine: VirtualMachine, file: VirtualDisk) -> Iterator[Problem]:
    model = find_known_boot(cluster, file)
    if file.path.lower().endswith(".vhds"):
        yield Problem("kind", f"Can't start from {file.name} because it's a VHD Set.", "Select another disk.")
    elif machine.generation == 2 and is_old_format(file):
        text = f"A generation 2 virtual machine can't start from {file.name}, because it isn't a VHDX file."
        yield Problem("generation", text, "Select generation 1.")
    elif model is not None and model.generation != machine.generation:
        text = f"{machine.name} may not boot, because {model.vm_name} has started from {file.name} in generation"
        yield warning(
            "other-generation",
            f"{text} {model.generation}.",
            f"Select generation {model.generation}.",
            subject=machine.name,
        )


def _parent_problems(cluster: Cluster, machine: VirtualMachine) -> Iterator[Problem]:
    disk = machine.disks[0]
    for parent in images_of(cluster, machine):
        if _home_of(parent) == _home_of(disk):
            continue  # It's checked with the disk.
        place = home_name(cluster, parent.volume, parent.lun)
        if parent.local_node is not None:
            place = f"a local disk of {node_name(cluster, parent.local_node)}"
        if not disk_access(cluster, machine.owner, parent).is_there:
            text = f"{node_name(cluster, machine.owner)} can't access {parent.name}, which is on {place}."
            remedy = cluster.wording("Select another node or another image.", on_host="Select another image.")
            yield Problem("no-way", text, remedy)
        elif parent.volume is None and machine.highly_available:
            text = f"{machine.name} can't migrate or fail over, because {parent.name} is on {place}."
            yield warning("local-disk", text, "Select an image on a Cluster Shared Volume.", subject=machine.name)


def _home_of(disk: VirtualDisk) -> tuple[int | None, ...]:
    return (disk.volume, disk.lun, disk.local_node)
