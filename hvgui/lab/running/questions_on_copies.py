"""Answers an open lab's long questions on copies of its simulation: plans, what-if analyses and comparisons."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Sequence
from concurrent.futures import Executor, Future
from functools import partial
from typing import Any, TypeVar

from hvgui.cluster.balance_plan import BalancePlan
from hvgui.cluster.ids import NodeId, VmId
from hvgui.cluster.release_courses import MishapQuestion, ReleaseCourse
from hvgui.cluster.side_by_side import SideBySide, SideQuestion
from hvgui.cluster.what_if import RoomLeft, WhatIfCase, WhatIfOutcome
from hvgui.engine.state.world import World
from hvgui.lab.balancing.plans import LoadsOf, Wish, planned_from
from hvgui.lab.forecasts.forecasters import Forecasters, Work
from hvgui.lab.forecasts.landings import landings_from
from hvgui.lab.forecasts.milestones import milestones_from
from hvgui.lab.forecasts.preview import Preview, PreviewQuestion, preview_from
from hvgui.lab.forecasts.release_comparison import releases_from
from hvgui.lab.forecasts.side_by_side import side_by_side_from
from hvgui.lab.messages.frames import Milestones
from hvgui.lab.running.long_questions import LongQuestions
from hvgui.lab.what_if.room import room_from
from hvgui.lab.what_if.studies import Studies, Study
from hvgui.lab.what_if.trial import tried_from

_T = TypeVar("_T")


class QuestionsOnCopies(ABC):
    """The part of a session that answers questions which take seconds."""

    def __init__(self, forecasters: Forecasters, reader: Executor) -> None:
        self._forecasters, self._reader = forecasters, reader
        self._studies = Studies()
        self._plans: LongQuestions[BalancePlan] = LongQuestions(forecasters, reader)
        self._rooms: LongQuestions[RoomLeft | None] = LongQuestions(forecasters, reader)
        self._pairs: LongQuestions[SideBySide] = LongQuestions(forecasters, reader)
        self._releases: LongQuestions[tuple[ReleaseCourse, ...]] = LongQuestions(forecasters, reader)
        self._landings: LongQuestions[dict[VmId, NodeId]] = LongQuestions(forecasters, reader)
        self._cases: LongQuestions[WhatIfOutcome] = LongQuestions(forecasters, reader)
        self._milestones: LongQuestions[Milestones] = LongQuestions(forecasters, reader)
        self._waiting: set[Future[Any]] = set()
        """Answers that callers are waiting for."""

    @abstractmethod
    def _forked(self) -> Future[World]:
        """A copy of the world that is shown."""

    def plan(self, wish: Wish, loads: LoadsOf = LoadsOf.USUAL) -> Future[BalancePlan]:
        """Return a plan that balances the cluster. A newer call cancels an older one. The future may have a
        LabError."""
        return self._long(self._plans, partial(planned_from, wish=wish, loads=loads))

    @property
    def plan_fraction(self) -> float | None:
        """Return the progress of the newest plan, 0..1. None: there is none."""
        return self._plans.fraction

    def study(self, cases: Sequence[WhatIfCase], like: VmId | None = None) -> Study:
        """Start a what-if analysis on copies of the simulation. It also finds out how many more VMs fit. A newer one
        cancels an older one."""
        return self._studies.begin(self._forked(), cases, like)

    def try_case(self, case: WhatIfCase) -> Future[WhatIfOutcome]:
        """Return the result of one case, independently of any analysis. A newer call cancels an older one."""
        return self._long(self._cases, partial(tried_from, case=case))

    def room_left(self, like: VmId | None = None) -> Future[RoomLeft | None]:
        """Return how many more VMs like the given one fit, by default of the most common size. None: there is no such
        VM, or no node is up."""
        return self._long(self._rooms, partial(room_from, like=like))

    def landings(self) -> Future[dict[VmId, NodeId]]:
        """Return the next node of each VM that will leave a draining, isolated or failed node. A newer call cancels an
        older one."""
        return self._long(self._landings, landings_from)

    def milestones(self) -> Future[Milestones]:
        """Return when drains will end, nodes will join and failed VMs will run again. A newer call cancels an older
        one."""
        return self._long(self._milestones, milestones_from)

    def side_by_side(self, question: SideQuestion) -> Future[SideBySide]:
        """Compare the next half minute under two conditions, for example with and without SLAT."""
        return self._long(self._pairs, partial(side_by_side_from, question=question))

    def preview(self, question: PreviewQuestion) -> Future[Preview]:
        """Return the performance data that requests would lead to. Each open dialog has its own preview, so the caller
        cancels the one that it no longer needs."""
        return self._long(LongQuestions(self._forecasters, self._reader), partial(preview_from, question=question))

    def on_each_release(self, question: MishapQuestion) -> Future[tuple[ReleaseCourse, ...]]:
        """Return what a failure would do to the cluster on each release of Windows Server. A newer call cancels an
        older one."""
        return self._long(self._releases, partial(releases_from, question=question))

    @property
    def releases_fraction(self) -> float | None:
        """Return the progress of the newest comparison of releases, 0..1. None: there is none."""
        return self._releases.fraction

    def _long(self, questions: LongQuestions[_T], work: Work[_T]) -> Future[_T]:
        answer = questions.ask(self._forked(), work)
        self._waiting.add(answer)
        answer.add_done_callback(self._waiting.discard)
        return answer
