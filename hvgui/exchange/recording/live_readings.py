"""The readings of a running cluster, whether they come from PowerShell, a recording or the practice cluster.

A full reading is an inventory, and gives the configuration. A light reading comes every few seconds, and gives states,
owners, loads and jobs. In both, None and NaN mean that nobody answered: never off, empty or healthy.

Moments are milliseconds since 1970 by the source's clock, and in the session by the recording's (clock_history.py).
VMs go by their ID in lower case, and nodes by their name without a domain, as the cluster spells it.
"""

import enum

import msgspec
import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.records.guest_report import GuestHeartbeat
from hvgui.cluster.records.nodes import DrainState, NodeState
from hvgui.cluster.records.storage import VolumeState
from hvgui.cluster.records.tasks import TaskKind, TaskState
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.records.windows_events import LogExcerpt
from hvgui.exchange.inventory.extent import ReadingExtent

LoadColumn = NDArray[np.float32]


class FullReading(msgspec.Struct, frozen=True):
    """The configuration of the cluster at one moment."""

    time_ms: int
    """When the collector began."""
    inventory: bytes
    """The file that the collector wrote."""
    extent: ReadingExtent | None = None
    """What the collector was asked for. None: everything. A recording only has whole, merged readings."""


class LogReading(msgspec.Struct, frozen=True):
    """The events that Windows has logged since the last such reading. They only come after the first full reading."""

    time_ms: int
    excerpts: tuple[LogExcerpt, ...]
    """The new parts of the logs. Their reading times are by the same clock as `time_ms`."""


class NoAnswerCause(enum.Enum):
    """Why Hyper-V on a node isn't answering."""

    NO_ANSWER = "no answer"
    DENIED = "denied"
    """The account may read the cluster, but not this node's Hyper-V."""


