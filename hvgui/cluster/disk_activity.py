"""How much each disk of a VM reads and writes.

A guest's load says how many operations it needs in all. They are spread evenly over the disks that it can use, which is
an estimate: hvgui doesn't know which files a guest opens.
"""

from __future__ import annotations

from collections.abc import Mapping

import msgspec
import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.ids import VmId
from hvgui.cluster.storage import Slot, VirtualDisk


def disks_in_use(disks: tuple[VirtualDisk, ...]) -> list[VirtualDisk]:
    """Return the disks that a guest reads and writes: those that are online and have a formatted volume. If there is
    none, all of them, because the guest is being installed or uses them raw."""
    formatted = [disk for disk in disks if not disk.away and (disk.contents is None or disk.contents.is_usable)]
    return formatted or [disk for disk in disks if not disk.away]


class DiskActivity(msgspec.Struct, frozen=True, eq=False):
    """The disk access of all guests in one second.

    It only refers to what the engine has computed anyway, one entry for each VM and LUN. The values of single disks are
    worked out by `of`, so they cost nothing until they are shown.
    """

    disks: Mapping[VmId, tuple[VirtualDisk, ...]]
    entry_vm: NDArray[np.int64]
    entry_lun: NDArray[np.int64]
    entry_bytes_per_second: NDArray[np.float64]
    lun_volume: NDArray[np.int64]
    """By LUN: the volume that it carries, or -1."""
    local_bytes_per_second: NDArray[np.float64]
    """By VM: the traffic to its node's local disks."""
    new_bytes_per_second: Mapping[tuple[VmId, Slot], float]
    """What is written to create or format a new disk. One that is being created isn't attached yet."""

    def of(self, vm: VmId) -> dict[Slot, float]:
        """Return the bytes per second that each disk of a VM reads and writes."""
        disks = self.disks.get(vm, ())
        found = dict.fromkeys((disk.slot for disk in disks), 0.0)
        by_lun: dict[int | None, list[Slot]] = {}
        for disk in disks_in_use(disks):
            lun = disk.lun if disk.volume is None else int(np.flatnonzero(self.lun_volume == disk.volume)[0])
            by_lun.setdefault(lun, []).append(disk.slot)
        entries = np.flatnonzero(self.entry_vm == vm)
        served = dict(zip(self.entry_lun[entries].tolist(), self.entry_bytes_per_second[entries].tolist(), strict=True))
        for lun, slots in by_lun.items():
            rate = float(self.local_bytes_per_second[vm]) if lun is None else served[lun]
            found.update(dict.fromkeys(slots, rate / len(slots)))
        for (writer, slot), rate in self.new_bytes_per_second.items():
            if writer == vm:
                found[slot] = found.get(slot, 0.0) + rate
        return found
