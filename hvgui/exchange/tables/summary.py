"""The totals and the largest VMs of a list, which let its owner see at once whether it was misread."""

import heapq
from collections.abc import Sequence

import msgspec

from hvgui.cluster.values.names import count_of
from hvgui.cluster.values.units import format_bytes
from hvgui.exchange.tables.table import ListedVm

_LARGEST = 3


class ListSummary(msgspec.Struct, frozen=True):
    """All VMs of a list, including those that are off and templates."""

    vms: int
    running: int
    vcpus: int
    memory_bytes: int
    disk_bytes: int
    largest: tuple[ListedVm, ...]
    """The VMs with the most memory, and the one with the largest disks."""

    @property
    def totals(self) -> str:
        """Return `4 VMs (3 running) with 10 virtual processors, 160 GB of memory and 1.3 TB of disks`."""
        vms = count_of(self.vms, "VM")
        if self.running != self.vms:
            vms += f" ({self.running:,} running)"
        memory = format_bytes(self.memory_bytes)
        disks = _disks(self.disk_bytes)
        return f"{vms} with {count_of(self.vcpus, 'virtual processor')}, {memory} of memory and {disks}"


def summarize(vms: Sequence[ListedVm]) -> ListSummary:
    """Return the totals and the largest VMs."""
    largest = heapq.nlargest(_LARGEST, vms, key=lambda vm: (vm.memory_bytes, vm.disk_bytes, vm.vcpus))
    most_disks = max(vms, key=lambda vm: vm.disk_bytes, default=None)
    if most_disks is not None and all(vm.disk_bytes < most_disks.disk_bytes for vm in largest):
        largest.append(most_disks)
    return ListSummary(
        len(vms),
        sum(vm.runs for vm in vms),
        sum(vm.vcpus for vm in vms),
        sum(vm.memory_bytes for vm in vms),
        sum(vm.disk_bytes for vm in vms),
        tuple(largest),
    )


def describe_vm(vm: ListedVm) -> str:
    """Return `SQL01: 8 processors, 64 GB of memory, 2 TB of disks`."""
    memory = format_bytes(vm.memory_bytes)
    return f"{vm.name}: {count_of(vm.vcpus, 'processor')}, {memory} of memory, {_disks(vm.disk_bytes)}"


def _disks(size_bytes: int) -> str:
    if size_bytes:
        return f"{format_bytes(size_bytes)} of disks"
    return "no disk sizes"
