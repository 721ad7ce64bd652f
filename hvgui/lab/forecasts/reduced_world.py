"""Reduces a simulation to what a request can affect, so that a forecast is quick in a large cluster.

Out of 8,000 VMs, only those on the nodes involved are kept. Every random value is a function of the object's ID, so
leaving out other objects doesn't change the result.
"""

from collections.abc import Set as AbstractSet

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import Task, TaskKind
from hvgui.cluster.rules.vms.boots import may_storage_delay_boots
from hvgui.cluster.rules.vms.partners import partners_of
from hvgui.cluster.values.ids import NodeId, TaskId, VmId
from hvgui.engine.new_world import narrowed
from hvgui.engine.saving import saved_world
from hvgui.engine.state import record_updates
from hvgui.engine.state.world import World
from hvgui.lab.forecasts.experiments.storage import Variant, with_storage
from hvgui.lab.forecasts.nodes.cluster_wide import (
    affects_whole_cluster,
)
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.nodes.membership import StopClusterService
from hvgui.requests.nodes.pause_and_drain import DrainNode

Asked = Request | tuple[Request, ...]
"""One request, or several that are made at once, in this order."""


def reduced_state(world: World, request: Asked, variant: Variant = Variant.AS_IT_IS, at: NodeId | None = None) -> bytes:
    """Return the part of the simulation that matters for a request, as bytes.

    With `variant`, the VM's disks are elsewhere in it. With `at`, the VM is on that node.
    """
    vms_at_node = world.cluster.vms_on(at) if at is not None else ()
    small = narrowed(world, _vms_that_matter(world.cluster, request) | frozenset(vms_at_node))
    vm = request.named_vm if isinstance(request, Request) else None
    if at is not None and vm in small.cluster.vms:
        record_updates.change_owner(small, msgspec.structs.replace(small.cluster.vms[vm], owner=at))
    if variant is not Variant.AS_IT_IS and vm in small.cluster.vms:
        small.cluster = Cluster(with_storage(small.cluster.record(), vm, variant))
    return saved_world.snapshot(small)


def _vms_that_matter(cluster: Cluster, request: Asked) -> frozenset[VmId]:
    if _may_boot_from_busy_storage(cluster, request):
        return frozenset(cluster.vms)
    vms = frozenset(vm for node in sorted(nodes_that_matter(cluster, request)) for vm in cluster.vms_on(node))
    return vms | _partners_of_stopped_vms(cluster, request)


def _partners_of_stopped_vms(cluster: Cluster, request: Asked) -> set[VmId]:
    """Without its partners on other nodes, a VM would seem to be the last of them, or to have none."""
    requests = request if isinstance(request, tuple) else (request,)
    on_vms = (part for part in requests if part.named_vm in cluster.vms)
    stopped = {vm for part in on_vms for stop in part.planned_stops(cluster) for vm in stop.vms}
    return {partner for vm in stopped for partner in partners_of(cluster, cluster.vms[vm])}


def _may_boot_from_busy_storage(cluster: Cluster, request: Asked) -> bool:
    """Return whether the guests of other nodes could delay a boot. A reduced world only has their bytes per second."""
    requests = request if isinstance(request, tuple) else (request,)
    boots = sum(not isinstance(part, LiveMigrate | QuickMigrate) for part in requests)
    if not boots:
        return False
    boots += len(cluster.tasks) + sum(len(group_set.vms) for group_set in cluster.group_sets.sets)
    return may_storage_delay_boots(cluster, boots)


def nodes_that_matter(cluster: Cluster, request: Asked) -> set[NodeId]:
    """Return the nodes of the request, and those that share tasks with them.

    Everything except live migration reads and writes the SAN, which all nodes share, so it is always included.
    """
    requests = request if isinstance(request, tuple) else (request,)
    nodes = {node for part in requests for node in _nodes_named(cluster, part)}
    other_tasks = list(cluster.tasks.values())
    while True:
        related_tasks = [task for task in other_tasks if competes_with(task, nodes)]
        if not related_tasks:
            return nodes
        other_tasks = [task for task in other_tasks if not competes_with(task, nodes)]
        for task in related_tasks:
            nodes.update((task.source, task.target))


def competes_with(task: Task, nodes: AbstractSet[NodeId]) -> bool:
    """Return whether a task competes with the work of these nodes."""
    return task.kind is not TaskKind.LIVE_MIGRATION or task.source in nodes or task.target in nodes


def only_migrates(request: Asked) -> bool:
    """Return whether all requests are migrations, of which the window only asks the figures and the blackouts here."""
    requests = request if isinstance(request, tuple) else (request,)
    return all(isinstance(part, LiveMigrate | QuickMigrate | MoveVm) for part in requests)


def _nodes_named(cluster: Cluster, request: Request) -> list[NodeId]:
    if isinstance(request, DrainNode | StopClusterService) or affects_whole_cluster(request):
        return list(cluster.nodes)
    named = [getattr(request, field, None) for field in ("to", "node")]
    nodes = [NodeId(value) for value in named if value is not None]
    machine = getattr(request, "machine", None)
    if machine is not None and machine.owner in cluster.nodes:
        nodes.append(machine.owner)
    task = cluster.tasks.get(getattr(request, "task", TaskId(-1)))
    vm_id = request.named_vm
    if task is not None:
        nodes += [task.source, task.target]
        vm_id = task.vm
    if vm_id in cluster.vms:
        nodes.append(cluster.vms[vm_id].owner)
    return nodes
