"""Live and quick migration without widgets: the planned moves, the steps of a task, and slow motion."""

from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING

import msgspec
from PySide6.QtCore import QObject, Signal

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import Phase, Task, TaskKind
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.metrics import MetricsSample, MigrationProgress
from hvgui.cluster.values.ids import NetworkId, NodeId, VmId
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.labels.running_jobs import seconds_left, share_of_time
from hvgui.gui.model.labels.vms import has_passes, pass_per_mille
from hvgui.gui.model.migration_bookings import Migration, MigrationBookings
from hvgui.gui.style.translate import tr
from hvgui.requests.balancing.host_rating import HostRatings
from hvgui.requests.checks.migration.migration_checks import VM_PROBLEM_CODES
from hvgui.requests.core.lack_of_room import LackOfMemory
from hvgui.requests.core.problems import Problem, blockers
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge
    from hvgui.lab.messages.frames import Frame

KINDS: dict[TaskKind, type[Migration]] = {
    TaskKind.LIVE_MIGRATION: LiveMigrate,
    TaskKind.QUICK_MIGRATION: QuickMigrate,
    TaskKind.MOVE: MoveVm,
}

_Check = Callable[[Migration], tuple[Problem, ...]]

Plan = tuple[tuple[Phase | None, str, str, float], ...]
"""Phase, number, title and weight. Copying occurs twice, the second time for changed memory."""

_LIVE_STEPS: Plan = (
    (Phase.SETUP, "1", "Set up", 1.0),
    (Phase.COPYING, "2", "Copy memory", 3.0),
    (None, "3", "Copy changes", 2.5),
    (Phase.BLACKOUT, "4", "Switch over", 1.8),
    (Phase.ARP, "5", "Reconnect", 1.2),
)
_QUICK_STEPS: Plan = (
    (Phase.SAVING, "1", "Save state", 1.2),
    (Phase.READING, "2", "Copy state", 1.2),
    (Phase.STARTING, "3", "Start on target", 0.8),
)
_MOVE_STEPS: Plan = (
    (Phase.SHUTTING_DOWN, "1", "Shut down", 1.0),
    (Phase.MOVING_OWNERSHIP, "2", "Move", 0.2),
    (Phase.STARTING, "3", "Start on target", 2.0),
)
_PART_OF = {Phase.WAITING_FOR_LUN: Phase.READING, Phase.MOVING_OWNERSHIP: Phase.READING, Phase.STARTING: Phase.BLACKOUT}
"""Phases that some kinds of migration have no step for.

The state of a quick migration is on the shared disk, and the target node takes over the disk before reading it.
"""
_PLANS = {TaskKind.LIVE_MIGRATION: _LIVE_STEPS, TaskKind.QUICK_MIGRATION: _QUICK_STEPS, TaskKind.MOVE: _MOVE_STEPS}

SLOW = 0.1
"""Simulated seconds per second while the VM is paused, and during the second before."""
_LAST_SECONDS = 1.0
_NEVER_FASTER_THAN = 4.0
"""Maximum speed as a multiple of the seconds left, so that the clock slows down in time at any speed."""
SWITCHING_OVER = (Phase.BLACKOUT, Phase.STARTING, Phase.ARP)
"""The phases of a live migration in which clients get no answer."""


@dataclass(frozen=True)
class MigrationChoices:
    """The values in the dialog."""

    kind: TaskKind
    vms: tuple[VmId, ...]
    target: NodeId | None = None
    """The target node, or None for the best node for each VM."""
    network: NetworkId | None = None
    """The network, or None for the first one that connects both nodes. Only for live migration."""
    queue: bool = False
    ignores_rules: bool = False
    """Whether affinity rules can be broken."""
    has_rounds: bool = False
    """Whether a VM may wait for the memory that the others free. Real steps go out at once."""

    def like(self, request: Migration) -> MigrationChoices:
        """Return the choices as a request has them. Several VMs without a common target keep their own."""
        kind = next(kind for kind, request_type in KINDS.items() if isinstance(request, request_type))
        choices = replace(self, kind=kind, ignores_rules=request.ignore_affinity_rules)
        if isinstance(request, LiveMigrate):
            choices = replace(choices, network=request.network, queue=request.queue)
        if len(self.vms) == 1 or self.target is not None:
            choices = replace(choices, target=request.to)
        return choices


