"""The task list: running tasks first, then finished ones with their results."""

from collections.abc import Iterable
from itertools import chain, islice
from typing import NamedTuple

from PySide6.QtCore import QObject
from PySide6.QtWidgets import QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.settings import PlanStep
from hvgui.cluster.records.tasks import MigrationResult, Operation, Phase, Task, TaskKind, TaskState
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Drawing, Ink
from hvgui.cluster.rules.blackout import is_noticed
from hvgui.cluster.rules.knowledge.clients import counts_clients
from hvgui.cluster.rules.storage.pool_health import RepairProgress, rebalance_progress, repair_progress
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.ids import TaskId
from hvgui.cluster.values.units import format_bytes, format_seconds, in_seconds
from hvgui.gui.jobs.listing.names import job_name
from hvgui.gui.model.cluster_view import ClusterView, Refresh
from hvgui.gui.model.job_clock import job_clock_of
from hvgui.gui.model.labels.clients import connections_lost_text
from hvgui.gui.model.labels.figures import is_task_assumed
from hvgui.gui.model.labels.jobs import format_time_left
from hvgui.gui.model.labels.pool_states import repair_share, repair_span, repair_text
from hvgui.gui.model.labels.running_jobs import seconds_left, time_left_text
from hvgui.gui.model.labels.states import PHASES, TASK_STATES
from hvgui.gui.model.labels.vms import has_passes, node_name, pass_per_mille
from hvgui.gui.model.migration import bar_share
from hvgui.gui.model.objects import Kind, Ref, exists, node_ref, vm_ref
from hvgui.gui.model.terms import is_simulated
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.tables.newest_first import ListTools, NewestFirst
from hvgui.gui.tables.table_model import Column, TableKind
from hvgui.gui.tables.table_view import TableView
from hvgui.requests.vms.snapshots import CANCELLABLE

KEPT = 1000
"""Maximum number of finished tasks in the list."""

_STATE_ICONS: dict[TaskState, Drawing] = {
    TaskState.QUEUED: ("hourglass", Ink.MUTED),
    TaskState.RUNNING: ("clock", Rating.IN_PROGRESS),
    TaskState.SUCCEEDED: ("circle-check", Rating.GOOD),
    TaskState.FAILED: ("circle-x", Rating.BAD),
    TaskState.CANCELLED: ("player-stop", Ink.MUTED),
    TaskState.UNKNOWN: ("help", Rating.WARNING),
}
_TINTS = {TaskState.FAILED: Rating.BAD, TaskState.UNKNOWN: Rating.WARNING}
_PROGRESS_TEXTS = {
    Phase.COPYING: "Copying, {percent} % of pass {number}",
    Phase.CREATING_DISKS: "Creating disks, file {number}: {percent} %",
    Phase.EXPANDING: "Expanding: {percent} %",
    Phase.WRITING: "Writing: {percent} %",
    Phase.FORMATTING: "Formatting, disk {number}: {percent} %",
    Phase.COPYING_FILES: "Copying files, file {number}: {percent} %",
}
"""Phases whose progress is known."""


class TaskView(TableView):
    """A table with links that cancel tasks."""

    def __init__(self, model: TaskModel, parent: QWidget | None = None) -> None:
        super().__init__(model, parent)
        self.cancel_wanted = self.pressed_link
        """Emitted with the Ref of a task."""
        self.tools = ListTools(self, model, tr("Filter tasks"), "tasks")
        """Shown beside the title of the list."""
        self.tools.search.textChanged.connect(model.set_filter)


