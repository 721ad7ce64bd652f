"""Shows the judgment on the requests of a question, a form or Settings: first on their checks, then on their trial."""

from collections.abc import Iterable
from dataclasses import dataclass
from functools import partial

from msgspec.structs import replace
from PySide6.QtCore import QObject

from hvgui.cluster.results.brief import PENDING, Brief, Remark, extended, said_once
from hvgui.cluster.results.harm import NOT_FORECAST, Harm
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.model.live_query import LiveQuery
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.answer_view import AnswerView
from hvgui.gui.widgets.forecast_panel import ForecastPanel, no_forecast
from hvgui.lab.forecasts.judge import judge, reasons_of
from hvgui.lab.messages.frames import Forecast
from hvgui.requests.core.request import Request

_MAX_REMARKS = 8
"""Further sentences of one kind are only counted."""
_MANY_REMARKS, _EXAMPLES = 50, 2
"""Of many, only a few examples are listed, so that their number is in view."""


@dataclass(frozen=True)
class ReviewedDraft:
    """Requests that can be sent, with all that is known of them before their trial."""

    tried: tuple[Request, ...]
    """Empty: they can't be tried together, or they simulate a failure."""
    foreseen: Harm
    beside_requests: tuple[Remark, ...]
    """The warnings that no trial can find, such as on the objects that are left out."""
    words: Brief


class ReviewAnswer(QObject):
    """Fills the answer of a `RequestReview`."""

    def __init__(self, context: CommandContext, view: AnswerView) -> None:
        super().__init__(view)
        self._context = context
        self._view = view
        self.tells_forecast = True
        """Whether a view that can do so tells how long the requests take, instead of the dialog's summary."""
        self._draft: ReviewedDraft | None = None
        self._forecast: Forecast | None = None
        self._failure = ""
        self._query = LiveQuery("try the requests of a question", context.bridge, self)
        self._query.answered.connect(self._on_forecast)
        self._query.failed.connect(self._on_failure)

    @property
    def is_coming(self) -> bool:
        """Whether the trial of the draft that is shown has yet to arrive."""
        return self._draft is not None and bool(self._draft.tried) and self._forecast is None and not self._failure

    def show_draft(self, draft: ReviewedDraft) -> None:
        """Show a draft, and try it. Equal requests keep their judgment while they are tried on a changed lab."""
        is_new = self._draft is None or draft.tried != self._draft.tried
        self._draft = draft
        if is_new:
            self._forget_trial()
        bridge = self._context.bridge
        if draft.tried and bridge is not None and (is_new or not self._query.is_busy):
            self._query.ask_once(partial(bridge.session.whole_forecast, draft.tried))
        self._show(draft)

    def show_refusal(self, brief: Brief) -> None:
        """Show why there is no draft."""
        self.stop()
        self._view.show_brief(brief)

    def stop(self) -> None:
        """Forget the draft and its trial."""
        self._draft = None
        self._forget_trial()

    def _forget_trial(self) -> None:
        self._query.cancel()
        self._forecast = None
        self._failure = ""
        if isinstance(self._view, ForecastPanel):
            self._view.guess.show_range(None)

    def _on_forecast(self, forecast: Forecast) -> None:
        self._forecast = forecast
        if self._panel is not None:
            self._panel.guess.show_range(forecast.time_range)
        if self._draft is not None:
            self._show(self._draft)

    def _on_failure(self, why: str) -> None:
        self._forecast = None
        self._failure = no_forecast(why)
        if self._draft is not None:
            self._show(self._draft)

    def _show(self, draft: ReviewedDraft) -> None:
        brief = self._judge_checks(draft) if self._forecast is None else self._judge_trial(draft, self._forecast)
        self._view.show_brief(brief)

    def _judge_checks(self, draft: ReviewedDraft) -> Brief:
        harm = _with_warnings(draft.foreseen, draft.beside_requests)
        if self._failure:
            words = replace(draft.words, sentence=self._failure, code=NOT_FORECAST)
            return judge(replace(harm, is_complete=False), words=words)
        brief = judge(harm, words=draft.words)
        if reasons_of(brief):
            return brief
        if self.is_coming and self._panel is not None:
            return Brief(tr("Calculating forecast..."), code=PENDING)
        if self.is_coming:
            return replace(brief, rating=Rating.UNKNOWN, code=PENDING)
        return replace(brief, rating=NEUTRAL)  # Checks alone don't earn green.

    def _judge_trial(self, draft: ReviewedDraft, forecast: Forecast) -> Brief:
        if (panel := self._panel) is None:
            return judge(_with_warnings(forecast.harm, draft.beside_requests), forecast.consequences, draft.words)
        brief = extended(panel.describe(forecast), (*draft.beside_requests, *draft.words.remarks))
        details = (*draft.words.details, *brief.details)
        return replace(brief, remarks=tuple(summed_up(brief.remarks)), details=details)

    @property
    def _panel(self) -> ForecastPanel | None:
        """The view, if it tells the forecast in that forecast's own words."""
        if self.tells_forecast and isinstance(self._view, ForecastPanel):
            return self._view
        return None


def _with_warnings(harm: Harm, warnings: Iterable[Remark]) -> Harm:
    return replace(harm, caveats=(*summed_up(harm.caveats), *warnings))


def summed_up(remarks: Iterable[Remark]) -> list[Remark]:
    """Return the worst few of what may be thousands of remarks, and how many more there are."""
    worst_first = sorted(said_once(remarks), key=lambda remark: (remark.rating is NEUTRAL, -remark.rating.rank))
    listed = _EXAMPLES if len(worst_first) > _MANY_REMARKS else _MAX_REMARKS
    more = len(worst_first) - listed
    if more <= 0:
        return worst_first
    text = counted(more, "There is {count} more like these.", "There are {count} more like these.")
    return [*worst_first[:listed], replace(worst_first[listed], text=text)]
