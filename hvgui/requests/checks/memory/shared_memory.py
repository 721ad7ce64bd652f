"""Whether a node has the memory for the hour in which its guests need the most together.

The guests' curves are added as in `weekly_course.py`. A demand that is only a guess counts with the VM's minimum.
"""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import NamedTuple

import numpy as np
from msgspec.structs import replace
from numpy.typing import NDArray

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vm_settings import MemorySettings
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.results.afterward import MarginKey, StandingQuestion
from hvgui.cluster.results.margin_limits import SHARE_LACKING
from hvgui.cluster.rules.knowledge.corrected_records import resized
from hvgui.cluster.rules.knowledge.gaps import doubt_on_free_memory
from hvgui.cluster.rules.vms.dynamic_memory import QUANTUM_BYTES, is_dynamic, takes_part, target_bytes
from hvgui.cluster.rules.vms.peak_demand import DemandBasis, find_peak_demand, source_of_demand
from hvgui.cluster.rules.vms.played_demand import with_usual_demand
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.rules.vms.weekly_course import MOMENTS_SECONDS, Course, course_of, describe_moment, has_time_of_day
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import format_compared_bytes
from hvgui.requests.checks.memory.memory_shortage import UNMET_DEMAND
from hvgui.requests.core.problems import Problem, warning


@dataclass(frozen=True)
class _Guest:
    """A VM's claim on its node at each of the moments, in bytes."""

    settings: MemorySettings
    demand: Course
    needed: Course
    """The demand, within its limits."""
    wanted: Course
    """The same with its buffer."""
    has_time_of_day: bool = False
    is_in_burst: bool = False
    """Whether the claim is that of a burst, which it only has at times."""


class PeakLack(NamedTuple):
    """What a guest gets in its worst moment of the week."""

    granted_bytes: float
    needed_bytes: float
    when: str
    """What follows `short of memory`: ` around 14:00`, ` at times`, or nothing if it's always short."""

    @property
    def share(self) -> float:
        """The share of its need that it lacks."""
        return 1.0 - self.granted_bytes / self.needed_bytes


class PeakMemory(NamedTuple):
    """How the guests of one node fare at their peak."""

    lacks: dict[VmId, PeakLack]
    """The guests that get less than they need at some time."""
    missing_bytes: float = 0.0
    """The most that they lack together."""
    has_room_for_needs: bool = True
    """If so, any lack comes from the buffers and the weights."""
    is_certain: bool = True
    """False: a guest whose peak isn't known could take what the others need."""
    rests_on_maximums: bool = False
    """Whether the answer is only certain because the maximums of the guests with unknown peaks fit the node."""
    is_played: bool = False
    """Whether the shortage is about the demands that are played, and not the usual ones."""

    @property
    def shortest_first(self) -> list[VmId]:
        """The guests that lack, the worst first."""
        return sorted(self.lacks, key=lambda vm: (-self.lacks[vm].share, vm))


class _Sharing:
    """What a node gives each of its guests at each moment of the week, by the engine's rule (`shared_out`)."""

    def __init__(self, guests: Sequence[_Guest], room_bytes: int) -> None:
        self.guests = guests
        self.needed = np.array([guest.needed for guest in guests])
        self.granted = _share_out(guests, room_bytes)
        lacking = self.needed - self.granted
        self.lacking: Course = np.where(lacking > QUANTUM_BYTES, lacking, 0.0)
        self.is_overfull = self.needed.sum(axis=0) > room_bytes + QUANTUM_BYTES

    def lack_of(self, index: int) -> PeakLack | None:
        """Return the worst moment of a guest. None: it's never short."""
        is_short = self.lacking[index] > 0.0
        if not is_short.any():
            return None
        worst = int((self.lacking[index] / self.needed[index]).argmax())
        when = self.describe_time(is_short, worst)
        return PeakLack(float(self.granted[index, worst]), float(self.needed[index, worst]), when)

    def describe_time(self, is_short: NDArray[np.bool_], worst: int) -> str:
        """Return when guests are short, as `PeakLack.when`."""
        if is_short.all():
            return " at times" if any(guest.is_in_burst for guest in self.guests) else ""
        if any(guest.has_time_of_day for guest in self.guests):
            return f" {describe_moment(worst)}"
        return " at times"


