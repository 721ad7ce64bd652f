"""Power optimization: drains and turns off nodes that aren't needed, and turns them on again in time.

`tick` takes a node through three stages:

1. It is emptied when the load has been low for the whole window of `load_balancing`, and its VMs fit elsewhere without
   costing N-1 capacity. That is called off if a VM can't leave, a user resumes the node, it crashes, the load rises,
   VMs find no room, or the scheduled hours end.
2. Once it is empty, it is shut down cleanly. It stays off until VMs find no room, N-1 capacity or quorum is at risk,
   the load nears its limits or will before the node could boot, or the scheduled hours end.
3. It boots (it is *woken*). When it has joined, VMs move to it from the fullest nodes.

A node that a user has turned on or resumed stays on until the scheduled hours begin again. A node that a user has
turned off, or that has failed, is never turned on. After a node was turned on, no node is turned off during the rest
period. The threshold for turning a node on is above the one for turning it off by the hysteresis and the margin, so
steady load causes no oscillation.

Each reason to turn nodes on has a function that returns a `Need`. The load at the time a node has booted is
extrapolated from the slope over the window, if that slope clearly exceeds the noise.
"""

from collections.abc import Iterable
from typing import TYPE_CHECKING

import msgspec
import numpy as np
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster, remembered
from hvgui.cluster.labels import label
from hvgui.cluster.records.balancing import PATIENCE, WINDOW_SAMPLES, LoadWatch, PowerStep, WatchedResource, WatchMode
from hvgui.cluster.records.events import Level
from hvgui.cluster.records.nodes import NODE_BOOT_SECONDS, DrainState, NodeState, ServiceState
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.metrics import Column
from hvgui.cluster.rules.quorum import may_leave, members, quorum_status
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.names import plural
from hvgui.cluster.values.units import NANOSECONDS, hour_of, in_seconds
from hvgui.engine.balancing.drain_and_fill import FILLED_TO, emptiest, fill
from hvgui.engine.balancing.overload_relief import MEASURES_WATCHED
from hvgui.engine.balancing.population import population
from hvgui.engine.balancing.score import Loads, present_loads
from hvgui.engine.balancing.search import ChangingOwners
from hvgui.engine.balancing.spare_guard import NMinus1Capacity
from hvgui.engine.cluster_service import offline_vms
from hvgui.engine.procedures import dispatch
from hvgui.engine.procedures.migration.live_migration import make_optional
from hvgui.engine.procedures.nodes import failures, membership, pause_and_drain
from hvgui.engine.state.in_progress import DrainKind
from hvgui.requests.core.problems import vm_names
from hvgui.requests.migration.live_migration import LiveMigrate
lazy from hvgui.requests.failover_rules.placement import moving_group
lazy from hvgui.requests.failover_rules.refusals import refusal_of

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

MAX_FILLING = 64
"""Maximum VMs that move to a node after it has booted."""

_STANDARD_ERRORS_TO_TURN_OFF = 2.0
"""Standard errors subtracted from a load's slope here, where a wrong decision only costs some power."""
_MOVES_VMS = (
    TaskKind.START,
    TaskKind.FAILOVER,
    TaskKind.SAVE,
    TaskKind.SHUT_DOWN,
    TaskKind.MEMORY_RESTART,
    TaskKind.RESTART,
    TaskKind.RESIZE,
)

AHEAD_SECONDS = NODE_BOOT_SECONDS + 120.0
"""How far ahead the load is forecast: the time until a node has booted and received its first VMs. An estimate."""
COVER_SECONDS = 300
"""The interval for checking N-1 capacity if nothing has happened in the meantime. Our own choice."""
_RECENT_SAMPLES = WINDOW_SAMPLES // 3
_STANDARD_ERRORS_TO_TURN_ON = 6.0
"""Standard errors subtracted from a slope, because it is tested thousands of times a night."""

Need = tuple[tuple[NodeId, ...], str]
"""Nodes to turn on, and why."""
NOTHING: Need = ((), "")


def tick(world: World) -> None:
    """Continue power optimization in this second."""
    cluster = world.cluster
    off = _turned_off(cluster)
    power = cluster.power
    if not (off or cluster.load_watch.saves_power or power.step is not PowerStep.NONE or power.woken):
        return
    _release_kept_nodes(world)
    _advance_emptying(world)
    _fill_woken_nodes(world)
    _power_on_if_needed(world, off)
    if _is_sample_due(world) and cluster.power.step is PowerStep.NONE and cluster.load_watch.saves_power:
        _begin_emptying(world)


