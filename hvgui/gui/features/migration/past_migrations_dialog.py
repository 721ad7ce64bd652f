"""Compares the past live migrations of an imported cluster with hvgui's forecasts for them."""

from collections.abc import Collection, Sequence
from datetime import datetime
from math import log

from PySide6.QtCore import QPointF, QRectF, Qt
from PySide6.QtGui import QColor, QPainter, QPolygonF, QRegion
from PySide6.QtWidgets import QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.past_migrations import MIN_TO_CALIBRATE, PastMigration
from hvgui.cluster.releases.profiles import Transport
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.measurements.calibration import accuracy_line, why_uncalibrated
from hvgui.cluster.values.calendar import format_date
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import format_seconds
from hvgui.gui.cards.painted_chart import write
from hvgui.gui.graphs.colors import ColorRole, line_color
from hvgui.gui.graphs.graph import GraphTable
from hvgui.gui.graphs.painted.painted_graph import PaintedGraph
from hvgui.gui.model.labels.states import first_names
from hvgui.gui.style.painting import draw_line, line_pen
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import (
    Explanation,
)
from hvgui.gui.widgets.form_dialog import SMALL_SIZE, AnswerPage, FormDialog

_TICK_SECONDS = (0.2, 0.5, 1, 2, 5, 10, 20, 30, 60, 120, 300, 600, 1200, 1800, 3600, 7200, 21600, 86400)
_MAX_TICKS = 8
_DOT = 2.8
_MARKED_DOT = 4.5


def open_past_migrations(
    parent: QWidget,
    cluster: Cluster,
    vms: Collection[VmId] = (),
    transport: Transport | None = None,
    *,
    is_followed: bool = False,
) -> FormDialog:
    """Open the dialog. The migrations of `vms` are marked; `transport` is the one that is planned, if another."""
    chart = None
    if cluster.past_migrations.within_share is not None:
        chart = AccuracyChart(cluster, vms)
    meaning = Explanation(_meaning(cluster, transport, is_followed=is_followed), role="", name="meaning")
    page = AnswerPage(tr("Past migrations"), "past migrations", (meaning,), chart)
    page.answer.show_sentence(accuracy_line(cluster, transport), Rating.IN_PROGRESS)
    if chart is None:
        page.opening_size = SMALL_SIZE
    dialog = FormDialog(page, parent)
    dialog.open()
    return dialog


def _meaning(cluster: Cluster, transport: Transport | None, *, is_followed: bool) -> str:
    past = cluster.past_migrations
    if past.within_share is None and is_followed:
        text = "Forecasts use published measurements of other clusters, until {count} live migrations are known here."
        return tr(text, count=MIN_TO_CALIBRATE)
    if past.within_share is None:
        return tr(
            "Forecasts use published measurements of other clusters. When the event logs of your cluster have {count} "
            "live migrations of VMs that still exist, read it again to calibrate them.",
            count=MIN_TO_CALIBRATE,
        )
    text = tr(
        "For 9 of 10 migrations, a forecast that hadn't seen it was within {within} % of the real time; without "
        "calibration, within {before} %.",
        within=f"{max(1, round(100 * past.within_share)):,}",
        before=f"{max(1, round(100 * (past.uncalibrated_within_share or 0.0))):,}",
    )
    since = tr("That was the cluster as it was read, and may not hold for these settings.")
    if why_uncalibrated(cluster, transport):
        return f"{text} {since}"
    return text