class TaskModel(NewestFirst):
    """One row per task, with its Ref."""

    def __init__(self, cluster_view: ClusterView, parent: QObject | None = None) -> None:
        super().__init__(TASK_TABLE, cluster_view, parent)
        self._cluster_view = cluster_view
        self._tasks: dict[TaskId, TaskRow] = {}
        """Oldest first."""
        self._load_tasks()
        cluster_view.refreshed.connect(self.follow)
        job_clock_of(cluster_view.bridge).changed.connect(self._on_new_ends)

    @property
    def name(self) -> str:
        return "tasks"

    def newest(self) -> Iterable[Ref]:
        newest = [(task, row.task.state.has_ended) for task, row in reversed(self._tasks.items())]
        under_way = (task for task, has_ended in newest if not has_ended)
        return (Ref(Kind.TASK, task) for task in chain(under_way, (task for task, has_ended in newest if has_ended)))

    def record(self, row: Ref) -> TaskRow | None:
        return self._tasks.get(row.task)

    def task_of(self, ref: Ref) -> Task | Operation | None:
        """Return the task with this number, or None if it is no longer in the list."""
        row = self.record(ref)
        return None if row is None else row.task

    @property
    def under_way(self) -> int:
        """The number of tasks that are queued or running."""
        return sum(not row.task.state.has_ended for row in self._tasks.values())

    def written(self) -> tuple[tuple[str, str, str], ...]:
        """Return the name, task and status of every row as text."""
        rows = (self._tasks[ref.task] for ref in self.newest())
        view = self._cluster_view
        return tuple((row.name, what_of(view, row), status_of(view, row)) for row in rows)

    def follow(self, refresh: Refresh) -> None:
        """Add new tasks at the top, and update the others in place."""
        if refresh.replaced:
            self._load_tasks()
        running = self._cluster_view.cluster.tasks
        updates: list[Task | Operation] = [running[task_id] for task_id in refresh.tasks if task_id in running]
        updates += refresh.ended_tasks
        if refresh.things:
            updates += self._changed_operations()
        self.note_new(len({task.id for task in updates} - self._tasks.keys()))
        for task in sorted(updates, key=lambda task: task.id):
            before = self._tasks.get(task.id)
            name = self._name_of(task) if before is None else before.name
            self._tasks[task.id] = TaskRow(task, name)
        if updates:
            self._drop_oldest()
            self.rearrange()
        changed = {task.id for task in updates}
        self.notify_rows(
            number for number, ref in enumerate(self._rows) if ref.task in changed or self._is_under_way(ref)
        )

    def _on_new_ends(self) -> None:
        self.notify_rows(number for number, ref in enumerate(self._rows) if self._is_under_way(ref))

    def _is_under_way(self, ref: Ref) -> bool:
        row = self.record(ref)
        return row is not None and not row.task.state.has_ended

    def _load_tasks(self) -> None:
        """Show the tasks of another moment: those that were running and those that had finished."""
        ended = self._cluster_view.bridge.opening_ended
        rows = {
            finished.task.id: TaskRow(finished.task, finished.vm_name or self._name_of(finished.task))
            for finished in ended
        }
        present: tuple[Task | Operation, ...] = (*self._cluster_view.cluster.tasks.values(), *self._operations())
        rows |= {task.id: TaskRow(task, self._name_of(task)) for task in present}
        self._tasks = dict(sorted(rows.items()))
        self.reset()

    def _operations(self) -> tuple[Operation, ...]:
        """Return the running and finished operations of the cluster."""
        operations = self._cluster_view.cluster.operations
        return (*operations.ended, *operations.running)

    def _changed_operations(self) -> list[Operation]:
        """Return operations that are new or have changed. Those older than every row were dropped."""
        oldest = next(iter(self._tasks), -1)
        recent = (operation for operation in self._operations() if operation.id >= oldest)
        return [operation for operation in recent if self.task_of(Ref(Kind.TASK, operation.id)) is not operation]

    def _drop_oldest(self) -> None:
        surplus = len(self._tasks) - KEPT - self.under_way
        ended = (task_id for task_id, row in self._tasks.items() if row.task.state.has_ended)
        for task_id in tuple(islice(ended, max(0, surplus))):
            del self._tasks[task_id]

    def _name_of(self, task: Task | Operation) -> str:
        if isinstance(task, Operation):
            # A list of nodes doesn't fit into the column. The band and its details name them.
            is_of_several = task.request in ("patch-nodes", "upgrade-nodes") and ", " in task.subject
            return self._cluster_view.cluster.name if is_of_several else task.subject
        vm = self._cluster_view.cluster.vms.get(task.vm)
        if vm is not None:
            return vm.name
        return tr("VM {number}", number=int(task.vm))


class TaskRow(NamedTuple):
    """A task with the name of its VM, which may have been deleted."""

    task: Task | Operation
    name: str


def _name_in_list(view: ClusterView, row: TaskRow) -> str:
    if isinstance(row.task, Operation):
        return row.name
    return view.namesakes.get(row.task.vm, row.name)


def what_of(view: ClusterView, row: TaskRow) -> str:
    """Describe the task and its target: `Live migration to HV02`."""
    task = row.task
    name = job_name(view.bridge, task)
    target = None
    if isinstance(task, Operation):
        target = task.to
    elif task.target != task.source:
        target = task.target
    if target is None:
        return name
    return tr("{task} to {node}", task=name, node=node_name(view.cluster, target))


def _route(view: ClusterView, row: TaskRow) -> str:
    task = row.task
    if isinstance(task, Operation):
        return "" if task.to is None else f"→ {node_name(view.cluster, task.to)}"
    source = node_name(view.cluster, task.source)
    if task.source != task.target:
        return f"{source} → {node_name(view.cluster, task.target)}"
    return source


