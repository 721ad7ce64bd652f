"""Two real-time graphs of what a job does to a volume: its free space, and how long its VMs wait for their disks."""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from typing import TYPE_CHECKING

import numpy as np
from PySide6.QtWidgets import QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.rules.volume_facts import is_speed_known
from hvgui.cluster.rules.volume_space import StoragePlace, place_size
from hvgui.cluster.values.ids import VmId
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.history import history_of
from hvgui.gui.graphs.live_chart import Curve, LiveChart
from hvgui.gui.graphs.plot import EMPTY_LINE, Line, ShadedBand
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import WrappedLabel, vbox

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

StorageMetric = tuple[str, int]
"""A column of the samples, and the ID of a volume or LUN."""
ForecastLines = Callable[[StorageMetric], Line]

PLOT_HEIGHT = 48
_SECONDS_BEFORE = 120.0
_NOTICEABLY_SLOWER = 1.5
"""Our own limit: the guests' changing loads alone rarely raise the latency by this factor within minutes."""


def _free_metric(cluster: Cluster, place: StoragePlace) -> StorageMetric | None:
    if place.volume is None or place_size(cluster, place) is None:
        return None
    return ("volume_free_bytes", place.volume)


def _latency_metric(place: StoragePlace) -> StorageMetric | None:
    if place.volume is not None:
        return ("volume_latency_seconds", place.volume)
    if place.lun is not None:
        return ("lun_latency_seconds", place.lun)
    return None


def effect_metrics(cluster: Cluster, place: StoragePlace) -> tuple[StorageMetric, ...]:
    """Return what a preview has to record for the dashed lines."""
    return tuple(filter(None, (_free_metric(cluster, place), _latency_metric(place))))


def slowed_vm_count(cluster: Cluster, place: StoragePlace, line_of: ForecastLines, own: Collection[VmId] = ()) -> int:
    """Return how many running VMs in a place, besides the job's `own`, will wait noticeably longer for their disks."""
    metric = _latency_metric(place)
    if metric is None:
        return 0
    _, latencies = line_of(metric)
    if not len(latencies) or latencies.max() <= _NOTICEABLY_SLOWER * latencies.min():
        return 0
    return sum(cluster.vms[vm].is_running for vm in place.vms_in(cluster) if vm not in own)


class VolumeEffect(QWidget):
    """The graphs share their time axis. One that has nothing to show gives way to a line that says why."""

    def __init__(self, bridge: Bridge, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.setObjectName("volume effect")
        self._bridge = bridge
        self._is_followed = bridge.following is not None
        # A followed cluster doesn't report latency, so there the upper graph may be alone.
        self.free_space = self._new_chart(tr("Free space"), Quantity.BYTES, shows_time=self._is_followed)
        self.latency = self._new_chart(tr("Disk latency"), Quantity.LATENCY, shows_time=True)
        self.free_space.pointed_at.connect(self.latency.read_at)
        self.latency.pointed_at.connect(self.free_space.read_at)
        self.note = WrappedLabel(parent=self, role="muted", name="volume effect note")
        self.setLayout(vbox((self.free_space, 5), (self.latency, 6), self.note, margins=0, spacing=4))

    def _new_chart(self, title: str, quantity: Quantity, *, shows_time: bool) -> LiveChart:
        return LiveChart(
            title,
            quantity,
            self,
            seconds_before=_SECONDS_BEFORE,
            min_plot_height=PLOT_HEIGHT,
            shows_time=shows_time,
            has_readings=self._is_followed,
        )

    def show_effect(
        self,
        place: StoragePlace,
        line_of: ForecastLines | None,
        began_seconds: float | None = None,
        bands: Sequence[ShadedBand] = (),
        span: tuple[float, float] | None = None,
    ) -> None:
        """Draw what was measured, and the forecast if there is one. For the rest, see `LiveChart.show_curves`."""
        history = history_of(self._bridge)
        since_seconds = history.now_seconds - _SECONDS_BEFORE
        if began_seconds is not None:
            since_seconds = began_seconds - _SECONDS_BEFORE
        graphs = (
            (self.free_space, _free_metric(self._bridge.cluster, place), ColorRole.MAIN),
            (self.latency, _latency_metric(place), ColorRole.SECOND),
        )
        for chart, metric, role in graphs:
            if metric is None:
                chart.hide()
                continue
            measured = history.line_of(*metric, since_seconds)
            forecast = EMPTY_LINE
            if line_of is not None:
                forecast = line_of(metric)
            if chart is self.latency:
                measured, forecast = without_outages(measured), without_outages(forecast)
            curve = Curve(tr("So far"), role, measured, forecast, tr("Forecast"), filled=True)
            chart.show_curves((curve,), history.now_seconds, began_seconds=began_seconds, bands=bands, span=span)
            chart.setHidden(chart is self.latency and self._is_followed and line_of is None)
        self.note.setText(self._what_is_missing(place))
        self.note.setVisible(bool(self.note.text()))

    def _what_is_missing(self, place: StoragePlace) -> str:
        cluster = self._bridge.cluster
        if place.is_local:
            return tr("The free space and the latency of a local disk aren't known.")
        if place.exists_in(cluster) and place_size(cluster, place) is None:
            return tr("The free space of {volume} wasn't read.", volume=place.name_in(cluster))
        if self._is_followed:
            return tr("Latency isn't measured on a followed cluster.")
        if place.volume in cluster.volumes and not is_speed_known(cluster, cluster.volumes[place.volume].lun):
            return tr("The latency is simulated, with an assumed speed of the storage.")
        return ""


def without_outages(latency: Line) -> Line:
    """Return a latency with gaps where it's 0. That stands for storage that no node can access, not for a fast one."""
    times, seconds = latency
    return times, np.where(seconds > 0.0, seconds, np.nan)
