"""Compares two migrations of a VM side by side, such as live and quick, on one time scale."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING

import numpy as np
from msgspec.structs import replace
from PySide6.QtCore import QSignalBlocker, Qt, Signal
from PySide6.QtWidgets import QComboBox, QDialog, QFrame, QWidget

from hvgui.cluster.records.tasks import MigrationResult, Task, TaskKind
from hvgui.cluster.values.ids import NodeId, TaskId, VmId
from hvgui.cluster.values.units import format_bytes, format_clock, format_seconds
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.graphs.axes import Clock
from hvgui.gui.graphs.chart import Chart
from hvgui.gui.graphs.history import history_of, last_migration
from hvgui.gui.graphs.live_migration_panel import (
    blackout_bands,
    forecast_series,
    memory_style,
    pass_bands,
    stall_bands,
    stream_style,
)
from hvgui.gui.graphs.migration_series import MigrationSeries, series_of_ended
from hvgui.gui.graphs.plot import EMPTY_LINE, Drawing, Line
from hvgui.gui.graphs.recordings import StallSpan, StreamTrack
from hvgui.gui.model.labels.states import TASK_KINDS
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.model.migration import MigrationDraft, cpu_shares, request_for, targets_of
from hvgui.gui.style.application_style import fit_on_screen
from hvgui.gui.style.theme import set_tone
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import Label, WrappedLabel, hbox, vbox
from hvgui.gui.widgets.dialogs import forecast_buttons
from hvgui.gui.widgets.forecast_panel import ForecastAsker, OtherOwner
from hvgui.gui.widgets.progress import Spinner
from hvgui.lab.messages.frames import Forecast, Frame, Opening
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request, vm_name

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

KINDS = (TaskKind.LIVE_MIGRATION, TaskKind.QUICK_MIGRATION)

_FELT_SECONDS = 1.0
"""Users notice any longer pause, even if their connections survive."""
ROOM_BEHIND = 1.08
"""The time scale extends this far beyond the longer of the two migrations."""


class ComparisonDialog(QDialog):
    """Requests both forecasts in turn. Each side can show a real migration instead."""

    def __init__(
        self, parent: QWidget | None, bridge: Bridge, vm: VmId, target: NodeId | None, ended: Task | None = None
    ) -> None:
        super().__init__(parent)
        self.setAttribute(Qt.WidgetAttribute.WA_DeleteOnClose)
        self.setWindowFlag(Qt.WindowType.WindowMaximizeButtonHint)
        self._bridge, self._vm = bridge, vm
        self._target = target if ended is None else ended.target
        self._ended = ended
        """The finished migration to compare with one of the other kind, starting from the same source node."""
        name = vm_name(bridge.cluster, vm)
        self.setWindowTitle(tr("Live and quick migration of {vm}", vm=name))
        self.sides = tuple(ComparisonSide(bridge, vm, kind, self) for kind in KINDS)
        self.asker = ForecastAsker(bridge, self)
        self._asked: list[ComparisonSide] = []
        """The sides whose forecasts are pending."""
        self._build(name)
        self.asker.answered.connect(self._answered)
        self.asker.failed.connect(self._failed)
        bridge.frame_arrived.connect(self._frame_arrived)
        bridge.world_replaced.connect(self._world_replaced)
        bridge.destroyed.connect(self._lab_closed)
        for side in self.sides:
            if ended is not None and side.kind is ended.kind:
                side.choose(ended.id)
            side.source_chosen.connect(self.redraw)
        self.resize(1080, 680)
        fit_on_screen(self)
        self.ask()

    def _build(self, name: str) -> None:
        title = Label(tr("{vm}: live and quick migration", vm=name), self, role="title")
        self.subtitle = WrappedLabel(parent=self, role="muted")
        columns = hbox(*((side, 1) for side in self.sides), spacing=12)
        self.setLayout(
            vbox(
                title,
                self.subtitle,
                (columns, 1),
                forecast_buttons(self, self.ask),
                margins=(16, 14, 16, 14),
                spacing=10,
            )
        )

    def _best_target(self) -> NodeId | None:
        cluster = self._bridge.cluster
        if self._vm not in cluster.vms:
            return None
        draft = MigrationDraft(TaskKind.LIVE_MIGRATION, (self._vm,))
        rated = targets_of(draft, cluster, self._vm, cpu_shares(self._bridge.latest))
        return rated[0].node if rated else None

    def ask(self) -> None:
        """Request both forecasts again."""
        cluster = self._bridge.cluster
        vm = cluster.vms.get(self._vm)
        if self._ended is None and (self._target is None or (vm is not None and vm.owner == self._target)):
            # A migration may have moved the VM to the selected target.
            self._target = self._best_target()
        moment = format_clock(self._bridge.time_ns)
        target = node_name(cluster, self._target) if self._target is not None else "–"
        words = tr(
            "Forecast for a migration to {node}, as of {moment}. The VM isn't moved.", node=target, moment=moment
        )
        if self._ended is not None:
            words = tr(
                "From {source} to {node}. One migration was recorded, the other is a forecast.",
                source=node_name(cluster, self._ended.source),
                node=target,
            )
        self.subtitle.setText(words)
        self._asked, requests = [], []
        at = None if self._ended is None or vm is None or vm.owner == self._ended.source else self._ended.source
        for side in self.sides:
            side.forecast, request = None, self._request(side)
            side.spinner.turn(request is not None)
            if request is not None:
                side.show_message(tr("Computing..."))
                self._asked.append(side)
                requests.append(request if at is None else OtherOwner(request, at))
        self.asker.put(*requests)
        self.redraw()

    def _request(self, side: ComparisonSide) -> Request | None:
        """Return the side's request, or show what blocks it."""
        cluster = self._bridge.cluster
        if self._vm not in cluster.vms:
            side.show_message(tr("This VM is no longer in the cluster."), "bad")
            return None
        if self._target is None:
            side.show_message(tr("This cluster has no other node."), "bad")
            return None
        request = request_for(MigrationDraft(side.kind, (self._vm,), queue=True), self._vm, self._target)
        if self._ended is not None and cluster.vms[self._vm].owner != self._ended.source:
            cluster = cluster.fork()
            cluster.put(replace(cluster.vms[self._vm], owner=self._ended.source))
        hindered = blockers(request.check(cluster))
        if hindered:
            side.show_message(str(hindered[0]), "bad")
            return None
        return request

    def _answered(self, _question: object, forecast: Forecast) -> None:
        side = self._asked.pop(0)
        side.forecast = forecast
        side.spinner.turn(False)
        if not forecast.tasks:
            side.show_message(forecast.message, "bad")
        self.redraw()

    def _failed(self, sentence: str) -> None:
        side = self._asked.pop(0)
        side.spinner.turn(False)
        side.show_message(sentence, "bad")

    def _frame_arrived(self, frame: Frame) -> None:
        if any(task.vm == self._vm for task in frame.ended_tasks):
            for side in self.sides:
                side.list_sources()

    def _world_replaced(self, _opening: Opening) -> None:
        """Discard the comparison and forecast both sides again, because another moment or branch is shown."""
        for side in self.sides:
            side.list_sources()
        self.ask()

    def _lab_closed(self) -> None:
        """Close with the lab, because nothing is left to compare."""
        self.reject()

    def redraw(self) -> None:
        """Draw both sides on the time scale of the longer one."""
        shown = [side.shown() for side in self.sides]
        ends = [max(one.series.end_seconds, *(stall.end_seconds for stall in one.stalls), 0.0) for one in shown if one]
        until = max(ends, default=10.0) * ROOM_BEHIND
        for side, one in zip(self.sides, shown, strict=True):
            side.draw(one, until)

    def done(self, result: int) -> None:
        """Cancel pending forecasts when the dialog closes."""
        self.asker.drop()
        super().done(result)


