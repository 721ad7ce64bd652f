"""Reads outages, drains, rolling maintenance and changes of settings from a lab's events.

The same events always give the same incidents, so these are right after undo, in the past and after a lab is reopened.
Failures that overlap are one outage: a new one only begins when no VM or node of the last one is waited for.

Begin with `IncidentLog._on_event`, which passes each event to the sections on outages and on maintenance. In names
here, a *plan* is a rolling maintenance, and *work* is a plan or a drain. An event with the serial 0 is assumed: it
stands for something that was already in progress before the first known event.
"""

from bisect import bisect_right
from collections.abc import Iterable, Mapping, Sequence
from itertools import islice

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.events import NO_DETAILS, Event, EventReason, Level
from hvgui.cluster.records.nodes import DrainState
from hvgui.cluster.records.tasks import Task, TaskKind, TaskState
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.incident import IncidentCause
from hvgui.cluster.values.ids import NodeId, TaskId, VmId
from hvgui.cluster.values.units import nanoseconds
from hvgui.engine.physics.clients import connections_lost
from hvgui.lab.incidents import event_codes as codes
from hvgui.lab.incidents.disconnected_vms import DisconnectedVms
from hvgui.lab.incidents.failed_parts import FailedParts, add_storage_of_vm
from hvgui.lab.incidents.former_names import FormerNames
from hvgui.lab.incidents.stopped_vms import StoppedVms
from hvgui.lab.incidents.tracked_incidents import DrainIncident, Incident, Maintenance, Outage, SettingChanges

_TOGETHER_NS = nanoseconds(15.0)
"""Failures that follow each other within this time are one outage."""
_EFFECT_NS = nanoseconds(65.0)
"""A VM that stops within this time after a failure is attributed to it. A guest waits 60 seconds for its disks."""
_DETECTION_NS = nanoseconds(300.0)
"""No heartbeat settings take longer to notice a failure."""
_MAX_EVENTS = 128_000
"""The most events that are kept.

Half of them are forgotten at a time, which leaves more than the window's event log has.
"""
_MAX_TASKS = 1_000
"""How many finished tasks a saved state includes."""
_MAX_INCIDENTS = 2_000
_ISOLATION_ENDS = ("isolation-over", "isolation-ended")
_CHANGES_TOGETHER_NS = nanoseconds(600.0)


