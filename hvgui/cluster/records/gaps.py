"""Gaps: the facts about a real cluster that its lab doesn't have, and the questions that depend on them.

The lab has an assumed value in place of each. A verdict never rests on that value: see `rules/knowledge/gaps.py`.
"""

import enum
from datetime import datetime

import msgspec

from hvgui.cluster.values.ids import NetworkId, NodeId, VmId, VolumeId


class Question(enum.Enum):
    """What a verdict answers."""

    FAILOVER = "failover"
    """Do the VMs run again if nodes fail?"""
    DRAIN = "drain"
    """Can the VMs of a node move while they run?"""
    QUORUM = "quorum"
    """Does the cluster keep running if votes are lost?"""
    STORAGE = "storage"
    """Do the volumes stay online if a drive or a node fails?"""
    SITE = "site"
    """What fails together with a site, a rack or a chassis?"""
    SPACE = "space"
    """How full are the volumes?"""
    START = "start"
    """Can the VMs of a standalone host start? A cluster isn't asked this."""

    @property
    def clause(self) -> str:
        """Return the question as a clause that follows `hvgui can't tell`."""
        return _QUESTION_CLAUSES[self]


_QUESTION_CLAUSES = {
    Question.FAILOVER: "whether a node can fail",
    Question.DRAIN: "whether a node can be drained",
    Question.QUORUM: "whether the cluster keeps quorum",
    Question.STORAGE: "whether the volumes stay online",
    Question.SITE: "whether a site can fail",
    Question.SPACE: "how long the space lasts",
    Question.START: "whether the VMs can start",
}
QUESTIONS_OF_HOST = (Question.START, Question.SPACE)
QUESTIONS_OF_CLUSTER = tuple(question for question in Question if question is not Question.START)


