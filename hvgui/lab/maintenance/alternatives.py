"""The second stage of a plan: simulates the candidate alternatives for each finding, and keeps those that remove it.

A finding for which none helps gets general advice instead.
"""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from functools import partial

import numpy as np
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.maintenance_plan import (
    Alternative,
    FindingKind,
    MaintenanceChoices,
    MaintenanceForecast,
    NightFinding,
    OtherRun,
)
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.calendar import DAY_NS, MINUTE_NS
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine.physics.guest_load import Curves, Use
from hvgui.lab.maintenance.candidates import Candidates
from hvgui.lab.maintenance.choices import MAX_DAYS
from hvgui.lab.maintenance.findings import SIMULATED_FAILURE, is_removed, new_troubles
from hvgui.lab.maintenance.findings_of_all_runs import REPAIR_ESTIMATE, shows
from hvgui.lab.maintenance.night import Rounds, Tried, try_choices, try_seed

_HOUR_NS = 60 * MINUTE_NS
_HOURS = 24
_QUIETER = 0.9
"""Another start is only tried if the guests have at most this share of the load then."""
_DEPEND_ON_LOAD = (FindingKind.OVERLOAD, FindingKind.CLIENTS)
_FIRST_SEEDS = 2
"""Most alternatives for other runs already fail with this many of the seeds that had the trouble."""


def is_uncertain(finding: NightFinding) -> bool:
    """Return whether a finding's alternatives have to be simulated. A longer window doesn't change the night."""
    return finding.kind is not FindingKind.TOO_LONG and finding.subject not in (SIMULATED_FAILURE, REPAIR_ESTIMATE)


def with_ways_out(
    cluster: Cluster, forecast: MaintenanceForecast, findings: Sequence[NightFinding]
) -> Rounds[MaintenanceForecast]:
    """Keep the alternatives that remove their finding without preventing the plan. `findings` have all candidates."""
    later: tuple[Alternative, ...] = ()
    if any(finding.kind in _DEPEND_ON_LOAD for finding in findings):
        later = tuple(_quieter_start(cluster, forecast))

    def with_later_start(finding: NightFinding) -> NightFinding:
        if finding.kind in _DEPEND_ON_LOAD:
            return replace(finding, ways_out=later + finding.ways_out)
        return finding

    findings = list(map(with_later_start, findings))
    meant_for: defaultdict[MaintenanceChoices, list[NightFinding]] = defaultdict(list)
    for finding in filter(is_uncertain, findings):
        for way in finding.ways_out:
            meant_for[way.choices].append(finding)
    results = yield [
        partial(try_choices, choices=choices, is_rejected=partial(_helps_none, targets, forecast.findings))
        for choices, targets in meant_for.items()
    ]
    nights = dict(zip(meant_for, results, strict=True))

    def with_helpful_ways(finding: NightFinding) -> NightFinding:
        if not is_uncertain(finding):
            return finding
        helpful = []
        for way in finding.ways_out:
            tried = nights[way.choices]
            if _helps(finding, forecast.findings, tried):
                helpful.append(_with_effect(way, tried, forecast))
        return _with_ways_or_advice(finding, tuple(helpful), forecast)

    return replace(forecast, findings=tuple(map(with_helpful_ways, findings)))


def with_ways_out_of_other_runs(cluster: Cluster, forecast: MaintenanceForecast) -> Rounds[MaintenanceForecast]:
    """Give each finding about other runs the first alternative with which no seed has its trouble."""
    findings = list(forecast.findings)
    for index, finding in enumerate(forecast.findings):
        if finding.kind is FindingKind.OTHER_RUNS:
            ways: tuple[Alternative, ...] = ()
            proposed = Candidates(cluster, forecast.choices).for_other_runs(finding)
            for way in (*_quieter_start(cluster, forecast), *proposed):
                if ways := (yield from _verify_with_all_seeds(finding, way, forecast)):
                    break
            findings[index] = _with_ways_or_advice(finding, ways, forecast)
    return replace(forecast, findings=tuple(findings))