class IncidentLog:
    """Groups events into incidents. It keeps all of them, and the latest outage, plan and drain of each node."""

    def __init__(self) -> None:
        self.history: list[Incident] = []
        """Oldest first. A drain that belongs to a rolling maintenance is only listed in that maintenance."""
        self.began_ns = 0
        """When the lab's history begins."""
        self.known_from_ns = 0
        """Incidents before this time may be missing."""
        self.tasks_from_ns = 0
        """Finished tasks before this time may be missing."""
        self.names = FormerNames()
        self._stopped = StoppedVms()
        self._disconnected = DisconnectedVms()
        self._failed = FailedParts()
        self._drains_of: dict[NodeId, list[DrainIncident]] = {}
        self._plans: list[Maintenance] = []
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
        self._shutdowns: dict[NodeId, Event] = {}
        """The beginnings of shutdowns whose drains haven't begun yet."""

    @classmethod
    def at(cls, cluster: Cluster, now_ns: int, events: Iterable[Event], ended: Iterable[Task]) -> IncidentLog:
        """Return the incidents of a moment, from the events and finished tasks up to it."""
        log = cls()
        tasks = tuple(ended)
        events = tuple(events)
        log._assume_first_isolations(cluster, events)
        log.take(cluster, events, tasks)
        # A lab can begin in the middle of an incident, and the first event of a long one may be too far back.
        if cluster.maintenance.present is not None and (log.maintenance is None or log.maintenance.ending):
            log._on_event(_assumed_event("maintenance-began", cluster.maintenance.began_ns), {})
        for node in cluster.nodes.values():
            if node.isolated_since_ns is not None and (log.outage is None or node.id not in log.outage.absent):
                log._assume_isolation(node.id, max(0, node.isolated_since_ns), _failed_on(cluster, node.id))
            if node.drain is DrainState.IN_PROGRESS and log._open_drain(node.id) is None:
                log._on_event(_assumed_event("drain-began", now_ns, node.id), {})
        if len(tasks) >= _MAX_TASKS:
            log.tasks_from_ns = tasks[0].ended_ns or 0
        if log.maintenance is not None:
            has_gap = log.tasks_from_ns > log.maintenance.first.time_ns
            log.maintenance.is_partial = has_gap or not log.maintenance.first.serial
        return log

    def take(self, cluster: Cluster, events: Iterable[Event], ended: Iterable[Task]) -> None:
        """Add new events and finished tasks, oldest first."""
        moves = [task for task in ended if task.kind.is_migration]
        sources = {task.id: task.source for task in (*cluster.tasks.values(), *moves) if task.kind.is_migration}
        for event in events:
            if event.code in codes.MOVES and event.task is not None and event.vm in cluster.vms:
                # An event can arrive before the record of its task.
                sources.setdefault(event.task, cluster.vms[event.vm].owner)
            if event.code == codes.FILE_BEGAN:
                self.began_ns = event.time_ns
            if event.code == codes.LEFT_OUT:
                self.known_from_ns = event.time_ns
            if event.serial > 0:
                self._take_event(event, sources)
        for task in moves:
            self._on_ended_move(task)
        if len(self.history) > _MAX_INCIDENTS:
            del self.history[:-_MAX_INCIDENTS]
            self.known_from_ns = self.history[0].first.time_ns
        if len(self.of_event) > _MAX_EVENTS:
            self.of_event = dict(islice(self.of_event.items(), _MAX_EVENTS // 2, None))
            self._of_task.clear()

    def _take_event(self, event: Event, sources: Mapping[TaskId, NodeId]) -> None:
        details = event.details or NO_DETAILS
        # The event may be the one with which they run again.
        stopped_by = {vm: self._stopped.incident_of(vm) for vm, _ in details.disconnected}
        incident = self._on_event(event, sources)
        if incident is not None:
            self.of_event[event.serial] = incident
            self.revision += 1
        for vm, node in details.disconnected:
            if (cause := stopped_by[vm] or incident or self._cause_of_lost_network(vm, event)) is not None:
                self._disconnected.disconnect(cause, vm, event, node)
                self.revision += 1
        for vm, node in details.reconnected:
            self._disconnected.reconnect(vm, event, node)
            self.revision += 1
        if event.vm is not None:
            self._disconnected.stop(self._stopped.incident_of(event.vm), event.vm, event.time_ns)
        elif event.code == "vm-deleted" and details.vms:
            self._disconnected.delete(details.vms[0], event.time_ns)
            self.revision += 1

    def _cause_of_lost_network(self, vm: VmId, event: Event) -> Incident | None:
        """Return the incident of a VM that was started on a node without its network, or moved there."""
        if event.task is not None and (plan := self._open_plan()) is not None:
            return plan
        if vm in self._disconnected:
            return None
        return self._failed.outage_of_network()

    def _on_ended_move(self, task: Task) -> None:
        """Count a finished migration for the plan and the drain that it belongs to."""
        if task.state is not TaskState.SUCCEEDED:
            return
        plan = next((plan for plan in reversed(self._plans) if plan.includes(task)), None)
        if plan is not None:
            plan.moves[task.id] = task
            plan.cached_account = None
            self.revision += 1
        drains = self._drains_of.get(task.source, [])
        begun_count = bisect_right(drains, task.ended_ns or 0, key=lambda drain: drain.first.time_ns)
        if not begun_count:
            return
        drain = drains[begun_count - 1]
        if drain.last is None or task.asked_ns < drain.last.time_ns or task.ended_ns == drain.last.time_ns:
            drain.moves[task.vm] = task
            drain.cached_account = None
            self.revision += 1

    def _on_event(self, event: Event, sources: Mapping[TaskId, NodeId]) -> Incident | None:
        """Apply one event, and return the incident that it belongs to. `sources`: the node that each task leaves."""
        self.names.on_event(event)
        if event.code in codes.SETTINGS:
            self._on_setting(event)
        if event.vm is not None:
            return self._on_vm_event(event, event.vm) or self._on_task_event(event, sources)
        if event.code == "vm-deleted" and event.details is not None and event.details.vms:
            return self._on_vm_event(event, event.details.vms[0])
        if event.code in ("cluster-stopped", "node-up"):
            self.shut_down_ns = event.time_ns if event.code == "cluster-stopped" else None
        self._follow_failback(event)
        maintained = self._on_maintenance(event)
        outage = self._on_failure(event)
        if self._failed.follow(event):
            self.revision += 1
        if event.code in codes.NEEDED_CODES:
            for incident in filter(None, (outage, maintained)):
                incident.note(event)
        return outage or maintained

    def _follow_failback(self, event: Event) -> None:
        if event.code == "failed-back" and self._open_plan() is None:
            self.failback = Incident(event)
        elif event.code in ("drain-began", "maintenance-began", "cluster-stopped", *codes.ON_NODE):
            self.failback = None

    def _on_setting(self, event: Event) -> None:
        latest = next(reversed(self.history), None)
        if not isinstance(latest, SettingChanges) or event.time_ns - latest.changes[-1].time_ns > _CHANGES_TOGETHER_NS:
            latest = SettingChanges(event)
            self.history.append(latest)
        latest.changes.append(event)
        latest.cached_account = None
        self.revision += 1

    # Outages

    def _on_failure(self, event: Event) -> Outage | None:
        """Apply an event that isn't about a VM, and return the outage that it belongs to."""
        code = event.code
        outage = self.outage
        if code in codes.CAUSES:
            outage = self._add_cause(event)
            self._failed.fail(outage, event)
            if code in codes.ON_NODE and event.node is not None:
                outage.nodes.add(event.node)
                outage.absent.add(event.node)
            return outage
        if code in codes.REMOVALS:
            return self._on_removal(event)
        return None if outage is None else self._on_effect(outage, event)

    def _on_effect(self, outage: Outage, event: Event) -> Outage | None:
        """Return the outage if an event that is no failure itself belongs to it."""
        code = event.code
        if code == "service-stopped" and not outage.parts and outage.first.time_ns == event.time_ns:
            # Its VMs have just failed, because it wasn't drained.
            self._failed.fail_node(outage, event, IncidentCause.CLUSTER_SERVICE)
            return outage
        if code in codes.OF_LOST_NODE and event.node in outage.absent:
            outage.stirred_ns = event.time_ns
            if code == "node-up":
                outage.absent.discard(event.node)
            return outage
        is_effect = code in codes.SIDE_EFFECTS and event.time_ns - outage.stirred_ns <= _TOGETHER_NS
        if is_effect or (code in codes.REPAIRS and outage.waiting):
            return outage
        return None

    def _add_cause(self, event: Event, *, joins: bool = False) -> Outage:
        """Add a failure to the outage in progress, or begin a new one. `joins`: add it to the last one in any case."""
        outage = self.outage
        if outage is None or not (joins or _is_in_progress(outage, event.time_ns)):
            outage = self.outage = Outage(event)
            self.history.append(outage)
        outage.causes.append(event)
        outage.stirred_ns = event.time_ns
        return outage

    def _on_removal(self, event: Event, *, joins: bool = False) -> Outage:
        """Apply the removal of a node from the cluster. If no recent failure explains it, it's a cause itself."""
        outage = self.outage
        if outage is None or (event.node not in outage.absent and event.time_ns - outage.stirred_ns > _DETECTION_NS):
            outage = self._add_cause(event, joins=joins)
        outage.stirred_ns = max(outage.stirred_ns, event.time_ns)
        outage.lost_quorum |= event.reason is EventReason.NO_QUORUM_ANYWHERE
        if event.node is not None:
            outage.nodes.add(event.node)
            outage.absent.add(event.node)
        if not event.serial:
            self._failed.fail_node(outage, event, IncidentCause.UNKNOWN)
        elif not self._failed.has_node(event.node) and event.reason is not EventReason.NO_QUORUM_ANYWHERE:
            self._failed.fail_node(outage, event, IncidentCause.CUT_OFF)
        return outage

    def _assume_first_isolations(self, cluster: Cluster, events: Sequence[Event]) -> None:
        """Add the nodes that were isolated before the first event, so that they explain what stops on them."""
        marks_ns = [event.time_ns for event in events if event.code in (codes.FILE_BEGAN, codes.LEFT_OUT)]
        first_ns = next((event.time_ns for event in events if event.serial > 0), 0)
        first_codes: dict[NodeId | None, str] = {}
        for event in events:
            if event.code in codes.REMOVALS or event.code in _ISOLATION_ENDS:
                first_codes.setdefault(event.node, event.code)
        for node in cluster.nodes.values():
            since_ns = node.isolated_since_ns
            if first_codes.get(node.id) in _ISOLATION_ENDS:
                self._assume_isolation(node.id, max(marks_ns, default=0))
            elif node.id not in first_codes and since_ns is not None and since_ns <= first_ns:
                self._assume_isolation(node.id, max(0, since_ns), _failed_on(cluster, node.id))

    def _assume_isolation(self, node: NodeId, time_ns: int, failed: Iterable[VmId] = ()) -> None:
        """Add the failure that the cluster was already in before its first event."""
        event = _assumed_event("node-isolated", time_ns, node)
        outage = self._on_removal(event, joins=True)
        self._failed.follow(event)
        for vm in failed:
            self._stopped.stop(outage, vm, event, node).is_stop_unknown = True

    def _on_vm_event(self, event: Event, vm: VmId) -> Outage | None:
        """Apply an event about a VM, and return the outage that it belongs to."""
        code = event.code
        outage = self.outage
        if code in codes.STOPS:
            return self._on_stop(event, vm, event.node)
        details = event.details or NO_DETAILS
        is_recent = outage is not None and event.time_ns - outage.stirred_ns <= _EFFECT_NS
        if is_recent and details.reason is EventReason.VM_FAILED and vm not in self._stopped:
            return self._on_stop(event, vm, next(iter(details.nodes), event.node))
        if outage is not None and code == "failover-began":
            self._on_failover(outage, event, vm, is_recent=is_recent)
        if self._stopped.follow(vm, event) is not None:
            self.revision += 1
        elif code == "preempted":
            self._on_preemption(event, vm, details.vms)
        else:
            self._on_interruption_by_work(event, vm)
        if outage is None:
            return None
        if vm not in outage.waiting and not (vm in outage.left_off and code in codes.RESTARTS):
            return outage if is_recent and code in codes.SIDE_EFFECTS else None
        _recover(outage, event, vm)
        return outage

    def _on_stop(self, event: Event, vm: VmId, node: NodeId | None) -> Outage | None:
        """Attribute the stop of a VM to the last outage, to a plan, or else to a new outage."""
        outage = self.outage
        if outage is None or not _explains_stop(outage, event, vm):
            if (plan := self._plan_that_stops(node, event.time_ns)) is not None:
                self._stopped.stop(plan, vm, event, node)
                self.revision += 1
                return None
            # For example, a volume is full.
            outage = self._add_cause(event)
            if event.code != "vm-lost":
                add_storage_of_vm(outage, event)
        if event.code == "runs-without-disks":
            outage.without_disks.setdefault(vm, event.time_ns)
            outage.note(event)
        else:
            outage.waiting.setdefault(vm, event.time_ns)
            course = self._stopped.stop(outage, vm, event, node)
            if not outage.first.serial and _was_absent_before(outage, node):
                course.is_stop_unknown = True
        return outage

    def _on_failover(self, outage: Outage, event: Event, vm: VmId, *, is_recent: bool) -> None:
        """Add a VM whose stop has no event: the lab began after it, or the event has no details."""
        cause = outage.causes[-1]
        # A node that is back also starts VMs that were off before.
        is_failover = is_recent and (event.node not in outage.nodes or not cause.serial)
        if is_failover and vm not in self._stopped:
            self._stopped.stop(outage, vm, cause, cause.node).is_stop_unknown = not cause.serial
        if vm in outage.vms and vm in self._stopped:
            outage.waiting.setdefault(vm, cause.time_ns)

    def _on_preemption(self, event: Event, for_vm: VmId, saved: tuple[VmId, ...]) -> None:
        """Attribute the VMs that were saved to make room for another VM to that VM's incident."""
        incident = self._stopped.incident_of(for_vm)
        if incident is None:
            incident = self._first_open_work()
        if incident is None:
            incident = self.outage  # The VM that gets the room had failed before the first event.
        if incident is None:
            return
        # An event without details doesn't say which VMs were saved.
        incident.has_all_vms &= bool(saved)
        incident.note(event)
        for vm in saved:
            self._stopped.stop(incident, vm, event, event.node)
        self.revision += 1

    # Maintenance

    def _on_interruption_by_work(self, event: Event, vm: VmId) -> None:
        """Note a VM that a drain or a rolling maintenance stops, or moves in a way that its clients notice."""
        if event.code in codes.ORDERLY_STOPS and event.node in self._shutdowns:
            # A shutdown stops the VMs that aren't clustered before it drains the others.
            self._begin_drain(self._shutdowns.pop(event.node), event.node, None)
        details = event.details or NO_DETAILS
        if details.reason is EventReason.VM_INTERRUPTED and details.nodes:
            work = self._work_on(details.nodes[0]) or self._open_plan()
            if work is not None and details.down_seconds:
                self._stopped.add_move(work, vm, event, details.nodes[0], details.down_seconds)
                self.revision += 1
        elif event.code in codes.STOPPING_MOVES:
            # Without details, it isn't known whether the VM was running.
            for work in filter(None, map(self._work_on, self.drains)):
                work.has_all_vms = False
                work.note(event)
        elif event.code in codes.ORDERLY_STOPS and vm not in self._stopped and (work := self._work_on(event.node)):
            self._stopped.stop(work, vm, event, event.node)
            self.revision += 1

    def _work_on(self, node: NodeId | None) -> Incident | None:
        """Return the drain or the rolling maintenance that is busy with a node."""
        if node is None or node not in self.drains:
            return None
        drain = self.drains[node]
        if drain.ending is None:
            return drain.plan or drain
        if not drain.is_past and drain.plan is self._open_plan():
            return drain.plan
        return None

    def _plan_that_stops(self, node: NodeId | None, time_ns: int) -> Maintenance | None:
        """Return the maintenance that turns off a node just then. A stored history can have VMs that run until then."""
        if node is not None and node in self.drains and self.drains[node].left_ns == time_ns:
            return self.drains[node].plan
        return None

    def _open_plan(self) -> Maintenance | None:
        if self.maintenance is not None and self.maintenance.ending is None:
            return self.maintenance
        return None

    def _first_open_work(self) -> Incident | None:
        """Return a drain that is in progress, or the rolling maintenance that it belongs to."""
        return next((drain.plan or drain for drain in self.drains.values() if drain.ending is None), None)

    def _open_drain(self, node: NodeId | None) -> DrainIncident | None:
        drain = None if node is None else self.drains.get(node)
        return drain if drain is not None and drain.ending is None else None

    def _on_maintenance(self, event: Event) -> Incident | None:
        """Apply an event that isn't about a VM, and return the plan or drain that it belongs to."""
        code = event.code
        node = event.node
        plan = self._open_plan()
        if code == "maintenance-began":
            self.maintenance = Maintenance(event)
            self._plans.append(self.maintenance)
            self.history.append(self.maintenance)
            return self.maintenance
        if plan is not None and code in codes.PLAN_ENDINGS:
            plan.ending = codes.PLAN_ENDINGS[code]
            plan.last = event
            return plan
        if code == "coordinator-changed":
            return self._first_open_work()
        return None if node is None else self._on_drain(event, node, plan)

    def _on_drain(self, event: Event, node: NodeId, plan: Maintenance | None) -> Incident | None:
        """Follow a node through its drain, its restart and its return to service."""
        code = event.code
        self._follow_shutdown(event, node)
        if code == "drain-began":
            return self._begin_drain(event, node, plan)
        drain = self.drains.get(node)
        if code == "node-up" and drain is not None and drain.left_ns is not None and drain.rejoined_ns is None:
            drain.rejoined_ns = event.time_ns
            (drain.plan or drain).note(event)
            self.revision += 1
        if drain is None or drain.is_past:
            return None
        if code == "service-stopped" and drain.left_ns is None:
            drain.left_ns = event.time_ns
            (drain.plan or drain).note(event)
            self.revision += 1
        if code in ("node-resumed", "node-down") or (code == "node-up" and drain.plan is None):
            drain.is_past = code != "node-down" or drain.plan is None
            self.revision += 1
        if drain.ending is None and code in codes.DRAIN_ENDINGS:
            drain.ending = codes.DRAIN_ENDINGS[code]
            drain.last = event
            return drain.plan or drain
        return drain.plan if code in codes.OF_PLAN else None

    def _follow_shutdown(self, event: Event, node: NodeId) -> None:
        if event.code == "shutdown-began":
            self._shutdowns[node] = event
        elif event.code in ("drain-began", "node-up", *codes.DRAIN_ENDINGS):
            self._shutdowns.pop(node, None)

    def _begin_drain(self, event: Event, node: NodeId, plan: Maintenance | None) -> Incident:
        if (running := self._open_drain(node)) is not None:
            return running.plan or running  # For example, a shutdown takes it over.
        drain = self.drains[node] = DrainIncident(event, node)
        self._drains_of.setdefault(node, []).append(drain)
        if plan is not None and _is_turn_of_plan(plan, event):
            drain.plan = plan
            plan.drains.append(drain)
            return plan
        self.history.append(drain)
        return drain

    def _on_task_event(self, event: Event, sources: Mapping[TaskId, NodeId]) -> Incident | None:
        """Return the drain that a migration's event belongs to."""
        if event.task is None:
            return None
        drain = self._open_drain(sources.get(event.task))
        if drain is not None:
            self._of_task[event.task] = drain.plan or drain
        return self._of_task.get(event.task)


def _is_turn_of_plan(plan: Maintenance, began: Event) -> bool:
    """Return whether a drain belongs to a plan.

    A plan drains nodes at its beginning or when it has resumed those before, and tries a failed drain again.
    """
    if not plan.drains:
        return True
    latest = plan.drains[-1]
    return latest.is_past or latest.first.time_ns == began.time_ns or latest.node == began.node


def _failed_on(cluster: Cluster, node: NodeId) -> list[VmId]:
    return [vm for vm in sorted(cluster.vms_on(node)) if cluster.vms[vm].state is VmState.CRITICAL]


def _was_absent_before(outage: Outage, node: NodeId | None) -> bool:
    """Return whether a node had left the cluster before the first event."""
    return any(part.first.node == node and not part.first.serial for part in outage.parts)


def _is_in_progress(outage: Outage, time_ns: int) -> bool:
    return bool(outage.waiting) or time_ns - outage.stirred_ns <= _TOGETHER_NS or outage.has_isolated_node


def _explains_stop(outage: Outage, stop: Event, vm: VmId) -> bool:
    if stop.reason is EventReason.STORAGE_FULL:
        # No failure fills a volume, and its VMs stop one by one as they write.
        return bool(outage.waiting) and any(part.first.details == stop.details for part in outage.parts)
    return stop.time_ns - outage.stirred_ns <= _EFFECT_NS or vm in outage.waiting or stop.node in outage.absent


def _recover(outage: Outage, event: Event, vm: VmId) -> None:
    """Note that a waiting VM runs again or stays off, if the event says so."""
    if event.code in codes.GIVEN_UP:
        outage.restarted.pop(vm, None)
        outage.resumed.pop(vm, None)
        if event.code != "vm-deleted":
            outage.left_off.add(vm)
        del outage.waiting[vm]
        return
    if event.code in codes.RESTARTS:
        outage.resumed.pop(vm, None)
        outage.restarted[vm] = event.node
        if vm in outage.vms:
            outage.downtime_ns[vm] = outage.vms[vm].down_ns
    elif event.code not in codes.RESUMPTIONS:
        return
    elif vm not in outage.restarted:
        outage.resumed[vm] = max(outage.resumed.get(vm, 0), event.time_ns - outage.waiting[vm])
    outage.waiting.pop(vm, None)
    outage.left_off.discard(vm)
    outage.recovered_ns = event.time_ns


def _assumed_event(code: str, time_ns: int, node: NodeId | None = None) -> Event:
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