def status_of(view: ClusterView, row: TaskRow) -> str:
    """Describe progress or result with the reason. This column is never shortened in favor of another."""
    task = row.task
    if task.message and not is_simulated():  # It says who has started it, and what was forecast.
        left = time_left_text(view, task)
        return f"{left}. {task.message}" if left else task.message
    if not task.state.has_ended:
        left = ""
        if _repair(view, task) is None:  # Its progress has the time in it.
            left = time_left_text(view, task)
        return ", ".join(filter(None, (_phase(view, row), left[:1].lower() + left[1:])))
    if task.state is TaskState.SUCCEEDED and isinstance(task, Task) and task.result is not None:
        effects = _client_effects(task.result, is_counted=counts_clients(view.cluster, (task.vm,)))
        is_assumed = is_task_assumed(view.cluster, task)
        return ", ".join((tr("Succeeded"), *(marked(effect, is_assumed) for effect in effects)))
    if task.state is TaskState.SUCCEEDED and isinstance(task, Task) and task.kind is TaskKind.FAILOVER:
        # Its message only repeats the name and the task.
        return tr("Succeeded")
    return task.message or tr(TASK_STATES[task.state])


def _client_effects(result: MigrationResult, *, is_counted: bool) -> list[str]:
    """Describe how clients were affected by the migration."""
    parts = []
    if result.blackout_seconds > 0:
        parts.append(tr("blackout {span}", span=format_seconds(result.blackout_seconds)))
    return parts + _harm_to_clients(result, is_counted=is_counted)


def _harm_to_clients(result: MigrationResult, *, is_counted: bool) -> list[str]:
    parts = []
    if result.streams_stalled:
        parts.append(tr("stream stalled for {span}", span=format_seconds(result.stall_seconds)))
    if result.connections_lost:
        parts.append(connections_lost_text(result.connections_lost, is_counted=is_counted))
    return parts


