"""The nodes and volumes of whose room a job's answer warns. Pictures color those, and have no judge of their own."""

from collections.abc import Iterable, Iterator
from typing import Any

from hvgui.cluster.results.afterward import AfterwardAnswer, MarginKey, ObservedAnswer, StandingQuestion
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.gui.jobs.job import Job
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.space.room import RoomPlace
from hvgui.requests.checks.memory.memory_shortage import DEMAND_ABOVE_LIMIT


class WarnedPlaces:
    """Keeps the last places while the next forecast is calculated, so that nothing flickers with each key."""

    def __init__(self, job: Job[Any]) -> None:
        self._job = job
        self.places: set[RoomPlace] = set()

    def follow(self) -> set[RoomPlace]:
        """Return the places for the job as it is now."""
        job = self._job
        if job.phase is not JobPhase.DRAFTING:
            self.places = _places_of(_margins_of(job.afterward.answers))
        elif (harm := job.harm()) is not None:
            # A guest that its own maximum holds back doesn't lack room.
            risks = (risk for risk in harm.caveats if risk.rating.is_trouble and risk.code != DEMAND_ABOVE_LIMIT)
            of_checks = filter(None, (risk.margin for risk in risks))
            self.places = _places_of((*of_checks, *_margins_of(harm.afterward)))
        elif job.draft.obstacle:
            self.places = set()
        return self.places


def _margins_of(answers: Iterable[AfterwardAnswer]) -> Iterator[MarginKey]:
    for answer in answers:
        if answer.warns and answer.code != DEMAND_ABOVE_LIMIT:
            yield from answer.margins if isinstance(answer, ObservedAnswer) else (answer.margin,)


def _places_of(margins: Iterable[MarginKey]) -> set[RoomPlace]:
    places: set[RoomPlace] = set()
    for margin in margins:
        if margin.question is StandingQuestion.MEMORY and margin.node is not None:
            places.add(margin.node)
        elif margin.place is not None:
            places.add(StoragePlace(*margin.place))
    return places
