"""Graphs of a migration: memory by pass, transfer rates, the blackout, and the client's buffer."""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING

import numpy as np
from PySide6.QtGui import QHideEvent, QShowEvent
from PySide6.QtWidgets import QWidget

from hvgui.cluster.ids import TaskId, VmId
from hvgui.cluster.profiles import MigrationTimings
from hvgui.cluster.tasks import Phase, Task, TaskKind, TaskState
from hvgui.cluster.units import format_bytes, format_clock, format_rate, format_seconds
from hvgui.gui.graphs.colours import ColourRole
from hvgui.gui.graphs.courses import MigrationCourse, course_of_ended, course_of_running
from hvgui.gui.graphs.drawing import EMPTY_LINE, ChartStyle, Drawing, Line, LineStyle, ShadedBand
from hvgui.gui.graphs.history import history_of
from hvgui.gui.graphs.panel import GraphPanel
from hvgui.gui.graphs.quantities import Clock, Quantity
from hvgui.gui.graphs.stream_chart import draw_stream, stream_style
from hvgui.gui.look.translate import tr
from hvgui.gui.model.states import PHASES, TASK_KINDS, TASK_STATES
from hvgui.gui.model.wording import node_name

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge
    from hvgui.lab.messages.frames import Forecast

_WHOLE, _BLACKOUT = "whole", "blackout"
_ROOM_AHEAD = 1.15
_LEAST_SPAN_SECONDS = 4.0


def memory_style(clock: Clock = Clock.LAB) -> ChartStyle:
    """Return the style of the chart for sent and remaining memory, with the forecast and the threshold below which
    the VM is paused."""
    return ChartStyle(
        tr("Memory"),
        Quantity.BYTES,
        (
            LineStyle(tr("Forecast"), ColourRole.LIMIT, dashed=True),
            LineStyle(tr("Sent"), ColourRole.SECOND),
            LineStyle(tr("Remaining"), ColourRole.MAIN, filled=True),
            LineStyle(tr("Threshold"), ColourRole.SECOND, dashed=True),
        ),
        clock,
    )


def rates_style(clock: Clock = Clock.LAB) -> ChartStyle:
    """Return the style of the chart that compares the guest's writes with the link."""
    return ChartStyle(
        tr("Rates"),
        Quantity.RATE,
        (LineStyle(tr("Dirty rate"), ColourRole.SECOND), LineStyle(tr("Link rate"), ColourRole.MAIN)),
        clock,
    )


