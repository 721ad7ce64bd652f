"""Keeps requests from deleting, moving or rewriting a disk file that another VM needs."""

from collections.abc import Iterable, Iterator, Sequence

from hvgui.cluster.cluster import Cluster, remembered_until
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.storage import DiskKind, VirtualDisk
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.results.harm_answer import WRITES_TO_PARENT
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.base_images import vms_on_image
from hvgui.cluster.rules.storage.file_users import other_users, real_path, vms_built_on
from hvgui.cluster.rules.storage.written_images import changed_image, why_disks_dont_open, writers_of_images
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.names import list_names, plural
from hvgui.cluster.values.windows_paths import file_name_of
from hvgui.requests.core.problems import Problem, warning
from hvgui.requests.core.request import node_name

FILE_NEEDED = "file-needed"
CHANGES_PARENT = "changes-parent"
IMAGE_IN_USE = "image-in-use"


def needed_file_problems(
    cluster: Cluster, vm: VirtualMachine | None, disks: Iterable[VirtualDisk], action: str, remedy: str = ""
) -> tuple[Problem, ...]:
    """Refuse an action, such as `delete data.vhdx`, if a VM besides `vm` needs one of these files.

    Disks that are shared on purpose have rules of their own.
    """
    vm_id = None if vm is None else vm.id
    for disk in disks:
        if disk.shared or disk.kind is DiskKind.PHYSICAL:
            continue
        path = disk.path if vm is None else real_path(vm, disk)
        users = other_users(cluster, (disk.local_node, path), vm_id)
        if users:
            names = user_names(cluster, users, vm)
            text = f"Can't {action} because {names} {plural(len(users), 'needs', 'need')} {path}."
            return (Problem(FILE_NEEDED, text, remedy or f"Remove the disk that uses it from {names} first."),)
    return ()


def unread_user_warnings(cluster: Cluster, vm: VirtualMachine | None, files: str) -> Iterator[Problem]:
    """Warn before `files` are deleted, if it wasn't read which files a VM besides `vm` needs."""
    if not is_imported(cluster):
        return
    for other in _vms_with_unread_files(cluster):
        if vm is None or other != vm.id:
            name = user_names(cluster, [cluster.vms[other]], vm)
            text = f"It isn't known whether {name} needs {files}, because not all of its files were read."
            yield warning("not-read", text, f"Read the {cluster.noun} again, or keep the files.", subject=name)
            return


@remembered_until("doubt_changes")
def _vms_with_unread_files(cluster: Cluster) -> list[VmId]:
    return [
        vm.id
        for vm in cluster.vms.values()
        if vm.protection.has_unread_chain or (not vm.disks and source_of(cluster, RecordFact.DISK_LIST, vm).is_guess)
    ]


def unopened_disk_problems(cluster: Cluster, vm: VirtualMachine) -> tuple[Problem, ...]:
    """Return why a start fails on a base image. It only does so once it has begun, as in Hyper-V."""
    if why := why_disks_dont_open(cluster, vm):
        return (warning(IMAGE_IN_USE, f"{vm.name} can't start because {why}.", subject=vm.name),)
    return ()


def written_parent_warnings(cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
    """Warn before a VM starts whose disk is the parent of another VM's, as that of a template may be."""
    # Health's finding says it for a VM whose own image is written to.
    if not changed_image(cluster, vm) and not any(writers_of_images(cluster, vm)):
        yield from unopened_disk_problems(cluster, vm)
    yield from ruined_disk_warnings(cluster, vm)


def is_off(vm: VirtualMachine) -> bool:
    """Return whether a start would boot a VM, rather than resume it. A stopped role doesn't tell."""
    return vm.state in (VmState.OFF, VmState.CRITICAL) or vm.is_unlisted


def ruined_disk_warnings(cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
    """Warn of the other VMs that a start damages. It's a loss if it starts from off, and one of them is still whole."""
    for disk in vm.disks:
        if children := children_of(cluster, vm, disk):
            file_name = file_name_of(disk.path).casefold()
            is_any_whole = any(changed_image(cluster, child).casefold() != file_name for child in children)
            code = WRITES_TO_PARENT if is_off(vm) and is_any_whole else CHANGES_PARENT
            names = user_names(cluster, children, vm)
            text = f"Starting {vm.name} damages the disks of {names}, which have {disk.name} as their parent."
            yield warning(code, text, "Leave it off, and start a copy of it.", subject=vm.name)


def children_of(cluster: Cluster, vm: VirtualMachine, disk: VirtualDisk) -> list[VirtualMachine]:
    """Return the other VMs that build on a disk. What was read can name it in a way that the records don't."""
    children = set(vms_on_image(cluster, disk))
    if is_imported(cluster):
        read = vms_built_on(cluster, real_path(vm, disk))
        children.update(child.id for child in read if disk.local_node in (None, child.owner))
    return [cluster.vms[child] for child in sorted(children - {vm.id})]


def user_names(cluster: Cluster, users: Sequence[VirtualMachine], vm: VirtualMachine | None) -> str:
    """Return the names of VMs for a sentence about `vm`, whose name one of them may have too."""
    names = []
    for user in users:
        if vm is not None and user.name.casefold() == vm.name.casefold():
            names.append(f"the other {user.name} on {node_name(cluster, user.owner)}")
        else:
            names.append(user.name)
    return list_names(names)
