"""Compares what guests get in the engine's own run, with a job and without it: disk operations and processor time.

Memory is left to its margin, which knows the whole week.
"""

from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

import numpy as np
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.afterward import MarginKey, StandingQuestion, StarvedAnswer
from hvgui.cluster.results.metrics import Column
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.rules.peak_loads import is_load_guessed, processor_load, storage_loads
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.names import count_of
from hvgui.cluster.values.units import format_percent, nanoseconds
from hvgui.engine import run
from hvgui.engine.metrics import metrics_sample
from hvgui.engine.state.world import World
from hvgui.lab.forecasts.trial.harm_watch import UnwatchedRecorder

FEWER_DISK_OPERATIONS = "fewer-disk-operations"
LESS_PROCESSOR_TIME = "less-processor-time"
_NOUNS = {FEWER_DISK_OPERATIONS: "the disk operations", LESS_PROCESSOR_TIME: "the processor time"}
SHARE_CODES = tuple(_NOUNS)
_ENOUGH_SHARE = 0.9
_CLEARLY_LESS = 0.05
"""A guest starves if it gets less than enough, and so much less of what it wants than without the job."""
_SAMPLES = 4
_SAMPLE_NS = nanoseconds(30)


class _Supply(NamedTuple):
    """What each guest gets of one resource, and what it wants. One that doesn't run has neither."""

    delivered: Column
    wanted: Column

    @property
    def shares(self) -> Column:
        return np.divide(self.delivered, self.wanted, out=np.ones(len(self.wanted)), where=self.wanted > 0.0)


def may_starve(world: World) -> bool:
    """Return whether any guest gets less than enough in this second. That is quick."""
    return any((supply.shares < _ENOUGH_SHARE).any() for supply in _supplies_now(world).values())


def find_starved(
    with_job: World, without_job: World, is_blamed: Callable[[VmId], bool], is_late: Callable[[], bool]
) -> Iterator[StarvedAnswer]:
    """Yield an answer for each resource of which a guest gets clearly less. Neither simulation is changed."""
    cluster = with_job.cluster
    usual_supplies = _mean_supplies(without_job, is_late)
    for code, supply in _mean_supplies(with_job, is_late).items():
        shares = supply.shares
        usual_shares = {}
        for vm in map(VmId, np.flatnonzero(shares < _ENOUGH_SHARE).tolist()):
            usual_share = _usual_share(code, vm, supply, usual_supplies[code])
            if usual_share is not None and shares[vm] < usual_share - _CLEARLY_LESS and is_blamed(vm):
                usual_shares[vm] = usual_share
        starved = [cluster.vms[vm] for vm in sorted(usual_shares, key=shares.item)]
        if known := [vm for vm in starved if not _rests_on_guess(cluster, code, vm)]:
            yield _as_warning(code, known, shares, usual_shares)
        elif starved:
            yield _as_note(_as_warning(code, starved, shares, usual_shares), shares.item(starved[0].id))


def starved_again(answer: StarvedAnswer, world: World) -> StarvedAnswer | None:
    """Return the warning on the guests that still starve. None: it's cured."""
    shares = _mean_supplies(world, lambda: False)[answer.code].shares
    usual_shares = dict(zip(answer.vms, answer.usual_shares, strict=True))
    present = (vm for vm in answer.vms if vm in world.cluster.vms)
    starved = [vm for vm in present if shares[vm] < min(_ENOUGH_SHARE, usual_shares[vm] - _CLEARLY_LESS)]
    if not starved:
        return None
    starved.sort(key=shares.item)
    return _as_warning(answer.code, [world.cluster.vms[vm] for vm in starved], shares, usual_shares)


def _usual_share(code: str, vm: VmId, supply: _Supply, usual: _Supply) -> float | None:
    """Return what a guest gets of its need without the job. None: the job takes nothing from it."""
    if vm >= len(usual.wanted) or not usual.wanted[vm]:
        # The processors of a guest that the job starts are up to their margin, or to a limit that it had before.
        return 1.0 if code == FEWER_DISK_OPERATIONS else None
    if supply.delivered[vm] >= usual.delivered[vm]:
        return None  # It only wants more.
    return float(usual.delivered[vm] / usual.wanted[vm])


