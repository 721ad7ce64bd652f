"""Whether a node has the memory for the hour in which its guests need the most together.

The guests' curves are added moment by moment, so guests that take turns don't count against each other. Bursts are
random, and count with their mean. A demand that is only a guess counts with the VM's minimum.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from functools import lru_cache

import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vm_settings import HOUR_SECONDS, WEEK_HOURS, CurveKind, LoadCurve, MemorySettings
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.knowledge.corrected_records import resized
from hvgui.cluster.rules.knowledge.gaps import doubt_on_free_memory
from hvgui.cluster.rules.vms.dynamic_memory import QUANTUM_BYTES, is_dynamic, takes_part, target_bytes
from hvgui.cluster.rules.vms.peak_demand import source_of_demand
from hvgui.cluster.rules.vms.played_demand import with_usual_demand
from hvgui.cluster.values.calendar import format_time_of_day
from hvgui.cluster.values.portable_math import cos_of_turns
from hvgui.cluster.values.units import format_compared_bytes, nanoseconds
from hvgui.requests.checks.memory_shortage import UNMET_DEMAND
from hvgui.requests.core.problems import Problem, warning

_Values = NDArray[np.float64]
_STEP_SECONDS = 907
"""About a quarter of an hour. It's a prime, so that the moments also meet every phase of a wave of minutes."""
_MOMENTS_SECONDS = np.arange(0.0, WEEK_HOURS * HOUR_SECONDS, _STEP_SECONDS)
_DAY_SECONDS = 24 * HOUR_SECONDS


@dataclass(frozen=True)
class _Guest:
    """A VM's claim on its node at each of the moments, in bytes."""

    settings: MemorySettings
    demand: _Values
    needed: _Values
    """The demand, within its limits."""
    wanted: _Values
    """The same with its buffer."""
    has_time_of_day: bool = False


def find_unmet_demand(cluster: Cluster, vm: VirtualMachine, settings: MemorySettings) -> Problem | None:
    """Return the warning that a VM with these settings, or others because of them, may be short on its node."""
    present = cluster.vms.get(vm.id, vm)
    if not settings.dynamic and not present.assigned_bytes:
        return None  # Its start is checked instead.
    others = [other for other in cluster.vms_owned_by(vm.owner) if other.memory.settings.dynamic and other.id != vm.id]
    own_room_bytes = cluster.free_bytes_on(vm.owner) + present.assigned_bytes
    changed = resized(vm, settings)
    # This settles most nodes, and is quick enough for a selection of thousands of VMs.
    growth_bytes = sum([max(0.0, _most_wanted_bytes(other) - other.assigned_bytes) for other in others])
    if _most_wanted_bytes(changed) + growth_bytes <= own_room_bytes or doubt_on_free_memory(cluster, vm.owner):
        return None
    rivals = [other for other in others if takes_part(cluster, other)]
    room_bytes = own_room_bytes + sum(rival.assigned_bytes for rival in rivals)
    guests = [changed, *rivals]
    if any(guest.usual_demand is not None for guest in guests):
        usual = [with_usual_demand(guest) for guest in guests]
        if problem := _judge(cluster, usual, with_usual_demand(vm), room_bytes, verb="usually want"):
            return problem
    return _judge(cluster, guests, vm, room_bytes)


def _judge(
    cluster: Cluster, vms: Sequence[VirtualMachine], before: VirtualMachine, room_bytes: int, verb: str = "want"
) -> Problem | None:
    """The first of the `vms` is the one whose settings are checked, and `before` is that VM without them."""
    guests = [_claim_of(cluster, vm) for vm in vms]
    node = cluster.nodes[before.owner]
    is_short = _is_first_short(guests, room_bytes)
    subject = before.name
    if not is_short.any():
        is_short = _is_short_by_change(guests, _claim_of(cluster, before), room_bytes)
        subject = f"Other VMs on {node.name}"
    if not is_short.any():
        return None
    demand = np.sum([guest.demand for guest in guests], axis=0)
    worst = int(np.where(is_short, demand, 0.0).argmax())
    when = "of memory"
    if not is_short.all():
        when = _describe_moment(worst) if any(guest.has_time_of_day for guest in guests) else "at times"
    # VMs with static memory are left out of the room, and belong to both figures.
    fixed_bytes = node.memory_for_vms_bytes - room_bytes
    wanted_bytes = sum(guest.wanted[worst] for guest in guests)
    total, size = format_compared_bytes(wanted_bytes + fixed_bytes, node.memory_for_vms_bytes)
    text = f"{subject} may be short {when}. {node.name} has {size} for VMs that {verb} {total}."
    remedy = "Shut down a VM, or add memory." if cluster.is_standalone else "Move a VM to another node."
    return warning(UNMET_DEMAND, text, remedy)


