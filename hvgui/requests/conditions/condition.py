"""A condition of a job: something that must hold, or Windows refuses the job, fails midway or surprises the user.

A condition decides nothing itself. The request's `check` does, so that every place gets the same answer. The condition
names the problems that belong to it, and may offer a fix. It is unknown if a check for one of them couldn't run.
"""

import enum
from collections.abc import Callable
from dataclasses import dataclass

from hvgui.cluster.cluster import Cluster
from hvgui.requests.core.problems import Problem
from hvgui.requests.core.request import Request


class Handling(enum.Enum):
    """The most that hvgui does if a condition doesn't hold."""

    REFUSES = enum.auto()
    WARNS = enum.auto()
    FORECASTS = enum.auto()
    """No check can pass it: the forecast shows the effect."""
    PREVENTS = enum.auto()
    """The request and its script avoid it, or the script checks it on the cluster before its first change."""
    CANNOT_KNOW = enum.auto()


@dataclass(frozen=True)
class Fix:
    """A remedy that hvgui can apply, as a button beside the answer."""

    label: str
    """Verb first: `Eject the ISO`, `Use Volume4`."""
    first: tuple[Request, ...] = ()
    """Requests that change the lab, so that the job can go ahead."""
    instead: Request | None = None
    """The job's request with other choices. It only changes the form."""
    question: str = ""
    """What to confirm first. Empty: nothing."""

    @property
    def steps(self) -> tuple[Request, ...]:
        """What the condition changes in the cluster before the job."""
        return self.first


@dataclass(frozen=True)
class Condition[R: Request]:
    """One row of a job's table. `R` stands for the kinds of request that the job sends."""

    key: str
    """Such as `M1`. Keys never change."""
    holds: str
    """What must hold, without names or a period: `The target has enough memory`."""
    handling: Handling
    remedy: str
    """What to do otherwise, for the guide. A problem has its own remedy, with names."""
    codes: tuple[str, ...] = ()
    """The codes of the problems that say that it doesn't hold. For a check of Health, the kind of its finding.
    A blind spot that no problem stands for has a code of its own."""
    applies: Callable[[Cluster, R], bool] | None = None
    """Whether the condition concerns this request at all. None: always."""
    fix: Callable[[Cluster, R, Problem], Fix | None] | None = None
    needs_cluster: bool = False
    """Whether only a failover cluster has it. A standalone host doesn't list it."""
    on_host: str = ""
    """What must hold on a standalone host, if `holds` speaks of nodes."""

    def covers(self, problem: Problem) -> bool:
        """Return whether a problem says that it doesn't hold."""
        return problem.condition_code in self.codes


@dataclass(frozen=True)
class JobConditions[R: Request]:
    """All conditions of one job."""

    job: str
    kinds: tuple[type[R], ...]
    conditions: tuple[Condition[R], ...]
    lists_other_problems: bool = False
    """Whether the table only has the usual conditions, and any other problem is listed as it comes."""
