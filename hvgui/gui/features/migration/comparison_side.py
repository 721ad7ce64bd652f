"""One side of the comparison of two migrations: its graphs of memory and video, its values and its answer."""

import dataclasses
from collections.abc import Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING

import numpy as np
from msgspec.structs import replace
from PySide6.QtCore import QSignalBlocker, Signal
from PySide6.QtWidgets import QComboBox, QFrame, QGridLayout, QWidget

from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.tasks import MigrationResult, Task, TaskKind, TaskState
from hvgui.cluster.results.brief import Brief, as_sentence, extended, sentences_of
from hvgui.cluster.results.harm import NO_HARM, Harm
from hvgui.cluster.results.harm_answer import at_most_amber, clients_brief
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.time_range import TimeRange, blackout_text
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.rules.knowledge.assumed_figures import rests_on_stand_in
from hvgui.cluster.rules.knowledge.clients import counts_clients
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.assumed_marker import marked, with_short_marks
from hvgui.cluster.values.ids import TaskId, VmId
from hvgui.cluster.values.units import format_bytes, format_seconds
from hvgui.gui.features.migration.migrate.sentences import rating_of
from hvgui.gui.graphs.axes import AxisScale, Clock, Quantity, scale_for
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.live_chart import Curve, LiveChart
from hvgui.gui.graphs.migration_drawing import (
    forecast_series,
    pause_bands,
    stall_bands,
)
from hvgui.gui.graphs.plotting.plot import Drawing, ShadedBand
from hvgui.gui.measurements.history import history_of
from hvgui.gui.measurements.migration_series import MigrationSeries, series_of_ended
from hvgui.gui.measurements.recordings import StallSpan, StreamTrack
from hvgui.gui.measurements.ring_buffers import EMPTY_LINE, Line
from hvgui.gui.model.labels.clients import connections_lost_text
from hvgui.gui.model.labels.figures import has_assumed_link
from hvgui.gui.model.labels.states import TASK_KINDS
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.model.terms import clock_text
from hvgui.gui.style.icons import TONE_ICONS
from hvgui.gui.style.theme import set_tone
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, hbox, progress_bar, vbox
from hvgui.gui.widgets.message_banner import MessageBanner
from hvgui.lab.messages.frames import Forecast
from hvgui.requests.core.problems import capitalized

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

ROOM_BEHIND = 1.08
"""The time scale extends this far beyond the longer of the two migrations."""


@dataclass(frozen=True)
class ShownMigration:
    """What one side shows: a migration's progress from time 0, the video stream below it, and its values."""

    series: MigrationSeries
    buffer: Line = EMPTY_LINE
    stalls: tuple[StallSpan, ...] = ()
    is_rough: bool = False
    """Whether the migration is simulated for a real cluster, which isn't known to the millisecond."""
    time_range: TimeRange | None = None
    is_assumed: bool = False
    """Whether the migration is simulated for a VM whose memory is made up."""
    harm: Harm = NO_HARM
    """The harm that the forecast predicts."""
    recorded: Task | None = None
    has_guessed_writes: bool = False
    """Whether the later passes of a live migration copy what the guest is only assumed to change."""
    has_guessed_link: bool = False
    """Whether the migration ran in the lab over a link whose speed is made up. A forecast has a range for that."""
    is_observed: bool = False
    """Whether the migration took place on a real cluster, where nothing watches the clients."""

    @property
    def sent_text(self) -> str:
        """How much is copied. A real migration that fell between two polls has no such figure."""
        sent_bytes = self.series.result.sent_bytes if self.series.result else 0
        if self.is_observed and not sent_bytes:
            return ""
        return marked(format_bytes(sent_bytes), self.has_guessed_writes)

    @property
    def blackout_text(self) -> str:
        """How long the VM is paused."""
        text = blackout_text(self.series.blackout_seconds, self.time_range, is_real=self.is_rough)
        return marked(text, self.has_guessed_link or (self.is_assumed and self.time_range is None))

    @property
    def blackout_ends_seconds(self) -> tuple[float, float]:
        """The shortest and the longest that the pause may be."""
        seconds = self.series.blackout_seconds
        return (seconds, seconds) if self.time_range is None else self.time_range.stretched(seconds)

    @property
    def duration_text(self) -> str:
        """How long the whole migration takes."""
        if self.time_range is not None:
            return self.time_range.text
        if self.series.kind is TaskKind.QUICK_MIGRATION and self.is_rough:
            return self.blackout_text.removeprefix("about ")  # It's rounded up, and mustn't outlast the migration.
        seconds = self.series.result.duration_seconds if self.series.result else 0.0
        return marked(format_seconds(seconds), self.is_assumed or self.has_guessed_link)

    @property
    def end_seconds(self) -> float:
        """When the migration and the last stall are over."""
        return max(self.series.end_seconds, *(stall.end_seconds for stall in self.stalls), 0.0)