def _most_wanted_bytes(vm: VirtualMachine) -> float:
    settings = vm.memory.settings
    if vm.usual_demand is not None:
        return settings.most_bytes
    return target_bytes(vm.load.memory.busiest * settings.startup_bytes, settings)


def _claim_of(cluster: Cluster, vm: VirtualMachine) -> _Guest:
    settings = vm.memory.settings
    if not is_dynamic(cluster, vm) or source_of_demand(cluster, vm).is_guess:
        least = np.full(len(_MOMENTS_SECONDS), float(settings.least_bytes))
        return _Guest(settings, least, least, least)
    curve = vm.load.memory
    demand = _course_of(curve) * settings.startup_bytes
    with_buffer = demand * (1.0 + settings.buffer_percent / 100.0)
    limits = (settings.least_bytes, settings.most_bytes)
    return _Guest(settings, demand, np.clip(demand, *limits), np.clip(with_buffer, *limits), _has_time_of_day(curve))


def _is_first_short(guests: Sequence[_Guest], room_bytes: int) -> NDArray[np.bool_]:
    """Return for each moment whether the first guest gets less than it needs.

    A full node gives each guest its minimum, and a share of the rest of what it wants in proportion to its weight. So
    the guest is short if the share that would just cover its demand, given to all by weight, doesn't fit.
    """
    own = guests[0]
    above_minimum = own.needed - own.settings.least_bytes
    share = above_minimum / np.maximum(own.wanted - own.settings.least_bytes, 1.0)
    granted = np.zeros(len(_MOMENTS_SECONDS))
    for guest in guests:
        least_bytes = guest.settings.least_bytes
        relative_weight = max(1, guest.settings.weight) / max(1, own.settings.weight)
        granted += least_bytes + np.minimum(1.0, share * relative_weight) * (guest.wanted - least_bytes)
    return (above_minimum > QUANTUM_BYTES) & (granted > room_bytes + QUANTUM_BYTES)


def _is_short_by_change(guests: Sequence[_Guest], before: _Guest, room_bytes: int) -> NDArray[np.bool_]:
    """Return for each moment whether the node can't meet the other demands, and the first guest now takes more."""
    own, *rivals = guests
    needed = np.sum([guest.needed for guest in guests], axis=0)
    can_others_lose = np.any([rival.needed > rival.settings.least_bytes for rival in rivals], axis=0)
    has_more_weight = (own.settings.weight > before.settings.weight) & (own.wanted > own.settings.least_bytes)
    takes_more = (own.wanted > before.wanted + QUANTUM_BYTES) | has_more_weight
    is_short: NDArray[np.bool_] = (needed > room_bytes + QUANTUM_BYTES) & can_others_lose & takes_more
    return is_short


@lru_cache(maxsize=1024)
def _course_of(curve: LoadCurve) -> _Values:
    """Return a curve's values at the moments, without noise. A ramp counts with the value that lasts."""
    if curve.kind is CurveKind.DAILY:
        return curve.level + curve.swing * cos_of_turns((_MOMENTS_SECONDS - curve.peak_seconds) / curve.period_seconds)
    if curve.kind is CurveKind.RECORDED and curve.recorded:
        steps = (_MOMENTS_SECONDS // curve.period_seconds).astype(np.int64)
        return np.array(curve.recorded)[steps % len(curve.recorded)]
    level = curve.level + curve.swing if curve.kind is CurveKind.RAMP else curve.usual
    return np.full(len(_MOMENTS_SECONDS), level)


def _has_time_of_day(curve: LoadCurve) -> bool:
    if curve.kind is CurveKind.RECORDED:
        return curve.period_seconds * len(curve.recorded) >= _DAY_SECONDS
    return curve.kind is CurveKind.DAILY and curve.period_seconds >= _DAY_SECONDS


def _describe_moment(moment: int) -> str:
    # The first moment in a recorded hour can be a quarter after it, and the top of a wave just before a full hour.
    hour = (_MOMENTS_SECONDS[moment] + _STEP_SECONDS / 2) // HOUR_SECONDS
    return f"around {format_time_of_day(nanoseconds(hour * HOUR_SECONDS % _DAY_SECONDS))}"
