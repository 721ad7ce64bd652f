"""The columns of the task list, for migrations and for operations on nodes and storage."""

from __future__ import annotations

from typing import NamedTuple

from hvgui.cluster.operations import Operation
from hvgui.cluster.tasks import MigrationResult, Phase, Task, TaskKind, TaskState
from hvgui.cluster.units import format_bytes, format_seconds, in_seconds
from hvgui.gui.look.translate import counted, tr
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.migration_steps import share_done
from hvgui.gui.model.states import PHASES, TASK_KINDS, TASK_STATES
from hvgui.gui.model.wording import node_name, pass_per_mille, rough_time_left, time_left
from hvgui.gui.tables.column import Column, TableKind
from hvgui.gui.tasks.operation_text import KINDS
from hvgui.requests.snapshot_merges import CANCELLABLE

_STATE_ICONS = {
    TaskState.QUEUED: ("hourglass", "muted"),
    TaskState.RUNNING: ("transfer", "accent"),
    TaskState.SUCCEEDED: ("circle-check", "good"),
    TaskState.FAILED: ("circle-x", "bad"),
    TaskState.CANCELLED: ("player-stop", "warning"),
}
_TINTS = {TaskState.FAILED: "bad", TaskState.CANCELLED: "warning"}
_COUNTED = {
    Phase.COPYING: "Copying, pass {number}: {percent} %",
    Phase.CREATING_DISKS: "Creating disks, file {number}: {percent} %",
    Phase.FORMATTING: "Formatting, disk {number}: {percent} %",
    Phase.COPYING_FILES: "Copying files, file {number}: {percent} %",
}
"""Phases whose progress is known."""


class TaskRow(NamedTuple):
    """A task with the name of its VM, which may have been deleted."""

    task: Task | Operation
    name: str


def what_of(view: ClusterView, row: TaskRow) -> str:
    """Describe the task and its target: `Live migration to HV02`."""
    task = row.task
    if isinstance(task, Operation):
        words, target = tr(KINDS.get(task.request, task.request)), task.to
    else:
        words, target = tr(TASK_KINDS[task.kind]), task.target if task.target != task.source else None
    return words if target is None else tr("{task} to {node}", task=words, node=node_name(view.cluster, target))


def _way(view: ClusterView, row: TaskRow) -> str:
    task = row.task
    if isinstance(task, Operation):
        return "" if task.to is None else f"→ {node_name(view.cluster, task.to)}"
    source = node_name(view.cluster, task.source)
    return f"{source} → {node_name(view.cluster, task.target)}" if task.source != task.target else source


def status_of(view: ClusterView, row: TaskRow) -> str:
    """Describe progress or result with the reason. This column is never shortened in favor of another."""
    task = row.task
    if not task.state.has_ended:
        left = rough_time_left(view.progress.get(task.id)) if isinstance(task, Task) else ""
        return ", ".join(filter(None, (_phase(view, row), left[:1].lower() + left[1:])))
    if task.state is TaskState.SUCCEEDED and isinstance(task, Task) and task.result is not None:
        return ", ".join((tr("Succeeded"), *_noticed(task.result)))
    if task.state is TaskState.SUCCEEDED and isinstance(task, Task) and task.kind is TaskKind.FAILOVER:
        # Its message only repeats the name and the task.
        return tr("Succeeded")
    return task.message or tr(TASK_STATES[task.state])


def _noticed(result: MigrationResult) -> list[str]:
    """Describe how clients were affected by the migration."""
    parts = []
    if result.blackout_seconds > 0:
        parts.append(tr("paused {span}", span=format_seconds(result.blackout_seconds)))
    if result.streams_stalled:
        parts.append(tr("stream stalled for {span}", span=format_seconds(result.stall_seconds)))
    if result.connections_lost:
        parts.append(counted(result.connections_lost, "{count} connection lost", "{count} connections lost"))
    return parts