def can_be_compared(task: Task) -> bool:
    """Return whether a migration has figures. A real one only has them if the event log has reported its blackout."""
    return task.state is TaskState.SUCCEEDED and task.result is not None


def forecast_stream(series: MigrationSeries, buffer_seconds: float) -> tuple[Line, tuple[StallSpan, ...]]:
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
    begin = series.start_seconds
    times, left = track.line()
    within = (times >= begin - 1.0) & (times <= begin + until_seconds)
    stalls = tuple(
        StallSpan(stall.start_seconds - begin, stall.end_seconds - begin)
        for stall in track.stalls()
        if begin <= stall.end_seconds and stall.start_seconds <= begin + until_seconds
    )
    return (times[within] - begin, left[within]), stalls


class CourseChart(LiveChart):
    """One quantity over a whole migration, with the time since its start."""

    def __init__(self, title: str, quantity: Quantity, role: ColorRole, parent: QWidget) -> None:
        super().__init__(title, quantity, parent, min_plot_height=0)
        self.restyle(dataclasses.replace(self.style_of_chart, clock=Clock.SINCE))
        self._role = role
        self.greatest = 0.0
        """The greatest value on either side, so that both have the same scale."""

    def show_course(self, line: Line, until_seconds: float, bands: Sequence[ShadedBand] = ()) -> None:
        """Draw a line. All of it is in the past, so "now" lies beyond the edge."""
        curve = Curve("", self._role, line, filled=True)
        self.show_curves((curve,), 2 * until_seconds + 1, bands=bands, span=(0.0, until_seconds))

    def _scale_holding(self, greatest: float) -> AxisScale:
        self._scale = scale_for(self.style_of_chart.quantity, max(greatest, self.greatest))
        return self._scale

    def _figures(self, drawing: Drawing) -> list[str | None]:
        """The legend has no values, because the last one says nothing."""
        return [None] * len(drawing.lines)


