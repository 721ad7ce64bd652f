"""Which files of a VM and of its checkpoints are the same disk."""

import re

from hvgui.cluster.records.snapshots import Snapshot, files
from hvgui.cluster.records.storage import VirtualDisk
from hvgui.cluster.records.vms import VirtualMachine

_CHECKPOINT_SUFFIX = re.compile(r"(?:_[0-9a-f-]{36})?(?:_\d{4,})?\.a(vhdx?)$", re.IGNORECASE)
"""What Hyper-V, and then a lab, append to the name of a disk's file for a checkpoint."""


def first_file_of(vm: VirtualMachine, disk: VirtualDisk) -> VirtualDisk:
    """Return the oldest file of a VM's checkpoints that a disk builds on, or else the disk itself."""
    unvisited = files(vm.snapshots, ())
    while disk.parent and disk.parent in unvisited:
        disk = unvisited.pop(disk.parent)
    return disk


def original_path_of(vm: VirtualMachine, disk: VirtualDisk) -> str:
    """Return the path that a disk has without checkpoints, or its name if it has no path."""
    first = first_file_of(vm, disk)
    # A deleted checkpoint with two children keeps its file, but no reading lists it.
    return _CHECKPOINT_SUFFIX.sub(r".\1", first.path or first.name)


def disks_missing_from(checkpoint: Snapshot, vm: VirtualMachine) -> list[VirtualDisk]:
    """Return the disks that a VM has and one of its checkpoints lacks."""
    kept_paths = {original_path_of(vm, disk).casefold() for disk in checkpoint.disks}
    return [disk for disk in vm.disks if original_path_of(vm, disk).casefold() not in kept_paths]
