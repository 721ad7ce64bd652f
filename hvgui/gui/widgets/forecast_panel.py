"""Requests a forecast from the lab and shows what a request would do."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from concurrent.futures import Future
from typing import TYPE_CHECKING

import msgspec
from msgspec.structs import replace
from PySide6.QtCore import QObject, Signal
from PySide6.QtWidgets import QWidget

from hvgui.cluster.results.brief import Brief, Detail, Remark, brief_of, extended
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import NodeId
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.model.lab_questions import LabQuestions
from hvgui.gui.model.labels.sources import with_guesses
from hvgui.gui.model.standing_question import user_changes
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.answer_view import AnswerView
from hvgui.gui.widgets.guess_line import GuessLine
from hvgui.lab.forecasts.storage import Variant
from hvgui.lab.messages.frames import Forecast

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge
    from hvgui.lab.forecasts.forecast import Asked

_NARROWEST = 260


class ForecastPanel(AnswerView):
    """Forecasts one request, or several simultaneous ones."""

    answered = Signal(object)
    """Emitted with the Forecast that is now shown."""

    def __init__(self, context: CommandContext, parent: QWidget | None, picture: QWidget | None = None) -> None:
        super().__init__(parent, "forecast", picture)
        self.setObjectName("forecasts")
        self.setAccessibleName(tr("Forecast"))
        self.setMinimumWidth(_NARROWEST)
        self._context = context
        self.reword: Callable[[Brief], Brief] | None = None
        """Lets a dialog put the answer in its own words."""
        self._asked: Asked | None = None
        self._known: tuple[Remark, ...] = ()
        self._advice: tuple[str, ...] = ()
        self.guess = GuessLine(context, self)
        self.add_below_outcome(self.guess)
        self._user_changes: object = None
        self._asker = ForecastAsker(context.bridge, self) if context.bridge is not None else None
        if self._asker is not None:
            self._asker.answered.connect(self._answered)
            self._asker.failed.connect(self._failed)
        if context.bridge is not None:
            context.bridge.timeline_changed.connect(self._ask_again_if_narrowed)
        self.show_sentence("")

    def ask(self, request: Asked, known: Sequence[Remark] = (), advice: Sequence[str] = ()) -> None:
        """Forecast a request. `known`: what can be said without the forecast, until it arrives.
        `advice`: the request's own warnings, which stay behind a link."""
        if request == self._asked or self._asker is None:
            return
        self._asked, self._known, self._advice = request, tuple(known), tuple(advice)
        if not self.text:
            self.show_brief(Brief(tr("Calculating forecast..."), Rating.UNKNOWN, self._known))
        self._asker.put(request)

    def drop(self) -> None:
        """Stop forecasting."""
        self._asked = None
        if self._asker is not None:
            self._asker.drop()
        self.guess.show_range(None)
        self.show_sentence("")

    def _ask_again_if_narrowed(self) -> None:
        """The link below a range changes the lab while this panel stays open."""
        bridge = self._context.bridge
        if bridge is None or self._asker is None or self._asked is None or self.guess.time_range is None:
            return
        if user_changes(bridge) != self._user_changes and self.isVisible():
            self._user_changes = user_changes(bridge)
            self._asker.put(self._asked)

    def _answered(self, _request: Asked, forecast: Forecast) -> None:
        # Only a refusal comes without a brief.
        brief = forecast.brief or Brief(forecast.message, Rating.BAD)
        if self.reword is not None:
            brief = self.reword(brief)
        if forecast.is_of_cluster:
            brief = with_guesses(brief, self._context.cluster)
            if (view := self._context.cluster_view) is not None and view.health.caveat:
                brief = replace(brief, remarks=(*brief.remarks, Remark(Rating.IN_PROGRESS, view.health.caveat)))
        known = self._known if forecast.result == "unfinished" else ()
        in_view = brief.text.splitlines()
        advice = tuple(line for line in self._advice if line not in in_view)
        details = (Detail("Warnings and advice", advice), *brief.details)
        self.show_brief(extended(replace(brief, details=details), known))
        self.guess.show_range(forecast.time_range)
        if self._context.bridge is not None:
            self._user_changes = user_changes(self._context.bridge)
        self.answered.emit(forecast)

    def _failed(self, sentence: str) -> None:
        self.show_brief(brief_of(sentence, Rating.WARNING, self._known))


class OtherStorage(msgspec.Struct, frozen=True):
    """A request with the VM's disks in another location."""

    request: Asked
    variant: Variant


class OtherOwner(msgspec.Struct, frozen=True):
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