def _verify_with_all_seeds(
    finding: NightFinding, way: Alternative, forecast: MaintenanceForecast
) -> Rounds[tuple[Alternative, ...]]:
    """Return the alternative if no run has the finding's trouble with it, and otherwise nothing."""
    # The seeds that had the trouble come first, because they are the most likely to have it again.
    seeds = [run.seed for run in sorted(forecast.other_runs, key=lambda run: not shows(finding, run))]
    for seed_batch in (seeds[:_FIRST_SEEDS], seeds[_FIRST_SEEDS:]):
        runs: list[OtherRun] = yield [partial(try_seed, choices=way.choices, seed=seed) for seed in seed_batch]
        if any(shows(finding, run) for run in runs):
            return ()
    tried: Tried = (yield [partial(try_choices, choices=way.choices)])[0]
    is_interrupted = not tried.night.cut_vms.isdisjoint(finding.vms)
    if tried.night.stopped or is_interrupted or _prevents_plan(forecast.findings, tried):
        return ()
    return (_with_effect(way, tried, forecast),)


def _with_ways_or_advice(
    finding: NightFinding, ways: tuple[Alternative, ...], forecast: MaintenanceForecast
) -> NightFinding:
    """Return a finding with its alternatives, and with its advice if all of them leave nodes out.

    The consequences of a simulated failure get no advice.
    """
    choices = forecast.choices
    if any(way.choices.ejects_isos and not choices.ejects_isos for way in ways):
        # Nobody leaves a node unpatched for a disc.
        ways = tuple(way for way in ways if way.keeps_all_nodes_of(choices))
    finding = finding.offering(ways, choices)
    # A node that is left out only brings the same trouble on another night.
    is_solved = any(way.keeps_all_nodes_of(choices) for way in ways)
    if finding.rating.is_trouble and not (is_solved or choices.has_failure):
        return finding.advised()
    return finding


def _helps_none(findings: Sequence[NightFinding], of_plan: Sequence[NightFinding], tried: Tried) -> bool:
    """Return whether a night helps with none of some findings. Further warnings can't make it help."""
    return not any(_helps(finding, of_plan, tried) for finding in findings)


def _helps(finding: NightFinding, of_plan: Sequence[NightFinding], tried: Tried) -> bool:
    if not is_removed(finding, tried.findings):
        return False
    if tried.night.stopped and finding.rating is not Rating.BAD:
        return False  # The night may just have ended before the finding.
    return not _prevents_plan(of_plan, tried)


def _prevents_plan(of_plan: Sequence[NightFinding], tried: Tried) -> bool:
    added_troubles = new_troubles(of_plan, tried.findings)
    return any(trouble.rating is Rating.BAD and trouble.kind is not FindingKind.TOO_LONG for trouble in added_troubles)


def _with_effect(way: Alternative, tried: Tried, forecast: MaintenanceForecast) -> Alternative:
    verb = "Stops" if tried.night.stopped else "Done"
    end = f"{verb} at {forecast.clock(tried.night.end_ns)}."
    price = [trouble.text for trouble in new_troubles(forecast.findings, tried.findings)[:1]]
    return replace(way, effect=" ".join(filter(None, (way.effect, end, *price))))


def _quieter_start(cluster: Cluster, forecast: MaintenanceForecast) -> Iterator[Alternative]:
    """Yield the start within the next day at which the guests' processors have the least to do during the night."""
    vms = [vm for vm in cluster.vms.values() if vm.is_running]
    if not vms:
        return
    hours = min(_HOURS, 1 + (forecast.night.end_ns - forecast.start_ns) // _HOUR_NS)
    # Bursts and noise would only make the choice random.
    curves = Curves(Use.CPU, [replace(vm.load.cpu, noise=0.0, burst_share=0.0) for vm in vms])
    shares = curves.values(0, forecast.start_ns // NANOSECONDS, _HOURS + hours, _HOUR_NS // NANOSECONDS)
    loads = (shares * np.array([vm.vcpus for vm in vms])).sum(axis=1).round(6).tolist()
    peaks = [max(loads[first : first + hours + 1]) for first in range(_HOURS)]
    shift_ns = peaks.index(min(peaks)) * _HOUR_NS
    start_ns = forecast.start_ns + shift_ns
    if (
        min(peaks) < _QUIETER * peaks[0]
        and start_ns - cluster.calendar.present_ns(forecast.time_ns) < MAX_DAYS * DAY_NS
    ):
        other = replace(forecast.choices, start_ns=start_ns, end_ns=forecast.end_ns + shift_ns)
        yield Alternative(f"Start at {cluster.calendar.date_and_time(start_ns)}", other, "The VMs have less load then.")
