"""A drain on a followed cluster: how many VMs have moved beside the forecast from before it, and each migration."""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np
from PySide6.QtCore import Qt
from PySide6.QtWidgets import QHeaderView, QTreeWidgetItem, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import Operation, TaskState
from hvgui.cluster.results.brief import Brief, Remark, brief_of
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import format_seconds, in_seconds
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.opens import OpenMode, open_in_steps
from hvgui.gui.features.migration.migrate.measured import compared_with_forecast
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.live_chart import Curve, LiveChart
from hvgui.gui.graphs.plot import EMPTY_LINE, Line
from hvgui.gui.model.labels.jobs import format_time_left
from hvgui.gui.model.labels.states import TASK_STATES
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import WrappedLabel
from hvgui.gui.widgets.dialogs import BottomRow, Page
from hvgui.gui.widgets.forms.lists import listing
from hvgui.gui.widgets.graph_dialog import GraphDialog
from hvgui.lab.messages.measured_work import MeasuredDrain, MeasuredJob

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

_LIST_WIDTH = 400
_POINTS = 400
_ROOM_BEFORE, _ROOM_AFTER, _MIN_SECONDS = 0.05, 1.15, 10.0
_RIGHT = Qt.AlignmentFlag.AlignRight | Qt.AlignmentFlag.AlignVCenter


class DrainCourse:
    """Describes one drain at one moment. Times are seconds on the window's clock."""

    def __init__(self, drain: MeasuredDrain, moves: list[MeasuredJob], cluster: Cluster, now_seconds: float) -> None:
        self._operation, self._forecast, self._moves = drain.operation, drain.forecast, moves
        self.start_seconds = in_seconds(drain.operation.asked_ns)
        ended_ns = drain.operation.ended_ns
        self.seconds = max(0.0, (now_seconds if ended_ns is None else in_seconds(ended_ns)) - self.start_seconds)
        """How long it took, or has taken so far."""
        node = None if drain.operation.node is None else cluster.nodes.get(drain.operation.node)
        self._silent_since_ns = None if node is None or ended_ns is not None else node.unanswered_since_ns
        moved = (job for job in moves if job.outcome.state is TaskState.SUCCEEDED)
        self._ends = sorted(in_seconds(job.task.asked_ns) + job.outcome.seconds for job in moved)

    def brief(self) -> Brief:
        """Return one sentence, with what wasn't forecast below it."""
        operation, node = self._operation, self._operation.subject
        no_forecast = tr("It has no forecast, because no reading shortly before its start allowed one.")
        remarks = (Remark(Rating.IN_PROGRESS, no_forecast),) if self._forecast is None and self._moves else ()
        if self._silent_since_ns is not None:
            words = tr("{node} doesn't answer, so it isn't known how far the drain has got.", node=node)
            return brief_of(words, Rating.UNKNOWN, remarks)
        if operation.ended_ns is None:
            return brief_of(self._progress_text(), Rating.IN_PROGRESS, remarks)
        if operation.state is not TaskState.SUCCEEDED:
            ratings = {TaskState.FAILED: Rating.BAD, TaskState.CANCELLED: Rating.WARNING}
            return brief_of(operation.message, ratings.get(operation.state, Rating.UNKNOWN), remarks)
        words = tr("{node} was drained in {span}.", node=node, span=format_seconds(self.seconds))
        compared = compared_with_forecast(self.seconds, self._forecast, is_over=True)
        return brief_of(f"{words} {compared}".rstrip(), Rating.GOOD, remarks)

    def _progress_text(self) -> str:
        moved = counted(len(self._ends), "{count} VM has moved.", "{count} VMs have moved.")
        if self._forecast is None:
            return moved
        if self.seconds >= self._forecast.seconds:
            return f"{moved} {tr('It takes longer than the forecast.')}"
        left = format_time_left(self._forecast.seconds - self.seconds)
        return f"{moved} {tr('About {left} left, according to the forecast.', left=left)}"

    @property
    def span(self) -> tuple[float, float]:
        """The ends of the time axis."""
        seconds = max(self.seconds, 0.0 if self._forecast is None else self._forecast.seconds, _MIN_SECONDS)
        return self.start_seconds - _ROOM_BEFORE * seconds, self.start_seconds + _ROOM_AFTER * seconds

    def lines(self, now_seconds: float) -> tuple[Line, Line]:
        """Return how many VMs have moved by each moment: as measured, and as forecast."""
        first, last = self.span
        known_until = now_seconds if self._silent_since_ns is None else in_seconds(self._silent_since_ns)
        measured = _counted_over_time(self._ends, first, max(first, min(last, known_until)))
        if self._forecast is None or not self._forecast.move_ends_ms:
            return measured, EMPTY_LINE
        ends = [self.start_seconds + end_ms / 1000 for end_ms in self._forecast.move_ends_ms]
        return measured, _counted_over_time(ends, first, last)


def _counted_over_time(moments: list[float], first: float, last: float) -> Line:
    """Long steps between two points would be drawn as missing readings, so there are many."""
    times = np.union1d(np.linspace(first, last, _POINTS), [moment for moment in moments if first <= moment <= last])
    return times, np.searchsorted(moments, times, side="right").astype(np.float64)


