"""Settings of the whole cluster for migrations, rolling maintenance and random failures.

Each random failure's kind and time depend only on the seed and the failure's number, so forks, replays and other labs
with the same seed get the same sequence.
"""

from __future__ import annotations

import enum

import msgspec

from hvgui.cluster.releases.profiles import Transport
from hvgui.cluster.values.ids import NetworkId, NodeId, VmId

SETS_HOSTS = 11
"""The functional level from which a cluster overrides its hosts' number of live migrations."""


class MigrationSettings(msgspec.Struct, frozen=True, omit_defaults=True):
    """Settings for live migration and storage migration. None: the platform's default."""

    transport: Transport | None = None
    simultaneous: int | None = None
    """Live migrations per node (`MaximumParallelMigrations`); it overwrites what the hosts are set to."""
    storage_simultaneous: int | None = None
    """Storage migrations per node (`MaximumStorageMigrations`)."""
    smb_limit_share: float | None = None
    """The share of a node's links that all live migrations over SMB get together. 0: no limit."""
    move_type_threshold: int | None = None
    """A drain quick-migrates VMs whose priority is below it (`MoveTypeThreshold`)."""
    networks: tuple[NetworkId, ...] = ()
    """The networks that live migrations use, in the order in which they are tried (`MigrationNetworkOrder`, without
    `MigrationExcludeNetworks`); empty: all, in the usual order. A VM's own order takes precedence.
    """


class PlanState(enum.Enum):
    """The state of a maintenance plan."""

    NONE = "none"
    """There has been no plan yet."""
    RUNNING = "running"
    COMPLETED = "completed"
    FAILED = "failed"
    CANCELLED = "cancelled"


class PlanStep(enum.Enum):
    """What the plan is doing with its current node."""

    WAITING = "waiting"
    """Volumes of the pool are being repaired, so it can't be drained yet."""
    DRAINING = "draining"
    RESTARTING = "restarting"
    """It is being patched and boots."""
    RETURNING = "returning"
    """It has been resumed, and its VMs move back."""


class MaintenancePlan(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The maintenance plan in progress, or the last one."""

    state: PlanState = PlanState.NONE
    nodes: tuple[NodeId, ...] = ()
    """The remaining nodes. The first is the current one."""
    done: tuple[NodeId, ...] = ()
    restarts: bool = True
    """Whether each node is restarted; else it is only drained and resumed."""
    offline_seconds: float = 300.0
    """How long a node is off for its patches before it boots."""
    step: PlanStep = PlanStep.DRAINING
    began_ns: int = 0
    step_since_ns: int = 0
    message: str = ""
    """Why it failed, as a sentence."""
    saved: tuple[VmId, ...] = ()
    """VMs that are not clustered and were saved for a restart of their node: they start again with it."""
    release: str = ""
    """The Windows Server release that each node gets meanwhile; empty: it keeps its own."""
    failback: bool = False
    """Whether the VMs of each node return to it before the next one is drained."""

    @property
    def present(self) -> NodeId | None:
        """Return the node that the plan is working on. None: no plan is in progress."""
        return self.nodes[0] if self.nodes and self.state is PlanState.RUNNING else None

    def title(self, nodes: str = "") -> str:
        """Return what the plan does, as the start of a sentence. `nodes`: their names, or their number."""
        of = f" of {nodes}" if nodes else ""
        return f"The upgrade{of} to Windows Server {self.release}" if self.release else f"Rolling maintenance{of}"


class FaultKind(enum.Enum):
    """The kinds of random failures."""

    CRASH = "crash"
    """A node fails, and is powered on later."""
    LINK = "link"
    """A node's link to a network fails."""
    PARTITION = "partition"
    """Every network is split in two."""
    HANG = "hang"
    """A Cluster service hangs until the kernel stops the node."""
    HEARTBEATS = "heartbeats"
    """A network loses half of its heartbeats or more."""
    SAN = "san"
    LUN = "lun"
    PATH = "path"
    """A node's path to a SAN breaks."""
    WITNESS = "witness"
    """The server of the file share witness goes down."""
    SERVICE = "service"
    """A cluster service crashes, and Windows starts it again."""
    DRIVE = "drive"
    """A drive of the pool fails, and is replaced later."""


class Chaos(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The settings of random failures."""

    faults_per_hour: float = 0.0
    """On average. 0: no failures."""
    kinds: tuple[FaultKind, ...] = ()
    """The kinds that occur. Empty: all."""
    seed: int = 0
    mended_after_seconds: float = 300.0
    """On average."""
    last_fault: int = 0
    """The number of the most recent failure."""
    since_ns: int = 0
    """When it began."""

    @property
    def all_kinds(self) -> tuple[FaultKind, ...]:
        """Return the kinds of failures that can happen in a cluster without a pool."""
        return self.kinds_with(has_pool=False)

    def kinds_with(self, *, has_pool: bool) -> tuple[FaultKind, ...]:
        """Return the kinds of failures that can happen.

        By default, drive failures are only included if there is a pool.
        """
        return self.kinds or tuple(kind for kind in FaultKind if has_pool or kind is not FaultKind.DRIVE)
