"""Describes a plan: what it gains, what it costs, and which VMs it can't move."""

from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import Policy
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.assessment import Aspect
from hvgui.cluster.results.balance_plan import BalancePlan, LeftOut, NodeBalance
from hvgui.cluster.results.brief import WHY, Brief, Detail, Remark, extended, rests_on, sentences_of
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.results.time_range import duration_text
from hvgui.cluster.rules.measurements.time_ranges import range_of_moves
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.names import list_names, name_key
from hvgui.gui.jobs.answers.figures import whole_time
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.style.translate import counted, tr
from hvgui.lab.forecasts.judge import judge
from hvgui.requests.core.request import vm_name

_MAX_LEFT_OUT = 100


_SCORE_EXPLANATION = (
    "The score measures how unevenly the nodes are loaded. It adds the standard deviations of memory in use, "
    "virtual processors, and the load on processors, memory, disks and network. Each node whose VMs wouldn't "
    "fit on the others adds 1, and each virtual machine on a node that should be empty adds 20. A score of 0 means "
    "perfect balance. The score is compatible with hbal from Ganeti."
)


class _LoadChange(NamedTuple):
    """The share of a node's memory or processors that is in use before and after the plan."""

    before: float
    after: float
    resource: str
    node: NodeId


def plan_brief(cluster: Cluster, plan: BalancePlan) -> Brief:
    """Return what the plan achieves. The judge adds the problems that remain."""
    brief = _with_moves(cluster, plan) if plan.moves else _without_moves(cluster, plan)
    remarks = _notes_on_old_flaws(plan)
    scores = tr("It goes from {before} to {after}.", before=f"{plan.score_before:.4f}", after=f"{plan.score_after:.4f}")
    is_gain = bool(plan.moves) and plan.policy is Policy.PACK  # The quiet line has it then.
    if not is_gain and (emptied := emptied_text(cluster, plan)):
        remarks.append(Remark.note(emptied))
    details = (
        Detail(WHY, (_effort_text(cluster, plan),) if plan.moves else ()),
        Detail("Before and after", tuple(_node_line(cluster, node, plan.doubt) for node in plan.nodes)),
        Detail("Not moved", tuple(left_out_text(cluster, vm) for vm in plan.left_out[:_MAX_LEFT_OUT])),
        Detail("Score", (*sentences_of(tr(_SCORE_EXPLANATION)), scores)),
        rests_on(plan.assessment),
    )
    if not plan.moves:
        # A draft without requests isn't rated, but what is wrong with the cluster still has to be told.
        judgment = judge(plan.harm, plan.assessment)
        remarks += (line for line in (judgment.lead, *judgment.remarks) if line.text)
    return extended(brief, remarks, details)


def _notes_on_old_flaws(plan: BalancePlan) -> list[Remark]:
    """N-1 capacity that is missing anyway is no price of the plan."""
    was_missing = not all(row.covered_before for row in plan.nodes)
    loses_cover = any(row.covered_before and not row.covered_after for row in plan.nodes)
    is_missing_anyway = was_missing and not loses_cover and plan.assessment.n_minus_1 == "no"
    if not plan.moves or plan.doubt or not is_missing_anyway:
        return []
    template = "{why} It has none without the plan either."
    statements = plan.assessment.about(Aspect.N_MINUS_1)
    return [Remark(NEUTRAL, tr(template, why=statement.sentence), *statement.key) for statement in statements]


def _with_moves(cluster: Cluster, plan: BalancePlan) -> Brief:
    headline = tr("The load can be balanced")
    if plan.policy is Policy.PACK:
        headline = counted(len(plan.emptied), "{count} node can be emptied", "{count} nodes can be emptied")
    figures = (whole_time(plan.seconds, range_of_moves(cluster, plan.moves, plan.seconds)),)
    return Brief(headline, Rating.GOOD, outcome=_gain_text(cluster, plan), figures=figures)


def _without_moves(cluster: Cluster, plan: BalancePlan) -> Brief:
    hindrance = nothing_to_move(cluster)
    if plan.left_out and not hindrance:
        hindrance = left_out_text(cluster, plan.left_out[0])
    if hindrance:
        has_work = any(vm.highly_available and vm.state is not VmState.OFF for vm in cluster.vms.values())
        return Brief(tr("No VM can be moved now"), Rating.WARNING if has_work else NEUTRAL, outcome=hindrance)
    if plan.policy is Policy.PACK and plan.emptied:
        return Brief(tr("The VMs already run on as few nodes as possible"), Rating.GOOD)
    if plan.policy is Policy.PACK:
        return Brief(tr("No node can be emptied"), Rating.GOOD, outcome=tr("The others don't have enough capacity."))
    return Brief(tr("The cluster is balanced"), Rating.GOOD, outcome=tr("No migration would improve it noticeably."))