def open_comparison(
    parent: QWidget | None, bridge: Bridge, vm: VmId, target: NodeId | None = None, ended: Task | None = None
) -> QDialog:
    """Compare live and quick migration of a VM in a modeless dialog that deletes itself when closed.

    `ended`: a finished migration to show as one of the two.
    """
    dialog = ComparisonDialog(parent, bridge, vm, target, ended)
    dialog.show()
    return dialog


def compare_selected(context: CommandContext) -> None:
    """Show live and quick migration of the selected VM side by side."""
    if context.bridge is not None and context.one_vm is not None:
        open_comparison(context.parent, context.bridge, context.one_vm)


def compare_result_of_selected(context: CommandContext) -> None:
    """Show the selected VM's last migration beside one of the other kind."""
    bridge, vm = context.bridge, context.one_vm
    ended = last_migration(bridge, vm) if bridge is not None and vm is not None else None
    if bridge is not None and vm is not None:
        open_comparison(context.parent, bridge, vm, ended=ended)


@dataclass(frozen=True)
class ShownMigration:
    """What one side shows: a migration's progress from time 0, the video stream below it, and its values."""

    series: MigrationSeries
    buffer: Line = EMPTY_LINE
    stalls: tuple[StallSpan, ...] = ()


def predicted_stream(series: MigrationSeries, buffer_seconds: float) -> tuple[Line, tuple[StallSpan, ...]]:
    """Return the video player's buffer level as implied by the migration's result.

    The buffer is full until the blackout, then drains by one second per second. Once it is empty, the player stalls for
    as long as the result says. It refills at link speed, which is instant on this scale.
    """
    full = np.array([0.0, series.end_seconds]), np.array([buffer_seconds, buffer_seconds])
    if series.blackout is None or series.result is None:
        return full, ()
    begin, end = series.blackout
    stall = series.result.stall_seconds
    lowest = max(0.0, buffer_seconds - (end - begin)) if not stall else 0.0
    bottom = begin + buffer_seconds - lowest
    back = bottom + stall if stall else end
    times = np.array([0.0, begin, bottom, back, back, max(series.end_seconds, back)])
    left = np.array([buffer_seconds, buffer_seconds, lowest, lowest, buffer_seconds, buffer_seconds])
    return (times, left), ((StallSpan(bottom, back),) if stall else ())


