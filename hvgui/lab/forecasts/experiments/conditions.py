"""What the experiments on all jobs share. Each kind has its own conditions, route, trial and forecast."""

import enum
from collections.abc import Callable
from typing import Any, Protocol

from hvgui.cluster.cluster import Cluster

Pause = Callable[[], None]
"""Called between steps. It raises an exception if the result is no longer wanted."""
BATCH_SECONDS = 0.15
"""Processor time after which trials are handed in, so that a track fills in while the others are tried."""


class Notice(enum.Enum):
    """Whether the clients of a migration, or the other VMs on a storage, would notice a job."""

    NO = enum.auto()
    MAYBE = enum.auto()
    """Only at one end of the range of a real cluster's speed."""
    YES = enum.auto()
    UNKNOWN = enum.auto()
    """The job didn't succeed, or its figures only describe a stand-in."""


class Route(Protocol):
    """A job with the devices that it really uses."""

    @property
    def real(self) -> Any:
        """The job's conditions as the lab has them."""

    @property
    def has_tracks(self) -> bool:
        """Whether trials can tell where others would notice it."""

    def why_refused(self, cluster: Cluster, conditions: Any) -> str:
        """Return why a lab can't have these conditions, or an empty string."""


class Trial(Protocol):
    """What one run has found, for the track of a slider."""

    @property
    def conditions(self) -> Any:
        """What was tried."""

    @property
    def notice(self) -> Notice:
        """Whether others would notice the job."""


class TriedForecast(Protocol):
    """The forecast of a job under some conditions, with its graphs."""

    @property
    def trial(self) -> Trial:
        """What the forecast adds to the tracks."""

    @property
    def is_sketch(self) -> bool:
        """Whether the forecast still lacks what the judge needs."""
