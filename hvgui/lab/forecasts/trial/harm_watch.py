"""Finds the harm of a job in a copy of the simulation, which it runs on for the minutes after the job."""

from collections.abc import Callable, Collection, Iterable, Iterator, Sequence

from msgspec.structs import replace

from hvgui.cluster.records.events import Event, EventReason
from hvgui.cluster.records.nodes import DrainState
from hvgui.cluster.records.tasks import Task, TaskKind
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.results.harm import SECONDS_AFTER_JOB, Harm, HarmKind, VmHarm
from hvgui.cluster.rules.blackout import harm_of_move
from hvgui.cluster.rules.quorum import quorum_status
from hvgui.cluster.values.ids import TaskId, VmId
from hvgui.cluster.values.units import in_seconds, nanoseconds
from hvgui.engine import run
from hvgui.engine.state.world import Recorder, World
from hvgui.lab.failures.steady_state import is_reacting, run_to_rest
from hvgui.lab.failures.trial import is_down
from hvgui.lab.forecasts.answers.finding_remarks import caveats_of_many_moves
from hvgui.lab.incidents.event_codes import ORDERLY_STOPS, RUNS_AGAIN
from hvgui.requests.checks.storage.storage_checks import full_place
from hvgui.requests.core.problems import Problem
from hvgui.requests.core.request import Request
from hvgui.requests.nodes.shutdown import ShutDownCluster

_TASKS_OF_ASKED_STOPS = (TaskKind.SHUT_DOWN, TaskKind.RESTART, TaskKind.SAVE, TaskKind.APPLY_SNAPSHOT)
_RESTARTING_TASKS = (TaskKind.FAILOVER, TaskKind.MEMORY_RESTART, TaskKind.RESIZE, TaskKind.START)
_TASKS_WITH_A_STOP = (TaskKind.QUICK_MIGRATION, TaskKind.MOVE, TaskKind.MEMORY_RESTART, TaskKind.RESIZE)
_FAILED_STARTS = ("not-started", "start-failed")
_WHOLE_CLUSTER = -1
"""The key of the whole cluster in `World.shutdowns`."""


class UnwatchedRecorder(Recorder):
    """A recorder that lets the engine skip quiet seconds, so that five minutes cost little with thousands of VMs."""

    every_seconds = 0
    ignores_progress = True


