"""The short sentence on the worst findings of a night, which the verdict of a maintenance plan ends with."""

from collections.abc import Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.assessment import Aspect
from hvgui.cluster.results.brief import sentences_of
from hvgui.cluster.results.maintenance_plan import (
    CLOCK_CHANGE,
    WEAK_DRIVES,
    FindingKind,
    MaintenanceForecast,
    NightFinding,
    SimulatedNight,
)
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.knowledge.gaps import gap_clause
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.names import plural
from hvgui.lab.maintenance.findings_of_all_runs import PAUSES, REPAIR_ESTIMATE, SLOW_END, clients_text
from hvgui.lab.maintenance.findings_on_interruptions import SHORT_DOWNTIME_SECONDS, format_longest_downtime
from hvgui.requests.core.problems import vm_names


def headline_of(forecast: MaintenanceForecast, cluster: Cluster) -> str:
    """Return a short sentence on the worst of a night, to follow its end in the verdict."""
    troubles = [
        finding
        for finding in forecast.findings
        if finding.rating.is_trouble and finding.kind is not FindingKind.TOO_LONG
    ]
    sentences = _obstacles(forecast, cluster, troubles) or _warnings(forecast, cluster, troubles)
    return " ".join(sentences)


def _obstacles(forecast: MaintenanceForecast, cluster: Cluster, troubles: Sequence[NightFinding]) -> list[str]:
    """Return the sentences on what prevents the plan, if anything does."""
    night = forecast.night
    has_failure = forecast.choices.has_failure
    first_of_kind = {finding.kind: finding for finding in reversed(troubles)}
    protected = first_of_kind.get(FindingKind.PROTECTED)
    sentences = []
    if FindingKind.NO_QUORUM in first_of_kind:
        sentences.append("The cluster loses quorum.")
    # Without a simulated failure, a protected VM is itself the reason to stop.
    if night.stopped and (has_failure or not protected):
        first_sentence, _, _ = night.stopped.partition(". ")
        sentences.append(first_sentence.rstrip(".") + ".")
    if protected:
        sentences.append(f"{vm_names(cluster, protected.vms)} must not be interrupted, but would be.")
    downtimes = [finding for finding in troubles if finding.kind is FindingKind.DOWNTIME]
    if sentences and downtimes and has_failure:
        sentences.append(_summary_of_worst(downtimes, night, cluster))
    return sentences


def _warnings(forecast: MaintenanceForecast, cluster: Cluster, troubles: Sequence[NightFinding]) -> list[str]:
    """Return the sentences on a plan that works: late runs, its worst trouble, and what is uncertain."""
    too_long = [finding for finding in forecast.findings if finding.kind is FindingKind.TOO_LONG]
    sentences = [finding.text for finding in too_long if finding.rating is Rating.WARNING]
    if troubles and troubles[0].kind in _SUMMARY_OF_KIND:
        sentences.append(_summary_of_worst(troubles, forecast.night, cluster))
    partners = (finding for finding in troubles if finding.kind is FindingKind.LAST_PARTNER)
    sentences += [sentences_of(finding.text)[0] for finding in partners][:1]
    sentences += _client_sentences(troubles, forecast.night, cluster)
    if any(finding.kind is FindingKind.ONLY_IN_LAB for finding in troubles):
        sentences.append("It needs a change that only the lab has.")
    if gaps := [finding.gap for finding in forecast.findings if finding.gap]:
        sentences.append(f"That isn't certain, because {gap_clause(cluster, gaps[0])}.")
    for finding in troubles:
        is_assumed = finding.kind is FindingKind.ASSUMED and not finding.gap
        if is_assumed and not (too_long and finding.subject == REPAIR_ESTIMATE):
            sentences.append(_DOUBTS[finding.subject])
    if any(finding.subject == WEAK_DRIVES for finding in troubles):
        sentences.append("A drive with a warning stops the runbook.")
    return sentences


def _client_sentences(troubles: Sequence[NightFinding], night: SimulatedNight, cluster: Cluster) -> list[str]:
    """Return the sentences on what clients notice. Users ask for that, so they're added even to worse troubles."""
    sentences = []
    noticed: set[VmId] = set()
    for finding in troubles:
        if finding.kind is FindingKind.CLIENTS and finding.subject == "network":
            sentences.append(f"Clients can't reach {vm_names(cluster, finding.vms)} after a move.")
        elif finding.kind in (FindingKind.CLIENTS, FindingKind.LONG_BLACKOUT):
            noticed.update(finding.vms)
    if vm_nights := [vm_night for vm_night in night.vms if vm_night.vm in noticed]:
        sentences.append(clients_text(vm_nights, cluster))
    return sentences


_DOUBTS = {
    REPAIR_ESTIMATE: "A slow storage repair wouldn't fit.",
    SLOW_END: "With slow migrations, it wouldn't fit.",
    CLOCK_CHANGE: "The clocks may change in this night.",
    PAUSES: "It has no room for pauses between steps.",
}
_SUMMARY_OF_KIND = {
    FindingKind.VOLUME_OFFLINE: "Volumes go offline.",
    FindingKind.DOWNTIME: "",
    FindingKind.RULE: "A rule is broken.",
    FindingKind.OVERLOAD: "",
    FindingKind.SIDE_EFFECT: "",
    FindingKind.NODE_STAYS_DOWN: "If a node doesn't come back, VMs or volumes stay offline.",
    FindingKind.OTHER_NODE_FAILS: "The cluster can't sustain another failure meanwhile.",
    FindingKind.OTHER_RUNS: "Some runs have more problems.",
}


def _downtime_summary(vms: Sequence[VmId], night: SimulatedNight, cluster: Cluster) -> str:
    count = len(vms)
    text = f"{vm_names(cluster, vms)} {plural(count, 'has', 'have')} downtime"
    longest = (max(vm.downtimes, key=lambda downtime: downtime.seconds) for vm in night.vms if vm.downtimes)
    if not (long := [downtime for downtime in longest if downtime.seconds >= SHORT_DOWNTIME_SECONDS]):
        return f"{text}."
    if len(long) < count:
        text += f", {len(long):,} of them"
    return f"{text} for {format_longest_downtime(long, is_of_several=len(long) > 1)}."


def _summary_of_worst(troubles: Sequence[NightFinding], night: SimulatedNight, cluster: Cluster) -> str:
    """Return one sentence on all troubles of the same kind as the first, which is the worst."""
    kind = troubles[0].kind
    alike = [finding for finding in troubles if finding.kind is kind]
    affected = sorted({vm for finding in alike for vm in finding.vms})
    if kind is FindingKind.DOWNTIME:
        is_permanent = troubles[0].rating is Rating.BAD
        return "Not all VMs run again." if is_permanent else _downtime_summary(affected, night, cluster)
    if kind is FindingKind.OVERLOAD:
        state = "low on memory" if alike[0].subject == Aspect.MEMORY.value else "overloaded"
        nodes_are = plural(len(alike[0].nodes), "A node is", "Nodes are")
        has_ended = all(finding.end_ns is not None for finding in alike)
        return f"{nodes_are} {state} for a time." if has_ended else f"{nodes_are} still {state} at the end."
    if kind is FindingKind.SIDE_EFFECT:
        return sentences_of(troubles[0].text)[0]
    if kind is FindingKind.OTHER_RUNS and troubles[0].rating is Rating.BAD:
        return "In some runs, VMs are interrupted that must not be."
    if kind is FindingKind.RULE and len(alike) > 1:
        return "Rules are broken."
    return _SUMMARY_OF_KIND[kind]