def _supplies_now(world: World) -> dict[str, _Supply]:
    sample = metrics_sample(world)
    is_running = world.guests.running > 0.0
    vcpus = world.guests.vcpus * is_running
    return {
        FEWER_DISK_OPERATIONS: _Supply(sample.vm_iops * is_running, sample.vm_iops_wanted * is_running),
        LESS_PROCESSOR_TIME: _Supply(sample.vm_cpu_share * vcpus, np.minimum(sample.vm_cpu_wanted_share, 1.0) * vcpus),
    }


def _mean_supplies(world: World, is_late: Callable[[], bool]) -> dict[str, _Supply]:
    """One second may be a burst."""
    world = world.fork()
    samples = []
    for _ in range(_SAMPLES):
        run.advance_to(world, world.now_ns + _SAMPLE_NS, UnwatchedRecorder(), is_late)
        samples.append(_supplies_now(world))
    # A VM that is created meanwhile only has its place in the later samples.
    vm_count = len(samples[0][LESS_PROCESSOR_TIME].wanted)
    means = {}
    for code in SHARE_CODES:
        delivered = np.mean([sample[code].delivered[:vm_count] for sample in samples], axis=0)
        wanted = np.mean([sample[code].wanted[:vm_count] for sample in samples], axis=0)
        means[code] = _Supply(delivered, wanted)
    return means


def _rests_on_guess(cluster: Cluster, code: str, vm: VirtualMachine) -> bool:
    """Return whether the guest's own load is assumed, or that of a neighbor, or what the hardware delivers."""
    if code == LESS_PROCESSOR_TIME:
        return processor_load(cluster, vm.owner).has_guess
    own_sans = [san for san, load in storage_loads(cluster, (vm,)).items() if load.demands]
    loads = storage_loads(cluster, cluster.vms.values())
    return is_load_guessed(cluster, Input.DISK_LOAD, vm) or any(loads[san].has_guess for san in own_sans)


def _as_warning(
    code: str, vms: Sequence[VirtualMachine], shares: Column, usual_shares: dict[VmId, float]
) -> StarvedAnswer:
    worst = vms[0]
    share = f"{format_percent(shares.item(worst.id))} of {_NOUNS[code]} that it needs."
    others = f" The same goes for {count_of(len(vms) - 1, 'other VM')}." if len(vms) > 1 else ""
    usual = f"Without this job, it gets {format_percent(usual_shares[worst.id])}."
    if usual_shares[worst.id] >= _ENOUGH_SHARE:
        usual = ""
    margins = [MarginKey(StandingQuestion.STORAGE)]
    if code == LESS_PROCESSOR_TIME:
        margins = [MarginKey(StandingQuestion.PROCESSORS, node) for node in dict.fromkeys(vm.owner for vm in vms)]
    return StarvedAnswer(
        StandingQuestion.OTHER,
        Rating.WARNING,
        f"{worst.name} is slowed down",
        f"{worst.name} would get only {share} {usual}".rstrip() + others,
        f"{worst.name} gets only {share}{others}",
        vms=tuple(vm.id for vm in vms),
        usual_shares=tuple(usual_shares[vm.id] for vm in vms),
        subject=worst.name,
        observed_code=code,
        margins=tuple(margins),
        foretold_as=("limit-below-load",) if code == LESS_PROCESSOR_TIME else (),
    )


def _as_note(warning: StarvedAnswer, share: float) -> StarvedAnswer:
    amount = f"{format_percent(share)} of {_NOUNS[warning.code]} that it needs"
    text = f"{warning.subject} may get only {amount}. That rests on an assumed load or speed."
    return replace(warning, rating=NEUTRAL, forecast=text, sentence=text, margins=())