class DrainPage(Page):
    """Lists the migrations of a drain."""

    def __init__(self, node: str) -> None:
        super().__init__(tr("Drain of {node}", node=node), "", "drain")
        self.subject = WrappedLabel(parent=self, role="strong", name="about")
        titles = (tr("VM"), tr("To"), tr("Forecast"), tr("Measured"))
        self.moves = listing("drain migrations", tr("Migrations"), titles, self)
        header = self.moves.header()
        header.setStretchLastSection(False)
        header.setSectionResizeMode(0, QHeaderView.ResizeMode.Stretch)
        for column in (2, 3):
            self.moves.headerItem().setTextAlignment(column, _RIGHT)
        self.column.addWidget(self.subject)
        self.column.addWidget(self.moves, 1)
        self.column.addWidget(WrappedLabel(tr("Double-click a migration to see its graphs."), self, role="muted"))

    def first_field(self) -> QWidget:
        return self.moves

    def show_moves(self, moves: list[MeasuredJob]) -> None:
        """Change the rows in place, so that the selection stays."""
        while self.moves.topLevelItemCount() > len(moves):
            self.moves.takeTopLevelItem(len(moves))
        for row, job in enumerate(moves):
            item = self.moves.topLevelItem(row) or QTreeWidgetItem(self.moves)
            for column, text in enumerate(_texts_of(job)):
                item.setText(column, text)
            for column in (2, 3):
                item.setTextAlignment(column, _RIGHT)


def _texts_of(job: MeasuredJob) -> tuple[str, str, str, str]:
    outcome, took = job.outcome, format_seconds(job.outcome.seconds)
    if outcome.state is None and not job.task.state.has_ended:
        took = f"{took} ..."
    elif outcome.state is not TaskState.SUCCEEDED:
        took = tr(TASK_STATES[outcome.state or TaskState.UNKNOWN])
    forecast = "–" if outcome.forecast is None else format_seconds(outcome.forecast.seconds)
    return outcome.vm_name, outcome.target, forecast, took


class DrainDialog(GraphDialog):
    """Shows one drain, whoever has started it."""

    page: DrainPage

    def __init__(self, context: CommandContext, bridge: Bridge, operation: Operation) -> None:
        self._context, self.operation = context, operation
        self.chart = LiveChart(tr("VMs that have moved"), Quantity.COUNT, has_readings=True)
        self.bridge = bridge
        self._moves: list[MeasuredJob] = []
        page = DrainPage(operation.subject)
        super().__init__(context.parent, page, self.chart, _LIST_WIDTH)
        self.buttons = BottomRow(self, only_close=True)
        # Enter opens the selected migration.
        self.buttons.cancel.setAutoDefault(False)
        self.buttons.cancel.setDefault(False)
        self.lay_out(self.buttons)
        page.moves.itemActivated.connect(self._open_migration)
        bridge.frame_arrived.connect(self.redraw_soon)
        bridge.destroyed.connect(self.close_at_once)

    def redraw(self) -> None:
        now_seconds = in_seconds(self.bridge.time_ns)
        work, node = self.bridge.session.measured_work, self.operation.node
        drain = None if node is None else work.drain(node, self.operation.asked_ns)
        self._moves = [] if drain is None else work.moves_of(drain)
        self.page.show_moves(self._moves)
        self.chart.setVisible(drain is not None)
        if drain is None:
            subject, brief = "", Brief(tr("This drain isn't known at the moment that is shown."))
        else:
            course = DrainCourse(drain, self._moves, self.bridge.cluster, now_seconds)
            measured, ahead = course.lines(now_seconds)
            curves = (
                Curve(tr("Measured"), ColorRole.MAIN, measured, filled=True, stepped=True),
                Curve(tr("Forecast"), ColorRole.LIMIT, forecast=ahead, stepped=True, keeps_forecast=True),
            )
            self.chart.show_curves(curves, now_seconds, span=course.span)
            words = "{node} is being drained" if drain.operation.ended_ns is None else "Migrations from {node}"
            subject, brief = tr(words, node=drain.operation.subject), course.brief()
        self.page.subject.setText(subject)
        if brief != self.answer.brief:
            self.answer.show_brief(brief)

    def _open_migration(self, item: QTreeWidgetItem) -> None:
        self._context.window.open_job(self._moves[self.page.moves.indexOfTopLevelItem(item)].task)


def open_measured_drain(context: CommandContext, operation: Operation) -> None:
    """Open a drain of a followed cluster, or bring its dialog to the front."""
    if context.bridge is not None:
        dialogs = (dialog for dialog in context.parent.findChildren(DrainDialog) if dialog.isVisible())
        key = (operation.node, operation.asked_ns)
        there = next((dialog for dialog in dialogs if (dialog.operation.node, dialog.operation.asked_ns) == key), None)
        open_in_steps(context, there or DrainDialog(context, context.bridge, operation), OpenMode.BESIDE, ())
