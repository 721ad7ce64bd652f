"""Warns of what isn't known about base images: where a move leaves them, and those that weren't read."""

from collections.abc import Iterator, Sequence

from hvgui.cluster.cluster import Cluster, remembered_until
from hvgui.cluster.records.gaps import FactGap, GapCause, Topic
from hvgui.cluster.records.protection import CHECKPOINT_FILES
from hvgui.cluster.records.storage import DiskKind, VirtualDisk
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.storage.base_images import all_images_of, is_used_by_others
from hvgui.cluster.rules.storage.file_users import disk_files
from hvgui.cluster.rules.vms.protection import chain_below
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.names import list_names, plural
from hvgui.cluster.values.units import format_bytes
from hvgui.requests.checks.storage.space_checks import read_again
from hvgui.requests.core.needs import unread_warning
from hvgui.requests.core.problems import Problem, vm_names, warning

IMAGE_MOVES_ALONG = "image-may-be-copied"


def moved_image_warnings(cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
    """Warn that a storage migration may copy a VM's images. Microsoft implies that it does, and doesn't say so."""
    images = all_images_of(cluster, vm)
    if not images:
        if any(_lacks_parent(file) for file in disk_files(vm)) and cluster.gaps.is_recorded:
            text = f"{vm.name} has a parent disk that wasn't read. The move may copy it, and take more space and time."
            yield warning(IMAGE_MOVES_ALONG, text, read_again(cluster), subject=vm.name)
        return
    names = list_names([image.name for image in images])
    subject = f"the base {plural(len(images), 'image', 'images')} {names}"
    if all(image.file_bytes for image in images):
        size = format_bytes(sum(image.file_bytes for image in images))
        text = f"Hyper-V may copy {subject} ({size}) with {vm.name}. The lab counts that copy."
    else:
        text = (
            f"Hyper-V may copy {subject} with {vm.name}. A size wasn't read, so the move can take more space and time."
        )
    remedy = f"Afterward, inspect the disks of {vm.name} to see which parent they use."
    if any(is_used_by_others(cluster, image, vm.id) for image in images):
        remedy = "Other VMs need the original. Back it up first, and check afterward that it's still there."
    yield warning(IMAGE_MOVES_ALONG, text, remedy, subject=vm.name)


def unread_image_warnings(cluster: Cluster, volume_name: str, vms: Sequence[VmId]) -> tuple[Problem, ...]:
    """Warn that these VMs with unread images may need a volume that is taken away."""
    if not vms:
        return ()
    needs = plural(len(vms), "needs", "need")
    names = vm_names(cluster, vms)
    text = f"It isn't known whether {names} {needs} {volume_name}, because not all parent disks were read."
    gap = FactGap(Topic.DISK_CHAINS, GapCause.MISSING, vms=tuple(vms))
    return (unread_warning(text, read_again(cluster), gap, subject=names),)


@remembered_until("disk_changes", "doubt_changes")
def vms_with_unread_images(cluster: Cluster) -> list[VmId]:
    """Return the VMs of which it wasn't read where all their images are."""
    if not cluster.gaps.is_recorded:
        return []
    return [vm.id for vm in cluster.vms.values() if _has_unread_image(vm)]


def _has_unread_image(vm: VirtualMachine) -> bool:
    for file in disk_files(vm):
        is_on_image = file.kind is DiskKind.DIFFERENCING and not _is_checkpoint_file(file)
        if is_on_image and (not file.parent or vm.protection.has_unread_chain):
            return True
    return False


def has_parent_of_unread_size(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether the lab lacks the size of a file below the oldest ones of a VM."""
    if any(not image.file_bytes for image in all_images_of(cluster, vm)):
        return True
    lowest_disks = vm.snapshots[0].disks if vm.snapshots else vm.disks
    return any(_has_unread_parent(vm, disk) for disk in lowest_disks if disk.kind is DiskKind.DIFFERENCING)


def _has_unread_parent(vm: VirtualMachine, disk: VirtualDisk) -> bool:
    if not _is_checkpoint_file(disk):
        return not disk.parent
    # Below the file of a checkpoint that isn't listed lies the VM's own disk, of which the lab has no record.
    chain = chain_below(vm, disk)
    return chain is None or not chain.has_all_sizes or vm.protection.has_unread_chain


def _lacks_parent(file: VirtualDisk) -> bool:
    return file.kind is DiskKind.DIFFERENCING and not file.parent and not _is_checkpoint_file(file)


def _is_checkpoint_file(file: VirtualDisk) -> bool:
    return file.path.lower().endswith(CHECKPOINT_FILES)
