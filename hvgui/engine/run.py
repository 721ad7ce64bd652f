"""Runs a simulation: makes requests, and lets time pass.

The result never depends on how the time is sliced: one call to the end and a thousand calls of a millisecond give the
same events at the same nanoseconds.

Things happen in one total order. Of those at one instant: first the flows that end (by row), then the agenda's entries
(by class, then serial), and finally the whole second. Rate changes are collected and calculated once per instant,
before time advances.

Each of them is handled in two steps. First its handler changes the records and notes in `world.pending` what has
happened. Then `_work_out_consequences` lets everything that may be concerned react, until nothing is left.
"""

from collections.abc import Callable

import msgspec

import hvgui.engine.procedures.handlers  # noqa: F401 - registers them
from hvgui.cluster.records.events import Event, Level
from hvgui.cluster.records.nodes import ServiceState
from hvgui.cluster.values.ids import TaskId
from hvgui.cluster.values.units import NANOSECONDS, in_seconds
from hvgui.engine import dynamic_memory
from hvgui.engine.automation import automatic_moves, drain, failback
from hvgui.engine.cluster_service import failover, isolation, joining, membership
from hvgui.engine.cluster_service.restart import start_queued
from hvgui.engine.procedures import assumptions, dispatch
from hvgui.engine.procedures.balancing import auto_balancer, load_balancing, power_optimization
from hvgui.engine.procedures.migration.live_migration import LiveMigration
from hvgui.engine.procedures.migration.queue import start_waiting
from hvgui.engine.procedures.nodes import maintenance, shutdown
from hvgui.engine.procedures.vms import restart, snapshots
from hvgui.engine.shortcuts import disk_growth, load_samples, quiet_memory
from hvgui.engine.shortcuts.fast_world import FastWorld
from hvgui.engine.shortcuts.quiet_seconds import DueOrder, PeriodicWork, QuietSeconds
from hvgui.engine.state import guest_traffic, operations, streams
from hvgui.engine.state.agenda import HANDLERS, Class
from hvgui.engine.state.event_details import about_request
from hvgui.engine.state.flows import NEVER, task_of
from hvgui.engine.state.procedure import ProcedureDue
from hvgui.engine.state.world import Sink, World
from hvgui.engine.storage import coordinators, growth, lost_access, pool, pool_repair
from hvgui.engine.storage import io as storage_io
from hvgui.requests.checks.memory.memory_shortage import check_at
from hvgui.requests.checks.storage.storage_checks import vms_above
from hvgui.requests.core.problems import Problem, blockers, why_not_simulated
from hvgui.requests.core.request import Request

PERIODIC_WORK = (
    PeriodicWork(storage_io.tick, next_due=storage_io.next_due),
    PeriodicWork(guest_traffic.tick, next_due=guest_traffic.next_due),
    PeriodicWork(
        growth.tick,
        next_due=disk_growth.next_due,
        skip_to=disk_growth.skip_to,
        fast_tick=disk_growth.tick,
        due_order=DueOrder.LAST,
    ),
    PeriodicWork(
        dynamic_memory.tick,
        next_due=quiet_memory.next_due,
        skip_to=quiet_memory.skip_to,
        fast_tick=quiet_memory.tick,
        due_order=DueOrder.LATE,
    ),
    PeriodicWork(
        load_balancing.tick,
        next_due=load_samples.next_due,
        skip_to=load_samples.skip_to,
        fast_tick=load_samples.tick,
        due_order=DueOrder.LATE,
    ),
    PeriodicWork(auto_balancer.tick_auto_balancer, next_due=auto_balancer.auto_balancer_due),
    PeriodicWork(power_optimization.tick, next_due=power_optimization.next_due),
    PeriodicWork(automatic_moves.tick, next_due=automatic_moves.next_due),
)
"""What happens in each whole second, in this order. The first argument is the model; the others only save time."""
_QUIET_SECONDS = QuietSeconds(PERIODIC_WORK)

