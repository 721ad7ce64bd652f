"""Simulates cases in the session's worker processes, and again whenever the lab has changed."""

from collections.abc import Callable, Sequence
from concurrent.futures import Future
from typing import TYPE_CHECKING

from PySide6.QtCore import QObject, Signal

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.what_if import WhatIfCase, WhatIfOutcome, WhatIfReport
from hvgui.gui.model.live_query import LiveQuery
from hvgui.gui.model.scheduling.plain_timer import timer

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge
    from hvgui.lab.what_if.background import Study

_POLL_MS = 100
_DEBOUNCE_MS = 300


class StudyRun(QObject):
    """Runs one study at a time. `cases` returns its cases for the lab as it is then."""

    outdated = Signal()
    """Emitted when the results are gone, because the lab has changed or other cases are wanted."""
    began = Signal()
    outcomes_arrived = Signal(object)
    """Emitted with the outcomes that are new."""
    ended = Signal()
    """Emitted when there is a `report`, or an `error`."""

    def __init__(self, bridge: Bridge, cases: Callable[[], Sequence[WhatIfCase]], parent: QObject) -> None:
        super().__init__(parent)
        self._bridge = bridge
        self._cases = cases
        self._study: Study | None = None
        self.cases: Sequence[WhatIfCase] = ()
        self.outcomes: dict[WhatIfCase, WhatIfOutcome] = {}
        self.report: WhatIfReport | None = None
        self.error = ""
        self._timer = timer("what-if progress", self, self._collect, _POLL_MS, repeats=True)
        self._query = LiveQuery(
            "what if", bridge, self, self._begin, debounce_ms=_DEBOUNCE_MS, depends_on=self._placement
        )
        self._query.outdated.connect(self._forget)
        self._query.began.connect(self.began)
        self._query.answered.connect(self._end)
        self._query.failed.connect(self._fail)

    @property
    def cluster(self) -> Cluster:
        """The cluster that the outcomes are about."""
        if self._study and self._study.cluster:
            return self._study.cluster
        return self._bridge.cluster

    @property
    def is_busy(self) -> bool:
        """Whether a study is running, or about to."""
        return self.report is None and not self.error

    @property
    def seconds_left(self) -> float | None:
        """An estimate from the cases so far, or None if there are too few."""
        if self._study is None or len(took := self._study.took) < 2:
            return None
        mean_seconds = sum(seconds for _, seconds in took) / len(took)
        return mean_seconds * (len(self.cases) - len(took)) / self._study.workers

    def start(self) -> None:
        """Start over at once, because other cases are wanted."""
        self.start_soon()
        self._query.hurry()

    def start_soon(self) -> None:
        """Start over once the user has stopped typing."""
        self._query.ask()
        self._forget()

    def watch(self, *, is_wanted: bool) -> None:
        """Say whether the results are on screen. A study that is interrupted starts over when they are again."""
        self._query.watch(is_wanted=is_wanted)
        if not is_wanted:
            self._timer.stop()

    def cancel(self) -> None:
        """End the study. Its report then has the outcomes so far."""
        if self._study is not None:
            self._study.cancel()

    def follow_time(self) -> None:
        """Start over if nodes have failed or VMs have moved by themselves. A long study may finish first."""
        if self.report is not None and self.report.is_complete:
            self._query.look_for_change()

    def _placement(self) -> object:
        cluster = self._bridge.cluster
        nodes = [node.state for node in cluster.nodes.values()]
        return nodes, [(vm.owner, vm.state) for vm in cluster.vms.values()], cluster.pool.drives

    def _forget(self) -> None:
        self._timer.stop()
        self._study = None
        self.cases = ()
        self.outcomes = {}
        self.report = None
        self.error = ""
        self.outdated.emit()

    def _begin(self) -> Future[WhatIfReport]:
        self._forget()
        self.cases = self._cases()
        self._study = self._bridge.session.study(self.cases)
        self._timer.start()
        return self._study.answer

    def _collect(self) -> None:
        if self._study is not None and (news := self._study.news()):
            self.outcomes.update((outcome.case, outcome) for outcome in news)
            self.outcomes_arrived.emit(news)

    def _end(self, report: WhatIfReport) -> None:
        self._collect()
        self._timer.stop()
        self.report = report
        self.ended.emit()

    def _fail(self, why: str) -> None:
        self._timer.stop()
        self.error = why
        self.ended.emit()