class MigrationFigures(QWidget):
    """The four values that the two sides are compared by, in large type."""

    def __init__(self, parent: QWidget, *, has_ranges: bool) -> None:
        """`has_ranges`: times such as `40 s to 2.5 h` are too wide for one row."""
        super().__init__(parent)
        grid = QGridLayout(self)
        grid.setContentsMargins(2, 4, 0, 4)
        grid.setVerticalSpacing(2)
        grid.setHorizontalSpacing(14)
        self._values: list[Label] = []
        names = (tr("Blackout"), tr("Duration"), tr("Data copied"), tr("Connections lost"))
        column_count = 2 if has_ranges else len(names)
        for number, name in enumerate(names):
            row, column = divmod(number, column_count)
            value = Label("–", self, role="figure")
            self._values.append(value)
            grid.addWidget(Label(name, self, tone=Ink.MUTED), 2 * row, column)
            grid.addWidget(value, 2 * row + 1, column)

    def text(self) -> str:
        """Return the values in words."""
        return self.accessibleName()

    def show_result(self, migration: ShownMigration | None, summary: str, *, is_counted: bool = True) -> None:
        """Show the values of a migration, or none."""
        result = None if migration is None else migration.series.result
        texts = ("–",) * len(self._values)
        if migration is not None and result is not None:
            times = (migration.blackout_text.removeprefix("about "), migration.duration_text)
            lost = f"{result.connections_lost:,}"
            if migration.harm.may_hide_losses or migration.is_observed:
                lost = tr("Unknown")
            elif not is_counted:
                lost = tr("All") if result.connections_lost else tr("None")
            texts = (*times, migration.sent_text or "–", lost)
            if migration.is_assumed:
                texts = (*times, "–", "–")
        for label, text in zip(self._values, texts, strict=True):
            label.setText(with_short_marks(text))
        has_losses = (
            migration is not None and not migration.is_assumed and result is not None and result.connections_lost
        )
        set_tone(self._values[-1], Rating.WARNING if has_losses else None)
        self.setAccessibleName(summary)
        self.setToolTip(capitalized(summary))