class Topic(enum.Enum):
    """A kind of fact that an inventory can lack."""

    __hash__ = object.__hash__  # Each check looks up dozens, and that of enums is written in Python.

    NODE = "node"
    """All that only the node itself can tell: it didn't answer."""
    NODES = "nodes"
    """Which nodes the cluster has."""
    NODE_STATES = "node states"
    NODE_MEMORY = "node memory"
    HOST_RESERVE = "host reserve"
    NODE_PROCESSORS = "node processors"
    """How many a node has."""
    PROCESSOR_MODELS = "processor models"
    NODE_WINDOWS = "node windows"
    NODE_DEVICES = "node devices"
    UPDATES = "updates"
    DOMAINS = "domains"
    SYSTEM_NAMES = "system names"
    """The name of a node's Windows, and its service pack."""
    SYSTEM_DRIVES = "system drives"
    ARCHITECTURES = "architectures"
    INSTALLATION_OPTIONS = "installation options"
    NODE_FAULT = "node fault"
    """Whether VMs can run on a node despite a fault that isn't simulated."""
    CLUSTER_CONDITION = "cluster condition"
    """Whether the cluster's names can sign in and register."""
    SETUP = "setup"
    """How nodes, networks, storage and roles are set up. A table doesn't say, so its cluster is only a plan."""
    VMS = "vms"
    """Which VMs there are."""
    VM_STATES = "vm states"
    """Whether a VM runs. Only one that was assumed to be off can make an answer too good."""
    VM_MEMORY = "vm memory"
    VM_DISKS = "vm disks"
    """Which disks a VM has, and where they are."""
    UNSHARED_DISKS = "pass-through disks"
    """Whether the other nodes have a VM's pass-through disk."""
    DISK_SIZES = "disk sizes"
    MEMORY_BUFFERS = "memory buffers"
    VM_PROCESSORS = "vm processors"
    VM_ADAPTERS = "vm adapters"
    VM_DEVICES = "vm devices"
    DVD_DRIVES = "dvd drives"
    ISO_FILES = "iso files"
    """Whether the files in DVD drives still exist."""
    VM_FOLDERS = "vm folders"
    """Where a VM's configuration and checkpoints are."""
    VIRTUAL_TPMS = "virtual tpms"
    UNMATCHED_TPMS = "unmatched tpms"
    TPM_CERTIFICATES = "tpm certificates"
    FIBRE_CHANNEL = "fibre channel"
    VIRTUAL_SANS = "virtual sans"
    CHECKPOINTS = "checkpoints"
    CHECKPOINT_EVENTS = "checkpoint events"
    DISK_CHAINS = "disk chains"
    MISSING_PARENTS = "missing parents"
    """Whether a VM starts again, although its disk or a parent of that couldn't be opened."""
    BACKUPS = "backups"
    REPLICATION = "replication"
    REPLICA_CERTIFICATES = "replica certificates"
    INTEGRATION_SERVICES = "integration services"
    LOADS = "loads"
    TABLE_QUESTION = "table question"
    """An imported table may have more or larger VMs."""
    ROLES = "roles"
    """Which VMs are clustered, and their priorities."""
    POSSIBLE_OWNERS = "possible owners"
    CONFIGURATION_OWNERS = "configuration owners"
    """The possible owners of the resource of a VM's configuration."""
    PREFERRED_OWNERS = "preferred owners"
    MOVE_TYPES = "move types"
    AFFINITY_RULES = "affinity rules"
    GROUP_SETS = "group sets"
    MIGRATION_SETTINGS = "migration settings"
    LIVE_MIGRATION = "live migration"
    """Whether live migration works at all, although a node has turned it off."""
    QUORUM = "quorum"
    """Whether there is a witness, and which."""
    WITNESS_STATE = "witness state"
    """Whether the witness works, or where its share is."""
    VOTES = "votes"
    VOTING_NODE = "voting node"
    """Which of two nodes without a working witness has the only vote."""
    NETWORKS = "networks"
    LINK_SPEEDS = "link speeds"
    SWITCHES = "switches"
    VOLUMES = "volumes"
    VOLUME_STATES = "volume states"
    VOLUME_SPACE = "volume space"
    GROWTH = "growth"
    CLUSTER_DISKS = "cluster disks"
    POOL = "pool"
    """The drives and virtual disks of Storage Spaces Direct."""
    FAULT_DOMAINS = "fault domains"
    STORAGE_SITES = "storage sites"
    WITNESS_SITE = "witness site"
    UNKNOWN_QUERY = "unknown query"
    """A query has failed that hvgui doesn't know, so it could be any fact."""
    DETAILS = "details"
    """What neither an answer nor a finding depends on, such as past events."""
    OTHER = "other"
    """What an import had to assume or leave out, if it isn't known what depends on that."""
    NUMA = "numa"
    """Whether VMs that exceed a NUMA node run on nodes without NUMA spanning."""
    NUMA_NODES = "numa nodes"
    """How large the NUMA nodes are, and whether VMs may span them."""
    SERVICES = "services"
    ADAPTER_STATES = "adapter states"
    RECENT_ERRORS = "recent errors"
    SAN_PATHS = "san paths"
    VOLUME_ACCESS = "volume access"
    HEALTH_FAULTS = "health faults"
    HEARTBEATS = "heartbeats"
    PARTITION = "partition"
    """Which nodes can communicate over a network that Windows calls partitioned."""
    WITNESS_FAULT = "witness fault"
    VM_FAULT = "vm fault"
    """Whether a running VM starts again despite a fault that isn't simulated."""
    NODE_DRIVES = "node drives"
    DEFAULT_FOLDERS = "default folders"
    SHARES = "shares"
    """Why a query of shares has failed. What depends on their space has the gap `VOLUME_SPACE`."""
    RESTARTS = "restarts"
    """Whether a node waits for a restart, or has one scheduled by its update policy."""
    CLOCKS = "clocks"
    SYSTEM_SPACE = "system space"
    FIRMWARE = "firmware"
    MIGRATION_PORTS = "migration ports"
    MIGRATION_ENABLED = "migration enabled"
    """Whether a node has live migration turned on. `LIVE_MIGRATION` is the doubt that follows if it hasn't."""
    ISCSI_SESSIONS = "iscsi sessions"
    WORKGROUPS = "workgroups"
    MAC_RANGES = "mac ranges"
    VM_CONDITIONS = "vm conditions"
    """Whether a VM is paused, saved or without its storage. Its memory or its role may still tell whether it's off."""
    VM_OPERATIONS = "vm operations"
    """Whether a backup or a merge is in progress."""
    GUEST_HEARTBEATS = "guest heartbeats"
    DYNAMIC_MEMORY = "dynamic memory"
    """Whether a VM has it. `MEMORY_BUFFERS` has its settings."""
    DISK_TYPES = "disk types"
    """Whether a disk is fixed, dynamic or differencing, and whether VMs share it."""
    CHECKPOINT_TYPES = "checkpoint types"
    ROLE_STATES = "role states"
    PRIORITIES = "priorities"
    NETWORK_STATES = "network states"
    """Whether the networks and their links are up. If its query fails, `NETWORKS` stands for it."""
    ADAPTER_CONNECTIONS = "adapter connections"
    """Whether the adapters of a running VM are connected to their switches. `VM_ADAPTERS` has their settings."""


