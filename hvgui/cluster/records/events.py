"""Events: what happened, when and to which object, with an explanation of each kind."""

import enum
import functools
import tomllib

import msgspec

from hvgui.cluster.values.ids import LunId, NetworkId, NodeId, SanId, TaskId, VmId, VolumeId
from hvgui.shipped import shipped_file

EVENT_NUMBERS = {
    "node-evicted": 1011,
    "vm-lost": 1069,
    "link-cut": 1127,
    "network-partitioned": 1129,
    "memory-file-full": 3322,
    "node-isolated": 1673,
    "isolation-ended": 1680,
    "vms-unmonitored": 1681,
    "vms-monitored": 1682,
    "node-quarantined": 1672,
    "node-removed": 1135,
    "quorum-lost": 1177,
    "failover-pending": 1205,
    "group-failed": 1254,
    "witness-offline": 1558,
    "witness-failed": 1564,
    "cloud-witness-failed": 1658,
    "quarantined-node-tried": 1675,
    "unmonitored-moved": 1682,
    "coordinator-lost": 5120,
    "volume-paused": 5157,
    "volume-redirected": 5121,
    "redirected-access": 5136,
    "storage-low": 16050,
    "start-succeeded": 18500,
    "turned-off": 18502,
    "shut-down-succeeded": 18504,
    "save-succeeded": 18510,
    "reset": 18512,
    "paused": 18516,
    "vm-resumed": 18518,
    "paused-critical": 18524,
    "runs-on": 18526,
    "merge-snapshots-failed": 19100,
    "live-migrate-succeeded": 20418,
    "live-migrate-failed": 21502,
}
"""Windows event IDs by event code, for the events that we are sure Windows logs."""
_LOGS = (
    (range(1_000, 6_000), "System (source: FailoverClustering)"),
    (range(16_000, 17_000), "Microsoft-Windows-Hyper-V-VMMS-Admin"),
    (range(18_500, 18_700), "Microsoft-Windows-Hyper-V-Worker-Admin"),
    (range(19_000, 21_000), "Microsoft-Windows-Hyper-V-VMMS-Admin"),
    (range(21_500, 21_600), "Microsoft-Windows-Hyper-V-High-Availability-Admin"),
)
"""The Windows log that contains each event ID."""


class Level(enum.IntEnum):
    """The severity of an event."""

    INFORMATION = 0
    WARNING = 1
    ERROR = 2


class EventReason(enum.Enum):
    """Tells apart events with the same code."""

    POWER_OPTIMIZATION = "power optimization"
    """`drain-began`: the node will be turned off to save power."""
    NO_QUORUM_ANYWHERE = "no quorum anywhere"
    """`quorum-lost`: the whole cluster has lost quorum, not only the part that this node is in."""
    NODE_LOST = "node lost"
    """`vm-lost`: it has failed with its node or its Cluster service, which can't log that anymore."""
    STORAGE_FULL = "storage full"
    """`paused-critical`: its disks can be accessed, but can't grow."""
    VM_FAILED = "VM failed"
    """The end of a task: its VM has failed with it, on the node in the details."""
    VM_INTERRUPTED = "VM interrupted"
    """The end of a migration that wasn't live, or has lost connections. The details have its source and downtime."""
    NETWORK_USE_KNOWN = "network use known"
    """`link-cut`, `network-partitioned`: no VM has lost its network except those that the details name."""


class EventDetails(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """What an event is about besides its VM, node and task. Programs read this, and only people read the message."""

    volumes: tuple[VolumeId, ...] = ()
    luns: tuple[LunId, ...] = ()
    sans: tuple[SanId, ...] = ()
    """SANs, or the pool."""
    networks: tuple[NetworkId, ...] = ()
    """With the event's node, these are its links."""
    switches: tuple[str, ...] = ()
    disks: tuple[str, ...] = ()
    """The file names of virtual disks."""
    drives: tuple[tuple[NodeId, int], ...] = ()
    """Drives of the pool."""
    places: tuple[tuple[str, str, str], ...] = ()
    """Fault domains, each as site, rack and chassis."""
    reason: EventReason | None = None
    is_observed: bool = False
    """Whether hvgui has only seen it in the readings of a real cluster. What Windows has logged isn't known then."""
    vms: tuple[VmId, ...] = ()
    """The VMs that were saved to make room, or the one that was renamed or deleted."""
    nodes: tuple[NodeId, ...] = ()
    """The server that was removed, or the node that `reason` refers to."""
    former_name: str = ""
    """The name of what was renamed, deleted or removed."""
    down_seconds: float = 0.0
    disconnected: tuple[tuple[VmId, NodeId], ...] = ()
    """The VMs that begin to run on a node without one of their networks. Any event can have them."""
    reconnected: tuple[tuple[VmId, NodeId], ...] = ()
    """The VMs for which that is over, with their nodes."""


NO_DETAILS = EventDetails()


class Event(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """One event. `serial` orders the events of a lab, and `code` says what kind it is."""

    serial: int
    time_ns: int
    level: Level
    code: str
    message: str
    vm: VmId | None = None
    node: NodeId | None = None
    task: TaskId | None = None
    details: EventDetails | None = None

    @property
    def reason(self) -> EventReason | None:
        """Return what tells the event apart from others with its code, if anything."""
        return None if self.details is None else self.details.reason

    @property
    def number(self) -> int:
        """Return the event's ID in Windows' own log, or 0 if Windows isn't known to log it."""
        if self.details is not None and self.details.is_observed:
            return 0
        if self.reason is EventReason.NODE_LOST:
            return 0
        if self.code == "redirected-access" and self.level is Level.INFORMATION:
            # Windows logs 5136 only when redirected access is turned on.
            return 0
        return EVENT_NUMBERS.get(self.code, 0)

    @property
    def log(self) -> str:
        """Return the name of the Windows log that has events with this number. Empty: none."""
        return next((log for numbers, log in _LOGS if self.number in numbers), "")


class EventHelp(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The explanation of one kind of event."""

    title: str
    cause: str
    action: str = ""
    """Empty: there is nothing to do."""


@functools.cache
def event_help() -> dict[str, EventHelp]:
    """Return the explanations by the codes of events."""
    texts = tomllib.loads(shipped_file("events/events.toml").read_text(encoding="utf-8"))
    return msgspec.convert(texts, dict[str, EventHelp])


def help_for(code: str) -> EventHelp:
    """Return the explanation of an event. An unknown one, from a newer version of hvgui, has its code as title."""
    return event_help().get(code) or EventHelp(code.replace("-", " ").capitalize(), "")
