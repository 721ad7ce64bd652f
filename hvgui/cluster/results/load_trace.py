"""The recent loads of the nodes as automatic balancing measures them, and what it has made of them.

Loads are shares of a node's capacity. NaN stands for a node that is down, or for what wasn't measured or judged.
"""

from typing import NamedTuple

from hvgui.cluster.records.balancing import WatchedResource
from hvgui.cluster.results.metrics import Column
from hvgui.cluster.values.ids import VmId


class LoadSeries(NamedTuple):
    """Loads over time."""

    seconds: Column
    shares: Column
    """By moment, resource and node ID."""


class MoveCause(NamedTuple):
    """The overload for which automatic balancing has chosen a VM."""

    noticed_ns: int
    resource: WatchedResource
    share: float
    mean_seconds: int
    """The period of which `share` is the average. 0: it's the load of that moment."""
    is_automatic: bool
    """False: the move had to wait for a user."""


class LoadTrace(NamedTuple):
    """The loads up to the moment that is shown."""

    loads: LoadSeries
    judged: LoadSeries
    """What was compared with the limits."""
    limits: Column
    """By resource."""
    causes: dict[tuple[VmId, int], MoveCause]
    """By VM, and the moment at which its move began."""
