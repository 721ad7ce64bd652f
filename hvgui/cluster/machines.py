"""Virtual machines: their settings, state and owner."""

from __future__ import annotations

import enum

import msgspec

from hvgui.cluster.clients import Clients
from hvgui.cluster.devices import HostDevice
from hvgui.cluster.ids import NetworkId, NodeId, TaskId, VmId
from hvgui.cluster.load import Load
from hvgui.cluster.memory import GuestMemory
from hvgui.cluster.snapshots import Snapshot
from hvgui.cluster.storage import Controller, VirtualDisk
from hvgui.cluster.vm_settings import (
    AS_INSTALLED,
    AS_USUAL,
    NO_CLAIMS,
    AutomaticActions,
    CheckpointType,
    DvdImage,
    Guest,
    IntegrationService,
    MoveType,
    NetworkAdapter,
    Scheduling,
    StartDevice,
)
from hvgui.cluster.worded_state import WordedState

__all__ = [
    "Failback",
    "FailoverPolicy",
    "Guest",
    "NetworkAdapter",
    "Priority",
    "Scheduling",
    "VirtualMachine",
    "VmState",
]


class VmState(WordedState):
    """The state of a VM, as Hyper-V Manager shows it."""

    OFF = "off"
    STARTING = "starting"
    RUNNING = "running"
    PAUSED = "paused"
    SAVING = "saving"
    SAVED = "saved"
    RESTORING = "restoring"
    STOPPING = "stopping"
    PAUSED_CRITICAL = "paused-critical"
    """Paused by the host because its disks can't be written: a volume is full, or storage is inaccessible.

    It keeps its memory and resumes automatically once that is fixed.
    """
    CRITICAL = "critical"
    """Failed: its node or its storage has failed, and it hasn't been restarted yet."""

    @property
    def holds_memory(self) -> bool:
        """Return whether a VM in this state uses memory of its node."""
        return self._value_ not in ("off", "saved", "critical")  # by value, which is quicker: it's asked very often


class Priority(enum.IntEnum):
    """The priority of a VM. VMs with a higher one start first after a failure."""

    NO_AUTO_START = 0
    LOW = 1000
    MEDIUM = 2000
    HIGH = 3000


class Failback(enum.Enum):
    """Whether a VM returns to a preferred owner that is up again."""

    PREVENT = "prevent"
    IMMEDIATELY = "immediately"
    BETWEEN_HOURS = "between hours"


