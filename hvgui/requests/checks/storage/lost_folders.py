"""Checks for the folders of a VM that are apart from its disks: what it can't do without them, and who loses them."""

from collections.abc import Iterator, Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import Volume
from hvgui.cluster.records.vm_settings import FileUse, VmFolder
from hvgui.cluster.records.vms import VirtualMachine, needed_folders, recorded_folder
from hvgui.cluster.rules.storage.storage_access import disk_access, lost_folders
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.names import plural
from hvgui.requests.core.problems import Problem, vm_names, warning
from hvgui.requests.core.request import node_name

FOLDER_LOST = "folder-lost"
FOLDER_LEFT = "folder-left"

_WITHOUT_FOLDER = {
    FileUse.CHECKPOINTS: "No checkpoint can be taken without it.",
    FileUse.SMART_PAGING: "Without it, a restart fails on a node that is short of memory.",
}


def lost_folder_problems(cluster: Cluster, vm: VirtualMachine) -> tuple[Problem, ...]:
    """Check that a VM's own node can access the folders that it needs."""
    if not vm.folders:
        return ()
    return tuple(_refusal(cluster, vm, folder) for folder in lost_folders(cluster, vm)[:1])


def used_folder_problems(cluster: Cluster, vm: VirtualMachine, use: FileUse) -> tuple[Problem, ...]:
    """Check for a folder that only some requests write to."""
    folder = recorded_folder(vm, use)
    # Each node has a folder with a local path for itself.
    if folder is None or folder.local_node is not None:
        return ()
    if folder.is_removed:
        text = f"The {use.value} of {vm.name}, {folder.path}, is on a volume that was removed."
        return (Problem("no-way", text, "Move that folder with Move storage."),)
    if disk_access(cluster, vm.owner, folder.as_file).is_there:
        return ()
    return (_refusal(cluster, vm, folder),)


def _refusal(cluster: Cluster, vm: VirtualMachine, folder: VmFolder) -> Problem:
    text = f"{node_name(cluster, vm.owner)} can't access the {folder.use.value} of {vm.name} in {folder.path}."
    return Problem("no-way", text, "Restore that storage (path, LUN, SAN or volume) first.")


def folder_loss_warnings(before: Cluster, after: Cluster, vms: Sequence[VmId]) -> Iterator[Problem]:
    """Warn of the VMs among `vms` that keep running after a failure, but without a folder that they need."""
    losing: dict[FileUse, list[VmId]] = {}
    for vm in map(before.vms.__getitem__, vms):
        if not vm.folders or not vm.state.holds_memory or lost_folders(before, vm):
            continue
        for folder in lost_folders(after, vm)[:1]:
            losing.setdefault(folder.use, []).append(vm.id)
    for use, losers in losing.items():
        its = plural(len(losers), "its", "their")
        text = f"{vm_names(before, losers)} will lose access to {its} {use.value}, and may stop."
        consequence = "In the lab, such a VM keeps running, but can't be started, moved or failed over."
        yield warning(FOLDER_LOST, text, consequence, subject=vm_names(before, losers))


def removed_folder_problems(cluster: Cluster, volume: Volume) -> Iterator[Problem]:
    """Refuse to remove a volume with a folder that a VM needs, and warn of those that one will need later."""
    needing: dict[FileUse, list[VmId]] = {}
    others: dict[FileUse, list[VmId]] = {}
    for vm in map(cluster.vms.__getitem__, cluster.vms_with_folder_on(volume.id)):
        for folder in (folder for folder in vm.folders if folder.volume == volume.id):
            if folder in needed_folders(vm):
                needing.setdefault(folder.use, []).append(vm.id)
            elif folder.use is FileUse.CHECKPOINTS or _may_page(vm):
                others.setdefault(folder.use, []).append(vm.id)
    for use, vms in needing.items():
        text = f"Can't remove {volume.name} because it contains the {use.value} of {vm_names(cluster, vms)}."
        yield Problem("in-use", text, "Move that first, with Move VMs off or Move storage.")
    if needing:
        return
    for use, vms in others.items():
        text = f"{volume.name} contains the {use.value} of {vm_names(cluster, vms)}. {_WITHOUT_FOLDER[use]}"
        yield warning(FOLDER_LEFT, text, "Move that first, with Move VMs off or Move storage.", subject=volume.name)


def _may_page(vm: VirtualMachine) -> bool:
    """Return whether a VM can run with less memory than it needs to restart."""
    settings = vm.memory.settings
    return settings.least_bytes < settings.startup_bytes
