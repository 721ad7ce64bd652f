"""Plans the one click that inflates a VM's balloon.

The node's other VMs take its memory away, or, if they can't, the guest's own demand falls. The balloon only holds
memory that the guest once had, so a guest at its minimum gets more first.
"""

from dataclasses import dataclass, field

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vm_settings import CurveKind, LoadCurve
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.vms.dynamic_memory import HOT_ADD_BYTES_PER_SECOND, takes_part, target_bytes, why_it_stands
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import GIB
from hvgui.gui.features.vms.memory.demand_patterns import steady_demand
from hvgui.gui.features.vms.memory.final_memory import find_lasting_demand
from hvgui.gui.style.translate import tr

_MAX_GROWTH_BYTES = 4 * GIB
"""More would keep the user waiting for the balloon."""
_VISIBLE_SHARE = 0.1
"""A balloon below this share of the guest's memory is hard to see."""
_HOLD_SECONDS = 3.0
_CHANGE_SECONDS = 2.0


@dataclass(frozen=True)
class BalloonInflation:
    """What one click does. Without `demands`, the balloon can't be inflated."""

    explanation: str
    """What will happen, or why nothing can."""
    demands: dict[VmId, LoadCurve] = field(default_factory=dict)
    by_rivals: bool = False
    """Whether the node runs out of memory."""


@dataclass(frozen=True)
class _Peak:
    """How far a guest can grow first, so that there is something to take back."""

    assigned_bytes: float
    demand_bytes: float
    end_seconds: float


def rivals_of(cluster: Cluster, vm: VirtualMachine) -> tuple[VirtualMachine, ...]:
    """Return the other VMs on a VM's node whose memory follows their demand."""
    others = (cluster.vms[rival] for rival in cluster.vms_on(vm.owner) if rival != vm.id)
    return tuple(rival for rival in others if takes_part(cluster, rival))


