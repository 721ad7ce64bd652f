"""A node as a possible host of a VM: its rating in stars, what decides it, and what prevents it.

This is our own rating, since SCVMM's formula isn't published. It is based on what the node would have left with the VM,
and the scarcest of memory, processor time, virtual processors, network and disk decides. When spreading, a node with at
least half free gets five stars. When packing, the node that is fullest afterwards gets five stars, as long as a tenth
stays free.
"""

from __future__ import annotations

import enum

import msgspec

from hvgui.cluster.balance_plan import Policy
from hvgui.cluster.ids import NodeId
from hvgui.cluster.units import format_bytes, format_rate
from hvgui.requests.problems import Problem, blockers

HEADROOM = 0.1
"""When packing, a node that would have less than this left gets at most one star."""
APART_STARS = 2.0
"""Stars that a node loses if it hosts a VM that this VM should be kept apart from."""
COVER_STARS = 1.0
"""Stars that a node loses if hosting the VM would cost some node its N-1 capacity."""
LEAST_STARS = 0.5
"""Minimum stars for a node that can host the VM."""


class Purpose(enum.Enum):
    """Why nodes are rated: for a migration, a start, an import or a new VM."""

    START = "start"
    MIGRATE = "migrate"
    IMPORT = "import"
    CREATE = "create"


class Resource(enum.Enum):
    """A resource of a node that VMs use up."""

    MEMORY = "memory"
    PROCESSORS = "processors"
    VIRTUAL_PROCESSORS = "virtual processors"
    NETWORK = "network"
    DISK = "disk"


class Left(msgspec.Struct, frozen=True):
    """How much of a resource a node would have left with the VM, in bytes, processors or bytes per second. Negative:
    not enough."""

    resource: Resource
    left: float
    of: float

    @property
    def share(self) -> float:
        """Return the share of the resource that would be left, up to 1."""
        return self.left / self.of if self.of > 0.0 else 0.0

    @property
    def amounts(self) -> tuple[str, str]:
        """Return how much would be left of how much, with units."""
        return self._amount(max(0.0, self.left)), self._amount(self.of)

    def _amount(self, value: float) -> str:
        match self.resource:
            case Resource.MEMORY:
                return format_bytes(round(value))
            case Resource.NETWORK | Resource.DISK:
                return format_rate(value)
            case Resource.PROCESSORS:
                return f"{value:.1f}".removesuffix(".0")
            case Resource.VIRTUAL_PROCESSORS:
                return f"{value:.0f}"


class Target(msgspec.Struct, frozen=True):
    """A node as a place for a VM. `stars` is 0 (not suitable) to 5 in halves."""

    node: NodeId
    stars: float
    problems: tuple[Problem, ...]
    explanation: str
    """A sentence without its period: what would be left or, if the node isn't suitable, the refusal."""
    resource: str = ""
    """The name of the deciding resource or, if the node isn't suitable, the blocker's code."""
    left: float = 0.0
    """Share of it that would be left, 0..1."""
    lefts: tuple[Left, ...] = ()
    """Every resource that counts, the one that decides first."""
    uncovered: tuple[NodeId, ...] = ()
    """Nodes that would lose their N-1 capacity with the VM on this node."""
    policy: Policy = Policy.SPREAD
    is_cover_known: bool = True
    """False: more nodes may belong to `uncovered`, which only What if can tell."""

    @property
    def is_suitable(self) -> bool:
        """Return whether nothing prevents the node from hosting the VM."""
        return not blockers(self.problems)


def stars_of(left: float, policy: Policy) -> float:
    """Return the stars for a node that would have this share of its scarcest resource left."""
    if policy is Policy.SPREAD:
        return min(5.0, max(LEAST_STARS, round(left * 20) / 2))
    if left < HEADROOM:
        return 1.0 if left >= HEADROOM / 2 else LEAST_STARS
    return min(5.0, max(LEAST_STARS, round((1.0 - left + HEADROOM) * 10) / 2))


def best_first(rated: list[Target]) -> tuple[Target, ...]:
    """Return the sort key for nodes, best first."""
    return tuple(sorted(rated, key=lambda target: (not target.is_suitable, -target.stars, _place(target), target.node)))


def _place(target: Target) -> float:
    """Return the order of nodes with equal stars: for load balancing the one with more capacity left first, for
    resource maximization the one with less."""
    return -target.left if target.policy is Policy.SPREAD else target.left