class AccuracyChart(PaintedGraph):
    """A dot for each migration, on logarithmic axes. Those on the diagonal were forecast exactly."""

    def __init__(self, cluster: Cluster, vms: Collection[VmId] = ()) -> None:
        super().__init__("accuracy chart", tr("Real time against forecast"))
        self.setMinimumSize(460, 340)
        past = cluster.past_migrations
        self._within = past.within_share or 0.0
        self._line = past.summary
        self.migrations = sorted(
            (migration for migration in past.migrations if migration.forecast_seconds), key=_forecast_seconds
        )
        self.marked = frozenset(row for row, migration in enumerate(self.migrations) if migration.vm in vms)
        self._names = {vm.id: vm.name for vm in cluster.vms.values()}
        marked_vms = dict.fromkeys(self.migrations[row].vm for row in sorted(self.marked))
        self._marked_names = first_names([self._names.get(vm, "") for vm in marked_vms])
        times = [
            seconds for migration in self.migrations for seconds in (migration.seconds, _forecast_seconds(migration))
        ] or [1.0]
        self._min_seconds = min(times) / 1.25
        self._max_seconds = max(times) * 1.25
        self.describe()

    def items(self) -> Sequence[int]:
        return range(len(self.migrations))

    def place_of(self, item: int) -> QRectF:
        middle = self._point(_forecast_seconds(self.migrations[item]), self.migrations[item].seconds)
        return QRectF(middle.x() - _MARKED_DOT, middle.y() - _MARKED_DOT, 2 * _MARKED_DOT, 2 * _MARKED_DOT)

    def text_of(self, item: int) -> str:
        migration = self.migrations[item]
        began = datetime.fromisoformat(migration.began)
        return tr(
            "{vm}, {day}, {time}\nTook {real}, forecast {forecast}",
            vm=self._names.get(migration.vm, tr("A deleted VM")),
            day=format_date(began.date()),
            time=f"{began:%H:%M}",
            real=format_seconds(migration.seconds),
            forecast=format_seconds(_forecast_seconds(migration)),
        )

    def summary(self) -> str:
        return self._line

    def table(self) -> GraphTable:
        rows = []
        for migration in self.migrations:
            name = self._names.get(migration.vm, tr("A deleted VM"))
            rows.append((name, migration.began, migration.seconds, migration.forecast_seconds))
        return GraphTable(("vm", "began", "seconds", "forecast_seconds"), rows)

    @property
    def _plot(self) -> QRectF:
        metrics = self.fontMetrics()
        left = metrics.horizontalAdvance("3,600 s") + 10
        line = metrics.height()
        return QRectF(self.rect()).adjusted(left, line + 8, -12, -2 * line - 8)

    def _point(self, forecast_seconds: float, real_seconds: float) -> QPointF:
        plot = self._plot
        span = log(self._max_seconds / self._min_seconds)
        across, up = (log(seconds / self._min_seconds) / span for seconds in (forecast_seconds, real_seconds))
        return QPointF(plot.left() + across * plot.width(), plot.bottom() - up * plot.height())

    def paint(self, painter: QPainter, _visible: QRegion) -> None:
        painter.fillRect(self._plot, colors().base)
        self._paint_axes(painter)
        painter.save()
        painter.setClipRect(self._plot)
        self._paint_diagonal(painter)
        painter.restore()
        painter.setPen(Qt.PenStyle.NoPen)
        painter.setBrush(_translucent(ColorRole.MAIN, 150))
        for row in self.items():
            if row not in self.marked:
                painter.drawEllipse(self.place_of(row).center(), _DOT, _DOT)
        painter.setBrush(line_color(ColorRole.SECOND))
        for row in self.marked:
            painter.drawEllipse(self.place_of(row))
        self._paint_legend(painter)

    def _paint_axes(self, painter: QPainter) -> None:
        plot = self._plot
        scheme = colors()
        line = self.fontMetrics().height()
        ticks = [seconds for seconds in _TICK_SECONDS if self._min_seconds <= seconds <= self._max_seconds]
        step = max(1, 1 + (len(ticks) - 1) // _MAX_TICKS)
        for seconds in ticks[::step]:
            point = self._point(seconds, seconds)
            label = f"{seconds:,g} s"
            pen = line_pen(scheme.border, 0.6)
            draw_line(painter, pen, point.x(), plot.top(), point.x(), plot.bottom())
            draw_line(painter, pen, plot.left(), point.y(), plot.right(), point.y())
            write(painter, QRectF(0, point.y() - line / 2, plot.left() - 6, line), label, scheme.muted, is_right=True)
            width = self.fontMetrics().horizontalAdvance(label) + 2
            left = min(point.x() - width / 2, self.width() - width)
            write(painter, QRectF(left, plot.bottom() + 3, width, line), label, scheme.muted)
        painter.setPen(scheme.border)
        painter.setBrush(Qt.BrushStyle.NoBrush)
        painter.drawRect(plot)
        write(painter, QRectF(0, 0, plot.width() / 3, line), tr("Real time"), scheme.text)
        below = QRectF(plot.left(), self.height() - line, plot.width(), line)
        write(painter, below, tr("Forecast"), scheme.text, is_right=True)

    def _paint_diagonal(self, painter: QPainter) -> None:
        """Draw the diagonal, and the band in which a forecast is within the stated share of the real time."""
        least, most = self._min_seconds, self._max_seconds
        longer = 1 / max(least / most, 1 - self._within)
        shorter = 1 / (1 + self._within)
        corners = ((least, longer), (most, longer), (most, shorter), (least, shorter))
        painter.setPen(Qt.PenStyle.NoPen)
        painter.setBrush(_translucent(ColorRole.MAIN, 30))
        painter.drawPolygon(QPolygonF([self._point(seconds, seconds * factor) for seconds, factor in corners]))
        painter.setPen(line_pen(line_color(ColorRole.LIMIT), is_dashed=True))
        painter.drawLine(self._point(least, least), self._point(most, most))

    def _paint_legend(self, painter: QPainter) -> None:
        """Name the marked VMs above the plot, and the selected migration below it."""
        plot = self._plot
        scheme = colors()
        line = self.fontMetrics().height()
        if self.marked:
            width = min(2 * plot.width() / 3, self.fontMetrics().horizontalAdvance(self._marked_names) + 2)
            painter.drawEllipse(QPointF(plot.right() - width - 10, line / 2), _MARKED_DOT, _MARKED_DOT)
            write(painter, QRectF(plot.right() - width, 0, width, line), self._marked_names, scheme.text)
        if self.current is not None:
            painter.setPen(line_pen(scheme.text, 1.5))
            painter.setBrush(Qt.BrushStyle.NoBrush)
            painter.drawEllipse(self.place_of(self.current).adjusted(-2, -2, 2, 2))
            room = plot.right() - self.fontMetrics().horizontalAdvance(tr("Forecast")) - 12
            text = self.text_of(self.current).replace("\n", ". ")
            write(painter, QRectF(0, self.height() - line, room, line), text, scheme.muted)


def _forecast_seconds(migration: PastMigration) -> float:
    return migration.forecast_seconds or 0.0


def _translucent(role: ColorRole, opacity: int) -> QColor:
    color = line_color(role)
    color.setAlpha(opacity)
    return color
