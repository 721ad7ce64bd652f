"""Reads outages, drains and rolling maintenance from a lab's events, with their causes and effects.

The same events always give the same incidents, so these are right after undo, in the past and after a lab is reopened.
Failures that overlap are one outage: a new one only begins when no VM of the last one is waiting anymore.
"""

from __future__ import annotations

import enum
from collections.abc import Iterable, Mapping
from itertools import islice

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.events import NO_DETAILS, Event, EventReason, Level
from hvgui.cluster.records.nodes import DrainState
from hvgui.cluster.records.tasks import Task, TaskKind, TaskState
from hvgui.cluster.values.ids import NodeId, TaskId, VmId
from hvgui.cluster.values.units import in_seconds, nanoseconds
from hvgui.engine.physics.clients import connections_lost
from hvgui.lab.messages.old_events import reason_of

CAUSES = frozenset(
    {
        "node-down",
        "service-hangs",
        "service-crashed",
        "heartbeats-lost",
        "place-failed",
        "san-failed",
        "lun-failed",
        "path-failed",
        "link-cut",
        "network-partitioned",
        "witness-failed",
        "cloud-witness-failed",
    }
)
"""Codes of the events with which an outage begins."""
_ON_NODE = frozenset({"node-down", "service-hangs", "service-crashed", "heartbeats-lost"})
_REMOVALS = frozenset({"node-removed", "node-isolated", "quorum-lost"})
"""The cluster continues without a node. If no failure explains that, the removal is a cause itself."""
_OF_LOST_NODE = frozenset(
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
_SIDE_EFFECTS = frozenset(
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
_REPAIRS = frozenset(
    {
        "place-restored",
        "san-restored",
        "lun-restored",
        "path-restored",
        "link-restored",
        "network-healed",
        "witness-restored",
    }
)
_STOPS = frozenset({"vm-lost", "paused-critical", "runs-without-disks"})
_RESTARTS = frozenset({"failover-succeeded", "start-succeeded"})
_RESUMPTIONS = frozenset({"runs-on", "vm-resumed"})
_GIVEN_UP = frozenset(
    {
        "not-started",
        "group-failed",
        "turned-off",
        "failover-cancelled",
        "vm-deleted",
        "save-succeeded",
        "shut-down-succeeded",
    }
)


class Ending(enum.Enum):
    """How a drain or a rolling maintenance ended."""

    COMPLETED = enum.auto()
    FAILED = enum.auto()
    CANCELLED = enum.auto()
    INTERRUPTED = enum.auto()
    """The node left the cluster meanwhile."""


_DRAIN_ENDINGS = {
    "drain-completed": Ending.COMPLETED,
    "service-stopped": Ending.COMPLETED,
    "power-off": Ending.COMPLETED,
    "drain-failed": Ending.FAILED,
    "node-resumed": Ending.CANCELLED,
    **dict.fromkeys(("node-down", "node-evicted", *_REMOVALS), Ending.INTERRUPTED),
}
_PLAN_ENDINGS = {
    "maintenance-completed": Ending.COMPLETED,
    "maintenance-succeeded": Ending.COMPLETED,
    "maintenance-failed": Ending.FAILED,
    "maintenance-cancelled": Ending.CANCELLED,
}
_OF_PLAN = frozenset(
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
_MOVES = frozenset({"live-migrate-queued", "live-migrate-began", "quick-migrate-began", "move-began"})
NEEDED_CODES = frozenset(
    {"cluster-stopped", "failover-began", "drain-began", "maintenance-began", "failed-back"}.union(
        CAUSES, _OF_LOST_NODE, _REPAIRS, _STOPS, _RESTARTS, _RESUMPTIONS, _GIVEN_UP, _DRAIN_ENDINGS, _PLAN_ENDINGS
    )
)
"""Codes of the events without which incidents would come out differently."""

_TOGETHER_NS = nanoseconds(15.0)
"""Failures that follow each other within this time are one outage."""
_EFFECT_NS = nanoseconds(65.0)
"""A VM that stops within this time after a failure is attributed to it. A guest waits 60 seconds for its disks."""
_DETECTION_NS = nanoseconds(300.0)
"""No heartbeat settings take longer to notice a failure."""
_MAX_EVENTS = 128_000
"""Half of them are forgotten at a time, which leaves more than the window's event log has."""
_MAX_TASKS = 1_000
"""How many finished tasks a saved state includes."""


class Incident(msgspec.Struct, eq=False):
    """Something that has a cause, takes time and ends with a result."""

    first: Event
    """The event with which it began. Its serial is 0 if the lab began with the incident."""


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

    def has(self, vm: VmId) -> bool:
        """Return whether the outage has stopped a VM."""
        return vm in self.waiting or vm in self.restarted or vm in self.resumed or vm in self.left_off

    def connections_lost(self, cluster: Cluster, vms: Iterable[VmId]) -> int:
        """Return how many clients of these VMs lost their connection. Only a short pause keeps one."""
        lost = 0
        for vm in (cluster.vms[one] for one in vms if one in cluster.vms):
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
    ending: Ending | None = None
    last: Event | None = None
    """The event with which it ended."""
    is_past: bool = False
    """Whether the node is in service again, or has failed."""

    @property
    def saves_power(self) -> bool:
        """Whether power optimization began it."""
        return reason_of(self.first) is EventReason.POWER_OPTIMIZATION


class Maintenance(Incident):
    """A rolling maintenance or upgrade."""

    drains: list[DrainIncident] = msgspec.field(default_factory=list)
    moves: dict[TaskId, Task] = msgspec.field(default_factory=dict)
    """All migrations that have succeeded meanwhile: those of its drains, of moving back, and of load balancing."""
    is_partial: bool = False
    """Whether some of its migrations ended too long before the lab was opened or the moment was shown."""
    ending: Ending | None = None
    last: Event | None = None

    def includes(self, task: Task) -> bool:
        """Return whether a task was asked for while it was in progress."""
        return self.first.time_ns <= task.asked_ns and (self.last is None or task.asked_ns < self.last.time_ns)


class IncidentLog:
    """Has the latest outage, the latest rolling maintenance and the latest drain of each node."""

    def __init__(self) -> None:
        self.outage: Outage | None = None
        self.maintenance: Maintenance | None = None
        self.drains: dict[NodeId, DrainIncident] = {}
        self.failback: Incident | None = None
        """The end of the latest failback outside a rolling maintenance, until a node leaves again."""
        self.shut_down_ns: int | None = None
        """When the whole cluster was stopped on purpose. None: it wasn't, or a node has joined since."""
        self.of_event: dict[int, Incident] = {}
        """The incident that each event belongs to, by serial."""
        self.revision = 0
        """Increases whenever an incident changes."""
        self._of_task: dict[TaskId, Incident] = {}
        self._resumed_ns: dict[NodeId, int] = {}
        self._noticed_arrivals: dict[NodeId, list[Task]] = {}
        """By resumed node: the migrations to it that have lost connections."""

    @classmethod
    def at(cls, cluster: Cluster, now_ns: int, events: Iterable[Event], ended: Iterable[Task]) -> IncidentLog:
        """Return the incidents of a moment, from the events and finished tasks up to it."""
        log, tasks = cls(), tuple(ended)
        log.take(cluster, events, tasks)
        # A lab can begin in the middle of an incident, and the first event of a long one may be too far back.
        if cluster.maintenance.present is not None and (log.maintenance is None or log.maintenance.ending):
            log._take(_assumed("maintenance-began", cluster.maintenance.began_ns), {})
        for node in cluster.nodes.values():
            if node.isolated_since_ns is not None and (log.outage is None or node.id not in log.outage.absent):
                log._take_removal(_assumed("node-isolated", max(0, node.isolated_since_ns), node.id), joins=True)
            if node.drain is DrainState.IN_PROGRESS and log._open_drain(node.id) is None:
                log._take(_assumed("drain-began", now_ns, node.id), {})
        if log.maintenance is not None:
            began_ns, oldest_ns = log.maintenance.first.time_ns, (tasks[0].ended_ns or 0) if tasks else 0
            has_gap = len(tasks) >= _MAX_TASKS and oldest_ns > began_ns
            log.maintenance.is_partial = has_gap or not log.maintenance.first.serial
        return log

    def take(self, cluster: Cluster, events: Iterable[Event], ended: Iterable[Task]) -> None:
        """Add new events and finished tasks, oldest first."""
        moves = [task for task in ended if task.kind.is_migration]
        sources = {task.id: task.source for task in (*cluster.tasks.values(), *moves) if task.kind.is_migration}
        for event in events:
            if event.code in _MOVES and event.task is not None and event.vm in cluster.vms:
                # An event can arrive before the record of its task.
                sources.setdefault(event.task, cluster.vms[event.vm].owner)
            incident = self._take(event, sources) if event.serial > 0 else None
            if incident is not None:
                self.of_event[event.serial] = incident
                self.revision += 1
        plan = self.maintenance
        for task in moves:
            if task.target in self._noticed_arrivals and task.result is not None and task.result.connections_lost:
                self._noticed_arrivals[task.target].append(task)
                self.revision += 1
            if plan is not None and plan.includes(task) and task.state is TaskState.SUCCEEDED:
                plan.moves[task.id] = task
                self.revision += 1
            drain = self.drains.get(task.source)
            if drain is None or task.state is not TaskState.SUCCEEDED or (task.ended_ns or 0) < drain.first.time_ns:
                continue
            if drain.last is None or task.asked_ns < drain.last.time_ns or task.ended_ns == drain.last.time_ns:
                drain.moves[task.vm] = task
                self.revision += 1
        if len(self.of_event) > _MAX_EVENTS:
            self.of_event = dict(islice(self.of_event.items(), _MAX_EVENTS // 2, None))
            self._of_task.clear()

    def noticed_failbacks(self) -> list[Task]:
        """Return the migrations of `failback` that have lost connections."""
        end = None if self.failback is None else self.failback.first
        if end is None or end.node is None or end.node not in self._resumed_ns:
            return []
        began_ns = self._resumed_ns[end.node]
        return [task for task in self._noticed_arrivals[end.node] if began_ns <= task.asked_ns < end.time_ns]

    def _take(self, event: Event, sources: Mapping[TaskId, NodeId]) -> Incident | None:
        if event.vm is not None:
            return self._take_of_vm(event, event.vm) or self._take_of_task(event, sources)
        if event.code in ("cluster-stopped", "node-up"):
            self.shut_down_ns = event.time_ns if event.code == "cluster-stopped" else None
        if event.code == "node-resumed" and event.node is not None:
            self._resumed_ns[event.node], self._noticed_arrivals[event.node] = event.time_ns, []
        if event.code == "failed-back" and (self.maintenance is None or self.maintenance.ending):
            self.failback = Incident(event)
        elif event.code in ("drain-began", "maintenance-began", "cluster-stopped", *_ON_NODE):
            self.failback = None
        maintained = self._take_maintenance(event)
        return self._take_failure(event) or maintained

    # Outages

    def _take_failure(self, event: Event) -> Outage | None:
        code, outage = event.code, self.outage
        if code in CAUSES:
            outage = self._add_cause(event)
            if code in _ON_NODE and event.node is not None:
                outage.nodes.add(event.node)
                outage.absent.add(event.node)
            return outage
        if code in _REMOVALS:
            return self._take_removal(event)
        if outage is None:
            return None
        if code in _OF_LOST_NODE and event.node in outage.absent:
            outage.stirred_ns = event.time_ns
            outage.absent.difference_update((event.node,) if code == "node-up" else ())
            return outage
        is_effect = code in _SIDE_EFFECTS and event.time_ns - outage.stirred_ns <= _TOGETHER_NS
        return outage if is_effect or (code in _REPAIRS and outage.waiting) else None

    def _add_cause(self, event: Event, *, joins: bool = False) -> Outage:
        outage = self.outage
        if outage is None or not (joins or outage.waiting or event.time_ns - outage.stirred_ns <= _TOGETHER_NS):
            outage = self.outage = Outage(event)
        outage.causes.append(event)
        outage.stirred_ns = event.time_ns
        return outage

    def _take_removal(self, event: Event, *, joins: bool = False) -> Outage:
        outage = self.outage
        if outage is None or (event.node not in outage.absent and event.time_ns - outage.stirred_ns > _DETECTION_NS):
            outage = self._add_cause(event, joins=joins)
        outage.stirred_ns = max(outage.stirred_ns, event.time_ns)
        outage.lost_quorum |= reason_of(event) is EventReason.NO_QUORUM_ANYWHERE
        if event.node is not None:
            outage.nodes.add(event.node)
            outage.absent.add(event.node)
        return outage

    def _take_of_vm(self, event: Event, vm: VmId) -> Outage | None:
        code, outage = event.code, self.outage
        is_recent = outage is not None and event.time_ns - outage.stirred_ns <= _EFFECT_NS
        if code in _STOPS:
            if outage is None or not (is_recent or vm in outage.waiting):
                # For example, a volume is full.
                outage = self._add_cause(event)
            (outage.without_disks if code == "runs-without-disks" else outage.waiting).setdefault(vm, event.time_ns)
            return outage
        if outage is None:
            return None
        if code == "failover-began" and (is_recent or vm in outage.left_off):
            # A VM that fails in the middle of a task has no event of its own for that.
            outage.waiting.setdefault(vm, outage.causes[-1].time_ns)
        if vm not in outage.waiting and not (vm in outage.left_off and code in _RESTARTS):
            return outage if is_recent and code in _SIDE_EFFECTS else None
        _recover(outage, event, vm)
        return outage

    # Maintenance

    def _open_drain(self, node: NodeId | None) -> DrainIncident | None:
        drain = None if node is None else self.drains.get(node)
        return drain if drain is not None and drain.ending is None else None

    def _take_maintenance(self, event: Event) -> Incident | None:
        code, node = event.code, event.node
        plan = self.maintenance if self.maintenance is not None and self.maintenance.ending is None else None
        if code == "maintenance-began":
            self.maintenance = Maintenance(event)
            return self.maintenance
        if plan is not None and code in _PLAN_ENDINGS:
            plan.ending, plan.last = _PLAN_ENDINGS[code], event
            return plan
        if code == "coordinator-changed":
            return next((one.plan or one for one in self.drains.values() if one.ending is None), None)
        return None if node is None else self._take_drain(event, node, plan)

    def _take_drain(self, event: Event, node: NodeId, plan: Maintenance | None) -> Incident | None:
        code = event.code
        if code == "drain-began":
            # A plan begins a drain at its own beginning, or at the moment when it has resumed the node before.
            is_planned = plan is not None and (not plan.drains or plan.drains[-1].is_past)
            began = self.drains[node] = DrainIncident(event, node, plan if is_planned else None)
            if began.plan is not None:
                began.plan.drains.append(began)
            return began.plan or began
        drain = self.drains.get(node)
        if drain is None or drain.is_past:
            return None
        if code in ("node-resumed", "node-down") or (code == "node-up" and drain.plan is None):
            drain.is_past = code != "node-down" or drain.plan is None
            self.revision += 1
        if drain.ending is None and code in _DRAIN_ENDINGS:
            drain.ending, drain.last = _DRAIN_ENDINGS[code], event
            return drain.plan or drain
        return drain.plan if code in _OF_PLAN else None

    def _take_of_task(self, event: Event, sources: Mapping[TaskId, NodeId]) -> Incident | None:
        """Return the drain that a migration's event belongs to."""
        if event.task is None:
            return None
        drain = self._open_drain(sources.get(event.task))
        if drain is not None:
            self._of_task[event.task] = drain.plan or drain
        return self._of_task.get(event.task)


def _recover(outage: Outage, event: Event, vm: VmId) -> None:
    """Note that a waiting VM runs again or stays off, if the event says so."""
    if event.code in _GIVEN_UP:
        outage.restarted.pop(vm, None)
        outage.resumed.pop(vm, None)
        outage.left_off.update(() if event.code == "vm-deleted" else (vm,))
        del outage.waiting[vm]
        return
    if event.code in _RESTARTS:
        outage.resumed.pop(vm, None)
        outage.restarted[vm] = event.node
        outage.downtime_ns[vm] = event.time_ns - outage.waiting.get(vm, outage.first.time_ns)
    elif event.code not in _RESUMPTIONS:
        return
    elif vm not in outage.restarted:
        outage.resumed[vm] = max(outage.resumed.get(vm, 0), event.time_ns - outage.waiting[vm])
    outage.waiting.pop(vm, None)
    outage.left_off.discard(vm)
    outage.recovered_ns = event.time_ns


def _assumed(code: str, time_ns: int, node: NodeId | None = None) -> Event:
    return Event(0, time_ns, Level.WARNING, code, "", node=node, details=NO_DETAILS)


def is_restarting(cluster: Cluster, task: TaskId | None) -> bool:
    """Return whether a VM's task is a failover."""
    return task is not None and task in cluster.tasks and cluster.tasks[task].kind is TaskKind.FAILOVER


def is_noticed(cluster: Cluster, task: Task) -> bool:
    """Return whether a live migration ends connections or stalls a video. A long blackout alone doesn't count."""
    result = task.result
    if result is None:
        return False
    # Imported VMs have no clients in the lab, but their real ones would time out all the same.
    one_client = replace(cluster.vms[task.vm].clients, connections=1)
    times_out = connections_lost(one_client, result.blackout_seconds, cluster.profile)
    return bool(result.connections_lost or result.streams_stalled or times_out)
