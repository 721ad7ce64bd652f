"""Power optimization: nodes that aren't needed at certain hours are drained and turned off.

Modeled on System Center's power optimization (VMM 2012): it requires automatic load balancing, keeps quorum, and leaves
clusters of up to four nodes alone. It turns off at most one of five or six nodes, two of seven or eight, and so on,
unless `least_nodes` says otherwise. A node's power consumption is our assumption.
"""

from __future__ import annotations

import enum
from collections.abc import Iterable

import msgspec

from hvgui.cluster.hours import is_within, seconds_left
from hvgui.cluster.ids import NodeId
from hvgui.cluster.nodes import Node
from hvgui.cluster.units import NANOSECONDS

LEAST_CLUSTER = 5
"""VMM turns no nodes off in smaller clusters."""


class PowerSaving(msgspec.Struct, frozen=True, omit_defaults=True):
    """The settings of power optimization."""

    is_on: bool = False
    """It acts only while the load watch is automatic."""
    from_hour: float | None = None
    """Hours of the lab's day in which nodes may be off (past midnight if they end before they begin); None: all."""
    until_hour: float | None = None
    least_nodes: int = 0
    """Minimum nodes that stay in service. 0: VMM's rule."""
    rest_seconds: int = 1800
    """How long no node is turned off after a node was turned on."""
    node_watts: float = 200.0
    """The power consumption of an idle node. This is an assumption, roughly that of a two-socket server from 2009."""

    def may_act_at(self, time_ns: int) -> bool:
        """Return whether nodes may be off at a moment of the lab's clock."""
        return is_within(self.from_hour, self.until_hour, time_ns)

    def seconds_left(self, time_ns: int) -> float:
        """Return the seconds until nodes have to be on again."""
        return seconds_left(self.from_hour, self.until_hour, time_ns)

    def least_in_service(self, members: int) -> int:
        """Return how many nodes have to stay on in a cluster of this size."""
        if self.least_nodes:
            return self.least_nodes
        return members if members < LEAST_CLUSTER else members - (members - 3) // 2


class PowerStep(enum.Enum):
    """What power optimization is doing."""

    NONE = "none"
    EMPTYING = "emptying"
    """A node is being emptied, and is then turned off."""


class PowerCourse(msgspec.Struct, frozen=True, omit_defaults=True):
    """The progress of power optimization. The nodes' own records say which of them are off."""

    step: PowerStep = PowerStep.NONE
    node: NodeId | None = None
    """The node that is being emptied."""
    reason: str = ""
    """Why it is being emptied."""
    changed_ns: int = -1
    """When a node was last turned on."""
    tried_ns: int = -1
    """When the search for a node to turn off last found none."""
    covered_ns: int = 0
    """When N-1 capacity was last checked."""
    serving: tuple[NodeId, ...] = ()
    """Nodes that were in service then."""
    woken: tuple[NodeId, ...] = ()
    """Nodes that are booting, and get VMs once they have joined."""
    kept_on: tuple[NodeId, ...] = ()
    """Nodes that a user has turned on. They stay on until the scheduled hours begin again."""
    saved_ns: int = 0
    """The total time that nodes were off, excluding nodes that are still off."""


def saved_node_seconds(course: PowerCourse, nodes: Iterable[Node], now_ns: int) -> float:
    """Return how long nodes have been off to save power, added up over all nodes."""
    still = sum(max(0, now_ns - (node.saving_since_ns or 0)) for node in nodes if node.saves_power)
    return (course.saved_ns + still) / NANOSECONDS


def saved_kilowatt_hours(settings: PowerSaving, course: PowerCourse, nodes: Iterable[Node], now_ns: int) -> float:
    """Return an estimate of the saved energy: the time that nodes were off, times the power of an idle node."""
    return saved_node_seconds(course, nodes, now_ns) * settings.node_watts / 3.6e6