def recorded_stream(
    track: StreamTrack, series: MigrationSeries, until_seconds: float
) -> tuple[Line, tuple[StallSpan, ...]]:
    """Return the stream as recorded during a migration, with times relative to its start."""
    begin, (times, left) = series.start_seconds, track.line()
    within = (times >= begin - 1.0) & (times <= begin + until_seconds)
    stalls = tuple(
        StallSpan(stall.start_seconds - begin, stall.end_seconds - begin)
        for stall in track.stalls()
        if begin <= stall.end_seconds and stall.start_seconds <= begin + until_seconds
    )
    return (times[within] - begin, left[within]), stalls


class ComparisonSide(QFrame):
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
        choices += [(self._recorded_text(task), int(task.id)) for task in reversed(ended) if task.result is not None]
        chosen, blocker = self.source.currentData(), QSignalBlocker(self.source)
        self.source.clear()
        for words, data in choices:
            self.source.addItem(words, data)
        self.source.setCurrentIndex(max(0, self.source.findData(chosen)))
        blocker.unblock()

    def choose(self, task: TaskId) -> None:
        """Show a finished migration."""
        self.source.setCurrentIndex(max(0, self.source.findData(int(task))))

    def _recorded_text(self, task: Task) -> str:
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
        series = forecast_series(self.forecast, self._vm, self._bridge.cluster.profile.timings)
        if series is None:
            return None
        series = series.shifted(-series.start_seconds)
        vm = self._bridge.cluster.vms.get(self._vm)
        if vm is None or vm.clients.video is None:
            return ShownMigration(series)
        return ShownMigration(series, *predicted_stream(series, vm.clients.video.buffer_seconds))

    def _recorded(self, task_id: TaskId) -> ShownMigration | None:
        history = history_of(self._bridge)
        task, track = history.migrations.ended_task(task_id), history.streams.track(self._vm)
        if task is None:
            return None
        marks, recording = history.migrations.marks_of(task_id), history.migrations.of_task(task_id)
        series = series_of_ended(task, recording, marks, self._bridge.cluster.profile.timings)
        length = (series.end_seconds - series.start_seconds) * ROOM_BEHIND + series.stall_seconds
        stream = recorded_stream(track, series, length) if track is not None else (EMPTY_LINE, ())
        return ShownMigration(series.shifted(-series.start_seconds), *stream)

    def draw(self, shown: ShownMigration | None, until_seconds: float) -> None:
        """Draw a migration on the scale that both sides share."""
        if shown is None:
            self.memory.draw(Drawing((EMPTY_LINE,) * 4, 0.0, until_seconds))
            self.stream.draw(Drawing((EMPTY_LINE,), 0.0, until_seconds))
            self.figures.setText("")
            return
        vm = self._bridge.cluster.vms.get(self._vm)
        has_video = vm is not None and vm.clients.video is not None
        series, words = shown.series, migration_values_text(shown.series, has_video=has_video)
        bands = blackout_bands(series)
        lines = (EMPTY_LINE, series.sent, series.rest, EMPTY_LINE)
        figures: dict[int, str | None] = {0: None, 3: None}
        self.memory.draw(Drawing(lines, 0.0, until_seconds, (*pass_bands(series), *bands), words, figures))
        self.stream.draw(
            Drawing((shown.buffer,), 0.0, until_seconds, (*bands, *stall_bands(shown.stalls)), words, {0: ""})
        )
        self.figures.setText(words)
        self.show_message(*_verdict(series.result))

    def show_message(self, sentence: str, tone: str = "") -> None:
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


def migration_values_text(series: MigrationSeries, *, has_video: bool = True) -> str:
    """Summarize a migration: `21 s, blackout 182 ms, 1.99 GB sent, video plays on, no connection broken`.

    The video is left out if there is none or it wasn't watched.
    """
    result = series.result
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
