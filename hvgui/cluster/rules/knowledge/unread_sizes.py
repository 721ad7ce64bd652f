"""What is known about disk files whose size wasn't read. The lab takes them for empty, so its figures are a minimum."""

from collections.abc import Iterable

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import VirtualDisk
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.knowledge.record_fact_sources import files_of


def max_unread_bytes(cluster: Cluster, vm: VirtualMachine, files: Iterable[VirtualDisk] | None = None) -> int:
    """Return how much more some or all files of a VM can hold than the lab counts. 0: nothing, or there is no bound."""
    if not cluster.gaps.is_recorded or source_of(cluster, Input.DISK_SIZES, vm).is_guess:
        return 0
    if files is None:
        files = files_of(vm)
    return sum(disk.size_bytes for disk in files if _counts_as_empty(cluster, disk))


def has_unbounded_files(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether a file of a VM can have any size, so that the time of a copy has no upper limit."""
    return source_of(cluster, RecordFact.FILE_SIZES, vm).is_guess and not max_unread_bytes(cluster, vm)


def max_files_bytes(cluster: Cluster, vm: VirtualMachine) -> int | None:
    """Return the most that the files of a VM can hold. None: their size was read, or there is no bound."""
    unread_bytes = max_unread_bytes(cluster, vm)
    if not unread_bytes:
        return None
    return unread_bytes + sum(disk.file_bytes for disk in files_of(vm))


def _counts_as_empty(cluster: Cluster, disk: VirtualDisk) -> bool:
    return not disk.file_bytes and source_of(cluster, RecordFact.FILE_SIZES, disk).is_guess
