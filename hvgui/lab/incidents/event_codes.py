"""Sorts the codes of a lab's events by what they mean for an incident."""

from hvgui.cluster.records.events import NO_DETAILS, Event, Level
from hvgui.cluster.results.incident import IncidentCause, WorkEnding

CAUSE_OF = {
    "node-down": IncidentCause.POWER_LOSS,
    "service-hangs": IncidentCause.CLUSTER_SERVICE,
    "service-crashed": IncidentCause.CLUSTER_SERVICE,
    "heartbeats-lost": IncidentCause.CUT_OFF,
    "place-failed": IncidentCause.POWER_LOSS,
    "san-failed": IncidentCause.STORAGE,
    "lun-failed": IncidentCause.STORAGE,
    "path-failed": IncidentCause.STORAGE,
    "link-cut": IncidentCause.NETWORK,
    "network-partitioned": IncidentCause.NETWORK,
    "witness-failed": IncidentCause.WITNESS,
    "cloud-witness-failed": IncidentCause.WITNESS,
}
CAUSES = frozenset(CAUSE_OF)
"""Codes of the events with which an outage begins."""
ON_NODE = frozenset({"node-down", "service-hangs", "service-crashed", "heartbeats-lost"})
"""The causes in which a single node fails."""
REMOVALS = frozenset({"node-removed", "node-isolated", "quorum-lost"})
"""The cluster continues without a node. If no failure explains that, the removal is a cause itself."""
OF_LOST_NODE = frozenset(
    {
        "hang-recovery",
        "isolation-over",
        "isolation-ended",
        "vms-unmonitored",
        "vms-monitored",
        "unmonitored-moved",
        "node-quarantined",
        "node-boots",
        "node-waits",
        "node-up",
        "service-started",
    }
)
"""What follows the failure of a node, until it has rejoined."""
SIDE_EFFECTS = frozenset(
    {
        "volume-paused",
        "volume-redirected",
        "coordinator-lost",
        "coordinator-changed",
        "lun-moved",
        "witness-offline",
        "shared-disk-lost",
        "protected-network-lost",
    }
)
"""Events that belong to an outage only if they come soon after one of its other events."""
REPAIRS = {
    "place-restored": ("place-failed",),
    "san-restored": ("san-failed",),
    "lun-restored": ("lun-failed",),
    "path-restored": ("path-failed",),
    "link-restored": ("link-cut",),
    "network-healed": ("network-partitioned",),
    "witness-restored": ("witness-failed", "cloud-witness-failed"),
}
"""The code of each repair, with the failures that it ends."""
ORDERLY_STOPS = frozenset({"save-began", "shut-down-began", "turned-off"})
UNDONE_SAVES = frozenset({"save-failed", "save-cancelled"})
STARTS = frozenset({"failover-began", "start-began"})
STOPS = frozenset({"vm-lost", "paused-critical", "runs-without-disks"})
RESTARTS = frozenset({"failover-succeeded", "start-succeeded"})
RESUMPTIONS = frozenset({"runs-on", "vm-resumed"})
RUNS_AGAIN = RESTARTS | RESUMPTIONS
GIVEN_UP = frozenset(
    {
        "not-started",
        "group-failed",
        "turned-off",
        "failover-cancelled",
        "start-failed",
        "start-cancelled",
        "vm-deleted",
        "save-succeeded",
        "shut-down-succeeded",
    }
)
"""After these, a stopped VM is no longer expected to start by itself."""


