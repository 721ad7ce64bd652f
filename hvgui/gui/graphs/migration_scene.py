"""What is known of one VM's migration, and its steps in words."""

from dataclasses import dataclass, field
from itertools import pairwise
from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.tasks import Phase, Task, TaskKind, TaskState
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.releases.profiles import MigrationTimings
from hvgui.cluster.rules.knowledge.assumed_figures import (
    with_mark,
)
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import format_bytes, in_seconds
from hvgui.gui.measurements.history import history_of
from hvgui.gui.measurements.migration_series import MigrationSeries, saved_after_seconds
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.model.migration import step_titles, steps_in
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.step_list import ListedStep, StepState

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge
    from hvgui.lab.forecasts.preview import Metric, Preview

_ALMOST = 0.99
"""A step isn't shown as completed until it is."""

_Span = tuple[float, float] | None


@dataclass(frozen=True)
class MigrationScene:
    """What is known of one VM's migration."""

    vm: VirtualMachine
    kind: TaskKind
    source: NodeId
    target: NodeId | None
    task: Task | None = None
    """The real task, once it has been requested."""
    expected: Task | None = None
    """The migration's task as it ends in the forecast."""
    preview: Preview | None = None
    """The run that `expected` comes from, if it has graphs."""
    phase_seconds: dict[Phase, float] = field(default_factory=dict)
    """The start of each phase relative to the request, as far as previews have shown."""
    wait_ns: int = 0
    """How long a drafted request would be held back, because it needs the memory that other migrations free."""

    @property
    def has_guest(self) -> bool:
        """Whether the VM runs, or has run until its migration stopped it. One that is off has no clients."""
        task = self.task
        if task is None or self.vm.state.holds_memory:
            return self.vm.state.holds_memory
        if task.result is not None:
            return task.result.blackout_seconds > 0
        return task.reserved_bytes > 0 or task.kind is not TaskKind.MOVE

    def asked_ns(self, now_ns: int) -> int:
        """When the request was made. Until then, the forecast begins now."""
        return now_ns if self.task is None else self.task.asked_ns

    def end_ns(self, now_ns: int) -> int | None:
        """When the migration has ended or will end, on the lab's clock."""
        if self.task is not None and self.task.ended_ns is not None:
            return self.task.ended_ns
        if self.expected is None or self.expected.ended_ns is None:
            return None
        return self.asked_ns(now_ns) + self.wait_ns + self.expected.ended_ns - self.expected.asked_ns


def metrics_of(vm: VmId, source: NodeId) -> tuple[Metric, Metric]:
    """Return the metrics that the graphs need from a preview: the source's network and the VM's memory."""
    return ("node_sent_bytes_per_second", source), ("vm_memory_bytes", vm)


def step_moments(scene: MigrationScene, series: MigrationSeries | None, timings: MigrationTimings) -> tuple[float, ...]:
    """Return when each step begins and the last one ends, or nothing if that isn't known.

    `series` is the migration from its start to its end, as it happened or as it is forecast.
    """
    ended = scene.expected
    if scene.task is not None and scene.task.state.has_ended:
        ended = scene.task
    if series is None or ended is None or ended.state is not TaskState.SUCCEEDED:
        return ()
    start = series.start_seconds
    end = series.end_seconds
    if scene.kind is TaskKind.LIVE_MIGRATION and series.passes:
        first, last = series.passes[0], series.passes[-1]
        return start, first.start_seconds, first.end_seconds, last.end_seconds, end - timings.arp_seconds, end
    saved = saved_after_seconds(series)
    if saved is not None:
        return start, start + saved, end - timings.quick_fixed_seconds, end
    if scene.kind is TaskKind.MOVE and Phase.STARTING in scene.phase_seconds:
        moving = scene.phase_seconds.get(Phase.MOVING_OWNERSHIP, 0.0)
        return start, start + moving, start + scene.phase_seconds[Phase.STARTING], end
    is_off = scene.kind is TaskKind.MOVE and series.blackout is None and not scene.vm.state.holds_memory
    return (start, start, end, end) if is_off else ()


