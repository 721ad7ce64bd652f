"""Settings of the whole cluster for migrations, rolling maintenance and random failures.

Each random failure's kind and time depend only on the seed and the failure's number, so forks, replays and other labs
with the same seed get the same sequence. That is the failures' own seed or, without one, the lab's.
"""

import enum

import msgspec

from hvgui.cluster.releases.profiles import Transport
from hvgui.cluster.values.ids import NetworkId, NodeId, VmId
from hvgui.cluster.values.units import in_seconds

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
    excludes_all_networks: bool = False
    """Whether `MigrationExcludeNetworks` leaves no network. Only a real cluster can be set up like that."""


class PlanState(enum.Enum):
    """The state of a maintenance plan."""

    NONE = "none"
    """There has been no plan yet."""
    RUNNING = "running"
    COMPLETED = "completed"
    FAILED = "failed"
    CANCELLED = "cancelled"


class PlanStep(enum.Enum):
    """What the plan is doing with its current nodes."""

    WAITING = "waiting"
    """Volumes of the pool are being repaired, so it can't be drained yet."""
    DRAINING = "draining"
    INSTALLING = "installing"
    """The node is up and paused while it gets its updates. In an upgrade, it is away."""
    RESTARTING = "restarting"
    """The node shuts down, boots and joins the cluster."""
    REPAIRING = "repairing"
    """The node has been resumed, and the pool copies what its drives have missed."""
    RETURNING = "returning"
    """The node has been resumed, and its VMs move back or start again."""

    @property
    def keeps_node_out(self) -> bool:
        """Return whether the node is paused or off during this step."""
        return self in (PlanStep.DRAINING, PlanStep.INSTALLING, PlanStep.RESTARTING)


class RepairWait(enum.Enum):
    """When a plan waits for the storage repair that follows a restart. No node is drained before it has finished."""

    BEFORE_NEXT_DRAIN = "before-next-drain"
    """Only when another node follows. The plan may end while the last repair runs."""
    BEFORE_FAILBACK = "before-failback"
    """After each node, before its VMs move back."""
    AFTER_FAILBACK = "after-failback"
    """After each node. Its VMs move back while the repair runs, as in Cluster-Aware Updating."""


class Unmovable(enum.Enum):
    """What a plan does about clustered VMs that can't leave their node."""

    STOP_PLAN = "stop-plan"
    SHUT_DOWN = "shut-down"
    """The VMs are shut down for the turn of their node, and started on it again."""
    SAVE = "save"
    """The VMs are saved for the turn of their node, and started on it again.

    A VM with a GPU of its own can't be, and is shut down.
    """


class NodeOutcome(enum.Enum):
    """What has become of a node in a plan."""

    PENDING = "pending"
    """The node's turn hasn't begun."""
    RUNNING = "running"
    DONE = "done"
    FAILED = "failed"
    """The plan stopped because of this node."""
    NOT_BACK = "not-back"
    """The node didn't come back from its restart in time, which stopped the plan."""
    CANCELLED = "cancelled"
    """The plan was canceled during its turn, or stopped because of another node."""