DRAIN_ENDINGS = {
    "drain-completed": WorkEnding.COMPLETED,
    "service-stopped": WorkEnding.COMPLETED,
    "power-off": WorkEnding.COMPLETED,
    "drain-failed": WorkEnding.FAILED,
    "node-resumed": WorkEnding.CANCELLED,
    **dict.fromkeys(("node-down", "node-evicted", *REMOVALS), WorkEnding.INTERRUPTED),
}
PLAN_ENDINGS = {
    "maintenance-completed": WorkEnding.COMPLETED,
    "maintenance-failed": WorkEnding.FAILED,
    "maintenance-cancelled": WorkEnding.CANCELLED,
}
OF_PLAN = frozenset(
    {
        "service-stopped",
        "node-restarts",
        "node-installed-anew",
        "node-upgraded",
        "node-boots",
        "node-up",
        "node-resumed",
    }
)
"""What happens to a drained node during rolling maintenance."""
MOVES = frozenset({"live-migrate-queued", "live-migrate-began", "quick-migrate-began", "move-began"})
SETTINGS = frozenset(
    {
        "adapter-added",
        "adapter-changed",
        "adapter-removed",
        "add-disks-succeeded",
        "address",
        "affinity-changed",
        "automatic-actions-set",
        "balancer-set",
        "checkpoint-type-set",
        "controllers",
        "csv-added",
        "csv-enabled",
        "csv-removed",
        "devices-changed",
        "disk-expanded",
        "disk-removed",
        "disks-added",
        "dvd-ejected",
        "dvd-inserted",
        "failover-policy-set",
        "fault-domain-set",
        "functional-level-updated",
        "gpus-set",
        "group-sets-changed",
        "heartbeat-set",
        "integration-services-set",
        "link-speed",
        "load-watch-set",
        "lun-presented",
        "made-highly-available",
        "role-refreshed",
        "memory-changed",
        "migration-settings",
        "move-type-set",
        "network-role",
        "node-added",
        "node-evicted",
        "node-memory",
        "node-misconfigured",
        "node-set-right",
        "owners-set",
        "path-speed",
        "preferred-site-set",
        "processors-changed",
        "processors-replaced",
        "quorum-set",
        "redirected-access",
        "repair-speed",
        "resiliency-set",
        "san-network",
        "san-reservations",
        "share-added",
        "start-order-set",
        "switch-added",
        "switch-changed",
        "switch-removed",
        "vm-renamed",
        "vm-resized",
        "vm-version-updated",
        "volume-extended",
        "vote-set",
    }
)
"""Changes of the configuration. Loads, notes and tags aren't among them."""
STOPPING_MOVES = frozenset({"quick-migrate-succeeded", "move-succeeded"})
"""The ends of the kinds of migration that interrupt a running VM."""
LEFT_OUT = "events-left-out"
"""Not an event, but a mark before the first one: nothing is known up to its time."""
FILE_BEGAN = "file-began"
"""Another mark: the lab was saved without the history before this time."""
OF_VM_GRAPHS = frozenset(
    {
        "boot-began",
        "boot-ended",
        "load-changed",
        "move-storage-succeeded",
        "paused",
        "reset",
        "restart-cancelled",
        "restart-failed",
        "restart-succeeded",
        "restart-with-memory-cancelled",
        "restart-with-memory-failed",
        "restart-with-memory-succeeded",
        "snapshot-applied",
    }
)
"""What no incident depends on, but the graphs of a VM mark. A lab that is opened reads them with the next."""
NEEDED_CODES = frozenset[str]().union(
    {"cluster-stopped", "drain-began", "maintenance-began", "failed-back", "quarantine-ended", "server-left"},
    {"preempted", "failover-failed", "failover-pending", "shutdown-began"},
    CAUSES | OF_LOST_NODE | OF_PLAN | SETTINGS,
    STOPS | ORDERLY_STOPS | STOPPING_MOVES | UNDONE_SAVES | STARTS | RUNS_AGAIN | GIVEN_UP,
    REPAIRS,
    DRAIN_ENDINGS,
    PLAN_ENDINGS,
)
"""The codes of all events that incidents depend on, besides those with a `reason` or a change of a VM's network."""


def left_out_mark(until_ns: int) -> Event:
    """Return the mark that stands for the events up to a time, if they are missing."""
    return Event(0, until_ns, Level.INFORMATION, LEFT_OUT, "", details=NO_DETAILS)


def file_began_mark(time_ns: int) -> Event:
    """Return the mark for a lab file that begins later than its clock."""
    return Event(0, time_ns, Level.INFORMATION, FILE_BEGAN, "", details=NO_DETAILS)
