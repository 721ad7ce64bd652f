"""Makes a runbook from a lab or a plan: replays the requests, to find out what each did and how long it took."""

from __future__ import annotations

import sqlite3
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from pathlib import Path

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.nodes import Node, NodeState
from hvgui.cluster.records.settings import MaintenancePlan, PlanState, RepairWait
from hvgui.cluster.records.tasks import Task, TaskKind, TaskState
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.maintenance_plan import NightStep
from hvgui.cluster.rules.pool_health import drive_warning
from hvgui.cluster.rules.versions import platform_title
from hvgui.cluster.values.calendar import MINUTE_NS, Calendar
from hvgui.cluster.values.ids import NodeId, TaskId, VmId
from hvgui.cluster.values.units import NANOSECONDS, format_clock, format_seconds, in_seconds, nanoseconds
from hvgui.engine import run
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import Recorder, Silent, World
from hvgui.exchange.runbook import checks
from hvgui.exchange.runbook.early_checks import early_checks
from hvgui.exchange.runbook.left_behind import stopped_by
from hvgui.exchange.runbook.maintenance_steps import DRAIN, TIMED_PARTS, maintenance_steps
from hvgui.exchange.runbook.night_settings import with_settings_set_back
from hvgui.exchange.runbook.plan import FinalNode, Runbook, RunbookStep, StepForecast, with_unique_parameters
from hvgui.exchange.runbook.preflight import preflight_checks
from hvgui.exchange.runbook.steps import (
    CHOSEN_BY_CLUSTER,
    LEAVES_NO_TRACE,
    ONLY_SIMULATED,
    step_of,
    why_no_step,
    with_forecast,
    with_result_checks,
)
from hvgui.lab.file import branches
from hvgui.lab.file.reading import LoggedRequest, commands_of, open_for_reading, read_description
from hvgui.lab.file.schema import decompress_state, last_older_state
from hvgui.lab.messages.errors import LabError
from hvgui.lab.workers.pacing import wall_time
from hvgui.requests.balancing.load_balancing import ImplementTip
from hvgui.requests.checks.pool_checks import heals_by_itself
from hvgui.requests.core.powershell import NOTHING, is_2012, is_2016, quoted
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import NodeRequest, Request, node_name, vm_name
from hvgui.requests.failover.quorum import ForceQuorum, RestoreWitnessShare, SetQuorum
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.nodes.failures import PowerOnNode
from hvgui.requests.nodes.maintenance import PatchNodes
from hvgui.requests.nodes.membership import AddNode, StartClusterService, StopClusterService
from hvgui.requests.nodes.pause_and_drain import DrainNode, PauseNode, ResumeNode
from hvgui.requests.nodes.shutdown import ShutDownCluster, ShutDownNode, StartCluster
from hvgui.requests.storage.shared_volumes import LeaveRequest, users_of
from hvgui.requests.vms.memory_and_processors import SetClients, SetLoad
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


class _Lived(msgspec.Struct):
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
    checks_for_later: list[tuple[_Lived, tuple[str, ...]]] = msgspec.field(default_factory=list)
    """If it stops a VM: the later requests on the stopped VM, each with the checks that can be made before that."""


class _Part(msgspec.Struct):
    """A stretch of the history: the state that it begins with, and its requests."""

    world: World
    commands: list[LoggedRequest]
    is_older: bool
    """Whether another version of hvgui simulated it, so that a replay may turn out differently."""


class _Open(msgspec.Struct, eq=False):
    """A request whose work hasn't ended, with the cluster as it was before."""

    asked: _Lived
    request: Request
    before: Cluster
    vm: VmId | None
    """The VM that it affects or creates."""


class _Maintenance(msgspec.Struct):
    """A maintenance in progress. Its steps depend on what happens in it."""

    asked: _Lived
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


