"""Finds a task, whether it's running or has ended. The cluster itself only has the running ones."""

from collections import OrderedDict, deque
from collections.abc import Collection, Iterable

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.events import Event
from hvgui.cluster.records.tasks import EndedTask, Task, TaskKind, TaskState
from hvgui.cluster.rules.balancers import MOVED_BY_CLUSTER, MOVED_FOR_TIP
from hvgui.cluster.rules.network.switches import SWITCH_LEARNED
from hvgui.cluster.values.ids import TaskId, VmId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.lab.messages.frames import Frame

_MAX_ENDED = 20_000
"""Enough for a job on every VM of the largest cluster."""
_MAX_REPORT_DELAY_NS = 600 * NANOSECONDS
"""Tasks are kept in the order of their reports, which may follow their ends by a while."""
_MAX_BALANCING_MOVES = 5_000
_CREATING_KINDS = tuple(kind for kind in TaskKind if kind.creates_vm)


class TaskLog:
    """The tasks up to the moment that is shown."""

    def __init__(self, cluster: Cluster, ended: Iterable[EndedTask], events: Iterable[Event]) -> None:
        self._cluster = cluster
        self._ended: OrderedDict[TaskId, EndedTask] = OrderedDict()
        self._last_ended: dict[tuple[VmId, TaskKind], Task] = {}
        self.last_move: Task | None = None
        """The migration or failover that has last brought a VM to another node."""
        for ended_task in ended:
            self._keep(ended_task)
        self.memory_changes: dict[VmId, Event] = {}
        """The last one of each VM. Without a restart it has no task, and only this event tells of it."""
        self._balanced_ns: dict[VmId, int] = {}
        self.balancing_moves: deque[Event] = deque(maxlen=_MAX_BALANCING_MOVES)
        """The events with which the moves of automatic balancing began, oldest first."""
        self._note_events(events)

    def on_frame(self, frame: Frame) -> None:
        """Note the tasks that end in a frame. Call it before its changes are applied, which may remove their VMs."""
        for event in frame.events:
            if event.code == SWITCH_LEARNED and event.task in self._cluster.tasks:
                # If its video has stalled, the migration is over some seconds before its result is reported.
                running = self._cluster.tasks[event.task]
                self._note_move(replace(running, state=TaskState.SUCCEEDED, ended_ns=event.time_ns))
        for task in frame.ended_tasks:
            self._keep(EndedTask(task, self.vm_name_of(task)))
        self._note_events(frame.events)

    def _note_events(self, events: Iterable[Event]) -> None:
        for event in events:
            if event.code in (MOVED_BY_CLUSTER, MOVED_FOR_TIP):
                self.balancing_moves.append(event)
            if event.code == "memory-changed" and event.vm is not None:
                self.memory_changes[event.vm] = event
            elif event.code == MOVED_BY_CLUSTER and event.vm is not None:
                self._balanced_ns[event.vm] = event.time_ns

    def is_of_balancer(self, task: Task) -> bool:
        """Return whether the cluster's automatic balancing has begun a task."""
        return self._balanced_ns.get(task.vm) == task.asked_ns

    def _keep(self, ended: EndedTask) -> None:
        task = ended.task
        self._ended[task.id] = ended
        if len(self._ended) > _MAX_ENDED:
            self._ended.popitem(last=False)
        # A migration is only reported when its video has recovered, which may be after the next one.
        last = self._last_ended.get((task.vm, task.kind))
        if last is None or last.id <= task.id:
            self._last_ended[task.vm, task.kind] = task
        if task.state is TaskState.SUCCEEDED and (task.kind.is_migration or task.kind is TaskKind.FAILOVER):
            self._note_move(task)

    def _note_move(self, task: Task) -> None:
        if self.last_move is None or (task.ended_ns or 0) >= (self.last_move.ended_ns or 0):
            self.last_move = task

    def find(self, task_id: TaskId) -> Task | None:
        """Return a task as it is now."""
        if task_id in self._cluster.tasks:
            return self._cluster.tasks[task_id]
        if task_id in self._ended:
            return self._ended[task_id].task
        return None

    def latest(self, vm_id: VmId, kinds: Collection[TaskKind]) -> Task | None:
        """Return a VM's running task of these kinds, or else the last one that has ended."""
        vm = self._cluster.vms.get(vm_id)
        if vm is not None and vm.task is not None:
            running = self._cluster.tasks.get(vm.task)
            if running is not None and running.kind in kinds:
                return running
        return self.last_ended(vm_id, kinds)

    def last_ended(self, vm_id: VmId, kinds: Collection[TaskKind]) -> Task | None:
        """Return a VM's last task of these kinds that has ended."""
        ended = [self._last_ended[vm_id, kind] for kind in kinds if (vm_id, kind) in self._last_ended]
        return max(ended, key=lambda task: task.id, default=None)

    def ended_since(self, time_ns: int) -> list[Task]:
        """Return the tasks that have ended at or after a moment, the latest first."""
        tasks = []
        for ended in reversed(self._ended.values()):
            ended_ns = ended.task.ended_ns or 0
            if ended_ns < time_ns - _MAX_REPORT_DELAY_NS:
                break
            if ended_ns >= time_ns:
                tasks.append(ended.task)
        return tasks

    def first_of_job(self, task: Task) -> Task:
        """Return the import or creation that a start completes, or else the task itself."""
        if task.kind is TaskKind.START:
            creation = self.latest(task.vm, _CREATING_KINDS)
            if creation is not None and creation.ended_ns == task.asked_ns:
                return creation
        return task

    def vm_name_of(self, task: Task) -> str:
        """Return the name of a task's VM, even if that was deleted. Empty if it isn't known."""
        if task.vm in self._cluster.vms:
            return self._cluster.vms[task.vm].name
        if task.id in self._ended:
            return self._ended[task.id].vm_name
        return ""
