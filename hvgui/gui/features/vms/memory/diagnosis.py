"""Says in a few words whether a VM gets the memory that it needs, and what stands in the way if it doesn't.

Its ratings describe a VM as it is. A draft only takes its words, for what the judge has found.
"""

from dataclasses import dataclass
from functools import reduce

import numpy as np
from msgspec.structs import replace
from numpy.typing import NDArray

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.vm_settings import CurveKind
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.afterward import MarginKey, StandingQuestion
from hvgui.cluster.results.brief import Remark, as_sentence
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.knowledge.assumed_figures import rests_on_stand_in
from hvgui.cluster.rules.knowledge.gaps import doubt_on_free_memory
from hvgui.cluster.rules.vms.dynamic_memory import (
    BALLOON_BYTES_PER_SECOND,
    HOT_ADD_BYTES_PER_SECOND,
    SHORTAGE_RATING,
    is_dynamic,
    is_starving,
    takes_part,
    target_bytes,
    why_it_stands,
)
from hvgui.cluster.rules.vms.peak_demand import DemandBasis, PeakDemand
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.units import MIB, format_bytes, format_compared_bytes
from hvgui.gui.features.vms.memory.balloon_inflation import rivals_of
from hvgui.gui.features.vms.memory.final_memory import NOTICEABLE_SHARE, find_lasting_target, rough_time
from hvgui.gui.features.vms.memory.outlook import MemoryPath
from hvgui.gui.model.labels.vms import shows_unmonitored, vm_state
from hvgui.gui.style.translate import tr
from hvgui.requests.checks.memory.memory_shortage import DEMAND_ABOVE_LIMIT, UNMET_DEMAND, MemoryShortage, name_peak
from hvgui.requests.checks.memory.memory_warnings import MEMORY_FILE_ROOM
from hvgui.requests.checks.storage.storage_checks import memory_file_room

_FULL_BYTES = 16 * MIB
"""A node with less than this available has nothing to give."""


class MemoryRemark(Remark, frozen=True, gc=False):
    """A remark that can also lead an answer."""

    lines: tuple[str, ...] = ()
    """A headline of a few words, its reason, and what is only shown on request."""
    starves: bool = False
    """Whether the VM lacks more than its buffer."""
    is_node_full: bool = False
    """Whether other VMs have the memory that it lacks."""
    is_only_for_now: bool = False
    """Whether good news only rests on the present demand."""

    def followed_by(self, line: str) -> MemoryRemark:
        """Return the remark with one more sentence."""
        return replace(self, text=f"{as_sentence(self.text)} {line}", lines=(*self.lines, line))


def describe_shortage(shortage: MemoryShortage) -> MemoryRemark:
    """Return the remark on a VM whose own limit is below its peak demand."""
    remark = MemoryRemark(
        SHORTAGE_RATING,
        shortage.headline,
        DEMAND_ABOVE_LIMIT,
        shortage.vm.name,
        shortage.margin,
        lines=(shortage.headline,),
        starves=True,
    )
    return remark.followed_by(shortage.reason)


def seriousness(remark: Remark) -> tuple[int, bool]:
    """Return the key for finding the worst remark. All shortages have one color."""
    return remark.rating.rank, isinstance(remark, MemoryRemark) and remark.starves


@dataclass(frozen=True)
class _Shortage:
    """The moment at which a full node leaves a VM lacking the most."""

    assigned_bytes: float
    demand_bytes: float


@dataclass(frozen=True)
class _Limit:
    """Less than a VM wants, which it can't grow beyond. The forecast may end before it gets there."""

    size_bytes: float
    remark: MemoryRemark
    is_of_node: bool = False


