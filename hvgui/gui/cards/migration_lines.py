"""The lines between cards that stand for migrations."""

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import Phase, Task, TaskKind, TaskState
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.cards.picture import MigrationLine
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.labels.figures import is_task_assumed
from hvgui.gui.model.labels.running_jobs import time_left_text
from hvgui.gui.model.labels.states import PHASES
from hvgui.gui.model.labels.vms import has_passes, node_name
from hvgui.gui.model.terms import is_simulated
from hvgui.gui.style.translate import tr

_COPIED = (Phase.BLACKOUT, Phase.ARP, Phase.MOVING_OWNERSHIP, Phase.READING, Phase.STARTING)


def arriving_tasks(cluster: Cluster) -> Iterator[Task]:
    """Yield the tasks that will bring a VM to another node."""
    for task in cluster.tasks.values():
        if task.target != task.source and task.vm in cluster.vms and cluster.vms[task.vm].owner != task.target:
            yield task


def migration_lines(view: ClusterView, only: NodeId | None) -> tuple[MigrationLine, ...]:
    """Return the lines of the migrations that are under way."""
    running = (task for task in arriving_tasks(view.cluster) if task.state is TaskState.RUNNING)
    return tuple(migration_line(view, task, only) for task in running if task.kind is not TaskKind.FAILOVER)


def migration_line(view: ClusterView, task: Task, only: NodeId | None) -> MigrationLine:
    """Return the line of one migration. `only` is the node that is shown alone."""
    cluster = view.cluster
    progress = view.progress.get(task.id)
    share = float(task.phase in _COPIED)
    label = tr(PHASES[task.phase])
    if task.phase is Phase.COPYING and progress is not None and has_passes(task):
        left_bytes = progress.remaining_memory_bytes or progress.rest_bytes
        share = max(0.0, 1.0 - left_bytes / max(1, cluster.vms[task.vm].memory_bytes))
        number = max(1, progress.pass_number)
        rest = marked(format_bytes(left_bytes), is_task_assumed(cluster, task))
        label = tr("Pass {number}, {rest} to copy", number=number, rest=rest)
        label = ". ".join(filter(None, (label, time_left_text(view, task))))
    if only == task.source:
        label = tr("To {node}: {step}", node=node_name(cluster, task.target), step=label)
    elif only is not None:
        label = tr("From {node}: {step}", node=node_name(cluster, task.source), step=label)
    timeline = view.bridge.timeline
    is_present = timeline is None or timeline.looking_at_ns is None
    if task.phase is Phase.SETUP and is_present and not view.bridge.pace.playing and is_simulated():
        label = tr("{step}. The clock is paused", step=label)
    return MigrationLine(task.id, task.vm, task.source, task.target, share, label, task.phase is Phase.BLACKOUT)