class CoursePanel(GraphPanel):
    """Shows the running or last migration of a VM, or one particular task (`show_task`)."""

    def __init__(self, bridge: Bridge, vm: VmId, parent: QWidget | None = None) -> None:
        record = bridge.cluster.vms.get(vm)
        name = record.name if record is not None else tr("a virtual machine that was deleted")
        super().__init__(bridge, tr("Migration graphs of {name}", name=name), parent)
        self.vm = vm
        self._task: TaskId | None = None
        self._end_shown = 0.0
        self._last: Task | None = None
        self.choice.addItem(tr("Entire migration"), _WHOLE)
        self.choice.addItem(tr("Around the blackout"), _BLACKOUT)
        self.memory = self.add_chart(memory_style(), shows_time=False, stretch=5)
        self.rates = self.add_chart(rates_style(), shows_time=True, stretch=3)
        self.stream = self.add_chart(stream_style(), stretch=3)
        self.stream.hide()
        bridge.world_replaced.connect(self._take_world)

    def _take_world(self, _opening: object) -> None:
        """Forget the last migration, which may not have happened on this branch."""
        self._last = None

    def show_task(self, task: TaskId) -> None:
        """Show this task permanently."""
        self._task = task
        self.refresh_if_seen()

    def shown_task(self) -> Task | None:
        """Return the task to show: the selected one, the running one, or the last one that ended."""
        cluster, migrations = self.bridge.cluster, self.history.migrations
        if self._task is not None:
            return cluster.tasks.get(self._task) or migrations.ended_task(self._task) or self._last
        if self._last is not None and self._is_between(self._last):
            return self._last
        vm = cluster.vms.get(self.vm)
        running = cluster.tasks.get(vm.task) if vm is not None and vm.task is not None else None
        if running is not None and running.kind.is_migration and running.state is TaskState.RUNNING:
            return running
        ended = migrations.ended_of(self.vm)
        return ended[-1] if ended else None

    def _is_between(self, task: Task) -> bool:
        """Return whether the task has ended but its result is pending, because a video stream is still recovering."""
        if task.state.has_ended or task.id in self.bridge.cluster.tasks:
            return False
        return self.history.migrations.ended_task(task.id) is None

    def course_of(self, task: Task) -> MigrationCourse:
        """Return the task's data, which is exact once it has ended."""
        return course_of(self.bridge, task)

    def refresh(self) -> None:
        """Update the graphs."""
        task = self.shown_task()
        if task is None:
            self._show_nothing()
            return
        if self._last is None or task.id != self._last.id:
            self._end_shown = 0.0
        self._last = task
        course = self.course_of(task)
        words = course_words(self.bridge, task, course)
        self.status.say(words)
        start, end = self._window(course, self._forecast_seconds(task))
        blackout = blackout_bands(course)
        forecast = self._forecast_line(task, course)
        threshold = threshold_line(course, start, end)
        lines = (forecast, course.sent, course.rest, threshold)
        figures = {0: "" if len(forecast[0]) else None, **({} if len(threshold[0]) else {3: None})}
        if self._is_close_up(course):
            # The data sent earlier would dwarf what is sent during the blackout.
            lines, figures = (EMPTY_LINE, EMPTY_LINE, course.rest, threshold), {**figures, 0: None, 1: None}
        self.rates.setVisible(course.kind is TaskKind.LIVE_MIGRATION)
        self.memory.draw(Drawing(lines, start, end, (*pass_bands(course), *blackout), words, figures))
        bands = (*pass_bands(course, numbered=False), *(replace(band, label="") for band in blackout))
        self.rates.draw(Drawing((course.dirty, course.link), start, end, bands, words))
        self._draw_stream(start, end, blackout)

    def _show_nothing(self) -> None:
        self.status.say(tr("No migrations of this virtual machine yet."))
        end = self.history.now_seconds
        start = max(0.0, end - _LEAST_SPAN_SECONDS)
        words = tr("No migrations of this virtual machine yet.")
        self.memory.draw(Drawing((EMPTY_LINE,) * 4, start, start + _LEAST_SPAN_SECONDS, words=words))
        self.rates.draw(Drawing((EMPTY_LINE,) * 2, start, start + _LEAST_SPAN_SECONDS, words=words))
        self._draw_stream(start, start + _LEAST_SPAN_SECONDS, ())

    def _draw_stream(self, start: float, end: float, bands: tuple[ShadedBand, ...]) -> None:
        track = self.history.streams.track(self.vm)
        vm = self.bridge.cluster.vms.get(self.vm)
        has_stream = track is not None or (vm is not None and vm.clients.video is not None)
        if self.stream.isHidden() == has_stream:
            self.stream.setVisible(has_stream)
        if track is not None:
            self.stream.draw(draw_stream(track, start, end, bands))

    def _window(self, course: MigrationCourse, forecast_seconds: float) -> tuple[float, float]:
        """Return the entire migration with room for its future, which grows in steps to keep the axis stable, or the
        blackout."""
        if course.blackout is not None and self._is_close_up(course):
            return around_blackout(course.blackout)
        start = course.start_seconds
        span = max(course.end_seconds - start, _LEAST_SPAN_SECONDS)
        margin = 0.02 * span
        if course.has_ended:
            return start - margin, start + max(span * 1.06, span + 1.0)
        if start + span > self._end_shown:
            self._end_shown = start + max(span * _ROOM_AHEAD, forecast_seconds * 1.06)
        return start - margin, self._end_shown

    def _is_close_up(self, course: MigrationCourse) -> bool:
        return self.choice.currentData() == _BLACKOUT and course.blackout is not None

    def _forecast(self, task: Task) -> Forecast | None:
        return self.history.migrations.forecast_of(task.id)

    def _forecast_seconds(self, task: Task) -> float:
        forecast = self._forecast(task)
        if forecast is None or forecast.duration_seconds is None:
            return 0.0
        return forecast.duration_seconds.middle

    def _forecast_line(self, task: Task, course: MigrationCourse) -> Line:
        """Return the forecast of remaining memory, moved to the start of the task."""
        predicted = forecast_course(self._forecast(task), task.vm, self.bridge.cluster.profile.timings)
        if predicted is None:
            return EMPTY_LINE
        return predicted.shifted(course.start_seconds - predicted.start_seconds).rest

    def showEvent(self, event: QShowEvent) -> None:
        """Record this VM's migrations, however many are running."""
        self.history.migrations.watch(self.vm)
        super().showEvent(event)

    def hideEvent(self, event: QHideEvent) -> None:
        """Stop recording."""
        self.history.migrations.unwatch(self.vm)
        super().hideEvent(event)