def _phase(view: ClusterView, row: TaskRow) -> str:
    task = row.task
    if (repair := _repair(view, task)) is not None:
        return repair_text(repair)
    if isinstance(task, Operation):
        return _phase_of_operation(view, task)
    if task.state.has_ended:
        state = tr(TASK_STATES[task.state])
        passes = task.result.passes if task.result is not None else 0
        if passes:
            count = counted(passes, "{count} pass", "{count} passes")
            return f"{state}, {marked(count, is_task_assumed(view.cluster, task))}"
        return state
    per_mille = _per_mille(view, row)
    if per_mille is None:
        return tr(PHASES[task.phase])
    template = "{phase}: {percent} %" if task.kind in CANCELLABLE else _PROGRESS_TEXTS[task.phase]
    return tr(template, phase=tr(PHASES[task.phase]), number=max(1, task.pass_number), percent=per_mille // 10)


def _phase_of_operation(view: ClusterView, operation: Operation) -> str:
    if operation.state is not TaskState.RUNNING:
        return tr(TASK_STATES[operation.state])
    is_plan = operation.request in ("patch-nodes", "upgrade-nodes")
    phase = "In progress"
    if is_plan and view.cluster.maintenance.step in (PlanStep.WAITING, PlanStep.REPAIRING):
        phase = "Waiting for repairs"
    return ". ".join(filter(None, (tr(phase), operation.message)))


def _repair(view: ClusterView, task: Task | Operation) -> RepairProgress | None:
    """Return the progress of a pool's running repair or rebalance, or None for any other task."""
    if not isinstance(task, Operation) or task.state.has_ended:
        return None
    if task.request == "rebalance-pool":
        return rebalance_progress(view.cluster.pool, view.time_ns)
    if task.request == "repair-volume":
        return repair_progress(view.cluster.pool, view.time_ns, task.lun)
    return None


def _per_mille(view: ClusterView, row: TaskRow) -> int | None:
    task = row.task
    progress = view.progress.get(task.id)
    if isinstance(task, Operation) or task.state.has_ended or progress is None or not has_passes(task):
        return None
    if task.phase in _PROGRESS_TEXTS or task.kind in CANCELLABLE:
        return pass_per_mille(progress)
    return None


def _bar(view: ClusterView, row: TaskRow) -> int | None:
    """Return the progress in per mille. That of a live migration covers all its passes."""
    task = row.task
    share = None
    if (repair := _repair(view, task)) is not None:
        share = repair_share(repair)
    elif isinstance(task, Task) and task.state is TaskState.RUNNING:
        has_bar = task.kind.is_migration or _per_mille(view, row) is not None
        share = bar_share(view, task) if has_bar else None
    return None if share is None else round(1000 * share)


def _elapsed(view: ClusterView, row: TaskRow) -> str:
    """Return the duration as `01:14` or `1:02:03`, or an empty string while the task is queued."""
    task = row.task
    began_ns = task.started_ns if isinstance(task, Task) else task.asked_ns
    if began_ns is None:
        return ""
    end_ns = view.time_ns if task.ended_ns is None else task.ended_ns
    minutes, seconds = divmod(max(0, round(in_seconds(end_ns - began_ns))), 60)
    hours, minutes = divmod(minutes, 60)
    if hours:
        return f"{hours}:{minutes:02d}:{seconds:02d}"
    return f"{minutes:02d}:{seconds:02d}"


def _left(view: ClusterView, row: TaskRow) -> str | None:
    if (repair := _repair(view, row.task)) is not None:
        return repair_span(repair)
    seconds = seconds_left(view, row.task)
    if seconds is None:
        return None
    return format_time_left(seconds)


def _is_assumed(view: ClusterView, row: TaskRow) -> bool:
    return is_task_assumed(view.cluster, row.task)


def _cancel(_view: ClusterView, row: TaskRow) -> str | None:
    if isinstance(row.task, Task) and row.task.can_cancel and is_simulated():
        return tr("Cancel")
    return None


def result_of(view: ClusterView, row: TaskRow) -> str:
    """Return the result in plain words, with the network that was used."""
    task = row.task
    if isinstance(task, Operation):
        return task.message
    if task.state is TaskState.RUNNING:
        return ""
    if task.result is None or task.state is not TaskState.SUCCEEDED:
        return task.message
    network = view.cluster.networks.get(task.network) if task.network is not None else None
    figures = task_values(task.result, is_counted=counts_clients(view.cluster, (task.vm,)))
    figures = marked(figures, is_task_assumed(view.cluster, task))
    if network is None:
        return figures
    return tr("{figures}, over {network}", figures=figures, network=network.name)


def task_values(result: MigrationResult, *, is_counted: bool) -> str:
    """Summarize a migration's result in one line."""
    parts = [
        format_seconds(result.duration_seconds),
        tr("blackout {span}", span=format_seconds(result.blackout_seconds)),
        tr("{size} sent", size=format_bytes(result.sent_bytes)),
    ]
    if not result.converged:
        parts.append(tr("didn't converge"))
    return ", ".join(parts + _harm_to_clients(result, is_counted=is_counted))


def _state_icon(_view: ClusterView, row: TaskRow) -> Drawing:
    """Return a task's icon. One that succeeded at the cost of its clients gets no green check mark."""
    task = row.task
    if isinstance(task, Task) and task.state is TaskState.RUNNING and task.kind.is_migration:
        return "transfer", Rating.IN_PROGRESS
    if isinstance(task, Task) and task.state is TaskState.SUCCEEDED and is_noticed(task):
        return ("alert-triangle", Rating.WARNING)
    return _STATE_ICONS[task.state]


def _tint(_view: ClusterView, row: TaskRow) -> Rating | None:
    return _TINTS.get(row.task.state)


TASK_TABLE = TableKind(
    id="task list",
    rows="Tasks",
    columns=(
        Column("name", "Name", _name_in_list, 28, icon=_state_icon, is_name=True, min_width=11),
        Column("task", "Task", what_of, 26, min_width=23),
        Column("status", "Status", status_of, 30, tint=_tint, per_mille=_bar, takes_rest=True),
        Column("cancel", "", _cancel, 8, is_link=True, explanation="Cancel"),
        Column(
            "elapsed",
            "Time",
            _elapsed,
            8,
            numeric=True,
            explanation="Time since the task started",
            is_assumed=_is_assumed,
        ),
        Column("way", "From – to", _route, 18, shown=False),
        Column("phase", "Phase", _phase, 23, shown=False),
        Column("left", "Time left", _left, 22, shown=False, is_assumed=_is_assumed),
        Column("result", "Result", result_of, 50, tint=_tint, shown=False),
    ),
    sorted_by=None,
    can_sort=False,
    empty="No tasks yet. Drag a virtual machine onto a node to migrate it.",
    unmatched="No tasks match the filter.",
)


def ref_of_operation(cluster: Cluster, operation: Operation) -> Ref | None:
    """Return the object of an operation, or None if it was removed or there are several."""
    ref = None
    if operation.vm is not None:
        ref = vm_ref(operation.vm)
    elif operation.volume is not None:
        ref = Ref(Kind.VOLUME, operation.volume)
    elif operation.lun is not None:
        ref = Ref(Kind.LUN, operation.lun)
    elif operation.node is not None:
        ref = node_ref(operation.node)
    return ref if ref is not None and exists(cluster, ref) else None
