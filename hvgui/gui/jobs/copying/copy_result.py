"""Copy result: the answer and the graphs that a dialog shows, as a picture and as text, for a ticket or a slide."""

from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

from PySide6.QtGui import QContextMenuEvent
from PySide6.QtWidgets import QToolTip, QWidget

from hvgui.cluster.results.brief import PENDING, Brief, ScreenDetail, as_sentence
from hvgui.exchange.files.csv_files import escape_lines
from hvgui.gui.graphs.exporting.export import Sheet, copy_sheet
from hvgui.gui.jobs.copying.chosen_settings import list_chosen_settings
from hvgui.gui.jobs.copying.result_sheet import ResultSheet
from hvgui.gui.jobs.job import Job
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.terms import local_ns
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.answer_view import AnswerView, detail_text
from hvgui.gui.widgets.controls import Button, enable_unless, popup_menu
from hvgui.gui.widgets.uncertainty_note import UncertaintyNote
from hvgui.requests.conditions.checked import without_passed_checks
from hvgui.requests.core.request import Request

_MAX_TITLES = 2
_MAX_SETTINGS_IN_PICTURE = 8
_ABOUT_COPYING = "Copies the answer and the graphs as a picture and as text. Right-click for one of them."


class ResultCaption(NamedTuple):
    """What stands above a copied result. Its reader doesn't see the dialog."""

    title: str
    origin: str
    """Sentences that say whether it's a forecast, a simulation or a measurement."""
    settings: tuple[str, ...]
    """A sentence for each VM."""
    outcome: tuple[str, ...] = ()
    """Lines that only the text needs, because the picture shows them."""


def caption_result(job: Job[Any], dialog_title: str) -> ResultCaption:
    """Return the caption for what a job is asked to do, even if that is refused."""
    requests = job.standing_requests if job.draft.requests else job.draft.wanted
    title = _describe_requests(job, requests) or dialog_title
    return ResultCaption(title, _describe_origin(job), list_chosen_settings(job.cluster, requests))


def _describe_requests(job: Job[Any], requests: Sequence[Request]) -> str:
    """Return a title such as `Live migrate SQL01 to NODE2`. Empty without requests."""
    titles = "; ".join(request.title(job.cluster) for request in requests[:_MAX_TITLES])
    if len(requests) > _MAX_TITLES:
        return tr("{titles}; and {count} more", titles=titles, count=f"{len(requests) - _MAX_TITLES:,}")
    return titles


def _describe_origin(job: Job[Any]) -> str:
    """Say whether a job's answer is a forecast, a simulation or a measurement, and of what."""
    following = job.bridge.following
    is_forecast = job.phase is JobPhase.DRAFTING
    if following is None and is_forecast:
        origin = "Forecast, from a simulation of {name}."
    elif following is None:
        origin = "Simulation of {name}. Nothing real was changed or measured."
    elif following.is_practice:
        kind = "Forecast for" if is_forecast else "Measurement on"
        origin = kind + " the practice cluster {name}, which is simulated."
    elif is_forecast:
        origin = "Forecast for {name}, from its readings as of {moment}."
    else:
        origin = "Measurement on {name}, as of {moment}."
    moment = job.cluster.calendar.date_and_time(local_ns(job.bridge.time_ns))
    sentence = tr(origin, name=job.cluster.name, moment=moment)
    if job.phase.is_active:
        return f"{sentence} {tr('The job is still running, and what lies ahead is a forecast.')}"
    return sentence


def result_sheet(caption: ResultCaption, answer: AnswerView) -> Sheet:
    """Return the picture. It also has the remarks for which the dialog has no room."""
    remarks = [f"•  {remark.text}" for remark in answer.brief.remarks]
    pictures = [part for part in answer.parts_below_band() if not isinstance(part, UncertaintyNote)]
    settings = list(caption.settings[:_MAX_SETTINGS_IN_PICTURE])
    if left_out := len(caption.settings) - len(settings):
        settings.append(tr("The copied text has the settings of {count} more.", count=f"{left_out:,}"))
    return ResultSheet([caption.title, caption.origin, *settings, answer.banner, *_doubts(answer), *pictures, *remarks])


def result_text(caption: ResultCaption, answer: AnswerView) -> str:
    """Return the settings, the answer, and those of its details that a reader of a ticket needs."""
    paragraphs = [[caption.title, caption.origin, *caption.settings], [*_answer_lines(answer.brief), *_doubts(answer)]]
    paragraphs.append(list(caption.outcome))
    details = (without_passed_checks(detail) for detail in answer.brief.details if not isinstance(detail, ScreenDetail))
    paragraphs += [[tr(detail.link), detail_text(detail)] for detail in details if detail.lines]
    text = "\n\n".join("\n".join(lines) for lines in paragraphs if lines)
    return escape_lines(text) + "\n"


def _answer_lines(brief: Brief) -> list[str]:
    lines = [brief.summary, as_sentence(brief.figures_text), brief.afterward_text]
    lines += (f"•  {remark.text}" for remark in brief.remarks)
    return list(filter(None, lines))


def _doubts(answer: AnswerView) -> list[str]:
    """Return why a time is a range, without the links that only work in the dialog."""
    ranges = (part.time_range for part in answer.parts_below_band() if isinstance(part, UncertaintyNote))
    return [time_range.explanation for time_range in ranges if time_range is not None]


class CopyResultButton(Button):
    """Copies what an answer shows at the moment of the click. Its menu copies only the picture or only the text."""

    def __init__(self, answer: AnswerView, caption: Callable[[], ResultCaption], parent: QWidget | None = None) -> None:
        super().__init__(tr("Copy result"), parent)
        self.setObjectName("copy result")
        self.setAutoDefault(False)
        self.setToolTip(tr(_ABOUT_COPYING))
        self._answer = answer
        self._caption = caption
        self._input_error = ""
        self._is_waiting = False
        self.clicked.connect(self.copy_both)
        answer.changed.connect(self._enable_for_result)

    def disable_for(self, input_error: str, *, is_waiting: bool = False) -> None:
        """Disable the button while a field is refused, because there is no result then. Empty: none is refused.

        `is_waiting`: a check or the forecast is still to come, even if a warning already leads the answer.
        """
        self._is_waiting = is_waiting
        self._input_error = input_error
        self._enable_for_result()

    def _enable_for_result(self) -> None:
        why_not = self._input_error
        if not why_not and (self._is_waiting or self._answer.brief.code == PENDING):
            why_not = tr("The result is still being calculated.")
        enable_unless(self, why_not, tr(_ABOUT_COPYING))

    def copy_both(self) -> None:
        """Copy the picture and the text."""
        caption = self._caption()
        self._copy(result_sheet(caption, self._answer), result_text(caption, self._answer))

    def _copy_picture(self) -> None:
        self._copy(result_sheet(self._caption(), self._answer), "")

    def _copy_text(self) -> None:
        self._copy(None, result_text(self._caption(), self._answer))

    def _copy(self, sheet: Sheet | None, text: str) -> None:
        copy_sheet(sheet, text)
        QToolTip.showText(self.mapToGlobal(self.rect().topRight()), tr("The result was copied."), self)

    def contextMenuEvent(self, event: QContextMenuEvent) -> None:
        """A program that can paste both chooses by itself, and a slide may get the text."""
        menu = popup_menu(self, "copy result menu")
        menu.addAction(tr("Copy only the &picture"), self._copy_picture)
        menu.addAction(tr("Copy only the &text"), self._copy_text)
        menu.popup(event.globalPos())
