"""Simulates one night of a maintenance plan on a copy of the lab. Begin with `run_night`.

A `pause` is a callback that is called between the steps of a simulation. It cancels the job by raising an exception.
"""

from collections.abc import Callable, Generator, Sequence
from functools import lru_cache
from typing import Any

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.past_nights import NightStep
from hvgui.cluster.records.settings import PlanState
from hvgui.cluster.results.maintenance_plan import (
    MaintenanceChoices,
    NightFinding,
    NodeNight,
    NodeResult,
    OtherRun,
    SimulatedNight,
)
from hvgui.cluster.results.time_range import TimeRange
from hvgui.cluster.rules.blackout import harm_of_move
from hvgui.cluster.rules.measurements.time_ranges import busy_seconds, time_range_of
from hvgui.cluster.values.calendar import DAY_NS, MINUTE_NS
from hvgui.engine import run
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import Silent, Sink, World
from hvgui.lab.maintenance.choices import MAX_DAYS, node_nights, requests_of
from hvgui.lab.maintenance.watching import SimulationWatch
from hvgui.lab.what_if.trial import Pause
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import node_name
from hvgui.requests.nodes.maintenance import USUAL_SPREAD
lazy from hvgui.lab.maintenance.findings import findings_of
lazy from hvgui.lab.maintenance.findings_of_all_runs import with_runs
lazy from hvgui.lab.maintenance.side_effects import SideEffectWatch

Job = Callable[[World, Pause], Any]
"""Work for another process. It gets the world at the window's start, and must not change it."""
type Rounds[T] = Generator[Sequence[Job], list[Any], T]
"""Yields jobs that can run at the same time, and gets their results in the same order."""

AFTERMATH_NS = 30 * MINUTE_NS
"""How long VMs that aren't running when maintenance ends are waited for."""


class Tried(msgspec.Struct, frozen=True):
    """The result of `try_choices`: a simulated night and its findings."""

    night: SimulatedNight
    findings: tuple[NightFinding, ...]


type Rejection = Callable[[Tried], bool]
"""Says whether a night is of no use, whatever its side effects are. It has to be fit for another process."""


class NightRun(msgspec.Struct, frozen=True):
    """The result of `run_night`: a simulated night, its findings, and the world at the end of maintenance."""

    night: SimulatedNight
    findings: tuple[NightFinding, ...]
    world: World


class _Hourly(Silent):
    """A sink that needs only one second an hour, so that the engine can skip the rest and still be canceled."""

    every_seconds = 3600
    ignores_progress = True


def _no_pause() -> None:
    """Continue without a pause."""


def start_of_nights(state: bytes) -> World:
    """Return a saved state as a world whose copies share the work on the hours that they all go through."""
    world = saved_world.restore(state)
    world.expect_many_copies()
    return world


@lru_cache(maxsize=1)
def kept_start(state: bytes) -> World:
    """Return `start_of_nights`, which a worker keeps for its next job on the same state. It must not be changed."""
    return start_of_nights(state)


def world_at_start(
    world: World,
    start_ns: int,
    pause: Pause = _no_pause,
    seed: int | None = None,
    on_step: Callable[[World], None] | None = None,
) -> World:
    """Return a copy of the world at the window's start."""
    fork = world.fork(seed)

    def should_stop() -> bool:
        pause()
        if on_step is not None:
            on_step(fork)
        return False

    run.advance_to(fork, start_ns, _Hourly(), should_stop)
    return fork


def _at_its_start(start: World, choices: MaintenanceChoices, pause: Pause) -> World:
    """Return the world for choices whose window may start later than that of the plan."""
    start_ns = choices.start_ns or 0
    if start_ns > start.now_ns:
        return world_at_start(start, start_ns, pause)
    return start


def begin_night(world: World, choices: MaintenanceChoices, sink: Sink, spread: float = USUAL_SPREAD) -> str:
    """Make the requests of a plan. Returns why one is refused, or an empty string."""
    for request in requests_of(world.cluster, choices, spread):
        outcome = run.apply(world, request, sink)
        if not outcome.accepted:
            return str(blockers(outcome.problems)[0])
        run.advance_to(world, world.now_ns, sink)
    return ""


