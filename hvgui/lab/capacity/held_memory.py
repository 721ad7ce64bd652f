"""Keeps Dynamic Memory that VMs give back in the lab from counting as capacity.

The real VMs still have that memory. Without this, the mere time that an option takes would make it look better.
"""

from collections import Counter
from collections.abc import Iterator
from contextlib import suppress

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine, memory_file_volume, reserves_memory_file


def _running_dynamic(cluster: Cluster) -> Iterator[VirtualMachine]:
    return (vm for vm in cluster.vms.values() if vm.memory.settings.dynamic and vm.assigned_bytes)


class HeldMemory:
    """The memory of the VMs with Dynamic Memory: as it is now, or as it was read if that total is larger."""

    def __init__(self, cluster: Cluster) -> None:
        now = {vm.guid: vm.assigned_bytes for vm in _running_dynamic(cluster)}
        read = dict(now)
        own = cluster.readings.own
        if now and own is not None:
            with suppress(ValueError):  # A damaged reading adds nothing.
                read |= {vm.guid: vm.memory_bytes for vm in own.vms if vm.guid in now}
        elif cluster.readings.history:
            # A sample has no reading. Its history ends at the memory with which its VMs start.
            read = {vm.guid: vm.memory.settings.startup_bytes for vm in _running_dynamic(cluster)}
        self._bytes = max(now, read, key=lambda sizes: sum(sizes.values()))

    def _given_back(self, cluster: Cluster) -> Iterator[tuple[VirtualMachine, int]]:
        """Return how much less each VM has. That is negative for one that has more."""
        for vm in _running_dynamic(cluster):
            held_bytes = min(self._bytes.get(vm.guid, vm.assigned_bytes), vm.memory.settings.most_bytes)
            yield vm, held_bytes - vm.assigned_bytes

    def given_back_bytes(self, cluster: Cluster) -> int:
        """Return how much less the running VMs have in the same cluster, or in a later state of it."""
        return max(0, sum(size_bytes for _, size_bytes in self._given_back(cluster)))

    def with_files(self, cluster: Cluster) -> Cluster:
        """Return a cluster whose volumes are as full as before the memory files shrank with the memory."""
        freed = Counter[int | None]()
        for vm, size_bytes in self._given_back(cluster):
            if reserves_memory_file(cluster.profile, vm):
                freed[memory_file_volume(vm)] += size_bytes
        volumes = [volume for volume in cluster.volumes.values() if freed[volume.id] > 0]
        fuller = cluster.fork() if volumes else cluster
        for volume in volumes:
            fuller.put(replace(volume, used_bytes=min(volume.size_bytes, volume.used_bytes + freed[volume.id])))
        return fuller