_BATCHED_ENTRIES = (
    lost_access.DiskDue,
    coordinators.LunDue,
    joining.NodeDue,
    isolation.IsolationDue,
    ProcedureDue,
    coordinators.VolumeDue,
)
"""Entries that occur in large numbers at one instant, when a SAN fails or a building gets its power back.

Their consequences are worked out once for all of them, because each would otherwise examine the whole cluster.
"""

_RECOVERING = (ServiceState.HUNG, ServiceState.CRASHED)
"""The states of a Cluster service that a timer ends."""


class Outcome(msgspec.Struct, frozen=True):
    """The immediate result of a request. If it was refused, nothing has changed and `problems` says why."""

    accepted: bool
    problems: tuple[Problem, ...] = ()
    """The blockers if the request was refused, and otherwise the warnings that it was accepted with."""
    task: TaskId | None = None
    """The task that carries it out, if that takes time."""
    operation: TaskId | None = None
    """The operation that continues after a request without a task was accepted. See `Cluster.operations`."""


def apply(world: World, request: Request, sink: Sink, should_stop: Callable[[], bool] | None = None) -> Outcome:
    """Make a request at the present moment. It's checked, and then begun or refused.

    With `should_stop`, some of its consequences may be left for the next call of `advance_to`.
    """
    problems = check_at(world.cluster, request, in_seconds(world.now_ns))
    stopped_by = blockers(problems)
    if unknown := why_not_simulated(stopped_by):
        text = f"Not simulated: {request.title(world.cluster)}. {unknown}"
        world.log_event("request-not-simulated", text, Level.WARNING, details=about_request(request))
        _deliver(world, sink)
        return Outcome(True, problems)
    if stopped_by:
        text = f"Refused: {request.title(world.cluster)}. {stopped_by[0]}"
        world.log_event("request-refused", text, Level.WARNING, details=about_request(request))
        _deliver(world, sink)
        return Outcome(False, stopped_by)
    world.cluster.forget_answers()
    assumptions.make_way(world, problems)
    with assumptions.noting_entered_defaults(world.cluster, request):
        task = dispatch.begin(world, request)
    operation = operations.begin(world, request) if task is None else None
    _work_out_consequences(world, sink, should_stop)
    return Outcome(True, problems, task, operation)


def next_notable_ns(world: World) -> int | None:
    """Return when something happens next, apart from passing seconds. None: nothing is in progress.

    It is the present time while the consequences of a request are still being processed.
    """
    if not world.flows.sharing.is_settled:
        return world.now_ns
    world.agenda.drop_obsolete(world)
    due_ns, _, _, _ = world.agenda.first()
    end_ns, _ = world.flows.next_end()
    moment = min(due_ns, end_ns)
    return None if moment == NEVER else moment


def advance_to(world: World, until_ns: int, sink: Sink, should_stop: Callable[[], bool] | None = None) -> bool:
    """Let time pass up to and including `until_ns`.

    `should_stop` is called between entries, and between the steps that process the consequences of a large one. If it
    returns True, the world stays at the last entry and the result is False: call again with the same `until_ns` to
    continue. The result is True once `until_ns` has been reached. It's also called after each whole second, or, if the
    sink has `every_seconds`, after each one that is calculated.
    """
    if world.pending.is_half_done and not _work_out_consequences(world, sink, should_stop):
        return False
    while True:
        entry_ns, ending_flow = _next_entry(world)
        tick_ns = world.next_tick_ns
        if entry_ns > until_ns and tick_ns > until_ns:
            world.now_ns = max(world.now_ns, until_ns)
            return True
        if tick_ns < entry_ns:
            _next_second(world, min(entry_ns - 1, until_ns), sink, may_be_stopped=should_stop is not None)
        else:
            world.now_ns = entry_ns
            more_follow = _handle_entry(world, ending_flow)
            if not more_follow and not _work_out_consequences(world, sink, should_stop):
                return False
        if should_stop is not None and should_stop():
            return False


