"""The right side before the rehearsal: the chart of the night, what to know, and what would make it shorter."""

from collections.abc import Sequence

from PySide6.QtCore import Qt
from PySide6.QtWidgets import QPushButton, QWidget

from hvgui.cluster.results.maintenance_plan import MaintenanceForecast, format_minutes
from hvgui.gui.cards.job_picture import JobPicture, Outlook
from hvgui.gui.features.nodes.maintenance.chart import MaintenanceChart
from hvgui.gui.features.nodes.maintenance.findings import finding_lines, shortcut_lines
from hvgui.gui.features.nodes.maintenance.planner import NightPlanner
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import ElidedLabel, hbox, link_button, progress_bar, spring, vbox
from hvgui.gui.widgets.graph_dialog import PictureArea
from hvgui.gui.widgets.remark_list import RemarkList
from hvgui.requests.health.report import HealthFinding

_PER_MILLE = 1000
_MAX_NODES_ABOVE_FINDINGS = 8
"""A taller chart pushes the findings out of sight."""
_MAX_WAY_PIXELS = 220
_BAR_SIZE = (140, 8)


class NightSheet(QWidget):
    """The forecast of the night: its chart, findings and shortcuts, below a row with the progress of planning.

    The results of earlier choices stay, dimmed, until there are new ones. Before the first, it shows the cluster.
    """

    def __init__(self, planner: NightPlanner, cluster_view: ClusterView) -> None:
        super().__init__()
        self._planner = planner
        self._shown: tuple[object, ...] = ()
        self._shown_planning: object = None
        self.picture = JobPicture(cluster_view, "cluster picture")
        self.chart = MaintenanceChart()
        self.findings = RemarkList(tr("What to know"), "findings")
        self.shortcuts = RemarkList(tr("Make it shorter"), "shortcuts")
        self.accuracy = _link("accuracy")
        results = QWidget()
        parts = (self.chart, self.findings, self.shortcuts, hbox(self.accuracy, spring()), spring())
        results.setLayout(vbox(*parts, margins=(0, 0, 4, 0), spacing=14))
        self._area = PictureArea(results)
        self._area.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
        self._area.hide()
        self.setLayout(vbox(self._status_row(), (self.picture, 1), (self._area, 1), margins=0, spacing=0))

    def _status_row(self) -> QWidget:
        self.to_findings = link_button(tr("What to know ↓"), "to findings", lambda: self._scroll_to(self.findings))
        self.to_shortcuts = link_button("", "to shortcuts", lambda: self._scroll_to(self.shortcuts))
        self.back = _link("take back")
        self.activity = ElidedLabel(self, name="plan activity")
        self.activity.setAlignment(Qt.AlignmentFlag.AlignRight | Qt.AlignmentFlag.AlignVCenter)
        self.bar = progress_bar(self)
        self.bar.setRange(0, _PER_MILLE)
        self.bar.setFixedSize(*_BAR_SIZE)
        self.stop = link_button(tr("Cancel"), "cancel planning", self._planner.cancel)
        self.again = _link("plan again", tr("Plan &again"))
        row = QWidget(self)
        row.setFixedHeight(self.fontMetrics().height() + 12)
        links = (self.to_findings, self.to_shortcuts, self.back)
        row.setLayout(hbox(*links, (self.activity, 1), self.bar, self.stop, self.again, margins=0, spacing=12))
        return row

    def _scroll_to(self, part: RemarkList) -> None:
        self._area.verticalScrollBar().setValue(part.y())
        buttons = [button for row in part.rows for button in row.buttons]
        if buttons:
            buttons[0].setFocus()

    def draw(self, health: Sequence[HealthFinding], last_way_out: str, accuracy: str) -> None:
        """Show the planner's state. `health`: findings whose fixes are offered. `last_way_out`: what can be undone."""
        planner = self._planner
        forecast = planner.forecast
        if forecast is not None:
            self._show_forecast(forecast, health)
        elif planner.unfinished is not None:
            self.chart.show_forecast(planner.unfinished)
            self.findings.hide()
            self.shortcuts.hide()
        has_chart = self.chart.has_forecast
        self.picture.setVisible(not has_chart)
        self._area.setVisible(has_chart)
        if not has_chart:
            self.picture.show_outlook(Outlook())
        self.chart.set_stale(forecast is None and planner.unfinished is None)
        for part in (self.findings, self.shortcuts):
            part.setEnabled(forecast is not None)
            part.setToolTip(tr("This belongs to an earlier plan.") if forecast is None else "")
        self._show_links(forecast, last_way_out)
        self.accuracy.setText(accuracy)
        self.accuracy.setVisible(forecast is not None and bool(accuracy))
        self.show_progress()

    def _show_forecast(self, forecast: MaintenanceForecast, health: Sequence[HealthFinding]) -> None:
        is_busy = self._planner.is_busy
        inputs = (forecast, health, is_busy)
        if self._shown and all(new is old for new, old in zip(inputs, self._shown, strict=True)):
            return
        self._shown = inputs
        is_new = self._planner.planning is not self._shown_planning
        self._shown_planning = self._planner.planning
        self.chart.show_forecast(forecast)
        self.findings.show_lines(finding_lines(forecast, health, is_busy=is_busy), is_new=is_new)
        self.shortcuts.show_lines(shortcut_lines(forecast, is_busy=is_busy), is_new=is_new)
        self.findings.show()
        self.shortcuts.show()

    def _show_links(self, forecast: MaintenanceForecast | None, last_way_out: str) -> None:
        """Point to the lists that are usually out of sight."""
        text = tr("Make it shorter ↓")
        if forecast is not None and forecast.shortcuts:
            text = tr("Make it shorter by up to {span} ↓", span=format_minutes(forecast.shortcuts[0].saved_seconds))
        self.to_shortcuts.setText(text)
        self.to_shortcuts.setVisible(forecast is not None and forecast.night.is_completed)
        is_tall = forecast is not None and len(forecast.night.nodes) > _MAX_NODES_ABOVE_FINDINGS
        self.to_findings.setVisible(is_tall)
        way = self.fontMetrics().elidedText(last_way_out, Qt.TextElideMode.ElideRight, _MAX_WAY_PIXELS)
        self.back.setText(tr("Take back: {way}", way=escape_mnemonic(way)))
        self.back.setVisible(bool(last_way_out))

    def show_progress(self) -> None:
        """Say what is being calculated, or what is missing."""
        planner = self._planner
        forecast = planner.forecast
        text = ""
        share = 0.0
        if planner.is_busy and planner.planning is not None:
            activity, share = planner.planning.activity()
            text = f"{activity}..."
        elif forecast is not None:
            text = planner.late_error or forecast.not_known
        elif self.chart.has_forecast:
            text = tr("The results below are out of date.")
        self.activity.show_message(text)
        self.bar.setValue(round(_PER_MILLE * min(1.0, share)))
        self.bar.setVisible(planner.is_busy)
        self.stop.setVisible(planner.is_busy)
        self.again.setVisible(not planner.is_busy and (forecast is None or not forecast.is_complete))


def _link(name: str, text: str = "") -> QPushButton:
    """Return a link that the dialog connects."""
    return link_button(text, name, lambda: None)
