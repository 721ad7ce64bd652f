"""Describes a plan: its result, the score, and the state before and after."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from hvgui.cluster.balance_plan import BalancePlan, LeftOut, NodeBalance, PlannedMove, Policy
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.machines import VmState
from hvgui.cluster.units import format_bytes, format_seconds
from hvgui.gui.look.translate import counted, tr
from hvgui.gui.model.inventory_order import name_key
from hvgui.gui.model.wording import node_name
from hvgui.requests.request import vm_name

_MOST_NAMED = 6


def score_words(score: float) -> str:
    """Format a score: `0.4211`."""
    return f"{score:.4f}"


def score_explained() -> str:
    """Explain the score."""
    return tr(
        "The score measures how unevenly the nodes are loaded. It adds the standard deviations of memory in use, "
        "virtual processors, and the load on processors, memory, disks and network. Each node without N-1 "
        "capacity adds 1, and each virtual machine on a node that should be empty adds 20. A score of 0 means "
        "perfect balance. The score is compatible with hbal from Ganeti."
    )


def verdict(cluster: Cluster, plan: BalancePlan) -> tuple[str, str]:
    """Describe the plan and the problems that remain, and return the tone."""
    words, tone = plan.assessment.added_to(*_achieved(cluster, plan))
    return words, "warning" if plan.assessment.troubles else tone


def _achieved(cluster: Cluster, plan: BalancePlan) -> tuple[str, str]:
    if plan.moves:
        return _moves_words(plan), ""
    hindrance = nothing_to_move(cluster)
    if hindrance:
        return hindrance, "warning"
    if plan.left_out:
        said = tr("No virtual machine can be moved now: {why}", why=left_out_words(cluster, plan.left_out[0]))
        return said, "warning"
    if plan.policy is Policy.PACK and plan.emptied:
        return tr("The virtual machines already run on as few nodes as possible."), "good"
    if plan.policy is Policy.PACK:
        return tr("No node can be emptied, because the others don't have enough capacity."), "good"
    return tr(
        "The cluster is balanced. No migration would improve it (score {score}).", score=score_words(plan.score_before)
    ), ("good")


def _moves_words(plan: BalancePlan) -> str:
    effort = tr(
        "This takes {moves} in {rounds} and about {time}.",
        moves=counted(len(plan.moves), "{count} live migration", "{count} live migrations"),
        rounds=counted(plan.rounds, "{count} round", "{count} rounds"),
        time=format_seconds(plan.seconds),
    )
    if plan.policy is Policy.PACK:
        return f"{counted(len(plan.emptied), '{count} node will be empty.', '{count} nodes will be empty.')} {effort}"
    before, after = score_words(plan.score_before), score_words(plan.score_after)
    return f"{tr('The score will improve from {before} to {after}.', before=before, after=after)} {effort}"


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


def left_out_words(cluster: Cluster, one: LeftOut) -> str:
    """Describe a VM that can't be moved, with the reason."""
    if one.target == one.source:
        vm, node = vm_name(cluster, one.vm), node_name(cluster, one.source)
        return tr("{vm} stays on {node}: {reason}.", vm=vm, node=node, reason=one.reason)
    return tr(
        "{vm} to {node}: {reason}.",
        vm=vm_name(cluster, one.vm),
        node=node_name(cluster, one.target),
        reason=one.reason,
    )


def emptied_words(cluster: Cluster, plan: BalancePlan) -> str:
    """Describe the nodes that can be turned off, or return an empty string."""
    names = sorted((node_name(cluster, node) for node in plan.emptied), key=name_key)
    if not names:
        return ""
    more = len(names) - _MOST_NAMED
    said = ", ".join(names[:_MOST_NAMED]) + (tr(" and {more} more", more=more) if more > 0 else "")
    return tr("These nodes will be empty and can be turned off: {nodes}.", nodes=said)


def move_words(cluster: Cluster, move: PlannedMove) -> str:
    """Describe a move for screen readers."""
    words = "Round {round}: {vm} ({memory}) from {source} to {target} in about {time}"
    if move.on_the_way:
        words = "Round {round}: {vm} ({memory}) from {source} to {target} in about {time}, before it moves on"
    return tr(
        words,
        round=move.round,
        vm=vm_name(cluster, move.vm),
        memory=format_bytes(move.memory_bytes),
        source=node_name(cluster, move.source),
        target=node_name(cluster, move.target),
        time=format_seconds(move.seconds),
    )


# Ranges for the tiles


def span(nodes: Sequence[NodeBalance], share: Callable[[NodeBalance], float]) -> str:
    """Return the minimum and maximum of all nodes: `31 – 88 %`."""
    values = [share(node) for node in nodes]
    if not values:
        return "–"
    low, high = share_words(min(values)), share_words(max(values))
    return high if low == high else f"{low.removesuffix(' %')} – {high}"


def share_words(share: float) -> str:
    """Format a share as `12 %`, without a minus sign for rounding errors."""
    return f"{abs(round(share * 100))} %"


def covered(nodes: Sequence[NodeBalance], is_covered: Callable[[NodeBalance], bool]) -> str:
    """Return for how many nodes the cluster has N-1 capacity: `62 of 64`."""
    some = sum(is_covered(node) for node in nodes)
    return tr("{some} of {all}", some=f"{some:,}", all=f"{len(nodes):,}")


def memory_before(node: NodeBalance) -> float:
    """Return a node's memory usage before the plan, for `span`."""
    return node.memory_before


def memory_after(node: NodeBalance) -> float:
    """Return a node's memory usage after the plan, for `span`."""
    return node.memory_after


def processor_before(node: NodeBalance) -> float:
    """Return a node's processor usage before the plan, for `span`."""
    return node.processor_before


def processor_after(node: NodeBalance) -> float:
    """Return a node's processor usage after the plan, for `span`."""
    return node.processor_after


def node_words(name: str, node: NodeBalance) -> str:
    """Describe a node before and after, for the tooltip and screen readers."""
    return "\n".join(
        (
            name,
            tr("Virtual machines: {before} before, {after} after", before=node.vms_before, after=node.vms_after),
            tr(
                "Memory in use: {before} before, {after} after",
                before=share_words(node.memory_before),
                after=share_words(node.memory_after),
            ),
            tr(
                "Processor demand: {before} before, {after} after",
                before=share_words(node.processor_before),
                after=share_words(node.processor_after),
            ),
            _cover_words(node),
        )
    )


def _cover_words(node: NodeBalance) -> str:
    if node.covered_after:
        if node.covered_before:
            return tr("The other nodes have capacity for its virtual machines (N-1).")
        return tr("The other nodes will have capacity for its virtual machines (N-1), which they don't have now.")
    if node.covered_before:
        return tr("The other nodes have capacity for its virtual machines now, but not after the plan (N-1).")
    return tr("The other nodes don't have capacity for its virtual machines, neither before nor after the plan (N-1).")