class _RealNodes:
    """Knows the states that the real nodes will have, where no failure is simulated."""

    def __init__(self, first: Cluster) -> None:
        self._kept_down = {node.id for node in first.nodes.values() if node.state is NodeState.DOWN}
        """Those that were down at the start, or that a step has stopped."""
        self._paused = {node.id for node in first.nodes.values() if node.state is NodeState.PAUSED}
        self._has_failures = False
        self.only_paused_in_lab: set[NodeId] = set()
        self.lacks_witness = not first.quorum.share_up
        """Whether the real witness was down at the start, and no step has changed that."""

    def needs(self, request: Request) -> bool:
        """Return whether a request that usually ends a simulated failure brings back something that is really down."""
        if isinstance(request, PowerOnNode):
            return request.node in self._kept_down
        return isinstance(request, RestoreWitnessShare) and self.lacks_witness

    def note(self, request: Request, cluster: Cluster) -> None:
        """Follow a request that was accepted."""
        match request:
            case StopClusterService() | ShutDownNode():
                self._kept_down.add(request.node)
            case StartClusterService() | PowerOnNode() | ForceQuorum() | AddNode():
                self._kept_down.discard(request.node)
            case PauseNode() | DrainNode():
                self._paused.add(request.node)
            case ResumeNode():
                self._paused.discard(request.node)
            case RestoreWitnessShare() | SetQuorum():
                self.lacks_witness = False
            case ShutDownCluster():
                self._kept_down.update(cluster.nodes)
            case StartCluster():
                self._kept_down.clear()
            case PatchNodes():
                self._paused.difference_update(request.meant(cluster))
                self._has_failures |= bool(request.stays_down or request.also_fails)
            case _ if isinstance(request, ONLY_SIMULATED) and not isinstance(request, SetLoad | SetClients):
                self._has_failures = True

    def state_of(self, node: Node) -> NodeState:
        """Return the state of a node at the end."""
        if node.state is NodeState.PAUSED and node.id in self.only_paused_in_lab:
            return NodeState.UP
        if not self._has_failures or node.state in (NodeState.UP, NodeState.PAUSED):
            return node.state
        if node.id in self._kept_down:
            return NodeState.DOWN
        return NodeState.PAUSED if node.id in self._paused else NodeState.UP


class NoStepsError(LabError):
    """Nothing was done in a lab that a runbook could repeat."""


def runbook_of(path: Path, watcher: Watcher | None = None, *, until_ns: int = 0) -> Runbook:
    """Return the runbook for the current branch, without undone requests. `until_ns`: the present time of an open lab.

    Raises LabError if the file can't be read or replayed, or if it has no requests for a runbook.
    """
    with open_for_reading(path) as connection:
        connection.execute("BEGIN")
        facts = read_description(connection)
        place = branches.present_of(connection, facts.branch)
        line = branches.clip_path(
            branches.branch_path(connection, facts.branch), last_command=place.last_command, until_ns=place.time_ns
        )
        parts = _parts(connection, line)
        rehearsed = _rehearsed(connection, line)
    found = _runbook(parts, max(place.time_ns, until_ns), watcher)
    if not found.steps:
        raise NoStepsError(f"{path} has no steps for a runbook. Rehearse the changes in it first.")
    return replace(found, title=facts.name or found.cluster, lab=path.name, rehearsed=rehearsed)