class ComparisonSide(QFrame):
    """One side of the comparison: a choice of migration, its progress, the client's buffer, and its values."""

    source_chosen = Signal()

    def __init__(self, bridge: Bridge, vm: VmId, kind: TaskKind, parent: QWidget) -> None:
        super().__init__(parent)
        self.setProperty("role", "card")
        self._bridge = bridge
        self._vm = vm
        self.kind = kind
        self.forecast: Forecast | None = None
        self.source = QComboBox(self)
        self.source.setSizeAdjustPolicy(QComboBox.SizeAdjustPolicy.AdjustToMinimumContentsLengthWithIcon)
        self.source.setAccessibleName(tr("Migration"))
        self.busy_bar = progress_bar(self)
        self.busy_bar.setRange(0, 0)
        self.busy_bar.setFixedSize(48, 6)
        self.busy_bar.hide()
        self.title = Label(tr(TASK_KINDS[kind]), self, role="heading")
        self._banner = MessageBanner(self, "side verdict")
        # Room for three lines, so that the charts of both sides stay level.
        self._banner.keep_steady(lines=3)
        record = bridge.cluster.vms.get(vm)
        has_video = record is not None and record.clients.video is not None
        self.memory = CourseChart(tr("Memory left"), Quantity.BYTES, ColorRole.MAIN, self)
        self.stream = CourseChart(tr("Client's buffer"), Quantity.SECONDS, ColorRole.THIRD, self)
        self.figures = MigrationFigures(self, has_ranges=is_imported(bridge.cluster))
        head = hbox((self.title, 1), (self.source, 1), self.busy_bar)
        parts = (head, self._banner, self.figures, (self.memory, 3), (self.stream, 2))
        self.setLayout(vbox(*parts, margins=(16, 12, 16, 12), spacing=10))
        self.stream.setVisible(has_video)
        self.list_sources()
        self.source.currentIndexChanged.connect(self.source_chosen)

    def list_sources(self) -> None:
        """List the forecast and every finished migration of the VM, and keep the selection."""
        ended = history_of(self._bridge).migrations.ended_of(self._vm)
        choices = [(tr("{kind}, forecast", kind=tr(TASK_KINDS[self.kind])), -1)]
        choices += [(self._recorded_text(task), int(task.id)) for task in reversed(ended) if can_be_compared(task)]
        chosen = self.source.currentData()
        with QSignalBlocker(self.source):
            self.source.clear()
            for label, data in choices:
                self.source.addItem(label, data)
            self.source.setCurrentIndex(max(0, self.source.findData(chosen)))
        self.source.setVisible(len(choices) > 1)
        self.title.setVisible(len(choices) == 1)

    def choose(self, task: TaskId) -> None:
        """Show a finished migration."""
        self.source.setCurrentIndex(max(0, self.source.findData(int(task))))

    def _recorded_text(self, task: Task) -> str:
        return tr(
            "{kind} to {node}, recorded at {moment}",
            kind=tr(TASK_KINDS[task.kind]),
            node=node_name(self._bridge.cluster, task.target),
            moment=clock_text(task.started_ns or task.asked_ns),
        )

    def selected_migration(self) -> ShownMigration | None:
        """The selected migration, if there is any data for it yet."""
        chosen = self.source.currentData()
        if chosen not in (None, -1):
            return self._recorded(TaskId(int(chosen)))
        return self._forecast()

    def _forecast(self) -> ShownMigration | None:
        series = forecast_series(self.forecast, self._vm, self._bridge.cluster.profile.timings)
        if series is None or self.forecast is None or self.forecast.result != "succeeded":
            return None
        series = series.shifted(-series.start_seconds)
        vm = self._bridge.cluster.vms.get(self._vm)
        shown = self._mark_guesses(ShownMigration(series, time_range=self.forecast.time_range, harm=self.forecast.harm))
        if vm is None or vm.clients.video is None:
            return shown
        buffer, stalls = forecast_stream(series, vm.clients.video.buffer_seconds)
        return dataclasses.replace(shown, buffer=buffer, stalls=stalls)

    def _recorded(self, task_id: TaskId) -> ShownMigration | None:
        history = history_of(self._bridge)
        task = history.migrations.ended_task(task_id)
        track = history.streams.track(self._vm)
        if task is None:
            return None
        marks = history.migrations.marks_of(task_id)
        recording = history.migrations.of_task(task_id)
        series = series_of_ended(task, recording, marks, self._bridge.cluster.profile.timings)
        length = (series.end_seconds - series.start_seconds) * ROOM_BEHIND + series.stall_seconds
        stream = recorded_stream(track, series, length) if track is not None else (EMPTY_LINE, ())
        shown = ShownMigration(series.shifted(-series.start_seconds), *stream, recorded=task)
        if self._bridge.following is not None:
            return dataclasses.replace(shown, is_observed=True)
        return self._mark_guesses(shown)

    def _mark_guesses(self, simulated: ShownMigration) -> ShownMigration:
        """A migration that has run in the lab rests on the same guesses as a forecast."""
        cluster = self._bridge.cluster
        vm = cluster.vms.get(self._vm)
        if vm is None or not is_imported(cluster):
            return simulated
        is_live = simulated.series.kind is TaskKind.LIVE_MIGRATION
        return dataclasses.replace(
            simulated,
            is_rough=True,
            is_assumed=rests_on_stand_in(cluster, vm, Input.VM_MEMORY),
            has_guessed_writes=is_live and source_of(cluster, Input.MEMORY_WRITES, vm).is_guess,
            has_guessed_link=simulated.recorded is not None and has_assumed_link(cluster, simulated.recorded),
        )

    def draw(self, migration: ShownMigration | None, both: Sequence[ShownMigration]) -> None:
        """Draw a migration on scales that hold those of both sides."""
        until_seconds = max((one.end_seconds for one in both), default=10.0) * ROOM_BEHIND
        self.memory.greatest = _greatest([one.series.rest for one in both])
        self.stream.greatest = _greatest([one.buffer for one in both])
        if migration is None:
            for chart in (self.memory, self.stream):
                chart.show_course(EMPTY_LINE, until_seconds)
            self.figures.show_result(None, "")
            return
        vm = self._bridge.cluster.vms.get(self._vm)
        series = migration.series
        bands = pause_bands(series)
        plain = tuple(dataclasses.replace(band, label="") for band in bands)
        self.memory.mark_as_assumed(migration.is_assumed)
        self.memory.show_course(series.rest, until_seconds, plain if migration.is_rough else bands)
        self.stream.show_course(migration.buffer, until_seconds, stall_bands(migration.stalls) or plain)
        has_video = vm is not None and vm.clients.video is not None
        is_counted = counts_clients(self._bridge.cluster, (self._vm,))
        summary = migration_values_text(migration, has_video=has_video, is_counted=is_counted)
        self.figures.show_result(migration, summary, is_counted=is_counted)
        knows_clients = self._bridge.following is None
        brief = _brief(migration, has_video=has_video, is_counted=is_counted, knows_clients=knows_clients)
        self._banner.show_brief(brief, drawing=TONE_ICONS[brief.rating])

    def show_message(self, sentence: str, rating: Rating = Rating.UNKNOWN) -> None:
        """Set the line above the charts."""
        self._banner.show_brief(Brief(sentence, rating))


