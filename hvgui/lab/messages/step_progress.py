"""How far a real step is with writing disks, as the window gets it."""

import enum
from typing import NamedTuple

from hvgui.exchange.recording.live_readings import FileWork


class WhyUnmeasured(enum.Enum):
    """Why a step has no percentage."""

    NO_JOB = enum.auto()
    """The step's job hasn't begun, or Hyper-V has none for this work."""
    SEVERAL_JOBS = enum.auto()
    NO_ANSWER = enum.auto()
    """The node has yet to list its jobs, or the query has failed."""


class ProgressPoint(NamedTuple):
    """One poll of a step's job."""

    seconds: float
    """On the window's clock."""
    position: float
    """How many of the step's jobs are done: 1.5 is halfway through the second."""


class StepProgress(NamedTuple):
    """What the polls have shown of a step."""

    work: FileWork | None = None
    """What the step is doing. None: that isn't known, or it has written everything."""
    why_unmeasured: WhyUnmeasured | None = WhyUnmeasured.NO_ANSWER
    """None: the last point is of the newest poll."""
    points: tuple[ProgressPoint, ...] = ()
    has_written: bool = False
    """Whether the step has written everything. It may still fail."""
    has_stopped: bool = False
    """Whether the job of a move was canceled or has failed. Only a reading tells where its files are."""
