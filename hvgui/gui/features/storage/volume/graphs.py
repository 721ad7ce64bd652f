"""The small real-time graphs of a volume or LUN. One whose quantity wasn't measured is left out."""

from typing import NamedTuple

import numpy as np
from PySide6.QtCore import Signal
from PySide6.QtWidgets import QWidget

from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import Volume, VolumeState
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink, Tone
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.measurements.usage_history import past_use_of
from hvgui.cluster.rules.storage.storage_access import volume_state
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.ids import LunId
from hvgui.cluster.values.units import format_bytes, format_used_bytes
from hvgui.gui.cards.graph_card import GraphCard
from hvgui.gui.features.storage.volume.traffic import StorageTraffic
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.graphs.card_lines import (
    MAX_CARD_SECONDS,
    MIN_CARD_SECONDS,
    card_points,
    latest_text,
    recent_part,
    roomy_top,
)
from hvgui.gui.measurements.history import history_of
from hvgui.gui.measurements.ring_buffers import Series
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.labels.figures import is_latency_assumed
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import vbox

_PAST_DAYS = 90


class _GraphSource(NamedTuple):
    title: str
    column: str
    quantity: Quantity
    tone: Tone = Ink.ACCENT


_OPERATIONS = _GraphSource("Operations", "volume_iops", Quantity.OPERATIONS)
_LATENCY = _GraphSource("Latency", "volume_latency_seconds", Quantity.LATENCY)
_TRAFFIC = _GraphSource("Traffic", "volume_direct_bytes_per_second", Quantity.RATE)
_REDIRECTED = _GraphSource("Redirected", "volume_redirected_bytes_per_second", Quantity.RATE, Rating.WARNING)
_OF_LUN = (
    _GraphSource("Operations", "lun_iops", Quantity.OPERATIONS),
    _GraphSource("Latency", "lun_latency_seconds", Quantity.LATENCY),
    _GraphSource("Traffic", "lun_bytes_per_second", Quantity.RATE),
)


class VolumeGraphs(QWidget):
    """The used space, and up to three graphs of the load, one below the other."""

    clicked = Signal()

    def __init__(self, bridge: Bridge, parent: QWidget) -> None:
        super().__init__(parent)
        self._bridge = bridge
        self._history = history_of(bridge)
        self.cards = [GraphCard(self) for _ in range(4)]
        for card in self.cards:
            card.setToolTip(tr("Opens the Graphs tab."))
            card.clicked.connect(self.clicked)
        self.setLayout(vbox(*((card, 1) for card in self.cards), margins=0, spacing=10))

    def show_storage(self, volume: Volume | None, lun: LunId, traffic: StorageTraffic) -> None:
        """Draw the last minutes of a volume, or else of a LUN."""
        use_card, *load_cards = self.cards
        shown = []
        row: int = lun
        if volume is not None:
            row = volume.id
            if not source_of(self._bridge.cluster, RecordFact.USED_SPACE, volume).is_stand_in:
                self._show_use(use_card, volume)
                shown.append(use_card)
        for card, source in zip(load_cards, self._sources(volume, lun, traffic), strict=False):
            times, values = self._recent(source.column, row)
            if len(times) or self._bridge.following is None:
                self._show_load(card, source, times, values)
                shown.append(card)
        for card in self.cards:
            card.setVisible(card in shown)
        self.setVisible(bool(shown))

    def _sources(self, volume: Volume | None, lun: LunId, traffic: StorageTraffic) -> list[_GraphSource]:
        cluster = self._bridge.cluster
        is_followed = self._bridge.following is not None
        if volume is None:
            sources = list(_OF_LUN)
        elif is_followed:
            sources = [_OPERATIONS, _TRAFFIC]
        elif cluster.collected and volume_state(cluster, volume) is not VolumeState.REDIRECTED:
            # A real cluster also redirects for reasons that aren't simulated, so 0 could be wrong.
            sources = [_OPERATIONS, _LATENCY, _TRAFFIC]
        else:
            sources = [_OPERATIONS, _LATENCY, _REDIRECTED]
        if not source_of(cluster, Input.STORAGE_SPEED, cluster.luns[lun]).is_known:
            sources = [source for source in sources if source.quantity is not Quantity.LATENCY]
        if cluster.collected and not is_followed and not traffic.rows:
            return []  # Something other than the known VMs may keep it busy.
        if is_followed or not traffic.unmeasured_count:
            return sources
        if not traffic.rows:
            return []
        return [source._replace(title=marked(tr(source.title))) for source in sources]

    def _recent(self, column: str, row: int) -> tuple[Series, Series]:
        since_seconds = self._history.now_seconds - MAX_CARD_SECONDS
        return recent_part(self._bridge, *self._history.line_of(column, row, since_seconds))

    def _show_use(self, card: GraphCard, volume: Volume) -> None:
        figure = format_used_bytes(volume.used_bytes, volume.size_bytes)
        days = past_use_of(self._bridge.cluster, volume).days
        past = [(day.toordinal(), used) for day, used in days if (days[-1][0] - day).days <= _PAST_DAYS]
        if len(past) > 1 and past[-1][0] - past[0][0] > 1:
            span_days = past[-1][0] - past[0][0]
            day_numbers, used_bytes = np.array([*past, (past[-1][0], volume.used_bytes)], dtype=float).T
            points = card_points(day_numbers, used_bytes, span_days, volume.size_bytes)
            card.show_graph(tr("Used, last {days} days", days=span_days), figure, points)
            return
        # The samples don't have the size, without which the past use of an extended volume isn't known.
        times, free_bytes = self._recent("volume_free_bytes", volume.id)
        figure = format_bytes(max(0, volume.size_bytes - volume.used_bytes))
        card.show_graph(tr("Free space"), figure, card_points(times, free_bytes, MIN_CARD_SECONDS, volume.size_bytes))

    def _show_load(self, card: GraphCard, source: _GraphSource, times: Series, values: Series) -> None:
        title = tr(source.title)
        if source.quantity is Quantity.LATENCY:
            title = marked(title, is_latency_assumed(self._bridge.cluster))
            # 0 stands for storage that no node can access.
            values = np.where(values > 0.0, values, np.nan)
        figure = latest_text(source.quantity, values)
        top = roomy_top(values)
        tone = source.tone
        if not top:
            tone = Ink.MUTED
        card.show_graph(title, figure, card_points(times, values, MIN_CARD_SECONDS, top), tone)