def run_night(
    start: World,
    choices: MaintenanceChoices,
    pause: Pause = _no_pause,
    *,
    seed: int | None = None,
    on_step: Callable[[World], None] | None = None,
    look: Callable[[World], None] | None = None,
    is_rejected: Rejection | None = None,
) -> NightRun:
    """Simulate the night on a copy of `start`, and return it with its findings.

    `on_step` is called when maintenance has begun, and whenever its record has changed, and `look` after every step.
    The findings of a night that `is_rejected` lack its side effects, which take a quarter of the time.
    """
    world = start.fork(seed)
    watch = SimulationWatch(world)
    refused = begin_night(world, choices, watch)
    side_effects = SideEffectWatch(start, choices, pause)
    looks = (side_effects.look,) if look is None else (side_effects.look, look)
    stopped = refused or _run_to_end(world, watch, pause, on_step, looks)
    watch.check_rules(world)
    ended = world.fork()
    if not stopped:
        side_effects.look_at_end(ended)
    _await_vms(world, watch, pause)
    if refused:
        nodes = tuple(NodeNight(node, node_name(start.cluster, node), NodeResult.NOT_REACHED) for node in choices.nodes)
    else:
        nodes = node_nights(ended.cluster, ended.now_ns)
    night = SimulatedNight(
        world.seed,
        start.now_ns,
        ended.now_ns,
        stopped,
        tuple(_with_interruptions(node, watch) for node in nodes),
        watch.vm_nights(ended.cluster),
        tuple(fullest for fullest in watch.fullest if fullest.time_ns <= ended.now_ns),
        tuple(sorted(watch.offline)),
    )
    night = replace(night, move_range=_move_range(ended.cluster, night, watch))
    findings = findings_of(choices, night, watch, ended.cluster)
    so_far = Tried(night, with_runs(findings, watch.before, choices, night, ()))
    if is_rejected is not None and is_rejected(so_far):
        return NightRun(night, so_far.findings, ended)
    findings += tuple(side_effects.findings(watch, findings))
    return NightRun(night, with_runs(findings, watch.before, choices, night, ()), ended)


def _move_range(cluster: Cluster, night: SimulatedNight, watch: SimulationWatch) -> TimeRange | None:
    """Return the range of the time in which the night waits for VMs to move. Nodes of one batch share theirs."""
    if not cluster.sources.is_recorded:
        return None
    steps = [step for node in night.nodes for step in node.steps if step.step in (NightStep.DRAIN, NightStep.MOVE_BACK)]
    awaited = [
        task for task in watch.ended_moves if any(step.start_ns <= task.asked_ns < step.end_ns for step in steps)
    ]
    return time_range_of(cluster, awaited, busy_seconds(awaited))


def typical_night(start: World, choices: MaintenanceChoices, pause: Pause) -> SimulatedNight:
    """Return only the steps of a night in which every node takes exactly the chosen times, so that no luck is in it."""
    return steps_of_night(start, choices, pause, spread=0.0)


def steps_of_night(
    start: World, choices: MaintenanceChoices, pause: Pause, spread: float = USUAL_SPREAD
) -> SimulatedNight:
    """Return a night with only the steps of its nodes."""
    world = start.fork()
    watch = SimulationWatch(world, is_thorough=False)
    stopped = begin_night(world, choices, watch, spread) or _run_to_end(world, watch, pause, None)
    return SimulatedNight(world.seed, start.now_ns, world.now_ns, stopped, node_nights(world.cluster, world.now_ns))


def try_choices(
    start: World, pause: Pause, *, choices: MaintenanceChoices, is_rejected: Rejection | None = None
) -> Tried:
    """Return the night of some choices with its findings. This is a `Job`."""
    tried = run_night(_at_its_start(start, choices, pause), choices, pause, is_rejected=is_rejected)
    return Tried(tried.night, tried.findings)