def steps_in_words(bridge: Bridge, scene: MigrationScene, series: MigrationSeries | None) -> tuple[ListedStep, ...]:
    """Return the steps with what each does, how long it takes if that is known, and how far it has come."""
    titles = step_titles(scene.kind)
    moments = step_moments(scene, series, bridge.cluster.profile.timings)
    spans: list[_Span] = [*pairwise(moments)] if moments else [None] * len(titles)
    parts = zip(titles, _explanations(bridge, scene, series), spans, _progress(bridge, scene.task, spans), strict=True)
    steps = []
    for title, explanation, span, progress in parts:
        seconds = None if span is None else max(0.0, span[1] - span[0])
        steps.append(ListedStep(title, explanation, seconds, *progress))
    return tuple(steps)


def _explanations(bridge: Bridge, scene: MigrationScene, series: MigrationSeries | None) -> tuple[str, ...]:
    node = tr("the target") if scene.target is None else node_name(bridge.cluster, scene.target)
    memory = with_mark(format_bytes(scene.vm.memory_bytes), bridge.cluster, scene.vm, Input.VM_MEMORY)
    values = {"vm": scene.vm.name, "node": node, "memory": memory}
    if scene.kind is TaskKind.QUICK_MIGRATION:
        return (
            tr("Blackout: writes {memory} to storage", **values),
            tr("{node} reads it back", **values),
            tr("Resumes {vm} and sends an ARP packet", **values),
        )
    if scene.kind is TaskKind.MOVE:
        if not scene.has_guest:
            return tr("Not needed: it isn't running"), tr("{node} takes over its disks", **values), tr("Not needed")
        return tr("Its clients are disconnected"), tr("{node} takes over its disks", **values), tr("The guest boots")
    switch = tr("The VM pauses, and the rest is sent")
    most = bridge.cluster.profile.pass_rule.max_passes
    repeating = "Until little is left, up to {most} passes" if most else "Pass after pass, until little is left"
    if series is not None and series.passes and series.blackout is not None:
        rest = format_bytes(series.passes[-1].rest_bytes or 0.0)
        switch = tr("The VM pauses, and {rest} is sent", rest=rest)
    return (
        tr("Reserves {memory} on {node}", **values),
        _first_pass_text(bridge, scene),
        tr(repeating, most=most),
        switch,
        tr("Clients find it on its new node"),
    )


def _first_pass_text(bridge: Bridge, scene: MigrationScene) -> str:
    """Describe the first pass. While it runs, explain why more memory remains than its percentage suggests."""
    usual_text = tr("All of it, while {vm} keeps running", vm=scene.vm.name)
    task = scene.task
    if task is None or task.state.has_ended or task.phase is not Phase.COPYING:
        return usual_text
    recording = history_of(bridge).migrations.of_task(task.id)
    if recording is None or recording.latest is None:
        return usual_text
    progress = recording.latest
    left_bytes = progress.pass_left_memory_bytes
    if left_bytes is None or progress.pass_number != 1:
        return usual_text
    changed_bytes = max(0, progress.remaining_memory_bytes - left_bytes)
    return tr(
        "{left} left + {changed} changed again", left=format_bytes(left_bytes), changed=format_bytes(changed_bytes)
    )


def _progress(bridge: Bridge, task: Task | None, spans: list[_Span]) -> list[tuple[StepState, float]]:
    """Return each step's state and progress. The task gives the current step, and the forecast how far along it is."""
    if task is None:
        return [(StepState.PENDING, 0.0)] * len(spans)
    if task.state is TaskState.SUCCEEDED:
        return [(StepState.DONE, 1.0)] * len(spans)
    recording = history_of(bridge).migrations.of_task(task.id)
    latest = None if recording is None else recording.latest
    if task.state.has_ended and latest is not None:  # It has stopped in the step that was last seen.
        task = replace(task, phase=latest.phase, pass_number=latest.pass_number)
    states = []
    for step, span in zip(steps_in(task, latest), spans, strict=True):
        if not step.is_present:
            states.append((StepState.DONE if step.done else StepState.PENDING, step.done))
        elif task.state is TaskState.CANCELLED:
            states.append((StepState.CANCELED, step.done))
        elif task.state.has_ended:
            states.append((StepState.STOPPED, step.done))
        elif task.phase is Phase.COPYING and task.pass_number <= 1:
            # The share of its memory, as in the list of tasks. That of its time would be another number.
            states.append((StepState.CURRENT, min(_ALMOST, step.done)))
        elif span is not None and span[1] > span[0]:
            share = (in_seconds(bridge.time_ns) - span[0]) / (span[1] - span[0])
            states.append((StepState.CURRENT, min(_ALMOST, max(0.0, share))))
        else:
            states.append((StepState.CURRENT, step.done))
    return states
