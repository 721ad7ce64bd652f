"""Judges the partners of all VMs that a job interrupts in its trial, which are more than each check can know of."""

from collections.abc import Collection, Container, Iterable, Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import DrainState
from hvgui.cluster.records.tasks import Task, TaskKind
from hvgui.cluster.values.ids import NodeId
from hvgui.engine.state.world import World
from hvgui.requests.checks.vms.partner_checks import with_joint_partner_warnings
from hvgui.requests.core.problems import Problem, blockers
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.nodes.membership import StopClusterService
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.nodes.shutdown import ShutDownNode

_STOPPING_TASKS = (TaskKind.QUICK_MIGRATION, TaskKind.MOVE, TaskKind.SAVE)


def with_partners_of_trial(
    start: World, requests: Sequence[Request], problems: Collection[Problem], ended: Iterable[Task]
) -> tuple[Problem, ...]:
    """Return the problems of a job, with the warnings on partners for all that it has stopped.

    A drain, or an affinity rule, saves a VM that it can't live migrate.
    """
    cluster = start.cluster
    if blockers(tuple(problems)):
        return tuple(problems)
    # A request may name an object that an earlier one of the job has only just created.
    known = [request for request in requests if _has_objects(cluster, request)]
    sources = {_find_source(cluster, request) for request in known}
    later_tasks = (task for task in ended if task.id > start.last_task)
    stopped = {task.vm for task in later_tasks if task.kind in _STOPPING_TASKS and task.source in sources}
    return with_joint_partner_warnings(cluster, known, problems, stopped)


def _has_objects(cluster: Cluster, request: Request) -> bool:
    records_by_field: dict[str, Container[object]] = {
        "vm": cluster.vms,
        "node": cluster.nodes,
        "volume": cluster.volumes,
    }
    named = ((getattr(request, field, None), records) for field, records in records_by_field.items())
    return all(key is None or key in records for key, records in named)


def _find_source(cluster: Cluster, request: Request) -> NodeId | None:
    """Return the node from which a request moves VMs, unless an earlier drain is doing so too."""
    if isinstance(request, DrainNode | StopClusterService | ShutDownNode):
        return request.node
    if not isinstance(request, LiveMigrate | QuickMigrate | MoveVm):
        return None
    node = cluster.nodes[cluster.vms[request.vm].owner]
    return None if node.drain is DrainState.IN_PROGRESS else node.id
