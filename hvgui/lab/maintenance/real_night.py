"""What makes the real night riskier than the lab's: findings of Health that endanger it, and facts that are assumed."""

from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import FactGap
from hvgui.cluster.records.settings import Unmovable
from hvgui.cluster.results.maintenance_plan import WEAK_DRIVES, FindingKind, NightFinding
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.effects import Effect, maintaining
from hvgui.cluster.rules.knowledge.gaps import gap_clause, gap_remedy
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.lab.forecasts.answers.finding_remarks import caveats_of_many_moves
from hvgui.requests.checks.memory.surplus_warnings import WAITING_SURPLUS
from hvgui.requests.checks.migration.move_warnings import (
    emptying_problems,
)
from hvgui.requests.checks.nodes.drain_checks import not_clustered
from hvgui.requests.checks.vms.vm_feature_warnings import stop_warnings
from hvgui.requests.findings.gaps import finding_kind_of
from hvgui.requests.findings.request_warnings import FindingWarning, endangering, warnings_of
from hvgui.requests.findings.unknowns import (
    not_checked_of,
    unknown_warnings,
)
from hvgui.requests.nodes.maintenance import PatchNodes
from hvgui.requests.verdicts.failures import FailureVerdicts

_PREFLIGHT_STOPS = "The runbook's preflight stops until you do, or accept the risk with -Ignore."


def real_night_findings(cluster: Cluster, nodes: Sequence[NodeId]) -> Iterator[NightFinding]:
    """Yield what to know about the maintenance of these nodes, although the simulated night doesn't show it."""
    effects = maintaining(cluster, nodes)
    warnings = warnings_of(endangering(cluster, effects))
    causes = {warning.problem.code for warning in warnings}
    gap_of_cause: dict[str, FactGap] = {}
    for gap in _doubts(cluster, effects):
        if finding_kind_of(gap) in causes:
            gap_of_cause[finding_kind_of(gap)] = gap
        else:
            text = f"It isn't known whether the real cluster does the same: {gap_clause(cluster, gap)}."
            yield NightFinding(FindingKind.ASSUMED, Rating.WARNING, text, advice=gap_remedy(cluster, gap), gap=gap)
    for warning in warnings:
        yield _as_night_finding(warning, gap_of_cause.get(warning.problem.code))
    if cluster.gaps.is_recorded:
        unclustered = (cluster.vms[vm] for node in nodes for vm in not_clustered(cluster, node))
        stops = [(vm, vm.automatic.stop) for vm in unclustered]
        for caveat in caveats_of_many_moves((*emptying_problems(cluster, nodes), *stop_warnings(cluster, stops))):
            # The doubts above have what is unknown, and the simulated night tells whether it needs a surplus.
            if caveat.rating is not Rating.UNKNOWN and caveat.code != WAITING_SURPLUS:
                yield NightFinding(FindingKind.NOTE, caveat.rating, caveat.text, subject=caveat.code)


def not_checked_at_night(
    cluster: Cluster, nodes: Sequence[NodeId], unmovable: Unmovable = Unmovable.STOP_PLAN
) -> tuple[str, ...]:
    """Return what could spoil the maintenance of these nodes, but wasn't asked for or can't be seen from here."""
    known = tuple(node for node in nodes if node in cluster.nodes)
    shutdowns = PatchNodes(known, unmovable=unmovable).shutdown_effects(cluster) if known else ()
    return not_checked_of(cluster, (*maintaining(cluster, known), *shutdowns))


def _doubts(cluster: Cluster, effects: Sequence[Effect]) -> list[FactGap]:
    """Return what the simulated night has assumed, and what else the checks of its steps lack."""
    gaps = list(FailureVerdicts(cluster).doubts_on_drains())
    topics = {gap.topic for gap in gaps}
    for warning in unknown_warnings(cluster, effects):
        gaps += (gap for gap in warning.gaps if gap.topic not in topics)
    return gaps


def _as_night_finding(warning: FindingWarning, gap: FactGap | None) -> NightFinding:
    """Return a warning of Health as a finding. `gap`: an unread fact with the same cause, if there is one."""
    problem = warning.problem
    objects = dict.fromkeys(affected for finding in warning.findings for affected in finding.objects)
    vms = tuple(VmId(affected.id) for affected in objects if affected.kind == "vm")
    nodes = tuple(NodeId(affected.id) for affected in objects if affected.kind == "node")
    finding = NightFinding(FindingKind.NOTE, Rating.WARNING, str(problem), nodes=nodes, vms=vms, subject=problem.code)
    if gap is not None:
        return replace(finding, kind=FindingKind.ASSUMED, text=problem.message, advice=problem.remedy, gap=gap)
    if problem.code == "drive-failing":
        return replace(finding, text=f"{problem} {_PREFLIGHT_STOPS}", subject=WEAK_DRIVES)
    return finding