def is_squeezed(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether all rivals of a VM demand their maximum, or are about to."""
    rivals = rivals_of(cluster, vm)
    return bool(rivals) and all(_final_demand_bytes(rival) >= rival.memory.settings.most_bytes - 1 for rival in rivals)


def is_peak(curve: LoadCurve) -> bool:
    """Return whether a demand is the peak that `plan_squeeze` makes."""
    return curve.kind is CurveKind.RAMP and curve.period_seconds == _CHANGE_SECONDS and curve.swing < 0.0


def plan_squeeze(
    cluster: Cluster, vm: VirtualMachine, begin_seconds: float, balloon_bytes: float = 0.0
) -> BalloonInflation:
    """Return the demands that inflate the balloon, if they apply by `begin_seconds` on the lab's clock."""
    if not takes_part(cluster, vm):
        return BalloonInflation(why_it_stands(cluster, vm) or tr("Only a VM with Dynamic Memory has a balloon."))
    settings = vm.memory.settings
    peak = _possible_peak(cluster, vm, begin_seconds)
    if peak.assigned_bytes - settings.least_bytes >= _VISIBLE_SHARE * peak.assigned_bytes:
        return _by_rivals(cluster, vm, peak) or _by_own_demand(vm, peak, balloon_bytes)
    if peak.assigned_bytes < settings.most_bytes:
        text = "{vm} is near its minimum, and {node} has no memory available. Lower the minimum."
        return BalloonInflation(tr(text, vm=vm.name, node=cluster.nodes[vm.owner].name))
    return BalloonInflation(tr("The minimum and maximum are too close for the balloon. Widen the range."))


def _possible_peak(cluster: Cluster, vm: VirtualMachine, begin_seconds: float) -> _Peak:
    growth_bytes = min(_MAX_GROWTH_BYTES, max(0, cluster.free_bytes_on(vm.owner)))
    peak_bytes = min(vm.memory.settings.most_bytes, vm.assigned_bytes + growth_bytes)
    growth_seconds = (peak_bytes - vm.assigned_bytes) / HOT_ADD_BYTES_PER_SECOND
    return _Peak(peak_bytes, _without_buffer(vm, peak_bytes), begin_seconds + growth_seconds + _HOLD_SECONDS)


def _by_rivals(cluster: Cluster, vm: VirtualMachine, peak: _Peak) -> BalloonInflation | None:
    if is_squeezed(cluster, vm):
        return None
    rivals = rivals_of(cluster, vm)
    wanted_bytes = min(vm.assigned_bytes, target_bytes(_final_demand_bytes(vm), vm.memory.settings))
    if _rivals_can_take(cluster, vm, wanted_bytes):
        demands = {rival.id: steady_demand(rival, rival.memory.settings.most_bytes) for rival in rivals}
        text = "Squeeze lets the other VMs demand their maximum, so that {node} runs out of memory."
        return BalloonInflation(tr(text, node=cluster.nodes[vm.owner].name), demands, by_rivals=True)
    if not _rivals_can_take(cluster, vm, peak.assigned_bytes):
        return None
    demands = {vm.id: steady_demand(vm, peak.demand_bytes)}
    for rival in rivals:
        maximum_bytes = rival.memory.settings.most_bytes
        demands[rival.id] = _change(rival, _final_demand_bytes(rival), maximum_bytes, peak.end_seconds)
    text = "Squeeze gives {vm} more memory. Then the other VMs demand more, and take it away again."
    return BalloonInflation(tr(text, vm=vm.name), demands, by_rivals=True)


def _by_own_demand(vm: VirtualMachine, peak: _Peak, balloon_bytes: float) -> BalloonInflation:
    demand_bytes = min(_final_demand_bytes(vm), _without_buffer(vm, vm.assigned_bytes))
    if vm.assigned_bytes - vm.memory.settings.least_bytes >= 2 * _VISIBLE_SHARE * vm.assigned_bytes:
        return BalloonInflation(
            tr("Lowering the demand inflates the balloon."), {vm.id: steady_demand(vm, demand_bytes / 2)}
        )
    if balloon_bytes >= _VISIBLE_SHARE * vm.assigned_bytes:  # A peak would empty it.
        text = "The balloon is inflated, and {vm} is near its minimum. Raise the demand to deflate it."
        return BalloonInflation(tr(text, vm=vm.name))
    text = tr("A short peak inflates the balloon.")
    after_bytes = min(demand_bytes, peak.demand_bytes / 2)
    return BalloonInflation(text, {vm.id: _change(vm, peak.demand_bytes, after_bytes, peak.end_seconds)})


def _rivals_can_take(cluster: Cluster, vm: VirtualMachine, size_bytes: float) -> bool:
    """Return whether a VM that wants this much loses a visible part of it when its rivals demand their maximum.

    A node that is short gives each guest its minimum, and a share of the rest in proportion to its weight.
    """
    settings = vm.memory.settings
    rivals = rivals_of(cluster, vm)
    kept_bytes = (1 - _VISIBLE_SHARE) * size_bytes
    if not rivals or kept_bytes <= settings.least_bytes:
        return False
    own_share = (kept_bytes - settings.least_bytes) / (size_bytes - settings.least_bytes)
    more_bytes = kept_bytes - vm.assigned_bytes
    for rival in rivals:
        limits = rival.memory.settings
        share = min(1.0, own_share * max(1, limits.weight) / max(1, settings.weight))
        granted_bytes = limits.least_bytes + share * (limits.most_bytes - limits.least_bytes)
        more_bytes += granted_bytes - rival.assigned_bytes
    return more_bytes > cluster.free_bytes_on(vm.owner)


def _without_buffer(vm: VirtualMachine, assigned_bytes: float) -> float:
    return assigned_bytes / (1 + vm.memory.settings.buffer_percent / 100)


def _final_demand_bytes(vm: VirtualMachine) -> float:
    """Return the usual demand, or the one at which a ramp ends."""
    lasting_bytes = find_lasting_demand(vm)
    return vm.load.memory.usual * vm.memory.settings.startup_bytes if lasting_bytes is None else lasting_bytes


def _change(vm: VirtualMachine, first_bytes: float, then_bytes: float, at_seconds: float) -> LoadCurve:
    startup = vm.memory.settings.startup_bytes
    swing = (then_bytes - first_bytes) / startup
    return LoadCurve(CurveKind.RAMP, first_bytes / startup, swing, _CHANGE_SECONDS, peak_seconds=at_seconds)
