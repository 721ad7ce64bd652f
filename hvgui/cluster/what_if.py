"""The results of what-if analyses: what happens to the VMs if nodes fail or are drained, or if the load grows."""

from __future__ import annotations

import enum

import msgspec

from hvgui.cluster.assessment import Assessment, Statement
from hvgui.cluster.ids import NodeId, SanId, VmId


class WhatIfKind(enum.Enum):
    """What is tried in a case."""

    CRASH = "crash"
    DRAIN = "drain"
    LOAD = "more load"
    SITE = "site fails"
    RACK = "rack fails"
    CHASSIS = "chassis fails"

    @property
    def is_loss(self) -> bool:
        """Return whether nodes or SANs fail in this kind of case."""
        return self is WhatIfKind.CRASH or self.is_place

    @property
    def is_place(self) -> bool:
        """Return whether everything in one place fails."""
        return self in PLACE_KINDS


PLACE_KINDS = (WhatIfKind.SITE, WhatIfKind.RACK, WhatIfKind.CHASSIS)
"""The largest first."""


class WhatIfCase(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """One case to try, such as the failure of a node."""

    kind: WhatIfKind
    nodes: tuple[NodeId, ...] = ()
    """The nodes that crash at the same instant, or the one that is drained."""
    load_factor: float = 1.0
    """For LOAD: the factor for every guest's load."""
    place: str = ""
    """SITE, RACK, CHASSIS: its name."""
    sans: tuple[SanId, ...] = ()
    """The SANs that fail at the same instant."""
    witness: bool = False
    """Whether the file share witness fails as well."""


class VmFate(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """What happened to a VM that was affected."""

    vm: VmId
    down_seconds: float | None = 0.0
    """Its downtime or, for a live migration, its blackout. None: it didn't recover."""
    node: NodeId | None = None
    """Where it runs at the end."""
    why: str = ""
    """Why it didn't recover, stayed behind, or is starved of resources."""
    connections_lost: int = 0
    streams_stalled: int = 0
    is_clustered: bool = True
    """A VM that isn't clustered waits for its node, whatever capacity the others have."""
    is_storage_lost: bool = False
    """Whether it doesn't recover because a SAN with its disks has failed too."""

    @property
    def clients_notice(self) -> bool:
        """Return whether the clients of the VM notice it."""
        return bool(self.connections_lost or self.streams_stalled)


class WhatIfOutcome(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The result of one case."""

    case: WhatIfCase
    fates: tuple[VmFate, ...] = ()
    """By VM ID. Unaffected VMs are left out."""
    seconds: float = 0.0
    """The time until the cluster had settled."""
    has_quorum: bool = True
    overloaded: tuple[NodeId, ...] = ()
    """Nodes whose processors or memory are used above the limits afterwards."""
    refused: str = ""
    """Why it could not be tried."""
    troubles: tuple[Statement, ...] = ()
    """Overload, broken rules and full volumes that are new afterwards, or worse."""

    @property
    def stays_down(self) -> tuple[VmFate, ...]:
        """Return the VMs that stay offline."""
        return tuple(fate for fate in self.fates if fate.down_seconds is None)

    @property
    def left_behind(self) -> tuple[VmFate, ...]:
        """Return the VMs that a drain couldn't move."""
        return tuple(fate for fate in self.fates if fate.why and fate.down_seconds is not None)

    @property
    def longest_down_seconds(self) -> float:
        """Return the longest downtime of the VMs that were restarted."""
        return max((fate.down_seconds for fate in self.fates if fate.down_seconds is not None), default=0.0)

    @property
    def is_anything_back(self) -> bool:
        """Return whether any VM recovered, so that there are times to show."""
        return not self.fates or len(self.stays_down) < len(self.fates)

    @property
    def clients(self) -> int:
        """Return the VMs whose clients notice the failure."""
        return sum(fate.clients_notice for fate in self.fates)

    @property
    def is_survived(self) -> bool:
        """Return whether the cluster and all of its clustered VMs are running again. That is N-1 capacity."""
        return not self.clustered_down and self.has_quorum and not self.refused

    @property
    def clustered_down(self) -> tuple[VmFate, ...]:
        """Return the clustered VMs that stay offline."""
        return tuple(fate for fate in self.stays_down if fate.is_clustered)


class RoomLeft(msgspec.Struct, frozen=True):
    """How many more VMs like a given one the whole cluster can host."""

    like: VmId
    memory_bytes: int
    in_all: int
    covered: int
    """How many fit while keeping N-1 capacity for every node."""
    why: str = ""
    """What runs out first, as a sentence."""
    why_covered: str = ""
    """A sentence on which node would lose N-1 capacity with one more VM. Empty if `why` is the limiting factor."""


class WhatIfReport(msgspec.Struct, frozen=True):
    """The results of all cases, and their conclusions."""

    cluster: str
    time_ns: int
    """The moment of the lab's clock at which everything was tried."""
    outcomes: tuple[WhatIfOutcome, ...]
    is_complete: bool
    """False: it was canceled."""
    room: RoomLeft | None
    survives: int
    """How many nodes can fail at once, in any combination, as far as that was tried."""
    conclusion: str
    """A sentence."""
    assessment: Assessment = Assessment()
    """The assessment of the current cluster, including the results of any simulated failures."""
    warnings: tuple[str, ...] = ()
    """Sentences on what `conclusion` omits: current problems, and those after the cases."""

    @property
    def has_trouble(self) -> bool:
        """Return whether anything needs attention, now or after the loss or the drain of one node."""
        return bool(self.assessment.troubles or self.warnings)

    def of_nodes(self, kind: WhatIfKind, nodes: tuple[NodeId, ...]) -> WhatIfOutcome | None:
        """Return the result of the case with these nodes."""
        wanted = tuple(sorted(nodes))
        return next((one for one in self.outcomes if one.case.kind is kind and one.case.nodes == wanted), None)
