"""Free space for growing disks. When it runs out, Hyper-V pauses VMs, so that no data is lost: up to 2012 R2 all whose
disks grow there, from 2016 on the one whose disk has to. A VM also needs room for its memory file, and storage that
answers in time."""

from __future__ import annotations

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.machines import VirtualMachine, VmState
from hvgui.cluster.memory_files import memory_file_lun, memory_file_volume, reserves_memory_file
from hvgui.cluster.slow_storage import slow_san
from hvgui.cluster.storage import DiskKind, VirtualDisk
from hvgui.cluster.units import MIB, format_bytes, format_seconds
from hvgui.requests.problems import Problem, warning

CRITICAL_FREE_BYTES = 200 * MIB
"""With less free space than this, Hyper-V up to 2012 R2 pauses the VMs whose disks grow on the volume."""
BLOCK_BYTES = 32 * MIB
"""The increment by which a dynamic VHDX grows."""
LOW_SHARE = 0.1
"""A volume or LUN with less than this share free causes a warning."""
GROWING = (DiskKind.DYNAMIC, DiskKind.DIFFERENCING)


def place_of(cluster: Cluster, disk: VirtualDisk) -> tuple[str, int, int] | None:
    """Return name, size and free bytes of the volume or LUN that has a file. None: it's on a node's own disk."""
    if disk.volume is not None:
        volume = cluster.volumes[disk.volume]
        return (volume.name, volume.size_bytes, max(0, volume.size_bytes - volume.used_bytes))
    if disk.lun is not None:
        lun = cluster.luns[disk.lun]
        return (lun.name, lun.size_bytes, max(0, lun.size_bytes - cluster.lun_used_bytes(lun.id)))
    return None


def full(cluster: Cluster, vm: VirtualMachine) -> str:
    """Return which location is too full for the VM's disks to grow, so that it stays paused, as a sentence fragment.
    Empty: none. From 2016 on, that lasts until the VM is resumed.
    """
    if vm.lacks_room:
        return without_room(cluster, vm) or "its disks had no room to grow"
    if not cluster.profile.failures.full_volume_pauses_all:
        return ""
    place = _place_below(cluster, vm, CRITICAL_FREE_BYTES)
    return f"{place} has less than {format_bytes(CRITICAL_FREE_BYTES)} of free space" if place else ""


def without_room(cluster: Cluster, vm: VirtualMachine) -> str:
    """Return where a disk of the VM has no space to grow, as a sentence fragment. Empty if all have space."""
    place = _place_below(cluster, vm, BLOCK_BYTES)
    return f"{place} has no room for its disks to grow" if place else ""


def _place_below(cluster: Cluster, vm: VirtualMachine, least_bytes: int) -> str:
    """The name of a volume or LUN with less free space on which a disk of the VM can still grow."""
    for disk in vm.disks:
        if disk.kind not in GROWING or disk.file_bytes >= disk.size_bytes:
            continue
        if disk.volume is not None:
            volume = cluster.volumes[disk.volume]
            name, free = volume.name, volume.size_bytes - volume.used_bytes
        elif disk.lun is not None:
            lun = cluster.luns[disk.lun]
            name, free = lun.name, lun.size_bytes - cluster.lun_used_bytes(lun.id)
        else:
            continue
        if free < least_bytes:
            return name
    return ""


def start_room_problems(cluster: Cluster, vm: VirtualMachine) -> tuple[Problem, ...]:
    """Check that a VM that is off finds room for its memory file."""
    if vm.state is not VmState.OFF or not reserves_memory_file(cluster.profile, vm):
        return ()
    other = ", or change its automatic stop action" if cluster.profile.features.drain else ""
    return _file_problems(cluster, vm, f"{vm.name} can't start", f"Free some space{other}.")


def save_room_problems(cluster: Cluster, vm: VirtualMachine) -> tuple[Problem, ...]:
    """Check that there is room to save a VM that hasn't reserved any."""
    if reserves_memory_file(cluster.profile, vm):
        return ()
    return _file_problems(cluster, vm, f"{vm.name} can't be saved", "Free some space.")


def _file_problems(cluster: Cluster, vm: VirtualMachine, refusal: str, remedy: str) -> tuple[Problem, ...]:
    volume, lun = memory_file_volume(vm), memory_file_lun(vm)
    is_there = volume in cluster.volumes or lun in cluster.luns
    place = place_of(cluster, VirtualDisk("", 0, volume=volume, lun=lun)) if is_there else None
    if place is None or vm.memory_bytes <= place[2]:
        return ()
    text = f"{refusal} because {place[0]} has less than {format_bytes(vm.memory_bytes)} free for its memory file."
    return (Problem("no-room", text, remedy),)


def slow_storage_problems(cluster: Cluster, vm: VirtualMachine) -> tuple[Problem, ...]:
    """Warn if the storage of a VM answers so slowly that everything takes longer."""
    san = slow_san(cluster, vm.disks)
    if san is None:
        return ()
    text = f"{san.name}, which stores {vm.name}, takes {format_seconds(san.latency_seconds)} for each operation."
    return (warning("slow-storage", f"{text} This takes longer than usual.", "Fix the latency of the storage first."),)