def peak_memory(
    cluster: Cluster, node: NodeId, *, arriving: Sequence[VirtualMachine] = (), is_played: bool = False
) -> PeakMemory | None:
    """Return how a node's guests fare at their usual peak. None: its free memory isn't known.

    `arriving`: VMs that would run there too. `is_played`: a demand that is played counts, instead of the usual one.
    """
    if doubt_on_free_memory(cluster, node):
        return None
    vms, room_bytes = _find_rivals(cluster, node, arriving, is_played=is_played)
    burst_bytes = _largest_burst_bytes(vms)
    is_certain = not vms or sum(_upper_bound_bytes(cluster, vm) for vm in vms) + burst_bytes <= room_bytes
    if is_certain or sum(map(_most_wanted_bytes, vms)) + burst_bytes <= room_bytes:
        rests_on_maximums = is_certain and not all(_is_peak_known(cluster, vm) for vm in vms)
        return PeakMemory({}, is_certain=is_certain, rests_on_maximums=rests_on_maximums, is_played=is_played)
    sharing = _Sharing(_claims_of(cluster, vms), room_bytes)
    lacks = {vm.id: lack for index, vm in enumerate(vms) if (lack := sharing.lack_of(index))}
    return PeakMemory(
        lacks,
        missing_bytes=float(sharing.lacking.sum(axis=0).max()),
        has_room_for_needs=not sharing.is_overfull.any(),
        is_certain=all(_is_peak_known(cluster, vm) for vm in vms),
        is_played=is_played,
    )


class MemoryWeek(NamedTuple):
    """What all VMs of a node take of its memory at each moment of the week."""

    needed_bytes: Course
    wanted_bytes: Course
    """The same with the guests' buffers."""
    without_week: tuple[VmId, ...]
    """The guests whose demand is a guess or one reading, which makes both sums too low."""


def memory_week(cluster: Cluster, node: NodeId, *, is_played: bool = False) -> MemoryWeek:
    """Return the sums by which `peak_memory` decides."""
    vms, room_bytes = _find_rivals(cluster, node, (), is_played=is_played)
    guests = _claims_of(cluster, vms)
    fixed = np.full(len(MOMENTS_SECONDS), float(cluster.nodes[node].memory_for_vms_bytes - room_bytes))
    return MemoryWeek(
        sum((guest.needed for guest in guests), fixed),
        sum((guest.wanted for guest in guests), fixed),
        tuple(vm.id for vm in vms if not _is_peak_known(cluster, vm)),
    )


def _find_rivals(
    cluster: Cluster, node: NodeId, arriving: Sequence[VirtualMachine], *, is_played: bool
) -> tuple[list[VirtualMachine], int]:
    """Return the guests whose memory follows their demand, and the bytes that they share."""
    present = [vm for vm in cluster.dynamic_vms_on(node) if vm.assigned_bytes and _will_take_part(cluster, vm)]
    room_bytes = cluster.free_bytes_on(node) + sum(vm.assigned_bytes for vm in present)
    for vm in arriving:
        if _will_take_part(cluster, vm):
            present.append(vm)
        else:
            room_bytes -= vm.memory_bytes
    if is_played:
        return present, room_bytes
    return list(map(with_usual_demand, present)), room_bytes


def may_lack_memory(cluster: Cluster, node: NodeId, arriving: Sequence[VirtualMachine] = ()) -> bool:
    """Return False if a node has the memory even if all its guests peak at once. That is quick."""
    arriving_bytes = sum(max(vm.memory_bytes, _most_wanted_bytes(vm)) for vm in arriving)
    present = list(cluster.dynamic_vms_on(node))
    burst_bytes = _largest_burst_bytes([*present, *arriving])
    return arriving_bytes + _most_growth_bytes(present) + burst_bytes > cluster.free_bytes_on(node)