def next_due(world: World, latest: int) -> int:
    """Return the next second, up to `latest`, in which power optimization may do something."""
    cluster = world.cluster
    power = world.cluster.power
    watch = world.cluster.load_watch
    following = world.guests.tick + 1
    is_any_off = bool(_turned_off(cluster))
    is_in_progress = power.step is not PowerStep.NONE or power.woken
    if is_in_progress or (power.kept_on and (is_any_off or watch.saves_power)):
        return following
    due = latest
    if watch.saves_power:
        due = min(latest, world.next_multiple(watch.sample_seconds))
    if not is_any_off:
        return due
    if world.failed_vms or lost_from(power.serving, in_service(world)):
        return following
    if any(_is_lost(cluster, node) for node in cluster.nodes):
        return following
    quiet_seconds = COVER_SECONDS - in_seconds(world.next_tick_ns - power.covered_ns)
    if watch.saves_power:
        quiet_seconds = min(quiet_seconds, watch.power.seconds_left(world.next_tick_ns) - NODE_BOOT_SECONDS)
    return min(due, following + max(0, int(quiet_seconds) - 1))


@remembered
def _turned_off(cluster: Cluster) -> tuple[NodeId, ...]:
    return tuple(node.id for node in cluster.nodes.values() if node.saves_power)


def _is_sample_due(world: World) -> bool:
    watch = world.cluster.load_watch
    return watch.mode is not WatchMode.OFF and world.guests.tick % watch.sample_seconds == 0


def _release_kept_nodes(world: World) -> None:
    """Allow nodes that were kept on during the last scheduled hours to be turned off again."""
    power = world.cluster.power
    settings = world.cluster.load_watch.power
    if power.kept_on:
        all_day = settings.from_hour is None or settings.until_hour is None
        if not settings.may_act_at(world.now_ns) or (all_day and hour_of(world.now_ns) == 0.0):
            world.cluster.put(replace(power, kept_on=()))


# Emptying nodes and turning them off


def _begin_emptying(world: World) -> None:
    if not is_time_to_save(world):
        return
    choice = choose_node_to_empty(world)
    cluster = world.cluster
    if choice is None:
        cluster.put(replace(cluster.power, tried_ns=world.now_ns))
        return
    name = cluster.nodes[choice.node].name
    count = len(choice.targets)
    if count:
        action = f"is being drained ({count} {plural(count, 'virtual machine', 'virtual machines')})"
    else:
        action = "has no virtual machines and will be turned off"
    world.log_event("power-emptying", f"{name} {action} for power optimization: {choice.reason}", node=choice.node)
    serving = tuple(node for node in in_service(world) if node != choice.node)
    step = replace(cluster.power, step=PowerStep.EMPTYING, node=choice.node, reason=choice.reason, serving=serving)
    cluster.put(replace(step, covered_ns=world.now_ns))
    pause_and_drain.drain(world, choice.node, DrainKind.SAVE_POWER, choice.targets)


def _advance_emptying(world: World) -> None:
    node = world.cluster.power.node
    if world.cluster.power.step is not PowerStep.EMPTYING or node is None:
        return
    record = world.cluster.nodes[node]
    if record.state is not NodeState.PAUSED:
        why = "it was resumed" if record.is_up else f"it is {label(record.state)}"
        if record.is_up:
            kept_on = tuple(sorted({*world.cluster.power.kept_on, node}))
            world.cluster.put(replace(world.cluster.power, kept_on=kept_on))
        _end_emptying(world, node, why)
    elif record.drain is DrainState.COMPLETED:
        _turn_off_emptied(world, node)
    elif record.drain is not DrainState.IN_PROGRESS:
        _cancel_emptying(world, node, "not all of its virtual machines could be moved as planned")


def _turn_off_emptied(world: World, node: NodeId) -> None:
    """Turn off a node that is empty, if that is still possible."""
    cluster = world.cluster
    record = cluster.nodes[node]
    volumes = [volume for volume in cluster.volumes.values() if volume.coordinator == node]
    if any(volume.moving_to is not None for volume in volumes) or cluster.tasks_on(node):
        return
    if cluster.vms_on(node) or volumes:
        _cancel_emptying(world, node, "no other node can take over its remaining virtual machines or volumes")
    elif record.service is not ServiceState.RUNNING or not may_be_off(world, node):
        _cancel_emptying(world, node, "too few nodes would remain")
    else:
        reason = cluster.power.reason
        cluster.put(replace(cluster.power, step=PowerStep.NONE, node=None, reason="", tried_ns=-1))
        membership.switch_off(world, node, Level.INFORMATION)
        cluster.put(replace(cluster.nodes[node], saving_since_ns=world.now_ns, drain=DrainState.NONE))
        world.log_event("power-off", f"{record.name} was turned off by power optimization: {reason}", node=node)


