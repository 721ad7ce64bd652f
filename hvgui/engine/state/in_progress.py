"""Records of what is in progress besides procedures: video streams, drains, failbacks and shutdowns."""

import enum

import msgspec

from hvgui.cluster.records.tasks import Task
from hvgui.cluster.records.vm_settings import StopAction
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.engine.physics.clients import Player


class Stream(msgspec.Struct, frozen=True, gc=False):
    """The video stream of a VM. `flow` is its data transfer while the VM is available, `link` the link that it uses."""

    player: Player
    flow: int | None = None
    link: int | None = None
    stamp: int = 0
    """Counts the timers that were set for the player, so that older ones can be ignored."""


class Before(msgspec.Struct, frozen=True, gc=False):
    """The stalls that a video stream had before a migration, which don't count toward that migration."""

    stalls: int = 0
    stall_seconds: float = 0.0


class Recovery(msgspec.Struct, frozen=True, gc=False):
    """A finished migration that isn't reported yet, because its video stream is still interrupted."""

    task: Task
    before: Before


class DrainKind(enum.Enum):
    """Why VMs leave a node, and how."""

    PAUSE = "pause"
    """Live migration; the node stays paused."""
    STOP_SERVICE = "stop service"
    """Live migration from 2012 R2 on, and quick migration before; then the cluster service stops."""
    SAVE_POWER = "save power"
    """Live migration, each VM to its planned node; then `power_optimization` turns the node off."""
    QUARANTINE = "quarantine"
    """Live migration; then the cluster service stops, until the quarantine is over."""


RefusedMoves = set[tuple[type, NodeId]]
"""What is refused to a VM, whatever else is migrating: a type of request with its target, or `Placement` with the node
that it can't leave while it's offline."""


class Drain(msgspec.Struct, frozen=True, gc=False):
    """The drain of a node."""

    kind: DrainKind
    tries: tuple[tuple[VmId, int], ...] = ()
    """How often each VM's migration has been attempted. More than the limit: the drain has also tried to save it."""
    targets: tuple[tuple[VmId, NodeId], ...] = ()
    """SAVE_POWER: where each VM goes."""

    def tries_of(self, vm: VmId) -> int:
        """Return a VM's number in `tries`."""
        return dict(self.tries).get(vm, 0)

    @property
    def stops_service(self) -> bool:
        """Return whether the node's Cluster service stops when the drain has ended."""
        return self.kind in (DrainKind.STOP_SERVICE, DrainKind.QUARANTINE)


class Return(msgspec.Struct, frozen=True, gc=False):
    """The return of the VMs that were drained from a node."""

    vms: tuple[VmId, ...]
    waiting: tuple[VmId, ...]
    """The VMs that haven't started moving yet."""


class ShutdownStep(enum.Enum):
    """See the table in `procedures.nodes.shutdown`."""

    VMS = "vms"
    DRAIN = "drain"
    WINDOWS = "windows"


class Shutdown(msgspec.Struct, frozen=True, gc=False):
    """The shutdown of a node, or of the whole cluster."""

    began_ns: int
    node: NodeId | None = None
    """None: the whole cluster."""
    action: StopAction = StopAction.SAVE
    """What happens to clustered VMs when the whole cluster stops."""
    powers_off: bool = True
    step: ShutdownStep = ShutdownStep.VMS
    stopped: tuple[VmId, ...] = ()
    """VMs that ran and were stopped for it."""
    note: str = ""
    """What happened to the VMs, as sentences."""
    force: bool = False
    """Whether clustered VMs that can't shut down are turned off instead of saved."""
