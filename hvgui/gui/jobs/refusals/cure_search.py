"""Finds another choice in a job's form that ends its leading warning. Each is forecast before it's offered."""

from collections.abc import Iterator
from concurrent.futures import Future
from typing import TYPE_CHECKING, Any

from PySide6.QtCore import QObject, Signal

from hvgui.cluster.results.afterward import AFTERWARD_CODES, StandingQuestion, warnings_among
from hvgui.cluster.results.harm import Harm, HarmKind
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.slow_disks import SLOW_DISKS
from hvgui.gui.model.live_query import LiveQuery
from hvgui.gui.model.scheduling.slices import Slices
from hvgui.lab.drafts.draft import Draft, Ladder
from hvgui.lab.forecasts.preview import Preview, PreviewQuestion
from hvgui.requests.conditions.condition import Fix
from hvgui.requests.core.request import Request

if TYPE_CHECKING:
    from hvgui.gui.jobs.job import Job

_WILL_NOT_START = "will-not-start"
_MAX_REMAINING_SHARE = 0.6
"""A copy that leaves its slow SAN still reads there, so it only halves the harm."""


def needs_forecast(draft: Draft, code: str) -> bool:
    """Return whether only a forecast can tell what ends a warning. A check of one new VM doesn't count the others."""
    return code in (SLOW_DISKS, *AFTERWARD_CODES) or (code == _WILL_NOT_START and len(draft.requests) > 1)


def can_be_cured(harm: Harm, code: str) -> bool:
    """Return whether a search is worthwhile. Under a red answer, a cure of a mere warning would mislead."""
    return harm.rating is Rating.WARNING or code == _WILL_NOT_START


def slows_other_vms(harm: Harm | None) -> bool:
    """Return whether a job's answer warns of slow disks."""
    return harm is not None and harm.slow_disks is not None and harm.slow_disks.rating.is_trouble


def is_cure(harm: Harm, other: Harm | None, code: str) -> bool:
    """Return whether another choice ends the warning with this code, and has no trouble of its own."""
    if other is None or not other.is_complete or other.rating.rank > harm.rating.rank:
        return False
    has_new_risk = bool({risk.code for risk in other.risks} - {risk.code for risk in harm.risks})
    if has_new_risk or not {entry.vm for entry in other.vms} <= {entry.vm for entry in harm.vms}:
        return False
    if code == _WILL_NOT_START:
        return all(entry.kind is not HarmKind.NO_START for entry in other.vms)
    if code == SLOW_DISKS:
        return _spares_slow_vms(harm, other) and _warned_questions(other) <= _warned_questions(harm)
    if slows_other_vms(other) and not slows_other_vms(harm):
        return False
    # What isn't known is no cure.
    answers = [answer for answer in other.afterward if answer.question.value == code]
    is_known = all(answer.after is not None for answer in answers)
    return is_known and _warned_questions(other) <= _warned_questions(harm) - {code}


def _warned_questions(harm: Harm) -> set[str]:
    return {answer.code for answer in warnings_among(harm.afterward)}


def _spares_slow_vms(harm: Harm, other: Harm) -> bool:
    """Return whether the slow VMs are spared wholly, or much sooner."""
    return not slows_other_vms(other) or _slow_vm_seconds(other) <= _MAX_REMAINING_SHARE * _slow_vm_seconds(harm)


def _slow_vm_seconds(harm: Harm) -> float:
    return 0.0 if harm.slow_disks is None else harm.slow_disks.vm_count * harm.slow_disks.seconds


class CureSearch(QObject):
    """Tries the alternatives of a draft one after the other, in the background, until one is a cure."""

    found = Signal()

    def __init__(self, job: Job[Any], parent: QObject) -> None:
        super().__init__(parent)
        self.best: Fix | None = None
        self._job = job
        self._subject: tuple[tuple[Request, ...], str] = ((), "")
        """The draft's requests, and the code of the warning."""
        self._harm = Harm()
        self._untried: list[Ladder] = []
        """The first ladder is halved with each forecast."""
        self._confirmed: Fix | None = None
        """The best cure of that ladder so far."""
        self._listing = Slices("list other choices", self)
        self._question = LiveQuery("forecast another choice", job.bridge, self, self._send, debounce_ms=0)
        self._question.answered.connect(self._judge)
        self._question.outdated.connect(self.stop)

    def search(self, draft: Draft, harm: Harm, code: str) -> None:
        """Begin the search for a draft whose leading warning `needs_forecast`, unless that has been done."""
        if (draft.requests, code) != self._subject:
            self.stop()
            self._subject = (draft.requests, code)
            self._harm = harm
            self._listing.begin(self._list_alternatives(draft, code), at_once=False)

    def stop(self) -> None:
        """Forget the cure, because the draft or the lab has changed."""
        self.best = None
        self._confirmed = None
        self._subject = ((), "")
        self._untried = []
        self._listing.stop()
        self._question.watch(is_wanted=False)

    def _list_alternatives(self, draft: Draft, code: str) -> Iterator[None]:
        cluster = self._job.cluster
        ladders: Iterator[Ladder | None]
        if code == SLOW_DISKS:
            ladders = (None if alternative is None else [alternative] for alternative in draft.alternatives(cluster))
        elif code == _WILL_NOT_START:
            ladders = draft.ways_to_start(cluster)
        else:
            ladders = draft.cures(cluster, StandingQuestion(code))
        for ladder in ladders:
            if ladder:
                self._untried.append(ladder)
            yield
        self._try_next()

    def _try_next(self) -> None:
        self._question.cancel()
        self._question.watch(is_wanted=bool(self._untried))
        self._question.ask()

    def _send(self) -> Future[Preview]:
        ladder = self._untried[0]
        requests = ladder[len(ladder) // 2].requests
        question = PreviewQuestion(requests, (), self._job.vms, min_seconds=0.0, seconds_after=0.0)
        return self._job.bridge.session.preview(question)

    def _judge(self, preview: Preview) -> None:
        ladder = self._untried.pop(0)
        middle = len(ladder) // 2
        _, code = self._subject
        rest = ladder[middle + 1 :]
        if is_cure(self._harm, preview.harm, code):
            self._confirmed = ladder[middle].fix
            rest = ladder[:middle]
        if rest:
            self._untried.insert(0, rest)
        elif self._confirmed is not None:
            self.best = self._confirmed
            self._untried = []
            self.found.emit()
        self._try_next()