class PlannedMigration(msgspec.Struct, frozen=True):
    """The plan for one VM: the request (None if no node can host it) and its problems."""

    vm: VmId
    request: Migration | None
    problems: tuple[Problem, ...]
    leader: VmId | None = None
    """The VM whose migration takes this one along. Its own request isn't sent then."""
    obstacles: tuple[Problem, ...] = ()
    """If no node can host it, the refusals of the node that has the fewest."""
    waits: bool = False
    """Whether the VM's request is only sent when those that don't wait have ended."""

    @property
    def is_blocked(self) -> bool:
        """Whether the request would be refused."""
        return self.request is None or bool(blockers(self.problems))

    @property
    def is_there(self) -> bool:
        """Whether the VM is on the target already."""
        return any(problem.code == "same-node" for problem in self.problems)


def cpu_shares(sample: MetricsSample | None) -> dict[NodeId, float]:
    """Return each node's processor load from the latest measurements."""
    if sample is None:
        return {}
    return {NodeId(row): float(share) for row, share in enumerate(sample.node_cpu_share)}


def request_for(choices: MigrationChoices, vm: VmId, to: NodeId) -> Migration:
    """Return the request that migrates a VM to a node with these values."""
    if choices.kind is TaskKind.LIVE_MIGRATION:
        return LiveMigrate(vm, to, choices.network, choices.queue, ignore_affinity_rules=choices.ignores_rules)
    return KINDS[choices.kind](vm=vm, to=to, ignore_affinity_rules=choices.ignores_rules)


def plan(choices: MigrationChoices, cluster: Cluster, shares: dict[NodeId, float]) -> tuple[PlannedMigration, ...]:
    """Return the plan for each VM. Each one takes the previous ones into account."""
    return tuple(move for move in planning(choices, cluster, shares) if move is not None)


def planning(
    choices: MigrationChoices,
    cluster: Cluster,
    shares: dict[NodeId, float],
    earlier: Iterable[PlannedMigration] = (),
    refused: Mapping[Request, tuple[Problem, ...]] | None = None,
) -> Iterator[PlannedMigration | None]:
    """Plan with one check per step.

    Yields a VM's plan, or None after a check. The cluster of the first step is used throughout. A VM keeps its
    target of an `earlier` plan while that can host it, so that a varying load doesn't start the forecast again and
    again. `refused` has the requests that a forecast couldn't make, with their problems.
    """
    earlier_targets = {plan.vm: plan.request.to for plan in earlier if plan.request is not None}
    if len(choices.vms) == 1:
        (vm,) = choices.vms
        yield from _planned(choices, cluster, lambda move: move.check(cluster), vm, shares, earlier_targets.get(vm))
        return
    bookings = MigrationBookings(cluster, has_rounds=choices.has_rounds)

    def check(request: Migration) -> tuple[Problem, ...]:
        return (refused or {}).get(request) or bookings.check(request)

    plans: dict[VmId, PlannedMigration] = {}

    def plan(vm: VmId) -> Iterator[None]:
        if vm in bookings.leaders:
            plans.setdefault(vm, PlannedMigration(vm, None, ()))
            return
        for move in _planned(choices, bookings.arrived, check, vm, shares, earlier_targets.get(vm), bookings.must_wait):
            if move is not None:
                plans.setdefault(vm, move)
                if move.request is not None and not move.is_blocked:
                    plans[vm] = move
                    bookings.book(move.request)
            yield None

    for vm in choices.vms:
        yield from plan(vm)
    # A later VM may free the memory that an earlier one lacks. With one target for all, none leaves it.
    if choices.has_rounds and choices.target is None:
        for move in list(plans.values()):
            if any(isinstance(obstacle, LackOfMemory) for obstacle in move.obstacles):
                yield from plan(move.vm)
    # A VM that can't migrate by itself may still be taken along by a later one.
    for move in plans.values():
        leader = bookings.leaders.get(move.vm)
        if leader is not None and move.is_blocked:
            yield PlannedMigration(move.vm, request_for(choices, move.vm, leader.to), (), leader.vm)
        else:
            yield move


def _planned(
    choices: MigrationChoices,
    world: Cluster,
    check: _Check,
    vm: VmId,
    shares: dict[NodeId, float],
    earlier_target: NodeId | None,
    must_wait: Callable[[Migration], bool] = lambda _: False,
) -> Iterator[PlannedMigration | None]:
    if vm not in world.vms:
        gone = Problem("no-such-vm", tr("This virtual machine is no longer in the cluster."), tr("Close the dialog."))
        yield PlannedMigration(vm, None, (gone,))
    elif choices.target is not None:
        request = request_for(choices, vm, choices.target)
        problems = check(request)
        yield PlannedMigration(vm, request, problems, waits=not blockers(problems) and must_wait(request))
    else:
        ranked = _ranked(world, vm, shares)
        earlier_first = sorted(ranked, key=lambda node: node != earlier_target)
        yield from _planned_to_best(choices, world, check, vm, earlier_first, must_wait)