def would_be_short(cluster: Cluster, node: NodeId, arriving: Sequence[VirtualMachine]) -> bool:
    """Return whether a guest is known to lack clearly at the peak if these VMs run on a node too."""
    if not may_lack_memory(cluster, node, arriving):
        return False
    peak = peak_memory(cluster, node, arriving=arriving)
    return peak is not None and any(SHARE_LACKING.is_beyond(lack.share) for lack in peak.lacks.values())


def _will_take_part(cluster: Cluster, vm: VirtualMachine) -> bool:
    """A guest that still boots or migrates will have its memory adjusted afterward."""
    if vm.is_running and vm.task is None:
        return takes_part(cluster, vm)
    return vm.state is not VmState.PAUSED and takes_part(cluster, replace(vm, state=VmState.RUNNING, task=None))


def _is_peak_known(cluster: Cluster, vm: VirtualMachine) -> bool:
    if not is_imported(cluster):
        return True
    peak = find_peak_demand(cluster, vm)
    return peak is not None and peak.basis is not DemandBasis.MOMENTS


def _upper_bound_bytes(cluster: Cluster, vm: VirtualMachine) -> float:
    """A guest whose peak isn't known may take its whole maximum."""
    return _most_wanted_bytes(vm) if _is_peak_known(cluster, vm) else vm.memory.settings.most_bytes


def _share_out(guests: Sequence[_Guest], room_bytes: int) -> Course:
    """Return what each guest gets at each moment: its minimum, and of the rest a share by its weight."""
    least = np.array([[guest.settings.least_bytes] for guest in guests], dtype=np.float64)
    weights = np.array([[max(1, guest.settings.weight)] for guest in guests], dtype=np.float64)
    above_minimum = np.array([guest.wanted for guest in guests]) - least
    rest_bytes = max(0.0, room_bytes - float(least.sum()))
    level = np.zeros(len(MOMENTS_SECONDS))
    # For each weight, the heavier guests are satisfied and the others share what is left. The highest level is right.
    for weight in np.unique(weights):
        is_sharing = weights <= weight
        satisfied_bytes = (above_minimum * ~is_sharing).sum(axis=0)
        weighted_bytes = (above_minimum * weights * is_sharing).sum(axis=0)
        shared_level = (rest_bytes - satisfied_bytes) / np.maximum(weighted_bytes, 1.0)
        level = np.maximum(level, shared_level)
    granted_share = np.minimum(1.0, level * weights)
    granted: Course = least + above_minimum * granted_share
    return granted


def find_unmet_demand(cluster: Cluster, vm: VirtualMachine, settings: MemorySettings) -> Problem | None:
    """Return the warning that a VM with these settings, or others because of them, may be short on its node."""
    present = cluster.vms.get(vm.id, vm)
    if not settings.dynamic and not present.assigned_bytes:
        return None  # Its start is checked instead.
    others = [other for other in cluster.vms_owned_by(vm.owner) if other.memory.settings.dynamic and other.id != vm.id]
    own_room_bytes = cluster.free_bytes_on(vm.owner) + present.assigned_bytes
    changed = resized(vm, settings)
    growth_bytes = _most_growth_bytes(others) + _largest_burst_bytes([changed, *others])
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
    guests = _claims_of(cluster, vms)
    node = cluster.nodes[before.owner]
    sharing = _Sharing(guests, room_bytes)
    is_short = sharing.lacking[0] > 0.0
    subject = before.name
    if not is_short.any():
        earlier = _Sharing(_claims_of(cluster, [before, *vms[1:]]), room_bytes)
        is_short = _are_others_shorter(sharing, earlier)
        subject = f"Other VMs on {node.name}"
    if not is_short.any():
        return None
    demand = np.sum([guest.demand for guest in guests], axis=0)
    worst = int(np.where(is_short, demand, 0.0).argmax())
    when = sharing.describe_time(is_short, worst) or " of memory"
    # VMs with static memory are left out of the room, and belong to both figures.
    fixed_bytes = node.memory_for_vms_bytes - room_bytes
    wanted_bytes = sum(guest.wanted[worst] for guest in guests)
    total, size = format_compared_bytes(wanted_bytes + fixed_bytes, node.memory_for_vms_bytes)
    text = f"{subject} may be short{when}. {node.name} has {size} for VMs that {verb} {total}."
    remedy = "Shut down a VM, or add memory." if cluster.is_standalone else "Move a VM to another node."
    return replace(
        warning(UNMET_DEMAND, text, remedy, subject=node.name), margin=MarginKey(StandingQuestion.MEMORY, node.id)
    )


