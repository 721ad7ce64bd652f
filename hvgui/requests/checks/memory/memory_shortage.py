"""The one rule on whether a VM's own memory limit is below its peak demand, with its words and its fix."""

import dataclasses
import math

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import OptionalSetting
from hvgui.cluster.records.sources import WHOLE_WEEKS, Input, Source
from hvgui.cluster.records.vm_settings import MemorySettings
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.afterward import MarginKey, StandingQuestion
from hvgui.cluster.rules.knowledge.facts import explained_source, source_of
from hvgui.cluster.rules.vms.dynamic_memory import QUANTUM_BYTES, is_starving
from hvgui.cluster.rules.vms.peak_demand import (
    DemandBasis,
    PeakDemand,
    find_peak_demand,
    forget_past_demand,
    may_demand_more,
)
from hvgui.cluster.rules.vms.played_demand import with_usual_demand
from hvgui.cluster.rules.vms.shortage_times import ALWAYS, ShortageTimes, describe_times_above
from hvgui.cluster.values.units import GIB, format_bytes, format_compared_bytes
from hvgui.requests.core.entered_values import ENTERABLE
from hvgui.requests.core.problems import PEAK_ABOVE_MEANS, Problem, warning
from hvgui.requests.core.request import Request

DEMAND_ABOVE_LIMIT = "demand-above-limit"
UNMET_DEMAND = "unmet-demand"


@dataclasses.dataclass(frozen=True)
class MemoryShortage:
    """A demand above the maximum of a VM, or above its static memory. A smaller buffer is no shortage."""

    vm: VirtualMachine
    settings: MemorySettings
    """The settings that were judged. The VM may still have others."""
    peak: PeakDemand
    times: ShortageTimes | None
    """None: only a single reading is above the limit."""
    cure: MemorySettings | None
    """Settings with enough memory. None: the VM can't have that much."""
    is_put_aside: bool = False
    """Whether the demand is the guest's usual one, while another is played."""
    usual_peak: PeakDemand | None = None
    """If the demand is played, the peak of a usual one that is above the limit too."""

    @property
    def limit_name(self) -> str:
        """What the limit is called."""
        return "maximum" if self.settings.dynamic else "static memory"

    @property
    def headline(self) -> str:
        """A few words that say when the VM is short."""
        name = self.vm.name
        has_limit = self.vm.is_running and self.settings.most_bytes == self.vm.memory.settings.most_bytes
        if self.is_put_aside:
            return f"{name} will be short at its usual load"
        lowest_bytes = self.vm.load.memory.lowest * self.peak.startup_bytes
        if self.times is None and not is_starving(lowest_bytes, self.settings.most_bytes):
            return f"{name} was short of memory" if has_limit else f"{name} will be short at its peak"
        if self.times is None or self.times is ALWAYS:
            return f"{name} is short of memory" if has_limit else f"{name} will be short of memory"
        return f"{name} will be short {self.times.when}"

    @property
    def reason(self) -> str:
        """The sentence that says for how long."""
        if self.times is None:
            return f"A reading exceeds its {self.limit_name}. It isn't known for how long."
        how_long = self.times.how_long
        if self.is_put_aside and self.times.when:
            how_long = f"{self.times.when}, {how_long}"  # The headline has no room for the time.
        if self.peak.basis is DemandBasis.HOURLY_MEANS:
            return f"Its hourly means exceed its {self.limit_name} {how_long}."
        return f"It needs more than its {self.limit_name} {how_long}."

    @property
    def comparison(self) -> str:
        """The sentence with both sizes."""
        peak, limit = format_compared_bytes(self.peak.size_bytes, self.settings.most_bytes)
        if self.vm.usual_demand is None:
            return f"Its {name_peak(self.peak)} is {peak}, and its {self.limit_name} {limit}."
        played = f"The played demand reaches {peak}, and its {self.limit_name} is {limit}."
        if self.usual_peak is None:
            return played
        return f"{played} Its usual load needs up to {format_bytes(self.usual_peak.size_bytes)}."

    @property
    def cure_label(self) -> str:
        """What to do, without a period."""
        if self.cure is None:
            return "Reduce the guest's demand"
        limit = "maximum" if self.cure.dynamic else "memory"
        return f"Raise the {limit} to {format_bytes(self.cure.most_bytes)}"

    @property
    def margin(self) -> MarginKey:
        """The item of the row Afterward that can't have a check mark beside it."""
        return MarginKey(StandingQuestion.MEMORY, self.vm.owner)

    def as_warning(self) -> Problem:
        """Return the shortage as the problem of a request."""
        text = f"{self.headline}. {self.reason} {self.comparison}"
        return warning(DEMAND_ABOVE_LIMIT, text, f"{self.cure_label}.", subject=self.vm.name, margin=self.margin)


def find_shortage(
    cluster: Cluster, vm: VirtualMachine, settings: MemorySettings, now_seconds: float = 0.0
) -> MemoryShortage | None:
    """Return how a VM is short with these settings, in any state. None: it isn't, or that rests on a guess.

    Settings outlast a demand that is played, so they have to cover the usual one too. The higher peak decides.
    """
    present = _find_shortage_of_load(cluster, vm, settings, now_seconds)
    if vm.usual_demand is None:
        return present
    usual = _find_shortage_of_load(cluster, with_usual_demand(vm), settings, now_seconds)
    if usual is None:
        return present
    if present is not None and present.peak.size_bytes > usual.peak.size_bytes:
        return dataclasses.replace(present, usual_peak=usual.peak)
    return dataclasses.replace(usual, is_put_aside=True)


