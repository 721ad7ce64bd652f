"""What no card of a job may show, whatever the lab is like. Each story checks every card that it comes across."""

import re
from collections import Counter
from collections.abc import Iterator
from itertools import pairwise
from weakref import WeakKeyDictionary

import pytest

from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.afterward import MarginKey, StandingQuestion
from hvgui.cluster.results.brief import PENDING, Brief, Figure, Remark
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.gui.jobs.answers.draft_answer import find_trial
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.job import Job
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.live_query import user_changes
from hvgui.lab.forecasts.judge import judge, own_warnings

JOBS = ("MigrateJob", "AddDiskJob", "ImportJob", "MemoryJob", "MoveStorageJob", "NewVmJob")
"""By their names, so that a story only imports the dialogs that it opens."""
_UNITS = {"ms": 0.001, "s": 1, "min": 60, "h": 3600, "B": 1, "KB": 2**10, "MB": 2**20, "GB": 2**30, "TB": 2**40}
_AMOUNT = re.compile(r"([\d.,]+)\s(ms|s|min|h|[KMGT]?B)\b")
_SOME_OF_ALL = re.compile(r"(\d+) of \d+")
_RESOURCES_OF_CODES = {
    **dict.fromkeys(
        ("unmet-demand", "demand-above-limit", "node-is-full", "node-is-too-small"), StandingQuestion.MEMORY
    ),
    **dict.fromkeys(("little-room", "overcommitted", "fills-volume"), StandingQuestion.SPACE),
    **{question.value: question for question in StandingQuestion},
}
_MAX_FIGURES = 3


def amount_of(figure: Figure) -> float | None:
    """Return the seconds or bytes of a figure such as `2 min 10 s`. None: it's a range, a bound, or no amount."""
    parts = _AMOUNT.findall(figure.value)
    if not parts or re.search(" to |[<≤≥]", figure.value):
        return None
    return sum(float(number.replace(",", "")) * _UNITS[unit] for number, unit in parts)


def count_on_button(dialog: JobDialog) -> int:
    """Return how many of the job's VMs the main button promises to migrate."""
    some = _SOME_OF_ALL.search(dialog.buttons.main.text())
    return int(some[1]) if some else len(dialog.job.vms)


def broken_laws(dialog: JobDialog, brief: Brief) -> Iterator[str]:
    """Yield what a reader of the card could see to be wrong."""
    yield from _of_colors(dialog, brief)
    yield from _of_row(dialog, brief)
    if len(brief.figures) > _MAX_FIGURES:
        yield "there are more than three figures"
    if dialog.job.phase is not JobPhase.DRAFTING or dialog.job.draft.is_checking:
        return
    yield from _of_vms_that_are_off(dialog, brief)
    if type(dialog.job).__name__ == "MigrateJob":
        yield from _of_blackout(dialog, brief)
        yield from _of_counts(dialog, brief)
    if type(dialog.job).__name__ == "MemoryJob":
        yield from _of_needed_memory(dialog, brief)


def _troubles(brief: Brief) -> list[Remark]:
    return [remark for remark in (brief.lead, *brief.remarks) if remark.rating.is_trouble]


def _of_colors(dialog: JobDialog, brief: Brief) -> Iterator[str]:
    if brief.rating is Rating.GOOD and (_troubles(brief) or any(answer.warns for answer in brief.afterward)):
        yield "the card is green above a warning"
    if brief.rating is Rating.GOOD and dialog.job.phase is JobPhase.DRAFTING and dialog.job.draft.obstacle:
        yield "the card is green above a refusal"
    troubles = [remark for remark in brief.remarks if remark.rating.is_trouble]
    if any(first.rating.rank < second.rating.rank for first, second in pairwise(troubles)):
        yield "a worse remark stands below a lesser one"
    if max(Counter(remark.text for remark in _troubles(brief)).values(), default=0) > 1:
        yield "a warning is given twice"
    if max(Counter(remark.key for remark in _troubles(brief) if remark.subject).values(), default=0) > 1:
        yield "two warnings have the same code and object"


def _of_row(dialog: JobDialog, brief: Brief) -> Iterator[str]:
    topics = [answer.question.topic for answer in brief.afterward]
    if len(set(topics)) < len(topics):
        yield "the row Afterward has two items on one topic"
    checked = [answer.margin for answer in brief.afterward if answer.rating is Rating.GOOD]
    for trouble in _troubles(brief):
        margin = trouble.margin
        if margin is None and trouble.code in _RESOURCES_OF_CODES:
            margin = MarginKey(_RESOURCES_OF_CODES[trouble.code])
        if margin is not None and any(map(margin.covers, checked)):
            yield "a check mark stands under a warning on the same resource and object"
        if trouble.code == "will-not-start" and checked:
            yield "a check mark stands under VMs that won't start"
    job = dialog.job
    # A disk whose formatting is canceled stays attached, and a canceled restart still boots its guest anew.
    leaves_traces = type(job).__name__ in ("AddDiskJob", "MemoryJob")
    has_done_nothing = not leaves_traces and all(part.phase is JobPhase.CANCELED for part in job.parts)
    if job.phase is JobPhase.CANCELED and has_done_nothing and any(answer.warns for answer in brief.afterward):
        yield "a canceled job warns of what it hasn't done"


def _of_vms_that_are_off(dialog: JobDialog, brief: Brief) -> Iterator[str]:
    job = dialog.job
    vms = [job.cluster.vms[vm] for vm in job.vms if vm in job.cluster.vms]
    harm = job.harm()
    if not vms or any(vm.state is not VmState.OFF for vm in vms) or (harm is not None and harm.vms):
        return
    if "client" in brief.summary.lower() or any("blackout" in figure.label for figure in brief.figures):
        yield "a VM that is off has clients"


