"""Load balancing and power optimization: their settings, recommendations and progress.

There are two balancers. `LoadWatch` has the settings of hvgui's own, which makes recommendations ("tips").
`AutoBalancer` has those of the VM load balancing that is built into Windows Server from 2016 on.

The meaning of each aggressiveness level is our own, because Microsoft publishes no values for its five levels.

Power optimization is modeled on that of System Center (VMM 2012): it requires automatic load balancing, keeps quorum,
and leaves clusters of up to four nodes alone. It turns off at most one of five or six nodes, two of seven or eight, and
so on, unless `least_nodes` says otherwise. A node's power consumption is our assumption.
"""

import enum
from collections.abc import Iterable

import msgspec

from hvgui.cluster.records.nodes import Node
from hvgui.cluster.values.ids import NodeId, TaskId, VmId
from hvgui.cluster.values.units import NANOSECONDS, is_within, seconds_left

WINDOW_SAMPLES = 30
"""A node's load is the mean of this many samples, evenly spread over the window."""

MEAN_SECONDS = 300
"""The cluster's own balancer averages processor load over this period, which is Microsoft's."""
EVERY_SECONDS = 1800
"""How often the balancer runs, in addition to when a node joins."""

ABOVE_AVERAGE = 0.05
"""The margin above the average at the highest level."""

MIN_CLUSTER = 5
"""VMM turns no nodes off in smaller clusters."""


class Policy(enum.Enum):
    """Whether a plan spreads the load over all nodes or uses as few nodes as possible."""

    SPREAD = "spread"
    """Every node gets the same load."""
    PACK = "pack"
    """As few nodes as can host everything, so that the others can be turned off."""


class WatchMode(enum.Enum):
    """Whether recommendations are made, and whether they are implemented manually or automatically."""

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


_RESOURCE_INDEX = {resource: place for place, resource in enumerate(WatchedResource)}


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


class PowerSaving(msgspec.Struct, frozen=True, omit_defaults=True):
    """The settings of power optimization."""

    is_on: bool = False
    """Power optimization acts only while the load watch is automatic."""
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
        return members if members < MIN_CLUSTER else members - (members - 3) // 2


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
        return self.limits[_RESOURCE_INDEX[resource]]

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
        """Return the interval between samples, in whole seconds."""
        return max(1, self.window_seconds // WINDOW_SAMPLES)

    def acts_at(self, time_ns: int) -> bool:
        """Return whether automatic load balancing may migrate VMs at a moment of the lab's clock."""
        return is_within(self.quiet_from_hour, self.quiet_until_hour, time_ns)

    @property
    def saves_power(self) -> bool:
        """Return whether power optimization may turn off nodes."""
        return self.power.is_on and self.mode is WatchMode.AUTOMATIC


class TipState(enum.Enum):
    """Whether a recommendation is open, dismissed or being implemented."""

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


class BalancerMode(enum.Enum):
    """When the cluster balances automatically (`AutoBalancerMode`)."""

    OFF = "off"
    ON_JOIN = "when a node joins"
    ALWAYS = "always"


class BalancerLevel(enum.Enum):
    """The load above which VMs are moved off a node (`AutoBalancerLevel`)."""

    LOW = "low"
    """Above 80 % of its memory or processors."""
    MEDIUM = "medium"
    """Above 70 %."""
    HIGH = "high"
    """More than 5 % above the average of all nodes."""


LIMITS = {BalancerLevel.LOW: 0.8, BalancerLevel.MEDIUM: 0.7}


class AutoBalancer(msgspec.Struct, frozen=True, omit_defaults=True):
    """The settings of Windows' own VM load balancing.

    They only have an effect on platforms that have it, and while hvgui's load balancing is off.
    """

    mode: BalancerMode = BalancerMode.ALWAYS
    level: BalancerLevel = BalancerLevel.LOW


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
    """Why the node is being emptied."""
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
    still_off_ns = sum(max(0, now_ns - (node.saving_since_ns or 0)) for node in nodes if node.saves_power)
    return (course.saved_ns + still_off_ns) / NANOSECONDS


def saved_kilowatt_hours(settings: PowerSaving, course: PowerCourse, nodes: Iterable[Node], now_ns: int) -> float:
    """Return an estimate of the saved energy: the time that nodes were off, times the power of an idle node."""
    return saved_node_seconds(course, nodes, now_ns) * settings.node_watts / 3.6e6