class HarmWatch:
    """Finds the harm that requests do to VMs.

    Make it before the requests, and call `harm` when they have ended. What is down before is never counted.
    """

    def __init__(self, world: World, requests: Sequence[Request], awaited: Collection[TaskId] = ()) -> None:
        """`awaited`: the tasks and operations of a job that is already running."""
        self._asked_ns = world.now_ns
        self._before = dict(world.cluster.vms)
        self._had_quorum = bool(quorum_status(world.cluster).active)
        self._without_disks = frozenset(world.waiting_for_disk)
        self._stops_all = _WHOLE_CLUSTER in world.shutdowns or any(isinstance(one, ShutDownCluster) for one in requests)
        self._asked_to_stop = {request.named_vm for request in requests if request.vm_stop.is_asked_for}
        self._asked_to_stop.update(_stopping_on_request(world))
        self._own_vms = {request.named_vm for request in requests}
        self._is_about_nodes = self._own_vms <= {None}
        cluster = world.cluster
        self._awaited = frozenset(awaited)
        self._earlier_tasks = frozenset(cluster.tasks)
        self._draining = {node.id for node in cluster.nodes.values() if node.drain is DrainState.IN_PROGRESS}
        self._nodes_in_service = {node.id for node in cluster.nodes.values() if node.takes_vms}
        self._links = dict(cluster.links)
        self._awaits_nodes = any(work.id in self._awaited and work.vm is None for work in cluster.operations.running)

    def harm(self, world: World, so_far: Recorder, ended_ns: int | None, is_late: Callable[[], bool]) -> Harm:
        """Let `world` run on, and return the harm.

        `so_far` has what has happened since the requests. `ended_ns`: None if the forecast hasn't reached their end.
        """
        later = UnwatchedRecorder()
        is_complete = False
        if ended_ns is not None:
            until_ns = max(world.now_ns, ended_ns + nanoseconds(SECONDS_AFTER_JOB))
            is_complete = run.advance_to(world, until_ns, later, is_late)
        if is_complete and is_reacting(world) and any(self._unavailable(world)):
            # They may only be in the middle of a failover.
            is_complete = run_to_rest(world, later, is_late)
        events = [event for event in (*so_far.events, *later.events) if not self._was_asked_for(event.vm)]
        job_end_ns = world.now_ns if ended_ns is None else ended_ns
        tasks = (*so_far.tasks, *later.tasks)
        entries = list(self._of_tasks(world, self._without_other_jobs(world, tasks), job_end_ns))
        entries += self._of_events(world, events, tasks)
        entries += self._of_network(world, events)
        entries += self._lasting(world, events)
        stops_cluster = self._had_quorum and not self._stops_all and not quorum_status(world.cluster).active
        return Harm(asked_ns=self._asked_ns, stops_cluster=stops_cluster, is_complete=is_complete).with_vms(entries)

    def harm_so_far(self, world: World, so_far: Recorder) -> Harm:
        """Return the harm up to now, without letting time pass."""
        return self.harm(world, so_far, None, lambda: True)

    def harm_of_drain(self, world: World, so_far: Recorder, problems: Iterable[Problem], result: str) -> Harm:
        """Return the harm of a drain up to now, with the `problems` of its check. `result`: as in a `Forecast`."""
        harm = self.harm_so_far(world, so_far)
        caveats = caveats_of_many_moves(problems)
        return replace(harm, fails=result == "failed", is_complete=result != "unfinished", caveats=caveats)

    def _was_asked_for(self, vm: VmId | None) -> bool:
        return self._stops_all or vm in self._asked_to_stop

    def _counts(self, vm: VmId) -> bool:
        """Return whether a VM is new or was available, and nobody has asked to stop it."""
        if self._was_asked_for(vm) or vm in self._without_disks:
            return False
        return vm not in self._before or not self._before[vm].state.is_down

    def _unavailable(self, world: World) -> Iterator[VirtualMachine]:
        running = VmState.RUNNING
        waiting = world.waiting_for_disk
        for vm in [vm for vm in world.cluster.vms.values() if vm.state is not running or vm.id in waiting]:
            is_new_and_off = vm.id not in self._before and vm.state in (VmState.OFF, VmState.SAVED)
            if is_down(world, vm) and self._counts(vm.id) and not is_new_and_off and not _is_on_its_way(world, vm):
                yield vm

    def _lasting(self, world: World, events: Sequence[Event]) -> Iterator[VmHarm]:
        stops: dict[VmId | None, Event] = {}
        for event in events:
            if _kind_of_stop(event) is not None:
                stops.setdefault(event.vm, event)
        for vm in self._unavailable(world):
            yield self._staying_down(world, vm, stops.get(vm.id))
        for event in events:
            new_vm = world.cluster.vms.get(event.vm) if event.vm is not None and event.vm not in self._before else None
            if event.code in _FAILED_STARTS and new_vm is not None and new_vm.state.is_down:
                yield VmHarm(new_vm.id, new_vm.name, HarmKind.NO_START, event.time_ns, None, event.message)

    def _staying_down(self, world: World, vm: VirtualMachine, stop: Event | None) -> VmHarm:
        began_ns = self._asked_ns if stop is None else stop.time_ns
        details = None if stop is None else stop.details
        if vm.state is VmState.PAUSED_CRITICAL and details is not None and details.reason is EventReason.STORAGE_FULL:
            cause = f"{full_place(world.cluster, vm) or 'Its storage'} runs out of space."
            volume = next(iter(details.volumes), None)
            return VmHarm(vm.id, vm.name, HarmKind.PAUSE, began_ns, None, cause, full_volume=volume)
        cause = vm.pending
        if not vm.highly_available and not world.cluster.nodes[vm.owner].has_power:
            cause = f"{vm.name} isn't clustered, so no other node restarts it."
        return VmHarm(vm.id, vm.name, HarmKind.STOP, began_ns, None, cause)

    def _of_events(self, world: World, events: Sequence[Event], tasks: Sequence[Task]) -> Iterator[VmHarm]:
        """Yield the VMs that stop or pause. If that is a step of a migration or a restart, its task tells it."""
        back_ns = {event.vm: event.time_ns for event in events if event.code in RUNS_AGAIN}
        told_by_task = {task.vm for task in tasks if task.kind in _TASKS_WITH_A_STOP}
        for event in events:
            kind = _kind_of_stop(event)
            if kind is None or event.vm is None or event.vm not in world.cluster.vms or not self._counts(event.vm):
                continue
            if event.code in ORDERLY_STOPS and event.vm in told_by_task:
                continue
            seconds = max(0.0, in_seconds(back_ns.get(event.vm, world.now_ns) - event.time_ns))
            yield VmHarm(event.vm, world.cluster.vms[event.vm].name, kind, event.time_ns, seconds)

    def _of_network(self, world: World, events: Sequence[Event]) -> Iterator[VmHarm]:
        lost_ns: dict[VmId, int] = {}
        back_ns: dict[VmId, int] = {}
        for event in events:
            if event.details is not None:
                for vm, _ in event.details.disconnected:
                    lost_ns.setdefault(vm, event.time_ns)
                back_ns.update((vm, event.time_ns) for vm, _ in event.details.reconnected)
        for vm, began_ns in lost_ns.items():
            if vm in self._before and vm in world.cluster.vms and self._counts(vm):
                seconds = None
                if vm not in world.without_network:
                    seconds = in_seconds(back_ns.get(vm, world.now_ns) - began_ns)
                yield VmHarm(vm, world.cluster.vms[vm].name, HarmKind.NO_NETWORK, began_ns, seconds)

    def _without_other_jobs(self, world: World, tasks: Sequence[Task]) -> Sequence[Task]:
        """Leave out the tasks of jobs that were already running, unless this job can make their moves worse."""
        if not self._own_vms and not self._awaited:
            return tasks  # Nothing tells what belongs to the job.
        cluster = world.cluster
        own_tasks = [task for task in tasks if not self._is_of_other_job(task)]
        shares_links = self._awaits_nodes or any(task.kind.is_migration for task in own_tasks)
        in_service = {node.id for node in cluster.nodes.values() if node.takes_vms}
        changes_routes = not self._nodes_in_service <= in_service or self._links != cluster.links
        return tasks if shares_links or changes_routes else own_tasks

    def _is_of_other_job(self, task: Task) -> bool:
        if task.id in self._awaited or task.vm in self._own_vms:
            return False
        return task.id in self._earlier_tasks or (task.kind.is_migration and task.source in self._draining)

    def _of_tasks(self, world: World, tasks: Iterable[Task], job_end_ns: int) -> Iterator[VmHarm]:
        cluster = world.cluster
        for task in tasks:
            if task.vm not in cluster.vms or not self._counts(task.vm):
                continue
            name = cluster.vms[task.vm].name
            ended_ns = task.ended_ns or world.now_ns
            is_own = task.asked_ns <= job_end_ns and (self._is_about_nodes or task.vm in self._own_vms)
            if task.kind.restarts_for_change and task.started_ns is not None:
                seconds = in_seconds(ended_ns - task.started_ns)
                yield VmHarm(task.vm, name, HarmKind.STOP, task.started_ns, seconds, is_part_of_job=is_own)
            elif task.kind.is_migration and (entry := harm_of_move(cluster, task)):
                yield replace(entry, is_part_of_job=is_own)


def _stopping_on_request(world: World) -> Iterator[VmId]:
    """Yield the VMs whose stop was asked for earlier. Those that the cluster saves to make room aren't among them."""
    for task in world.cluster.tasks.values():
        if task.kind in _TASKS_OF_ASKED_STOPS and task.vm not in world.preempted and not world.shutdowns:
            yield task.vm


def _is_on_its_way(world: World, vm: VirtualMachine) -> bool:
    """Return whether a VM is in the middle of a restart or a move, at which a forecast has ended."""
    task = world.cluster.task_of(vm)
    return task is not None and (task.kind.is_migration or task.kind in _RESTARTING_TASKS)


def _kind_of_stop(event: Event) -> HarmKind | None:
    if event.code == "paused-critical":
        return HarmKind.PAUSE
    if event.code in ORDERLY_STOPS or event.code in ("vm-lost", "failover-began"):
        return HarmKind.STOP
    return None