def _find_shortage_of_load(
    cluster: Cluster, vm: VirtualMachine, settings: MemorySettings, now_seconds: float
) -> MemoryShortage | None:
    limit_bytes = settings.most_bytes
    if not may_demand_more(vm, limit_bytes) or is_limit_assumed(cluster, vm, settings):
        return None
    peak = find_peak_demand(cluster, vm, now_seconds)
    if peak is None or not is_starving(peak.size_bytes, limit_bytes):
        return None
    times = None
    if is_starving(peak.curve.highest * peak.startup_bytes, limit_bytes):
        # A demand that is exactly at the limit mustn't exceed it by the rounding of its share.
        limit = (limit_bytes + QUANTUM_BYTES / 2) / peak.startup_bytes
        times = describe_times_above(peak.curve, limit, cluster.calendar, has_weekdays=has_weekdays(cluster, vm, peak))
    return MemoryShortage(vm, settings, peak, times, _propose_cure(cluster, vm, settings, peak.size_bytes))


def note_on_bound(cluster: Cluster, vm: VirtualMachine, settings: MemorySettings) -> Problem | None:
    """Return the note on a limit that covers the hourly means, but not the upper bound of a peak between them."""
    limit_bytes = settings.most_bytes
    if not is_starving(vm.reported.demand_bound_bytes or 0, limit_bytes) or is_limit_assumed(cluster, vm, settings):
        return None
    peak = find_peak_demand(cluster, with_usual_demand(vm))
    if peak is None or not peak.bound_bytes or is_starving(peak.size_bytes, limit_bytes):
        return None
    bound, limit = format_compared_bytes(peak.bound_bytes, limit_bytes)
    text = f"The hourly means of {vm.name} fit into {limit}, but a shorter peak may have reached up to {bound}."
    return warning(PEAK_ABOVE_MEANS, text, subject=vm.name)


def check_at(cluster: Cluster, request: Request, now_seconds: float) -> tuple[Problem, ...]:
    """Check a request, without warning of a demand that is over. The cluster alone doesn't know the time."""
    problems = request.check(cluster)
    if request.named_vm is None or not any(problem.code == DEMAND_ABOVE_LIMIT for problem in problems):
        return problems
    present = forget_past_demand(cluster, request.named_vm, now_seconds)
    if present is cluster:
        return problems
    # Only this warning is replaced, so that the clock never decides what is refused.
    shortages = [problem for problem in request.check(present) if problem.code == DEMAND_ABOVE_LIMIT]
    others = [problem for problem in problems if problem.code != DEMAND_ABOVE_LIMIT]
    return (*others, *shortages)


def is_limit_assumed(cluster: Cluster, vm: VirtualMachine, settings: MemorySettings) -> bool:
    """Return whether the settings keep a limit that wasn't read."""
    before = vm.memory.settings
    if (settings.dynamic, settings.most_bytes) != (before.dynamic, before.most_bytes):
        return False
    if not cluster.sources.is_recorded:
        # A table only gives static memory, so any maximum was entered in the lab.
        return source_of(cluster, Input.VM_MEMORY, vm).is_stand_in
    if not settings.dynamic:
        return any(source_of(cluster, fact, vm).is_stand_in for fact in ENTERABLE["memory.dynamic"].facts)
    # Dynamic Memory is never assumed to be on, so only its sizes can be in doubt.
    limits = source_of(cluster, OptionalSetting.MEMORY_LIMITS, vm)
    if limits is Source.ENTERED:
        return False
    return limits.is_stand_in or source_of(cluster, Input.VM_MEMORY, vm).is_stand_in


def has_weekdays(cluster: Cluster, vm: VirtualMachine, peak: PeakDemand) -> bool:
    """Return whether each day of the demand's week is its own. A shorter history is repeated to fill the week."""
    return peak.basis is DemandBasis.PATTERN or explained_source(cluster, Input.MEMORY_DEMAND, vm) in WHOLE_WEEKS


def name_peak(peak: PeakDemand) -> str:
    """Return what kind of value a peak is."""
    if peak.is_lower_bound:
        return "listed demand"
    if peak.is_reading:
        return "highest reading"
    if peak.basis is DemandBasis.HOURLY_MEANS:
        return "highest hourly mean"
    return "peak demand"


def _propose_cure(
    cluster: Cluster, vm: VirtualMachine, settings: MemorySettings, peak_bytes: float
) -> MemorySettings | None:
    possible_bytes = cluster.profile.limits.memory_bytes_of(vm.generation)
    if peak_bytes > possible_bytes:
        return None
    wanted_bytes = peak_bytes
    if settings.dynamic:
        wanted_bytes *= 1 + settings.buffer_percent / 100
    size_bytes = min(possible_bytes, math.ceil(round(wanted_bytes) / GIB) * GIB)
    if settings.dynamic:
        return replace(settings, maximum_bytes=size_bytes)
    return replace(settings, startup_bytes=size_bytes)