class StepTime(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """When one step of a node began and ended."""

    step: PlanStep
    began_ns: int
    ended_ns: int | None = None
    """None: it is in progress."""


class NodeTurn(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The turn of one node in a plan. The VMs that it names may have been deleted since."""

    node: NodeId
    steps: tuple[StepTime, ...] = ()
    """The steps of the turn, in order.

    Between them, the node may wait for others of its batch, or for VMs to stop or start.
    """
    outcome: NodeOutcome = NodeOutcome.PENDING
    message: str = ""
    """Why the plan stopped at this node."""
    vms: tuple[VmId, ...] = ()
    """The clustered VMs that ran on it when its drain began."""
    moved: tuple[VmId, ...] = ()
    """The VMs that the drain took to other nodes."""
    stopped: tuple[VmId, ...] = ()
    """The VMs that the plan shut down or saved, clustered or not."""
    returned: tuple[VmId, ...] = ()
    """The moved VMs that were back at the end of its turn."""
    held_back: tuple[VmId, ...] = ()
    """The VMs that wait for the storage repair before they move back."""

    @property
    def step(self) -> PlanStep | None:
        """Return the step that is in progress, or None."""
        if self.steps and self.steps[-1].ended_ns is None:
            return self.steps[-1].step
        return None

    @property
    def began_ns(self) -> int | None:
        """Return when the node's first step began. None: it hasn't."""
        return self.steps[0].began_ns if self.steps else None

    @property
    def ended_ns(self) -> int | None:
        """Return when the node's last step ended. None: its turn isn't over."""
        if self.steps and self.outcome is not NodeOutcome.RUNNING:
            return self.steps[-1].ended_ns
        return None

    def seconds_of(self, step: PlanStep) -> float:
        """Return how long a step took. 0: it didn't apply, or hasn't ended."""
        ended = (
            entry.ended_ns - entry.began_ns for entry in self.steps if entry.step is step and entry.ended_ns is not None
        )
        return in_seconds(sum(ended))


class MaintenancePlan(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The maintenance plan in progress, or the last one."""

    state: PlanState = PlanState.NONE
    nodes: tuple[NodeId, ...] = ()
    """The remaining nodes. The first `at_once` are the current ones."""
    done: tuple[NodeId, ...] = ()
    restarts: bool = True
    """Whether each node is restarted; else it is only drained and resumed."""
    offline_seconds: float = 300.0
    """How long a node is off for its patches before it boots."""
    step: PlanStep = PlanStep.DRAINING
    began_ns: int = 0
    step_since_ns: int = 0
    message: str = ""
    """Why the plan failed, as a sentence."""
    saved: tuple[VmId, ...] = ()
    """VMs that are not clustered and were saved for a restart of their node: they start again with it."""
    release: str = ""
    """The Windows Server release that each node gets meanwhile; empty: it keeps its own."""
    failback: bool = False
    """Whether the VMs of each node return to it before the next one is drained."""
    install_seconds: float = 0.0
    """The fields from here to `also_fails` are copied from the request, `PatchNodes`, which explains them."""
    restart_seconds: float | None = None
    spread: float = 0.0
    at_once: int = 1
    repair_wait: RepairWait = RepairWait.BEFORE_NEXT_DRAIN
    unmovable: Unmovable = Unmovable.STOP_PLAN
    protected: tuple[VmId, ...] = ()
    restart_limit_seconds: float | None = None
    stays_down: tuple[NodeId, ...] = ()
    also_fails: tuple[NodeId, ...] = ()
    turns: tuple[NodeTurn, ...] = ()
    """One for each node of the plan, in their order."""
    resting: tuple[tuple[VmId, NodeId], ...] = ()
    """Clustered VMs that were stopped because they can't leave their node, with the node: they start again on it."""
    ended_ns: int | None = None

    @property
    def present(self) -> NodeId | None:
        """Return the node that the plan is working on, or the first of them. None: no plan is in progress."""
        if self.nodes and self.state is PlanState.RUNNING:
            return self.nodes[0]
        return None

    @property
    def batch(self) -> tuple[NodeId, ...]:
        """Return the nodes that the plan is working on."""
        if self.state is PlanState.RUNNING:
            return self.nodes[: self.at_once]
        return ()

    def turn_of(self, node: NodeId) -> NodeTurn:
        """Return the turn of a node. It is empty if the plan has none for it."""
        return next((turn for turn in self.turns if turn.node == node), None) or NodeTurn(node)

    def title(self, nodes: str = "") -> str:
        """Return what the plan does, as the start of a sentence. `nodes`: their names, or their number."""
        of_nodes = f" of {nodes}" if nodes else ""
        if self.release:
            return f"The upgrade{of_nodes} to Windows Server {self.release}"
        return f"Rolling maintenance{of_nodes}"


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
    """0: the failures follow the lab's seed."""
    mended_after_seconds: float = 300.0
    """On average."""
    last_fault: int = 0
    """The number of the most recent failure."""
    since_ns: int = 0
    """When random failures were turned on."""

    def kinds_with(self, *, has_pool: bool) -> tuple[FaultKind, ...]:
        """Return the kinds of failures that can happen.

        By default, drive failures are only included if there is a pool.
        """
        return self.kinds or tuple(kind for kind in FaultKind if has_pool or kind is not FaultKind.DRIVE)