def _effort_text(cluster: Cluster, plan: BalancePlan) -> str:
    return tr(
        "This takes {moves} in {rounds} and {time}.",
        moves=counted(len(plan.moves), "{count} live migration", "{count} live migrations"),
        rounds=counted(plan.rounds, "{count} round", "{count} rounds"),
        time=duration_text(plan.seconds, range_of_moves(cluster, plan.moves, plan.seconds)),
    )


def _gain_text(cluster: Cluster, plan: BalancePlan) -> str:
    if plan.policy is Policy.PACK:
        return emptied_text(cluster, plan)
    if plan.score_after > plan.score_before:  # Separating VMs that belong apart, or emptying a node, may cost balance.
        return tr("The load will be less even.")
    return _relief_text(cluster, plan)


def _relief_text(cluster: Cluster, plan: BalancePlan) -> str:
    """Name the most loaded node that the plan relieves, and a node that ends up with more than that one had."""
    loads = [_LoadChange(row.memory_before, row.memory_after, tr("memory"), row.node) for row in plan.nodes]
    loads += [_LoadChange(row.processor_before, row.processor_after, tr("processors"), row.node) for row in plan.nodes]
    relieved = max((load for load in loads if round(100 * load.after) < round(100 * load.before)), default=None)
    if relieved is None:
        return tr("The load of no node's memory or processors falls by a whole percent.")
    rising = [load for load in loads if load.after > max(load.before, relieved.before)]
    burdened = max(rising, key=lambda load: load.after, default=None)
    return " ".join(
        tr(
            "{node}'s VMs {go} from {before} to {after} of its {resource}.",
            node=node_name(cluster, node),
            go=tr("go" if after < before else "rise"),
            before=_percent(before),
            after=_percent(after),
            resource=resource,
        )
        for before, after, resource, node in filter(None, (relieved, burdened))
    )


def nothing_to_move(cluster: Cluster) -> str:
    """Return why a plan can't have any moves in this cluster, or an empty string if it can."""
    up = [node for node in cluster.nodes.values() if node.is_up]
    running = [vm for vm in cluster.vms.values() if vm.state is VmState.RUNNING and cluster.nodes[vm.owner].is_up]
    if not up:
        return tr("No node of {cluster} is up. Start a node first.", cluster=cluster.name)
    if len(up) == 1:
        return tr("Only {node} is up, so there is no other node to migrate to.", node=up[0].name)
    if not any(node.takes_vms for node in up):
        return tr("All nodes are paused. Resume a node first.")
    if not running:
        return tr("There is nothing to balance because no virtual machines are running.")
    if not any(vm.highly_available for vm in running):
        return tr("Only clustered virtual machines can be balanced, and none of the running ones is clustered.")
    return ""


def left_out_text(cluster: Cluster, stay: LeftOut) -> str:
    """Describe a VM that can't be moved, with the reason."""
    template = "{vm} stays on {node}: {reason}." if stay.target == stay.source else "{vm} to {node}: {reason}."
    return tr(template, vm=vm_name(cluster, stay.vm), node=node_name(cluster, stay.target), reason=stay.reason)


def emptied_text(cluster: Cluster, plan: BalancePlan) -> str:
    """Describe the nodes that can be turned off, or return an empty string."""
    names = sorted((node_name(cluster, node) for node in plan.emptied), key=name_key)
    if not names:
        return ""
    return tr("These nodes will be empty and can be turned off: {nodes}.", nodes=list_names(names, 6, commas_only=True))


def _node_line(cluster: Cluster, node: NodeBalance, doubt: str) -> str:
    figures = tr(
        "{node}: {vms_before} → {vms_after} VMs, memory {memory_before} → {memory_after}, "
        "processors {processors_before} → {processors_after}.",
        node=node_name(cluster, node.node),
        vms_before=node.vms_before,
        vms_after=node.vms_after,
        memory_before=_percent(node.memory_before),
        memory_after=_percent(node.memory_after),
        processors_before=_percent(node.processor_before),
        processors_after=_percent(node.processor_after),
    )
    return f"{figures} {tr('The effect of its failure is unknown.') if doubt else _cover_text(node)}"


def _percent(share: float) -> str:
    """Format a share without a minus sign for rounding errors."""
    return f"{abs(round(share * 100))} %"


def _cover_text(node: NodeBalance) -> str:
    if node.covered_after:
        if node.covered_before:
            return tr("The other nodes have capacity for its virtual machines.")
        return tr("The other nodes will have capacity for its virtual machines, which they don't have now.")
    if node.covered_before:
        return tr("The other nodes have capacity for its virtual machines now, but not after the plan.")
    return tr("The other nodes don't have capacity for its virtual machines, neither before nor after the plan.")
