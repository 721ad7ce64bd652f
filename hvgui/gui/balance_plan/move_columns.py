"""The columns of a plan's moves: forecast, status and result."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.tasks import TaskState
from hvgui.cluster.units import format_bytes, format_seconds, in_seconds
from hvgui.gui.balance_plan.run import MoveRun
from hvgui.gui.kit.saving import Fields
from hvgui.gui.look.translate import tr
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.inventory_order import name_key
from hvgui.gui.model.states import PHASES, TASK_STATES
from hvgui.gui.model.wording import node_name, task_step
from hvgui.gui.tables.column import Column, Number, TableKind


def _took(run: MoveRun) -> float | None:
    if run.last is None or run.last.result is None:
        return None
    return run.last.result.duration_seconds


def _blackout(run: MoveRun) -> float | None:
    if run.last is None or run.last.result is None:
        return None
    return run.last.result.blackout_seconds


def _target(cluster: Cluster, run: MoveRun) -> str:
    name = node_name(cluster, run.move.target)
    return tr("{node} (temporary)", node=name) if run.move.on_the_way else name


def status(run: MoveRun) -> str:
    """Return the status of a move."""
    if run.refused:
        return run.refused
    if run.last is None:
        return tr("Planned") if run.task is None else tr("Requested")
    if not run.last.state.has_ended:
        return tr(PHASES[run.last.phase])
    words = tr(TASK_STATES[run.last.state])
    return words if run.went_well or not run.last.message else f"{words}: {run.last.message}"


def look(run: MoveRun) -> tuple[str, str]:
    """Return the icon and tint of a move."""
    if run.went_well:
        return ("circle-check", "good")
    if run.is_over:
        cancelled = run.is_skipped or (run.last is not None and run.last.state is TaskState.CANCELLED)
        return ("x", "muted") if cancelled else ("circle-x", "bad")
    return ("circle", "muted") if run.last is None else ("arrow-move-right", "accent")


def _status(view: ClusterView, run: MoveRun) -> str:
    """Return the status with its progress."""
    if run.last is None or run.is_over:
        return status(run)
    words = task_step(view, run.last)
    return words[:1].upper() + words[1:]


def _seconds(name: str, title: str, value: Callable[[MoveRun], float | None], width: int, explanation: str) -> Column:
    return Number(name, title, lambda _, run: value(run), width, format_seconds, explanation=explanation)


MOVE_TABLE = TableKind(
    id="plan moves",
    rows="Planned migrations",
    columns=(
        Column("round", "Round", lambda _, run: run.move.round, 8),
        Column(
            "vm",
            "Virtual machine",
            lambda _, run: run.name,
            18,
            order=name_key,
            has_tick=True,
            tip=lambda _, run: tr("Clear the check box to keep {vm} on its node and create a new plan.", vm=run.name),
        ),
        Column("from", "From", lambda view, run: node_name(view.cluster, run.move.source), order=name_key),
        Column(
            "to",
            "To",
            lambda view, run: _target(view.cluster, run),
            16,
            order=name_key,
            explanation="Temporary: this move only makes room, and the virtual machine moves on in a later round.",
        ),
        Number("memory", "Memory", lambda _, run: run.move.memory_bytes, 9, format_bytes),
        _seconds(
            "seconds",
            "Forecast",
            lambda run: run.move.seconds,
            11,
            "Expected duration of the migration.",
        ),
        _seconds(
            "blackout",
            "Blackout",
            lambda run: run.move.blackout_seconds,
            9,
            "Expected time during which the virtual machine is unavailable.",
        ),
        _seconds("took", "Duration", _took, 10, "Time since the migration started."),
        _seconds(
            "blackout-was", "Actual blackout", _blackout, 12, "Time during which the virtual machine was unavailable."
        ),
        Column(
            "status",
            "Status",
            _status,
            30,
            icon=lambda _, run: look(run),
            tint=lambda _, run: "bad" if look(run)[1] == "bad" else "",
        ),
    ),
    unmatched="No migrations match the filter.",
    key=id,
    is_filled=True,
)


def _plain(seconds: float | None) -> str:
    return "" if seconds is None else f"{seconds:.3f}"


MOVE_FIELDS: Fields = {
    "round": lambda _, run: str(run.move.round),
    "vm": lambda _, run: run.name,
    "from": lambda cluster, run: node_name(cluster, run.move.source),
    "to": lambda cluster, run: node_name(cluster, run.move.target),
    "on_the_way": lambda _, run: "yes" if run.move.on_the_way else "no",
    "memory_bytes": lambda _, run: str(run.move.memory_bytes),
    "seconds": lambda _, run: _plain(run.move.seconds),
    "blackout_seconds": lambda _, run: _plain(run.move.blackout_seconds),
    "status": lambda _, run: status(run),
    "took_seconds": lambda _, run: _plain(_took(run)),
    "blackout_was_seconds": lambda _, run: _plain(_blackout(run)),
}
"""Plain values for export to other programs: names, bytes and seconds."""


def taken_seconds(runs: Sequence[MoveRun]) -> float | None:
    """Return the total duration of all rounds without the time between them, or None if a move hasn't ended."""
    spans: dict[int, tuple[int, int]] = {}
    for run in (one for one in runs if not one.is_skipped):
        if run.last is None or run.last.ended_ns is None:
            return None
        asked, ended = spans.get(run.move.round, (run.last.asked_ns, run.last.ended_ns))
        spans[run.move.round] = (min(asked, run.last.asked_ns), max(ended, run.last.ended_ns))
    return sum(in_seconds(ended - asked) for asked, ended in spans.values())
