"""The most memory that a guest demands, and how well that is known.

Memory settings last, so they are judged by the whole load: its pattern in a lab, or what was read on a real cluster.
"""

import dataclasses
import enum

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.sources import Input, Source
from hvgui.cluster.records.vm_settings import CurveKind, Load, LoadCurve
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.knowledge.facts import copied_origin, source_of
from hvgui.cluster.rules.vms.dynamic_memory import is_starving
from hvgui.cluster.rules.vms.played_demand import demand_to_keep
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.ids import VmId

_KINDS_IN_TABLES = (CurveKind.CONSTANT, CurveKind.BURSTY, CurveKind.RECORDED)


class DemandBasis(enum.Enum):
    """What is known about a guest's demand over time."""

    PATTERN = enum.auto()
    """The lab's load curve, which is all that the guest will ever do."""
    HOURLY_MEANS = enum.auto()
    """The history of a real VM. It hides peaks that are shorter than an hour."""
    MOMENTS = enum.auto()
    """Single readings of a real VM, without a history."""


@dataclasses.dataclass(frozen=True)
class PeakDemand:
    """The highest demand of a guest."""

    size_bytes: float
    basis: DemandBasis
    curve: LoadCurve
    """The demand over time, as a share of `startup_bytes`. With `MOMENTS`, it's empty."""
    startup_bytes: int
    is_reading: bool = False
    """Whether the peak is one reading, and not the top of the curve."""
    is_lower_bound: bool = False
    """Whether the peak is a table's only figure, perhaps a mean. That can show a shortage, but can't rule one out."""
    bound_bytes: int = 0
    """What a peak that the hourly means hide can have reached at most. 0: that isn't known."""


def find_peak_demand(cluster: Cluster, vm: VirtualMachine, now_seconds: float = 0.0) -> PeakDemand | None:
    """Return the peak of a guest's demand, or None if the demand is a guess.

    A caller that knows the lab's clock passes it, so that the part of a ramp that is over doesn't count.
    """
    startup_bytes = vm.memory.settings.startup_bytes
    curve = _remaining_curve(vm.load.memory, now_seconds)
    top_bytes = curve.highest * startup_bytes
    read_bytes = vm.reported.peak_demand_bytes or 0
    source = source_of_demand(cluster, vm)
    if source is Source.ENTERED:
        return PeakDemand(top_bytes, DemandBasis.PATTERN, curve, startup_bytes)
    if source.is_guess:
        if not read_bytes:
            return None
        return PeakDemand(read_bytes, DemandBasis.MOMENTS, LoadCurve(), startup_bytes, is_reading=True)
    size_bytes = max(top_bytes, read_bytes)
    if curve.kind is CurveKind.RECORDED:
        peak = PeakDemand(size_bytes, DemandBasis.HOURLY_MEANS, curve, startup_bytes, is_reading=read_bytes > top_bytes)
        return dataclasses.replace(peak, bound_bytes=vm.reported.demand_bound_bytes or 0)
    is_mean = curve.kind is CurveKind.CONSTANT and _has_listed_demand(cluster, vm)
    return PeakDemand(
        size_bytes, DemandBasis.MOMENTS, LoadCurve(), startup_bytes, is_reading=True, is_lower_bound=is_mean
    )


def source_of_demand(cluster: Cluster, vm: VirtualMachine) -> Source:
    """Return where a guest's demand is from. That of a clone is known no better than that of its original."""
    if copied := copied_origin(cluster, Input.MEMORY_DEMAND, vm):
        return copied.source
    if _has_listed_demand(cluster, vm):
        # A table has no figure for noise, so a steady demand with noise is one that hvgui has filled in.
        is_filled_in = vm.load.memory.kind is CurveKind.CONSTANT and vm.load.memory.noise > 0.0
        return Source.ESTIMATED if is_filled_in else Source.READ
    return source_of(cluster, Input.MEMORY_DEMAND, vm)


def replace_load(cluster: Cluster, vm: VirtualMachine, load: Load, *, is_played: bool = False) -> VirtualMachine:
    """Return a VM with a load that was entered. It remembers the demand of its table, which may be restored."""
    if _lacks_sources(cluster) and vm.reported.listed_demand_bytes is None and load.memory != vm.load.memory:
        vm = replace(vm, reported=replace(vm.reported, listed_demand_bytes=_top_bytes(vm)))
    return replace(vm, load=load, usual_demand=demand_to_keep(vm, load.memory, is_played=is_played))


def note_made_in_lab(cluster: Cluster, vm: VirtualMachine) -> VirtualMachine:
    """Return a new VM whose demand isn't taken for that of the lab's table."""
    if not _lacks_sources(cluster):
        return vm
    return replace(vm, reported=replace(vm.reported, listed_demand_bytes=0))


def _lacks_sources(cluster: Cluster) -> bool:
    """Unlike an inventory, a table leaves no record of where each value is from."""
    return is_imported(cluster) and not cluster.sources.is_recorded


def _has_listed_demand(cluster: Cluster, vm: VirtualMachine) -> bool:
    """A demand is that of the table unless it's known to have been replaced."""
    if not _lacks_sources(cluster) or vm.load.memory.kind not in _KINDS_IN_TABLES:
        return False
    listed_bytes = vm.reported.listed_demand_bytes
    # Another startup memory changes the share, and with it the rounding.
    return listed_bytes is None or abs(listed_bytes - _top_bytes(vm)) <= 1


def _top_bytes(vm: VirtualMachine) -> int:
    return round(vm.load.memory.highest * vm.memory.settings.startup_bytes)


def may_demand_more(vm: VirtualMachine, limit_bytes: int) -> bool:
    """Return whether the peak can be above a limit. That's quick enough to be asked of thousands of VMs."""
    top_bytes = vm.load.memory.highest * vm.memory.settings.startup_bytes
    return is_starving(max(top_bytes, vm.reported.peak_demand_bytes or 0), limit_bytes)


def note_read_demand(vm: VirtualMachine, demand_bytes: float) -> VirtualMachine:
    """Return a real VM that remembers a reading of its demand, if that is its highest so far."""
    if round(demand_bytes) <= (vm.reported.peak_demand_bytes or 0):
        return vm
    return replace(vm, reported=replace(vm.reported, peak_demand_bytes=round(demand_bytes)))


def forget_past_demand(cluster: Cluster, vm_id: VmId, now_seconds: float) -> Cluster:
    """Return a copy of the cluster in which a VM's finished ramp is a constant. Without one, nothing is copied."""
    vm = cluster.vms.get(vm_id)
    if vm is None:
        return cluster
    remaining = _remaining_curve(vm.load.memory, now_seconds)
    usual = vm.usual_demand
    if usual is not None:
        usual = replace(usual, curve=_remaining_curve(usual.curve, now_seconds))
    if remaining is vm.load.memory and usual == vm.usual_demand:
        return cluster
    present = cluster.fork()
    present.put(replace(replace_load(cluster, vm, replace(vm.load, memory=remaining)), usual_demand=usual))
    return present


def _remaining_curve(curve: LoadCurve, now_seconds: float) -> LoadCurve:
    """A ramp that has ended is a constant. All other patterns repeat."""
    if curve.kind is CurveKind.RAMP and now_seconds >= curve.peak_seconds + curve.period_seconds:
        return LoadCurve(level=max(0.0, curve.level + curve.swing), noise=curve.noise)
    return curve
