"""Work that takes time: tasks on a VM, such as a migration, and operations on a node, a volume or a LUN.

Examples of operations are a drain, a rolling restart of nodes, or a Cluster service that stops. The request is accepted
immediately, and its work finishes later. The latest finished operations are kept, so that every observer of the cluster
sees their results. So is work on a VM that took no time and therefore had no task, such as a revert.
"""

import enum

import msgspec
from msgspec.structs import replace

from hvgui.cluster.records.storage import DiskKind, NodeDriveKey, Slot, StorageRoute, VirtualDisk
from hvgui.cluster.records.vm_settings import MemorySettings
from hvgui.cluster.values.ids import LunId, NetworkId, NodeId, SanId, TaskId, VmId, VolumeId

KEPT = 100
"""How many finished operations are kept."""


class TaskKind(enum.Enum):
    """The kind of a task. Its value is also the name of the request that starts it."""

    LIVE_MIGRATION = "live-migrate"
    QUICK_MIGRATION = "quick-migrate"
    MOVE = "move"
    START = "start"
    SHUT_DOWN = "shut-down"
    SAVE = "save"
    ADD_DISKS = "add-disks"
    SNAPSHOT = "take-snapshot"
    MERGE = "merge-snapshots"
    IMPORT = "import-vm"
    CLONE = "clone-vm"
    CREATE = "new-vm"
    FAILOVER = "failover"
    """Started by the cluster itself, never by a request."""
    APPLY_SNAPSHOT = "apply-snapshot"
    STORAGE_MIGRATION = "move-storage"
    EXPAND_DISK = "expand-disk"
    MEMORY_RESTART = "restart-with-memory"
    RESTART = "restart"
    RESIZE = "resize-vm"
    GUEST_WRITE = "write-in-guest"

    @property
    def is_migration(self) -> bool:
        """Return whether the task moves the VM to another owner."""
        return self._value_ in ("live-migrate", "quick-migrate", "move")  # by value, which is quicker

    @property
    def writes_disks(self) -> bool:
        """Return whether the task can keep the storage busy for long, and so slow down another such task."""
        changes_files = (TaskKind.ADD_DISKS, TaskKind.EXPAND_DISK, TaskKind.MERGE, TaskKind.STORAGE_MIGRATION)
        return self.creates_vm or self in changes_files

    @property
    def restarts_vm(self) -> bool:
        """Return whether the task shuts its VM down, and starts it again."""
        return self is TaskKind.RESTART or self.restarts_for_change

    @property
    def restarts_for_change(self) -> bool:
        """Return whether the task restarts its VM only because a setting can't be changed while it runs."""
        return self in (TaskKind.MEMORY_RESTART, TaskKind.RESIZE)

    @property
    def creates_vm(self) -> bool:
        """Return whether the task adds a VM, which may then be started as a part of the same job."""
        return self in (TaskKind.IMPORT, TaskKind.CLONE, TaskKind.CREATE)


class TaskState(enum.Enum):
    """Whether a task is waiting or running, or how it finished."""

    QUEUED = "queued"
    RUNNING = "running"
    SUCCEEDED = "succeeded"
    FAILED = "failed"
    CANCELLED = "cancelled"
    UNKNOWN = "unknown"
    """Only on a followed cluster: it's over, but no reading has told how it ended."""

    @property
    def has_ended(self) -> bool:
        """Return whether the task has finished."""
        return self not in (TaskState.QUEUED, TaskState.RUNNING)


class Phase(enum.Enum):
    """The current step of a task."""

    QUEUED = "waiting in the queue"
    SETUP = "setting up"
    COPYING = "copying memory"
    BLACKOUT = "blackout"
    ARP = "updating the switches"
    SAVING = "saving state"
    MOVING_OWNERSHIP = "moving ownership"
    READING = "reading saved state"
    SHUTTING_DOWN = "shutting down"
    STARTING = "starting"
    CREATING_DISKS = "creating disks"
    FORMATTING = "formatting disks"
    WAITING_FOR_LUN = "waiting for the others on its LUN"
    WAITING_FOR_MEMORY = "waiting for others to give memory"
    WAITING_TO_START = "waiting for other starts"
    MERGING = "merging snapshots"
    COPYING_FILES = "copying files"
    EXPANDING = "expanding a disk"
    WAITING_FOR_TURN = "waiting for earlier restarts"
    WRITING = "writing in the guest"
    ENDED = "ended"


