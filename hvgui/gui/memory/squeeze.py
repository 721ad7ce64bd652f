"""Plans the demands that inflate a VM's balloon with one click.

The balloon only holds memory that the guest once had. So the guest first gets more, unless it has enough already. Then
the node's other VMs take it away, or, if they can't, the guest's own demand falls again.
"""

from __future__ import annotations

from dataclasses import dataclass, field

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.dynamic_memory import HOT_ADD_BYTES_PER_SECOND, takes_part, target_bytes, why_it_stands
from hvgui.cluster.ids import VmId
from hvgui.cluster.load import CurveKind, LoadCurve
from hvgui.cluster.machines import VirtualMachine
from hvgui.cluster.units import GIB, format_bytes
from hvgui.gui.look.translate import tr

_MOST_GROWTH_BYTES = 4 * GIB
"""More would keep the user waiting for the balloon."""
_VISIBLE_SHARE = 0.1
"""A balloon below this share of the guest's memory is hard to see."""
_HOLD_SECONDS = 3.0
_CHANGE_SECONDS = 2.0


@dataclass(frozen=True)
class Squeeze:
    """What one click does. Without `demands`, the balloon can't be inflated."""

    words: str
    """What will happen, or why nothing can."""
    demands: dict[VmId, LoadCurve] = field(default_factory=dict)
    by_rivals: bool = False
    """Whether the node runs out of memory."""


def rivals_of(cluster: Cluster, vm: VirtualMachine) -> tuple[VirtualMachine, ...]:
    """Return the other VMs on a VM's node whose memory follows their demand."""
    others = (cluster.vms[one] for one in cluster.vms_on(vm.owner) if one != vm.id)
    return tuple(one for one in others if takes_part(cluster, one))


def is_squeezed(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether all rivals of a VM demand their maximum, or are about to."""
    rivals = rivals_of(cluster, vm)
    return bool(rivals) and all(_final_demand_bytes(one) >= one.memory.settings.most_bytes - 1 for one in rivals)


def is_peak(curve: LoadCurve) -> bool:
    """Return whether a demand is the peak that `plan_squeeze` makes."""
    return curve.kind is CurveKind.RAMP and curve.period_seconds == _CHANGE_SECONDS and curve.swing < 0.0


def plan_squeeze(cluster: Cluster, vm: VirtualMachine, begin_seconds: float) -> Squeeze:
    """Return the demands that inflate the balloon, if they apply by `begin_seconds` on the lab's clock."""
    names = {"vm": vm.name, "node": cluster.nodes[vm.owner].name}
    settings = vm.memory.settings
    if not takes_part(cluster, vm):
        return Squeeze(why_it_stands(cluster, vm) or tr("Only a VM with Dynamic Memory has a balloon."))
    growth = min(_MOST_GROWTH_BYTES, max(0, cluster.free_bytes_on(vm.owner)))
    peak = min(settings.most_bytes, vm.assigned_bytes + growth)
    if peak - settings.least_bytes < _VISIBLE_SHARE * peak:
        if peak < settings.most_bytes:
            return Squeeze(tr("{vm} is near its minimum, and {node} has no more to give. Lower the minimum.", **names))
        return Squeeze(tr("The balloon has no room between the minimum and the maximum. Move them apart."))
    then_seconds = begin_seconds + (peak - vm.assigned_bytes) / HOT_ADD_BYTES_PER_SECOND + _HOLD_SECONDS
    high = peak / (1 + settings.buffer_percent / 100)
    rivals = rivals_of(cluster, vm)
    if not is_squeezed(cluster, vm):
        wanted = min(vm.assigned_bytes, target_bytes(_final_demand_bytes(vm), settings))
        if _rivals_can_take(cluster, vm, wanted):
            words = tr("Squeeze lets the other VMs demand their maximum, so that {node} runs out.", **names)
            return Squeeze(words, {one.id: _steady(one, one.memory.settings.most_bytes) for one in rivals}, True)
        if _rivals_can_take(cluster, vm, peak):
            demands = {
                one.id: _change(one, _final_demand_bytes(one), one.memory.settings.most_bytes, then_seconds)
                for one in rivals
            }
            words = tr("Squeeze lets {vm} grow to {size}. Then the other VMs take it away.", size=_size(peak), **names)
            return Squeeze(words, {vm.id: _steady(vm, high), **demands}, True)
    low = _final_demand_bytes(vm)
    if target_bytes(low, settings) > (1 - 2 * _VISIBLE_SHARE) * peak:
        low = high / 2
    why = "{node} can't be squeezed: it has enough memory."
    if is_squeezed(cluster, vm) or _wanted_by(rivals) > cluster.free_bytes_on(vm.owner):
        why = "The other VMs can't take more from {vm}."
    what = tr("A short peak of {size} inflates the balloon instead.", size=_size(high))
    return Squeeze(f"{tr(why, **names)} {what}", {vm.id: _change(vm, high, low, then_seconds)})


def _rivals_can_take(cluster: Cluster, vm: VirtualMachine, size_bytes: float) -> bool:
    """Return whether a VM that wants this much loses a visible part of it when its rivals demand their maximum.

    A node that is short gives each guest its minimum, and a share of the rest in proportion to its weight.
    """
    settings, rivals = vm.memory.settings, rivals_of(cluster, vm)
    kept = (1 - _VISIBLE_SHARE) * size_bytes
    if not rivals or kept <= settings.least_bytes:
        return False
    level = (kept - settings.least_bytes) / (size_bytes - settings.least_bytes) / max(1, settings.weight)
    needed = kept + sum(
        own.least_bytes + (own.most_bytes - own.least_bytes) * min(1.0, level * max(1, own.weight))
        for own in (one.memory.settings for one in rivals)
    )
    return needed > cluster.free_bytes_on(vm.owner) + sum(one.assigned_bytes for one in (vm, *rivals))


def _wanted_by(rivals: tuple[VirtualMachine, ...]) -> int:
    return sum(one.memory.settings.most_bytes - one.assigned_bytes for one in rivals)


def _final_demand_bytes(vm: VirtualMachine) -> float:
    """Return the usual demand, or the one at which a ramp ends."""
    curve = vm.load.memory
    share = curve.level + curve.swing if curve.kind is CurveKind.RAMP else curve.usual
    return share * vm.memory.settings.startup_bytes


def _steady(vm: VirtualMachine, demand_bytes: float) -> LoadCurve:
    return LoadCurve(CurveKind.CONSTANT, demand_bytes / vm.memory.settings.startup_bytes)


def _change(vm: VirtualMachine, first_bytes: float, then_bytes: float, at_seconds: float) -> LoadCurve:
    startup = vm.memory.settings.startup_bytes
    swing = (then_bytes - first_bytes) / startup
    return LoadCurve(CurveKind.RAMP, first_bytes / startup, swing, _CHANGE_SECONDS, peak_seconds=at_seconds)


def _size(size_bytes: float) -> str:
    return format_bytes(size_bytes).replace(" ", "\N{NO-BREAK SPACE}")
