"""Puts replayed steps together with the preflight and the final guards."""

from collections.abc import Iterable, Iterator, Mapping

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import Node, NodeState
from hvgui.cluster.rules.storage.pool_health import drive_warning
from hvgui.cluster.rules.versions import platform_product, platform_title
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.exchange.files.cluster_privacy import privacy_of_cluster
from hvgui.exchange.runbook.core.plan import FinalNode, Runbook, RunbookStep, with_unique_parameters
from hvgui.exchange.runbook.guards import common_guards
from hvgui.exchange.runbook.guards.preflight import preflight_guards
from hvgui.lab.batch.runbook_making.replay import RunbookReplay
from hvgui.requests.checks.storage.pool_checks import heals_by_itself
from hvgui.requests.core.powershell import is_2012, is_2016, quoted


def assembled_runbook(
    before: Cluster, cluster: Cluster, replayed_steps: list[RunbookStep], left_out: list[str], replay: RunbookReplay
) -> Runbook:
    """Return the runbook with these steps. `cluster` is the state in which `replay` has ended."""
    steps = [_renumbered(step, number) for number, step in enumerate(replayed_steps, start=1)]
    states = {node.id: replay.nodes.state_of(node) for node in cluster.nodes.values()}
    states |= dict.fromkeys(replay.failed_nodes, NodeState.UP)
    final_guards = list(_final_guards(cluster, replay.stopped(), states))
    if replay.nodes.lacks_witness:
        witness_guard = common_guards.has_witness(cluster)
        final_guards = [line for line in final_guards if line != witness_guard]
    return Runbook(
        title=cluster.name,
        cluster=cluster.name,
        platform=platform_title(before),
        has_modules=is_2012(before),
        needs_old_module=is_2012(before) and not is_2016(before),
        lab="",
        rehearsed="",
        inventory=cluster.collected[:10],
        steps=tuple(with_unique_parameters(steps)),
        left_out=tuple(left_out),
        final_checks=tuple(final_guards),
        final_nodes=tuple(_final_node(cluster, node, states[node.id]) for node in cluster.nodes.values()),
        preflight=tuple(preflight_guards(before, cluster)),
        weak_drives=tuple(_weak_drive_warnings(before)),
        host_product=platform_product(before) if before.is_standalone else "",
        is_desktop=before.profile.is_desktop,
        privacy=privacy_of_cluster(before),
    )


def _weak_drive_warnings(cluster: Cluster) -> Iterator[str]:
    for drive in cluster.pool.weak_drives:
        serial = f" (serial number {drive.serial})" if drive.serial else ""
        yield drive_warning(cluster, drive) + serial


def _renumbered(step: RunbookStep, number: int) -> RunbookStep:
    """Return a step with its number in the whole runbook. Each part of the history was numbered by itself."""
    shift = number - step.number
    depends_on = tuple(replace(needed, number=needed.number + shift) for needed in step.depends_on)
    return replace(step, number=number, depends_on=depends_on)


def _final_guards(cluster: Cluster, stopped: Iterable[VmId], states: Mapping[NodeId, NodeState]) -> Iterator[str]:
    """Return what the script checks at its end: nodes, VMs, witness, volumes and the pool.

    `states` are those of the real nodes. In the lab, they may be down after a simulated failure.
    """
    members = cluster.member_nodes
    for state, windows_state in ((NodeState.UP, "Up"), (NodeState.PAUSED, "Paused"), (NodeState.DOWN, "Down")):
        names = [quoted(node.name) for node in members if states[node.id] is state]
        if names:
            yield f"Assert-Node {', '.join(names)} {windows_state}"
    yield from common_guards.is_healthy(cluster, stopped)
    has_healing_pool = cluster.pool.exists and heals_by_itself(cluster)
    if has_healing_pool and all(states[node] is NodeState.UP for node in cluster.pool.nodes):
        yield from common_guards.pool_is_repaired(cluster)


def _final_node(cluster: Cluster, node: Node, real: NodeState) -> FinalNode:
    vms = tuple(sorted(cluster.vms[vm].name for vm in cluster.vms_on(node.id) if cluster.vms[vm].state.holds_memory))
    differing_state = "" if real is node.state else real.value
    return FinalNode(node.name, node.state.value, vms, differing_state)
