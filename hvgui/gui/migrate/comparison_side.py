"""One of two migrations beside each other: its course, the client's buffer, and its figures."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING

import numpy as np
from PySide6.QtCore import QSignalBlocker, Qt, Signal
from PySide6.QtWidgets import QComboBox, QFrame, QWidget

from hvgui.cluster.ids import TaskId, VmId
from hvgui.cluster.tasks import MigrationResult, Task, TaskKind
from hvgui.cluster.units import format_bytes, format_clock, format_seconds
from hvgui.gui.graphs.chart import Chart
from hvgui.gui.graphs.course_panel import blackout_bands, forecast_course, memory_style, pass_bands
from hvgui.gui.graphs.courses import MigrationCourse, course_of_ended
from hvgui.gui.graphs.drawing import EMPTY_LINE, Drawing, Line
from hvgui.gui.graphs.history import history_of
from hvgui.gui.graphs.quantities import Clock
from hvgui.gui.graphs.stream_chart import stall_bands, stream_style
from hvgui.gui.graphs.streams import StallSpan, StreamTrack
from hvgui.gui.kit.boxes import hbox, vbox
from hvgui.gui.kit.spinner import Spinner
from hvgui.gui.kit.wrapped_label import WrappedLabel
from hvgui.gui.look.tone import set_tone
from hvgui.gui.look.translate import counted, tr
from hvgui.gui.model.states import TASK_KINDS
from hvgui.gui.model.wording import node_name
from hvgui.lab.messages.frames import Forecast

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

_FELT_SECONDS = 1.0
"""Users notice any longer pause, even if their connections survive."""
ROOM_BEHIND = 1.08
"""The time scale extends this far beyond the longer of the two migrations."""


@dataclass(frozen=True)
class ShownMigration:
    """What one side shows: a migration's progress from time 0, the video stream below it, and its values."""

    course: MigrationCourse
    buffer: Line = EMPTY_LINE
    stalls: tuple[StallSpan, ...] = ()


def predicted_stream(course: MigrationCourse, buffer_seconds: float) -> tuple[Line, tuple[StallSpan, ...]]:
    """Return the video player's buffer level as implied by the migration's result.

    The buffer is full until the blackout, then drains by one second per second. Once it is empty, the player stalls for
    as long as the result says. It refills at link speed, which is instant on this scale.
    """
    full = np.array([0.0, course.end_seconds]), np.array([buffer_seconds, buffer_seconds])
    if course.blackout is None or course.result is None:
        return full, ()
    begin, end = course.blackout
    stall = course.result.stall_seconds
    lowest = max(0.0, buffer_seconds - (end - begin)) if not stall else 0.0
    bottom = begin + buffer_seconds - lowest
    back = bottom + stall if stall else end
    times = np.array([0.0, begin, bottom, back, back, max(course.end_seconds, back)])
    left = np.array([buffer_seconds, buffer_seconds, lowest, lowest, buffer_seconds, buffer_seconds])
    return (times, left), ((StallSpan(bottom, back),) if stall else ())


def recorded_stream(
    track: StreamTrack, course: MigrationCourse, until_seconds: float
) -> tuple[Line, tuple[StallSpan, ...]]:
    """Return the stream as recorded during a migration, with times relative to its start."""
    begin, (times, left) = course.start_seconds, track.line()
    within = (times >= begin - 1.0) & (times <= begin + until_seconds)
    stalls = tuple(
        StallSpan(stall.start_seconds - begin, stall.end_seconds - begin)
        for stall in track.stalls()
        if begin <= stall.end_seconds and stall.start_seconds <= begin + until_seconds
    )
    return (times[within] - begin, left[within]), stalls