class NodeReading(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """A node in a light reading."""

    name: str
    state: NodeState | None = None
    """What the cluster says. A node can be up for the cluster, and still be silent."""
    drain: DrainState = DrainState.NONE
    is_quarantined: bool = False
    has_vote: bool | None = None
    silence: NoAnswerCause | None = None
    """None: it answers."""
    answered_ms: int | None = None
    """When a silent node answered last. None: it answers, or never has. Sources leave this to `completed`."""
    isolated_ms: int | None = None
    """The time of the first reading in its present isolation. `completed` sets this and `quarantined_ms`."""
    quarantined_ms: int | None = None
    booted_ms: int | None = None
    """When Windows last started on the node."""


class VmReading(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """A VM in a light reading, as its node and its role in the cluster describe it together."""

    id: str
    name: str
    """Empty: only its role was read, which may have another name."""
    node: str
    state: VmState | None = None
    """CRITICAL: its role has failed, or waits for a failover. The moment of Offline in a live migration is RUNNING."""
    is_queued: bool = False
    """Whether the VM waits for its turn to move."""
    is_left_failed: bool = False
    """Whether the VM's role has failed, and the cluster isn't restarting it."""
    is_last_known: bool = False
    """Whether nobody has answered for it, so that this is what an earlier reading said. Set by `completed`."""
    heartbeat: GuestHeartbeat | None = None
    started_ms: int | None = None
    """Since when the VM has been running on its node."""
    addresses: tuple[str, ...] | None = None
    is_unlisted: bool = False
    """Whether the VM's role is stopped: it's offline or failed, and its owner answers but doesn't list the VM."""


class VolumeReading(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """A Cluster Shared Volume in a light reading, or a drive of a host without a cluster."""

    name: str
    """The volume's folder in `C:\\ClusterStorage`, or the drive's root, such as `D:`."""
    state: VolumeState | None = None
    owner: str = ""
    free_bytes: int | None = None
    is_last_known: bool = False
    """Whether the volume's state is that of an earlier reading. Set by `completed`."""


class CopyCounters(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """What the performance counters of its source say about a live migration."""

    pass_number: int
    pass_memory_bytes: int
    """The memory that this pass has to copy."""
    read_bytes: int
    """The memory that has been read in all passes so far."""
    sent_bytes: int
    """What has gone over the network so far."""
    is_blackout: bool = False


class JobReading(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """Work of Hyper-V on a VM. A finished job stays listed for five minutes."""

    key: str
    """The job's identifier, which stays the same in every reading."""
    kind: TaskKind
    vm: str
    """Empty: the job doesn't say."""
    node: str
    state: TaskState
    started_ms: int
    elapsed_ms: int = 0
    target: str = ""
    """The destination of a migration."""
    done_share: float | None = None
    """Hyper-V's percentage as 0..1. How it relates to bytes or time isn't documented."""
    error: str = ""
    counters: CopyCounters | None = None


class FileWork(enum.Enum):
    """What a job that writes a VM's files does."""

    CREATE_DISK = enum.auto()
    EXPORT = enum.auto()
    IMPORT = enum.auto()
    MOVE = enum.auto()


class FileJobReading(msgspec.Struct, frozen=True, gc=False):
    """A job of Hyper-V that writes files, and doesn't say whose. Its moments count back from that of its reading."""

    key: str
    work: FileWork
    state: TaskState
    began_ago_ms: int
    elapsed_ms: int
    done_share: float | None
    read_ago_ms: int = 0


class LoggedMigration(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """What the event log says about a live migration that has ended. It can come a few readings after the job's end."""

    vm: str
    time_ms: int
    blackout_seconds: float


class UnansweredQuery(msgspec.Struct, frozen=True, gc=False):
    """A query that failed when it was last sent."""

    node: str
    """Empty: the cluster's name was asked."""
    wmi_class: str
    error_number: int
    sentence: str
    """The message for users: what can't be shown, Windows' reason, and the remedy."""


class DiskLoad(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """The traffic of one virtual disk."""

    path: str
    """The file's path, or the name of its counter instance. Compare them with `disk_key`."""
    bytes_per_second: float
    iops: float


class MeasuredLoads(msgspec.Struct, frozen=True, eq=False):
    """The loads in a light reading. A row belongs to the node or VM at the same position of the reading."""

    node_cpu_share: LoadColumn
    node_free_bytes: LoadColumn
    node_sent_bytes_per_second: LoadColumn
    node_received_bytes_per_second: LoadColumn
    vm_cpu_share: LoadColumn
    """Of the VM's virtual processors, 0..1."""
    vm_assigned_bytes: LoadColumn
    vm_demand_bytes: LoadColumn
    vm_disk_bytes_per_second: LoadColumn
    vm_iops: LoadColumn

    @classmethod
    def unknown(cls, node_count: int, vm_count: int) -> MeasuredLoads:
        """Return columns of NaN, to be filled with what is known."""
        columns = []
        for name in cls.__struct_fields__:
            count = node_count if name.startswith("node_") else vm_count
            columns.append(np.full(count, np.nan, np.float32))
        return cls(*columns)


class LightReading(msgspec.Struct, frozen=True, eq=False):
    """The state of the cluster at one moment. It has only recent answers: an older one isn't repeated."""

    time_ms: int
    nodes: tuple[NodeReading, ...]
    vms: tuple[VmReading, ...]
    """The VMs that a node or a role names. A VM that is missing here is only gone if its node answers."""
    loads: MeasuredLoads
    cluster_answers: bool = True
    """False: no node has answered for the cluster, so roles and the states of nodes and volumes are unknown."""
    volumes: tuple[VolumeReading, ...] = ()
    witness_is_online: bool | None = None
    """None: there is no witness, or its state wasn't read."""
    jobs: tuple[JobReading, ...] = ()
    """The jobs of the nodes that answer."""
    logged: tuple[LoggedMigration, ...] = ()
    """The blackouts from the event logs. Each is delivered once."""
    disks: tuple[DiskLoad, ...] = ()
    """The traffic of each disk. Recordings keep only the sum for each VM."""
    unanswered: tuple[UnansweredQuery, ...] = ()
    """The queries that are failing. Recordings keep each once, as an event."""
    vm_latency_seconds: dict[str, float] = {}
    """How long a disk operation has taken on average, by VM. It isn't recorded."""
    file_jobs: dict[str, tuple[FileJobReading, ...]] = {}
    """By each node that has listed them. A real node is only asked while a step writes there. They aren't recorded."""
