"""The bars of a lane: what a job does from when to when."""

import enum
from typing import NamedTuple


class LaneStage(enum.Enum):
    """What a job does during a stretch of its lane. The value is its name in the legend."""

    SETUP = "Set up"
    NEW_ID = "New ID"
    REGISTER = "Register"
    CREATE = "Create"
    EXPORT = "Export"
    IMPORT = "Import"
    COPY = "Copy"
    WRITE = "Write"
    MERGE = "Merge"
    ATTACH = "Attach"
    SWITCH_OVER = "Switch over"
    FORMAT = "Format"
    START = "Start"
    RESTART = "Restart"
    BLACKOUT = "Blackout"
    MOVING = "Moving"
    """A migration's steps aren't known."""
    ABANDONED = "Not completed"

    @property
    def writes(self) -> bool:
        """Whether a job on storage writes its files during this stage."""
        return self in _WRITING


_WRITING = (LaneStage.COPY, LaneStage.WRITE, LaneStage.MERGE, LaneStage.EXPORT, LaneStage.IMPORT, LaneStage.ABANDONED)


class Stretch(NamedTuple):
    """One bar of a lane."""

    stage: LaneStage
    start_ns: int
    end_ns: int
    is_forecast: bool = False
    is_mark: bool = False
    """Whether the stretch is a moment, because a lab gives this stage no length."""

    def split_at(self, now_ns: int) -> list[Stretch]:
        """Return the part that has passed, and the part that is forecast."""
        if self.start_ns < now_ns < self.end_ns:
            past = self._replace(end_ns=now_ns, is_forecast=False)
            return [past, self._replace(start_ns=now_ns, is_forecast=True)]
        return [self._replace(is_forecast=self.is_forecast or self.end_ns > now_ns)]