def _greatest(lines: Sequence[Line]) -> float:
    return max((float(np.fmax.reduce(values, initial=0.0)) for _, values in lines), default=0.0)


def _brief(migration: ShownMigration, *, has_video: bool, is_counted: bool, knows_clients: bool) -> Brief:
    """Describe what clients notice."""
    result = migration.series.result
    if result is None:
        return Brief(tr("The migration didn't finish."), Rating.BAD)
    if migration.is_observed:
        return Brief(tr("Measured on the cluster"), Rating.IN_PROGRESS, outcome=tr("hvgui can't see its clients."))
    if migration.recorded is not None and migration.is_assumed:
        return Brief(tr("The effect on clients isn't known"), Rating.UNKNOWN, outcome=tr("The memory wasn't read."))
    answer = clients_brief(migration.harm, is_real=migration.is_rough, knows_clients=knows_clients)
    if migration.recorded is not None:
        rating = rating_of(migration.recorded)
        answer = Brief(tr("Clients didn't notice" if rating is Rating.GOOD else "Clients noticed"), rating)
    outcome = as_sentence(capitalized(_clients_text(migration, result, has_video=has_video, is_counted=is_counted)))
    if migration.is_assumed:
        outcome = tr("The memory wasn't read.")
    elif answer.rating is Rating.GOOD and migration.is_rough:
        outcome = ""
    if answer.rating is Rating.WARNING and migration.harm.risks:
        outcome = sentences_of(migration.harm.risks[0].text)[0]
    answer = at_most_amber(extended(replace(answer, outcome=outcome), migration.harm.caveats))
    # A side is narrow, and has no list of remarks. Migrate has the whole text of a fault.
    return replace(answer, sentence=sentences_of(answer.sentence)[0])


def _clients_text(migration: ShownMigration, result: MigrationResult, *, has_video: bool, is_counted: bool) -> str:
    """Name what clients lose, and what they keep if that is certain."""
    is_certain = not migration.harm.may_hide_losses and not migration.is_observed
    parts = []
    if result.streams_stalled:
        parts.append(tr("the video stalls for {length}", length=format_seconds(result.stall_seconds)))
    elif has_video and is_certain:
        parts.append(tr("the video keeps playing"))
    if result.connections_lost:
        parts.append(connections_lost_text(result.connections_lost, is_counted=is_counted, is_certain=is_certain))
    elif is_certain:
        parts.append(tr("no connections lost"))
    return ", ".join(parts)


def migration_values_text(migration: ShownMigration, *, has_video: bool = True, is_counted: bool = True) -> str:
    """Summarize a migration: `21 s, blackout 182 ms, 1.99 GB sent, video plays on, no connection broken`.

    The video is left out if there is none or it wasn't watched.
    """
    result = migration.series.result
    if result is None:
        return tr("The migration didn't finish.")
    parts = (
        tr("duration {length}", length=migration.duration_text),
        tr("blackout {length}", length=migration.blackout_text),
    )
    if migration.is_assumed:
        return ", ".join(parts)
    sent = tr("{size} sent", size=migration.sent_text) if migration.sent_text else ""
    clients = _clients_text(migration, result, has_video=has_video, is_counted=is_counted)
    return ", ".join(filter(None, (*parts, sent, clients)))
