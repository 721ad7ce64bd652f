"""The events of a followed cluster: observed changes, and how migrations, drains and other jobs ended.

A recording keeps these beside the readings. They hold codes, IDs and names, which an anonymized recording replaces. It
leaves out their sentences.
"""

import enum

import msgspec

from hvgui.cluster.records.tasks import TaskKind, TaskState
from hvgui.exchange.recording.live_readings import CopyCounters


class Change(enum.Enum):
    """What has happened between two readings."""

    NODE_DOWN = "node down"
    NODE_UP = "node up"
    NODE_ISOLATED = "node isolated"
    NODE_QUARANTINED = "node quarantined"
    NODE_PAUSED = "node paused"
    NODE_RESUMED = "node resumed"
    NODE_SILENT = "node silent"
    NODE_ANSWERS = "node answers"
    DRAIN_BEGAN = "drain began"
    VM_FAILED = "vm failed"
    VM_FAILED_OVER = "vm failed over"
    VM_PAUSED_CRITICAL = "vm paused critical"
    VM_STARTED = "vm started"
    VM_STOPPED = "vm stopped"
    VM_SAVED = "vm saved"
    VM_PAUSED = "vm paused"
    VM_MOVED = "vm moved"
    """The VM is on another node, and no job explains that."""
    VM_ADDED = "vm added"
    VM_REMOVED = "vm removed"
    VOLUME_OFFLINE = "volume offline"
    VOLUME_REDIRECTED = "volume redirected"
    VOLUME_DIRECT = "volume direct"
    WITNESS_FAILED = "witness failed"
    WITNESS_ONLINE = "witness online"
    CONNECTION_LOST = "connection lost"
    CONNECTION_BACK = "connection back"
    QUARANTINE_ENDED = "quarantine ended"
    VOLUME_MOVED = "volume moved"
    CONFIGURATION = "configuration"
    """A setting differs between two full readings."""
    QUERY_FAILED = "query failed"


MEMBERSHIP_CHANGES = (Change.NODE_DOWN, Change.NODE_UP, Change.NODE_ISOLATED, Change.NODE_PAUSED, Change.NODE_RESUMED)
"""After these, a storage pool may need repairs."""


class SeenChange(msgspec.Struct, frozen=True, omit_defaults=True, gc=False, tag="change"):
    """A difference between two readings, at the moment of the second."""

    time_ms: int
    change: Change
    vm: str = ""
    vm_name: str = ""
    node: str = ""
    volume: str = ""
    sentence: str = ""
    """How the configuration has changed, or why a query has failed."""
    wmi_class: str = ""
    error_number: int = 0
    is_drained: bool = False
    """Whether a node that went down was paused and ran no VM, as for a planned restart."""
    fact: str = ""
    """The setting that has changed, as the comparison of readings calls it: `memory`, `updates`."""


class CopiedPass(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """One pass of a live migration, measured or forecast."""

    memory_bytes: int
    seconds: float
    """This and `sent_bytes` are 0 if the pass is in progress, or too few readings have seen it."""
    sent_bytes: int = 0
    number: int = 0


class JobPoint(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """What one reading has measured of a migration."""

    elapsed_ms: int
    node_sent_bytes_per_second: int | None = None
    """What the source node sends on all networks."""
    counters: CopyCounters | None = None


class FixedForecast(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The forecast of a migration or a drain, from the last reading before it began. It never changes."""

    seconds: float
    low_seconds: float
    high_seconds: float
    blackout_seconds: float | None = None
    setup_seconds: float = 0.0
    passes: tuple[CopiedPass, ...] = ()
    paused_bytes: int = 0
    """What is left to copy while the VM is paused."""
    calibrated_on: int = 0
    """How many earlier migrations it has learned from."""
    node_sent: tuple[tuple[int, int], ...] = ()
    """Milliseconds since the start, and the bytes per second that the source sends on all networks."""
    move_ends_ms: tuple[int, ...] = ()
    """For a drain: the times from its start at which its running VMs have moved, in order."""


class JobOutcome(msgspec.Struct, frozen=True, omit_defaults=True, gc=False, tag="job"):
    """How a migration or another job on a VM has ended."""

    time_ms: int
    """When the job ended."""
    kind: TaskKind
    vm: str
    vm_name: str
    node: str
    target: str
    started_ms: int
    state: TaskState | None
    """None: it's unknown, because its node or the connection was lost meanwhile."""
    error: str = ""
    """Windows' error message, which can contain names."""
    memory_bytes: int = 0
    """The VM's memory at the start."""
    passes: tuple[CopiedPass, ...] = ()
    """The passes that a reading has seen."""
    sent_bytes: int = 0
    blackout_seconds: float | None = None
    at_once: float = 1.0
    """The average number of migrations that left its node meanwhile, itself included.

    For a job that writes disks, it's that of such jobs in the cluster.
    """
    forecast: FixedForecast | None = None
    setup_seconds: float | None = None
    """The time until the first pass. None: too few readings have seen it."""
    points: tuple[JobPoint, ...] = ()
    """The measurements of each reading. For a long migration, they are thinned out."""

    @property
    def seconds(self) -> float:
        """Return how long the job took, or has been seen."""
        return max(0, self.time_ms - self.started_ms) / 1000


class DrainOutcome(msgspec.Struct, frozen=True, omit_defaults=True, gc=False, tag="drain"):
    """How the drain of a node has ended."""

    time_ms: int
    node: str
    started_ms: int
    state: TaskState | None
    forecast: FixedForecast | None = None


RecordedEvent = SeenChange | JobOutcome | DrainOutcome
