"""How the load of a VM and the fullness of a volume become their colors on cards."""

import enum
from collections import Counter
from collections.abc import Callable, Sequence
from typing import Any

import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import Volume
from hvgui.cluster.records.vms import Priority, VirtualMachine
from hvgui.cluster.results.metrics import MetricsSample
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.knowledge.assumed_figures import (
    MEMORY_DEMAND,
    rests_on_stand_in,
    vms_with_stand_in,
)
from hvgui.cluster.values.ids import VmId
from hvgui.gui.cards.card_style import CATEGORIES, FIRST_CATEGORY, NO_SHADE, RAMP_SHADES
from hvgui.gui.model.cluster_view import Refresh
from hvgui.gui.model.terms import is_simulated
from hvgui.gui.style.translate import tr
from hvgui.requests.verdicts.storage_statements import fullness

Shades = NDArray[np.uint8]
"""The shade of each VM, by its ID."""
Key = tuple[tuple[int, str], ...]
"""Shades with their meanings. Empty for the scale from 0 to 100 %."""

_PRIORITIES = {
    Priority.HIGH: (4, "High"),
    Priority.MEDIUM: (2, "Medium"),
    Priority.LOW: (0, "Low"),
    Priority.NO_AUTO_START: (NO_SHADE, "No auto start"),
}


def ramp_shades(shares: NDArray[np.floating[Any]]) -> NDArray[np.uint8]:
    """Return the shade for each share from 0 to 1. What wasn't measured has none."""
    steps = np.clip(shares * RAMP_SHADES, 0, RAMP_SHADES - 1)
    return np.asarray(np.nan_to_num(steps, nan=NO_SHADE), dtype=np.uint8)


def fullness_tone(volume: Volume) -> Rating | None:
    """Return a rating only for a volume that is full or nearly full."""
    rating = fullness(volume)
    return rating if rating.is_trouble else None


class TileColoring(enum.Enum):
    """What the color of a tile stands for. The value is its title."""

    CPU = "CPU usage"
    PRESSURE = "Memory pressure"
    VOLUME = "Volume"
    PRIORITY = "Priority"
    TAG = "Tag"

    @property
    def is_measured(self) -> bool:
        """Whether the shades change with every sample."""
        return self in (TileColoring.CPU, TileColoring.PRESSURE)


_INPUTS_OF_COLORING = {TileColoring.CPU: (Input.CPU_LOAD,), TileColoring.PRESSURE: MEMORY_DEMAND}


class UnshadedVms:
    """The VMs whose load is only assumed, so that it gives their tiles no color. Each is asked once per change."""

    def __init__(self) -> None:
        self._made_from: object = None
        self._inputs: tuple[Input, ...] = ()
        self._vms: set[VmId] = set()

    def follow(self, cluster: Cluster, refresh: Refresh) -> None:
        """Ask those again that have changed."""
        if refresh.replaced:
            self._made_from = None
        for vm in self._vms.intersection(refresh.vms):
            if vm not in cluster.vms or not rests_on_stand_in(cluster, cluster.vms[vm], *self._inputs):
                self._vms.remove(vm)

    def vms(self, coloring: TileColoring, cluster: Cluster) -> list[VmId]:
        """Return the IDs of the unshaded VMs. A followed cluster has none, because it measures its loads."""
        made_from = (coloring, id(cluster.sources), cluster.last_vm_id)
        if made_from != self._made_from:
            self._made_from = made_from
            self._inputs = _INPUTS_OF_COLORING.get(coloring, ()) if is_simulated() else ()
            self._vms = vms_with_stand_in(cluster, *self._inputs)
        return list(self._vms)


def shades_of(coloring: TileColoring, cluster: Cluster, sample: MetricsSample | None) -> tuple[Shades, Key]:
    """Return the shades of all VMs, and what they mean."""
    shades = np.full(cluster.last_vm_id + 1, NO_SHADE, dtype=np.uint8)
    if coloring.is_measured:
        if sample is not None:
            shares = sample.vm_cpu_share
            if coloring is TileColoring.PRESSURE:
                shares = sample.vm_memory_demand_bytes / np.maximum(sample.vm_memory_bytes, 1.0)
            known = min(len(shares), len(shades))
            shades[:known] = ramp_shades(shares[:known])
        return shades, ()
    if coloring is TileColoring.PRIORITY:
        shades[list(cluster.vms)] = [_PRIORITIES[vm.priority][0] for vm in cluster.vms.values()]
        return shades, tuple((shade, tr(title)) for shade, title in _PRIORITIES.values())
    if coloring is TileColoring.TAG:
        return shades, _by_category(shades, cluster, lambda vm: vm.tags)
    volumes = cluster.volumes
    return shades, _by_category(
        shades, cluster, lambda vm: [volumes[disk.volume].name for disk in vm.disks[:1] if disk.volume is not None]
    )


def _by_category(shades: Shades, cluster: Cluster, names_of: Callable[[VirtualMachine], Sequence[str]]) -> Key:
    """Give the most common names a shade each, and each VM the shade of the first of them that it has."""
    names = [names_of(vm) for vm in cluster.vms.values()]
    counts = Counter(name for vm_names in names for name in vm_names)
    common = sorted(name for name, _ in counts.most_common(CATEGORIES))
    shade_of = {name: FIRST_CATEGORY + number for number, name in enumerate(common)}
    vm_shades = [next((shade_of[name] for name in vm_names if name in shade_of), NO_SHADE) for vm_names in names]
    shades[list(cluster.vms)] = vm_shades
    used = set(vm_shades)
    key = [(shade, name) for name, shade in shade_of.items() if shade in used]
    if NO_SHADE in used:
        key.append((NO_SHADE, tr("Other") if len(counts) > CATEGORIES else tr("None")))
    return tuple(key)