class Side(QFrame):
    """One side of the comparison: a choice of migration, its progress, the client's buffer, and its values."""

    source_chosen = Signal()

    def __init__(self, bridge: Bridge, vm: VmId, kind: TaskKind, parent: QWidget) -> None:
        super().__init__(parent)
        self.setProperty("role", "card")
        self._bridge, self._vm, self.kind = bridge, vm, kind
        self.forecast: Forecast | None = None
        self.source = QComboBox(self)
        self.source.setAccessibleName(tr("Migration"))
        self.spinner = Spinner(self)
        self.verdict = WrappedLabel(parent=self)
        record = bridge.cluster.vms.get(vm)
        has_video = record is not None and record.clients.video is not None
        # The lower chart has the time axis for both.
        self.memory = Chart(memory_style(Clock.SINCE), self, shows_time=not has_video)
        self.stream = Chart(stream_style(Clock.SINCE), self)
        self.figures = WrappedLabel(parent=self)
        self.figures.setMinimumHeight(3 * self.figures.fontMetrics().lineSpacing())
        self.figures.setAlignment(Qt.AlignmentFlag.AlignTop)
        head = hbox((self.source, 1), self.spinner)
        self.setLayout(
            vbox(head, self.verdict, (self.memory, 3), (self.stream, 2), self.figures, margins=(12, 10, 12, 10))
        )
        self.stream.setVisible(has_video)
        self.list_sources()
        self.source.currentIndexChanged.connect(self._chosen)

    def list_sources(self) -> None:
        """List the forecast and every finished migration of the VM, and keep the selection."""
        ended = history_of(self._bridge).migrations.ended_of(self._vm)
        choices = [(tr("{kind}, forecast", kind=tr(TASK_KINDS[self.kind])), -1)]
        choices += [(self._recorded_words(task), int(task.id)) for task in reversed(ended) if task.result is not None]
        chosen, blocker = self.source.currentData(), QSignalBlocker(self.source)
        self.source.clear()
        for words, data in choices:
            self.source.addItem(words, data)
        self.source.setCurrentIndex(max(0, self.source.findData(chosen)))
        blocker.unblock()

    def choose(self, task: TaskId) -> None:
        """Show a finished migration."""
        self.source.setCurrentIndex(max(0, self.source.findData(int(task))))

    def _recorded_words(self, task: Task) -> str:
        return tr(
            "{kind} to {node}, recorded at {moment}",
            kind=tr(TASK_KINDS[task.kind]),
            node=node_name(self._bridge.cluster, task.target),
            moment=format_clock(task.started_ns or task.asked_ns),
        )

    def _chosen(self, _index: int) -> None:
        self.source_chosen.emit()

    def shown(self) -> ShownMigration | None:
        """The selected migration, if there is any data for it yet."""
        chosen = self.source.currentData()
        return self._recorded(TaskId(int(chosen))) if chosen not in (None, -1) else self._forecast()

    def _forecast(self) -> ShownMigration | None:
        course = forecast_course(self.forecast, self._vm, self._bridge.cluster.profile.timings)
        if course is None:
            return None
        course = course.shifted(-course.start_seconds)
        vm = self._bridge.cluster.vms.get(self._vm)
        if vm is None or vm.clients.video is None:
            return ShownMigration(course)
        return ShownMigration(course, *predicted_stream(course, vm.clients.video.buffer_seconds))

    def _recorded(self, task_id: TaskId) -> ShownMigration | None:
        history = history_of(self._bridge)
        task, track = history.migrations.ended_task(task_id), history.streams.track(self._vm)
        if task is None:
            return None
        marks, recording = history.migrations.marks_of(task_id), history.migrations.of_task(task_id)
        course = course_of_ended(task, recording, marks, self._bridge.cluster.profile.timings)
        length = (course.end_seconds - course.start_seconds) * ROOM_BEHIND + course.stall_seconds
        stream = recorded_stream(track, course, length) if track is not None else (EMPTY_LINE, ())
        return ShownMigration(course.shifted(-course.start_seconds), *stream)

    def draw(self, shown: ShownMigration | None, until_seconds: float) -> None:
        """Draw a migration on the scale that both sides share."""
        if shown is None:
            self.memory.draw(Drawing((EMPTY_LINE,) * 4, 0.0, until_seconds))
            self.stream.draw(Drawing((EMPTY_LINE,), 0.0, until_seconds))
            self.figures.setText("")
            return
        vm = self._bridge.cluster.vms.get(self._vm)
        has_video = vm is not None and vm.clients.video is not None
        course, words = shown.course, figures_in_words(shown.course, has_video=has_video)
        bands = blackout_bands(course)
        lines = (EMPTY_LINE, course.sent, course.rest, EMPTY_LINE)
        figures: dict[int, str | None] = {0: None, 3: None}
        self.memory.draw(Drawing(lines, 0.0, until_seconds, (*pass_bands(course), *bands), words, figures))
        self.stream.draw(
            Drawing((shown.buffer,), 0.0, until_seconds, (*bands, *stall_bands(shown.stalls)), words, {0: ""})
        )
        self.figures.setText(words)
        self.say(*_verdict(course.result))

    def say(self, sentence: str, tone: str = "") -> None:
        """Set the line above the charts."""
        self.verdict.setText(sentence)
        set_tone(self.verdict, tone)


def _verdict(result: MigrationResult | None) -> tuple[str, str]:
    """Describe what clients notice, and return the tone."""
    if result is None or (not notices(result) and result.blackout_seconds < _FELT_SECONDS):
        return tr("Clients aren't affected."), "good"
    if notices(result):
        return tr("Clients are affected."), "warning"
    pause = format_seconds(result.blackout_seconds)
    return tr("Clients wait {pause}, but keep their connections.", pause=pause), "good"


def notices(result: MigrationResult) -> bool:
    """Return whether clients would have noticed the migration."""
    return bool(result.streams_stalled or result.connections_lost)


def figures_in_words(course: MigrationCourse, *, has_video: bool = True) -> str:
    """Summarize a migration: `21 s, blackout 182 ms, 1.99 GB sent, video plays on, no connection broken`.

    The video is left out if there is none or it wasn't watched.
    """
    result = course.result
    if result is None:
        return tr("The migration didn't finish.")
    stall = format_seconds(result.stall_seconds)
    lost = result.connections_lost
    video = tr("the video keeps playing") if has_video else ""
    parts = (
        tr("duration {length}", length=format_seconds(result.duration_seconds)),
        tr("blackout {length}", length=format_seconds(result.blackout_seconds)),
        tr("{size} sent", size=format_bytes(result.sent_bytes)),
        tr("the video stalls for {length}", length=stall) if result.streams_stalled else video,
        counted(lost, "{count} connection lost", "{count} connections lost") if lost else tr("no connections lost"),
    )
    return ", ".join(part for part in parts if part)
