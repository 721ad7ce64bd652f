"""The short sentence on the worst findings of a night, which the verdict of a maintenance plan ends with."""

from __future__ import annotations

from collections.abc import Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.assessment import Aspect
from hvgui.cluster.results.maintenance_plan import (
    WEAK_DRIVES,
    FindingKind,
    MaintenanceForecast,
    Night,
    NightFinding,
    format_minutes,
)
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.gaps import gap_clause
from hvgui.lab.maintenance.findings import SHORT_DOWNTIME_SECONDS, downtime_seconds
from hvgui.lab.maintenance.findings_of_all_runs import PAUSES, REPAIR_ESTIMATE, SLOW_END
from hvgui.requests.core.problems import vm_names


def headline_of(forecast: MaintenanceForecast, cluster: Cluster) -> str:
    """Return a short sentence on the worst of a night, to follow its end in the verdict."""
    findings = forecast.findings
    troubles = [
        finding for finding in findings if finding.rating.is_trouble and finding.kind is not FindingKind.TOO_LONG
    ]
    of_kind = {finding.kind: finding for finding in reversed(troubles)}
    stopped = f"{forecast.night.stopped.partition('. ')[0].rstrip('.')}." if forecast.night.stopped else ""
    told = [stopped]
    if protected := of_kind.get(FindingKind.PROTECTED):
        told = [
            stopped * forecast.choices.has_failure,
            f"{vm_names(cluster, protected.vms)} must not be interrupted, but would be.",
        ]
    if FindingKind.NO_QUORUM in of_kind:
        told.insert(0, "The cluster loses quorum.")
    downtimes = [finding for finding in troubles if finding.kind is FindingKind.DOWNTIME]
    if any(told):
        told += [_in_short(downtimes, forecast.night)] if downtimes and forecast.choices.has_failure else []
        return " ".join(filter(None, told))
    late = [
        finding.text
        for finding in findings
        if finding.kind is FindingKind.TOO_LONG and finding.rating is Rating.WARNING
    ]
    is_late = any(finding.kind is FindingKind.TOO_LONG for finding in findings)
    assumed = (finding.subject for finding in troubles if finding.kind is FindingKind.ASSUMED and not finding.gap)
    doubts = [_DOUBTS[subject] for subject in assumed if not (is_late and subject == REPAIR_ESTIMATE)]
    if gaps := [finding.gap for finding in findings if finding.gap]:
        doubts.insert(0, f"That isn't certain, because {gap_clause(cluster, gaps[0])}.")
    if any(finding.subject == WEAK_DRIVES for finding in troubles):
        doubts.append("A drive with a warning stops the runbook.")
    return " ".join(
        (*late, *([_in_short(troubles, forecast.night)] if troubles and troubles[0].kind in _SHORT else ()), *doubts)
    )


_DOUBTS = {
    REPAIR_ESTIMATE: "A slow storage repair wouldn't fit.",
    SLOW_END: "With slow migrations, it wouldn't fit.",
    PAUSES: "It has no room for pauses between steps.",
}
_SHORT = {
    FindingKind.VOLUME_OFFLINE: "Volumes go offline.",
    FindingKind.DOWNTIME: "",
    FindingKind.CLIENTS: "",
    FindingKind.RULE: "A rule is broken.",
    FindingKind.OVERLOAD: "",
    FindingKind.LONG_BLACKOUT: "Clients notice a blackout.",
    FindingKind.NODE_STAYS_DOWN: "If a node doesn't come back, VMs or volumes stay offline.",
    FindingKind.OTHER_NODE_FAILS: "The cluster can't sustain another failure meanwhile.",
    FindingKind.OTHER_RUNS: "Some runs have more problems.",
}


def _downtime_in_short(count: int, night: Night) -> str:
    text = "One VM has downtime" if count == 1 else f"{count:,} VMs have downtime"
    longest = (max(map(downtime_seconds, vm_night.downtimes)) for vm_night in night.vms if vm_night.downtimes)
    if not (long := [seconds for seconds in longest if seconds >= SHORT_DOWNTIME_SECONDS]):
        return f"{text}."
    which = f", {len(long):,} of them" if len(long) < count else ""
    return f"{text}{which} for {'up to ' * (len(long) > 1)}{format_minutes(max(long))}."


def _in_short(troubles: Sequence[NightFinding], night: Night) -> str:
    kind = troubles[0].kind
    alike = [finding for finding in troubles if finding.kind is kind]
    count = len({vm for finding in alike for vm in finding.vms})
    if kind is FindingKind.DOWNTIME:
        return "Not all VMs run again." if troubles[0].rating is Rating.BAD else _downtime_in_short(count, night)
    if kind is FindingKind.OVERLOAD:
        state = "low on memory" if alike[0].subject == Aspect.MEMORY.value else "overloaded"
        return f"{'A node is' if len(alike[0].nodes) == 1 else 'Nodes are'} {state} for a time."
    if kind is FindingKind.CLIENTS:
        return f"Clients of {'one VM' if count == 1 else f'{count:,} VMs'} notice."
    if kind is FindingKind.OTHER_RUNS and troubles[0].rating is Rating.BAD:
        return "In some runs, VMs are interrupted that must not be."
    return "Rules are broken." if kind is FindingKind.RULE and len(alike) > 1 else _SHORT[kind]
