"""The file that Hyper-V keeps beside a VM's disks for its memory (`.bin`, from 2016 on `.vmrs`).

A running VM reserves it so that it can be saved at any time: up to 2008 R2 always, from 2012 on only if its automatic
stop action is Save. A saved VM has its memory in it. A volume's `used_bytes` and `Cluster.lun_used_bytes` include
these files. A node's own disk has no size in hvgui, so there is always room on it.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable

from hvgui.cluster.ids import LunId, VolumeId
from hvgui.cluster.machines import VirtualMachine, VmState
from hvgui.cluster.profiles import Profile
from hvgui.cluster.storage import DiskKind
from hvgui.cluster.vm_settings import StopAction


def reserves_memory_file(profile: Profile, vm: VirtualMachine) -> bool:
    """Return whether a VM has the file while it runs."""
    return vm.automatic.stop is StopAction.SAVE or not profile.features.drain


def memory_file_bytes(profile: Profile, vm: VirtualMachine) -> int:
    """Return the size of a VM's memory file. That of a failed VM is still there."""
    if vm.state is VmState.OFF:
        return 0
    is_written = vm.state in (VmState.SAVING, VmState.SAVED, VmState.RESTORING)
    return vm.memory_bytes if is_written or reserves_memory_file(profile, vm) else 0


def memory_file_volume(vm: VirtualMachine) -> VolumeId | None:
    """Return the volume with a VM's memory file: that of its first virtual disk. None: that isn't on a volume."""
    return next((disk.volume for disk in vm.disks if disk.kind is not DiskKind.PHYSICAL), None)


def memory_file_lun(vm: VirtualMachine) -> LunId | None:
    """Return the dedicated LUN with a VM's memory file. None: its first virtual disk is somewhere else."""
    first = next((disk for disk in vm.disks if disk.kind is not DiskKind.PHYSICAL), None)
    return first.lun if first is not None and first.volume is None else None


def memory_files(profile: Profile, vms: Iterable[VirtualMachine]) -> Counter[VolumeId]:
    """Return how much the memory files of these VMs use on each volume."""
    found = Counter[VolumeId]()
    for vm in vms:
        volume = memory_file_volume(vm)
        if volume is not None:
            found[volume] += memory_file_bytes(profile, vm)
    return found