def runbook_of_plan(
    state: bytes,
    start_ns: int,
    requests: Sequence[Request],
    watcher: Watcher | None = None,
    *,
    title: str = "",
    lab: str = "",
    end_ns: int | None = None,
) -> Runbook:
    """Return the runbook that a rehearsal of a plan would give, without the failures that the plan simulates.

    It has one more step, which sets back the settings that were changed for the night.
    `state` is the saved world that the plan was made for. `watcher` gets the numbers of finished and of all nodes.
    `end_ns` is the end of its window. Raises LabError if a request is refused, or if maintenance doesn't complete.
    """
    world = saved_world.restore(state)
    real = [replace(one, stays_down=(), also_fails=()) if isinstance(one, PatchNodes) else one for one in requests]
    whole = sum(len(one.meant(world.cluster)) for one in real if isinstance(one, PatchNodes))

    def watch(now_ns: float, _until_ns: float, clock: str) -> None:
        if watcher is not None:
            watcher(len(world.cluster.maintenance.done) if now_ns > start_ns else 0, whole, clock)

    # Like a runbook of the lab itself, it knows the cluster from now on.
    before = world.cluster.fork()
    past = _Past(world, watch, start_ns, before, _RealNodes(before))
    for number, request in enumerate(real):
        past.ask(LoggedRequest(number, start_ns, request), refusal="is refused")
    past.finish_maintenance()
    plan = world.cluster.maintenance
    if plan.state is not PlanState.COMPLETED:
        raise LabError(f"Can't save a runbook because maintenance doesn't complete. {plan.message}".rstrip())
    steps = with_settings_set_back(list(past.steps()), real, before)
    found = _assembled(before, world.cluster, steps, past.left_out, past)
    found = replace(found, title=title or found.cluster, lab=lab, rehearsed=wall_time()[:10])
    if end_ns is None:
        return found
    protected = {vm for one in real if isinstance(one, PatchNodes) for vm in one.protected}
    latest_ns = end_ns - nanoseconds(found.seconds)
    return replace(
        found,
        start_by=before.calendar.night_time(latest_ns, start_ns) if latest_ns >= start_ns else "",
        steps=tuple(_with_deadline(before.calendar, step, found.steps, start_ns, end_ns) for step in found.steps),
        window=f"{before.calendar.date_and_time(start_ns)} to {before.calendar.date_and_time(end_ns)}",
        window_minutes=max(1, (end_ns - start_ns) // MINUTE_NS),
        protected=tuple(sorted(vm_name(before, vm) for vm in protected)),
    )


def _with_deadline(
    calendar: Calendar, step: RunbookStep, steps: Sequence[RunbookStep], start_ns: int, end_ns: int
) -> RunbookStep:
    """Tell by when a drain has to begin, so that its nodes are back in service when the window ends."""
    turn = [one for one in steps if not set(one.nodes).isdisjoint(step.nodes)] if step.phase is NightStep.DRAIN else []
    if not turn or turn[0] is not step:
        return step
    needed_ns = nanoseconds(sum(one.forecast.seconds for one in turn))
    return replace(step, begin_by=calendar.night_time(max(0, end_ns - needed_ns), start_ns))


def replay_as_runbook(world: World, commands: Iterable[LoggedRequest], until_ns: int) -> Runbook:
    """Make requests in a world, run it up to a time, and return their runbook. Raises LabError if one is refused."""
    return _runbook([_Part(world, list(commands), is_older=False)], until_ns, None)


def _runbook(parts: list[_Part], until_ns: int, watcher: Watcher | None) -> Runbook:
    before = parts[0].world.cluster.fork()  # an upgrade changes the release
    world = parts[-1].world
    ends_ns = [*(part.world.now_ns for part in parts[1:]), max(until_ns, world.now_ns)]
    found: list[RunbookStep] = []
    left_out: list[str] = []
    nodes = _RealNodes(before)
    for part, end_ns in zip(parts, ends_ns, strict=True):
        past = _Past(part.world, watcher, ends_ns[-1], before, nodes)
        past.go_through(part, end_ns, continues=part is not parts[-1])
        found += past.steps()
        left_out += past.left_out
    return _assembled(before, world.cluster, found, left_out, past)


def _assembled(
    before: Cluster, cluster: Cluster, found: list[RunbookStep], left_out: list[str], past: _Past
) -> Runbook:
    """Return the runbook with these steps. `cluster` and `past` are those of the end."""
    steps = [replace(step, number=number) for number, step in enumerate(found, start=1)]
    states = {node.id: past.nodes.state_of(node) for node in cluster.nodes.values()}
    states |= dict.fromkeys(past.failed_nodes, NodeState.UP)
    lacking = checks.has_witness(cluster) if past.nodes.lacks_witness else ""
    return Runbook(
        title=cluster.name,
        cluster=cluster.name,
        platform=platform_title(before),
        has_modules=is_2012(before),
        needs_old_module=is_2012(before) and not is_2016(before),
        lab="",
        rehearsed="",
        inventory=cluster.collected[:10],
        steps=tuple(with_unique_parameters(steps)),
        left_out=tuple(left_out),
        final_checks=tuple(line for line in _final_checks(cluster, past.stopped(), states) if line != lacking),
        final_nodes=tuple(_final_node(cluster, node, states[node.id]) for node in cluster.nodes.values()),
        preflight=tuple(preflight_checks(before, cluster)),
        weak_drives=tuple(
            drive_warning(before, drive) + f" (serial number {drive.serial})" * bool(drive.serial)
            for drive in before.pool.weak_drives
        ),
    )


def _parts(connection: sqlite3.Connection, line: branches.Line) -> list[_Part]:
    """Return the part that another version of hvgui simulated, if any, and this version's part. Raises LabError."""
    older = last_older_state(connection)
    starts = [_first_state(connection, line, number) for number in dict.fromkeys((0, older))]
    lasts = (starts[-1][0] if starts[-1][1] is not None else branches.NO_LIMIT, branches.NO_LIMIT)[-len(starts) :]
    parts: list[_Part] = []
    for (behind, packed), last in zip(starts, lasts, strict=True):
        if packed is not None:
            world = saved_world.restore(packed)
            commands = [one for one in commands_of(connection, line, behind, world.now_ns) if one.number <= last]
            parts.append(_Part(world, commands, is_older=bool(older) and not parts))
    if not parts:
        raise LabError("it doesn't contain a saved cluster state.")
    return parts


def _first_state(connection: sqlite3.Connection, line: branches.Line, older: int) -> tuple[int, bytes | None]:
    """Return the first state on a line that this version saved, and the last command that it includes.

    `older` is the number of the last state that another version saved.
    """
    for stretch in reversed(line):
        row = connection.execute(
            "SELECT command, size_bytes, world FROM checkpoint WHERE branch = ? AND number > ? AND command <= ?"
            " AND time_ns <= ? ORDER BY time_ns, command, number LIMIT 1",
            (stretch.branch, older, stretch.last_command, stretch.until_ns),
        ).fetchone()
        if row is not None:
            return int(row[0]), decompress_state(row[2], int(row[1]))
    return 0, None


def _rehearsed(connection: sqlite3.Connection, line: branches.Line) -> str:
    """Return the date of the last request."""
    row = connection.execute("SELECT max(wall) FROM command WHERE branch = ?", (line[0].branch,)).fetchone()
    return str(row[0] or "")[:10]


class _Past:
    """A replay of the history."""

    def __init__(self, world: World, watcher: Watcher | None, until_ns: int, first: Cluster, nodes: _RealNodes) -> None:
        self.nodes = nodes
        self._world, self._sink = world, _Witness(watcher, until_ns, self._settle, lambda: bool(self._open))
        self._real = frozenset(first.vms) if first.collected else frozenset()
        """VMs whose IDs are those of the real cluster."""
        self._placed = {vm.id: vm.owner for vm in first.vms.values()}
        """The nodes of VMs on the real cluster, if certain: they started there, or a step moved them there."""
        self._were_running = {
            vm.id for vm in (*first.vms.values(), *world.cluster.vms.values()) if vm.state not in _RESTING
        }
        self._asked: list[_Lived] = []
        self._open: list[_Open] = []
        self._first = first
        self._stops: dict[VmId, _Open] = {}
        """The request that stopped each VM last."""
        self._in_turn: dict[VmId, World] = {}
        """For a VM that got a request while it was busy: a copy in which each of its requests waited for the last."""
        self._maintenance: _Maintenance | None = None
        self.left_out: list[str] = []
        self.failed_nodes: set[NodeId] = set()
        """Those whose failure a maintenance plan has simulated."""

    def go_through(self, part: _Part, end_ns: int, *, continues: bool) -> None:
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
        vm: VmId | None = getattr(meant, "vm", None)
        saved = users_of(cluster, meant.volume) if isinstance(meant, LeaveRequest) else ()
        earlier = [lived.asked for lived in self._open if lived.vm == vm]
        in_turn = self._when_free(vm)
        if vm is not None and in_turn is not None and meant.refusals(in_turn.cluster):
            in_turn = None
            del self._in_turn[vm]
        involved = cluster.vms if isinstance(meant, PatchNodes) else (vm, *saved, *(getattr(meant, "vms", None) or ()))
        before = self._as_real(in_turn or self._world, *involved)
        asked = _Lived(meant, command.title or request.title(cluster), command.time_ns, self._steps_of(meant, before))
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
        remarks = tuple(str(problem) for problem in outcome.problems)
        if isinstance(meant, PatchNodes):
            self._asked.append(asked)
            self._maintenance = _Maintenance(asked, meant, before, stopped, remarks)
        elif asked.steps:
            asked.steps[0] = replace(asked.steps[0], remarks=remarks)
            self._asked.append(asked)
            made = self._world.cluster.last_vm_id
            opened = _Open(asked, meant, before, VmId(made) if made > last_vm else vm)
            self._note_stops(opened)
            if vm is not None and in_turn is not None and opened.vm == vm:
                self._make_in_turn(opened, in_turn, vm)
            else:
                self._open.append(opened)
        self._settle()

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
            starts_ns = [_start_ns(plan, batches[node], part) for node, part, _ in parts]
            asked.times_ns = _spans([asked.began_ns, *starts_ns[1:]], plan.ended_ns)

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
        self._check_early(opened)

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
        """Return a copy of the cluster in which these VMs have no IDs that only exist in the lab."""
        named = world.cluster.fork()
        for vm in vms:
            if vm is not None and vm not in self._real and vm in named.vms:
                named.put(replace(named.vms[vm], guid=""))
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

    def steps(self) -> Iterator[RunbookStep]:
        """Return a step for each successful request. `left_out` has the others."""
        merged_ns: dict[VmId, int] = {}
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
            for step, (began_ns, ended_ns) in zip(asked.steps, times_ns, strict=True):
                forecast = self._forecast(began_ns, ended_ns, asked)
                if asked.seconds_alone is not None:
                    forecast = replace(forecast, seconds=asked.seconds_alone)
                yield with_forecast(_with_checks_for_later(step, asked), forecast)

    def _follow_pause(self, asked: _Lived) -> None:
        """Note the nodes that only a failed drain has paused. That is left out, so their resume is too."""
        request, unpaused = asked.request, self.nodes.only_paused_in_lab
        if asked.failed:
            unpaused.update(() if asked.pauses is None else (asked.pauses,))
        elif isinstance(request, DrainNode | ResumeNode) and request.node in unpaused:
            unpaused.remove(request.node)
            asked.failed = f"{asked.title}: the drain before it is left out." * isinstance(request, ResumeNode)

    def _forecast(self, began_ns: int, ended_ns: int, asked: _Lived) -> StepForecast:
        cluster, vm = self._world.cluster, getattr(asked.request, "vm", None)
        if asked.task is None:
            # Its tasks are those of its time, unless they are another VM's or another request's.
            of_others = {lived.task for lived in self._asked}
            meanwhile = (task for task in self._sink.tasks if _within(task, began_ns, ended_ns))
            found = [task for task in meanwhile if vm in (None, task.vm) and task.id not in of_others]
        else:
            found = [task for task in self._sink.tasks if task.id == asked.task]
        results = [one.result for one in found if one.result is not None]
        vms = [cluster.vms[one.vm] for one in found if one.result is not None and one.vm in cluster.vms]
        return StepForecast(
            seconds=in_seconds(ended_ns - began_ns),
            interruption_seconds=max((one.blackout_seconds for one in results), default=0.0),
            connections_lost=sum(one.connections_lost for one in results),
            clients=sum(vm.clients.connections for vm in vms),
            moves=tuple(_move(cluster, one) for one in found if one.source != one.target),
        )


def _with_checks_for_later(step: RunbookStep, asked: _Lived) -> RunbookStep:
    before = step.before
    for later, lines in asked.checks_for_later:
        # The parameters of a step only exist while it's part of the script.
        if not later.failed and not later.steps[0].parameters:
            before += lines
    return replace(step, before=before)


def _is_busy(world: World, vm: VmId) -> bool:
    return vm in world.cluster.vms and world.cluster.vms[vm].task is not None


def _start_ns(plan: MaintenancePlan, batch: Sequence[NodeId], part: str) -> int | None:
    """Return when a batch began a part of its maintenance. None: it takes no time."""
    times = [one for node in batch for one in plan.turn_of(node).steps]
    if part == DRAIN and plan.repair_wait is RepairWait.BEFORE_NEXT_DRAIN:
        return times[0].began_ns  # the script waits for the repair in this step
    return min((one.began_ns for one in times if one.step is TIMED_PARTS.get(part)), default=None)


def _spans(starts_ns: Sequence[int | None], end_ns: int) -> list[tuple[int, int]]:
    """Return the start and the end of steps that follow each other without a gap."""
    found = []
    for start_ns in reversed(starts_ns):
        found.append((end_ns if start_ns is None else start_ns, end_ns))
        end_ns = found[-1][0]
    return found[::-1]


def _move(cluster: Cluster, task: Task) -> str:
    text = f"{vm_name(cluster, task.vm)} to {node_name(cluster, task.target)}"
    if task.result is None or task.result.blackout_seconds < 1.0:
        return text
    return f"{text} (blackout of {format_seconds(task.result.blackout_seconds)})"


def _within(task: Task, began_ns: int, ended_ns: int) -> bool:
    return began_ns <= task.asked_ns and task.ended_ns is not None and task.ended_ns <= ended_ns != began_ns


def _final_checks(cluster: Cluster, stopped: Iterable[VmId], states: Mapping[NodeId, NodeState]) -> Iterator[str]:
    """Return what the script checks at its end: nodes, VMs, witness, volumes and the pool.

    `states` are those of the real nodes. In the lab, they may be down after a simulated failure.
    """
    members = [node for node in cluster.nodes.values() if node.is_member]
    for state, said in ((NodeState.UP, "Up"), (NodeState.PAUSED, "Paused"), (NodeState.DOWN, "Down")):
        names = [quoted(node.name) for node in members if states[node.id] is state]
        if names:
            yield f"Assert-Node {', '.join(names)} {said}"
    yield from checks.is_healthy(cluster, stopped)
    if (
        cluster.pool.exists
        and heals_by_itself(cluster)
        and all(states[node] is NodeState.UP for node in cluster.pool.nodes)
    ):
        yield from checks.pool_is_repaired(cluster)


def _final_node(cluster: Cluster, node: Node, real: NodeState) -> FinalNode:
    vms = tuple(sorted(cluster.vms[vm].name for vm in cluster.vms_on(node.id) if cluster.vms[vm].state.holds_memory))
    return FinalNode(node.name, node.state.value, vms, "" if real is node.state else real.value)
