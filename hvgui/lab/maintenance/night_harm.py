"""The harm of a maintenance night, by which the judge and Health rate it."""

from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.afterward import THE_CLUSTER
from hvgui.cluster.results.brief import Brief, Remark
from hvgui.cluster.results.harm import WILL_FAIL, Harm, HarmKind, VmHarm
from hvgui.cluster.results.last_partner_answer import LAST_PARTNER
from hvgui.cluster.results.maintenance_plan import (
    FindingKind,
    MaintenanceForecast,
    NightFinding,
    SimulatedNight,
    Stage,
    VmNight,
)
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.knowledge.assumed_figures import MIGRATION_TIMES, rests_on_stand_in
from hvgui.cluster.values.units import in_seconds
from hvgui.lab.forecasts.answers.finding_remarks import caveats_of
from hvgui.lab.forecasts.judge import judge
from hvgui.requests.core.needs import unread_warning
from hvgui.requests.core.problems import Problem

REDUNDANCY_KINDS = (FindingKind.OTHER_NODE_FAILS, FindingKind.NODE_STAYS_DOWN, FindingKind.RULE)
"""The findings that only hurt a VM if something else fails too."""
_OF_HARMED_VMS = (FindingKind.DOWNTIME, FindingKind.CLIENTS, FindingKind.LONG_BLACKOUT)
MORE_RUNS = "more-runs"
ASSUMED_TIMES = "assumed-times"
"""The codes of the two doubts on a night that harms no VM."""


def judge_plan(forecast: MaintenanceForecast, cluster: Cluster) -> Brief:
    """Return the judgment on a plan, which gives it its color."""
    return judge(harm_of_plan(forecast, cluster))


def harm_of_plan(forecast: MaintenanceForecast, cluster: Cluster) -> Harm:
    """Return the harm of a plan's night. It's only green once all runs are made, and on values that were read."""
    harm = harm_of_night(forecast.night, forecast.findings)
    if harm.rating is not Rating.GOOD:
        return harm
    if forecast.answer != "yes" or Stage.RISKS not in forecast.stages:
        doubt = Remark(Rating.UNKNOWN, "No VM is interrupted in the first run.", MORE_RUNS, THE_CLUSTER)
    elif rests_on_stand_in(cluster, None, *MIGRATION_TIMES):
        doubt = Remark(Rating.UNKNOWN, "With the assumed values, no VM is interrupted.", ASSUMED_TIMES, THE_CLUSTER)
    else:
        return harm
    return replace(harm, caveats=(doubt,))


def harm_of_night(night: SimulatedNight, findings: Sequence[NightFinding]) -> Harm:
    """Return what a night does to VMs, whether its plan can work, and what else speaks against it."""
    entries = (entry for vm_night in night.vms for entry in _harm_to(vm_night, night.start_ns))
    harm = Harm(asked_ns=night.start_ns).with_vms(entries)
    obstacles = [finding for finding in findings if _is_obstacle(finding)]
    failures = tuple(Remark(Rating.BAD, obstacle.text, WILL_FAIL, obstacle.kind.value) for obstacle in obstacles)
    harmed = {entry.vm for entry in harm.vms}
    caveats = [
        _as_warning(finding)
        for finding in likely_troubles(findings)
        if not _is_obstacle(finding) and not (finding.kind in _OF_HARMED_VMS and harmed.issuperset(finding.vms))
    ]
    caveats += caveats_of(unread_facts(findings))
    return replace(harm, fails=not night.is_completed or bool(failures), failures=failures, caveats=tuple(caveats))


def unread_facts(findings: Sequence[NightFinding]) -> Iterator[Problem]:
    """Yield the findings on facts that weren't read, as a check would warn of them."""
    for finding in findings:
        if finding.gap is not None:
            yield unread_warning(finding.text, finding.advice, finding.gap, subject=THE_CLUSTER)


def _is_obstacle(finding: NightFinding) -> bool:
    return finding.rating is Rating.BAD and finding.kind is not FindingKind.DOWNTIME


def _as_warning(finding: NightFinding) -> Remark:
    if finding.kind is FindingKind.LAST_PARTNER:
        return Remark(Rating.WARNING, finding.text, LAST_PARTNER, finding.subject)
    # Notes with one subject are about different objects, which only their text names.
    subject = "" if finding.kind is FindingKind.NOTE else finding.subject or THE_CLUSTER
    return Remark(Rating.WARNING, finding.text, finding.kind.value, subject)


def likely_troubles(findings: Sequence[NightFinding]) -> list[NightFinding]:
    """Return the warnings that color a night: those that are neither lost redundancy nor a fact that wasn't read."""
    troubles = (finding for finding in findings if finding.rating.is_trouble and finding.gap is None)
    return [finding for finding in troubles if finding.kind not in REDUNDANCY_KINDS]


def _harm_to(vm: VmNight, start_ns: int) -> Iterator[VmHarm]:
    for downtime in vm.downtimes:
        seconds = None
        if downtime.end_ns is not None:
            seconds = in_seconds(downtime.end_ns - downtime.start_ns)
        yield VmHarm(vm.vm, vm.name, HarmKind.STOP, downtime.start_ns, seconds, is_part_of_job=True)
    if vm.clients_notice:
        yield blackout_of(vm, start_ns)


def blackout_of(vm: VmNight, start_ns: int = 0) -> VmHarm:
    """Return the longest blackout of a VM in a night."""
    kind = HarmKind.POSSIBLE_BLACKOUT if vm.is_uncertain else HarmKind.BLACKOUT
    seconds = vm.longest_blackout_seconds
    return VmHarm(vm.vm, vm.name, kind, start_ns, seconds, is_part_of_job=True, time_range=vm.migration_range)
