"""What only the trial can say of VMs that leave a node or return to it: those that don't, and what wasn't read."""

from collections.abc import Collection, Iterator, Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Question
from hvgui.cluster.records.nodes import DrainState
from hvgui.cluster.results.brief import Remark
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.knowledge.gaps import doubts, doubts_on_moving, gap_clause
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.requests.core.problems import vm_names
from hvgui.requests.core.request import Request
from hvgui.requests.nodes.membership import StopClusterService
from hvgui.requests.nodes.pause_and_drain import CANNOT_RETURN, DrainNode, ResumeNode, drained_vms
from hvgui.requests.nodes.shutdown import ShutDownNode

NOT_CERTAIN = "not-certain"
"""The code of the doubt that an unread fact could change how VMs move."""
DRAIN_NOT_SEEN = "drain-not-seen"
"""The code of the doubt on which VMs a real cluster moves back."""


def drain_uncertainties(cluster: Cluster, vms: Collection[VmId] | None = None) -> list[str]:
    """Return a sentence for each unread fact that could change how a drain of these VMs goes, or else of any."""
    gaps = doubts(cluster, Question.DRAIN) if vms is None else doubts_on_moving(cluster, vms)
    return [f"This forecast isn't certain, because {gap_clause(cluster, gap)}." for gap in gaps]


def doubts_on_moves(cluster: Cluster, requests: Sequence[Request]) -> Iterator[Remark]:
    """Yield the first unread fact that could change the moves, if the requests empty nodes or fill them again."""
    emptied = [part.node for part in requests if isinstance(part, DrainNode | StopClusterService | ShutDownNode)]
    refilled = _refilled_nodes(requests)
    if cluster.is_standalone or not (emptied or refilled):
        return
    leaving = {vm for node in emptied for vm in cluster.vms_on(node)}
    returning = {vm for node in refilled for vm in drained_vms(cluster, node)}
    for text in drain_uncertainties(cluster, leaving | returning)[:1]:
        yield Remark(Rating.UNKNOWN, text, NOT_CERTAIN, cluster.name)


def failback_caveats(before: Cluster, after: Cluster | None, requests: Sequence[Request]) -> Iterator[Remark]:
    """Yield a warning on the VMs that don't move back. `after`: the cluster at the job's end, if it was reached."""
    for node in (before.nodes[node] for node in _refilled_nodes(requests) if node in before.nodes):
        if is_imported(before) and node.drain is not DrainState.NONE and not node.drained_vms:
            text = f"Only the cluster knows which VMs were drained from {node.name}."
            yield Remark(Rating.UNKNOWN, text, DRAIN_NOT_SEEN, node.name)
        if after is None:
            continue
        wanted = [vm for vm in drained_vms(before, node.id) if before.vms[vm].state.holds_memory]
        if away := [vm for vm in wanted if vm in after.vms and after.vms[vm].owner != node.id]:
            names = vm_names(before, away)
            # With the same code and subject, the check's warning on one VM takes its place, and names the cause.
            yield Remark(Rating.WARNING, f"{names} won't move back to {node.name}.", CANNOT_RETURN, names)


def _refilled_nodes(requests: Sequence[Request]) -> list[NodeId]:
    return [request.node for request in requests if isinstance(request, ResumeNode) and request.failback]