def _cancel_emptying(world: World, node: NodeId, why: str) -> None:
    """Resume a node instead of turning it off, and delay the next attempt."""
    _end_emptying(world, node, why)
    if world.cluster.nodes[node].state is NodeState.PAUSED:
        pause_and_drain.resume(world, node)


def _end_emptying(world: World, node: NodeId, why: str) -> None:
    cluster = world.cluster
    ended = replace(cluster.power, step=PowerStep.NONE, node=None, reason="", changed_ns=world.now_ns)
    cluster.put(ended)
    text = f"{cluster.nodes[node].name} wasn't turned off by power optimization: {why}"
    world.log_event("power-called-off", text, node=node)


# Turning nodes on when they are needed


def _power_on_if_needed(world: World, off: tuple[NodeId, ...]) -> None:
    """Turn nodes on if they are needed."""
    cluster = world.cluster
    off = tuple(node for node in off if cluster.nodes[node].saves_power)
    emptied = cluster.power.node
    if not off and emptied is None:
        return
    candidates = off if emptied is None else (emptied, *off)
    wanted, why = _needed_nodes(world, candidates)
    if emptied is not None and wanted:
        _cancel_emptying(world, emptied, why)
    wake(world, tuple(node for node in wanted if node != emptied), why)


def _needed_nodes(world: World, off: tuple[NodeId, ...]) -> Need:
    """Return which of the nodes that are off must be turned on, for the first reason that applies."""
    watch = world.cluster.load_watch
    if watch.saves_power and watch.power.seconds_left(world.now_ns) <= NODE_BOOT_SECONDS:
        return off, "the hours for power optimization have ended"
    for find_need in (pending_need, quorum_need, _cover_need):
        nodes, why = find_need(world, off)
        if nodes:
            return nodes, why
    if watch.saves_power and _is_sample_due(world):
        return load_need(world, off)
    return NOTHING


def _cover_need(world: World, off: tuple[NodeId, ...]) -> Need:
    """Return the nodes that are needed for N-1 capacity. It's only checked from time to time."""
    power = world.cluster.power
    serving = in_service(world)
    is_lost = lost_from(power.serving, serving)
    if power.step is PowerStep.EMPTYING:
        if is_lost:
            return (off[:1], "another node has left the cluster")
        return NOTHING
    if not is_lost and seconds_since(world, power.covered_ns) < COVER_SECONDS:
        return NOTHING
    world.cluster.put(replace(power, serving=serving, covered_ns=world.now_ns))
    return n_minus_1_need(world, off)


def wake(world: World, wanted: tuple[NodeId, ...], why: str) -> None:
    """Turn on nodes that were off to save power."""
    cluster = world.cluster
    for node in wanted:
        name = cluster.nodes[node].name
        world.log_event("power-on", f"{name} was powered on by power optimization: {why}", node=node)
        failures.power_on_node(world, node)
    if wanted:
        woken = tuple(sorted({*cluster.power.woken, *wanted}))
        cluster.put(replace(cluster.power, woken=woken, changed_ns=world.now_ns))


def end_saving(world: World, why: str) -> None:
    """Turn on all nodes, because power optimization was turned off."""
    power = world.cluster.power
    if power.step is PowerStep.EMPTYING and power.node is not None:
        _cancel_emptying(world, power.node, why)
    wake(world, tuple(node.id for node in world.cluster.nodes.values() if node.saves_power), why)


def _fill_woken_nodes(world: World) -> None:
    """Move VMs to the nodes that have been turned on."""
    cluster = world.cluster
    power = world.cluster.power
    if not power.woken:
        return
    booting = [node for node in power.woken if cluster.nodes[node].state in (NodeState.JOINING, NodeState.ISOLATED)]
    joined = [node for node in power.woken if cluster.nodes[node].takes_vms]
    if any(cluster.nodes[node].state is NodeState.JOINING for node in booting):
        return
    if joined or len(booting) < len(power.woken):
        cluster.put(replace(power, woken=tuple(booting)))
    if joined and cluster.load_watch.saves_power:
        _fill(world, joined)


