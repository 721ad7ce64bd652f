"""Findings on what is fine now, and fails at the peak of a usual week or at the next start of a VM.

They come from the same margins as the warnings of a job's row Afterward.
"""

from collections.abc import Iterator, Sequence

from hvgui.cluster.records.vms import ReadFault
from hvgui.cluster.results.afterward import StandingQuestion
from hvgui.cluster.results.assessment import Aspect
from hvgui.cluster.results.severity import Urgency
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.names import list_names, plural
from hvgui.cluster.values.units import format_compared_bytes
from hvgui.lab.findings.evidence import Evidence
from hvgui.requests.findings.parts import WARNING, key_of, of_cluster, of_nodes, of_vms, some_vms
from hvgui.requests.health.report import HealthFinding, HealthFix
from hvgui.requests.verdicts.afterward_text import overload_reason
from hvgui.requests.verdicts.margins import Margins


def peak_findings(evidence: Evidence) -> Iterator[HealthFinding]:
    """Yield one finding on the nodes' memory, one on their processors, and one for each SAN."""
    margins = evidence.margins
    yield from _memory_findings(margins)
    # A node that is overloaded on average has that finding.
    always_overloaded = {statement.node for statement in evidence.assessment.about(Aspect.PROCESSORS)}
    yield from _processor_findings(margins, always_overloaded)
    yield from _storage_findings(margins)


def _memory_findings(margins: Margins) -> Iterator[HealthFinding]:
    cluster = margins.cluster
    shares = margins.beyond(StandingQuestion.MEMORY)
    short = sorted((vm for vm in cluster.vms.values() if vm.id in shares), key=lambda vm: -shares[vm.id])
    peak = margins.memory(short[0].owner) if short else None
    if peak is None:
        return
    worst = peak.lacks[short[0].id]
    vms = [vm.id for vm in short]
    nodes = list(dict.fromkeys(vm.owner for vm in short))
    gets, needs = format_compared_bytes(worst.granted_bytes, worst.needed_bytes)
    relief = "Shut down a VM" if cluster.is_standalone else "Move a VM to another node"
    advice = "Reduce the guests' memory buffers." if peak.has_room_for_needs else f"{relief}, or add memory."
    yield HealthFinding(
        "peak:memory",
        WARNING,
        f"{some_vms(cluster, vms)} {plural(len(vms), 'is', 'are')} short of memory{worst.when}",
        f"On {cluster.nodes[nodes[0]].name}, {short[0].name} gets {gets} of the {needs} that it needs.",
        (*of_nodes(cluster, nodes), *of_vms(cluster, vms)),
        HealthFix(advice),
        Urgency.SOON,
        len(vms),
        details=_same_for([cluster.nodes[node].name for node in nodes[1:]]),
    )


def _processor_findings(margins: Margins, left_out: set[NodeId | None]) -> Iterator[HealthFinding]:
    cluster = margins.cluster
    overloaded = margins.beyond(StandingQuestion.PROCESSORS)
    nodes = [node for node in cluster.nodes if node in overloaded and node not in left_out]
    if not nodes:
        return
    nodes.sort(key=lambda node: -margins.processors(node).peak)
    names = [cluster.nodes[node].name for node in nodes]
    load = margins.processors(nodes[0])
    relief = "Shut down a VM" if cluster.is_standalone else "Move a busy VM to another node"
    yield HealthFinding(
        "peak:processors",
        WARNING,
        f"{names[0]} is overloaded{load.when}",
        overload_reason(load, "processors", "will"),
        of_nodes(cluster, nodes),
        HealthFix(f"{relief}, or add processors."),
        Urgency.SOON,
        len(load.vms) if load.peak > 1.0 else 0,
        details=_same_for(names[1:]),
    )


def _storage_findings(margins: Margins) -> Iterator[HealthFinding]:
    cluster = margins.cluster
    overloaded = margins.beyond(StandingQuestion.STORAGE)
    for san in (san for san in cluster.sans if san in overloaded):
        load = margins.storage[san]
        name = cluster.sans[san].name
        is_doubtful = load.rests_on_division
        yield HealthFinding(
            key_of("peak", f"storage {name}"),
            WARNING,
            f"{name} {'may be' if is_doubtful else 'is'} overloaded{load.when}",
            overload_reason(load, "speed", "may" if is_doubtful else "will"),
            (of_cluster(cluster),),
            HealthFix("Move the storage of a busy VM elsewhere, or use faster storage."),
            Urgency.SOON,
            len(load.vms) if load.peak > 1.0 else 0,
        )


def _same_for(names: Sequence[str]) -> tuple[str, ...]:
    return (f"The same goes for {list_names(names, 5)}.",) if names else ()


def start_findings(evidence: Evidence) -> Iterator[HealthFinding]:
    """Yield a finding for each place that lacks the space for the memory files of stopped VMs."""
    cluster = evidence.cluster
    for place, unstartable in evidence.margins.unstartable_by_place.items():
        # A VM that was read as paused for lack of space is in the finding on its volume.
        if vms := [vm for vm in unstartable if cluster.vms[vm].read_fault is not ReadFault.NO_ROOM]:
            yield _start_finding(evidence, place, vms)


def _start_finding(evidence: Evidence, place: StoragePlace, vms: Sequence[VmId]) -> HealthFinding:
    cluster = evidence.cluster
    name = place.name_in(cluster)
    return HealthFinding(
        key_of("no-space-to-start", name),
        WARNING,
        f"{some_vms(cluster, vms)} can't start for lack of space",
        f"{name} has too little space for {plural(len(vms), 'its memory file', 'their memory files')}.",
        of_vms(cluster, vms),
        HealthFix(f"Free some space on {name}."),
        Urgency.SOON,
        len(vms),
    )
