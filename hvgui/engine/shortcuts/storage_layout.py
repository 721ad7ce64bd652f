"""Keeps the layout of the guests' disk traffic, which takes milliseconds to read for thousands of VMs.

Caches: which guest uses which LUN, the whole layout, and whether anything is redirected.
Stale when: `Cluster.access_changes`, `disk_changes` or `load_changes` has moved on. Most changes of disks don't change
where the traffic goes, so the changed disks are compared first.
Compared with `LayoutReader` in: tests/engine/shortcuts/test_fast_world.py.
"""

from copy import copy
from operator import attrgetter

import numpy as np
from msgspec.structs import astuple

from hvgui.cluster.cluster import Cluster, remembered_for_state
from hvgui.cluster.records.storage import VirtualDisk
from hvgui.cluster.values.ids import VmId
from hvgui.engine.physics.storage import StorageLayout
from hvgui.engine.shortcuts import read_only
from hvgui.engine.state.disk_layout import GuestDisks, LayoutReader, read_guest_disks, read_layout

_USE_OF_DISK = attrgetter("slot", "volume", "lun", "away", "contents", "shared")
"""All that a layout and its readers use of a disk."""
_NEVER_READ = (-1, -1, -1)
_guest_disks_of_state = remembered_for_state(read_guest_disks)
"""Each trial begins with a copy of the same state."""


class FastLayoutReader(LayoutReader):
    """Reads only the part of the layout that has changed."""

    def __init__(self) -> None:
        self._revisions = _NEVER_READ
        self._known: tuple[GuestDisks, StorageLayout] | None = None
        self._compared_disks: dict[VmId, tuple[VirtualDisk, ...]] = {}
        self._redirected_at = -1
        self._is_redirected = False

    def fork(self) -> FastLayoutReader:
        return copy(self)

    def layout(self, cluster: Cluster) -> StorageLayout:
        revisions = (cluster.access_changes, cluster.disk_changes, cluster.load_changes)
        if self._known is None or revisions != self._revisions:
            self._known = self._read_what_has_changed(cluster)
            self._revisions = revisions
        return self._known[1]

    def _read_what_has_changed(self, cluster: Cluster) -> tuple[GuestDisks, StorageLayout]:
        access_changes, disk_changes, load_changes = self._revisions
        if self._known and load_changes == cluster.load_changes and self._has_same_disks(cluster, since=disk_changes):
            if access_changes == cluster.access_changes:
                return self._known
            guest_disks = self._known[0]
        else:
            guest_disks = _guest_disks_of_state(cluster)
            self._compared_disks = guest_disks.disks
        layout = read_layout(cluster, guest_disks)
        for value in astuple(layout):
            if isinstance(value, np.ndarray):
                read_only(value)
        return guest_disks, layout

    def _has_same_disks(self, cluster: Cluster, since: int) -> bool:
        if cluster.disk_changes == since:
            return True
        before = self._compared_disks
        self._compared_disks = {vm.id: vm.disks for vm in cluster.vms.values()}
        return all(
            list(map(_USE_OF_DISK, disks)) == list(map(_USE_OF_DISK, before[vm]))
            for vm, disks in self._compared_disks.items()
            if disks is not before[vm]
        )

    def is_redirected(self, cluster: Cluster) -> bool:
        if cluster.vms_with_shared_disks:
            return self.layout(cluster).is_redirected
        if self._redirected_at != cluster.access_changes:
            self._redirected_at = cluster.access_changes
            self._is_redirected = super().is_redirected(cluster)
        return self._is_redirected
