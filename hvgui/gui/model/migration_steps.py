"""Describes the steps of a task: which are completed, which one is in progress, and how far it is."""

from __future__ import annotations

from dataclasses import dataclass

from hvgui.cluster.metrics import MigrationProgress
from hvgui.cluster.tasks import Phase, Task, TaskKind
from hvgui.gui.look.translate import tr
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.wording import pass_per_mille


@dataclass(frozen=True)
class ProgressStep:
    """One step of a task."""

    title: str
    weight: float
    """Its share of the progress bar."""
    done: float
    """0..1."""
    is_present: bool = False
    number: str = ""
    """The step's number in Microsoft's description of live migration, or empty."""


Plan = tuple[tuple[Phase | None, str, str, float], ...]
"""Phase, number, title and weight. Copying occurs twice, the second time for changed memory."""

_LIVE_STEPS: Plan = (
    (Phase.SETUP, "", "Set up", 1.0),
    (Phase.COPYING, "1", "Copy memory", 3.0),
    (None, "2", "Copy changes", 2.5),
    (Phase.BLACKOUT, "3", "Pause", 0.8),
    (Phase.STARTING, "4", "Start on target", 1.0),
    (Phase.ARP, "", "Update network", 1.2),
)
_QUICK_STEPS: Plan = (
    (Phase.SAVING, "1", "Save state", 1.2),
    (Phase.READING, "2", "Copy state", 1.2),
    (Phase.STARTING, "3", "Start on target", 0.8),
)
_MOVE_STEPS: Plan = (
    (Phase.SHUTTING_DOWN, "1", "Shut down", 1.0),
    (Phase.MOVING_OWNERSHIP, "2", "Move", 0.2),
    (Phase.STARTING, "3", "Start on target", 2.0),
)
_PART_OF = {Phase.WAITING_FOR_LUN: Phase.READING, Phase.MOVING_OWNERSHIP: Phase.READING}
"""Quick migration phases that have no step of their own.

The state is on the shared disk, and the target node takes over the disk before reading it.
"""
_PLANS = {TaskKind.LIVE_MIGRATION: _LIVE_STEPS, TaskKind.QUICK_MIGRATION: _QUICK_STEPS, TaskKind.MOVE: _MOVE_STEPS}


def steps_of(cluster_view: ClusterView, task: Task) -> tuple[ProgressStep, ...]:
    """Return the steps of a task in their order. If a task has no defined steps, return the current one, if known."""
    return steps_in(task, cluster_view.progress.get(task.id))


def steps_in(task: Task, progress: MigrationProgress | None) -> tuple[ProgressStep, ...]:
    """Return the steps of a task with this progress."""
    plan = _PLANS.get(task.kind)
    if plan is None:
        return _one_step(progress)
    here = _place(plan, task)
    done = pass_per_mille(progress) / 1000 if progress is not None and task.phase is Phase.COPYING else 0.0
    if task.kind is TaskKind.LIVE_MIGRATION and task.phase is Phase.COPYING and task.pass_number > 1:
        # The number of passes isn't known. Each fills half of the rest of their step, so the bar never restarts.
        done = 1.0 - (1.0 - done / 2) * 0.5 ** (task.pass_number - 2)
    return tuple(
        ProgressStep(
            tr(title), weight, 1.0 if place < here else done if place == here else 0.0, place == here, number=number
        )
        for place, (_, number, title, weight) in enumerate(plan)
    )


def share_done(cluster_view: ClusterView, task: Task) -> float:
    """Return the total progress of a task, 0..1."""
    steps = steps_of(cluster_view, task)
    whole = sum(step.weight for step in steps)
    return sum(step.weight * step.done for step in steps) / whole if whole else 0.0


def _place(plan: Plan, task: Task) -> int:
    """Return the index of the current step, or -1 before the first one."""
    phases = [phase for phase, *_ in plan]
    if task.phase is Phase.COPYING and task.pass_number > 1 and None in phases:
        return phases.index(None)
    if task.kind is TaskKind.MOVE and task.phase is Phase.WAITING_FOR_LUN:
        return phases.index(Phase.MOVING_OWNERSHIP)
    phase = task.phase if task.phase in phases else _PART_OF.get(task.phase)
    return phases.index(phase) if phase in phases else -1


def _one_step(progress: MigrationProgress | None) -> tuple[ProgressStep, ...]:
    return () if progress is None else (ProgressStep("", 1.0, pass_per_mille(progress) / 1000, is_present=True),)