def step(world: World, sink: Sink) -> int:
    """Let time pass until something happens, or by one second if nothing is in progress. Returns the new time."""
    advance_to(world, world.now_ns, sink)
    moment = next_notable_ns(world)
    advance_to(world, world.next_tick_ns if moment is None else moment, sink)
    return world.now_ns


def is_quiet(world: World, *, with_repairs: bool = True) -> bool:
    """Return whether nothing is in progress.

    That means no tasks, missed heartbeats, isolated, restarting or joining nodes, drains, waiting VMs, shutdowns,
    moves of coordinators or LUNs, repairs or maintenance.
    """
    moves_vms = world.procedures or world.recoveries or world.drains or world.returns
    nodes_change = world.silent_nodes or world.booting_nodes or world.unplugged_nodes or world.shutdowns
    if moves_vms or nodes_change or world.volume_moves or world.lun_moves:
        return False
    if with_repairs and pool.is_busy(world):
        return False
    if any(world.cluster.nodes[node].service in _RECOVERING for node in world.hung_nodes):
        return False
    starts = any(operation.request == "start-cluster" for operation in world.cluster.operations.running)
    if starts or starts_in_order(world) or world.cluster.maintenance.present is not None:
        return False
    return all(node.isolated_since_ns is None for node in world.cluster.nodes.values())


def starts_in_order(world: World) -> bool:
    """Return whether VMs wait to start until the group sets that theirs depends on have started."""
    return bool(world.failed_vms) and world.sets_check_ns >= world.now_ns


def _next_entry(world: World) -> tuple[int, int | None]:
    """Return when the next flow ends or the next entry of the agenda is due, and the flow's row if it's a flow."""
    while True:
        end_ns, ending_flow = world.flows.next_end()
        due_ns, entry_class, _, _ = world.agenda.first()
        is_flow = end_ns <= due_ns
        entry_ns = end_ns if is_flow else due_ns
        # New rates move the ends of flows. They are calculated as late as possible, once for the whole instant: before
        # time moves on, or before an entry that reads them.
        needs_rates = entry_ns > world.now_ns or (not is_flow and entry_class >= Class.SETTLED)
        if needs_rates and not world.flows.sharing.is_settled:
            _update_rates(world)
        else:
            return entry_ns, ending_flow if is_flow else None


def _update_rates(world: World) -> None:
    """Update the speeds of all data transfers at this moment."""
    while not world.flows.sharing.is_settled:
        changed = world.flows.settle(world.now_ns)
        if world.repair_flows and not changed.keys().isdisjoint(world.repair_flows):
            pool_repair.rates_changed(world)
        if world.streams:
            for vm, rate in world.flows.streams_among(changed):
                streams.rate_changed(world, vm, rate)


def _next_second(world: World, latest_ns: int, sink: Sink, *, may_be_stopped: bool) -> None:
    """Calculate the next whole second. A world with shortcuts may jump to a later one, up to `latest_ns`."""
    if isinstance(world, FastWorld):
        tick, has_work = _QUIET_SECONDS.skip(world, latest_ns, sink, may_be_stopped=may_be_stopped)
        _begin_second(world, tick)
        if has_work:
            _QUIET_SECONDS.tick(world)
    else:
        _begin_second(world, world.guests.tick + 1)
        for work in PERIODIC_WORK:
            work.tick(world)
    if world.undelivered_events or world.pending.share_storage or world.pending.has_consequences:
        _work_out_consequences(world, sink)
    sink.tick(world)


def _begin_second(world: World, tick: int) -> None:
    world.now_ns = tick * NANOSECONDS
    # Only live migrations depend on how much a guest has worked, so the count restarts at 0 while there is none.
    counts_work = LiveMigration in map(type, world.procedures.values())
    world.guests.advance_to_second(tick, world.cluster, world.random_key, counts_work=counts_work)