def _phase(view: ClusterView, row: TaskRow) -> str:
    task = row.task
    if isinstance(task, Operation):
        return tr("In progress") if task.state is TaskState.RUNNING else tr(TASK_STATES[task.state])
    if task.state.has_ended:
        words, passes = tr(TASK_STATES[task.state]), task.result.passes if task.result is not None else 0
        return f"{words}, {counted(passes, '{count} pass', '{count} passes')}" if passes else words
    per_mille = _per_mille(view, row)
    if per_mille is None:
        return tr(PHASES[task.phase])
    words = "{phase}: {percent} %" if task.kind in CANCELLABLE else _COUNTED[task.phase]
    return tr(words, phase=tr(PHASES[task.phase]), number=max(1, task.pass_number), percent=per_mille // 10)


def _per_mille(view: ClusterView, row: TaskRow) -> int | None:
    task = row.task
    progress = view.progress.get(task.id)
    if isinstance(task, Operation) or task.state.has_ended or progress is None:
        return None
    return pass_per_mille(progress) if task.phase in _COUNTED or task.kind in CANCELLABLE else None


def _bar(view: ClusterView, row: TaskRow) -> int | None:
    """Return the progress in per mille. That of a live migration covers all its passes."""
    task = row.task
    if isinstance(task, Task) and task.kind is TaskKind.LIVE_MIGRATION and task.state is TaskState.RUNNING:
        return round(1000 * share_done(view, task))
    return _per_mille(view, row)


def _elapsed(view: ClusterView, row: TaskRow) -> str:
    """Return the duration as `01:14` or `1:02:03`, or an empty string while the task is queued."""
    task = row.task
    began_ns = task.started_ns if isinstance(task, Task) else task.asked_ns
    if began_ns is None:
        return ""
    end_ns = view.time_ns if task.ended_ns is None else task.ended_ns
    minutes, seconds = divmod(max(0, round(in_seconds(end_ns - began_ns))), 60)
    hours, minutes = divmod(minutes, 60)
    return f"{hours}:{minutes:02d}:{seconds:02d}" if hours else f"{minutes:02d}:{seconds:02d}"


def _left(view: ClusterView, row: TaskRow) -> str | None:
    has_figures = isinstance(row.task, Task) and not row.task.state.has_ended
    return time_left(view.progress.get(row.task.id)) if has_figures else None


def _cancel(_view: ClusterView, row: TaskRow) -> str | None:
    return tr("Cancel") if isinstance(row.task, Task) and row.task.can_cancel else None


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
    figures = figures_of(task.result)
    return figures if network is None else tr("{figures}, over {network}", figures=figures, network=network.name)


def figures_of(result: MigrationResult) -> str:
    """Summarize a migration's result in one line."""
    parts = [
        format_seconds(result.duration_seconds),
        tr("paused {span}", span=format_seconds(result.blackout_seconds)),
        tr("{size} sent", size=format_bytes(result.sent_bytes)),
    ]
    if not result.converged:
        parts.append(tr("didn't converge"))
    if result.streams_stalled:
        parts.append(tr("stream stalled for {span}", span=format_seconds(result.stall_seconds)))
    if result.connections_lost:
        parts.append(counted(result.connections_lost, "{count} connection lost", "{count} connections lost"))
    return ", ".join(parts)


def _tint(_view: ClusterView, row: TaskRow) -> str:
    return _TINTS.get(row.task.state, "")


TASK_TABLE = TableKind(
    id="task list",
    rows="Tasks",
    columns=(
        Column(
            "name", "Name", lambda _, row: row.name, 28, icon=lambda _, row: _STATE_ICONS[row.task.state], is_name=True
        ),
        Column("task", "Task", what_of, 26),
        Column("status", "Status", status_of, 30, tint=_tint, per_mille=_bar, takes_rest=True),
        Column("cancel", "", _cancel, 9, is_link=True, explanation="Cancel"),
        Column("elapsed", "Time", _elapsed, 8, numeric=True, explanation="Time since the task started"),
        Column("way", "From – to", _way, 18, shown=False),
        Column("phase", "Phase", _phase, 23, shown=False),
        Column("left", "Time left", _left, 22, shown=False),
        Column("result", "Result", result_of, 50, tint=_tint, shown=False),
    ),
    sorted_by=None,
    can_sort=False,
    empty="No tasks yet. Drag a virtual machine onto a node to migrate it.",
    unmatched="No tasks match the filter.",
)
