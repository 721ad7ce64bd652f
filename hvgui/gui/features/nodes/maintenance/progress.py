"""The right side while a maintenance runs: the cluster, and the night in real time."""

from msgspec.structs import replace
from PySide6.QtWidgets import QWidget

from hvgui.cluster.records.settings import NodeOutcome, PlanState
from hvgui.cluster.results.maintenance_plan import MaintenanceForecast, Stage
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.cards.job_picture import JobPicture, Outlook
from hvgui.gui.features.nodes.maintenance.chart import MaintenanceChart
from hvgui.gui.features.nodes.maintenance.job import MaintenanceJob
from hvgui.gui.features.nodes.maintenance.node_progress import turns_of
from hvgui.gui.graphs.axes import Quantity, steady_span
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.live_chart import Curve, LiveChart
from hvgui.gui.measurements.ring_buffers import EMPTY_LINE
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.moves.remaining import Drop, falling_line, remaining_count
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import spring, vbox
from hvgui.gui.widgets.graph_dialog import PictureArea
from hvgui.lab.maintenance.choices import node_nights

_PICTURE_STRETCH = 2
_CHART_STRETCH = 3


class MaintenanceProgress(QWidget):
    """The cluster, above the planned night with the actual steps drawn over it.

    A maintenance that has no forecast, such as one from a script, gets a graph of the nodes still to do instead.
    """

    def __init__(self, job: MaintenanceJob, cluster_view: ClusterView, parent: QWidget) -> None:
        super().__init__(parent)
        self._job = job
        self._forecast: MaintenanceForecast | None = None
        self._drawn_forecast: MaintenanceForecast | None = None
        self.picture = JobPicture(cluster_view, "maintained cluster")
        self.night = MaintenanceChart()
        holder = QWidget()
        holder.setLayout(vbox(self.night, spring(), margins=0, spacing=0))
        self._night_area = PictureArea(holder)
        self.count = LiveChart(tr("Nodes still to do"), Quantity.COUNT, self)
        charts = ((self._night_area, _CHART_STRETCH), (self.count, _CHART_STRETCH))
        self.setLayout(vbox((self.picture, _PICTURE_STRETCH), *charts, margins=0, spacing=8))

    def draw(self) -> None:
        """Show the maintenance as it is now."""
        job = self._job
        forecast = job.draft.forecast
        self.picture.show_outlook(Outlook())
        self._night_area.setVisible(forecast is not None)
        self.count.setVisible(forecast is None)
        if forecast is not None:
            self._draw_night(forecast)
        elif job.is_in_cluster:
            self._draw_count()

    def _draw_night(self, forecast: MaintenanceForecast) -> None:
        job = self._job
        if forecast is not self._forecast:
            self._forecast = forecast
            # Otherwise the chart would promise stages that are no longer being calculated.
            self._drawn_forecast = replace(forecast, stages=tuple(Stage))
        actual = node_nights(job.cluster, job.bridge.time_ns) if job.is_in_cluster else ()
        self.night.show_forecast(self._drawn_forecast, actual)
        is_running = job.is_in_cluster and job.cluster.maintenance.state is PlanState.RUNNING
        self.night.show_now(job.bridge.time_ns if is_running else None)

    def _draw_count(self) -> None:
        job = self._job
        plan = job.cluster.maintenance
        start_seconds = in_seconds(plan.began_ns)
        done = [turn for turn in turns_of(plan) if turn.outcome is NodeOutcome.DONE]
        ends = [in_seconds(turn.steps[-1].ended_ns or 0) if turn.steps else start_seconds for turn in done]
        end_ns = job.expected_end_ns() if plan.state is PlanState.RUNNING else plan.ended_ns
        span = steady_span(start_seconds, in_seconds(end_ns or job.bridge.time_ns) - start_seconds)
        so_far = remaining_count(len(turns_of(plan)), ends, span[0], job.times.now_seconds)
        forecast = EMPTY_LINE
        if plan.state is PlanState.RUNNING and end_ns is not None:
            rest = Drop(job.times.now_seconds, in_seconds(end_ns), float(so_far[1][-1]))
            forecast = falling_line(rest.amount, [rest], rest.start_seconds, rest.end_seconds)
        curve = Curve(tr("So far"), ColorRole.MAIN, so_far, forecast, tr("Forecast"), filled=True)
        self.count.show_curves([curve], job.times.now_seconds, began_seconds=start_seconds, span=span)