def _planned_to_best(
    choices: MigrationChoices,
    world: Cluster,
    check: _Check,
    vm: VmId,
    nodes: list[NodeId],
    must_wait: Callable[[Migration], bool],
) -> Iterator[PlannedMigration | None]:
    """Return the first of these nodes without errors. Others aren't checked, unless the VM would have to wait."""
    waiting = None
    obstacles: list[tuple[Problem, ...]] = []
    for node in nodes:
        request = request_for(choices, vm, node)
        problems = check(request)
        refusals = blockers(problems)
        if not refusals and must_wait(request):
            waiting = waiting or PlannedMigration(vm, request, problems, waits=True)
            yield None
            continue
        if not refusals:
            yield PlannedMigration(vm, request, problems)
            return
        if refusals[0].code in VM_PROBLEM_CODES:
            yield PlannedMigration(vm, None, refusals[:1])
            return
        obstacles.append(refusals)
        yield None
    if waiting is not None:
        yield waiting
        return
    if not obstacles:
        yield PlannedMigration(vm, None, (Problem("no-node", tr("There is no other node."), tr("Add a node.")),))
        return
    # The node with the fewest obstacles says best what to do.
    fewest = min(obstacles, key=len)
    message = tr("No node can host {vm}: {why}", vm=world.vms[vm].name, why=str(fewest[0]))
    yield PlannedMigration(vm, None, (Problem("no-node", message),), obstacles=fewest)


def _ranked(world: Cluster, vm: VmId, shares: dict[NodeId, float]) -> list[NodeId]:
    """Return the other nodes, sorted by the scarcer of memory and processor that would be left."""
    return HostRatings(world, shares).ranked(world.vms[vm])


def suits(choices: MigrationChoices, cluster: Cluster, node: NodeId) -> Iterator[bool]:
    """Return for each VM of another node whether it could migrate to the node, together with the earlier ones."""
    bookings = MigrationBookings(cluster)
    for vm in choices.vms:
        if vm not in cluster.vms or cluster.vms[vm].owner == node:
            continue
        request = request_for(choices, vm, node)
        if vm in bookings.leaders:
            yield True
        elif bookings.accepts(request):
            bookings.book(request)
            yield True
        else:
            yield False


def possible_kind(cluster: Cluster, vms: tuple[VmId, ...], wanted: TaskKind) -> TaskKind:
    """Return the requested kind, or Move if no VM is running: only running VMs can be live migrated."""
    runs = any(cluster.vms[vm].state is VmState.RUNNING for vm in vms if vm in cluster.vms)
    return wanted if runs or wanted is TaskKind.MOVE else TaskKind.MOVE


class ProgressStep(msgspec.Struct, frozen=True):
    """One step of a task."""

    title: str
    weight: float
    """The step's share of the progress bar."""
    done: float
    """0..1."""
    is_present: bool = False
    number: str = ""


def steps_of(cluster_view: ClusterView, task: Task) -> tuple[ProgressStep, ...]:
    """Return the steps of a task in their order. If a task has no defined steps, return the current one, if known."""
    return steps_in(task, cluster_view.progress.get(task.id))


def step_titles(kind: TaskKind) -> tuple[str, ...]:
    """Return the titles of a migration's steps."""
    return tuple(tr(title) for _, _, title, _ in _PLANS[kind])


def steps_in(task: Task, progress: MigrationProgress | None) -> tuple[ProgressStep, ...]:
    """Return the steps of a task with this progress."""
    plan = _PLANS.get(task.kind)
    if plan is None:
        return _one_step(progress)
    current = _current_step_index(plan, task)
    done = 0.0
    if progress is not None and task.phase is Phase.COPYING:
        done = pass_per_mille(progress) / 1000
    if task.kind is TaskKind.LIVE_MIGRATION and task.phase is Phase.COPYING and task.pass_number > 1:
        # The number of passes isn't known. Each fills half of the rest of their step, so the bar never restarts.
        done = 1.0 - (1.0 - done / 2) * 0.5 ** (task.pass_number - 2)
    steps = []
    for index, (_, number, title, weight) in enumerate(plan):
        share = done if index == current else float(index < current)
        steps.append(ProgressStep(tr(title), weight, share, index == current, number=number))
    return tuple(steps)


