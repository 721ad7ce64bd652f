"""What is still wrong with the cluster after a failure or a maintenance has ended."""

from collections.abc import Iterable

from hvgui.cluster.results.assessment import Aspect
from hvgui.cluster.results.brief import Remark, varied
from hvgui.cluster.results.harm_answer import remark_on_job
from hvgui.cluster.values.ids import NodeId
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.style.translate import tr
from hvgui.requests.verdicts.assessment import placement_troubles
from hvgui.requests.verdicts.node_statements import cpu_shares_of

_MAX_TROUBLES = 12


def remaining_troubles(
    view: ClusterView, nodes: Iterable[NodeId], aspects: tuple[Aspect, ...] = ()
) -> tuple[Remark, ...]:
    """Return what is wrong now on these nodes, and with these aspects of the whole cluster, worded as in the overview.

    If there are too many, the list still has each kind of trouble.
    """
    shares = cpu_shares_of(view.cluster, view.sample) or {}
    troubles = list(placement_troubles(view.cluster, nodes, shares))
    if aspects:
        troubles += [trouble for trouble in view.incidents.assessment().troubles if trouble.aspect in aspects]
    worst = sorted(varied(tuple(troubles)), key=lambda statement: -statement.rating.rank)[:_MAX_TROUBLES]
    remarks = tuple(remark_on_job(statement, f"{statement.title}.") for statement in worst)
    if more := len(troubles) - len(worst):
        rest = tr("The overview lists {count} more like these.", count=f"{more:,}")
        return (*remarks, Remark.note(rest))
    return remarks
