"""Whether a lab stands for a real cluster, where a real VM has its DVD drives, and how much memory it can get."""

from itertools import islice

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.sources import InputSources
from hvgui.cluster.records.storage import Controller, Slot
from hvgui.cluster.records.vm_settings import ReportedMemoryStatus
from hvgui.cluster.records.vms import VirtualMachine

_NO_SOURCES = InputSources()
_IDE_DVD_SLOTS = ((Controller.IDE, 1, 0), (Controller.IDE, 1, 1), (Controller.IDE, 0, 1))
_SCSI_DVD_SLOTS = tuple((Controller.SCSI, 0, location) for location in range(1, 64))


def is_imported(cluster: Cluster) -> bool:
    """Return whether the lab stands for a real cluster, from an inventory or a table, so that a fact can be unread.

    Any one of these marks is enough.
    """
    if cluster.gaps.is_recorded or cluster.collected or cluster.readings.by_date:
        return True
    # The engine asks many times a second, and comparing is quicker than asking.
    return cluster.sources != _NO_SOURCES and cluster.sources.is_recorded


def dvd_slots_of(vm: VirtualMachine) -> tuple[Slot, ...]:
    """Return the slots of the VM's DVD drives. If they weren't read, these are the usual ones."""
    if vm.dvd_slots is not None:
        return vm.dvd_slots
    taken = {disk.slot for disk in vm.disks}
    if vm.generation == 2:
        free = (slot for slot in _SCSI_DVD_SLOTS if slot not in taken)
        return tuple(islice(free, len(vm.discs)))
    # A new VM of generation 1 has a drive even without a disc.
    if not vm.discs:
        return tuple(slot for slot in _IDE_DVD_SLOTS[:1] if slot not in taken)
    return tuple(slot for slot in _IDE_DVD_SLOTS if slot not in taken)[: len(vm.discs)]


def is_stuck(vm: VirtualMachine) -> bool:
    """Return whether a VM has Dynamic Memory, but its guest didn't take any when the real VM was read."""
    return vm.memory_status is ReportedMemoryStatus.STUCK and vm.memory.settings.dynamic


def reachable_bytes(vm: VirtualMachine) -> int:
    """Return the most memory that a guest can get. One that takes none keeps what it has, or what it starts with."""
    return vm.memory_bytes if is_stuck(vm) else vm.memory.settings.most_bytes
