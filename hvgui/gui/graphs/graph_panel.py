"""The base of all graph panels: charts above each other, updated at most fifteen times a second while visible."""

from __future__ import annotations

import math
from functools import partial
from typing import TYPE_CHECKING

from PySide6.QtCore import QTimer
from PySide6.QtGui import QShowEvent
from PySide6.QtWidgets import QComboBox, QMenu, QToolButton, QWidget

from hvgui.cluster.values.units import in_seconds
from hvgui.gui.graphs.chart import Chart
from hvgui.gui.graphs.export import copy_picture, save
from hvgui.gui.graphs.history import history_of
from hvgui.gui.graphs.plot import ChartStyle
from hvgui.gui.style.icons import icon
from hvgui.gui.style.settings import remember, remembered_number
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import ElidedLabel, hbox, vbox
from hvgui.gui.widgets.file_dialogs import ask_new_file, save_at

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

REFRESH_MS = 66
SPANS_SECONDS = (60.0, 600.0, 3600.0)
"""The time spans to choose from: one minute, ten minutes, one hour."""
_LONG_SPANS_SECONDS = (86_400.0, 7 * 86_400.0, math.inf)
"""Those that only a recording has. None reaches back before its beginning."""


class GraphPanel(QWidget):
    """A row of controls above charts. Subclasses update the charts in `refresh`, which isn't called while hidden."""

    def __init__(self, bridge: Bridge, title: str, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.bridge = bridge
        self.history = history_of(bridge)
        self.setAccessibleName(title)
        self.status = ElidedLabel(self)
        self.choice = QComboBox(self)
        self.choice.setAccessibleName(tr("Time span"))
        self.choice.currentIndexChanged.connect(self._chosen)
        self.charts = QWidget(self)
        self.charts.setAccessibleName(title)
        self._column = vbox(margins=0, spacing=6)
        self.charts.setLayout(self._column)
        self._build(title)
        self._timer = QTimer(self)
        self._timer.setObjectName("graph refresh")
        self._timer.setSingleShot(True)
        self._timer.setInterval(REFRESH_MS)
        self._timer.timeout.connect(self.refresh_if_seen)
        bridge.frame_arrived.connect(self._frame_arrived)
        self.history.past_came.connect(self._refresh_soon)

    def _build(self, title: str) -> None:
        controls = hbox((self.status, 1), self.choice, self._export_button(title), margins=0)
        self.setLayout(vbox(controls, (self.charts, 1), margins=(8, 6, 8, 6), spacing=4))

    def _export_button(self, title: str) -> QToolButton:
        self.export_button = QToolButton(self)
        self.export_button.setIcon(icon("download", "muted"))
        self.export_button.setToolTip(tr("Copy or save these graphs"))
        self.export_button.setAccessibleName(tr("Copy or save the graphs: {title}", title=title))
        self.export_button.setPopupMode(QToolButton.ToolButtonPopupMode.InstantPopup)
        menu = QMenu(self.export_button)
        menu.addAction(tr("Copy as picture")).triggered.connect(self.copy)
        menu.addAction(tr("Save as PNG, SVG or CSV...")).triggered.connect(self.ask_where_to_save)
        self.export_button.setMenu(menu)
        return self.export_button

    def add_chart(self, style: ChartStyle, *, shows_time: bool = True, stretch: int = 1) -> Chart:
        """Add a chart below the others."""
        chart = Chart(style, self.charts, shows_time=shows_time)
        chart.pointed_at.connect(self._read_all_at)
        self._column.addWidget(chart, stretch)
        return chart

    def offer_spans(self) -> None:
        """Let the user select the time span, which is remembered for all panels."""
        for seconds, words in zip(SPANS_SECONDS, (tr("1 min"), tr("10 min"), tr("1 h")), strict=True):
            self.choice.addItem(words, seconds)
        if self._recorded_seconds() is not None:
            labels = (tr("1 day"), tr("1 week"), tr("Whole recording"))
            for seconds, words in zip(_LONG_SPANS_SECONDS, labels, strict=True):
                self.choice.addItem(words, seconds)
        wanted = remembered_number("graphs/span-seconds", SPANS_SECONDS[0])
        index = SPANS_SECONDS.index(wanted) if wanted in SPANS_SECONDS else 0
        if self.history.long_span_seconds is not None:
            index = len(SPANS_SECONDS) + _LONG_SPANS_SECONDS.index(self.history.long_span_seconds)
        self.choice.setCurrentIndex(index)

    @property
    def span_seconds(self) -> float:
        """The selected time span."""
        chosen = self.choice.currentData()
        if chosen is None:
            return SPANS_SECONDS[0]
        recorded_seconds = self._recorded_seconds()
        if chosen in SPANS_SECONDS or recorded_seconds is None:
            return float(chosen)
        return max(SPANS_SECONDS[0], min(float(chosen), recorded_seconds))

    def _recorded_seconds(self) -> float | None:
        """Return how far the recording reaches back from the moment that is shown. None: there is none."""
        following = self.bridge.following
        if following is None or following.recorded_from_ns is None:
            return None
        return in_seconds(self.bridge.time_ns - following.recorded_from_ns)

    def refresh(self) -> None:
        """Update the charts."""
        raise NotImplementedError

    def refresh_if_seen(self) -> None:
        """Update the charts if they are visible."""
        if self.isVisible():
            self.refresh()

    def _read_all_at(self, moment_seconds: float | None) -> None:
        """Show the same cursor in all charts of the panel."""
        for chart in self.charts.findChildren(Chart):
            if chart is not self.sender():
                chart.read_at(moment_seconds)

    def _frame_arrived(self, _frame: object) -> None:
        self._refresh_soon()

    def _refresh_soon(self) -> None:
        if self.isVisible() and not self._timer.isActive():
            self._timer.start()

    def _chosen(self, _index: int) -> None:
        if self.isVisible():
            chosen = self.choice.currentData()
            if chosen in SPANS_SECONDS:
                remember("graphs/span-seconds", chosen)
                self.history.long_span_seconds = None
            elif chosen in _LONG_SPANS_SECONDS:
                self.history.long_span_seconds = chosen
            self.refresh()

    def showEvent(self, event: QShowEvent) -> None:
        """Update what has changed while hidden."""
        super().showEvent(event)
        self.refresh()

    # Copying and saving

    def copy(self) -> None:
        """Copy the graphs as a picture."""
        copy_picture(self.charts)

    def ask_where_to_save(self) -> None:
        """Ask for a file. Its extension determines the format."""
        kinds = (tr("Picture (*.png)"), tr("Drawing (*.svg)"), tr("Table (*.csv)"))
        ask_new_file(self, tr("Save graphs"), kinds, self.save_to, proposed=f"{self.accessibleName()}.png")

    def save_to(self, path: str) -> None:
        """Save the graphs and report the result."""
        save_at(path, partial(save, self.charts), self._show_message)

    def _show_message(self, sentence: str, _tone: str) -> None:
        self.status.show_message(sentence)
