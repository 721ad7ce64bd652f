"""Lists the locations for the disks of new VMs, with their free space, and proposes one."""

from __future__ import annotations

import enum
from collections.abc import Sequence
from dataclasses import dataclass

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import LunUse, VolumeState
from hvgui.cluster.rules.storage_access import volume_state
from hvgui.cluster.values.ids import LunId, VolumeId
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.model.tree import name_key
from hvgui.gui.style.translate import tr
from hvgui.requests.checks.disk_plan import free_bytes
from hvgui.requests.checks.new_vm_checks import is_unused


class SpecialLocation(enum.Enum):
    """A location that isn't one volume or LUN."""

    AS_BEFORE = "as before"
    """Each disk is stored where that of the original is, or was."""
    LOCAL = "local"
    UNDECIDED = "undecided"
    """Every location has a drawback, so the user has to select one."""


Place = tuple[VolumeId | None, LunId | None] | SpecialLocation


@dataclass(frozen=True)
class DiskLocation:
    """A volume or a LUN."""

    name: str
    free_bytes: int
    volume: VolumeId | None = None
    lun: LunId | None = None

    @property
    def words(self) -> str:
        """Return the text for the list of locations. It is short, so that a narrow list shows all of it."""
        return tr("{place}, {free} free", place=self.name, free=format_bytes(max(0, self.free_bytes)))


def disk_locations_of(cluster: Cluster) -> tuple[DiskLocation, ...]:
    """Return Cluster Shared Volumes first, then the LUNs that can store files."""
    volumes = sorted(cluster.volumes.values(), key=lambda one: name_key(one.name))
    found = [DiskLocation(one.share or one.name, free_bytes(cluster, one.id, None), volume=one.id) for one in volumes]
    luns = [lun for lun in cluster.luns.values() if lun.use in (LunUse.AVAILABLE, LunUse.VM)]
    luns.sort(key=lambda one: name_key(one.name))
    found += [DiskLocation(lun.name, free_bytes(cluster, None, lun.id), lun=lun.id) for lun in luns]
    return tuple(found)


def proposed_location(cluster: Cluster, before: Sequence[str], need_bytes: int, full_bytes: int) -> Place:
    """Return a location that keeps no other VM from migrating. `before`: the names of the volumes, LUNs or nodes with
    the original's disks; `full_bytes`: the size to which the new disks can grow."""
    names = [name.casefold() for name in before]
    fitting = [one for one in disk_locations_of(cluster) if one.free_bytes >= need_bytes]
    online = (VolumeState.DIRECT, VolumeState.REDIRECTED)
    volumes = [(one, cluster.volumes[one.volume]) for one in fitting if one.volume is not None]
    volumes = [(one, volume) for one, volume in volumes if volume_state(cluster, volume) in online]
    if volumes:
        home, _ = max(volumes, key=lambda pair: (pair[1].name.casefold() in names[:1], pair[0].free_bytes))
        return (home.volume, None)
    unused = [one for one in fitting if one.lun is not None and is_unused(cluster, one.lun)]
    if unused:
        # Use the smallest one that the disks can't outgrow, to leave the large ones for Cluster Shared Volumes.
        home = min(unused, key=lambda one: (one.free_bytes < full_bytes, abs(one.free_bytes - full_bytes)))
        return (None, home.lun)
    shares_a_lun = any(lun.name.casefold() in names and cluster.vms_on_lun(lun.id) for lun in cluster.luns.values())
    return SpecialLocation.UNDECIDED if shares_a_lun else SpecialLocation.AS_BEFORE


def room_text(cluster: Cluster, needs: dict[tuple[VolumeId | None, LunId | None], int]) -> str:
    """Describe the free space in each location before and after."""
    lines = []
    for (volume, lun), need in needs.items():
        if volume is None and lun is None:
            lines.append(tr("{size} on the nodes' local disks", size=format_bytes(need)))
            continue
        if (volume if volume is not None else lun) not in (cluster.volumes if volume is not None else cluster.luns):
            continue
        name = cluster.volumes[volume].name if volume is not None else cluster.luns[LunId(lun or 0)].name
        free = free_bytes(cluster, volume, lun)
        words = "{place}: {free} free, {need} needed, {left} left"
        if need > free:
            words = "{place}: not enough space ({free} free, {need} needed)"
        sizes = {
            "free": format_bytes(max(0, free)),
            "need": format_bytes(need),
            "left": format_bytes(max(0, free - need)),
        }
        lines.append(tr(words, place=name, **sizes))
    return "\n".join(lines)
