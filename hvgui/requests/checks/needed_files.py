"""Keeps requests from deleting, moving or rewriting a disk file that another VM needs."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import DiskKind, VirtualDisk
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.file_users import other_users, real_path
from hvgui.cluster.values.names import list_names, plural
from hvgui.requests.core.problems import Problem
from hvgui.requests.core.request import node_name

FILE_NEEDED = "file-needed"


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


def user_names(cluster: Cluster, users: Sequence[VirtualMachine], vm: VirtualMachine | None) -> str:
    """Return the names of VMs for a sentence about `vm`, whose name one of them may have too."""
    names = []
    for user in users:
        if vm is not None and user.name.casefold() == vm.name.casefold():
            names.append(f"the other {user.name} on {node_name(cluster, user.owner)}")
        else:
            names.append(user.name)
    return list_names(names)
