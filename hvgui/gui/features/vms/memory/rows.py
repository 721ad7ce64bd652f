"""A row for each of several VMs: its memory against its limits and its peak, and its turn to restart."""

import math
from typing import NamedTuple

from PySide6.QtCore import QPointF, QRectF, QSize, Qt
from PySide6.QtGui import QPainter, QPen, QRegion
from PySide6.QtWidgets import QWidget

from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.tasks import Phase, TaskState
from hvgui.cluster.records.vm_settings import MemorySettings
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.results.tones import Drawing, Ink
from hvgui.cluster.rules.knowledge.assumed_figures import rests_on_stand_in
from hvgui.cluster.rules.vms.restart_time import format_restart
from hvgui.cluster.rules.vms.vm_lookup import vm_label
from hvgui.cluster.values.assumed_marker import marked, with_short_marks
from hvgui.cluster.values.units import format_bytes, in_seconds
from hvgui.gui.cards.card_style import LEFT, RIGHT, box, faded, text_width, write
from hvgui.gui.features.vms.memory.answer import describe_memory
from hvgui.gui.features.vms.memory.job import MemoryJob
from hvgui.gui.features.vms.memory.selection import find_coming_bytes
from hvgui.gui.graphs.colors import ColorRole, line_color
from hvgui.gui.graphs.graph import GraphTable
from hvgui.gui.jobs.lanes.chart import Lanes
from hvgui.gui.jobs.lanes.painting import SIGNS, LaneLabels
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.labels.jobs import format_time_left
from hvgui.gui.model.labels.vms import vm_state
from hvgui.gui.style.icons import pixmap
from hvgui.gui.style.translate import tr

_GAP = 8
_ICON_PIXELS = 16
_ROWS_ALWAYS_IN_VIEW = 5
_MAX_ROWS_IN_VIEW = 8
_MIN_ROW_LINES = 1.4
_MAX_LABEL_SHARE = 0.16
_RESTART_SHARE = 0.22
_MIN_BAR_PIXELS = 3
_SWATCH_PIXELS = 10


class MemoryRow(NamedTuple):
    """What is drawn of one VM."""

    assigned_bytes: float
    coming_bytes: float | None
    """None: that isn't known yet."""
    settings: MemorySettings
    peak_bytes: float | None
    """None: the guest's demand is a guess."""
    restart: tuple[float, float] | None
    """When the VM is down, on the lab's clock."""


class _Columns(NamedTuple):
    name_width: float
    node_width: float
    memory: QRectF
    sizes: QRectF
    restart: QRectF