def _handle_entry(world: World, ending_flow: int | None) -> bool:
    """End a flow, or handle the agenda's first entry. Returns whether its consequences wait for the next entry."""
    if ending_flow is not None:
        world.flows.park(ending_flow)
        if (task := task_of(world.flows.owners[ending_flow])) is not None:
            world.procedures[task].flow_ended(world)
        return False
    agenda = world.agenda
    entry, counts = agenda.pop_and_check(world)
    if counts:
        HANDLERS[type(entry)](world, entry)
    if not agenda.is_due(world.now_ns) or not isinstance(entry, _BATCHED_ENTRIES):
        return False
    # A loaded world doesn't have obsolete entries, so they mustn't end a series.
    agenda.drop_obsolete(world, world.now_ns)
    next_ns, _, _, next_entry = agenda.first()
    return next_ns == world.now_ns and type(next_entry) is type(entry)


def _work_out_consequences(world: World, sink: Sink, should_stop: Callable[[], bool] | None = None) -> bool:
    """Process `world.pending`, and deliver the events. Returns False if it was stopped before the end."""
    pending = world.pending
    # One reaction may cause the next: a node is lost, so a volume moves, so a VM gets its disk back.
    while pending.has_consequences:
        pending.is_half_done = True
        _react(world)
        if should_stop is not None and should_stop():
            _deliver(world, sink)
            return False
    pending.is_half_done = False
    if pending.share_storage:
        pending.share_storage = False
        storage_io.share(world)
    guest_traffic.follow_jobs(world)
    if world.cluster.operations.running:
        operations.end_finished(world)
    if world.undelivered_events:
        _deliver(world, sink)
    return True


def _react(world: World) -> None:
    """Let the cluster react once, from the ground up: nodes, then storage, then everything that waits for a node."""
    pending = world.pending
    anywhere = pending.concerns_all_nodes
    if pending.check_membership:
        pending.check_membership = False
        membership.reevaluate(world)
        if world.cluster.pool.exists:
            pool.reevaluate(world)
        lost_access.recheck_transfers(world)
    _react_to_storage(world)
    freed = pending.freed_nodes
    pending.freed_nodes = {}
    # Whoever comes first gets the free capacity: tasks that have begun, then failed VMs, then moves that can wait.
    if world.queued_migrations:
        start_waiting(world, freed)
    start_queued(world, freed)
    failover.place_failed_vms(world, freed, anywhere=anywhere)
    if world.drains:
        drain.advance(world, freed, anywhere=anywhere)
    if world.disconnected_vms:
        automatic_moves.move_disconnected_vms(world)
    if world.returns:
        failback.return_drained_vms(world)
    if world.shutdowns:
        shutdown.advance(world)
    if world.restart_in_turn is not None:
        restart.advance(world)
    maintenance.advance(world)


def _react_to_storage(world: World) -> None:
    """Pause or resume the VMs whose storage has changed, and start the merges that have become possible."""
    pending = world.pending
    # Both read the changes before `lost_access` takes them.
    may_merge = snapshots.vms_to_merge(world)
    if pending.changed_luns and world.failed_vms and not pending.retry_all_placements:
        on_changed_luns = (vm for lun in pending.changed_luns for vm in vms_above(world.cluster, lun))
        pending.host_needed(*(vm for vm in on_changed_luns if vm in world.failed_vms))
    lost_access.reevaluate(world)
    if may_merge:
        snapshots.start_merges(world, may_merge)


def _deliver(world: World, sink: Sink) -> None:
    undelivered = world.undelivered_events
    world.undelivered_events = []
    for event_or_task in undelivered:
        if isinstance(event_or_task, Event):
            sink.event(event_or_task)
        else:
            operations.remember_task(world, event_or_task)
            sink.task_ended(event_or_task)
