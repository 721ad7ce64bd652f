"""What a failover on a copy has read of files and of free space, so that its result can serve a similar state.

It reads the disks of the VMs that fail or that may give way, the space for their memory files, and how busy the SANs
are from which they boot. See `cluster/rules/similar_states.py`.
"""

from collections import Counter
from collections.abc import Mapping
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.similar_states import has_same_files
from hvgui.cluster.rules.storage.volume_space import StoragePlace, has_less_room, memory_file_place
from hvgui.cluster.rules.vms.boots import load_that_delays_boots
from hvgui.cluster.values.ids import VmId, VolumeId
from hvgui.requests.checks.storage.storage_checks import CRITICAL_FREE_BYTES


class StorageUse(NamedTuple):
    """All that a failover's result depends on, among the things in which similar states differ."""

    vms: tuple[VirtualMachine, ...]
    ample_bytes: Mapping[VolumeId, int]
    """With so much room on a volume, no step of the failover lacks any."""
    tight_used_bytes: Mapping[VolumeId, int]
    """The space in use on the volumes that had less than that."""
    san_loads: tuple[float, ...]

    def is_same_in(self, cluster: Cluster) -> bool:
        """Return whether the failover takes the same course in a similar state."""
        if not has_same_files(cluster, self.vms) or load_that_delays_boots(cluster) != self.san_loads:
            return False
        return _used_bytes_where_tight(cluster, self.ample_bytes) == self.tight_used_bytes


class StorageWatch:
    """Collects the `StorageUse` of failovers that start from one state."""

    def __init__(self) -> None:
        self._file_bytes: dict[VmId, int] = {}
        """The largest memory file for which each VM may have asked."""
        self._taken_bytes = Counter[StoragePlace]()

    def note_vm(self, vm: VirtualMachine) -> None:
        """Note that a VM's disks are looked at, or the room for its memory file."""
        size_bytes = max(vm.memory_bytes, vm.memory.settings.startup_bytes)
        self._file_bytes[vm.id] = max(size_bytes, self._file_bytes.get(vm.id, 0))

    def note_taken(self, place: StoragePlace, size_bytes: int) -> None:
        """Note that files have grown. What they give back doesn't count, which errs on the safe side."""
        self._taken_bytes[place] += max(0, size_bytes)

    def use_in(self, cluster: Cluster) -> StorageUse:
        """Return what was noted. `cluster`: the state before the failure."""
        vms = tuple(map(cluster.vms.__getitem__, self._file_bytes))
        # No check asks for more than the files of all these VMs, on top of all that was taken.
        most_bytes = self._taken_bytes.copy()
        for vm in vms:
            if place := memory_file_place(cluster, vm):
                most_bytes[place] += self._file_bytes[vm.id]
        ample_bytes = {volume: most_bytes[StoragePlace(volume)] + CRITICAL_FREE_BYTES for volume in cluster.volumes}
        return StorageUse(
            vms, ample_bytes, _used_bytes_where_tight(cluster, ample_bytes), load_that_delays_boots(cluster)
        )


def _used_bytes_where_tight(cluster: Cluster, ample_bytes: Mapping[VolumeId, int]) -> dict[VolumeId, int]:
    return {
        volume: cluster.volumes[volume].used_bytes
        for volume, size_bytes in ample_bytes.items()
        if has_less_room(cluster, StoragePlace(volume), size_bytes)
    }