def _fill(world: World, joined: list[NodeId]) -> None:
    cluster = world.cluster
    has_all_means = world.watch.vm_means.shape[1] >= cluster.vm_rows
    loads = Loads(*world.watch.vm_means) if has_all_means else present_loads(world)
    tables = population(cluster, loads)
    rows = [row for row, node in enumerate(tables.node_ids) if node in joined]
    steps = fill(ChangingOwners(tables), rows, MAX_FILLING * len(rows))
    for node in joined:
        count = sum(tables.node_ids[step.target] == node for step in steps)
        vms = f"{count or 'no'} virtual machines are moved"
        if count == 1:
            vms = "one virtual machine is moved"
        world.log_event("power-filling", f"{cluster.nodes[node].name} is available again, and {vms} to it", node=node)
    for step in steps:
        request = LiveMigrate(tables.vm_ids[step.vm], tables.node_ids[step.target], queue=True)
        if not request.obstacles(cluster):
            make_optional(world, dispatch.begin(world, request))


# Choosing the node to turn off


class NodeToEmpty(msgspec.Struct, frozen=True):
    """A node to turn off, with the targets of its VMs."""

    node: NodeId
    targets: tuple[tuple[VmId, NodeId], ...]
    reason: str
    """The reason, as a sentence fragment."""


def is_time_to_save(world: World) -> bool:
    """Return whether a node may be turned off at the moment."""
    watch = world.cluster.load_watch
    power = world.cluster.power
    settings = watch.power
    # A pool needs the drives of every node.
    if not settings.may_act_at(world.now_ns) or world.cluster.pool.exists:
        return False
    # A node should stay off for a while, or the migrations aren't worth it.
    if settings.seconds_left(world.now_ns) < settings.rest_seconds + AHEAD_SECONDS:
        return False
    if power.changed_ns >= 0 and seconds_since(world, power.changed_ns) < settings.rest_seconds:
        return False
    if power.tried_ns >= 0 and seconds_since(world, power.tried_ns) < watch.window_seconds:
        return False
    return _is_quiet(world)


def _is_quiet(world: World) -> bool:
    if world.failed_vms or world.silent_nodes or world.drains or world.booting_nodes:
        return False
    if world.cluster.maintenance.present is not None:
        return False
    kinds = {task.kind for task in world.cluster.tasks.values()}
    return not any(kind.is_migration or kind in _MOVES_VMS for kind in kinds)


def may_be_off(world: World, node: NodeId) -> bool:
    """Return whether enough nodes would stay on, and the cluster would keep quorum."""
    cluster = world.cluster
    others = [other for other in in_service(world) if other != node]
    least = cluster.load_watch.power.least_in_service(len(members(cluster)))
    return len(others) >= max(2, least) and may_leave(cluster, node)


def choose_node_to_empty(world: World) -> NodeToEmpty | None:
    """Return the next node to turn off, with the targets of its VMs. None: there is none."""
    cluster = world.cluster
    watch = world.cluster.load_watch
    serving = list(in_service(world))
    able = {node for node in serving if _can_be_emptied(world, node) and may_be_off(world, node)}
    if not able or not set(serving) <= set(quorum_status(cluster).active):
        return None
    peak_factors = _peak_factors(world, watch, serving)
    if peak_factors is None:
        return None
    tables = population(cluster, Loads(*world.watch.vm_means))
    max_shares = FILLED_TO.copy()
    max_shares[list(MEASURES_WATCHED)] = ceilings(watch) / peak_factors
    mask = np.array([node in able for node in tables.node_ids], dtype=np.bool_)
    choice = emptiest(ChangingOwners(tables), mask, max_shares)
    if choice is None:
        return None
    row, steps = choice
    targets = tuple(sorted((tables.vm_ids[step.vm], tables.node_ids[step.target]) for step in steps))
    return NodeToEmpty(tables.node_ids[row], targets, _low_load_text(world, serving))


def _can_be_emptied(world: World, node: NodeId) -> bool:
    """Return whether all VMs can leave a node and it isn't being kept on."""
    cluster = world.cluster
    if node in cluster.power.kept_on or not cluster.nodes[node].takes_vms:
        return False
    for vm_id in cluster.vms_on(node):
        vm = cluster.vms[vm_id]
        if not vm.highly_available:
            return False
        is_offline = vm.state in (VmState.OFF, VmState.SAVED)
        if is_offline and (vm.task is not None or offline_vms.best_node(world, vm, (node,)) is None):
            return False
        if not is_offline and vm.state is not VmState.RUNNING:
            return False
    return True