def _of_blackout(dialog: JobDialog, brief: Brief) -> Iterator[str]:
    if dialog.job.kind is not TaskKind.LIVE_MIGRATION or is_imported(dialog.job.cluster):
        return
    for figure in brief.figures:
        if "blackout" in figure.label and not figure.value.startswith("≈") and " to " not in figure.value:
            yield "the blackout of a live migration is forecast as if it were exact"


def _of_counts(dialog: JobDialog, brief: Brief) -> Iterator[str]:
    job = dialog.job
    on_card = re.search(r"(\d+) of \d+ VMs (will move|can start)", brief.text)
    if not job.is_for_several or on_card is None:
        return
    moves = dialog.several_vms.overview.moves
    in_list = sum(move.is_ahead or (move.vm in job.draft.leaders and move.status is not None) for move in moves)
    if not int(on_card[1]) == count_on_button(dialog) == in_list:
        yield f"the card counts {on_card[1]} VMs, the button {count_on_button(dialog)}, and the list {in_list}"


def _of_needed_memory(dialog: JobDialog, brief: Brief) -> Iterator[str]:
    outlook = dialog.job.outlook
    peak = outlook.find_peak(outlook.shown_vm)
    for figure in brief.figures:
        needed_bytes = amount_of(figure) if figure.label == "needed" else None
        if peak is not None and needed_bytes is not None and needed_bytes < 0.98 * peak.size_bytes:
            yield "the memory that is called needed is below the guest's peak"


def list_own_ratings(dialog: JobDialog) -> Iterator[str]:
    """Yield what a dialog's words warn of although the judge doesn't. No other entrance would tell it."""
    job = dialog.job
    is_judged = not job.is_simulated_failure and job.phase is JobPhase.DRAFTING and job.draft.can_be_sent
    trial = find_trial(job) if is_judged and not job.draft.is_checking else None
    if trial is None:
        return
    for warning in own_warnings(dialog.draft_brief(), *trial):
        yield f"the window rates a draft by a rule of its own: {warning.key} {warning.text}"
    is_of_draft = job.status() is None and not getattr(dialog, "shows_transcript", False)
    if is_of_draft and job.backend.is_simulated and type(dialog).brief(dialog).rating is not judge(*trial).rating:
        yield "the card has another color than the judge's"


def list_early_answers(dialog: JobDialog, brief: Brief) -> Iterator[str]:
    """Yield what a card says before its draft is judged. Only a real cluster's own cautions needn't wait."""
    job = dialog.job
    is_caution = not job.backend.is_simulated and brief.rating.is_trouble
    is_early = job.draft.is_checking or (job.draft.can_be_sent and job.forecast.is_coming)
    is_of_draft = not getattr(dialog, "shows_transcript", False)
    if is_early and is_of_draft and not is_caution and (brief.rating, brief.code) != (Rating.UNKNOWN, PENDING):
        yield "the card has an answer before the judgment"


class Headlines:
    """The headlines that one dialog has shown for its present requests, since the user last changed the lab."""

    def __init__(self) -> None:
        self._basis: object = None
        self._shown: list[str] = []

    def follow_job(self, job: Job) -> None:
        """Begin anew if the question is another one. That can be over before the card is drawn."""
        asked = (job.draft.requests, job.draft.wanted, job.draft.input_error)
        basis = (asked, job.draft.is_checking, user_changes(job.bridge), job.bridge.revision)
        if basis != self._basis:
            self._basis = basis
            self._shown = []

    def list_returns(self, job: Job, brief: Brief) -> Iterator[str]:
        """Note a card, and yield a law if its headline has come, gone and come back."""
        self.follow_job(job)
        if not job.draft.requests:
            return  # Without a change, Memory's card follows the guest and the slider.
        headline = brief.lead.text
        if headline in self._shown[-1:]:
            return
        if headline in self._shown:
            yield f"a headline has come, gone and come back: {self._shown}"
        self._shown.append(headline)


def watch_cards(monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    """The body of the fixture that fails a story if one of its cards has broken a law."""
    faults: dict[str, str] = {}
    headlines: WeakKeyDictionary[JobDialog, Headlines] = WeakKeyDictionary()
    show_answer = JobDialog._show_answer

    follow_job = JobDialog._on_change

    def follow_and_note(dialog: JobDialog) -> None:
        if dialog in headlines:
            headlines[dialog].follow_job(dialog.job)
        follow_job(dialog)

    def show_and_check(dialog: JobDialog) -> None:
        earlier = dialog.answer.brief
        show_answer(dialog)
        brief = dialog.answer.brief
        if brief is earlier:
            return
        laws = list(list_own_ratings(dialog))
        job = dialog.job
        if not job.is_simulated_failure and job.phase is JobPhase.DRAFTING and job.status() is None:
            laws += list_early_answers(dialog, brief)
            laws += headlines.setdefault(dialog, Headlines()).list_returns(job, brief)
        else:
            headlines.pop(dialog, None)
        if type(dialog.job).__name__ in JOBS:
            laws += broken_laws(dialog, brief)
        for law in laws:
            faults.setdefault(law, f"{dialog.windowTitle()}: {brief.text} {brief.figures_text} {brief.afterward_text}")

    monkeypatch.setattr(JobDialog, "_show_answer", show_and_check)
    monkeypatch.setattr(JobDialog, "_on_change", follow_and_note)
    yield
    assert not faults, faults
