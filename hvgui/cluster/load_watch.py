"""The settings of load balancing, and its recommendations. In practice, SCOM and VMM with PRO do this.

The meaning of each aggressiveness level is our own, because Microsoft publishes no values for its five levels.
"""

from __future__ import annotations

import enum

import msgspec

from hvgui.cluster.balance_plan import Policy
from hvgui.cluster.hours import is_within
from hvgui.cluster.ids import NodeId, TaskId, VmId
from hvgui.cluster.power_saving import PowerSaving

WINDOW_SAMPLES = 30
"""A node's load is the mean of this many samples, evenly spread over the window."""


class WatchMode(enum.Enum):
    """Whether recommendations are made at all, and carried out by people or automatically."""

    OFF = "off"
    MANUAL = "manual"
    """Tips wait for a user to implement them."""
    AUTOMATIC = "automatic"
    """Tips are implemented immediately, or during the quiet hours if there are any."""


class WatchedResource(enum.Enum):
    """The resources that can be overloaded."""

    PROCESSORS = "processors"
    MEMORY = "memory"
    DISK = "disk"
    NETWORK = "network"


_PLACE_OF = {resource: place for place, resource in enumerate(WatchedResource)}


class Patience(msgspec.Struct, frozen=True):
    """The values that an aggressiveness level stands for."""

    samples: int
    """How many samples the mean has to stay above its limit before a tip is raised."""
    margin: float
    """How far below its limits a node has to stay after it receives a VM."""


PATIENCE = {
    1: Patience(30, 0.25),
    2: Patience(15, 0.20),
    3: Patience(6, 0.15),
    4: Patience(3, 0.10),
    5: Patience(1, 0.05),
}
"""By aggressiveness: 1 moves VMs rarely, and 5 moves them readily."""


class LoadWatch(msgspec.Struct, frozen=True, omit_defaults=True):
    """The settings of load balancing. Shares are 0..1 of a node's capacity."""

    mode: WatchMode = WatchMode.OFF
    aggressiveness: int = 3
    """1..5; see `PATIENCE`."""
    window_seconds: int = 300
    """The period over which the load is averaged (60..86,400)."""
    quiet_from_hour: float | None = None
    """Hours of the lab's day in which AUTOMATIC moves VMs (past midnight if they end before they begin); None: all."""
    quiet_until_hour: float | None = None
    processors_limit: float = 0.85
    memory_limit: float = 0.92
    disk_limit: float = 0.8
    network_limit: float = 0.8
    hysteresis: float = 0.1
    """How far below its limit the mean has to fall before the tip is withdrawn."""
    placement: Policy = Policy.SPREAD
    """How nodes are rated when a VM is placed."""
    power: PowerSaving = PowerSaving()

    def limit(self, resource: WatchedResource) -> float:
        """Return the share of a resource above which a node is overloaded."""
        return self.limits[_PLACE_OF[resource]]

    @property
    def limits(self) -> tuple[float, ...]:
        """Return the limits of all resources, in the order of `WatchedResource`."""
        return (self.processors_limit, self.memory_limit, self.disk_limit, self.network_limit)

    @property
    def only_limits(self) -> LoadWatch:
        """Return settings that move nothing, but consider the same nodes overloaded."""
        return LoadWatch(processors_limit=self.processors_limit, memory_limit=self.memory_limit)

    @property
    def sample_seconds(self) -> int:
        """Return the whole seconds between two samples."""
        return max(1, self.window_seconds // WINDOW_SAMPLES)

    def acts_at(self, time_ns: int) -> bool:
        """Return whether automatic load balancing may migrate VMs at a moment of the lab's clock."""
        return is_within(self.quiet_from_hour, self.quiet_until_hour, time_ns)

    @property
    def saves_power(self) -> bool:
        """Return whether power optimization may turn off nodes."""
        return self.power.is_on and self.mode is WatchMode.AUTOMATIC


class TipState(enum.Enum):
    """Whether a recommendation is open, dismissed or being carried out."""

    OPEN = "open"
    DISMISSED = "dismissed"
    """A user has dismissed it. It stays hidden until the load has fallen."""
    UNDER_WAY = "under way"


class Tip(msgspec.Struct, frozen=True, omit_defaults=True):
    """A recommendation for an overloaded node: the migration that would help. Each node has one at a time."""

    id: int
    """Never used twice."""
    raised_ns: int
    node: NodeId
    resource: WatchedResource
    share: float
    """The window's mean when the tip was raised or last updated."""
    limit: float
    reason: str
    """A sentence."""
    evidence: tuple[float, ...] = ()
    """The samples of the window, oldest first."""
    state: TipState = TipState.OPEN
    vm: VmId | None = None
    """The VM to move. None: no node can host any of them."""
    target: NodeId | None = None
    seconds: float = 0.0
    """The migration's forecast from the pre-copy model."""
    blackout_seconds: float = 0.0
    source_after: float = 0.0
    """Share of the resource on the node without the VM."""
    target_before: float = 0.0
    target_after: float = 0.0
    task: TaskId | None = None
    """The migration that carries it out."""


class Tips(msgspec.Struct, frozen=True, omit_defaults=True):
    """All recommendations, oldest first."""

    all: tuple[Tip, ...] = ()

    def of(self, node: NodeId) -> Tip | None:
        """Return the recommendation for a node."""
        return next((tip for tip in self.all if tip.node == node), None)

    def with_id(self, number: int) -> Tip | None:
        """Return the recommendation with this ID."""
        return next((tip for tip in self.all if tip.id == number), None)