class MemoryRows(Lanes):
    """The items are the numbers of the rows. Selecting one shows that VM in the graph below."""

    def __init__(self, job: MemoryJob, parent: QWidget) -> None:
        super().__init__(job, "memory rows", tr("Each VM"), parent)
        self._memory_job = job
        self._vms = job.outlook.judged_vms
        self.rows: dict[int, MemoryRow] = {}
        """The rows in view, by their numbers."""
        self.setMouseTracking(False)
        self.chosen.connect(self._show_chosen_vm)

    def redraw(self) -> None:
        """Show the VMs as they are now, and as they are forecast."""
        outlook = self._memory_job.outlook
        self._vms = outlook.judged_vms
        line = self.inks.line
        self.title_room = QSize(0, line + 4)
        around = self.title_room.height() + line + 2
        self.setMinimumHeight(around + math.ceil(_MIN_ROW_LINES * line) * min(len(self._vms), _ROWS_ALWAYS_IN_VIEW))
        self.setMaximumHeight(around + math.ceil(self.max_lane_lines * line) * min(len(self._vms), _MAX_ROWS_IN_VIEW))
        self._fit_scroll_bar()
        shown = next((number for number, vm in enumerate(self._vms) if vm.id == outlook.shown_vm.id), None)
        if shown != self.current:
            self.show_chosen(shown)
        self._work_out_lanes()

    def sizeHint(self) -> QSize:
        return QSize(0, self.maximumHeight())

    def _show_chosen_vm(self, numbers: tuple[int]) -> None:
        self._memory_job.focus_on(self._vms[numbers[0]].id)

    # What it shows

    def _work_out_lanes(self) -> None:
        if self._memory_job.has_lost_its_vms:
            return
        first = self.scroll_bar.value()
        cluster = self._memory_job.cluster
        in_view = enumerate(self._vms[first : first + self._count_in_view], first)
        vms = {number: cluster.vms[vm.id] for number, vm in in_view if vm.id in cluster.vms}
        self.rows = {number: self._row_of(vm) for number, vm in vms.items()}
        self._lanes = {number: self._labels_of(vm, self.rows[number]) for number, vm in vms.items()}
        self.show_change()

    def _row_of(self, vm: VirtualMachine) -> MemoryRow:
        outlook = self._memory_job.outlook
        peak = outlook.find_peak(vm)
        if (shortage := outlook.find_shortage(vm)) is not None:
            peak = shortage.peak
        coming_bytes = find_coming_bytes(outlook, vm)
        if self._memory_job.phase is not JobPhase.DRAFTING:
            coming_bytes = vm.assigned_bytes
        peak_bytes = None if peak is None else peak.size_bytes
        return MemoryRow(
            vm.assigned_bytes, coming_bytes, outlook.drafted_settings(vm), peak_bytes, self._restart_of(vm)
        )

    def _restart_of(self, vm: VirtualMachine) -> tuple[float, float] | None:
        """What has happened goes before the forecast."""
        job = self._memory_job
        foreseen = job.outlook.restart_span(vm)
        task = next((task for task in job.parts.tasks if task.vm == vm.id), None)
        if task is None or task.started_ns is None or task.phase is Phase.WAITING_FOR_TURN:
            return foreseen
        if task.state is TaskState.CANCELLED:
            return None
        if task.ended_ns is not None:
            return in_seconds(task.started_ns), in_seconds(task.ended_ns)
        return in_seconds(task.started_ns), max(job.times.now_seconds, 0.0 if foreseen is None else foreseen[1])

    def _labels_of(self, vm: VirtualMachine, row: MemoryRow) -> LaneLabels:
        job = self._memory_job
        rating = describe_memory(job.outlook, vm).rating
        awaits_restart = row.restart is not None and row.restart[1] >= job.times.now_seconds and not job.phase.is_over
        if not rating.is_trouble and (awaits_restart or rating is Rating.UNKNOWN):
            rating = Rating.IN_PROGRESS if vm.state.is_down else Rating.UNKNOWN
        sign: Drawing = SIGNS[rating]
        if rating is NEUTRAL and not awaits_restart:
            sign = ("info-circle", Ink.MUTED)
        sizes = _describe_sizes(row) if vm.assigned_bytes else vm_state(vm)
        is_assumed = bool(vm.assigned_bytes) and rests_on_stand_in(job.cluster, vm, Input.VM_MEMORY)
        node = job.cluster.nodes[vm.owner].name
        return LaneLabels(vm_label(job.cluster, vm), sign, rating, node, with_short_marks(marked(sizes, is_assumed)))

    def items(self) -> range:
        return range(len(self._vms))

    def text_of(self, item: int) -> str:
        job = self._memory_job
        vm = job.cluster.vms.get(self._vms[item].id) if item < len(self._vms) else None
        if vm is None:
            return ""
        row = self._row_of(vm)
        lines = [tr("{vm} on {node}", vm=vm_label(job.cluster, vm), node=job.cluster.nodes[vm.owner].name)]
        lines.append(tr("Assigned: {size}", size=format_bytes(row.assigned_bytes)))
        if row.coming_bytes not in (None, row.assigned_bytes):
            lines.append(tr("Will get: {size}", size=format_bytes(row.coming_bytes or 0)))
        limits = {"minimum": format_bytes(row.settings.least_bytes), "maximum": format_bytes(row.settings.most_bytes)}
        lines.append(tr("Limits: {minimum} to {maximum}" if row.settings.dynamic else "Static: {maximum}", **limits))
        if row.peak_bytes is not None:
            lines.append(tr("Peak demand: {size}", size=format_bytes(row.peak_bytes)))
        if row.restart is not None:
            start_seconds, end_seconds = row.restart
            turn = format_time_left(max(0.0, start_seconds - job.times.start_seconds))
            length = format_restart(job.cluster, end_seconds - start_seconds)
            lines.append(tr("Restart: after {turn}, for about {length}", turn=turn, length=length))
        return "\n".join(lines)

    def summary(self) -> str:
        return ", ".join(f"{lane.name} {lane.ending}" for lane in self._lanes.values())

    def table(self) -> GraphTable:
        """Return all rows, including those out of view."""
        rows = []
        for vm in self._memory_job.outlook.judged_vms:
            assigned_bytes, coming_bytes, settings, peak_bytes, restart = self._row_of(vm)
            down_seconds = None if restart is None else restart[1] - restart[0]
            limits = (settings.least_bytes, settings.most_bytes)
            rows.append((vm.name, assigned_bytes, coming_bytes, *limits, peak_bytes, down_seconds))
        sizes = ("assigned_bytes", "coming_bytes", "minimum_bytes", "maximum_bytes", "peak_demand_bytes")
        return GraphTable(("vm", *sizes, "restart_seconds"), rows)

    # Painting

    def _find_columns(self) -> _Columns:
        inks = self.inks
        area = self._area
        lanes = self._lanes.values()
        max_width = _MAX_LABEL_SHARE * area.width()
        name_width = min(max_width, max(text_width(inks.bold, lane.name) for lane in lanes))
        node_width = min(max_width, max(text_width(inks.small, lane.target) for lane in lanes))
        endings = ("88.8 → 88.8 GB", *(lane.ending for lane in lanes))
        sizes_width = max(text_width(inks.small, ending) for ending in endings) + _GAP
        has_restarts = any(row.restart for row in self.rows.values())
        restart_width = _RESTART_SHARE * area.width() if has_restarts else 0.0
        restart = QRectF(area.right() - restart_width - _GAP, area.top(), restart_width, area.height())
        sizes = QRectF(restart.left() - sizes_width - _GAP, area.top(), sizes_width, area.height())
        memory = QRectF(area)
        memory.setLeft(_ICON_PIXELS + name_width + node_width + 4 * _GAP)
        memory.setRight(sizes.left() - _GAP)
        return _Columns(name_width, node_width, memory, sizes, restart)

    def paint(self, painter: QPainter, visible: QRegion) -> None:
        if not self._lanes:
            return
        inks = self.inks
        columns = self._find_columns()
        rows = self.rows.values()
        scale_bytes = max(max(row.settings.most_bytes, row.assigned_bytes, row.peak_bytes or 0) for row in rows)
        self._paint_heading(painter, columns)
        for number, lane in self._lanes.items():
            place = self.place_of(number)
            if number == self.current:
                edge = inks.accent if self.hasFocus() or inks.is_contrast else None
                box(painter, place, 4, faded(inks.accent, 0.12), edge)
            self._paint_labels(painter, lane, place, columns)
            self._paint_memory(painter, self.rows[number], _within(place, columns.memory), scale_bytes)
        below = self.place_of(max(self._lanes)).bottom()
        ruler = QRectF(columns.memory.left(), below + 1, columns.memory.width(), inks.line)
        write(painter, ruler, "0", inks.small, inks.muted, LEFT)
        write(painter, ruler, format_bytes(scale_bytes), inks.small, inks.muted, RIGHT)
        self._paint_restarts(painter, columns.restart, below)

    def _paint_heading(self, painter: QPainter, columns: _Columns) -> None:
        inks = self.inks
        row = QRectF(2, 0, self.width(), inks.line)
        write(painter, row, self.accessibleName(), inks.bold, inks.text, LEFT)
        has_change = any(row.coming_bytes != row.assigned_bytes for row in self.rows.values())
        entries = (
            (tr("Will get" if has_change else "Assigned"), _paint_size),
            (tr("Limits"), _paint_limits),
            (tr("Peak demand"), _paint_peak),
        )
        row.setLeft(columns.memory.left())
        for name, paint_sample in entries:
            width = text_width(inks.small, name)
            if row.left() + _SWATCH_PIXELS + _GAP + width > columns.restart.left():
                break
            top = row.center().y() - _SWATCH_PIXELS / 2
            paint_sample(painter, QRectF(row.left(), top, _SWATCH_PIXELS, _SWATCH_PIXELS))
            row.setLeft(row.left() + _SWATCH_PIXELS + _GAP / 2)
            write(painter, row, name, inks.small, inks.text, LEFT)
            row.setLeft(row.left() + width + 1.5 * _GAP)
        if columns.restart.width():
            write(painter, _within(row, columns.restart), tr("Restart"), inks.small, inks.text, LEFT)

    def _paint_labels(self, painter: QPainter, lane: LaneLabels, place: QRectF, columns: _Columns) -> None:
        inks = self.inks
        corner = QPointF(place.left() + _GAP / 2, round(place.center().y() - _ICON_PIXELS / 2))
        painter.drawPixmap(corner, pixmap(*lane.sign, _ICON_PIXELS))
        label = QRectF(corner.x() + _ICON_PIXELS + _GAP, place.top(), columns.name_width, place.height())
        write(painter, label, lane.name, inks.bold, inks.text, LEFT)
        label = QRectF(label.right() + _GAP, place.top(), columns.node_width, place.height())
        write(painter, label, lane.target, inks.small, inks.muted, LEFT)
        write(painter, _within(place, columns.sizes), lane.ending, inks.small, inks.text, RIGHT)

    def _paint_memory(self, painter: QPainter, row: MemoryRow, place: QRectF, scale_bytes: float) -> None:
        def between(low_bytes: float, high_bytes: float, share_of_height: float) -> QRectF:
            left, right = (place.left() + place.width() * size / scale_bytes for size in (low_bytes, high_bytes))
            height = round(share_of_height * place.height())
            return QRectF(left, round(place.center().y() - height / 2), right - left, height)

        size_bytes = row.assigned_bytes if row.coming_bytes is None else row.coming_bytes
        _paint_size(painter, between(0, size_bytes, 0.42))
        _paint_limits(painter, between(row.settings.least_bytes, row.settings.most_bytes, 0.66))
        if row.peak_bytes is not None:
            _paint_peak(painter, between(row.peak_bytes, row.peak_bytes, 0.8))

    def _paint_restarts(self, painter: QPainter, column: QRectF, bottom: float) -> None:
        spans = {number: row.restart for number, row in self.rows.items() if row.restart is not None}
        if not spans:
            return
        inks = self.inks
        times = self._memory_job.times
        first_seconds = times.start_seconds
        whole_seconds = max(1.0, self._memory_job.outlook.restart_seconds or 0.0) if times.ended_ns is None else 1.0
        whole_seconds = max(whole_seconds, *(end_seconds - first_seconds for _, end_seconds in spans.values()))

        def x_of(seconds: float) -> float:
            return column.left() + column.width() * (seconds - first_seconds) / whole_seconds

        color = line_color(ColorRole.RESTART)
        for number, (start_seconds, end_seconds) in spans.items():
            place = self.place_of(number)
            bar = place.adjusted(0, 0.29 * place.height(), 0, -0.29 * place.height())
            bar.setLeft(x_of(start_seconds))
            bar.setWidth(max(_MIN_BAR_PIXELS, x_of(end_seconds) - bar.left()))
            box(painter, bar, 2, faded(color, 0.4))
            if times.now_seconds > start_seconds:
                bar.setRight(min(bar.right(), x_of(times.now_seconds)))
                box(painter, bar, 2, color)
        if times.now_seconds <= first_seconds + whole_seconds:
            painter.fillRect(QRectF(round(x_of(times.now_seconds)), column.top(), 1, bottom - column.top()), inks.text)
        ruler = QRectF(column.left(), bottom + 1, column.width(), inks.line)
        write(painter, ruler, tr("now") if times.began_ns is None else "0", inks.small, inks.muted, LEFT)
        write(painter, ruler, f"+{format_time_left(whole_seconds)}", inks.small, inks.muted, RIGHT)


def _describe_sizes(row: MemoryRow) -> str:
    """Return `16 → 9 GB`, or one size if it stays."""
    present = format_bytes(row.assigned_bytes)
    if row.coming_bytes is None or (coming := format_bytes(row.coming_bytes)) == present:
        return present
    number, unit = present.split()
    return f"{number if coming.endswith(unit) else present} → {coming}"


def _within(row: QRectF, column: QRectF) -> QRectF:
    return QRectF(column.left(), row.top(), column.width(), row.height())


def _paint_size(painter: QPainter, place: QRectF) -> None:
    box(painter, place, 2, faded(line_color(ColorRole.MAIN), 0.45))


def _paint_limits(painter: QPainter, place: QRectF) -> None:
    painter.setPen(QPen(line_color(ColorRole.LIMIT), 1.0, Qt.PenStyle.DashLine))
    painter.setBrush(Qt.BrushStyle.NoBrush)
    painter.drawRoundedRect(place, 2, 2)


def _paint_peak(painter: QPainter, place: QRectF) -> None:
    painter.fillRect(
        QRectF(round(place.center().x()) - 1, place.top(), 2, place.height()), line_color(ColorRole.SECOND)
    )
