"""Replays requests, to find out which step each becomes, what it changes and how it ends."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from itertools import takewhile

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.settings import PlanState
from hvgui.cluster.records.tasks import Task, TaskKind, TaskState
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.maintenance_plan import NightStep
from hvgui.cluster.values.ids import NodeId, TaskId, VmId
from hvgui.cluster.values.units import NANOSECONDS, format_clock, in_seconds
from hvgui.engine import run
from hvgui.engine.state.world import Recorder, Silent, World
from hvgui.exchange.runbook import checks
from hvgui.exchange.runbook.early_checks import early_checks
from hvgui.exchange.runbook.left_behind import stopped_by
from hvgui.exchange.runbook.maintenance_steps import maintenance_steps
from hvgui.exchange.runbook.plan import Dependency, RunbookStep
from hvgui.exchange.runbook.steps import (
    CHOSEN_BY_CLUSTER,
    LEAVES_NO_TRACE,
    step_of,
    why_no_step,
    with_forecast,
    with_result_checks,
)
from hvgui.lab.batch.runbook_making.dependencies import DependencyFinder
from hvgui.lab.batch.runbook_making.history import HistoryPart
from hvgui.lab.batch.runbook_making.interruptions import (
    with_changes_of_vms,
    with_interruptions_counted,
    with_stops_of_tasks,
)
from hvgui.lab.batch.runbook_making.real_nodes import RealNodes
from hvgui.lab.batch.runbook_making.timing import (
    forecast_of_tasks,
    is_within,
    spans_between,
    start_of_part_ns,
)
from hvgui.lab.batch.runbook_making.twins import DisconnectedTwins, with_safe_choice
from hvgui.lab.file.reading import LoggedRequest
from hvgui.lab.messages.errors import LabError
from hvgui.requests.balancing.load_balancing import ImplementTip
from hvgui.requests.core.guesses import assumptions_of, with_assumptions
from hvgui.requests.core.powershell import NOTHING
from hvgui.requests.core.problems import Problem, blockers
from hvgui.requests.core.request import NodeRequest, Request
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.nodes.maintenance import PatchNodes
from hvgui.requests.nodes.pause_and_drain import DrainNode, ResumeNode
from hvgui.requests.storage.shared_volumes import LeaveRequest, users_of
from hvgui.requests.vms.snapshots import DeleteSnapshot, default_name

Watcher = Callable[[float, float, str], None]
"""Called at least every simulated minute with the lab's clock, its end and the clock in words. It may raise to stop."""
_RESTING = (VmState.OFF, VmState.SAVED)

_DAY_NS = 86_400 * NANOSECONDS
_LONGEST_PLAN_NS = 365 * _DAY_NS
_LONGEST_TASK_NS = 7 * _DAY_NS
_WATCH_SECONDS = 60
_REHEARSED_AGAIN = (
    "The durations measured by another version of hvgui. Its steps were rehearsed again with this version."
)


class _ReplayedRequest(msgspec.Struct):
    """A request from the history, with its result so far."""

    request: Request
    title: str
    began_ns: int
    steps: list[RunbookStep]
    task: TaskId | None = None
    operation: TaskId | None = None
    ended_ns: int | None = None
    failed: str = ""
    times_ns: list[tuple[int, int]] = msgspec.field(default_factory=list)
    """When each step of a maintenance began and ended."""
    pauses: NodeId | None = None
    """The node that it pauses, if that wasn't paused yet."""
    seconds_alone: float | None = None
    """How long it takes by itself, if it overlapped with another request on its VM."""
    checks_for_later: list[tuple[_ReplayedRequest, tuple[str, ...]]] = msgspec.field(default_factory=list)
    """If it stops a VM: the later requests on the stopped VM, each with the checks that can be made before that."""
    needs: list[tuple[_ReplayedRequest, str]] = msgspec.field(default_factory=list)
    """The earlier requests that it depends on, each with the reason."""
    number: int = 0
    """That of its first step, once the steps are listed."""


class _Open(msgspec.Struct, eq=False):
    """A request whose work hasn't ended, with the cluster as it was before."""

    asked: _ReplayedRequest
    request: Request
    before: Cluster
    vm: VmId | None
    """The VM that it affects or creates."""