def try_seed(start: World, pause: Pause, *, choices: MaintenanceChoices, seed: int) -> OtherRun:
    """Return the end and the interrupted VMs of the night with another random seed. This is a `Job`."""
    world = _at_its_start(start, choices, pause).fork(seed)
    watch = SimulationWatch(world, is_thorough=False)
    stopped = begin_night(world, choices, watch) or _run_to_end(world, watch, pause, None)
    return OtherRun(seed, world.now_ns, stopped, tuple(sorted(watch.interrupted())))


def _run_to_end(
    world: World,
    watch: SimulationWatch,
    pause: Pause,
    on_step: Callable[[World], None] | None,
    looks: Sequence[Callable[[World], None]] = (),
) -> str:
    """Let time pass until maintenance ends. Returns why it hasn't completed, or an empty string."""
    cluster = world.cluster
    seen = None

    def is_over() -> bool:
        nonlocal seen
        pause()
        watch.look(world)
        for look in looks:
            look(world)
        if on_step is not None and cluster.maintenance is not seen:
            seen = cluster.maintenance
            on_step(world)
        return cluster.maintenance.state is not PlanState.RUNNING

    if not is_over():
        run.advance_to(world, world.now_ns + MAX_DAYS * DAY_NS, watch, is_over)
    run.advance_to(world, world.now_ns, watch)
    watch.look(world)
    plan = cluster.maintenance
    if plan.state is PlanState.RUNNING:
        return "It isn't done after a week, so the simulation ends there."
    if plan.state is PlanState.COMPLETED:
        return ""
    return plan.message or "It is canceled."


def _await_vms(world: World, watch: SimulationWatch, pause: Pause) -> None:
    """Let time pass until the VMs that are still starting run again, and stalled streams have been counted."""

    def is_over() -> bool:
        pause()
        watch.look(world)
        return not watch.down and not world.recoveries

    watch.stop_checking()
    if not is_over():
        run.advance_to(world, world.now_ns + AFTERMATH_NS, watch, is_over)


def _with_interruptions(node: NodeNight, watch: SimulationWatch) -> NodeNight:
    """Return a node's part of the night, with its number of interrupted VMs and its longest blackout."""
    if not node.steps:
        return node
    first_ns = node.steps[0].start_ns
    last_ns = node.steps[-1].end_ns
    migrations = [
        task
        for task in watch.migrations
        if node.node in (task.source, task.target) and first_ns <= task.asked_ns <= last_ns
    ]
    interrupted = {task.vm for task in migrations if harm_of_move(watch.before, task)}
    for vm, downtimes in watch.downtimes.items():
        stops_meanwhile = any(first_ns <= downtime.start_ns < last_ns for downtime in downtimes)
        if stops_meanwhile and vm in watch.hosted[node.node]:
            interrupted.add(vm)
    blackout = max((task.result.blackout_seconds for task in migrations if task.result is not None), default=0.0)
    return replace(node, vms_interrupted=len(interrupted), longest_blackout_seconds=blackout)


# Replaying a night without recording it


class QuietSink(Silent):
    """A sink that needs no particular second, so that the engine can skip all quiet ones."""

    every_seconds = 0
    ignores_progress = True


def advance_until(world: World, until_ns: int, sink: Sink, pause: Pause, is_over: Callable[[], bool]) -> None:
    """Let time pass until `is_over`. It's only asked when the consequences of a moment have been worked out."""

    def should_stop() -> bool:
        pause()
        return not world.pending.is_half_done and is_over()

    if not should_stop():
        run.advance_to(world, until_ns, sink, should_stop)


def advance_to_end_of_plan(world: World, sink: Sink, pause: Pause, look: Callable[[], None] = lambda: None) -> None:
    """Let time pass until maintenance has ended, for a week at most. `look` is called after each step."""

    def has_ended() -> bool:
        look()
        return world.cluster.maintenance.present is None

    advance_until(world, world.cluster.maintenance.began_ns + MAX_DAYS * DAY_NS, sink, pause, has_ended)