def _are_others_shorter(sharing: _Sharing, earlier: _Sharing) -> NDArray[np.bool_]:
    """Return for each moment whether the first guest's settings cost the others memory that they need."""
    more_bytes = sharing.lacking[1:] - earlier.lacking[1:]
    is_clear = more_bytes >= SHARE_LACKING.step_amount * sharing.needed[1:]
    # On a node that can't meet the demands at all, any further loss counts.
    is_loss = (more_bytes > QUANTUM_BYTES) & (is_clear | sharing.is_overfull)
    return np.asarray(is_loss.any(axis=0))


def _most_growth_bytes(vms: Iterable[VirtualMachine]) -> float:
    """Return a bound on what VMs could still take. It settles most nodes, and is quick enough for thousands of VMs."""
    return sum([max(0.0, _most_wanted_bytes(vm) - vm.assigned_bytes) for vm in vms])


def _most_wanted_bytes(vm: VirtualMachine) -> float:
    settings = vm.memory.settings
    if vm.usual_demand is not None:
        return settings.most_bytes
    return target_bytes(vm.load.memory.busiest * settings.startup_bytes, settings)


def _largest_burst_bytes(vms: Iterable[VirtualMachine]) -> float:
    return max(map(_burst_bytes, vms), default=0.0)


def _burst_bytes(vm: VirtualMachine) -> float:
    """Return how much more than on average a guest wants in a burst."""
    curve = vm.load.memory
    if not curve.burst_excess:
        return 0.0
    settings = vm.memory.settings
    usual_bytes = curve.busiest * settings.startup_bytes
    in_burst_bytes = usual_bytes + curve.burst_excess * settings.startup_bytes
    return target_bytes(in_burst_bytes, settings) - target_bytes(usual_bytes, settings)


def _claims_of(cluster: Cluster, vms: Sequence[VirtualMachine]) -> list[_Guest]:
    """Return the claims of a node's guests while the one with the largest burst has it."""
    known = (vm for vm in vms if _burst_bytes(vm) and _is_demand_known(cluster, vm))
    bursting = max(known, key=_burst_bytes, default=None)
    return [_claim_of(cluster, vm, is_in_burst=vm is bursting) for vm in vms]


def _is_demand_known(cluster: Cluster, vm: VirtualMachine) -> bool:
    return is_dynamic(cluster, vm) and not source_of_demand(cluster, vm).is_guess


def _claim_of(cluster: Cluster, vm: VirtualMachine, *, is_in_burst: bool) -> _Guest:
    settings = vm.memory.settings
    if not _is_demand_known(cluster, vm):
        least = np.full(len(MOMENTS_SECONDS), float(settings.least_bytes))
        return _Guest(settings, least, least, least)
    curve = vm.load.memory
    excess = curve.burst_excess if is_in_burst else 0.0
    demand = (course_of(curve) + excess) * settings.startup_bytes
    with_buffer = demand * (1.0 + settings.buffer_percent / 100.0)
    limits = (settings.least_bytes, settings.most_bytes)
    needed = np.clip(demand, *limits)
    wanted = np.clip(with_buffer, *limits)
    return _Guest(settings, demand, needed, wanted, has_time_of_day(curve), is_in_burst)