def _peak_factors(world: World, watch: LoadWatch, serving: list[NodeId]) -> Column | None:
    """Return by resource how far the total load has recently exceeded its average, as a factor.

    None if a node's window isn't full yet, or a node was or will be close to its limit.
    """
    columns = world.watch
    if any(node >= len(columns.filled) or columns.filled[node] < WINDOW_SAMPLES for node in serving):
        return None
    shares = columns.samples[:, :, serving]
    totals = shares.sum(axis=2)
    mean_totals = np.maximum(totals.mean(axis=0), 1e-9)
    peak_factors: Column = np.maximum(1.0, totals.max(axis=0) / mean_totals)
    safe_limits = near(watch) - watch.hysteresis
    seconds_off = watch.power.rest_seconds + AHEAD_SECONDS
    ahead = ahead_of(shares, watch.sample_seconds, seconds_off, _STANDARD_ERRORS_TO_TURN_OFF)
    peaks = shares.mean(axis=0) * peak_factors[:, np.newaxis]
    highest = np.maximum(peaks, ahead)
    if (highest > safe_limits[:, np.newaxis]).any():
        return None
    return peak_factors


def _low_load_text(world: World, serving: list[NodeId]) -> str:
    """Return a description of the fullest node."""
    means = world.watch.means()[:, serving]
    row, column = np.unravel_index(int(np.argmax(means)), means.shape)
    resource = list(WatchedResource)[int(row)]
    node = world.cluster.nodes[serving[int(column)]]
    minutes = world.cluster.load_watch.window_seconds / 60.0
    span = "minute" if minutes == 1.0 else f"{minutes:g} minutes"
    return f"over the last {span}, no node used more than {means.max():.0%} ({label(resource)} of {node.name})"


# The reasons to turn nodes on


def in_service(world: World) -> tuple[NodeId, ...]:
    """Return the nodes that can host VMs, as far as the cluster knows."""
    nodes = world.cluster.nodes.values()
    return tuple(
        node.id for node in nodes if node.takes_vms or (node.is_unnoticed and node.service is ServiceState.RUNNING)
    )


def pending_need(world: World, off: tuple[NodeId, ...]) -> Need:
    """Return the nodes that are needed for failed VMs without a node."""
    cluster = world.cluster
    failed = [cluster.vms[vm] for vm in world.failed_vms if vm in cluster.vms]
    pending = [vm for vm in failed if vm.pending]
    if not pending or not quorum_status(cluster).active:
        return NOTHING
    fork = cluster.fork()
    free = {node: cluster.free_bytes_on(node) for node in (*world.booting_nodes, *off)}
    for node in free:
        _mark_started(fork, node)
    wanted: dict[NodeId, None] = {}
    waiting: list[VmId] = []
    for vm in sorted(pending, key=lambda vm: (-vm.priority, vm.id)):
        if vm.task is not None or vm.is_failed or not vm.highly_available:
            continue
        group = moving_group(cluster, vm)
        to = next((node for node in free if vm.memory_bytes <= free[node] and not refusal_of(fork, group, node)), None)
        if to is not None:
            free[to] -= vm.memory_bytes
            wanted[to] = None
            waiting.append(vm.id)
    nodes = tuple(node for node in wanted if node in off)
    if nodes:
        return (nodes, f"no node can host {vm_names(cluster, waiting)}")
    return NOTHING


def quorum_need(world: World, off: tuple[NodeId, ...]) -> Need:
    """Return the nodes that are needed for quorum."""
    cluster = world.cluster
    if not any(_is_lost(cluster, node) for node in cluster.nodes):
        return NOTHING
    quorum = quorum_status(cluster)
    if not quorum.active:
        return off, "the cluster has no quorum"
    booting = sum(node in cluster.nodes and cluster.nodes[node].is_member for node in world.booting_nodes)
    if quorum.tally.spare + booting >= 1 or cluster.profile.features.dynamic_quorum:
        return NOTHING
    return off[:1], "the cluster would stop if one more vote was lost"


def _is_lost(cluster: Cluster, node: NodeId) -> bool:
    """Return whether a node is unavailable for a reason other than power optimization."""
    record = cluster.nodes[node]
    return not record.is_up and record.is_member and not record.saves_power and not record.is_unnoticed


