"""Finds another choice in a job's form with which other VMs wouldn't be slow. Each is forecast before it's offered."""

from __future__ import annotations

from collections.abc import Iterator
from concurrent.futures import Future
from typing import TYPE_CHECKING, Any

from PySide6.QtCore import QObject, Signal

from hvgui.cluster.results.harm import Harm
from hvgui.gui.jobs.draft import Alternative, Draft
from hvgui.gui.model.live_query import LiveQuery
from hvgui.gui.model.scheduling.slices import Slices
from hvgui.lab.forecasts.preview import Preview, PreviewQuestion
from hvgui.requests.conditions.condition import Fix
from hvgui.requests.core.request import Request

if TYPE_CHECKING:
    from hvgui.gui.jobs.job import Job

_MAX_REMAINING_SHARE = 0.6
"""A copy that leaves its slow SAN still reads there, so it only halves the harm."""


def slows_other_vms(harm: Harm | None) -> bool:
    """Return whether a job's answer warns of slow disks."""
    return harm is not None and harm.slow_disks is not None and harm.slow_disks.rating.is_trouble


def is_cure(harm: Harm, other: Harm | None) -> bool:
    """Return whether another choice spares the slow VMs, wholly or much sooner, and has no trouble of its own."""
    if other is None or not other.is_complete or other.rating.rank > harm.rating.rank:
        return False
    if slows_other_vms(other) and _slow_vm_seconds(other) > _MAX_REMAINING_SHARE * _slow_vm_seconds(harm):
        return False
    has_new_risk = bool({risk.code for risk in other.risks} - {risk.code for risk in harm.risks})
    return not has_new_risk and {entry.vm for entry in other.vms} <= {entry.vm for entry in harm.vms}


def _slow_vm_seconds(harm: Harm) -> float:
    return 0.0 if harm.slow_disks is None else harm.slow_disks.vm_count * harm.slow_disks.seconds


class SlowDiskCure(QObject):
    """Tries the alternatives of a draft one after the other, in the background, until one is a cure."""

    found = Signal()

    def __init__(self, job: Job[Any], parent: QObject) -> None:
        super().__init__(parent)
        self.best: Fix | None = None
        self._job = job
        self._requests: tuple[Request, ...] = ()
        self._harm = Harm()
        self._untried: list[Alternative] = []
        self._listing = Slices("list other choices", self)
        self._question = LiveQuery("forecast another choice", job.bridge, self, self._send, debounce_ms=0)
        self._question.answered.connect(self._judge)
        self._question.outdated.connect(self.stop)

    def search(self, draft: Draft, harm: Harm) -> None:
        """Begin the search for a draft that slows other VMs, unless that has been done."""
        if draft.requests != self._requests:
            self.stop()
            self._requests = draft.requests
            self._harm = harm
            self._listing.begin(self._list_alternatives(draft), at_once=False)

    def stop(self) -> None:
        """Forget the cure, because the draft or the lab has changed."""
        self.best = None
        self._requests = ()
        self._untried = []
        self._listing.stop()
        self._question.watch(is_wanted=False)

    def _list_alternatives(self, draft: Draft) -> Iterator[None]:
        for alternative in draft.alternatives(self._job.cluster):
            if alternative is not None:
                self._untried.append(alternative)
            yield
        self._try_next()

    def _try_next(self) -> None:
        self._question.cancel()
        self._question.watch(is_wanted=bool(self._untried))
        self._question.ask()

    def _send(self) -> Future[Preview]:
        question = PreviewQuestion(self._untried[0].requests, (), self._job.vms, min_seconds=0.0, seconds_after=0.0)
        return self._job.bridge.session.preview(question)

    def _judge(self, preview: Preview) -> None:
        tried = self._untried.pop(0)
        if is_cure(self._harm, preview.harm):
            self.best = tried.fix
            self.found.emit()
        else:
            self._try_next()