class FailoverPolicy(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """What the cluster does after a failure of the VM, as on the Failover tab of its properties."""

    most_failures: int | None = None
    """Failovers in the period, after which the VM is left failed; None: one less than there are nodes."""
    period_hours: float = 6.0
    failback: Failback = Failback.PREVENT
    from_hour: int = 0
    """The hours of the lab's day in which it fails back, with `BETWEEN_HOURS`.

    If the start is later than the end, the window spans midnight.
    """
    to_hour: int = 0


class VirtualMachine(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """A virtual machine. Records never change: `msgspec.structs.replace` makes a new one."""

    id: VmId
    name: str
    guid: str
    owner: NodeId
    """The node that it runs on, or would run on."""
    state: VmState
    vcpus: int
    memory: GuestMemory
    assigned_bytes: int = 0
    """Memory that the VM occupies on its owner now; 0 while it holds none."""
    load: Load = Load()
    disks: tuple[VirtualDisk, ...] = ()
    adapters: tuple[NetworkAdapter, ...] = ()
    guest: Guest = AS_INSTALLED
    clients: Clients = Clients()
    processor_compatibility: bool = False
    seen_features: tuple[str, ...] = ()
    """Processor features that the guest has seen since its last start; a target must offer them all."""
    booted_vendor: str = ""
    preferred_owners: tuple[NodeId, ...] = ()
    possible_owners: tuple[NodeId, ...] | None = None
    """None: every node."""
    priority: Priority = Priority.MEDIUM
    migration_networks: tuple[NetworkId, ...] = ()
    """Order of networks for live migration; empty: the cluster's own order."""
    highly_available: bool = True
    task: TaskId | None = None
    """The task that has locked the VM (a migration, a start, a save), or None."""
    generation: int = 1
    notes: str = ""
    tags: tuple[str, ...] = ()
    scsi_controllers: int = 1
    """The number of SCSI controllers on record.

    A disk on a higher controller implies more (`scsi_controller_count`).
    """
    saved_bytes: int = 0
    """Memory in the saved state of a VM that is saved; 0 without one, and in labs of older versions of hvgui."""
    scheduling: Scheduling = NO_CLAIMS
    snapshots: tuple[Snapshot, ...] = ()
    """Oldest first, including deleted ones whose files are still needed."""
    current_snapshot: int = 0
    """The snapshot whose files the VM's disks build on; 0: none."""
    last_snapshot: int = 0
    """The highest number that has been used for a snapshot or a file based on one."""
    is_template: bool = False
    """Whether it is a template, which is cloned and never started."""
    failover: FailoverPolicy = FailoverPolicy()
    anti_affinity: tuple[str, ...] = ()
    """`AntiAffinityClassNames`: VMs with a name in common are kept on different nodes if possible."""
    start_delay_seconds: float = 0.0
    """How long its start is delayed after a failover, so that VMs that it needs start first."""
    pending: str = ""
    """A sentence on why the cluster can't restart this failed VM. It starts automatically once that is resolved."""
    failed_over_ns: tuple[int, ...] = ()
    """The times of the failovers that still count."""
    is_failed: bool = False
    """Whether it has failed too often. The cluster leaves it failed for an hour, or until a user starts or moves it."""
    failed_ns: int = -1
    """When it was left failed, while it still is."""
    starts_again: bool = False
    """Whether it was only temporarily off or saved (for a migration or a start) when that task failed.

    The cluster then restarts it, from its saved state if it has one.
    """
    fails_back_to: NodeId | None = None
    """The preferred owner that it left in a failure or a drain. With failback, it returns there."""
    without_adapters: bool = False
    """Its last adapter was removed. Otherwise a VM without adapters is one whose adapters aren't known: clients reach
    it by the first network that allows client access."""
    dvd: DvdImage | None = None
    """None: the DVD drive is empty."""
    services_off: tuple[IntegrationService, ...] = ()
    """Integration services that are turned off; all others are on."""
    automatic: AutomaticActions = AS_USUAL
    start_order: tuple[StartDevice, ...] = ()
    """Empty: the usual one of its generation, see `start_order_of`."""
    resiliency_seconds: float = 0.0
    """How long it may stay with an isolated node (`ResiliencyPeriod`); 0: the cluster's setting."""
    storage_pause_seconds: float | None = None
    """How long it stays paused without its disks (`AutomaticCriticalErrorActionTimeout`); None: the release's default;
    0: it isn't paused (`AutomaticCriticalErrorAction` None), and its guest gives up its disks.
    """
    preferred_site: str = ""
    """The site where it starts first after a failure; empty: the cluster's."""
    follows_storage_ns: int | None = None
    """If it started outside its storage's site: the time of the next attempt to move there, or -1 to wait until a node
    there accepts VMs again. None: it is in that site, or was moved elsewhere on purpose.
    """
    version: float = 0.0
    """Its configuration version; 0: that of the cluster's platform."""
    devices: tuple[HostDevice, ...] = ()
    """The devices of its node that it uses."""
    checkpoints: CheckpointType | None = None
    """None: the platform's default."""
    role: str = ""
    """The name of its role in the cluster, where that isn't the VM's own name: see `role_name`."""
    lacks_room: bool = False
    """Whether it is paused because one of its disks had no space to grow. A user has to resume it."""
    minimum_features: bool = False
    """Processor compatibility shows it the fixed minimum of its manufacturer, as before 2025 (`MinimumFeatureSet`), and
    not what all nodes have in common."""
    move_type: MoveType = MoveType.LIVE
    is_replica: bool = False
    """Hyper-V Replica keeps it as the copy of a VM elsewhere. It stays off, because failovers aren't simulated."""

    @property
    def can_run(self) -> bool:
        """Return whether the VM is ever started. Templates and replicas aren't."""
        return not self.is_template and not self.is_replica

    @property
    def role_name(self) -> str:
        """Return the name of the VM's role in the cluster. It's that of the VM, unless one of them was renamed or
        another tool, such as VMM, created the role."""
        return self.role or self.name

    @property
    def is_awaited(self) -> bool:
        """Return whether the cluster will start the VM as soon as a node can host it."""
        return (self.state is VmState.CRITICAL or self.starts_again) and not self.is_failed

    @property
    def is_running(self) -> bool:
        """Return whether the guest is running. It isn't while the VM is starting, paused, saved or off."""
        return self.state is VmState.RUNNING

    @property
    def scsi_controller_count(self) -> int:
        """Return the number of SCSI controllers of the VM."""
        used = (disk.controller_number + 1 for disk in self.disks if disk.controller is Controller.SCSI)
        return max(self.scsi_controllers, max(used, default=0))

    @property
    def memory_bytes(self) -> int:
        """Return the memory that the VM uses if it is running, or else needs to start."""
        return self.assigned_bytes or self.saved_bytes or self.memory.settings.startup_bytes