def threshold_line(course: MigrationCourse, start_seconds: float, end_seconds: float) -> Line:
    """The threshold of a live migration, from one end of the chart to the other. It changes with the speed, so each
    pass has its own."""
    if course.threshold_bytes <= 0.0:
        return EMPTY_LINE
    changes = [one.end_seconds for one in course.passes[:-1]]
    times = np.repeat([start_seconds, *np.clip(changes, start_seconds, end_seconds), end_seconds], 2)[1:-1]
    return times, np.repeat([one.threshold_bytes for one in course.passes], 2).astype(float)


def course_of(bridge: Bridge, task: Task) -> MigrationCourse:
    """Return the data of a migration, which is exact once it has ended."""
    history = history_of(bridge)
    recording = history.migrations.of_task(task.id)
    if task.state.has_ended:
        marks = history.migrations.marks_of(task.id)
        return course_of_ended(task, recording, marks, bridge.cluster.profile.timings)
    return course_of_running(task, recording, history.now_seconds)


def forecast_course(forecast: Forecast | None, vm: VmId, timings: MigrationTimings) -> MigrationCourse | None:
    """Return the forecast data for a VM."""
    tasks = [task for task in forecast.tasks if task.vm == vm and task.kind.is_migration] if forecast else []
    return course_of_ended(tasks[-1], timings=timings) if tasks else None


def pass_bands(course: MigrationCourse, *, numbered: bool = True) -> tuple[ShadedBand, ...]:
    """Return a shaded area with its number for each pass."""
    if course.kind is not TaskKind.LIVE_MIGRATION:
        return ()
    return tuple(
        ShadedBand(
            one.start_seconds,
            one.end_seconds,
            ColourRole.STEP,
            str(one.number) if numbered else "",
            strong=one.number % 2 == 1,
        )
        for one in course.passes
    )


def blackout_bands(course: MigrationCourse) -> tuple[ShadedBand, ...]:
    """Return the area of the blackout with its duration."""
    if course.blackout is None:
        return ()
    label = tr("blackout {length}", length=format_seconds(course.blackout_seconds))
    return (ShadedBand(*course.blackout, ColourRole.BLACKOUT, label),)


def around_blackout(blackout: tuple[float, float]) -> tuple[float, float]:
    """Return a time span around the blackout."""
    length = blackout[1] - blackout[0]
    margin = max(2.0 * length, 0.25)
    return blackout[0] - margin, blackout[1] + margin


def course_words(bridge: Bridge, task: Task, course: MigrationCourse) -> str:
    """Describe the migration in one line: type, target, phase or result, and key values."""
    what = tr(
        "{kind} from {source} to {target}",
        kind=tr(TASK_KINDS[task.kind]),
        source=node_name(bridge.cluster, task.source),
        target=node_name(bridge.cluster, task.target),
    )
    if task.state.has_ended:
        return f"{what}, {_ended_words(task)}"
    parts = [tr(PHASES[task.phase]).lower()]
    if course.passes:
        parts = [tr("pass {number}", number=course.passes[-1].number)]
    if len(course.rest[1]):
        parts += _live_figures(course) if task.kind is TaskKind.LIVE_MIGRATION else _saved_figures(task, course)
    return f"{what}, {', '.join(parts)}"


def _live_figures(course: MigrationCourse) -> list[str]:
    return [
        tr("{rest} remaining", rest=format_bytes(float(course.rest[1][-1]))),
        tr(
            "memory changes at {dirty}, link speed {link}",
            dirty=format_rate(float(course.dirty[1][-1])),
            link=format_rate(float(course.link[1][-1])),
        ),
    ]


def _saved_figures(task: Task, course: MigrationCourse) -> list[str]:
    """Return how much of the saved state was written or remains to be read, and the disk's speed."""
    disk = tr("disk {rate}", rate=format_rate(float(course.link[1][-1])))
    match task.phase:
        case Phase.SAVING:
            return [tr("{saved} saved", saved=format_bytes(float(course.sent[1][-1]))), disk]
        case Phase.READING:
            return [tr("{rest} to read", rest=format_bytes(float(course.rest[1][-1]))), disk]
        case _:
            return []


def _ended_words(task: Task) -> str:
    state = tr(TASK_STATES[task.state]).lower()
    moment = format_clock(task.ended_ns or 0)
    result = task.result
    if task.state is not TaskState.SUCCEEDED or result is None:
        return tr("{state} at {moment}: {why}", state=state, moment=moment, why=task.message or "–")
    return tr(
        "{state} at {moment} after {duration}: {passes} passes, {sent} sent, {blackout} blackout"
        if task.kind is TaskKind.LIVE_MIGRATION
        else "{state} at {moment} after {duration} of blackout",
        state=state,
        moment=moment,
        duration=format_seconds(result.duration_seconds),
        passes=result.passes,
        sent=format_bytes(result.sent_bytes),
        blackout=format_seconds(result.blackout_seconds),
    )