@dataclass(frozen=True)
class MemoryDiagnosis:
    """Judges one VM, which has the settings of the forecast."""

    cluster: Cluster
    vm: VirtualMachine
    path: MemoryPath
    is_hypothetical: bool = False
    """Whether the path follows something that isn't applied yet, so that all of it is in the future."""
    sees_balloon: bool = True
    peak: PeakDemand | None = None
    """The peak of the whole load. None: the demand is a guess."""
    shortage: MemoryShortage | None = None
    """How the VM's own limit is below that peak. The path is too short to tell that."""
    is_played: bool = False
    usual_peak: PeakDemand | None = None
    """If the demand is only played, the peak of the usual one. None: that is a guess."""
    wait_seconds: float | None = None
    """How long the balloon still waits before it takes memory back. None: that isn't known."""

    @property
    def _own_peak(self) -> PeakDemand | None:
        """The peak that the settings have to cover once nothing is played."""
        return self.usual_peak if self.is_played else self.peak

    def remark(self) -> Remark:
        """Return the sentence with its rating."""
        if self.shortage is not None:
            return self._tighter_than_maximum() or describe_shortage(self.shortage)
        remark = self._judge_path()
        if remark.rating is Rating.GOOD and isinstance(remark, MemoryRemark):
            return self._qualify(remark)
        return remark

    def _judge_path(self) -> Remark:
        if not self.vm.assigned_bytes:
            return self._without_memory()
        if not is_dynamic(self.cluster, self.vm):
            return self._static()
        if why := why_it_stands(self.cluster, self.vm):
            return Remark.note(why)
        remark = self._held_back() or self._still_growing() or self._enough()
        if not self.path.moves_to:
            return remark
        return remark.followed_by(tr("Then it will migrate to {node}.", node=self.path.moves_to))

    def _remark(self, rating: Rating, headline: str, reason: str = "", **values: str) -> MemoryRemark:
        names = {"vm": self.vm.name, "node": self.cluster.nodes[self.vm.owner].name}
        headline = tr(headline, **names, **values)
        remark = MemoryRemark(rating, headline, "", self.vm.name, lines=(headline,))
        if not reason:
            return remark
        is_assumed = "{size}" in reason and rests_on_stand_in(self.cluster, self.vm, Input.VM_MEMORY)
        return remark.followed_by(marked(tr(reason, **names, **values), is_assumed))

    def _without_memory(self) -> MemoryRemark:
        vm = self.vm
        if shows_unmonitored(self.cluster, vm):
            reason = "{node} is isolated, so its memory isn't known."
            return replace(self._remark(Rating.WARNING, "{vm} is unmonitored", reason), code="unmonitored")
        reason = "It has no memory now."
        if not vm.state.holds_memory and vm.memory_bytes == vm.memory.settings.startup_bytes:
            reason = "It will start with {size}."
        state = vm_state(vm).lower()
        return self._remark(Rating.IN_PROGRESS, "{vm} is {state}", reason, state=state, size=size_text(vm.memory_bytes))

    def _static(self) -> MemoryRemark:
        size_bytes = self.vm.memory.settings.startup_bytes
        is_resized = size_bytes != self.vm.assigned_bytes
        if is_resized:
            reason = "Its static memory will be {size}."
            return self._remark(Rating.GOOD, "{vm} will have enough", reason, size=size_text(size_bytes))
        return self._remark(Rating.IN_PROGRESS, "{vm} has static memory")

    # How well the demand is known

    def _qualify(self, good_news: MemoryRemark) -> MemoryRemark:
        """Promise no more than the readings of a real VM show."""
        peak = self._own_peak
        if peak is None or peak.basis is DemandBasis.PATTERN:
            return good_news
        headline, *reasons = good_news.lines
        highest = tr("Its {peak} is {size}.", peak=tr(name_peak(peak)), size=size_text(peak.size_bytes))
        if peak.basis is DemandBasis.MOMENTS:
            template = "{vm} would have enough now" if self.is_hypothetical else "{vm} has enough now"
            headline = tr(template, vm=self.vm.name)
            reasons += [tr("No history of its demand was read."), highest]
        else:
            reasons = [highest, *reasons, tr("Its history has hourly means, which hide shorter peaks.")]
        is_only_for_now = peak.basis is DemandBasis.MOMENTS
        shortened = replace(good_news, text=headline, lines=(headline,), is_only_for_now=is_only_for_now)
        return reduce(MemoryRemark.followed_by, reasons, shortened)

    # Too little

    def _tighter_than_maximum(self) -> MemoryRemark | None:
        """Return what starves the VM before it has reached its maximum, so that raising that wouldn't help."""
        if not takes_part(self.cluster, self.vm):
            return None
        remark = self._held_back()
        return remark if remark is not None and remark.starves else None

    def _deciding_demand_bytes(self, reachable_bytes: float) -> float:
        """Return the highest demand of the path, or a later peak for which this much memory isn't enough."""
        demand_bytes = float(self.path.demand_bytes.max())
        for peak in (self.peak, self.usual_peak):
            if peak is not None and is_starving(peak.size_bytes, reachable_bytes):
                demand_bytes = max(demand_bytes, peak.size_bytes)
        return demand_bytes

    def _told_demand_bytes(self, demand_bytes: float) -> float:
        """Return what a sentence gives as the highest demand. It's the peak of the large figure beside it."""
        return max(demand_bytes, 0.0 if self.peak is None else self.peak.size_bytes)

    def _held_back(self) -> MemoryRemark | None:
        """Name the tightest limit, because raising another one wouldn't help."""
        shortage = self._worst_shortage()
        limits = [limit for limit in (self._file_limit(), self._node_limit()) if limit is not None]
        tightest = min(limits, key=lambda limit: limit.size_bytes, default=None)
        if shortage is not None and (tightest is None or self._is_tighter(shortage, tightest)):
            return self._short(shortage)
        return None if tightest is None else tightest.remark

    def _is_tighter(self, shortage: _Shortage, limit: _Limit) -> bool:
        """A full node is told as the forecast shows it, if nothing else would stop the VM sooner."""
        return limit.is_of_node or shortage.assigned_bytes + _FULL_BYTES < limit.size_bytes

    def _node_limit(self) -> _Limit | None:
        """Return what the VM could get if all others on its node shrank to their minimum, unless that is enough."""
        cluster = self.cluster
        settings = self.vm.memory.settings
        reachable_bytes = self.vm.assigned_bytes + max(0, cluster.free_bytes_on(self.vm.owner))
        wanted_bytes = target_bytes(self._deciding_demand_bytes(reachable_bytes), settings)
        if wanted_bytes <= reachable_bytes + _FULL_BYTES or self.path.moves_to:
            return None
        for rival in rivals_of(cluster, self.vm):
            reachable_bytes += max(0, rival.assigned_bytes - rival.memory.settings.least_bytes)
        # Other VMs may leave the node, or shut down.
        reachable_bytes = max(reachable_bytes, int(self.path.assigned_bytes.max()))
        demand_bytes = self._deciding_demand_bytes(reachable_bytes)
        wanted_bytes = target_bytes(demand_bytes, settings)
        if wanted_bytes <= reachable_bytes + _FULL_BYTES or doubt_on_free_memory(cluster, self.vm.owner):
            return None
        reason = "It can give {size} at most, for a demand of up to {demand}."
        size, demand = _compared(reachable_bytes, self._told_demand_bytes(demand_bytes))
        remark = self._remark(SHORTAGE_RATING, "{node} is too small for {vm}", reason, size=size, demand=demand)
        remark = replace(remark, starves=is_starving(demand_bytes, reachable_bytes))
        return _Limit(reachable_bytes, self._as_unmet_demand(remark), is_of_node=True)

    def _as_unmet_demand(self, remark: MemoryRemark) -> MemoryRemark:
        node = self.cluster.nodes[self.vm.owner]
        return replace(remark, code=UNMET_DEMAND, subject=node.name, margin=MarginKey(StandingQuestion.MEMORY, node.id))

    def _file_limit(self) -> _Limit | None:
        file_room = memory_file_room(self.cluster, self.vm)
        if file_room is None:
            return None
        place, room_bytes = file_room
        reachable_bytes = self.vm.assigned_bytes + room_bytes
        demand_bytes = self._deciding_demand_bytes(reachable_bytes)
        if target_bytes(demand_bytes, self.vm.memory.settings) <= reachable_bytes + _FULL_BYTES:
            return None
        reason = "Beyond {size}, {place} has no room for its memory file."
        remark = self._remark(
            SHORTAGE_RATING, "{vm} can't grow enough", reason, size=size_text(reachable_bytes), place=place
        )
        remark = replace(remark, code=MEMORY_FILE_ROOM, starves=is_starving(demand_bytes, reachable_bytes))
        return _Limit(reachable_bytes, remark.followed_by(tr("Free some space.")))

    def _short(self, shortage: _Shortage) -> MemoryRemark:
        starves = is_starving(shortage.demand_bytes, shortage.assigned_bytes)
        if self._is_now(shortage):
            # The sizes are in the figures.
            headline = "{node} is out of memory"
            reason = "{vm} is short of memory." if starves else "{vm} has less than its buffer."
            remark = self._remark(SHORTAGE_RATING, headline, reason)
        else:
            headline = "{node} will run out of memory"
            reason = "{vm} will get {size} for a demand of up to {demand}."
            if self._shrinks_at_the_end():
                reason = "{vm} will get less than {size} for a demand of up to {demand}."
            size, demand = _compared(shortage.assigned_bytes, self._told_demand_bytes(shortage.demand_bytes))
            remark = self._remark(SHORTAGE_RATING, headline, reason, size=size, demand=demand)
            effect = "Its guest will be short of memory." if starves else "That will leave less than its buffer."
            remark = remark.followed_by(tr(effect))
        remark = replace(remark, starves=starves)
        if not self.path.moves_to:
            remark = remark.followed_by(tr("Raise its weight, or move a VM to another node."))
        return self._as_unmet_demand(replace(remark, is_node_full=True))

    def _worst_shortage(self) -> _Shortage | None:
        assigned = self.path.assigned_bytes
        demand = self.path.demand_bytes
        settings = self.vm.memory.settings
        is_held_by_node = self._is_held_by_node()
        wanted = demand * (1 + settings.buffer_percent / 100)
        granted = np.where(is_held_by_node, assigned, wanted)
        if len(assigned) > 1:
            granted[0] = wanted[0]  # The first value was measured before any change.
        # An unmet demand is worse than any loss of buffer.
        for lacking in (demand - granted, wanted - granted):
            worst = int(lacking.argmax())
            if lacking[worst] > MIB:
                return _Shortage(granted[worst], demand[worst])
        return None

    def _is_held_by_node(self) -> NDArray[np.bool_]:
        """Return for each moment whether the VM could grow, but doesn't because its node is full."""
        assigned = self.path.assigned_bytes
        is_growing = np.zeros(len(assigned), dtype=np.bool_)
        if len(assigned) > 1:
            is_growing[:-1] = assigned[1:] > assigned[:-1]
            is_growing[-1] = is_growing[-2]
        # Each VM's share is rounded down to whole MB, so a full node with many VMs has more left over.
        full_bytes = max(_FULL_BYTES, self.cluster.vm_count_on(self.vm.owner) * MIB)
        is_node_full = self.path.node_free_bytes < full_bytes
        is_below_maximum = assigned < self.vm.memory.settings.most_bytes - MIB
        return is_node_full & is_below_maximum & ~is_growing

    def _is_now(self, shortage: _Shortage) -> bool:
        has_that_size = _is_same(self.path.assigned_bytes[0], shortage.assigned_bytes)
        has_that_demand = _is_same(self.path.demand_bytes[0], shortage.demand_bytes)
        return has_that_size and has_that_demand and not self.is_hypothetical

    # Enough

    def _still_growing(self) -> MemoryRemark | None:
        """The forecast ends before the VM has what it needs, so this isn't good news yet."""
        assigned = self.path.assigned_bytes
        demand_bytes = float(self.path.demand_bytes[-1])
        wanted_bytes = target_bytes(demand_bytes, self.vm.memory.settings)
        is_short = is_starving(demand_bytes, assigned[-1])
        # The buffer lags behind every rising demand. That only matters if the node can't refill it.
        if not is_short and self.path.node_free_bytes[-1] >= wanted_bytes - assigned[-1]:
            return None
        grows_at_the_end = len(assigned) > 1 and assigned[-1] > assigned[-2]
        if grows_at_the_end and _is_clearly_less(assigned[-1], wanted_bytes):
            reason = "In a minute it will have {size} of {target}."
            size = size_text(assigned[-1])
            target = size_text(max(wanted_bytes, self._peak_bytes()))
            return self._remark(Rating.IN_PROGRESS, "{vm} will keep growing", reason, size=size, target=target)
        if is_short:
            return self._remark(Rating.IN_PROGRESS, "{vm} is receiving memory", "It doesn't have enough yet.")
        return None

    def _enough(self) -> MemoryRemark:
        good_news = self._good_news()
        if not is_starving(self.path.demand_bytes[0], self.path.assigned_bytes[0]):
            return good_news
        remark = self._remark(Rating.IN_PROGRESS, "{vm} will get what it needs")
        reason = " ".join((tr("It's short for now."), *good_news.lines[1:2]))
        return reduce(MemoryRemark.followed_by, (reason, *good_news.lines[2:]), remark)

    def _good_news(self) -> MemoryRemark:
        assigned = self.path.assigned_bytes
        if _is_clearly_less(assigned[0], assigned.max()):
            peak_bytes = self._peak_bytes()
            remark = self._remark(Rating.GOOD, "{vm} will get what it needs")
            remark = remark.followed_by(self._describe_growth(peak_bytes) or self._compare_peak())
            node = self.cluster.nodes[self.vm.owner].name
            free = size_text(self.path.node_free_bytes.min() - (peak_bytes - assigned.max()))
            return remark.followed_by(tr("At that peak, {node} will have {free} available.", node=node, free=free))
        headline = "{vm} will have enough" if self.is_hypothetical else "{vm} has what it needs"
        if giving_back := self._giving_back(headline):
            return giving_back
        remark = self._remark(Rating.GOOD, headline)
        if self.peak is not None and self.peak.basis is DemandBasis.PATTERN:
            return remark.followed_by(self._compare_peak())
        return remark

    def _describe_growth(self, peak_bytes: float) -> str:
        """Say how soon a steady demand is met. The memory lags behind any other, so it has no such size."""
        if (self.path.last_record or self.vm).load.memory.kind is not CurveKind.CONSTANT:
            return ""
        seconds = (peak_bytes - self.path.assigned_bytes[0]) / HOT_ADD_BYTES_PER_SECOND
        return tr("It will grow to {size} in about {time}.", size=size_text(peak_bytes), time=rough_time(seconds))

    def _compare_peak(self) -> str:
        demand_bytes = float(self.path.demand_bytes.max()) if self.peak is None else self.peak.size_bytes
        demand, maximum = _compared(demand_bytes, self.vm.memory.settings.most_bytes)
        return tr("It needs up to {demand} of at most {maximum}.", demand=demand, maximum=maximum)

    def _peak_bytes(self) -> float:
        """Return the most memory that the VM should get, which may be long after the path's end."""
        peak_demand_bytes = 0.0 if self.peak is None else self.peak.size_bytes
        return max(float(self.path.assigned_bytes.max()), target_bytes(peak_demand_bytes, self.vm.memory.settings))

    def _shrinks_at_the_end(self) -> bool:
        assigned = self.path.assigned_bytes
        return len(assigned) > 1 and assigned[-2] - assigned[-1] == BALLOON_BYTES_PER_SECOND

    def _giving_back(self, headline: str) -> MemoryRemark | None:
        """Say how much the VM has above its target. The balloon may only begin after the path's end."""
        vm = self.path.last_record or self.vm
        assigned_bytes = float(self.path.assigned_bytes[0])
        final_bytes = find_lasting_target(vm)
        if final_bytes is None or not _is_clearly_less(final_bytes, assigned_bytes):
            return None
        size = size_text(assigned_bytes - final_bytes)
        if not self.sees_balloon:
            return self._remark(Rating.GOOD, headline, "It will give back {size}.", size=size)
        if self.wait_seconds is None or vm.load.memory.kind is not CurveKind.CONSTANT:
            return self._remark(Rating.GOOD, headline, "The balloon will take back {size}.", size=size)
        time = rough_time(self.wait_seconds + (assigned_bytes - final_bytes) / BALLOON_BYTES_PER_SECOND)
        reason = "The balloon will take back {size} within about {time}."
        return self._remark(Rating.GOOD, headline, reason, size=size, time=time)


def _is_same(first_bytes: float, second_bytes: float) -> bool:
    return bool(abs(first_bytes - second_bytes) <= NOTICEABLE_SHARE * max(first_bytes, second_bytes))


def _is_clearly_less(first_bytes: float, second_bytes: float) -> bool:
    return first_bytes < second_bytes and not _is_same(first_bytes, second_bytes)


def _compared(first_bytes: float, second_bytes: float) -> tuple[str, str]:
    """Memory moves in whole MB, so a smaller difference is none."""
    first, second = format_compared_bytes(round(first_bytes / MIB) * MIB, round(second_bytes / MIB) * MIB)
    return _unbroken(first), _unbroken(second)


def size_text(size_bytes: float) -> str:
    """Format a size of memory for a sentence."""
    if size_bytes < MIB:
        return _unbroken("0 MB")
    return _unbroken(format_bytes(size_bytes))


def _unbroken(size: str) -> str:
    return size.replace(" ", "\N{NO-BREAK SPACE}")