def n_minus_1_need(world: World, off: tuple[NodeId, ...]) -> Need:
    """Return the fewest nodes that restore N-1 capacity, or all if none do."""
    fork = world.cluster.fork()
    for node in world.booting_nodes:
        _mark_started(fork, node)
    if _is_covered(fork):
        return NOTHING
    wanted: list[NodeId] = []
    for node in sorted(off, key=lambda node: (-fork.nodes[node].memory_for_vms_bytes, node)):
        wanted.append(node)
        _mark_started(fork, node)
        if _is_covered(fork):
            break
    return tuple(wanted), "the other nodes couldn't host all virtual machines after a failure"


def _mark_started(cluster: Cluster, node: NodeId) -> None:
    """Change the node's record to what it will be after it has started."""
    record = cluster.nodes[node]
    booted = replace(record, state=NodeState.UP, service=ServiceState.RUNNING, drain=DrainState.NONE)
    cluster.put(replace(booted, saving_since_ns=None))


def _is_covered(cluster: Cluster) -> bool:
    loads = Loads(*np.zeros((4, cluster.vm_rows)))
    return bool(NMinus1Capacity(ChangingOwners(population(cluster, loads))).covered().all())


# Forecasting the load


def load_need(world: World, off: tuple[NodeId, ...]) -> Need:
    """Return one additional node for each node that is overloaded or soon will be."""
    reasons = hottest(world, world.cluster.load_watch)
    if not reasons:
        return NOTHING
    wanted = len(reasons) - sum(node in world.booting_nodes for node in world.cluster.power.woken)
    if wanted <= 0:
        return NOTHING
    return off[:wanted], reasons[0]


def hottest(world: World, watch: LoadWatch) -> list[str]:
    """Return why each node is overloaded or soon will be, as a sentence fragment."""
    samples = world.watch.samples
    filled = world.watch.filled
    records = world.cluster.nodes
    nodes = [node for node in in_service(world) if node < len(filled) and filled[node] >= _RECENT_SAMPLES]
    if not nodes:
        return []
    thresholds = near(watch)
    recent = samples[-_RECENT_SAMPLES:, :, nodes].mean(axis=0)
    risen = ahead_of(samples[:, :, nodes], watch.sample_seconds, AHEAD_SECONDS, _STANDARD_ERRORS_TO_TURN_ON)
    ahead = np.where(filled[nodes] >= WINDOW_SAMPLES, risen, recent)
    reasons = []
    for column, node in enumerate(nodes):
        for row, resource in enumerate(WatchedResource):
            uses = f"{records[node].name} uses {recent[row, column]:.0%} of its {label(resource)}"
            if recent[row, column] > thresholds[row]:
                reasons.append(uses)
                break
            if ahead[row, column] > thresholds[row]:
                reasons.append(f"{uses}, and will soon use {min(ahead[row, column], 9.99):.0%}")
                break
    return reasons


def ahead_of(samples: Column, sample_seconds: int, seconds: float, doubt: float) -> Column:
    """Return the expected loads in this many seconds, by resource and node.

    A load only counts as rising if the samples show it clearly.
    """
    count = len(samples)
    # A straight line is fitted by least squares. `doubt` standard errors are taken off its slope.
    times = (np.arange(count) - (count - 1) / 2.0) * sample_seconds
    spread = float((times * times).sum())
    mean: Column = samples.mean(axis=0)
    slope: Column = np.tensordot(times, samples, axes=(0, 0)) / spread
    residuals = samples - mean - times[:, np.newaxis, np.newaxis] * slope
    error: Column = np.sqrt((residuals * residuals).sum(axis=0) / (count - 2) / spread)
    ahead: Column = mean + np.maximum(0.0, slope - doubt * error) * (times[-1] + seconds)
    return ahead


def near(watch: LoadWatch) -> Column:
    """Return for each resource the load above which a node is almost overloaded."""
    margin = PATIENCE[watch.aggressiveness].margin
    return np.array([limit - margin / 2.0 for limit in watch.limits])


def ceilings(watch: LoadWatch) -> Column:
    """Return the maximum load per resource on the remaining nodes when one is turned off.

    It's low enough that the node isn't needed again immediately.
    """
    margin = PATIENCE[watch.aggressiveness].margin
    shares = [max(0.05, limit - margin - watch.hysteresis) for limit in watch.limits]
    return np.array(shares)


def seconds_since(world: World, moment_ns: int) -> float:
    """Return the seconds since a moment."""
    return (world.now_ns - moment_ns) / NANOSECONDS


def lost_from(before: Iterable[NodeId], now: Iterable[NodeId]) -> bool:
    """Return whether a node has dropped out of the cluster."""
    return bool(set(before).difference(now))