class GapCause(enum.Enum):
    """Why a fact isn't known."""

    FAILED = "failed"
    """The collector asked for it, and the query failed."""
    MISSING = "missing"
    """The fact is essential, and the file doesn't have it."""
    UNCLEAR = "unclear"
    """The file contradicts itself, and the import had to choose."""
    NOT_ASKED = "not asked"
    """The collector that wrote the file didn't ask for it. Answers stand, and name it under Not checked."""
    UNANSWERED = "unanswered"
    """A followed cluster has been asked, and the answer hasn't come yet."""
    PENDING = "pending"
    """The first full reading of a followed cluster hasn't got that far."""


class AccessBarrier(enum.Enum):
    """The `cause` of an inventory's problem, if it makes many queries fail."""

    DENIED = "denied"
    NO_RPC = "unreachable"
    NO_REMOTING = "remoting"
    UNTRUSTED = "untrusted"


class FactGap(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """One fact that isn't known. Without objects, it's about the whole cluster."""

    topic: Topic
    cause: GapCause
    nodes: tuple[NodeId, ...] = ()
    vms: tuple[VmId, ...] = ()
    volumes: tuple[VolumeId, ...] = ()
    notes: tuple[str, ...] = ()
    """The first of the import's sentences about it. They are only shown."""
    more_notes: int = 0
    finding_kind: str = ""
    """The kind of Health's finding, if the doubt is about what a known fault does."""
    barrier: AccessBarrier | None = None
    """What has made its query fail, if that is known."""


class LastKnown(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """A fact that the newest reading couldn't read, so that the cluster has the value of an earlier one."""

    topic: Topic
    """NODE: all of a node's hardware. VMS: all settings of these VMs."""
    read_at: str = ""
    """In ISO 8601, in the cluster's time zone."""
    nodes: tuple[NodeId, ...] = ()
    vms: tuple[VmId, ...] = ()

    @property
    def date(self) -> datetime | None:
        """Return when the fact was read, if that is known."""
        try:
            return datetime.fromisoformat(self.read_at)
        except ValueError:
            return None


MAX_NOTES = 50


class BadState(enum.Enum):
    """A fault that a real cluster can report, but that the simulation doesn't model."""

    GUEST_SILENT = "guest silent"
    GUEST_APPLICATION = "guest application"
    VM_WITHOUT_STORAGE = "vm without storage"
    ADAPTER_DISCONNECTED = "adapter disconnected"
    ROLE = "role"
    REPLICA_BROKER = "replica broker"
    CORE_GROUP = "core group"
    NODE_DRAIN = "node drain"
    NODE_AVOIDED = "node avoided"
    NO_DRAIN_ON_SHUTDOWN = "no drain on shutdown"
    RESTART_PENDING = "restart pending"
    RESTART_SCHEDULED = "restart scheduled"
    SERVICE_STOPPED = "service stopped"
    SERVICE_NOT_AUTOMATIC = "service not automatic"
    CLOCK = "clock"
    SYSTEM_DRIVE_FULL = "system drive full"
    FIRMWARE = "firmware"
    VM_RIGHTS = "vm rights"
    NODE_REMOVED = "node removed"
    NAME_SIGN_IN = "name sign in"
    NAME_NOT_IN_DNS = "name not in dns"
    ADAPTER_DOWN = "adapter down"
    PACKET_SIZE = "packet size"
    NO_MIGRATION_LISTENER = "no migration listener"
    MAC_RANGE = "mac range"
    MAC_DUPLICATE = "mac duplicate"
    MIGRATION_FAILED = "migration failed"
    VM_BUSY = "vm busy"
    VM_IN_TRANSITION = "vm in transition"
    """A VM was read between two states, such as Stopping. One reading can't tell whether it's stuck there."""
    VM_SHORT_OF_MEMORY = "vm short of memory"
    SAN_PATHS_LOST = "san paths lost"
    SAN_LUN_MISSING = "san lun missing"
    SAN_SINGLE_PATH = "san single path"
    ISCSI_NOT_PERSISTENT = "iscsi not persistent"
    ISCSI_CONNECTIONS_LOST = "iscsi connections lost"
    VOLUME_NOT_CONNECTED = "volume not connected"
    VOLUME_PAUSED = "volume paused"
    VOLUME_FILTERED = "volume filtered"
    REFS_ON_SAN = "refs on san"
    STORAGE_ERRORS = "storage errors"
    FILE_SYSTEM_ERRORS = "file system errors"
    HEALTH_SERVICE = "health service"
    POOL = "pool"
    VIRTUAL_DISK = "virtual disk"
    REPAIR = "repair"
    SWITCH_NOT_EXTERNAL = "switch not external"
    SWITCH_UNKNOWN = "switch unknown"
    DISK_USED_TWICE = "disk used twice"
    SHARE_INSIDE = "share inside"
    MIGRATION_OPTIONS = "migration options"
    STORAGE_JOB = "storage job"
    ROLE_LOCKED = "role locked"
    START_FAILED = "start failed"
    MERGE_FAILED = "merge failed"
    CHECKPOINT_ERRORS = "checkpoint errors"
    FAILURE_NOT_OVER = "failure not over"
    UNPLACED_ERRORS = "unplaced errors"
    LOGGED_NOTES = "logged notes"
    """Warnings in Windows' logs, and errors that are more than a day old."""
    NAMED_ERROR = "named error"
    """An error of the last three kinds, noted for the object that it names. It has no finding of its own."""
    START_ERRORS = "start errors"
    """Hyper-V itself has logged that a VM failed to start. `START_FAILED` is what a cluster has logged."""
    VM_ERRORS = "vm errors"
    """Other errors of the last day that endanger jobs on a VM, mostly because they are about its files."""
    VM_REMARKS = "vm remarks"
    """Errors of the last day that name a VM, and that hvgui can't place."""
    REPLICATION_ERRORS = "replication errors"

    @property
    def finding_kind(self) -> str:
        """Return how the key of its finding begins. Accepted risks are stored by key, so that must never change."""
        return _FINDING_KINDS.get(self, self.value.replace(" ", "-"))

    @property
    def is_of_pool(self) -> bool:
        """Return whether the fault means that the real storage pool is in a worse state than the lab's."""
        return self in (BadState.POOL, BadState.VIRTUAL_DISK, BadState.REPAIR)


_FINDING_KINDS = {
    BadState.ROLE: "role-state",
    BadState.NODE_DRAIN: "drain-failed",
    BadState.POOL: "pool-state",
    BadState.VIRTUAL_DISK: "virtual-disk-state",
    BadState.REPAIR: "repair-failed",
    BadState.NAMED_ERROR: "unplaced-errors",
}
PATH_STATES = (
    BadState.SAN_PATHS_LOST,
    BadState.SAN_LUN_MISSING,
    BadState.SAN_SINGLE_PATH,
    BadState.ISCSI_CONNECTIONS_LOST,
    BadState.VOLUME_NOT_CONNECTED,
)
"""The faults in which a node has too few paths to the SAN."""


class EndangeredJob(enum.Enum):
    """A kind of job that opens the files of a VM, so that a logged error about them endangers it."""

    START = "start"
    MIGRATE = "migrate"
    CHECKPOINT = "checkpoint"
    MERGE = "merge"
    CHANGE_DISKS = "change disks"
    EXPORT = "export"
    ADD_DISK = "add disk"
    """Adding a disk opens none of the others, so its success says nothing about a change of those."""


class ReportedFault(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """Something that was wrong when the cluster was read, and works in the lab."""

    kind: BadState
    name: str = ""
    """The fault's object, unless that is a VM or the cluster. For a VM's logged error: the node that has its cause."""
    vm: VmId | None = None
    state: str = ""
    """What Windows calls the state. For a fault in its logs: lines of plain text on what they have."""
    part: str = ""
    """What the fault concerns within or beside its object: a service, an adapter, a volume or an address."""
    amount: int = 0
    """A count, bytes, seconds or an error code, depending on its kind."""
    usual_amount: int = 0
    """What other nodes have, if that shows the fault."""
    part_kind: str = ""
    """For a failure in the logs: what `name` is, as the value of an `IncidentPartKind`."""
    cause_key: str = ""
    """For a failed operation: the key of its likely cause in the table of Windows' errors."""
    event_id: int = 0
    """For a VM's logged error: the ID of its event. 0: not known."""
    spared_jobs: tuple[EndangeredJob, ...] = ()
    """The jobs that a VM's logged error doesn't endanger, mostly because they have worked since."""
    words: str = ""
    """For a VM's logged error: Windows' own text. It's only shown."""


class OptionalSetting(enum.Enum):
    """A setting that gets its default if an inventory lacks it. No verdict doubts that, but pages say so."""

    HEARTBEATS = "heartbeat settings"
    RESILIENCY = "compute resiliency"
    BALANCER = "automatic balancing"
    ANTI_AFFINITY = "enforcement of anti-affinity"
    TRANSPORT = "live migration transport"
    GPUS = "GPUs"
    PRIORITY = "priority"
    PREFERRED_OWNERS = "preferred owners"
    ANTI_AFFINITY_CLASSES = "anti-affinity classes"
    MAXIMUM_FAILURES = "maximum failures"
    FAILBACK = "failback"
    ISOLATION_WAIT = "wait for an isolated node"
    STORAGE_WAIT = "wait for storage"
    RESOURCE_CONTROL = "resource control"
    COMPATIBILITY = "processor compatibility"
    DVD_DRIVES = "DVD drives"
    DEVICES = "host devices"
    INTEGRATION_SERVICES = "integration services"
    CHECKPOINT_TYPE = "checkpoint type"
    AUTOMATIC_ACTIONS = "automatic start and stop actions"
    START_ACTION = "automatic start action"
    """Only noted for a standalone host, where it decides whether a VM comes back."""
    VERSION = "configuration version"
    FAILOVER_PERIOD = "failover period"
    MEMORY_LIMITS = "minimum and maximum memory"
    MEMORY_BUFFER = "memory buffer and weight"


class RecordFact(enum.Enum):
    """A fact whose source follows from the record that has it. Each value is a phrase that follows `the`."""

    # Of a VM
    DVD_SLOTS = "locations of the DVD drives"
    SCSI_CONTROLLERS = "number of SCSI controllers"
    NESTING = "setting for nested virtualization"
    BOOT_ORDER = "boot order"
    MEMORY_STATUS = "memory status"
    GUEST_SYSTEM = "operating system"
    VM_ID = "ID"
    DISK_LIST = "disks"
    """Whether a VM has any disks at all."""
    CHECKPOINT_LIST = "checkpoints"
    """Whether a VM has any checkpoints at all."""
    # Of a VM or one disk
    FILE_SIZES = "sizes of the disk files"
    # Of a node
    NUMA_SIZES = "NUMA nodes"
    NUMA_SPANNING = "setting for NUMA spanning"
    WORKGROUP = "domain membership"
    # Of a volume
    FILE_SYSTEM = "file system"
    """The file system of a volume or of a node's drive."""
    VOLUME_FOLDER = "folder"
    USED_SPACE = "used space"
    DIRECT_ACCESS = "access of the nodes"
    # Of a storage system
    ODX = "support for ODX"
    # Of the cluster
    POOL_DRIVES = "pool's drives"


class AbsentSetting(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """An optional setting that an inventory lacks."""

    setting: OptionalSetting
    subjects: tuple[int, ...] = ()
    """The nodes or the VMs that lack it. Empty for a setting of the cluster."""


class UpdateRun(enum.Enum):
    """What Cluster-Aware Updating is doing. The values are those of Get-CauRun."""

    NONE = "RunNotInProgress"
    RUNNING = "RunInProgress"
    FAILED = "RunFailed"
    """Waiting doesn't end this, and nothing is being updated."""


class FactGaps(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """Where a lab may be better than its real cluster: what wasn't read, and what was read but isn't simulated."""

    gaps: tuple[FactGap, ...] = ()
    faults: tuple[ReportedFault, ...] = ()
    is_recorded: bool = False
    """Whether an import has searched for its gaps. Otherwise, there are only those that a migration could tell."""
    last_known: tuple[LastKnown, ...] = ()
    other_roles: tuple[str, ...] = ()
    """The names of the roles that are no VMs, such as a file server."""
    absent: tuple[AbsentSetting, ...] = ()
    entered_defaults: tuple[AbsentSetting, ...] = ()
    """Settings that weren't read, and that the user has set to their default."""
    has_no_made_up_paths: bool = False
    """Whether every path is known to be read or chosen. See `rules/storage/new_files.py`."""
    offline_volumes: tuple[VolumeId, ...] = ()
    """The volumes that were read as offline. The lab lacks the cause, so it can always bring them online."""
    failed_links: tuple[tuple[NodeId, NetworkId], ...] = ()
    """The links that were read as down. The lab lacks the cause, so it can always restore them."""
    update_run: UpdateRun | None = None
    """None: it wasn't read. Only the readings of a followed cluster ask."""

    @property
    def is_partial(self) -> bool:
        """Return whether the first full reading of a followed cluster hadn't ended."""
        return any(gap.cause is GapCause.PENDING for gap in self.gaps)