class MemoryPass(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """One pass of a live migration, in which it copies the memory that has changed since the last one."""

    number: int
    started_ns: int
    ended_ns: int
    sent_bytes: int
    rest_bytes: int
    """Dirty bytes known at its end: what the next pass, or the blackout, has to send."""
    memory_bytes: int = 0
    """The guest's memory that it had to copy. `sent_bytes` is less if pages are compressed or skipped. 0: unknown."""
    threshold_bytes: int = 0
    """If `rest_bytes` is below this, the VM is paused after the pass. 0: unknown."""


class MigrationResult(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The measurements of a migration, such as its duration and how long the VM was paused."""

    duration_seconds: float
    passes: int
    blackout_seconds: float
    sent_bytes: int
    converged: bool
    """False: the passes were stopped by force and the blackout had to send what was left."""
    streams_stalled: int = 0
    stall_seconds: float = 0.0
    connections_lost: int = 0
    memory_passes: tuple[MemoryPass, ...] = ()
    zero_bytes: int = 0
    """Memory that the first pass skipped because it contained only zeros."""
    compressed: bool = False


class AddedDisks(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """What a task adds to its VM. With this, its dialog can be opened at any time."""

    disks: tuple[VirtualDisk, ...] = ()
    created: tuple[VirtualDisk, ...] = ()
    """The added disks whose files are new."""
    controllers: int = 0
    formats: bool = False
    """Whether the guest formats any of them."""
    attached_ns: int | None = None

    @property
    def slots(self) -> frozenset[Slot]:
        """Return where the disks are attached."""
        return frozenset(disk.slot for disk in self.disks)

    @property
    def writing_bytes(self) -> int:
        """Return how much must be written before they can be attached."""
        return sum(disk.file_bytes for disk in self.created if disk.kind is DiskKind.FIXED)


NO_ADDED_DISKS = AddedDisks()


class GuestWrite(msgspec.Struct, frozen=True, gc=False):
    """What a guest is to write. With this, its dialog can be opened at any time."""

    slot: Slot
    size_bytes: int
    filled_before_bytes: int
    """`filled_bytes` of the disk when the task began."""


class ImportOrigin(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """What an import or a copy was made from."""

    name: str
    guid: str
    vm: VmId | None = None
    """The original, if it's a VM of this cluster and not an export."""
    is_generalized: bool = False
    """Whether the new guest gets an identity of its own."""


class Guess(enum.Enum):
    """Why a duration is a range, as stored labs name it. `time_ranges.py` gets that from `source_of`."""

    STORAGE_SPEED = "storage speed"
    EARLIER_COPIES = "earlier copies"
    """The speed is known from them, as far as they agree."""
    ODX = "odx"
    FILE_SYSTEM = "file system"
    MIGRATION_SPEED = "migration speed"
    LINK_SPEED = "link speed"
    FILE_SIZE = "file size"
    OWN_RECORD = "own record"
    """The speeds are known, but the VM's own last migrations were worse."""
    TIMED_JOBS = "timed jobs"
    TIMED_IMPORTS = "timed imports"
    """Nothing says whether their exports were stored where this one is."""


class StorageWork(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """Data that a task writes or reads, and how long that may take on the real cluster."""

    size_bytes: int
    low_seconds: float
    high_seconds: float
    guess: Guess
    san: SanId | None = None
    """None: a node's own disk."""
    volume: VolumeId | None = None
    unread_bytes: int = 0
    """How much more it can be, because the size of a file wasn't read. Only the slow end counts that."""
    route: StorageRoute | None = None
    """None: it's not a kind of work that is timed on a real cluster."""
    depends_on_odx: bool = False
    """Whether knowing about ODX would narrow it."""
    drive: NodeDriveKey | None = None
    """None: it's on shared storage, or on a drive that wasn't read."""


class VmSize(msgspec.Struct, frozen=True, gc=False):
    """The startup memory and the virtual processors that a VM is to get. 0: as it is."""

    memory_bytes: int
    vcpus: int


class Task(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """One task. `message` describes its progress, or why it finished as it did."""

    id: TaskId
    kind: TaskKind
    vm: VmId
    source: NodeId
    target: NodeId
    """The node that the VM will be on. For tasks other than migrations, this is the source."""
    state: TaskState
    phase: Phase
    asked_ns: int
    started_ns: int | None = None
    ended_ns: int | None = None
    network: NetworkId | None = None
    reserved_bytes: int = 0
    """Memory held for the VM on the target until it runs there."""
    pass_number: int = 0
    message: str = ""
    result: MigrationResult | None = None
    added_disks: AddedDisks | None = None
    new_memory: MemorySettings | None = None
    """The settings that a restart applies, unless that was canceled."""
    new_size: VmSize | None = None
    """The size that a resize applies while the VM is off."""
    origin: ImportOrigin | None = None
    storage_work: tuple[StorageWork, ...] = ()
    """Only the work whose speed is a guess. A lab that wasn't imported has none."""
    moving_in: tuple[tuple[VolumeId, int], ...] = ()
    """The bytes that a storage migration has reserved on each volume."""
    guest_write: GuestWrite | None = None

    @property
    def is_start(self) -> bool:
        """Return whether the task is starting its VM on request, which the second half of a restart also does."""
        if self.kind.restarts_vm:
            return self.phase not in (Phase.WAITING_FOR_TURN, Phase.SHUTTING_DOWN, Phase.MERGING)
        return self.kind is TaskKind.START

    @property
    def can_cancel(self) -> bool:
        """Return whether the task can be canceled. For a live migration, that is until the switchover pause."""
        if self.new_memory is not None:
            return self.phase in (Phase.WAITING_FOR_TURN, Phase.SHUTTING_DOWN)
        cancellable = (Phase.QUEUED, Phase.SETUP, Phase.COPYING, Phase.CREATING_DISKS, Phase.COPYING_FILES)
        if self.phase in (Phase.FORMATTING, Phase.EXPANDING, Phase.WRITING, Phase.WAITING_FOR_TURN):
            return True
        of_snapshots = (TaskKind.SNAPSHOT, TaskKind.APPLY_SNAPSHOT, TaskKind.MERGE)
        return not self.state.has_ended and (self.phase in cancellable or self.kind in of_snapshots)


class EndedTask(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """A finished task, with its VM's name at that time."""

    task: Task
    vm_name: str = ""


class Operation(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """One operation. `subject` is the name of its object, which may not exist anymore."""

    id: TaskId
    """Operations and tasks share one sequence of IDs."""
    request: str
    """The name of the request that began it: `drain-node`."""
    subject: str
    asked_ns: int
    node: NodeId | None = None
    volume: VolumeId | None = None
    lun: LunId | None = None
    vm: VmId | None = None
    to: NodeId | None = None
    """The node that is to own the volume or LUN."""
    snapshot: int = 0
    state: TaskState = TaskState.RUNNING
    ended_ns: int | None = None
    message: str = ""
    """How the operation ended, in whole sentences."""


class Operations(msgspec.Struct, frozen=True, omit_defaults=True):
    """The cluster's operations, oldest first."""

    running: tuple[Operation, ...] = ()
    ended: tuple[Operation, ...] = ()

    def found(self, operation: TaskId) -> Operation | None:
        """Return the operation with this number. None: there is none, or it finished long ago."""
        return next((candidate for candidate in (*self.running, *self.ended) if candidate.id == operation), None)

    def begun(self, operation: Operation) -> Operations:
        """Return the operations with a new one added."""
        return replace(self, running=(*self.running, operation))

    def with_end(self, operation: Operation) -> Operations:
        """Return the operations with one of them finished."""
        running = tuple(other for other in self.running if other.id != operation.id)
        return Operations(running, (*self.ended, operation)[-KEPT:])