class _Maintenance(msgspec.Struct):
    """A maintenance in progress. Its steps depend on what happens in it."""

    asked: _ReplayedRequest
    request: PatchNodes
    before: Cluster
    stopped: tuple[VmId, ...]
    remarks: tuple[str, ...]


class _Witness(Recorder):
    """Records the tasks that finish, and lets the replay look at every second in which one may."""

    def __init__(
        self, watcher: Watcher | None, until_ns: int, each_second: Callable[[], None], is_waiting: Callable[[], bool]
    ) -> None:
        super().__init__()
        self._watcher, self._until_ns, self._each_second, self._is_waiting = watcher, until_ns, each_second, is_waiting

    @property
    def every_seconds(self) -> int:
        return 1 if self._is_waiting() else _WATCH_SECONDS

    def tick(self, world: World) -> None:
        self.watch(world)
        self._each_second()

    def watch(self, world: World) -> None:
        """Tell the watcher how far the replay is."""
        if self._watcher is not None:
            self._watcher(world.now_ns, self._until_ns, format_clock(world.now_ns))


class RunbookReplay:
    """A replay of the history."""

    def __init__(self, world: World, watcher: Watcher | None, until_ns: int, first: Cluster, nodes: RealNodes) -> None:
        self.nodes = nodes
        self._world, self._sink = world, _Witness(watcher, until_ns, self._settle, lambda: bool(self._open))
        self._real = frozenset(first.vms) if first.collected else frozenset()
        """VMs whose IDs are those of the real cluster."""
        self._placed = {vm.id: vm.owner for vm in first.vms.values()}
        """The nodes of VMs on the real cluster, if certain: they started there, or a step moved them there."""
        self._were_running = {
            vm.id for vm in (*first.vms.values(), *world.cluster.vms.values()) if vm.state not in _RESTING
        }
        self._asked: list[_ReplayedRequest] = []
        self._open: list[_Open] = []
        self._first = first
        self._twins = DisconnectedTwins()
        self._dependencies = DependencyFinder[_ReplayedRequest](first)
        self._stops: dict[VmId, _Open] = {}
        """The request that stopped each VM last."""
        self._in_turn: dict[VmId, World] = {}
        """For a VM that got a request while it was busy: a copy in which each of its requests waited for the last."""
        self._maintenance: _Maintenance | None = None
        self.left_out: list[str] = []
        self.unfinished: list[str] = []
        """The titles of the requests that are left out because they are still in progress."""
        self.failed_nodes: set[NodeId] = set()
        """Those whose failure a maintenance plan has simulated."""

    def go_through(self, part: HistoryPart, end_ns: int, *, continues: bool) -> None:
        """Replay a part. `continues`: another one follows, so work in progress gets the time to finish."""
        if part.is_older and part.commands:
            self.left_out.append(_REHEARSED_AGAIN)
        for command in part.commands:
            try:
                self.ask(command)
            except LabError as error:
                if not part.is_older:
                    raise
                # Later requests rely on this one, and could mean other objects without it.
                self.left_out.append(f"{error} It's missing here, with the later steps of that version.")
                break
        if continues and run.advance_to(self._world, end_ns, self._sink) and not run.is_quiet(self._world):
            run.advance_to(self._world, end_ns + _DAY_NS, self._sink, lambda: run.is_quiet(self._world))
        self.end(max(end_ns, self._world.now_ns))

    def finish_maintenance(self) -> None:
        """Let time pass until the maintenance has ended."""
        world = self._world
        run.advance_to(world, world.now_ns + _LONGEST_PLAN_NS, self._sink, lambda: not world.cluster.maintenance.batch)
        self.end(world.now_ns)

    def ask(self, command: LoggedRequest, refusal: str = "can't be replayed") -> None:
        """Make one request at its time. Raises LabError if it's refused."""
        run.advance_to(self._world, command.time_ns, self._sink)
        self._settle()
        cluster, request = self._world.cluster, command.request
        meant = (request.migration(cluster) if isinstance(request, ImplementTip) else None) or request
        chosen, meant = meant, with_safe_choice(meant, cluster)
        vm: VmId | None = getattr(meant, "vm", None)
        saved = users_of(cluster, meant.volume) if isinstance(meant, LeaveRequest) else ()
        earlier = [lived.asked for lived in self._open if lived.vm == vm]
        in_turn = self._when_free(vm)
        if vm is not None and in_turn is not None and meant.refusals(in_turn.cluster):
            in_turn = None
            del self._in_turn[vm]
        involved = cluster.vms if isinstance(meant, PatchNodes) else (vm, *saved, *(getattr(meant, "vms", None) or ()))
        before = _as_assumed(self._as_real(in_turn or self._world, *involved), meant)
        asked = _ReplayedRequest(
            meant, command.title or request.title(cluster), command.time_ns, self._steps_of(meant, before)
        )
        stopped, last_vm = self.stopped() if isinstance(meant, PatchNodes) else (), cluster.last_vm_id
        outcome = run.apply(self._world, request, self._sink)
        if not outcome.accepted:
            raise LabError(f"{asked.title} {refusal}: {blockers(outcome.problems)[0]}")
        run.advance_to(self._world, self._world.now_ns, self._sink)
        asked.task, asked.operation = outcome.task, outcome.operation
        if isinstance(meant, DrainNode) and before.nodes[meant.node].state is NodeState.UP:
            asked.pauses = meant.node
        for lived in earlier:
            if lived.seconds_alone is not None and lived.task not in cluster.tasks:
                lived.task = None  # this request has taken over, but the script lets the earlier one finish
        self._follow(meant)
        self.nodes.note(meant, before)
        self._were_running.update(saved)
        problems = outcome.problems
        if meant is not chosen:
            self._twins.add(cluster.vms[VmId(cluster.last_vm_id)])
            problems = meant.check(before)
        self._twins.follow(meant, before, cluster)
        remarks = tuple(str(problem) for problem in problems)
        self._find_needs(asked, before, problems)
        if isinstance(meant, PatchNodes):
            self._asked.append(asked)
            self._maintenance = _Maintenance(asked, meant, before, stopped, remarks)
        elif asked.steps:
            asked.steps[0] = replace(asked.steps[0], remarks=(*remarks, *asked.steps[0].remarks))
            self._asked.append(asked)
            made = self._world.cluster.last_vm_id
            opened = _Open(asked, meant, before, VmId(made) if made > last_vm else vm)
            self._note_stops(opened)
            if vm is not None and in_turn is not None and opened.vm == vm:
                self._make_in_turn(opened, in_turn, vm)
            else:
                self._open.append(opened)
        self._settle()

    def _find_needs(self, asked: _ReplayedRequest, before: Cluster, warnings: Iterable[Problem]) -> None:
        if asked.steps or isinstance(asked.request, PatchNodes):
            conditions = [line for step in asked.steps for line in step.before]
            codes = {problem.code for problem in warnings}
            asked.needs = self._dependencies.needed_by(asked.request, conditions, before, codes)

    def _when_free(self, vm: VmId | None) -> World | None:
        """Return a copy in which the work on a busy VM has ended, and complete its steps. None: the VM is free.

        The lab accepts some requests on a busy VM, but the script begins a step only after the one before.
        """
        if vm is None:
            return None
        if not _is_busy(self._world, vm):
            # A checkpoint is gone at once, also if its merge has to wait.
            deletions = (opened for opened in self._open if isinstance(opened.request, DeleteSnapshot))
            for opened in [opened for opened in deletions if opened.vm == vm]:
                self._open.remove(opened)
                self._complete(opened, self._world)
            return None
        if vm not in self._in_turn:
            world = self._in_turn[vm] = self._world.fork()
            tasks = {task.id: task for task in self._run_until_free(world, vm)}
            for opened in [opened for opened in self._open if opened.vm == vm]:
                task = None if opened.asked.task is None else tasks.get(opened.asked.task)
                began_ns = opened.asked.began_ns if task is None or task.started_ns is None else task.started_ns
                opened.asked.seconds_alone = in_seconds(world.now_ns - began_ns)
                self._open.remove(opened)
                self._complete(opened, world)
        return self._in_turn[vm]

    def _make_in_turn(self, opened: _Open, world: World, vm: VmId) -> None:
        """Make a request again in the copy of `_when_free`, and complete its step."""
        began_ns = world.now_ns
        run.apply(world, opened.request, Silent())
        self._run_until_free(world, vm)
        opened.asked.seconds_alone = in_seconds(world.now_ns - began_ns)
        if (machine := world.cluster.vms.get(vm)) is not None:
            # A checkpoint without a name is called after the moment of its request.
            names = {default_name(machine.name, began_ns): default_name(machine.name, opened.asked.began_ns)}
            named = (replace(taken, name=names.get(taken.name, taken.name)) for taken in machine.snapshots)
            world.cluster.put(replace(machine, snapshots=tuple(named)))
        self._complete(opened, world)

    def _run_until_free(self, world: World, vm: VmId) -> list[Task]:
        """Let time pass in a copy until a VM is free, and return the tasks that have ended."""
        sink = _Witness(None, 0, lambda: self._sink.watch(self._world), lambda: False)
        run.advance_to(world, world.now_ns, sink)
        if _is_busy(world, vm):
            run.advance_to(world, world.now_ns + _LONGEST_TASK_NS, sink, lambda: not _is_busy(world, vm))
        return sink.tasks

    def _settle_maintenance(self, one: _Maintenance) -> None:
        """Make the steps of a maintenance that has ended."""
        asked, plan = one.asked, self._world.cluster.maintenance
        if failed := (*one.request.stays_down, *one.request.also_fails[1:]):
            # The failure has changed its times, and perhaps which VMs it stops.
            self.failed_nodes.update(failed)
            asked.failed = f"{asked.title}: it was rehearsed with a simulated failure. Save the runbook from its plan."
        elif plan.state is PlanState.COMPLETED and plan.ended_ns is not None:
            tasks = (task for task in self._sink.tasks if task.asked_ns >= asked.began_ns)
            saved = {task.vm for task in tasks if task.kind is TaskKind.SAVE}
            parts = list(maintenance_steps(one.request, one.before, one.stopped, plan, saved))
            asked.steps = [step for *_, step in parts]
            asked.steps[0] = replace(asked.steps[0], remarks=(*one.remarks, *asked.steps[0].remarks))
            batches = {batch[0]: batch for batch in one.request.batches(one.before)}
            starts_ns = [start_of_part_ns(plan, batches[node], part) for node, part, _ in parts]
            asked.times_ns = spans_between([asked.began_ns, *starts_ns[1:]], plan.ended_ns)

    def _settle(self) -> None:
        """Add result checks to the steps that have finished."""
        if self._maintenance is not None and not self._world.cluster.maintenance.batch:
            self._settle_maintenance(self._maintenance)
            self._maintenance = None
        cluster = self._world.cluster
        running = {one.id for one in cluster.operations.running} if self._open else set()
        for one in [one for one in self._open if one.asked.task not in cluster.tasks]:
            if one.asked.operation in running:
                continue
            self._open.remove(one)
            self._complete(one, self._world)
        self._in_turn = {vm: world for vm, world in self._in_turn.items() if _is_busy(self._world, vm)}

    def _complete(self, opened: _Open, world: World) -> None:
        """Add the checks of what a request has changed in a world."""
        involved = (opened.vm, *(getattr(opened.request, "vms", None) or ()))
        steps, after = opened.asked.steps, self._as_real(world, *involved)
        steps[0] = with_result_checks(steps[0], opened.request, opened.before, after, opened.vm)
        steps[0] = with_changes_of_vms(steps[0], opened.request, opened.before, after, self._changed_by(opened))
        self._dependencies.add(opened.asked, opened.request, opened.before, after)
        self._check_early(opened)

    def _changed_by(self, opened: _Open) -> Iterable[VmId]:
        """Return the VMs whose changes during a request are its own work."""
        if opened.vm is not None:
            return (opened.vm,)
        later = takewhile(lambda asked: asked is not opened.asked, reversed(self._asked))
        of_others = {getattr(asked.request, "vm", None) for asked in later} | {other.vm for other in self._open}
        return (vm.id for vm in opened.before.vms.values() if vm.id not in of_others and vm.task is None)

    def _note_stops(self, opened: _Open) -> None:
        if opened.asked.steps[0].stops_vms:
            for vm in stopped_by(opened.request, opened.before):
                self._stops[vm.id] = opened

    def _check_early(self, opened: _Open) -> None:
        """Bring a step's checks forward into the preflight, and to the step that has stopped its VM."""
        asked, request = opened.asked, opened.request
        vm = opened.before.vms.get(getattr(request, "vm", VmId(-1)))
        if vm is None or asked is self._asked[0]:
            return
        step = asked.steps[0]
        asked.steps[0] = replace(step, early=early_checks(request, step, opened.before, self._first))
        stop = self._stops.get(vm.id)
        if stop is not None and not vm.is_running:
            stop.asked.checks_for_later.append((asked, early_checks(request, step, opened.before, stop.before)))

    def _as_real(self, world: World, *vms: VmId | None) -> Cluster:
        """Return a copy of the cluster in which these VMs have no IDs or connections that only exist in the lab."""
        named = world.cluster.fork()
        for vm in vms:
            if vm is not None and vm not in self._real and vm in named.vms:
                named.put(replace(self._twins.as_real(named.vms[vm]), guid=""))
        return named

    def stopped(self) -> tuple[VmId, ...]:
        """Return the clustered VMs that were running at some time of the rehearsal, and are offline now."""
        vms = self._world.cluster.vms
        found = (vms[vm] for vm in sorted(self._were_running) if vm in vms)
        return tuple(vm.id for vm in found if vm.highly_available and checks.state_of(vm) == "Offline")

    def _steps_of(self, request: Request, cluster: Cluster) -> list[RunbookStep]:
        if not self.nodes.needs(request) and (reason := why_no_step(request)):
            self.left_out.append(f"{request.title(cluster)}: {reason}")
            return []
        if isinstance(request, (*LEAVES_NO_TRACE, PatchNodes)):
            return []
        stopped = self.stopped() if isinstance(request, NodeRequest) else ()
        vm: VmId | None = getattr(request, "vm", None)
        machine = None if vm is None else cluster.vms.get(vm)
        if machine is not None and machine.state not in _RESTING:
            self._were_running.add(machine.id)
        is_placed = machine is not None and self._placed.get(machine.id) == machine.owner
        step = step_of(request, cluster, is_placed=is_placed, now_ns=self._world.now_ns, stopped=stopped)
        if step.run[:1] == (NOTHING,):
            self.left_out.append(f"{step.title}: it changes nothing on a real cluster.")
            return []
        return [step]

    def _follow(self, request: Request) -> None:
        """Record where the VMs will be on the real cluster."""
        if isinstance(request, CHOSEN_BY_CLUSTER):
            self._placed.clear()
        elif isinstance(request, LiveMigrate | QuickMigrate | MoveVm):
            self._placed[request.vm] = request.to

    def end(self, until_ns: int) -> None:
        """Replay up to the end, and return how each request finished."""
        run.advance_to(self._world, until_ns, self._sink)
        self._settle()
        for opened in [opened for opened in self._open if isinstance(opened.request, DeleteSnapshot)]:
            self._when_free(opened.vm)
        tasks = {task.id: task for task in (*self._sink.tasks, *self._world.cluster.tasks.values())}
        operations = self._world.cluster.operations
        for asked in (one for one in self._asked if not one.failed):
            task = None if asked.task is None else tasks.get(asked.task)
            operation = None if asked.operation is None else operations.found(asked.operation)
            # A checkpoint is gone whatever becomes of a merge that has begun, which Hyper-V finishes by itself.
            is_merge = isinstance(asked.request, DeleteSnapshot) and asked.seconds_alone is not None
            ended = task or operation
            if ended is not None and ended.state.has_ended:
                asked.ended_ns = ended.ended_ns
                if task is not None and task.started_ns is not None:
                    # The script runs one step after the other, so none of them waits in a queue.
                    asked.began_ns = task.started_ns
                if ended.state is not TaskState.SUCCEEDED and not is_merge:
                    asked.failed = f"{asked.title}: {label(ended.state)} in the rehearsal. {ended.message}".strip()
            elif not is_merge and (task is not None or asked.operation in {one.id for one in operations.running}):
                asked.failed = f"{asked.title} hadn't finished at the end of the rehearsal."
                self.unfinished.append(asked.title)

    def steps(self) -> Iterator[RunbookStep]:
        """Return a step for each successful request. `left_out` has the others."""
        merged_ns: dict[VmId, int] = {}
        count = 0
        for asked in self._asked:
            self._follow_pause(asked)
            if isinstance(asked.request, DeleteSnapshot) and asked.ended_ns is not None:
                # Merges that have waited together count only once.
                earlier_ns = merged_ns.get(asked.request.vm, 0)
                asked.began_ns = min(max(asked.began_ns, earlier_ns), asked.ended_ns)
                merged_ns[asked.request.vm] = max(earlier_ns, asked.ended_ns)
            if asked.failed:
                self.left_out.append(asked.failed)
                continue
            times_ns = asked.times_ns or [(asked.began_ns, asked.ended_ns or asked.began_ns)] * len(asked.steps)
            asked.number = count + 1
            for step, (began_ns, ended_ns) in zip(_numbered(asked), times_ns, strict=True):
                count += 1
                yield self._with_results(_with_checks_for_later(step, asked), asked, began_ns, ended_ns)

    def _with_results(self, step: RunbookStep, asked: _ReplayedRequest, began_ns: int, ended_ns: int) -> RunbookStep:
        cluster, tasks = self._world.cluster, self._tasks_of(began_ns, ended_ns, asked)
        forecast = forecast_of_tasks(cluster, tasks, in_seconds(ended_ns - began_ns))
        if asked.seconds_alone is not None:
            forecast = replace(forecast, seconds=asked.seconds_alone)
        if isinstance(asked.request, PatchNodes):
            step = with_stops_of_tasks(step, cluster, tasks)
        return with_interruptions_counted(with_forecast(step, forecast))

    def _follow_pause(self, asked: _ReplayedRequest) -> None:
        """Note the nodes that only a failed drain has paused. That is left out, so their resume is too."""
        request, unpaused = asked.request, self.nodes.only_paused_in_lab
        if asked.failed:
            unpaused.update(() if asked.pauses is None else (asked.pauses,))
        elif isinstance(request, DrainNode | ResumeNode) and request.node in unpaused:
            unpaused.remove(request.node)
            asked.failed = f"{asked.title}: the drain before it is left out." * isinstance(request, ResumeNode)

    def _tasks_of(self, began_ns: int, ended_ns: int, asked: _ReplayedRequest) -> list[Task]:
        vm = getattr(asked.request, "vm", None)
        if asked.task is None:
            # Its tasks are those of its time, unless they are another VM's or another request's.
            of_others = {lived.task for lived in self._asked}
            meanwhile = (task for task in self._sink.tasks if is_within(task, began_ns, ended_ns))
            return [task for task in meanwhile if vm in (None, task.vm) and task.id not in of_others]
        return [task for task in self._sink.tasks if task.id == asked.task]


