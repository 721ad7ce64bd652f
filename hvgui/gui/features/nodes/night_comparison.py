"""Shows the last patch night of the real cluster beside what hvgui would have forecast for it."""

from typing import TYPE_CHECKING

from msgspec.structs import replace
from PySide6.QtWidgets import QWidget

from hvgui.cluster.results.brief import Brief, Figure
from hvgui.cluster.results.maintenance_plan import format_minutes
from hvgui.cluster.results.night_comparison import NightComparison
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.gui.features.nodes.maintenance.chart import MaintenanceChart
from hvgui.gui.model.live_query import LiveQuery, no_answer
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.answer_view import FittedArea
from hvgui.gui.widgets.controls import WrappedLabel, progress_bar, spring, vbox
from hvgui.gui.widgets.form_dialog import AnswerPage
from hvgui.lab.maintenance.last_night import without_night

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

_CHART_LINES = 22
"""A chart that needs more lines of text scrolls."""


class LastNightComparison(AnswerPage):
    """Compares the last night with its rehearsal on a copy of the lab. Leaving the page cancels the rehearsal."""

    def __init__(self, bridge: Bridge) -> None:
        picture = QWidget()
        super().__init__("", "last patch night", (), picture)
        self.comparison: NightComparison | None = None
        self._query = LiveQuery("compare the last night", bridge, self)
        self._query.answered.connect(self._show)
        self._query.failed.connect(self._show_failure)
        self.chart = MaintenanceChart(title=tr("The last patch night and its forecast"))
        self.given = WrappedLabel(tone=Ink.MUTED, name="given")
        self.bar = progress_bar(self)
        self.bar.setRange(0, 0)
        self.bar.setFixedHeight(8)
        self._area = FittedArea(self.chart, self, _CHART_LINES)
        self.chart.laid_out.connect(self._area.fit)
        picture.setLayout(vbox(self.bar, self._area, spring(), margins=0, spacing=8))
        self.add_rows((self.given,))
        if (nothing := without_night(bridge.cluster)) is not None:
            self._show(nothing)
        else:
            night = bridge.cluster.readings.nights[-1].name
            self.answer.show_sentence(tr("Rehearsing {night} on a copy of the lab...", night=night))
            self._query.ask_once(bridge.session.compare_last_night, at_once=True)

    def _show_failure(self, why: str) -> None:
        self.bar.hide()
        self.answer.show_sentence(no_answer(why), Rating.BAD)

    def _show(self, comparison: NightComparison) -> None:
        self.comparison = comparison
        self.bar.hide()
        self.answer.show_brief(_with_figures(comparison))
        self.given.setText(comparison.given)
        self.given.setVisible(bool(comparison.given))
        self._area.setVisible(bool(comparison.nodes))
        if comparison.nodes:
            self.chart.show_comparison(comparison)

    def stop_work(self) -> None:
        self._query.cancel()


def _with_figures(comparison: NightComparison) -> Brief:
    """Return the answer with a short headline and both times. The sentence of reports becomes its quiet line."""
    brief = comparison.brief
    if comparison.real_seconds is None or comparison.forecast_seconds is None:
        return brief
    real = Figure(format_minutes(comparison.real_seconds), tr("real" if comparison.is_complete else "known steps"))
    forecast = Figure(format_minutes(comparison.forecast_seconds), tr("forecast"))
    if not comparison.is_complete:
        headline = tr("Only a part of the night is known")
    elif brief.rating is Rating.GOOD:
        headline = tr("The forecast was close")
    elif real.value == forecast.value:
        headline = tr("The night took as long as forecast")
    elif comparison.real_seconds > comparison.forecast_seconds:
        headline = tr("The night was longer than forecast")
    else:
        headline = tr("The night was shorter than forecast")
    return replace(brief, sentence=headline, outcome=brief.sentence, figures=(real, forecast))
