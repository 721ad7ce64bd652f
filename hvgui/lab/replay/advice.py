"""What the window asks about the replay of an outage, and what it gets."""

import enum
from pathlib import Path

import msgspec

from hvgui.cluster.results.incident import IncidentAccount
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import nanoseconds
from hvgui.lab.messages.errors import LabError
from hvgui.requests.core.request import Request

MAX_PRECAUTIONS = 3
LEAD_NS = nanoseconds(30.0)
"""A replay begins up to so long before the failure."""
_STANDSTILL_NS = nanoseconds(600.0)
"""An outage that hasn't ended is compared for this long after its last change."""


class ReplayQuestion(msgspec.Struct, frozen=True):
    """An outage, as it's known at a moment."""

    account: IncidentAccount
    now_ns: int

    @property
    def until_ns(self) -> int:
        """Return how far the replay is compared. Days in which VMs have only stayed down aren't simulated."""
        if self.account.ended_ns is not None:
            return self.account.ended_ns
        spans = [span for part in self.account.parts for span in part.spans]
        spans += [span for vm in self.account.vms for span in vm.spans]
        changed_ns = max((span.ended_ns or span.began_ns for span in spans), default=self.account.began_ns)
        return min(self.now_ns, changed_ns + _STANDSTILL_NS)


class PrecautionKind(enum.Enum):
    """The changes that are tried."""

    ISOLATION_WAIT = "isolation-wait"
    PRIORITY = "priority"
    ANTI_AFFINITY = "anti-affinity"
    WITNESS = "witness"
    MEMORY = "memory"


class Precaution(msgspec.Struct, frozen=True):
    """A change to the cluster before the failure."""

    kind: PrecautionKind
    title: str
    requests: tuple[Request, ...]
    drawback: str
    """The part of the precaution's price that this outage can't show."""
    placements: tuple[tuple[VmId, NodeId], ...] = ()
    """VMs that are on another node from the start. Migrating them would delay the failure."""
    favored_vm: str = ""
    """The VM that is meant to gain, even at the expense of others."""


class PrecautionEffect(msgspec.Struct, frozen=True):
    """How the replay with a precaution differs from the one without it, by the names of the VMs."""

    spared: tuple[str, ...]
    """The VMs that aren't interrupted at all."""
    rescued: tuple[str, ...]
    """The VMs that run again, instead of staying down."""
    stranded: tuple[str, ...]
    """The VMs that stay down, instead of running."""
    restarted: tuple[str, ...]
    """The VMs that restart, instead of continuing where they were paused."""
    saved_seconds: dict[str, float]
    """The downtime that is saved, for each VM that runs in the end either way. Negative: it takes longer."""

    @property
    def score(self) -> tuple[int, float]:
        """Return what ranks precautions: first how many more VMs run in the end, then the downtime that is saved."""
        return len(self.rescued) - len(self.stranded), sum(self.saved_seconds.values())


class HelpfulPrecaution(msgspec.Struct, frozen=True):
    """A row of What would have helped."""

    precaution: Precaution
    effect: PrecautionEffect
    gain: str
    """What the precaution improves, as a phrase to follow the title and a colon."""
    price: str


class ReplayOutcome(enum.Enum):
    """The result of asking what would have helped. Only `HELPED` comes with precautions."""

    HELPED = enum.auto()
    NOTHING_HELPS = enum.auto()
    NO_INTERRUPTION = enum.auto()
    IN_PROGRESS = enum.auto()
    DIFFERS = enum.auto()
    NOT_COMPARABLE = enum.auto()
    CAUSE_MATTERS = enum.auto()
    IMPOSSIBLE = enum.auto()
    """The cluster of that moment isn't known, or the failure isn't simulated."""


class ReplayAdvice(msgspec.Struct, frozen=True):
    """What would have helped, or why that isn't said."""

    outcome: ReplayOutcome
    sentence: str = ""
    helpful: tuple[HelpfulPrecaution, ...] = ()
    """The best one first."""
    cluster_ns: int | None = None
    """The moment whose cluster was simulated."""


class ReplayLabOrder(msgspec.Struct, frozen=True):
    """The lab that Replay in a lab or Try in a lab asks for."""

    name: str
    precaution: Precaution | None = None


class ReplayLab(msgspec.Struct, frozen=True):
    """A saved lab in which the failure is about to happen. The moments are on its own clock."""

    path: Path
    began_ns: int
    ended_ns: int


class NoReplayError(LabError):
    """An outage can't be replayed. The sentence says why."""


def unknown_cluster(reason: str) -> NoReplayError:
    """Return the error for an outage before which the cluster isn't known. `reason` follows "because"."""
    return NoReplayError(f"The cluster of that moment isn't known because {reason}, so this can't be replayed.")
