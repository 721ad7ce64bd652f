"""Requests a forecast from the lab and shows what a request would do."""

from __future__ import annotations

from concurrent.futures import Future
from dataclasses import dataclass
from typing import TYPE_CHECKING

from PySide6.QtCore import QObject
from PySide6.QtWidgets import QLabel, QWidget

from hvgui.cluster.results.assessment import Aspect
from hvgui.cluster.values.ids import NodeId
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.background_work import LabQuestions
from hvgui.gui.widgets.controls import WrappedLabel, spring, vbox
from hvgui.gui.widgets.message_banner import MessageBanner
from hvgui.lab.forecasts.storage import Variant
from hvgui.lab.messages.frames import Forecast

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge
    from hvgui.lab.forecasts.forecast import Asked

TONES = {"succeeded": "good", "failed": "bad", "unfinished": "warning", "refused": "bad"}
_NARROWEST = 260


def forecast_tone(forecast: Forecast) -> str:
    """Return the tone of a forecast. It's only good if nothing is lost and nothing gets worse."""
    tone = TONES[forecast.result]
    interrupts = forecast.snapshots is not None and forecast.snapshots.interrupts
    is_noticed = forecast.stay_offline or forecast.connections_lost or forecast.streams_stalled or interrupts
    return "warning" if tone == "good" and (is_noticed or forecast.consequences.troubles) else tone


class ForecastPanel(QWidget):
    """Forecasts one request or several simultaneous ones, or several alternatives with their captions."""

    def __init__(self, context: CommandContext, parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("forecasts")
        self.setAccessibleName(tr("Forecast"))
        self.setMinimumWidth(_NARROWEST)
        self.verdicts: list[tuple[QLabel, MessageBanner]] = []
        self._asked: list[Asked] = []
        self._answers = 0
        self.told_elsewhere: tuple[Aspect, ...] = ()
        """What the dialog already warns of."""
        self.basis = WrappedLabel(parent=self, role="muted", name="forecast basis")
        self.basis.hide()
        self.column = vbox(self.basis, spring(), margins=0, spacing=8)
        self.setLayout(self.column)
        self._asker = ForecastAsker(context.bridge, self) if context.bridge is not None else None
        if self._asker is not None:
            self._asker.answered.connect(self._answered)
            self._asker.failed.connect(self._failed)

    @property
    def text(self) -> str:
        """The text of the forecast."""
        return "\n".join(verdict.words.text() for _, verdict in self.verdicts if not verdict.isHidden())

    def ask(self, *wanted: tuple[str, Asked]) -> None:
        """Forecast these requests by caption. Known results are kept."""
        requests = [request for _, request in wanted]
        if requests == self._asked or self._asker is None:
            return
        self._asked, self._answers = requests, 0
        while len(self.verdicts) < len(wanted):
            caption, verdict = QLabel(self), MessageBanner(self, "band", "forecast")
            caption.setProperty("role", "section")
            # Above the page's own widgets, because a forecast begins with its verdict.
            place = 2 * len(self.verdicts)
            self.verdicts.append((caption, verdict))
            for number, widget in enumerate((caption, verdict)):
                self.column.insertWidget(place + number, widget)
        for number, (label, verdict) in enumerate(self.verdicts):
            words = wanted[number][0] if number < len(wanted) else ""
            label.setText(words)
            label.setVisible(bool(words))
            verdict.setVisible(number < len(wanted))
            if not verdict.words.text():
                verdict.show_message(tr("Calculating forecast..."))
        self._asker.put(*requests)

    def drop(self) -> None:
        """Stop forecasting."""
        self._asked = []
        self.basis.hide()
        if self._asker is not None:
            self._asker.drop()
        for label, verdict in self.verdicts:
            verdict.words.setText("")
            label.hide()
            verdict.hide()

    def _answered(self, _request: Asked, forecast: Forecast) -> None:
        found = forecast.consequences
        # For a small change, the tooltip is enough.
        self.basis.setText(found.basis)
        self.basis.setVisible(forecast.is_of_cluster)
        message = forecast.message
        for statement in found.about(*self.told_elsewhere):
            message = message.replace(f" {statement.forecast}", "")
        self._show_message(found.as_list(message), forecast_tone(forecast), found.basis)

    def _failed(self, sentence: str) -> None:
        self._show_message(sentence, "warning")

    def _show_message(self, words: str, tone: str, basis: str = "") -> None:
        if self._answers < len(self._asked):
            self.verdicts[self._answers][1].show_message(words, tone, basis)
            self._answers += 1


@dataclass(frozen=True)
class OtherStorage:
    """A request with the VM's disks in another location."""

    request: Asked
    variant: Variant


@dataclass(frozen=True)
class OtherOwner:
    """A request as it would be if the VM were on another node."""

    request: Asked
    at: NodeId


class ForecastAsker(LabQuestions["Asked | OtherStorage | OtherOwner"]):
    """A question is one request or several simultaneous ones. The answer is a Forecast."""

    def __init__(self, bridge: Bridge, parent: QObject) -> None:
        super().__init__(bridge, parent, self._forecast, "forecast debounce")

    def _forecast(self, question: Asked | OtherStorage | OtherOwner) -> Future[Forecast]:
        if isinstance(question, OtherStorage):
            return self._bridge.session.forecast(question.request, question.variant)
        if isinstance(question, OtherOwner):
            return self._bridge.session.forecast(question.request, Variant.AS_IT_IS, question.at)
        return self._bridge.session.forecast(question, Variant.AS_IT_IS)

    def _no_answer(self, why: str) -> str:
        return tr("No forecast available: {why}.", why=why.rstrip("."))
