"""Live and quick migration without widgets: the steps of a task, and slow motion."""

from typing import TYPE_CHECKING

import msgspec
from PySide6.QtCore import QObject, Signal

from hvgui.cluster.records.tasks import Phase, Task, TaskKind
from hvgui.cluster.results.metrics import MetricsSample, MigrationProgress
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.labels.running_jobs import seconds_left, share_of_time
from hvgui.gui.model.labels.vms import has_passes, pass_per_mille
from hvgui.gui.style.translate import tr

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge
    from hvgui.lab.messages.frames import Frame

Plan = tuple[tuple[Phase | None, str, str, float], ...]
"""Phase, number, title and weight. Copying occurs twice, the second time for changed memory."""

_LIVE_STEPS: Plan = (
    (Phase.SETUP, "1", "Set up", 1.0),
    (Phase.COPYING, "2", "Copy memory", 3.0),
    (None, "3", "Copy changes", 2.5),
    (Phase.BLACKOUT, "4", "Switch over", 1.8),
    (Phase.ARP, "5", "Reconnect", 1.2),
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
_PART_OF = {Phase.WAITING_FOR_LUN: Phase.READING, Phase.MOVING_OWNERSHIP: Phase.READING, Phase.STARTING: Phase.BLACKOUT}
"""Phases that some kinds of migration have no step for.

The state of a quick migration is on the shared disk, and the target node takes over the disk before reading it.
"""
_PLANS = {TaskKind.LIVE_MIGRATION: _LIVE_STEPS, TaskKind.QUICK_MIGRATION: _QUICK_STEPS, TaskKind.MOVE: _MOVE_STEPS}

SLOW = 0.1
"""Simulated seconds per second while the VM is paused, and during the second before."""
_LAST_SECONDS = 1.0
_NEVER_FASTER_THAN = 4.0
"""Maximum speed as a multiple of the seconds left, so that the clock slows down in time at any speed."""
SWITCHING_OVER = (Phase.BLACKOUT, Phase.STARTING, Phase.ARP)
"""The phases of a live migration in which clients get no answer."""


def cpu_shares(sample: MetricsSample | None) -> dict[NodeId, float]:
    """Return each node's processor load from the latest measurements."""
    if sample is None:
        return {}
    return {NodeId(row): float(share) for row, share in enumerate(sample.node_cpu_share)}


class ProgressStep(msgspec.Struct, frozen=True):
    """One step of a task."""

    title: str
    weight: float
    """The step's share of the progress bar."""
    done: float
    """0..1."""
    is_present: bool = False
    number: str = ""


def steps_of(cluster_view: ClusterView, task: Task) -> tuple[ProgressStep, ...]:
    """Return the steps of a task in their order. If a task has no defined steps, return the current one, if known."""
    return steps_in(task, cluster_view.progress.get(task.id))


def step_titles(kind: TaskKind) -> tuple[str, ...]:
    """Return the titles of a migration's steps."""
    return tuple(tr(title) for _, _, title, _ in _PLANS[kind])


def steps_in(task: Task, progress: MigrationProgress | None) -> tuple[ProgressStep, ...]:
    """Return the steps of a task with this progress."""
    plan = _PLANS.get(task.kind)
    if plan is None:
        return _one_step(progress)
    current = _current_step_index(plan, task)
    done = 0.0
    if progress is not None and task.phase is Phase.COPYING:
        done = pass_per_mille(progress) / 1000
    if task.kind is TaskKind.LIVE_MIGRATION and task.phase is Phase.COPYING and task.pass_number > 1:
        # The number of passes isn't known. Each fills half of the rest of their step, so the bar never restarts.
        done = 1.0 - (1.0 - done / 2) * 0.5 ** (task.pass_number - 2)
    steps = []
    for index, (_, number, title, weight) in enumerate(plan):
        share = done if index == current else float(index < current)
        steps.append(ProgressStep(tr(title), weight, share, index == current, number=number))
    return tuple(steps)


def share_done(cluster_view: ClusterView, task: Task) -> float:
    """Return how much of a task's steps is done, 0..1. Its bar shows `bar_share`."""
    return share_of(steps_of(cluster_view, task))


def bar_share(cluster_view: ClusterView, task: Task) -> float | None:
    """Return how full every bar of a task is: by its time, or by its steps while its end isn't known.

    None: nothing tells how far it is.
    """
    left_seconds = seconds_left(cluster_view, task)
    if left_seconds is not None:
        began_ns = cluster_view.bridge.task_log.first_of_job(task).asked_ns
        return share_of_time(cluster_view, began_ns, left_seconds)
    if task.kind is TaskKind.LIVE_MIGRATION and not has_passes(task):  # A real node may lack the counters.
        return None
    steps = steps_of(cluster_view, task)
    return share_of(steps) if steps else None


def share_of(steps: tuple[ProgressStep, ...]) -> float:
    """Return the total progress of these steps, 0..1."""
    total_weight = sum(step.weight for step in steps)
    if total_weight:
        return sum(step.weight * step.done for step in steps) / total_weight
    return 0.0


def _current_step_index(plan: Plan, task: Task) -> int:
    """Return the index of the current step, or -1 before the first one."""
    phases = [phase for phase, *_ in plan]
    if task.phase is Phase.COPYING and task.pass_number > 1 and None in phases:
        return phases.index(None)
    if task.kind is TaskKind.MOVE and task.phase is Phase.WAITING_FOR_LUN:
        return phases.index(Phase.MOVING_OWNERSHIP)
    phase = task.phase if task.phase in phases else _PART_OF.get(task.phase)
    return phases.index(phase) if phase is not None and phase in phases else -1


def _one_step(progress: MigrationProgress | None) -> tuple[ProgressStep, ...]:
    if progress is None:
        return ()
    return (ProgressStep("", 1.0, pass_per_mille(progress) / 1000, is_present=True),)


class SlowMotion(QObject):
    """When on, slows the clock from just before a live migration pauses its VM until the pause ends."""

    changed = Signal(bool)
    """Emits whether it is on."""

    def __init__(self, bridge: Bridge, vm: VmId, parent: QObject) -> None:
        super().__init__(parent)
        self._bridge, self._vm = bridge, vm
        self._normal_speed: float | None = None
        """The requested speed before the clock was slowed down."""
        self.is_on = False
        self._progress: MigrationProgress | None = None
        bridge.frame_arrived.connect(self._on_frame)

    def turn(self, is_on: bool) -> None:
        """Turn slow motion on or off."""
        if is_on != self.is_on:
            self.is_on = is_on
            self._follow()
            self.changed.emit(is_on)

    def watch(self, vm: VmId) -> None:
        """Follow another VM."""
        self._vm = vm

    def stop_work(self) -> None:
        """Stop following VMs, and reset the speed of the clock."""
        self.turn(False)

    def _on_frame(self, frame: Frame) -> None:
        if self.is_on:
            task = self._task()
            task_progress = (progress for progress in frame.migrations if task is not None and progress.task == task.id)
            self._progress = next(task_progress, self._progress)
            self._follow()

    def _follow(self) -> None:
        task = self._task() if self.is_on else None
        pace = self._bridge.pace
        if task is None:
            if self._normal_speed is not None:
                self._bridge.session.set_speed(self._normal_speed)
                self._normal_speed = None
            return
        normal = self._normal_speed if self._normal_speed is not None else self._bridge.user_speed
        wanted = min(normal, self._speed(task))
        if wanted != pace.wanted_speed:
            self._normal_speed = normal
            self._bridge.session.set_speed(wanted)

    def _task(self) -> Task | None:
        vm = self._bridge.cluster.vms.get(self._vm)
        if vm is None or vm.task is None:
            return None
        task = self._bridge.cluster.tasks.get(vm.task)
        if task is not None and task.kind is TaskKind.LIVE_MIGRATION:
            return task
        return None

    def _speed(self, task: Task) -> float:
        if task.phase in SWITCHING_OVER:
            return SLOW
        progress = self._progress
        if (
            progress is None
            or progress.task != task.id
            or progress.seconds_left_low is None
            or task.phase is not Phase.COPYING
        ):
            return float("inf")
        left = progress.seconds_left_low - _LAST_SECONDS
        # Use only a few steps, because each speed change is a message to the engine.
        return next((speed for speed in (60.0, 10.0, 2.0, 1.0) if speed <= left * _NEVER_FASTER_THAN), SLOW)
