"""What `IncidentLog` keeps about each incident of a lab. `from_events` makes the account of it."""

from collections.abc import Iterable

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.events import Event, EventReason
from hvgui.cluster.records.tasks import Task
from hvgui.cluster.results.incident import IncidentAccount, SpanState, WorkEnding
from hvgui.cluster.values.ids import NodeId, TaskId, VmId
from hvgui.cluster.values.units import in_seconds
from hvgui.engine.physics.clients import connections_lost
from hvgui.lab.incidents.courses import PartCourse, VmCourse

_MAX_EVIDENCE = 300
"""With random failures, one outage can have thousands of causes. The event log has them all."""


class SimilarEvents(msgspec.Struct):
    """Events of VMs with the same code, which are one piece of evidence."""

    first: Event
    last: Event
    count: int = 0


class _Observed(msgspec.Struct, eq=False, kw_only=True):
    """The fields from which the account of any incident is made."""

    vms: dict[VmId, VmCourse] = msgspec.field(default_factory=dict)
    """The VMs that the incident has interrupted."""
    without_network: dict[VmId, VmCourse] = msgspec.field(default_factory=dict)
    """The VMs that the incident has left running without their network."""
    has_all_vms: bool = True
    key_events: list[Event] = msgspec.field(default_factory=list)
    """The evidence that isn't about single VMs."""
    vm_events: dict[str, SimilarEvents] = msgspec.field(default_factory=dict)
    noted_serial: int = 0
    cached_account: IncidentAccount | None = None
    """The incident's account, until it changes."""

    def note(self, event: Event) -> None:
        """Keep an event that has changed the incident as evidence, once."""
        self.cached_account = None
        if event.serial <= self.noted_serial:
            return
        self.noted_serial = event.serial
        if event.vm is not None:
            similar = self.vm_events.setdefault(event.code, SimilarEvents(event, event))
            similar.last = event
            similar.count += 1
        elif len(self.key_events) < _MAX_EVIDENCE:
            self.key_events.append(event)


class Incident(_Observed):
    """Something that has a cause, takes time and ends with a result."""

    first: Event
    """The event with which the incident began. Its serial is 0 if the lab began with the incident."""

    @property
    def key(self) -> str:
        """Return what identifies it, also after the lab is reopened."""
        return f"{self.first.serial}-{self.first.time_ns}-{self.first.code}-{self.first.node}"


class SettingChanges(Incident):
    """Changes of settings that followed each other closely."""

    changes: list[Event] = msgspec.field(default_factory=list)


class Outage(Incident):
    """One or more failures, and what became of the VMs."""

    causes: list[Event] = msgspec.field(default_factory=list)
    stirred_ns: int = 0
    """When something last failed, or the cluster last reacted."""
    nodes: set[NodeId] = msgspec.field(default_factory=set)
    """Nodes that failed or were removed."""
    absent: set[NodeId] = msgspec.field(default_factory=set)
    """The nodes among them that haven't rejoined."""
    lost_quorum: bool = False
    waiting: dict[VmId, int] = msgspec.field(default_factory=dict)
    """VMs that haven't recovered yet, and since when."""
    without_disks: dict[VmId, int] = msgspec.field(default_factory=dict)
    """VMs that weren't paused when they lost their disks, and when that was."""
    restarted: dict[VmId, NodeId | None] = msgspec.field(default_factory=dict)
    downtime_ns: dict[VmId, int] = msgspec.field(default_factory=dict)
    """How long each restarted VM was unavailable."""
    resumed: dict[VmId, int] = msgspec.field(default_factory=dict)
    """VMs that continued where they were paused, and their longest pause in ns."""
    left_off: set[VmId] = msgspec.field(default_factory=set)
    recovered_ns: int = 0
    """When the last VM was restarted or resumed."""
    parts: list[PartCourse] = msgspec.field(default_factory=list)

    @property
    def has_isolated_node(self) -> bool:
        """Return whether the cluster still waits for a node, whose VMs may yet be stopped."""
        return any(part.state is SpanState.ISOLATED for part in reversed(self.parts))

    def has(self, vm: VmId) -> bool:
        """Return whether the outage has stopped a VM."""
        return vm in self.waiting or vm in self.restarted or vm in self.resumed or vm in self.left_off

    def connections_lost(self, cluster: Cluster, vms: Iterable[VmId]) -> int:
        """Return how many clients of these VMs lost their connection. Only a short pause keeps one."""
        lost = 0
        for vm in (cluster.vms[vm_id] for vm_id in vms if vm_id in cluster.vms):
            pause_ns = self.resumed.get(vm.id)
            if pause_ns is None:
                lost += vm.clients.connections
            else:
                lost += connections_lost(vm.clients, in_seconds(pause_ns), cluster.profile)
        return lost


class DrainIncident(Incident):
    """The drain of one node."""

    node: NodeId
    plan: Maintenance | None = None
    moves: dict[VmId, Task] = msgspec.field(default_factory=dict)
    """The migrations that have succeeded."""
    ending: WorkEnding | None = None
    last: Event | None = None
    """The event with which the drain ended."""
    is_past: bool = False
    """Whether the drain is history, because the node is in service again or has failed."""
    left_ns: int | None = None
    """When the drained node left the cluster, for example to restart."""
    rejoined_ns: int | None = None

    @property
    def saves_power(self) -> bool:
        """Whether power optimization began it."""
        return self.first.reason is EventReason.POWER_OPTIMIZATION


class Maintenance(Incident):
    """A rolling maintenance or upgrade."""

    drains: list[DrainIncident] = msgspec.field(default_factory=list)
    moves: dict[TaskId, Task] = msgspec.field(default_factory=dict)
    """All migrations that have succeeded meanwhile: those of its drains, of moving back, and of load balancing."""
    is_partial: bool = False
    """Whether some of the maintenance's migrations ended too long before the lab was opened or the moment was shown."""
    ending: WorkEnding | None = None
    last: Event | None = None

    def includes(self, task: Task) -> bool:
        """Return whether a task was asked for while it was in progress."""
        return self.first.time_ns <= task.asked_ns and (self.last is None or task.asked_ns < self.last.time_ns)
