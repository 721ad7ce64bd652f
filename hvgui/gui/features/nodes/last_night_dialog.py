"""Shows the last patch night of the real cluster beside what hvgui would have forecast for it."""

from __future__ import annotations

from concurrent.futures import Future
from typing import TYPE_CHECKING

from PySide6.QtCore import QSize
from PySide6.QtWidgets import QProgressBar, QWidget

from hvgui.cluster.results.night_comparison import NightComparison
from hvgui.cluster.results.rating import Rating
from hvgui.gui.features.nodes.maintenance_chart import MaintenanceChart
from hvgui.gui.style.application_style import fit_on_screen
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.answer_view import AnswerView, FittedArea
from hvgui.gui.widgets.controls import WrappedLabel, spring, vbox, with_name
from hvgui.gui.widgets.dialogs import BottomRow, SecondaryWindow
from hvgui.gui.widgets.worker_thread import error_sentence
from hvgui.lab.maintenance.last_night import without_night

if TYPE_CHECKING:
    from hvgui.gui.commands.context import CommandContext
    from hvgui.gui.model.bridge import Bridge

_WIDTH, _CHART_LINES = 900, 22
"""A chart that needs more lines of text scrolls."""


class LastNightDialog(SecondaryWindow):
    """It rehearses the night on a copy of the lab. Closing it cancels that."""

    def __init__(self, bridge: Bridge, parent: QWidget | None) -> None:
        super().__init__(parent, "last patch night")
        self.setWindowTitle(tr("Last patch night: {cluster}", cluster=bridge.cluster.name))
        self.comparison: NightComparison | None = None
        self._asked: Future[NightComparison] | None = None
        self.chart = MaintenanceChart(title=tr("The last patch night and its forecast"))
        self.given = WrappedLabel(role="muted", name="given")
        self.bar = with_name(QProgressBar(self), "progress", tr("Progress"))
        self.bar.setRange(0, 0)
        self.bar.setTextVisible(False)
        self.bar.setFixedHeight(8)
        self._area = FittedArea(self.chart, self, _CHART_LINES)
        self.chart.laid_out.connect(self._area.fit)
        picture = QWidget(self)
        picture.setLayout(vbox(self.bar, self._area, self.given, margins=0, spacing=8))
        self.answer = AnswerView(self, "last night", picture)
        self.answer.column.setStretchFactor(picture, 0)
        self.answer.column.addStretch(1)
        self.buttons = BottomRow(self, only_close=True)
        self.setLayout(
            vbox((vbox(self.answer, spring(0), margins=(20, 16, 20, 8)), 1), self.buttons, margins=0, spacing=0)
        )
        nights, line = bridge.cluster.readings.nights, self.fontMetrics().lineSpacing()
        if (nothing := without_night(bridge.cluster)) is not None:
            self._show(nothing)
            self.resize(QSize(_WIDTH * 2 // 3, 14 * line))
        else:
            self.answer.show_sentence(tr("Rehearsing {night} on a copy of the lab...", night=nights[-1].name))
            self._asked = bridge.session.compare_last_night()
            bridge.follow(self._asked, self._take)
            self.resize(QSize(_WIDTH, (21 + min(_CHART_LINES, 3 + 4 * len(nights[-1].turns))) * line))
        fit_on_screen(self)
        self.buttons.cancel.setFocus()
        bridge.destroyed.connect(self.reject)

    def _take(self, answer: Future[NightComparison]) -> None:
        if answer is not self._asked:
            return
        self._asked = None
        self.bar.hide()
        if answer.cancelled():
            self.answer.show_sentence(tr("The rehearsal was canceled. Close this window and open it again."))
        elif (error := answer.exception()) is not None:
            self.answer.show_sentence(error_sentence(error), Rating.BAD)
        else:
            self._show(answer.result())

    def _show(self, comparison: NightComparison) -> None:
        self.comparison = comparison
        self.bar.hide()
        self.answer.show_brief(comparison.brief)
        self.given.setText(comparison.given)
        self.given.setVisible(bool(comparison.given))
        self._area.setVisible(bool(comparison.nodes))
        if comparison.nodes:
            self.chart.show_comparison(comparison)

    def done(self, result: int) -> None:
        """Stop the rehearsal."""
        asked, self._asked = self._asked, None
        if asked is not None:
            asked.cancel()
        super().done(result)


def open_last_night(context: CommandContext) -> None:
    """Open the dialog for the lab of a command."""
    if context.bridge is not None:
        LastNightDialog(context.bridge, context.parent).open()