def _numbered(asked: _ReplayedRequest) -> Iterator[RunbookStep]:
    """Yield the steps of a request with their numbers and dependencies. Those of a maintenance build on each other."""
    needs = tuple(Dependency(other.number, other.title, reason) for other, reason in asked.needs if other.number)
    for number, step in enumerate(asked.steps, start=asked.number):
        yield replace(step, number=number, depends_on=needs)
        if step.phase is not NightStep.MOVE_BACK:
            needs = (Dependency(number, step.title),)


def _with_checks_for_later(step: RunbookStep, asked: _ReplayedRequest) -> RunbookStep:
    before = step.before
    for later, lines in asked.checks_for_later:
        # The parameters of a step only exist while it's part of the script.
        if not later.failed and not later.steps[0].parameters:
            before += lines
    return replace(step, before=before)


def _is_busy(world: World, vm: VmId) -> bool:
    return vm in world.cluster.vms and world.cluster.vms[vm].task is not None


def _as_assumed(cluster: Cluster, request: Request) -> Cluster:
    """Return a cluster with what the lab has to assume for a request, so that its step checks that on the real one."""
    if not cluster.sources.origins:
        return cluster
    assumptions = assumptions_of(request.check(cluster))
    if not assumptions:
        return cluster
    return with_assumptions(cluster, assumptions)