def share_done(cluster_view: ClusterView, task: Task) -> float:
    """Return how much of a task's steps is done, 0..1. Its bar shows `bar_share`."""
    return share_of(steps_of(cluster_view, task))


def bar_share(cluster_view: ClusterView, task: Task) -> float | None:
    """Return how full every bar of a task is: by its time, or by its steps while its end isn't known.

    None: nothing tells how far it is.
    """
    left_seconds = seconds_left(cluster_view, task)
    if left_seconds is not None:
        began_ns = cluster_view.bridge.task_log.first_of_job(task).asked_ns
        return share_of_time(cluster_view, began_ns, left_seconds)
    if task.kind is TaskKind.LIVE_MIGRATION and not has_passes(task):  # A real node may lack the counters.
        return None
    steps = steps_of(cluster_view, task)
    return share_of(steps) if steps else None


def share_of(steps: tuple[ProgressStep, ...]) -> float:
    """Return the total progress of these steps, 0..1."""
    total_weight = sum(step.weight for step in steps)
    if total_weight:
        return sum(step.weight * step.done for step in steps) / total_weight
    return 0.0


def _current_step_index(plan: Plan, task: Task) -> int:
    """Return the index of the current step, or -1 before the first one."""
    phases = [phase for phase, *_ in plan]
    if task.phase is Phase.COPYING and task.pass_number > 1 and None in phases:
        return phases.index(None)
    if task.kind is TaskKind.MOVE and task.phase is Phase.WAITING_FOR_LUN:
        return phases.index(Phase.MOVING_OWNERSHIP)
    phase = task.phase if task.phase in phases else _PART_OF.get(task.phase)
    return phases.index(phase) if phase is not None and phase in phases else -1


def _one_step(progress: MigrationProgress | None) -> tuple[ProgressStep, ...]:
    if progress is None:
        return ()
    return (ProgressStep("", 1.0, pass_per_mille(progress) / 1000, is_present=True),)


class SlowMotion(QObject):
    """When on, slows the clock from just before a live migration pauses its VM until the pause ends."""

    changed = Signal(bool)
    """Emits whether it is on."""

    def __init__(self, bridge: Bridge, vm: VmId, parent: QObject) -> None:
        super().__init__(parent)
        self._bridge, self._vm = bridge, vm
        self._normal_speed: float | None = None
        """The requested speed before the clock was slowed down."""
        self.is_on = False
        self._progress: MigrationProgress | None = None
        bridge.frame_arrived.connect(self._on_frame)

    def turn(self, is_on: bool) -> None:
        """Turn slow motion on or off."""
        if is_on != self.is_on:
            self.is_on = is_on
            self._follow()
            self.changed.emit(is_on)

    def watch(self, vm: VmId) -> None:
        """Follow another VM."""
        self._vm = vm

    def stop_work(self) -> None:
        """Stop following VMs, and reset the speed of the clock."""
        self.turn(False)

    def _on_frame(self, frame: Frame) -> None:
        if self.is_on:
            task = self._task()
            task_progress = (progress for progress in frame.migrations if task is not None and progress.task == task.id)
            self._progress = next(task_progress, self._progress)
            self._follow()

    def _follow(self) -> None:
        task = self._task() if self.is_on else None
        pace = self._bridge.pace
        if task is None:
            if self._normal_speed is not None:
                self._bridge.session.set_speed(self._normal_speed)
                self._normal_speed = None
            return
        normal = self._normal_speed if self._normal_speed is not None else self._bridge.user_speed
        wanted = min(normal, self._speed(task))
        if wanted != pace.wanted_speed:
            self._normal_speed = normal
            self._bridge.session.set_speed(wanted)

    def _task(self) -> Task | None:
        vm = self._bridge.cluster.vms.get(self._vm)
        if vm is None or vm.task is None:
            return None
        task = self._bridge.cluster.tasks.get(vm.task)
        if task is not None and task.kind is TaskKind.LIVE_MIGRATION:
            return task
        return None

    def _speed(self, task: Task) -> float:
        if task.phase in SWITCHING_OVER:
            return SLOW
        progress = self._progress
        if (
            progress is None
            or progress.task != task.id
            or progress.seconds_left_low is None
            or task.phase is not Phase.COPYING
        ):
            return float("inf")
        left = progress.seconds_left_low - _LAST_SECONDS
        # Use only a few steps, because each speed change is a message to the engine.
        return next((speed for speed in (60.0, 10.0, 2.0, 1.0) if speed <= left * _NEVER_FASTER_THAN), SLOW)
